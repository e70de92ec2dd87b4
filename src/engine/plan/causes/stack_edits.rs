//! Lists the resources and outputs that a change edits: by a real plan, or else by an older revision.

use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_identity::replacement::Trait;
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, Mode};
use gantrycd_inputs::project::{ResourceId, RowId};
use gantrycd_inputs::state::saved_plan::{ResourceAction, SavedPlan};

use crate::evaluation::{BlockInstance, Evaluation, Instance, InstanceId, Repetition};
use crate::model::{Action, Stack};

use super::argument_digests::{ArgumentDigests, Digester};

#[derive(Default)]
pub struct StackEdits {
    pub resources: Vec<ResourceEdit>,
    /// The outputs that get another value, or that are removed.
    pub outputs: Vec<(ArcStr, Action)>,
}

pub struct ResourceEdit {
    pub address: Address,
    pub row: Option<RowId>,
    pub block: Option<ResourceId>,
    /// `Unknown` for an update that may be a replacement.
    pub action: Action,
    /// The arguments that get another value.
    pub arguments: Vec<Box<str>>,
}

/// The digests of one revision.
#[derive(Default)]
struct StackDigests {
    resources: BTreeMap<Address, (ResourceId, ArgumentDigests)>,
    outputs: BTreeMap<ArcStr, Option<u64>>,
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
        }
    }

    pub fn between(old: &Stack, new: &Stack) -> Self {
        let (mut before, after) = (StackDigests::new(old), StackDigests::new(new));
        let (old_rows, rows) = (index_rows(old), index_rows(new));
        // The older revision can have a pending removal too.
        let find_removal = |row: RowId| {
            let (action, address) = (new.rows.change(row).action, new.rows[row].planned_address());
            let is_older = old_rows
                .get(address)
                .is_some_and(|it| old.rows.change(*it).action == action);
            ((action.removes_object() || action == Action::Forget) && !is_older).then_some(action)
        };
        let mut resources = Vec::new();
        for (address, (block, digests)) in after.resources {
            let row = rows.get(&address).copied();
            let recorded_address = row.map_or(&address, |row| new.address(row));
            let older = before
                .resources
                .remove(&address)
                .or_else(|| before.resources.remove(recorded_address));
            let arguments = older
                .as_ref()
                .map_or_else(Vec::new, |(_, older)| list_differences(older, &digests));
            let action = match row.and_then(find_removal) {
                Some(action) => action,
                None if older.is_none() => Action::Create,
                None if arguments.is_empty() => continue,
                None if may_replace(new, &address, row, &arguments) => Action::Unknown,
                None => Action::Update,
            };
            resources.push(ResourceEdit {
                address,
                row,
                block: Some(block),
                action,
                arguments,
            });
        }
        for address in before.resources.into_keys() {
            let row = rows.get(&address).copied();
            let action = row.map_or(Action::Destroy, |row| new.rows.change(row).action);
            resources.push(ResourceEdit {
                address,
                row,
                block: None,
                action,
                arguments: Vec::new(),
            });
        }
        let outputs =
            before
                .outputs
                .into_iter()
                .filter_map(|(name, old)| match after.outputs.get(&name) {
                    Some(new) if *new == old => None,
                    Some(_) => Some((name, Action::Update)),
                    None => Some((name, Action::Destroy)),
                });
        Self {
            resources,
            outputs: outputs.collect(),
        }
    }
}

fn index_rows(stack: &Stack) -> BTreeMap<&Address, RowId> {
    let rows = stack.rows.unpack_all().iter_enumerated();
    // A current object comes before its deposed ones, and must win.
    rows.rev()
        .map(|(id, row)| (row.planned_address(), id))
        .collect()
}

fn list_differences(old: &ArgumentDigests, new: &ArgumentDigests) -> Vec<Box<str>> {
    let names = BTreeSet::from_iter(old.keys().chain(new.keys()));
    names
        .into_iter()
        .filter(|name| old.get(*name) != new.get(*name))
        .cloned()
        .collect()
}

/// Whether an edited argument can replace the object, and no state shows that it does not.
fn may_replace(stack: &Stack, address: &Address, row: Option<RowId>, edited: &[Box<str>]) -> bool {
    let recorded = row.filter(|row| stack.assumed.is_none() && stack.record(*row).is_some());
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

impl StackDigests {
    fn new(stack: &Stack) -> Self {
        let Some(tree) = &stack.tree else {
            return Self::default();
        };
        let evaluation = Evaluation::new(tree, &stack.input_variables, stack);
        let moved = stack
            .rows
            .unpack_all()
            .iter()
            .filter(|row| *row.planned_address() != row.address);
        let digester = Digester {
            evaluation: &evaluation,
            old_addresses: moved
                .map(|row| (row.planned_address(), &row.address))
                .collect(),
        };
        let mut digests = Self::default();
        for (node, called) in tree.nodes().iter_enumerated() {
            let modules = evaluation.module_instances(node);
            for (position, block) in called.module.resources().iter().enumerate() {
                if !matches!(block.base().resource(), Some((Mode::Managed, ..))) {
                    continue;
                }
                let id = ResourceId::new(node, position);
                for instance in evaluation.list_instances(node, &modules, block) {
                    let (Instance::Known(address) | Instance::Any(address, _)) = instance;
                    let resource = evaluation.instance_at(&address, block);
                    let resource = resource.unwrap_or_else(|| evaluation.any_resource_instance(id));
                    digests
                        .resources
                        .insert(address, (id, digester.digest_block(&resource, 0)));
                }
            }
        }
        for name in tree.root_module().outputs.names() {
            let digest =
                output_block(stack, name).and_then(|it| digester.digest_argument(&it, "value", 0));
            digests.outputs.insert(name.into(), digest);
        }
        digests
    }
}

fn output_block<'a>(stack: &'a Stack, name: &str) -> Option<BlockInstance<'a>> {
    Some(BlockInstance {
        block: stack.module()?.outputs.get(name)?,
        module_instance: InstanceId::ROOT,
        repetition: Repetition::Single,
    })
}

/// The resources whose attributes an output passes on.
pub fn find_output_resources(stack: &Stack, name: &str) -> Vec<Address> {
    let Some((tree, block)) = stack.tree.as_ref().zip(output_block(stack, name)) else {
        return Vec::new();
    };
    let sources =
        Evaluation::new(tree, &stack.input_variables, stack).find_sources(&block, "value");
    sources
        .attributes
        .into_iter()
        .map(|source| source.address)
        .collect()
}
