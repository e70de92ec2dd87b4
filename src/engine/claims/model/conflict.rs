//! The result of every search for harm between stacks.
//!
//! If `network` destroys a VPC that a data source of `app` reads, the VPC is the subject of the
//! conflict, its resource is the cause, and the data source is a victim. Causes and victims are the
//! parties. Each party is a row (one resource instance) or a whole stack.
//!
//! Baselines, `allow` comments and all views take the victims from the conflict. They must not read
//! the related locations of a finding, because that list ends at 20.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::overlap::OverlapRelation;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::{OverlapUse, Uncertainty};
use serde::{Deserialize, Serialize};

use crate::model::confidence::{Ambiguity, Confidence};
use crate::model::consumers::AffectedConsumers;
use crate::model::harm::Harm;
use crate::model::keys::{ObjectKey, RowOrStack, RowRef};
use crate::model::missing_output::MissingOutput;
use crate::model::timing::Timing;
use crate::model::wait_reason::WaitReason;

/// The next apply of some stacks harms others. A cause or a victim can be in another repository.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Conflict {
    pub subject: ConflictSubject,
    /// The rows or stacks whose apply does the harm. Never empty.
    pub causes: Arc<[RowOrStack]>,
    /// `None` if no apply does harm: the applies end a duplicate, an output never existed, or no
    /// victim [is harmed](AffectedConsumer::is_harmed).
    pub harm: Option<Harm>,
    /// All victims, never empty. Stacks that harm each other are both causes and victims.
    pub consumers: AffectedConsumers,
    pub timing: Timing,
}

/// The thing that the stacks of a conflict have in common.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum ConflictSubject {
    /// An object that the causes and the victims manage.
    Duplicate(ObjectKey),
    /// An object that the cause removes, and that the victims manage under an ignore comment.
    IgnoredObject(ObjectKey),
    /// A slot, a list or a parent, as the cause uses it.
    Overlap(OverlapUse),
    /// An object that some victims read. Further victims can mention it.
    ReadObject(ObjectKey),
    /// The object of the cause, whose id the victims mention. [`AffectedConsumer::part`] is the attribute.
    UsedObject,
    /// The objects of the causes, which the victims have found by a search. [`AffectedConsumer::part`] is the
    /// criterion that the first object no longer meets, or else `filter`.
    SearchedObjects,
    /// An object of the cause that starts to meet the searches of the victims, beside their result.
    SecondMatch,
    /// An object or an output of an older revision, whose loss no plan shows.
    FormerObject,
    /// An output with whose next value the victims destroy or replace their objects.
    OutputValue(ArcStr),
    /// The next value of the cause, with which the victims fail or destroy their objects.
    PassedValue,
    /// An output that the victims read.
    Output(MissingOutput),
    /// The outputs of the cause, with which an expression of each victim fails before and after its
    /// apply.
    UnfitOutputs,
    /// A state that the causes and the victims write.
    State,
    /// Objects that go from one stack to another, without the blocks that keep them.
    Move {
        from: StackId,
        to: StackId,
        /// The one of the two that must be applied after the other.
        waiting: Option<StackId>,
    },
    /// An object that a stack imports, and then replaces or overwrites. That stack is the cause and
    /// the victim.
    ReplacedImport,
    /// The objects of a deleted stack that another stack creates. That stack is the cause and the
    /// victim.
    MissingImport,
    /// The causes must be applied after the victims.
    Order(WaitReason),
}

/// A row or a stack that suffers the harm of a conflict.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct AffectedConsumer {
    pub party: RowOrStack,
    /// The harmed argument of the row, or the harmed resource of the stack.
    pub part: Option<ArcStr>,
    /// Whether it starts to use the subject only with its own next apply.
    pub is_new: bool,
    /// The evidence that it means the subject.
    pub confidence: Confidence,
    /// Whether it is a data source or a backend without a row, which fails without the subject.
    pub is_read: bool,
    /// Whether it gets the subject from a data source, and has the grade of that.
    pub is_from_read: bool,
    /// The reason why its harm is not proven.
    pub uncertainty: Option<HarmUncertainty>,
    /// The text that uses the subject. The index has no spans, so the snapshot adds it.
    pub location: Option<Location>,
}

