//! Compares our evaluation of Terragrunt units with the results recorded from Terragrunt and
//! OpenTofu in `tests/data/cases/terragrunt`. Every value that we can evaluate must match.
//!
//! A case file has a one-line description, the files of a repository, and a section of JSON for
//! each unit. For example, with the unit `live/a`:
//!
//! ```text
//! # An input sets a variable.
//! #- live/a/main.tf
//! variable "name" {}
//! #- live/a/terragrunt.hcl
//! inputs = { name = "a" }
//! #- RECORDED live/a
//! {
//!   "render": {"inputs": {"name": "a"}},
//!   "files": {"main.tf": "live/a/main.tf"},
//!   "variables": {"name": "a"}
//! }
//! ```
//!
//! `render` is the unit's configuration as Terragrunt rendered it, `files` says where each file
//! came from, and `variables` holds the values that OpenTofu saw. There may also be `outputs`, the
//! upstream units in `dependencies`, and an error in `refused` if the unit couldn't be run. `$ROOT`
//! stands for the repository's path.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::file_name;
use gantrycd_base::text::{Source, Span};
use gantrycd_inputs::internals::{
    FileCache, FileScope, STACK_FILE, SharedContext, StackContents, UnitContext, UnitPlacement,
    find_own_file,
};
use gantrycd_language::eval::{Value, ValueData, value_to_json};
use gantrycd_language::syntax::parse_expression;
use gantrycd_plan::{Evaluation, InstanceId, Repetition, Stack};
use gantrycd_support::fixture::Fixture;
use gantrycd_support::paths;
use serde_json::{Value as Json, json};

/// The number of recorded values that we can't evaluate, because they come from the environment, a
/// program, a mock, an unsupported function, a remote module, or an object passed as a string.
const UNKNOWN_VALUES: usize = 17;

/// The running result of comparing our values with the recorded ones.
#[derive(Default)]
struct Comparison {
    /// The number of values that we could evaluate and compare.
    known: usize,
    /// The paths of the values that we couldn't evaluate.
    unknown: Vec<String>,
    differences: Vec<String>,
}

impl Comparison {
    /// Compares two values recursively. `path` names the value in messages.
    fn compare(&mut self, path: &str, ours: Option<&Value>, recorded: &Json) {
        match (ours, recorded) {
            // A `generate` block's `disable` is recorded even if it has its default value.
            (None, Json::Bool(false)) if path.ends_with(".disable") => {}
            (None, _) => self.differences.push(format!("{path} is missing")),
            (Some(ours), _) if matches!(ours.data, ValueData::Unknown(_)) => {
                self.unknown.push(path.to_owned());
            }
            (Some(ours), Json::Object(entries)) => {
                for (key, recorded) in entries {
                    // If we only know part of the object, a missing key is unknown rather than
                    // wrong.
                    let unknown = (!ours.is_known()).then(Value::unknown);
                    let ours = ours.entry_value(key).or(unknown.as_ref());
                    self.compare(&format!("{path}.{key}"), ours, recorded);
                }
                // In the user's own values, we must not have extra keys either.
                let is_user_value = [".inputs", ".variables.", ".outputs."]
                    .iter()
                    .any(|it| path.contains(it));
                if is_user_value && ours.is_known() && ours.entries().len() != entries.len() {
                    self.differences.push(format!("{path} has other keys"));
                }
            }
            (Some(ours), Json::Array(elements)) if ours.elements().len() == elements.len() => {
                for (ours, recorded) in ours.elements().iter().zip(elements) {
                    self.compare(&format!("{path}[]"), Some(ours), recorded);
                }
            }
            (Some(ours), _) => self.compare_json(path, &json!(value_to_json(ours)), recorded),
        }
    }

    fn compare_json(&mut self, path: &str, ours: &Json, recorded: &Json) {
        self.known += 1;
        if ours != recorded {
            self.differences
                .push(format!("{path} is {ours}, not {recorded}"));
        }
    }
}

