//! Tests for code lenses, references and go to definition on module calls, Terragrunt units and
//! hard-coded IDs.
//!
//! In a fixture, `#- PATH` starts a file, and each line of a state file is a resource instance.
//! There, `arn=` sets its ARN, `.NAME=` any other attribute and `.NAME[]=` a list. A stack *reads*
//! an object through a data source, and *uses* it by putting its ID or name in an argument.

use gantrycd_analysis::Snapshot;
use gantrycd_support::fixture;
use gantrycd_support::fixture::{Fixture, describe_targets};
use gantrycd_views::ide::{NavigationTarget, definition, lens, lens_spans, references};
use indoc::indoc;

/// Stack `net` manages resources through four module calls: `vpc` and `vpc_unused` are local, `far`
/// is installed from a registry, and `unread` isn't installed, so we only know its bucket from the
/// state. Stack `web` reads the role and both buckets with data sources, and hard-codes the ID of
/// the security group in `vpc`.
const CALLS: &str = indoc! {r#"
    #- modules/vpc/main.tf
    module "groups" {
      source = "../groups"
    }
    resource "aws_iam_role" "logs" {}
    #- modules/groups/main.tf
    resource "aws_security_group" "web" {}
    #- net/main.tf
    module "vpc" {
      source   = "../modules/vpc"
      for_each = toset(["a"])
    }
    module "vpc_unused" {
      source = "../modules/groups"
    }
    module "far" {
      source = "far/away/aws"
    }
    module "unread" {
      source = "not/installed/aws"
    }
    #- net/.terraform/modules/modules.json
    {"Modules":[{"Key":"far","Source":"registry.terraform.io/far/away/aws","Dir":".terraform/modules/far"}]}
    #- net/.terraform/modules/far/main.tf
    resource "aws_s3_bucket" "b" {}
    #- net/terraform.tfstate
    module.vpc["a"].module.groups.aws_security_group.web .id=sg-0123456789abcdef0
    module.vpc["a"].aws_iam_role.logs arn=arn:aws:iam::111122223333:role/logs
    module.vpc_unused.aws_security_group.web .id=sg-0fedcba9876543210
    module.far.aws_s3_bucket.b arn=arn:aws:s3:::far
    module.unread.aws_s3_bucket.b arn=arn:aws:s3:::unread
    #- web/main.tf
    data "aws_iam_role" "logs" {}
    data "aws_s3_bucket" "far" {}
    data "aws_s3_bucket" "unread" {}
    resource "aws_instance" "web" {
      vpc_security_group_ids = var.groups
    }
    variable "groups" {}
    # Replaces sg-0123456789abcdef0, and not sg-0aaaaaaaaaaaaaaaa
    #- web/terraform.tfvars
    groups = ["sg-0123456789abcdef0"]
    #- web/terraform.tfstate
    data.aws_iam_role.logs arn=arn:aws:iam::111122223333:role/logs
    data.aws_s3_bucket.far arn=arn:aws:s3:::far
    data.aws_s3_bucket.unread arn=arn:aws:s3:::unread
    aws_instance.web .vpc_security_group_ids[]=sg-0123456789abcdef0
"#};

/// Stack `b` refers by name to a parameter group that stack `a` creates through a module. The HCL
/// comments only serve to tell the occurrences of the name apart.
const WITHOUT_STATES: &str = indoc! {r#"
    #- m/main.tf
    variable "name" {}
    resource "aws_db_parameter_group" "tuned" {
      name = var.name
    }
    #- a/main.tf
    module "tuned" {
      source = "../m"
      name   = "shop-tuned"
    }
    module "other" {
      source = "../m"
      name   = "shop-other"
    }
    provider "aws" { allowed_account_ids = ["111122223333"] }
    terraform {
      backend "s3" {}
    }
    #- b/main.tf
    resource "aws_db_instance" "direct" {
      parameter_group_name = "shop-tuned" # direct
      description          = "shop-tuned" # text
    }
    resource "aws_db_instance" "indirect" {
      parameter_group_name = local.group
    }
    locals {
      group = "shop-tuned" # passed
      title = "shop-tuned" # unrelated
    }
    provider "aws" { allowed_account_ids = ["111122223333"] }
    terraform {
      backend "s3" {}
    }
"#};

/// Three Terragrunt units: `queue` depends on `net`, and `app` depends on both.
const UNITS: &str = indoc! {r#"
    #- root.hcl
    terraform {
      extra_arguments "retry" { commands = ["plan"] }
    }
    #- common.hcl
    terraform {
      source = "../modules/queue"
    }
    #- modules/net/a.tf
    output "id" { value = 1 }
    #- modules/net/main.tf
    resource "aws_vpc" "main" {}
    #- modules/queue/queue.tf
    resource "aws_sqs_queue" "q" {}
    #- net/terragrunt.hcl
    include "root" {
      path = find_in_parent_folders("root.hcl")
    }
    terraform {
      source = "../modules//net"
    }
    #- queue/terragrunt.hcl
    include "base" { path = "../root.hcl" }
    include "common" { path = "../common.hcl" }
    dependency "net" { config_path = "../net" }
    #- app/terragrunt.hcl
    terraform {
      source = "git::https://example.com/app"
    }
    dependency "vpc" { config_path = "../net" }
    dependency "queue" { config_path = "../queue" }
    #- app/extra.tf
    locals {}
"#};

/// Formats the targets as `PATH:LINE`, separated by spaces.
fn list_lines(snapshot: &Snapshot, targets: &[NavigationTarget]) -> String {
    let targets = describe_targets(snapshot, targets);
    Vec::from_iter(targets.iter().filter_map(|it| it.split(' ').next())).join(" ")
}

/// Formats each code lens in a file as `LINE: TITLE -> TARGETS`, and checks that "find references"
/// on its block includes the same targets.
fn lenses(text: &str, file: &str) -> Vec<String> {
    let fixture = Fixture::new(text);
    let (snapshot, path) = (fixture.snapshot(), fixture.path(file));
    let lenses = lens_spans(&snapshot, &path)
        .into_iter()
        .map(|(span, relation)| {
            let lens = lens(&snapshot, &path, span.start, relation).unwrap();
            let references = references(&snapshot, &path, span.start, false);
            assert!(lens.targets.iter().all(|it| references.contains(it)));
            let position = snapshot
                .source(&path)
                .unwrap()
                .position(span.start, Default::default());
            let targets = list_lines(&snapshot, &lens.targets);
            format!("{}: {} -> {targets}", position.line + 1, lens.title)
        });
    lenses.collect()
}

/// Puts the `$0` cursor before the first occurrence of `at`.
fn with_cursor(text: &str, at: &str) -> String {
    assert!(text.contains(at), "{at}");
    text.replacen(at, &format!("$0{at}"), 1)
}

/// Checks "go to definition" for pairs of a snippet, at whose start the cursor is placed, and the
/// expected `PATH:LINE`. An empty string expects no definition.
#[track_caller]
fn check_definitions(text: &str, expected: &[(&str, &str)]) {
    let found = expected.iter().map(|(at, _)| {
        let fixture = Fixture::new(&with_cursor(text, at));
        let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
        let targets = definition(&snapshot, &path, offset).map(|it| it.targets);
        (*at, list_lines(&snapshot, &targets.unwrap_or_default()))
    });
    let expected = expected
        .iter()
        .map(|(at, lines)| (*at, (*lines).to_owned()));
    assert_eq!(Vec::from_iter(found), Vec::from_iter(expected));
}

#[test]
fn module_call_lens_and_hover_show_the_consumers_of_its_resources() {
    let expected = [
        // Lines 1, 8 and 11 are the calls `vpc`, `far` and `unread`. `vpc_unused` has no consumers.
        "1: read by web -> web/main.tf:1",
        "1: used by web -> web/main.tf:4",
        "8: read by web -> web/main.tf:2",
        "11: read by web -> web/main.tf:3",
    ];
    assert_eq!(lenses(CALLS, "net/main.tf"), expected);
    // Inside the module, the nested call and the role each show their own consumer.
    let nested = [
        "1: used by web -> web/main.tf:4",
        "4: read by web -> web/main.tf:1",
    ];
    assert_eq!(lenses(CALLS, "modules/vpc/main.tf"), nested);
    let hover = fixture::hover(&with_cursor(CALLS, r#"module "vpc""#)).unwrap();
    assert!(
        hover.contains("Read by") && hover.contains("Used by"),
        "{hover}"
    );
}

#[test]
fn module_call_lens_shows_stacks_that_hard_code_its_object_name_even_without_state() {
    let expected = ["1: used by b -> b/main.tf:1 b/main.tf:5"];
    assert_eq!(lenses(WITHOUT_STATES, "a/main.tf"), expected);
    // Swap the local module for a registry module that isn't installed. Without its code, we can
    // only guess that the call creates an object called `shop-tuned`.
    let not_installed = WITHOUT_STATES.replace("../m", "acme/db-parameter-group/aws");
    let expected = ["1: may be used by b -> b/main.tf:1 b/main.tf:5"];
    assert_eq!(lenses(&not_installed, "a/main.tf"), expected);
}

#[test]
fn references_of_a_module_call_include_the_call_as_the_declaration() {
    let fixture = Fixture::new(CALLS);
    let (snapshot, path) = (fixture.snapshot(), fixture.path("net/main.tf"));
    let found = list_lines(&snapshot, &references(&snapshot, &path, 0, true));
    assert_eq!(found, "net/main.tf:1 web/main.tf:1 web/main.tf:4");
}

#[test]
fn lens_and_references_of_a_terragrunt_unit_list_the_units_that_depend_on_it() {
    // The lens goes on the `terraform` block that sets the unit's source.
    let readers = "app/terragrunt.hcl:4 queue/terragrunt.hcl:3";
    let expected = [format!("4: read by 2 stacks -> {readers}")];
    assert_eq!(lenses(UNITS, "net/terragrunt.hcl"), expected);
    // `queue` takes its source from `common.hcl`, so that file and its `include` show the lens.
    let by_include = ["2: read by app -> app/terragrunt.hcl:5"];
    assert_eq!(lenses(UNITS, "queue/terragrunt.hcl"), by_include);
    assert_eq!(
        lenses(UNITS, "common.hcl"),
        ["1: read by app -> app/terragrunt.hcl:5"]
    );
    // `root.hcl` sets no source, and nothing depends on `app`.
    assert_eq!(lenses(UNITS, "root.hcl"), [""; 0]);
    assert_eq!(lenses(UNITS, "app/terragrunt.hcl"), [""; 0]);

    // "Find references" on a `dependency` block that points to `net` lists every such block.
    let fixture = Fixture::new(&with_cursor(UNITS, r#"dependency "vpc""#));
    let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
    let found = references(&snapshot, &path, offset, false);
    assert_eq!(list_lines(&snapshot, &found), readers);
}

#[test]
fn go_to_definition_on_a_path_in_a_terragrunt_unit_opens_its_file() {
    check_definitions(
        UNITS,
        &[
            ("include \"root", "root.hcl:1"),
            ("find_in_parent", "root.hcl:1"),
            ("../common.hcl", "common.hcl:1"),
            ("../modules//net", "modules/net/main.tf:1"),
            ("../modules/queue", "modules/queue/queue.tf:1"),
            ("../net\"", "net/terragrunt.hcl:5"),
            // A remote source and an unrelated argument aren't local paths.
            ("git::", ""),
            ("commands", ""),
        ],
    );
}

#[test]
fn unit_block_in_a_terragrunt_stack_file_has_a_lens_and_a_definition() {
    let text = indoc! {r#"
        #- live/terragrunt.stack.hcl
        unit "net" {
          source = "../units/net"
          path   = "net"
        }
        unit "app" {
          source = "../units/app"
          path   = "app"
        }
        #- units/net/terragrunt.hcl
        #- units/net/main.tf
        resource "aws_vpc" "main" {}
        #- units/app/terragrunt.hcl
        dependency "net" { config_path = "../net" }
        #- units/app/main.tf
        resource "aws_subnet" "main" {}
    "#};
    let found = lenses(text, "live/terragrunt.stack.hcl");
    assert!(
        matches!(&found[..], [only] if only.starts_with("1: read by live/")),
        "{found:?}"
    );
    check_definitions(text, &[("../units/app", "units/app/terragrunt.hcl:1")]);
}

#[test]
fn go_to_definition_on_a_hard_coded_id_opens_the_resource_that_manages_it() {
    check_definitions(
        CALLS,
        &[
            // The ID in `terraform.tfvars`, and in a comment.
            ("sg-0123456789abcdef0\"]", "modules/groups/main.tf:1"),
            ("sg-0123456789abcdef0,", "modules/groups/main.tf:1"),
            // No stack manages this ID.
            ("sg-0aaaa", ""),
        ],
    );
}

#[test]
fn hard_coded_name_has_a_definition_only_if_it_is_used_to_refer_to_an_object() {
    check_definitions(
        WITHOUT_STATES,
        &[
            // These strings end up in `parameter_group_name`, directly or through a local.
            ("tuned\" # direct", "m/main.tf:2"),
            ("tuned\" # passed", "m/main.tf:2"),
            // A description and an unused local refer to nothing.
            ("tuned\" # text", ""),
            ("tuned\" # unrelated", ""),
            // This string names a new object instead of referring to one.
            ("shop-other", ""),
        ],
    );
}
