//! Generates `terraform show -json` output for a plan that does exactly what our analysis predicts.
//! Tests use it to check that passing `--plan` doesn't change a result, on workspaces that have no
//! recorded plan.
//!
//! A *row* is the analysis's record of one resource instance, including its predicted action. Every
//! function here returns `None` if a real plan would know more than we do, such as the result of a
//! new data source or a value that the configuration doesn't determine.

use gantrycd_analysis::Snapshot;
use gantrycd_identity::{Address, Mode};
use gantrycd_inputs::project::NodeId;
use gantrycd_language::eval::value_to_json;
use gantrycd_plan::{
    Action, IdentityAfter, InspectedExpression, LazyStack, ResolvedRow, Stack,
    argument_or_blocks_value,
};
use serde_json::{Value, json};

use super::case::{list_instances, read_state};

/// Returns the predicted plan for `stack`, which has three parts: the prior state, the resource
/// changes and the output changes.
pub fn predict_plan(snapshot: &Snapshot, stack: &Stack) -> Option<Value> {
    let state = read_state(stack)?;
    let instances = list_instances(&state);
    let (mut prior_modules, mut changes) = (Vec::new(), Vec::new());
    for row in stack.rows.unpack_all() {
        let address = row.planned_address();
        // A plan needn't include remote state, which the analysis reads from the upstream stack.
        if address.resource_type == "terraform_remote_state" {
            continue;
        }
        let Some((_, resource, instance)) = instances
            .iter()
            .find(|(recorded, ..)| *recorded == row.address)
        else {
            // The instance isn't in the state, so it can only be planned as a new managed resource.
            if row.change.action != Action::Create || address.mode == Mode::Data {
                return None;
            }
            changes.push(creation(stack, address)?);
            continue;
        };
        // The state writes this as `provider["SOURCE"]`.
        let provider = resource["provider"].as_str()?.split('"').nth(1)?;
        let has_sensitive_attributes = instance["sensitive_attributes"].get(0).is_some();
        // `identity_after` says whether the instance refers to the same object after the apply.
        match (address.mode, &row.change.identity_after) {
            // Sensitive values and `moved` blocks aren't supported.
            _ if has_sensitive_attributes || *address != row.address => return None,
            // A deleted data source doesn't appear in a plan.
            (Mode::Data, IdentityAfter::Gone) => continue,
            // An unedited data source only appears in the prior state, below.
            (Mode::Data, IdentityAfter::Unchanged)
                if attributes_after_apply(stack, address, &instance["attributes"])?
                    == instance["attributes"] => {}
            // An edited one would be read again, with an unknown result.
            (Mode::Data, _) => return None,
            (Mode::Managed, _) => changes.push(resource_change(
                address,
                provider,
                change_to_existing(stack, row, instance)?,
            )),
        }
        let mut prior = json!({
            "address": address.to_string(), "mode": resource["mode"], "type": resource["type"],
            "name": resource["name"], "provider_name": provider, "values": instance["attributes"],
        });
        // Copy these fields if present, from their name in a state file to their name in a plan.
        for (from, to) in [("index_key", "index"), ("identity", "identity")] {
            if let Some(value) = instance.get(from) {
                prior[to] = value.clone();
            }
        }
        prior_modules.push(json!({ "address": address.module.to_string(), "resources": [prior] }));
    }
    for address in list_blocks_without_rows(stack)? {
        changes.push(creation(stack, &address)?);
    }
    Some(json!({
        "format_version": "1.2",
        "prior_state": { "values": { "root_module": { "child_modules": prior_modules } } },
        "resource_changes": changes,
        "output_changes": output_changes(snapshot.stacks.lazy(stack.id), &state)?,
    }))
}

/// Lists the new resources that the analysis has no row for, because no check needs one. Returns
/// `None` if module calls, data sources, `count` or `for_each` make the list uncertain.
fn list_blocks_without_rows(stack: &Stack) -> Option<Vec<Address>> {
    let (root, mut addresses) = (stack.module()?, Vec::new());
    if root.calls.names().next().is_some() {
        return None;
    }
    for block in root.resources() {
        let (mode, resource_type, name) = block.base().resource()?;
        let mut rows = stack.rows.unpack_all().iter().map(|row| &row.address);
        if rows.any(|it| (it.mode, &*it.resource_type, &*it.name) == (mode, resource_type, name)) {
            continue;
        }
        if mode == Mode::Data || !block.is_certainly_single() {
            return None;
        }
        addresses.push(Address::parse(&format!("{resource_type}.{name}"))?);
    }
    Some(addresses)
}

