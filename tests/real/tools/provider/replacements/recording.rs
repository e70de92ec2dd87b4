//! Reads the recording of the state built by the real provider, and of the resources that its plans
//! replace.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_support::terraform;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::stacks::{Catalog, Stack};

/// The instances of a state, by address.
pub type Instances = BTreeMap<String, Json>;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Entry {
    Hash(String),
    Instance(Json),
    Replaces(BTreeSet<String>),
}

/// Has one line for each instance and each edit. The keys start with the name of the stack.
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
            _ => panic!("{address} is no instance"),
        };
        stack.cloud.keys().map(instance).collect()
    }

    /// The addresses that the real plan replaces.
    pub fn replaced(&self, stack: &Stack, title: &str) -> &BTreeSet<String> {
        match &self.0[&key(stack, title)] {
            Entry::Replaces(addresses) => addresses,
            _ => panic!("{title} is no edit"),
        }
    }
}

pub fn file_name(catalog: &Catalog) -> String {
    format!("replacements_{}", catalog.provider)
}

pub fn key(stack: &Stack, subject: &str) -> String {
    format!("{}: {subject}", stack.name)
}

/// The address of an instance without its key.
pub fn block_address(address: &str) -> &str {
    address.split('[').next().unwrap()
}

/// The resources of a state.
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

pub fn write_state(lineage: &str, resources: &[Json]) -> String {
    json!({ "version": 4, "serial": 1, "lineage": lineage, "resources": resources }).to_string()
}
