//! Decides whether an edit to a resource could affect another stack at all: whether a new resource
//! could collide with another stack's object, and whether an update might really be a replacement.
//!
//! ```hcl
//! resource "aws_vpc" "main" {}
//! resource "aws_security_group" "web" {
//!   name   = "web"
//!   vpc_id = aws_vpc.main.id
//! }
//! ```
//!
//! If both blocks are new, neither can collide with anything: the VPC's ID is generated, and the
//! group's name only has to be unique within that VPC.

use std::collections::BTreeSet;

use gantrycd_base::versions::Versions;
use gantrycd_identity::overlap::{OverlapRole, OverlapType};
use gantrycd_identity::replacement::{ArgumentChange, ArgumentTrait, ComparedArgument};
use gantrycd_identity::template::split_path;
use gantrycd_identity::{Address, ResourceType};

use super::stack_edits::ResourceEdit;
use super::stack_version::StackVersion;
use crate::evaluation::{BlockInstance, Evaluation};
use crate::model::Action;
use crate::predict::is_plain_name;

/// How a new resource could collide with another stack's object.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum CollisionRisk {
    /// The resource can't collide, because its ID or name is generated, or because it belongs to an
    /// object that the same change creates.
    None,
    /// The resource uses a name or a setting that can exist only once.
    UniqueKey,
    /// The risk is unknown, because no rule describes the resource type.
    NoRule,
}

impl CollisionRisk {
    /// Assesses a new resource. `created` contains all the resource instances that the same change
    /// creates.
    pub(super) fn find(
        evaluation: &Evaluation,
        resource_type: &str,
        resource: &BlockInstance,
        created: &BTreeSet<Address>,
    ) -> Self {
        let known = ResourceType::find(resource_type);
        let is_set = |name: &str| !evaluation.argument_or_blocks(resource, name).is_null();
        let rules = OverlapType::find(resource_type)
            .into_iter()
            .flat_map(|it| &it.rules);
        let mut keys: Vec<Vec<&str>> = rules
            .map(|id| id.rule())
            .filter(|rule| {
                matches!(
                    rule.role,
                    OverlapRole::Slot | OverlapRole::List | OverlapRole::Child
                )
            })
            .filter(|rule| rule.may_have_key(is_set) && !rule.has_own_id())
            .map(|rule| {
                rule.key
                    .iter()
                    .flat_map(|it| it.attributes())
                    .map(|(path, _)| path)
                    .collect()
            })
            .collect();
        let names: Vec<_> = known
            .used_arguments()
            .filter(|it| is_plain_name(resource_type, it))
            .collect();
        let has_generated_name = !names.is_empty() && !names.into_iter().any(is_set);
        if known.has_predictable_id() && !has_generated_name {
            keys.push(known.used_arguments().collect());
        }
        if keys.is_empty() && !known.has_generated_id() && !has_generated_name {
            return Self::NoRule;
        }
        let is_from_new_object = |path: &&str| {
            let sources = evaluation.find_sources(resource, path);
            sources
                .attributes
                .iter()
                .any(|it| it.names_object() && created.contains(&it.address))
        };
        if keys.iter().all(|key| key.iter().any(is_from_new_object)) {
            Self::None
        } else {
            Self::UniqueKey
        }
    }
}

/// Lists the edited arguments that may force replacement, whether or not the plan predicts one.
pub(super) fn list_replacing_arguments(
    edit: &ResourceEdit,
    versions: Versions<(&StackVersion, &BlockInstance)>,
) -> Vec<Box<str>> {
    let stack = versions.new.0.evaluation().stack;
    let is_edited = |name: &str| edit.arguments.iter().any(|it| **it == *name);
    let agrees_with_state = (versions.new.0.plan.zip(edit.row)).is_some_and(|(plan, row)| {
        let extras = &plan.rows[row].extras;
        plan.record(row).is_some()
            && extras.uncertainty.is_none()
            && extras.replacement_uncertainty.is_none()
    });
    // An edit to one of these makes every argument that depends on it look edited too.
    let selectors = ["count", "for_each", "provider"].into_iter();
    let selectors: Vec<_> = selectors
        .filter(|it| is_edited(it))
        .map(Box::from)
        .collect();
    if edit.action == Action::Update && !agrees_with_state && !selectors.is_empty() {
        return selectors;
    }
    let known = ResourceType::find(&edit.address.resource_type);
    let triggers = known
        .may_replace
        .iter()
        .copied()
        .chain(["replace_triggered_by"]);
    let compared = stack
        .list_compared_arguments(&edit.address)
        .filter(|it| !it.has(ArgumentTrait::Updates) && is_edited(split_path(it.path).0))
        .filter(|argument| !is_updated_in_place(argument, versions))
        .filter(|argument| {
            let Versions { old, new } = versions
                .map(|(version, block)| version.digester.digest_argument(block, argument.path));
            // Our comparison with the state tolerates differences in spelling, such as letter case,
            // but the provider may not.
            let is_respelled = old.is_some()
                && new.is_some()
                && !argument.has(ArgumentTrait::List)
                && !argument.path.contains('.');
            // An argument with an ignored part isn't compared with the state at all.
            let is_compared =
                agrees_with_state && !versions.new.1.block.may_ignore_part_of(argument.path);
            old != new && (is_respelled || !is_compared || edit.action == Action::Replace)
        })
        .map(|argument| {
            let is_ignored = versions.map(|(_, it)| it.block.may_ignore_path(argument.path));
            if is_ignored.old && !is_ignored.new {
                "ignore_changes"
            } else {
                split_path(argument.path).0
            }
        });
    let names: BTreeSet<_> = triggers
        .filter(|it| is_edited(it))
        .chain(compared)
        .collect();
    names.into_iter().map(Box::from).collect()
}

/// Whether the argument's value rule shows that the edit is harmless, as growing a disk is.
fn is_updated_in_place(
    argument: &ComparedArgument,
    versions: Versions<(&StackVersion, &BlockInstance)>,
) -> bool {
    // While the argument was ignored, the object's value may have drifted from the code's.
    if !argument.has_value_rule() || versions.old.1.block.may_ignore_part_of(argument.path) {
        return false;
    }
    let Versions { old, new } = versions.map(|(version, block)| {
        let evaluation = &version.digester.evaluation;
        evaluation.read_argument(block, argument).configured
    });
    argument.apply_value_rule(&argument.predict_applied(old), &new) == Some(ArgumentChange::Same)
}
