//! Defines [`Conflict`], the common result of every search for one stack's impact on another.
//!
//! If stack `network` destroys a VPC that a data source in `app` reads, the VPC is the conflict's
//! *subject*, its resource is the *cause*, and the data source is an affected *consumer*. Causes
//! and consumers are the *parties*, and each is either a [row](gantrycd_identity::StateRow) or a
//! whole stack.
//!
//! Baselines, `allow` comments and views must take the consumers from the conflict rather than from
//! a finding's related locations, which are truncated to 20.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::overlap::OverlapRelation;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::{OverlapUse, Uncertainty};
use serde::{Deserialize, Serialize};

use crate::model::confidence::{Ambiguity, Certainty, Confidence};
use crate::model::consumers::AffectedConsumers;
use crate::model::harm::Harm;
use crate::model::keys::{ObjectKey, RowOrStack, RowRef};
use crate::model::missing_output::MissingOutput;
use crate::model::timing::Timing;
use crate::model::wait_reason::WaitReason;

/// Describes how the next apply of some stacks affects others. Both causes and consumers can be in
/// another repository.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Conflict {
    pub subject: ConflictSubject,
    /// The resource instances or stacks whose apply causes the conflict. Never empty.
    pub causes: Arc<[RowOrStack]>,
    /// The effect on the consumers. `None` if no apply does any damage, for example because the
    /// applies resolve a duplicate, an output never existed, only the apply order matters, or no
    /// consumer [is harmed](AffectedConsumer::is_harmed).
    pub harm: Option<Harm>,
    /// The affected resource instances or stacks. Never empty. Stacks that affect each other appear
    /// both here and in `causes`.
    pub consumers: AffectedConsumers,
    pub timing: Timing,
}

/// What a conflict is about.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum ConflictSubject {
    /// An object that both the causes and the consumers manage.
    Duplicate(ObjectKey),
    /// An object that the cause removes, and that the consumers manage under an ignore comment.
    IgnoredObject(ObjectKey),
    /// An object or setting that all of its managers give up, or have given up.
    NoOwner,
    /// A slot (such as a unique name), list (such as a table's routes) or parent (such as a DNS
    /// zone). Holds the cause's use of it.
    Overlap(OverlapUse),
    /// An object that some consumers read through data sources. Others may mention it in an
    /// argument.
    ReadObject(ObjectKey),
    /// The cause's object, whose ID or name appears in an attribute of each consumer.
    /// [`AffectedConsumer::part`] is that attribute.
    UsedObject,
    /// The causes' objects, which the consumers found through a data source lookup.
    /// [`AffectedConsumer::part`] is the criterion that the first object no longer meets, or else
    /// `filter`.
    SearchedObjects,
    /// An object that starts to match the consumers' data source lookups, in addition to the one
    /// they already find.
    SecondMatch,
    /// An object or output that exists in the base revision, and whose removal doesn't show up in
    /// any plan.
    FormerObject,
    /// An output whose next value makes the consumers destroy or replace their objects.
    OutputValue(ArcStr),
    /// A parameter, written by the cause, whose next value makes the consumers fail or destroy
    /// their objects.
    PassedValue,
    /// An output that the consumers read, but that is missing or changes shape.
    Output(MissingOutput),
    /// The cause's outputs, when an expression in each consumer fails with both their current and
    /// their next values.
    UnfitOutputs,
    /// A state that both the causes and the consumers write.
    State,
    /// Objects that move from one stack to another without the blocks needed to preserve them.
    Move {
        from: StackId,
        to: StackId,
        /// Whichever of the two stacks must be applied after the other, if any.
        waiting: Option<StackId>,
    },
    /// An object that a stack imports and then replaces or overwrites. The importing stack is both
    /// cause and consumer.
    ReplacedImport,
    /// A deleted stack's objects, which another stack creates instead of importing them. The
    /// creating stack is both cause and consumer.
    MissingImport,
    /// An ordering constraint: the causes must be applied after the stacks listed as consumers.
    Order(WaitReason),
}

