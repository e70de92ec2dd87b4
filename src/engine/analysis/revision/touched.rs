//! Finds the objects and outputs that a change edits and that other stacks use, so that a report
//! can show how far the change reaches.
//!
//! ```hcl
//! # network: other stacks use this rule's security group, according to their state.
//! resource "aws_vpc_security_group_ingress_rule" "postgres" {
//!   security_group_id = aws_security_group.db.id
//!   cidr_ipv4         = "10.0.1.0/24"  # It was "10.0.0.0/16".
//! }
//! ```
//!
//! No rule can tell whether changing a firewall rule breaks anything. A reviewer can, but needs to
//! know which stacks use the security group. The edits come from a stack's saved plan if there is
//! one, and otherwise from comparing it with the base revision.
//!
//! Edits to a part of an object, such as this rule, are attributed to the object itself. We find
//! those parts through the stack's *overlap uses*, which record that a
//! [row](gantrycd_identity::StateRow) contains others (`Parent`), is inside another (`Content`), is
//! an object's only setting of some kind (`Slot`), or is one entry in a list (`Child`). Consumers,
//! called *users* here, come from `claims`, the index of what every stack manages and refers to.
//!
//! This module also decides which [gaps](crate::Gap) are relevant to the change.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_claims::{RowRef, User, links_to_blocks, output_readers};
use gantrycd_identity::overlap::{
    OverlapEffect, OverlapKey, OverlapRole, OverlapRule, OverlapType,
};
use gantrycd_identity::{Address, ResourceType, TagScheme, output_address};
use gantrycd_inputs::project::{RowId, StackId};
use gantrycd_language::eval::Location;
use gantrycd_plan::causes::{InputEdits, Loss, OlderStack, OutputEdit, ResourceEdit, StackEdits};
use gantrycd_plan::uses::{find_search, searchable_objects};
use gantrycd_plan::{Action, GapReason, LazyStack, Stack, overlap_uses_of_row};
use rayon::prelude::*;

use super::changed_files::ChangedFiles;
use super::code_losses::{code_losses, environment_outcomes};
use super::environments::EnvironmentOutcomes;
use super::has_other_inputs;
use super::unchecked_edits::{EditAudit, UncheckedEdit, list_outside_blocks};
use crate::harm::origins::has_newly_unread_code;
use crate::harm::uses::{configured_uses, users_of};
use crate::revision::unchecked_edits::{OtherStacks, find_gap};
use crate::snapshot::Snapshot;

/// Everything that a change may affect, including the edits that couldn't be checked.
#[derive(Default)]
pub struct ChangeReach {
    /// The edited objects and outputs that other stacks use, those with the most consumers first.
    pub touched: Vec<TouchedObject>,
    pub unchecked: Vec<UncheckedEdit>,
    /// The changed files of any kind that are outside of modules and that no stack is known to
    /// read.
    pub unassigned_files: Vec<PathBuf>,
    /// Those of the `unassigned_files` that may change a value on which a store depends.
    pub files_reaching_data: BTreeSet<PathBuf>,
    /// The variable files that were compared as environments, which only checks them for data loss.
    pub compared_files: BTreeSet<Arc<Path>>,
    /// Whether the change may edit or remove an object or output. If not, it can't take anything
    /// away from another stack.
    changes_objects: bool,
    /// Whether an edit that could matter to another stack was checked. The result may then be
    /// wrong if some code couldn't be read.
    has_checked_edit: bool,
    /// Whether the change includes a file that couldn't be read.
    edits_unread_file: bool,
    /// The stacks that the change edits or that have a saved plan.
    stacks: BTreeSet<StackId>,
    /// The gaps (reasons for not checking a resource) that are new with this change, or that apply
    /// to a resource it edits.
    own_gaps: BTreeSet<(StackId, GapReason)>,
}

