//! Lists the edits of a change whose effect on other stacks is unknown.
//!
//! ```hcl
//! resource "aws_s3_bucket" "logs" {
//!   bucket = var.log_bucket  # It was var.bucket. Neither has a known value.
//! }
//! ```
//!
//! Most workspaces have some gap. A reviewer needs only those that can hide harm of this change.

use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_claims::RowRef;
use gantrycd_inputs::project::{LikelyRole, StackId};
use gantrycd_plan::causes::{ResourceEdit, StackEdits};
use gantrycd_plan::predict::is_plain_name;
use gantrycd_plan::{Action, GapReason, LazyStack, Stack};

use crate::Snapshot;
use crate::harm::uses::{has_blocks_of_type, row_coverage};

pub struct UncheckedEdit {
    /// The edited part, such as `aws_s3_bucket.logs in live/shop`.
    pub subject: String,
    pub obstacle: EditObstacle,
}

pub enum EditObstacle {
    Gap(GapReason),
    /// It removes something, and these stacks may need that in code which was not read.
    UnreadCode(Vec<StackId>),
    /// It changes an output, and these units have a dependency with an unknown path.
    UnknownOwner(Vec<StackId>),
}

/// The stacks whose uses are not all known.
pub(super) struct UnreadUsers {
    with_unread_code: Vec<StackId>,
    with_unknown_owner: Vec<StackId>,
    with_unknown_scope: Vec<StackId>,
}

impl UnreadUsers {
    pub(super) fn list(snapshot: &Snapshot) -> Self {
        let select = |test: fn(&LazyStack) -> bool| {
            snapshot
                .stacks
                .iter_lazy()
                .filter(|it| test(it))
                .map(|it| it.id)
                .collect()
        };
        Self {
            // A state shows the uses of unread code.
            with_unread_code: select(|it| {
                it.real_state().is_none()
                    && it.outline.coverage.gaps.keys().any(|gap| gap.hides_code())
            }),
            with_unknown_scope: select(|it| {
                it.real_state().is_none()
                    && it.completeness.is_deployed()
                    && it
                        .outline
                        .coverage
                        .gaps
                        .contains_key(&GapReason::UnknownScope)
            }),
            with_unknown_owner: select(|it| {
                it.unit
                    .as_ref()
                    .is_some_and(|unit| !unit.unknown_dependencies.is_empty())
            }),
        }
    }
}

impl UncheckedEdit {
    pub(super) fn list(
        snapshot: &Snapshot,
        stack: &Stack,
        edits: &StackEdits,
        unread: &UnreadUsers,
    ) -> Vec<Self> {
        let mut found = Vec::new();
        let mut add = |part: String, obstacle| {
            found.push(Self {
                subject: format!("{part} in {}", stack.id),
                obstacle,
            })
        };
        let others = |all: &[StackId]| -> Vec<_> {
            all.iter().copied().filter(|id| *id != stack.id).collect()
        };
        let users = others(&unread.with_unread_code);
        let unscoped = others(&unread.with_unknown_scope);
        let moved = list_moved_types(stack, edits);
        for edit in edits.resources.iter().filter(|it| may_change_identity(it)) {
            if matches!(edit.action, Action::Create | Action::Destroy)
                && moved.contains(&edit.address.resource_type)
            {
                continue;
            }
            if let Some(gap) = find_gap(snapshot, stack, edit) {
                add(edit.address.to_string(), EditObstacle::Gap(gap));
            } else if edit.action.removes_object()
                && unscoped.iter().any(|id| {
                    has_blocks_of_type(snapshot.stacks.lazy(*id), &edit.address.resource_type)
                })
            {
                add(
                    edit.address.to_string(),
                    EditObstacle::Gap(GapReason::UnknownScope),
                );
            } else if edit.action.removes_object() && !users.is_empty() {
                add(
                    edit.address.to_string(),
                    EditObstacle::UnreadCode(users.clone()),
                );
            }
        }
        let readers = others(&unread.with_unknown_owner);
        if stack.unit.is_some() && !readers.is_empty() {
            for (name, _) in &edits.outputs {
                add(
                    format!("output.{name}"),
                    EditObstacle::UnknownOwner(readers.clone()),
                );
            }
        }
        for (call, gap) in &edits.unread_calls {
            add(call.clone(), EditObstacle::Gap(*gap));
        }
        if stack.plan.is_none()
            && let Some(gap) = stack.unit.as_ref().and_then(|unit| unit.gap)
        {
            add("the unit".to_owned(), EditObstacle::Gap(gap.into()));
        }
        found
    }

