//! Converts plans recorded with the real providers into *cases*, the test workspaces that the
//! invariants in this folder run on. A case keeps its files in one string, in which each `#- PATH`
//! line starts a file. The prefix of a case's name shows where it comes from:
//!
//! - `plans/`: pairs of stacks in `tests/data/cases/plans`.
//! - `overlaps/`: resources of one provider that overlap between two stacks.
//! - `judge/`: randomly generated edits.
//! - `replay/`: recorded applies, which the tests in `tests/real` export on request.

use std::collections::BTreeMap;
use std::{env, fs};

use indoc::indoc;
use serde_json::Value;

use super::case::{Case, elements, in_repository, list_files, read_json};

/// Loads all recorded cases. Replays are only included if `GANTRYCD_LAW_CASES` names their
/// directory.
pub fn list_recorded_cases() -> Vec<Case> {
    let mut cases = read_plan_folders();
    cases.extend(["aws", "azurerm", "google"].map(read_overlaps));
    let changes = read_recording("generated_changes");
    cases.extend(elements(&changes).map(read_generated_change));
    let replays = env::var_os("GANTRYCD_LAW_CASES");
    for path in replays.iter().flat_map(|it| list_files(it.as_ref())) {
        cases.push(read_replay(read_json(&path).unwrap()));
    }
    // A case normally opts out of an invariant with an `EXCEPT` line in its description. Recording
    // again would overwrite that line, so recorded cases keep theirs in a separate file, as
    // `CASE EXCEPT …`.
    let exceptions = fs::read_to_string(in_repository("tests/data/cases/exceptions.txt")).unwrap();
    for line in exceptions.lines().filter(|line| !line.starts_with('#')) {
        let (name, exception) = line.split_once(' ').unwrap();
        if replays.is_none() && name.starts_with("replay/") {
            continue;
        }
        let case = cases.iter_mut().find(|case| case.name == name);
        case.expect(line).description += &format!("{exception}\n");
    }
    cases
}

/// Converts a workspace that a test in `tests/real` exported with `law_cases::export`.
fn read_replay(mut case: Value) -> Case {
    let mut plans: BTreeMap<String, Value> = serde_json::from_value(case["plans"].take()).unwrap();
    // `check` rejects a plan that failed.
    plans.retain(|_, plan| plan["errored"] != true);
    Case {
        name: case["name"].as_str().unwrap().to_owned(),
        files: case["files"].as_str().unwrap().to_owned(),
        base: case["base"].as_str().map(String::from),
        plans,
        ..Case::default()
    }
}

/// Loads each directory in `tests/data/cases/plans`, whose `plan.json` is for stack `live/b`.
fn read_plan_folders() -> Vec<Case> {
    let mut cases = Vec::new();
    for folder in fs::read_dir(in_repository("tests/data/cases/plans")).unwrap() {
        let root = folder.unwrap().path();
        let mut files = String::new();
        for path in list_files(&root) {
            if path.extension() != Some("json".as_ref()) {
                let name = path.strip_prefix(&root).unwrap().display();
                files += &format!("#- {name}\n{}\n", fs::read_to_string(&path).unwrap());
            }
        }
        cases.push(Case {
            name: format!("plans/{}", root.file_name().unwrap().display()),
            files,
            plans: [("live/b".into(), read_json(&root.join("plan.json")).unwrap())].into(),
            ..Case::default()
        });
    }
    cases
}

/// Loads a provider's pairs of overlapping resources, with their recorded state and the plan for
/// stack `b`.
fn read_overlaps(provider: &str) -> Case {
    let path = in_repository(&format!(
        "tests/real/tools/provider/overlaps/matrix/{provider}.txt"
    ));
    // `b/before.tf` is the configuration for the first apply only. Change its extension, so that it
    // isn't analyzed as part of stack `b`.
    let text = fs::read_to_string(path)
        .unwrap()
        .replace("b/before.tf", "b/before.txt");
    let mut case = Case::parse(&format!("overlaps/{provider}"), &text);
    // Add an empty `gantrycd.hcl`. The recording then maps file paths to their JSON contents.
    case.files += "#- gantrycd.hcl\n";
    for (path, content) in read_recording(&format!("matrix_{provider}"))
        .as_object()
        .unwrap()
    {
        if path == "plan.json" {
            case.plans.insert("b".into(), content.clone());
        } else {
            case.files += &format!("#- {path}\n{content}\n");
        }
    }
    case
}

/// Converts one of the random edits recorded by `tests/real/tools/provider/judge`.
///
/// Many edits were recorded in one root module. To keep them apart, their file, block and cloud
/// names contain the placeholder `@`, which stands for a unique word.
fn read_generated_change(recording: &Value) -> Case {
    // Any word will do for `@` here. Also replace the emulator's account ID with the one in the
    // `gantrycd.hcl` below.
    let fill = |text: &str| {
        text.replace('@', "q0000")
            .replace("123456789012", "111122223333")
    };
    let [base, mut files] = ["before", "after"].map(|version| {
        let mut files = indoc! {r#"
            #- gantrycd.hcl
            stack "*" { scopes = { aws = "111122223333" } }
        "#}
        .to_owned();
        for (path, text) in recording["case"][version].as_object().unwrap() {
            // Files with `hidden` in their path are deliberately withheld from gantrycd-ls.
            if !path.contains("hidden") {
                files += &format!("#- {path}\n{}\n", text.as_str().unwrap().trim_end());
            }
        }
        files
    });
    for (stack, state) in recording["states"].as_object().unwrap() {
        files += &format!("#- {stack}/@.tfstate\n{state}\n");
    }
    let plans: BTreeMap<_, _> =
        serde_json::from_str(&fill(&recording["plans"].to_string())).unwrap();
    Case {
        name: format!("judge/{}", recording["case"]["name"].as_str().unwrap()),
        files: fill(&files),
        base: Some(fill(&base)),
        plans,
        ..Case::default()
    }
}

/// Reads a packed recording. To save space, the file is a JSON array of values that refer to each
/// other as `{"@": INDEX}`. The last element is the recording itself.
fn read_recording(name: &str) -> Value {
    let recording = read_json(&in_repository(&format!(
        "tests/data/recordings/{name}.json"
    )))
    .unwrap();
    let mut root = elements(&recording).last().unwrap().clone();
    unpack(&mut root, &recording);
    root
}

/// Replaces each `{"@": N}` in `value` with element `N` of the packed `recording`.
pub fn unpack(value: &mut Value, recording: &Value) {
    if let Some(position) = value["@"].as_u64() {
        *value = recording[position as usize].clone();
    }
    for child in children(value) {
        unpack(child, recording);
    }
}

/// Returns the elements of a JSON array or the values of an object, and nothing for a scalar.
pub fn children(value: &mut Value) -> Vec<&mut Value> {
    match value {
        Value::Array(elements) => elements.iter_mut().collect(),
        Value::Object(members) => members.values_mut().collect(),
        _ => Vec::new(),
    }
}
