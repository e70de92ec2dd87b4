//! Tests for editing Terragrunt units: incremental updates, completion and hover.
//!
//! In a fixture, `#- path` starts a file and `$0` is the cursor. A state file lists one resource
//! instance (with its attributes) or one output per line. The realm tag tells apart objects with
//! equal IDs, and is malformed if it contains a slash or a space.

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

/// Applies a series of edits. After each one, the incrementally updated findings must equal those
/// of an analysis from scratch.
#[test]
fn incremental_updates_match_a_fresh_analysis() {
    let fixture = Fixture::new(WORKSPACE);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let settings = Settings::default();
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
    let new_unit = indoc! {r#"
        include { path = find_in_parent_folders("root.hcl") }
        terraform { source = "../../modules/bucket" }
        inputs = { name = "b" }
    "#};
    let stack_file = indoc! {r#"
        unit "d" {
          source = "../live/c"
          path = "../d"
        }
    "#};
    // The edits accumulate. Each case is a file, the text to replace (empty for a new file), its
    // replacement, whether the editor has saved the file, and the number of findings afterwards.
    for (name, old, new, is_saved, count) in [
        // The realm becomes malformed, and then its finding moves down two lines.
        ("env.hcl", "live", "a/b", false, 1),
        ("root.hcl", "locals {", "\n\nlocals {", false, 1),
        // A nearer `env.hcl` hides the one with the malformed name.
        ("live/env.hcl", "", r#"locals { name = "nearer" }"#, true, 0),
        // A file read with `file()` breaks the realm, and is restored.
        ("team.txt", "shop", "a b", true, 1),
        ("team.txt", "a b", "shop", true, 0),
        // A new unit duplicates the bucket of `live/b`, until it picks another name.
        ("live/c/terragrunt.hcl", "", new_unit, true, 1),
        ("live/c/terragrunt.hcl", "\"b\"", "\"c\"", false, 0),
        // The output that `live/b` reads is removed, and then declared again in the unit itself.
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
        // All three units get the same state key, which is reported in each. The key then becomes
        // unknown, until `gantrycd.hcl` sets its environment variable.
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
        // Adding a `terragrunt.stack.hcl` leaves the count unchanged.
        ("live/terragrunt.stack.hcl", "", stack_file, true, 3),
        // A syntax error in `root.hcl` hides the three findings until it is fixed.
        ("root.hcl", "inputs = {", "inputs = {{", false, 1),
        ("root.hcl", "inputs = {{", "inputs = {", false, 3),
        // Deleting the value in `live/env.hcl` adds a syntax error as a fourth finding.
        ("live/env.hcl", "\"nearer\"", "", false, 4),
        // `root.hcl` calls another function on the path of `env.hcl`, so that file isn't read.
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
        // The count leaves out `lonely-realm`, a hint about realms that look like typos.
        let problems = fresh.iter().filter(|it| it.code != "lonely-realm");
        assert_eq!(problems.count(), count, "{name}: {new}: {fresh:#?}");
    }
}

#[test]
fn editing_one_unit_reanalyzes_only_that_unit() {
    let fixture = Fixture::new(WORKSPACE);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    analyzer.update(&mut workspace);
    let path = fixture.path("live/b/terragrunt.hcl");
    let text = fs::read_to_string(&path).unwrap() + "\n";
    workspace.open_document(&path, Source::new(&text));
    let (_, diff) = analyzer.update(&mut workspace);
    assert_eq!(
        Vec::from_iter(diff.stacks.iter().map(|it| it.name())),
        ["live/b"]
    );
    // Reloading unchanged files affects no unit.
    workspace.reload();
    let (_, diff) = analyzer.update(&mut workspace);
    assert!(diff.stacks.is_empty());
}

/// Each case is the text to replace in [`WORKSPACE`], its replacement, and the number of
/// completions at the cursor.
#[test]
fn identity_tag_keys_are_completed_only_in_maps_that_end_up_as_resource_tags() {
    for (old, new, count) in [
        // The input `tags` of `live/a` and `local.tags` in `root.hcl` reach the bucket's tags, so
        // the keys of both the identity tag and the realm tag are offered.
        (r#"{ name = "a" }"#, "{ tags = { gan$0 } }", 2),
        (
            "{ Team = local.team }",
            indoc! {r#"
                {
                  "gantrycd:$0
                }"#},
            2,
        ),
        // Another input, a local in `env.hcl` and a provider argument never reach any tags.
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
    // The cursor follows `dependency.a.outputs.` in `live/b`.
    let found = completions(&WORKSPACE.replace("outputs.arn }", "outputs.$0 }"));
    assert_eq!(
        Vec::from_iter(found.iter().map(|(name, _)| &**name)),
        ["arn"]
    );
}

#[test]
fn hover_on_the_terraform_block_lists_the_cloud_objects_or_says_why_it_cannot() {
    // The cursor is on the `terraform` block of `live/a`.
    let text = WORKSPACE.replacen("terraform { source", "terra$0form { source", 1);
    let markdown = hover(&text).unwrap();
    assert!(
        markdown.contains("live/a") && markdown.contains("arn:aws:s3:::a"),
        "{markdown}"
    );
    // For a remote module, the hover explains why it can't be analyzed.
    let remote = text.replacen("../../modules/bucket", "tfr:///a/b/aws", 1);
    assert!(hover(&remote).unwrap().contains("hasn't been downloaded"));
}
