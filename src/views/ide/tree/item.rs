//! Formats the entries of the editor's sidebar tree: their labels, descriptions, tooltips and click
//! targets.
//!
//! The parent module decides which entries a node has, and each `line_of_*` function here builds
//! one kind of `TreeLine`. In their names, a *harm* is a change that breaks another stack.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{count_noun, join_names};
use gantrycd_checks::{Medium, Problem};
use gantrycd_claims::{Duplicate, RowRef, StackDependency};
use gantrycd_identity::{Address, object_noun};
use gantrycd_inputs::project::StackInput;

use super::{TreeLine, TreeLineKind, TreeNode};
use crate::report::{
    Markup, ResourceReport, describe_dependency, describe_state, name_in_stack, row_name,
    summarize_harms, timing_prefix,
};
use crate::setup::{CoverageReport, GapReport};

/// Lists of duplicates or breaking changes that are longer than this start out collapsed.
const MAX_OPEN: usize = 10;

/// Builds the "Next apply" heading for the breaking changes, or returns `None` if there are none.
pub(super) fn line_of_harms(problems: &[Problem]) -> Option<TreeLine> {
    Some(TreeLine {
        description: summarize_harms(problems.iter().filter_map(|it| it.main().harm()))?,
        is_open: problems.len() <= MAX_OPEN,
        ..TreeLine::new(TreeLineKind::Harms, "Next apply", Some(TreeNode::Harms))
    })
}

/// Builds the entry for one breaking change. The label names the stack and resource, because the
/// sidebar is narrow and most problem titles begin with the same words.
pub(super) fn line_of_harm(problem: &Problem) -> TreeLine {
    let anchor = &problem.anchors[0];
    let mut label = anchor
        .party()
        .map_or("", |party| party.stack.name())
        .to_owned();
    if let Some(text) = anchor.address() {
        label += &match Address::parse(text) {
            Some(address) => {
                let key = address.key.map_or_default(|key| key.to_string());
                format!(
                    ": {} {}{key}",
                    object_noun(&address.resource_type),
                    address.name
                )
            }
            None => format!(": {text}"),
        };
    }
    TreeLine {
        description: problem.text.title.clone(),
        tooltip: problem.text.multiline_message(Medium::Editor),
        location: Some(problem.location.clone()),
        ..TreeLine::new(TreeLineKind::Harm, &label, None)
    }
}

/// Builds the "Compared" heading for the coverage gaps, or returns `None` if every resource was
/// compared.
pub(super) fn line_of_gaps(coverage: &CoverageReport) -> Option<TreeLine> {
    (!coverage.gaps.is_empty()).then(|| TreeLine {
        description: coverage.share(),
        tooltip: coverage.summary_lines().join("\n"),
        is_open: coverage.stacks_without_state() > 0 || coverage.compared * 2 < coverage.total,
        ..TreeLine::new(TreeLineKind::Gaps, "Compared", Some(TreeNode::Gaps))
    })
}

pub(super) fn line_of_gap(gap: &GapReport) -> TreeLine {
    TreeLine {
        tooltip: gap.message.clone(),
        refresh: gap.refresh,
        ..TreeLine::new(TreeLineKind::Gap, &gap.message, None)
    }
}

/// Builds the heading for the list of all duplicates.
pub(super) fn line_of_duplicates(snapshot: &Snapshot) -> TreeLine {
    let count = snapshot.duplicate_count();
    let node = (count > 0).then_some(TreeNode::Duplicates);
    TreeLine {
        description: count.to_string(),
        is_open: count <= MAX_OPEN,
        ..TreeLine::new(TreeLineKind::Duplicates, "Duplicates", node)
    }
}

/// Builds the entry for the directory `prefix`, which contains `count` stacks. The empty prefix
/// produces the top-level "Stacks" heading.
pub(super) fn line_of_directory(count: usize, prefix: &str) -> TreeLine {
    let label = match prefix.trim_end_matches('/') {
        "" => "Stacks",
        name => name.rsplit('/').next().unwrap_or(name),
    };
    let node = (count > 0).then(|| TreeNode::Stacks(prefix.to_owned()));
    TreeLine {
        description: count.to_string(),
        is_open: prefix.is_empty(),
        ..TreeLine::new(TreeLineKind::Stacks, label, node)
    }
}

/// Builds the heading for one of the lists under a stack, such as "Reads from".
pub(super) fn line_of_list(node: TreeNode, kind: TreeLineKind, count: usize) -> TreeLine {
    let (label, description) = match node {
        TreeNode::ReadsFrom(_) => ("Reads from", count_noun(count, "stack")),
        TreeNode::ReadBy(_) => ("Read by", count_noun(count, "stack")),
        TreeNode::Uses(_) => ("Uses objects from", count_noun(count, "stack")),
        TreeNode::UsedBy(_) => ("Used by", count_noun(count, "stack")),
        TreeNode::Claims(_) => ("With identity", count.to_string()),
        TreeNode::Others(_) => ("Without identity", count.to_string()),
        _ => ("Duplicates", count.to_string()),
    };
    TreeLine {
        description,
        ..TreeLine::new(kind, label, Some(node))
    }
}

/// Builds the entry for one of the resource instances that manage a duplicated object.
pub(super) fn line_of_claimant(snapshot: &Snapshot, row: RowRef) -> TreeLine {
    TreeLine {
        description: snapshot.stacks.lazy(row.stack).name.to_string(),
        kind: TreeLineKind::DuplicateResource,
        ..line_of_row(snapshot, row)
    }
}

