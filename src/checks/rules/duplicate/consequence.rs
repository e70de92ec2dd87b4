//! Says what the next apply does with an object that has several claims.

use crate::analysis::Snapshot;
use crate::checks::fixes::forget_fix::forget_fix;
use crate::checks::join_names;
use crate::claims::{DuplicateGroup, RowRef, Timing};
use crate::identity::{IdOrigin, Identity, Realm};
use crate::plan::{Action, OnConflict, ResolvedRow, object_noun};

/// The sentences after the first one in the findings of a group.
pub(super) struct Consequence<'a> {
    snapshot: &'a Snapshot,
    group: &'a DuplicateGroup,
    /// The sentences to use if `describe_creation` has none for a row.
    general: String,
    /// The rows that will create the object, with what AWS does if it exists.
    creators: Vec<(RowRef, OnConflict)>,
    /// A row that has the object already.
    owner: Option<RowRef>,
}

impl<'a> Consequence<'a> {
    pub(super) fn new(snapshot: &'a Snapshot, group: &'a DuplicateGroup, advice: &str) -> Self {
        let rows = &group.claimants().rows;
        let changes_only_realm = || have_one_identity(snapshot, group, |row| row.recorded_claim());
        let general = match group.timing() {
            _ if !group.destroyers.is_empty() => describe_destruction(snapshot, group),
            Timing::UntilApply => "The next apply resolves this.".to_owned(),
            Timing::AfterApply if !changes_only_realm() => {
                format!("The next apply causes this. {advice}")
            }
            Timing::AfterApply | Timing::Always => advice.to_owned(),
        };
        let has_object = |row: &RowRef| {
            snapshot
                .row(*row)
                .recorded_claim()
                .is_some_and(|it| it.id == group.id)
        };
        let creators = rows.iter().filter(|row| !has_object(row)).filter_map(|at| {
            let row = snapshot.row(*at);
            // Only equal ARNs conflict in AWS. Equal ids in tags do not.
            let is_arn = row.planned_claim()?.origin == IdOrigin::Discovered;
            Some((*at, row.change.on_conflict.filter(|_| is_arn)?))
        });
        Self {
            snapshot,
            group,
            general,
            creators: creators.collect(),
            owner: rows.iter().copied().find(has_object),
        }
    }

    /// The sentences for the finding of one row.
    pub(super) fn describe(&self, row: RowRef) -> String {
        self.describe_creation(row)
            .unwrap_or_else(|| self.general.clone())
    }

    fn describe_creation(&self, row: RowRef) -> Option<String> {
        let own = self.creators.iter().find(|(creator, _)| *creator == row);
        let other = self
            .creators
            .first()
            .filter(|_| self.group.timing() == Timing::AfterApply);
        let (creator, on_conflict) = *own.or(other)?;
        let noun = object_noun(&self.group.resource_type);
        let apply = if creator.stack == row.stack {
            "The next apply".to_owned()
        } else {
            format!("The next apply of {}", self.snapshot.stack(creator).name)
        };
        let owner = self
            .owner
            .map(|owner| name_for(self.snapshot, owner, creator));
        let effect = match (owner, on_conflict) {
            (Some(owner), OnConflict::Fails) => {
                format!("{apply} fails, because {owner} already manages this {noun}.")
            }
            (Some(owner), OnConflict::Adopts | OnConflict::AdoptsIfEqual) => {
                format!("{apply} takes over this {noun} from {owner}.")
            }
            (None, _)
                if self
                    .creators
                    .iter()
                    .all(|(it, _)| it.stack == creator.stack) =>
            {
                return None;
            }
            (None, OnConflict::Fails) => {
                format!("The second apply fails, because the first one creates this {noun}.")
            }
            (None, OnConflict::Adopts | OnConflict::AdoptsIfEqual) => {
                format!("The second apply takes over this {noun}.")
            }
        };
        Some(format!(
            "{effect} Choose another name, or manage the {noun} only once."
        ))
    }
}

fn describe_destruction(snapshot: &Snapshot, group: &DuplicateGroup) -> String {
    let destroyer = group.destroyers[0];
    let list = |mut names: Vec<String>| {
        names.dedup();
        (names.len(), join_names(names.len(), names))
    };
    let destroyers = group.destroyers.iter();
    let (_, stacks) = list(
        destroyers
            .map(|row| snapshot.stack(*row).name.to_string())
            .collect(),
    );
    let mut others = group.claimants().rows.clone();
    others.retain(|row| snapshot.row(*row).keeps_object());
    let (importers, managers): (Vec<_>, Vec<_>) = others
        .into_iter()
        .partition(|row| snapshot.row(*row).change.action == Action::Import);
    let (others, verb) = if managers.is_empty() {
        (importers, "import")
    } else {
        (managers, "also manage")
    };
    let (count, others) = list(
        others
            .iter()
            .map(|it| name_for(snapshot, *it, destroyer))
            .collect(),
    );
    let ending = if count == 1 { "s" } else { "" };
    let advice = match (
        forget_fix(snapshot, destroyer),
        &snapshot.row(destroyer).refactoring_block,
    ) {
        (None, _) => "",
        (Some(_), None) => " Add a `removed` block with `destroy = false` to keep it.",
        (Some(_), Some(_)) => " Set `destroy = false` in the `removed` block to keep it.",
    };
    format!(
        "The next apply of {stacks} destroys this object, which {others} {verb}{ending}.{advice}"
    )
}

/// The stack of a row, or its address if `other` is in the same stack.
fn name_for(snapshot: &Snapshot, row: RowRef, other: RowRef) -> String {
    if row.stack == other.stack {
        snapshot.address(row).to_string()
    } else {
        snapshot.stack(row).name.to_string()
    }
}

/// Whether all claims change to the same realm. The duplicate in that realm then has the findings.
pub(super) fn is_reported_in_planned_realm(snapshot: &Snapshot, group: &DuplicateGroup) -> bool {
    group.timing() == Timing::UntilApply
        && group.destroyers.is_empty()
        && have_one_identity(snapshot, group, ResolvedRow::planned_claim)
}

/// Whether `identity` gives the id of the group, in one realm, for all its rows.
fn have_one_identity(
    snapshot: &Snapshot,
    group: &DuplicateGroup,
    identity: fn(&ResolvedRow) -> Option<&Identity>,
) -> bool {
    let realm = |row: &RowRef| -> Option<&Option<Realm>> {
        Some(
            &identity(snapshot.row(*row))
                .filter(|it| it.id == group.id)?
                .realm,
        )
    };
    let mut realms = group.claimants().rows.iter().map(realm);
    realms
        .next()
        .flatten()
        .is_some_and(|first| realms.all(|realm| realm == Some(first)))
}