/// A resource instance or stack that is affected by a conflict.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct AffectedConsumer {
    pub party: RowOrStack,
    /// The affected argument if `party` is a resource instance, or the affected block if it is a
    /// whole stack.
    pub part: Option<ArcStr>,
    /// Whether the consumer only starts using the subject with its own next apply.
    pub is_new: bool,
    /// How strong the evidence is that the consumer refers to the subject.
    pub confidence: Confidence,
    /// Whether the consumer is a data source or backend that has no row and fails without the
    /// subject.
    pub is_read: bool,
    /// Whether the consumer obtains the subject through a data source, and derives its confidence
    /// from that data source's.
    pub is_from_read: bool,
    /// Why the consumer may turn out to be unaffected.
    pub uncertainty: Option<HarmUncertainty>,
    /// The source code that uses the subject. The index stores no spans, so the snapshot fills this
    /// in.
    pub location: Option<Location>,
}

/// Why a consumer may turn out to be unaffected by a conflict.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum HarmUncertainty {
    /// The consumer may stop using the subject with its own next apply.
    Use(Uncertainty),
    /// The cause may create a new object that the consumer finds instead.
    Successor(Uncertainty),
    /// The consumer has an ignore comment, which may mean that it manages a different object.
    Ignored,
    /// The consumer only has permission to access the object. Since the object holds data, the
    /// permission is assumed to be in use.
    AssumedAccess,
    /// The output was deleted from a file that we could read, but a part of the Terragrunt unit
    /// that we couldn't, such as a hook, may now generate it.
    GeneratedOutput,
    /// The consumer's state is empty, so it is only affected if it is applied again.
    EmptyState,
    /// The consumer refers to the subject, but may not depend on it.
    Weak(WeakUse),
}

/// Why a use of an object or output only warrants a note rather than a warning.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum WeakUse {
    /// The ID only appears as the resource in a policy statement, which stays valid without the
    /// object. Either the object holds no data, or the statement may be gone.
    Permission,
    /// Objects of this type are only needed while their consumers are being created or started.
    Survives,
    /// `ignore_changes` covers the argument, so the value in the state may be outdated.
    IgnoredChanges,
    /// The consumer's directory is gone, and only its cached state remains.
    NoDirectory,
    /// The argument's value is unknown, and the change under review sets it from a different
    /// source.
    Edited,
    /// The object is one entry in a list, and nothing shows that the consumer selects it.
    InList,
    /// The consumer picks up the new ID on its next apply, for example from an output.
    NeedsApply,
    /// The apply that destroys the object also creates one with the same name.
    Recreated,
    /// The consumer's object may still exist, because the deleted resource may never have been
    /// applied, or may only have been removed from the state.
    MayRemain,
    /// The consumer declares an object with the same name, but one of the two scopes is unknown.
    PossibleDuplicate,
    /// The data source is in the state, but neither the change nor its base revision declares it.
    OnlyInState,
    /// The data source now looks up a different name, which no stack declares.
    OtherName,
    /// The consumer's plan succeeds without the output, but may use a different value.
    Fallback,
    /// The name may refer to a different object.
    Possible(Ambiguity),
}

impl AffectedConsumer {
    /// Combines the evidence that the consumer refers to the subject with the evidence that it
    /// would be affected.
    pub fn certainty(&self) -> Certainty {
        match (&self.uncertainty, self.confidence) {
            (Some(HarmUncertainty::EmptyState | HarmUncertainty::Weak(_)), _) => {
                Certainty::Possible
            }
            (Some(_), _) | (_, Confidence::Assumed(_)) => Certainty::Likely,
            (None, _) => Certainty::Certain,
        }
    }

