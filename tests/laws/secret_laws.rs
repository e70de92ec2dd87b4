//! Tests that nothing we store or publish depends on a secret. For example, two states that differ
//! only in a database password must produce identical cached state, and identical rows in the
//! organization index (the database in which repositories publish their resources).
//!
//! The tests plant two different secrets in turn and compare the output. Unlike searching the
//! output for the secret, this also catches one that leaks as a hash. The four `pub` functions at
//! the end are the tests.
//!
//! Unless the slow tests are on, only a sample of the data is used: `full_or(a, b)` is `a` with the
//! slow tests, and `b` without them.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::UNIX_EPOCH;

use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::state;
use gantrycd_inputs::state::{InventoryWriter, RowVerdict};
use gantrycd_support::fixture::elsewhere::published_rows;
use gantrycd_support::fixture::{Fixture, state_json};
use gantrycd_support::tools::{full_or, is_sampled};
use serde_json::{Value, json};

use super::case::{in_repository, list_files, read_json};
use super::case_run::CaseRun;
use super::law::Violations;
use super::recordings::{children, unpack};

/// One secret looks like a generated ID and the other like a name, so either could be mistaken for
/// a reference to an object.
const SECRETS: [&str; 2] = ["Winter2024", "correct-horse"];

/// The paths of the sensitive attributes in the real providers' schemas, keyed by resource type.
static SENSITIVE: LazyLock<Value> =
    LazyLock::new(|| read_json(&in_repository("src/identity/sensitive_attributes.json")).unwrap());

fn list_json_files(root: &Path) -> impl Iterator<Item = (PathBuf, Value)> {
    let paths = list_files(root).into_iter();
    paths.filter_map(|path| Some((path.clone(), read_json(&path)?)))
}

/// Sets the attribute at `path` to `secret`, creating any missing nested blocks along the way.
fn plant(value: &mut Value, path: &[Value], secret: &Value) {
    let Some((name, rest)) = path.split_first() else {
        return value.clone_from(secret);
    };
    if children(value).is_empty() {
        // Create a nested block, with an arbitrary argument so that it isn't empty.
        *value = json!([{ "enabled": true }]);
    }
    match value {
        Value::Array(blocks) => blocks
            .iter_mut()
            .for_each(|block| plant(block, path, secret)),
        _ => plant(&mut value[name.as_str().unwrap()], rest, secret),
    }
}

/// Writes `secret` into every sensitive attribute in a state, and under some keys that no schema
/// marks as sensitive. `to_value` turns the secret into the attribute's value, such as a string or
/// a map that contains it.
///
/// Also clears each instance's `sensitive_attributes` list. Older versions of Terraform don't write
/// it, so we can't rely on it to recognize a secret.
fn plant_in_state(state: &mut Value, secret: &str, to_value: fn(&str) -> Value) {
    for resource in children(&mut state["resources"]) {
        let paths = &SENSITIVE[resource["type"].as_str().unwrap_or_default()]["paths"];
        for instance in children(&mut resource["instances"]) {
            instance["sensitive_attributes"].take();
            let attributes = &mut instance["attributes"];
            // No schema marks these as sensitive: an unknown attribute, a webhook URL and a map of
            // application settings.
            attributes["sesame"] = json!(secret);
            attributes["notification_endpoint"] =
                json!(format!("https://events.example.com/{secret}/enqueue"));
            attributes["app_settings"] =
                json!({ "SESAME": secret, "key": secret, "args": ["-p", secret] });
            for path in paths.as_array().into_iter().flatten() {
                plant(attributes, path.as_array().unwrap(), &to_value(secret));
            }
        }
    }
}

/// Converts a state file to cached state, and returns the JSON of each cached resource.
fn list_cached_resources(text: &str) -> Vec<String> {
    let (state, registry) = (
        state::read(text.as_bytes()).unwrap(),
        IdentityRegistry::built_in(),
    );
    // Cached state stores a `RowVerdict` for each resource instance: the identity of the object
    // that it manages or looks up. None of the instances has an ignore comment.
    let is_ignored = false;
    let verdicts = state.rows.unpack_all().iter().map(|record| RowVerdict {
        identity: registry.claim(&record.row, is_ignored),
        looks_up: registry.look_up(&record.row, is_ignored).ok(),
        is_by_comment: false,
    });
    let writer = InventoryWriter {
        name: "a",
        directory: "a",
        workspace: "default",
        address: None,
        cached_at: UNIX_EPOCH,
        source_version: None,
        state: &state,
        verdicts: &Vec::from_iter(verdicts),
    };
    let mut cached_state: Value = serde_json::from_slice(&writer.write().unwrap()).unwrap();
    children(&mut cached_state["resources"])
        .iter()
        .map(ToString::to_string)
        .collect()
}

