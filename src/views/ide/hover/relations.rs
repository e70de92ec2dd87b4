//! Words the hover lines that describe how a resource relates to those in other stacks.
//!
//! Another resource may manage the same object, use it, or be used by it. It may also *overlap*
//! with the hovered one, by competing for a slot (such as a bucket's only policy), a list or a
//! parent object. Except for overlaps, each line says whether the relationship begins or ends with
//! the next apply.

use std::collections::{BTreeSet, HashSet};

use gantrycd_analysis::Snapshot;
use gantrycd_analysis::has_same_login;
use gantrycd_base::text::{MAX_NAMES, capitalize, join_briefly, join_first, join_with};
use gantrycd_claims::{Confidence, RowRef, Timing, list_possible_managers};
use gantrycd_identity::{ProviderRules, ResourceType};
use gantrycd_inputs::config::{BlockHeader, ConfigFile};

use super::{HoverPrinter, stack_phrase};
use crate::report::markdown::{code, prose};
use crate::report::uses::{end_name, locate_end};
use crate::report::{
    IdentityStatus, RelatedRow, ResourceReport, RowRelation, group_by_phrase,
    related_and_used_rows, related_rows, related_to_block, used_by_block,
};

/// The maximum number of related resources to name on one line. More are only counted.
const MAX_LINKS: usize = 3;

const STILL_ANALYZING: &str =
    "Other stacks are still being analyzed, so hover again to see their resources.";

/// How a block relates to the resources in other stacks.
pub(super) struct BlockRelations<'a> {
    rows: &'a [RowRef],
    related: Vec<RelatedRow>,
    /// The lines about what isn't known to be related.
    doubts: Vec<String>,
}

impl BlockRelations<'_> {
    /// Drops the block's own instances in other stacks, which its diagnostic names too.
    pub(super) fn without_own_instances(mut self, snapshot: &Snapshot) -> Self {
        self.related.retain(|it| !it.is_among(snapshot, self.rows));
        self
    }
}

