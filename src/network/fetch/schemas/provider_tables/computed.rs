//! Writes `computed.json` of a provider: the attributes that no configuration can set.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use serde_json::{Value as Json, json};

use super::{RealSchema, entries, in_repository};

/// An attribute that ends with one of these words has no id and no unique name, so the table leaves it out.
const WORDS_WITHOUT_IDS: &str = "all at code count date description etag fingerprint hash \
    labels message mode password reason region state time timestamp token type uid version";

/// Nested attributes are many, so the table has only those that end with one of these words.
const NESTED_WORDS: &str = "account arn arns email endpoint fqdn id ids link uri url";

/// The same for the arguments that the provider computes if they are not set.
const KEPT_WORDS: &str = "ami arn arns group groups id ids instance interface key link \
    network policy role subnets subnetwork";

/// For each type that has an attribute, whether it is only computed there.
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

/// One line for each argument that is optional and computed, with its types.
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

/// Visits each attribute that may have an id. `top` is the top-level block above `block`.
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
