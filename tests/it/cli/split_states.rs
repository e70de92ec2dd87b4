//! Measures how many of the references in real state files would still be detected if the two
//! resources were in different stacks.
//!
//! The only test, at the end of this file, works in two steps. [`add_references`] finds the
//! resources (*consumers*) whose attributes contain the ARN, ID or name of one of their
//! dependencies (*owners*), and keeps one example for each combination of types and attribute.
//! [`is_detected`] then puts each pair in separate stacks, deletes the owner's block, and expects a
//! finding that points to the consumer. At most 3% of the examples may be missed.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use gantrycd_support::example::Example;
use indoc::formatdoc;
use rayon::prelude::*;
use serde_json::Value;

use crate::cli::{json, run};

/// The attributes by which other resources refer to an object.
const IDENTIFYING_ATTRIBUTES: [&str; 3] = ["arn", "id", "name"];

/// The attributes that describe or name a resource's own object, and so aren't references.
const NON_REFERENCE_ATTRIBUTES: [&str; 7] = [
    "arn",
    "description",
    "id",
    "labels",
    "name",
    "tags",
    "tags_all",
];

/// One resource instance in a state file. `block` is the entry in `resources` that contains it.
#[derive(Clone)]
struct Resource {
    block: Value,
    instance: Value,
}

/// A reference in which `attribute` of `consumer` contains the ID or name of `owner`.
struct Reference {
    consumer: Resource,
    attribute: String,
    owner: Resource,
}

impl Resource {
    /// Returns a string field of the block, such as `type`, or an empty string if it's missing.
    fn field(&self, key: &str) -> &str {
        self.block[key].as_str().unwrap_or_default()
    }

    /// Returns the address without instance keys, as it appears in `dependencies`.
    fn address(&self) -> String {
        // Splitting at brackets leaves the instance keys at the odd positions.
        let modules = self.field("module").split(['[', ']']).step_by(2);
        let address = [
            &String::from_iter(modules),
            self.field("type"),
            self.field("name"),
        ]
        .join(".");
        address.trim_start_matches('.').to_owned()
    }

    /// Returns the values of the [`IDENTIFYING_ATTRIBUTES`].
    fn names(&self) -> impl Iterator<Item = &str> {
        IDENTIFYING_ATTRIBUTES
            .iter()
            .filter_map(|key| self.instance["attributes"][key].as_str())
    }

    /// Returns whether this resource creates an AWS object with its own ARN. A setting such as a
    /// bucket policy doesn't, because it reuses the ID of the object that it configures, and an
    /// `aws_default_*` resource only adopts an object.
    fn is_object(&self) -> bool {
        self.field("mode") == "managed"
            && self.field("type").starts_with("aws_")
            && !self.field("type").starts_with("aws_default_")
            && self.instance["attributes"]["arn"]
                .as_str()
                .is_some_and(|arn| !arn.is_empty())
    }

    /// Returns a state file that contains only this instance, under the resource name `it`.
    fn to_state(&self, lineage: &str) -> String {
        let instance = json!({ "attributes": self.instance["attributes"] });
        let resource = json!({
            "mode": "managed", "type": self.block["type"], "name": "it",
            "provider": self.block["provider"], "instances": [instance],
        });
        json!({ "version": 4, "serial": 1, "lineage": lineage, "resources": [resource] })
            .to_string()
    }
}

/// Returns whether `text` is one of the strings in `value`, including embedded JSON but not tags.
fn contains_string(value: &Value, text: &str) -> bool {
    match value {
        Value::String(own) if own.starts_with(['{', '[']) => {
            own.parse().is_ok_and(|it| contains_string(&it, text))
        }
        Value::String(own) => own == text,
        Value::Array(elements) => elements.iter().any(|it| contains_string(it, text)),
        Value::Object(members) => {
            let mut members = members.iter();
            members.any(|(key, it)| !key.starts_with("tag") && contains_string(it, text))
        }
        _ => false,
    }
}

/// Returns all states under `path`, including those embedded in test cases, where a `#- PATH` line
/// starts each file.
fn read_states(path: &Path) -> Vec<Value> {
    if let Ok(entries) = fs::read_dir(path) {
        let mut paths = Vec::from_iter(entries.map(|entry| entry.unwrap().path()));
        paths.sort();
        return paths.iter().flat_map(|path| read_states(path)).collect();
    }
    // An emulator's all-zero account is never compared, so replace it with an ordinary one.
    let text = fs::read_to_string(path)
        .unwrap_or_default()
        .replace("000000000000", "111122223333");
    let files = text
        .split("\n#- ")
        .filter_map(|file| file[file.find('{')?..].parse().ok());
    files
        .filter(|state: &Value| state["version"] == 4)
        .collect()
}