    /// The variables that lose their known value, as after a new workflow.
    pub(super) fn list_lost_values(old: &LazyStack, new: &LazyStack) -> Vec<Self> {
        if old.input_variables == new.input_variables || new.assumed.is_some() {
            return Vec::new();
        }
        let causes = |stack: &LazyStack| {
            stack
                .outline
                .coverage
                .gaps
                .get(&GapReason::UnknownValue)
                .map(|gap| gap.causes.clone())
                .unwrap_or_default()
        };
        causes(new)
            .difference(&causes(old))
            .filter(|name| {
                old.module()
                    .is_some_and(|root| root.variables.contains(name.trim_start_matches("var.")))
            })
            .map(|name| Self {
                subject: format!("{name} in {}", new.id),
                obstacle: EditObstacle::Gap(GapReason::UnknownValue),
            })
            .collect()
    }

    pub(super) fn list_in_new_stack(stack: &LazyStack) -> Vec<Self> {
        stack
            .outline
            .coverage
            .gaps
            .keys()
            .filter(|gap| !needs_only_apply(**gap))
            .map(|gap| Self {
                subject: format!("parts of the new stack {}", stack.id),
                obstacle: EditObstacle::Gap(*gap),
            })
            .collect()
    }

    /// The edited directories that may be stacks, but do not count as such.
    pub(super) fn list_outside_stacks(snapshot: &Snapshot) -> Vec<Self> {
        let Some(revision) = &snapshot.revision else {
            return Vec::new();
        };
        snapshot
            .unused_directories
            .iter()
            .filter(|unused| {
                revision
                    .edited_files
                    .in_directory(&unused.module.directory)
                    .next()
                    .is_some()
                    && !matches!(unused.role(), LikelyRole::Module)
            })
            .map(|unused| Self {
                subject: snapshot.relative(&unused.module.directory).into(),
                obstacle: EditObstacle::Gap(GapReason::UnnamedStack),
            })
            .collect()
    }
}

/// The types whose new addresses only replace old ones. Any loss would have given the stack an
/// assumed state.
fn list_moved_types<'a>(stack: &Stack, edits: &'a StackEdits) -> BTreeSet<&'a ArcStr> {
    let mut gains = BTreeMap::new();
    if stack.state.is_none() {
        for edit in &edits.resources {
            *gains.entry(&edit.address.resource_type).or_insert(0) += match edit.action {
                Action::Create => 1,
                Action::Destroy => -1,
                _ => 0,
            };
        }
    }
    gains.retain(|_, gain| *gain == 0);
    gains.into_keys().collect()
}

/// Whether the cloud generates the id. A new object with such an id collides with no other.
fn needs_only_apply(gap: GapReason) -> bool {
    gap == GapReason::NoState
}

/// Whether an edit may give a resource another object. An update in place takes no object from
/// another stack, and claims none.
fn may_change_identity(edit: &ResourceEdit) -> bool {
    match edit.action {
        Action::Keep => false,
        Action::Update => edit.arguments.iter().any(|name| {
            matches!(&**name, "count" | "for_each")
                || is_plain_name(&edit.address.resource_type, name)
        }),
        _ => true,
    }
}

/// The reason why an edited resource is not compared.
pub(super) fn find_gap(
    snapshot: &Snapshot,
    stack: &Stack,
    edit: &ResourceEdit,
) -> Option<GapReason> {
    let gap_of_row = |row| {
        row_coverage(
            snapshot,
            RowRef {
                stack: stack.id,
                row,
            },
        )
        .gap()
    };
    let gap = match (edit.row, edit.block) {
        // A tentative identity reveals duplicates, but not what depends on the old object.
        (Some(row), _) if stack.rows[row].extras.is_tentative => Some(GapReason::NoState),
        (Some(row), _) => match gap_of_row(row) {
            // An assumed row lacks its generated id.
            Some(GapReason::NoRule) if stack.assumed.is_some() => Some(GapReason::NoState),
            gap => gap,
        },
        // Its instances may be unknown, so that no address fits its rows.
        (None, Some(block)) => stack
            .block_coverage(block, &snapshot.registry)
            .gap()
            .or_else(|| stack.rows_of_resource(block).find_map(gap_of_row)),
        (None, None) if stack.real_state().is_none() => Some(GapReason::NoState),
        (None, None) => None,
    };
    gap.filter(|gap| edit.action != Action::Create || !needs_only_apply(*gap))
}
