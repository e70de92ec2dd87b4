//! Builds the findings for a duplicate: a group of resources that manage the same object.
//! `duplicate-identity`, `duplicate-in-stack` and `duplicate-elsewhere` all share this code.
//!
//! ```hcl
//! # orders
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//!
//! # billing, in the same account and region
//! resource "aws_sqs_queue" "work" { name = "jobs" }
//! ```
//!
//! Each [row](gantrycd_identity::StateRow) has a *claim* on the queue, because its identity
//! resolves to that object. An identity is an ID plus an optional *realm*, a tag value that tells
//! apart objects with equal IDs, such as those on different emulators. Each block gets one finding
//! that points to the others, no matter how many instances and stacks share the block.

pub(super) mod ignored_loss;
pub(super) mod no_owner;
pub(crate) mod realm_advice;
mod wording;

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use gantrycd_analysis::{ClaimedObjects, Snapshot};
use gantrycd_base::text::{join_briefly, quote};
use gantrycd_claims::{
    ClaimIndex, Conflict, Duplicate, Harm, RowRef, Timing, is_listed, is_listed_setting,
    listed_settings, overlaps_with_keys_of, own_contents, slot_overlaps,
};
use gantrycd_identity::Identity;
use gantrycd_identity::partial_id::readable_id;
use gantrycd_language::eval::Location;
use gantrycd_plan::{Action, ResolvedRow};

use super::harm_wording::describe_change;
use crate::evidence::calls::locate_claim;
use crate::fixes::ignore_fixes;
use crate::fixes::opt_out::has_caller_without_duplicates;
use crate::model::steps::Step;
use crate::model::{Check, Command, Finding, Fix, Phrase, RelatedLocation, limit_related};
use crate::remedies::kept_object::offer_to_keep;
use crate::remedies::new_resource::find_newcomer;
use crate::remedies::shared_object::{advise_release, offer_to_read};
use realm_advice::RealmAdvice;
use wording::{DuplicateWording, NamedRows, find_owners};

/// The phrases that differ between the duplicate checks.
pub struct DuplicateTexts {
    /// The phrase that joins the resources' addresses, such as "manages the same object as".
    pub(super) relation: &'static str,
    pub consequence: &'static str,
}

/// Returns the duplicate that `conflicts` are about, if any.
pub(super) fn find<'a>(index: &'a ClaimIndex, conflicts: &[Conflict]) -> Option<&'a Duplicate> {
    let key = conflicts.iter().find_map(Conflict::duplicate_key)?;
    index.duplicates.get(key).map(|group| &**group)
}

/// Reports a duplicate with one finding per block, listing the other blocks as related locations.
///
/// A resource instance without a block is located at its module call or state file, but only gets a
/// finding there if no member of the group has a block. If some members are in other repositories,
/// the messages name only those. Members that may never be deployed or have unknown tags (tentative
/// claims) get separate notes.
pub(crate) fn findings(
    snapshot: &Snapshot,
    index: &ClaimIndex,
    group: &Duplicate,
    check: &Check,
    texts: &DuplicateTexts,
) -> Vec<Finding> {
    let mut findings = report_group(snapshot, index, group, check, texts);
    if !group.is_tentative
        && let Some(extended) = group.with_tentative_claims()
    {
        let reported: BTreeSet<_> = findings.iter().map(|it| it.location.clone()).collect();
        let notes = report_group(snapshot, index, extended, check, texts);
        findings.extend(notes.into_iter().filter(|note| {
            !reported.contains(&note.location)
                && note.parties[0]
                    .row()
                    .is_some_and(|row| is_tentative(snapshot, row))
        }));
    }
    findings
}

fn is_tentative(snapshot: &Snapshot, row: RowRef) -> bool {
    !row.stack.is_elsewhere() && snapshot.row(row).possible_claim().is_some()
}

/// Whether a group rests on resources with unknown tags that `same-slot` already has a note about.
fn is_reported_as_slot(snapshot: &Snapshot, index: &ClaimIndex, group: &Duplicate) -> bool {
    let rows = group.claimants().rows.iter();
    let mut tentative = rows.filter(|row| is_tentative(snapshot, **row));
    group.is_tentative
        && tentative
            .all(|row| overlaps_with_keys_of(index, *row).any(Conflict::is_about_managed_object))
}

