//! A block merged with the blocks of override files that change it.
//!
//! The rules are in <https://developer.hashicorp.com/terraform/language/files/override>: an argument
//! replaces the argument with its name, nested blocks replace all with their keyword, and `lifecycle`
//! is merged by argument.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_base::text::{Source, Span};
use gantrycd_identity::TagScheme;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Body, Expression, ExpressionKind, NestedBlock, parse_expression};

use super::broken_text::may_hide;
use super::{BlockRef, ConfigFile};

/// Terraform reads these arguments and nested blocks itself, so the provider never gets them.
pub const META_ARGUMENTS: [&str; 7] = [
    "connection",
    "count",
    "depends_on",
    "for_each",
    "lifecycle",
    "provider",
    "provisioner",
];

/// A block, and the blocks of override files that change it.
#[derive(Clone, Debug)]
pub struct MergedBlock {
    block: BlockRef,
    /// In the order in which Terraform applies them.
    overrides: Box<[BlockRef]>,
}

/// The value of an argument.
#[derive(Clone, Debug)]
pub struct Argument<'a> {
    /// The file that sets it.
    pub file: &'a Arc<ConfigFile>,
    /// The value.
    pub value: Arc<Expression>,
}

impl MergedBlock {
    /// A block without overrides.
    pub fn new(block: BlockRef) -> Self {
        Self {
            block,
            overrides: Box::default(),
        }
    }

    /// Adds a block of an override file.
    pub(crate) fn add_override(&mut self, part: BlockRef) {
        self.overrides = std::mem::take(&mut self.overrides)
            .into_iter()
            .chain([part])
            .collect();
    }

    /// The block itself.
    pub fn base(&self) -> &BlockRef {
        &self.block
    }

    /// Whether an override file changes it.
    pub fn has_overrides(&self) -> bool {
        !self.overrides.is_empty()
    }

    /// The block, then its overrides.
    pub fn parts(&self) -> impl DoubleEndedIterator<Item = &BlockRef> {
        [&self.block].into_iter().chain(&self.overrides)
    }