/// An edited object or output that other stacks use.
pub struct TouchedObject {
    pub stack: StackId,
    /// The resource's address, or `output.NAME` for an output.
    pub address: String,
    /// See [`ResourceEdit::action`].
    pub action: Action,
    /// The edited arguments, and the addresses of edited resources that are part of the object,
    /// such as a security group's rules.
    pub edits: Vec<String>,
    /// The stacks that use the object or output. Sorted, and never empty.
    pub users: Vec<StackId>,
    pub location: Option<Location>,
}

impl ChangeReach {
    /// Collects the touched objects and unchecked edits in all changed stacks. Returns `None` if
    /// there is neither a base revision nor a saved plan.
    pub fn find(snapshot: &Snapshot) -> Option<Self> {
        let revision = snapshot.revision.as_deref();
        let files = ChangedFiles::new(snapshot);
        let changed = snapshot.stacks.iter_lazy().filter(|it| {
            it.plan.is_some()
                || revision.is_some_and(|all| all.edits(it.id))
                || files.has_values_of(it)
                || (environment_outcomes(snapshot).get(&it.id))
                    .is_some_and(|it| it.has_risky_edits())
        });
        let changed: Vec<_> = changed.collect();
        if changed.is_empty() && revision.is_none() {
            return None;
        }
        let others = OtherStacks::new(snapshot);
        let parts: Vec<_> = changed
            .par_iter()
            .map(|it| Self::for_stack(snapshot, it, &files, &others))
            .collect();
        let deletes_stacks = revision.is_some_and(|it| it.deleted_stacks().next().is_some());
        let mut reach = Self {
            edits_unread_file: files.paths.iter().any(|path| is_unread(snapshot, path)),
            has_checked_edit: deletes_stacks,
            unchecked: list_outside_blocks(snapshot, &files),
            unassigned_files: files.list_unassigned(snapshot),
            changes_objects: deletes_stacks,
            compared_files: (environment_outcomes(snapshot).values())
                .flat_map(|it| it.files.compared.clone())
                .collect(),
            ..Self::default()
        };
        let unassigned = reach.unassigned_files.iter();
        let reaching = unassigned.filter(|path| files.may_reach_store(snapshot, path));
        reach.files_reaching_data = reaching.cloned().collect();
        for part in parts {
            reach.touched.extend(part.touched);
            reach.unchecked.extend(part.unchecked);
            reach.changes_objects |= part.changes_objects;
            reach.has_checked_edit |= part.has_checked_edit;
            reach.stacks.extend(part.stacks);
            reach.own_gaps.extend(part.own_gaps);
        }
        reach
            .touched
            .sort_by_key(|object| Reverse(object.users.len()));
        Some(reach)
    }

