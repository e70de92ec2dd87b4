//! Tests predictions against what really happens when random configurations are applied to the
//! simulated AWS, edited, and planned.
//!
//! The plan is applied too, because the ARNs of new objects aren't known until then.

mod configuration;

use std::collections::{BTreeMap, HashMap};
use std::fs;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_identity::{IDENTITY_TAG, REALM_TAG};
use gantrycd_plan::Action;
use gantrycd_support::programs::Tool;
use gantrycd_support::simulated_aws::SimulatedAws;
use gantrycd_support::terraform;
use indoc::formatdoc;
use rayon::prelude::*;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::tools::terraform::planned::{describe, predictions};
use crate::tools::terraform::{analyze, write_instances};

/// How many configurations are called as modules of one root module, so that a single command runs
/// them all.
const BATCH: usize = 25;

/// What Terraform or OpenTofu did with one configuration. Each map is keyed by resource address.
#[derive(Default, PartialEq, Debug, Serialize, Deserialize)]
struct Run {
    before: BTreeMap<String, Object>,
    /// The plan's `delete` and `forget` actions.
    actions: BTreeMap<String, String>,
    after: BTreeMap<String, Object>,
}

impl Run {
    /// Infers the real action for a resource that the plan neither deletes nor forgets. Moves
    /// aren't recorded, so at a new address `predicted` is accepted unless the ARNs contradict it.
    fn action_of_kept_resource(&self, address: &str, predicted: Action) -> Action {
        let arn = &self.after[address].0;
        let is_old_arn = self.before.values().any(|object| object.0 == *arn);
        match (self.before.get(address), predicted) {
            (Some(object), _) if object.0 != *arn => Action::Rename,
            (_, Action::Keep | Action::Update) if is_old_arn => predicted,
            (Some(_), _) => Action::Keep,
            (None, Action::Rename) if !is_old_arn => predicted,
            (None, _) => Action::Create,
        }
    }
}

/// A resource instance in the compact form used by the recordings. The fields are:
///
/// - its ARN
/// - the `[ID, realm]` tag values in `tags` and in `tags_all`, if it is taggable
/// - whether it is tainted
/// - its `skip_destroy` flag
#[derive(PartialEq, Debug, Serialize, Deserialize)]
struct Object(String, Option<[[Json; 2]; 2]>, bool, bool);

impl Object {
    fn from_instance(instance: &Json) -> Self {
        let attributes = &instance["attributes"];
        let arn = attributes["arn"].as_str().unwrap().to_owned();
        let tags = |name: &str| [IDENTITY_TAG, REALM_TAG].map(|key| attributes[name][key].clone());
        let tags = attributes
            .get("tags_all")
            .map(|_| ["tags", "tags_all"].map(tags));
        Self(
            arn,
            tags,
            instance["status"] == "tainted",
            instance["skip_destroy"] == true,
        )
    }

    fn to_instance(&self) -> Json {
        let Self(arn, tags, is_tainted, skip_destroy) = self;
        let mut attributes = json!({ "arn": arn });
        for (name, [id, realm]) in ["tags", "tags_all"].into_iter().zip(tags.iter().flatten()) {
            attributes[name] = json!({ IDENTITY_TAG: id, REALM_TAG: realm });
        }
        json!({
            "attributes": attributes,
            "status": is_tainted.then_some("tainted"),
            "skip_destroy": skip_destroy,
        })
    }
}

/// Splits `module.c7.aws_vpc.a` into the position in the batch (7) and the rest of the address.
fn split_address(address: &str) -> (usize, String) {
    let (position, address) = address["module.c".len()..].split_once('.').unwrap();
    (position.parse().unwrap(), address.to_owned())
}

/// Calls `visit` with each managed instance in the state, and writes back any changes it makes.
fn visit_state(root: &Path, mut visit: impl FnMut((usize, String), &mut Json)) {
    let path = root.join("terraform.tfstate");
    let mut state: Json = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
    let resources = state["resources"].as_array_mut().unwrap().iter_mut();
    for resource in resources.filter(|it| it["mode"] == "managed") {
        let block = ["module", "type", "name"]
            .map(|it| resource[it].as_str().unwrap())
            .join(".");
        for instance in resource["instances"].as_array_mut().unwrap() {
            let key = instance.get("index_key").map(|key| format!("[{key}]"));
            visit(
                split_address(&format!("{block}{}", key.unwrap_or_default())),
                instance,
            );
        }
    }
    fs::write(path, state.to_string()).unwrap();
}

