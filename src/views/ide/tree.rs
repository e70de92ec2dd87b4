//! The workspace as a tree: harm, duplicates, stacks, their resources, and the dependencies between them.
//!
//! Nothing is stored: the children of a node are computed from the snapshot when a user opens it.
//! Long lists come in pages.

mod item;
mod links;
mod stacks;

use std::collections::BTreeMap;

use gantrycd_analysis::Snapshot;
use gantrycd_checks::Problem;
use gantrycd_claims::{Duplicate, ObjectKey, RowRef};
use gantrycd_identity::{Mode, Realm};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::ResolvedRow;
use serde::{Deserialize, Serialize};

use crate::setup::{Advisor, CoverageReport, RefreshScope};
use item::{
    line_of_claimant, line_of_dependency, line_of_directory, line_of_duplicate, line_of_duplicates,
    line_of_gap, line_of_gaps, line_of_harm, line_of_harms, line_of_list, line_of_neighbour,
    line_of_page, line_of_row,
};

/// A longer list is split into pages of this length.
pub const PAGE_SIZE: usize = 200;

/// A node with children. It stays valid in later snapshots, where it may have no children any more.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, Debug)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum TreeNode {
    /// The harm of all next applies.
    Harms,
    /// The reasons why resources are not compared.
    Gaps,
    /// All duplicates.
    Duplicates,
    /// The resources that claim one object.
    Duplicate {
        /// The id of the object.
        id: String,
        /// Its realm.
        realm: Option<String>,
        /// Its resource type.
        resource_type: String,
    },
    /// The stacks whose names start with this text.
    Stacks(String),
    /// The stack with this name.
    Stack(String),
    /// The duplicates of a stack.
    DuplicatesOf(String),
    /// The resources of a stack with a recorded or planned identity.
    Claims(String),
    /// The managed resources of a stack without an identity.
    Others(String),
    /// The stacks that a stack reads from.
    ReadsFrom(String),
    /// The stacks that read from a stack.
    ReadBy(String),
    /// The dependencies between two stacks.
    Reads {
        /// The stack with the data sources.
        reader: String,
        /// The stack with the resources.
        owner: String,
        /// Whether the node is below the reader.
        from_reader: bool,
    },
    /// The stacks whose objects a stack uses.
    Uses(String),
    /// The stacks that use objects of a stack.
    UsedBy(String),
    /// The links between two stacks.
    Links {
        /// The stack that has the ids or names.
        user: String,
        /// The stack with the objects.
        owner: String,
    },
    /// A page of a long list, starting with this entry.
    Page(Box<TreeNode>, usize),
}

impl TreeNode {
    /// The names of its stacks.
    pub fn names_mut(&mut self) -> Vec<&mut String> {
        use TreeNode::*;
        match self {
            Harms | Gaps | Duplicates | Duplicate { .. } => Vec::new(),
            Stacks(name) | Stack(name) | DuplicatesOf(name) | Claims(name) | Others(name) => {
                vec![name]
            }
            ReadsFrom(name) | ReadBy(name) | Uses(name) | UsedBy(name) => vec![name],
            Reads { reader, owner, .. } => vec![reader, owner],
            Links { user, owner } => vec![user, owner],
            Page(list, _) => list.names_mut(),
        }
    }
}

/// A line of the tree.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TreeLine {
    /// The node that opens its children; `None` if it has none.
    pub node: Option<TreeNode>,
    /// Its text.
    pub label: String,
    /// The dimmed text behind the label.
    pub description: String,
    /// The text under the mouse pointer.
    pub tooltip: String,
    /// Its kind, which decides the icon.
    pub kind: TreeLineKind,
    /// The location that a click opens.
    pub location: Option<Location>,
    /// The fetch that a click starts.
    pub refresh: Option<RefreshScope>,
    /// Whether it is open at first.
    pub is_open: bool,
}

/// The kind of a line.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Debug)]
#[serde(rename_all = "kebab-case")]
pub enum TreeLineKind {
    /// The list of harm.
    Harms,
    /// A change that harms another stack.
    Harm,
    /// The list of gaps in the coverage.
    Gaps,
    /// The resources that are not compared for one reason.
    Gap,
    /// A list of duplicates.
    Duplicates,
    /// An object that several resources claim.
    Duplicate,
    /// A duplicate that the next apply resolves.
    EndingDuplicate,
    /// A list of stacks, or a directory of them.
    Stacks,
    /// A stack.
    Stack,
    /// A stack with an unreadable state.
    UnreadableStack,
    /// A list of resources with an identity.
    Claims,
    /// A list of resources without one.
    Others,
    /// A resource.
    Resource,
    /// A resource that is part of a duplicate.
    DuplicateResource,
    /// A data source that reads an object of another stack.
    DataSource,
    /// The stacks that a stack reads from.
    ReadsFrom,
    /// The stacks that read from a stack.
    ReadBy,
    /// A page of a long list.
    Page,
}

