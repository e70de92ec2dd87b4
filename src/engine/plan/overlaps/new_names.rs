//! Detects new resources that would get the same name, even if their account or some arguments are
//! unknown.
//!
//! ```hcl
//! # The account and `var.env` are unknown.
//! resource "aws_iam_role" "web" { name = "web-${var.env}" }
//! resource "aws_iam_role" "copy" { name = "web-${var.env}" }
//! ```
//!
//! Whatever the unknown values are, both roles get the same name in the same account, so the apply
//! fails. This applies to predicted IDs and to *slots*: names or settings that only one resource
//! can own. Names only collide within one *realm*, an optional tag value that separates
//! environments such as emulators.
//!
//! To make such names comparable, we leave a hole for each unknown part that is
//! guaranteed to be equal within the stack: the account or region of a single provider
//! configuration, or a single expression in a single module instance.

use std::cell::Cell;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::rc::Rc;
use std::sync::Arc;

use gantrycd_identity::overlap::{
    KeyInput, KeyValues, OverlapEffect, OverlapKey, OverlapRole, OverlapType, RuleId,
};
use gantrycd_identity::{Address, IdentityRegistry, Mode, PlacementPart, ResourceType, StateRow};
use gantrycd_inputs::project::{ModuleTree, ResourceId, is_editable};
use gantrycd_language::eval::{Hole, HoleKind, Type, Value};
use rustc_hash::FxHashMap;

use crate::evaluation::{BlockInstance, BlockInstances, InstanceId, PlacedProvider, PlannedObject};
use crate::model::{Action, Endpoint, NewName};

use super::{OverlapFinder, OverlapRow, StackConfiguration, values};

/// The existing resources of one type, keyed by name and, if the name depends on an unknown account
/// or region, by a hash of the provider configuration.
pub(super) type NameOwners = FxHashMap<(u64, Option<u64>), (Address, ResourceId)>;

impl OverlapFinder<'_> {
    /// Appends the unique names that a new resource would take. If an existing resource in the same
    /// stack already uses an exclusive name, it is recorded as the owner.
    pub(crate) fn add_new_names(&mut self, row: &OverlapRow, names: &mut Vec<NewName>) {
        let resource_type = &row.address.resource_type;
        for mut new in self.read_names(row) {
            if new.is_exclusive {
                if !self.name_owners.contains_key(resource_type) {
                    let owners = self.find_name_owners(resource_type);
                    self.name_owners.insert(resource_type.clone(), owners);
                }
                let key = (new.key, new.configuration);
                new.owner = self.name_owners[resource_type].get(&key).cloned();
            }
            names.push(new);
        }
    }

    /// Indexes the existing resources of a type by name.
    ///
    /// The names come from the configuration rather than the state, because a single edit may
    /// rename an existing resource and give its old name to the new one.
    fn find_name_owners(&mut self, resource_type: &str) -> NameOwners {
        let mut owners = NameOwners::default();
        let Some(configuration) = self.configuration else {
            return owners;
        };
        for row in configuration.recorded_rows() {
            let stays = matches!(
                row.resolved.change.action,
                Action::Keep | Action::Update | Action::Replace | Action::Rename
            );
            if !stays
                || row.address.mode != Mode::Managed
                || row.address.resource_type != resource_type
            {
                continue;
            }
            for name in self.read_names(&row) {
                if configuration.applies_arguments(&name) {
                    let key = (name.key, name.configuration);
                    owners.entry(key).or_insert((name.address, name.block));
                }
            }
        }
        owners
    }

    /// Computes a resource's predicted ID and slot keys, qualified by its realm. Returns nothing if
    /// the resource opts out or declares its ID in a tag.
    fn read_names(&mut self, row: &OverlapRow) -> Vec<NewName> {
        let Some(reader) = self.configuration.and_then(|it| NameReader::new(it, row)) else {
            return Vec::new();
        };
        let resource_type = &row.address.resource_type;
        if !self
            .registry
            .has_keys(resource_type, &reader.provider.source)
        {
            return Vec::new();
        }
        let mut found: Vec<_> = reader.id_name(self.registry).into_iter().collect();
        let rules = OverlapType::find(resource_type).into_iter();
        for id in rules.flat_map(|known| &known.rules) {
            reader.add_slot_names(*id, &mut found);
        }
        if found.is_empty() {
            return found;
        }
        let known = self.realms.find(row);
        let are_tags_known = known.is_some();
        let tags = known.or_else(|| self.realms.assume(row));
        let Some(tags) = tags.filter(|it| !it.has_declared_id) else {
            return Vec::new();
        };
        for new in &mut found {
            new.is_exclusive &= are_tags_known;
            new.realm.clone_from(&tags.realm);
            if let Some(realm) = &tags.realm {
                new.key = OverlapKey::from(new.key).in_realm(realm).into();
            }
        }
        found
    }
}

