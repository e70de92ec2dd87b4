//! Expands `count` and `for_each` of modules and blocks into instances.
//!
//! ```hcl
//! module "site" {
//!   source   = "./site"
//!   for_each = { shop = "shop.example.com", blog = "blog.example.com" }
//!   domain   = each.value
//! }
//! ```
//!
//! The call is one node of the module tree, and has two module instances. Each has its own
//! variables, so a block in `./site` can have another `count` in each.

use std::cell::OnceCell;
use std::hash::Hash;
use std::rc::Rc;

use gantrycd_base::limits::Limit;
use gantrycd_identity::{InstanceKey, ModulePath, ModuleStep};
use gantrycd_inputs::config::{Argument, MergedBlock};
use gantrycd_inputs::project::NodeId;
use gantrycd_language::eval::{Value, ValueData, ValueEntry, ValueOrigin};
use rustc_hash::FxHashMap;

use super::{Evaluation, block_key};

index_vec::define_index_type! {
    /// A module instance in one [`Evaluation`]. Each evaluation has its own numbers.
    pub struct InstanceId = u32;
}

impl InstanceId {
    /// The only instance of the root module.
    pub const ROOT: Self = Self::from_raw_unchecked(0);
}

/// An instance of a module.
#[derive(Clone, Debug)]
pub(super) struct ModuleInstance {
    pub(super) module_node: NodeId,
    pub(super) parent: Option<InstanceId>,
    pub(super) repetition: Repetition,
}

/// The instances of one module node, with their paths.
pub type InstancePaths = Vec<(InstanceId, ModulePath)>;

/// An instance of a block.
#[derive(Clone, Debug)]
pub enum Repetition {
    /// The block has neither `count` nor `for_each`.
    Single,
    /// The instance with this key. It has no `each` if only the key is known.
    Keyed(InstanceKey, Option<Rc<EachObject>>),
    /// Any instance.
    Unknown,
}

/// Distinguishes the instances of one block.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum RepetitionKey {
    Single,
    Keyed(InstanceKey),
    Unknown,
}

/// The value of `each` in an instance.
#[derive(Clone, Debug)]
pub struct EachObject {
    pub(super) value: Value,
    /// The location of the key in the configuration.
    pub(crate) key_origin: Option<ValueOrigin>,
}

/// All instances of a block.
#[derive(Clone, Debug)]
pub enum BlockInstances {
    Known(Rc<KnownInstances>),
    Unknown,
}

/// The instances of a block. Their keys are unique.
#[derive(Debug)]
pub struct KnownInstances {
    /// In order.
    pub all: Vec<Repetition>,
    /// Only for a long list.
    by_key: OnceCell<FxHashMap<InstanceKey, usize>>,
}

impl KnownInstances {
    /// Whether the block has neither `count` nor `for_each`.
    fn is_single(&self) -> bool {
        matches!(self.all[..], [Repetition::Single])
    }

    /// Whether the block has an instance with this key. `None` is the key of a block with neither
    /// `count` nor `for_each`.
    pub(crate) fn contains(&self, key: Option<&InstanceKey>) -> bool {
        key.map_or_else(|| self.is_single(), |key| self.get(key).is_some())
    }

    pub(crate) fn get(&self, key: &InstanceKey) -> Option<&Repetition> {
        const MAX_SEARCHED: usize = 16;
        if self.all.len() <= MAX_SEARCHED {
            return self
                .all
                .iter()
                .find(|repetition| repetition.key() == Some(key));
        }
        let by_key = self.by_key.get_or_init(|| {
            let positions = self.all.iter().enumerate();
            positions
                .filter_map(|(at, repetition)| Some((repetition.key()?.clone(), at)))
                .collect()
        });
        Some(&self.all[*by_key.get(key)?])
    }
}

impl FromIterator<Repetition> for BlockInstances {
    fn from_iter<T: IntoIterator<Item = Repetition>>(all: T) -> Self {
        BlockInstances::Known(Rc::new(KnownInstances {
            all: all.into_iter().collect(),
            by_key: OnceCell::new(),
        }))
    }
}

