//! Reports a group of duplicates. Used by the checks for duplicates.

#[cfg(test)]
mod tests;
mod wording;

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use crate::base::text::join_briefly;
use crate::engine::analysis::Snapshot;
use crate::engine::checks::elsewhere::ProblemOrigin;
use crate::engine::checks::fixes::keep_fix::keep_fix;
use crate::engine::checks::{
    Check, Finding, Fix, MAX_RELATED, RelatedLocation, append_omitted_count,
};
use crate::engine::claims::{ClaimIndex, DuplicateGroup, Harm, RowRef, Timing};
use crate::engine::plan::{Action, ResolvedRow};
use crate::identity::Identity;
use crate::inputs::project::StackId;
use crate::inputs::settings::Tool;
use crate::language::eval::Location;

use super::harm_wording::describe_change;
use wording::DuplicateWording;

/// The words in which the checks for duplicates differ.
pub(super) struct DuplicateTexts {
    /// Stands between the addresses of the claims.
    pub(super) relation: &'static str,
    pub(crate) consequence: &'static str,
    pub(crate) help: &'static str,
}

/// Reports one finding at every block of the group. The other blocks are its related locations.
///
/// A row without a block is shown at its state file, but only has a finding there if no row of the
/// group has a block. If the group has rows of other repositories, the texts name only these.
pub(crate) fn findings(
    snapshot: &Snapshot,
    index: &ClaimIndex,
    group: &DuplicateGroup,
    check: &Check,
    texts: &DuplicateTexts,
) -> Vec<Finding> {
    if is_reported_in_planned_realm(snapshot, group) || index.is_listed_setting(group) {
        return Vec::new();
    }

    let rows = &group.claimants().rows;
    let settings = describe_settings(snapshot, index, group);
    let (elsewhere, here): (Vec<_>, Vec<_>) = rows.iter().partition(|it| it.stack.is_elsewhere());
    let claims: Vec<_> = here
        .iter()
        .map(|it| Claim::new(snapshot, group, *it))
        .collect();
    let mut claims_by_location: BTreeMap<&Location, &Claim> = BTreeMap::new();
    for claim in claims.iter().filter(|claim| claim.has_block) {
        if let Some(location) = &claim.location {
            let shown = claims_by_location.entry(location).or_insert(claim);
            // The harm of one claim must not hide behind another claim of the same block.
            if claim.harm > shown.harm && (group.is_loss() || group.timing() == Timing::Always) {
                *shown = claim;
            }
        }
    }
    if let Some(first) = claims.first().filter(|_| claims_by_location.is_empty()) {
        claims_by_location.extend(first.location.iter().map(|location| (location, first)));
    }
    let located_count = claims.iter().filter(|it| it.location.is_some()).count();
    let uninstalled = describe_uninstalled_module(snapshot, &here);
    let harmed_stacks = find_harmed_stacks(group);
    let to_finding = |(location, claim): (&Location, &Claim)| {
        let others = || claims.iter().filter(|other| other.row != claim.row);
        let names = match elsewhere.len() {
            0 => join_briefly(claims.len() - 1, others().map(|it| it.describe(snapshot))),
            count => join_briefly(count, elsewhere.iter().map(|it| snapshot.describe_row(*it))),
        };
        let facts = format!(
            "{} {} {names}: {}",
            claim.describe(snapshot),
            texts.relation,
            describe_object(group)
        );
        let wording = DuplicateWording {
            snapshot,
            group,
            check,
            texts,
            row: claim.row,
            location,
        };
        let mut finding = wording
            .finding()
            .with_notes(&settings)
            .with_notes(&uninstalled);
        finding.notes.insert(0, facts);
        // Large groups have thousands of claims: format only those that are shown.
        let declaration = related_block(snapshot, claim.row, location);
        let related_count = located_count - 1 + usize::from(declaration.is_some());
        let others = others().filter_map(|it| it.related_location(snapshot, group, location));
        let related = declaration.into_iter().chain(others);
        finding.related = related.take(MAX_RELATED).collect();
        append_omitted_count(
            &mut finding.related,
            related_count.saturating_sub(MAX_RELATED),
        );
        finding.source_stacks = rows.iter().map(|it| it.stack).collect();
        finding.source_stacks.dedup();
        finding.harmed_stacks = harmed_stacks.clone();
        finding.object = Some(group.key());
        let is_planned = finding.is_cause || !group.recorded.rows.contains(&claim.row);
        let origin = ProblemOrigin::planned_if(is_planned);
        finding.with_row(snapshot, claim.row).with_rows_elsewhere(
            snapshot,
            elsewhere.iter().copied(),
            origin,
        )
    };
    claims_by_location.into_iter().map(to_finding).collect()
}

