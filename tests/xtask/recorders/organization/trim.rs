//! Shrinks the state files and JSON plans that the organization recorder commits, by removing the
//! public modules' code and the large sections that gantrycd-ls doesn't read.

use serde_json::{Value as Json, json};

/// Removes check results, providers' private data and dependency lists from a state file.
pub fn trim_state(mut state: Json) -> Json {
    remove_keys(&mut state, &["check_results"]);
    for resource in elements(&mut state["resources"]) {
        for instance in elements(&mut resource["instances"]) {
            remove_keys(instance, &["private", "dependencies"]);
        }
    }
    state
}

/// Removes checks, planned resource values and the called modules' code from a JSON plan.
pub fn trim_plan(mut plan: Json) -> Json {
    remove_keys(&mut plan, &["checks", "relevant_attributes"]);
    remove_keys(&mut plan["planned_values"], &["root_module"]);
    let calls = plan.pointer_mut("/configuration/root_module/module_calls");
    for call in calls.into_iter().flat_map(values) {
        call["module"] = block_addresses(&mut call["module"]);
    }
    plan
}

/// Reduces a module's configuration to the address and provider of each resource.
fn block_addresses(module: &mut Json) -> Json {
    let resources = elements(&mut module["resources"]).map(|resource| {
        let (address, provider) = (&resource["address"], &resource["provider_config_key"]);
        json!({ "address": address, "provider_config_key": provider })
    });
    json!({ "resources": resources.collect::<Vec<_>>() })
}

fn remove_keys(object: &mut Json, keys: &[&str]) {
    let entries = object.as_object_mut().unwrap();
    entries.retain(|key, _| !keys.contains(&key.as_str()));
}

/// Iterates over an array's elements, or over nothing if the value isn't an array.
fn elements(array: &mut Json) -> impl Iterator<Item = &mut Json> {
    array.as_array_mut().into_iter().flatten()
}

/// Iterates over an object's values, or over nothing if the value isn't an object.
fn values(object: &mut Json) -> impl Iterator<Item = &mut Json> {
    let entries = object.as_object_mut().into_iter().flatten();
    entries.map(|(_, value)| value)
}
