//! Tests the `new-same-name` and `old-same-name` invariants: an object isn't confused with a
//! *namesake*, an object of the same name in another account, region or parent. For example,
//! destroying the queue `orders` still breaks its consumers if the stack creates another `orders`
//! in a different region.
//!
//! The tests add namesakes to a workspace, and require that the same pairs of stacks are reported
//! as conflicting.
//!
//! An invariant runs on each *case* (a test workspace in `tests/data/cases`), and returns that
//! case's violations, or `None` if it doesn't apply. A [`Verdict`] summarizes the findings of an
//! analysis, and a *row* is a resource instance in the state. Only *plain* stacks are used: those
//! with their own root module and no Terragrunt.

use std::fs;

use gantrycd_identity::mention::{NameForm, ReferringType};
use gantrycd_identity::naming::is_name_argument;
use gantrycd_identity::{PlacementPart, ProviderRules, ResourceType, StateRow};
use gantrycd_plan::{Action, Stack};
use indoc::formatdoc;
use serde_json::{Value, json};

use super::case::{append, list_instances, list_plain_stacks, read_state};
use super::case_run::CaseRun;
use super::law::{Violations, combine_attempts};
use super::predicted_plan::predict_plan;
use super::verdict::{Verdict, compare};

/// What sets a namesake apart from the original object.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Difference {
    Account,
    Region,
    /// The object that contains it, such as a cluster.
    Parent,
}

/// Picks a place for a namesake, as `[old, new]`. `old` is the resource instance's account, region
/// or parent, depending on `difference`, and `new` is the namesake's.
///
/// Returns `None` if the instance has no such place, or if its name is globally unique, like an S3
/// bucket's.
fn find_other_place<'a>(
    row: &'a StateRow,
    attributes: &'a Value,
    difference: Difference,
) -> Option<[&'a str; 2]> {
    let resource_type = &row.address.resource_type;
    let rules = ProviderRules::for_type(resource_type);
    if ResourceType::find(resource_type).has_global_name {
        return None;
    }
    let account = rules.behavior.recorded_scope(row)?;
    Some(match (difference, rules.name) {
        (Difference::Account, "aws") => [account, "999988887777"],
        (Difference::Account, "google") => [account, "unrelated-project"],
        (Difference::Account, "azurerm") => [account, "99999999-8888-7777-6666-555555555555"],
        (Difference::Region, "aws") => [
            rules
                .behavior
                .recorded_placement(row, PlacementPart::Region)?,
            "sa-east-1",
        ],
        (Difference::Parent, _) => {
            let parents =
                ReferringType::new(row.address.mode, resource_type).list_parent_arguments();
            let parent = parents.iter().find_map(|name| attributes[name].as_str())?;
            // A parent can be given as a path, whose last segment is its name.
            [parent.rsplit('/').next()?, "unrelated-parent"]
        }
        _ => return None,
    })
}

/// Returns the attributes that name a resource's object, or that a data source could look it up by.
/// Generated names and IDs are left out.
fn list_naming_arguments<'a>(
    row: &StateRow,
    attributes: &'a Value,
) -> Vec<(&'a String, &'a Value)> {
    let (resource_type, own_names) = (&row.address.resource_type, row.own_names());
    let mut arguments = Vec::from_iter(attributes.as_object().unwrap());
    arguments.retain(|(name, value)| {
        let is_generated = ["id", "arn", "self_link"].contains(&name.as_str())
            || own_names
                .iter()
                .any(|own| own.path == **name && own.form == NameForm::Generated);
        let is_name = name.ends_with("_name")
            || is_name_argument(resource_type, name)
            || own_names.iter().any(|own| own.path == **name);
        let determines_id = ResourceType::find(resource_type)
            .used_arguments()
            .any(|used| used == *name);
        !value.is_null() && !is_generated && (*name == "tags" || is_name || determines_id)
    });
    arguments
}