/// Builds the entry for the stack at the other end of `count` dependencies: `owner` if
/// `from_reader` is set, and `reader` otherwise.
pub(super) fn line_of_neighbor(
    reader: &str,
    owner: &str,
    from_reader: bool,
    count: usize,
) -> TreeLine {
    let (kind, label) = if from_reader {
        (TreeLineKind::ReadsFrom, owner)
    } else {
        (TreeLineKind::ReadBy, reader)
    };
    let node = TreeNode::Reads {
        reader: reader.to_owned(),
        owner: owner.to_owned(),
        from_reader,
    };
    TreeLine {
        description: count_noun(count, "data source"),
        ..TreeLine::new(kind, label, Some(node))
    }
}

/// Builds the entry for one page of `list`. The page contains `lines`, starting at index `from`.
pub(super) fn line_of_page(list: &TreeNode, from: usize, lines: &[TreeLine]) -> TreeLine {
    let first = &lines[0].label;
    let last = &lines[lines.len() - 1].label;
    let label = format!("{} to {}", from + 1, from + lines.len());
    let node = TreeNode::Page(Box::new(list.clone()), from);
    TreeLine {
        description: format!("{first} … {last}"),
        ..TreeLine::new(TreeLineKind::Page, &label, Some(node))
    }
}

pub(super) fn line_of_duplicate(snapshot: &Snapshot, group: &Duplicate) -> TreeLine {
    let rows = group.claimants().rows.iter();
    let timing = group.shown_timing();
    let kind = if group.is_resolved() {
        TreeLineKind::EndingDuplicate
    } else {
        TreeLineKind::Duplicate
    };
    let realm = group.key.realm.as_ref();
    let in_realm = realm.map_or_default(|it| format!(" in realm {it}"));
    let identity = format!("{}{in_realm}", group.key.id);
    let resource_type = group.key.resource_type.to_string();
    let names = join_names(rows.map(|it| row_name(snapshot, *it)), "\n");
    // Lead with the last segment of the ID, because the sidebar truncates long lines and IDs of one
    // type share a prefix.
    let id = snapshot.stacks.redaction().apply(group.key.id.to_string());
    let name = id.rsplit([':', '/']).find(|it| !it.is_empty());
    TreeLine {
        description: format!(
            "{} ({}{identity})",
            name.unwrap_or_default(),
            timing_prefix(timing)
        ),
        tooltip: [&*identity, &resource_type, &names].join("\n"),
        ..TreeLine::new(
            kind,
            &group.key.resource_type,
            Some(TreeNode::Duplicate {
                id: group.key.id.to_string(),
                realm: realm.map(|realm| realm.as_str().to_owned()),
                resource_type,
            }),
        )
    }
}

pub(super) fn line_of_stack(snapshot: &Snapshot, stack: &StackInput, label: &str) -> TreeLine {
    let mut lines = vec![stack.name.to_string()];
    let description = match &stack.state {
        None if stack.is_never_applied() => "never applied".to_owned(),
        None => "no state".to_owned(),
        Some(state) => {
            let count = count_noun(stack.record_count(), "resource");
            let path = snapshot.relative(&state.path);
            lines.push(format!("{path}: {count}{}", describe_state(stack, None)));
            count
        }
    };
    for file in &stack.unreadable {
        lines.push(format!(
            "{}: {}",
            snapshot.relative(&file.path),
            file.problem
        ));
    }
    let kind = if stack.unreadable.is_empty() {
        TreeLineKind::Stack
    } else {
        TreeLineKind::UnreadableStack
    };
    TreeLine {
        description,
        tooltip: lines.join("\n"),
        location: stack.backend_location(),
        ..TreeLine::new(kind, label, Some(TreeNode::Stack(stack.name.to_string())))
    }
}

pub(super) fn line_of_row(snapshot: &Snapshot, row: RowRef) -> TreeLine {
    let report = ResourceReport::new(snapshot, row);
    let summary = report.summary(Markup::Plain);
    let planned = report.describe_planned(Markup::Plain);
    let mut lines = vec![row_name(snapshot, row), summary.clone()];
    lines.extend(planned.filter(|text| *text != summary));
    let kind = if snapshot.duplicate_of(row).is_some() {
        TreeLineKind::DuplicateResource
    } else {
        TreeLineKind::Resource
    };
    TreeLine {
        description: summary,
        tooltip: lines.join("\n"),
        location: snapshot.location(row),
        ..TreeLine::new(kind, &snapshot.address(row).to_string(), None)
    }
}

pub(super) fn line_of_dependency(
    snapshot: &Snapshot,
    dependency: &StackDependency,
    from_reader: bool,
) -> TreeLine {
    let owner = dependency.owner;
    let reader_name = snapshot.reader_name(dependency);
    let owner_name = name_in_stack(snapshot, owner);
    let (kind, label, location, description) = if from_reader {
        let location = snapshot.reader_location(dependency);
        (
            TreeLineKind::DataSource,
            &reader_name,
            location,
            format!("reads {owner_name}"),
        )
    } else {
        let location = snapshot.target_location(owner);
        (
            TreeLineKind::Resource,
            &owner_name,
            location,
            format!("read by {reader_name}"),
        )
    };
    let mut tooltip = describe_dependency(snapshot, dependency);
    if let Some(identity) = snapshot.object_of(dependency) {
        tooltip += &format!("\n{identity}");
    }
    TreeLine {
        description,
        tooltip,
        location,
        ..TreeLine::new(kind, label, None)
    }
}

impl TreeLine {
    pub(super) fn new(kind: TreeLineKind, label: &str, node: Option<TreeNode>) -> Self {
        Self {
            node,
            label: label.to_owned(),
            description: String::new(),
            tooltip: String::new(),
            kind,
            location: None,
            refresh: None,
            is_open: false,
        }
    }
}