impl HoverPrinter<'_> {
    /// Finds the resources in other stacks that are related to a block with these instances.
    pub(super) fn find_block_relations<'a>(
        &self,
        file: &ConfigFile,
        block: &BlockHeader,
        rows: &'a [RowRef],
    ) -> BlockRelations<'a> {
        if self.hints.is_partial {
            return BlockRelations {
                rows,
                related: Vec::new(),
                doubts: vec![STILL_ANALYZING.to_owned()],
            };
        }
        let snapshot = self.snapshot;
        let first = &rows[..rows.len().min(MAX_NAMES)];
        let mut related = if rows.is_empty() {
            [related_to_block, used_by_block]
                .map(|list| list(snapshot, file, block))
                .concat()
        } else {
            related_and_used_rows(snapshot, first)
        };
        if has_several_in_one_stack(first) {
            related.retain(|it| it.relation != RowRelation::Claimant);
        }
        let mut doubts = match rows {
            [row] if related.is_empty() => self.describe_missing_owner(*row),
            _ => Vec::new(),
        };
        doubts.extend(self.describe_possible_managers(first));
        BlockRelations {
            rows,
            related,
            doubts,
        }
    }

    pub(super) fn describe_block_relations(
        &self,
        found: &BlockRelations,
        shown: usize,
    ) -> Vec<String> {
        let lines = self.describe_related(found.rows, &found.related, shown);
        [lines, found.doubts.clone()].concat()
    }

    /// Names the stacks that have an `unknown-scope` note about one of these instances.
    fn describe_possible_managers(&self, rows: &[RowRef]) -> Option<String> {
        let snapshot = self.snapshot;
        let mut stacks = BTreeSet::new();
        for row in rows.iter().filter(|it| snapshot.claims.has_stack(it.stack)) {
            // A globally unique name conflicts in any scope, which another line says.
            let resource_type = &*snapshot.address(*row).resource_type;
            let known = ResourceType::find(resource_type);
            let identity = snapshot.row(*row).planned_claim();
            let Some(identity) = identity.filter(|_| !known.has_globally_unique_name()) else {
                continue;
            };
            let own = snapshot.stacks.lazy(row.stack);
            let others =
                list_possible_managers(&snapshot.claims, row.stack, (resource_type, identity))
                    .filter(|(other, key)| {
                        has_same_login(snapshot.stacks.lazy(*other), key, own, None)
                    });
            stacks.extend(others.map(|(other, _)| other));
        }
        let scope = ProviderRules::for_type(&snapshot.address(*rows.first()?).resource_type)
            .behavior
            .scope_noun();
        let links = stacks.iter().map(|it| self.stack_link((*it).into()));
        let links = join_briefly(stacks.len(), links);
        (!stacks.is_empty())
            .then(|| format!("May also be managed by {links}, whose {scope} is unknown"))
    }

    /// Names the other resources that manage one instance's object.
    pub(super) fn describe_claimants(&self, row: RowRef) -> Vec<String> {
        let mut others = related_rows(self.snapshot, &[row]);
        others.retain(|it| it.relation == RowRelation::Claimant);
        self.describe_related(&[row], &others, MAX_LINKS)
    }

    /// For a data source that reads an object no known stack manages, says so and lists objects
    /// with the same ID in other realms.
    fn describe_missing_owner(&self, row: RowRef) -> Vec<String> {
        let report = ResourceReport::new(self.snapshot, row);
        if !matches!(
            report.planned.unwrap_or(report.recorded),
            IdentityStatus::Reads(_)
        ) {
            return Vec::new();
        }
        let mut lines = vec!["No stack in this workspace is known to manage it".to_owned()];
        for other in report.other_realms().iter().take(MAX_NAMES) {
            let name = self.row_link(other.row);
            let relation = prose(&other.describe());
            lines.push(format!("Same ID in a different realm: {name} {relation}"));
        }
        lines
    }

    /// Formats related resources as at most `shown` links. A long list only links to the first one in
    /// each stack.
    fn row_links(&self, rows: &[&RelatedRow], shown: usize) -> String {
        let link = |text: String, related: &RelatedRow| match related.end.row() {
            Some(row) => self.markdown_link(text, self.snapshot.location(row)),
            None => self.markdown_link(text, locate_end(&related.end, self.snapshot)),
        };
        let by_stack = rows.chunk_by(|a, b| a.end.stack() == b.end.stack());
        let stacks: Vec<_> = by_stack.map(|it| it[0]).collect();
        let list_stacks = || {
            let links = stacks
                .iter()
                .map(|it| link(stack_phrase(it.end.stack().name()), it));
            join_first(shown.max(2), stacks.len(), links)
        };
        // The duplicate's diagnostic names the blocks, and a second line would hide its quick fix.
        if rows[0].relation == RowRelation::Claimant && stacks.len() > 1 {
            return list_stacks();
        }
        if rows.len() > MAX_LINKS.min(shown) {
            return format!("{} resources in {}", rows.len(), list_stacks());
        }
        let links = rows.iter().map(|related| {
            let end = &related.end;
            let name = format!(
                "{} in {}",
                code(end_name(end, self.snapshot)),
                stack_phrase(end.stack().name())
            );
            let attributes = describe_attributes(related).map(|it| format!(" ({it})"));
            link(name, related) + &attributes.unwrap_or_default()
        });
        Vec::from_iter(links).join(", ")
    }

    /// Describes the resources related to the hovered instances `own`, grouped into lines by the
    /// kind of relationship.
    pub(super) fn describe_related(
        &self,
        own: &[RowRef],
        related: &[RelatedRow],
        shown: usize,
    ) -> Vec<String> {
        let mut related = related.to_vec();
        related.sort_by_key(|related| related.end.stack());
        let groups = group_by_phrase(&related).into_iter();
        groups
            .map(|(_, rows)| self.describe_relation(own, &rows, shown))
            .collect()
    }

    /// Builds one sentence about `rows`, which must all have the same relation and timing.
    fn describe_relation(&self, own: &[RowRef], rows: &[&RelatedRow], shown: usize) -> String {
        let first = rows[0];
        // Links from a shared block to its own instances would all lead back here.
        let is_shared = matches!(
            first.relation,
            RowRelation::Claimant | RowRelation::Overlapping
        ) && first.shown_timing() != Timing::UntilApply
            && rows.iter().all(|it| it.is_among(self.snapshot, own));
        let stacks = rows.chunk_by(|a, b| a.end.stack() == b.end.stack()).count();
        if is_shared && stacks > 1 {
            return format!("Shared by {stacks} stacks that use this block");
        }
        let (phrase, links) = (first.phrase(), self.row_links(rows, shown));
        let lacks_state = |row: &RowRef| {
            !self.snapshot.knows_all_rows(row.stack)
                || self.snapshot.row(*row).possible_claim().is_some()
        };
        let sentence = match (first.shown_timing(), first.relation) {
            (_, RowRelation::Overlapping) => format!("conflicts with {links}"),
            (Timing::Always, _) => format!("{phrase} {links}"),
            (Timing::UntilApply, _) => format!("{phrase} {links} until the next apply"),
            // Without state, we can't tell whether it has been applied, or ever will be.
            (_, RowRelation::Claimant) if own.iter().any(lacks_state) => {
                format!("also declared by {links}")
            }
            _ if first.confidence.is_possible() => format!("{phrase} {links} after the next apply"),
            (_, RowRelation::Claimant) => {
                format!("will also be managed by {links} after the next apply")
            }
            (_, RowRelation::Used) => format!("will use {links} after the next apply"),
            _ => format!("will be {phrase} {links} after the next apply"),
        };
        capitalize(&sentence)
    }
}

/// Whether any stack contains more than one of `rows`. In that case, duplicates are listed under
/// each instance instead of once at the end.
pub(super) fn has_several_in_one_stack(rows: &[RowRef]) -> bool {
    let mut stacks = HashSet::new();
    rows.iter().any(|row| !stacks.insert(row.stack))
}

/// Says which attributes link two resources, as in "through its `subnet_id`". Returns `None` unless
/// one of the resources uses the other.
fn describe_attributes(related: &RelatedRow) -> Option<String> {
    match &related.attributes[..] {
        [] => return None,
        [only] if related.confidence == Confidence::Named && only == "name" => {
            return Some("by name".to_owned());
        }
        _ => {}
    }
    let names = join_with("and", related.attributes.iter().map(code));
    Some(match (related.confidence, related.relation) {
        (Confidence::Named, RowRelation::User) => format!("by name, through its {names}"),
        (Confidence::Named, _) => format!("by name, through {names}"),
        (_, RowRelation::User) => format!("through its {names}"),
        _ => format!("through {names}"),
    })
}
