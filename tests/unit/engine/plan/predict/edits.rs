//! Tests that updating a stack incrementally after a module is edited produces the same plan as a
//! fresh analysis.
//!
//! An edit is `(file, from, to)`, and replaces the first `from` in the file. In a fixture,
//! `#- path` starts a file, and each line of a state is a resource address followed by its
//! attributes. `id=` is a tag that replaces the ARN as the object's ID, and `realm=` one that keeps
//! equal IDs apart.

use std::fmt::Write as _;

use gantrycd_analysis::{Analyzer, Snapshot, analyze};
use gantrycd_base::text::Source;
use gantrycd_plan::{Stack, Stacks, takes_tags};
use gantrycd_support::fixture::Fixture;
use indoc::indoc;

/// A stack that calls the modules `team` (which calls `inner`) and `naming`, but only uses the
/// output of `naming`. Its state also has some resources without a block. The stack `other` has
/// objects that the edits start or stop conflicting with.
const STACK: &str = indoc! {r#"
    #- stack/main.tf
    provider "aws" {
      default_tags {
        tags = { "gantrycd:resource-identity-realm" = "default" }
      }
    }
    module "team" {
      source = "../team"
      name   = "team"
    }
    module "used" {
      source = "../naming"
    }
    resource "aws_sqs_queue" "root" {
      tags = { "gantrycd:resource-identity" = "root" }
    }
    resource "aws_sqs_queue" "new" {
      tags = { "gantrycd:resource-identity" = "new" }
    }
    resource "aws_sns_topic" "used" {
      tags = { "gantrycd:resource-identity" = module.used.name }
    }
    #- stack/terraform.tfstate
    aws_sqs_queue.root arn=arn:aws:sqs:eu-west-1:111122223333:root
    aws_sns_topic.used arn=arn:aws:sns:eu-west-1:111122223333:used
    aws_sns_topic.gone arn=arn:aws:sns:eu-west-1:111122223333:gone
    module.team.aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
    module.team.aws_sqs_queue.deleted arn=arn:aws:sqs:eu-west-1:111122223333:deleted
    module.team.module.inner["a"].aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:a
    module.team.module.gone.aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:b
    module.used.aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:t
    #- other/terraform.tfstate
    aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
    aws_sqs_queue.a arn=arn:aws:sqs:eu-west-1:111122223333:a realm=of-team-a
    aws_sqs_queue.new id=team
    aws_sqs_queue.by arn=arn:aws:sqs:eu-west-1:111122223333:q realm=by-team-a
    aws_lb.read arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/team/1 realm=default
    aws_lb.other arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/team/2 realm=default
    data.aws_sqs_queue.deleted arn=arn:aws:sqs:eu-west-1:111122223333:deleted
    data.aws_sqs_queue.a arn=arn:aws:sqs:eu-west-1:111122223333:a realm=of-team-a
    #- team/main.tf
    variable "name" {}
    locals {
      realm = "of-${var.name}"
    }
    module "inner" {
      source   = "../inner"
      for_each = toset(["a", "b"])
      realm    = "${local.realm}-${each.key}"
    }
    resource "aws_sqs_queue" "q" {
      tags = { "gantrycd:resource-identity-realm" = module.inner["a"].realm }
    }
    resource "aws_sqs_queue" "new" {
      tags = { "gantrycd:resource-identity" = var.name }
    }
    data "aws_sqs_queue" "read" {
      arn = "arn:aws:sqs:eu-west-1:111122223333:${var.name}"
    }
    data "aws_lb" "read" {
      arn = "arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/${var.name}/1"
    }
    #- inner/main.tf
    variable "realm" {}
    resource "aws_sqs_queue" "q" {
      tags = { "gantrycd:resource-identity-realm" = var.realm }
    }
    output "realm" {
      value = var.realm
    }
    #- naming/main.tf
    resource "aws_sqs_queue" "q" {}
    output "name" {
      value = "used"
    }
"#};

/// Renders a stack's resources, their configuration, its providers and its realms as text, so that
/// two plans can be compared. Only equality matters, not the format.
fn dump(stack: &Stack) -> String {
    let mut out = String::new();
    // Each resource instance, with the object that it manages now and after the apply, the object
    // that it reads, and the blocks that declare or move it.
    for (at, row) in stack.rows.unpack_all().iter_enumerated() {
        let refactoring = row
            .extras
            .refactoring_block
            .as_ref()
            .map(|block| block.block().header);
        let identities = (
            &row.claim,
            &row.change.identity_after,
            &row.lookup,
            row.config_index,
        );
        let declaration = (&row.extras.moved_to, row.resource_id, refactoring);
        _ = writeln!(out, "{} {identities:?} {declaration:?}", stack.address(at));
    }
    // Each resource's configured tags and provider block.
    for resource in &stack.resource_configs {
        let provider = resource
            .provider
            .block
            .as_ref()
            .map(|block| block.block().header);
        let tags = (
            &resource.own_tags,
            &resource.provider.default_tags,
            &resource.provider.ignored_tags,
            &resource.block_tags,
        );
        _ = writeln!(
            out,
            "{:?} {:?} {tags:?} {provider:?}",
            resource.resource_id, resource.row
        );
    }
    for provider in &stack.provider_configs {
        let block = provider.block.block().header;
        _ = writeln!(
            out,
            "{:?} {block:?} {:?} {:?}",
            provider.module_node, provider.default_tags, provider.emulator
        );
    }
    // Whether each type is known to support tags.
    for resource_type in ["aws_sqs_queue", "aws_sns_topic"] {
        let observed = takes_tags(stack, resource_type, "registry.terraform.io/hashicorp/aws");
        _ = writeln!(out, "{resource_type} {observed:?}");
    }
    _ = writeln!(out, "{:?}", stack.realms);
    out
}

/// Runs [`check_edit`] on a fresh copy of [`STACK`] for each edit.
fn check_edits(edits: &[(&str, &str, &str)]) {
    edits.iter().for_each(|edit| check_edit(STACK, *edit));
}

/// Applies an edit, and asserts that the incremental update finds the same duplicates, dependencies
/// and plans as a fresh analysis.
fn check_edit(fixture: &str, (file, from, to): (&str, &str, &str)) {
    let fixture = Fixture::new(fixture);
    let mut workspace = fixture.workspace();
    let mut analyzer = Analyzer::default();
    let before = analyzer.update(&mut workspace).0;
    let path = fixture.path(file);
    let text = before.source(&path).expect("the fixture has it").text();
    assert!(text.contains(from), "{file} has no {from}");
    let text = Source::new(&text.replacen(from, to, 1));
    workspace.open_document(&path, text.clone());
    let after = analyzer.update(&mut workspace).0;
    let mut fresh = fixture.workspace();
    fresh.open_document(&path, text);
    let fresh = analyze(&mut fresh);
    let relations = |snapshot: &Snapshot| {
        let duplicates: Vec<_> = snapshot.duplicates().cloned().collect();
        (
            duplicates,
            snapshot.dependencies().copied().collect::<Vec<_>>(),
        )
    };
    assert_eq!(relations(&after), relations(&fresh), "{file}: {to}");
    let (after, fresh) = (&after.stacks, &fresh.stacks);
    let names = |stacks: &Stacks| {
        stacks
            .plan_all()
            .map(|it| it.name.clone())
            .collect::<Vec<_>>()
    };
    assert_eq!(names(after), names(fresh));
    for (after, fresh) in after.plan_all().zip(fresh.plan_all()) {
        assert_eq!(dump(after), dump(fresh), "{file}: {to}");
    }
}

#[test]
fn incremental_analysis_matches_a_fresh_one_after_adding_a_provider_block_to_a_module() {
    check_edits(&[(
        "team/main.tf",
        r#"variable "name" {}"#,
        "provider \"aws\" {}\nvariable \"name\" {}",
    )]);
}

#[test]
fn incremental_analysis_matches_a_fresh_one_after_an_edit_that_affects_one_module() {
    let edits = [
        // Change `local.realm`, and with it the realm of the queues, to `by-${var.name}`.
        ("team/main.tf", "of-", "by-"),
        // Point a data source at another load balancer.
        ("team/main.tf", "app/${var.name}/1", "app/${var.name}/2"),
        // Shift every block down.
        ("team/main.tf", "variable", "\n\n# moved down\nvariable"),
        // Remove an identity tag.
        (
            "team/main.tf",
            "\"gantrycd:resource-identity\" = var.name",
            "",
        ),
        // Remove an instance of `inner`.
        ("team/main.tf", r#""a", "b""#, "\"b\""),
        // Rename the queue `q` to `other`.
        ("team/main.tf", "\"q\"", "\"other\""),
        // Remove the queue data source's `arn` by misspelling it, or change its type.
        ("team/main.tf", "arn = ", "no = "),
        ("team/main.tf", "data \"aws_sqs", "data \"aws_sns"),
        // Introduce a syntax error.
        ("team/main.tf", "locals {", "locals {{"),
        // Insert a `removed` block before the first data source.
        (
            "team/main.tf",
            "data",
            indoc! {"
                removed {
                  from = aws_sqs_queue.deleted
                }
                data"},
        ),
    ];
    check_edits(&edits);
}

#[test]
fn incremental_analysis_matches_a_fresh_one_after_an_edit_that_affects_several_modules() {
    let edits = [
        // Change a tag or an output in the nested module.
        ("inner/main.tf", "var.realm }", "\"fixed\" }"),
        ("inner/main.tf", "value = var.realm", r#"value = "fixed""#),
        // In `naming`, give the queue `count = 0`, or change the output that the root uses.
        (
            "naming/main.tf",
            "{}",
            indoc! {"
                {
                  count = 0
                }"},
        ),
        ("naming/main.tf", "used", "other"),
        // Insert a `moved` block before the first data source.
        (
            "team/main.tf",
            "data",
            indoc! {"
                moved {
                  from = aws_sqs_queue.deleted
                  to = aws_sqs_queue.new
                }
                data"},
        ),
        // Change the source or the name of a module call.
        ("team/main.tf", "../inner", "../naming"),
        ("team/main.tf", r#"module "inner""#, r#"module "other""#),
        // Change the `name` passed to `team`, or the provider's default realm.
        ("stack/main.tf", "\"team\"\n}", "\"other\"\n}"),
        ("stack/main.tf", "\"default\"", "\"another\""),
    ];
    check_edits(&edits);
    // Change `local.realm` when `team` also reads a file: here, the identity tag of its queue `new`
    // is `file("name.txt")`.
    let reads = STACK.replacen("var.name }", r#"file("name.txt") }"#, 1);
    let edit = ("team/main.tf", "of-", "by-");
    check_edit(&reads, edit);
}

#[test]
fn incremental_analysis_matches_a_fresh_one_after_adding_the_first_identity_tag() {
    const UNTAGGED: &str = indoc! {r#"
        #- stack/main.tf
        module "m" {
          source = "../m"
        }
        resource "aws_sqs_queue" "q" {}
        #- stack/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
        #- m/main.tf
        resource "aws_sqs_queue" "q" {
          tags = { a = "b" }
        }
    "#};
    // Turn the queue's tag `a` into an identity tag.
    check_edit(
        UNTAGGED,
        ("m/main.tf", "a =", "\"gantrycd:resource-identity\" ="),
    );
}
