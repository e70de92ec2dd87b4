//! No filter of `check` hides the harm of an edit.
//!
//! A case has only the files after its edit. So the test takes each difference between a configuration
//! and its state back, and keeps those versions that have less harm.

use std::fs;
use std::path::PathBuf;

use gantrycd_analysis::Analyzer;
use gantrycd_base::files::FileVersion;
use gantrycd_checks::{self as checks, Baseline, Findings, Reviewer};
use gantrycd_cli::internals::PathSelection;
use gantrycd_fixture::Fixture;
use gantrycd_identity::Mode;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::settings::Settings;
use gantrycd_plan::Stack;
use serde_json::Value;

use super::case::{Case, list_instances, list_plain_stacks, read_state};
use super::law::{Violations, assert_law, join};
use super::verdict::{list_harms, list_missing};

/// The text of a file without its new blocks, and with the recorded texts in the others.
fn undo_edits(file: &ConfigFile, state: &Value) -> String {
    let (mut text, instances) = (file.source().text().to_owned(), list_instances(state));
    for block in Vec::from_iter(file.blocks()).iter().rev() {
        let recorded = instances.iter().find(|(address, ..)| {
            block.resource() == Some((address.mode, &*address.resource_type, &*address.name))
        });
        let Some((.., instance)) = recorded else {
            // Most made-up states leave these out, although they are applied.
            let is_remote_state = block
                .resource()
                .is_some_and(|it| it.1 == "terraform_remote_state");
            if ["resource", "data", "import"].contains(&block.keyword) && !is_remote_state {
                text.replace_range(block.span.range(), "");
            }
            continue;
        };
        // One instance does not show the values of the others.
        if instance.get("index_key").is_some() {
            continue;
        }
        for argument in file.body(block.id).attributes.iter().rev() {
            let old = &instance["attributes"][&*argument.name.text];
            // The state has the value of a data source, so that is no difference.
            let is_read = file.source().slice(argument.value.span).contains("data.");
            if !is_read && (old.is_string() || argument.name.text == "tags") {
                text.replace_range(
                    argument.value.span.range(),
                    &old.to_string().replace("${", "$${"),
                );
            }
        }
    }
    text
}

/// The blocks of the deleted resources and outputs of a root module.
fn restore_blocks(stack: &Stack, state: &Value) -> String {
    let (root, mut text) = (stack.module().unwrap(), String::new());
    for (address, ..) in list_instances(state) {
        let (resource_type, name) = (&address.resource_type, &address.name);
        if address.to_string() == format!("{resource_type}.{name}")
            && root.resource(Mode::Managed, resource_type, name).is_none()
        {
            text += &format!(
                "\nresource \"{resource_type}\" \"{name}\" {{\nlifecycle {{ ignore_changes = all }}\n}}\n"
            );
        }
    }
    for (name, output) in state["outputs"].as_object().into_iter().flatten() {
        if root.outputs.get(name).is_none() {
            text += &format!("\noutput \"{name}\" {{ value = {} }}\n", output["value"]);
        }
    }
    text
}

/// `None` if the older text of the file has all harms too.
fn check_filters(case: &Case, fixture: &Fixture, file: &ConfigFile, older: &str) -> Violations {
    let (settings, paths) = (Settings::default(), [PathBuf::from(&*file.path)]);
    fs::write(&file.path, older).unwrap();
    let before = fixture.snapshot();
    let known = checks::run(&before, &settings);
    let baseline = Baseline::new(&before, &known);
    fs::write(&file.path, file.source().text()).unwrap();
    let added = &case.predict().harms - &list_harms(&known);
    if added.is_empty() {
        return None;
    }

    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let (snapshot, _) = analyzer.update(&mut workspace);
    let all = Findings::new(&snapshot, &Settings::default());
    let [mut unknown, mut selected] = [(); 2].map(|()| all.clone().into_vec());
    baseline.remove_known(&snapshot, &mut unknown);
    let selection = PathSelection::new(&snapshot, &paths, &selected);
    selected.retain(|finding| selection.contains(finding));
    let reviewer = Reviewer {
        workspace: &mut workspace,
        analyzer: &mut analyzer,
        editor: &settings,
        revision: "HEAD",
        files: &[(
            paths[0].clone(),
            FileVersion::Content(older.as_bytes().into()),
        )]
        .into(),
        arrived_at: None,
    };
    let new = reviewer.review(all, None, |_| {}).new;
    let filters = [
        ("--since", new),
        ("the baseline", unknown),
        ("the path", selected),
    ];
    let missing = filters.map(|(filter, findings)| {
        let label = format!("for {}, {filter} hides", snapshot.relative(&file.path));
        list_missing(&label, &added, &list_harms(&findings))
    });
    Some(missing.concat())
}

#[test]
fn the_harm_of_an_edit_fails_since_a_baseline_and_the_edited_path() {
    assert_law("filter", 120, |case| {
        if case.predict().harms.is_empty() {
            return None;
        }
        let (fixture, mut trials) = (case.write_without_plans(), Vec::new());
        let snapshot = fixture.snapshot();
        for stack in list_plain_stacks(&snapshot) {
            let state = read_state(stack).unwrap_or_default();
            let mut deleted = restore_blocks(stack, &state);
            for file in stack
                .module()?
                .files
                .iter()
                .filter(|file| file.syntax().is_some())
            {
                let older = undo_edits(file, &state) + &std::mem::take(&mut deleted);
                if older != file.source().text() {
                    trials.extend(check_filters(case, &fixture, file, &older));
                }
            }
        }
        join(trials)
    });
}