#[test]
fn evaluated_units_match_recordings_of_terragrunt_and_opentofu() {
    let directory = paths::repository().join("tests/data/cases/terragrunt");
    let cases = Vec::from_iter(
        fs::read_dir(directory)
            .unwrap()
            .map(|it| it.unwrap().path()),
    );
    assert_eq!(cases.len(), 35, "a case was added or removed");
    let mut comparison = Comparison::default();
    for case in cases {
        let before = comparison.known;
        compare_case(&case, &mut comparison);
        assert!(
            comparison.known > before,
            "no value in {} could be compared",
            case.display()
        );
    }
    assert!(
        comparison.differences.is_empty(),
        "{:#?}",
        comparison.differences
    );
    println!("{} values are equal", comparison.known);
    assert_eq!(
        comparison.unknown.len(),
        UNKNOWN_VALUES,
        "{:#?}",
        comparison.unknown
    );
}

/// Compares every unit in one case file, and checks that we find no other stacks.
fn compare_case(case: &Path, comparison: &mut Comparison) {
    let text = fs::read_to_string(case).unwrap();
    // Skip the description. The first part is then the repository, and the others are recordings.
    let mut parts = text.split_once('\n').unwrap().1.split("#- RECORDED ");
    let fixture = Fixture::new(parts.next().unwrap());
    let snapshot = fixture.snapshot();
    let mut expected_stacks = BTreeSet::new();
    let mut stacks = BTreeSet::from_iter(snapshot.stacks.plan_all().map(|it| &*it.name));
    for part in parts {
        let (name, recording) = part.split_once('\n').unwrap();
        let recording = recording.replace("$ROOT", snapshot.root.to_str().unwrap());
        let recording: Json = serde_json::from_str(&recording).unwrap();
        let path = format!("{} {name}", file_name(case));
        let stack = snapshot
            .stack_id(name)
            .map(|id| &**snapshot.stacks.plan(id));
        if let Some(render) = recording.get("render") {
            compare_render(&path, &snapshot, name, render, comparison);
        }
        // A unit that can't be run may or may not be a stack, but must have no findings.
        if recording.get("refused").is_some() {
            stacks.remove(name);
            let findings = gantrycd_checks::run(&snapshot, &Default::default());
            assert!(
                !findings.iter().any(|it| it.stack_name() == Some(name)),
                "{path}"
            );
            continue;
        }
        expected_stacks.insert(name);
        let stack = stack.unwrap_or_else(|| panic!("{path} is not a stack"));
        compare_stack(&path, &snapshot, stack, &recording, comparison);
    }
    assert_eq!(stacks, expected_stacks, "{}", case.display());
}

/// Compares a unit's configuration with the one that Terragrunt rendered. The unit has to be
/// evaluated again, because a `Unit` only keeps part of its configuration.
fn compare_render(
    path: &str,
    snapshot: &Snapshot,
    name: &str,
    recorded: &Json,
    comparison: &mut Comparison,
) {
    let (files, root) = (FileCache::default(), &*snapshot.root);
    let shared = SharedContext::new(root, root, snapshot.settings_files(), &files);
    let directory = gantrycd_base::files::normalize(&root.join(name));
    // If a `terragrunt.stack.hcl` generates this unit, find the unit's *placement*: the values and
    // files that the stack file passes in.
    let stack_files = snapshot
        .editable_files()
        .map(|it| &it.path)
        .filter(|it| file_name(it) == STACK_FILE);
    let mut placements = stack_files.flat_map(|it| StackContents::read(&shared, it).units);
    let placement = placements.find(|it| it.directory == directory);
    let placement = placement.unwrap_or_else(UnitPlacement::default);
    // Evaluate the unit's own file into `sections`, such as `inputs` and `terraform`.
    let context = UnitContext::new(&shared, &directory, &placement.mounts);
    let file = context
        .shared_file(&find_own_file(&context).unwrap())
        .unwrap();
    let scope = FileScope::new(&context, file, &directory, placement.values);
    let sections = scope.unit_sections(placement.autoinclude.clone());
    let mut recorded = recorded.clone();
    if placement.autoinclude.is_some() {
        // Terragrunt makes the dependency's path relative. `compare_stack` checks it instead.
        recorded.as_object_mut().unwrap().remove("dependency");
    }
    // We keep the paths of the `dependencies` block apart from the other sections.
    if let Some(paths) = recorded.as_object_mut().unwrap().remove("dependencies") {
        let lists = sections.dependency_paths.iter();
        let ours = Vec::from_iter(lists.flat_map(|it| it.value.elements()).cloned());
        comparison.compare(path, Some(&Value::tuple(ours)), &paths["paths"]);
    }
    comparison.compare(path, Some(&sections.to_value(&scope)), &recorded);
}