/// Applies a batch of configurations, taints every 15th instance, and then plans and applies the
/// edited versions.
fn run_batch(tool: Tool, first_seed: usize) -> Vec<Run> {
    let aws = SimulatedAws::start(tool, &configuration::TYPES);
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    let call = |at| {
        formatdoc! {r#"
            module "c{at}" {{
              source = "./c{at}"
            }}
        "#}
    };
    fs::write(
        root.join("main.tf"),
        (0..BATCH).map(call).collect::<String>(),
    )
    .unwrap();
    let write = |is_edited| {
        for at in 0..BATCH {
            let files = configuration::generate(first_seed + at, is_edited, false);
            terraform::write_files(&root.join(format!("c{at}")), &files);
        }
    };
    let mut runs: Vec<_> = (0..BATCH).map(|_| Run::default()).collect();
    write(false);
    aws.apply(root);
    let mut count = 0;
    visit_state(root, |(at, address), instance| {
        count += 1;
        if count % 15 == 0 {
            instance["status"] = json!("tainted");
        }
        runs[at]
            .before
            .insert(address, Object::from_instance(instance));
    });
    write(true);
    for change in aws.plan(root)["resource_changes"].as_array().unwrap() {
        let mut actions = change["change"]["actions"].as_array().unwrap().iter();
        if let Some(action) = actions.find(|it| *it == "delete" || *it == "forget") {
            let (at, address) = split_address(change["address"].as_str().unwrap());
            runs[at]
                .actions
                .insert(address, action.as_str().unwrap().to_owned());
        }
    }
    aws.run(root, &["apply", "-no-color", "plan"]);
    visit_state(root, |(at, address), instance| {
        runs[at]
            .after
            .insert(address, Object::from_instance(instance));
    });
    runs.iter_mut().for_each(number_random_ids);
    runs
}

/// Replaces random VPC IDs with sequential numbers, so that runs are reproducible.
fn number_random_ids(run: &mut Run) {
    let mut numbers = HashMap::new();
    for Object(arn, ..) in run.before.values_mut().chain(run.after.values_mut()) {
        if let Some((prefix, id)) = arn.split_once(":vpc/") {
            let next = numbers.len();
            *arn = format!(
                "{prefix}:vpc/{}",
                numbers.entry(id.to_owned()).or_insert(next)
            );
        }
    }
}

/// Returns the recorded runs. Repeating them all takes minutes, so only the first batch is verified
/// against the real tool, unless `GANTRYCD_REGENERATE` is set.
fn real_runs(tool: Tool, configurations: usize) -> Vec<Run> {
    let name = format!("random_edits_{}", tool.name());
    terraform::recorded_by(tool, &name, || {
        if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
            let batches = (0..configurations / BATCH).into_par_iter();
            return batches
                .flat_map(|batch| run_batch(tool, batch * BATCH))
                .collect();
        }
        let mut runs: Vec<Run> = terraform::read_recorded(&name);
        runs.splice(..BATCH, run_batch(tool, 0));
        runs
    })
}

/// Analyzes a configuration as a standalone stack with the given state.
fn analyze_stack(root: &Path, files: &str, state: &BTreeMap<String, Object>) -> Snapshot {
    terraform::write_files(root, files);
    let instances = state
        .iter()
        .map(|(address, object)| (&**address, object.to_instance()));
    write_instances(
        &root.join("terraform.tfstate"),
        "registry.terraform.io/hashicorp/aws",
        instances,
    );
    analyze(root, ".")
}

/// Asserts that no prediction contradicts the runs, and returns how many identities were
/// `(predicted, unknown)`. With `has_destroy`, some resources set `destroy = false`.
fn compare(tool: Tool, runs: &[Run], has_destroy: bool) -> (usize, usize) {
    let program = tool.name();
    let (mut known, mut unknown, mut wrong) = (0, 0, Vec::new());
    for (seed, run) in runs.iter().enumerate() {
        let directory = tempfile::tempdir().unwrap();
        let files = configuration::generate(seed, true, has_destroy);
        let files = formatdoc! {"
            {files}#- gantrycd.hcl
            states {{
              tool = {program:?}
            }}
        "};
        let after = analyze_stack(directory.path(), &files, &run.after);
        let applied = after.stacks.plan_at(0);
        let identities: HashMap<_, _> = (applied.records().zip(applied.rows.unpack_all()))
            .map(|(record, row)| {
                (
                    record.row.address.to_string(),
                    describe(row.claim.as_ref().unwrap()),
                )
            })
            .collect();
        let predictions = predictions(&analyze_stack(directory.path(), &files, &run.before));
        // A new resource only has a prediction if we know which object it will manage, so count the
        // others as unknown.
        let claims = identities
            .iter()
            .filter(|(_, identity)| identity.contains("id="));
        unknown += claims
            .filter(|(address, _)| !predictions.contains_key(*address))
            .count();
        for (address, (identity, effect)) in predictions {
            let action = run.actions.get(&address).map(String::as_str);
            let real = match (identities.get(&address), action) {
                (Some(identity), None) => {
                    (&**identity, run.action_of_kept_resource(&address, effect))
                }
                (Some(identity), Some("delete")) => (&**identity, Action::Replace),
                (Some(identity), Some(_)) => (&**identity, Action::Forget),
                (None, Some("delete")) => ("destroyed", Action::Destroy),
                (None, Some(_)) => ("forgotten", Action::Forget),
                (None, None) => ("at another address", Action::Keep),
            };
            if ![real.0, "unknown"].contains(&&*identity)
                || ![real.1, Action::Unknown].contains(&effect)
            {
                wrong.push(format!(
                    "seed {seed}: {address} is {real:?}, not {identity}, {effect:?}\n{}\n{files}",
                    json!(run)
                ));
            }
            *(if identity == "unknown" {
                &mut unknown
            } else {
                &mut known
            }) += 1;
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    (known, unknown)
}

#[test]
#[ignore = "slow"]
fn predicted_identities_and_actions_match_terraform() {
    let runs = real_runs(Tool::Terraform, 500);
    assert_eq!(compare(Tool::Terraform, &runs, false), (1981, 145));
}

#[test]
#[ignore = "slow"]
fn predicted_identities_and_actions_match_opentofu() {
    let runs = real_runs(Tool::OpenTofu, 100);
    assert_eq!(compare(Tool::OpenTofu, &runs, false), (404, 29));
}

/// `destroy = false` in a resource requires OpenTofu 1.12, which is newer than the pinned version,
/// so these runs are only replayed.
#[test]
#[ignore = "slow"]
fn predictions_with_destroy_false_match_opentofu_1_12() {
    let runs: Vec<Run> = terraform::read_recorded("random_edits_tofu_1_12");
    assert_eq!(compare(Tool::OpenTofu, &runs, true), (404, 29));
}
