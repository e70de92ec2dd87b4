//! Tests that the server recovers when its cache file, from which it reads resource instances on
//! demand, is damaged during a session.

use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::stack::aws_resource;
use gantrycd_support::test_editor::{FileEvents, TestEditor, server};
use gantrycd_support::tools::wait_until;
use serde_json::json;

const CODE: &str = r#"resource "aws_vpc" "v" {}"#;

fn state(lineage: &str, vpc: &str) -> String {
    let arn = format!("arn:aws:ec2:eu-west-1:111122223333:vpc/{vpc}");
    let resource = aws_resource("aws_vpc.v", json!({ "arn": arn }));
    json!({ "version": 4, "lineage": lineage, "resources": [resource] }).to_string()
}

/// The cache omits a new file. Once it has all states, `check` makes no plan.
fn fill_cache(workspace: &Example, cache: &Example) {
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
fn the_analysis_starts_again_if_a_cached_state_is_lost() {
    for is_edit in [true, false] {
        let workspace = Example::empty();
        for (stack, vpc) in [("a", "vpc-1"), ("b", "vpc-2")] {
            workspace.write(&format!("{stack}/main.tf"), CODE);
            workspace.write(&format!("{stack}/terraform.tfstate"), state(stack, vpc));
        }
        let cache = Example::empty();
        fill_cache(&workspace, &cache);
        let mut editor = TestEditor::builder(workspace.root())
            .env("XDG_CACHE_HOME", cache.root())
            .file_events(FileEvents::Manual)
            .start();

        // The editor reports neither change.
        workspace.write("a/terraform.tfstate", state("a", "vpc-2"));
        for file in fs::read_dir(cache.path("gantrycd-ls/states")).unwrap() {
            fs::File::create(file.unwrap().path()).unwrap();
        }

        if is_edit {
            editor.open_with("a/main.tf", &format!("{CODE}\n"));
        } else {
            editor.open("a/main.tf");
            editor.send_request_at("textDocument/hover", "a/main.tf", 1);
        }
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
