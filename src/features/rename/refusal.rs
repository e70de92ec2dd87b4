//! The reasons for refusing a rename, and their messages.
//!
//! A rename that misses a reference or changes a plan is worse than none, so each stage stops at
//! the first [`Obstacle`] it finds. The obstacle and its location are then formatted as a
//! [`RenameRefusal`] for the editor to show.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::quote;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_language::eval::Location;

pub(super) type Outcome<T = ()> = Result<T, LocatedObstacle>;

/// A user-facing message that explains why a rename was refused.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct RenameRefusal(String);

/// An [`Obstacle`], with the source location that causes it if there is one.
#[derive(Debug)]
pub(super) struct LocatedObstacle(Obstacle, Option<Location>);

/// A reason to refuse a rename. Each message is written to follow "Cannot rename NAME:".
#[derive(Debug, thiserror::Error)]
pub(super) enum Obstacle {
    #[error(
        "a name must start with a letter or `_`, and contain only letters, digits, `_` and `-`"
    )]
    InvalidName,
    #[error("Terraform reserves the new name")]
    ReservedName,
    #[error("the new name is already in use")]
    NameInUse,
    #[error("the new name is already in the state of {0}")]
    NameInState(StackId),
    #[error(
        "your change deletes a block with the new name. While that block is still deployed, a \
         `moved` block has no effect and the apply destroys this resource. Merge and apply the \
         deletion first"
    )]
    NameInBase,
    #[error("it isn't declared in the module")]
    Undeclared,
    #[error("a syntax error may be hiding a reference to it")]
    SyntaxError,
    #[error("an unreadable file may refer to it")]
    UnreadableFile,
    #[error("{0} mentions it, and the rename cannot edit that kind of file")]
    UnreadFormat(Box<str>),
    #[error("its module is not in this workspace")]
    UnreadModule,
    #[error("the name appears in a downloaded module, and the next download would undo the edit")]
    InstalledModule,
    #[error("the name appears in a file outside the workspace")]
    OutsideFile,
    #[error("the name appears in generated code")]
    GeneratedCode,
    #[error("a string in a Terragrunt file mentions it, and the rename cannot edit that string")]
    TerragruntText,
    #[error("some references in {0} may be missed, because {1}")]
    IncompleteUnit(StackId, UnitGap),
    #[error("{0} has an unknown `source`, so it may use this module")]
    UnknownSource(StackId),
    #[error("a module call with a computed or indirect `source` may use this module")]
    UnknownCall,
    #[error("the rename would edit a file shared with {0}, which may still need the old name")]
    SharedText(String),
    #[error("other Terragrunt files may read this file's locals")]
    SharedLocals,
    #[error("it may be accessed through a computed key")]
    ComputedKey,
    #[error(
        "it is part of an object that is used as a whole, so renaming it could change that value"
    )]
    WholeUse,
    #[error("a reference could mean either this output or another one with the same name")]
    AmbiguousRead,
    #[error(
        "a downstream stack reads it with a fallback such as `try`, and would use that fallback \
         until you apply this stack. Remove the fallback first"
    )]
    Fallback,
    #[error("{0} reads it from another repository")]
    ReaderElsewhere(String),
    #[error("a mock uses computed keys, which the rename can't update")]
    ComputedMock,
    #[error(
        "no known file sets it for {0}, so a pipeline may still pass the old name. List the \
         stack's variable files in the `var_files` setting"
    )]
    UnsetVariable(StackId),
    #[error("HCP Terraform may set it for {0}")]
    CloudVariable(StackId),
    #[error("its name is passed in a way that the rename cannot follow")]
    IndirectInput,
    #[error(
        "it is set in a variable file that isn't assigned to any stack. Add the file to the \
         `var_files` setting"
    )]
    UnassignedFile,
    #[error("{0} uses a Terraform version older than 1.1, which doesn't support `moved` blocks")]
    OldTerraform(StackId),
    #[error(
        "a change to `count` hasn't been applied yet, so adding a `moved` block would destroy an \
         object. Apply {0} first"
    )]
    PendingCount(StackId),
    #[error(
        "one `moved` block moves objects into it and another moves objects out of it, so adding a \
         third could change their order"
    )]
    CrossingMoves,
    #[error("a downloaded module uses `path.module`, whose value includes the module call's name")]
    ModulePath,
}

impl Obstacle {
    pub(crate) fn at(self, location: Location) -> LocatedObstacle {
        LocatedObstacle(self, Some(location))
    }

    /// Fails with this obstacle if `found` contains a location, and succeeds otherwise.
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
            "Cannot rename {}: {obstacle}.{}",
            quote(subject),
            hint.unwrap_or_default()
        ))
    }
}
