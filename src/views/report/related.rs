//! Finds the resources that are related to a given one, for phrases such as "also managed by",
//! "read by" and "used by" in hovers, code lenses and `explain`.
//!
//! A [row](gantrycd_identity::StateRow) claims the cloud object that it manages. Rows are related
//! if they claim the same object, if one looks up the other's object with a data source, if they
//! overlap, or if one links to the other by containing its ID or name. This module also finds the
//! stacks whose state a data source reads, and rows that have the same ID in a different *realm*
//! (an optional tag value that tells such objects apart).

use std::collections::{BTreeMap, BTreeSet, HashMap};

use arcstr::ArcStr;
use gantrycd_analysis::{Snapshot, configured_uses};
use gantrycd_base::text::{join_names, join_with};
use gantrycd_claims::{
    ClaimIndex, Confidence, Duplicate, Link, LinkEnd, RowOrStack, RowRef, Timing, dependencies_on,
    is_broken, links_from, links_to_blocks, links_to_row, overlapping_rows,
};
use gantrycd_identity::{Address, Identity, Mode};
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::OutputSource;
use gantrycd_plan::uses::LinkedBlock;
use serde::{Deserialize, Serialize};

use super::{BlockObjects, IdentityStatus, Relation, ResourceReport, timing_prefix};

/// A resource instance or block that is related to the resource being described.
#[derive(Clone)]
pub struct RelatedRow {
    /// The related resource instance, or a block if there is no row for it.
    pub end: LinkEnd,
    pub(crate) confidence: Confidence,
    /// The role that `end` plays in the relation.
    pub(crate) relation: RowRelation,
    /// When the relation holds, relative to the next apply.
    pub timing: Timing,
    /// For a use, the consumer's attributes that contain the ID or name. Otherwise empty.
    pub(crate) attributes: Vec<ArcStr>,
    /// Whether the next apply ends the relation by doing damage, such as destroying the object.
    pub(super) ends_with_harm: bool,
}

impl RelatedRow {
    /// Returns the timing to display, which doesn't present a relation as temporary if it ends in
    /// damage. See [`Timing::unless_harmful`].
    pub(crate) fn shown_timing(&self) -> Timing {
        self.timing.unless_harmful(self.ends_with_harm)
    }

    /// Whether the related resource is one of `rows`, meaning that it has the same address in the
    /// same state.
    pub(crate) fn is_among(&self, snapshot: &Snapshot, rows: &[RowRef]) -> bool {
        let own = self.end.row();
        own.is_some_and(|own| {
            // A module call can contain thousands of rows, so compare states once per stack instead
            // of once per row.
            let stacks = rows.chunk_by(|a, b| a.stack == b.stack);
            let in_state = stacks.filter(|rows| snapshot.is_same_state(rows[0].stack, own.stack));
            (in_state.flatten()).any(|row| snapshot.address(*row) == snapshot.address(own))
        })
    }

    /// Returns the words that introduce the related resource, such as `read by` or
    /// `may be used by`.
    pub(crate) fn phrase(&self) -> &'static str {
        match (self.relation, self.confidence) {
            (RowRelation::User, Confidence::Possible(_)) => "may be used by",
            (RowRelation::Used, confidence) => confidence.verb(),
            (relation, _) => relation.phrase(),
        }
    }

    /// Returns a suffix such as ` in ATTRIBUTES` for a use, or an empty string for other relations.
    /// `name` formats each attribute.
    pub(crate) fn attribute_suffix(&self, name: impl Fn(&str) -> String) -> String {
        if self.attributes.is_empty() {
            return String::new();
        }
        let names = self.attributes.iter().map(|attribute| name(attribute));
        format!(
            " {}",
            self.confidence
                .describe_attribute_use(&join_with("and", names))
        )
    }
}

/// How another resource relates to the one being described.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Debug)]
pub enum RowRelation {
    /// The other resource manages the same object.
    Claimant,
    /// The other resource is a data source that reads the object, or a block that reads its stack's
    /// state.
    Reader,
    /// The other resource manages the object that this data source reads.
    Owner,
    /// The two resources conflict through a slot (a bucket's only policy), a list (a zone's
    /// networks) or a parent (the zone that contains a record).
    Overlapping,
    /// The other resource contains the object's ID or name in an attribute.
    User,
    /// This resource contains the ID or name of the other resource's object in an attribute.
    Used,
}

