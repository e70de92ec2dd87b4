//! Generates a random editing session for a real editor, with edits, reverts, closed and deleted
//! files, and branch switches. After each step, the editor must show the same diagnostics as a
//! freshly started server. Set `GANTRYCD_SEED` to generate different steps.

use std::collections::HashMap;

use gantrycd_support::test_editor::TestEditor;
use gantrycd_support::{example::Example, git, random::Random, terraform::write_files};
use serde_json::{Value, json};

/// The files that the session edits. `session.txt` contains the initial workspace.
const FILES: [&str; 3] = ["a/bucket.tf", "a/store.tf", "b/store.tf"];

const EMPTY: &str = "# no blocks\n";

/// Short sequences of actions on one file. Each starts with the file open, and leaves no unsaved
/// edits. `empty` deletes all blocks from the file, and `switch` checks out the other branch.
const EPISODES: [&[&str]; 7] = [
    &["edit", "close"],
    &["switch"],
    &["edit", "save", "switch"],
    &["edit", "revert", "switch"],
    &["delete", "close", "switch"],
    &["empty", "save", "close", "switch"],
    &["close", "delete", "switch"],
];

/// Returns a repository with the steps to replay in `.git/steps.json`. Each round runs every
/// episode once, in random order.
///
/// A step has an `action`, a `target` file or branch, the `text` for an edit, and usually the
/// `expected` diagnostics.
pub(super) fn generate(rounds: usize) -> Example {
    let mut random = Random(std::env::var("GANTRYCD_SEED").map_or(1, |it| it.parse().unwrap()));
    // The expected diagnostics come from this second repository, where even unsaved edits are
    // written to disk so that a fresh server sees them.
    let model = create_repository();
    let mut branches = ["other", "main"].into_iter().cycle();
    let mut steps = edit_and_undo_cidr_block(&model);
    let mut diagnostics_by_contents = HashMap::new();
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
                let expected = diagnostics_by_contents
                    .entry(texts)
                    .or_insert_with(|| list_fresh_diagnostics(&model));
                steps.push(match action {
                    // Don't compare diagnostics, because a fresh server can't know where the
                    // deleted block was.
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

/// Returns the steps that change a CIDR block in a variable file and then undo the edit. The change
/// forces replacement of a subnet that another stack uses.
fn edit_and_undo_cidr_block(model: &Example) -> Vec<Value> {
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

/// Toggles the bucket names in `text` between `shop` and `market`.
fn swap_name(text: &str) -> String {
    if text.contains("shop") {
        text.replace("shop", "market")
    } else {
        text.replace("market", "shop")
    }
}

/// Creates the repository on branch `main`, plus a branch `other` that deletes one of [`FILES`],
/// changes one and adds one.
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

/// Starts a new server, and returns its diagnostics as sorted `FILE:LINE MESSAGE` strings.
fn list_fresh_diagnostics(workspace: &Example) -> Vec<String> {
    let mut editor = TestEditor::start(workspace.root());
    let mut lines = Vec::new();
    for (path, diagnostics) in editor.all_diagnostics() {
        for diagnostic in &diagnostics.list {
            let message = diagnostic["message"].as_str().unwrap();
            // Drop the notes, which are only in the message if the client doesn't support related
            // information.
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
