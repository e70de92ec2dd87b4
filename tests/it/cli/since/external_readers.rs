//! Tests for consumers that are only known through `states.external`. Without their configuration,
//! we have to assume that they may need any output of a state they read.

use indoc::formatdoc;

use super::*;

const OUTPUT: &str = "output \"id\" { value = 1 }\n";

/// `stack` of the result has read a state. `owner` knows only its stored state.
fn add_reader(owner: &Repository, stack: &str, backend: &str, config: Value) -> Repository {
    let reader = Repository::new(&[(stack, "")]);
    let row = json!({ "backend": backend, "config": { "value": config, "type": [] } });
    reader.import_state(stack, &[("data.terraform_remote_state.net", row)]);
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
fn a_renamed_output_names_the_stack_that_reads_its_state() {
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
fn a_local_path_starts_in_the_directory_of_the_reader() {
    let owner = Repository::new(&[]);
    owner.write("net/main.tf", "locals {}\n");
    let state =
        json!({ "version": 4, "serial": 1, "outputs": { "id": { "value": 1 } }, "resources": [] });
    owner.write("net/terraform.tfstate", state.to_string());
    let name = owner.root().file_name().unwrap().display();
    for (directory, expected) in [
        (format!("../../{name}"), &["warning breaks-reader net"][..]),
        ("..".to_owned(), &[]),
    ] {
        let config = json!({ "path": format!("{directory}/net/terraform.tfstate") });
        let _reader = add_reader(&owner, "app", "local", config);
        assert_eq!(owner.findings(""), expected);
    }
}
