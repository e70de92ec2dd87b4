//! Tests for stacks that are assumed to share an account because their provider blocks don't name
//! one but use the same credentials, such as an AWS profile. The assumption is weak evidence, so it
//! can produce a warning but never an error.

use indoc::{formatdoc, indoc};

use super::*;

const ASSUMPTION: &str = "assumes that these stacks use the same account";

/// Commits stacks whose accounts are unknown, each given as its name, AWS profile and code.
fn with_profiles(stacks: &[(&str, &str, &str)]) -> Repository {
    let repository = Repository::new(&[]);
    for (name, profile, code) in stacks {
        repository.add_stack(name, code);
        repository.use_profile(name, profile);
    }
    repository.commit();
    repository
}

/// Returns the code of owner and consumer stacks, one pair for each kind of dependency. The
/// consumer breaks if the owner renames `shop-x`.
fn owners_and_consumers() -> Vec<[String; 2]> {
    let lookup = |kind: &str, body: &str| {
        ["resource", "data"].map(|mode| {
            formatdoc! {r#"
                {mode} "{kind}" "x" {{
                  {body}
                }}
            "#}
        })
    };
    let by_name = |kind| lookup(kind, r#"name = "shop-x""#);
    let [role, _] = by_name("aws_iam_role");
    let [group, _] = by_name("aws_security_group");
    let parameter = indoc! {r#"
        resource "aws_ssm_parameter" "p" {
          name  = "/shop/group"
          type  = "String"
          value = aws_security_group.x.id
        }
    "#};
    let balancer = indoc! {r#"
        data "aws_ssm_parameter" "p" { name = "/shop/group" }
        resource "aws_lb" "b" { security_groups = [data.aws_ssm_parameter.p.value] }
    "#};
    vec![
        by_name("aws_sns_topic"),
        by_name("aws_secretsmanager_secret"),
        lookup("aws_vpc", r#"tags = { Name = "shop-x" }"#),
        [
            role,
            "resource \"aws_iam_instance_profile\" \"p\" { role = \"shop-x\" }\n".to_owned(),
        ],
        [group + parameter, balancer.to_owned()],
    ]
}

#[test]
fn each_kind_of_dependency_warns_only_about_the_consumer_with_the_same_profile() {
    for [owner, consumer] in &owners_and_consumers() {
        let repository = with_profiles(&[
            ("prod/a", "prod", owner),
            ("prod/b", "prod", consumer),
            ("dev/a", "dev", owner),
            ("dev/b", "dev", consumer),
        ]);
        repository.edit("prod/a/main.tf", "shop-x", "shop-y");
        assert_eq!(
            repository.new_findings(),
            ["warning breaks-reader prod/a"],
            "{owner}"
        );
        let [report, editor] = repository.report_and_diagnostics();
        assert_contains_but_not(&report, ASSUMPTION, "dev/");
        assert_contains_but_not(&report, "set `scopes`", "aws of");
        assert_contains_but_not(&editor, "prod/b", "dev/");
    }
}

#[test]
fn no_account_is_assumed_with_different_profiles_or_a_second_possible_owner() {
    for [owner, consumer] in &owners_and_consumers() {
        for stacks in [
            [
                ("a", "prod", &**owner),
                ("b", "dev", consumer),
                ("c", "prod", ""),
            ],
            [
                ("a", "ci", owner),
                ("b", "ci", consumer),
                ("c", "ci", owner),
            ],
        ] {
            let repository = with_profiles(&stacks);
            repository.edit("a/main.tf", "shop-x", "shop-y");
            let report = repository.run("check --since=HEAD");
            assert_eq!(report.code, Some(0), "{report:?}");
            assert!(!report.out.contains(ASSUMPTION), "{report:?}");
        }
    }
}

#[test]
fn shared_provider_alias_does_not_put_all_environments_in_one_account() {
    let alias = indoc! {r#"
        provider "aws" {
          alias   = "dns"
          profile = "dns"
        }
    "#};
    let [owner, consumer] = &[TOPIC, TOPIC_LOOKUP].map(|code| format!("{alias}{code}"));
    let repository = with_profiles(&[
        ("prod/a", "prod", owner),
        ("prod/b", "prod", consumer),
        ("dev/a", "dev", owner),
        ("dev/b", "dev", consumer),
    ]);
    repository.write("prod/a/main.tf", alias);
    assert_contains_but_not(
        &repository.run("check --since=HEAD").out,
        ASSUMPTION,
        "dev/b",
    );
}

#[test]
fn assumed_account_does_not_turn_equal_names_into_duplicates() {
    let shared = indoc! {r#"
        resource "aws_sqs_queue" "q" { name = "jobs" }
        resource "aws_iam_account_password_policy" "p" {}
    "#};
    let repository = with_profiles(&[
        ("a", "prod", TOPIC),
        ("b", "prod", &format!("{TOPIC_LOOKUP}{shared}")),
    ]);
    repository.write("a/main.tf", shared);
    let mut findings = repository.new_findings();
    assert!(
        findings.contains(&"information unknown-scope a".to_owned()),
        "{findings:?}"
    );
    findings.retain(|it| !it.contains("unknown-scope"));
    assert_eq!(findings, ["warning breaks-reader a"]);
}

#[test]
fn new_resource_in_an_assumed_account_is_listed_as_not_checked() {
    let repository = with_profiles(&[("a", "prod", TOPIC), ("b", "prod", TOPIC_LOOKUP)]);
    repository.write(
        "a/main.tf",
        "resource \"aws_sqs_queue\" \"q\" { name = \"jobs\" }\n",
    );
    let report = json(&repository.run("check --since=HEAD --format=json"));
    assert_contains_but_not(
        &report["summary"]["since"]["unchecked"].to_string(),
        "aws_sqs_queue.q",
        "aws_sns_topic",
    );
}

#[test]
fn error_and_keep_object_fix_require_the_state_of_both_stacks() {
    let repository = with_profiles(&[("a", "prod", TOPIC), ("b", "prod", TOPIC_LOOKUP)]);
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
    repository.write("a/main.tf", "\n");
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
    assert_contains_but_not(
        &repository.run("check --since=HEAD").out,
        ASSUMPTION,
        "`removed`",
    );
    assert!(!repository.action_titles("a/main.tf").contains("Keep"));

    // The consumer's state proves that it reads the same topic.
    repository.import_state("b", &[("data.aws_sns_topic.sales", topic)]);
    assert_contains_but_not(
        &repository.run("check --since=HEAD").out,
        "error[",
        ASSUMPTION,
    );
    assert!(repository.action_titles("a/main.tf").contains("Keep"));
}

#[test]
fn adding_the_account_id_in_the_same_change_causes_no_extra_finding() {
    let other = |code: &str| code.replace("sales", "other");
    let repository = with_profiles(&[
        ("a", "prod", &(other(TOPIC) + TOPIC)),
        ("b", "prod", &(other(TOPIC_LOOKUP) + TOPIC_LOOKUP)),
    ]);
    repository.write("a/main.tf", TOPIC);
    repository.edit(
        "a/setup.tf",
        "profile",
        "allowed_account_ids = [\"111122223333\"]\nprofile",
    );
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
}

#[test]
fn replaced_table_still_warns_when_only_the_consumer_has_state() {
    let table = indoc! {r#"
        resource "aws_dynamodb_table" "t" {
          name = "orders"
          hash_key = "id"
        }
    "#};
    let lookup = "data \"aws_dynamodb_table\" \"t\" { name = \"orders\" }\n";
    let repository = with_profiles(&[("a", "prod", table), ("b", "prod", lookup)]);
    repository.edit("a/main.tf", "\"id\"", "\"key\"");
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);

    let arn = "arn:aws:dynamodb:eu-west-1:111122223333:table/orders";
    repository.import_state(
        "b",
        &[(
            "data.aws_dynamodb_table.t",
            json!({ "arn": arn, "name": "orders" }),
        )],
    );
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
}

#[test]
fn applied_rename_still_warns_when_another_environment_uses_the_old_name() {
    let id = "vpc-0123456789abcdef0";
    let secret = json!({ "arn": "arn:aws:secretsmanager:eu-west-1:111122223333:secret:shop-y-AbCdEf", "name": "shop-y" });
    let vpc = json!({ "arn": format!("arn:aws:ec2:eu-west-1:111122223333:vpc/{id}"), "id": id, "tags": { "Name": "shop-y" }, "tags_all": { "Name": "shop-y" } });
    let applied = [("aws_secretsmanager_secret.x", secret), ("aws_vpc.x", vpc)];
    // The second and third pairs are the secret and the VPC.
    for ([owner, consumer], row) in owners_and_consumers()[1..].iter().zip(applied) {
        let repository = with_profiles(&[
            ("prod/a", "prod", owner),
            ("prod/b", "prod", consumer),
            ("dev/a", "dev", owner),
            ("dev/b", "dev", consumer),
        ]);
        repository.edit("prod/a/main.tf", "shop-x", "shop-y");
        repository.import_state("prod/a", &[row]);
        assert_eq!(
            repository.new_findings(),
            ["warning breaks-reader prod/a"],
            "{owner}"
        );
        assert_contains_but_not(
            &repository.run("check --since=HEAD").out,
            ASSUMPTION,
            "dev/",
        );
    }
}

#[test]
fn parameter_edit_is_listed_as_not_checked_if_either_account_is_unknown() {
    let owner = indoc! {r#"
        resource "aws_ssm_parameter" "p" {
          name = "/db"
          value = "old"
        }
    "#};
    let reader = "data \"aws_ssm_parameter\" \"p\" { name = \"/db\" }\n";
    for unknown in [&[][..], &["a"], &["b"]] {
        let repository = Repository::new(&[("a", owner), ("b", reader)]);
        for stack in unknown {
            repository.use_profile(stack, "other");
            repository.commit();
        }
        repository.edit("a/main.tf", "old", "new");
        let report = repository.run("check --since=HEAD").out;
        assert_eq!(
            report.contains("Not checked"),
            !unknown.is_empty(),
            "{report}"
        );
    }
}

#[test]
fn deleted_azure_resource_group_finding_mentions_the_assumed_subscription() {
    let group = "resource \"azurerm_resource_group\" \"g\" { name = \"shop-shared\" }\n";
    let identity = indoc! {r#"
        resource "azurerm_user_assigned_identity" "i" {
          name                = "api"
          resource_group_name = "shop-shared"
        }
    "#};
    let repository = Repository::new(&[("a", group), ("b", identity)]);
    repository.write("a/main.tf", "");
    assert_contains_but_not(
        &repository.run("check --since=HEAD").out,
        "use the same subscription",
        "error[",
    );
}
