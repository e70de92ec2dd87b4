//! The server keeps packed resources in the file of its cache. It must survive their loss.

use std::fs;
use std::time::Duration;

use gantrycd_base::files::canonical_path;
use gantrycd_support::client::server;
use gantrycd_support::editor::{Editor, EditorOptions};
use gantrycd_support::tools::wait_until_cacheable;
use serde_json::json;

const MAX_WAIT: Duration = Duration::from_secs(300);

const CODE: &str = r#"resource "aws_vpc" "v" {}"#;

fn state(lineage: &str, vpc: &str) -> String {
    let arn = format!("arn:aws:ec2:eu-west-1:111122223333:vpc/{vpc}");
    let resource = json!({
        "mode": "managed", "type": "aws_vpc", "name": "v",
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        "instances": [{ "attributes": { "arn": arn } }],
    });
    json!({ "version": 4, "lineage": lineage, "resources": [resource] }).to_string()
}

#[test]
fn the_analysis_starts_again_if_a_cached_state_is_lost() {
    for is_edit in [true, false] {
        let (workspace, cache) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let root = &canonical_path(workspace.path()).unwrap();
        for (stack, vpc) in [("a", "vpc-1"), ("b", "vpc-2")] {
            fs::create_dir(root.join(stack)).unwrap();
            fs::write(root.join(stack).join("main.tf"), CODE).unwrap();
            fs::write(
                root.join(stack).join("terraform.tfstate"),
                state(stack, vpc),
            )
            .unwrap();
        }
        wait_until_cacheable();
        let mut check = server();
        check.arg("check").current_dir(root);
        assert!(
            check
                .env("XDG_CACHE_HOME", cache.path())
                .output()
                .unwrap()
                .status
                .success()
        );

        let options = EditorOptions {
            watches_files: true,
            requests_diagnostics: false,
        };
        let mut editor = Editor::start(root, &[""], cache.path(), options);
        let tree = editor.send_request("gantrycd/tree", json!({}));
        editor.answer(tree, MAX_WAIT);
        // The editor reports neither change.
        fs::write(root.join("a/terraform.tfstate"), state("a", "vpc-2")).unwrap();
        for file in fs::read_dir(cache.path().join("gantrycd-ls/states")).unwrap() {
            fs::File::create(file.unwrap().path()).unwrap();
        }

        if is_edit {
            editor.open("a/main.tf", 1, &format!("{CODE}\n"));
        } else {
            editor.open_from_disk("a/main.tf");
            editor.send_request_at("textDocument/hover", "a/main.tf", 1);
        }
        assert!(editor.read_until(MAX_WAIT, |editor| {
            let file = editor.diagnostics("b/main.tf");
            file.is_some_and(|file| {
                file.list
                    .iter()
                    .any(|it| it["code"] == "duplicate-identity")
            })
        }));
        editor.finish();
    }
}