/// The reason why a victim may suffer no harm.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum HarmUncertainty {
    /// The victim may no longer use the subject after its own next apply.
    Use(Uncertainty),
    /// The cause may create a successor that the victim finds.
    Successor(Uncertainty),
    /// The victim has an ignore comment, which may mean that its object is another one.
    Ignored,
    /// The state of the victim is empty, so it is harmed only if it is applied again.
    EmptyState,
    /// The victim mentions the subject, and needs it little or not at all.
    Weak(WeakUse),
}

/// The reason why a mention is only worth a note.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum WeakUse {
    /// The id is only the resource of a permission.
    Permission,
    /// The users of this type need the object only when they are created.
    Survives,
    /// `ignore_changes` covers the argument.
    IgnoredChanges,
    /// Only a stored state is left of the stack.
    NoDirectory,
    /// The argument is unknown, and the change under review gives it another source.
    Edited,
    /// The object is one entry of a list, and nothing shows that the reader selects it.
    InList,
    /// An output has the new id, so the next apply of the user gets it.
    NeedsApply,
    /// The apply that destroys the object also creates one with its name.
    Recreated,
    /// The other manager of the object may have forgotten it, or may never have had it.
    MayRemain,
    /// The stack declares an object with the same name, but a scope is unknown.
    PossibleDuplicate,
    /// Neither the change nor its base has the block of the recorded data source.
    OnlyInState,
    /// The data source now asks for a name that no stack declares.
    OtherName,
    /// The plan of the reader passes without the output.
    Fallback,
    /// Only the key of the state shows whose output it reads.
    UnknownState,
    /// The module or the instances of the owner are unknown, so it may have no such object.
    UnknownObject,
    /// The name may mean another object.
    Possible(Ambiguity),
}

impl AffectedConsumer {
    /// Whether its harm is worth a warning.
    pub fn is_harmed(&self) -> bool {
        !matches!(
            self.uncertainty,
            Some(HarmUncertainty::EmptyState | HarmUncertainty::Weak(_))
        )
    }

    pub fn new(party: impl Into<RowOrStack>, is_new: bool) -> Self {
        Self {
            party: party.into(),
            part: None,
            is_new,
            confidence: Confidence::Proven,
            is_read: false,
            is_from_read: false,
            uncertainty: None,
            location: None,
        }
    }
}

impl Conflict {
    /// A conflict between an owner and its readers. A reader with an empty state is left out if
    /// further readers exist. If there are none, it suffers no harm. `None` without readers.
    pub(crate) fn with_readers(
        subject: ConflictSubject,
        owner: RowOrStack,
        harm: Option<Harm>,
        mut readers: Vec<AffectedConsumer>,
    ) -> Option<Self> {
        let is_applied =
            |reader: &AffectedConsumer| reader.uncertainty != Some(HarmUncertainty::EmptyState);
        if readers.iter().any(is_applied) {
            readers.retain(is_applied);
        }
        (!readers.is_empty()).then(|| Self {
            subject,
            causes: [owner].into(),
            harm: harm.filter(|_| readers.iter().any(AffectedConsumer::is_harmed)),
            consumers: readers.into(),
            timing: Timing::AfterApply,
        })
    }

    /// A conflict between an owner and the users of its ids. `None` without users.
    pub fn with_users(owner: RowRef, users: Vec<AffectedConsumer>) -> Option<Self> {
        let subject = ConflictSubject::UsedObject;
        Self::with_readers(subject, owner.into(), Some(Harm::Breaks), users)
    }

    /// A conflict between the owners of some objects and the searches that have found only these.
    pub fn with_searches(owners: &[RowRef], searches: Vec<AffectedConsumer>) -> Option<Self> {
        let subject = ConflictSubject::SearchedObjects;
        let harm = Some(Harm::Breaks);
        Some(Self {
            causes: owners.iter().map(|owner| (*owner).into()).collect(),
            ..Self::with_readers(subject, (*owners.first()?).into(), harm, searches)?
        })
    }