/// Builds an element of `resource_changes`.
fn resource_change(address: &Address, provider: &str, change: Value) -> Value {
    json!({
        "address": address.to_string(), "mode": "managed", "provider_name": provider,
        "change": change,
    })
}

/// Builds the element of `resource_changes` that creates a resource.
fn creation(stack: &Stack, address: &Address) -> Option<Value> {
    let provider = stack
        .module()?
        .provider_source(address.resource_type.split('_').next()?)?;
    let after = attributes_after_apply(stack, address, &json!({}))?;
    let change = json!({
        "actions": ["create"], "after": after, "after_unknown": { "id": true, "arn": true },
    });
    Some(resource_change(address, &provider, change))
}

/// Builds the `change` object for an `instance` that is already in the state.
fn change_to_existing(stack: &Stack, row: &ResolvedRow, instance: &Value) -> Option<Value> {
    let before = &instance["attributes"];
    let mut change = json!({ "before": before, "before_identity": instance["identity"] });
    change["actions"] = match row.change.action {
        Action::Destroy => json!(["delete"]),
        Action::Forget if row.change.identity_after == IdentityAfter::Gone => json!(["forget"]),
        Action::Replace => {
            change["after"] = attributes_after_apply(stack, &row.address, &json!({}))?;
            // Any string that the configuration doesn't set is unknown until the new object exists.
            for (name, _) in before
                .as_object()?
                .iter()
                .filter(|(_, old)| old.as_str().is_some_and(|it| !it.is_empty()))
            {
                if change["after"].get(name).is_none() {
                    change["after_unknown"][name] = json!(true);
                }
            }
            json!(["delete", "create"])
        }
        // A renamed object keeps its old IDs in the plan, as it does with most providers.
        Action::Keep | Action::Update | Action::Rename => {
            change["after"] = attributes_after_apply(stack, &row.address, before)?;
            json!([if change["after"] == *before {
                "no-op"
            } else {
                "update"
            }])
        }
        _ => return None,
    };
    Some(change)
}

/// Returns the attributes in `before`, overwritten with the arguments of the block at `address`.
fn attributes_after_apply(stack: &Stack, address: &Address, before: &Value) -> Option<Value> {
    let block = stack
        .module()?
        .resource(address.mode, &address.resource_type, &address.name)?;
    let mut after = before.clone();
    for name in block.provider_arguments() {
        // An argument in `ignore_changes` keeps its value from the state.
        if before.get(&*name).is_none() || !block.may_ignore_path(&name) {
            let configured = value_to_json(&argument_or_blocks_value(stack, address, &name)?);
            // An unknown value falls back to the one in the state, as it does in the prediction.
            let value = configured.or_else(|| before.get(&*name).cloned())?;
            if &*name == "tags" && address.mode == Mode::Managed {
                after["tags_all"] = value.clone();
            }
            after[&*name] = value;
        }
    }
    Some(after)
}

/// Builds `output_changes` by comparing each output's configured value with the one in the state.
fn output_changes(stack: &LazyStack, state: &Value) -> Option<Value> {
    let (blocks, mut changes) = (&stack.module()?.outputs, json!({}));
    let recorded = state["outputs"]
        .as_object()
        .into_iter()
        .flat_map(|it| it.keys());
    for name in recorded.map(String::as_str).chain(blocks.names()) {
        let mut after = Value::Null;
        if let Some(block) = blocks.get(name) {
            let argument = block.attribute("value")?;
            let expression = InspectedExpression {
                file: argument.file,
                expression: &argument.value,
                repeated_block: None,
                dynamic_blocks: Vec::new(),
            };
            // Evaluate the output in the root module, which has one instance and no Terragrunt
            // inputs.
            after = value_to_json(
                &stack
                    .inspect(NodeId::ROOT, &expression, None, 1)
                    .pop()?
                    .value,
            )?;
        }
        let before = &state["outputs"][name]["value"];
        let action = match (before, &after) {
            _ if *before == after => "no-op",
            (Value::Null, _) => "create",
            (_, Value::Null) => "delete",
            _ => "update",
        };
        changes[name] = json!({
            "actions": [action], "before": before, "after": after,
            "before_sensitive": false, "after_sensitive": false,
        });
    }
    Some(changes)
}
