//! The reasons why a rename is refused.

use gantrycd_analysis::Snapshot;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_language::eval::Location;

pub(super) type Outcome<T = ()> = Result<T, LocatedObstacle>;

/// The message for the user.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct RenameRefusal(String);

/// An obstacle, and the text that causes it.
#[derive(Debug)]
pub(super) struct LocatedObstacle(Obstacle, Option<Location>);

/// Each message follows "Cannot rename NAME:".
#[derive(Debug, thiserror::Error)]
pub(super) enum Obstacle {
    #[error("a name starts with a letter or `_`, and has only letters, digits, `_` and `-`")]
    InvalidName,
    #[error("Terraform reserves the new name")]
    ReservedName,
    #[error("the new name is already in use")]
    NameInUse,
    #[error("the state of {0} already has the new name")]
    NameInState(StackId),
    #[error(
        "your change deletes a block with the new name. While that is still deployed, a `moved` \
         block has no effect and the apply destroys this resource. Merge and apply the deletion first"
    )]
    NameInBase,
    #[error("no block of the module declares it")]
    Undeclared,
    #[error("a syntax error may hide a reference")]
    SyntaxError,
    #[error("an unreadable file may have a reference")]
    UnreadableFile,
    #[error("its module is not in this workspace")]
    UnreadModule,
    #[error("an installed module has the name, and the next download would undo the edit")]
    InstalledModule,
    #[error("a file outside of the workspace has the name")]
    OutsideFile,
    #[error("generated code has the name")]
    GeneratedCode,
    #[error("a string in a Terragrunt file mentions it, and the rename cannot edit that string")]
    TerragruntText,
    #[error("{0} may have unknown references, because {1}")]
    IncompleteUnit(StackId, UnitGap),
    #[error("{0} has an unknown `source`, and may use this module")]
    UnknownSource(StackId),
    #[error("a call with a computed or indirect `source` may use this module")]
    UnknownCall,
    #[error("the rename would edit a file that {0} also uses. {0} may need the old name")]
    SharedText(Box<str>),
    #[error("other Terragrunt files can read the locals of this file")]
    SharedLocals,
    #[error("a computed key may select it")]
    ComputedKey,
    #[error("it is part of an object that is used as a whole, whose value could change")]
    WholeUse,
    #[error("it is unknown whether a reference reads it, or another output with the same name")]
    AmbiguousRead,
    #[error(
        "another stack would use a fallback such as `try` until you apply this one. Remove the fallback first"
    )]
    Fallback,
    #[error("{0} reads it from another repository")]
    ReaderElsewhere(String),
    #[error("the keys of a mock are computed")]
    ComputedMock,
    #[error(
        "no known file sets it for {0}, so a pipeline may pass the old name. Name its variable files in `var_files`"
    )]
    UnsetVariable(StackId),
    #[error("HCP Terraform may set it for {0}")]
    CloudVariable(StackId),
    #[error("its name is passed in a way that the rename cannot follow")]
    IndirectInput,
    #[error(
        "a variable file sets it, and no `var_files` setting says for which stack. Add the file to `var_files`"
    )]
    UnassignedFile,
    #[error("{0} uses a Terraform older than 1.1, which has no `moved` block")]
    OldTerraform(StackId),
    #[error(
        "a `moved` block would destroy an object, because of a change of `count`. Apply {0} first"
    )]
    PendingCount(StackId),
    #[error(
        "one `moved` block moves objects into it, and another out of it. A third could change their order"
    )]
    CrossingMoves,
    #[error("a downloaded module uses `path.module`, which contains the name of the call")]
    ModulePath,
}

impl Obstacle {
    pub(crate) fn at(self, location: Location) -> LocatedObstacle {
        LocatedObstacle(self, Some(location))
    }

    /// Refuses the rename if a search for this obstacle has a result.
    pub(crate) fn refuse_at(self, found: Option<Location>) -> Outcome {
        found.map_or(Ok(()), |location| Err(self.at(location)))
    }
}

impl From<Obstacle> for LocatedObstacle {
    fn from(obstacle: Obstacle) -> Self {
        Self(obstacle, None)
    }
}

impl RenameRefusal {
    pub(super) fn new(
        snapshot: &Snapshot,
        subject: &str,
        LocatedObstacle(obstacle, location): &LocatedObstacle,
    ) -> Self {
        let hint = (location.as_ref()).map(|it| format!(" See {}.", snapshot.describe_line(it)));
        Self(format!(
            "Cannot rename {subject}: {obstacle}.{}",
            hint.unwrap_or_default()
        ))
    }
}
