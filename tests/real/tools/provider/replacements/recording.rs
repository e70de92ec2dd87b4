//! Reads what the real Azure or Google Cloud provider did with the test stacks in a `Catalog`: each
//! stack's state before any edit, and the resources that its plan replaces after each edit. Also
//! turns that state back into a state file.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_support::terraform;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::stacks::{Catalog, Stack};

/// The resource instances in a state, keyed by address.
pub type Instances = BTreeMap<String, Json>;

/// A value in the recording, which is one flat JSON object.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Entry {
    /// The hash of the catalog that was recorded, used to detect an outdated recording.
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
    /// Reads the catalog's recording. Panics if the catalog has changed since it was recorded.
    pub fn read(catalog: &Catalog) -> Self {
        let entries: BTreeMap<String, Entry> = terraform::read_recorded(&file_name(catalog));
        assert!(
            matches!(&entries["input"], Entry::Hash(hash) if *hash == catalog.hash),
            "run `cargo xtask record_the_replacements`"
        );
        Self(entries)
    }

    /// Returns the stack's state before any edit.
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

/// Returns the recording's name in `tests/data/recordings`, without the extension.
pub fn file_name(catalog: &Catalog) -> String {
    format!("replacements_{}", catalog.provider)
}

/// Returns the key of an entry, where `subject` is an instance's address or an edit's title.
pub fn key(stack: &Stack, subject: &str) -> String {
    format!("{}: {subject}", stack.name)
}

/// Strips the instance key from an address, turning `a.b[0]` into `a.b`.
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
        let (resource_type, name) = block.split_once('.').unwrap();
        let source = match resource_type {
            "terraform_data" => "terraform.io/builtin/terraform".to_owned(),
            _ => format!("registry.terraform.io/hashicorp/{}", catalog.provider),
        };
        json!({
            "mode": "managed", "type": resource_type, "name": name, "instances": instances,
            "provider": format!(r#"provider["{source}"]"#),
        })
    });
    resources.collect()
}

/// Returns the contents of a state file with the given resources.
pub fn write_state(lineage: &str, resources: &[Json]) -> String {
    json!({ "version": 4, "serial": 1, "lineage": lineage, "resources": resources }).to_string()
}
