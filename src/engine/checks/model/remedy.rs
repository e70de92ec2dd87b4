//! The way out of a finding, if that changes a state, as a `removed`, `moved` or `import` block
//! does. Only `remedies` builds these values.

use gantrycd_claims::RowRef;
use gantrycd_inputs::project::StackId;
use serde::{Deserialize, Serialize};

use super::{Phrase, Step, codes};

#[derive(Clone, Default, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum Remedy {
    /// No fix of the finding changes a state.
    #[default]
    Plain,
    /// The stacks of these rows forget their objects, or move them to their new addresses.
    Keep(Vec<RowRef>),
    /// One stack forgets objects, and the other imports them.
    FinishMove { from: StackId, to: StackId },
    /// The resource becomes a data source, and its stack forgets the object.
    Read,
    /// The finding stays, but gets none of these fixes.
    Unproven(MissingProof),
}

/// The reason why a removal may not be the user's own edit.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum MissingProof {
    /// The code is in git, but was not compared with a commit.
    NoBase,
    /// The base with this name has the same harm.
    InBase(Box<str>),
    /// The checkout of the submodule with this path is too old.
    OldSubmodule(Box<str>),
    /// The change points the stack at another state.
    OtherState,
}

impl MissingProof {
    /// The help in place of the `usual` one.
    pub(crate) fn advise(&self, usual: Phrase) -> Phrase {
        match self {
            Self::NoBase => Phrase::from("do not apply unless this edit is yours, because another branch may be applied. If it is: ").then(usual),
Self::OtherState => "restore the old address of the state, because the new one has objects that this stack never declared".into(),
            Self::InBase(base) => Phrase::from(format!(
                "do not apply from here yet. {base} has this code too, so either a colleague has applied another branch, or a merged edit is not applied. "
            )).then(Step::manual(codes::BRANCH_BEHIND)),
            Self::OldSubmodule(path) => format!("run `git submodule update`, because your checkout of {path} is too old").into(),
        }
    }
}
