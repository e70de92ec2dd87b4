//! Lists the resources and outputs of a stack that a change edits, even indirectly. The list comes
//! from a saved Terraform or OpenTofu plan, or otherwise from comparing the stack with its base
//! revision.
//!
//! ```hcl
//! locals { timeout = 60 }  # It was 30.
//!
//! resource "aws_sqs_queue" "jobs" { visibility_timeout_seconds = local.timeout }
//! ```
//!
//! A text diff only shows the local. Comparing the values in both revisions shows that
//! `visibility_timeout_seconds` in `aws_sqs_queue.jobs` is updated.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use arcstr::ArcStr;
use gantrycd_base::versions::Versions;
use gantrycd_identity::Address;
use gantrycd_inputs::project::{InputVariables, NodeId, ResourceId, RowId};
use gantrycd_inputs::state::saved_plan::{ResourceAction, SavedPlan};
use gantrycd_language::eval::Value;

use super::argument_digests::{ArgumentDigests, InputEdits, has_same_value, list_differences};
use super::deferred_reads::{DEPENDS_ON, list_deferred_stores};
use super::edit_effects::{CollisionRisk, list_replacing_arguments};
use super::edit_reach::find_reached_nodes;
use super::losses::may_have_content;
use super::stack_version::{Declared, StackVersion, index_rows, list_resources};
use super::store_reach::list_store_calls;
use crate::evaluation::{Evaluation, Moves};
use crate::model::uncertainty::module_address;
use crate::model::{Action, GapReason, ScopeKey, Stack, StackContext};
use crate::predict::{find_removed_block, removed_block_destroys};

/// Everything that a change edits in one stack.
#[derive(Default)]
pub struct StackEdits {
    pub resources: Vec<ResourceEdit>,
    /// The outputs that change or are removed.
    pub outputs: Vec<OutputEdit>,
    /// The added, edited and deleted module calls whose module wasn't read, keyed by address.
    pub unread_calls: BTreeMap<String, CallEdit>,
    /// The provider configurations that may deploy to a different account, region or server after
    /// the edit.
    pub providers: BTreeSet<ScopeKey>,
    /// The targets of added and edited `import` blocks, as written in the source.
    pub imports: Vec<String>,
}

#[derive(Clone)]
pub struct ResourceEdit {
    pub address: Address,
    pub row: Option<RowId>,
    pub block: Option<ResourceId>,
    /// The resource's block in the base revision.
    pub old_block: Option<ResourceId>,
    /// What the edit does to the resource. It's `Unknown` for an update that may be a replacement,
    /// and for a deletion that may keep the object.
    pub action: Action,
    /// The arguments whose value changes.
    pub arguments: Vec<Box<str>>,
    /// The edited arguments whose new value is at least partly unknown.
    pub unknown_arguments: Vec<Box<str>>,
    /// The edited arguments that may force replacement.
    pub replacing_arguments: Vec<Box<str>>,
    /// How a new resource could collide with another stack's object. It's `None` for other edits.
    pub collision_risk: CollisionRisk,
}

#[derive(Clone)]
pub struct CallEdit {
    /// What the edit does to the call. It's `Unknown` if the call may lose instances.
    pub action: Action,
    /// Why the module wasn't read.
    pub gap: GapReason,
    /// The inputs whose value changes.
    pub arguments: Vec<Box<str>>,
    /// Whether the call's `count` or `for_each` is unknown in either revision.
    pub has_unknown_instances: bool,
}

pub struct OutputEdit {
    pub name: ArcStr,
    pub action: Action,
    /// Whether the output still exists and its new value is at least partly unknown.
    pub is_unknown: bool,
}

impl ResourceEdit {
    fn new(
        address: Address,
        row: Option<RowId>,
        block: Option<ResourceId>,
        action: Action,
    ) -> Self {
        Self {
            address,
            row,
            block,
            old_block: None,
            action,
            arguments: Vec::new(),
            unknown_arguments: Vec::new(),
            replacing_arguments: Vec::new(),
            collision_risk: CollisionRisk::None,
        }
    }
}

/// A stack as it was in the base revision.
pub struct OlderStack<'a> {
    pub context: &'a StackContext,
    /// A plan that contains the old version's pending removals and moves. The new version's plan
    /// often has the same ones, and can then be used here.
    pub plan: &'a Stack,
    /// Whether the two versions differ only in the code of their modules.
    pub has_same_inputs: bool,
    pub input_edits: &'a InputEdits,
}

