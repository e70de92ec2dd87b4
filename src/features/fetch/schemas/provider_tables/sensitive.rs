//! Generates `sensitive_attributes.json` from the real provider schemas, when the provider tables
//! are updated.
//!
//! The table lists the attributes that a schema marks as sensitive or write-only. State written by
//! older versions of Terraform or OpenTofu doesn't flag them, so we need this list to avoid caching
//! secrets.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use serde::Deserialize as _;
use serde_json::{Value as Json, json};

use super::{RealSchema, entries, in_repository, read_json};

/// Attributes that can contain a secret, or a copy of one, even though their schemas don't mark
/// them as sensitive.
const UNMARKED: [(&str, &str); 5] = [
    ("aws_cloudfront_distribution", "origin.custom_header.value"),
    ("aws_dx_macsec_key_association", "cak"),
    ("helm_release", "manifest"),
    ("helm_release", "metadata.values"),
    ("helm_release", "resources"),
];

type Paths<'a> = BTreeSet<Vec<&'a str>>;

/// Adds the schemas' sensitive paths to the table. Existing paths are never removed, because state
/// may still contain attributes from older provider versions.
pub(super) fn extend_table(schemas: &BTreeMap<String, RealSchema>) {
    let file = in_repository("src/identity/sensitive_attributes.json");
    let old = read_json(&file);
    let mut table = BTreeMap::new();
    for (label, line) in entries(&old) {
        table.insert(label, Paths::deserialize(&line["paths"]).unwrap());
    }
    for (provider, RealSchema { schema, .. }) in schemas {
        let blocks = entries(&schema["resource_schemas"])
            .chain(entries(&schema["data_source_schemas"]))
            .chain([(provider.as_str(), &schema["provider"])]);
        for (label, block) in blocks {
            collect_paths(&block["block"], &[], table.entry(label).or_default());
        }
    }
    for (label, path) in UNMARKED {
        table
            .entry(label)
            .or_default()
            .insert(path.split('.').collect());
    }
    table.retain(|_, paths| !paths.is_empty());
    let lines = table
        .iter()
        .map(|(label, paths)| format!("\"{label}\":{}", json!({ "paths": paths })));
    fs::write(
        file,
        format!("{{\n{}\n}}\n", Vec::from_iter(lines).join(",\n")),
    )
    .unwrap();
}

fn collect_paths<'a>(block: &'a Json, above: &[&'a str], paths: &mut Paths<'a>) {
    for (name, attribute) in entries(&block["attributes"]) {
        let path = [above, &[name]].concat();
        if attribute["sensitive"] == true || attribute["write_only"] == true {
            paths.insert(path);
        } else {
            collect_paths(&attribute["nested_type"], &path, paths);
        }
    }
    for (name, nested) in entries(&block["block_types"]) {
        collect_paths(&nested["block"], &[above, &[name]].concat(), paths);
    }
}
