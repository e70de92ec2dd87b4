//! The parts that all findings about overlaps have in common.
//!
//! In an overlap, a resource harms a resource of another stack through one of these:
//!
//! - a slot, which can exist only once, such as the notification configuration of a bucket
//! - a list that removes all other entries, such as the `members` of a Google IAM binding
//! - a parent, such as a DNS zone that contains the records of another stack
//!
//! The key of an overlap comes from the arguments in which the resources meet, such as `bucket`.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{describe_stacks, join_briefly, join_with, quote};
use gantrycd_claims::{Conflict, RowOrStack, RowRef};
use gantrycd_identity::overlap::OverlapRelation;
use gantrycd_identity::{ProviderBehavior as _, ProviderRules};
use gantrycd_language::eval::Location;
use gantrycd_plan::{Action, OverlapUse, object_noun};

use super::harm_wording::describe_change;
use crate::model::steps::Step;
use crate::model::{Check, Finding, NoteVisibility};
use crate::remedies::kept_object::{advise_on_deletion, advise_on_replacement, offer_to_keep};

/// The phrases that the checks for overlaps share.
pub(super) struct OverlapWording<'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) conflict: &'a Conflict,
    pub(super) cause: RowRef,
    pub(super) used: &'a OverlapUse,
    location: Location,
    /// The resources that do the same harm from the same block of a module, starting with `cause`.
    causes: Vec<RowOrStack>,
}

/// Builds one finding for each block that causes an overlap. `describe` has the words of the check.
pub(super) fn findings(
    snapshot: &Snapshot,
    conflicts: &[Conflict],
    relation: OverlapRelation,
    describe: fn(&OverlapWording) -> Option<Finding>,
) -> Vec<Finding> {
    let conflicts = conflicts
        .iter()
        .filter(|conflict| conflict.relation() == Some(relation));
    let wordings = conflicts
        .clone()
        .filter_map(|conflict| OverlapWording::new(snapshot, conflict));
    let findings = join_by_block(wordings).into_iter().filter_map(|wording| {
        let conflict = Conflict {
            causes: wording.causes[..].into(),
            ..wording.conflict.clone()
        };
        let finding = describe(&wording)?.with_conflict(snapshot, &conflict, wording.causes);
        Some(finding.with_site_titles(|row| {
            let own = conflicts
                .clone()
                .find(|it| it.causing_row() == Some(row) && it.harm == conflict.harm)?;
            Some(describe(&OverlapWording::new(snapshot, own)?)?.text.title)
        }))
    });
    findings.collect()
}

fn join_by_block<'a>(all: impl Iterator<Item = OverlapWording<'a>>) -> Vec<OverlapWording<'a>> {
    let mut joined: Vec<OverlapWording> = Vec::new();
    let mut positions = BTreeMap::new();
    for wording in all {
        let conflict = wording.conflict;
        // Each removal has its own reason and its own fix.
        let is_removal =
            conflict.relation() == Some(OverlapRelation::Parent) || wording.is_removal();
        let key = (
            wording.location.clone(),
            conflict.harm,
            conflict.consumers.first().party.stack.is_elsewhere(),
            is_removal.then_some(wording.cause),
        );
        let first = *positions.entry(key).or_insert(joined.len());
        match joined.get_mut(first).filter(|first| first.covers(conflict)) {
            Some(first) => first.causes.extend(wording.causes),
            None => joined.push(wording),
        }
    }
    joined
}

impl<'a> OverlapWording<'a> {
    /// Prepares the words for a conflict. Returns `None` if the cause is in another repository.
    fn new(snapshot: &'a Snapshot, conflict: &'a Conflict) -> Option<Self> {
        let cause = conflict.causing_row();
        let cause = cause.filter(|row| !row.stack.is_elsewhere())?;
        let block = snapshot.change_location(cause);
        Some(Self {
            snapshot,
            conflict,
            cause,
            used: conflict.overlap_use()?,
            location: block.or_else(|| snapshot.state_location(cause))?,
            causes: vec![cause.into()],
        })
    }

    /// Whether this finding names each victim of another overlap.
    fn covers(&self, other: &Conflict) -> bool {
        other
            .consumers
            .difference(&self.conflict.consumers)
            .all(|party| party == self.cause.into())
    }

    /// A finding at the cause, with the victims as its related locations. `verb` says what they do.
    pub(super) fn finding(&self, check: &Check, title: String, verb: &str) -> Finding {
        let finding = check.finding(self.location.clone(), title);
        (self.describe_endpoint().into_iter())
            .fold(finding, Finding::with_detail)
            .with_notes(self.describe_shared_block())
            .with_notes_for(NoteVisibility::Messages, self.describe_resource())
            .with_consumers(self.conflict, |consumer| {
                format!("{} {verb}", self.snapshot.describe_party(consumer.party))
            })
    }