impl StackEdits {
    /// Lists the edits in a saved Terraform or OpenTofu plan.
    pub fn from_plan(stack: &Stack, plan: &SavedPlan) -> Self {
        let rows = index_rows(stack);
        let current = plan.changes.iter().filter(|entry| entry.deposed.is_none());
        let resources = current.filter_map(|entry| {
            let row = *rows.get(&entry.address)?;
            let action = match (entry.action, stack.rows.change(row).action) {
                (ResourceAction::Update, action) if action != Action::Rename => Action::Update,
                (_, action) => action,
            };
            Some(ResourceEdit {
                arguments: entry
                    .changed_arguments
                    .iter()
                    .map(|name| name.as_str().into())
                    .collect(),
                ..ResourceEdit::new(
                    entry.address.clone(),
                    Some(row),
                    stack.rows.resource_id(row),
                    action,
                )
            })
        });
        let outputs = plan.outputs.iter().filter_map(|(name, action)| {
            let action = match action {
                ResourceAction::Update => Action::Update,
                ResourceAction::Delete => Action::Destroy,
                _ => return None,
            };
            Some(OutputEdit {
                name: name.clone(),
                action,
                is_unknown: false,
            })
        });
        let mut edits = Self {
            resources: resources.collect(),
            outputs: outputs.collect(),
            ..Self::default()
        };
        if let Some(version) = StackVersion::new(stack, &stack.input_variables, Some(stack), None) {
            edits.assess_new_resources(&version);
        }
        edits
    }

    /// Lists everything in a stack as added, for a stack that doesn't exist in the base revision.
    pub fn for_new_stack(stack: &Stack) -> Self {
        let mut edits = Self::default();
        let Some(version) = StackVersion::new(stack, &stack.input_variables, Some(stack), None)
        else {
            return edits;
        };
        for (address, declared) in list_resources(version.evaluation(), |_| true) {
            let row = version.rows.get(&address).copied();
            edits.resources.push(ResourceEdit::new(
                address,
                row,
                Some(declared.block),
                Action::Create,
            ));
        }
        edits.assess_new_resources(&version);
        let calls = version.list_unread_calls(|_, _| false).into_iter();
        let to_edit = |gap| CallEdit {
            action: Action::Create,
            gap,
            arguments: Vec::new(),
            has_unknown_instances: false,
        };
        edits.unread_calls = (calls.map(|(address, (gap, _))| (address, to_edit(gap)))).collect();
        edits.imports = version.digest_imports().into_keys().collect();
        edits
    }

    /// Lists the edits between two versions of a stack.
    pub fn between(old: &OlderStack, new: &Stack) -> Self {
        let hides_defaults =
            old.context.has_unverifiable_defaults() && new.has_unverifiable_defaults();
        let [old_inputs, new_inputs] = select_inputs(old.context, new, hides_defaults);
        let before = StackVersion::new(old.context, &old_inputs, Some(old.plan), None);
        let after = StackVersion::new(new, &new_inputs, Some(new), Some(old.input_edits));
        let (Some(before), Some(mut after)) = (before, after) else {
            return Self::for_new_stack(new);
        };
        let resources = pair_resources(&before, &mut after);
        let reached = old
            .has_same_inputs
            .then(|| find_reached_nodes(&before.digester, &after.digester));
        let comparison = Comparison {
            before: &before,
            after: &after,
            reached: reached.flatten(),
        };
        let mut edits = Self {
            resources: comparison.compare_resources(resources),
            outputs: comparison.compare_outputs(),
            unread_calls: comparison.compare_unread_calls(|_| true),
            providers: comparison.compare_providers(),
            imports: comparison.compare_imports(),
        };
        comparison.add_deferred_stores(&mut edits.resources);
        edits.assess_new_resources(&after);
        edits
    }

    /// Lists the edits to existing stores, and to the calls of unread modules that may hold some,
    /// from the code alone.
    pub fn for_stores(
        stacks: Versions<&StackContext>,
        input_edits: &InputEdits,
        hides_defaults: bool,
    ) -> Self {
        let [old_inputs, new_inputs] = select_inputs(stacks.old, stacks.new, hides_defaults);
        let before = StackVersion::new(stacks.old, &old_inputs, None, None);
        let after = StackVersion::new(stacks.new, &new_inputs, None, Some(input_edits));
        let (Some(before), Some(mut after)) = (before, after) else {
            return Self::default();
        };
        let resources = pair_resources(&before, &mut after).map(|mut all| {
            all.retain(|address, _| may_have_content(&address.resource_type));
            all
        });
        let comparison = Comparison {
            before: &before,
            after: &after,
            reached: None,
        };
        let mut resources = comparison.compare_resources(resources);
        comparison.add_deferred_stores(&mut resources);
        resources.retain(|it| it.action != Action::Create);
        let old = before.evaluation();
        let calls = list_store_calls(stacks.old).into_iter();
        let calls = calls.filter(|(node, block, _)| {
            !(old.list_instances(*node, &old.module_instances(*node), block)).is_empty()
        });
        let calls: BTreeSet<_> = calls
            .map(|(node, _, name)| module_address(stacks.old, node, Some(name)))
            .collect();
        Self {
            resources,
            unread_calls: comparison.compare_unread_calls(|address| calls.contains(address)),
            ..Self::default()
        }
    }

