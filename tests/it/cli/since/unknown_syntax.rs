//! Tests that syntax from a newer Terraform, OpenTofu or Terragrunt neither hides a loss nor causes a
//! false one.

use indoc::indoc;

use super::losses::{LOSS, TABLE};
use super::unchecked_edits::list_unchecked;
use super::*;

const SYMBOLS: &str = "symbols \"names\" {\n  source = \"../names\"\n}\n";

#[test]
fn unknown_block_does_not_hide_a_deletion_but_a_misspelled_one_is_not_a_deletion() {
    let repository = Repository::new(&[("a", &format!("{SYMBOLS}{TABLE}"))]);
    repository.write("a/main.tf", SYMBOLS);
    assert_eq!(repository.findings("--since=HEAD"), LOSS);
    for typo in ["resourc", "rsource", "res"] {
        repository.write("a/main.tf", TABLE.replace("resource", typo));
        assert_eq!(repository.findings("--since=HEAD"), NOTHING, "{typo}");
    }
}

#[test]
fn edit_to_an_unknown_block_or_to_its_source_is_listed() {
    let repository = Repository::new(&[("a", &format!("{SYMBOLS}{TABLE}"))]);
    repository.write("names/main.sym.hcl", "values { table = \"fares\" }\n");
    repository.commit();
    for (file, old, new, is_listed) in [
        ("names/main.sym.hcl", "fares", "prices", true),
        ("a/main.tf", "../names", "../other", true),
        (
            "a/main.tf",
            "hash_key",
            "read_capacity = 2\n  hash_key",
            false,
        ),
    ] {
        repository.edit(file, old, new);
        let lines = list_unchecked(&repository).concat();
        assert_eq!(lines.contains("`symbols.names`"), is_listed, "{lines}");
        repository.git("checkout .");
    }
}

#[test]
fn variable_as_the_source_of_a_provider_does_not_hide_a_replacement() {
    let requirement = indoc! {r#"
        variable "aws" { default = "hashicorp/aws" }
        terraform {
          required_providers {
            aws = { source = var.aws }
          }
        }
    "#};
    let repository = Repository::new(&[("a", &format!("{requirement}{TABLE}"))]);
    repository.edit("a/main.tf", "\"id\"", "\"day\"");
    assert_eq!(repository.findings("--since=HEAD"), LOSS);
}

const INPUTS: &str = "inputs = { name = \"media\" }\n";
const VARIABLES: &str = "variables {\n  inputs = { name = \"media\" }\n}\n";
const BUCKET: &str = "resource \"aws_s3_bucket\" \"this\" { bucket = var.name }\n";

/// Commits a unit for each name, whose module names a bucket after an input that has a default.
fn with_units(names: &[&str], own: &str, included: &str) -> Repository {
    let repository = Repository::new(&[]);
    let root = indoc! {r#"
        terraform { source = "../module" }
        remote_state {
          backend = "s3"
          config  = { bucket = "states", key = path_relative_to_include(), region = "eu-west-1" }
        }
    "#};
    repository.write("root.hcl", format!("{root}{included}"));
    let variable = "variable \"name\" { default = \"example\" }\n";
    repository.write("module/main.tf", format!("{variable}{BUCKET}"));
    for name in names {
        let include = "include \"root\" { path = find_in_parent_folders(\"root.hcl\") }\n";
        repository.write(&format!("{name}/terragrunt.hcl"), format!("{include}{own}"));
    }
    repository.commit();
    repository
}

#[test]
fn edit_to_an_unknown_terragrunt_block_may_lose_data_but_does_not_fail() {
    for (file, own, included, old, new) in [
        ("a/terragrunt.hcl", VARIABLES, "", "media", "photos"),
        ("root.hcl", "", VARIABLES, "media", "photos"),
        ("a/terragrunt.hcl", INPUTS, "", INPUTS, VARIABLES),
    ] {
        let repository = with_units(&["a"], own, included);
        repository.edit(file, old, new);
        assert_eq!(repository.findings("--since=HEAD"), NOTHING);
        let report = repository.run("check --since=HEAD").out;
        assert!(
            report.contains("Not checked") && report.contains(" data"),
            "{report}"
        );
    }
}

#[test]
fn units_with_an_unknown_block_do_not_share_their_modules_default() {
    assert_eq!(with_units(&["a", "b"], VARIABLES, "").findings(""), NOTHING);
    let findings = with_units(&["a", "b"], "prevent_destroy = true\n", "").findings("");
    assert!(
        findings.concat().contains("duplicate-identity"),
        "{findings:?}"
    );
}

#[test]
fn unknown_terragrunt_block_does_not_hide_a_deletion_in_the_module() {
    let repository = with_units(&["a"], VARIABLES, "");
    repository.edit("module/main.tf", BUCKET, "");
    assert_eq!(repository.findings("--since=HEAD"), LOSS);
}