/// The stacks that need the object and do not cause the harm. Without such a stack, all are harmed.
fn find_harmed_stacks(group: &DuplicateGroup) -> Arc<[StackId]> {
    let causes: HashSet<_> = group.causes.iter().map(|(row, _)| row).collect();
    let keepers = group.keepers.iter().filter(|row| !causes.contains(row));
    let mut stacks: Vec<_> = keepers.map(|row| row.stack).collect();
    if stacks.is_empty() {
        stacks.extend(group.claimants().rows.iter().map(|row| row.stack));
    }
    stacks.dedup();
    stacks.into()
}

/// Whether all claims change to the same realm. The duplicate in that realm then has the findings.
fn is_reported_in_planned_realm(snapshot: &Snapshot, group: &DuplicateGroup) -> bool {
    group.harm.is_none() && have_one_identity(snapshot, group, ResolvedRow::planned_claim)
}

/// Whether `identity` gives the id of the group, in one realm, for all its rows.
fn have_one_identity(
    snapshot: &Snapshot,
    group: &DuplicateGroup,
    identity: fn(&ResolvedRow) -> Option<&Identity>,
) -> bool {
    let mut realms = group.claimants().rows.iter().map(|row| {
        if row.stack.is_elsewhere() {
            return Some(&group.realm);
        }
        let identity = identity(snapshot.row(*row))?;
        (identity.id == group.id).then_some(&identity.realm)
    });
    realms
        .next()
        .flatten()
        .is_some_and(|first| realms.all(|realm| realm == Some(first)))
}

/// The fixes of a finding. If the next apply destroys the object, only those that keep it are
/// offered: the `usual` ones would hide the finding.
pub(crate) fn fixes(
    snapshot: &Snapshot,
    finding: &Finding,
    usual: impl FnOnce() -> Vec<Fix>,
) -> Vec<Fix> {
    let group = finding.duplicate_group(snapshot);
    let Some(group) = group.filter(|group| group.is_loss()) else {
        return usual();
    };
    let mut fixes: Vec<_> = group
        .causes
        .iter()
        .filter_map(|(row, _)| keep_fix(snapshot, *row))
        .collect();
    fixes.dedup_by(|a, b| a.edits == b.edits);
    fixes
}

/// A claim and where to show it: at its block, otherwise at its state file.
struct Claim {
    row: RowRef,
    location: Option<Location>,
    has_block: bool,
    /// The harm of its own next apply.
    harm: Option<Harm>,
}

impl Claim {
    fn new(snapshot: &Snapshot, group: &DuplicateGroup, row: RowRef) -> Self {
        let harm = group.harm_by(row);
        // The user who deleted the block must see that this harms another stack.
        let block = if group.claimants().across_stacks && harm.is_some() {
            snapshot.change_location(row)
        } else {
            snapshot.location(row)
        };
        Self {
            row,
            harm,
            has_block: block.is_some(),
            location: block.or_else(|| snapshot.state_location(row)),
        }
    }

    /// The address and the stack, because several stacks can share a file.
    fn describe(&self, snapshot: &Snapshot) -> String {
        let stack = &snapshot.stack(self.row).name;
        format!("{} of {stack}", describe_address(snapshot, self.row))
    }

