//! Tests that we consider an installed module outdated exactly when Terraform does, which is when
//! the call's `source` or `version` no longer matches what `terraform init` installed.
//!
//! The cases have no expected results, because those come from a recording of `terraform validate`.
//! Nothing is downloaded: the test writes the module manifest itself.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use gantrycd_support::programs::Tool;
use gantrycd_support::terraform;
use indoc::formatdoc;
use serde_json::{Value as Json, json};

use crate::tools::terraform::analyze;

// Sources in the normalized form that `terraform init` writes to the manifest.
const VPC: &str = "registry.terraform.io/acme/vpc/aws";
const GIT: &str = "git::https://github.com/acme/modules.git//vpc?ref=v1.2.0";
const SSH: &str = "git::ssh://git@github.com/acme/modules.git?ref=v1.2.0";

/// Each entry is `[source, version, installed source, installed version]`, where the first two are
/// the module call's arguments. An empty version means that there is none.
const CALLS: &[[&str; 4]] = &[
    // The same registry module, with version constraints that do and don't match.
    ["acme/vpc/aws", "", VPC, "5.1.0"],
    ["acme/vpc/aws", "5.1.0", VPC, "5.1.0"],
    ["registry.terraform.io/acme/vpc/aws", "5.1.0", VPC, "5.1.0"],
    ["acme/vpc/aws", "5.1.1", VPC, "5.1.0"],
    ["acme/vpc/aws", "= 5.1", VPC, "5.1.0"],
    ["acme/vpc/aws", "~> 5.0", VPC, "5.1.0"],
    ["acme/vpc/aws", "~> 5.1.1", VPC, "5.1.0"],
    ["acme/vpc/aws", "~> 5.1.1", VPC, "5.1.7"],
    ["acme/vpc/aws", "~> 5.1.1", VPC, "5.2.0"],
    ["acme/vpc/aws", "~> 4", VPC, "5.1.0"],
    ["acme/vpc/aws", ">= 4.0, < 5.0", VPC, "5.1.0"],
    ["acme/vpc/aws", ">= 4.0, < 6.0", VPC, "5.1.0"],
    ["acme/vpc/aws", ">=5,!=5.1.0", VPC, "5.1.0"],
    ["acme/vpc/aws", "> 5.1.0", VPC, "5.1.0"],
    ["acme/vpc/aws", "<= 5.1", VPC, "5.1.0"],
    // Other registry modules, submodules and registries.
    ["acme/rds/aws", "", VPC, "5.1.0"],
    ["other/vpc/aws", "", VPC, "5.1.0"],
    ["acme/vpc/aws//modules/x", "", VPC, "5.1.0"],
    [
        "acme/vpc/aws//modules/x",
        "",
        "registry.terraform.io/acme/vpc/aws//modules/x",
        "5.1.0",
    ],
    [
        "app.terraform.io/acme/vpc/aws",
        "5.1.0",
        "app.terraform.io/acme/vpc/aws",
        "5.1.0",
    ],
    // Different spellings of the same Git source.
    ["github.com/acme/modules//vpc?ref=v1.2.0", "", GIT, ""],
    [
        "git::https://github.com/acme/modules.git//vpc?ref=v1.2.0",
        "",
        GIT,
        "",
    ],
    ["github.com/acme/modules/vpc?ref=v1.2.0", "", GIT, ""],
    // A different ref or subdirectory.
    ["github.com/acme/modules//vpc?ref=v1.3.0", "", GIT, ""],
    ["github.com/acme/modules//vpc", "", GIT, ""],
    ["github.com/acme/modules//rds?ref=v1.2.0", "", GIT, ""],
    // Git over SSH, written in the scp style.
    ["git@github.com:acme/modules.git?ref=v1.2.0", "", SSH, ""],
    ["git@github.com:acme/modules.git?ref=main", "", SSH, ""],
    // A call that switched from Git to the registry.
    ["acme/vpc/aws", "", GIT, ""],
    // Archives.
    [
        "https://example.com/vpc-1.2.zip",
        "",
        "https://example.com/vpc-1.2.zip",
        "",
    ],
    [
        "https://example.com/vpc-1.3.zip",
        "",
        "https://example.com/vpc-1.2.zip",
        "",
    ],
    [
        "acme.s3-eu-west-1.amazonaws.com/vpc.zip",
        "",
        "s3::https://s3-eu-west-1.amazonaws.com/acme/vpc.zip",
        "",
    ],
    // A call that switched from a local path to the registry.
    ["acme/vpc/aws", "", "./vpc", ""],
];

