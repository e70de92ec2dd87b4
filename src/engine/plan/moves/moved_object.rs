//! An object that one stack gives up, and that another stack starts to declare.
//!
//! For a bucket whose block is cut and pasted, these types say whether the old stack destroys it,
//! whether the new one has an `import` block, and which data is at risk.

use gantrycd_identity::{Address, ImportRefusal, OnConflict};
use gantrycd_inputs::project::RowId;

use crate::model::{ImportRisks, Uncertainty};

#[derive(Clone, Debug)]
pub struct MovedObject {
    /// Its row in the old stack.
    pub old_row: RowId,
    /// Whether the old stack destroys it. Otherwise that stack only forgets it.
    pub is_destroyed: bool,
    pub new_address: Address,
    pub arrival: DestinationAction,
    pub evidence: MoveEvidence,
    pub placement: PlacementMatch,
    /// The `id` that an `import` block of the new resource needs.
    pub import_id: Result<String, ImportRefusal>,
    /// The reason why the new block may lack the instance, or give it another name.
    pub uncertainty: Option<Uncertainty>,
    pub mismatch: Option<Mismatch>,
    /// The risks of its import, also if that is not written yet.
    pub risks: ImportRisks,
    /// `None` if a new object is as good as the old one.
    pub loss: Option<Loss>,
}

/// The reason why a pasted block cannot import its object.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mismatch {
    /// The block gives another name, region or replacing argument than the object has.
    OtherValues,
    /// Several blocks or instances fit as well, and all have new labels or keys.
    EqualBlocks,
}

/// The part of an object that a new one lacks.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Loss {
    /// Its data, or the means to decrypt the data of other objects.
    Data,
    /// Has the words for it, such as "its messages".
    Content(&'static str),
    /// The value of an argument that Terraform does not compare, so that it may be set by hand.
    OutsideValue(Box<str>),
    /// No table says that its type loses nothing.
    Unknown,
}

/// The action of the new stack on a moved object.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum DestinationAction {
    /// Has the result of the creation while the old object exists, if that is known.
    Created(Option<OnConflict>),
    Imported,
    /// The apply imports the object, but the block has [unread arguments](ImportRisks::unread).
    ImportedInPart,
    /// The apply imports the object and replaces it. Has the cause, as a clause after "because".
    Replaced(String),
}

/// The reason to take a new resource for an old object. The weakest comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum MoveEvidence {
    /// It fits the object, which belongs to another moved object. Alone, it shows no move.
    AccompaniesMove,
    /// It has the old address, and no recorded argument differs.
    Address,
    /// It imports an object of the type, and no state shows the id of the old one.
    Import,
    /// Its block has the text of the old one, or a recorded value that few objects share.
    Arguments,
    /// It has the recorded name.
    Name,
    /// It has the id of the object, or fills its slot. Only this is a proof.
    Id,
}

/// How the account and the region of a new resource relate to those of an object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum PlacementMatch {
    Same,
    Unknown,
    /// The state does not show them, and the default provider block of the old stack has others.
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