fn report_group(
    snapshot: &Snapshot,
    index: &ClaimIndex,
    group: &Duplicate,
    check: &Check,
    texts: &DuplicateTexts,
) -> Vec<Finding> {
    if is_reported_in_planned_realm(snapshot, group)
        || is_listed_setting(index, group)
        || is_reported_as_slot(snapshot, index, group)
        || group.is_resolved() && no_owner::has_no_owner(snapshot, &group.key)
    {
        return Vec::new();
    }

    let rows = &group.claimants().rows;
    let settings = describe_settings(snapshot, index, group);
    let (elsewhere, here): (Vec<_>, Vec<_>) = rows.iter().partition(|it| it.stack.is_elsewhere());
    let claims: Vec<_> = here
        .iter()
        .map(|it| Claim::new(snapshot, group, *it))
        .collect();
    let uninstalled = describe_uninstalled_module(snapshot, &here);
    let realm_advice = RealmAdvice::find(snapshot, group, &here);
    let objects = ClaimedObjects::find(snapshot, &group.key, rows);
    let claimants = NamedRows::new(rows);
    let owners = find_owners(snapshot, group);
    let newcomer = find_newcomer(snapshot, rows);
    let release = LazyCell::new(|| advise_release(snapshot, rows.iter().copied()));
    let to_finding = |(location, own): (&Location, Vec<&Claim>)| {
        let claim = own[0];
        let others = || claims.iter().filter(|other| other.row != claim.row);
        let names = match elsewhere.len() {
            0 => join_briefly(claims.len() - 1, others().map(|it| it.describe(snapshot))),
            count => join_briefly(
                count,
                elsewhere.iter().map(|it| snapshot.describe_party(*it)),
            ),
        };
        let relation = match group.separate_servers[..] {
            [] if objects != ClaimedObjects::OneEach => texts.relation,
            _ => "has the same ID as",
        };
        let facts = format!(
            "{} {relation} {names}: {}",
            claim.describe(snapshot),
            describe_object(group)
        );
        let conflict = group.conflict_of(claim.row);
        let wording = DuplicateWording {
            snapshot,
            group,
            conflict,
            check,
            texts,
            row: claim.row,
            location,
            facts,
            objects,
            claimants: &claimants,
            owners: &owners,
            newcomer,
            release: &|| Step::clone(&release),
            realm_advice: realm_advice.as_ref(),
        };
        let mut finding = wording
            .finding()
            .with_details(&settings)
            .with_notes(uninstalled.clone());
        // If each resource has its own object, a `removed` block would leave one unmanaged.
        if group.is_loss() && objects != ClaimedObjects::OneEach {
            let causes = group.conflicts.iter().flat_map(|it| it.causes.iter());
            finding = offer_to_keep(snapshot, finding, causes.filter_map(|it| it.row()));
        } else if !group.is_loss() && !group.is_tentative && group.claimants().across_stacks {
            finding = offer_to_read(finding);
        }
        let declaration = related_block(snapshot, claim.row, location);
        let located = others().filter_map(|other| Some((other, other.location.as_ref()?)));
        let related = declaration
            .iter()
            .map(|block| (claim, block))
            .chain(located);
        // A large group can have thousands of claims, so only format those that are shown.
        finding.text.related = limit_related(related, |(other, at)| {
            let message = if other.row == claim.row {
                format!("{} is declared here", quote(snapshot.address(claim.row)))
            } else if objects == ClaimedObjects::OneEach {
                format!("{} has the same identity tag", other.describe(snapshot))
            } else {
                other.describe_use(snapshot, group, location)
            };
            RelatedLocation::new(message, at.clone())
        });
        let further = group
            .one_sided_conflicts()
            .filter(|it| !std::ptr::eq(*it, conflict));
        let causes = further.flat_map(|it| it.causes.iter());
        finding.other_evidence_stacks = causes.map(|cause| cause.stack).collect();
        let parties = own.iter().map(|claim| claim.row.into());
        finding
            .with_conflict(snapshot, conflict, parties.collect())
            .with_site_titles(|row| {
                let own = DuplicateWording {
                    row,
                    conflict: group.conflict_of(row),
                    facts: String::new(),
                    ..wording
                };
                Some(own.finding().text.title)
            })
    };
    let blocks = claims_by_block(group, &claims);
    blocks.into_iter().map(to_finding).collect()
}

