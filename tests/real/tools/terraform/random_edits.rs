//! Tests our predictions for random edits against what Terraform and OpenTofu really did.
//!
//! For each seed, a generated configuration was applied to a simulated AWS, edited, and applied
//! again. Given the edited configuration and the old state, we predict each resource's action and
//! its identity (its ID and realm) after the apply. A prediction may be unknown, but never wrong.
//!
//! The result for one seed is a [`Run`]. [`run_batch`] produces runs with the real tool, and
//! [`real_runs`] loads the saved ones. The tests, at the end of the file, pass those to
//! [`compare`].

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
    /// The state after the first apply.
    before: BTreeMap<String, Object>,
    /// The resources that the plan deletes or forgets (removes from the state without destroying
    /// them), each with the word `delete` or `forget`.
    actions: BTreeMap<String, String>,
    /// The state after applying the edit.
    after: BTreeMap<String, Object>,
}

impl Run {
    /// Infers the real action for a resource that the plan neither deletes nor forgets.
    ///
    /// A run doesn't record moves or updates in place, so the ARNs may fit several actions. If
    /// `predicted` is one of them, it gets the benefit of the doubt and is returned.
    fn action_of_kept_resource(&self, address: &str, predicted: Action) -> Action {
        let arn = &self.after[address].arn;
        let is_old_arn = self.before.values().any(|object| object.arn == *arn);
        match (self.before.get(address), predicted) {
            // The ARN changed without a delete, so the object was renamed in place.
            (Some(object), _) if object.arn != *arn => Action::Rename,
            // The object existed before, at this address or another.
            (_, Action::Keep | Action::Update) if is_old_arn => predicted,
            (Some(_), _) => Action::Keep,
            // The resource may have been moved and renamed at once.
            (None, Action::Rename) if !is_old_arn => predicted,
            (None, _) => Action::Create,
        }
    }
}

/// The parts of a resource instance that affect its identity.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(from = "CompactObject", into = "CompactObject")]
struct Object {
    arn: String,
    /// `None` if the resource type has no tags.
    tags: Option<Tags>,
    is_tainted: bool,
    /// Whether the state marks the object as one to forget instead of destroying it.
    skip_destroy: bool,
}

/// The values of the two tags that affect an identity, as `[tags, tags_all]`. Each of those is a
/// pair of `[IDENTITY_TAG, REALM_TAG]` values.
type Tags = [[Json; 2]; 2];

/// The fields of an [`Object`] as an array, which keeps the recordings small.
type CompactObject = (String, Option<Tags>, bool, bool);

impl From<CompactObject> for Object {
    fn from((arn, tags, is_tainted, skip_destroy): CompactObject) -> Self {
        Self {
            arn,
            tags,
            is_tainted,
            skip_destroy,
        }
    }
}

impl From<Object> for CompactObject {
    fn from(it: Object) -> Self {
        (it.arn, it.tags, it.is_tainted, it.skip_destroy)
    }
}

impl Object {
    /// Reads an entry of a state file's `instances`.
    fn from_instance(instance: &Json) -> Self {
        let attributes = &instance["attributes"];
        let arn = attributes["arn"].as_str().unwrap().to_owned();
        let tags = |name: &str| [IDENTITY_TAG, REALM_TAG].map(|key| attributes[name][key].clone());
        let tags = attributes
            .get("tags_all")
            .map(|_| ["tags", "tags_all"].map(tags));
        Self {
            arn,
            tags,
            is_tainted: instance["status"] == "tainted",
            skip_destroy: instance["skip_destroy"] == true,
        }
    }