impl RowRelation {
    /// The relations that are shown as code lenses, in display order.
    pub(crate) const WITH_LENS: [Self; 5] = [
        Self::Reader,
        Self::User,
        Self::Claimant,
        Self::Overlapping,
        Self::Owner,
    ];

    /// Returns the words that introduce the related resources, such as `read by`.
    pub fn phrase(self) -> &'static str {
        match self {
            RowRelation::Claimant => "also managed by",
            RowRelation::Reader => "read by",
            RowRelation::Owner => "owned by",
            RowRelation::Overlapping => "overlaps with",
            RowRelation::User => "used by",
            RowRelation::Used => "uses",
        }
    }
}

/// Lists the resources that manage, read, use, own or overlap with the objects of `own`. A resource
/// that is related in several ways has a separate entry for each.
pub fn related_rows(snapshot: &Snapshot, own: &[RowRef]) -> Vec<RelatedRow> {
    related_rows_in(snapshot, &snapshot.claims, own)
}

/// Like [`related_rows`], but also includes the resources whose objects `own` uses. Finding those
/// is too slow for code lenses.
pub(crate) fn related_and_used_rows(snapshot: &Snapshot, own: &[RowRef]) -> Vec<RelatedRow> {
    let mut related = related_rows(snapshot, own);
    related.extend(used_by_rows(snapshot, own));
    related
}

/// Lists the resources whose objects `own` uses.
pub(crate) fn used_by_rows(snapshot: &Snapshot, own: &[RowRef]) -> Vec<RelatedRow> {
    let stacks: Vec<_> = own
        .iter()
        .map(|row| row.stack)
        .collect::<BTreeSet<_>>()
        .into_iter()
        .collect();
    let mut links = links_from(&snapshot.claims, &stacks, configured_uses(snapshot));
    let rows: BTreeSet<_> = own.iter().collect();
    let addresses: BTreeSet<_> = own
        .iter()
        .map(|row| (row.stack, snapshot.planned_address(*row).to_text()))
        .collect();
    links.retain(|link| match &link.user.block {
        // Links from a data source's configuration start at its block even if it has a row, so
        // match them by address.
        Some(block) => addresses.contains(&(link.user.stack(), block.address.to_string())),
        None => link.user.row().is_some_and(|row| rows.contains(&row)),
    });
    group_links(links, RowRelation::Used).collect()
}

/// Like [`related_rows`], but for all the [objects that a block represents](BlockObjects).
pub(crate) fn related_to_block(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
) -> Vec<RelatedRow> {
    BlockObjects::new(snapshot, file, block).related(snapshot)
}

/// Lists the resources whose objects a block uses, for the instances of the block that have no row.
pub(crate) fn used_by_block(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
) -> Vec<RelatedRow> {
    let header = Location::new(&file.path, block.header);
    let mut links = links_from(
        &snapshot.claims,
        &list_stacks(snapshot, file),
        configured_uses(snapshot),
    );
    links.retain(|link| {
        link.user
            .block
            .as_ref()
            .is_some_and(|it| it.location.as_ref() == Some(&header))
    });
    group_links(links, RowRelation::Used).collect()
}

/// Lists the links in both directions for a resource instance that has no row: who uses its object,
/// and whose objects it uses.
pub(super) fn linked_to_address(
    snapshot: &Snapshot,
    stack: StackId,
    address: &Address,
) -> Vec<RelatedRow> {
    let address = address.to_string();
    let configured = configured_uses(snapshot);
    let is_own = |block: &LinkedBlock| *block.address == address;
    let users = links_to_blocks(&snapshot.claims, stack, configured, is_own);
    let mut used = links_from(&snapshot.claims, &[stack], configured);
    used.retain(|link| link.user.block.as_deref().is_some_and(is_own));
    group_links(users, RowRelation::User)
        .chain(group_links(used, RowRelation::Used))
        .collect()
}

pub(super) fn list_stacks(snapshot: &Snapshot, file: &ConfigFile) -> Vec<StackId> {
    let mut stacks: Vec<_> = snapshot
        .nodes_of_file(file)
        .iter()
        .map(|node| node.stack)
        .collect();
    stacks.dedup();
    stacks.retain(|stack| snapshot.claims.has_stack(*stack));
    stacks
}

