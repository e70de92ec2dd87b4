//! Tests that references within real state files are still detected across stacks. Wherever a
//! resource's attributes contain the ID or name of one of its recorded dependencies, the test puts
//! the two in separate stacks and deletes the dependency's block. A finding should then name the
//! consumer. At most 3% of the kinds of references may be missed.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use gantrycd_support::example::Example;
use indoc::formatdoc;
use rayon::prelude::*;
use serde_json::Value;

use crate::cli::{json, run};

/// The attributes by which other resources refer to an object.
const NAMES: [&str; 3] = ["arn", "id", "name"];

/// The attributes that describe or name a resource's own object, and so aren't references.
const NO_REFERENCES: [&str; 7] = [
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

/// A reference in which `attribute` of the consumer, `user`, contains the ID or name of `owner`.
struct Reference {
    user: Resource,
    attribute: String,
    owner: Resource,
}

impl Resource {
    fn text(&self, key: &str) -> &str {
        self.block[key].as_str().unwrap_or_default()
    }

    /// Returns the address without instance keys, as it appears in `dependencies`.
    fn address(&self) -> String {
        let modules = self.text("module").split(['[', ']']).step_by(2);
        let address = [
            &String::from_iter(modules),
            self.text("type"),
            self.text("name"),
        ]
        .join(".");
        address.trim_start_matches('.').to_owned()
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        NAMES
            .iter()
            .filter_map(|key| self.instance["attributes"][key].as_str())
    }

    /// Returns whether this is an AWS object with its own ARN. A setting such as a bucket policy
    /// isn't, because it reuses the ID of the object that it configures.
    fn is_object(&self) -> bool {
        self.text("mode") == "managed"
            && self.text("type").starts_with("aws_")
            && !self.text("type").starts_with("aws_default_")
            && self.instance["attributes"]["arn"]
                .as_str()
                .is_some_and(|arn| !arn.is_empty())
    }

    /// Returns a state file that contains only this instance.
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
fn has_text(value: &Value, text: &str) -> bool {
    match value {
        Value::String(own) if own.starts_with(['{', '[']) => {
            own.parse().is_ok_and(|it| has_text(&it, text))
        }
        Value::String(own) => own == text,
        Value::Array(elements) => elements.iter().any(|it| has_text(it, text)),
        Value::Object(members) => {
            let mut members = members.iter();
            members.any(|(key, it)| !key.starts_with("tag") && has_text(it, text))
        }
        _ => false,
    }
}

/// Returns all states under `path`, including those embedded in fixture files.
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
    for user in resources.iter().filter(|it| it.text("mode") == "managed") {
        let owners = resources.iter().filter(|owner| {
            owner.is_object() && has_text(&user.instance["dependencies"], &owner.address())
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
            for (attribute, value) in user.instance["attributes"]
                .as_object()
                .into_iter()
                .flatten()
            {
                if NO_REFERENCES.contains(&&**attribute)
                    || !names
                        .iter()
                        .any(|name| !name.is_empty() && has_text(value, name))
                {
                    continue;
                }
                let kind = format!(
                    "{}.{attribute} -> {}",
                    user.text("type"),
                    owner.text("type")
                );
                kinds.entry(kind).or_insert_with(|| Reference {
                    user: user.clone(),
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
        user,
        attribute,
        owner,
    } = reference;
    let workspace = Example::empty();
    let arn = owner.instance["attributes"]["arn"].as_str().unwrap();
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
    workspace.write("owner/main.tf", "locals {}\n");
    workspace.write("owner/terraform.tfstate", owner.to_state("owner"));
    let body = json!({ attribute: user.instance["attributes"][attribute] });
    let block = json!({ "resource": { user.text("type"): { "it": body } } });
    workspace.write("user/main.tf.json", block.to_string().replace("${", "$${"));
    workspace.write("user/terraform.tfstate", user.to_state("user"));
    let report = json(&run(workspace.root(), &["check", "--format", "json"]));
    let mut findings = report["findings"].as_array().unwrap().iter();
    findings.any(|finding| {
        let mut related = finding["related"].as_array().unwrap().iter();
        finding["stack"] == "owner"
            && related.any(|it| it["path"].as_str().unwrap().starts_with("user/"))
    })
}

#[test]
fn nearly_all_kinds_of_real_references_are_detected_across_stacks() {
    let (tests, mut kinds) = (
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests"),
        BTreeMap::new(),
    );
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
    assert!(kinds.len() >= 50 && missed.len() * 100 <= kinds.len() * 3);
}
