//! The kinds of names that a module declares, and how references and blocks spell them.

use compact_str::CompactString;
use gantrycd_base::text::Span;
use gantrycd_language::syntax::{Body, Name};

/// A set of names in a module. Each type of resource has its own.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Namespace {
    Resource(CompactString),
    Data(CompactString),
    Ephemeral(CompactString),
    Call,
    Local,
    Variable,
    Output,
}

impl Namespace {
    /// The declared name that a reference or an address starts with.
    pub(crate) fn split_reference<'a>(
        names: &[(&'a str, Span)],
    ) -> Option<(Self, (&'a str, Span))> {
        Some(match *names {
            [("var", _), name, ..] => (Self::Variable, name),
            [("local", _), name, ..] => (Self::Local, name),
            [("module", _), name, ..] => (Self::Call, name),
            [("output", _), name, ..] => (Self::Output, name),
            [("data", _), (kind, _), name, ..] => (Self::Data(kind.into()), name),
            [("ephemeral", _), (kind, _), name, ..] => (Self::Ephemeral(kind.into()), name),
            [
                ("each" | "count" | "self" | "path" | "terraform" | "tofu" | "run", _),
                ..,
            ] => return None,
            [("resource", _), (kind, _), name, ..] | [(kind, _), name, ..] => {
                (Self::Resource(kind.into()), name)
            }
            _ => return None,
        })
    }

    /// The names before the declared one in a reference. Only tests refer to `output.NAME`.
    pub(crate) fn prefix(&self) -> Vec<&str> {
        match self {
            Self::Resource(kind) => vec![kind],
            Self::Data(kind) => vec!["data", kind],
            Self::Ephemeral(kind) => vec!["ephemeral", kind],
            Self::Call => vec!["module"],
            Self::Local => vec!["local"],
            Self::Variable => vec!["var"],
            Self::Output => vec!["output"],
        }
    }

    pub(crate) fn reference(&self, name: &str) -> String {
        format!("{}.{name}", self.prefix().join("."))
    }
}

/// A name that a block declares or overrides.
pub(super) struct DeclaredName<'a> {
    pub namespace: Namespace,
    pub name: &'a Name,
}

/// The names that the blocks of a file declare.
pub(super) fn list_declarations(file: &Body) -> Vec<DeclaredName<'_>> {
    let mut found = Vec::new();
    for block in &file.blocks {
        let mut add = |namespace, name| found.push(DeclaredName { namespace, name });
        match (&*block.keyword.text, &block.labels[..]) {
            ("resource", [kind, name]) => add(Namespace::Resource(kind.text.clone()), name),
            ("data", [kind, name]) => add(Namespace::Data(kind.text.clone()), name),
            ("ephemeral", [kind, name]) => add(Namespace::Ephemeral(kind.text.clone()), name),
            ("module", [name]) => add(Namespace::Call, name),
            ("variable", [name]) => add(Namespace::Variable, name),
            ("output", [name]) => add(Namespace::Output, name),
            ("locals", []) => {
                (block.body.attributes.iter()).for_each(|it| add(Namespace::Local, &it.name))
            }
            ("check", [_]) => found.extend(list_declarations(&block.body)),
            _ => {}
        }
    }
    found
}