/// Compares a unit's dependencies, files, variable values and outputs with the recording.
fn compare_stack(
    path: &str,
    snapshot: &Snapshot,
    stack: &Stack,
    recording: &Json,
    comparison: &mut Comparison,
) {
    let dependencies = snapshot.dependencies_of(stack.id).iter();
    let upstream_stacks = Vec::from_iter(dependencies.map(|it| it.owner.stack.label()));
    let recorded = recording.get("dependencies").cloned().unwrap_or(json!([]));
    comparison.compare_json(path, &json!(upstream_stacks), &recorded);

    let unit = stack.unit.as_ref().unwrap();
    // A gap is a reason why we can't evaluate the unit, such as a remote module.
    if unit.gap.is_some() {
        return comparison.unknown.push(format!("{path}: {:?}", unit.gap));
    }
    let variable_files = unit
        .variable_files
        .iter()
        .filter_map(|(_, file)| file.as_ref());
    let files = unit.module.files.iter().chain(variable_files);
    let files = files.map(|file| (file_name(&file.path), file));
    let files = BTreeMap::from_iter(files);
    // Each recorded file must have the same origin for us: a path, or "generated".
    for (name, recorded) in recording["files"].as_object().unwrap() {
        let origin = match files.get(&**name) {
            Some(file) if snapshot.is_generated_in_memory(&file.path) => "generated".into(),
            // The cases keep unit templates in `catalog`, from where a stack file copies them into
            // the unit's directory.
            Some(file) if snapshot.relative(&file.path).starts_with("catalog") => {
                format!("{}/{name}", stack.name).into()
            }
            Some(file) => snapshot.relative(&file.path),
            // For `remote_state`, we keep the backend itself rather than the file generated from
            // it.
            None if unit.backend.is_some() => "generated".into(),
            None => "missing".into(),
        };
        comparison.compare_json(&format!("{path} {name}"), &json!(origin), recorded);
    }
    // Conversely, every file that we expect OpenTofu to load automatically must be in the
    // recording.
    let mut loaded = files
        .keys()
        .filter(|it| !it.ends_with(".tfvars") || it.contains("auto"));
    assert!(
        loaded.all(|name| recording["files"].get(name).is_some()),
        "{path}"
    );

    // Evaluate `var.NAME` for each variable, and then each output, in the root module.
    let evaluation = Evaluation::new(stack.tree.as_ref().unwrap(), &stack.input_variables, stack);
    let file = &unit.module.files[0];
    for (name, recorded) in recording["variables"].as_object().into_iter().flatten() {
        let reference = Source::new(&format!("var.{name}"));
        let reference = parse_expression(&reference, Span::new(0, reference.text().len()));
        let value = reference.into();
        let ours = evaluation.evaluate(
            InstanceId::ROOT,
            &Repetition::Single,
            gantrycd_inputs::config::Argument { file, value },
        );
        comparison.compare(&format!("{path}.variables.{name}"), Some(&ours), recorded);
    }
    for (name, recorded) in recording["outputs"].as_object().into_iter().flatten() {
        let value = unit
            .module
            .outputs
            .get(name)
            .and_then(|it| it.attribute("value"));
        let ours = value.map(|it| evaluation.evaluate(InstanceId::ROOT, &Repetition::Single, it));
        comparison.compare(&format!("{path}.outputs.{name}"), ours.as_ref(), recorded);
    }
}
