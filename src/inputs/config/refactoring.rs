//! Interprets the addresses in `moved`, `removed` and `import` blocks, following Terraform's rules.
//! These blocks decide whether the next apply renames, forgets or adopts an object instead of
//! destroying or creating it.
//!
//! An address in such a block (a `MoveEndpoint`) is relative to the module that contains the block.
//! Many functions therefore take `block_module`, the module instance in which the block is being
//! applied. For example, `from = aws_vpc.old` in `module.net["a"]` means
//! `module.net["a"].aws_vpc.old`.

use gantrycd_base::text::{Source, Span};
use gantrycd_identity::address::{AddressParts, ResourceStep};
use gantrycd_identity::{Address, InstanceKey, Mode, ModulePath, ModuleStep};
use gantrycd_language::syntax::{Expression, parse_expression};

use super::address_index::{AddressIndex, IndexStep};
use super::{BlockRef, MergedBlock, Module};

/// An address in a `moved`, `removed` or `import` block. It names a module call, a resource or one
/// instance of either, relative to the module that contains the block.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct MoveEndpoint {
    module: Vec<ModuleStep>,
    resource: Option<ResourceStep>,
}

/// A `moved` block.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct MovedBlock {
    pub from: MoveEndpoint,
    pub to: MoveEndpoint,
}

/// An index of the addresses in a module's `import` and `removed` blocks.
#[derive(Default, Debug)]
pub(super) struct RefactoringTargets {
    /// Each address, with its block's position in [`Module::refactorings`].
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
    /// Returns the blocks of type `keyword` (`import` or `removed`) that may apply to `address`, in
    /// source order. `address` is relative to this module.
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
    /// Reads the `to` address of an `import` block or the `from` address of a `removed` block.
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

    /// Whether the address is in the module that `calls` lead to, or is one of those calls.
    /// Instance keys are ignored.
    pub fn overlaps_calls(&self, calls: &[ModuleStep]) -> bool {
        (self.module.len() >= calls.len() || self.resource.is_none())
            && (self.module.iter().zip(calls)).all(|(own, other)| own.0 == other.0)
    }

    /// Strips the leading module call, so that `module.a.aws_vpc.b` becomes `aws_vpc.b`. Returns
    /// `None` if the address has only one step.
    pub(crate) fn inside_first_call(&self) -> Option<Self> {
        let module = self.module.get(1..)?.to_vec();
        let resource = self.resource.clone();
        (!module.is_empty() || resource.is_some()).then_some(Self { module, resource })
    }

    /// Whether `module` declares the module call or resource that the address starts with.
    pub(crate) fn starts_in(&self, module: &Module) -> bool {
        self.find_start(module).is_some()
    }

