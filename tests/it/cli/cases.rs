//! Tests that `export` reports the expected identities for the workspaces in `tests/data/cases`. An
//! identity is the ID of the cloud object that a resource manages, together with an optional realm
//! tag that keeps equal IDs apart.
//!
//! Each workspace has an `expected.json` with three lists:
//!
//! - `identities`, with entries such as `["a", "aws_lb.l", "managed", "arn:…", null, null]`. These
//!   are the stack, address, mode, ID, realm and the reason for having no identity.
//! - `duplicates`, the objects that several resources manage.
//! - `dependencies`, each of which pairs a data source with the resource that it reads.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use indoc::formatdoc;
use serde_json::{Value, json};

/// Returns the directories in `tests/data/cases/small` and `tests/data/cases/real`.
fn list_workspaces() -> Vec<PathBuf> {
    let cases = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/cases");
    let mut found = Vec::new();
    for kind in ["small", "real"] {
        for entry in fs::read_dir(cases.join(kind)).unwrap() {
            found.push(entry.unwrap().path());
        }
    }
    found.sort();
    found
}

/// Returns the output of `export --format json` for a copy of the workspace at `root`.
fn run_export(root: &Path) -> Vec<u8> {
    let copy = gantrycd_support::example::Example::copy_of(root);
    let out = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"))
        .args(["export", "--format", "json"])
        .arg(copy.root())
        .env("GANTRYCD_LS_NO_CACHE", "1")
        .output()
        .unwrap();
    assert!(out.status.success(), "{}: {out:?}", root.display());
    out.stdout
}

/// Serializes each value, so that two lists can be compared regardless of order.
fn to_string_set(values: impl IntoIterator<Item = Value>) -> BTreeSet<String> {
    values.into_iter().map(|it| it.to_string()).collect()
}

fn elements(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().unwrap().iter()
}

/// Converts an export's resources to the format of `identities` in `expected.json`. A data source
/// is listed with the identity that it looks up. Resources without an identity are only listed for
/// AWS.
fn identities(export: &Value) -> BTreeSet<String> {
    let mut entries = BTreeSet::new();
    for stack in elements(&export["stacks"]) {
        for resource in elements(&stack["resources"]) {
            let looks_up = &resource["looks_up"];
            let (identity, reason) = if looks_up.is_null() {
                (resource, resource["no_identity"]["reason"].clone())
            } else {
                assert_eq!(resource["no_identity"]["reason"], "data-source");
                assert!(resource["cloud_identity_id"].is_null());
                (looks_up, Value::Null)
            };
            let id = &identity["cloud_identity_id"];
            let is_aws = resource["type"].as_str().unwrap().starts_with("aws_");
            if is_aws || !id.is_null() {
                let realm = &identity["cloud_identity_realm"];
                let entry = json!([
                    stack["name"],
                    resource["address"],
                    resource["mode"],
                    id,
                    realm,
                    reason
                ]);
                entries.insert(entry.to_string());
            }
        }
    }
    entries
}

#[test]
fn export_matches_the_expected_identities_duplicates_and_dependencies() {
    let workspaces = list_workspaces();
    // Guard against passing because the cases were not found.
    assert!(workspaces.len() >= 18, "{workspaces:?}");
    for root in workspaces {
        let expected = fs::read(root.join("expected.json")).unwrap();
        let expected: Value = serde_json::from_slice(&expected).unwrap();
        let export: Value = serde_json::from_slice(&run_export(&root)).unwrap();
        let name = root.display();
        assert_eq!(export["version"], 1);
        assert_eq!(
            identities(&export),
            to_string_set(elements(&expected["identities"]).cloned()),
            "identities of {name}"
        );
        let duplicates = elements(&export["duplicates"]).map(|it| {
            // `claims` lists the resources that manage the duplicated object.
            let claims = elements(&it["claims"]).map(|it| json!([it["stack"], it["address"]]));
            json!({
                "id": it["cloud_identity_id"],
                "realm": it["cloud_identity_realm"],
                "type": it["type"],
                "across_stacks": it["across_stacks"],
                "claims": claims.collect::<Vec<_>>(),
            })
        });
        assert_eq!(
            to_string_set(duplicates),
            to_string_set(elements(&expected["duplicates"]).cloned()),
            "duplicates of {name}"
        );
        let dependencies = elements(&export["dependencies"]).map(|it| {
            json!({
                "reader": it["reader"]["stack"],
                "data": it["reader"]["address"],
                "owner": it["owner"]["stack"],
                "resource": it["owner"]["address"],
                "id": it["cloud_identity_id"],
                "type": it["type"],
            })
        });
        assert_eq!(
            to_string_set(dependencies),
            to_string_set(elements(&expected["dependencies"]).cloned()),
            "dependencies of {name}"
        );
    }
}

