//! Tests that values are evaluated as in Terraform across modules, override files, JSON syntax,
//! variable files and Terraform workspaces.
//!
//! Each text file in `modules/` holds a configuration that puts the values under test into the
//! `input` of `terraform_data` resources. The tests compare each `input` with Terraform's recorded
//! plan. Any value that we know must match, and few may be unknown to us.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_identity::Address;
use gantrycd_language::eval::{Value, ValueData};
use gantrycd_support::terraform::{self, write_files};
use regex::Regex;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use crate::tools::terraform::{analyze, write_state};

/// The `input` of a resource in a plan.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct PlannedInput {
    address: String,
    planned: Json,
    /// The same structure as `planned`, with `true` for each unknown value.
    unknown: Json,
    /// The value after the apply, or null if the test didn't record one.
    applied: Json,
}

/// Extracts each resource's `input` from a plan, and pairs it with its value in `applied`.
fn planned_inputs(plan: &Json, applied: &HashMap<String, Json>) -> Vec<PlannedInput> {
    let changes = plan["resource_changes"].as_array().unwrap().iter();
    let remaining = changes.filter(|it| !it["change"]["after"].is_null());
    let inputs = remaining.map(|it| {
        let address = it["address"].as_str().unwrap().to_owned();
        PlannedInput {
            planned: it["change"]["after"]["input"].clone(),
            unknown: it["change"]["after_unknown"]["input"].clone(),
            applied: applied.get(&address).cloned().unwrap_or_default(),
            address,
        }
    });
    inputs.collect()
}

/// Returns each resource's `input` in the state, keyed by address. UUIDs and timestamps are masked
/// so that the recording is reproducible.
fn applied_inputs(root: &Path) -> HashMap<String, Json> {
    let state = String::from_utf8(terraform::run(root, &["show", "-json"])).unwrap();
    let random = r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f-]{22}|\d{4}-\d\d-\d\dT[0-9:]{8}Z";
    let state = Regex::new(random).unwrap().replace_all(&state, "random");
    let state: Json = serde_json::from_str(&state).unwrap();
    let mut modules = vec![&state["values"]["root_module"]];
    let mut inputs = HashMap::new();
    while let Some(module) = modules.pop() {
        modules.extend(module["child_modules"].as_array().into_iter().flatten());
        for resource in module["resources"].as_array().into_iter().flatten() {
            let address = resource["address"].as_str().unwrap();
            inputs.insert(address.to_owned(), resource["values"]["input"].clone());
        }
    }
    inputs
}

/// Converts a known value to the format of `terraform show -json`.
fn to_json(value: &Value) -> Json {
    match &value.data {
        ValueData::Null(_) => Json::Null,
        ValueData::Bool(it) => Json::Bool(*it),
        ValueData::Number(it) => serde_json::from_str(&it.to_string()).unwrap(),
        ValueData::Text(it) => Json::String(it.to_string()),
        ValueData::Tuple(all) | ValueData::List(_, all) | ValueData::Set(_, all) => {
            all.iter().map(to_json).collect()
        }
        ValueData::Map(_, all) | ValueData::Object(all) => {
            let entries = all
                .iter()
                .map(|it| (it.key.to_string(), to_json(&it.value)));
            entries.collect::<Map<_, _>>().into()
        }
        ValueData::Partial(_) | ValueData::Unknown(_) => unreachable!("the value is known"),
    }
}

/// Whether a plan's `after_unknown` structure marks any part of a value as unknown.
fn has_unknown_part(unknown: &Json) -> bool {
    match unknown {
        Json::Bool(it) => *it,
        Json::Array(all) => all.iter().any(has_unknown_part),
        Json::Object(all) => all.values().any(has_unknown_part),
        _ => false,
    }
}

/// A running tally of how our values compare with Terraform's.
#[derive(Default)]
struct Comparison {
    /// How many values we and the plan both know and agree on.
    equal: usize,
    /// Values that only Terraform knows.
    unknown_to_us: Vec<String>,
    /// Values on which we disagree with Terraform.
    wrong: Vec<String>,
}

