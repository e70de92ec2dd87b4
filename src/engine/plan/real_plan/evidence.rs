//! Turns the reason that a saved Terraform plan records for a change into a phrase for diagnostics,
//! so that a finding can say why a resource is replaced or destroyed.
//!
//! For example, the `action_reason` `delete_because_no_resource_config` becomes "it is no longer in
//! the configuration". Without a recognized reason, the phrase names the arguments that force
//! replacement.

use arcstr::ArcStr;
use gantrycd_inputs::state::saved_plan::ResourceChange;

use crate::model::{DEPOSED, PlanEvidence, REQUESTED, TAINTED, TRIGGER};

/// The most arguments that a cause lists by name. Longer lists become "`a` and 3 more arguments".
const MAX_ARGUMENTS: usize = 3;

impl PlanEvidence {
    pub(super) fn new(entry: &ResourceChange) -> Self {
        let cause = match entry.reason.as_deref() {
            _ if entry.deposed.is_some() => "it is deposed",
            Some("replace_because_tainted") => "it is tainted",
            Some("replace_by_request") => "the plan was made with `-replace`",
            Some("replace_by_triggers") => "a value in `replace_triggered_by` changes",
            Some("delete_because_no_resource_config") => "it is no longer in the configuration",
            Some("delete_because_no_module") => "its module instance no longer exists",
            Some("delete_because_no_move_target") => {
                "it moves to an address that isn't in the configuration"
            }
            Some("delete_because_wrong_repetition") => {
                "`count` or `for_each` was added to or removed from its block"
            }
            Some("delete_because_count_index") => "its index is out of range for `count`",
            Some("delete_because_each_key") => "its key is no longer in `for_each`",
            Some("delete_because_enabled_false") => "`enabled` is false",
            _ => {
                return Self::from_arguments(
                    &entry
                        .replacing_arguments
                        .iter()
                        .map(ArcStr::as_str)
                        .collect::<Vec<_>>(),
                );
            }
        };
        let word = match entry.reason.as_deref() {
            _ if entry.deposed.is_some() => Some(DEPOSED),
            Some("replace_because_tainted") => Some(TAINTED),
            Some("replace_by_request") => Some(REQUESTED),
            Some("replace_by_triggers") => Some(TRIGGER),
            _ => None,
        };
        let arguments = entry.replacing_arguments.iter().cloned();
        Self {
            cause: Some(cause.into()),
            words: word
                .map(ArcStr::from)
                .into_iter()
                .chain(arguments)
                .collect(),
        }
    }

    /// Describes the cause as a change to these arguments. An empty list yields no cause.
    pub(super) fn from_arguments(arguments: &[&str]) -> Self {
        let cause = match arguments {
            [] => return Self::default(),
            [only] => format!("`{only}` changes"),
            [first, others @ ..] if others.len() >= MAX_ARGUMENTS => {
                format!("`{first}` and {} more arguments change", others.len())
            }
            [others @ .., last] => format!("`{}` and `{last}` change", others.join("`, `")),
        };
        Self {
            cause: Some(cause.into()),
            words: arguments.iter().copied().map(ArcStr::from).collect(),
        }
    }
}
