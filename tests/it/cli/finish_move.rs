//! Tests for `finish-move`, which writes the `removed` and `import` blocks for a resource that was
//! cut from one stack and pasted into another. It must only act on state that it can trust, and
//! must not write to files where the blocks would be lost, such as those that Git ignores.

use gantrycd_support::example::Example;
use gantrycd_support::organization::Repository;
use indoc::indoc;
use serde_json::Value;

use super::{Run, json, run};

const TABLE: &str = indoc! {r#"
    resource "aws_dynamodb_table" "orders" {
      name = "orders"
    }
"#};
const PROVIDER: &str = indoc! {r#"
    provider "aws" {
      region              = "eu-west-1"
      allowed_account_ids = ["111122223333"]
    }
"#};

/// Creates a repository in which the table's block has moved from stack `shop` to stack `orders`,
/// while the table is still in the state of `shop`. Each stack has `backend.tf`, `main.tf` and
/// cached state, which is the subset of its state that gantrycd-ls keeps in `.gantrycd/state`.
fn repository_with_moved_table() -> Repository {
    let repository = Repository::new("shop", Example::empty());
    let arn = "arn:aws:dynamodb:eu-west-1:111122223333:table/orders";
    let table = json!({ "arn": arn, "id": "orders", "name": "orders" });
    let resources = [("aws_dynamodb_table.orders", table)];
    for (stack, blocks, resources) in [("shop", "", &resources[..]), ("orders", TABLE, &[])] {
        // Write a state file and a `main.tf` with only the backend. Then move the backend to
        // `backend.tf`, and replace the state file with cached state.
        repository.write_applied_stack(stack, "", resources);
        let (main, state) = (
            format!("{stack}/main.tf"),
            format!("{stack}/terraform.tfstate"),
        );
        repository.write(&format!("{stack}/backend.tf"), repository.read(&main));
        repository.write(&main, [PROVIDER, blocks].concat());
        let imported = run(repository.root(), &["import-state", stack, &state]);
        assert_eq!(imported.code, Some(0), "{imported:?}");
        repository.remove(&state);
    }
    repository
}

/// Overwrites top-level fields in a stack's cached state. Also removes its checksum, which would
/// no longer match.
fn edit_cached_state(repository: &Repository, stack: &str, changes: &Value) {
    let file = format!(".gantrycd/state/{stack}.json");
    let mut cached_state: Value = serde_json::from_str(&repository.read(&file)).unwrap();
    let fields = cached_state.as_object_mut().unwrap();
    fields.remove("checksum");
    fields.extend(changes.as_object().unwrap().clone());
    repository.write(&file, cached_state.to_string());
}

fn write_move(repository: &Repository) -> Run {
    run(repository.root(), &["finish-move", "--write"])
}

/// Returns the files in `shop` that contain a `removed` block.
fn files_with_removed_block(repository: &Repository) -> Vec<&'static str> {
    let mut files = vec!["backend.tf", "main.tf", "moves.tf"];
    files.retain(|name| {
        let text = std::fs::read_to_string(repository.path(&format!("shop/{name}")));
        text.is_ok_and(|text| text.contains("removed {"))
    });
    files
}

#[test]
fn move_is_refused_if_cached_state_is_outdated_or_malformed() {
    // Each case is the fields to set in a stack's cached state, and part of the resulting error.
    for (changes, cause) in [
        (json!({ "outdated": true }), "is outdated"),
        (json!({ "malformed_resources": 1 }), "can't be read"),
    ] {
        for stack in ["shop", "orders"] {
            let repository = repository_with_moved_table();
            edit_cached_state(&repository, stack, &changes);
            let refused = write_move(&repository);
            let remedy = format!("`gantrycd-ls refresh {stack}`");
            assert_eq!(refused.code, Some(1));
            assert!(
                refused.err.contains(cause) && refused.err.contains(&remedy),
                "{refused:?}"
            );
            assert_eq!(files_with_removed_block(&repository), [""; 0]);

            // `check` gives the same advice, and withholds its quick fix for finishing the move.
            let arguments = ["check", "--only=unfinished-move", "--format=json"];
            let finding = &json(&run(repository.root(), &arguments))["findings"][0];
            assert!(finding["message"].as_str().unwrap().contains(&remedy));
            assert!(
                !finding["fixes"].to_string().contains("Finish"),
                "{finding}"
            );
        }
    }
}

#[test]
fn finish_move_fails_if_cached_state_is_too_outdated_to_rule_out_a_move() {
    let repository = repository_with_moved_table();
    // The cached state of `shop` is outdated and doesn't list the table, so no move is found.
    edit_cached_state(
        &repository,
        "shop",
        &json!({ "outdated": true, "resources": [], "resource_count": 0 }),
    );
    let warning = "a move may be missed, because the cached state of stack `shop` is outdated";
    // The warning is always printed, but only a path that includes `shop` fails.
    for (path, code) in [(".", 1), ("shop/main.tf", 1), ("orders", 0)] {
        let done = run(repository.root(), &["finish-move", path]);
        assert_eq!(done.code, Some(code), "{done:?}");
        assert!(done.err.contains(warning));
    }
}

#[test]
fn cached_state_older_than_max_age_produces_a_warning() {
    let warning = "warning: the state of stack `shop` is older than 7 days";
    for is_old in [false, true] {
        let repository = repository_with_moved_table();
        repository.write(
            "gantrycd.hcl",
            indoc! {"
                states {
                  max_age_days = 7
                }
            "},
        );
        if is_old {
            // This Unix timestamp is in November 2023.
            edit_cached_state(&repository, "shop", &json!({ "cached_at": 1_700_000_000 }));
        }
        let done = write_move(&repository);
        assert_eq!(
            (done.code, done.err.contains(warning)),
            (Some(0), is_old),
            "{done:?}"
        );
    }
}

#[test]
fn removed_block_is_not_written_to_a_git_ignored_file() {
    // Each case is an ignore file, its patterns, and the file that should receive the block. That
    // is `backend.tf`, unless Git ignores it.
    for (file, patterns, expected) in [
        (".gitignore", "other.tf\n", "backend.tf"),
        (".gitignore", "backend.tf\n", "main.tf"),
        (".gitignore", "*.tf\n!main.tf\n", "main.tf"),
        // This pattern only matches in the repository root, not in `shop`.
        (".gitignore", "/backend.tf\n", "backend.tf"),
        ("shop/.gitignore", "/backend.tf\r\n", "main.tf"),
        (".git/info/exclude", "shop/back*\n", "main.tf"),
    ] {
        let repository = repository_with_moved_table();
        repository.write(file, patterns);
        assert_eq!(write_move(&repository).code, Some(0));
        assert_eq!(
            files_with_removed_block(&repository),
            [expected],
            "{patterns}"
        );
        // Git confirms that it sees the file.
        let listed = repository.git(&["status", "--short", "--untracked-files"]);
        assert!(listed.contains(&format!("shop/{expected}")), "{listed}");
    }
}

#[test]
fn removed_block_can_be_written_to_a_tracked_file_that_matches_gitignore() {
    let repository = repository_with_moved_table();
    repository.write(".gitignore", "backend.tf\n");
    repository.git(&["add", "--force", "shop/backend.tf"]);
    assert_eq!(write_move(&repository).code, Some(0));
    assert_eq!(files_with_removed_block(&repository), ["backend.tf"]);
}

#[test]
fn finish_move_asks_for_a_new_tf_file_if_all_existing_ones_are_gitignored_or_generated() {
    let repository = repository_with_moved_table();
    repository.write(".gitignore", "backend.tf\n");
    repository.write("shop/main.tf", ["# AUTO-GENERATED\n", PROVIDER].concat());
    let refused = write_move(&repository);
    assert_eq!(refused.code, Some(1));
    assert!(
        refused
            .err
            .contains("Create an empty file such as `moves.tf`"),
        "{refused:?}"
    );
    // The other half of the move, the `import` block, isn't written either.
    assert!(!repository.read("orders/main.tf").contains("import"));

    repository.write("shop/moves.tf", "");
    assert_eq!(write_move(&repository).code, Some(0));
    assert_eq!(files_with_removed_block(&repository), ["moves.tf"]);
}
