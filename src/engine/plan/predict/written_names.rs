//! Lists the names that a stack's blocks give their objects, even if the rest of the ID is unknown.
//!
//! ```hcl
//! # The user has copied this block from another stack. Both accounts are unknown.
//! resource "aws_iam_role" "deploy" { name = "deploy-${var.env}" }
//! ```
//!
//! The two roles may or may not collide, so a matching name proves nothing. It is still enough for
//! the editor to show a note on a block that the user has just typed.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::naming::is_name_argument;
use gantrycd_identity::overlap::{OverlapEffect, OverlapRole, OverlapRule, OverlapType};
use gantrycd_identity::{
    Address, Mode, PlacementPart, ProviderRules, ResourceType, RowTags, TagScheme,
};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::ResourceId;

use super::object_names::name_argument;
use crate::evaluation::{Evaluation, Evaluations, Instance, PlannedObject as _, StackConfigReader};
use crate::model::{Place, PlaceMatch, ScopeKey};
use crate::predict::object_names::first_variable;

/// The maximum number of instances to evaluate per block.
const MAX_INSTANCES: usize = 64;

/// The configured name of a resource whose type requires unique names.
pub struct WrittenName {
    pub block: ResourceId,
    pub address: Address,
    /// The name, which may have holes for inputs.
    name: Arc<str>,
    /// All arguments that distinguish objects of this type, including the name itself and, for
    /// example, a DNS record's zone.
    qualifiers: Vec<(&'static str, Qualifier)>,
    /// The gantrycd tags, or `None` if they are unknown.
    tags: Option<RowTags>,
    place: Place,
    /// Whether the name is only unique within its scope, as opposed to globally.
    needs_scope: bool,
    /// The account, project or subscription ID, or the hole for its label.
    pub scope: Option<Arc<str>>,
    /// The `scopes` key that would supply the unknown scope.
    pub missing_scope: Option<ScopeKey>,
    has_assumed_scope: bool,
}

/// What is known about an argument that distinguishes objects.
enum Qualifier {
    Unset,
    Known(Arc<str>),
    /// The value is unknown and comes from a resource or module in the same stack.
    Own,
    /// The value depends on this unknown root variable.
    Variable(ArcStr),
    Unknown,
}

impl WrittenName {
    /// Whether this new resource has the same name as `other`, with nothing known that
    /// distinguishes their objects.
    pub fn may_repeat(&self, other: &Self) -> bool {
        let mut pairs = self.qualifiers.iter().zip(&other.qualifiers);
        self.name == other.name
            && self.address.resource_type == other.address.resource_type
            && self.tags.clone().unwrap_or_default() == other.tags.clone().unwrap_or_default()
            && self.place.compare(other.place) != PlaceMatch::Apart
            && pairs.all(|((_, own), (_, other))| match (own, other) {
                (Qualifier::Known(own), Qualifier::Known(other)) => own.eq_ignore_ascii_case(other),
                // The parent is in this stack. If it was copied too, the note goes on its block
                // instead.
                (Qualifier::Own, _) => false,
                _ => true,
            })
    }

    /// Whether the two resources are the same object, unless an unknown or assumed scope separates
    /// them.
    pub fn differs_only_by_scope(&self, other: &Self) -> bool {
        let mut qualifiers = self.qualifiers.iter().chain(&other.qualifiers);
        self.may_repeat(other)
            && [self, other]
                .iter()
                .any(|it| it.needs_scope && (it.missing_scope.is_some() || it.has_assumed_scope))
            && qualifiers.all(|(_, it)| matches!(it, Qualifier::Known(_) | Qualifier::Unset))
    }

    /// Describes each unknown value that could distinguish two objects with this name, for use in
    /// messages.
    pub fn list_unknown_parts(&self) -> Vec<String> {
        let resource_type = &self.address.resource_type;
        let behavior = ProviderRules::for_type(resource_type).behavior;
        let mut parts = Vec::new();
        if self.needs_scope && self.missing_scope.is_some() {
            parts.push(format!("the {}", behavior.scope_noun()));
        }
        if self.place.region.is_none()
            && behavior.has_regional_names()
            && ResourceType::find(resource_type).may_be_regional()
        {
            parts.push("the region".to_owned());
        }
        for (argument, qualifier) in &self.qualifiers {
            match qualifier {
                Qualifier::Own | Qualifier::Unknown => parts.push(format!("`{argument}`")),
                Qualifier::Variable(name) => parts.push(format!("`var.{name}`")),
                Qualifier::Unset | Qualifier::Known(_) => {}
            }
        }
        if self.tags.is_none() {
            parts.push(format!(
                "a {} that could set a realm",
                TagScheme::for_type(resource_type).noun
            ));
        }
        parts
    }
}

pub(crate) fn list_written_names<'a>(evaluations: &'a Evaluations<'a>) -> Vec<WrittenName> {
    let evaluation = if evaluations.stack.completeness.lacks_var_files() {
        evaluations.without_defaults
    } else {
        evaluations.with_defaults
    };
    let mut reader = NameReader {
        evaluations,
        evaluation,
        tags: StackConfigReader::new(evaluations.tree, evaluation),
    };
    let mut names = Vec::new();
    for (module_node, node) in evaluations.tree.current_nodes() {
        let modules = evaluation.module_instances(module_node);
        for (position, block) in node.module.resources().iter().enumerate() {
            let arguments = list_key_arguments(block);
            if arguments.is_empty() || block.base().is_opted_out() {
                continue;
            }
            let id = ResourceId::new(module_node, position);
            let instances = evaluation.list_instances(module_node, &modules, block);
            for instance in instances.into_iter().take(MAX_INSTANCES) {
                if let Instance::Known(address) = instance {
                    names.extend(reader.read(id, address, &arguments));
                }
            }
        }
    }
    names
}

