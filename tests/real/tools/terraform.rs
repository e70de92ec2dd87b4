//! Tests that gantrycd-ls reaches the same results as Terraform, OpenTofu and Terragrunt, with one
//! module per topic. This file has the helpers that they share.
//!
//! By default, the tools' results come from the recordings in `tests/data/recordings`. Tests that
//! must run the tools themselves are ignored.

mod computed;
mod expressions;
mod ignore_changes;
mod imports;
pub mod indirect_reads;
mod installed_modules;
mod modules;
mod moved;
mod output_shapes;
mod outputs;
mod planned;
mod providers;
mod random_edits;
mod renames;
mod shared_state;
#[cfg(unix)]
pub mod unit_readers;
#[cfg(unix)]
mod units;
mod written_blocks;

use std::fs;
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::{self as analysis, Snapshot};
use gantrycd_identity::{Address, IdentityRegistry, InstanceKey};
use gantrycd_inputs::project::Workspace;
use serde_json::{Value as Json, json};

/// Analyzes a workspace, after adding a lock file so that `root_module` is recognized as a stack.
fn analyze(workspace: &Path, root_module: &str) -> Snapshot {
    fs::write(workspace.join(root_module).join(".terraform.lock.hcl"), "").unwrap();
    let registry = Arc::new(IdentityRegistry::built_in());
    analysis::analyze(&mut Workspace::open(workspace, registry))
}

/// Writes a state file that contains a resource without attributes at each address.
fn write_state<'a>(path: &Path, addresses: impl Iterator<Item = &'a str>) {
    let instances = addresses.map(|address| (address, json!({ "attributes": {} })));
    write_instances(path, "terraform.io/builtin/terraform", instances);
}

/// Writes a state file from `(address, instance)` pairs that all belong to `provider`.
fn write_instances<'a>(
    path: &Path,
    provider: &str,
    instances: impl Iterator<Item = (&'a str, Json)>,
) {
    let resources = instances.map(|(address, mut instance)| {
        let address = Address::parse(address).unwrap();
        match &address.key {
            Some(InstanceKey::Index(index)) => instance["index_key"] = json!(index),
            Some(InstanceKey::Name(name)) => instance["index_key"] = json!(**name),
            None => {}
        }
        json!({
            "module": address.module.to_string(),
            "mode": "managed",
            "type": &*address.resource_type,
            "name": &*address.name,
            "provider": format!("provider[{provider:?}]"),
            "instances": [instance],
        })
    });
    let resources: Vec<_> = resources.collect();
    let state = json!({ "version": 4, "serial": 1, "lineage": "l", "resources": resources });
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, state.to_string()).unwrap();
}
