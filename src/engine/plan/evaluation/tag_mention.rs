//! Finds out whether the configuration of a stack can set a gantrycd tag.
//!
//! Most stacks have no key such as `"gantrycd:resource-identity"` in their code or variables, and
//! decode no file that could have one. Most of their tags then need no evaluation.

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