/// Converts links to a sorted list of their users if `relation` is `User`, or of their owners
/// otherwise. Links with the same end and confidence level are merged.
pub(super) fn group_links(
    links: impl IntoIterator<Item = Link>,
    relation: RowRelation,
) -> impl Iterator<Item = RelatedRow> {
    let mut rows = BTreeMap::new();
    for link in links {
        let end = match relation {
            RowRelation::User => link.user,
            _ => link.owner,
        };
        let related = rows
            .entry((end.clone(), link.confidence.as_str()))
            .or_insert_with(|| RelatedRow {
                end,
                confidence: link.confidence,
                relation,
                timing: link.timing,
                attributes: Vec::new(),
                ends_with_harm: false,
            });
        related.timing = related.timing.or(link.timing);
        if !related.attributes.contains(&link.attribute) {
            related.attributes.push(link.attribute);
        }
    }
    rows.into_values()
}

/// Like [`related_rows`], but searches `claims`, which may be the index that includes other
/// repositories.
pub(super) fn related_rows_in(
    snapshot: &Snapshot,
    claims: &ClaimIndex,
    own: &[RowRef],
) -> Vec<RelatedRow> {
    let mut related: Vec<RelatedRow> = Vec::new();
    let mut known = HashMap::new();
    let mut add = |row: RowRef, relation, timing: Timing, ends_with_harm| {
        let index = *known.entry((row, relation)).or_insert(related.len());
        match related.get_mut(index) {
            Some(found) => {
                found.timing = found.timing.or(timing);
                found.ends_with_harm |= ends_with_harm;
            }
            None => related.push(RelatedRow {
                end: row.into(),
                confidence: Confidence::Proven,
                relation,
                timing,
                attributes: Vec::new(),
                ends_with_harm,
            }),
        }
    };
    for &at in own {
        for (group, own_timing) in claims.duplicates_of_row(at) {
            let ends_with_harm = group.shown_timing() != group.timing() || group.is_loss();
            for (claimant, timing) in other_claims(group, own_timing) {
                if claimant.stack.is_elsewhere() || !snapshot.is_same_address(claimant, at) {
                    add(claimant, RowRelation::Claimant, timing, ends_with_harm);
                }
            }
        }
        for other in overlapping_rows(claims, at) {
            add(other, RowRelation::Overlapping, Timing::Always, false);
        }
        for read in dependencies_on(claims, at) {
            if let Some(reader) = read.reader.row() {
                add(
                    reader,
                    RowRelation::Reader,
                    read.timing,
                    is_broken(claims, &read),
                );
            }
        }
        if snapshot.address(at).mode == Mode::Data {
            let reads = claims.dependencies_of(at.stack).iter();
            for read in reads.filter(|read| read.reader.row() == Some(at)) {
                if let Some(owner) = snapshot.published_target(read.owner) {
                    add(
                        owner,
                        RowRelation::Owner,
                        read.timing,
                        is_broken(claims, read),
                    );
                }
            }
        }
    }
    let links = own
        .iter()
        .flat_map(|row| links_to_row(claims, *row, configured_uses(snapshot)));
    related.extend(group_links(links, RowRelation::User));
    related
}

/// Lists the resource instances in a duplicate that manage the object at the same time as one with
/// timing `own`. That instance itself isn't filtered out.
fn other_claims(group: &Duplicate, own: Timing) -> impl Iterator<Item = (RowRef, Timing)> {
    // If one resource destroys an object that another imports, they are related even though they
    // don't manage it at the same time.
    let is_handover = group.is_loss() && !group.recorded.are_several();
    let lists = [
        (&group.recorded, Timing::UntilApply, own.is_recorded()),
        (&group.planned, Timing::AfterApply, own.is_planned()),
    ];
    let met = lists.into_iter().filter(move |it| it.2 || is_handover);
    met.flat_map(|(claims, timing, _)| claims.rows.iter().map(move |row| (*row, timing)))
}