impl StackConfiguration<'_> {
    /// Whether an existing resource is still declared and will take its name from its block, with
    /// no `ignore_changes` on the arguments involved.
    fn applies_arguments(&self, name: &NewName) -> bool {
        let evaluation = self.evaluations.with_defaults;
        let Some(resource) = evaluation.resource_at(&name.address) else {
            return false;
        };
        let in_id = ResourceType::find(&name.address.resource_type).used_arguments();
        let in_slot = name.rule.iter().flat_map(|it| it.rule().naming_arguments());
        let mut arguments = in_slot.chain(in_id);
        let instances = evaluation.block_instances(resource.module_instance, resource.block);
        let BlockInstances::Known(instances) = instances else {
            return false;
        };
        instances.contains(name.address.key.as_ref())
            && !arguments.any(|path| resource.block.may_ignore_path(path))
    }
}

/// Tracks which parts of a name are holes.
#[derive(Clone, Copy, Default)]
struct UnknownParts {
    scope: bool,
    unset_location: bool,
    other_placement: bool,
    argument: bool,
}

/// Computes the unique names of one resource, with holes for unknown parts.
struct NameReader<'a, 'c> {
    configuration: &'a StackConfiguration<'c>,
    block: ResourceId,
    address: &'a Address,
    resource: BlockInstance<'c>,
    provider: Rc<PlacedProvider>,
    unknown: Cell<UnknownParts>,
}

impl<'a, 'c> NameReader<'a, 'c> {
    fn new(configuration: &'a StackConfiguration<'c>, row: &OverlapRow<'a>) -> Option<Self> {
        let evaluation = configuration.evaluations.with_defaults;
        let resource = evaluation.resource_at(row.address)?;
        Some(Self {
            configuration,
            block: row.resolved.resource_id?,
            address: row.address,
            provider: evaluation.placed_provider(&resource)?,
            resource,
            unknown: Cell::default(),
        })
    }

    fn id_name(&self, registry: &IdentityRegistry) -> Option<NewName> {
        let resource_type = &self.address.resource_type;
        if !ResourceType::find(resource_type).has_predictable_id() {
            return None;
        }
        let argument = |name: &str| match &self.argument(name)[..] {
            [] => Value::null(Type::Unknown),
            [Some(text)] => Value::text(text),
            _ => Value::unknown(),
        };
        let behavior = self.provider.rules.behavior;
        let attributes = behavior.predict_id(resource_type, &argument, &|it| self.placement(it))?;
        let source = self.provider.source.as_str().into();
        let row = StateRow::new(self.address.clone(), source, attributes);
        let id = registry.claim(&row, false).ok()?.id;
        let name = self.new_name(hash((resource_type, &id)), true);
        Some(NewName {
            id: Some(id),
            ..name
        })
    }

    fn add_slot_names(&self, id: RuleId, names: &mut Vec<NewName>) {
        let rule = id.rule();
        let fails = rule.effect == OverlapEffect::Fails;
        let may_collide = fails || rule.effect != OverlapEffect::Shares && rule.has_scope();
        if rule.role != OverlapRole::Slot || !may_collide || rule.has_entries() {
            return;
        }
        self.unknown.take();
        let source = |input| self.read_input(input);
        for key in rule.keys(&source) {
            let adopts = ResourceType::find(&rule.resource_type).adopts(&source);
            let name = self.new_name(key.into(), fails && adopts == Some(false));
            if name.is_exclusive || name.missing_scope.is_some() {
                names.push(NewName {
                    rule: Some(id),
                    ..name
                });
            }
        }
    }