/// Adds the first reference of each kind in `state`. A kind is `TYPE.ATTRIBUTE -> OWNER_TYPE`.
fn add_references(state: &Value, kinds: &mut BTreeMap<String, Reference>) {
    let mut resources = Vec::new();
    for block in state["resources"].as_array().into_iter().flatten() {
        let instances = block["instances"].as_array().into_iter().flatten();
        resources.extend(instances.map(|instance| Resource {
            block: block.clone(),
            instance: instance.clone(),
        }));
    }
    for consumer in resources.iter().filter(|it| it.field("mode") == "managed") {
        let owners = resources.iter().filter(|owner| {
            owner.is_object()
                && contains_string(&consumer.instance["dependencies"], &owner.address())
        });
        for owner in owners {
            // A name that several objects share doesn't show which of them is meant.
            let is_unique = |name: &&str| {
                let objects = resources.iter().filter(|it| it.is_object());
                objects
                    .filter(|it| it.names().any(|own| own == *name))
                    .count()
                    == 1
            };
            let names = Vec::from_iter(owner.names().filter(is_unique));
            for (attribute, value) in consumer.instance["attributes"]
                .as_object()
                .into_iter()
                .flatten()
            {
                if NON_REFERENCE_ATTRIBUTES.contains(&&**attribute)
                    || !names
                        .iter()
                        .any(|name| !name.is_empty() && contains_string(value, name))
                {
                    continue;
                }
                let kind = format!(
                    "{}.{attribute} -> {}",
                    consumer.field("type"),
                    owner.field("type")
                );
                kinds.entry(kind).or_insert_with(|| Reference {
                    consumer: consumer.clone(),
                    attribute: attribute.clone(),
                    owner: owner.clone(),
                });
            }
        }
    }
}

/// Splits a reference into two stacks and deletes the owner's block. Returns whether a finding in
/// the owner's stack points to the consumer.
fn is_detected(reference: &Reference) -> bool {
    let Reference {
        consumer,
        attribute,
        owner,
    } = reference;
    let workspace = Example::empty();
    let arn = owner.instance["attributes"]["arn"].as_str().unwrap();
    // Put both stacks in the owner's account. Some ARNs, such as a bucket's, don't name one.
    let account = arn
        .split(':')
        .nth(4)
        .filter(|it| it.len() == 12)
        .unwrap_or("111122223333");
    workspace.write(
        "gantrycd.hcl",
        formatdoc! {r#"
            stack "*" {{
              scopes = {{ aws = "{account}" }}
            }}
        "#},
    );
    // The owner is in the state but not in the code, so the next apply destroys it.
    workspace.write("owner/main.tf", "locals {}\n");
    workspace.write("owner/terraform.tfstate", owner.to_state("owner"));
    // The consumer's code only sets the referring attribute, with any `${` escaped.
    let body = json!({ attribute: consumer.instance["attributes"][attribute] });
    let block = json!({ "resource": { consumer.field("type"): { "it": body } } });
    workspace.write(
        "consumer/main.tf.json",
        block.to_string().replace("${", "$${"),
    );
    workspace.write("consumer/terraform.tfstate", consumer.to_state("consumer"));
    let report = json(&run(workspace.root(), &["check", "--format", "json"]));
    let mut findings = report["findings"].as_array().unwrap().iter();
    findings.any(|finding| {
        let mut related = finding["related"].as_array().unwrap().iter();
        finding["stack"] == "owner"
            && related.any(|it| it["path"].as_str().unwrap().starts_with("consumer/"))
    })
}

#[test]
fn nearly_all_references_in_real_state_files_are_detected_when_split_across_two_stacks() {
    let tests = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests");
    let mut kinds = BTreeMap::new();
    for folder in ["example", "data/cases/real", "data/cases/incidents"] {
        for state in read_states(&tests.join(folder)) {
            add_references(&state, &mut kinds);
        }
    }
    let missed = kinds
        .par_iter()
        .filter(|(_, reference)| !is_detected(reference));
    let missed: Vec<_> = missed.map(|(kind, _)| kind).collect();
    println!("of {} kinds, these are missed: {missed:#?}", kinds.len());
    assert!(kinds.len() >= 50, "too few examples for a meaningful rate");
    assert!(missed.len() * 100 <= kinds.len() * 3, "over 3% were missed");
}
