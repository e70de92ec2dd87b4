//! Tests for `duplicate-identity`, which reports an object that several stacks manage, and for the
//! quick fix that adds an ignore comment. An object's *identity* is its ARN or identity tag, plus
//! an optional *realm* tag that separates emulators.
//!
//! In a fixture, `#- path` starts a file, `$0` is the cursor, and `^^^ CODE: TEXT` expects a
//! finding on the line above, with the fragment `TEXT` in its message. `check` fails on any other
//! finding. The fragment "they overwrite" identifies a duplicate that the next apply leaves as it
//! is.
//!
//! A state has one line per resource: its address, then its ARN, `id=` and `realm=` for the two
//! tags, or `all-realm=` for a realm that comes from the provider's `default_tags`.

use gantrycd_support::fixture::{
    Fixture, check, check_action, check_no_action, check_with_syntax_errors,
    check_without_data_loss,
};
use indoc::{formatdoc, indoc};

#[test]
fn finding_notes_that_a_module_is_not_installed() {
    let extra_notes = |source: &str, files: &str| {
        let fixture = Fixture::new(&formatdoc! {r#"
            #- a/main.tf
            module "m" {{
              source = "{source}"
            }}
            #- a/terraform.tfstate
            module.m.module.inner.aws_s3_bucket.x arn=arn:aws:s3:::logs
            #- b/main.tf
            resource "aws_s3_bucket" "y" {{}}
            #- b/terraform.tfstate
            aws_s3_bucket.y arn=arn:aws:s3:::logs
            {files}"#});
        let findings = gantrycd_checks::run(&fixture.snapshot(), &Default::default());
        // The first two notes describe the duplicate itself.
        String::from_iter(findings[0].text.notes().skip(2))
    };
    let advice = "the module is not installed, so ignore comments in it were not read. Run \
                  `gantrycd-ls refresh --modules`";
    assert_eq!(extra_notes("acme/logs/aws", ""), advice);
    // The advice is the same if a version file selects Terraform.
    assert_eq!(
        extra_notes("acme/logs/aws", "#- .terraform-version\n1.11.4\n"),
        advice
    );
    // Installing modules wouldn't help with a missing local directory.
    assert_eq!(extra_notes("../missing", ""), "");
}

#[test]
fn duplicate_bucket_is_reported_in_both_stacks() {
    check(indoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "x" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: `aws_s3_bucket.x` in stack `a` manages the same object as `aws_s3_bucket.y` in stack `b`: `arn:aws:s3:::logs` (`aws_s3_bucket`, no realm). Note: they overwrite each other's changes. Help: keep it in one stack. In the others, replace the resource and any duplicated settings with `removed` blocks that set `lifecycle { destroy = false }`.
        #- a/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::logs
        #- b/main.tf
        resource "aws_s3_bucket" "y" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: `aws_s3_bucket.y` in stack `b` manages the same object as `aws_s3_bucket.x` in stack `a`
        }
        #- b/terraform.tfstate
        aws_s3_bucket.y arn=arn:aws:s3:::logs
    "#});
}

/// The buckets are in three different realms. The load balancers have different resource types, and
/// stack `c` only reads the first.
#[test]
fn same_arn_with_a_different_realm_or_type_is_not_reported() {
    check(indoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "x" {
          tags = { "gantrycd:resource-identity-realm" = "one" }
        }
        resource "aws_lb" "l" {}
        #- a/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::logs realm=one
        aws_lb.l arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/1
        #- b/main.tf
        resource "aws_s3_bucket" "x" {
          tags = { "gantrycd:resource-identity-realm" = "two" }
        }
        resource "aws_alb" "l" {}
        #- b/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::logs realm=two
        aws_alb.l arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/1
        #- c/main.tf
        resource "aws_s3_bucket" "x" {}
        data "aws_lb" "l" {}
        #- c/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::logs
        data.aws_lb.l arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/1
    "#});
}

#[test]
fn duplicate_resolved_by_an_edit_is_reported_until_the_apply() {
    check(indoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "x" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: the next apply resolves the duplicate.
          tags = { "gantrycd:resource-identity-realm" = "mine" }
        }
        #- a/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::logs
        #- b/main.tf
        resource "aws_s3_bucket" "y" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: the next apply resolves the duplicate
        #- b/terraform.tfstate
        aws_s3_bucket.y arn=arn:aws:s3:::logs
    "#});
}

#[test]
fn duplicate_caused_by_an_edit_is_reported_before_the_apply() {
    check(indoc! {r#"
        #- a/main.tf
        resource "aws_vpc" "x" {
        ^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: the next apply introduces this duplicate.
          tags = { "gantrycd:resource-identity" = local.id }
        }
        locals {
          id = "net/${var.name}"
        }
        variable "name" {
          default = "main"
        }
        #- a/terraform.tfstate
        aws_vpc.x arn=arn:aws:ec2:eu-west-1:111122223333:vpc/vpc-1
        #- b/main.tf
        provider "aws" {
          region = "eu-west-1"
        }
        resource "aws_vpc" "new" {
        ^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: the next apply introduces this duplicate
          tags = { "gantrycd:resource-identity" = "net/main" }
        }
    "#});
}

#[test]
fn new_resource_with_an_ignore_comment_is_not_reported() {
    check(indoc! {r#"
        #- a/main.tf
        resource "aws_vpc" "x" {
          tags = { "gantrycd:resource-identity" = "net/main" }
        }
        resource "aws_s3_bucket" "x" {}
        #- a/terraform.tfstate
        aws_vpc.x id=net/main
        aws_s3_bucket.x arn=arn:aws:s3:::logs
        #- b/main.tf
        provider "aws" {
          region = "eu-west-1"
        }
        # gantrycd:resource-identity: ignore=true
        resource "aws_vpc" "new" {
          tags = { "gantrycd:resource-identity" = "net/main" }
        }
        # gantrycd:resource-identity: ignore=true
        resource "aws_s3_bucket" "new" {}
        import {
          to = aws_s3_bucket.new
          id = "arn:aws:s3:::logs"
        }
    "#});
}

#[test]
fn resource_in_an_uncalled_module_is_not_reported() {
    check(indoc! {r#"
        #- a/main.tf
        resource "aws_vpc" "x" {
          tags = { "gantrycd:resource-identity" = "net/main" }
        }
        #- a/terraform.tfstate
        aws_vpc.x id=net/main
        #- modules/vpc/main.tf
        terraform {
          required_providers {
            aws = { source = "hashicorp/aws" }
          }
        }
        provider "aws" {}
        resource "aws_vpc" "x" {
          tags = { "gantrycd:resource-identity" = "net/main" }
        }
    "#});
}

#[test]
fn unknown_tags_do_not_resolve_a_duplicate() {
    for tags in [
        "var.tags",
        r#"{ "gantrycd:resource-identity-realm" = var.realm }"#,
        r#"merge({ "gantrycd:resource-identity-realm" = "x" }, var.tags)"#,
        r#"{ (var.key) = "x" }"#,
    ] {
        check(&formatdoc! {r#"
            #- a/main.tf
            variable "tags" {{
              type = map(string)
            }}
            variable "realm" {{}}
            variable "key" {{}}
            resource "aws_s3_bucket" "x" {{
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: as `aws_s3_bucket.y` in stack `b`: `arn:aws:s3:::logs` (`aws_s3_bucket`, no realm). Note: they overwrite
              tags = {tags}
            }}
            #- a/terraform.tfstate
            aws_s3_bucket.x arn=arn:aws:s3:::logs
            #- b/main.tf
            resource "aws_s3_bucket" "y" {{}}
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: no realm). Note: they overwrite
            #- b/terraform.tfstate
            aws_s3_bucket.y arn=arn:aws:s3:::logs
        "#});
    }
}

#[test]
fn realm_in_the_state_takes_precedence_over_a_variable_default_but_not_over_tfvars() {
    let developer = |name: &str| {
        formatdoc! {r#"
            #- {name}/main.tf
            variable "developer" {{
              default = "eve"
            }}
            variable "create" {{
              default = false
            }}
            provider "aws" {{
              default_tags {{
                tags = {{ "gantrycd:resource-identity-realm" = "emu-${{var.developer}}" }}
              }}
            }}
            resource "aws_sqs_queue" "q" {{
              count = var.create ? 1 : 0
            }}
            #- {name}/terraform.tfstate
            aws_sqs_queue.q[0] arn=arn:aws:sqs:us-east-1:000000000000:q all-realm=emu-{name}
        "#}
    };
    // The states show that each stack was applied with values other than the defaults.
    check(&[developer("alice"), developer("bob")].concat());
    // Unlike a default, a value in a variable file is known to be used.
    let tfvars = indoc! {r#"
        #- alice/terraform.tfvars
        developer = "bob"
        create = true
    "#};
    let text = [&*developer("alice"), &*developer("bob"), tfvars].concat();
    // Both queues now get the realm `emu-bob`, so expect a finding on each block.
    let text = text.replace(
        r#"resource "aws_sqs_queue" "q" {"#,
        indoc! {r#"
            resource "aws_sqs_queue" "q" {
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: the next apply introduces this duplicate"#},
    );
    check(&text);
}

#[test]
fn new_realm_does_not_resolve_a_duplicate_if_terraform_ignores_the_tag() {
    // Each case keeps the tag from being applied, with `ignore_changes` or `ignore_tags`.
    for (lifecycle, provider) in [
        ("lifecycle { ignore_changes = [tags] }", ""),
        (
            r#"lifecycle { ignore_changes = [bucket, tags["gantrycd:resource-identity-realm"]] }"#,
            "",
        ),
        ("lifecycle { ignore_changes = all }", ""),
        (
            "",
            indoc! {r#"
                provider "aws" {
                  ignore_tags {
                    key_prefixes = ["gantrycd:"]
                  }
                }"#},
        ),
    ] {
        check(&formatdoc! {r#"
            #- a/main.tf
            {provider}
            resource "aws_s3_bucket" "x" {{
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: no realm). Note: they overwrite
              tags = {{ "gantrycd:resource-identity-realm" = "mine" }}
                       ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ ignored-tags
              {lifecycle}
            }}
            #- a/terraform.tfstate
            aws_s3_bucket.x arn=arn:aws:s3:::logs
            #- b/main.tf
            resource "aws_s3_bucket" "y" {{}}
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: no realm). Note: they overwrite
            #- b/terraform.tfstate
            aws_s3_bucket.y arn=arn:aws:s3:::logs
        "#});
    }
}

#[test]
fn new_realm_resolves_the_duplicate_if_only_other_tags_are_ignored() {
    check(indoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "x" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: the next apply resolves the duplicate
          tags = { "gantrycd:resource-identity-realm" = "mine" }
          lifecycle {
            ignore_changes = [tags["Name"], bucket, tags.Owner]
          }
        }
        #- a/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::logs
        #- b/main.tf
        resource "aws_s3_bucket" "y" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: the next apply resolves the duplicate
        #- b/terraform.tfstate
        aws_s3_bucket.y arn=arn:aws:s3:::logs
    "#});
}

/// Stack `b`, which manages the bucket `logs` and expects a finding for it.
const STACK_B: &str = indoc! {r#"
    #- b/main.tf
    resource "aws_s3_bucket" "y" {}
    ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity
    #- b/terraform.tfstate
    aws_s3_bucket.y arn=arn:aws:s3:::logs
"#};

#[test]
fn moved_resource_is_reported_at_its_new_address() {
    check(&formatdoc! {r#"
        #- a/main.tf
        moved {{
          from = aws_s3_bucket.old
          to   = module.m["k"].aws_s3_bucket.new
        }}
        module "m" {{
          source   = "./m"
          for_each = toset(["k"])
        }}
        #- a/m/main.tf
        resource "aws_s3_bucket" "new" {{}}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: no realm). Note: they overwrite
        #- a/terraform.tfstate
        aws_s3_bucket.old arn=arn:aws:s3:::logs
        {STACK_B}"#});
}

#[test]
fn removed_block_resolves_the_duplicate_only_with_destroy_false() {
    for removed in [
        indoc! {"
            removed {
            ^^^^^^^ duplicate-identity: the next apply resolves the duplicate
              from = aws_s3_bucket.x
              lifecycle {
                destroy = false
              }
            }"},
        indoc! {"
            removed {
            ^^^^^^^ duplicate-identity: destroys a bucket
            ^^^^^^^ data-loss
              from = aws_s3_bucket.x
            }"},
    ] {
        check(&formatdoc! {"
            #- a/main.tf
            {removed}
            #- a/terraform.tfstate
            aws_s3_bucket.x arn=arn:aws:s3:::logs
            {STACK_B}"});
    }
}

#[test]
fn importing_the_bucket_of_another_stack_is_reported_as_a_takeover() {
    let import = |what: &str| {
        formatdoc! {"
            import {{
              to = aws_s3_bucket.x
              {what}
            }}
        "}
    };
    for what in [
        r#"id = "arn:aws:s3:::logs""#,
        r#"identity = { arn = "arn:aws:s3:::logs" }"#,
        // This case closes the `import` block early to add a `locals` block.
        indoc! {r#"
            id = "arn:aws:s3:::${local.name}"
            }
            locals {
              name = "logs""#},
    ] {
        let import = import(what);
        check(&formatdoc! {r#"
            #- a/main.tf
            resource "aws_s3_bucket" "x" {{}}
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: takes over this bucket from stack `b`
            {import}{STACK_B}"#});
    }
    // Without a resource block, the finding is at the import.
    check(&formatdoc! {r#"
        #- a/main.tf
        import {{
        ^^^^^^ duplicate-identity: takes over this bucket from stack `b`
          to = aws_s3_bucket.x
          id = "arn:aws:s3:::logs"
        }}
        {STACK_B}"#});
    // The bucket's name works as an import ID too.
    let by_name = import(r#"id = "logs""#);
    check(&formatdoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "x" {{}}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: takes over this bucket from stack `b`
        {by_name}{STACK_B}"#});
    // Importing a different bucket isn't reported.
    let other = import(r#"id = "old-logs""#);
    check(&formatdoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "x" {{}}
        {other}
        #- b/main.tf
        resource "aws_s3_bucket" "y" {{}}
        #- b/terraform.tfstate
        aws_s3_bucket.y arn=arn:aws:s3:::logs
    "#});
}

#[test]
fn import_with_for_each_is_reported_only_for_known_matching_ids() {
    let import = |each: &str, found: &str| {
        formatdoc! {r#"
            #- a/main.tf
            resource "aws_s3_bucket" "x" {{
            {found}
              for_each = toset(["logs"])
            }}
            import {{
              for_each = {each}
              to       = aws_s3_bucket.x[each.key]
              id       = "arn:aws:s3:::${{each.value}}"
            }}
        "#}
    };
    let found = "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: `aws_s3_bucket.x[\"logs\"]` in \
                 stack `a` manages";
    check(&format!("{}{STACK_B}", import(r#"toset(["logs"])"#, found)));
    // `STACK_B` without its `^^^` line.
    let without_finding = STACK_B.lines().filter(|it| !it.starts_with('^'));
    let without_finding: String = without_finding.map(|it| format!("{it}\n")).collect();
    // The import is for another bucket, or its ID is unknown or sensitive.
    for each in [
        r#"toset(["other"])"#,
        "var.x",
        r#"sensitive({ logs = "logs" })"#,
        "{ logs = var.x }",
    ] {
        check(&format!("{}{without_finding}", import(each, "")));
    }
}

/// OpenTofu's `lifecycle { enabled = false }` disables a resource or a module call.
#[test]
fn disabling_an_applied_resource_is_reported_as_a_destruction() {
    // Each case is the value of `enabled`, and part of the expected message.
    for (enabled, fragment) in [
        ("false", "stack `a` destroys"),
        ("!local.on", "stack `a` destroys"),
        ("true", "no realm). Note: they overwrite"),
        // The default is `false`, but a pipeline may override it.
        ("var.on", "no realm). Note: they overwrite"),
    ] {
        let other = formatdoc! {r#"
            #- b/main.tf
            resource "aws_s3_bucket" "y" {{}}
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: {fragment}
            #- b/terraform.tfstate
            aws_s3_bucket.y arn=arn:aws:s3:::logs
        "#};
        let locals = indoc! {r#"
            locals {
              on = true
            }
            variable "on" {
              default = false
            }
        "#};
        // Disable the resource itself.
        check_without_data_loss(&formatdoc! {r#"
            #- a/main.tf
            resource "aws_s3_bucket" "x" {{
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: {fragment}
              lifecycle {{
                enabled = {enabled}
              }}
            }}
            {locals}
            #- a/terraform.tfstate
            aws_s3_bucket.x arn=arn:aws:s3:::logs
            {other}"#});
        // Disable the module call that contains it.
        check_without_data_loss(&formatdoc! {r#"
            #- a/main.tf
            module "m" {{
              source = "../m"
              lifecycle {{
                enabled = {enabled}
              }}
            }}
            {locals}
            #- m/main.tf
            resource "aws_s3_bucket" "x" {{
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: {fragment}
            }}
            #- a/terraform.tfstate
            module.m.aws_s3_bucket.x arn=arn:aws:s3:::logs
            {other}"#});
    }
}

#[test]
fn new_resource_is_reported_only_if_it_is_certainly_enabled() {
    for (enabled, found) in [
        (
            "true",
            "^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: the next apply introduces this duplicate",
        ),
        ("false", ""),
        ("var.unknown", ""),
    ] {
        check(&formatdoc! {r#"
            #- a/main.tf
            provider "aws" {{
              region = "eu-west-1"
            }}
            resource "aws_vpc" "new" {{
            {found}
              tags = {{ "gantrycd:resource-identity" = "net/main" }}
              lifecycle {{
                enabled = {enabled}
              }}
            }}
            #- b/main.tf
            resource "aws_vpc" "vpc" {{
            {found}
              tags = {{ "gantrycd:resource-identity" = "net/main" }}
            }}
            #- b/terraform.tfstate
            aws_vpc.vpc id=net/main
        "#});
    }
}

#[test]
fn removing_a_for_each_key_is_reported_as_a_destruction() {
    check_without_data_loss(&formatdoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "x" {{
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: stack `a` destroys
          for_each = toset(["other"])
        }}
        #- a/terraform.tfstate
        aws_s3_bucket.x["logs"] arn=arn:aws:s3:::logs
        {STACK_B}"#});
}

#[test]
fn one_object_at_three_addresses_in_two_stacks_is_reported_at_each_address() {
    check(indoc! {r#"
        #- a/main.tf
        resource "aws_vpc" "x" {}
        ^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: as `aws_vpc.y` in stack `a` and `aws_vpc.x` in stack `b`
        resource "aws_vpc" "y" {}
        ^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: as `aws_vpc.x` in stack `a` and `aws_vpc.x` in stack `b`
        #- a/terraform.tfstate
        aws_vpc.x id=net/main
        aws_vpc.y id=net/main
        #- b/main.tf
        resource "aws_vpc" "x" {}
        ^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: as `aws_vpc.x` in stack `a` and `aws_vpc.y` in stack `a`
        #- b/terraform.tfstate
        aws_vpc.x id=net/main
    "#});
}

#[test]
fn duplicate_in_a_module_that_both_stacks_call_is_reported_once() {
    check(indoc! {r#"
        #- a/main.tf
        module "m" {
          source = "../modules/m"
        }
        #- a/terraform.tfstate
        module.m.aws_s3_bucket.x[0] arn=arn:aws:s3:::logs
        #- b/main.tf
        module "m" {
          source = "../modules/m"
        }
        #- b/terraform.tfstate
        module.m.aws_s3_bucket.x[0] arn=arn:aws:s3:::logs
        #- modules/m/main.tf
        resource "aws_s3_bucket" "x" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: `module.m.aws_s3_bucket.x[0]` in stack `a` manages the same object as `module.m.aws_s3_bucket.x[0]` in stack `b`
          count = 1
        }
    "#});
}

/// Version 1.0.0 is installed. If that doesn't satisfy the constraint, the next `terraform init`
/// installs another version, whose contents are unknown.
#[test]
fn installed_module_is_ignored_if_it_no_longer_satisfies_the_version_constraint() {
    // `version` is the call's constraint, `module` is the code of the installed module, and `found`
    // is part of the expected message.
    let installed = |version: &str, module: &str, found: &str| {
        // The finding expected at the module call in `a`, if any.
        let mark = match module {
            // The module no longer declares the bucket, so the whole first line of the call is
            // marked.
            "locals {}" if version == "~> 1.0" => {
                format!("^^^^^^^^^^^^^^^ duplicate-identity: {found}")
            }
            // The outdated module has no block for the bucket, so only `b` has a finding.
            "locals {}" => String::new(),
            // The module declares the bucket, so the call's header is marked.
            _ => format!("^^^^^^^^^^^^^ duplicate-identity: {found}"),
        };
        formatdoc! {r#"
            #- a/main.tf
            module "logs" {{
            {mark}
              source  = "example/logs/aws"
              version = "{version}"
            }}
            #- a/.terraform/modules/modules.json
            {{"Modules": [{{"Key": "logs", "Source": "registry.terraform.io/example/logs/aws", "Version": "1.0.0", "Dir": ".terraform/modules/logs"}}]}}
            #- a/.terraform/modules/logs/main.tf
            {module}
            #- a/terraform.tfstate
            module.logs.aws_s3_bucket.x arn=arn:aws:s3:::logs
            #- b/main.tf
            resource "aws_s3_bucket" "y" {{}}
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: {found}
            #- b/terraform.tfstate
            aws_s3_bucket.y arn=arn:aws:s3:::logs
        "#}
    };
    let tags = r#"tags = { "gantrycd:resource-identity-realm" = "r" }"#;
    let realm = formatdoc! {r#"
        resource "aws_s3_bucket" "x" {{
          {tags}
        }}"#};
    // The installed module drops the bucket, or gives it a new realm. That effect is predicted
    // under the constraint `~> 1.0`, but under `~> 2.0` the bucket stays a plain duplicate.
    for (module, found) in [
        ("locals {}", "stack `a` destroys"),
        (&realm, "the next apply resolves the duplicate"),
    ] {
        check_without_data_loss(&installed("~> 1.0", module, found));
        check(&installed(
            "~> 2.0",
            module,
            "no realm). Note: they overwrite",
        ));
    }
}

#[test]
fn new_resources_from_an_outdated_installed_module_are_not_duplicates() {
    let installed = |version: &str| {
        let queue = "arn:aws:sqs:eu-west-1:111122223333";
        formatdoc! {r#"
            #- a/main.tf
            module "m" {{
              source  = "example/m/aws"
              version = "{version}"
            }}
            import {{
              to = module.m.aws_sqs_queue.imported
              id = "{queue}:imported"
            }}
            resource "aws_sqs_queue" "output" {{
              tags = {{ "gantrycd:resource-identity" = module.m.name }}
            }}
            #- gantrycd.hcl
            stack "a" {{}}
            #- a/.terraform/modules/modules.json
            {{"Modules": [{{"Key": "m", "Source": "registry.terraform.io/example/m/aws", "Version": "1.0.0", "Dir": ".terraform/modules/m"}}]}}
            #- a/.terraform/modules/m/main.tf
            resource "aws_sqs_queue" "declared" {{
              tags = {{ "gantrycd:resource-identity" = "declared" }}
            }}
            resource "aws_sqs_queue" "imported" {{}}
            output "name" {{
              value = "output"
            }}
            #- b/main.tf
            resource "aws_sqs_queue" "declared" {{
              tags = {{ "gantrycd:resource-identity" = "declared" }}
            }}
            resource "aws_sqs_queue" "imported" {{}}
            resource "aws_sqs_queue" "output" {{
              tags = {{ "gantrycd:resource-identity" = "output" }}
            }}
            #- b/terraform.tfstate
            aws_sqs_queue.declared id=declared
            aws_sqs_queue.imported arn={queue}:imported
            aws_sqs_queue.output id=output
        "#}
    };
    // The installed version causes three duplicates: by a tag, an import and an output. None of
    // them is certain if the call asks for another version.
    for (version, expected) in [("1.0.0", 3), ("2.0.0", 0)] {
        let snapshot = Fixture::new(&installed(version)).snapshot();
        assert_eq!(snapshot.duplicates().count(), expected, "{version}");
    }
}

#[test]
fn duplicate_in_an_installed_module_is_reported_at_the_module_call() {
    // The comment in the inner module isn't attached to any block, so it has no effect.
    let text = indoc! {r#"
        #- a/main.tf
        module "logs" {
        ^^^^^^^^^^^^^ duplicate-identity: `module.logs.module.inner["k"].aws_s3_bucket.x` in stack `a` manages
          source = "example/logs/aws"
        }
        #- a/.terraform/modules/modules.json
        {"Modules": [
          {"Key": "", "Source": "", "Dir": "."},
          {"Key": "logs", "Source": "registry.terraform.io/example/logs/aws", "Dir": ".terraform/modules/logs"},
          {"Key": "logs.inner", "Source": "./inner", "Dir": ".terraform/modules/logs/inner"}
        ]}
        #- a/.terraform/modules/logs/main.tf
        module "inner" {
          source   = "./inner"
          for_each = toset(["k"])
        }
        #- a/.terraform/modules/logs/inner/main.tf
        resource "aws_s3_bucket" "x" {}
        # gantrycd.resource-identity: ignore=true
        #- a/terraform.tfstate
        module.logs.module.inner["k"].aws_s3_bucket.x arn=arn:aws:s3:::logs
        #- b/main.tf
        resource "aws_s3_bucket" "y" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: as `module.logs.module.inner["k"].aws_s3_bucket.x` in stack `a`
        #- b/terraform.tfstate
        aws_s3_bucket.y arn=arn:aws:s3:::logs
    "#};
    check(text);
    let fixture = Fixture::new(text);
    let snapshot = fixture.snapshot();
    let findings = gantrycd_checks::run(&snapshot, &Default::default());
    let at_call = &findings[0];
    let block = &at_call.text.related[0];
    assert!(
        block.location.path.ends_with("logs/inner/main.tf"),
        "{block:?}"
    );
    // Installed modules can't be edited, so the only fix applies to the call.
    let titles = Vec::from_iter(at_call.fixes(&snapshot).into_iter().map(|it| it.title));
    assert_eq!(
        titles,
        ["Ignore duplicates for all resources in module.logs"]
    );
}

#[test]
fn deposed_object_that_another_stack_manages_is_reported() {
    check(indoc! {r#"
        #- a/main.tf
        resource "aws_lb" "l" {}
        ^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: `aws_lb.l` (deposed) in stack `a` manages
        #- a/terraform.tfstate
        aws_lb.l arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/1
        aws_lb.l arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/2 deposed=745ba0c6
        #- b/main.tf
        resource "aws_lb" "l" {}
        ^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: as `aws_lb.l` (deposed) in stack `a`
        #- b/terraform.tfstate
        aws_lb.l arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/2
    "#});
}

#[test]
fn related_location_is_the_state_file_if_the_other_stack_has_no_block() {
    let text = indoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "x" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: as `aws_s3_bucket.gone` in stack `b`
        #- a/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::logs
        #- b/terraform.tfstate
        aws_s3_bucket.gone arn=arn:aws:s3:::logs
    "#};
    check(text);
    let findings = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Default::default());
    assert_eq!(findings.len(), 1);
    assert!(
        findings[0].text.related[0]
            .location
            .path
            .ends_with("b/terraform.tfstate")
    );
}

#[test]
fn duplicate_is_reported_at_a_state_file_if_neither_stack_has_a_block() {
    let text = indoc! {"
        #- a/terraform.tfstate
        aws_vpc.v id=x
        #- b/terraform.tfstate
        aws_vpc.v id=x
    "};
    let findings = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Default::default());
    let [finding] = &findings[..] else {
        panic!("{findings:#?}");
    };
    assert!(finding.location.path.ends_with("a/terraform.tfstate"));
}

#[test]
fn ignore_comment_resolves_the_duplicate() {
    let states = indoc! {r#"
        #- a/terraform.tfstate
        aws_s3_bucket.x arn=arn:aws:s3:::logs
        #- b/main.tf
        resource "aws_s3_bucket" "y" {}
        #- b/terraform.tfstate
        aws_s3_bucket.y arn=arn:aws:s3:::logs
    "#};
    for block in [
        indoc! {r#"
            # gantrycd:resource-identity: ignore=true
            resource "aws_s3_bucket" "x" {}
        "#},
        "resource \"aws_s3_bucket\" \"x\" {} // gantrycd:resource-identity: ignore=true\n",
        indoc! {r#"
            resource "aws_s3_bucket" "x" {
              /* gantrycd:resource-identity: ignore=true */
            }
        "#},
    ] {
        check(&format!("#- a/main.tf\n{block}{states}"));
    }
}

/// The states of two stacks that both manage the bucket `logs`.
const STATES: &str = indoc! {"
    #- a/terraform.tfstate
    aws_s3_bucket.x arn=arn:aws:s3:::logs
    #- b/terraform.tfstate
    aws_s3_bucket.y arn=arn:aws:s3:::logs
"};

#[test]
fn fix_adds_an_ignore_comment_above_the_block() {
    let before = indoc! {r#"
        locals {}

        $0resource "aws_s3_bucket" "x" {
        }
    "#};
    check_action(
        &format!("#- a/main.tf\n{before}{STATES}"),
        "Ignore ",
        indoc! {r#"
            locals {}

            # gantrycd:resource-identity: ignore=true
            resource "aws_s3_bucket" "x" {
            }
        "#},
    );
    // The fix is also offered at the very end of the underlined text.
    let before = "resource \"aws_s3_bucket\" \"x\"$0 {\n}\n";
    check_action(
        &format!("#- a/main.tf\n{before}{STATES}"),
        "Ignore ",
        indoc! {r#"
            # gantrycd:resource-identity: ignore=true
            resource "aws_s3_bucket" "x" {
            }
        "#},
    );
}

#[test]
fn fix_adds_the_ignore_comment_above_existing_comments() {
    // An indented block below two comments. The fix must copy the indentation.
    let before = "  # tflint-ignore: all\n  # the logs\n  resource \"aws_s3$0_bucket\" \"x\" {}\n";
    check_action(
        &formatdoc! {"
            #- a/main.tf
            # head

            {before}{STATES}"},
        "Ignore ",
        indoc! {r#"
            # head

              # gantrycd:resource-identity: ignore=true
              # tflint-ignore: all
              # the logs
              resource "aws_s3_bucket" "x" {}
        "#},
    );
}

#[test]
fn fix_keeps_line_endings_and_byte_order_mark() {
    check_action(
        &format!(
            "#- a/main.tf\n\u{feff}# é\r\nresource \"aws_s3_bucket\" \"x$0\" {{}}\r\n{STATES}"
        ),
        "Ignore ",
        "\u{feff}# gantrycd:resource-identity: ignore=true\r\n# é\r\nresource \"aws_s3_bucket\" \
         \"x\" {}\r\n",
    );
}

#[test]
fn ignore_fix_is_only_offered_on_the_block_header() {
    for before in [
        "$0\n\nresource \"aws_s3_bucket\" \"x\" {}\n",
        indoc! {r#"
            resource "aws_s3_bucket" "x" {
              bucket = "$0logs"
            }
        "#},
        "locals {$0}\nresource \"aws_s3_bucket\" \"x\" {}\n",
    ] {
        check_no_action(&format!("#- a/main.tf\n{before}{STATES}"));
    }
}

#[test]
fn ignore_action_is_offered_even_without_a_finding() {
    check_action(
        indoc! {r#"
            #- a/main.tf
            resource "aws_s3_bucket" "x$0" {}
            #- a/terraform.tfstate
            aws_s3_bucket.x arn=arn:aws:s3:::logs
        "#},
        "Ignore ",
        indoc! {r#"
            # gantrycd:resource-identity: ignore=true
            resource "aws_s3_bucket" "x" {}
        "#},
    );
    // It isn't offered for a resource without an identity.
    check_no_action(indoc! {r#"
        #- a/main.tf
        resource "aws_s3_bucket" "x$0" {}
        #- a/terraform.tfstate
        aws_s3_bucket.x
    "#});
}

/// Returns two stacks whose queues have the same ARN, but only the one in `a` was applied with a
/// realm. They become duplicates if `a` certainly loses that realm. `provider` is added to the
/// configuration of `a`, and `tags` is its queue's `tags` argument.
fn stacks_with_different_realms(provider: &str, tags: &str) -> String {
    formatdoc! {r#"
        #- a/main.tf
        resource "aws_sqs_queue" "q" {{
          tags = {tags}
        }}
        {provider}
        #- a/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q all-realm=r
        #- b/main.tf
        resource "aws_sqs_queue" "q" {{}}
        #- b/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
    "#}
}

#[test]
fn half_typed_provider_block_does_not_cause_a_duplicate() {
    let tags = r#"{ "gantrycd:resource-identity-realm" = "r" }"#;
    let provider = formatdoc! {r#"
        provider "aws" {{
          default_tags {{
            tags = {tags}
          }}
        }}
    "#};
    check_with_syntax_errors(&stacks_with_different_realms(&provider, "{}"));
    // Cut the provider block off after each byte that follows its keyword.
    for end in "provider".len()..provider.len() - 1 {
        check_with_syntax_errors(&stacks_with_different_realms(&provider[..end], "{}"));
    }
    // Delete each quote, brace and equals sign in turn.
    for (at, mark) in provider.char_indices() {
        if "\"{}=".contains(mark) {
            let mut broken = provider.clone();
            broken.remove(at);
            check_with_syntax_errors(&stacks_with_different_realms(&broken, "{}"));
        }
    }
}

#[test]
fn tag_filter_of_a_data_source_is_not_mistaken_for_the_complete_tags_of_its_object() {
    let data = indoc! {r#"
        data "aws_vpc" "v" {
          tags = { Name = "gantrycd" }
        }
    "#};
    // The VPC may have more tags than the filter lists, including the realm.
    check(&stacks_with_different_realms(data, "data.aws_vpc.v.tags"));
}

#[test]
fn ignoring_the_realm_tag_in_the_provider_makes_queues_with_one_arn_duplicates() {
    let count_duplicates = |prefixes: &str| {
        let provider = formatdoc! {r#"
            provider "aws" {{
              ignore_tags {{
                key_prefixes = {prefixes}
              }}
            }}
        "#};
        let tags = r#"{ "gantrycd:resource-identity-realm" = "x" }"#;
        let fixture = Fixture::new(&stacks_with_different_realms(&provider, tags));
        fixture.snapshot().duplicate_count()
    };
    // Only a prefix that certainly matches the realm tag removes the queue's realm.
    let prefixes = [r#"["gantrycd:"]"#, r#"["other:"]"#, "var.unknown"];
    assert_eq!(prefixes.map(count_duplicates), [1, 0, 0]);
}

#[test]
fn import_with_a_sensitive_id_is_not_reported_as_a_duplicate() {
    let import = |id: &str| {
        formatdoc! {r#"
            import {{
              to = aws_sqs_queue.r
              id = {id}
            }}
            resource "aws_sqs_queue" "r" {{}}
        "#}
    };
    let arn = "\"arn:aws:sqs:eu-west-1:111122223333:q\"";
    let tags = r#"{ "gantrycd:resource-identity-realm" = "r" }"#;
    // The import would duplicate the queue in `b`, but a finding would reveal the sensitive ID.
    check(&stacks_with_different_realms(
        &import(&format!("sensitive({arn})")),
        tags,
    ));
}

#[test]
fn module_inherits_the_provider_by_source_regardless_of_its_local_name() {
    let text = indoc! {r#"
        #- a/main.tf
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "r" }
          }
        }
        module "m" {
          source = "../m"
        }
        #- m/main.tf
        terraform {
          required_providers {
            amazon = { source = "hashicorp/aws" }
          }
        }
        resource "aws_sqs_queue" "q" {
          provider = amazon
        }
        #- a/terraform.tfstate
        module.m.aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q all-realm=r
        #- b/main.tf
        resource "aws_sqs_queue" "q" {}
        #- b/terraform.tfstate
        aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
    "#};
    // The queue keeps its realm, and so isn't a duplicate, only if it inherits the `aws` provider.
    check(text);
    // The result is the same if the caller uses that local name for a different provider.
    check(&text.replace(
        r#"module "m" {"#,
        indoc! {r#"
            terraform {
              required_providers {
                amazon = { source = "acme/amazon" }
              }
            }
            provider "amazon" {}
            module "m" {"#},
    ));
}

#[test]
fn no_duplicate_is_predicted_if_two_provider_blocks_disagree_about_the_realm() {
    let tags = r#"{ "gantrycd:resource-identity-realm" = "r" }"#;
    let one = formatdoc! {r#"
        provider "aws" {{
          default_tags {{
            tags = {tags}
          }}
        }}
    "#};
    let other = "provider \"aws\" {\n}\n";
    // Only `one` sets the realm, and the order of the blocks mustn't matter.
    check(&stacks_with_different_realms(
        &format!("{one}{other}"),
        "{}",
    ));
    check(&stacks_with_different_realms(
        &format!("{other}{one}"),
        "{}",
    ));
}

#[test]
fn duplicate_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- a/main.tf.json
        {"resource": {"aws_s3_bucket": {"é": {}}}}
                                        ^^^ duplicate-identity: `aws_s3_bucket.é` in stack `a` manages
        #- a/terraform.tfstate
        aws_s3_bucket.é arn=arn:aws:s3:::logs
        #- b/terraform.tfstate
        aws_s3_bucket.y arn=arn:aws:s3:::logs
    "#});
}

/// An identity tag of `"null"` or `""` opts a resource out of having an identity.
#[test]
fn opt_out_tag_resolves_the_duplicate_even_if_other_tags_are_unknown() {
    for tags in [
        r#"merge(var.tags, { "gantrycd:resource-identity" = "null" })"#,
        r#"{ (var.key) = 1, "gantrycd:resource-identity" = "" }"#,
        r#"{ "gantrycd:resource-identity" = "null", "gantrycd:resource-identity-realm" = var.key }"#,
    ] {
        check(&formatdoc! {r#"
            #- a/main.tf
            variable "tags" {{}}
            variable "key" {{}}
            resource "aws_s3_bucket" "x" {{
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: the next apply resolves the duplicate
              tags = {tags}
            }}
            #- a/terraform.tfstate
            aws_s3_bucket.x arn=arn:aws:s3:::logs
            #- b/main.tf
            resource "aws_s3_bucket" "y" {{}}
            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: the next apply resolves the duplicate
            #- b/terraform.tfstate
            aws_s3_bucket.y arn=arn:aws:s3:::logs
        "#});
    }
}
