//! Defines how we identify the objects that hashicorp/azurerm resources manage, so that two stacks
//! managing the same object can be detected.
//!
//! `RULES` is tried in order. Unless an earlier rule decides, for example because of a gantrycd
//! tag, the identity is the normalized `id` attribute, such as
//! `/subscriptions/GUID/resourcegroups/shop`. Knowledge about individual resource types is in the
//! JSON tables that `PROVIDER` includes.

mod behavior;
mod ids;

use arcstr::ArcStr;
use gantrycd_language::eval::is_hole;

use self::behavior::AzureBehavior;
use super::{DefaultTagsSyntax, IdentityRule, ProviderRules, TagRules, TagScheme};
use crate::contract::shared_rules::{DECLARED_ID, FOREIGN_ID, OPT_OUT_TAG, REALM};

pub(super) const PROVIDER: ProviderRules = ProviderRules {
    name: "azurerm",
    sources: &["hashicorp/azurerm"],
    types: include_str!("azurerm/types.json"),
    id_forms: include_str!("azurerm/ids.json"),
    replaces: include_str!("azurerm/replaces.json"),
    replaces_by_version: include_str!("azurerm/replaces_by_version.json"),
    imports: include_str!("azurerm/imports.json"),
    rules: RULES,
    id_prefix: Some(PREFIX),
    ids: Some(ids::ID_RULES),
    tags: Some(TagRules {
        scheme: &TAGS,
        table: include_str!("azurerm/tags.json"),
        oldest_major: 4,
    }),
    keeping_arguments: &[],
    behavior: &AzureBehavior,
};

const TAGS: TagScheme = TagScheme {
    all: None,
    sent: "tags",
    defaults: DefaultTagsSyntax::None,
    may_have_blocks: false,
    ..TagScheme::USUAL
};

const RULES: &[IdentityRule] = &[
    OPT_OUT_TAG,
    REALM,
    DECLARED_ID,
    FOREIGN_ID,
    IdentityRule {
        name: "id",
        question: |_| "Does its ID identify a single object?".into(),
        consulted_sections: |input| vec![input.consulted_attribute("id")],
        apply: |input| Some(input.identity_from_id("id", |id| normalize_azure_id(id))),
    },
];

const PREFIX: &str = "/subscriptions/";

/// Normalizes an Azure resource ID, or a composite ID such as `A|B`. Azure and the provider are
/// inconsistent about case, so the subscription, resource group, provider namespace and type
/// segments are lowercased. Other resource names keep their case.
///
/// # Errors
///
/// Returns the reason why the ID can't be used as an identity.
pub fn normalize_azure_id(id: &str) -> Result<ArcStr, &'static str> {
    let parts =
        id.split('|')
            .enumerate()
            .map(|(index, part)| match part.split_at_checked(PREFIX.len()) {
                Some((prefix, path)) if prefix.eq_ignore_ascii_case(PREFIX) => normalize_path(path),
                _ if index > 0 => Ok(part.to_owned()),
                _ => Err("it does not start with a subscription"),
            });
    Ok(parts.collect::<Result<Vec<_>, _>>()?.join("|").into())
}

fn check_subscription(subscription: &str) -> Result<(), &'static str> {
    let mut digits = subscription.chars().filter(|c| *c != '-');
    let has_groups = subscription.split('-').map(str::len).eq([8, 4, 4, 4, 12]);
    if !has_groups || !digits.clone().all(|c| c.is_ascii_hexdigit()) {
        return Err("its subscription is not a GUID");
    }
    if digits.all(|c| c == '0') {
        return Err("its subscription ID is all zeros, as in examples and emulators");
    }
    Ok(())
}

/// Normalizes an ID, given the `GUID/KEY/VALUE[/KEY/VALUE…]` that follows `/subscriptions/`. The
/// result includes that prefix.
fn normalize_path(path: &str) -> Result<String, &'static str> {
    let (subscription, pairs) = path.split_once('/').unwrap_or((path, ""));
    let mut normal = [PREFIX, subscription].concat();
    if !is_hole(subscription) {
        check_subscription(subscription)?;
        normal.make_ascii_lowercase();
    }
    let segments: Vec<_> = pairs.split('/').collect();
    for (index, pair) in segments.chunks(2).enumerate() {
        let (&[key, value], false) = (pair, pair.contains(&"")) else {
            return Err("its subscription is not followed by pairs of type and name");
        };
        let key = key.to_ascii_lowercase();
        normal.extend(["/", &key, "/"]);
        if key == "providers" || (index == 0 && key == "resourcegroups") {
            normal += &value.to_lowercase();
        } else {
            normal += value;
        }
    }
    Ok(normal)
}
