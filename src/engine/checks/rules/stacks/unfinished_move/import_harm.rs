//! Provides the severity, wording and advice for an import that damages the object in the same
//! apply. Findings about moves and about standalone imports share this code.
//!
//! For example, importing an `aws_db_instance` doesn't populate its `password`, so the finding's
//! title ends in "may then overwrite its secret".

use gantrycd_base::text::quote;
use gantrycd_base::text::secrets::is_secret_name;
use gantrycd_identity::{Address, ImportEffect};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::UnimportedArgumentRisk;

use crate::fixes::ignore_changes_fix::{describe_paths, list_entries};
use crate::model::Severity;
use crate::model::steps::{Add, Revision, Step, Target};

/// Why an apply replaces or overwrites an object right after importing it.
#[derive(Clone, Copy)]
pub(super) enum ImportHarm<'a> {
    /// The `resource` block doesn't match the imported object. Holds the reason, phrased as a
    /// clause that can follow "because".
    OtherValues(&'a str),
    /// The block matches the object, but importing doesn't populate these arguments. The list is
    /// never empty, and starts with the most serious one.
    Unread(&'a [UnimportedArgumentRisk]),
}

impl ImportHarm<'_> {
    pub(super) fn severity(self) -> Severity {
        match self {
            Self::Unread(unread) if !unread[0].is_certain => Severity::Warning,
            Self::OtherValues(_) | Self::Unread(_) => Severity::Error,
        }
    }

    /// Returns the end of the finding's title, which follows a phrase such as "imports this table
    /// and".
    pub(super) fn describe_result(self) -> &'static str {
        let Self::Unread([worst, ..]) = self else {
            return "then destroys it";
        };
        // What gets overwritten isn't necessarily a secret: an argument can also restore a backup
        // over the data.
        let path = worst.argument.path;
        let is_secret = path.ends_with("_wo_version") || is_secret_name(path);
        match (worst.argument.rule.effect, worst.is_certain) {
            (ImportEffect::Replaces, true) => "then destroys it",
            (ImportEffect::Replaces, false) => "may then destroy it",
            (ImportEffect::Overwrites, true) if is_secret => "then overwrites its secret",
            (ImportEffect::Overwrites, false) if is_secret => "may then overwrite its secret",
            (ImportEffect::Overwrites, true) => "then overwrites its data",
            (ImportEffect::Overwrites, false) => "may then overwrite its data",
        }
    }

    pub(super) fn describe_cause(self, stack: StackId, address: &Address) -> String {
        let address = quote(address);
        match self {
            Self::OtherValues(cause) => format!("{stack} replaces {address}, because {cause}"),
            Self::Unread(unread) => format!(
                "importing doesn't populate {} in {address}, so the apply sees a change",
                describe_paths(unread.iter())
            ),
        }
    }

    pub(super) fn to_step(self, stack: StackId, address: &Address) -> Step {
        match self {
            Self::OtherValues(_) => Target::for_address(stack, address)
                .revise(Revision::MatchImport)
                .into(),
            Self::Unread(unread) => Add::IgnoreUnread(list_entries(unread)).into(),
        }
    }
}