impl Evaluation<'_> {
    /// The module instance with this path in the state. `None` if the configuration does not have
    /// it.
    pub(crate) fn find_instance(&self, path: &ModulePath) -> Option<InstanceId> {
        if let Some((last, instance)) = &*self.last_instance.borrow()
            && last == path
        {
            return Some(*instance);
        }
        let call = |caller, step| self.called_instance(caller, step);
        let instance = path.steps().iter().try_fold(InstanceId::ROOT, call)?;
        // Within an expression, a cycle may have hidden the instances of a call.
        if self.active_expressions.borrow().is_empty() {
            self.last_instance.replace(Some((path.clone(), instance)));
        }
        Some(instance)
    }

    /// The instance that one step of a path leads to.
    pub(crate) fn called_instance(
        &self,
        caller: InstanceId,
        (name, key): &ModuleStep,
    ) -> Option<InstanceId> {
        let child = self.called_node(caller, name)?;
        Some(self.intern_instance(caller, child, |call| {
            self.find_repetition(caller, call, key)
        }))
    }

    /// Represents all instances of a module, without a key.
    pub fn any_instance(&self, node: NodeId) -> InstanceId {
        let Some((caller, call)) = &self.tree.nodes()[node].caller else {
            return InstanceId::ROOT;
        };
        let parent = self.any_instance(*caller);
        let repetition = if is_repeated(call) {
            Repetition::Unknown
        } else {
            Repetition::Single
        };
        self.intern_instance(parent, node, |_| repetition)
    }

    /// The instance of `node` that contains `instance`, or `instance` itself.
    pub(super) fn enclosing_instance(
        &self,
        mut instance: InstanceId,
        node: NodeId,
    ) -> Option<InstanceId> {
        loop {
            let current = &self.instances.borrow()[instance];
            if current.module_node == node {
                return Some(instance);
            }
            instance = current.parent?;
        }
    }

    /// All instances of a module with their paths. `None` if they are unknown.
    pub fn module_instances(&self, node: NodeId) -> Option<InstancePaths> {
        let Some((caller, call)) = &self.tree.nodes()[node].caller else {
            return Some(vec![(InstanceId::ROOT, ModulePath::default())]);
        };
        let all = self.compute_once(&self.instance_paths, node, || {
            let name = &self.tree.nodes()[node].name;
            let mut all = Vec::new();
            for (parent, path) in self.module_instances(*caller)? {
                let BlockInstances::Known(keys) = self.block_instances(parent, call) else {
                    return None;
                };
                for repetition in keys.all.iter().cloned() {
                    let key = repetition.key().cloned();
                    let steps = path.steps().iter().cloned();
                    let path = steps.chain([(name.clone(), key)]).collect();
                    all.push((self.intern_instance(parent, node, |_| repetition), path));
                }
            }
            Some(all)
        })?;
        let has_steps = self.budget().spend_stack_steps(all.len());
        if !has_steps {
            self.report_refusal(self.any_instance(*caller), || call.base().header_location());
        }
        has_steps.then_some(all)
    }

    pub(super) fn instance_data(&self, instance: InstanceId) -> ModuleInstance {
        self.instances.borrow()[instance].clone()
    }

    pub(crate) fn module_node(&self, instance: InstanceId) -> NodeId {
        self.instances.borrow()[instance].module_node
    }

    pub(super) fn called_node(&self, instance: InstanceId, name: &str) -> Option<NodeId> {
        self.tree.child(self.module_node(instance), name)
    }

    /// Returns the id of a module instance, which it gets at its first use.
    pub(crate) fn intern_instance(
        &self,
        parent: InstanceId,
        node: NodeId,
        repetition: impl FnOnce(&MergedBlock) -> Repetition,
    ) -> InstanceId {
        let repetition = match &self.tree.nodes()[node].caller {
            Some((_, call)) => repetition(call),
            None => Repetition::Single,
        };
        let mut instances = self.instances.borrow_mut();
        let mut instance_ids = self.instance_ids.borrow_mut();
        let key = (parent, node, repetition.to_repetition_key());
        *instance_ids.entry(key).or_insert_with(|| {
            instances.push(ModuleInstance {
                module_node: node,
                parent: Some(parent),
                repetition,
            })
        })
    }

    /// The instance of a block with this key.
    pub(crate) fn find_repetition(
        &self,
        instance: InstanceId,
        block: &MergedBlock,
        key: &Option<InstanceKey>,
    ) -> Repetition {
        let known = match self.block_instances(instance, block) {
            BlockInstances::Known(known) => Some(known),
            BlockInstances::Unknown => None,
        };
        let known = known.as_deref();
        let Some(key) = key else {
            return if known.is_some_and(KnownInstances::is_single) {
                Repetition::Single
            } else {
                Repetition::Unknown
            };
        };
        let each = match known.and_then(|it| it.get(key)) {
            Some(Repetition::Keyed(_, each)) => each.clone(),
            _ => None,
        };
        Repetition::Keyed(key.clone(), each)
    }

    /// The instances of a block, from its `count` or `for_each`.
    pub fn block_instances(&self, instance: InstanceId, block: &MergedBlock) -> BlockInstances {
        if instance == InstanceId::ROOT && block.is_certainly_single() {
            return self.single_instance.clone();
        }
        self.compute_once(&self.block_instances, block_key(instance, block), || {
            // The root module's blocks do not count here: the size of its files bounds their
            // number.
            let has_room = instance == InstanceId::ROOT || self.add_instances(1);
            let instances = has_room.then(|| self.evaluate_instances(instance, block));
            self.report_refusal(instance, || block.base().header_location());
            instances.unwrap_or(BlockInstances::Unknown)
        })
    }

    /// The number of instances of a block in some module instances. `None` if it is unknown.
    pub(crate) fn count_instances(
        &self,
        block: &MergedBlock,
        modules: &InstancePaths,
    ) -> Option<usize> {
        let count = |(module, _): &(InstanceId, _)| match self.block_instances(*module, block) {
            BlockInstances::Known(instances) => Some(instances.all.len()),
            BlockInstances::Unknown => None,
        };
        modules.iter().map(count).sum()
    }

    /// Whether the instance limit is reached. Called modules then get no further instances.
    pub(crate) fn lacks_room_for_instances(&self) -> bool {
        self.instance_count.get() == Limit::Instances.maximum()
    }

    fn evaluate_instances(&self, instance: InstanceId, block: &MergedBlock) -> BlockInstances {
        if block.is_certainly_single() {
            return self.single_instance.clone();
        }
        let evaluated = |it: Argument| self.evaluate(instance, &Repetition::Single, it);
        // In a called module, the block itself is already counted.
        let fits = |count: usize| {
            self.add_instances(count.saturating_sub(usize::from(instance != InstanceId::ROOT)))
        };
        if let Some(count) = block.attribute("count") {
            let count = evaluated(count);
            let known = if count.is_sensitive() {
                None
            } else {
                count.as_integer()
            };
            return match known.filter(|count| usize::try_from(*count).is_ok_and(fits)) {
                Some(count) => {
                    let keyed = |index| Repetition::Keyed(InstanceKey::Index(index), None);
                    (0..count).map(keyed).collect()
                }
                None => BlockInstances::Unknown,
            };
        }
        let Some(each) = block.attribute("for_each") else {
            return match self.is_enabled(instance, block) {
                _ if block.may_hide_repetition() => BlockInstances::Unknown,
                Some(true) => self.single_instance.clone(),
                Some(false) => std::iter::empty().collect(),
                None => BlockInstances::Unknown,
            };
        };
        let each = evaluated(each);
        if !fits(each.children().count()) {
            return BlockInstances::Unknown;
        }
        BlockInstances::from_for_each(&self.keep(each))
    }

    /// Whether OpenTofu's `enabled` argument keeps the only instance of a block:
    /// <https://opentofu.org/docs/language/meta-arguments/enabled>.
    pub(super) fn is_enabled(&self, instance: InstanceId, block: &MergedBlock) -> Option<bool> {
        self.lifecycle_flag(instance, block, ("enabled", true))
    }

    /// A boolean argument of the `lifecycle` block, with its default. `None` if it is unknown.
    pub(crate) fn lifecycle_flag(
        &self,
        instance: InstanceId,
        block: &MergedBlock,
        (name, default): (&str, bool),
    ) -> Option<bool> {
        let Some(flag) = block.lifecycle(name) else {
            return (!block.may_hide_in_lifecycle(name)).then_some(default);
        };
        let flag = self.evaluate(instance, &Repetition::Single, flag);
        if flag.is_sensitive() {
            return None;
        }
        flag.as_bool()
    }
}