/// The number of lines that [`write_calls`] writes per call, used to trace an error back to its
/// call.
const LINES_PER_CALL: usize = 4;

/// Writes a module call named `mINDEX` for each entry of [`CALLS`], and a manifest of the installed
/// modules.
fn write_calls(root: &Path) {
    let (mut main, mut modules) = (String::new(), Vec::new());
    for (at, [source, version, installed, installed_version]) in CALLS.iter().enumerate() {
        let directory = format!(".terraform/modules/m{at}");
        fs::create_dir_all(root.join(&directory)).unwrap();
        fs::write(root.join(&directory).join("main.tf"), "").unwrap();
        let version = match *version {
            "" => String::new(),
            version => format!(r#"version = "{version}""#),
        };
        main += &formatdoc! {r#"
            module "m{at}" {{
              source = "{source}"
              {version}
            }}
        "#};
        let mut module = json!({ "Key": format!("m{at}"), "Source": installed, "Dir": directory });
        if !installed_version.is_empty() {
            module["Version"] = json!(installed_version);
        }
        modules.push(module);
    }
    fs::write(root.join("main.tf"), main).unwrap();
    // The manifest also lists the root module.
    modules.push(json!({ "Key": "", "Source": "", "Dir": "." }));
    let manifest = json!({ "Modules": modules }).to_string();
    fs::write(root.join(".terraform/modules/modules.json"), manifest).unwrap();
}

/// Returns the calls that `terraform validate` rejects because a different module is installed.
fn validate(root: &Path) -> BTreeSet<String> {
    let mut terraform = Tool::Terraform.command(root);
    terraform.args(["validate", "-json"]);
    let output = terraform.output().unwrap().stdout;
    let output: Json = serde_json::from_slice(&output).unwrap();
    let diagnostics = output["diagnostics"].as_array().unwrap().iter();
    let calls = diagnostics.map(|it| {
        let summary = it["summary"].as_str().unwrap();
        let is_expected = summary.starts_with("Module ") && summary.ends_with(" changed");
        assert!(is_expected, "{it}");
        let line = it["range"]["start"]["line"].as_u64().unwrap() as usize;
        CALLS[(line - 1) / LINES_PER_CALL].join(" ")
    });
    calls.collect()
}

#[test]
fn installed_module_is_outdated_exactly_when_terraform_rejects_it() {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    write_calls(root);
    let theirs = terraform::recorded("installed_modules", || validate(root));

    let snapshot = analyze(root, ".");
    let tree = snapshot.stacks.plan_at(0).tree.as_ref().unwrap();
    // Every call must be loaded, in addition to the root module.
    assert_eq!(tree.nodes().len(), CALLS.len() + 1);
    let outdated = tree.nodes().iter().filter(|it| it.is_outdated);
    let outdated = outdated.map(|it| {
        let (_, call) = it.caller.as_ref().unwrap();
        let name = call.base().block().label().unwrap();
        let index: usize = name.strip_prefix('m').unwrap().parse().unwrap();
        CALLS[index].join(" ")
    });
    let ours: BTreeSet<_> = outdated.collect();
    assert_eq!(ours, theirs);
    assert!(
        !theirs.is_empty(),
        "Terraform must reject some of the calls"
    );
}
