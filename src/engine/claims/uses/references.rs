//! Finds dependencies that pass through an output or a parameter (such as an SSM parameter), by
//! matching the arguments that read the value with the objects exported in it.
//!
//! ```hcl
//! # jobs: this output exports the queue's URL.
//! output "queue_url" { value = aws_sqs_queue.jobs.url }
//!
//! # app
//! resource "aws_instance" "worker" {
//!   user_data = base64encode("QUEUE=${data.terraform_remote_state.jobs.outputs.queue_url}")
//! }
//! ```
//!
//! The URL can't be recognized in `app`'s state, so the reference in the configuration is the only
//! evidence that the instance depends on the queue.

use std::sync::Arc;

use gantrycd_identity::{IdHash, Mention, MentionKind};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_plan::Place;
use gantrycd_plan::uses::{ArgumentIds, ExportedObject, IdArgument, LinkedBlock, Reference};
use rustc_hash::FxHashMap;

use crate::index::ClaimIndex;
use crate::index::facts::StackFacts;
use crate::index::reach::can_use_id;
use crate::model::{Ambiguity, Confidence, RowOrStack};
use crate::uses::users::User;

/// An argument that receives an object's ID or name through an output or parameter.
pub struct ExportedValueDependency {
    pub owner: RowOrStack,
    /// The block that declares the exported object.
    pub block: Arc<LinkedBlock>,
    pub user: RowOrStack,
    /// The consuming argument. Its ID is a dummy value unless the exported object is in the state.
    pub argument: IdArgument,
    pub confidence: Confidence,
    /// Whether the object is only exported in the base revision.
    is_former: bool,
}

impl ExportedValueDependency {
    pub fn is_certain(&self) -> bool {
        self.owner.row.is_some() && !self.confidence.is_possible()
    }
}

/// Matches each reference to an output or parameter with the objects exported there, and returns
/// the dependencies sorted by owner. `former` lists objects that only the base revision exports.
///
/// A reference is skipped unless `is_applied` reports that it was part of its stack's last apply.
pub(crate) fn join_references(
    stacks: &[(StackId, &ArgumentIds)],
    former: &[(StackId, ExportedObject)],
    is_applied: impl Fn(StackId, &Reference) -> bool,
) -> Vec<ExportedValueDependency> {
    let mut by_state = FxHashMap::<_, Vec<_>>::default();
    let current = stacks
        .iter()
        .flat_map(|(owner, ids)| ids.exported.iter().map(|it| (*owner, it, false)));
    for (owner, object, is_former) in
        current.chain(former.iter().map(|(owner, it)| (*owner, it, true)))
    {
        by_state
            .entry(&object.export.state)
            .or_default()
            .push((owner, object, is_former));
    }
    let mut uses = Vec::new();
    for (user, ids) in stacks {
        for reference in &ids.references {
            let mut objects = by_state
                .get(&reference.export.state)
                .cloned()
                .unwrap_or_default();
            objects.retain(|(_, it, _)| it.export.overlaps(&reference.export));
            if objects.is_empty() || !is_applied(*user, reference) {
                continue;
            }
            let is_alone = objects
                .iter()
                .all(|(_, it, _)| it.block.address == objects[0].1.block.address);
            for &(owner, object, is_former) in &objects {
                let (argument, confidence) = to_argument(reference, object, is_alone);
                uses.push(ExportedValueDependency {
                    owner: RowOrStack {
                        stack: owner,
                        row: object.recorded.map(|(row, _)| row),
                    },
                    block: object.block.clone(),
                    user: RowOrStack {
                        stack: *user,
                        row: reference.row,
                    },
                    argument,
                    confidence,
                    is_former,
                });
            }
        }
    }
    uses.sort_by_key(|used| used.owner);
    uses
}

/// Converts a reference into an argument that contains the exported object's ID, and rates how
/// certain that dependency is. `is_alone` is true if the referenced value exports no other block's
/// objects.
fn to_argument(
    reference: &Reference,
    object: &ExportedObject,
    is_alone: bool,
) -> (IdArgument, Confidence) {
    let exported = object.recorded.map(|(_, exported)| exported);
    let read = reference.export.path.len();
    let held = object.export.path.len();
    let arrives = !reference.is_selection && read <= held || is_alone && read >= held;
    let confidence = if reference.is_uncertain || !arrives {
        Confidence::Possible(Ambiguity::SeveralObjects)
    } else if exported.is_some_and(|it| it.is_name) {
        Confidence::Named
    } else {
        Confidence::Proven
    };
    let argument = IdArgument {
        mention: Mention {
            id: exported.map_or(IdHash::from(0), |it| it.id),
            attribute: reference.argument.clone(),
            kind: reference.kind,
            target_types: None,
        },
        row: reference.row,
        block: reference.block.clone(),
        place: Place::default(),
        is_new: false,
        is_read: false,
        is_exported: true,
        is_input: false,
        is_applied: false,
        uncertainty: reference.uncertainty.clone(),
        guess: None,
        location: reference.location.clone(),
        gap: None,
    };
    (argument, confidence)
}

/// Converts a dependency into a consumer of the object at `row`. Returns `None` if the consumer
/// can't be using that object, or if its state is better evidence than the reference.
pub(crate) fn as_user<'a>(
    claims: &ClaimIndex,
    used: &'a ExportedValueDependency,
    owner: &StackFacts,
    row: RowId,
) -> Option<User<'a>> {
    let ExportedValueDependency {
        argument,
        confidence,
        ..
    } = used;
    let wanted = &argument.mention;
    if !claims.has_stack(used.user.stack) || !can_use_id(claims, used.user, owner, row, wanted.id) {
        return None;
    }
    let recorded = used
        .user
        .row
        .map_or_default(|row| claims.facts(used.user.stack).ids.mentions_of_row(row));
    let mut ids = recorded
        .iter()
        .map(|it| &it.mention)
        .filter(|it| it.is_id() && it.attribute == wanted.attribute);
    // The state shows which entry an argument selected, and how a policy uses an ID.
    let is_decided = if used.is_former && owner.state.is_known() {
        // The consumer may have received a different value since then.
        recorded
            .iter()
            .any(|it| it.mention.attribute == wanted.attribute)
    } else if confidence.is_possible() || wanted.kind == MentionKind::Permission {
        ids.next().is_some()
    } else {
        ids.any(|it| {
            it.kind == MentionKind::Permission
                && owner.ids.owned.ids_of_row(row).any(|id| id == it.id)
        })
    };
    (!is_decided).then_some(User::Argument(used.user, argument, *confidence))
}
