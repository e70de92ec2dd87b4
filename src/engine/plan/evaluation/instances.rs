//! Expands `count` and `for_each` on module calls and other blocks into instances, as Terraform
//! does during a plan. If the value isn't known, neither are the instances.
//!
//! ```hcl
//! module "site" {
//!   source   = "./site"
//!   for_each = { shop = "shop.example.com", blog = "blog.example.com" }
//!   domain   = each.value
//! }
//! ```
//!
//! This call is a single *node* in the stack's module tree, but it has two *module instances*. Each
//! has its own variable values, so a block in `./site` can have a different `count` in each.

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
    /// Identifies a module instance within one [`Evaluation`]. IDs from different evaluations
    /// aren't interchangeable.
    pub struct InstanceId = u32;
    MAX_INDEX = u32::MAX as usize;
}

impl InstanceId {
    /// The only instance of the root module.
    pub const ROOT: Self = Self::from_raw_unchecked(0);
}

/// One instance of a node in the module tree, identified by its parent instance and its key.
#[derive(Clone, Debug)]
pub(super) struct ModuleInstance {
    pub(super) module_node: NodeId,
    pub(super) parent: Option<InstanceId>,
    pub(super) repetition: Repetition,
}

/// The instances of one module node, each with its module path.
pub type InstancePaths = Vec<(InstanceId, ModulePath)>;

/// Which instance of a block is being evaluated. This determines the values of `each` and `count`.
#[derive(Clone, Debug)]
pub enum Repetition {
    /// The only instance of a block that uses neither `count` nor `for_each`.
    Single,
    /// The instance with this key. The `each` object is `None` for `count`, or if only the key is
    /// known.
    Keyed(InstanceKey, Option<Rc<EachObject>>),
    /// An arbitrary instance whose key is unknown.
    Unknown,
}

/// A hashable form of [`Repetition`], without the `each` object.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) enum RepetitionKey {
    Single,
    Keyed(InstanceKey),
    Unknown,
}

/// The value of `each` in one instance of a block.
#[derive(Clone, Debug)]
pub struct EachObject {
    pub(super) value: Value,
    /// Where the instance's key comes from in the configuration.
    pub(crate) key_origin: Option<ValueOrigin>,
}

/// All the instances of a block, if they are known.
#[derive(Clone, Debug)]
pub enum BlockInstances {
    Known(Rc<KnownInstances>),
    Unknown,
}

/// The known instances of a block. Their keys are unique.
#[derive(Debug)]
pub struct KnownInstances {
    /// The instances in index or iteration order.
    pub all: Vec<Repetition>,
    /// An index into `all`, which is built on demand and only for a long list.
    by_key: OnceCell<FxHashMap<InstanceKey, usize>>,
}

impl KnownInstances {
    /// Whether the block has neither `count` nor `for_each`.
    fn is_single(&self) -> bool {
        matches!(self.all[..], [Repetition::Single])
    }

    /// Whether the block has an instance with the given key. `None` matches the only instance of a
    /// block that uses neither `count` nor `for_each`.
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
    /// Finds the module instance for a module path from the state. Returns `None` if a call on the
    /// path isn't in the module tree. The keys aren't checked against `count` or `for_each`.
    pub(crate) fn find_instance(&self, path: &ModulePath) -> Option<InstanceId> {
        if let Some((last, instance)) = &*self.last_instance.borrow()
            && last == path
        {
            return Some(*instance);
        }
        let call = |caller, step| self.called_instance(caller, step);
        let instance = path.steps().iter().try_fold(InstanceId::ROOT, call)?;
        // Don't cache a result from within an expression, where a cycle may have hidden a call's
        // instances.
        if self.active_expressions.borrow().is_empty() {
            self.last_instance.replace(Some((path.clone(), instance)));
        }
        Some(instance)
    }

    /// Returns the module instance that one step of a module path leads to from `caller`.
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

    /// Returns a module instance that represents every instance of `node`. Its keys are unknown.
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

    /// Finds the instance of `node` among `instance` and its ancestors.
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

    /// Lists all instances of a module with their paths, or returns `None` if they are unknown.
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

    /// Returns the ID of a module instance, allocating one on first use.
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

    /// Returns the [`Repetition`] for a block's instance with the given key, including its `each`
    /// object if that is known. The block doesn't have to declare that key.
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

    /// Evaluates a block's `count`, `for_each` or `enabled` to find its instances.
    pub fn block_instances(&self, instance: InstanceId, block: &MergedBlock) -> BlockInstances {
        if instance == InstanceId::ROOT && block.is_certainly_single() {
            return self.single_instance.clone();
        }
        self.compute_once(&self.block_instances, block_key(instance, block), || {
            // Blocks in the root module don't count toward the limit here, because the size of its
            // files already bounds their number.
            let has_room = instance == InstanceId::ROOT || self.add_instances(1);
            let instances = has_room.then(|| self.evaluate_instances(instance, block));
            self.report_refusal(instance, || block.base().header_location());
            instances.unwrap_or(BlockInstances::Unknown)
        })
    }

    /// Counts a block's instances across `modules`. Returns `None` if any of them are unknown.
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

    /// Whether the instance limit has been reached, after which further instances in called modules
    /// are unknown.
    pub(crate) fn lacks_room_for_instances(&self) -> bool {
        self.instance_count.get() == Limit::Instances.maximum()
    }

    fn evaluate_instances(&self, instance: InstanceId, block: &MergedBlock) -> BlockInstances {
        if block.is_certainly_single() {
            return self.single_instance.clone();
        }
        let evaluated = |it: Argument| self.evaluate(instance, &Repetition::Single, it);
        // In a called module, one instance has already been counted for the block itself.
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

    /// Evaluates OpenTofu's `enabled` argument, which determines whether a block's only instance
    /// exists: <https://opentofu.org/docs/language/meta-arguments/enabled>.
    pub(super) fn is_enabled(&self, instance: InstanceId, block: &MergedBlock) -> Option<bool> {
        self.lifecycle_flag(instance, block, ("enabled", true))
    }

    /// Evaluates a boolean argument in the `lifecycle` block, using `default` if it isn't set.
    /// Returns `None` if the value is unknown or sensitive.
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
        // Terraform rejects a sensitive `for_each`, because the keys would be visible.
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

/// Whether a block uses `count` or `for_each`, or a syntax error may be hiding one of them.
pub(crate) fn is_repeated(block: &MergedBlock) -> bool {
    block.may_hide_repetition()
        || block.attribute("count").is_some()
        || block.attribute("for_each").is_some()
}