    /// A conflict between a stack or a row and the parties that its apply breaks.
    pub fn breaking(
        subject: ConflictSubject,
        cause: impl Into<RowOrStack>,
        consumers: Vec<AffectedConsumer>,
    ) -> Option<Self> {
        Self::with_readers(subject, cause.into(), Some(Harm::Breaks), consumers)
    }

    /// Adds the users of an object to its readers.
    pub fn add_users(&mut self, users: Vec<AffectedConsumer>) {
        let subject = self.subject.clone();
        let consumers = self.consumers.iter().cloned().chain(users).collect();
        if let Some(all) =
            Self::with_readers(subject, self.causes[0], Some(Harm::Breaks), consumers)
        {
            *self = all;
        }
    }

    /// Whether no victim is certainly harmed.
    pub fn is_uncertain(&self) -> bool {
        self.consumers
            .iter()
            .all(|consumer| consumer.uncertainty.is_some())
    }

    /// The first cause, if it is a row.
    pub fn causing_row(&self) -> Option<RowRef> {
        self.causes[0].row()
    }

    pub fn consumer_rows(&self) -> impl Iterator<Item = RowRef> {
        self.consumers
            .iter()
            .filter_map(|consumer| consumer.party.row())
    }

    /// Whether a row is a victim. The conflict must be an overlap, whose victims are sorted.
    pub(crate) fn has_consumer(&self, row: RowRef) -> bool {
        self.consumers.contains(row.into())
    }

    /// The stacks of the victims, sorted, each once.
    pub fn consumer_stacks(&self) -> Vec<StackId> {
        let mut stacks: Vec<_> = self
            .consumers
            .iter()
            .map(|consumer| consumer.party.stack)
            .collect();
        stacks.sort_unstable();
        stacks.dedup();
        stacks
    }

    /// The causes, then the victims.
    pub fn parties(&self) -> impl Iterator<Item = RowOrStack> {
        let consumers = self.consumers.iter().map(|consumer| consumer.party);
        self.causes.iter().copied().chain(consumers)
    }

    /// Whether the stacks only overwrite each other, the next applies end the conflict, or a
    /// duplicate does no harm. In these cases, no single stack is to blame.
    pub fn is_mutual(&self) -> bool {
        self.harm == Some(Harm::Overwrites)
            || self.is_resolved()
            || self.harm.is_none() && self.duplicate_key().is_some()
    }

    /// Whether the next applies end the conflict, and no stack loses anything.
    pub fn is_resolved(&self) -> bool {
        self.harm.is_none() && self.timing == Timing::UntilApply
    }

    pub fn overlap_use(&self) -> Option<&OverlapUse> {
        match &self.subject {
            ConflictSubject::Overlap(used) => Some(used),
            _ => None,
        }
    }

    pub fn relation(&self) -> Option<OverlapRelation> {
        let role = self.overlap_use()?.role();
        Some(if self.harm == Some(Harm::Breaks) {
            OverlapRelation::Read
        } else {
            role.relation()
        })
    }

    pub fn duplicate_key(&self) -> Option<&ObjectKey> {
        match &self.subject {
            ConflictSubject::Duplicate(key) => Some(key),
            _ => None,
        }
    }

    pub fn missing_output(&self) -> Option<&MissingOutput> {
        match &self.subject {
            ConflictSubject::Output(output) => Some(output),
            _ => None,
        }
    }

    /// The output that the cause removes or changes.
    pub fn output_name(&self) -> Option<&str> {
        match &self.subject {
            ConflictSubject::Output(output) => Some(&output.name),
            ConflictSubject::OutputValue(name) => Some(name),
            _ => None,
        }
    }

    /// Whether all parties manage one object. Until their states record its id, the conflict is
    /// found as an overlap in one slot.
    pub fn is_about_managed_object(&self) -> bool {
        matches!(
            self.subject,
            ConflictSubject::Duplicate(_) | ConflictSubject::IgnoredObject(_)
        ) || self.relation() == Some(OverlapRelation::Slot)
    }
}
