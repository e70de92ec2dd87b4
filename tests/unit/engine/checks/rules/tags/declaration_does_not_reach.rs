//! Tests for `declaration-does-not-reach`, which reports a resource that can't inherit a realm or
//! opt-out tag because its type doesn't support tags. A *realm* tells apart objects with the same
//! ID, for example in separate emulators. In a fixture, `#- path` starts a file, `^^^` marks an
//! expected finding and `$0` is the cursor.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks::CheckRunner;
use gantrycd_claims::RowRef;
use gantrycd_support::fixture::{Fixture, check, check_action};
use indoc::{formatdoc, indoc};

/// A provider that sets the realm `emu` in its default tags.
const EMULATOR: &str = indoc! {r#"
    provider "aws" {
      default_tags {
        tags = { "gantrycd:resource-identity-realm" = "emu" }
      }
    }
"#};

#[test]
fn untaggable_resource_that_cannot_inherit_the_realm_is_reported() {
    let text = formatdoc! {r#"
        #- main.tf
        {EMULATOR}
        resource "aws_kms_alias" "a" {{
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: The realm `emu` in `default_tags` doesn't apply to `aws_kms_alias.a[0]`: `aws_kms_alias` doesn't support tags (according to the state). Note: an object with the same ID in another stack would be reported as a duplicate. Note: its identity is `arn:aws:kms:us-east-1:000000000000:alias/a0`, without a realm. Help: if the resource is wrongly reported as a duplicate
          count = 2
        }}
        resource "aws_sqs_queue" "q" {{}}
        resource "aws_ses_domain_identity_verification" "no_identity" {{}}
        resource "aws_kms_alias" "never_applied" {{}}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: its identity won't include a realm
        #- terraform.tfstate
        aws_kms_alias.a[0] arn=arn:aws:kms:us-east-1:000000000000:alias/a0 untaggable
        aws_kms_alias.a[1] arn=arn:aws:kms:us-east-1:000000000000:alias/a1 untaggable
        aws_sqs_queue.q arn=arn:aws:sqs:us-east-1:000000000000:q all-realm=emu
        aws_ses_domain_identity_verification.no_identity arn=arn:aws:ses:us-east-1:000000000000:identity/d untaggable
    "#};
    check(&text);
    let findings = gantrycd_checks::run(&Fixture::new(&text).snapshot(), &Default::default());
    assert_eq!(
        findings[0].text.related[0].message,
        "provider `aws` sets the realm `emu` here"
    );
}

#[test]
fn untaggable_resource_that_cannot_inherit_the_opt_out_is_reported() {
    check(indoc! {r#"
        #- main.tf
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity" = "null" }
          }
        }
        resource "aws_kms_alias" "a" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: The opt-out in `default_tags` doesn't apply to `aws_kms_alias.a`
        #- terraform.tfstate
        aws_kms_alias.a arn=arn:aws:kms:us-east-1:000000000000:alias/a untaggable
    "#});
}

#[test]
fn silent_without_a_matching_default_tag() {
    let row = "aws_kms_alias.a arn=arn:aws:kms:us-east-1:111122223333:alias/a untaggable";
    let alias = r#"resource "aws_kms_alias" "a" {}"#;
    for configuration in [
        alias.to_owned(),
        format!("provider \"aws\" {{}}\n{alias}"),
        // The realm is unknown.
        format!("{}{alias}", EMULATOR.replace("\"emu\"", "var.realm")),
        format!("{EMULATOR}# gantrycd:resource-identity: ignore=true\n{alias}"),
        // The resource uses a different provider configuration.
        formatdoc! {r#"
            {EMULATOR}
            resource "aws_kms_alias" "a" {{
              provider = aws.live
            }}"#},
    ] {
        check(&formatdoc! {"
            #- main.tf
            {configuration}
            #- terraform.tfstate
            {row}
        "});
    }
}

#[test]
fn realm_is_traced_through_provider_aliases_and_module_calls() {
    let emu = indoc! {r#"
        provider "aws" {
          alias = "emu"
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "emu" }
          }
        }"#};
    check(&formatdoc! {r#"
        #- a/main.tf
        {emu}
        resource "aws_kms_alias" "direct" {{
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: apply to `aws_kms_alias.direct`
          provider = aws.emu
        }}
        resource "aws_kms_alias" "default" {{}}
        module "passed" {{
          source    = "../m"
          providers = {{ aws = aws.emu }}
        }}
        #- a/terraform.tfstate
        aws_kms_alias.direct arn=arn:aws:kms:us-east-1:111122223333:alias/direct untaggable
        aws_kms_alias.default arn=arn:aws:kms:us-east-1:111122223333:alias/default untaggable
        module.passed.aws_kms_alias.a arn=arn:aws:kms:us-east-1:111122223333:alias/passed untaggable
        #- m/main.tf
        resource "aws_kms_alias" "a" {{}}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: apply to `module.passed.aws_kms_alias.a`
        #- c/main.tf
        {emu}
        module "inherits_the_default_only" {{
          source = "../n"
        }}
        #- c/terraform.tfstate
        module.inherits_the_default_only.aws_kms_alias.a arn=arn:aws:kms:us-east-1:111122223333:alias/n untaggable
        #- n/main.tf
        resource "aws_kms_alias" "a" {{}}
    "#});
}

#[test]
fn empty_provider_block_inherits_from_the_caller() {
    check(&formatdoc! {r#"
        #- a/main.tf
        {EMULATOR}
        module "m" {{
          source    = "../m"
          providers = {{ aws = aws }}
        }}
        #- a/terraform.tfstate
        module.m.aws_kms_alias.a arn=arn:aws:kms:us-east-1:000000000000:alias/a untaggable
        #- m/main.tf
        provider "aws" {{}}
        resource "aws_kms_alias" "a" {{}}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: realm `emu`
    "#});
}

/// Checks whether a module inherits the caller's default provider, in which case the provider's
/// realm is reported at the module's untaggable resource. `call` is added to the `module` block,
/// and `module` to the module's own configuration.
fn check_module_call(call: &str, module: &str, inherits: bool) {
    let finding = if inherits {
        "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: realm `emu`"
    } else {
        ""
    };
    check(&formatdoc! {r#"
        #- a/main.tf
        {EMULATOR}
        provider "aws" {{
          alias = "live"
        }}
        module "m" {{
          source = "../m"
          {call}
        }}
        #- a/terraform.tfstate
        module.m.aws_kms_alias.a arn=arn:aws:kms:us-east-1:111122223333:alias/a untaggable
        #- m/main.tf
        {module}
        resource "aws_kms_alias" "a" {{}}
        {finding}
    "#});
}

#[test]
fn module_inherits_the_default_provider_even_if_others_are_passed() {
    let module = indoc! {r#"
        terraform {
          required_providers {
            aws = {
              source                = "hashicorp/aws"
              configuration_aliases = [aws.other]
            }
          }
        }"#};
    check_module_call("providers = {}", "", true);
    check_module_call("providers = { aws.other = aws.live }", module, true);
    check_module_call("providers = { google = google }", module, true);
    check_module_call("providers = { aws = aws.live }", module, false);
    // The passed providers are unknown.
    check_module_call(
        "providers = { aws.other = aws.live, (x) = aws }",
        module,
        false,
    );
    check_module_call("providers = var.providers", module, false);
    let source = module.replace("\"hashicorp/aws\"", "var.source");
    check_module_call("providers = { aws.other = aws.live, }", &source, false);
}

#[test]
fn empty_provider_block_inherits_nothing_unless_the_provider_is_passed() {
    let empty = r#"provider "aws" {}"#;
    check_module_call("providers = { aws = aws }", empty, true);
    check_module_call("", empty, false);
    check_module_call("providers = {}", empty, false);
    check_module_call("providers = { aws.other = aws }", empty, false);
    check_module_call(
        "",
        indoc! {r#"
            provider "aws" {
              alias = "other"
            }"#},
        true,
    );
}

#[test]
fn realm_is_traced_through_provider_for_each_instances() {
    check(indoc! {r#"
        #- main.tf
        provider "aws" {
          alias    = "emu"
          for_each = { alice = "realm-a", bob = "b/b" }
                                                 ^^^ malformed-realm
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = each.value }
          }
        }
        resource "aws_kms_alias" "alice" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: realm `realm-a`
          provider = aws.emu["alice"]
        }
        resource "aws_kms_alias" "bob" {
          provider = aws.emu["bob"]
        }
        resource "aws_kms_alias" "any" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: realm `realm-a`
          for_each = toset(["alice"])
          provider = aws.emu[each.key]
        }
        #- terraform.tfstate
        aws_kms_alias.alice arn=arn:aws:kms:us-east-1:000000000000:alias/alice untaggable
        aws_kms_alias.bob arn=arn:aws:kms:us-east-1:000000000000:alias/bob untaggable
        aws_kms_alias.any["alice"] arn=arn:aws:kms:us-east-1:000000000000:alias/any untaggable
    "#});
}

#[test]
fn fix_ignores_all_affected_resources_in_a_file() {
    let state = indoc! {"
        #- terraform.tfstate
        aws_kms_alias.a arn=arn:aws:kms:us-east-1:111122223333:alias/a untaggable
        aws_kms_alias.b arn=arn:aws:kms:us-east-1:111122223333:alias/b untaggable
    "};
    let alias =
        |name: &str, above: &str| format!("{above}resource \"aws_kms_alias\" \"{name}\" {{}}\n");
    let comment = "# gantrycd:resource-identity: ignore=true\n";
    check_action(
        &format!(
            "#- main.tf\n{EMULATOR}{}{}{state}",
            alias("$0a", "# é\n"),
            alias("b", "")
        ),
        "Ignore all 2 resources in this file that can't inherit default_tags",
        &format!(
            "{EMULATOR}{}{}",
            alias("a", &format!("{comment}# é\n")),
            alias("b", comment)
        ),
    );
}

#[test]
fn fix_adds_an_ignore_comment() {
    check_action(
        &formatdoc! {r#"
            #- main.tf
            {EMULATOR}
            resource "aws_kms_alias" "a$0" {{}}
            #- terraform.tfstate
            aws_kms_alias.a arn=arn:aws:kms:us-east-1:000000000000:alias/a untaggable
        "#},
        "Ignore ",
        &formatdoc! {r#"
            {EMULATOR}
            # gantrycd:resource-identity: ignore=true
            resource "aws_kms_alias" "a" {{}}
        "#},
    );
}

#[test]
fn untaggable_resource_is_reported_in_json_configuration() {
    check(indoc! {r#"
        #- main.tf.json
        {"provider": {"aws": {"default_tags": {"tags": {"gantrycd:resource-identity-realm": "emu"}}}}, "resource": {"aws_kms_alias": {"é": {}}}}
                                                                                                                                      ^^^ declaration-does-not-reach: The realm `emu`
        #- terraform.tfstate
        aws_kms_alias.é arn=arn:aws:kms:us-east-1:000000000000:alias/a untaggable
    "#});
}

#[test]
fn resource_in_a_shared_module_is_reported_once_for_the_first_stack() {
    let stack = |name: &str| {
        formatdoc! {r#"
            #- {name}/main.tf
            {EMULATOR}
            module "m" {{
              source = "../m"
            }}
            #- {name}/terraform.tfstate
            module.m.aws_kms_alias.a arn=arn:aws:kms:us-east-1:000000000000:alias/{name} untaggable
        "#}
    };
    let module = indoc! {r#"
        #- m/main.tf
        resource "aws_kms_alias" "a" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: alias/a`, without
    "#};
    check(&[&stack("a"), &stack("b"), module].concat());
}

/// While a taggable resource uses the shared realm, it merely fails to reach the alias. Otherwise,
/// it has no effect anywhere and is reported as `untaggable-type`.
#[test]
fn finding_changes_when_another_stack_starts_or_stops_using_the_shared_tags() {
    let fixture = Fixture::new(indoc! {r#"
        #- tags/main.tf
        output "all" {
          value = { "gantrycd:resource-identity-realm" = "alice" }
        }
        #- a/main.tf
        module "tags" { source = "../tags" }
        resource "aws_kms_alias" "a" { tags = module.tags.all }
        #- a/terraform.tfstate
        aws_kms_alias.a arn=arn:aws:kms:eu-west-1:111122223333:alias/a untaggable
        #- b/main.tf
        module "tags" { source = "../tags" }
    "#});
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let settings = Default::default();
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
    for (tags, code) in [
        ("module.tags.all", "declaration-does-not-reach"),
        ("{}", "untaggable-type"),
    ] {
        let queue = format!("resource \"aws_sqs_queue\" \"q\" {{ tags = {tags} }}\n");
        workspace.open_document(&fixture.path("b/queue.tf"), Source::new(&queue));
        let (snapshot, diff) = analyzer.update(&mut workspace);
        assert_eq!(diff.stacks, [snapshot.stacks.plan_at(1).id].into());
        findings.update_single_stack(&snapshot, &diff, &settings);
        assert_eq!(
            Vec::from_iter(findings.by_file().all().map(|it| it.code)),
            [code]
        );
        let in_hover = gantrycd_checks::unreached_tag(
            &snapshot,
            RowRef {
                stack: snapshot.stacks.plan_at(0).id,
                row: 0.into(),
            },
        );
        assert_eq!(in_hover.is_some(), code == "declaration-does-not-reach");
    }
}

#[test]
fn shared_realm_is_reported_at_the_resource_only_if_another_resource_uses_it() {
    // `at_key` and `at_block` are the findings expected at the tag's key and at the group.
    let text = |at_key: &str, at_block: &str, queue_tags: &str| {
        formatdoc! {r#"
            #- main.tf
            locals {{
              tags = {{ "gantrycd:resource-identity-realm" = "alice" }}
                       {at_key}
            }}
            resource "aws_sqs_queue" "q" {{
              tags = {queue_tags}
            }}
            resource "aws_autoscaling_group" "g" {{
            {at_block}
              dynamic "tag" {{
                for_each = local.tags
                content {{
                  key   = tag.key
                  value = tag.value
                }}
              }}
            }}
            #- terraform.tfstate
            aws_autoscaling_group.g arn=arn:aws:autoscaling:eu-west-1:111122223333:autoScalingGroup:1:autoScalingGroupName/g untaggable
        "#}
    };
    let unreached = "^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ information declaration-does-not-reach: \
        The realm `alice` in a shared map doesn't apply to `aws_autoscaling_group.g`";
    check(&text("", unreached, "local.tags"));
    check(&text(
        "^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type",
        "",
        "{}",
    ));
}
