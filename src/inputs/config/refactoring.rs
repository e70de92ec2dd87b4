//! `moved`, `removed` and `import` blocks, which change addresses in the next apply.

use gantrycd_identity::address::{AddressParts, ResourceStep};
use gantrycd_identity::{Address, InstanceKey, Mode, ModulePath, ModuleStep};
use gantrycd_language::syntax::Expression;

use super::address_index::{AddressIndex, IndexStep};
use super::{BlockRef, Module};

/// The address in a refactoring block: a module, a resource, or an instance of either, relative to the
/// module of the block.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct MoveEndpoint {
    module: Vec<ModuleStep>,
    resource: Option<ResourceStep>,
}

/// A `moved` block.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MovedBlock {
    pub from: MoveEndpoint,
    pub to: MoveEndpoint,
}

/// The addresses in the `import` and `removed` blocks of a module.
#[derive(Default, Debug)]
pub(super) struct RefactoringTargets {
    /// Each address with the position of its block in [`Module::refactorings`].
    endpoints: Vec<(MoveEndpoint, usize)>,
    index: AddressIndex,
}

impl RefactoringTargets {
    fn new(blocks: &[BlockRef]) -> Self {
        let mut targets = Self::default();
        for (position, block) in blocks.iter().enumerate() {
            if let Some(endpoint) = MoveEndpoint::from_target(block) {
                let steps = endpoint.index_steps(&[]);
                targets.index.insert(&steps, targets.endpoints.len());
                targets.endpoints.push((endpoint, position));
            }
        }
        targets
    }
}

impl Module {
    /// The `import` or the `removed` blocks that may name an address, in order. The address is
    /// relative to this module.
    pub(crate) fn refactorings_of(&self, keyword: &str, address: &Address) -> Vec<&BlockRef> {
        let targets = self
            .refactoring_targets
            .get_or_init(|| RefactoringTargets::new(&self.refactorings).into());
        targets
            .index
            .find(address)
            .into_iter()
            .map(|at| &targets.endpoints[at])
            .filter(|(endpoint, _)| endpoint.covers(&ModulePath::default(), address))
            .map(|(_, position)| &self.refactorings[*position])
            .filter(|block| block.block().keyword == keyword)
            .collect()
    }
}

impl std::fmt::Display for MoveEndpoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.instance_address(&ModulePath::default()) {
            Some(address) => address.fmt(f),
            None => self.module.iter().cloned().collect::<ModulePath>().fmt(f),
        }
    }
}

impl MoveEndpoint {
    /// Reads the address of an `import` or a `removed` block.
    pub fn from_target(block: &BlockRef) -> Option<Self> {
        match block.block().keyword {
            "import" => Self::from_expression_any_key(block.body().attribute("to")?),
            "removed" => Self::from_expression(block.body().attribute("from")?),
            _ => None,
        }
    }

    pub(crate) fn first_call(&self) -> Option<&str> {
        Some(&self.module.first()?.0)
    }

    /// The address as the module of its first call writes it. `None` if it has only one step.
    pub(crate) fn inside_first_call(&self) -> Option<Self> {
        let module = self.module.get(1..)?.to_vec();
        let resource = self.resource.clone();
        (!module.is_empty() || resource.is_some()).then_some(Self { module, resource })
    }

    /// Whether a module has the block of its first step.
    pub(crate) fn starts_in(&self, module: &Module) -> bool {
        if let Some(call) = self.first_call() {
            return module.calls.contains(call);
        }
        self.resource.iter().any(|(mode, resource_type, name, _)| {
            module.resource(*mode, resource_type, name).is_some()
        })
    }

    /// The address for an [`AddressIndex`], below the calls `parents`.
    fn index_steps<'a>(&'a self, parents: &'a [Box<str>]) -> Vec<IndexStep<'a>> {
        let parents = parents.iter().map(|name| (&**name, None));
        let modules = self
            .module
            .iter()
            .map(|(name, key)| (&**name, key.as_ref()));
        let resource = self
            .resource
            .iter()
            .map(|(_, _, name, key)| (&**name, key.as_ref()));
        parents.chain(modules).chain(resource).collect()
    }

    /// Reads `module.a["k"].aws_s3_bucket.b[0]`. `None` if it is not an address, or if a key is not a
    /// literal.
    pub fn from_expression(expression: &Expression) -> Option<Self> {
        Self::from_expression_with(expression, &mut |key| {
            InstanceKey::from_literal(key).map(Some)
        })
    }

