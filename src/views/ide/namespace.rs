//! Classifies the names that a Terraform module declares, so that rename can match references to
//! declarations.
//!
//! `var.region` and `local.region` are unrelated names, as are `aws_vpc.main` and
//! `aws_subnet.main`. Each belongs to a different [`Namespace`], which can be determined from
//! either a reference or the declaring block.

use compact_str::CompactString;
use gantrycd_base::text::Span;
use gantrycd_language::syntax::{Body, Name};

/// A scope within a module in which names must be unique. Each resource type has its own, and
/// `Call` is for `module` blocks.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Namespace {
    Resource(CompactString),
    Data(CompactString),
    Ephemeral(CompactString),
    Call,
    Local,
    Variable,
    Output,
}

impl Namespace {
    /// Finds the declared name that a reference or address starts with, given its dot-separated
    /// parts. For example, `data.aws_vpc.main.id` yields `Data("aws_vpc")` and `main`. Returns
    /// `None` for built-ins such as `each.key`.
    pub fn split_reference<'a>(names: &[(&'a str, Span)]) -> Option<(Self, (&'a str, Span))> {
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

    /// Returns the parts of a reference that precede the declared name. The `output.NAME` form only
    /// occurs in tests.
    pub fn prefix(&self) -> Vec<&str> {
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

    pub fn reference(&self, name: &str) -> String {
        format!("{}.{name}", self.prefix().join("."))
    }
}

/// A name that a block declares or overrides.
pub struct DeclaredName<'a> {
    pub namespace: Namespace,
    pub name: &'a Name,
}

/// Lists the names declared in a file, including data sources nested in `check` blocks.
pub fn list_declarations(file: &Body) -> Vec<DeclaredName<'_>> {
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
