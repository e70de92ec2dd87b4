//! Runs `gantrycd-ls explain` to find out which action it predicts for each resource after each
//! edit of a test stack. The parent module compares these predictions with the real plans.
//!
//! To save runs, several edits share one workspace, each in its own numbered directory.

use std::fs;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::{paths, tools};
use indoc::formatdoc;
use rayon::prelude::*;
use serde_json::{Value as Json, json};

use super::recording::{Instances, group_instances, write_state};
use super::stacks::{Catalog, Edit, Stack};
use crate::tools::provider::judge::workspace::judged_binary;
use crate::tools::provider::{items, text};

/// `explain` lists at most this many resources for one address, and each edit needs its own copy of
/// the resource.
const MAX_EDITS_PER_WORKSPACE: usize = 10;

/// What gantrycd-ls predicts for the resource at `address` after `edit`.
pub struct Prediction<'a> {
    pub edit: &'a Edit,
    pub address: &'a str,
    /// The `planned` field in the output of `explain`.
    pub planned: Json,
}

/// Returns a prediction for every combination of an edit and a cloud resource in `stack`.
/// `instances` is the stack's state before any edit.
pub fn predict<'a>(
    catalog: &Catalog,
    stack: &'a Stack,
    instances: &Instances,
) -> Vec<Prediction<'a>> {
    // `cloud` has an entry for each resource instance. Leave out helpers such as `terraform_data`.
    let addresses = stack.cloud.keys();
    let addresses: Vec<&String> =
        (addresses.filter(|address| address.starts_with(catalog.provider))).collect();
    let predictions = stack
        .edits
        .par_chunks(MAX_EDITS_PER_WORKSPACE)
        .flat_map_iter(|edits| {
            let workspace = write_workspace(catalog, edits, instances);
            addresses.iter().flat_map(move |address| {
                let report = explain(&workspace, address);
                edits.iter().enumerate().map(move |(number, edit)| {
                    let mut resources = items(&report["resources"]).iter();
                    let resource = resources.find(|it| it["stack"] == format!("{number}/owner"));
                    Prediction {
                        edit,
                        address,
                        planned: resource.unwrap()["planned"].clone(),
                    }
                })
            })
        });
    predictions.collect()
}

/// Writes two stacks for edit number `N`: `N/owner` has the edited configuration, and `N/user`
/// refers to all its objects.
///
/// The test data contains `000000` in every project, subscription and globally unique name.
/// Replacing it with `N` keeps the edits from affecting each other.
fn write_workspace(catalog: &Catalog, edits: &[Edit], instances: &Instances) -> Example {
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    let (user_configuration, user_instances) = consumer_stack(catalog, instances);
    let lock = lock_recorded_version(catalog.provider);
    for (number, edit) in edits.iter().enumerate() {
        for (name, configuration, instances) in [
            ("owner", &edit.configuration, instances),
            ("user", &user_configuration, &user_instances),
        ] {
            let stack = format!("{number}/{name}");
            let state = write_state(&stack, &group_instances(catalog, instances));
            let main = format!("{}\n{configuration}", catalog.provider_block);
            for (file, text) in [
                ("main.tf", main),
                ("terraform.tfstate", state),
                (".terraform.lock.hcl", lock.clone()),
            ] {
                let text = text.replace("000000", &format!("{number:06}"));
                workspace.write(&format!("{stack}/{file}"), text);
            }
        }
    }
    workspace
}

/// Returns a lock file with the provider version that the plans were recorded with, which is also the
/// one that our replacement table was probed with.
fn lock_recorded_version(provider: &str) -> String {
    let table = paths::repository().join(format!("src/identity/{provider}/replaces.json"));
    let table: Json = serde_json::from_slice(&fs::read(table).unwrap()).unwrap();
    let version = &table["version"];
    format!("provider \"registry.terraform.io/hashicorp/{provider}\" {{ version = {version} }}\n")
}

/// Returns the configuration and state of a stack that refers to all of `instances`. gantrycd-ls
/// only reports a possible replacement for objects that another stack needs.
fn consumer_stack(catalog: &Catalog, instances: &Instances) -> (String, Instances) {
    // Any resource type will do, as long as one of its arguments takes a list of arbitrary IDs.
    let (resource_type, argument) = match catalog.provider {
        "azurerm" => ("azurerm_monitor_activity_log_alert", "scopes"),
        _ => ("google_cloud_asset_project_feed", "asset_names"),
    };
    let objects = instances.values().map(|instance| &instance["attributes"]);
    let ids = objects.map(|object| object["self_link"].as_str().unwrap_or(text(&object["id"])));
    let ids: Json = ids.collect();
    let block = formatdoc! {r#"
        resource "{resource_type}" "user" {{
          {argument} = {ids}
        }}
    "#};
    let instance = json!({ "attributes": { "id": "user-000000", argument: ids } });
    (block, [(format!("{resource_type}.user"), instance)].into())
}

/// Returns the JSON report on the resources with this address, one from each stack that has it.
fn explain(workspace: &Example, address: &str) -> Json {
    let mut command = Command::new(judged_binary());
    command
        .current_dir(workspace.root())
        .args(["explain", address, "--format=json"])
        .env("GANTRYCD_LS_NO_CACHE", "1");
    serde_json::from_str(&tools::run(&mut command)).unwrap()
}