/// Returns the HCL for a namesake of `row`, with its own provider block. `label` is both the
/// resource name and the provider alias.
fn namesake_block(
    row: &StateRow,
    attributes: &Value,
    difference: Difference,
    label: &str,
) -> Option<String> {
    let [old, new] = find_other_place(row, attributes, difference)?;
    let resource_type = &row.address.resource_type;
    let rules = ProviderRules::for_type(resource_type);
    let (provider, account) = (rules.name, rules.behavior.recorded_scope(row)?);
    let region = rules
        .behavior
        .recorded_placement(row, PlacementPart::Region)
        .unwrap_or("eu-west-1");
    let mut provider_settings = match provider {
        "aws" => formatdoc! {r#"
            region = "{region}"
            allowed_account_ids = ["{account}"]"#},
        "google" => format!(r#"project = "{account}""#),
        _ => format!(r#"subscription_id = "{account}""#),
    };
    // The account and region are set on the provider, whereas a parent is one of the arguments.
    if difference != Difference::Parent {
        provider_settings = provider_settings.replace(old, new);
    }
    let mut arguments = String::new();
    for (name, value) in list_naming_arguments(row, attributes) {
        let text = format!("{name} = {value}\n");
        // Keep the name itself, even if it happens to contain the old account, region or parent.
        arguments += &if is_name_argument(resource_type, name) {
            text
        } else {
            text.replace(old, new)
        };
    }
    Some(formatdoc! {r#"
        provider "{provider}" {{
        alias = "{label}"
        {provider_settings}
        }}
        resource "{resource_type}" "{label}" {{
        provider = {provider}.{label}
        {arguments}}}
    "#})
}

/// Lists each managed resource instance in a stack's state as
/// `(row, predicted action, resource JSON, attributes JSON)`.
fn list_objects(stack: &Stack) -> Vec<(&StateRow, Action, Value, Value)> {
    let (state, mut objects) = (read_state(stack).unwrap_or_default(), Vec::new());
    for (address, resource, instance) in list_instances(&state) {
        if resource["mode"] == "managed"
            && let Some((id, record)) = stack
                .records_enumerated()
                .find(|(_, it)| it.row.address == address)
        {
            objects.push((
                &record.row,
                stack.rows[id].change.action,
                resource.clone(),
                instance["attributes"].clone(),
            ));
        }
    }
    objects
}

/// `new-same-name`: declares namesakes of each object that a stack destroys, and compares the
/// results both with and without a plan.
pub fn creating_the_same_name_elsewhere_does_not_affect_conflicts(case: &CaseRun) -> Violations {
    let (fixture, mut attempts) = (case.write_without_plans(), Vec::new());
    let snapshot = fixture.snapshot();
    // Skip stacks that share their directory, since a new file would change the others too.
    for stack in list_plain_stacks(&snapshot).filter(|stack| !stack.has_siblings()) {
        let mut blocks = String::new();
        for (row, action, _, attributes) in list_objects(stack) {
            for difference in [Difference::Account, Difference::Region, Difference::Parent] {
                // Any unique label will do, and `blocks` grows with each namesake.
                let label = format!("same_name{}", blocks.len());
                if action.removes_object() {
                    blocks.extend(namesake_block(row, &attributes, difference, &label));
                }
            }
        }
        if blocks.is_empty() {
            continue;
        }
        let path = stack.directory.join("zz_same_name.tf");
        append(&path, &blocks);
        let edited = fixture.snapshot();
        attempts.push(compare(
            &case.verdict_without_plans().conflicting_pairs,
            &Verdict::new(&edited).conflicting_pairs,
        ));
        // Compare again with a saved plan, which is generated from the predicted changes.
        if let Some(plan) = predict_plan(&edited, edited.stacks.plan(stack.id)) {
            let planned = Verdict::new(&fixture.snapshot_with_plan(&stack.name, &plan));
            let differences = compare(
                &case.verdict_without_plans().conflicting_pairs,
                &planned.conflicting_pairs,
            );
            attempts.push(Vec::from_iter(
                differences
                    .iter()
                    .map(|it| format!("with a plan, the result {it}")),
            ));
        }
        fs::remove_file(path).unwrap();
    }
    combine_attempts(attempts)
}

/// `old-same-name`: adds another state file, which contains namesakes of the existing objects.
pub fn same_name_in_another_state_does_not_affect_conflicts(case: &CaseRun) -> Violations {
    let (fixture, mut resources) = (case.write_without_plans(), Vec::new());
    let snapshot = fixture.snapshot();
    for (row, _, resource, attributes) in list_plain_stacks(&snapshot).flat_map(list_objects) {
        // A generated ID is unique, so no other object could share it.
        if !ResourceType::find(&row.address.resource_type).has_predictable_id() {
            continue;
        }
        let mut name_attributes = Value::from_iter(
            list_naming_arguments(row, &attributes)
                .into_iter()
                .map(|(name, value)| (name, value.clone())),
        );
        // Clear the tags, since the namesake only shares the original's names.
        name_attributes["tags"].take();
        for key in ["id", "arn"] {
            name_attributes[key] = attributes[key].clone();
        }
        for difference in [Difference::Account, Difference::Region] {
            if let Some([old, new]) = find_other_place(row, &attributes, difference) {
                // Substitute the other account or region everywhere, including in the ARN.
                let namesake: Value = name_attributes
                    .to_string()
                    .replace(old, new)
                    .parse()
                    .unwrap();
                resources.push(json!({
                    "mode": "managed", "type": resource["type"],
                    "name": format!("same_name{}", resources.len()),
                    "provider": resource["provider"], "instances": [{ "attributes": namesake }],
                }));
            }
        }
    }
    if resources.is_empty() {
        return None;
    }
    let state =
        json!({ "version": 4, "serial": 1, "lineage": "same_name", "resources": resources });
    append(
        &fixture.path("same_name/terraform.tfstate"),
        &state.to_string(),
    );
    Some(compare(
        &case.verdict_without_plans().conflicting_pairs,
        &Verdict::new(&fixture.snapshot()).conflicting_pairs,
    ))
}
