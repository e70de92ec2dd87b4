//! Works out what the next applies do to one object whose block moved between stacks, and chooses
//! the severity and wording of the `unfinished-move` finding.
//!
//! ```hcl
//! # shop
//! removed {
//!   from = aws_dynamodb_table.orders
//!   lifecycle { destroy = false }
//! }
//!
//! # orders: the `import` block is missing.
//! resource "aws_dynamodb_table" "orders" { name = "orders" }
//! ```
//!
//! The outcome depends on whether the old stack forgets or destroys the object, and on whether the
//! new stack imports or creates it. Here, creating the table fails because it still exists. Without
//! the `removed` block, its data would be lost.

use gantrycd_analysis::{Snapshot, StackMove, find_deletion_blocker, is_needed_by_others};
use gantrycd_base::text::{capitalize, quote, with_article};
use gantrycd_claims::{Harm, RowRef};
use gantrycd_identity::{ProviderRules, ResourceType};
use gantrycd_inputs::project::StackId;
use gantrycd_plan::moves::{
    DestinationAction, Loss, Mismatch, MoveEvidence, MovedObject, PlacementMatch,
};
use gantrycd_plan::{OnConflict, object_noun};

use super::import_harm::ImportHarm;
use crate::model::{FindingNote, Severity};

/// What happens to an object whose move is unfinished, ordered from mildest to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum MoveOutcome {
    /// The old stack forgets the object, and the new stack's attempt to create it takes over the
    /// existing one.
    Adopted,
    /// The old stack forgets the object, and the new stack either fails to create it or creates a
    /// second one.
    Abandoned,
    /// The old stack forgets the object, and the new stack fails to create it because it already
    /// exists.
    Blocked,
    /// The old stack destroys the object, and the new stack creates another one.
    Recreated,
    /// The old stack destroys the object that the new stack imports.
    Destroyed,
    /// The new stack imports the object, and then replaces it or overwrites its secret or data.
    Replaced,
}

/// One object whose move is unfinished, along with the facts that determine how serious that is.
pub(super) struct MoveProblem<'a> {
    found: &'a StackMove,
    pub object: &'a MovedObject,
    outcome: MoveOutcome,
    /// A resource instance in another stack that makes the cloud refuse to delete the object.
    holder: Option<RowRef>,
    /// Whether other stacks use the object, so that a newly created one is no substitute.
    is_needed: bool,
    /// Whether the old stack may either keep or destroy the object, depending on the provider or on
    /// whether it is applied with Terraform or OpenTofu.
    is_removal_open: bool,
}

impl<'a> MoveProblem<'a> {
    /// Determines the outcome for a moved object. Returns `None` if the move is finished: the old
    /// stack forgets the object, and the new stack imports it safely.
    pub(super) fn new(
        snapshot: &Snapshot,
        found: &'a StackMove,
        object: &'a MovedObject,
    ) -> Option<Self> {
        let outcome = match (&object.arrival, object.is_destroyed) {
            (DestinationAction::Imported, false) => return None,
            (
                DestinationAction::Imported
                | DestinationAction::ImportedInPart
                | DestinationAction::Replaced(_),
                true,
            ) => MoveOutcome::Destroyed,
            (DestinationAction::ImportedInPart | DestinationAction::Replaced(_), false) => {
                MoveOutcome::Replaced
            }
            (DestinationAction::Created(_), true) => MoveOutcome::Recreated,
            (DestinationAction::Created(None), false) => MoveOutcome::Abandoned,
            (DestinationAction::Created(Some(OnConflict::Fails)), false) => MoveOutcome::Blocked,
            (DestinationAction::Created(Some(_)), false) => MoveOutcome::Adopted,
        };
        let row = found.old_row(object);
        Some(Self {
            found,
            object,
            outcome,
            holder: find_deletion_blocker(snapshot, row),
            is_needed: is_needed_by_others(snapshot, row),
            is_removal_open: snapshot.row(row).has_uncertain_removal(),
        })
    }