    /// Reads an address. A key that is not a literal stands for all instances.
    pub fn from_expression_any_key(expression: &Expression) -> Option<Self> {
        Self::from_expression_with(expression, &mut |key| Some(InstanceKey::from_literal(key)))
    }

    /// Reads an address. `read_key` evaluates its keys: the outer `None` refuses the address, the inner
    /// one stands for all instances.
    pub fn from_expression_with(
        expression: &Expression,
        read_key: &mut dyn FnMut(&Expression) -> Option<Option<InstanceKey>>,
    ) -> Option<Self> {
        let AddressParts { module, resource } =
            AddressParts::from_expression(expression, read_key)?;
        Some(Self { module, resource })
    }

    /// Whether a `removed` block with this address, in the module instance `block_module`, covers
    /// `address`. Without a key, a resource or a module stands for all its instances.
    pub fn covers(&self, block_module: &ModulePath, address: &Address) -> bool {
        let covers_key =
            |own: &Option<InstanceKey>, other: &Option<InstanceKey>| own.is_none() || own == other;
        let Some((module, rest)) = self.split(block_module, address) else {
            return false;
        };
        let mut steps = self.module.iter().zip(module);
        steps.all(|(own, other)| own.0 == other.0 && covers_key(&own.1, &other.1))
            && match &self.resource {
                Some((.., key)) => self.is_resource(rest, address) && covers_key(key, &address.key),
                None => true,
            }
    }

    /// Whether a `moved` block with this address, in the module instance `block_module`, names the
    /// resource of `address` or an instance of it. A module without a key is the instance without a
    /// key.
    pub fn matches_resource(&self, block_module: &ModulePath, address: &Address) -> bool {
        let split = self.split(block_module, address);
        split.is_some_and(|(module, rest)| {
            *module == self.module[..] && self.is_resource(rest, address)
        })
    }

    /// Splits the module of `address` below `block_module` after as many steps as the endpoint has.
    fn split<'a>(
        &self,
        block_module: &ModulePath,
        address: &'a Address,
    ) -> Option<(&'a [ModuleStep], &'a [ModuleStep])> {
        let steps = address.module.steps().strip_prefix(block_module.steps())?;
        steps.split_at_checked(self.module.len())
    }

    fn is_resource(&self, rest: &[ModuleStep], address: &Address) -> bool {
        self.resource.as_ref().is_some_and(|resource| {
            let (mode, resource_type, name, _) = resource;
            rest.is_empty()
                && *mode == address.mode
                && **resource_type == *address.resource_type
                && **name == *address.name
        })
    }

    /// Whether one of its module calls has a key.
    pub(crate) fn has_call_key(&self) -> bool {
        self.module.iter().any(|(_, key)| key.is_some())
    }

    /// Whether it has a key, and thus names one instance.
    fn has_key(&self) -> bool {
        match &self.resource {
            Some((.., key)) => key.is_some(),
            None => self.module.last().is_some_and(|(_, key)| key.is_some()),
        }
    }

    /// The address of the instance that it names, in the module instance `block_module`. `None` for a
    /// module.
    pub fn instance_address(&self, block_module: &ModulePath) -> Option<Address> {
        let (mode, resource_type, name, key) = self.resource.clone()?;
        let steps = block_module.steps().iter().cloned();
        Some(Address {
            module: steps.chain(self.module.iter().cloned()).collect(),
            mode,
            resource_type: (*resource_type).into(),
            name: (*name).into(),
            key,
        })
    }
}

impl MovedBlock {
    /// Reads a `moved` block.
    pub fn from_block(block: &BlockRef) -> Option<Self> {
        let body = block.body();
        Some(Self {
            from: MoveEndpoint::from_expression(body.attribute("from")?)?,
            to: MoveEndpoint::from_expression(body.attribute("to")?)?,
        })
    }