/// The children of a node, or the top of the tree. A node that does not exist any more has none.
/// `harms` has one problem for each harmful edit, the worst first.
pub fn children(snapshot: &Snapshot, harms: &[Problem], node: Option<&TreeNode>) -> Vec<TreeLine> {
    let Some(node) = node else {
        return top_lines(snapshot, harms);
    };
    if let TreeNode::Page(list, from) = node {
        let lines = lines_below(snapshot, harms, list).unwrap_or_default();
        return lines.into_iter().skip(*from).take(PAGE_SIZE).collect();
    }
    let lines = lines_below(snapshot, harms, node).unwrap_or_default();
    if lines.len() <= PAGE_SIZE {
        return lines;
    }
    let pages = lines.chunks(PAGE_SIZE).enumerate();
    pages
        .map(|(at, lines)| line_of_page(node, at * PAGE_SIZE, lines))
        .collect()
}

fn top_lines(snapshot: &Snapshot, harms: &[Problem]) -> Vec<TreeLine> {
    let stacks = line_of_directory(snapshot.stacks.len(), "");
    let mut lines = vec![line_of_duplicates(snapshot), stacks];
    if let Some(gaps) = line_of_gaps(&coverage_report(snapshot)) {
        // Large gaps come first, because they explain why the other lists are short.
        lines.insert(if gaps.is_open { 0 } else { lines.len() }, gaps);
    }
    lines.splice(..0, line_of_harms(harms));
    lines
}

/// All lines below a node. `None` if the node does not exist any more.
fn lines_below(snapshot: &Snapshot, harms: &[Problem], node: &TreeNode) -> Option<Vec<TreeLine>> {
    let rows = |name, is_included| -> Option<Vec<TreeLine>> {
        let rows = managed_rows(snapshot, snapshot.stack_id(name)?, is_included);
        Some(rows.map(|row| line_of_row(snapshot, row)).collect())
    };
    Some(match node {
        TreeNode::Harms => harms.iter().map(line_of_harm).collect(),
        TreeNode::Gaps => coverage_report(snapshot)
            .gaps
            .iter()
            .map(line_of_gap)
            .collect(),
        TreeNode::Duplicates => {
            let groups = snapshot.duplicates();
            groups.map(|it| line_of_duplicate(snapshot, it)).collect()
        }
        TreeNode::Duplicate {
            id,
            realm,
            resource_type,
        } => {
            let realm = realm.as_ref().map(|it| Realm::parse(it));
            let group = snapshot.duplicate(&ObjectKey {
                id: id.as_str().into(),
                realm: realm.transpose().ok()?,
                resource_type: resource_type.as_str().into(),
            })?;
            group
                .claimants()
                .rows
                .iter()
                .map(|it| line_of_claimant(snapshot, *it))
                .collect()
        }
        TreeNode::Stacks(prefix) => stacks::lines_with_prefix(snapshot, prefix),
        TreeNode::Stack(name) => stack_lists(snapshot, name, snapshot.stack_id(name)?),
        TreeNode::DuplicatesOf(name) => {
            let groups = duplicates_of_stack(snapshot, snapshot.stack_id(name)?);
            groups
                .into_values()
                .map(|it| line_of_duplicate(snapshot, it))
                .collect()
        }
        TreeNode::Claims(name) => rows(name, has_claim)?,
        TreeNode::Others(name) => rows(name, has_no_claim)?,
        TreeNode::ReadsFrom(name) => {
            let owners = count_by_owner(snapshot, snapshot.stack_id(name)?)
                .into_iter()
                .map(|(owner, count)| (owner.name(), count));
            owners
                .map(|(owner, count)| line_of_neighbour(name, owner, true, count))
                .collect()
        }
        TreeNode::ReadBy(name) => {
            let readers = count_by_reader(snapshot, snapshot.stack_id(name)?)
                .into_iter()
                .map(|(reader, count)| (reader.name(), count));
            readers
                .map(|(reader, count)| line_of_neighbour(reader, name, false, count))
                .collect()
        }
        TreeNode::Reads {
            reader,
            owner,
            from_reader,
        } => {
            let owner = snapshot.stack_id(owner)?;
            let dependencies = snapshot.dependencies_of(snapshot.stack_id(reader)?);
            let dependencies = dependencies.iter().filter(|it| it.owner.stack == owner);
            dependencies
                .map(|dependency| line_of_dependency(snapshot, dependency, *from_reader))
                .collect()
        }
        TreeNode::Uses(name) => links::lines_of_owners(snapshot, snapshot.stack_id(name)?),
        TreeNode::UsedBy(name) => links::lines_of_users(snapshot, snapshot.stack_id(name)?),
        TreeNode::Links { user, owner } => links::lines_between(
            snapshot,
            snapshot.stack_id(user)?,
            snapshot.stack_id(owner)?,
        ),
        // pages have no pages
        TreeNode::Page(..) => return None,
    })
}

