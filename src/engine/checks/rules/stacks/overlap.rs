//! Shared code for building findings about *overlaps*: conflicts in which a resource (the cause)
//! affects different resources in another stack (the consumers) through one of the following:
//!
//! - A *slot*, which can exist only once, such as a bucket's notification configuration.
//! - An authoritative *list*, which removes all other entries, such as the `members` of a Google
//!   IAM binding.
//! - A *parent*, such as a DNS zone that contains another stack's records.
//!
//! The resources are matched by a *key* built from the arguments they have in common, such as
//! `bucket`. `same-slot`, `exclusive-list`, `destroys-parent` and `breaks-reader` each supply their
//! own wording.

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

/// One overlap conflict, with helpers for the phrases that the overlap checks share.
pub(super) struct OverlapWording<'a> {
    pub(super) snapshot: &'a Snapshot,
    pub(super) conflict: &'a Conflict,
    pub(super) cause: RowRef,
    pub(super) used: &'a OverlapUse,
    location: Location,
    /// The resource instances from the same block that have the same effect, starting with `cause`.
    causes: Vec<RowOrStack>,
}

/// Builds one finding for each block that causes an overlap of the given `relation`. `describe`
/// supplies the check's wording.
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

/// Merges overlaps that come from the same block and have the same effect, provided that the first
/// one already names all affected consumers.
fn join_by_block<'a>(all: impl Iterator<Item = OverlapWording<'a>>) -> Vec<OverlapWording<'a>> {
    let mut joined: Vec<OverlapWording> = Vec::new();
    let mut positions = BTreeMap::new();
    for wording in all {
        let conflict = wording.conflict;
        // Don't merge removals, because each has its own reason and its own fix.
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
    /// Prepares to describe a conflict. Returns `None` if the cause is in another repository or has
    /// no location.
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

    /// Whether every consumer of `other` is already part of this finding, either as a consumer or
    /// as its cause.
    fn covers(&self, other: &Conflict) -> bool {
        other
            .consumers
            .difference(&self.conflict.consumers)
            .all(|party| party == self.cause.into())
    }

    /// Starts a finding at the cause, with the consumers as related locations. `verb` completes
    /// each consumer's message, as in "manages it".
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

    /// Returns a note naming the stacks that share the block, if there are several.
    fn describe_shared_block(&self) -> Option<String> {
        let stacks: BTreeSet<_> = self.causes.iter().map(|cause| cause.stack).collect();
        let names = describe_stacks(&stacks);
        (stacks.len() > 1).then(|| format!("{names} share this block"))
    }

    /// Returns a note with the full address of a resource in a module. Only single-line messages
    /// need it, since editors and reports show the module call or stack.
    fn describe_resource(&self) -> Option<String> {
        let snapshot = self.snapshot;
        let cause = self.cause;
        let is_in_module = !snapshot.address(cause).module.steps().is_empty();
        (is_in_module && self.causes.len() == 1 && snapshot.row(cause).resource_id.is_some())
            .then(|| format!("the resource is {}", snapshot.describe_party(cause)))
    }

    /// Adds a label describing the change that removes the object, and offers the fix that keeps it
    /// if it is destroyed.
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

    /// Chooses the advice for when the cause removes an object that the consumers need.
    pub(super) fn advise_on_removal(&self) -> Step {
        let consumers = self.conflict.consumer_stacks();
        match self.snapshot.row(self.cause).change.action {
            Action::Destroy => advise_on_deletion(self.snapshot, self.cause, consumers),
            // Changing an argument in the key has the same effect as a replacement.
            _ => advise_on_replacement(self.snapshot, self.cause, consumers),
        }
    }

    pub(super) fn is_removal(&self) -> bool {
        self.used.action == Action::Destroy
    }

    /// Whether any consumer already uses the key in its state, rather than only after its next
    /// apply.
    pub(super) fn has_recorded_consumer(&self) -> bool {
        self.conflict
            .consumers
            .iter()
            .any(|consumer| !consumer.is_new)
    }

    /// Returns the noun that messages use for the slot, list entry or parent.
    pub(super) fn noun(&self) -> &str {
        let resource_type = &self.snapshot.address(self.cause).resource_type;
        let noun = self.used.rule().noun;
        noun.unwrap_or_else(|| object_noun(resource_type))
    }

    /// Formats the key's attributes and values, preceded by `word`, as in `` for `bucket` "logs"``.
    /// The result starts with a space, or is empty if no attribute can be shown.
    pub(super) fn key_after(&self, word: &str) -> String {
        let stack = self.snapshot.stack(self.cause);
        match stack.describe_overlap_use(self.used) {
            key if key.is_empty() => key,
            key => format!(" {word} {}", format_key(&key)),
        }
    }

    /// Returns the number of affected stacks and a formatted list of their names.
    pub(super) fn stack_names(&self) -> (usize, String) {
        let stacks = self.conflict.consumer_stacks();
        (stacks.len(), describe_stacks(&stacks))
    }

    /// Formats a list of the affected resources, each with its stack.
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
/// format is returned unchanged.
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
