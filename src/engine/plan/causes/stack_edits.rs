//! Lists the resources and outputs that a change edits: by a real plan, or else by an older
//! revision.
//!
//! ```hcl
//! locals { timeout = 60 }  # It was 30.
//!
//! resource "aws_sqs_queue" "jobs" { visibility_timeout_seconds = local.timeout }
//! ```
//!
//! A diff of the text shows only the local. The values of both revisions show an update of
//! `visibility_timeout_seconds` in `aws_sqs_queue.jobs`.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_identity::replacement::Trait;
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, Mode};
use gantrycd_inputs::project::{InputVariables, NodeId, ResourceId, RowId};
use gantrycd_inputs::state::saved_plan::{ResourceAction, SavedPlan};
use gantrycd_language::eval::Value;

use super::argument_digests::{ArgumentDigests, Digester};
use super::edit_reach::find_reached_nodes;
use crate::evaluation::{BlockInstance, Evaluation, Instance, InstanceId, Repetition};
use crate::model::doubt::module_address;
use crate::model::{Action, Doubt, GapReason, Stack, StackContext};

#[derive(Default)]
pub struct StackEdits {
    pub resources: Vec<ResourceEdit>,
    /// The outputs that get another value, or that are removed.
    pub outputs: Vec<(ArcStr, Action)>,
    /// The added, edited and deleted calls whose module was not read, by their address.
    pub unread_calls: BTreeMap<String, GapReason>,
}

pub struct ResourceEdit {
    pub address: Address,
    pub row: Option<RowId>,
    pub block: Option<ResourceId>,
    /// `Unknown` for an update that may be a replacement, and for a deletion that may keep the object.
    pub action: Action,
    /// The arguments that get another value.
    pub arguments: Vec<Box<str>>,
}

/// The version of a stack in an older revision.
pub struct OlderStack<'a> {
    pub context: &'a StackContext,
    /// A plan with its removals and moves. That of the new version often has the same.
    pub plan: &'a Stack,
    /// Whether only the code of its modules differs.
    pub has_same_inputs: bool,
}

impl StackEdits {
    pub fn from_plan(stack: &Stack, plan: &SavedPlan) -> Self {
        let rows = index_rows(stack);
        let current = plan.changes.iter().filter(|entry| entry.deposed.is_none());
        let resources = current.filter_map(|entry| {
            let row = *rows.get(&entry.address)?;
            Some(ResourceEdit {
                address: entry.address.clone(),
                row: Some(row),
                block: stack.rows.resource_id(row),
                action: match entry.action {
                    ResourceAction::Update if stack.rows.change(row).action != Action::Rename => {
                        Action::Update
                    }
                    _ => stack.rows.change(row).action,
                },
                arguments: entry
                    .changed_arguments
                    .iter()
                    .map(|name| name.as_str().into())
                    .collect(),
            })
        });
        let outputs = plan
            .outputs
            .iter()
            .filter_map(|(name, action)| match action {
                ResourceAction::Update => Some((name.clone(), Action::Update)),
                ResourceAction::Delete => Some((name.clone(), Action::Destroy)),
                _ => None,
            });
        Self {
            resources: resources.collect(),
            outputs: outputs.collect(),
            unread_calls: BTreeMap::new(),
        }
    }