/// Lists the arguments whose combined values must be unique for a block's type. The list is empty
/// if no rule requires uniqueness.
pub(super) fn list_key_arguments(block: &MergedBlock) -> Vec<&'static str> {
    let Some((Mode::Managed, resource_type, _)) = block.base().resource() else {
        return Vec::new();
    };
    let known = ResourceType::find(resource_type);
    match find_name_rule(resource_type) {
        // Prefer the rule, which can be stricter than the ID: a storage account's name must be
        // unique across resource groups.
        Some(rule) => rule.naming_arguments().collect(),
        None if known.has_predictable_id() => known.used_arguments().collect(),
        None => Vec::new(),
    }
}

/// Finds the overlap rule that requires names of this type to be unique.
fn find_name_rule(resource_type: &str) -> Option<&'static OverlapRule> {
    let rules = OverlapType::find(resource_type)
        .into_iter()
        .flat_map(|it| &it.rules);
    rules.map(|id| id.rule()).find(|rule| {
        rule.role == OverlapRole::Slot
            && rule.effect != OverlapEffect::Shares
            && rule.is_unconditional()
            && !rule.has_entries()
            && rule.naming_arguments().any(|it| is_name_argument(resource_type, it))
            // Skip rules that need a nested block, which may be absent, like `vpc` in a public
            // zone.
            && rule.naming_arguments().all(|it| !it.contains('.'))
    })
}

struct NameReader<'a> {
    evaluations: &'a Evaluations<'a>,
    evaluation: &'a Evaluation<'a>,
    tags: StackConfigReader<'a>,
}

impl NameReader<'_> {
    fn read(
        &mut self,
        id: ResourceId,
        address: Address,
        arguments: &[&'static str],
    ) -> Option<WrittenName> {
        let evaluation = self.evaluation;
        let block = self.evaluations.resource(id);
        let instance = evaluation.instance_at(&address, block)?;
        let (argument, name) = name_argument(evaluation, &instance)?;
        let (name, mut variable) = match name.to_visible_text() {
            Some(text) => (text, None),
            None if let Some(text) = name.known_parts().filter(|it| it.only_needs_inputs()) => {
                (Arc::from(&**text), first_variable(text))
            }
            // An entirely unknown name such as `var.name` is often shared by unrelated blocks.
            None => return None,
        };
        let provider = evaluation.placed_provider(&instance)?;
        // Skip clusters, servers and emulators, since most stacks have their own.
        let is_in_cloud = provider.endpoint.is_none() && !provider.may_be_emulated;
        if !is_in_cloud || provider.is_turned_off() || !arguments.contains(&&*argument) {
            return None;
        }
        let tags = self
            .tags
            .instance_config(id, &instance, None)
            .planned_tags(None);
        let tags = tags.ok().map(|(_, all)| all);
        if tags.as_ref().is_some_and(|it| it.identity.is_some()) {
            // With an identity tag, the user decides which objects are the same.
            return None;
        }
        let module = self.evaluations.stack.node_module(id.module_node);
        let qualifiers: Vec<_> = arguments
            .iter()
            .map(|&path| {
                let value = evaluation.argument_at(&instance, path);
                let qualifier = match value.to_visible_text() {
                    Some(text) => Qualifier::Known(text),
                    None if value.is_null() => Qualifier::Unset,
                    None if *path == *argument => variable
                        .take()
                        .map_or(Qualifier::Unknown, Qualifier::Variable),
                    None if block
                        .attribute(path)
                        .is_some_and(|it| module.refers_to_resource_or_call(&it.value)) =>
                    {
                        Qualifier::Own
                    }
                    None => Qualifier::Unknown,
                };
                (path, qualifier)
            })
            .collect();
        let object = evaluation.object(instance);
        let [account, _] = object.scope();
        let scope_argument = provider
            .rules
            .behavior
            .placement_argument(PlacementPart::Account);
        // The `scopes` setting doesn't apply to a resource that sets its own `project`.
        let is_global = ResourceType::find(&address.resource_type).has_globally_unique_name();
        let (scope, missing_scope) = if is_global {
            (None, None)
        } else if account.is_some()
            || scope_argument.is_some_and(|it| !object.argument(it).is_null())
        {
            (account, None)
        } else {
            (object.label(), provider.missing_scope().cloned())
        };
        let place = self
            .evaluations
            .find_place(&address, block)
            .for_own_names(&address);
        Some(WrittenName {
            block: id,
            name,
            qualifiers,
            tags,
            place: Place {
                scope: place.scope.filter(|_| !is_global),
                ..place
            },
            needs_scope: match find_name_rule(&address.resource_type) {
                _ if is_global => false,
                Some(rule) => rule.has_scope(),
                None => scope.is_some() || object.predict_id().is_none(),
            },
            scope,
            missing_scope,
            has_assumed_scope: provider.has_assumed_scope(),
            address,
        })
    }
}
