//! The help for resources that manage one object or fill one slot.
//!
//! An edit of a block reaches all its instances in all its stacks. So the help depends on whether a
//! resource has its block to itself.

use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{join_briefly, join_with};
use gantrycd_claims::RowRef;
use gantrycd_identity::InstanceKey;
use gantrycd_identity::overlap::{OverlapRole, OverlapType};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::is_editable;

use crate::fixes::forget_obstacle::state_rm_command;
use crate::fixes::keep_fix::FORGET;

use super::harm_wording::is_one_of_instances;

/// Each resource of a group has a finding, so a longer search would take quadratic time.
const MAX_OTHER_BLOCKS: usize = 16;

/// One block that gives several stacks the same object.
pub(super) struct SharedBlock<'a> {
    snapshot: &'a Snapshot,
    block: &'a MergedBlock,
    /// One for each stack.
    rows: Vec<RowRef>,
}

impl<'a> SharedBlock<'a> {
    /// `None` if the rows have different blocks.
    pub(super) fn find(
        snapshot: &'a Snapshot,
        mut others: impl Iterator<Item = RowRef>,
    ) -> Option<Self> {
        let first = others.next()?;
        let block = find_block(snapshot, first)?;
        let header = |block: &'a MergedBlock| {
            (
                snapshot.resolve_symlink(&block.base().file.path),
                block.base().id(),
            )
        };
        let (mut rows, mut stacks) = (vec![first], BTreeSet::from([first.stack]));
        for row in others {
            if header(find_block(snapshot, row)?) != header(block) || !stacks.insert(row.stack) {
                return None;
            }
            // The user edits the calls of a downloaded module, and each directory has its own.
            if !is_editable(&block.base().file.path)
                && snapshot.stack(row).directory != snapshot.stack(first).directory
            {
                return None;
            }
            rows.push(row);
        }
        (rows.len() > 1).then_some(Self {
            snapshot,
            block,
            rows,
        })
    }

    /// The help if a stack has yet to create the object. `arguments` select that object.
    pub(super) fn describe_separation(
        &self,
        noun: &str,
        arguments: impl Iterator<Item = &'static str>,
    ) -> String {
        let (snapshot, names) = (self.snapshot, self.select_names(arguments));
        let workspaces = self.rows.iter().map(|row| &snapshot.stack(*row).workspace);
        let source = if BTreeSet::from_iter(workspaces).len() == self.rows.len() {
            "`terraform.workspace`"
        } else {
            "a variable"
        };
        let recorded = self
            .rows
            .iter()
            .filter(|row| snapshot.stack(**row).record(row.row).is_some());
        let owners = Vec::from_iter(recorded.map(|row| row.stack));
        let remedy = if !names.is_empty() {
            let names = join_with("or", names.iter().map(|name| format!("`{name}`")));
            format!("Give {names} a value that differs between them, with {source}")
        } else if owners.is_empty() {
            format!("Move the {noun} into one stack, or turn it off in the others with {source}")
        } else {
            format!("Turn the {noun} off in the new stack, with {source}")
        };
        let keeper = if !self
            .rows
            .iter()
            .all(|row| snapshot.knows_all_rows(row.stack))
        {
            "a stack that has applied it".to_owned()
        } else if !owners.is_empty() {
            join_briefly(owners.len(), owners)
        } else {
            return format!("these stacks share one block. {remedy}");
        };
        format!(
            "these stacks share one block. {remedy}. Change nothing for {keeper}, because that can destroy the {noun}"
        )
    }

    /// The written arguments that the user can choose freely. A setting has none: its arguments only
    /// select its parent.
    fn select_names(
        &self,
        arguments: impl Iterator<Item = &'static str>,
    ) -> BTreeSet<&'static str> {
        let known = OverlapType::find(&self.snapshot.address(self.rows[0]).resource_type);
        let selects_parent = |name: &str| {
            let mut rules = known
                .iter()
                .flat_map(|known| &known.rules)
                .map(|id| id.rule());
            rules.any(|rule| rule.role == OverlapRole::Content && rule.is_named_by(name))
        };
        let mut names = BTreeSet::from_iter(arguments);
        names.retain(|name| self.block.locate_argument(name).is_some() && !selects_parent(name));
        // A name is easier to change than the path or the type beside it.
        if names.iter().any(|name| name.ends_with("name")) {
            names.retain(|name| name.ends_with("name"));
        }
        names
    }

    /// The help if the states have the object. A `removed` block would make all of them forget it.
    /// `None` if their addresses differ.
    pub(super) fn describe_ending(&self) -> Option<String> {
        let (snapshot, first) = (self.snapshot, self.rows[0]);
        let has_one_address = self
            .rows
            .iter()
            .all(|row| snapshot.address(*row) == snapshot.address(first));
        has_one_address.then(|| {
            format!(
                "these stacks share one block. Run `{}` in all but one of them, and give the resource \
                 another name or turn it off only there",
                forget_command(snapshot, first)
            )
        })
    }
}

/// The help that takes the recorded object of `row` out of one state. `all` are its managers.
pub(super) fn describe_ending(
    snapshot: &Snapshot,
    row: RowRef,
    all: impl Iterator<Item = RowRef>,
) -> String {
    if !takes_removed_block(snapshot, row) {
        if snapshot.stack(row).record(row.row).is_none() && snapshot.knows_all_rows(row.stack) {
            return format!(
                "turn off the new {} in {}",
                snapshot.address(row),
                row.stack
            );
        }
        // Terraform would replace each later instance with the object of its successor.
        let address = snapshot.address(row);
        let module_keys = address.module.steps().iter().map(|(_, key)| key);
        let mut keys = module_keys.chain([&address.key]).flatten();
        let is_counted = keys.any(|key| matches!(key, InstanceKey::Index(_)));
        let indexes = if is_counted {
            ", with `moved` blocks if indexes shift"
        } else {
            ""
        };
        return format!(
            "first run `{}` in {}, so that the object stays. Then remove only that instance from the code{indexes}",
            forget_command(snapshot, row),
            row.stack
        );
    }
    let fits_all = all.enumerate().all(|(position, other)| {
        position < MAX_OTHER_BLOCKS && takes_removed_block(snapshot, other)
    });
    let block = if fits_all {
        "one block".to_owned()
    } else {
        format!("the block in {}", row.stack)
    };
    format!("replace {block} by {FORGET}, because a plain deletion would destroy the object")
}

/// The help for the import of an object that another resource has.
pub(super) fn describe_move() -> String {
    format!("to move the object, replace its old block by {FORGET}")
}

/// Whether a `removed` block can replace the block of a row, and forgets no other object.
pub(super) fn takes_removed_block(snapshot: &Snapshot, row: RowRef) -> bool {
    find_block(snapshot, row).is_none_or(|block| {
        let file = &block.base().file;
        is_editable(&file.path)
            && snapshot.nodes_of_file(file).len() <= 1
            && !is_one_of_instances(snapshot, row)
    })
}

fn find_block(snapshot: &Snapshot, row: RowRef) -> Option<&MergedBlock> {
    let stack = snapshot.stacks.get(row.stack)?;
    Some(stack.resource(stack.rows[row.row].resource_id?))
}

fn forget_command(snapshot: &Snapshot, row: RowRef) -> String {
    state_rm_command(snapshot.stack(row), &snapshot.address(row).to_string())
}