    /// Lists the edits between two versions of a stack. Comparing arguments is slow. So after the
    /// first edited resource, only the wanted ones follow.
    pub fn between(
        old: &OlderStack,
        new: &Stack,
        is_wanted: impl Fn(&ResourceEdit) -> bool,
    ) -> Self {
        let [old_inputs, new_inputs] = hide_lost_values(old.context, new);
        let before = Revision::new(old.context, &old_inputs, old.plan);
        let after = Revision::new(new, &new_inputs, new);
        let mut older_resources = before.list_resources();
        let mut edits = Self::default();
        let reached = match (&before.digester, &after.digester) {
            (Some(before), Some(after)) if old.has_same_inputs => find_reached_nodes(before, after),
            _ => None,
        };
        let is_reached = |node| reached.as_ref().is_none_or(|it| it.contains(&node));
        let mut has_edit = false;
        for (address, block) in after.list_resources() {
            let row = after.rows.get(&address).copied();
            let recorded = row.map_or(&address, |row| new.address(row));
            let older = older_resources
                .remove_entry(&address)
                .or_else(|| older_resources.remove_entry(recorded));

            // A provider block also reaches the modules that get no edited value.
            let is_displaced = after.is_displaced(&address) && !before.is_displaced(&address);
            if !is_reached(block.module_node)
                && older.is_some()
                && !is_displaced
                && after.find_removal(&address).is_none()
            {
                continue;
            }
            let mut edit = ResourceEdit {
                address,
                row,
                block: Some(block),
                action: Action::Update,
                arguments: Vec::new(),
            };
            if has_edit && !is_wanted(&edit) {
                continue;
            }
            if let Some((address, id)) = &older {
                edit.arguments = list_differences(
                    &before.digest_resource(address, *id),
                    &after.digest_resource(&edit.address, block),
                );
            }
            if is_displaced && edit.arguments.is_empty() {
                edit.arguments.push("provider".into());
            }
            // The older revision can have a pending removal too.
            edit.action = match after.find_removal(&edit.address) {
                Some(action) if before.find_removal(&edit.address) != Some(action) => action,
                _ if older.is_none() => Action::Create,
                _ if is_displaced => Action::Unknown,
                _ if edit.arguments.is_empty() => continue,
                _ if may_replace(new, &edit.address, row, &edit.arguments) => Action::Unknown,
                _ => Action::Update,
            };
            has_edit |= edit.action != Action::Create;
            edits.resources.push(edit);
        }

        for address in older_resources.into_keys() {
            let row = after.rows.get(&address).copied();
            let action = row.map_or(Action::Destroy, |row| new.rows.change(row).action);
            edits.resources.push(ResourceEdit {
                address,
                row,
                block: None,
                action,
                arguments: Vec::new(),
            });
        }
        edits.outputs = compare_outputs(&before, &after);
        let new_calls = after.list_unread_calls(|node, _| is_reached(node));
        // The older tree can number its nodes in another way.
        let old_calls = before.list_unread_calls(|_, address| {
            new_calls
                .get(address)
                .is_some_and(|(_, digests)| !digests.is_empty())
        });
        for (address, (gap, _)) in old_calls.iter().chain(&new_calls) {
            if old_calls.get(address) != new_calls.get(address) {
                edits.unread_calls.insert(address.clone(), *gap);
            }
        }
        edits
    }
}

/// The variables of both versions. One that only becomes unknown, as after a new workflow, is
/// unknown in both, because that is no edit. The coverage reports it.
fn hide_lost_values<'a>(
    old: &'a StackContext,
    new: &'a StackContext,
) -> [Cow<'a, InputVariables>; 2] {
    let mut both = [old, new].map(|stack| Cow::<InputVariables>::Borrowed(&stack.input_variables));
    if old.unit != new.unit {
        // An edit may have replaced a value by the output of a dependency.
        return both;
    }
    for name in new
        .module()
        .into_iter()
        .flat_map(|root| root.variables.names())
    {
        if has_known_value(old, name) && !has_known_value(new, name) {
            for inputs in &mut both {
                inputs.to_mut().values.insert(name.into(), Value::unknown());
            }
        }
    }
    both
}

fn has_known_value(stack: &StackContext, name: &str) -> bool {
    let inputs = &stack.input_variables;
    let block = stack.module().and_then(|root| root.variables.get(name));
    match inputs.values.get(name) {
        Some(value) => value.is_known(),
        None => {
            inputs.is_complete && block.is_some_and(|block| block.attribute("default").is_some())
        }
    }
}

fn compare_outputs(before: &Revision, after: &Revision) -> Vec<(ArcStr, Action)> {
    let outputs = after.digest_outputs();
    let edits = before
        .digest_outputs()
        .into_iter()
        .filter_map(|(name, old)| match outputs.get(&name) {
            Some(new) if *new == old => None,
            Some(_) => Some((name, Action::Update)),
            None => Some((name, Action::Destroy)),
        });
    edits.collect()
}

fn index_rows(stack: &Stack) -> BTreeMap<&Address, RowId> {
    let rows = stack.rows.unpack_all().iter_enumerated();
    // A current object comes before its deposed ones, and must win.
    rows.rev()
        .map(|(id, row)| (row.planned_address(), id))
        .collect()
}

fn list_differences(old: &ArgumentDigests, new: &ArgumentDigests) -> Vec<Box<str>> {
    let names: BTreeSet<_> = old.keys().chain(new.keys()).collect();
    names
        .into_iter()
        .filter(|name| old.get(*name) != new.get(*name))
        .cloned()
        .collect()
}

/// Whether an edited argument can replace the object, and no state shows that it does not.
fn may_replace(stack: &Stack, address: &Address, row: Option<RowId>, edited: &[Box<str>]) -> bool {
    let recorded = row.filter(|row| stack.record(*row).is_some());
    let has_no_doubt = |row: RowId| {
        let extras = &stack.rows[row].extras;
        extras.doubt.is_none() && extras.replacement_doubt.is_none()
    };
    if recorded.is_some_and(has_no_doubt) {
        return false;
    }
    stack.list_compared_arguments(address).any(|it| {
        let (name, nested) = split_path(it.path);
        !it.has(Trait::Updates)
            && (nested.is_empty() || recorded.is_some())
            && edited.iter().any(|it| **it == *name)
    })
}

/// One of the two versions of a stack.
struct Revision<'a> {
    plan: &'a Stack,
    rows: BTreeMap<&'a Address, RowId>,
    /// `None` without a configuration.
    digester: Option<Digester<'a>>,
}