    fn for_stack(
        snapshot: &Snapshot,
        lazy: &LazyStack,
        files: &ChangedFiles,
        others: &OtherStacks,
    ) -> Self {
        // If the change only edits values that remain unknown, the stack isn't listed as edited,
        // and serves as its own base version.
        let old = snapshot
            .revision
            .as_ref()
            .and_then(|it| match it.edited.get(&lazy.id) {
                Some(old) => Some(&**old),
                None => (!it.is_new_stack(lazy.id) && lazy.plan.is_none()).then_some(lazy),
            });
        let environments =
            (environment_outcomes(snapshot).get(&lazy.id)).zip(code_losses(snapshot).get(&lazy.id));
        // Work on a temporary copy, so that the rows we unpack from their compact form are freed
        // afterwards.
        let snapshot = &snapshot.with_temporary(lazy.id);
        let stack = snapshot.stacks.plan(lazy.id);
        let search = UserSearch::new(snapshot, stack);
        let edits = match (stack.saved_plan(), old) {
            (Some(plan), _) => StackEdits::from_plan(stack, plan),
            (None, Some(old)) => {
                let input_edits = files.find_input_edits(snapshot, old, lazy);
                search.find_edits_since(old, &input_edits, environments)
            }
            (None, None) => StackEdits::for_new_stack(stack),
        };
        // The outline is a stack's cached summary, which is available without planning it.
        let gaps = &lazy.outline.coverage.gaps;
        let is_new_gap = |reason: &&GapReason| {
            old.is_none_or(|old| old.outline.coverage.gaps.get(reason) != gaps.get(reason))
        };
        let mut reasons: Vec<_> = gaps.keys().filter(is_new_gap).copied().collect();
        reasons.extend(
            edits
                .resources
                .iter()
                .filter_map(|edit| find_gap(snapshot, stack, edit)),
        );
        let touched = search.find_touched(&edits);
        let audit = EditAudit {
            snapshot,
            stack,
            old,
            files,
            others,
            touched: &touched,
        };
        let unchecked = audit.list_unchecked(&edits);
        let has_unread_code = old.is_some() && gaps.keys().any(|reason| reason.hides_code());
        Self {
            has_checked_edit: audit.has_checked_edit(&edits, &unchecked),
            edits_unread_file: false,
            changes_objects: has_unread_code
                || !edits.outputs.is_empty()
                || edits
                    .resources
                    .iter()
                    .any(|edit| edit.action != Action::Create),
            touched,
            unchecked,
            unassigned_files: Vec::new(),
            files_reaching_data: BTreeSet::new(),
            compared_files: BTreeSet::new(),
            stacks: BTreeSet::from([stack.id]),
            own_gaps: reasons
                .into_iter()
                .map(|reason| (stack.id, reason))
                .collect(),
        }
    }

    /// Whether code that wasn't read, in `stacks` or outside any stack, could hide more than the
    /// list of unchecked edits already admits.
    pub fn is_obscured_by(&self, stacks: &[StackId]) -> bool {
        self.edits_unread_file
            || self.has_checked_edit
            || stacks.iter().any(|it| self.stacks.contains(it))
    }

    /// Whether something that wasn't checked for the given reason could hide an effect of the
    /// change. `stack` is `None` if the reason applies to the whole workspace, in which case even
    /// the edit itself may be hidden.
    pub(crate) fn is_hidden_by(&self, reason: GapReason, stack: Option<StackId>) -> bool {
        let Some(stack) = stack else {
            return true;
        };
        match reason {
            // We can't tell whether an edit forces replacement, which only matters in a changed
            // stack.
            GapReason::UnknownReplacements => self.changes_objects && self.stacks.contains(&stack),
            // These may hide a consumer in any stack, which matters if the change edits or removes
            // something that could be in use.
            GapReason::UnknownUses
            | GapReason::UnknownRead
            | GapReason::UnknownId
            | GapReason::HiddenParent => self.changes_objects,
            // Whole blocks or resource instances are unknown. They could be consumers or, in a
            // changed stack, part of the edit.
            _ if reason.hides_code()
                || matches!(
                    reason,
                    GapReason::NoState | GapReason::OldState | GapReason::Limit
                ) =>
            {
                self.changes_objects || self.stacks.contains(&stack)
            }
            // Any other gap only matters if the change introduces it or edits a resource that has
            // it.
            _ => self.own_gaps.contains(&(stack, reason)),
        }
    }
}

fn is_unread(snapshot: &Snapshot, path: &Path) -> bool {
    let missing = &snapshot.missing_content;
    let unread = snapshot.unread_paths.keys().chain(&missing.encrypted_files);
    let submodules = missing.empty_submodules.iter().map(PathBuf::as_path);
    (unread.map(|it| &**it).chain(submodules)).any(|it| path.starts_with(it))
}

/// Finds the other stacks that use one stack's objects and outputs.
struct UserSearch<'a> {
    snapshot: &'a Snapshot,
    stack: &'a Stack,
    /// The stacks that read each output.
    readers: BTreeMap<&'a str, BTreeSet<StackId>>,
    /// The consumers of objects that have no row to look them up by, keyed by the object's address.
    without_row: BTreeMap<String, BTreeSet<StackId>>,
    /// The stack's objects that can contain others, by the key (a hash of identifying values) that
    /// they share with their contents.
    parents: BTreeMap<OverlapKey, RowId>,
}

