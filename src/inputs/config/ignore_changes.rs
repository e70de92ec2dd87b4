//! Interprets a resource's `lifecycle { ignore_changes }`.
//!
//! ```hcl
//! lifecycle {
//!   ignore_changes = [vpc_config[0].public_access_cidrs, tags["Owner"]]
//! }
//! ```
//!
//! An entry only covers the value that it names. Terraform still applies an edit to
//! `vpc_config[0].subnet_ids` or to the `Name` tag, so most callers should ask whether a path is
//! ignored as a whole, with [`MergedBlock::may_ignore_path`].

use std::borrow::Cow;
use std::collections::BTreeSet;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::{Expression, ExpressionKind, parse_expression};

use super::{Argument, MergedBlock};

impl MergedBlock {
    /// Whether Terraform may ignore the whole value at a dotted path such as `metadata.name`,
    /// because `ignore_changes` names it or something that contains it.
    pub fn may_ignore_path(&self, path: &str) -> bool {
        self.may_ignore_at(path.split('.'))
    }

    /// Like [`Self::may_ignore_path`], but takes the path's names, since a map key may contain a
    /// dot. List indices are disregarded, so an entry for any one element matches.
    pub fn may_ignore_at<'a>(&self, path: impl Iterator<Item = &'a str> + Clone) -> bool {
        self.may_ignore(|entry| {
            let mut path = path.clone();
            ignored_names(entry).is_none_or(|names| names.iter().all(|it| path.next() == Some(it)))
        })
    }

    /// Whether the value at a dotted path may differ from the configuration after an apply, because
    /// Terraform may ignore all or part of it.
    pub fn may_ignore_part_of(&self, path: &str) -> bool {
        self.may_ignore(|entry| {
            ignored_names(entry)
                .is_none_or(|names| names.into_iter().zip(path.split('.')).all(|(a, b)| a == b))
        })
    }

    /// Whether `ignore_changes` may make Terraform ignore an edit, because it is `all`, can't be
    /// interpreted, or has an entry that satisfies `matches`.
    ///
    /// `matches` receives the name of the argument that an entry refers to, and which part of that
    /// argument is ignored.
    pub fn may_ignore_changes(&self, matches: &dyn Fn(&str, IgnoredPart) -> bool) -> bool {
        self.may_ignore(|entry| {
            ignored_argument(entry).is_none_or(|(name, part)| matches(name, part))
        })
    }

    /// Returns the top-level arguments that `ignore_changes` refers to. For `all`, these are all
    /// the provider arguments that the block sets.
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

    /// Returns the keys of the map `argument` that `ignore_changes` names one by one, such as
    /// `Owner` for `tags["Owner"]`.
    pub fn ignored_keys(&self, argument: &str) -> Vec<Box<str>> {
        let Some(ignored) = self.lifecycle("ignore_changes") else {
            return Vec::new();
        };
        let key = |entry| match ignored_argument(&unquote(entry))? {
            (name, part) if name == argument => part.key().map(Into::into),
            _ => None,
        };
        ignored.value.elements().iter().filter_map(key).collect()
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

    /// Finds the `ignore_changes` entry that makes Terraform ignore edits to `key` in the map
    /// `argument`. The entry is `all`, the argument's name, or `argument["key"]`.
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
}

/// Whether `expression` is `name`, written either as an identifier or as a string.
fn is_named(expression: &Expression, name: &str) -> bool {
    match &expression.kind {
        ExpressionKind::Variable(variable) => **variable == *name,
        _ => expression.literal().is_some_and(|(text, _)| text == name),
    }
}

/// The part of an argument that an `ignore_changes` entry refers to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IgnoredPart<'a> {
    /// The whole argument, as in `tags`.
    All,
    /// One map entry, as in `tags["key"]`.
    Entry(&'a str),
    /// One object attribute, as in `tags.key`. This form has no effect on a map; see
    /// `processIgnoreChangesIndividual` in
    /// <https://github.com/hashicorp/terraform/blob/v1.11.4/internal/terraform/node_resource_abstract_instance.go>.
    Attribute(&'a str),
    /// Any other part, such as a list element or a deeper path.
    Unknown,
}

impl<'a> IgnoredPart<'a> {
    /// Returns the key, if the part is a single entry or attribute.
    pub fn key(self) -> Option<&'a str> {
        match self {
            Self::Entry(key) | Self::Attribute(key) => Some(key),
            Self::All | Self::Unknown => None,
        }
    }
}

/// Returns the path of names in an `ignore_changes` entry, omitting list indices: `metadata` and
/// `name` for `metadata[0].name`.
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

/// Splits an `ignore_changes` entry into the top-level argument's name and the part of it that is
/// ignored.
fn ignored_argument(entry: &Expression) -> Option<(&str, IgnoredPart<'_>)> {
    match &entry.kind {
        ExpressionKind::Variable(name) => Some((name, IgnoredPart::All)),
        ExpressionKind::Attribute(source, key) => match &source.kind {
            ExpressionKind::Variable(name) => Some((name, IgnoredPart::Attribute(&key.text))),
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

/// Parses a quoted `ignore_changes` entry as an expression, and returns other entries unchanged. In
/// JSON, entries are always quoted.
fn unquote(entry: &Expression) -> Cow<'_, Expression> {
    match entry.literal() {
        Some((text, _)) => Cow::Owned(parse_expression(
            &Source::new(text),
            Span::new(0, text.len()),
        )),
        None => Cow::Borrowed(entry),
    }
}