impl BlockInstances {
    /// The instances that a `for_each` value creates.
    pub(crate) fn from_for_each(each: &Value) -> Self {
        // Terraform refuses a sensitive `for_each`, because keys are visible.
        if each.is_sensitive() {
            return BlockInstances::Unknown;
        }
        let keyed = |name: &str, value: &Value, key: Option<ValueOrigin>| {
            let value = value.clone();
            Repetition::Keyed(
                InstanceKey::Name(name.into()),
                Some(Rc::new(EachObject {
                    value,
                    key_origin: key,
                })),
            )
        };
        match &each.data {
            _ if each.is_untyped_empty_sequence() => std::iter::empty().collect(),
            ValueData::Partial(partial) if !partial.all_keys_known() => BlockInstances::Unknown,
            ValueData::Map(..) | ValueData::Object(_) | ValueData::Partial(_) => {
                let entry = |entry: &ValueEntry| {
                    let written = entry.key_location.clone().map(ValueOrigin::literal);
                    keyed(&entry.key, &entry.value, written)
                };
                each.entries().iter().map(entry).collect()
            }
            ValueData::Set(_, elements) => {
                let element = |element: &Value| {
                    if element.is_sensitive() {
                        return None;
                    }
                    let key = element.as_text()?;
                    Some(keyed(key, element, element.origin.clone()))
                };
                let keys: Option<BlockInstances> = elements.iter().map(element).collect();
                keys.unwrap_or(BlockInstances::Unknown)
            }
            _ => BlockInstances::Unknown,
        }
    }
}

impl Repetition {
    pub fn key(&self) -> Option<&InstanceKey> {
        match self {
            Repetition::Keyed(key, _) => Some(key),
            Repetition::Single | Repetition::Unknown => None,
        }
    }

    pub(super) fn to_repetition_key(&self) -> RepetitionKey {
        match self {
            Repetition::Keyed(key, _) => RepetitionKey::Keyed(key.clone()),
            Repetition::Single => RepetitionKey::Single,
            Repetition::Unknown => RepetitionKey::Unknown,
        }
    }
}

/// Whether a block has `count` or `for_each`, or could have them.
pub(crate) fn is_repeated(block: &MergedBlock) -> bool {
    block.may_hide_repetition()
        || block.attribute("count").is_some()
        || block.attribute("for_each").is_some()
}