    /// The last value that a part sets for an argument.
    #[inline]
    pub fn attribute<'a>(&'a self, name: &str) -> Option<Argument<'a>> {
        let find = |part: &'a BlockRef| {
            Some(Argument {
                file: &part.file,
                value: part.file.attribute(part.id(), name)?,
            })
        };
        let overridden = self.overrides.iter().rev().find_map(find);
        overridden.or_else(|| find(&self.block))
    }

    /// The value of an argument, without adding bodies to the cache.
    pub(super) fn attribute_uncached(&self, name: &str) -> Option<Arc<Expression>> {
        self.parts()
            .rev()
            .find_map(|part| match part.file.syntax() {
                Some(syntax) => syntax.parse_argument(part.id(), name),
                None => part.body().attribute(name).cloned(),
            })
    }

    /// Whether the text contains a word. Without the name of an argument, no body has to be parsed.
    pub fn contains_word(&self, word: &str) -> bool {
        self.parts().any(|part| part.text().contains(word))
    }

    /// The names of all arguments.
    pub fn attribute_names(&self) -> BTreeSet<Box<str>> {
        let mut names = BTreeSet::new();
        for part in self.parts() {
            let body = part.body();
            names.extend(
                body.attributes
                    .iter()
                    .map(|it| it.name.text.as_str().into()),
            );
        }
        names
    }

    /// For a resource: the names of the arguments and nested blocks that its provider gets.
    pub fn provider_arguments(&self) -> BTreeSet<Box<str>> {
        let mut names = self.attribute_names();
        for body in self.parts().map(BlockRef::body) {
            names.extend(body.blocks.iter().map(|it| it.effective_keyword().into()));
        }
        names.retain(|name| !META_ARGUMENTS.contains(&&**name));
        names
    }

    /// Whether it has any argument or nested block.
    pub(crate) fn has_content(&self) -> bool {
        self.parts().any(|part| {
            let body = part.parse_body_uncached();
            !body.attributes.is_empty() || !body.blocks.is_empty()
        })
    }

    /// The nested blocks with this keyword.
    pub fn blocks(&self, keyword: &str) -> Vec<(&Arc<ConfigFile>, Arc<NestedBlock>)> {
        self.effective_blocks(keyword, false)
    }

    /// The `dynamic` blocks that create nested blocks with this keyword.
    pub fn dynamic_blocks(&self, keyword: &str) -> Vec<(&Arc<ConfigFile>, Arc<NestedBlock>)> {
        self.effective_blocks(keyword, true)
    }

    /// Whether it has nested blocks with one of these keywords, dynamic or not.
    pub fn has_blocks(&self, keywords: &[&str]) -> bool {
        keywords.iter().any(|keyword| {
            let mut bodies = self.parts().filter_map(|part| part.body_with(keyword));
            bodies.any(|body| {
                body.blocks
                    .iter()
                    .any(|it| it.effective_keyword() == *keyword)
            })
        })
    }

    /// Lists the dynamic or the plain nested blocks with a keyword, after overrides. The last part
    /// that has blocks with a keyword, dynamic or not, replaces those of the others:
    /// <https://github.com/hashicorp/terraform/blob/v1.11.4/internal/configs/module_merge_body.go#L76>
    fn effective_blocks(
        &self,
        keyword: &str,
        dynamic: bool,
    ) -> Vec<(&Arc<ConfigFile>, Arc<NestedBlock>)> {
        for part in self.parts().rev() {
            let Some(body) = part.body_with(keyword) else {
                continue;
            };
            let mut blocks = body
                .blocks
                .iter()
                .filter(|it| it.effective_keyword() == keyword)
                .peekable();
            if blocks.peek().is_some() {
                let blocks = blocks.filter(|block| block.is_dynamic() == dynamic);
                return blocks.map(|block| (&part.file, block.clone())).collect();
            }
        }
        Vec::new()
    }

    /// The first line of the argument at a path such as `disk.size`, or of an argument of `lifecycle`.
    /// If no single argument has that path, the result is the header of the nearest nested block.
    pub fn locate_argument(&self, path: &str) -> Option<Location> {
        let locate = |file: &ConfigFile, path: &str, body: &Body| {
            let span = file.source().first_line(find_argument_span(body, path)?);
            Some(Location::new(&file.path, span))
        };
        self.parts().rev().find_map(|part| {
            let body = part.body();
            locate(&part.file, path, &body)
                .or_else(|| locate(&part.file, path, &body.blocks("lifecycle").next()?.body))
        })
    }

    /// For a resource: the spelling of its tags.
    pub fn tag_scheme(&self) -> &'static TagScheme {
        let resource = self.base().resource();
        TagScheme::for_type(resource.map_or("", |(_, resource_type, _)| resource_type))
    }

    /// An argument of the `lifecycle` block.
    pub fn lifecycle(&self, name: &str) -> Option<Argument<'_>> {
        self.parts().rev().find_map(|part| {
            part.body_with("lifecycle")?
                .blocks("lifecycle")
                .find_map(|block| {
                    Some(Argument {
                        file: &part.file,
                        value: block.body.attribute(name)?.clone(),
                    })
                })
        })
    }

    /// Whether Terraform may ignore an edit, because `ignore_changes` is `all`, is unknown, or has
    /// an entry for which `matches` returns true. `matches` gets the argument that the entry names,
    /// and the part of that argument.
    pub fn may_ignore_changes(&self, matches: &dyn Fn(&str, IgnoredPart) -> bool) -> bool {
        self.may_ignore(|entry| {
            ignored_argument(entry).is_none_or(|(name, part)| matches(name, part))
        })
    }

    /// Whether Terraform may ignore an edit at a path such as `metadata.name`, in any element of
    /// the lists on the way.
    pub fn may_ignore_path(&self, path: &str) -> bool {
        self.may_ignore(|entry| {
            ignored_names(entry)
                .is_none_or(|names| names.into_iter().zip(path.split('.')).all(|(a, b)| a == b))
        })
    }

    /// The top-level arguments that `ignore_changes` names. For `all`, these are the written ones.
    pub fn ignored_arguments(&self) -> BTreeSet<Box<str>> {
        let Some(ignored) = self.lifecycle("ignore_changes") else {
            return BTreeSet::new();
        };
        let ExpressionKind::Tuple(entries) = &ignored.value.kind else {
            return self.provider_arguments();
        };
        let name = |entry| Some(ignored_argument(&unquote(entry))?.0.into());
        entries.iter().filter_map(name).collect()
    }

    fn may_ignore(&self, matches: impl Fn(&Expression) -> bool) -> bool {
        let Some(ignored) = self.lifecycle("ignore_changes") else {
            return self.may_hide_in_lifecycle("ignore_changes");
        };
        let ExpressionKind::Tuple(entries) = &ignored.value.kind else {
            return true;
        };
        entries.iter().any(|entry| matches(&unquote(entry)))
    }

    /// The entry of `ignore_changes` that makes Terraform ignore edits of one key of a map: `all`, the
    /// argument, or `argument["key"]`.
    pub fn ignore_changes_entry(&self, argument: &str, key: &str) -> Option<Argument<'_>> {
        let ignored = self.lifecycle("ignore_changes")?;
        let covers_key = |expression: &&Expression| match ignored_argument(&unquote(expression)) {
            Some((name, IgnoredPart::All)) => name == argument,
            Some((name, IgnoredPart::Entry(entry))) => name == argument && entry == key,
            _ => false,
        };
        let value = match &ignored.value.kind {
            ExpressionKind::Tuple(entries) => entries.iter().find(covers_key)?.clone().into(),
            _ if is_named(&ignored.value, "all") => ignored.value,
            _ => return None,
        };
        Some(Argument {
            file: ignored.file,
            value,
        })
    }

    /// Whether it has exactly one instance, as far as that shows without its body.
    pub fn is_certainly_single(&self) -> bool {
        !self.has_overrides() && self.block.file.outline(self.block.id()).is_single()
    }

    /// Whether no part has a syntax error. Otherwise an argument that is missing may be in the broken
    /// text.
    pub fn is_complete(&self) -> bool {
        !self
            .parts()
            .any(|part| part.file.outline(part.id()).has_errors())
    }

    /// Whether a missing meta-argument may be in text with a syntax error. A missing argument of
    /// the provider always may.
    pub(crate) fn may_hide(&self, name: &str) -> bool {
        self.parts()
            .any(|part| part.file.outline(part.id()).has_errors() && may_hide(part, name))
    }

    /// Whether `count` or `for_each` may be in text with a syntax error.
    pub fn may_hide_repetition(&self) -> bool {
        self.may_hide("count") || self.may_hide("for_each")
    }

    /// Whether an argument of the `lifecycle` block may be in text with a syntax error.
    pub fn may_hide_in_lifecycle(&self, name: &str) -> bool {
        self.parts().any(|part| {
            let outline = part.file.outline(part.id());
            let missing = if outline.may_have("lifecycle") {
                name
            } else {
                "lifecycle"
            };
            (outline.has_errors() || outline.has_broken_lifecycle()) && may_hide(part, missing)
        })
    }
}

