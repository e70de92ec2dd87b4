//! Cheaply determines whether a stack's configuration could set a gantrycd tag, such as
//! `gantrycd:resource-identity`, which overrides a resource's identity.
//!
//! Most stacks don't mention these tags in their code or variables, and don't decode a data file
//! that might contain one. The planner can then skip evaluating most of their tags.

use gantrycd_inputs::config::mentions_gantrycd_tag;
use gantrycd_inputs::project::{InputVariables, ModuleTree};
use gantrycd_language::eval::Value;

use crate::model::TagMention;

pub(crate) fn find_tag_mention(tree: &ModuleTree, inputs: &InputVariables) -> TagMention {
    let modules = || tree.distinct_modules();
    if modules().any(|module| module.may_use_gantrycd_tag() || module.may_decode_data())
        || inputs.values.values().any(value_mentions_gantrycd)
    {
        TagMention::InCode
    } else if modules().any(|it| it.files.iter().any(|file| file.mentions_gantrycd())) {
        TagMention::WithoutEffect
    } else {
        TagMention::None
    }
}

fn value_mentions_gantrycd(value: &Value) -> bool {
    value.as_text().is_some_and(mentions_gantrycd_tag)
        || value
            .entries()
            .iter()
            .any(|it| mentions_gantrycd_tag(&it.key))
        || value.children().any(value_mentions_gantrycd)
}