impl<'a> UserSearch<'a> {
    fn new(snapshot: &'a Snapshot, stack: &'a Stack) -> Self {
        let claims = &snapshot.claims;
        let parents = stack
            .overlap_uses
            .iter()
            .filter(|used| used.role() == OverlapRole::Parent);
        let mut search = Self {
            parents: parents.map(|used| (used.key, used.row)).collect(),
            snapshot,
            stack,
            readers: BTreeMap::new(),
            without_row: BTreeMap::new(),
        };
        for state in claims.facts(stack.id).state.addresses() {
            for (name, stacks) in snapshot
                .claim_indexes()
                .flat_map(|it| output_readers(it, state))
            {
                search.readers.entry(name).or_default().extend(stacks);
            }
        }
        for link in links_to_blocks(claims, stack.id, configured_uses(snapshot), |_| true) {
            if let Some(block) = link.owner.block.as_ref()
                && !link.confidence.is_possible()
            {
                let users = search
                    .without_row
                    .entry(block.address.to_string())
                    .or_default();
                users.insert(link.user.stack());
            }
        }
        search
    }

    fn find_edits_since(
        &self,
        old: &LazyStack,
        input_edits: &InputEdits,
        environments: Option<(&EnvironmentOutcomes, &Vec<Loss>)>,
    ) -> StackEdits {
        let new = self.snapshot.stacks.lazy(self.stack.id);
        let older = OlderStack {
            context: &old.evaluation_context(),
            // Reuse the current plan if possible. Otherwise, `force` plans the base version.
            plan: if old.has_same_changes(new) {
                self.stack
            } else {
                &old.force().temporary()
            },
            has_same_inputs: old.has_same_state(new)
                && old.scopes == new.scopes
                && !has_other_inputs(old, new, &old.overlay)
                && input_edits.variables.is_empty(),
            input_edits,
        };
        let mut edits = StackEdits::between(&older, self.stack);
        if let Some((environments, losses)) = environments {
            environments.refine_edits(&mut edits, old, losses);
        }
        if has_newly_unread_code(self.snapshot, new.id) {
            // Part of the code has become unreadable, so values and blocks may only appear to have
            // changed or vanished. Keep just the removals that are certain.
            edits
                .resources
                .retain(|edit| edit.row.is_some() && edit.action.removes_object());
            edits
                .outputs
                .retain(|it| it.action == Action::Destroy && new.has_all_files());
        }
        // Free the block bodies that the comparison parsed, to save memory.
        new.drop_inactive_bodies();
        edits
    }

    /// Lists the edited objects and outputs that have a consumer in another stack. An edit to a
    /// part of an existing object, such as a security group's rule, is also recorded as an edit to
    /// that object.
    fn find_touched(&self, edits: &StackEdits) -> Vec<TouchedObject> {
        let mut objects = BTreeMap::new();
        for edit in edits
            .resources
            .iter()
            .filter(|it| !matches!(it.action, Action::Create | Action::Import | Action::Keep))
            .filter(|it| !self.moves_out_of_sight(it))
        {
            let mut object = self.new_object(&edit.address, edit.row, is_only_tagged(edit));
            object.action = edit.action;
            object.edits = edit.arguments.iter().map(|name| name.to_string()).collect();
            if object.location.is_none()
                && let Some(block) = edit.block
            {
                object.location = self.snapshot.resource_location(self.stack, block);
            }
            objects.insert(&edit.address, object);
        }

        let created = edits
            .resources
            .iter()
            .filter(|edit| edit.action == Action::Create);
        let created: BTreeSet<_> = created.filter_map(|edit| edit.row).collect();
        for edit in edits.resources.iter().filter(|edit| !is_only_tagged(edit)) {
            for parent in self
                .list_parents(edit)
                .filter(|row| !created.contains(row))
                .collect::<BTreeSet<_>>()
            {
                let address = self.stack.rows[*parent].planned_address();
                let object = objects
                    .entry(address)
                    .or_insert_with(|| self.new_object(address, Some(*parent), false));
                if object.action == Action::Update {
                    object.users = self.find_users(address, Some(*parent), false);
                    object.edits.push(edit.address.to_string());
                }
            }
        }
        let outputs = edits.outputs.iter().map(|OutputEdit { name, action, .. }| {
            let block = self.stack.module().and_then(|root| root.outputs.get(name));
            TouchedObject {
                stack: self.stack.id,
                address: output_address(name),
                action: *action,
                edits: Vec::new(),
                users: self.find_readers(name),
                location: block
                    .map(|it| self.snapshot.written_location(it.base().header_location())),
            }
        });
        objects
            .into_values()
            .chain(outputs)
            .filter(|it| !it.users.is_empty())
            .collect()
    }