    /// Whether neither a resource nor a module call is edited.
    pub fn is_empty(&self) -> bool {
        self.resources.is_empty() && self.unread_calls.is_empty()
    }

    fn assess_new_resources(&mut self, version: &StackVersion) {
        let is_new = |edit: &ResourceEdit| edit.action == Action::Create;
        let created = self
            .resources
            .iter()
            .filter(|it| is_new(it))
            .map(|it| it.address.clone())
            .collect();
        for edit in self.resources.iter_mut().filter(|it| is_new(it)) {
            edit.collision_risk = edit.block.map_or(CollisionRisk::UniqueKey, |block| {
                let resource = version.instance(&edit.address, block);
                CollisionRisk::find(
                    version.evaluation(),
                    &edit.address.resource_type,
                    &resource,
                    &created,
                )
            });
        }
    }
}

type Resources = Versions<BTreeMap<Address, Declared>>;

/// Lists both versions' resources, and tells the new version's digester which of them have moved.
fn pair_resources(before: &StackVersion, after: &mut StackVersion) -> Resources {
    let resources = Versions {
        old: list_resources(before.evaluation(), |_| true),
        new: list_resources(after.evaluation(), |_| true),
    };
    after.digester.old_addresses = find_moves(after.evaluation(), &resources);
    resources
}

/// Maps the new address of each moved resource to its old one.
fn find_moves(evaluation: &Evaluation, resources: &Resources) -> BTreeMap<Address, Address> {
    let is_declared = |address: &Address| resources.new.contains_key(address);
    let gone: Vec<_> = resources.old.keys().filter(|it| !is_declared(it)).collect();
    let moved = Moves::new(evaluation.tree, evaluation.stack)
        .moved_addresses(gone.iter().copied(), &is_declared);
    let pairs = moved.into_iter().zip(gone);
    pairs
        .filter_map(|(new, old)| Some((new?, old.clone())))
        .collect()
}

/// Decides what happens to an old resource instance that is neither declared nor in a state.
/// `open_blocks` holds the blocks whose instances are unknown.
fn judge_absence(
    evaluation: &Evaluation,
    address: &Address,
    open_blocks: &BTreeSet<ResourceId>,
) -> Action {
    let stack = evaluation.stack;
    let is_destroyed = match evaluation.tree.find_resource(address) {
        Some((block, _)) => (!open_blocks.contains(&block)).then_some(true),
        None => find_removed_block(stack, address).map_or(Some(true), |removed| {
            removed_block_destroys(stack, &removed)
        }),
    };
    match is_destroyed {
        Some(true) => Action::Destroy,
        Some(false) => Action::Forget,
        None => Action::Unknown,
    }
}

struct Comparison<'a> {
    before: &'a StackVersion<'a>,
    after: &'a StackVersion<'a>,
    /// The modules whose values may differ between the versions, or `None` if any of them may.
    reached: Option<BTreeSet<NodeId>>,
}

