//! Generates a random editing session for a real editor, with edits, reverts, closed and deleted
//! files, and branch switches. After each step, the editor must show the same diagnostics as a
//! freshly started server. Set `GANTRYCD_SEED` to generate different steps.

use std::collections::HashMap;

use gantrycd_support::test_editor::TestEditor;
use gantrycd_support::{example::Example, git, random::Random, terraform::write_files};
use serde_json::{Value, json};

const FILES: [&str; 3] = ["a/bucket.tf", "a/store.tf", "b/store.tf"];

const EMPTY: &str = "# no blocks\n";

/// Each starts with an open file, and ends without an unsaved edit.
const EPISODES: [&[&str]; 7] = [
    &["edit", "close"],
    &["switch"],
    &["edit", "save", "switch"],
    &["edit", "revert", "switch"],
    &["delete", "close", "switch"],
    &["empty", "save", "close", "switch"],
    &["close", "delete", "switch"],
];

/// A repository with the steps in `.git/steps.json`. Each round has all episodes.
pub(super) fn generate(rounds: usize) -> Example {
    let mut random = Random(std::env::var("GANTRYCD_SEED").map_or(1, |it| it.parse().unwrap()));
    // In this copy, unsaved edits are on disk too.
    let model = create_repository();
    let mut branches = ["other", "main"].into_iter().cycle();
    let mut steps = edit_and_undo_a_range(&model);
    let mut known = HashMap::new();
    for _ in 0..rounds {
        let mut episodes = EPISODES.to_vec();
        while !episodes.is_empty() {
            let episode = episodes.swap_remove(random.below(episodes.len()));
            let files = Vec::from_iter(FILES.into_iter().filter(|it| model.path(it).exists()));
            let file = random.pick(&files);
            let saved = model.read(file);
            let (edited, mut previous) = (swap_name(&saved), "");
            for &action in ["open"].iter().chain(episode) {
                let mut target = file;
                match action {
                    "edit" => model.write(file, &edited),
                    "empty" => model.write(file, EMPTY),
                    "revert" | "close" if previous == "edit" => model.write(file, &saved),
                    "delete" => model.remove(file),
                    "switch" => {
                        target = branches.next().unwrap();
                        git::run(model.root(), &format!("checkout -qf {target}"));
                    }
                    _ => {}
                }
                let texts = FILES.map(|file| std::fs::read(model.path(file)).ok());
                let expected = known
                    .entry(texts)
                    .or_insert_with(|| list_fresh_diagnostics(&model));
                steps.push(match action {
                    // Only the server that saw the unsaved edit knows where the block was.
                    "empty" => json!({ "action": "edit", "target": target, "text": EMPTY }),
                    _ => json!({ "action": action, "target": target, "text": edited, "expected": expected }),
                });
                previous = action;
            }
        }
    }
    let steps = Value::from(steps).to_string();
    assert!(steps.contains("destroys a bucket"), "{steps}");
    let workspace = create_repository();
    workspace.write(".git/steps.json", steps);
    workspace
}

/// A new range in a variable file replaces a subnet that another stack uses.
fn edit_and_undo_a_range(model: &Example) -> Vec<Value> {
    let file = "a/terraform.tfvars";
    let (saved, unedited) = (model.read(file), list_fresh_diagnostics(model));
    let text = saved.replace("10.0.1.", "10.0.2.");
    model.write(file, &text);
    let edited = list_fresh_diagnostics(model);
    model.write(file, &saved);
    let warning = format!(
        "{file}:0 The next apply fails to replace a subnet that stack `c` uses\n\
         this stack replaces `aws_subnet.jobs`, because `cidr_block` changes"
    );
    assert!(
        edited.iter().any(|it| it.starts_with(&warning)),
        "{edited:#?}"
    );
    assert!(unedited.is_empty(), "{unedited:#?}");
    let steps = [
        ("open", &unedited),
        ("edit", &edited),
        ("undo", &unedited),
        ("close", &unedited),
    ];
    Vec::from(steps.map(|(action, expected)| {
        json!({ "action": action, "target": file, "text": text, "expected": expected })
    }))
}

fn swap_name(text: &str) -> String {
    if text.contains("shop") {
        text.replace("shop", "market")
    } else {
        text.replace("market", "shop")
    }
}

/// The branch `other` deletes one file, changes one, and adds one.
fn create_repository() -> Example {
    let workspace = Example::empty();
    write_files(workspace.root(), include_str!("session.txt"));
    for command in [
        "init -qb main",
        "add -A",
        "commit -qm main",
        "checkout -qb other",
    ] {
        git::run(workspace.root(), command);
    }
    let call = swap_name(&workspace.read("a/store.tf"));
    workspace.remove("a/bucket.tf");
    workspace.write("a/store.tf", &call);
    workspace.write("b/store.tf", &call);
    for command in ["add -A", "commit -qm other", "checkout -q main"] {
        git::run(workspace.root(), command);
    }
    workspace
}

/// Sorted lines `FILE:LINE MESSAGE`.
fn list_fresh_diagnostics(workspace: &Example) -> Vec<String> {
    let mut editor = TestEditor::start(workspace.root());
    let mut lines = Vec::new();
    for (path, diagnostics) in editor.all_diagnostics() {
        for diagnostic in &diagnostics.list {
            let message = diagnostic["message"].as_str().unwrap();
            // The notes are in the message only for a client without related information.
            let message = message.split("\nnote: ").next().unwrap();
            lines.push(format!(
                "{path}:{} {message}",
                diagnostic["range"]["start"]["line"]
            ));
        }
    }
    lines.sort();
    lines
}