    /// Lists the other stacks that read the output `name`, including those that pass all of the
    /// outputs on as a single value.
    fn find_readers(&self, name: &str) -> Vec<StackId> {
        let claims = &self.snapshot.claims;
        let mut stacks = self.readers.get(name).cloned().unwrap_or_default();
        for state in claims.facts(self.stack.id).state.addresses() {
            let readers = claims.states.readers(state).iter();
            stacks.extend(readers.filter(|it| claims.facts(**it).may_use_output(state, name)));
        }
        self.others(stacks)
    }

    /// Lists the objects that the edited resource is part of, such as the security group that
    /// contains a rule.
    fn list_parents(&self, edit: &ResourceEdit) -> impl Iterator<Item = &RowId> {
        let uses = edit
            .row
            .map_or_default(|row| overlap_uses_of_row(&self.stack.overlap_uses, row));
        // Require that the cloud deletes the resource along with its parent. A subnet is inside a
        // VPC too, but it is a separate object.
        let parts = uses
            .iter()
            .filter(|it| it.role() == OverlapRole::Content && it.effect == OverlapEffect::Deletes);
        parts.filter_map(|used| {
            let parent = self.parents.get(&used.key)?;
            let own_type = &self.stack.address(used.row).resource_type;
            let parent_type = &self.stack.address(*parent).resource_type;
            is_part(used.rule(), own_type, parent_type).then_some(parent)
        })
    }

    /// Whether a resource moves into code that wasn't read, where it may well be unchanged.
    fn moves_out_of_sight(&self, edit: &ResourceEdit) -> bool {
        let is_moved = |row: RowId| self.stack.rows[row].extras.moved_to.is_some();
        edit.action == Action::Unknown
            && edit.row.is_some_and(is_moved)
            && find_gap(self.snapshot, self.stack, edit).is_some_and(GapReason::hides_code)
    }

    fn new_object(
        &self,
        address: &Address,
        row: Option<RowId>,
        is_only_tagged: bool,
    ) -> TouchedObject {
        let stack = self.stack.id;
        TouchedObject {
            stack,
            address: address.to_string(),
            action: Action::Update,
            edits: Vec::new(),
            users: self.find_users(address, row, is_only_tagged),
            location: row.and_then(|row| self.snapshot.location(RowRef { stack, row })),
        }
    }