/// Whether an expression is this name, in quotes or not.
fn is_named(expression: &Expression, name: &str) -> bool {
    match &expression.kind {
        ExpressionKind::Variable(variable) => **variable == *name,
        _ => expression.literal().is_some_and(|(text, _)| text == name),
    }
}

/// The part of an argument that an entry of `ignore_changes` names.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IgnoredPart<'a> {
    /// `tags`: the whole argument.
    All,
    /// `tags["key"]`: one entry of a map.
    Entry(&'a str),
    /// `tags.key`: one attribute of an object. It has no effect on a map:
    /// <https://github.com/hashicorp/terraform/blob/v1.11.4/internal/terraform/node_resource_abstract_instance.go>,
    /// `processIgnoreChangesIndividual`.
    Attribute,
    /// Any other expression.
    Unknown,
}

/// The steps of an entry of `ignore_changes`, without the positions in lists.
fn ignored_names(entry: &Expression) -> Option<Vec<&str>> {
    let (mut names, name) = match &entry.kind {
        ExpressionKind::Variable(name) => (Vec::new(), Some(&**name)),
        ExpressionKind::Attribute(source, name) => (ignored_names(source)?, Some(&*name.text)),
        ExpressionKind::Index(source, key) => {
            (ignored_names(source)?, key.literal().map(|(key, _)| key))
        }
        _ => return None,
    };
    names.extend(name.filter(|name| name.parse::<u32>().is_err()));
    Some(names)
}

/// The argument that an entry of `ignore_changes` names, and the part of it.
fn ignored_argument(entry: &Expression) -> Option<(&str, IgnoredPart<'_>)> {
    match &entry.kind {
        ExpressionKind::Variable(name) => Some((name, IgnoredPart::All)),
        ExpressionKind::Attribute(source, _) => match &source.kind {
            ExpressionKind::Variable(name) => Some((name, IgnoredPart::Attribute)),
            _ => Some((ignored_argument(source)?.0, IgnoredPart::Unknown)),
        },
        ExpressionKind::Index(source, key) => {
            let (name, part) = ignored_argument(source)?;
            let part = match key.literal() {
                Some((key, _)) if part == IgnoredPart::All => IgnoredPart::Entry(key),
                _ => IgnoredPart::Unknown,
            };
            Some((name, part))
        }
        _ => None,
    }
}

/// An entry of `ignore_changes` without its quotes. JSON always has them.
fn unquote(entry: &Expression) -> Cow<'_, Expression> {
    match entry.literal() {
        Some((text, _)) => Cow::Owned(parse_expression(
            &Source::new(text),
            Span::new(0, text.len()),
        )),
        None => Cow::Borrowed(entry),
    }
}

fn find_argument_span(body: &Body, path: &str) -> Option<Span> {
    let (name, rest) = path.split_once('.').unwrap_or((path, ""));
    if let Some(attribute) = body.attributes.iter().find(|it| it.name.text == name) {
        let start = attribute.name.span.range();
        let end = attribute.value.span.range();
        return Some(Span::new(start.start, end.end));
    }
    let mut blocks = body
        .blocks
        .iter()
        .filter(|it| it.effective_keyword() == name);
    let block = blocks.next()?;
    let content = if block.is_dynamic() {
        block.body.blocks("content").next()
    } else {
        None
    };
    let inner = find_argument_span(content.map_or(&block.body, |it| &it.body), rest);
    Some(
        inner
            .filter(|_| blocks.next().is_none())
            .unwrap_or(block.header),
    )
}