impl Comparison {
    /// Compares Terraform's planned inputs with the values that the analysis computes for `stack`.
    fn compare(&mut self, inputs: &[PlannedInput], snapshot: &Snapshot, stack: &str) {
        let mut names = snapshot.stacks.plan_all().map(|it| &*it.name);
        let stack = names.position(|it| it == stack).unwrap();
        for input in inputs {
            let PlannedInput {
                address,
                planned,
                unknown,
                applied,
            } = input;
            let ours = snapshot.argument_value(
                snapshot.stacks.plan_at(stack).id,
                &Address::parse(address).unwrap(),
                "input",
            );
            // Compare a map entry by entry, so that one unknown entry doesn't hide the others.
            if let Json::Object(unknown_entries) = unknown {
                let entries = planned.as_object().unwrap();
                let names: BTreeSet<_> = entries.keys().chain(unknown_entries.keys()).collect();
                for name in names {
                    let entries = ours.as_ref().map_or(&[][..], Value::entries);
                    let entry = entries.iter().find(|it| *it.key == **name);
                    self.add(
                        &format!("{address} {name}"),
                        (&planned[name], &unknown[name], &applied[name]),
                        entry.map(|it| &it.value),
                    );
                }
                // Also compare the whole value, to catch missing or extra entries.
                if ours.as_ref().is_some_and(Value::is_wholly_known) {
                    self.add(address, (planned, unknown, applied), ours.as_ref());
                }
            } else if ours.is_some() || !planned.is_null() {
                // The condition skips resources that have no `input` on either side.
                self.add(address, (planned, unknown, applied), ours.as_ref());
            }
        }
    }

    /// Tallies one value. The tuple holds the corresponding parts of a [`PlannedInput`], and `name`
    /// identifies the value in failure messages.
    fn add(
        &mut self,
        name: &str,
        (planned, unknown, applied): (&Json, &Json, &Json),
        ours: Option<&Value>,
    ) {
        let is_unknown = has_unknown_part(unknown);
        let Some(ours) = ours.filter(|it| it.is_wholly_known()).map(to_json) else {
            if !is_unknown {
                self.unknown_to_us.push(format!("{name} = {planned}"));
            }
            return;
        };
        // The analysis knows some values that Terraform only learns during the apply.
        let theirs = if is_unknown { applied } else { planned };
        if ours != *theirs {
            self.wrong.push(format!("{name}: {ours}, not {theirs}"));
        } else if !is_unknown {
            self.equal += 1;
        }
    }

    /// Asserts that no value is wrong, and that at most 5% of those Terraform knows are unknown to
    /// us.
    fn assert_agrees(self) {
        assert_eq!(self.wrong, Vec::<String>::new());
        let known = self.equal + self.unknown_to_us.len();
        assert!(
            self.unknown_to_us.len() * 20 <= known,
            "unknown: {:#?}",
            self.unknown_to_us
        );
    }
}

#[test]
fn resource_arguments_in_modules_evaluate_to_the_same_values_as_in_terraform() {
    const MODULES: &str = include_str!("modules/modules.txt");
    let theirs = terraform::recorded("modules", || {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path();
        write_files(root, MODULES);
        terraform::run(root, &["init", "-no-color"]);
        let plan = terraform::plan(root);
        terraform::apply(root);
        planned_inputs(&plan, &applied_inputs(root))
    });
    let directory = tempfile::tempdir().unwrap();
    write_files(directory.path(), MODULES);
    let mut comparison = Comparison::default();
    comparison.compare(&theirs, &analyze(directory.path(), "."), ".");
    // Guard against passing because hardly anything was compared.
    assert!(comparison.equal >= 300, "only {} values", comparison.equal);
    comparison.assert_agrees();
}

#[test]
fn variables_set_in_tfvars_files_evaluate_to_the_same_values_as_in_terraform() {
    const VARIABLES: &str = include_str!("modules/variables.txt");
    let theirs = terraform::recorded("variables", || {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path();
        write_files(root, VARIABLES);
        terraform::run(root, &["init", "-no-color"]);
        planned_inputs(&terraform::plan(root), &HashMap::new())
    });
    let directory = tempfile::tempdir().unwrap();
    write_files(directory.path(), VARIABLES);
    let mut comparison = Comparison::default();
    comparison.compare(&theirs, &analyze(directory.path(), "."), ".");
    comparison.assert_agrees();
}

#[test]
fn resource_arguments_evaluate_as_in_terraform_for_each_terraform_workspace() {
    const WORKSPACE: &str = include_str!("modules/workspace.txt");
    let [default, dev] = terraform::recorded("workspaces", || {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path();
        write_files(root, WORKSPACE);
        terraform::apply(root);
        let default = terraform::plan(root);
        terraform::run(root, &["workspace", "new", "dev"]);
        terraform::apply(root);
        [default, terraform::plan(root)].map(|it| planned_inputs(&it, &HashMap::new()))
    });
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    write_files(root, WORKSPACE);
    let states = [
        ("terraform.tfstate", &default),
        ("terraform.tfstate.d/dev/terraform.tfstate", &dev),
    ];
    for (state, inputs) in states {
        write_state(&root.join(state), inputs.iter().map(|it| &*it.address));
    }
    let snapshot = analyze(root, ".");
    let mut comparison = Comparison::default();
    comparison.compare(&default, &snapshot, ".");
    // Each Terraform workspace with state is its own stack, named `DIRECTORY@WORKSPACE`.
    comparison.compare(&dev, &snapshot, ".@dev");
    comparison.assert_agrees();
}
