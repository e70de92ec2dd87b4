//! Names the environment in which a loss occurs, if a stack's code describes several.

use std::fmt;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::{join_with, quote};

/// Something that a pipeline chooses when it applies a stack.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Input {
    Variable(Box<str>),
    Workspace,
}

impl fmt::Display for Input {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Variable(name) => write!(f, "var.{name}"),
            Self::Workspace => f.write_str("terraform.workspace"),
        }
    }
}

/// What sets an environment apart from the others of its stack.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum EnvironmentLabel {
    File {
        name: Box<str>,
        path: Arc<Path>,
    },
    Value(Input, Arc<str>),
    /// Any value of the input other than these.
    OtherValue(Input, Vec<Arc<str>>),
}

impl EnvironmentLabel {
    /// Returns a name such as `prod`, or `*` for the values that the code doesn't name.
    pub fn name(&self) -> &str {
        match self {
            Self::File { name, .. } => name,
            Self::Value(_, value) => value,
            Self::OtherValue(..) => "*",
        }
    }

    /// Says where something happens, as in "in environment `prod`" or "when `var.env` is `prod`".
    /// The labels must all be files, or all belong to one input.
    pub fn describe(labels: &[Self]) -> String {
        let names = || labels.iter().map(Self::name);
        match labels.last() {
            None => String::new(),
            Some(Self::File { name, .. }) if labels.len() == 1 => {
                format!("in environment {}", quote(name))
            }
            Some(Self::File { .. }) => {
                format!("in environments {}", join_with("and", names().map(quote)))
            }
            Some(Self::Value(input, _)) => {
                format!("when `{input}` is {}", join_with("or", names().map(quote)))
            }
            Some(Self::OtherValue(input, named)) => {
                let spared = named.iter().filter(|it| names().all(|name| *name != ***it));
                match Vec::from_iter(spared.map(quote)) {
                    spared if spared.is_empty() => format!("for every value of `{input}`"),
                    spared => format!("unless `{input}` is {}", join_with("or", spared)),
                }
            }
        }
    }
}
