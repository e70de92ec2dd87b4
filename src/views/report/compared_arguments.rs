//! Says how a resource without an ID is compared with other stacks.
//!
//! Two `aws_iam_role_policy_attachment` resources conflict if they have the same `role` and
//! `policy_arn`. The arguments come from the type's overlap rules.

use gantrycd_base::text::{join_with, quote};
use gantrycd_identity::ProviderRules;
use gantrycd_identity::overlap::{OverlapRole, OverlapType};
use gantrycd_identity::template::split_path;
use gantrycd_inputs::config::MergedBlock;

/// Whether a rule with this role finds conflicts between two resources from their arguments.
pub(crate) fn is_compared_role(role: OverlapRole) -> bool {
    matches!(
        role,
        OverlapRole::Slot | OverlapRole::List | OverlapRole::Child
    )
}

/// Says that a resource has no ID, and how it is compared instead.
pub(crate) fn describe_absent_id(resource_type: &str, block: Option<&MergedBlock>) -> String {
    let comparison = describe_compared_arguments(resource_type, block);
    let comparison = comparison.unwrap_or_else(|| "Not checked for duplicates".to_owned());
    format!("No identity. {comparison}")
}

/// Names the arguments by which a type is compared, or returns `None` if it isn't. Where a rule has
/// alternatives, `block` shows which of them apply.
pub(crate) fn describe_compared_arguments(
    resource_type: &str,
    block: Option<&MergedBlock>,
) -> Option<String> {
    let rules = OverlapType::find(resource_type)?.rules.iter();
    let rules = rules.map(|id| id.rule());
    let rule = rules
        .filter(|it| is_compared_role(it.role))
        .min_by_key(|it| it.role != OverlapRole::Slot)?;
    let mut names = Vec::new();
    for name in rule.naming_arguments() {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    let is_set = |path: &&str| {
        let (name, _) = split_path(path);
        block.is_some_and(|it| it.attribute(name).is_some() || it.has_blocks(&[name]))
    };
    if names.iter().any(is_set) {
        names.retain(is_set);
    }
    let key = match &names[..] {
        [] if OverlapType::is_scope_wide(resource_type) => {
            let scope = ProviderRules::for_type(resource_type).behavior.scope_noun();
            format!("its {scope}")
        }
        [] => return None,
        names => join_with("and", names.iter().map(quote)),
    };
    Some(format!("Compared with other stacks by {key}"))
}
