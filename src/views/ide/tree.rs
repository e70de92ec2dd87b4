//! The model behind the editor's sidebar tree, which gives an overview of the whole workspace.
//!
//! The top level lists the breaking changes in the next applies (*harms*), objects managed by
//! several resources (*duplicates*), the stacks, and the resources that couldn't be compared
//! ([gaps](gantrycd_analysis::Gap)). Each stack expands into its resources and its dependencies on
//! other stacks.
//!
//! The tree isn't stored. When the user expands an entry, the client sends back its [`TreeNode`]
//! and [`children`] computes the entries from the current snapshot. Long lists are split into
//! pages.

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
    line_of_gap, line_of_gaps, line_of_harm, line_of_harms, line_of_list, line_of_neighbor,
    line_of_page, line_of_row,
};

/// The maximum number of entries in a list before it is split into pages.
pub const PAGE_SIZE: usize = 200;

/// Identifies an expandable entry in the tree. Nodes refer to stacks and objects by name, so they
/// remain valid in later snapshots, although they may no longer have children.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, Debug)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum TreeNode {
    /// The breaking changes that the next applies would cause.
    Harms,
    /// The reasons why some resources couldn't be compared.
    Gaps,
    /// All objects that are managed by more than one resource.
    Duplicates,
    /// The resources that manage one duplicated object.
    Duplicate {
        /// The object's ID.
        id: String,
        /// The object's realm, if it has one.
        realm: Option<String>,
        /// The object's resource type.
        resource_type: String,
    },
    /// The stacks whose names start with the given prefix.
    Stacks(String),
    /// The stack with the given name.
    Stack(String),
    /// The duplicates that the named stack is involved in.
    DuplicatesOf(String),
    /// The named stack's managed resources that have an identity, either in the state or after the
    /// next apply.
    Claims(String),
    /// The named stack's managed resources that have no identity.
    Others(String),
    /// The upstream stacks that the named stack reads from.
    ReadsFrom(String),
    /// The downstream stacks that read from the named stack.
    ReadBy(String),
    /// The individual reads that one stack makes from another.
    Reads {
        /// The downstream stack, which contains the data sources.
        reader: String,
        /// The upstream stack, which is being read.
        owner: String,
        /// Whether the node appears under the downstream stack instead of the upstream one.
        from_reader: bool,
    },
    /// The stacks whose objects the named stack refers to by ID or name.
    Uses(String),
    /// The stacks that refer to the named stack's objects by ID or name.
    UsedBy(String),
    /// The individual references, by ID or name, from one stack to another's objects.
    Links {
        /// The stack that contains the IDs or names.
        user: String,
        /// The stack that manages the objects.
        owner: String,
    },
    /// One page of a node's children, starting at the given index.
    Page(Box<TreeNode>, usize),
}

impl TreeNode {
    /// Returns mutable references to the stack names or prefix in this node.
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

/// One displayed entry in the tree.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TreeLine {
    /// The node to pass to [`children`] to expand this entry, or `None` for a leaf.
    pub node: Option<TreeNode>,
    /// The entry's main text.
    pub label: String,
    /// Dimmed text shown after the label.
    pub description: String,
    /// The text shown on hover.
    pub tooltip: String,
    /// Determines the entry's icon.
    pub kind: TreeLineKind,
    /// The location to open when the entry is clicked.
    pub location: Option<Location>,
    /// What to fetch when the entry is clicked.
    pub refresh: Option<RefreshScope>,
    /// Whether the entry is initially expanded.
    pub is_open: bool,
}

/// What a [`TreeLine`] represents.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Debug)]
#[serde(rename_all = "kebab-case")]
pub enum TreeLineKind {
    /// The list of breaking changes.
    Harms,
    /// A change that breaks another stack.
    Harm,
    /// The list of reasons why resources couldn't be compared.
    Gaps,
    /// The resources that couldn't be compared for one particular reason.
    Gap,
    /// A list of duplicates.
    Duplicates,
    /// An object that is managed by several resources.
    Duplicate,
    /// A duplicate that the next apply will resolve.
    EndingDuplicate,
    /// The list of all stacks, or a directory of stacks.
    Stacks,
    Stack,
    /// A stack with a state file that couldn't be fully read.
    UnreadableStack,
    /// A list of resources that have an identity.
    Claims,
    /// A list of resources that have no identity.
    Others,
    /// A resource instance.
    Resource,
    /// A resource instance that is part of a duplicate.
    DuplicateResource,
    /// A data source that reads from another stack.
    DataSource,
    /// An upstream stack, or a list of them.
    ReadsFrom,
    /// A downstream stack, or a list of them.
    ReadBy,
    /// One page of a long list.
    Page,
}

/// Returns the children of `node`, or the top-level entries if it is `None`. A node that no longer
/// exists has no children.
///
/// `harms` contains one problem for each edit that causes a breaking change, most severe first.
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
        // Significant gaps go before the duplicates and stacks, because they explain why those
        // lists are short.
        lines.insert(if gaps.is_open { 0 } else { lines.len() }, gaps);
    }
    lines.splice(..0, line_of_harms(harms));
    lines
}

/// Returns all children of `node` without paging, or `None` if the node no longer exists.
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
                .map(|(owner, count)| line_of_neighbor(name, owner, true, count))
                .collect()
        }
        TreeNode::ReadBy(name) => {
            let readers = count_by_reader(snapshot, snapshot.stack_id(name)?)
                .into_iter()
                .map(|(reader, count)| (reader.name(), count));
            readers
                .map(|(reader, count)| line_of_neighbor(reader, name, false, count))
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
        // Pages aren't nested.
        TreeNode::Page(..) => return None,
    })
}

fn coverage_report(snapshot: &Snapshot) -> CoverageReport {
    CoverageReport::new(&Advisor::quick(
        snapshot,
        snapshot.settings().states.clone(),
    ))
}

/// Returns the non-empty lists shown under a stack.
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

/// Returns the stack's managed resource instances that satisfy `is_included`.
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

/// Returns the duplicates that a stack is involved in, keyed by object.
fn duplicates_of_stack(snapshot: &Snapshot, stack: StackId) -> BTreeMap<ObjectKey, &Duplicate> {
    let groups =
        managed_rows(snapshot, stack, has_claim).filter_map(|it| snapshot.duplicate_of(it));
    groups.map(|group| (group.key.clone(), group)).collect()
}

/// Counts the dependencies that `stack` has on each upstream stack.
fn count_by_owner(snapshot: &Snapshot, stack: StackId) -> BTreeMap<StackId, usize> {
    let dependencies = snapshot.dependencies_of(stack).iter();
    count_by_stack(dependencies.map(|it| it.owner.stack))
}

/// Counts the dependencies that each downstream stack has on `stack`.
fn count_by_reader(snapshot: &Snapshot, stack: StackId) -> BTreeMap<StackId, usize> {
    let dependencies = snapshot.dependencies_on_stack(stack);
    count_by_stack(dependencies.map(|it| it.reader.stack))
}

fn count_by_stack(stacks: impl Iterator<Item = StackId>) -> BTreeMap<StackId, usize> {
    let mut counts = BTreeMap::new();
    stacks.for_each(|stack| *counts.entry(stack).or_default() += 1);
    counts
}