    /// Returns the damage that the new stack does to the object after importing it, or `None` if
    /// there is no import or it is harmless.
    pub(super) fn import_harm(&self) -> Option<ImportHarm<'a>> {
        match &self.object.arrival {
            DestinationAction::Replaced(cause) => Some(ImportHarm::OtherValues(cause)),
            DestinationAction::ImportedInPart => {
                Some(ImportHarm::Unread(&self.object.risks.unread))
            }
            DestinationAction::Created(_) | DestinationAction::Imported => None,
        }
    }

    /// Returns a sort key that orders problems from mild to severe. The highest-ranked problem
    /// represents the whole move.
    pub(super) fn rank(&self) -> impl Ord + use<> {
        (
            self.severity(),
            self.outcome,
            self.object.is_irreplaceable(),
            self.object.evidence,
        )
    }

    /// Returns the severity to report in the stack that causes the problem.
    fn severity(&self) -> Severity {
        let object = self.object;
        let is_new = self.found.is_new;
        let is_harm = match self.outcome {
            // Creating the resource writes the block's values over any that were set by hand, and
            // `ignore_changes` doesn't prevent that.
            MoveOutcome::Adopted => self.found.seems_new() && self.has_outside_value(),
            // If the new stack's state is unknown, it may already contain the object. In that case,
            // the `removed` block just resolves a duplicate.
            MoveOutcome::Abandoned | MoveOutcome::Blocked => {
                self.found.seems_new()
                    && (object.is_certain() || object.is_irreplaceable() || self.is_needed)
            }
            MoveOutcome::Recreated => object.is_irreplaceable() || self.holder.is_some(),
            MoveOutcome::Destroyed | MoveOutcome::Replaced => true,
        };
        if !is_harm || !self.found.is_credible(object) {
            Severity::Information
        } else if self.is_proven() && is_new {
            Severity::Error
        } else {
            Severity::Warning
        }
    }

    fn has_outside_value(&self) -> bool {
        matches!(self.object.loss, Some(Loss::OutsideValue(_)))
    }

    /// Whether the damage is certain enough to be reported as an error.
    fn is_proven(&self) -> bool {
        let object = self.object;
        match (self.outcome, self.import_harm()) {
            // The damage follows from the block and its import alone, whichever object is imported.
            (MoveOutcome::Replaced, Some(harm @ ImportHarm::Unread(_))) => {
                harm.severity() == Severity::Error
            }
            // The only evidence here is our table of arguments that force replacement.
            (MoveOutcome::Replaced, _) if object.mismatch == Some(Mismatch::OtherValues) => false,
            // If the import uses the old name and the block sets a different one, the object is
            // replaced no matter which account it is in.
            (MoveOutcome::Replaced, _) => object.evidence >= MoveEvidence::Name,
            _ if self.is_removal_open => false,
            // Only the loss of data is considered proven. The object may not hold any credentials
            // or messages, and nobody may have set a value by hand.
            (MoveOutcome::Recreated | MoveOutcome::Adopted, _) => {
                object.is_certain() && object.loss == Some(Loss::Data)
            }
            _ => object.is_certain(),
        }
    }

    pub(super) fn severity_in(&self, stack: StackId) -> Severity {
        match (stack == self.found.from, self.object.is_destroyed) {
            (true, true) | (false, false) => self.severity(),
            (false, true) => self.severity().min(Severity::Warning),
            (true, false) => Severity::Information,
        }
    }

    pub(super) fn harm(&self) -> Option<Harm> {
        match self.outcome {
            _ if self.severity() < Severity::Warning => None,
            MoveOutcome::Adopted => Some(Harm::TakesOver),
            MoveOutcome::Abandoned | MoveOutcome::Blocked => Some(Harm::Fails),
            MoveOutcome::Recreated | MoveOutcome::Destroyed | MoveOutcome::Replaced => {
                Some(Harm::Destroys)
            }
        }
    }

    /// Returns the stack that must not be applied first, if there is one.
    pub(super) fn waiting_stack(&self) -> Option<StackId> {
        match self.outcome {
            // The ID is taken until the old stack has destroyed the object.
            MoveOutcome::Recreated if self.object.is_certain() && self.found.seems_new() => {
                Some(self.found.to)
            }
            // Once the old stack has forgotten the object, the problem can no longer be detected
            // from any state.
            _ if !self.object.is_destroyed && self.harm().is_some() => Some(self.found.from),
            _ => None,
        }
    }

    pub(super) fn title(&self) -> String {
        let StackMove { from, to, .. } = self.found;
        let noun = object_noun(&self.object.new_address.resource_type);
        // The old stack's block is gone, so "this bucket" would seem to refer to another block
        // there. Say "a bucket" instead.
        let object = with_article(noun);
        let known = ResourceType::find(&self.object.new_address.resource_type);
        let title = match self.outcome {
            MoveOutcome::Abandoned if self.found.is_absorbed => {
                format!(
                    "{to} recreates this {noun}, which belongs to {}",
                    from.describe_deleted()
                )
            }
            MoveOutcome::Adopted => {
                format!("{to} takes over this {noun} from {from} without importing it")
            }
            MoveOutcome::Abandoned => {
                format!("{from} stops managing {object}, but {to} doesn't import it")
            }
            MoveOutcome::Blocked => {
                format!("{to} can't create this {noun}, because {from} already did")
            }
            MoveOutcome::Recreated if known.holds_data => {
                format!("{from} destroys {object}, and {to} creates an empty one")
            }
            MoveOutcome::Recreated => {
                format!("{from} destroys {object}, and {to} creates a new one")
            }
            MoveOutcome::Destroyed => {
                format!("{from} destroys {object} that {to} imports")
            }
            MoveOutcome::Replaced => {
                let harm = self.import_harm();
                let result = harm.map_or("then destroys it", ImportHarm::describe_result);
                format!("{to} imports this {noun} from {from} and {result}")
            }
        };
        capitalize(&title)
    }

    pub(super) fn describe_arrival(&self) -> String {
        let stack = self.found.to;
        let address = &self.object.new_address;
        match self.import_harm() {
            Some(harm) => harm.describe_cause(stack, address),
            None if self.object.has_import() => format!("{stack} imports {}", quote(address)),
            None => format!(
                "{stack} declares {} without an `import` block",
                quote(address)
            ),
        }
    }

    /// Explains what is lost or what fails when the object is created again. Returns `None` if
    /// there is nothing to add to the title.
    pub(super) fn describe_harm(&self, snapshot: &Snapshot) -> Option<String> {
        let is_overwritten = self.outcome == MoveOutcome::Adopted && self.has_outside_value();
        if self.outcome != MoveOutcome::Recreated && !is_overwritten {
            return None;
        }
        let noun = object_noun(&self.object.new_address.resource_type);
        match (&self.object.loss, self.holder) {
            (Some(Loss::Content(content)), _) => Some(format!("the {noun} loses {content}")),
            (Some(Loss::OutsideValue(argument)), _) => Some(format!(
                "Terraform doesn't track changes to `{argument}`, so any value set by hand is lost"
            )),
            (Some(Loss::Unknown), _) => Some(format!(
                "the {noun} may hold data that a new one won't have"
            )),
            (Some(Loss::Data), _) | (None, None) => None,
            (None, Some(holder)) => Some(format!(
                "the apply of {} fails because the {noun} can't be deleted while {} uses it",
                self.found.from,
                snapshot.describe_party(holder)
            )),
        }
    }

    pub(super) fn describe_uncertainties(&self) -> Vec<FindingNote> {
        let stack = self.found.to;
        let mut notes = Vec::new();
        let evidence = match self.object.evidence {
            MoveEvidence::Id => None,
            _ if self.object.mismatch == Some(Mismatch::OtherValues) => None,
            MoveEvidence::Import => Some("imports an object of the same type"),
            MoveEvidence::Arguments => Some("shares argument values with the old one"),
            MoveEvidence::Name => Some("uses the old object's name"),
            MoveEvidence::Address => Some("has the same address as the old one"),
            MoveEvidence::AccompaniesMove => Some("matches one that belongs to a moved object"),
        };
        if let Some(evidence) = evidence
            && self.severity() < Severity::Error
        {
            notes.push(
                FindingNote::from("this looks like a move, but may not be one").because(format!(
                    "the new resource {evidence}, but its ID is unknown"
                )),
            );
            let is_kept = !self.object.is_destroyed && !self.object.has_import();
            if is_kept && self.severity() == Severity::Warning {
                notes.push(
                    "if the new resource is unrelated, add `# gantrycd-ls: allow unfinished-move` \
                     above its block"
                        .into(),
                );
            }
            let provider = ProviderRules::for_type(&self.object.new_address.resource_type);
            let has_scopes = provider.has_identities() || provider.endpoint().is_some();
            if has_scopes && self.object.placement == PlacementMatch::Unknown {
                let uncertainty = "the stacks may use different accounts";
                notes.push(FindingNote::for_unknown_scope(uncertainty));
            }
        }
        if self.is_removal_open {
            notes.push(
                "whether the object is kept depends on the provider, or on whether you run \
                 Terraform or OpenTofu"
                    .into(),
            );
        }
        if !self.found.is_new {
            notes.push(
                format!(
                    "no state is available for {stack}, so it may already manage this resource"
                )
                .into(),
            );
        }
        notes
    }
}
