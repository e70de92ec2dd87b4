//! Tests for editing Terragrunt units: incremental updates, completion and hover.

use std::collections::BTreeSet;
use std::fs;

use gantrycd_analysis::{Analyzer, analyze};
use gantrycd_base::text::Source;
use gantrycd_checks::CheckRunner;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, completions, hover};
use indoc::indoc;

/// Two units that create a bucket from the same module and include `root.hcl`, which generates
/// their provider. `live/b` depends on `live/a`.
const WORKSPACE: &str = indoc! {r#"
    #- root.hcl
    locals {
      env  = read_terragrunt_config(find_in_parent_folders("env.hcl"))
      team = trimspace(file("team.txt"))
      tags = { Team = local.team }
    }
    remote_state {
      backend = "s3"
      config  = { bucket = "states", key = path_relative_to_include() }
    }
    generate "provider" {
      path      = "provider.tf"
      if_exists = "overwrite"
      contents  = <<-EOF
        provider "aws" {
          region = "${get_env("REGION")}"
          default_tags {
            tags = {
              "gantrycd:resource-identity-realm" = "${local.env.locals.name}-${local.team}"
              # in the heredoc
            }
          }
        }
      EOF
    }
    inputs = { tags = local.tags }
    #- team.txt
    shop
    #- env.hcl
    locals { name = "live" }
    #- modules/bucket/main.tf
    variable "name" {}
    variable "tags" { type = map(string) }
    resource "aws_s3_bucket" "b" {
      bucket = var.name
      tags   = var.tags
    }
    output "arn" { value = aws_s3_bucket.b.arn }
    #- live/a/terragrunt.hcl
    include { path = find_in_parent_folders("root.hcl") }
    terraform { source = "../../modules/bucket" }
    inputs = { name = "a" }
    #- live/a/terraform.tfstate
    aws_s3_bucket.b arn=arn:aws:s3:::a .bucket=a
    output.arn
    #- live/b/terragrunt.hcl
    include { path = find_in_parent_folders("root.hcl") }
    terraform { source = "../../modules/bucket" }
    dependency "a" { config_path = "../a" }
    inputs = { name = "b", arn = dependency.a.outputs.arn }
"#};

#[test]
fn incremental_updates_match_a_fresh_analysis() {
    let fixture = Fixture::new(WORKSPACE);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let settings = Settings::default();
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
    let unit = indoc! {r#"
        include { path = find_in_parent_folders("root.hcl") }
        terraform { source = "../../modules/bucket" }
        inputs = { name = "b" }
    "#};
    let stack = indoc! {r#"
        unit "d" {
          source = "../live/c"
          path = "../d"
        }
    "#};
    // The edits accumulate. Each names a file, the text to replace, its replacement, whether the
    // file is saved, and the number of findings afterwards.
    for (name, old, new, is_saved, count) in [
        ("env.hcl", "live", "a/b", false, 1),
        ("root.hcl", "locals {", "\n\nlocals {", false, 1),
        ("live/env.hcl", "", r#"locals { name = "nearer" }"#, true, 0),
        ("team.txt", "shop", "a b", true, 1),
        ("team.txt", "a b", "shop", true, 0),
        ("live/c/terragrunt.hcl", "", unit, true, 1),
        ("live/c/terragrunt.hcl", "\"b\"", "\"c\"", false, 0),
        (
            "modules/bucket/main.tf",
            r#"output "arn""#,
            r#"output "id""#,
            true,
            2,
        ),
        (
            "live/a/outputs.tf",
            "",
            r#"output "arn" { value = 1 }"#,
            true,
            0,
        ),
        (
            "root.hcl",
            "path_relative_to_include()",
            "\"one\"",
            false,
            3,
        ),
        ("root.hcl", "\"one\"", r#"get_env("KEY")"#, false, 0),
        (
            "gantrycd.hcl",
            "",
            r#"environment = { KEY = "one" }"#,
            true,
            3,
        ),
        ("live/terragrunt.stack.hcl", "", stack, true, 3),
        ("root.hcl", "inputs = {", "inputs = {{", false, 1),
        ("root.hcl", "inputs = {{", "inputs = {", false, 3),
        ("live/env.hcl", "\"nearer\"", "", false, 4),
        ("root.hcl", "read_terragrunt_config", "upper", false, 0),
    ] {
        let path = fixture.path(name);
        let text = fs::read_to_string(&path)
            .unwrap_or_default()
            .replacen(old, new, 1);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, &text).unwrap();
        if is_saved {
            workspace.reload_paths(&BTreeSet::from([path]));
        } else {
            workspace.open_document(&path, Source::new(&text));
        }
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &settings);
        findings.update_cross_stack(&snapshot);
        let fresh = CheckRunner::new(&analyze(&mut fixture.workspace()), &settings).into_vec();
        assert_eq!(
            Vec::from_iter(findings.by_file().all().cloned()),
            fresh,
            "{name}: {new}"
        );
        let problems = fresh.iter().filter(|it| it.code != "lonely-realm");
        assert_eq!(problems.count(), count, "{name}: {new}: {fresh:#?}");
    }
}

#[test]
fn an_edit_of_one_unit_plans_only_that_unit_again() {
    let fixture = Fixture::new(WORKSPACE);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    analyzer.update(&mut workspace);
    let path = fixture.path("live/b/terragrunt.hcl");
    let text = fs::read_to_string(&path).unwrap() + "\n";
    workspace.open_document(&path, Source::new(&text));
    let stacks = analyzer.update(&mut workspace).1.stacks;
    assert_eq!(
        Vec::from_iter(stacks.iter().map(|it| it.name())),
        ["live/b"]
    );
    workspace.reload();
    assert!(analyzer.update(&mut workspace).1.stacks.is_empty());
}

/// Each case is the text to replace, its replacement with the cursor, and the number of
/// completions. A resource's tags offer the identity and realm keys, and default tags only one.
#[test]
fn tag_keys_are_completed_only_in_maps_that_end_up_as_resource_tags() {
    for (old, new, count) in [
        (r#"{ name = "a" }"#, "{ tags = { gan$0 } }", 2),
        (
            "{ Team = local.team }",
            indoc! {r#"
                {
                  "gantrycd:$0
                }"#},
            2,
        ),
        ("# in the heredoc", "\"gan$0\"", 1),
        (r#"{ name = "a" }"#, "{ other = { gan$0 } }", 0),
        (r#"{ name = "live" }"#, "{ tags = { gan$0 } }", 0),
        (r#"region = "${get_env("REGION")}""#, "x = { gan$0 }", 0),
    ] {
        assert_eq!(
            completions(&WORKSPACE.replace(old, new)).len(),
            count,
            "{new}"
        );
    }
}

#[test]
fn the_outputs_of_a_dependency_are_completed() {
    let found = completions(&WORKSPACE.replace("outputs.arn }", "outputs.$0 }"));
    assert_eq!(Vec::from_iter(found.iter().map(|it| &*it.0)), ["arn"]);
}

#[test]
fn hover_on_the_terraform_block_lists_the_objects_of_the_unit() {
    let text = WORKSPACE.replacen("terraform { source", "terra$0form { source", 1);
    let markdown = hover(&text).unwrap();
    assert!(
        markdown.contains("live/a") && markdown.contains("arn:aws:s3:::a"),
        "{markdown}"
    );
    let remote = text.replacen("../../modules/bucket", "tfr:///a/b/aws", 1);
    assert!(hover(&remote).unwrap().contains("hasn't been downloaded"));
}
