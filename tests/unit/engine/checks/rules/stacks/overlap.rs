//! Tests for conflicts between different resources: `same-slot` (a setting or name that can exist
//! only once, such as a bucket's policy), `exclusive-list` (an authoritative list that removes
//! another stack's entry) and `destroys-parent` (destroying an object that contains another stack's
//! resource).
//!
//! In the fixtures, `#- path` starts a file and `$0` is the cursor. A state has one line per
//! resource: its address, then `arn=…` or `.NAME=…` for an attribute, and `@KEY=…` for the resource
//! identity that Terraform records. The line `output.x` makes a state non-empty without adding a
//! resource.

mod edited_keys;
mod endpoints;
mod hidden_values;
mod other_keys;
mod readers;

use gantrycd_checks as checks;
use gantrycd_support::fixture::{Fixture, actions, check_action, hover};
use indoc::{formatdoc, indoc};

const AWS: &str = indoc! {r#"
    provider "aws" {
      region = "eu-west-1"
      allowed_account_ids = ["111122223333"]
    }
"#};
/// The state line of the notification setting of the bucket `logs`.
const NOTIFICATION: &str = "aws_s3_bucket_notification.x .bucket=logs";
/// The state line of the security group `sg-1`.
const GROUP: &str =
    "aws_security_group.x .id=sg-1 arn=arn:aws:ec2:eu-west-1:111122223333:security-group/sg-1";
/// The state line of a standalone rule that opens port 22 in [`GROUP`].
const RULE: &str = "aws_vpc_security_group_ingress_rule.x .security_group_id=sg-1 .ip_protocol=tcp \
                    .from_port=22 .to_port=22 .cidr_ipv4=10.0.0.0/8";
/// The ID of an Azure resource group.
const AZURE_GROUP: &str = "/subscriptions/12345678-1234-1234-1234-123456789012/resourceGroups/g";

/// Returns a resource block named `x`. Each `;` in `body` becomes a line break.
fn block(resource_type: &str, body: &str) -> String {
    let body = body.replace(';', "\n");
    formatdoc! {r#"
        resource "{resource_type}" "x" {{
          {body}
        }}
    "#}
}

/// Returns a `removed` block that drops the resource `x` from the state without destroying it.
fn forget(resource_type: &str) -> String {
    formatdoc! {"
        removed {{
          from = {resource_type}.x
          lifecycle {{
            destroy = false
          }}
        }}
    "}
}

/// Returns the applied stacks `a` and `b`, each given as its configuration and its state.
fn workspace([a, a_state]: [&str; 2], [b, b_state]: [&str; 2]) -> String {
    formatdoc! {"
        #- a/main.tf
        {a}
        #- a/terraform.tfstate
        output.x
        {a_state}
        #- b/main.tf
        {b}
        #- b/terraform.tfstate
        output.x
        {b_state}
    "}
}

/// Asserts the conflicts between the stacks `a` and `b`, each given as its configuration and its
/// state. `expected` lists them as `STACK CODE EFFECT`, so `b same-slot fails` is a `same-slot`
/// finding in `b` that says an apply will fail. `""` means that there are none.
#[track_caller]
fn assert_conflicts(a: [&str; 2], b: [&str; 2], expected: &str) {
    let text = workspace(a, b);
    let findings = checks::run(&Fixture::new(&text).snapshot(), &Default::default());
    assert!(findings.iter().all(|it| it.code != "syntax"), "{text}");
    let conflicts = findings.iter().filter_map(|finding| {
        Some(format!(
            "{} {} {}",
            finding.stack_name()?,
            finding.code,
            finding.harm()?.as_str()
        ))
    });
    assert_eq!(Vec::from_iter(conflicts).join(", "), expected, "{text}");
}

#[test]
fn mentioning_the_realm_tag_in_a_comment_or_unused_local_does_not_hide_a_conflict() {
    // Stack `b` adds the notification that `a` already has. Its default tags are unknown, which
    // only matters if they could set a *realm*, the tag that separates objects with the same name.
    // A keyword search for `gantrycd`, `yamldecode` and `jsondecode` detects that possibility, and
    // must disregard comments and unused locals.
    let owner = block("aws_s3_bucket_notification", r#"bucket = "logs""#);
    let provider = indoc! {r#"
        provider "aws" {
          default_tags {
            tags = var.tags
          }
        }
    "#};
    let realm = indoc! {r#"
        locals {
          key = "gantrycd:resource-identity-realm"
        }"#};
    for (more, expected) in [
        ("", "b same-slot takes-over"),
        (
            "# gantrycd checks this, without yamldecode",
            "b same-slot takes-over",
        ),
        (realm, "b same-slot takes-over"),
        (
            indoc! {r#"
                locals {
                  a = jsondecode("1")
                  b = local.a
                }"#},
            "b same-slot takes-over",
        ),
    ] {
        let b = format!("{more}\n{provider}{owner}");
        assert_conflicts([&owner, NOTIFICATION], [&b, ""], expected);
    }
}

#[test]
fn second_s3_notification_is_reported_only_if_it_is_certainly_for_the_same_bucket() {
    let setting = |body: &str| block("aws_s3_bucket_notification", body);
    let owner = setting(r#"bucket = "logs""#);
    let in_module = setting("bucket = var.name");
    let module = formatdoc! {r#"
        module "m" {{
          source = "../m"
          name = "logs"
        }}
        #- m/main.tf
        variable "name" {{}}
        {in_module}"#};
    let data = indoc! {r#"
        data "aws_s3_bucket" "d" {
          bucket = "logs"
        }
    "#};
    let realm = indoc! {r#"
        provider "aws" {
          default_tags {
            tags = { "gantrycd:resource-identity-realm" = "dev" }
          }
        }
    "#};
    let emulator = indoc! {r#"
        provider "aws" {
          endpoints {
            s3 = "http://localhost:4566"
          }
        }
    "#};
    // Each case is the configuration of `b`, and whether it conflicts with the notification in `a`.
    for (configuration, is_reported) in [
        // The bucket is named directly, or through a module, `for_each` or a data source.
        (owner.clone(), true),
        (module, true),
        (
            setting(indoc! {r#"
                for_each = toset(["other", "logs"])
                bucket = each.key"#}),
            true,
        ),
        (
            data.to_owned() + &setting("bucket = data.aws_s3_bucket.d.id"),
            true,
        ),
        // The bucket differs, the resource is disabled, or the name is sensitive or unknown.
        (setting(r#"bucket = "logs-2""#), false),
        (
            setting(indoc! {r#"
                count = 0
                bucket = "logs""#}),
            false,
        ),
        (setting(r#"bucket = sensitive("logs")"#), false),
        (setting("bucket = var.unknown"), false),
        // A policy is a different setting of the bucket.
        (block("aws_s3_bucket_policy", r#"bucket = "logs""#), false),
        // A bucket in another realm or in an emulator is a different bucket.
        (realm.to_owned() + &owner, false),
        (emulator.to_owned() + &owner, false),
        // A comment suppresses the finding.
        (
            format!("# gantrycd:resource-identity: ignore=true\n{owner}"),
            false,
        ),
        (format!("# gantrycd-ls: allow same-slot\n{owner}"), false),
    ] {
        let expected = if is_reported {
            "b same-slot takes-over"
        } else {
            ""
        };
        assert_conflicts([&owner, NOTIFICATION], [&configuration, ""], expected);
    }
}

#[test]
fn bucket_setting_conflict_is_not_reported_if_the_provider_may_use_an_emulator() {
    let owner = block("aws_s3_bucket_notification", r#"bucket = "logs""#);
    let with_provider = |body: &str| {
        formatdoc! {r#"
            variable "url" {{ default = null }}
            provider "aws" {{
              {body}
            }}
            {owner}"#}
    };
    // Each case is the STS endpoint of `b`, and whether its notification conflicts with that of
    // `a`.
    for (address, is_reported) in [
        (r#""https://sts.eu-west-1.amazonaws.com""#, true),
        (r#""https://vpce-1.sts.eu-west-1.vpce.amazonaws.com""#, true),
        (r#""https://sts.eu-west-1.api.aws""#, true),
        ("null", true),
        // These may be emulators, even if the hostname contains `amazonaws.com`.
        (r#""http://localhost:4566""#, false),
        (r#""https://localhost.localstack.cloud:4566""#, false),
        (r#""https://minio.example.com""#, false),
        (r#""https://amazonaws.com.example.com""#, false),
        (
            r#""http://ec2-1-2-3-4.compute-1.amazonaws.com:4566""#,
            false,
        ),
        // The default is null, but may be overridden.
        ("var.url", false),
    ] {
        let configuration = with_provider(&format!("endpoints {{ sts = {address} }}"));
        let expected = if is_reported {
            "b same-slot takes-over"
        } else {
            ""
        };
        assert_conflicts([&owner, NOTIFICATION], [&configuration, ""], expected);
    }
    // A dynamic `endpoints` block may point to an emulator too.
    let dynamic = with_provider(indoc! {r#"
        dynamic "endpoints" {
          for_each = [1]
          content {}
        }"#});
    assert_conflicts([&owner, NOTIFICATION], [&dynamic, ""], "");
    // The all-zero account in a state also indicates an emulator.
    let emulated =
        format!("{NOTIFICATION} @account_id=000000000000 @region=eu-west-1 @bucket=logs");
    assert_conflicts([&owner, NOTIFICATION], [&owner, &emulated], "");
}

#[test]
fn bucket_setting_in_two_stacks_is_reported_as_overwritten_or_destroyed_depending_on_the_edit() {
    let setting = |body: &str| block("aws_s3_bucket_notification", body);
    let owner = setting(r#"bucket = "logs""#);
    let overwrites = "a same-slot overwrites, b same-slot overwrites";
    // Both states contain the notification. Each case is the new configuration of `b`.
    for (configuration, expected) in [
        // Both stacks keep managing the setting.
        (owner.clone(), overwrites),
        (
            setting(indoc! {r#"
                bucket = "new"
                lifecycle {
                  ignore_changes = [bucket]
                }"#}),
            overwrites,
        ),
        // Moving or disabling the setting deletes it from `logs`, which no comment can suppress.
        (setting(r#"bucket = "new""#), "b same-slot destroys"),
        (setting("count = 0"), "b same-slot destroys"),
        (
            format!("# gantrycd-ls: allow same-slot\n{}", setting("count = 0")),
            "b same-slot destroys",
        ),
        // Stack `b` lets go of the setting without deleting it.
        (forget("aws_s3_bucket_notification"), ""),
    ] {
        assert_conflicts(
            [&owner, NOTIFICATION],
            [&configuration, NOTIFICATION],
            expected,
        );
    }
    // Both stacks delete it, so neither loses anything.
    assert_conflicts(["", NOTIFICATION], ["", NOTIFICATION], "");
    // If both states record a resource identity (the `@` keys), the conflict is a duplicate
    // instead.
    let with_identity =
        format!("{NOTIFICATION} @account_id=111122223333 @region=eu-west-1 @bucket=logs");
    assert_conflicts([&owner, &with_identity], [&owner, NOTIFICATION], overwrites);
    let duplicate = overwrites.replace("same-slot", "duplicate-identity");
    assert_conflicts(
        [&owner, &with_identity],
        [&owner, &with_identity],
        &duplicate,
    );
}

#[test]
fn iam_roles_with_one_name_conflict_within_an_account_even_if_their_paths_differ() {
    let role = |path: &str| {
        AWS.to_owned()
            + &block(
                "aws_iam_role",
                &formatdoc! {r#"
                    name = "CI"
                    path = "{path}""#},
            )
    };
    let recorded = "aws_iam_role.x arn=arn:aws:iam::111122223333:role/CI .name=CI";
    assert_conflicts(
        [&role("/"), recorded],
        [&role("/team/"), ""],
        "b same-slot fails",
    );
    // The account of `b` is different, or unknown.
    assert_conflicts(
        [&role("/"), recorded],
        [&role("/team/").replace("1111", "4444"), ""],
        "",
    );
    assert_conflicts(
        [&role("/"), recorded],
        [&role("/team/").replace(AWS, ""), ""],
        "",
    );
    // The two roles can't both exist, so if both are recorded, one state must be outdated.
    let outdated = recorded.replace("role/", "role/team/");
    assert_conflicts([&role("/"), recorded], [&role("/team/"), &outdated], "");
}

#[test]
fn deleting_a_shared_role_policy_is_reported_only_if_its_account_is_certain() {
    let owner = AWS.to_owned() + &block("aws_iam_role_policy", "");
    let recorded = "aws_iam_role_policy.x .role=ci .name=logs";
    // A copy of the provider block with an alias. Replacing `1111` below changes its account.
    let alias = AWS.replace("{\n", "{\n  alias = \"other\"\n");
    // Stack `b` has deleted the policy's block, and has a second provider. The policy's account is
    // only certain if both providers use the same one.
    for (other, expected) in [
        (alias.clone(), "b same-slot destroys"),
        (alias.replace("1111", "4444"), ""),
    ] {
        assert_conflicts(
            [&owner, recorded],
            [&(AWS.to_owned() + &other), recorded],
            expected,
        );
    }
}

#[test]
fn new_dns_record_takes_its_zone_from_a_data_source_in_the_state() {
    let owner = block("aws_route53_record", "");
    let recorded = "aws_route53_record.x .zone_id=Z1 .name=www .fqdn=www.shop.test .type=A";
    let zone =
        "data.aws_route53_zone.z arn=arn:aws:route53:::hostedzone/Z1 .zone_id=Z1 .name=shop.test";
    // Each case is the zone that `b` looks up, its record's name, and the expected finding.
    for (zone_name, name, expected) in [
        ("shop.test", "WWW.shop.test.", "b same-slot fails"),
        ("shop.test", "www", "b same-slot fails"),
        ("shop.test", "api", ""),
        // The data source was edited, so the zone in the state no longer applies.
        ("other.test", "www", ""),
    ] {
        let data = formatdoc! {r#"
            data "aws_route53_zone" "z" {{
              name = "{zone_name}"
            }}
        "#};
        let body = formatdoc! {r#"
            zone_id = data.aws_route53_zone.z.zone_id
            name = "{name}"
            type = "A""#};
        assert_conflicts(
            [&owner, recorded],
            [&(data + &block("aws_route53_record", &body)), zone],
            expected,
        );
    }
}

#[test]
fn renaming_a_shared_dns_record_is_reported_as_a_destruction() {
    let record = |name: &str| {
        block(
            "aws_route53_record",
            &formatdoc! {r#"
                zone_id = "Z1"
                name = "{name}"
                type = "A""#},
        )
    };
    let recorded = "aws_route53_record.x .zone_id=Z1 .name=a.shop.test .fqdn=a.shop.test .type=A";
    assert_conflicts(
        [&record("a.shop.test"), recorded],
        [&record("b.shop.test"), recorded],
        "b same-slot destroys",
    );
}

#[test]
fn inline_security_group_rules_are_reported_if_they_omit_the_rule_of_another_stack() {
    let child = block("aws_vpc_security_group_ingress_rule", "");
    // Returns the braces and body of an inline TCP rule.
    let rule = |port: &str, source: &str| {
        formatdoc! {r#"
            {{
              protocol = "6"
              from_port = {port}
              to_port = {port}
              cidr_blocks = [{source}]
            }}"#}
    };
    let dynamic = |ports: &str| {
        let content = rule("ingress.value", "\"10.0.0.0/8\"");
        formatdoc! {r#"
            dynamic "ingress" {{
              for_each = {ports}
              content {content}
            }}"#}
    };
    // Each case is the body of the security group in `a`, and whether it's reported. Stack `b` has
    // a standalone rule in that group.
    for (body, is_reported) in [
        // The inline rules of `a` lack port 22 from 10.0.0.0/8, so its apply deletes the rule of
        // `b`.
        (format!("ingress {}", rule("443", "\"10.0.0.0/8\"")), true),
        (format!("ingress {}", rule("22", "\"192.0.2.0/24\"")), true),
        (format!("ingress {}", rule("443", "var.unknown")), true),
        ("ingress = []".to_owned(), true),
        (dynamic("[80, 443]"), true),
        // The inline rules include that rule, or may do so.
        (
            format!("ingress {}", rule("22", r#""192.0.2.0/24", "10.0.0.0/8""#)),
            false,
        ),
        (format!("ingress {}", rule("22", "var.unknown")), false),
        // Stack `a` doesn't enforce its list of ingress rules.
        (format!("egress {}", rule("443", "\"10.0.0.0/8\"")), false),
        (
            indoc! {"
                ingress = []
                lifecycle {
                  ignore_changes = [ingress]
                }"}
            .to_owned(),
            false,
        ),
        // The list is unknown, includes the rule, or isn't set at all.
        ("ingress = var.unknown".to_owned(), false),
        (dynamic("[80, 22]"), false),
        (dynamic("[]"), false),
        (dynamic("var.unknown"), false),
        (String::new(), false),
    ] {
        let expected = if is_reported {
            "a exclusive-list destroys"
        } else {
            ""
        };
        assert_conflicts(
            [&block("aws_security_group", &body), GROUP],
            [&child, RULE],
            expected,
        );
    }
    // Nothing is lost if `b` deletes its rule anyway.
    assert_conflicts(
        [&block("aws_security_group", "ingress = []"), GROUP],
        ["", RULE],
        "",
    );
}

#[test]
fn subnet_is_reported_if_its_apply_removes_a_tag_that_another_stack_adds() {
    let subnet = "aws_subnet.x arn=arn:aws:ec2:eu-west-1:111122223333:subnet/subnet-1";
    let child = AWS.to_owned()
        + &block(
            "aws_ec2_tag",
            indoc! {r#"
                resource_id = "subnet-1"
                key = "team""#},
        );
    let ignoring = indoc! {r#"
        provider "aws" {
          ignore_tags {
            keys = ["team"]
          }
        }
    "#};
    // Stack `b` adds the tag `team` to the subnet of `a`. Applying `a` removes the tag, unless the
    // subnet sets it too or the provider ignores it.
    for (provider, body, expected) in [
        (AWS, "", "a exclusive-list destroys"),
        (AWS, r#"tags = { team = "a" }"#, ""),
        (ignoring, "", ""),
    ] {
        let owner = provider.to_owned() + &block("aws_subnet", body);
        assert_conflicts([&owner, subnet], [&child, ""], expected);
    }
}

#[test]
fn google_iam_policy_is_reported_if_its_data_source_omits_another_stacks_member() {
    let member = block(
        "google_pubsub_topic_iam_member",
        indoc! {r#"
            topic = "t"
            member = "user:Al@shop.test""#},
    );
    let recorded = "google_pubsub_topic_iam_member.x .topic=projects/shop-prod/topics/t \
                    .project=shop-prod .role=roles/viewer .member=user:al@shop.test";
    let policy = block(
        "google_pubsub_topic_iam_policy",
        indoc! {r#"
            topic = "t"
            policy_data = data.google_iam_policy.p.policy_data"#},
    );
    // Each case is the project, role and member of the policy in `a`. Stack `b` has made `al` a
    // viewer in `shop-prod`.
    for (project, role, name, expected) in [
        (
            "shop-prod",
            "viewer",
            "\"user:bo@shop.test\"",
            "a exclusive-list destroys",
        ),
        (
            "shop-prod",
            "editor",
            "\"user:al@shop.test\"",
            "a exclusive-list destroys",
        ),
        // The policy includes that grant, may include it, or is for another project.
        ("shop-prod", "viewer", "\"user:al@shop.test\"", ""),
        ("shop-prod", "viewer", "var.unknown", ""),
        ("shop-test", "viewer", "\"user:bo@shop.test\"", ""),
    ] {
        let configuration = formatdoc! {r#"
            provider "google" {{
              project = "{project}"
            }}
            data "google_iam_policy" "p" {{
              binding {{
                role = "roles/{role}"
                members = [{name}]
              }}
            }}
            {policy}"#};
        assert_conflicts([&configuration, ""], [&member, recorded], expected);
    }
}

#[test]
fn destroying_a_security_group_is_reported_if_another_stack_keeps_a_rule_in_it() {
    let (group, rule) = (
        block("aws_security_group", ""),
        block("aws_vpc_security_group_ingress_rule", ""),
    );
    let tainted = format!("{GROUP} tainted");
    // The group is deleted, or replaced because it's tainted.
    assert_conflicts(["", GROUP], [&rule, RULE], "a destroys-parent destroys");
    assert_conflicts(
        [&group, &tainted],
        [&rule, RULE],
        "a destroys-parent destroys",
    );
    // The group is kept, or only dropped from the state.
    assert_conflicts([&group, GROUP], [&rule, RULE], "");
    assert_conflicts([&forget("aws_security_group"), GROUP], [&rule, RULE], "");
    // Stack `b` deletes its rule, suppresses the finding, or moves the rule to another group.
    assert_conflicts(["", GROUP], ["", RULE], "");
    let allowed =
        format!("# gantrycd-ls: allow destroys-parent a/aws_security_group.x delete for b\n{rule}");
    assert_conflicts(["", GROUP], [&allowed, RULE], "");
    let moved = block(
        "aws_vpc_security_group_ingress_rule",
        r#"security_group_id = "sg-2""#,
    );
    assert_conflicts(["", GROUP], [&moved, RULE], "");
}

#[test]
fn deleting_a_nonempty_azure_resource_group_fails_unless_the_provider_allows_it() {
    let network = format!("{AZURE_GROUP}/providers/Microsoft.Network/virtualNetworks/n");
    let (group, content) = (
        format!("azurerm_resource_group.x .id={AZURE_GROUP}"),
        format!("azurerm_virtual_network.x .id={network}"),
    );
    // Stack `a` deletes its resource group, which contains the network of stack `b`.
    let owner = [&*block("azurerm_virtual_network", ""), &content];
    for (features, effect) in [
        ("", "fails"),
        (
            indoc! {"
                resource_group {
                  prevent_deletion_if_contains_resources = false
                }"},
            "destroys",
        ),
    ] {
        let provider = formatdoc! {r#"
            provider "azurerm" {{
              features {{
                {features}
              }}
            }}
        "#};
        assert_conflicts(
            [&provider, &group],
            owner,
            &format!("a destroys-parent {effect}"),
        );
    }
    // By contrast, a route table association contains nothing. It shares its subnet's ID, but
    // deleting it doesn't delete the subnet.
    let subnet = format!("{network}/subnets/s");
    let association = format!("azurerm_subnet_route_table_association.x .id={subnet}");
    assert_conflicts(
        ["", &association],
        [
            &block("azurerm_subnet", ""),
            &format!("azurerm_subnet.x .id={subnet}"),
        ],
        "",
    );
}

/// The state lines of the bucket `logs` and one of its settings.
const BUCKET: &str = "aws_s3_bucket.x arn=arn:aws:s3:::logs .bucket=logs\n\
                      aws_s3_bucket_public_access_block.x .bucket=logs";

/// Returns the resource blocks for [`BUCKET`].
fn bucket_with_setting() -> String {
    block("aws_s3_bucket", r#"bucket = "logs""#)
        + &block(
            "aws_s3_bucket_public_access_block",
            "bucket = aws_s3_bucket.x.id",
        )
}

#[test]
fn duplicate_bucket_lists_its_shared_settings_in_the_same_finding() {
    let shared = bucket_with_setting();
    assert_conflicts(
        [&shared, BUCKET],
        [&shared, BUCKET],
        "a duplicate-identity overwrites, b duplicate-identity overwrites",
    );
    // Here `b` hasn't created either resource yet.
    let fixture = Fixture::new(&workspace([&shared, BUCKET], [&shared, ""]));
    let findings = checks::run(&fixture.snapshot(), &Default::default());
    assert_eq!(findings.len(), 2);
    for finding in findings {
        assert!(
            finding
                .message()
                .contains("duplicated too: `aws_s3_bucket_public_access_block`")
        );
    }
}

#[test]
fn fix_that_keeps_a_bucket_also_keeps_its_shared_settings() {
    let (shared, provider) = (bucket_with_setting(), "provider \"aws\" {}\n");
    let (bucket, setting) = (
        forget("aws_s3_bucket"),
        forget("aws_s3_bucket_public_access_block"),
    );
    // If `b` only has a `removed` block for the bucket, it still destroys the shared setting.
    assert_conflicts([&shared, BUCKET], [&bucket, BUCKET], "b same-slot destroys");
    assert_conflicts(
        [&shared, BUCKET],
        [&(bucket.clone() + &setting), BUCKET],
        "",
    );
    // When `b` has deleted both blocks, the fix therefore adds both `removed` blocks.
    let deleted = workspace(
        [&shared, BUCKET],
        [&format!("$0{}", provider.trim_end()), BUCKET],
    );
    let title = "Keep the object: remove `aws_s3_bucket.x` from stack `b` with \
                  `destroy = false`, and keep 1 related resource";
    assert!(actions(&deleted).contains(&title.to_owned()));
    check_action(&deleted, title, &format!("{provider}\n{bucket}\n{setting}"));
}

#[test]
fn hover_on_each_conflicting_resource_names_the_other() {
    let (owner, child) = (
        block("aws_security_group", "ingress = []"),
        block("aws_vpc_security_group_ingress_rule", ""),
    );
    // The cursor is on the block in `a` or in `b`, and `other` is the address that the hover names.
    for (a, b, other) in [
        ("$0", "", "aws_vpc_security_group_ingress_rule.x"),
        ("", "$0", "aws_security_group.x"),
    ] {
        let text = hover(&workspace(
            [&format!("{a}{owner}"), GROUP],
            [&format!("{b}{child}"), RULE],
        ))
        .unwrap();
        // Search the text after this label, without its Markdown escapes.
        let (_, line) = text.split_once("Conflicts with").unwrap();
        assert!(line.replace('\\', "").contains(other), "{text}");
    }
}

#[test]
fn conflict_in_a_shared_module_is_reported_once_for_all_its_stacks() {
    let list = block(
        "aws_iam_role_policies_exclusive",
        indoc! {r#"
            role_name = "ci"
            policy_names = []"#},
    );
    let slot = block("aws_s3_bucket_notification", r#"bucket = "logs""#);
    let child = AWS.to_owned() + &block("aws_iam_role_policy", "");
    // Stacks `a` to `d` call a module with a notification and an exclusive list of role policies.
    // That list omits the policy of stack `e`.
    let mut text = formatdoc! {"
        #- m/main.tf
        {slot}{list}
        #- e/main.tf
        {child}
        #- e/terraform.tfstate
        aws_iam_role_policy.x .role=ci .name=logs
    "};
    for stack in ["a", "b", "c", "d"] {
        // Stack `d` hasn't applied the notification yet, so it gets a separate finding for taking
        // it over.
        let state_line = if stack == "d" {
            "output.x".to_owned()
        } else {
            format!("module.m.{NOTIFICATION}")
        };
        text += &formatdoc! {r#"
            #- {stack}/main.tf
            {AWS}
            module "m" {{
              source = "../m"
            }}
            #- {stack}/terraform.tfstate
            {state_line}
        "#};
    }
    let findings = checks::run(&Fixture::new(&text).snapshot(), &Default::default());
    let mut notes: Vec<_> = findings
        .iter()
        .map(|it| (it.code, it.text.notes[0].whole().to_string()))
        .collect();
    notes.sort_unstable();
    let notes: Vec<_> = notes
        .iter()
        .map(|(code, note)| (*code, note.as_str()))
        .collect();
    assert_eq!(
        notes,
        [
            (
                "exclusive-list",
                "stacks `a`, `b` and 2 more share this block"
            ),
            ("same-slot", "stacks `a`, `b` and `c` share this block"),
            (
                "same-slot",
                "the resource is `module.m.aws_s3_bucket_notification.x` in stack `d`"
            ),
        ]
    );
}

#[test]
fn deleting_an_azure_setting_is_not_mistaken_for_deleting_its_parent() {
    let account = format!("{AZURE_GROUP}/providers/Microsoft.NetApp/netAppAccounts/n");
    let pool = format!("azurerm_netapp_pool.x .id={account}/capacityPools/p");
    // The encryption setting has the same ID as the account, but doesn't contain the pool.
    for (deleted, expected) in [
        ("azurerm_netapp_account", "a destroys-parent destroys"),
        ("azurerm_netapp_account_encryption", ""),
    ] {
        assert_conflicts(
            ["", &format!("{deleted}.x .id={account}")],
            [&block("azurerm_netapp_pool", ""), &pool],
            expected,
        );
    }
}

#[test]
fn ignore_changes_is_advised_only_if_the_iam_binding_is_in_the_state() {
    let text = indoc! {r#"
        #- a/main.tf
        terraform {
          backend "gcs" {}
        }
        resource "google_project_iam_binding" "it" {
          project = "shop"
          role    = "roles/viewer"
          members = ["group:a@shop.example"]
        }
        #- b/main.tf
        resource "google_project_iam_member" "it" {
          project = "shop"
          role    = "roles/viewer"
          member  = "group:b@shop.example"
        }
        #- b/terraform.tfstate
        google_project_iam_member.it .project=shop .role=roles/viewer .member=group:b@shop.example
    "#};
    // The same stacks, but `a` has a local state that contains the binding.
    let applied = text.replace("gcs", "local")
        + "#- a/terraform.tfstate\ngoogle_project_iam_binding.it .project=shop .role=roles/viewer\n";
    for (text, start) in [
        (
            text,
            "if `google_project_iam_binding.it` in stack `a` hasn't been applied",
        ),
        (&applied, "add `members` to the `ignore_changes` of"),
    ] {
        let found = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Default::default());
        let help = found[0].text.help().unwrap();
        assert!(help.starts_with(start), "{help}");
    }
}

#[test]
fn conflict_is_a_note_if_unknown_tags_may_set_a_realm() {
    let owner = block("aws_s3_bucket_notification", r#"bucket = "logs""#);
    let unknown = indoc! {r#"
        provider "aws" {
          default_tags {
            tags = yamldecode(var.tags)
          }
        }
    "#};
    let text = workspace([&owner, NOTIFICATION], [&format!("{unknown}{owner}"), ""]);
    let findings = checks::run(&Fixture::new(&text).snapshot(), &Default::default());
    let found = Vec::from_iter(findings.iter().map(|it| (it.code, it.severity)));
    assert_eq!(found, [("same-slot", checks::Severity::Information)]);
}

#[test]
fn ignore_comment_is_offered_for_a_shared_setting_unless_it_hides_a_destruction() {
    let owner = block("aws_s3_bucket_notification", r#"bucket = "logs""#);
    let at_cursor = owner.replace("resource", "$0resource");
    let is_offered = |b: &str| {
        let text = workspace([&at_cursor, NOTIFICATION], [b, NOTIFICATION]);
        actions(&text).iter().any(|it| it.starts_with("Ignore"))
    };
    assert!(is_offered(&owner));
    assert!(!is_offered(
        &owner.replace("bucket =", "count = 0\nbucket =")
    ));
}
