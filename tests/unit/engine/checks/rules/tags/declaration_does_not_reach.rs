//! Tests for `declaration-does-not-reach`, which reports a resource that can't inherit a realm or
//! opt-out because its type, such as `aws_kms_alias`, doesn't support tags. A *realm* is a tag that
//! tells apart objects with the same ID, for example in separate emulators. The identity tag
//! `"null"` *opts out* of duplicate detection.
//!
//! `check` asserts that a fixture has exactly the findings marked with
//! `^^^ code: part of the message`, and none if it has no marks. `#- path` starts a file.
//! `check_action` applies the quick fix at the cursor `$0` whose title contains the given text, and
//! compares the resulting file. A state lists one resource per line, as its address and attributes.
//! `untaggable` omits the tag attributes, and `all-realm=` sets the realm in `tags_all`.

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
        # This type is never compared with others, so it doesn't need a realm.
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
fn untaggable_resource_is_reported_if_default_tags_opt_out_of_duplicate_detection() {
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
fn untaggable_resource_is_not_reported_if_it_is_ignored_or_its_provider_has_no_known_realm() {
    let state = "aws_kms_alias.a arn=arn:aws:kms:us-east-1:111122223333:alias/a untaggable";
    let alias = r#"resource "aws_kms_alias" "a" {}"#;
    for configuration in [
        // There are no default tags.
        alias.to_owned(),
        format!("provider \"aws\" {{}}\n{alias}"),
        // The realm is unknown.
        format!("{}{alias}", EMULATOR.replace("\"emu\"", "var.realm")),
        // The resource has an ignore comment.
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
            {state}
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
fn empty_provider_block_in_a_module_receives_the_realm_of_the_passed_provider() {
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

/// Whether a module is known to use its caller's default `aws` provider.
enum Inherits {
    Yes,
    No,
}

/// Checks whether a module inherits the caller's default provider, in which case the provider's
/// realm is reported at the module's untaggable resource. `call` is added to the `module` block,
/// and `module` to the module's own configuration.
fn check_module_call(call: &str, module: &str, inherits: Inherits) {
    let finding = match inherits {
        Inherits::Yes => "^^^^^^^^^^^^^^^^^^^^^^^^^^^^ declaration-does-not-reach: realm `emu`",
        Inherits::No => "",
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
    check_module_call("providers = {}", "", Inherits::Yes);
    check_module_call(
        "providers = { aws.other = aws.live }",
        module,
        Inherits::Yes,
    );
    check_module_call("providers = { google = google }", module, Inherits::Yes);
    // The default provider is replaced by one without a realm.
    check_module_call("providers = { aws = aws.live }", module, Inherits::No);
    // The passed providers are unknown.
    check_module_call(
        "providers = { aws.other = aws.live, (x) = aws }",
        module,
        Inherits::No,
    );
    check_module_call("providers = var.providers", module, Inherits::No);
    // The `source` of the module's `aws` is unknown, so it may be a different provider.
    let source = module.replace("\"hashicorp/aws\"", "var.source");
    check_module_call(
        "providers = { aws.other = aws.live, }",
        &source,
        Inherits::No,
    );
}

#[test]
fn empty_provider_block_inherits_nothing_unless_the_provider_is_passed() {
    let empty = r#"provider "aws" {}"#;
    check_module_call("providers = { aws = aws }", empty, Inherits::Yes);
    check_module_call("", empty, Inherits::No);
    check_module_call("providers = {}", empty, Inherits::No);
    check_module_call("providers = { aws.other = aws }", empty, Inherits::No);
    // A block with an alias doesn't replace the default provider.
    check_module_call(
        "",
        indoc! {r#"
            provider "aws" {
              alias = "other"
            }"#},
        Inherits::Yes,
    );
}

/// The resource `bob` isn't reported, because its provider's realm is invalid anyway.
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
fn one_fix_adds_ignore_comments_to_all_untaggable_resources_in_a_file() {
    let state = indoc! {"
        #- terraform.tfstate
        aws_kms_alias.a arn=arn:aws:kms:us-east-1:111122223333:alias/a untaggable
        aws_kms_alias.b arn=arn:aws:kms:us-east-1:111122223333:alias/b untaggable
    "};
    check_action(
        &formatdoc! {r#"
            #- main.tf
            {EMULATOR}# é
            resource "aws_kms_alias" "$0a" {{}}
            resource "aws_kms_alias" "b" {{}}
            {state}"#},
        "Ignore all 2 resources in this file that can't inherit default_tags",
        &formatdoc! {r#"
            {EMULATOR}# gantrycd:resource-identity: ignore=true
            # é
            resource "aws_kms_alias" "a" {{}}
            # gantrycd:resource-identity: ignore=true
            resource "aws_kms_alias" "b" {{}}
        "#},
    );
}

#[test]
fn fix_adds_an_ignore_comment_to_the_untaggable_resource() {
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

/// The expected message quotes the end of the ARN in stack `a`.
#[test]
fn untaggable_resource_in_a_shared_module_is_reported_once_for_the_first_stack() {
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

/// The group in stack `a` takes its realm from a shared module. While a queue in stack `b` uses
/// those tags too, the realm merely fails to reach the group. Otherwise, it has no effect anywhere,
/// and is reported as `untaggable-type`.
#[test]
fn finding_becomes_untaggable_type_when_the_last_taggable_resource_stops_using_the_realm() {
    let fixture = Fixture::new(indoc! {r#"
        #- tags/main.tf
        output "all" {
          value = { "gantrycd:resource-identity-realm" = "alice" }
        }
        #- a/main.tf
        module "tags" { source = "../tags" }
        resource "aws_inspector_resource_group" "a" { tags = module.tags.all }
        #- a/terraform.tfstate
        aws_inspector_resource_group.a arn=arn:aws:inspector:eu-west-1:111122223333:resourcegroup/0-a untaggable
        #- b/main.tf
        module "tags" { source = "../tags" }
    "#});
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let settings = Default::default();
    let mut runner = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
    for (tags, code) in [
        ("module.tags.all", "declaration-does-not-reach"),
        ("{}", "untaggable-type"),
    ] {
        let queue = format!("resource \"aws_sqs_queue\" \"q\" {{ tags = {tags} }}\n");
        workspace.open_document(&fixture.path("b/queue.tf"), Source::new(&queue));
        let (snapshot, diff) = analyzer.update(&mut workspace);
        let [a, b] = [0, 1].map(|index| snapshot.stacks.plan_at(index).id);
        // The finding in `a` has to be updated even though only `b` changed.
        assert_eq!(diff.stacks, [b].into());
        runner.update_single_stack(&snapshot, &diff, &settings);
        assert_eq!(
            Vec::from_iter(runner.by_file().all().map(|it| it.code)),
            [code]
        );
        // The hover for the group, which is the only resource in `a`, agrees with the finding.
        let group = RowRef {
            stack: a,
            row: 0.into(),
        };
        let in_hover = gantrycd_checks::unreached_tag(&snapshot, group);
        assert_eq!(in_hover.is_some(), code == "declaration-does-not-reach");
    }
}

#[test]
fn autoscaling_group_is_reported_instead_of_its_realm_tag_if_a_taggable_resource_shares_the_tag() {
    // gantrycd doesn't read an Auto Scaling group's `tag` blocks, so the realm can't reach it.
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
    // While the queue uses the realm, the group is reported. Otherwise, the tag itself is useless.
    check(&text("", unreached, "local.tags"));
    check(&text(
        "^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ untaggable-type",
        "",
        "{}",
    ));
}