    /// Lists the other stacks that use an object. If only its tags changed (`is_only_tagged`),
    /// lists just the stacks whose data source lookup may stop finding it.
    #[deny(clippy::wildcard_enum_match_arm)]
    fn find_users(
        &self,
        address: &Address,
        row: Option<RowId>,
        is_only_tagged: bool,
    ) -> Vec<StackId> {
        let mut stacks = BTreeSet::new();
        let owner = row.map(|row| RowRef {
            stack: self.stack.id,
            row,
        });
        for user in owner
            .into_iter()
            .flat_map(|owner| users_of(self.snapshot, owner))
        {
            stacks.extend(match user {
                User::Search(reader) if is_only_tagged && self.is_still_found(row, reader) => None,
                User::Search(row) => Some(row.stack),
                User::IgnoredManager(_) => None,
                _ if is_only_tagged || user.is_only_possible() => None,
                User::Manager(row) | User::Mention(row, ..) | User::Content(row, _) => {
                    Some(row.stack)
                }
                User::Reader(reader) => Some(reader.party.stack),
                User::Argument(party, ..) => Some(party.stack),
            });
        }
        if !is_only_tagged {
            stacks.extend(
                self.without_row
                    .get(&address.to_string())
                    .into_iter()
                    .flatten(),
            );
        }
        self.others(stacks)
    }

    /// Whether the object managed by `row` will certainly still match the data source lookup
    /// `reader` after the next apply.
    fn is_still_found(&self, row: Option<RowId>, reader: RowRef) -> bool {
        let object = searchable_objects(self.stack)
            .all
            .iter()
            .find(|object| object.row == row);
        let record = row.and_then(|row| self.stack.record(row));
        let (Some(object), Some(record), Some(stack)) =
            (object, record, self.snapshot.stacks.try_plan(reader.stack))
        else {
            return false;
        };
        let mut criteria = find_search(stack, reader.row)
            .into_iter()
            .flat_map(|search| search.criteria);
        criteria.all(|criterion| criterion.survives_new_tags(record, &object.properties))
    }

    fn others(&self, mut stacks: BTreeSet<StackId>) -> Vec<StackId> {
        stacks.remove(&self.stack.id);
        stacks.into_iter().collect()
    }
}

/// Whether a contained resource is part of its parent, either as a setting (a bucket's policy) or
/// as an entry in one of its lists (a security group's rule). In contrast, a DNS zone in a resource
/// group is a separate object.
///
/// `content` is the rule that places resources of `own_type` inside `parent_type`. The answer is
/// inferred from the other overlap rules of the two types.
fn is_part(content: &OverlapRule, own_type: &str, parent_type: &str) -> bool {
    // This type's data source is treated as reading the parent, as with a secret's version.
    if ResourceType::find(own_type)
        .reads
        .is_some_and(|(read, _)| read == parent_type)
    {
        return true;
    }
    let rules = |name| {
        let ids = OverlapType::find(name)
            .into_iter()
            .flat_map(|known| &known.rules);
        ids.map(|id| id.rule())
    };
    if rules(own_type).any(|rule| rule.role == OverlapRole::Parent) {
        // A resource that can contain others, such as a subnet, is a separate object.
        return false;
    }
    let key: BTreeSet<_> = content.naming_attributes().collect();
    rules(own_type).any(|rule| match rule.role {
        // If the attributes that name the parent also name a slot, each parent can only have one
        // such resource, which makes it a setting.
        OverlapRole::Slot => {
            !key.is_empty() && rule.naming_attributes().collect::<BTreeSet<_>>() == key
        }
        // The resource is a list entry. The list belongs to the parent if one of the parent's rules
        // could produce the same key (`may_meet`), or if the parent's type is a prefix of this one.
        // The prefix covers cases like `google_storage_bucket_iam_member`, whose list is managed by
        // a separate resource type rather than by the bucket.
        OverlapRole::Child => {
            own_type.starts_with(parent_type) || rules(parent_type).any(|list| list.may_meet(rule))
        }
        _ => false,
    })
}

fn is_only_tagged(edit: &ResourceEdit) -> bool {
    let scheme = TagScheme::for_type(&edit.address.resource_type);
    let is_tag = |name: &str| name == scheme.own || scheme.all == Some(name);
    edit.action == Action::Update
        && !edit.arguments.is_empty()
        && edit.arguments.iter().all(|name| is_tag(name))
}
