//! Generates a random editing session for a real editor, with edits, reverts, closed and deleted
//! files, and branch switches. After each step, the editor must show the same diagnostics as a
//! freshly started server. Set `GANTRYCD_SEED` to generate different steps.

use std::collections::HashMap;

use gantrycd_support::test_editor::TestEditor;
use gantrycd_support::{example::Example, git, random::Random, terraform::write_files};
use serde_json::{Value, json};

/// The files that the session edits. In the initial workspace (`session.txt`), `a/bucket.tf`
/// declares a bucket, and `a/store.tf` calls a module that creates two more. Stack `c` reads two of
/// the three, and uses a subnet from stack `a`. `b/store.tf` only exists on the branch `other`.
const FILES: [&str; 3] = ["a/bucket.tf", "a/store.tf", "b/store.tf"];

/// The contents of a file after the action `empty`.
const EMPTY: &str = "# no blocks\n";

/// Short sequences of actions on one file. Each starts with the file open, and leaves no unsaved
/// edits. Besides `save`, `revert` and `close`, the actions are:
///
/// - `edit`: rename the buckets.
/// - `empty`: delete all blocks from the file.
/// - `delete`: delete the file itself.
/// - `switch`: check out the other branch.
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
    let mirror = create_repository();
    let mut branches = ["other", "main"].into_iter().cycle();
    let mut steps = edit_and_undo_cidr_block(&mirror);
    // Starting a server is slow, so do it only once for each combination of file contents.
    let mut diagnostics_by_contents = HashMap::new();
    for _ in 0..rounds {
        let mut episodes = EPISODES.to_vec();
        while !episodes.is_empty() {
            let episode = episodes.swap_remove(random.below(episodes.len()));
            let files = Vec::from_iter(FILES.into_iter().filter(|it| mirror.path(it).exists()));
            let file = random.pick(&files);
            let saved = mirror.read(file);
            let edited = toggle_bucket_names(&saved);
            let mut previous_action = "";
            for &action in ["open"].iter().chain(episode) {
                let mut target = file;
                match action {
                    "edit" => mirror.write(file, &edited),
                    "empty" => mirror.write(file, EMPTY),
                    // Both discard the unsaved edit.
                    "revert" | "close" if previous_action == "edit" => mirror.write(file, &saved),
                    "delete" => mirror.remove(file),
                    "switch" => {
                        target = branches.next().unwrap();
                        git::run(mirror.root(), &format!("checkout -qf {target}"));
                    }
                    // Otherwise, opening, saving and closing don't change a file's contents.
                    _ => {}
                }
                let contents = FILES.map(|file| std::fs::read(mirror.path(file)).ok());
                let expected = diagnostics_by_contents
                    .entry(contents)
                    .or_insert_with(|| list_fresh_diagnostics(&mirror));
                steps.push(match action {
                    // The editor replays `empty` as an ordinary edit. Its diagnostics aren't
                    // compared, because a fresh server can't know where the deleted block was.
                    "empty" => json!({ "action": "edit", "target": target, "text": EMPTY }),
                    _ => json!({ "action": action, "target": target, "text": edited, "expected": expected }),
                });
                previous_action = action;
            }
        }
    }
    let steps = Value::from(steps).to_string();
    // The session would prove little if no step produced a finding.
    assert!(steps.contains("destroys a bucket"), "{steps}");
    let workspace = create_repository();
    workspace.write(".git/steps.json", steps);
    workspace
}

/// Returns the steps that change a CIDR block in a variable file and then undo the edit. The change
/// forces replacement of a subnet that another stack uses.
fn edit_and_undo_cidr_block(mirror: &Example) -> Vec<Value> {
    let file = "a/terraform.tfvars";
    let (saved, unedited) = (mirror.read(file), list_fresh_diagnostics(mirror));
    let text = saved.replace("10.0.1.", "10.0.2.");
    mirror.write(file, &text);
    let edited = list_fresh_diagnostics(mirror);
    mirror.write(file, &saved);
    // Make sure that the edit, and only the edit, produces the intended warning.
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
fn toggle_bucket_names(text: &str) -> String {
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
    let module_call = toggle_bucket_names(&workspace.read("a/store.tf"));
    workspace.remove("a/bucket.tf");
    workspace.write("a/store.tf", &module_call);
    workspace.write("b/store.tf", &module_call);
    for command in ["add -A", "commit -qm other", "checkout -q main"] {
        git::run(workspace.root(), command);
    }
    workspace
}

/// Starts a new server, and returns its diagnostics as sorted `FILE:LINE MESSAGE` strings, with
/// zero-based lines.
fn list_fresh_diagnostics(workspace: &Example) -> Vec<String> {
    // The real editors can open a recipe, which changes how the help refers to it.
    let mut editor = TestEditor::builder(workspace.root())
        .capabilities(json!({ "window": { "showDocument": { "support": true } } }))
        .start();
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