impl<'a> Revision<'a> {
    fn new(stack: &'a StackContext, inputs: &'a InputVariables, plan: &'a Stack) -> Self {
        let addresses = plan
            .rows
            .unpack_all()
            .iter()
            .map(|row| (row.planned_address(), &row.address));
        Self {
            plan,
            rows: index_rows(plan),
            digester: stack.tree.as_ref().map(|tree| Digester {
                evaluation: Evaluation::new(tree, inputs, stack),
                old_addresses: addresses.filter(|(new, old)| new != old).collect(),
            }),
        }
    }

    fn find_removal(&self, address: &Address) -> Option<Action> {
        let action = self.plan.rows.change(*self.rows.get(address)?).action;
        (action.removes_object() || action == Action::Forget).then_some(action)
    }

    /// Whether the provider of a resource has another region or account than its object.
    fn is_displaced(&self, address: &Address) -> bool {
        let row = self.rows.get(address);
        row.is_some_and(|row| self.plan.rows[*row].extras.doubt == Some(Doubt::OtherPlacement))
    }

    fn list_resources(&self) -> BTreeMap<Address, ResourceId> {
        let mut resources = BTreeMap::new();
        let Some(Digester { evaluation, .. }) = &self.digester else {
            return resources;
        };
        for (node, called) in evaluation.tree.nodes().iter_enumerated() {
            let modules = evaluation.module_instances(node);
            for (position, block) in called.module.resources().iter().enumerate() {
                if !matches!(block.base().resource(), Some((Mode::Managed, ..))) {
                    continue;
                }
                for Instance::Known(address) | Instance::Any(address, _) in
                    evaluation.list_instances(node, &modules, block)
                {
                    resources.insert(address, ResourceId::new(node, position));
                }
            }
        }
        resources
    }

    fn digest_resource(&self, address: &Address, id: ResourceId) -> ArgumentDigests {
        let Some(digester @ Digester { evaluation, .. }) = &self.digester else {
            return ArgumentDigests::new();
        };
        let resource = evaluation.instance_at(address, evaluation.stack.resource(id));
        let resource = resource.unwrap_or_else(|| evaluation.any_resource_instance(id));
        let mut digests = digester.digest_block(&resource, 0);
        if address.key.is_none() {
            // Its instances are unknown, so no address shows an edit of them.
            digests.extend(digest_arguments(
                digester,
                &resource,
                &["count", "for_each"],
            ));
        }
        digests
    }

    /// Lists the calls whose module was not read. Only those that the edit reaches get digests.
    fn list_unread_calls(
        &self,
        is_reached: impl Fn(NodeId, &str) -> bool,
    ) -> BTreeMap<String, (GapReason, ArgumentDigests)> {
        let mut calls = BTreeMap::new();
        let Some(digester @ Digester { evaluation, .. }) = &self.digester else {
            return calls;
        };
        for (id, node) in evaluation.tree.current_nodes() {
            for (name, block) in node.module.calls.iter() {
                if let Some(doubt) = Doubt::for_call(evaluation.stack, id, name) {
                    let call = BlockInstance {
                        block,
                        module_instance: evaluation.any_instance(id),
                        repetition: Repetition::Unknown,
                    };
                    let address = module_address(evaluation.stack, id, Some(name)).to_string();
                    let mut digests = ArgumentDigests::new();
                    if is_reached(id, &address) {
                        digests = digester.digest_block(&call, 0);
                        digests.extend(digest_arguments(
                            digester,
                            &call,
                            &["count", "for_each", "source", "version"],
                        ));
                    }
                    calls.insert(address, (doubt.gap(), digests));
                }
            }
        }
        calls
    }

    fn digest_outputs(&self) -> BTreeMap<ArcStr, Option<u64>> {
        let Some(digester @ Digester { evaluation, .. }) = &self.digester else {
            return BTreeMap::new();
        };
        let digests = evaluation.tree.root_module().outputs.names().map(|name| {
            let block = output_block(evaluation.stack, name);
            (
                name.into(),
                block.and_then(|it| digester.digest_argument(&it, "value", 0)),
            )
        });
        digests.collect()
    }
}

fn output_block<'a>(stack: &'a StackContext, name: &str) -> Option<BlockInstance<'a>> {
    Some(BlockInstance {
        block: stack.module()?.outputs.get(name)?,
        module_instance: InstanceId::ROOT,
        repetition: Repetition::Single,
    })
}

fn digest_arguments<'a>(
    digester: &Digester<'a>,
    block: &BlockInstance<'a>,
    names: &[&str],
) -> ArgumentDigests {
    names
        .iter()
        .filter(|name| block.block.attribute(name).is_some())
        .filter_map(|name| Some(((*name).into(), digester.digest_argument(block, name, 0)?)))
        .collect()
}