/// Groups related resources by the phrase that introduces them, such as
/// `after the next apply: read by`.
pub(crate) fn group_by_phrase(related: &[RelatedRow]) -> Vec<(String, Vec<&RelatedRow>)> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for resource in related {
        let key = (
            resource.relation,
            resource.confidence.is_possible(),
            resource.shown_timing(),
        );
        groups.entry(key).or_default().push(resource);
    }
    let phrase =
        |first: &RelatedRow| timing_prefix(first.shown_timing()).to_owned() + first.phrase();
    groups
        .into_values()
        .map(|rows| (phrase(rows[0]), rows))
        .collect()
}

/// The stacks whose state is read by some data sources, each with the timing of that dependency.
pub(crate) struct ReadStates(pub BTreeMap<RowOrStack, Timing>);

impl ReadStates {
    /// Finds the stacks whose state `readers` read. Returns `None` unless they are data sources
    /// that read the state of a stack in this workspace.
    pub(crate) fn new(snapshot: &Snapshot, readers: &[RowRef]) -> Option<Self> {
        OutputSource::from_type(&snapshot.address(*readers.first()?).resource_type)?;
        let mut owners = BTreeMap::new();
        for dependency in snapshot.dependencies_of_rows(readers) {
            let timing = owners.entry(dependency.owner).or_insert(dependency.timing);
            *timing = timing.or(dependency.timing);
        }
        (!owners.is_empty()).then_some(Self(owners))
    }

    /// Describes the dependencies as in `reads the state of A, B; after the next apply: reads the
    /// state of C`. `name` formats each stack.
    pub(crate) fn describe(&self, name: impl Fn(RowOrStack) -> String) -> String {
        let mut by_timing: BTreeMap<Timing, Vec<RowOrStack>> = BTreeMap::new();
        for (owner, timing) in &self.0 {
            by_timing.entry(*timing).or_default().push(*owner);
        }
        let phrases = by_timing.into_iter().map(|(timing, owners)| {
            let names = join_names(owners.into_iter().map(&name), ", ");
            format!("{}reads the state of {names}", timing_prefix(timing))
        });
        phrases.collect::<Vec<_>>().join("; ")
    }
}

/// A resource instance with the same ID and type as the one being described, but a different realm.
/// That makes it a different object, so it isn't a duplicate, owner or reader.
pub(crate) struct OtherRealmRow<'a> {
    pub row: RowRef,
    /// Whether the instance manages or reads its object, now or after the next apply.
    pub relation: Relation,
    pub identity: &'a Identity,
}

impl OtherRealmRow<'_> {
    /// Describes the instance in a phrase such as `manages it in realm R`.
    pub(crate) fn describe(&self) -> String {
        let realm = match &self.identity.realm {
            Some(realm) => format!("in realm {realm}"),
            None => "without a realm".to_owned(),
        };
        format!("{} {realm}", self.relation.phrase())
    }
}

impl<'a> ResourceReport<'a> {
    /// Lists the resource instances with the same ID and type in a different realm. For a data
    /// source, other data sources are left out.
    pub(crate) fn other_realms(&self) -> Vec<OtherRealmRow<'a>> {
        let Some(own) = self.identity() else {
            return Vec::new();
        };
        let snapshot = self.snapshot;
        let address = snapshot.address(self.row);
        let matches = snapshot.identity_matches(&own.id);
        let mut rows = [matches.recorded, matches.planned, matches.readers].concat();
        rows.sort_unstable();
        rows.dedup();
        let other_realm = |row: RowRef| {
            let other = ResourceReport::new(snapshot, row);
            let is_recorded = other.recorded.identity().is_some();
            let status = if is_recorded {
                other.recorded
            } else {
                other.planned?
            };
            let relation = match (status, is_recorded) {
                (IdentityStatus::Claims(_), true) => Relation::Claims,
                (IdentityStatus::Claims(_), false) => Relation::WillClaim,
                _ if address.mode == Mode::Data => return None,
                (_, true) => Relation::Reads,
                (_, false) => Relation::WillRead,
            };
            let identity = status.identity()?;
            let differs_in_realm = identity.id == own.id
                && identity.realm != own.realm
                && snapshot.address(row).resource_type == address.resource_type
                && !snapshot.is_same_address(row, self.row);
            differs_in_realm.then_some(OtherRealmRow {
                row,
                relation,
                identity,
            })
        };
        rows.into_iter().filter_map(other_realm).collect()
    }
}
