//! The help for resources that manage one object, or fill one slot: a name or a setting that can
//! exist only once.
//!
//! ```hcl
//! # A module that the stacks dev and prod call, in one account
//! resource "aws_iam_role" "deploy" {
//!   name = "deploy"
//! }
//! ```
//!
//! An edit of a block reaches all its instances in all its stacks, so "rename one of them" would
//! not work here. The help advises a `name` from a variable or from `terraform.workspace`.

use crate::remedies::shared_object::find_block;
use std::collections::BTreeSet;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{join_briefly, join_with};
use gantrycd_claims::RowRef;
use gantrycd_identity::overlap::{OverlapRole, OverlapType};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::is_editable;

/// One block that gives several stacks the same object.
pub(super) struct SharedBlock<'a> {
    snapshot: &'a Snapshot,
    block: &'a MergedBlock,
    /// One for each stack.
    rows: Vec<RowRef>,
}

impl<'a> SharedBlock<'a> {
    /// Finds the block that declares all the rows, each in another stack. Returns `None` if the
    /// rows have different blocks.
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
        let mut rows = vec![first];
        let mut stacks = BTreeSet::from([first.stack]);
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
        let snapshot = self.snapshot;
        let names = self.select_names(arguments);
        let workspaces = self.rows.iter().map(|row| &snapshot.stack(*row).workspace);
        let is_in_module = |row: &RowRef| !snapshot.address(*row).module.steps().is_empty();
        let directories: BTreeSet<_> = self
            .rows
            .iter()
            .map(|row| &snapshot.stack(*row).directory)
            .collect();
        let has_own_calls =
            directories.len() == self.rows.len() && self.rows.iter().all(is_in_module);
        let source = if workspaces.into_iter().collect::<BTreeSet<_>>().len() == self.rows.len() {
            "`terraform.workspace`"
        } else if has_own_calls {
            "an argument of the module call"
        } else {
            "a variable"
        };
        let recorded = self
            .rows
            .iter()
            .filter(|row| snapshot.stack(**row).record(row.row).is_some());
        let owners: Vec<_> = recorded.map(|row| row.stack).collect();
        if has_own_calls
            && !names.is_empty()
            && !owners.is_empty()
            && let [new] = self
                .rows
                .iter()
                .filter(|row| !owners.contains(&row.stack))
                .collect::<Vec<_>>()[..]
            && snapshot.knows_all_rows(new.stack)
        {
            return format!(
                "change the module call in {}, so that the new {noun} gets another name",
                new.stack
            );
        }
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

    /// The written arguments that the user can choose freely. A setting has none: its arguments
    /// only select its parent.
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
        let mut names: BTreeSet<_> = arguments.into_iter().collect();
        names.retain(|name| self.block.locate_argument(name).is_some() && !selects_parent(name));
        // A name is easier to change than the path or the type beside it.
        if names.iter().any(|name| name.ends_with("name")) {
            names.retain(|name| name.ends_with("name"));
        }
        names
    }
}
