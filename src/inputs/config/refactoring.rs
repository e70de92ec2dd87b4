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
        let candidates = targets.index.find(address).into_iter();
        candidates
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
            None => ModulePath::from_iter(self.module.iter().cloned()).fmt(f),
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
        let (module, resource) = (self.module.get(1..)?.to_vec(), self.resource.clone());
        (!module.is_empty() || resource.is_some()).then_some(Self { module, resource })
    }

    /// Whether a module has the block of its first step.
    pub(crate) fn starts_in(&self, module: &Module) -> bool {
        if let Some(call) = self.first_call() {
            return module.calls.contains(call);
        }
        let mut resource = self.resource.iter();
        resource.any(|(mode, resource_type, name, _)| {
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
        let resource = self.resource.iter();
        let resource = resource.map(|(_, _, name, key)| (&**name, key.as_ref()));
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

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::Arc;

    use gantrycd_base::text::Source;

    use super::*;
    use crate::config::ConfigFile;

    fn block(name: &str, text: &str) -> BlockRef {
        let file = Arc::new(ConfigFile::parse(Path::new(name).into(), Source::new(text)));
        let first = file.block_ids().next().unwrap();
        BlockRef::new(&file, first)
    }

    fn moved(from: &str, to: &str) -> MovedBlock {
        let text = format!("moved {{\n  from = {from}\n  to = {to}\n}}\n");
        MovedBlock::from_block(&block("main.tf", &text)).unwrap_or_else(|| panic!("{text}"))
    }

    fn endpoint(text: &str) -> Option<MoveEndpoint> {
        let block = block("main.tf", &format!("removed {{\n  from = {text}\n}}\n"));
        MoveEndpoint::from_expression(block.body().attribute("from")?)
    }

    fn path(text: &str) -> ModulePath {
        match text {
            "" => ModulePath::default(),
            text => Address::parse(&format!("{text}.x.y")).unwrap().module,
        }
    }

    fn applied(block_module: &str, from: &str, to: &str, address: &str) -> Option<String> {
        let address = Address::parse(address).unwrap_or_else(|| panic!("{address}"));
        let to = moved(from, to).apply(&path(block_module), &address)?;
        Some(to.to_string())
    }

    /// `tests/real/tools/terraform/moved.rs` compares each line with Terraform.
    #[test]
    fn moved_blocks_change_addresses() {
        let moves = [
            // resources: every instance keeps its key
            ("", "x.a", "x.b", "x.a", "x.b"),
            ("", "x.a", "x.b", "x.a[1]", "x.b[1]"),
            ("", "x.a", "x.b", r#"x.a["k"]"#, r#"x.b["k"]"#),
            ("", "x.a", "y.b", "x.a[1]", "y.b[1]"),
            // if one side has a key, the other is one instance
            ("", "x.a", "x.a[0]", "x.a", "x.a[0]"),
            ("", "x.a[0]", "x.a", "x.a[0]", "x.a"),
            ("", "x.a[0]", r#"x.a["k"]"#, "x.a[0]", r#"x.a["k"]"#),
            (
                "",
                r#"x.a["k"]"#,
                r#"x.b["l"]"#,
                r#"x.a["k"]"#,
                r#"x.b["l"]"#,
            ),
            // into modules, out of them, between them
            ("", "x.a", "module.m.x.a", "x.a[1]", "module.m.x.a[1]"),
            ("", "x.a", "module.m[1].x.b", "x.a", "module.m[1].x.b"),
            ("", "module.m.x.a", "x.b", "module.m.x.a", "x.b"),
            (
                "",
                r#"module.m["k"].x.a"#,
                r#"x.b["k"]"#,
                r#"module.m["k"].x.a"#,
                r#"x.b["k"]"#,
            ),
            (
                "",
                "module.m.x.a",
                "module.n.module.o.x.a",
                "module.m.x.a",
                "module.n.module.o.x.a",
            ),
            // modules with all their resources
            (
                "",
                "module.m",
                "module.n",
                "module.m.x.a[0]",
                "module.n.x.a[0]",
            ),
            (
                "",
                "module.m",
                "module.n",
                "module.m[1].x.a",
                "module.n[1].x.a",
            ),
            (
                "",
                "module.m",
                "module.n",
                "module.m.module.o[2].x.a",
                "module.n.module.o[2].x.a",
            ),
            (
                "",
                "module.m",
                "module.m[0]",
                "module.m.x.a",
                "module.m[0].x.a",
            ),
            (
                "",
                "module.m[1]",
                "module.m",
                "module.m[1].x.a",
                "module.m.x.a",
            ),
            (
                "",
                "module.m[1]",
                r#"module.m["k"]"#,
                "module.m[1].x.a",
                r#"module.m["k"].x.a"#,
            ),
            (
                "",
                "module.m",
                "module.n.module.o",
                "module.m[1].x.a",
                "module.n.module.o[1].x.a",
            ),
            (
                "",
                "module.m.module.o",
                "module.o",
                "module.m.module.o.x.a",
                "module.o.x.a",
            ),
            // within the instances of a module
            ("module.i", "x.a", "x.b", "module.i.x.a", "module.i.x.b"),
            (
                "module.i[1]",
                "x.a",
                "x.b",
                "module.i[1].x.a",
                "module.i[1].x.b",
            ),
            (
                "module.i[1]",
                "module.m",
                "module.n[0]",
                "module.i[1].module.m.x.a",
                "module.i[1].module.n[0].x.a",
            ),
        ];
        for (block_module, from, to, address, expected) in moves {
            let moved = applied(block_module, from, to, address);
            assert_eq!(
                moved.as_deref(),
                Some(expected),
                "{from} to {to}: {address}"
            );
        }
    }

    #[test]
    fn moved_blocks_do_not_change_other_addresses() {
        let stays = [
            ("", "x.a", "x.b", "x.c"),
            ("", "x.a", "x.b", "y.a"),
            ("", "x.a", "x.b", "data.x.a"),
            ("", "x.a", "x.b", "module.m.x.a"),
            ("module.i", "x.a", "x.b", "x.a"),
            ("module.i[0]", "x.a", "x.b", "module.i[1].x.a"),
            // one instance without a key
            ("", "x.a", "x.a[0]", "x.a[1]"),
            ("", "x.a", r#"x.b["k"]"#, "x.a[0]"),
            ("", "x.a[0]", "x.b", "x.a"),
            ("", "module.m", r#"module.m["k"]"#, "module.m[0].x.a"),
            // the module of a resource, and all but the last of a module, are one instance
            ("", "module.m.x.a", "module.n.x.a", "module.m[0].x.a"),
            ("", "module.m.x.a", "x.a", "module.m[0].x.a"),
            (
                "",
                "module.m.module.o",
                "module.n.module.o",
                "module.m[0].module.o.x.a",
            ),
            ("", "module.m", "module.n", "module.mm.x.a"),
            ("", "module.m", "module.n", "x.m"),
            // Terraform refuses it
            ("", "module.m", "x.a", "module.m.x.a"),
        ];
        for (block_module, from, to, address) in stays {
            assert_eq!(
                applied(block_module, from, to, address),
                None,
                "{from} to {to}: {address}"
            );
        }
    }

    #[test]
    fn removed_blocks_cover_all_instances_without_a_key() {
        let covers = |from: &str, block_module: &str, address: &str| {
            endpoint(from)
                .unwrap()
                .covers(&path(block_module), &Address::parse(address).unwrap())
        };
        for (from, block_module, address) in [
            ("x.a", "", "x.a"),
            ("x.a", "", "x.a[1]"),
            ("x.a", "", r#"x.a["k"]"#),
            ("module.m", "", "module.m.x.a"),
            ("module.m", "", "module.m[0].module.o.x.a[1]"),
            ("module.m.x.a", "", "module.m[0].x.a"),
            ("x.a", "module.i[1]", "module.i[1].x.a"),
            ("data.x.a", "", "data.x.a"),
        ] {
            assert!(covers(from, block_module, address), "{from} {address}");
        }
        for (from, block_module, address) in [
            ("x.a", "", "x.b"),
            ("x.a", "", "y.a"),
            ("x.a", "", "data.x.a"),
            ("x.a", "", "module.m.x.a"),
            ("module.m", "", "module.n.x.a"),
            ("module.m", "", "x.m"),
            ("module.m.x.a", "", "module.m.module.o.x.a"),
            ("x.a", "module.i", "x.a"),
            ("x.a", "module.i[1]", "module.i[0].x.a"),
            ("x.a[0]", "", "x.a[1]"),
        ] {
            assert!(!covers(from, block_module, address), "{from} {address}");
        }
    }

    #[test]
    fn import_blocks_name_one_instance() {
        let named = |text: &str, block_module: &str| {
            let address = endpoint(text)?.instance_address(&path(block_module))?;
            Some(address.to_string())
        };
        for (text, block_module, expected) in [
            ("x.a", "", Some("x.a")),
            ("x.a[0]", "", Some("x.a[0]")),
            (r#"x.a["a.b[0]"]"#, "", Some(r#"x.a["a.b[0]"]"#)),
            (
                r#"module.m["k"].module.o[0].x.a"#,
                "",
                Some(r#"module.m["k"].module.o[0].x.a"#),
            ),
            ("x.a", "module.i[1]", Some("module.i[1].x.a")),
            ("module.m", "", None),
            // not a literal
            ("x.a[each.key]", "", None),
            ("x.a[var.n]", "", None),
            (r#"x.a["k-${var.n}"]"#, "", None),
            // not an address
            ("x", "", None),
            ("x.a.b", "", None),
            ("x[0].a", "", None),
            ("module", "", None),
            ("module.m[0][1]", "", None),
            ("x.a[-1]", "", None),
            ("x.a[1.5]", "", None),
            (r#""x.a""#, "", None),
            ("f(x)", "", None),
        ] {
            assert_eq!(named(text, block_module).as_deref(), expected, "{text}");
        }
    }

    #[test]
    fn a_key_that_is_not_a_literal_can_match_any_instance() {
        let expression = |text: &str| {
            let block = block("main.tf", &format!("import {{\n  to = {text}\n}}\n"));
            block.body().attribute("to").unwrap().clone()
        };
        for (text, address, expected) in [
            ("x.a[each.key]", r#"x.a["k"]"#, true),
            ("x.a[each.key]", "x.a[0]", true),
            ("x.a[each.key]", "x.b[0]", false),
            ("x.a[1]", "x.a[0]", false),
            ("module.m[each.key].x.a[1]", r#"module.m["k"].x.a[1]"#, true),
            (
                "module.m[each.key].x.a[1]",
                r#"module.m["k"].x.a[0]"#,
                false,
            ),
        ] {
            let endpoint = MoveEndpoint::from_expression_any_key(&expression(text)).unwrap();
            let address = Address::parse(address).unwrap();
            let covers = endpoint.covers(&ModulePath::default(), &address);
            assert_eq!(covers, expected, "{text} {address}");
        }
        for text in ["x.a[each.key][0]", "x.a[0][each.key]"] {
            assert_eq!(
                MoveEndpoint::from_expression_any_key(&expression(text)),
                None,
                "{text}"
            );
        }
    }

    #[test]
    fn addresses_in_json_are_strings() {
        let text = r#"{ "moved": [{ "from": "x.a[0]", "to": "module.m[\"k\"].x.a" }] }"#;
        let moved = MovedBlock::from_block(&block("main.tf.json", text)).unwrap();
        let address = Address::parse("x.a[0]").unwrap();
        let to = moved.apply(&ModulePath::default(), &address).unwrap();
        assert_eq!(to.to_string(), r#"module.m["k"].x.a"#);
    }

    #[test]
    fn moved_blocks_run_in_the_order_of_terraform() {
        let after = |a: (&str, &str), b: (&str, &str)| {
            moved(a.0, a.1)
                .scope(&[])
                .runs_after(&moved(b.0, b.1).scope(&[]))
        };
        assert!(after(("x.b", "x.c"), ("x.a", "x.b")));
        assert!(!after(("x.a", "x.b"), ("x.b", "x.c")));
        assert!(after(("x.b[0]", "x.c"), ("x.a", "x.b[0]")));
        assert!(!after(("x.b[0]", "x.c"), ("x.a", "x.b[1]")));
        assert!(after(("module.n.x.a", "x.a"), ("module.m", "module.n")));
        assert!(after(("module.m", "module.n"), ("module.m.x.a", "x.a")));
        let inner = |module: &str| moved("x.a", "x.b").scope(&[module.into()]);
        let outer = moved("module.i", "module.j").scope(&[]);
        assert!(inner("j").runs_after(&outer));
        assert!(!outer.runs_after(&inner("j")));
        assert!(!inner("k").runs_after(&outer));
    }
}