    fn describe_endpoint(&self) -> Option<String> {
        let snapshot = self.snapshot;
        let cause = self.cause;
        let noun = ProviderRules::for_type(&snapshot.address(cause).resource_type)
            .endpoint()?
            .scope_noun();
        Some(if self.used.has_label() {
            format!("`scopes` assigns these stacks the same {noun}")
        } else {
            format!("the {noun} is {}", self.used.scope()?.scope)
        })
    }

    /// A note that names the stacks, if the block of a module does not show them.
    fn describe_shared_block(&self) -> Option<String> {
        let stacks: BTreeSet<_> = self.causes.iter().map(|cause| cause.stack).collect();
        let names = describe_stacks(&stacks);
        (stacks.len() > 1).then(|| format!("{names} share this block"))
    }

    /// The address of a resource in a module. Editors and reports show the call or the stack.
    fn describe_resource(&self) -> Option<String> {
        let snapshot = self.snapshot;
        let cause = self.cause;
        let is_in_module = !snapshot.address(cause).module.steps().is_empty();
        (is_in_module && self.causes.len() == 1 && snapshot.row(cause).resource_id.is_some())
            .then(|| format!("the resource is {}", snapshot.describe_party(cause)))
    }

    /// Adds the change that destroys the object, and the fix that keeps it.
    pub(super) fn with_removal(&self, finding: Finding) -> Finding {
        let snapshot = self.snapshot;
        let cause = self.cause;
        let label = if snapshot.row(cause).change.action.removes_object() {
            describe_change(snapshot, cause)
        } else {
            let stack = cause.stack;
            let address = quote(snapshot.address(cause));
            if self.used.is_renamed() {
                format!("{stack} renames {address}")
            } else {
                format!("{stack} replaces {address}, because a changed argument forces replacement")
            }
        };
        offer_to_keep(snapshot, finding.with_label(label), [cause])
    }

    /// The step if the victims need an object that the cause removes.
    pub(super) fn advise_on_removal(&self) -> Step {
        let consumers = self.conflict.consumer_stacks();
        match self.snapshot.row(self.cause).change.action {
            Action::Destroy => advise_on_deletion(self.snapshot, self.cause, consumers),
            // An edit of its key has the same effect as a replacement.
            _ => advise_on_replacement(self.snapshot, self.cause, consumers),
        }
    }

    pub(super) fn is_removal(&self) -> bool {
        self.used.action == Action::Destroy
    }

    /// Whether a victim already uses the key in its state.
    pub(super) fn has_recorded_consumer(&self) -> bool {
        self.conflict
            .consumers
            .iter()
            .any(|consumer| !consumer.is_new)
    }

    /// The word for the slot, the child or the parent.
    pub(super) fn noun(&self) -> &str {
        let resource_type = &self.snapshot.address(self.cause).resource_type;
        let noun = self.used.rule().noun;
        noun.unwrap_or_else(|| object_noun(resource_type))
    }

    /// Writes `word`, then the attributes of the key with their values, as in ` for bucket "logs"`.
    /// The text is empty if no attribute can be shown.
    pub(super) fn key_after(&self, word: &str) -> String {
        let stack = self.snapshot.stack(self.cause);
        match stack.describe_overlap_use(self.used) {
            key if key.is_empty() => key,
            key => format!(" {word} {}", format_key(&key)),
        }
    }

    /// The number and the list of the names of the other stacks.
    pub(super) fn stack_names(&self) -> (usize, String) {
        let stacks = self.conflict.consumer_stacks();
        (stacks.len(), describe_stacks(&stacks))
    }

    /// The other rows with their stacks.
    pub(super) fn row_names(&self) -> String {
        let names = self
            .conflict
            .consumers
            .iter()
            .map(|consumer| self.snapshot.describe_party(consumer.party));
        join_briefly(self.conflict.consumers.len(), names)
    }
}

/// Turns `zone_id "Z1", name "www"` into `` `zone_id` "Z1" and `name` "www" ``. A key in any other
/// form is returned as it is.
fn format_key(key: &str) -> String {
    // An escaped quote could be mistaken for the end of a value.
    let pairs = key.strip_suffix('"').filter(|_| !key.contains('\\'));
    let parts = pairs.and_then(|pairs| {
        let parts = pairs.split("\", ").map(|pair| {
            let (name, value) = pair.split_once(" \"")?;
            Some(format!("`{name}` \"{value}\""))
        });
        parts.collect::<Option<Vec<_>>>()
    });
    parts.map_or_else(|| key.to_owned(), |parts| join_with("and", parts))
}