    /// Both addresses for an [`AddressIndex`]. `module` has the names of the calls that lead to the
    /// module of the block.
    pub fn index_steps<'a>(&'a self, module: &'a [Box<str>]) -> [Vec<IndexStep<'a>>; 2] {
        [self.from.index_steps(module), self.to.index_steps(module)]
    }

    /// Whether it moves a module with all its resources.
    pub fn moves_module(&self) -> bool {
        self.from.resource.is_none()
    }

    /// Whether it moves one instance. Otherwise each instance keeps its key.
    pub fn moves_instance(&self) -> bool {
        // if one side has a key, the other is the instance without a key
        self.from.has_key() || self.to.has_key()
    }

    /// Whether the block moves the resource of `address`, or an instance of it, to or from that
    /// address.
    pub fn matches_resource(&self, block_module: &ModulePath, address: &Address) -> bool {
        self.from.matches_resource(block_module, address)
            || self.to.matches_resource(block_module, address)
    }

    /// The new address of `address` if the block is in the module instance `block_module`. `None` if
    /// the block does not move it. A module without a key is the instance without a key, except for
    /// the last module of a block that moves all instances.
    ///
    /// <https://github.com/hashicorp/terraform/blob/v1.11.4/internal/addrs/move_endpoint_module.go#L495>
    pub fn apply(&self, block_module: &ModulePath, address: &Address) -> Option<Address> {
        if self.from.resource.is_some() != self.to.resource.is_some() {
            return None;
        }
        let (module, rest) = self.from.split(block_module, address)?;
        let mut steps = self.to.module.clone();
        let keeps_keys = !self.moves_instance();
        match (module, &self.from.module[..]) {
            ([parents @ .., (name, key)], [from_parents @ .., (from_name, _)])
                if self.moves_module() && keeps_keys =>
            {
                if parents != from_parents || name != from_name {
                    return None;
                }
                steps.last_mut()?.1.clone_from(key);
            }
            (module, from) if module == from => {}
            _ => return None,
        }
        let mut to = address.clone();
        if let (Some((.., from_key)), Some((mode, resource_type, name, key))) =
            (&self.from.resource, &self.to.resource)
        {
            if !self.from.is_resource(rest, address) || (!keeps_keys && *from_key != address.key) {
                return None;
            }
            to.mode = *mode;
            to.resource_type = (&**resource_type).into();
            to.name = (&**name).into();
            if !keeps_keys {
                to.key.clone_from(key);
            }
        }
        let steps = block_module.steps().iter().chain(&steps).chain(rest);
        to.module = steps.cloned().collect();
        Some(to)
    }

    /// The addresses that it affects in the whole configuration. `module` has the names of the calls
    /// that lead to the module of the block.
    pub fn scope(&self, module: &[Box<str>]) -> MoveScope {
        let moves_all = !self.moves_instance();
        let pattern = |endpoint: &MoveEndpoint| {
            let parents = module.iter().map(|name| (name.clone(), KeyPattern::Any));
            let own = endpoint.module.iter();
            let own =
                own.map(|(name, key)| (name.as_str().into(), KeyPattern::Exactly(key.clone())));
            let mut steps: Vec<_> = parents.chain(own).collect();
            if moves_all
                && endpoint.resource.is_none()
                && let Some((_, key)) = steps.last_mut()
            {
                *key = KeyPattern::Any;
            }
            let resource = endpoint.resource.clone();
            let resource = resource.map(|(mode, resource_type, name, key)| {
                let key = if moves_all {
                    KeyPattern::Any
                } else {
                    KeyPattern::Exactly(key)
                };
                (mode, resource_type, name, key)
            });
            AddressPattern { steps, resource }
        };
        MoveScope {
            from: pattern(&self.from),
            to: pattern(&self.to),
        }
    }
}

/// The addresses that a `moved` block affects in the whole configuration.
pub struct MoveScope {
    from: AddressPattern,
    to: AddressPattern,
}

impl MoveScope {
    /// Whether Terraform applies this block after the other.
    ///
    /// <https://github.com/hashicorp/terraform/blob/v1.11.4/internal/refactoring/move_execute.go#L218>
    pub fn runs_after(&self, other: &Self) -> bool {
        self.from.matches(&other.to)
            || self.from.is_inside(&other.to)
            || self.to.is_inside(&other.to)
            || other.from.is_inside(&self.from)
            || other.to.is_inside(&self.from)
    }
}

/// The addresses of one side of a `moved` block.
struct AddressPattern {
    steps: Vec<(Box<str>, KeyPattern)>,
    resource: Option<(Mode, Box<str>, Box<str>, KeyPattern)>,
}

enum KeyPattern {
    Any,
    Exactly(Option<InstanceKey>),
}

impl PartialEq for KeyPattern {
    /// Whether a key can match both patterns.
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (KeyPattern::Exactly(a), KeyPattern::Exactly(b)) => a == b,
            _ => true,
        }
    }
}

impl AddressPattern {
    fn matches(&self, other: &Self) -> bool {
        self.steps == other.steps && self.resource == other.resource
    }

    /// Whether it is below `module`.
    fn is_inside(&self, module: &Self) -> bool {
        let is_deeper = self.steps.len() > module.steps.len() || self.resource.is_some();
        module.resource.is_none() && is_deeper && self.steps.starts_with(&module.steps)
    }
}