#[test]
fn google_and_azure_resources_have_their_expected_identities() {
    // Each case has a `name`, a resource from a state file (`row`), and what to `expect`: either an
    // `id` and a `realm`, or the reason for having no identity (`refused`). For example, the case
    // `google-id` is a subnetwork whose identity is its `id` attribute, `projects/acme-prod/…`.
    //
    // All the resources go into one state, each named after its case.
    let cases: Value =
        serde_json::from_str(include_str!("../../data/cases/google-azure.json")).unwrap();
    let resources = elements(&cases["cases"]).map(|case| {
        let mut resource = case["row"].clone();
        resource["name"] = case["name"].clone();
        resource
    });
    let state = json!({ "version": 4, "resources": resources.collect::<Vec<_>>() });
    let directory = tempfile::tempdir().unwrap();
    fs::write(
        directory.path().join("terraform.tfstate"),
        state.to_string(),
    )
    .unwrap();
    let export: Value = serde_json::from_slice(&run_export(directory.path())).unwrap();
    let found = elements(&export["stacks"][0]["resources"]).map(|resource| {
        let name = resource["address"].as_str().unwrap().rsplit('.').next();
        json!([
            name,
            resource["cloud_identity_id"],
            resource["cloud_identity_realm"],
            resource["no_identity"]["reason"]
        ])
    });
    let expected = elements(&cases["cases"]).map(|case| {
        let expect = &case["expect"];
        json!([
            case["name"],
            expect["id"],
            expect["realm"],
            expect["refused"]
        ])
    });
    assert_eq!(to_string_set(found), to_string_set(expected));
}

#[test]
#[ignore = "slow"]
fn export_is_reproducible() {
    for root in list_workspaces() {
        assert!(run_export(&root) == run_export(&root), "{}", root.display());
    }
}

/// Stack `reader` has a data source for a queue in stack `owner`, but no state. `export` therefore
/// omits it, whereas `explain` predicts what it will read.
#[test]
fn export_omits_resources_that_are_not_in_state() {
    let directory = tempfile::tempdir().unwrap();
    let write = |name: &str, text: &str| {
        let path = directory.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    };
    let arn = "arn:aws:sqs:eu-west-1:111122223333:q";
    let state = json!({ "version": 4, "serial": 1, "lineage": "l", "resources": [{
        "mode": "managed", "type": "aws_sqs_queue", "name": "q",
        "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
        "instances": [{ "attributes": { "arn": arn } }],
    }] });
    write("owner/terraform.tfstate", &state.to_string());
    let data = formatdoc! {r#"
        terraform {{
          backend "s3" {{}}
        }}
        data "aws_sqs_queue" "q" {{
          arn = "{arn}"
        }}
    "#};
    write("reader/main.tf", &data);
    let export: Value = serde_json::from_slice(&run_export(directory.path())).unwrap();
    assert_eq!(export["dependencies"], json!([]));
    let reader_stack = &export["stacks"][1];
    assert_eq!(reader_stack["resources"], json!([]));

    let explain = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"))
        .args(["explain", "--format", "json", "reader/data.aws_sqs_queue.q"])
        .arg(directory.path())
        .env("GANTRYCD_LS_NO_CACHE", "1")
        .output()
        .unwrap();
    let explain: Value = serde_json::from_slice(&explain.stdout).unwrap();
    let data_source = &explain["resources"][0];
    // The next apply changes what the data source reads, from nothing to the queue.
    assert_eq!(data_source["planned"]["outcome"], "changed");
    assert_eq!(data_source["planned"]["why"], "reads");
    assert_eq!(data_source["planned"]["looks_up"]["cloud_identity_id"], arn);
    assert_eq!(data_source["owned_by"], json!([]));
    assert_eq!(data_source["owned_after_apply_by"][0]["stack"], "owner");
}