    fn new_name(&self, key: u64, is_exclusive: bool) -> NewName {
        let unknown = self.unknown.get();
        let missing_scope = if unknown.scope {
            self.provider.missing_scope()
        } else {
            None
        };
        NewName {
            block: self.block,
            address: self.address.clone(),
            key,
            id: None,
            realm: None,
            rule: None,
            is_ignored: is_ignored_at_call(self.configuration.evaluations.tree, self.block),
            configuration: (unknown.scope || unknown.unset_location || unknown.other_placement)
                .then(|| self.hash_configuration()),
            missing_scope: missing_scope.cloned(),
            lacks_only_scope: !unknown.other_placement && !unknown.argument,
            has_unset_location: unknown.unset_location,
            is_exclusive,
            owner: None,
        }
    }

    /// Hashes the resource's provider configuration. The hash outlives this evaluation, so it uses
    /// the module path instead of the evaluation's `InstanceId`.
    fn hash_configuration(&self) -> u64 {
        let block = self.provider.key.as_ref().map(|(instance, position, key)| {
            let module = (*instance != InstanceId::ROOT).then_some(&self.address.module);
            (module, position, key)
        });
        hash((&self.provider.source, block))
    }

    fn read_input<'v>(&self, input: KeyInput) -> KeyValues<'v> {
        let behavior = self.provider.rules.behavior;
        let part = match input {
            KeyInput::Attribute(path) | KeyInput::Written(path) => return self.argument(path),
            KeyInput::Placement(part) => part,
            KeyInput::Provider(path) if behavior.is_scope_argument(path) => PlacementPart::Account,
            KeyInput::Provider(path) => {
                return self.configuration.provider_argument(self.address, path);
            }
            KeyInput::Id | KeyInput::Host | KeyInput::Service => return KeyValues::new(),
        };
        values::known(self.placement(part).map(|text| text.to_string()))
    }

    fn argument<'v>(&self, path: &str) -> KeyValues<'v> {
        if self.is_absent(values::split_path(path).0) {
            return KeyValues::new();
        }
        let evaluations = self.configuration.evaluations;
        let (name, rest) = values::split_path(path);
        let found = evaluations.prove(
            |found: &KeyValues| !found.contains(&None),
            |evaluation| match evaluation.object_at(self.address) {
                Some(object) => values::at_path(&object.argument(name), rest),
                None => values::unknown(),
            },
        );
        let evaluation = evaluations.with_defaults;
        if let [None] = found[..]
            && let Some(code) = evaluation.invariant_argument_source(&self.resource, path)
        {
            self.mark(|unknown| unknown.argument = true);
            let hole = HoleKind::Other.distinct_hole("argument", (&self.address.module, code));
            return values::known(Some(hole));
        }
        found
    }

    /// Whether the block definitely doesn't set an argument. This is a fast path: most arguments
    /// that the rules ask for are unset, and need no evaluation.
    fn is_absent(&self, name: &str) -> bool {
        let block = self.resource.block;
        block.attribute(name).is_none() && block.is_complete() && !block.has_blocks(&[name])
    }

    fn placement(&self, part: PlacementPart) -> Option<Arc<str>> {
        if let Some(known) = self.configuration.placement(self.address, part) {
            return Some(known);
        }
        match part {
            // Leave these unset, because the provider tables have fallbacks for them.
            PlacementPart::Partition | PlacementPart::Declared => return None,
            // Identical code can point each stack at its own cluster, so more than the scope is
            // unknown.
            PlacementPart::Account if self.provider.endpoint == Some(Endpoint::Unknown) => {
                self.mark(|unknown| (unknown.scope, unknown.other_placement) = (true, true))
            }
            PlacementPart::Account => self.mark(|unknown| unknown.scope = true),
            PlacementPart::Region | PlacementPart::Zone if !self.provider.may_set_location => {
                self.mark(|unknown| unknown.unset_location = true);
                return Some(Hole::REGION.as_str().into());
            }
            _ => self.mark(|unknown| unknown.other_placement = true),
        }
        Some(Hole::SCOPE.as_str().into())
    }

    fn mark(&self, change: impl FnOnce(&mut UnknownParts)) {
        let mut unknown = self.unknown.get();
        change(&mut unknown);
        self.unknown.set(unknown);
    }
}

fn is_ignored_at_call(tree: &ModuleTree, block: ResourceId) -> bool {
    let nodes = tree.with_callers(block.module_node);
    let mut calls = nodes.filter_map(|node| Some((node, &node.caller.as_ref()?.1)));
    calls.any(|(node, call)| call.base().is_opted_out() && !is_editable(&node.module.directory))
}

fn hash(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(value)
}