    /// Returns the module call or resource that the address starts with, if `module` declares it.
    pub fn find_start<'m>(&self, module: &'m Module) -> Option<&'m MergedBlock> {
        if let Some(call) = self.first_call() {
            return module.calls.get(call);
        }
        let (mode, resource_type, name, _) = self.resource.as_ref()?;
        module.resource(*mode, resource_type, name)
    }

    pub fn parse(text: &str) -> Option<Self> {
        let span = Span::new(0, text.len());
        Self::from_expression(&parse_expression(&Source::new(text), span))
    }

    fn keys(&self) -> impl Iterator<Item = &InstanceKey> {
        let calls = self.module.iter().map(|(_, key)| key);
        let resource = self.resource.iter().map(|(.., key)| key);
        calls.chain(resource).flatten()
    }

    /// Converts the address to steps for an [`AddressIndex`], prefixed with the module calls in
    /// `parents`.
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

    /// Parses an address such as `module.a["k"].aws_s3_bucket.b[0]`. Returns `None` if the
    /// expression isn't an address, or if an instance key isn't a literal.
    pub fn from_expression(expression: &Expression) -> Option<Self> {
        Self::from_expression_with(expression, &mut |key| {
            InstanceKey::from_literal(key).map(Some)
        })
    }

    /// Like [`Self::from_expression`], but a key that isn't a literal matches all instances.
    pub fn from_expression_any_key(expression: &Expression) -> Option<Self> {
        Self::from_expression_with(expression, &mut |key| Some(InstanceKey::from_literal(key)))
    }

    /// Parses an address, using `read_key` to evaluate its instance keys. `read_key` returns `None`
    /// to reject the address, or `Some(None)` to match all instances.
    pub fn from_expression_with(
        expression: &Expression,
        read_key: &mut dyn FnMut(&Expression) -> Option<Option<InstanceKey>>,
    ) -> Option<Self> {
        let AddressParts { module, resource } =
            AddressParts::from_expression(expression, read_key)?;
        Some(Self { module, resource })
    }

    /// Whether this endpoint, in a `removed` or `import` block in module instance `block_module`,
    /// covers `address`. A resource or module call without a key covers all of its instances.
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

    /// Whether this endpoint, in a `moved` block in module instance `block_module`, names the same
    /// resource as `address`, ignoring the resource's instance key. Module keys must match exactly,
    /// so a call without a key only matches the instance without one.
    pub fn matches_resource(&self, block_module: &ModulePath, address: &Address) -> bool {
        let split = self.split(block_module, address);
        split.is_some_and(|(module, rest)| {
            *module == self.module[..] && self.is_resource(rest, address)
        })
    }

    /// Strips `block_module` from the module path of `address`, and splits what remains into the
    /// steps that line up with this endpoint's module calls and any deeper ones.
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

    /// Whether any module call in the address has an instance key.
    pub(crate) fn has_call_key(&self) -> bool {
        self.module.iter().any(|(_, key)| key.is_some())
    }

    /// Whether the last step has an instance key, so that the address names a single instance.
    fn has_key(&self) -> bool {
        match &self.resource {
            Some((.., key)) => key.is_some(),
            None => self.module.last().is_some_and(|(_, key)| key.is_some()),
        }
    }

    /// Returns the absolute address of the resource instance that this endpoint names, for a block
    /// in module instance `block_module`. Returns `None` if the endpoint names a module.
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
    /// Reads a `moved` block. Returns `None` if `from` or `to` is missing or invalid.
    pub fn from_block(block: &BlockRef) -> Option<Self> {
        let body = block.body();
        Some(Self {
            from: MoveEndpoint::from_expression(body.attribute("from")?)?,
            to: MoveEndpoint::from_expression(body.attribute("to")?)?,
        })
    }

    /// Converts `from` and `to` to steps for an [`AddressIndex`]. `module` lists the module calls
    /// from the root to the module that contains the block.
    pub fn index_steps<'a>(&'a self, module: &'a [Box<str>]) -> [Vec<IndexStep<'a>>; 2] {
        [self.from.index_steps(module), self.to.index_steps(module)]
    }

    /// If both addresses lead into the same module instance, returns the name of its call and the
    /// block as it would be written inside that module.
    pub fn inside_common_call(&self) -> Option<(&str, Self)> {
        let inner = Self {
            from: self.from.inside_first_call()?,
            to: self.to.inside_first_call()?,
        };
        let call = self.from.first_call()?;
        (self.from.module.first() == self.to.module.first()).then_some((call, inner))
    }

    /// Whether an address has an instance key that may differ between the module's callers. That is
    /// any key except `[0]`, which `count` gives to an optional resource.
    pub fn names_chosen_key(&self) -> bool {
        let mut keys = self.from.keys().chain(self.to.keys());
        keys.any(|key| *key != InstanceKey::Index(0))
    }

    /// Whether the block moves a module, along with all of its resources.
    pub fn moves_module(&self) -> bool {
        self.from.resource.is_none()
    }

    /// Whether the block moves a single instance. Otherwise it moves all instances, and each keeps
    /// its key.
    pub fn moves_instance(&self) -> bool {
        // If only one side has a key, the other side means the instance without a key.
        self.from.has_key() || self.to.has_key()
    }

    /// Whether `from` or `to` names the same resource as `address`, ignoring the resource's
    /// instance key.
    pub fn matches_resource(&self, block_module: &ModulePath, address: &Address) -> bool {
        self.from.matches_resource(block_module, address)
            || self.to.matches_resource(block_module, address)
    }

    /// Returns where this block, in module instance `block_module`, moves `address` to, or `None`
    /// if it doesn't move it.
    ///
    /// A module call without a key matches only the instance without one. The exception is the last
    /// call in a block that moves a whole module, which matches every instance and preserves its
    /// key.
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

    /// Returns patterns for the absolute addresses that the block affects, across all instances of
    /// its module. `module` lists the module calls from the root to that module.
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

/// The absolute addresses that a `moved` block moves from and to, used to work out the order in
/// which such blocks are applied.
pub struct MoveScope {
    from: AddressPattern,
    to: AddressPattern,
}

impl MoveScope {
    /// Whether Terraform applies this block after `other`, because the moves are chained or nested.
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

/// The absolute addresses matched by one side of a `moved` block.
struct AddressPattern {
    steps: Vec<(Box<str>, KeyPattern)>,
    resource: Option<(Mode, Box<str>, Box<str>, KeyPattern)>,
}

enum KeyPattern {
    Any,
    Exactly(Option<InstanceKey>),
}

impl PartialEq for KeyPattern {
    /// Whether some key matches both patterns. `Any` equals everything, so this isn't transitive.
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

    /// Whether this pattern is strictly inside the module that `module` matches.
    fn is_inside(&self, module: &Self) -> bool {
        let is_deeper = self.steps.len() > module.steps.len() || self.resource.is_some();
        module.resource.is_none() && is_deeper && self.steps.starts_with(&module.steps)
    }
}