/// Plants each of [`SECRETS`] in the fixture's state files, and asserts that the cached resources
/// and index rows are the same for both. Returns how many were compared. `name` labels a failure.
fn assert_independent_of_secret(
    name: &str,
    fixture: &Fixture,
    to_value: fn(&str) -> Value,
) -> usize {
    let root = fixture.path("");
    let [first, second] = SECRETS.map(|secret| {
        let mut output = BTreeSet::new();
        // State files are the JSON files with format version 4.
        for (path, mut state) in list_json_files(&root).filter(|(_, json)| json["version"] == 4) {
            plant_in_state(&mut state, secret, to_value);
            let text = state.to_string();
            output.extend(list_cached_resources(&text));
            fs::write(path, text).unwrap();
        }
        for row in published_rows(&root) {
            let (id, details) = (row.object.map(|object| object.id), row.details.to_column());
            output.insert(format!("{:?} {} {id:?} {details:?}", row.address, row.key));
        }
        output
    });
    let differences = Vec::from_iter(first.symmetric_difference(&second));
    assert!(differences.is_empty(), "{name}: {differences:#?}");
    first.len()
}

/// Creates a workspace with an empty `gantrycd.hcl` and a single state that contains `resources`,
/// renamed to be unique.
fn write_state(mut resources: Vec<Value>) -> Fixture {
    for (number, resource) in resources.iter_mut().enumerate() {
        resource["name"] = json!(format!("r{number}"));
    }
    let fixture = Fixture::new("#- gantrycd.hcl\n");
    let state = json!({ "version": 4, "serial": 1, "lineage": "l", "resources": resources });
    fs::write(fixture.path("terraform.tfstate"), state.to_string()).unwrap();
    fixture
}

/// Moves everything that looks like a state resource, at any depth, from `value` to `resources`.
fn collect_resources(value: &mut Value, resources: &mut Vec<Value>) {
    if value["type"].is_string() && !value["instances"].is_null() {
        return resources.push(value.take());
    }
    for child in children(value) {
        collect_resources(child, resources);
    }
}

/// The `secret` invariant, which runs on each *case* (a test workspace in `tests/data/cases`).
/// Returns an empty list of violations, or `None` if there was nothing to compare.
///
/// It panics instead of returning violations, so that no case can declare an exception.
pub fn no_case_depends_on_a_secret(case: &CaseRun) -> Violations {
    // The next test covers the cases with recorded plans.
    if !case.plans.is_empty() {
        return None;
    }
    let compared = assert_independent_of_secret(&case.name, &case.write(), |it| json!(it));
    (compared > 0).then(Vec::new)
}

pub fn secrets_in_recorded_state_never_affect_cached_state_or_index_rows() {
    let mut compared = 0;
    for folder in ["tests/data/cases", "tests/data/recordings"] {
        for (path, recording) in list_json_files(&in_repository(folder)) {
            // Without the slow tests, only about 1 in 4 files is tested.
            if !is_sampled(&path.file_name().unwrap().to_string_lossy(), 4) {
                continue;
            }
            let mut resources = Vec::new();
            collect_resources(&mut recording.clone(), &mut resources);
            // Recordings store repeated values once, so expand the references to them.
            for resource in &mut resources {
                unpack(resource, &recording);
            }
            if !resources.is_empty() {
                compared += assert_independent_of_secret(
                    &path.to_string_lossy(),
                    &write_state(resources),
                    |it| json!(it),
                );
            }
        }
    }
    // Guard against passing vacuously. Only the slow tests cover all recordings.
    assert!(compared > full_or(4000, 0), "{compared}");
}

/// Covers every resource type with sensitive attributes (1 in 20 without the slow tests), with the
/// secret as a string, in a map, and in a JSON document.
pub fn sensitive_attributes_never_affect_cached_state_or_index_rows() {
    let mut resources = Vec::new();
    for resource_type in SENSITIVE
        .as_object()
        .unwrap()
        .keys()
        .step_by(full_or(1, 20))
    {
        // A key without an underscore is a provider rather than a resource type.
        let Some((provider, _)) = resource_type.split_once('_') else {
            continue;
        };
        let provider = format!(r#"provider["registry.terraform.io/hashicorp/{provider}"]"#);
        let arn = format!("arn:aws:ssm:eu-west-1:111122223333:{resource_type}");
        resources.extend(["managed", "data"].map(|mode| {
            json!({
                "mode": mode, "type": resource_type, "provider": provider,
                "instances": [{ "attributes": { "arn": arn } }],
            })
        }));
    }
    let fixture = write_state(resources);
    let forms: [fn(&str) -> Value; 3] = [
        |secret| json!(secret),
        |secret| json!({ "bucket": secret }),
        |secret| json!(json!({ "role_name": secret }).to_string()),
    ];
    for form in forms {
        let compared = assert_independent_of_secret("all types", &fixture, form);
        // Guard against passing vacuously.
        assert!(compared > full_or(1000, 20));
    }
}

/// A webhook URL's path may be a secret, so only its host may affect the cached state.
pub fn cached_state_depends_on_a_url_host_but_not_its_path() {
    let cache = |url: &str| {
        // This is shorthand for a state with one resource: its address, then `.ATTRIBUTE=VALUE`.
        let row = format!("aws_sns_topic_subscription.pager .endpoint=https://{url}");
        list_cached_resources(&state_json("a", &row))
    };
    let cached = cache("events.example.com/Winter2024/enqueue");
    assert_eq!(cached, cache("events.example.com/Summer2025/enqueue"));
    assert_ne!(cached, cache("alerts.example.com/Winter2024/enqueue"));
}
