//! Tests for consumers in another repository, which are only known from the cached states that
//! `states.external` in `gantrycd.hcl` points to. Without their configuration, we have to assume
//! that they may need any output of a state they read.
//!
//! `Repository::new` gives each stack an S3 backend in the bucket `states`, with the stack's name
//! as the key. Findings are listed as `SEVERITY CODE STACK`.

use indoc::formatdoc;

use super::*;

const OUTPUT: &str = "output \"id\" { value = 1 }\n";

/// Creates another repository, in which the state of `stack` contains a `terraform_remote_state`
/// with this backend and config, and registers it in `owner` as the external source `b`. The caller
/// has to keep the returned repository alive.
fn add_reader(owner: &Repository, stack: &str, backend: &str, config: Value) -> Repository {
    let reader = Repository::new(&[(stack, "")]);
    let attributes = json!({ "backend": backend, "config": { "value": config, "type": [] } });
    reader.import_state(stack, &[("data.terraform_remote_state.net", attributes)]);
    let path = reader.path(".gantrycd/state/**/*.json");
    owner.write(
        "gantrycd.hcl",
        formatdoc! {r#"
            states {{
              external "b" {{ path = {path:?} }}
            }}
        "#},
    );
    owner.commit();
    reader
}

#[test]
fn renamed_output_warns_about_an_external_stack_that_reads_the_state() {
    for has_state in [false, true] {
        let owner = Repository::new(&[("net", OUTPUT), ("dns", OUTPUT)]);
        let _reader = add_reader(
            &owner,
            ".",
            "s3",
            json!({ "bucket": "states", "key": "net" }),
        );
        if has_state {
            owner.import_state("net", &[("output.id", json!(1))]);
        }
        // It is safe to delete an output from a state that nobody reads, or to add one.
        owner.write("dns/main.tf", "");
        owner.write("net/more.tf", OUTPUT.replace("id", "more"));
        assert_eq!(owner.new_findings(), NOTHING);

        owner.edit("net/main.tf", "id", "key");
        assert_eq!(owner.new_findings(), ["warning breaks-reader net"]);
        let report = owner.run("check --since=HEAD").out;
        for part in [
            "may break the root stack of b",
            "its configuration is not in this workspace",
        ] {
            assert!(report.contains(part), "{report}");
        }
    }
}

#[test]
fn local_state_path_is_resolved_from_the_directory_of_the_external_stack() {
    let owner = Repository::new(&[]);
    owner.write("net/main.tf", "locals {}\n");
    // The state has an output that the configuration no longer declares, so the next apply drops
    // it.
    let state =
        json!({ "version": 4, "serial": 1, "outputs": { "id": { "value": 1 } }, "resources": [] });
    owner.write("net/terraform.tfstate", state.to_string());
    let owner_directory = owner.root().file_name().unwrap().display();
    for (directory, expected) in [
        // Both repositories are in the same temporary directory, so this leads from `app` to
        // `owner`.
        (
            format!("../../{owner_directory}"),
            &["warning breaks-reader net"][..],
        ),
        // This stays within the consumer's own repository.
        ("..".to_owned(), &[]),
    ] {
        let config = json!({ "path": format!("{directory}/net/terraform.tfstate") });
        let _reader = add_reader(&owner, "app", "local", config);
        assert_eq!(owner.findings(""), expected);
    }
}
