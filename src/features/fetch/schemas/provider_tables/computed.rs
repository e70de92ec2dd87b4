//! Generates a provider's `computed.json` from its real schema, when the provider tables are
//! updated.
//!
//! The table lists the attributes that can't be set in the configuration, so that an ID found in
//! one isn't mistaken for a dependency on another stack. To keep it small, each attribute lists
//! either the types where it is read-only (`only`) or those where it isn't (`except`), whichever is
//! shorter. A third section, `kept`, lists arguments that are both optional and computed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use serde_json::{Value as Json, json};

use super::{RealSchema, entries, in_repository};

/// Top-level attributes ending in one of these words don't hold an ID or unique name, so the table
/// omits them.
const WORDS_WITHOUT_IDS: &str = "all at code count date description etag fingerprint hash \
    labels message mode password reason region state time timestamp token type uid version";

/// There are too many nested attributes to list, so the table only includes those ending in one of
/// these words.
const NESTED_WORDS: &str = "account arn arns email endpoint fqdn id ids link uri url";

/// The `kept` section only includes optional, computed arguments ending in one of these words.
const KEPT_WORDS: &str = "ami arn arns group groups id ids instance interface key link \
    network policy role subnets subnetwork";

/// For one attribute name, maps each resource type that has it to whether it is read-only there.
type TypesOfAttribute<'a> = BTreeMap<&'a str, bool>;

pub(super) fn write_table(provider: &str, real: &RealSchema) {
    let mut attributes = BTreeMap::<String, TypesOfAttribute>::new();
    for (resource_type, schema) in entries(&real.schema["resource_schemas"]) {
        visit_attributes(&schema["block"], None, &mut |name, is_computed| {
            let types = attributes.entry(name).or_default();
            *types.entry(resource_type).or_insert(true) &= is_computed;
        });
    }
    let mut except = Vec::new();
    let mut only = Vec::new();
    for (name, types) in attributes {
        let (computed, configured): (BTreeSet<&str>, _) = types.keys().partition(|it| types[*it]);
        if computed.len() > configured.len() {
            except.push(format!("\"{name}\":{}", json!(configured)));
        } else if !computed.is_empty() {
            only.push(format!("\"{name}\":{}", json!(computed)));
        }
    }
    let version = &real.version;
    let except = except.join(",\n");
    let only = only.join(",\n");
    let kept = list_kept_arguments(real).join(",\n");
    let table = format!(
        "{{\"version\":\"{version}\",\n\"except\":{{\n{except}\n}},\n\"only\":{{\n{only}\n}},\n\
         \"kept\":{{\n{kept}\n}}}}\n"
    );
    let path = in_repository(&format!("src/identity/{provider}/computed.json"));
    fs::write(path, table).unwrap();
}

/// Builds the lines of the `kept` section: each optional, computed argument with the resource types
/// it occurs in.
fn list_kept_arguments(real: &RealSchema) -> Vec<String> {
    let mut kept = BTreeMap::<&str, BTreeSet<&str>>::new();
    for (resource_type, schema) in entries(&real.schema["resource_schemas"]) {
        for (name, attribute) in entries(&schema["block"]["attributes"]) {
            let word = name.rsplit('_').next().unwrap_or_default();
            if attribute["optional"] == true
                && attribute["computed"] == true
                && name != "id"
                && KEPT_WORDS.split_whitespace().any(|it| it == word)
            {
                kept.entry(name).or_default().insert(resource_type);
            }
        }
    }
    let lines = kept.iter();
    (lines.map(|(name, types)| format!("\"{name}\":{}", json!(types)))).collect()
}

/// Calls `visit` with each attribute that could hold an ID, and whether it is read-only. `top` is
/// the top-level block that contains `block`, if any.
fn visit_attributes(block: &Json, top: Option<&str>, visit: &mut impl FnMut(String, bool)) {
    for (name, attribute) in entries(&block["attributes"]) {
        let word = name.rsplit('_').next().unwrap_or_default();
        let is_in = |words: &str| words.split_whitespace().any(|it| it == word);
        let is_computed = attribute["optional"] != true && attribute["required"] != true;
        match top {
            _ if attribute["type"] == "number" || attribute["type"] == "bool" => {}
            None if name != "id" && !is_in(WORDS_WITHOUT_IDS) => visit(name.into(), is_computed),
            Some(top) if is_in(NESTED_WORDS) => visit(format!("{top}.{name}"), is_computed),
            _ => {}
        }
        visit_attributes(&attribute["nested_type"], top.or(Some(name)), visit);
    }
    for (name, nested) in entries(&block["block_types"]) {
        if top.is_none() {
            visit(name.into(), false);
        }
        visit_attributes(&nested["block"], top.or(Some(name)), visit);
    }
}
