//! Looks up a block's arguments and nested blocks as Terraform sees them, after applying override
//! files such as `override.tf`.
//!
//! The merge rules are described in
//! <https://developer.hashicorp.com/terraform/language/files/override>: an overriding argument
//! replaces the one with the same name, nested blocks replace all those of the same type, and
//! `lifecycle` is merged argument by argument. No merged copy is built. Instead, a lookup searches
//! the block's *parts* (the original and its overrides) from last to first.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_base::text::Span;
use gantrycd_identity::TagScheme;
use gantrycd_language::eval::Location;
use gantrycd_language::syntax::{Body, Expression, NestedBlock};

use super::broken_text::may_hide;
use super::{BlockRef, ConfigFile};

/// The arguments and nested blocks that Terraform handles itself instead of passing them to the
/// provider.
pub const META_ARGUMENTS: [&str; 7] = [
    "connection",
    "count",
    "depends_on",
    "for_each",
    "lifecycle",
    "provider",
    "provisioner",
];

/// A top-level block together with the blocks in override files that modify it.
#[derive(Clone, Debug)]
pub struct MergedBlock {
    block: BlockRef,
    /// The overriding blocks, in the order that Terraform applies them.
    overrides: Box<[BlockRef]>,
}

/// An argument's expression, and the file it comes from.
#[derive(Clone, Debug)]
pub struct Argument<'a> {
    /// The file that sets the argument, which may be an override file.
    pub file: &'a Arc<ConfigFile>,
    pub value: Arc<Expression>,
}

impl MergedBlock {
    /// Wraps a block that has no overrides yet.
    pub fn new(block: BlockRef) -> Self {
        Self {
            block,
            overrides: Box::default(),
        }
    }

    /// Adds a block from an override file, which takes precedence over all earlier parts.
    pub(crate) fn add_override(&mut self, part: BlockRef) {
        self.overrides = std::mem::take(&mut self.overrides)
            .into_iter()
            .chain([part])
            .collect();
    }

    /// Returns the original block, without overrides.
    pub fn base(&self) -> &BlockRef {
        &self.block
    }

    /// Whether any override file modifies the block.
    pub fn has_overrides(&self) -> bool {
        !self.overrides.is_empty()
    }

    /// Iterates over the original block and then its overrides.
    pub fn parts(&self) -> impl DoubleEndedIterator<Item = &BlockRef> {
        [&self.block].into_iter().chain(&self.overrides)
    }

    /// Returns argument `name` from the last part that sets it.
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

    /// Like [`Self::attribute`], but doesn't add HCL bodies to the cache.
    pub(super) fn attribute_uncached(&self, name: &str) -> Option<Arc<Expression>> {
        self.parts()
            .rev()
            .find_map(|part| match part.file.syntax() {
                Some(syntax) => syntax.parse_argument(part.id(), name),
                None => part.body().attribute(name).cloned(),
            })
    }

    /// Whether the source text of any part contains `word` as a substring. This can rule out an
    /// argument without parsing a body.
    pub fn contains_word(&self, word: &str) -> bool {
        self.parts().any(|part| part.text().contains(word))
    }

    /// Returns the names of the arguments that any part sets.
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

    /// Returns the names of a resource's arguments and nested blocks, excluding [`META_ARGUMENTS`].
    pub fn provider_arguments(&self) -> BTreeSet<Box<str>> {
        let mut names = self.attribute_names();
        for body in self.parts().map(BlockRef::body) {
            names.extend(body.blocks.iter().map(|it| it.effective_keyword().into()));
        }
        names.retain(|name| !META_ARGUMENTS.contains(&&**name));
        names
    }

    /// Whether any part contains an argument or nested block.
    pub(crate) fn has_content(&self) -> bool {
        self.parts().any(|part| {
            let body = part.parse_body_uncached();
            !body.attributes.is_empty() || !body.blocks.is_empty()
        })
    }

    /// Returns the static (non-`dynamic`) nested blocks with this keyword, after applying
    /// overrides.
    pub fn blocks(&self, keyword: &str) -> Vec<(&Arc<ConfigFile>, Arc<NestedBlock>)> {
        self.effective_blocks(keyword, false)
    }

    /// Returns the `dynamic` blocks that generate nested blocks with this keyword, after applying
    /// overrides.
    pub fn dynamic_blocks(&self, keyword: &str) -> Vec<(&Arc<ConfigFile>, Arc<NestedBlock>)> {
        self.effective_blocks(keyword, true)
    }

    /// Whether there is a static or `dynamic` nested block with one of these keywords.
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

    /// Returns either the dynamic or the static nested blocks with `keyword`, after applying
    /// overrides. The last part that has such blocks, of either kind, replaces those in all earlier
    /// parts:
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

    /// Locates the first line of the argument at a dotted path such as `disk.size`, falling back to
    /// the `lifecycle` block. If the path enters a nested block but doesn't lead to exactly one
    /// argument, returns that block's header instead.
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

    /// Returns the conventions for tags (or labels) that apply to this resource's type.
    pub fn tag_scheme(&self) -> &'static TagScheme {
        let resource = self.base().resource();
        TagScheme::for_type(resource.map_or("", |(_, resource_type, _)| resource_type))
    }

    /// Returns argument `name` of the `lifecycle` block, after applying overrides.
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

    /// Whether the block is certain to have exactly one instance. This is a quick check of its
    /// outline, so `false` only means that the body needs a closer look.
    pub fn is_certainly_single(&self) -> bool {
        !self.has_overrides() && self.block.file.outline(self.block.id()).is_single()
    }

    /// Whether every part's body is free of syntax errors. If not, an argument that seems to be
    /// unset may be in the unparsed text.
    pub fn is_complete(&self) -> bool {
        !self
            .parts()
            .any(|part| part.file.outline(part.id()).has_errors())
    }

    /// Whether a syntax error may be hiding the meta-argument `name`. Don't use this for provider
    /// arguments, which any syntax error may hide.
    pub(crate) fn may_hide(&self, name: &str) -> bool {
        self.parts()
            .any(|part| part.file.outline(part.id()).has_errors() && may_hide(part, name))
    }

    /// Whether a syntax error may be hiding `count` or `for_each`.
    pub fn may_hide_repetition(&self) -> bool {
        self.may_hide("count") || self.may_hide("for_each")
    }

    /// Whether a syntax error may be hiding argument `name` of the `lifecycle` block, or that block
    /// as a whole.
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