    /// Reverses [`Self::from_instance`].
    fn to_instance(&self) -> Json {
        let Self {
            arn,
            tags,
            is_tainted,
            skip_destroy,
        } = self;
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

/// Calls `visit` with each managed instance in the state and its [`split_address`], and writes back
/// any changes it makes.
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
    let write_configurations = |is_edited| {
        for at in 0..BATCH {
            let has_destroy_false = false;
            let files = configuration::generate(first_seed + at, is_edited, has_destroy_false);
            terraform::write_files(&root.join(format!("c{at}")), &files);
        }
    };
    let mut runs: Vec<_> = (0..BATCH).map(|_| Run::default()).collect();
    // Apply the original versions.
    write_configurations(false);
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
    // Plan the edited versions.
    write_configurations(true);
    for change in aws.plan(root)["resource_changes"].as_array().unwrap() {
        let mut actions = change["change"]["actions"].as_array().unwrap().iter();
        if let Some(action) = actions.find(|it| *it == "delete" || *it == "forget") {
            let (at, address) = split_address(change["address"].as_str().unwrap());
            runs[at]
                .actions
                .insert(address, action.as_str().unwrap().to_owned());
        }
    }
    // Apply the plan too, because the ARNs of new objects aren't known until then.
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
    for Object { arn, .. } in run.before.values_mut().chain(run.after.values_mut()) {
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

/// How many identities we could and couldn't predict. The tests pin these numbers, so that they
/// can't pass by predicting less.
struct IdentityCounts {
    known: usize,
    unknown: usize,
}

/// Asserts that no prediction contradicts the runs. `has_destroy_false` says whether they were
/// recorded with `lifecycle { destroy = false }` on some resources.
fn compare(tool: Tool, runs: &[Run], has_destroy_false: bool) -> IdentityCounts {
    let program = tool.name();
    let (mut known, mut unknown, mut wrong) = (0, 0, Vec::new());
    for (seed, run) in runs.iter().enumerate() {
        let directory = tempfile::tempdir().unwrap();
        let is_edited = true;
        let files = configuration::generate(seed, is_edited, has_destroy_false);
        let files = formatdoc! {"
            {files}#- gantrycd.hcl
            states {{
              tool = {program:?}
            }}
        "};
        // Read the real identities from the state after the apply. Each `record` and `row` describe
        // the same resource instance, and `claim` is its identity. `describe` formats that as
        // `realm=… id=…`, `id=…` or `no identity: …`.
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
        // Predict each address's identity and action from the state before the apply.
        let predictions = predictions(&analyze_stack(directory.path(), &files, &run.before));
        // A new resource only has a prediction if we know which object it will manage. Count each
        // real identity that has no prediction as unknown.
        let with_id = identities
            .iter()
            .filter(|(_, identity)| identity.contains("id="));
        unknown += with_id
            .filter(|(address, _)| !predictions.contains_key(*address))
            .count();
        for (address, (identity, action)) in predictions {
            let recorded_action = run.actions.get(&address).map(String::as_str);
            // An address only has an identity if it is still in the state after the apply.
            // `Some(_)` as the action means `forget`.
            let real = match (identities.get(&address), recorded_action) {
                (Some(identity), None) => {
                    (&**identity, run.action_of_kept_resource(&address, action))
                }
                (Some(identity), Some("delete")) => (&**identity, Action::Replace),
                (Some(identity), Some(_)) => (&**identity, Action::Forget),
                (None, Some("delete")) => ("destroyed", Action::Destroy),
                (None, Some(_)) => ("forgotten", Action::Forget),
                (None, None) => ("at another address", Action::Keep),
            };
            let (real_identity, real_action) = real;
            let is_identity_wrong = identity != real_identity && identity != "unknown";
            let is_action_wrong = action != real_action && action != Action::Unknown;
            if is_identity_wrong || is_action_wrong {
                wrong.push(format!(
                    "seed {seed}: {address} is {real:?}, not {identity}, {action:?}\n{}\n{files}",
                    json!(run)
                ));
            }
            if identity == "unknown" {
                unknown += 1;
            } else {
                known += 1;
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    IdentityCounts { known, unknown }
}

#[test]
#[ignore = "slow"]
fn predicted_identities_and_actions_match_terraform() {
    let (configurations, has_destroy_false) = (500, false);
    let runs = real_runs(Tool::Terraform, configurations);
    let counts = compare(Tool::Terraform, &runs, has_destroy_false);
    assert_eq!((counts.known, counts.unknown), (1981, 145));
}

#[test]
#[ignore = "slow"]
fn predicted_identities_and_actions_match_opentofu() {
    let (configurations, has_destroy_false) = (100, false);
    let runs = real_runs(Tool::OpenTofu, configurations);
    let counts = compare(Tool::OpenTofu, &runs, has_destroy_false);
    assert_eq!((counts.known, counts.unknown), (404, 29));
}

/// `destroy = false` in a resource requires OpenTofu 1.12, which is newer than the pinned version,
/// so these runs are only replayed.
#[test]
#[ignore = "slow"]
fn predictions_for_resources_with_lifecycle_destroy_false_match_opentofu_1_12() {
    let runs: Vec<Run> = terraform::read_recorded("random_edits_tofu_1_12");
    let has_destroy_false = true;
    let counts = compare(Tool::OpenTofu, &runs, has_destroy_false);
    assert_eq!((counts.known, counts.unknown), (404, 29));
}
