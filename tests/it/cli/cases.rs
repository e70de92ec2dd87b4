//! Tests that `export` reports the expected identities for the workspaces in `tests/data/cases`,
//! each of which has an `expected.json`. An identity is the ID of the cloud object that a resource
//! manages, together with an optional realm.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use indoc::formatdoc;
use serde_json::{Value, json};

/// Returns the directories in `tests/data/cases/small` and `tests/data/cases/real`.
fn workspaces() -> Vec<PathBuf> {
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
fn export(root: &Path) -> Vec<u8> {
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
fn set(values: impl IntoIterator<Item = Value>) -> BTreeSet<String> {
    values.into_iter().map(|it| it.to_string()).collect()
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().unwrap().iter()
}

/// Converts an export to the format of `expected.json`, which is
/// `[stack, address, mode, ID, realm, reason for having no identity]`. A data source is listed with
/// the identity that it looks up.
fn identities(export: &Value) -> BTreeSet<String> {
    let mut rows = BTreeSet::new();
    for stack in list(&export["stacks"]) {
        for row in list(&stack["resources"]) {
            let looks_up = &row["looks_up"];
            let (columns, reason) = if looks_up.is_null() {
                (row, row["no_identity"]["reason"].clone())
            } else {
                assert_eq!(row["no_identity"]["reason"], "data-source");
                assert!(row["cloud_identity_id"].is_null());
                (looks_up, Value::Null)
            };
            let id = &columns["cloud_identity_id"];
            let is_aws = row["type"].as_str().unwrap().starts_with("aws_");
            if is_aws || !id.is_null() {
                let realm = &columns["cloud_identity_realm"];
                let row = json!([
                    stack["name"],
                    row["address"],
                    row["mode"],
                    id,
                    realm,
                    reason
                ]);
                rows.insert(row.to_string());
            }
        }
    }
    rows
}

#[test]
fn export_matches_the_expected_identities_duplicates_and_dependencies() {
    let workspaces = workspaces();
    assert!(workspaces.len() >= 18, "{workspaces:?}");
    for root in workspaces {
        let expected = fs::read(root.join("expected.json")).unwrap();
        let expected: Value = serde_json::from_slice(&expected).unwrap();
        let export: Value = serde_json::from_slice(&export(&root)).unwrap();
        let name = root.display();
        assert_eq!(export["version"], 1);
        assert_eq!(
            identities(&export),
            set(list(&expected["identities"]).cloned()),
            "identities of {name}"
        );
        let duplicates = list(&export["duplicates"]).map(|it| {
            let claims = list(&it["claims"]).map(|it| json!([it["stack"], it["address"]]));
            json!({
                "id": it["cloud_identity_id"],
                "realm": it["cloud_identity_realm"],
                "type": it["type"],
                "across_stacks": it["across_stacks"],
                "claims": claims.collect::<Vec<_>>(),
            })
        });
        assert_eq!(
            set(duplicates),
            set(list(&expected["duplicates"]).cloned()),
            "duplicates of {name}"
        );
        let dependencies = list(&export["dependencies"]).map(|it| {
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
            set(dependencies),
            set(list(&expected["dependencies"]).cloned()),
            "dependencies of {name}"
        );
    }
}

#[test]
fn google_and_azure_resources_have_their_expected_identities() {
    let cases: Value =
        serde_json::from_str(include_str!("../../data/cases/google-azure.json")).unwrap();
    let rows = list(&cases["cases"]).map(|case| {
        let mut row = case["row"].clone();
        row["name"] = case["name"].clone();
        row
    });
    let state = json!({ "version": 4, "resources": rows.collect::<Vec<_>>() });
    let directory = tempfile::tempdir().unwrap();
    fs::write(
        directory.path().join("terraform.tfstate"),
        state.to_string(),
    )
    .unwrap();
    let export: Value = serde_json::from_slice(&export(directory.path())).unwrap();
    let found = list(&export["stacks"][0]["resources"]).map(|row| {
        let name = row["address"].as_str().unwrap().rsplit('.').next();
        json!([
            name,
            row["cloud_identity_id"],
            row["cloud_identity_realm"],
            row["no_identity"]["reason"]
        ])
    });
    let expected = list(&cases["cases"]).map(|case| {
        let expect = &case["expect"];
        json!([
            case["name"],
            expect["id"],
            expect["realm"],
            expect["refused"]
        ])
    });
    assert_eq!(set(found), set(expected));
}

#[test]
#[ignore = "slow"]
fn export_is_reproducible() {
    for root in workspaces() {
        assert!(export(&root) == export(&root), "{}", root.display());
    }
}

/// The data source has a known `arn` but hasn't been applied yet, so only `explain` shows it.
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
    let export: Value = serde_json::from_slice(&export(directory.path())).unwrap();
    assert_eq!(export["dependencies"], json!([]));
    assert_eq!(export["stacks"][1]["resources"], json!([]));

    let explain = Command::new(env!("CARGO_BIN_EXE_gantrycd-ls"))
        .args(["explain", "--format", "json", "reader/data.aws_sqs_queue.q"])
        .arg(directory.path())
        .env("GANTRYCD_LS_NO_CACHE", "1")
        .output()
        .unwrap();
    let explain: Value = serde_json::from_slice(&explain.stdout).unwrap();
    let only = &explain["resources"][0];
    assert_eq!(only["planned"]["outcome"], "changed");
    assert_eq!(only["planned"]["why"], "reads");
    assert_eq!(only["planned"]["looks_up"]["cloud_identity_id"], arn);
    assert_eq!(only["owned_by"], json!([]));
    assert_eq!(only["owned_after_apply_by"][0]["stack"], "owner");
}