/// Groups the claims by the location of their finding. Each list starts with the claim that the
/// message describes. Claims that have no finding of their own are appended to the first list.
fn claims_by_block<'a>(
    group: &Duplicate,
    claims: &'a [Claim],
) -> BTreeMap<&'a Location, Vec<&'a Claim>> {
    let mut blocks: BTreeMap<&Location, Vec<&Claim>> = BTreeMap::new();
    let has_blocks = claims.iter().any(|claim| claim.has_block);
    let mut others = Vec::new();
    for (position, claim) in claims.iter().enumerate() {
        let is_shown = claim.has_block || !has_blocks && position == 0;
        let Some(location) = claim.location.as_ref().filter(|_| is_shown) else {
            others.push(claim);
            continue;
        };
        let own = blocks.entry(location).or_default();
        own.push(claim);
        // Describe the most harmful claim, so that a milder one from the same block doesn't mask
        // it.
        if claim.harm > own[0].harm && (group.is_loss() || group.timing() == Timing::Always) {
            own.rotate_right(1);
        }
    }
    if let Some(first) = blocks.values_mut().next() {
        first.extend(others);
    }
    blocks
}

/// Whether the next applies move all claims into the same new realm. The duplicate is then reported
/// for that realm instead.
fn is_reported_in_planned_realm(snapshot: &Snapshot, group: &Duplicate) -> bool {
    group.is_resolved() && have_one_identity(snapshot, group, ResolvedRow::planned_claim)
}

/// Whether `identity` returns the group's ID and the same realm for every resource instance in the
/// group.
fn have_one_identity(
    snapshot: &Snapshot,
    group: &Duplicate,
    identity: fn(&ResolvedRow) -> Option<&Identity>,
) -> bool {
    let mut realms = group.claimants().rows.iter().map(|row| {
        if row.stack.is_elsewhere() {
            return Some(&group.key.realm);
        }
        let identity = identity(snapshot.row(*row))?;
        (identity.id == group.key.id).then_some(&identity.realm)
    });
    realms
        .next()
        .flatten()
        .is_some_and(|first| realms.all(|realm| realm == Some(first)))
}

/// Selects the quick fixes for a duplicate finding, which are normally the check's `usual` ones.
///
/// Returns none if the next apply destroys or renames the object, because they would only hide the
/// finding. The fix that keeps the object is attached separately, by `offer_to_keep`.
pub(crate) fn fixes(
    snapshot: &Snapshot,
    finding: &Finding,
    usual: impl FnOnce() -> Vec<Fix>,
) -> Vec<Fix> {
    let group = finding.duplicate(snapshot);
    if finding.is_tentative {
        ignore_fixes(snapshot, finding)
    } else if finding.is_loss_of_shared_object() || group.is_some_and(Duplicate::is_loss) {
        Vec::new()
    } else if finding.object().is_some()
        && has_caller_without_duplicates(snapshot, &finding.location)
    {
        // The block is shared with module callers that have no duplicate, and a tag would change
        // their objects too.
        ignore_fixes(snapshot, finding)
    } else {
        usual()
    }
}

/// A resource instance in a duplicate, and where to show it: at its block, or else at its module
/// call or state file.
struct Claim {
    row: RowRef,
    location: Option<Location>,
    has_block: bool,
    /// What this resource's next apply does to the others, if it is to blame for a conflict.
    harm: Option<Harm>,
}

impl Claim {
    fn new(snapshot: &Snapshot, group: &Duplicate, row: RowRef) -> Self {
        let harm = group.caused_by(row).and_then(|conflict| conflict.harm);
        // If the block was deleted, use the location of the deletion, so that the user sees that it
        // affects another stack.
        let block = if group.claimants().across_stacks && harm.is_some() {
            snapshot.change_location(row)
        } else {
            snapshot.location(row)
        };
        Self {
            row,
            harm,
            has_block: block.is_some(),
            location: block.or_else(|| locate_claim(snapshot, row)),
        }
    }

