//! The other rows that claim, read, use or own the same object.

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

/// A row that claims, reads, uses or owns the object of another row.
#[derive(Clone)]
pub struct RelatedRow {
    /// The related row. Only a link can have a block in its place.
    pub end: LinkEnd,
    pub(crate) confidence: Confidence,
    /// How it uses the object.
    pub(crate) relation: RowRelation,
    /// When the relation holds.
    pub timing: Timing,
    /// For a use: the attributes of the user that have the id or the name.
    pub(crate) attributes: Vec<ArcStr>,
    /// Whether an apply ends the relation with harm.
    pub(super) ends_with_harm: bool,
}

impl RelatedRow {
    /// The timing for users: see [`Timing::unless_harmful`].
    pub(crate) fn shown_timing(&self) -> Timing {
        self.timing.unless_harmful(self.ends_with_harm)
    }

    /// Whether it has the address of one of some rows.
    pub(crate) fn is_among(&self, snapshot: &Snapshot, rows: &[RowRef]) -> bool {
        let own = self.end.row();
        own.is_some_and(|own| {
            // A call can have thousands of rows, and states are faster to compare once for each stack.
            let stacks = rows.chunk_by(|a, b| a.stack == b.stack);
            let in_state = stacks.filter(|rows| snapshot.is_same_state(rows[0].stack, own.stack));
            (in_state.flatten()).any(|row| snapshot.address(*row) == snapshot.address(own))
        })
    }

    /// The words before it, such as `read by`.
    pub(crate) fn phrase(&self) -> &'static str {
        match (self.relation, self.confidence) {
            (RowRelation::User, Confidence::Possible(_)) => "may be used by",
            (RowRelation::Used, confidence) => confidence.verb(),
            (relation, _) => relation.phrase(),
        }
    }

    /// ` in ATTRIBUTES` for a use, otherwise nothing. `name` writes an attribute.
    pub(crate) fn attribute_suffix(&self, name: impl Fn(&str) -> String) -> String {
        if self.attributes.is_empty() {
            return String::new();
        }
        let names = self.attributes.iter().map(|attribute| name(attribute));
        format!(
            " {}",
            self.confidence.describe_place(&join_with("and", names))
        )
    }
}

/// How a related row uses the object of another row.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Debug)]
pub enum RowRelation {
    /// Claims it, too.
    Claimant,
    /// A data source that reads it.
    Reader,
    /// Claims what a data source reads.
    Owner,
    /// One of the two harms the other through a slot, a list or a parent.
    Overlapping,
    /// A resource that has its id or name in an attribute.
    User,
    /// Manages an object whose id or name the row has in an attribute.
    Used,
}

impl RowRelation {
    /// The relations that have a lens, in the order of lenses.
    pub(crate) const WITH_LENS: [Self; 5] = [
        Self::Reader,
        Self::User,
        Self::Claimant,
        Self::Overlapping,
        Self::Owner,
    ];

    /// The words before the related rows, such as `read by`.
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

/// The rows that claim, read, use or own the objects of `own`. A row occurs once for each relation.
pub fn related_rows(snapshot: &Snapshot, own: &[RowRef]) -> Vec<RelatedRow> {
    related_rows_in(snapshot, &snapshot.claims, own)
}

/// Like [`related_rows`], and the rows whose objects `own` uses. That search is too slow for lenses.
pub(crate) fn related_and_used_rows(snapshot: &Snapshot, own: &[RowRef]) -> Vec<RelatedRow> {
    let mut related = related_rows(snapshot, own);
    related.extend(used_by_rows(snapshot, own));
    related
}

/// The rows whose objects `own` uses.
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
        // The configuration of a data source is linked as a block, also if it has a row.
        Some(block) => addresses.contains(&(link.user.stack(), block.address.to_string())),
        None => link.user.row().is_some_and(|row| rows.contains(&row)),
    });
    group_links(links, RowRelation::Used).collect()
}

/// Like [`related_rows`], for all [objects of a block](BlockObjects).
pub(crate) fn related_to_block(
    snapshot: &Snapshot,
    file: &ConfigFile,
    block: &BlockHeader,
) -> Vec<RelatedRow> {
    BlockObjects::new(snapshot, file, block).related(snapshot)
}

/// The objects that the instances of a block use, if these have no row.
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

/// The users and the used objects of one instance without a row.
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

/// The users or the owners of some links, sorted, each once for each grade.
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

/// Like [`related_rows`], also for the index with other repositories.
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

/// The claims that a row meets, if it claims the object at the time `own`.
fn other_claims(group: &Duplicate, own: Timing) -> impl Iterator<Item = (RowRef, Timing)> {
    // If one row destroys what another imports, they claim it at different times.
    let is_handover = group.is_loss() && !group.recorded.are_several();
    let lists = [
        (&group.recorded, Timing::UntilApply, own.is_recorded()),
        (&group.planned, Timing::AfterApply, own.is_planned()),
    ];
    let met = lists.into_iter().filter(move |it| it.2 || is_handover);
    met.flat_map(|(claims, timing, _)| claims.rows.iter().map(move |row| (*row, timing)))
}

/// Groups related rows by their phrase, such as `after the next apply: read by`.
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

/// The stacks whose states some data sources read, and when they do.
pub(crate) struct ReadStates(pub BTreeMap<RowOrStack, Timing>);

impl ReadStates {
    /// Finds the owners of the states that some rows read. Returns `None` if the rows read no state
    /// of this workspace.
    pub(crate) fn new(snapshot: &Snapshot, readers: &[RowRef]) -> Option<Self> {
        OutputSource::from_type(&snapshot.address(*readers.first()?).resource_type)?;
        let mut owners = BTreeMap::new();
        for dependency in snapshot.dependencies_of_rows(readers) {
            let timing = owners.entry(dependency.owner).or_insert(dependency.timing);
            *timing = timing.or(dependency.timing);
        }
        (!owners.is_empty()).then_some(Self(owners))
    }

    /// `reads the state of A, B; after the next apply: reads the state of C`. `name` writes a stack.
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

/// A row with the same id and type in another realm: not a duplicate, owner or reader.
pub(crate) struct OtherRealmRow<'a> {
    /// The row.
    pub row: RowRef,
    /// How it uses the id.
    pub relation: Relation,
    /// Its identity.
    pub identity: &'a Identity,
}

impl OtherRealmRow<'_> {
    /// `manages it in realm R`.
    pub(crate) fn describe(&self) -> String {
        let realm = match &self.identity.realm {
            Some(realm) => format!("in realm {realm}"),
            None => "without a realm".to_owned(),
        };
        format!("{} {realm}", self.relation.phrase())
    }
}

impl<'a> ResourceReport<'a> {
    /// The rows with the same id in another realm. Two data sources are not related.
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