    fn related_location(
        &self,
        snapshot: &Snapshot,
        group: &DuplicateGroup,
        finding_location: &Location,
    ) -> Option<RelatedLocation> {
        let location = self.location.clone()?;
        if self.harm.is_some_and(Harm::is_loss) {
            return Some(RelatedLocation::new(
                describe_change(snapshot, self.row),
                location,
            ));
        }
        let claim = self.describe(snapshot);
        let verb = match snapshot.row(self.row).change.action {
            Action::Import => "imports",
            _ if group.recorded.rows.contains(&self.row) => "manages",
            _ => "will manage",
        };
        let block = if location == *finding_location {
            " from the same block"
        } else {
            ""
        };
        Some(RelatedLocation {
            message: format!("{claim} {verb} the same object{block}"),
            location,
        })
    }
}

fn describe_address(snapshot: &Snapshot, row: RowRef) -> String {
    let record = snapshot.stack(row).record(row.row);
    let address = snapshot.address(row);
    if record.is_some_and(|it| it.row.deposed.is_some()) {
        format!("{address} (deposed)")
    } else {
        address.to_string()
    }
}

/// The note if one of the rows is in a module that `init` has not installed.
fn describe_uninstalled_module(snapshot: &Snapshot, rows: &[RowRef]) -> Option<String> {
    let row = rows.iter().find(|row| {
        let tree = snapshot.stack(**row).tree.as_ref();
        tree.is_some_and(|tree| tree.needs_install(&snapshot.address(**row).module))
    })?;
    let tool = snapshot
        .stack(*row)
        .tool()
        .map_or(Tool::Tofu, |it| it.tool)
        .as_str();
    Some(format!(
        "the module is not installed, so ignore comments in it were not read; run `{tool} init`"
    ))
}

/// A note with the settings of the object that are duplicates too.
fn describe_settings(
    snapshot: &Snapshot,
    index: &ClaimIndex,
    group: &DuplicateGroup,
) -> Option<String> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for setting in index.listed_settings(group) {
        *counts.entry(&setting.resource_type).or_default() += 1;
    }
    for setting in listed_slots(index, group) {
        *counts
            .entry(&snapshot.address(setting).resource_type)
            .or_default() += 1;
    }
    if counts.is_empty() {
        return None;
    }
    let types = counts.into_iter().map(|(name, count)| match count {
        1 => name.to_owned(),
        _ => format!("{count} × {name}"),
    });
    Some(format!(
        "its settings are duplicates too: {}",
        Vec::from_iter(types).join(", ")
    ))
}

/// The object's overlapping settings without an identity, from the stack that has the most.
fn listed_slots(claims: &ClaimIndex, group: &DuplicateGroup) -> Vec<RowRef> {
    if claims.overlaps.is_empty() {
        return Vec::new();
    }
    let parents = group.claimants().rows.iter();
    let by_stack = parents.filter(|it| !it.stack.is_elsewhere()).map(|parent| {
        let is_listed = |row: &RowRef| claims.slot_overlaps(*row).any(|it| claims.is_listed(it));
        Vec::from_iter(claims.own_contents(*parent).into_iter().filter(is_listed))
    });
    by_stack.max_by_key(Vec::len).unwrap_or_default()
}

/// The id, the type and the realm of the object.
fn describe_object(group: &DuplicateGroup) -> String {
    let realm = match &group.realm {
        Some(realm) => format!("realm {realm}"),
        None => "no realm".to_owned(),
    };
    format!("{} ({}, {realm})", group.id, group.resource_type)
}

/// The block of the resource, if the finding is at a module call instead.
fn related_block(
    snapshot: &Snapshot,
    row: RowRef,
    finding_location: &Location,
) -> Option<RelatedLocation> {
    let resource_id = snapshot.row(row).resource_id?;
    let resource = snapshot.stack(row).resource(resource_id);
    let location = resource.base().header_location();
    (location != *finding_location).then(|| RelatedLocation {
        message: format!("{} is declared here", snapshot.address(row)),
        location,
    })
}
