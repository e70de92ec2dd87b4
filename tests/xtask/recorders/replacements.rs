//! Records which resources the real Azure and Google providers plan to replace after an edit, so
//! that a test can compare that with the predictions of gantrycd-ls.
//!
//! The input is a *catalog* for each provider, `azurerm.txt` or `google.txt`. It lists small
//! stacks, the edits to try on each, and the attributes that the cloud would add. One edit
//! changes a network's name from `core` to `shared`, for example. We have no emulator for these
//! clouds, so nothing is applied, and the prior state is built from plans and the catalog.

use std::collections::BTreeMap;

use gantrycd_support::example::Example;
use gantrycd_support::terraform;
use serde_json::{Value as Json, json};

use super::offline_plan::plan_offline;
use crate::tools::provider::replacements::PROVIDERS;
use crate::tools::provider::replacements::recording::{
    Entry, Instances, file_name, group_instances, key, write_state,
};
use crate::tools::provider::replacements::stacks::{Catalog, Stack};
use crate::tools::provider::{items, text};

/// The number of resources in the longest chain of references in any stack.
const MAX_DEPTH: usize = 3;

pub fn record_the_replacements() {
    for provider in PROVIDERS {
        record(&Catalog::read(provider));
    }
}

/// Records each stack's state, and the addresses that each of its edits would replace.
fn record(catalog: &Catalog) {
    let states = build_states(catalog);
    // The catalog's hash lets the test detect an outdated recording.
    let mut entries = BTreeMap::from([("input".to_owned(), Entry::Hash(catalog.hash.clone()))]);
    // Each edit is planned as a copy of its stack, and recorded under the key at the same index.
    let (mut keys, mut copies) = (Vec::new(), Vec::new());
    for (stack, instances) in catalog.stacks.iter().zip(&states) {
        for (address, instance) in instances {
            entries.insert(key(stack, address), Entry::Instance(instance.clone()));
        }
        for edit in &stack.edits {
            keys.push(key(stack, &edit.title));
            copies.push((&*edit.configuration, instances));
        }
    }
    for (key, changes) in keys.into_iter().zip(plan_copies(catalog, &copies)) {
        let replaced = changes.into_iter().filter(|(_, it)| it.is_replacement);
        let replaced = replaced.map(|(address, _)| address).collect();
        entries.insert(key, Entry::Replaces(replaced));
    }
    terraform::write_recorded(&file_name(catalog), &entries);
}

/// Simulates applying each stack: the provider plans the resources, and the catalog supplies the
/// attributes that the cloud would return.
///
/// A reference is only known once its target is in the state, so each round resolves one more
/// level.
fn build_states(catalog: &Catalog) -> Vec<Instances> {
    let mut states = vec![Instances::new(); catalog.stacks.len()];
    for _ in 0..MAX_DEPTH {
        // A stack's first edit is always the one that changes nothing.
        let unedited = catalog.stacks.iter().map(|stack| &stack.edits[0]);
        let configurations = unedited.map(|edit| &*edit.configuration);
        let plans = plan_copies(catalog, &configurations.zip(&states).collect::<Vec<_>>());
        let pairs = catalog.stacks.iter().zip(plans);
        states = pairs
            .map(|(stack, changes)| simulate_apply(stack, changes))
            .collect();
    }
    states
}

/// Turns a stack's planned changes into state by adding the attributes that the cloud would return.
fn simulate_apply(stack: &Stack, changes: BTreeMap<String, Change>) -> Instances {
    let instances = changes.into_iter().map(|(address, change)| {
        let mut instance = change.instance;
        merge(&mut instance["attributes"], &stack.cloud[&address]);
        (address, instance)
    });
    instances.collect()
}

/// Deeply merges `source` into `target`. Lists of equal length are merged element by element.
fn merge(target: &mut Json, source: &Json) {
    match (target, source) {
        (Json::Object(target), Json::Object(source)) => {
            for (name, value) in source {
                merge(target.entry(name).or_insert(Json::Null), value);
            }
        }
        (Json::Array(target), Json::Array(source)) if target.len() == source.len() => {
            (target.iter_mut().zip(source)).for_each(|(target, source)| merge(target, source));
        }
        (target, source) => *target = source.clone(),
    }
}

/// What a plan does to one resource instance.
struct Change {
    is_replacement: bool,
    /// The planned instance, without its unknown values.
    instance: Json,
}

/// Plans all the `(configuration, state)` pairs, and returns each one's changes by address.
/// Starting a provider takes seconds, so they are planned in one run, as the modules `copy0`,
/// `copy1` and so on.
fn plan_copies(catalog: &Catalog, copies: &[(&str, &Instances)]) -> Vec<BTreeMap<String, Change>> {
    let root = Example::empty();
    let mut main = catalog.provider_block.clone();
    let mut resources = Vec::new();
    for (number, (configuration, instances)) in copies.iter().enumerate() {
        root.write(&format!("{number}/main.tf"), configuration);
        main += &format!("module \"copy{number}\" {{ source = \"./{number}\" }}\n");
        for mut resource in group_instances(catalog, instances) {
            resource["module"] = json!(format!("module.copy{number}"));
            resources.push(resource);
        }
    }
    root.write("main.tf", main);
    root.write("terraform.tfstate", write_state("copies", &resources));
    let plan = plan_offline(root.root(), catalog.provider);
    let modules = items(&plan["planned_values"]["root_module"]["child_modules"]).iter();
    let planned = modules.flat_map(|module| items(&module["resources"]));
    let planned: BTreeMap<&str, &Json> = planned.map(|it| (text(&it["address"]), it)).collect();
    let mut changes: Vec<_> = copies.iter().map(|_| BTreeMap::new()).collect();
    for change in items(&plan["resource_changes"]) {
        let full_address = text(&change["address"]);
        let resource = planned[full_address];
        let rest = full_address.strip_prefix("module.copy").unwrap();
        let (number, address) = rest.split_once('.').unwrap();
        let mut instance = json!({
            "schema_version": resource["schema_version"],
            "attributes": resource["values"],
        });
        if let Some(index) = resource.get("index") {
            instance["index_key"] = index.clone();
        }
        let change = Change {
            // Only a replacement has two actions, `delete` and `create`.
            is_replacement: items(&change["change"]["actions"]).len() == 2,
            instance,
        };
        changes[number.parse::<usize>().unwrap()].insert(address.to_owned(), change);
    }
    changes
}