    /// Formats the claim's address along with its stack, because several stacks can share a file.
    fn describe(&self, snapshot: &Snapshot) -> String {
        let stack = self.row.stack;
        format!("{} in {stack}", describe_address(snapshot, self.row))
    }

    fn describe_use(&self, snapshot: &Snapshot, group: &Duplicate, finding: &Location) -> String {
        if self.harm.is_some_and(Harm::is_loss) {
            return describe_change(snapshot, self.row);
        }
        let claim = self.describe(snapshot);
        if !group.separate_servers.is_empty() {
            return format!("{claim} has the same ID on a different server");
        }
        let verb = match snapshot.row(self.row).change.action {
            Action::Import => "imports",
            _ if group.is_tentative => "declares",
            _ if group.recorded.rows.contains(&self.row) => "manages",
            // Without state, we can't tell whether it has been applied.
            _ if snapshot.stack(self.row).state.is_none() => "declares",
            _ => "will manage",
        };
        let block = if self.location.as_ref() == Some(finding) {
            ", from the same block"
        } else {
            ""
        };
        format!("{claim} {verb} it too{block}")
    }
}

fn describe_address(snapshot: &Snapshot, row: RowRef) -> String {
    let record = snapshot.stack(row).record(row.row);
    let address = quote(snapshot.address(row));
    if record.is_some_and(|it| it.row.deposed.is_some()) {
        format!("{address} (deposed)")
    } else {
        address
    }
}

/// Returns a note if any of `rows` is in a module that isn't installed, since ignore comments in
/// that module can't be read.
fn describe_uninstalled_module(snapshot: &Snapshot, rows: &[RowRef]) -> Option<Phrase> {
    let is_in_uninstalled = rows.iter().any(|row| {
        let tree = snapshot.stacks.lazy(row.stack).tree.as_ref();
        tree.is_some_and(|tree| tree.needs_install(&snapshot.address(*row).module))
    });
    let note = "the module is not installed, so ignore comments in it were not read";
    is_in_uninstalled.then(|| Phrase::from(note).then(". ").then(Command::download([])))
}

/// Returns a note listing the object's settings, such as a bucket's policy, that are duplicated
/// along with it and aren't reported separately.
fn describe_settings(snapshot: &Snapshot, index: &ClaimIndex, group: &Duplicate) -> Option<String> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for setting in listed_settings(index, group) {
        *counts.entry(&setting.key.resource_type).or_default() += 1;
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
        1 => quote(name),
        _ => format!("{count} × {}", quote(name)),
    });
    Some(format!(
        "the resources that configure it are duplicated too: {}",
        Vec::from_iter(types).join(", ")
    ))
}

/// Returns the object's duplicated settings that have no identity and are matched as slots
/// (settings that can exist only once). They are taken from the stack that has the most.
fn listed_slots(claims: &ClaimIndex, group: &Duplicate) -> Vec<RowRef> {
    if claims.overlaps.is_empty() {
        return Vec::new();
    }
    let by_stack = group
        .claimants()
        .rows
        .iter()
        .filter(|it| !it.stack.is_elsewhere())
        .map(|parent| {
            let is_listed =
                |row: &RowRef| slot_overlaps(claims, *row).any(|it| is_listed(claims, it));
            own_contents(claims, *parent)
                .into_iter()
                .filter(is_listed)
                .collect::<Vec<_>>()
        });
    by_stack.max_by_key(Vec::len).unwrap_or_default()
}

/// Formats the object's ID, resource type and realm.
fn describe_object(group: &Duplicate) -> String {
    let realm = match &group.key.realm {
        Some(realm) => format!("realm {}", quote(realm)),
        None => "no realm".to_owned(),
    };
    format!(
        "{} ({}, {realm})",
        quote(readable_id(&group.key.id)),
        quote(&group.key.resource_type)
    )
}

/// Returns the header of the resource's block if the finding is shown somewhere else, such as at a
/// module call.
fn related_block(
    snapshot: &Snapshot,
    row: RowRef,
    finding_location: &Location,
) -> Option<Location> {
    let resource = snapshot.stack(row).resource(snapshot.row(row).resource_id?);
    Some(resource.base().header_location()).filter(|block| block != finding_location)
}
