//! Tests that the language server recovers when its cache is damaged during a session.
//!
//! The server keeps parsed state files in the user's cache directory, and reads resource instances
//! from there on demand. If that fails and the state file has changed as well, it has to reload
//! everything.

use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::stack::aws_resource;
use gantrycd_support::test_editor::{FileEvents, TestEditor, server};
use gantrycd_support::tools::wait_until;
use serde_json::json;

const VPC: &str = r#"resource "aws_vpc" "v" {}"#;

/// Builds a state file in which `aws_vpc.v` manages the VPC with this ID.
fn state(lineage: &str, vpc: &str) -> String {
    let arn = format!("arn:aws:ec2:eu-west-1:111122223333:vpc/{vpc}");
    let resource = aws_resource("aws_vpc.v", json!({ "arn": arn }));
    json!({ "version": 4, "lineage": lineage, "resources": [resource] }).to_string()
}

/// Runs `gantrycd-ls check` until its statistics show `plans 0`, which means that every stack came
/// from the cache. This takes several runs, because a state file that was only just written isn't
/// cached.
fn fill_cache(workspace: &Example, cache: &Example) {
    // `server()` is just a command for the `gantrycd-ls` binary.
    let mut check = server();
    check
        .args(["check", "--stats"])
        .current_dir(workspace.root())
        .env("XDG_CACHE_HOME", cache.root());
    wait_until("the cache has the states", || {
        let output = check.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let stats = String::from_utf8(output.stderr).unwrap();
        stats
            .lines()
            .any(|line| line.split_whitespace().eq(["plans", "0"]))
    });
}

#[test]
fn workspace_is_reloaded_when_the_cache_is_damaged_and_state_has_changed() {
    for is_triggered_by_edit in [true, false] {
        let workspace = Example::empty();
        for (stack, vpc) in [("a", "vpc-1"), ("b", "vpc-2")] {
            workspace.write(&format!("{stack}/main.tf"), VPC);
            workspace.write(&format!("{stack}/terraform.tfstate"), state(stack, vpc));
        }
        let cache = Example::empty();
        fill_cache(&workspace, &cache);
        let mut editor = TestEditor::builder(workspace.root())
            .env("XDG_CACHE_HOME", cache.root())
            .file_events(FileEvents::Manual)
            .start();

        // Turn `a` into a duplicate of `b` and truncate the cache, without telling the server.
        workspace.write("a/terraform.tfstate", state("a", "vpc-2"));
        for file in fs::read_dir(cache.path("gantrycd-ls/states")).unwrap() {
            fs::File::create(file.unwrap().path()).unwrap();
        }

        // Both an edit and a hover make the server read from the cache.
        if is_triggered_by_edit {
            editor.open_with("a/main.tf", &format!("{VPC}\n"));
        } else {
            editor.open("a/main.tf");
            let params = editor.params_at("a/main.tf", "r$0esource");
            editor.send_request("textDocument/hover", params);
        }
        // The duplicate on line 1 of `b` shows that the new state of `a` was loaded.
        assert_eq!(editor.problems("b/main.tf"), ["1 error duplicate-identity"]);
        assert_eq!(
            editor.take_log(),
            [
                "warning: The cache is damaged and a state file has changed, so all stacks are \
                 being reloaded."
            ]
        );
        editor.finish();
    }
}