    /// Whether the effect on this consumer is serious enough for a warning.
    pub fn is_harmed(&self) -> bool {
        self.certainty() >= Certainty::Likely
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
    /// Builds a conflict between an owner and its readers, or returns `None` if there are no
    /// readers.
    ///
    /// Readers with an empty state are dropped unless they are the only ones. `harm` is cleared if
    /// no remaining reader is affected enough for a warning.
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

    /// Builds a conflict between an owner and the consumers that mention its IDs, or returns `None`
    /// if there are none.
    pub fn with_users(owner: RowRef, users: Vec<AffectedConsumer>) -> Option<Self> {
        let subject = ConflictSubject::UsedObject;
        Self::with_readers(subject, owner.into(), Some(Harm::Breaks), users)
    }

    /// Builds a conflict between the owners of some objects and the data source lookups that found
    /// only those objects.
    pub fn with_searches(owners: &[RowRef], searches: Vec<AffectedConsumer>) -> Option<Self> {
        let subject = ConflictSubject::SearchedObjects;
        let harm = Some(Harm::Breaks);
        Some(Self {
            causes: owners.iter().map(|owner| (*owner).into()).collect(),
            ..Self::with_readers(subject, (*owners.first()?).into(), harm, searches)?
        })
    }

    /// Builds a conflict in which applying `cause` breaks `consumers`, or returns `None` if there
    /// are none.
    pub fn breaking(
        subject: ConflictSubject,
        cause: impl Into<RowOrStack>,
        consumers: Vec<AffectedConsumer>,
    ) -> Option<Self> {
        Self::with_readers(subject, cause.into(), Some(Harm::Breaks), consumers)
    }

    /// Adds the consumers that mention an object's ID to a conflict that lists its readers.
    pub fn add_users(&mut self, users: Vec<AffectedConsumer>) {
        let subject = self.subject.clone();
        let consumers = self.consumers.iter().cloned().chain(users).collect();
        if let Some(all) =
            Self::with_readers(subject, self.causes[0], Some(Harm::Breaks), consumers)
        {
            *self = all;
        }
    }

    /// Whether every consumer may turn out to be unaffected.
    pub fn is_uncertain(&self) -> bool {
        self.consumers
            .iter()
            .all(|consumer| consumer.uncertainty.is_some())
    }

    /// Returns the first cause, unless it is a whole stack.
    pub fn causing_row(&self) -> Option<RowRef> {
        self.causes[0].row()
    }

    pub fn consumer_rows(&self) -> impl Iterator<Item = RowRef> {
        self.consumers
            .iter()
            .filter_map(|consumer| consumer.party.row())
    }

    /// Whether `row` is among the consumers. Only valid for overlaps, whose consumers are sorted.
    pub(crate) fn has_consumer(&self, row: RowRef) -> bool {
        self.consumers.contains(row.into())
    }

    /// Returns the affected stacks, sorted and deduplicated.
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

    /// Returns the causes, followed by the consumers.
    pub fn parties(&self) -> impl Iterator<Item = RowOrStack> {
        let consumers = self.consumers.iter().map(|consumer| consumer.party);
        self.causes.iter().copied().chain(consumers)
    }

    /// Whether no single stack is to blame: the stacks merely overwrite each other, the next
    /// applies resolve the conflict, or it is a harmless duplicate.
    pub fn is_mutual(&self) -> bool {
        self.harm == Some(Harm::Overwrites)
            || self.is_resolved()
            || self.harm.is_none() && self.duplicate_key().is_some()
    }

    /// Whether the next applies resolve the conflict without any stack losing anything.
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

    /// Whether all parties manage the same object. This includes slot overlaps, which is how such a
    /// conflict is detected until the states record the object's ID.
    pub fn is_about_managed_object(&self) -> bool {
        matches!(
            self.subject,
            ConflictSubject::Duplicate(_) | ConflictSubject::IgnoredObject(_)
        ) || self.relation() == Some(OverlapRelation::Slot)
    }
}
