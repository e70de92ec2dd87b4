//! Reads the recording of the state built by the real provider, and of the resources that its plans
//! replace.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_support::terraform;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::stacks::{Catalog, Stack};

/// The resource instances in a state, keyed by address.
pub type Instances = BTreeMap<String, Json>;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Entry {
    /// A hash of the provider's file of stacks and edits, used to detect an outdated recording.
    Hash(String),
    /// A resource instance in the state, before any edit.
    Instance(Json),
    /// The addresses that the plan for an edit replaces.
    Replaces(BTreeSet<String>),
}

/// One provider's recording. The hash is stored under `input`, and each instance and edit under its
/// [`key`].
pub struct Recording(BTreeMap<String, Entry>);

impl Recording {
    pub fn read(catalog: &Catalog) -> Self {
        let entries: BTreeMap<String, Entry> = terraform::read_recorded(&file_name(catalog));
        assert!(
            matches!(&entries["input"], Entry::Hash(hash) if *hash == catalog.hash),
            "run `cargo xtask record_the_replacements`"
        );
        Self(entries)
    }

    pub fn instances(&self, stack: &Stack) -> Instances {
        let instance = |address: &String| match &self.0[&key(stack, address)] {
            Entry::Instance(instance) => (address.clone(), instance.clone()),
            _ => panic!("{address} is not an instance"),
        };
        stack.cloud.keys().map(instance).collect()
    }

    /// Returns the addresses that the real plan replaces after the edit with this title.
    pub fn replaced(&self, stack: &Stack, title: &str) -> &BTreeSet<String> {
        match &self.0[&key(stack, title)] {
            Entry::Replaces(addresses) => addresses,
            _ => panic!("{title} is not an edit"),
        }
    }
}

pub fn file_name(catalog: &Catalog) -> String {
    format!("replacements_{}", catalog.provider)
}

/// Returns the key of an entry, where `subject` is an instance's address or an edit's title.
pub fn key(stack: &Stack, subject: &str) -> String {
    format!("{}: {subject}", stack.name)
}

/// Strips the instance key from an address.
pub fn block_address(address: &str) -> &str {
    address.split('[').next().unwrap()
}

/// Groups instances by block, to form the `resources` array of a state file.
pub fn group_instances(catalog: &Catalog, instances: &Instances) -> Vec<Json> {
    let mut blocks: BTreeMap<&str, Vec<&Json>> = BTreeMap::new();
    for (address, instance) in instances {
        (blocks.entry(block_address(address)).or_default()).push(instance);
    }
    let resources = blocks.into_iter().map(|(block, instances)| {
        let (kind, name) = block.split_once('.').unwrap();
        let source = match kind {
            "terraform_data" => "terraform.io/builtin/terraform".to_owned(),
            _ => format!("registry.terraform.io/hashicorp/{}", catalog.provider),
        };
        json!({
            "mode": "managed", "type": kind, "name": name, "instances": instances,
            "provider": format!(r#"provider["{source}"]"#),
        })
    });
    resources.collect()
}

/// Returns the contents of a state file with the given resources.
pub fn write_state(lineage: &str, resources: &[Json]) -> String {
    json!({ "version": 4, "serial": 1, "lineage": lineage, "resources": resources }).to_string()
}