impl Comparison<'_> {
    fn is_reached(&self, node: NodeId) -> bool {
        self.reached.as_ref().is_none_or(|it| it.contains(&node))
    }

    /// Finds the row for an address that either version declares.
    ///
    /// The plan may move a row to an address that isn't declared. For example, adding `count` moves
    /// `t` to `t[0]`, even if the count is zero. Such a row is found by its address in the state.
    fn find_row(&self, address: &Address) -> Option<RowId> {
        let Self { before, after, .. } = self;
        after.rows.get(address).copied().or_else(|| {
            let older = before.plan.zip(before.rows.get(address));
            let recorded = older.map_or(address, |(plan, row)| &plan.rows[*row].address);
            after.moved_rows.get(recorded).copied()
        })
    }

    /// For a block whose instances were unknown in the old version, finds one of its rows that the
    /// apply may not keep.
    fn find_row_at_risk(&self, old: Declared) -> Option<RowId> {
        let (before, after) = self.before.plan.zip(self.after.plan)?;
        let older = before
            .rows_of_resource(old.block)
            .filter(|_| old.is_placeholder);
        older
            .filter_map(|row| self.find_row(before.rows[row].planned_address()))
            .find(|row| {
                !matches!(
                    after.rows.change(*row).action,
                    Action::Keep | Action::Update
                )
            })
    }

    /// Marks the stores that a new `depends_on` may replace, although their blocks are unchanged.
    fn add_deferred_stores(&self, edits: &mut Vec<ResourceEdit>) {
        let versions = Versions {
            old: self.before.evaluation(),
            new: self.after.evaluation(),
        };
        let mut stores = BTreeMap::from_iter(list_deferred_stores(versions));
        // An update may now be a replacement. Any other edit already says more than that.
        edits.retain(|it| it.action != Action::Update || !stores.contains_key(&it.address));
        for edit in &*edits {
            stores.remove(&edit.address);
        }
        for (address, block) in stores {
            let row = self.find_row(&address);
            edits.push(ResourceEdit {
                arguments: vec![DEPENDS_ON.into()],
                replacing_arguments: vec![DEPENDS_ON.into()],
                ..ResourceEdit::new(address, row, Some(block), Action::Unknown)
            });
        }
    }

    fn compare_resources(&self, mut resources: Resources) -> Vec<ResourceEdit> {
        let Self { before, after, .. } = self;
        let mut edits = Vec::new();
        let placeholders = resources.new.values().filter(|it| it.is_placeholder);
        let open_blocks: BTreeSet<_> = placeholders.map(|it| it.block).collect();
        for (address, declared) in resources.new {
            let moved_from = after.digester.old_addresses.get(&address);
            let older = resources
                .old
                .remove_entry(&address)
                .or_else(|| resources.old.remove_entry(moved_from?));
            // Ignore a removal that was already pending in the base revision.
            let removal = after
                .find_removal(&address)
                .filter(|it| before.find_removal(&address) != Some(*it));
            // An edit to a provider block can affect a module even if none of the module's values
            // change.
            let is_displaced = after.is_displaced(&address) && !before.is_displaced(&address);
            let action = match removal {
                Some(action) => action,
                None if older.is_none() => Action::Create,
                None if is_displaced => Action::Unknown,
                None => Action::Update,
            };
            if action == Action::Update && !self.is_reached(declared.block.module_node) {
                continue;
            }
            let row = self.find_row(&address);
            let mut edit = ResourceEdit::new(address, row, Some(declared.block), action);
            if let Some((old_address, old)) = older {
                self.compare_arguments(&mut edit, &old_address, Versions { old, new: declared });
            }
            if is_displaced && edit.arguments.is_empty() {
                edit.arguments.push("provider".into());
            }
            if action != Action::Update || !edit.arguments.is_empty() {
                edits.push(edit);
            }
        }
        for (address, old) in resources.old {
            let row = (self.find_row(&address)).or_else(|| self.find_row_at_risk(old));
            let action = match after.plan.zip(row) {
                Some((plan, row)) => plan.rows.change(row).action,
                None => judge_absence(after.evaluation(), &address, &open_blocks),
            };
            edits.push(ResourceEdit {
                old_block: Some(old.block),
                ..ResourceEdit::new(address, row, None, action)
            });
        }
        edits
    }

    fn compare_arguments(
        &self,
        edit: &mut ResourceEdit,
        old_address: &Address,
        declared: Versions<Declared>,
    ) {
        let Self { before, after, .. } = *self;
        edit.old_block = Some(declared.old.block);
        edit.arguments = list_differences(
            &before.digest_resource(old_address, declared.old),
            &after.digest_resource(&edit.address, declared.new),
        );
        if edit.arguments.is_empty() {
            return;
        }
        let old = before.instance(old_address, declared.old.block);
        let new = after.instance(&edit.address, declared.new.block);
        let blocks = Versions {
            old: (&before.digester, &old),
            new: (&after.digester, &new),
        };
        let is_own = |name: &str| {
            new.block
                .provider_arguments()
                .iter()
                .any(|it| **it == *name)
        };
        (edit.arguments).retain(|name| !is_own(name) || !has_same_value(blocks, name));
        edit.unknown_arguments = edit.arguments.clone();
        edit.unknown_arguments.retain(|it| {
            !after
                .evaluation()
                .argument_or_blocks(&new, it)
                .is_wholly_known()
        });
        let versions = Versions {
            old: (before, &old),
            new: (after, &new),
        };
        edit.replacing_arguments = list_replacing_arguments(edit, versions);
        if edit.action == Action::Update && !edit.replacing_arguments.is_empty() {
            edit.action = Action::Unknown;
        }
    }

    fn compare_outputs(&self) -> Vec<OutputEdit> {
        let outputs = self.after.digest_outputs();
        let older = self.before.digest_outputs().into_iter();
        let edited = older.filter(|(name, old)| outputs.get(name) != Some(old));
        let edits = edited.map(|(name, _)| {
            let value = self
                .after
                .output(&name)
                .map(|it| self.after.evaluation().argument(&it, "value"));
            OutputEdit {
                name,
                action: if value.is_some() {
                    Action::Update
                } else {
                    Action::Destroy
                },
                is_unknown: value.is_some_and(|it| !it.is_wholly_known()),
            }
        });
        edits.collect()
    }

    fn compare_unread_calls(&self, is_wanted: impl Fn(&str) -> bool) -> BTreeMap<String, CallEdit> {
        let new = self
            .after
            .list_unread_calls(|node, address| self.is_reached(node) && is_wanted(address));
        // Match the calls by address, because the old tree may number its nodes differently.
        let old = self.before.list_unread_calls(|_, address| {
            new.get(address).is_some_and(|(_, digest)| digest.is_some())
        });
        let find_action = |address: &String| match (old.get(address), new.get(address)) {
            (Some((_, Some(old))), Some((_, Some(new)))) if old.may_lose_instances(new) => {
                Action::Unknown
            }
            (None, _) if !self.before.has_call(address) => Action::Create,
            (_, None) if !self.after.has_call(address) => Action::Destroy,
            _ => Action::Update,
        };
        old.iter()
            .chain(&new)
            .filter(|(address, _)| is_wanted(address) && old.get(*address) != new.get(*address))
            .map(|(address, (gap, _))| {
                let [old_digest, new_digest] = [&old, &new].map(|it| it.get(address)?.1.as_ref());
                let both = old_digest.zip(new_digest);
                let edit = CallEdit {
                    action: find_action(address),
                    gap: *gap,
                    arguments: both
                        .map(|(old, new)| old.list_edited_inputs(new))
                        .unwrap_or_default(),
                    has_unknown_instances: both.is_some_and(|(old, new)| {
                        old.instances.is_none() || new.instances.is_none()
                    }),
                };
                (address.clone(), edit)
            })
            .collect()
    }

    /// Compares the provider configurations that exist in both versions. A default configuration
    /// exists even without a block, as long as something uses it. A resource that switches to a
    /// different configuration is listed as a resource edit instead.
    fn compare_providers(&self) -> BTreeSet<ScopeKey> {
        let versions = [self.before, self.after];
        let [old, new] = versions.map(StackVersion::digest_providers);
        let omitted = ArgumentDigests::new();
        let edited = old.keys().chain(new.keys()).filter(|block| {
            let (old, new) = (old.get(*block), new.get(*block));
            let (module, key) = block;
            old.unwrap_or(&omitted) != new.unwrap_or(&omitted)
                && (old.is_some() && new.is_some()
                    || versions.iter().all(|it| it.may_use_default(module, key)))
        });
        edited.map(|(_, key)| key.clone()).collect()
    }

    fn compare_imports(&self) -> Vec<String> {
        let old = self.before.digest_imports();
        let mut new = self.after.digest_imports();
        new.retain(|target, digest| old.get(target) != Some(digest));
        new.into_keys().collect()
    }
}

/// Returns the input variables with which to evaluate the old and new versions.
///
/// A variable that merely becomes unknown, for example because a workflow was added, hasn't been
/// edited, so it's treated as unknown in both. The coverage report accounts for it instead.
pub(super) fn select_inputs<'a>(
    old: &'a StackContext,
    new: &'a StackContext,
    hides_defaults: bool,
) -> [Cow<'a, InputVariables>; 2] {
    let mut both = [old, new].map(|stack| match stack.module() {
        // Ignore the defaults, because a block that a default disables may still be deployed.
        Some(root) if hides_defaults => {
            let mut inputs = InputVariables::clone(&stack.input_variables);
            // A default that the state confirms applies to both versions.
            (inputs.used_defaults).clone_from(&new.input_variables.used_defaults);
            Cow::Owned(inputs.without_defaults(root))
        }
        _ => Cow::Borrowed(&*stack.input_variables),
    });
    if old.unit != new.unit {
        // The edit may have replaced a known value with a Terragrunt dependency's output, which is
        // a real change.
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
