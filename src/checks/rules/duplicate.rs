//! Reports a group of duplicates. Used by the two checks for duplicates.

mod consequence;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use crate::analysis::Snapshot;
use crate::checks::fixes::forget_fix::forget_fix;
use crate::checks::{
    Check, Finding, Fix, MAX_RELATED, RelatedLocation, Severity, append_omitted_count, join_names,
};
use crate::claims::{DuplicateGroup, RowRef, Timing};
use crate::eval::Location;
use crate::settings::Tool;

use consequence::{Consequence, is_reported_in_planned_realm};

/// Reports one finding at every block of the group. The other blocks are its related locations.
///
/// A row without a block is shown at its state file, but only has a finding there if no row of the
/// group has a block. The message is `CLAIM {relation} OTHERS: OBJECT. {advice}`.
pub(super) fn findings(
    snapshot: &Snapshot,
    group: &DuplicateGroup,
    check: &Check,
    (relation, advice): (&str, &str),
) -> Vec<Finding> {
    if is_reported_in_planned_realm(snapshot, group) || snapshot.is_listed_setting(group) {
        return Vec::new();
    }
    let consequence = Consequence::new(snapshot, group, advice);
    let rows = &group.claimants().rows;
    let settings = describe_settings(snapshot, group);
    let claims: Vec<_> = rows
        .iter()
        .map(|it| Claim::new(snapshot, group, *it))
        .collect();
    let mut claims_by_location: BTreeMap<&Location, &Claim> = BTreeMap::new();
    for claim in claims.iter().filter(|claim| claim.has_block) {
        if let Some(location) = &claim.location {
            claims_by_location.entry(location).or_insert(claim);
        }
    }
    if claims_by_location.is_empty() {
        let first = &claims[0];
        claims_by_location.extend(first.location.iter().map(|location| (location, first)));
    }
    let located_count = claims.iter().filter(|it| it.location.is_some()).count();
    let uninstalled = describe_uninstalled_module(snapshot, rows).unwrap_or_default();
    let to_finding = |(location, claim): (&Location, &Claim)| {
        let others = || claims.iter().filter(|other| other.row != claim.row);
        let names = others().map(|it| it.describe(snapshot));
        let explanation = consequence.describe(claim.row);
        let message = format!(
            "{} {relation} {}: {}. {settings}{explanation}{uninstalled}",
            claim.describe(snapshot),
            join_names(claims.len() - 1, names),
            describe_object(group)
        );
        let mut finding = check.finding(location.clone(), message);
        if group.timing() == Timing::UntilApply && group.destroyers.is_empty() {
            finding.severity = Severity::Information;
        }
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
        finding.object = Some(group.key());
        finding.with_row(snapshot, claim.row)
    };
    claims_by_location.into_iter().map(to_finding).collect()
}

/// The fixes of a finding. If the next apply destroys the object, only those that keep it are
/// offered: the `usual` ones would hide the finding.
pub(super) fn fixes(
    snapshot: &Snapshot,
    finding: &Finding,
    usual: impl FnOnce() -> Vec<Fix>,
) -> Vec<Fix> {
    let group = finding
        .object
        .as_ref()
        .and_then(|it| snapshot.duplicate_group(it));
    let Some(group) = group.filter(|group| !group.destroyers.is_empty()) else {
        return usual();
    };
    let destroyers = group.destroyers.iter();
    let mut fixes: Vec<_> = destroyers
        .filter_map(|row| forget_fix(snapshot, *row))
        .collect();
    fixes.dedup_by(|a, b| a.edits == b.edits);
    fixes
}

/// A claim and where to show it: at its block, otherwise at its state file.
struct Claim {
    row: RowRef,
    location: Option<Location>,
    has_block: bool,
}

impl Claim {
    fn new(snapshot: &Snapshot, group: &DuplicateGroup, row: RowRef) -> Self {
        let block = snapshot.location(row).or_else(|| {
            // The user who deleted the block must see that this harms another stack.
            let destroys = group.claimants().across_stacks && group.destroyers.contains(&row);
            snapshot.stack(row).backend_location().filter(|_| destroys)
        });
        Self {
            row,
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
        let claim = self.describe(snapshot);
        let is_planned =
            group.timing() == Timing::AfterApply && !group.destroyers.contains(&self.row);
        let verb = if is_planned { "will manage" } else { "manages" };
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

/// The sentences to append if one of the rows is in a module that `init` has not installed.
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
        " The module is not installed, so ignore comments in it were not read. Run `{tool} init`."
    ))
}

/// A sentence with the settings of the object that are duplicates too, and a space. Or nothing.
fn describe_settings(snapshot: &Snapshot, group: &DuplicateGroup) -> String {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for setting in snapshot.listed_settings(group) {
        *counts.entry(&setting.resource_type).or_default() += 1;
    }
    if counts.is_empty() {
        return String::new();
    }
    let types = counts.into_iter().map(|(name, count)| match count {
        1 => name.to_owned(),
        _ => format!("{count} × {name}"),
    });
    format!(
        "Its settings are duplicates too: {}. ",
        Vec::from_iter(types).join(", ")
    )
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
