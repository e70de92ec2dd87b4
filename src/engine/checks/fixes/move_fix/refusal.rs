//! The reasons why a move gets no fix.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::base::text::join_briefly;
use crate::engine::checks::fixes::ignore_fix::IgnoreRefusal;
use crate::engine::checks::fixes::trial::TrialFailure;
use crate::engine::plan::Doubt;
use crate::identity::{Address, ImportRefusal};
use crate::inputs::project::StackId;

#[derive(Debug, thiserror::Error)]
pub(crate) enum MoveRefusal {
    #[error("{0}")]
    Resources(Obstacles),
    #[error("{0} fits one of the resources equally well")]
    Ambiguous(StackId),
    #[error("the import ids need the state of {0}; run `gantrycd-ls refresh {0}`")]
    NoState(StackId),
    #[error("no workspace `{1}` of {0} is known; create it, and fetch its state")]
    NoWorkspace(StackId, String),
    #[error("{0} and {1} seem to be different environments; fetch the states of all")]
    OtherEnvironment(StackId, StackId),
    /// Holds the blocks and the versions that have them.
    #[error("{0} asks for a version of its tool that lacks {1}")]
    OldTool(StackId, &'static str),
    #[error("{0} has no file of its own that can take the blocks")]
    NoFile(StackId),
    #[error("{1} uses the files of {0}, and would get the same blocks")]
    SharedFile(StackId, StackId),
    #[error(
        "the stacks in the directory of {0} need different ids, and no workspace or variable tells them apart"
    )]
    NoSelector(StackId),
    #[error(transparent)]
    Trial(#[from] TrialFailure),
}

/// The reason why one resource cannot move. Its text follows a list of addresses.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug, thiserror::Error)]
pub(super) enum MoveObstacle {
    #[error(transparent)]
    NoImportId(ImportRefusal),
    #[error(transparent)]
    Unread(IgnoreRefusal),
    #[error(
        "its block has the old text, but in {0} that gives another name or another replacing argument; write the recorded values into the block"
    )]
    OtherValues(StackId),
    #[error(
        "several blocks are equal and have new labels, so their objects may be mixed up; paste them under their old labels, or write the imports yourself"
    )]
    EqualBlocks,
    #[error("the apply would replace the imported object, because {0}")]
    Replaced(String),
    #[error("{0}{remedy}", remedy = .0.remedy(*.1).map_or(String::new(), |it| format!("; {it}")))]
    Unknown(Doubt, StackId),
    #[error(
        "its name is unknown, so the apply may replace it; write the recorded name into its block, or set the variables of {0} in gantrycd.hcl"
    )]
    UnknownName(StackId),
    #[error("{0} uses another account or region")]
    OtherPlacement(StackId),
    #[error(
        "a moved object may need it, but {0} destroys it; paste it into {1}, or give it a `removed` block with the `destroy` that you want"
    )]
    LeftBehind(StackId, StackId),
    #[error("no `removed` block can keep it in {0}")]
    NotRemovable(StackId),
    #[error("no `import` block can reach it in {0}")]
    NotImported(StackId),
    #[error("{0} would forget it too, but no stack imports it")]
    Orphaned(StackId),
}

/// The resources that cannot move, by their reason.
#[derive(Default, Debug)]
pub(crate) struct Obstacles(BTreeMap<MoveObstacle, BTreeSet<Address>>);

impl Obstacles {
    pub(super) fn add(&mut self, address: &Address, obstacle: MoveObstacle) {
        self.0.entry(obstacle).or_default().insert(address.clone());
    }

    pub(super) fn into_result(self) -> Result<(), MoveRefusal> {
        if self.0.is_empty() {
            return Ok(());
        }
        Err(MoveRefusal::Resources(self))
    }
}

/// One line, with a few addresses for each reason.
impl fmt::Display for Obstacles {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = self.0.iter().map(|(obstacle, addresses)| {
            format!("{}: {obstacle}", join_briefly(addresses.len(), addresses))
        });
        f.write_str(&Vec::from_iter(parts).join("; "))
    }
}

impl MoveRefusal {
    /// The whole cause, with one line for each resource.
    pub(crate) fn lines(&self) -> Vec<String> {
        let Self::Resources(Obstacles(all)) = self else {
            return vec![self.to_string()];
        };
        let lines = all.iter().flat_map(|(obstacle, addresses)| {
            addresses
                .iter()
                .map(move |address| format!("{address}: {obstacle}"))
        });
        lines.collect()
    }
}
