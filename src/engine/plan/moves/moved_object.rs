//! Describes an object that one stack stops managing and another stack starts to declare.
//!
//! If a bucket's block is cut and pasted into another stack, these types record whether the old
//! stack destroys the bucket, whether the new one imports it, what could be lost, and how strong
//! the evidence for the move is.

use gantrycd_identity::{Address, ImportRefusal, OnConflict};
use gantrycd_inputs::project::RowId;

use crate::model::{ImportRisks, Uncertainty};

/// A resource instance in the old stack, paired with the new resource that appears to take over its
/// object.
#[derive(Clone, Debug)]
pub struct MovedObject {
    /// The resource instance in the old stack.
    pub old_row: RowId,
    /// Whether the old stack destroys the object instead of just forgetting it.
    pub is_destroyed: bool,
    pub new_address: Address,
    pub arrival: DestinationAction,
    pub evidence: MoveEvidence,
    pub placement: PlacementMatch,
    /// The `id` to use in an `import` block for the new resource, or why we can't provide one.
    pub import_id: Result<String, ImportRefusal>,
    /// Why the new block may not have this instance, or may give it a different name.
    pub uncertainty: Option<Uncertainty>,
    pub mismatch: Option<Mismatch>,
    /// The risks of importing the object, even if there is no `import` block yet.
    pub risks: ImportRisks,
    /// What recreating the object would lose, or `None` if a new one is just as good.
    pub loss: Option<Loss>,
}

/// Why a pasted block can't import the old object.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mismatch {
    /// The block differs from the object in its name, its region or an argument that forces
    /// replacement.
    OtherValues,
    /// Several blocks or instances match equally well, and all of them have new labels or keys.
    EqualBlocks,
}

/// What is lost when an object is destroyed and recreated.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Loss {
    /// The object's data, or the ability to decrypt other objects' data.
    Data,
    /// Other contents, described by a phrase such as "its messages".
    Content(&'static str),
    /// The value of the named argument, which Terraform doesn't compare and which may therefore
    /// have been set by hand.
    OutsideValue(Box<str>),
    /// Our resource type tables don't confirm that the object can be recreated without loss.
    Unknown,
}

/// What the new stack's next apply does with a moved object.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum DestinationAction {
    /// The apply creates the object. Holds what happens if the old one still exists, if known.
    Created(Option<OnConflict>),
    Imported,
    /// The apply imports the object, but the block sets [arguments that the import doesn't
    /// read](ImportRisks::unread).
    ImportedInPart,
    /// The apply imports the object and then replaces it. Holds the cause, worded to follow
    /// "because".
    Replaced(String),
}

/// Why we believe that a new resource is an existing object. Variants are ordered from weakest to
/// strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum MoveEvidence {
    /// The resource is compatible with the object, but that only suggests a move if a related
    /// object moves too.
    AccompaniesMove,
    /// The resource has the old address, and no argument differs from the state.
    Address,
    /// The resource imports an object of the same type, and no state reveals the old object's ID.
    Import,
    /// The block has the same text as the old one, or matches a value in the state that few objects
    /// share.
    Arguments,
    /// The resource has the name recorded in the state.
    Name,
    /// The resource has the object's ID or fills the same slot, such as a bucket's only policy.
    /// This is the only evidence that proves a move.
    Id,
}

/// How a new resource's account and region compare with those of an existing object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum PlacementMatch {
    Same,
    Unknown,
    /// The state doesn't record the account or region, but the old stack's default provider block
    /// uses a different one.
    Unlikely,
    Different,
}

impl MovedObject {
    pub fn is_certain(&self) -> bool {
        self.evidence == MoveEvidence::Id
    }

    pub fn is_irreplaceable(&self) -> bool {
        self.loss.is_some()
    }

    /// Whether the new stack has an `import` block that names the object.
    pub fn has_import(&self) -> bool {
        matches!(
            self.arrival,
            DestinationAction::Imported | DestinationAction::ImportedInPart
        )
    }
}
