//! Describes the references that make a value unknown, so that we can tell the user why it couldn't
//! be evaluated.
//!
//! Each reference and its reason form a sentence such as "aws_vpc.main.id is known only to the
//! provider".

use gantrycd_language::eval::Location;

/// A reference whose value is unknown.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct UnknownReference {
    /// The reference as written, such as `var.realm`.
    pub reference: Box<str>,
    /// The location of the unset variable's declaration, or else of the reference itself.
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
    /// A root variable has no value at all.
    NoValue,
    /// A root variable may be set by a `-var-file` or by a file that can't be read.
    MayHaveValue,
    /// Only the provider knows the value.
    ProviderValue,
    /// The value is an output of another stack. We only keep the IDs in a state's outputs, not
    /// arbitrary values.
    OtherState,
    /// The value depends on a block whose instances are unknown.
    UnknownInstances,
    /// The value comes from a module that wasn't read.
    UnreadModule,
    /// The referenced name isn't declared.
    Undeclared,
    /// The value is only known when Terraform runs, like `terraform.workspace`.
    RuntimeValue,
    /// A function is unsupported, or depends on the time, the environment or a missing file.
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
