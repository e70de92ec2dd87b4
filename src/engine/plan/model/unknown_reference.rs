//! The references that make a value unknown.
//!
//! Each gives a sentence for the user, such as "aws_vpc.main.id is known only to the provider".

use gantrycd_language::eval::Location;

/// A reference whose value is unknown.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct UnknownReference {
    /// The reference as written: `var.realm`.
    pub reference: Box<str>,
    /// The declaration of the variable without a value, or the reference itself.
    pub location: Location,
    pub reason: UnknownReason,
}

impl UnknownReference {
    pub fn from_call(function: &str, location: Location) -> Self {
        Self {
            reference: format!("{function}(…)").into(),
            location,
            reason: UnknownReason::Function,
        }
    }
}

/// Why the value of a reference is unknown.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum UnknownReason {
    /// A root variable without any value.
    NoValue,
    /// A root variable that a file may set: one for `-var-file`, or one that cannot be read.
    MayHaveValue,
    /// Only the provider knows the value.
    ProviderValue,
    /// An output of another stack. Only the ids in a state's outputs are kept.
    OtherState,
    /// The instances of its block are unknown.
    UnknownInstances,
    /// Its module was not read.
    UnreadModule,
    /// It is declared nowhere.
    Undeclared,
    /// `terraform.workspace`.
    RuntimeValue,
    /// A function that needs the time, the environment or a missing file, or is not supported.
    Function,
}

impl std::fmt::Display for UnknownReason {
    /// Completes a sentence that begins with the reference.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            UnknownReason::NoValue => {
                "has no default and isn't set in a `.tfvars` file or `gantrycd.hcl`"
            }
            UnknownReason::MayHaveValue => {
                "may be set by `-var-file`, a workflow or an unreadable file"
            }
            UnknownReason::ProviderValue => "is known only to the provider",
            UnknownReason::OtherState => "comes from another stack's state",
            UnknownReason::UnknownInstances => {
                "depends on a `count` or `for_each` whose instances are unknown"
            }
            UnknownReason::UnreadModule => "belongs to a module that couldn't be read",
            UnknownReason::Function => "can't be evaluated by gantrycd-ls",
            UnknownReason::Undeclared => "is not declared",
            UnknownReason::RuntimeValue => "is known only when Terraform runs",
        })
    }
}