fn coverage_report(snapshot: &Snapshot) -> CoverageReport {
    CoverageReport::new(&Advisor::quick(
        snapshot,
        snapshot.settings().states.clone(),
    ))
}

/// The lists of a stack that are not empty.
fn stack_lists(snapshot: &Snapshot, name: &str, stack: StackId) -> Vec<TreeLine> {
    use TreeLineKind as Kind;
    let duplicates = duplicates_of_stack(snapshot, stack).len();
    let claims = managed_rows(snapshot, stack, has_claim).count();
    let others = managed_rows(snapshot, stack, has_no_claim).count();
    let owners = count_by_owner(snapshot, stack).len();
    let readers = count_by_reader(snapshot, stack).len();
    let name = || name.to_owned();
    let lists = [
        (TreeNode::DuplicatesOf(name()), Kind::Duplicates, duplicates),
        (TreeNode::Claims(name()), Kind::Claims, claims),
        (TreeNode::Others(name()), Kind::Others, others),
        (TreeNode::ReadsFrom(name()), Kind::ReadsFrom, owners),
        (TreeNode::ReadBy(name()), Kind::ReadBy, readers),
        (
            TreeNode::Uses(name()),
            Kind::ReadsFrom,
            links::lines_of_owners(snapshot, stack).len(),
        ),
        (
            TreeNode::UsedBy(name()),
            Kind::ReadBy,
            links::lines_of_users(snapshot, stack).len(),
        ),
    ];
    let lists = lists.into_iter().filter(|(.., count)| *count > 0);
    lists
        .map(|(node, kind, count)| line_of_list(node, kind, count))
        .collect()
}

/// The managed rows of a stack that `is_included` selects.
fn managed_rows(
    snapshot: &Snapshot,
    stack: StackId,
    is_included: fn(&ResolvedRow) -> bool,
) -> impl Iterator<Item = RowRef> {
    let stack_data = snapshot.stacks.plan(stack);
    let rows = stack_data.rows.unpack_all().iter_enumerated();
    let rows = rows.filter(move |(row, resolved)| {
        stack_data.address(*row).mode == Mode::Managed && is_included(resolved)
    });
    rows.map(move |(row, _)| RowRef { stack, row })
}

fn has_claim(row: &ResolvedRow) -> bool {
    row.recorded_claim().is_some() || row.predicted_claim().is_some()
}

fn has_no_claim(row: &ResolvedRow) -> bool {
    !has_claim(row)
}

/// The duplicates of a stack, sorted.
fn duplicates_of_stack(snapshot: &Snapshot, stack: StackId) -> BTreeMap<ObjectKey, &Duplicate> {
    let groups =
        managed_rows(snapshot, stack, has_claim).filter_map(|it| snapshot.duplicate_of(it));
    groups.map(|group| (group.key.clone(), group)).collect()
}

/// The stacks that a stack reads from, with the number of dependencies.
fn count_by_owner(snapshot: &Snapshot, stack: StackId) -> BTreeMap<StackId, usize> {
    let dependencies = snapshot.dependencies_of(stack).iter();
    count_by_stack(dependencies.map(|it| it.owner.stack))
}

/// The stacks that read from a stack, with the number of dependencies.
fn count_by_reader(snapshot: &Snapshot, stack: StackId) -> BTreeMap<StackId, usize> {
    let dependencies = snapshot.dependencies_on_stack(stack);
    count_by_stack(dependencies.map(|it| it.reader.stack))
}

fn count_by_stack(stacks: impl Iterator<Item = StackId>) -> BTreeMap<StackId, usize> {
    let mut counts = BTreeMap::new();
    stacks.for_each(|stack| *counts.entry(stack).or_default() += 1);
    counts
}
