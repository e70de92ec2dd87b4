//! The workspace and helpers for testing that everyday variations in input files, such as another
//! encoding or a symlink, don't change the result of `check`. The tests are in the submodules.
//!
//! Most tests start from `two_stacks()` and give stack `b` a state with the same bucket as stack
//! `a`. If `check` then reports a duplicate, that state was read.

#[cfg(unix)]
mod links;
mod own_files;
mod states;

use gantrycd_support::example::Example;
use indoc::indoc;
use serde_json::Value;

use crate::cli::{json, run};

const BUCKET: &str = indoc! {r#"
    resource "aws_s3_bucket" "b" {
      bucket = "files-one"
    }
"#};
const PROVIDER: &str = "registry.terraform.io/hashicorp/aws";
/// The finding codes when both stacks of [`two_stacks`] have readable state.
const DUPLICATE: [&str; 2] = ["duplicate-identity"; 2];

/// Returns the attributes of the shared bucket, including a secret that must never be printed.
fn attributes() -> Value {
    json!({ "arn": "arn:aws:s3:::files-one", "password": "not-a-real-secret" })
}

/// Returns a state file that contains the shared bucket.
pub(crate) fn state(lineage: &str) -> String {
    let state = json!({
        "version": 4, "serial": 1, "lineage": lineage,
        "resources": [{
            "mode": "managed", "type": "aws_s3_bucket", "name": "b",
            "provider": format!(r#"provider["{PROVIDER}"]"#),
            "instances": [{ "attributes": attributes() }],
        }],
    });
    format!("{state:#}\n")
}

/// Returns the contents of [`state`], as the `values` object in `terraform show -json`.
fn shown_values() -> Value {
    json!({ "root_module": { "resources": [{
        "mode": "managed", "type": "aws_s3_bucket", "name": "b", "provider_name": PROVIDER,
        "values": attributes(),
    }]}})
}

/// Returns the contents of [`state`], as the complete output of `terraform show -json`.
fn shown_state() -> String {
    format!(
        "{{\"format_version\":\"1.0\",\"values\":{}}}\n",
        shown_values()
    )
}

/// Creates stacks `a` and `b`, of which only `a` has state. The configuration of `b` doesn't name
/// its bucket, so the duplicate is only reported once a test supplies readable state for `b`.
pub(crate) fn two_stacks() -> Example {
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    workspace.write("a/main.tf", BUCKET);
    workspace.write("a/terraform.tfstate", state("a"));
    workspace.write("b/main.tf", "resource \"aws_s3_bucket\" \"b\" {}\n");
    workspace
}

/// Encodes `text` as little-endian UTF-16 with a byte order mark.
fn utf16(text: &str) -> Vec<u8> {
    let units = "\u{feff}".encode_utf16().chain(text.encode_utf16());
    units.flat_map(u16::to_le_bytes).collect()
}

/// Returns the ways in which a command's output `text` may end up in a file, each with a label.
/// PowerShell changes the encoding, while Terragrunt hooks and CI wrappers add lines of their own.
fn saved_forms(text: &str) -> Vec<(&'static str, Vec<u8>)> {
    let windows = text.replace('\n', "\r\n");
    let escaped = text.replace('\n', "%0A");
    // A wrapper around `terraform` in GitHub Actions echoes the command and repeats its output.
    let wrapped = format!("[command]terraform-bin show\n{text}::debug::stdout: {escaped}\n");
    let mut big_endian = utf16(text);
    big_endian.chunks_mut(2).for_each(<[u8]>::reverse);
    vec![
        ("clean", text.into()),
        ("byte order mark", format!("\u{feff}{windows}").into()),
        ("PowerShell", utf16(&windows)),
        ("big endian", big_endian),
        // The `run` helper fails if `not-a-real-secret` is printed, so the extra lines must not be
        // quoted.
        ("hook before", format!("not-a-real-secret\n\n{text}").into()),
        ("hook after", format!("{text}not-a-real-secret").into()),
        ("wrapper in PowerShell", utf16(&wrapped)),
        ("wrapper", wrapped.into()),
    ]
}

/// Returns the JSON findings, and asserts that `check` fails exactly if there are any.
fn findings(workspace: &Example) -> Vec<Value> {
    let checked = run(workspace.root(), &["check", "--format", "json"]);
    let findings = json(&checked)["findings"].as_array().unwrap().clone();
    assert_eq!(
        checked.code,
        Some(i32::from(!findings.is_empty())),
        "{checked:?}"
    );
    findings
}

/// Returns the sorted codes of all findings.
fn codes(workspace: &Example) -> Vec<String> {
    let findings = findings(workspace).into_iter();
    let mut codes: Vec<_> = findings
        .map(|it| it["code"].as_str().unwrap().to_owned())
        .collect();
    codes.sort();
    codes
}

/// Returns the names of the stacks that `status` lists.
fn stack_names(workspace: &Example) -> Vec<String> {
    let status = json(&run(workspace.root(), &["status", "--format", "json"]));
    let stacks = status["stacks"].as_array().unwrap().iter();
    stacks
        .map(|it| it["name"].as_str().unwrap().to_owned())
        .collect()
}
