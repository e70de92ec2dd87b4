//! Tests for stacks that are assumed to share an account because their provider blocks don't name
//! one but use the same credentials, such as an AWS profile. The assumption is weak evidence, so it
//! can produce a warning but never an error.
//!
//! `TOPIC` declares the SNS topic `sales`, and `TOPIC_LOOKUP` is a data source that reads it. Each
//! stack's provider block is in its `setup.tf`. Findings are listed as `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};

use super::*;

/// The part of a finding's message that states the assumption.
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
    let resource_and_lookup = |resource_type: &str, body: &str| {
        ["resource", "data"].map(|mode| {
            formatdoc! {r#"
                {mode} "{resource_type}" "x" {{
                  {body}
                }}
            "#}
        })
    };
    let by_name = |resource_type| resource_and_lookup(resource_type, r#"name = "shop-x""#);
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
        // A data source looks the object up by its name or tags.
        by_name("aws_sns_topic"),
        by_name("aws_secretsmanager_secret"),
        resource_and_lookup("aws_vpc", r#"tags = { Name = "shop-x" }"#),
        // An argument contains the object's name.
        [
            role,
            "resource \"aws_iam_instance_profile\" \"p\" { role = \"shop-x\" }\n".to_owned(),
        ],
        // The object's ID is passed through an SSM parameter.
        [group + parameter, balancer.to_owned()],
    ]
}

#[test]
fn renamed_object_warns_only_about_the_consumer_with_the_same_aws_profile() {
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
        let [report, diagnostics] = repository.report_and_diagnostics();
        assert_contains_but_not(&report, ASSUMPTION, "dev/");
        // The report explains how to state the account, so that it no longer has to be assumed. It
        // doesn't show the internal name of an unknown account, `aws of STACK`.
        assert_contains_but_not(&report, "set `scopes`", "aws of");
        assert_contains_but_not(&diagnostics, "prod/b", "dev/");
    }
}

#[test]
fn shared_account_is_not_assumed_if_profiles_differ_or_the_owner_is_ambiguous() {
    for [owner, consumer] in &owners_and_consumers() {
        for stacks in [
            // The consumer uses another profile than the owner.
            [
                ("a", "prod", &**owner),
                ("b", "dev", consumer),
                ("c", "prod", ""),
            ],
            // The consumer could be reading the object of either `a` or `c`.
            [
                ("a", "ci", owner),
                ("b", "ci", consumer),
                ("c", "ci", owner),
            ],
        ] {
            let repository = with_profiles(&stacks);
            repository.edit("a/main.tf", "shop-x", "shop-y");
            let report = repository.run("check --since=HEAD --exclude=data-loss");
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
    // Delete the topic. All four stacks share the `dns` profile, but the topic doesn't use it.
    repository.write("prod/a/main.tf", alias);
    assert_contains_but_not(
        &repository.run("check --since=HEAD").out,
        ASSUMPTION,
        "dev/b",
    );
}

#[test]
fn same_resource_name_and_aws_profile_are_not_enough_to_report_a_duplicate() {
    let same_in_both = indoc! {r#"
        resource "aws_sqs_queue" "q" { name = "jobs" }
        resource "aws_iam_account_password_policy" "p" {}
    "#};
    let repository = with_profiles(&[
        ("a", "prod", TOPIC),
        ("b", "prod", &format!("{TOPIC_LOOKUP}{same_in_both}")),
    ]);
    // Stack `a` deletes the topic, and declares the same resources as `b`. The assumption is enough
    // to warn about the topic, but the possible duplicates are only `unknown-scope` notes.
    repository.write("a/main.tf", same_in_both);
    let mut findings = repository.new_findings();
    assert!(
        findings.contains(&"information unknown-scope a".to_owned()),
        "{findings:?}"
    );
    findings.retain(|it| !it.contains("unknown-scope"));
    assert_eq!(findings, ["warning breaks-reader a"]);
}

#[test]
fn new_resource_is_listed_as_not_checked_if_its_stack_only_names_an_aws_profile() {
    let repository = with_profiles(&[("a", "prod", TOPIC), ("b", "prod", TOPIC_LOOKUP)]);
    repository.write(
        "a/main.tf",
        "resource \"aws_sqs_queue\" \"q\" { name = \"jobs\" }\n",
    );
    let report = json(&repository.run("check --since=HEAD --format=json"));
    // The topic's deletion could be checked, but not whether the new queue is a duplicate.
    assert_contains_but_not(
        &report["summary"]["since"]["unchecked"].to_string(),
        "aws_sqs_queue.q",
        "aws_sns_topic",
    );
}

#[test]
fn deleting_a_consumed_topic_in_an_unknown_account_is_an_error_only_once_both_stacks_have_state() {
    let repository = with_profiles(&[("a", "prod", TOPIC), ("b", "prod", TOPIC_LOOKUP)]);
    let topic = json!({ "arn": TOPIC_ARN, "name": "sales" });
    repository.import_state("a", &[("aws_sns_topic.sales", topic.clone())]);
    repository.write("a/main.tf", "\n");
    // Only the owner has state, so neither a `removed` block nor the "Keep the object" quick fix is
    // suggested.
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
fn adding_an_account_id_to_the_provider_does_not_make_an_unchanged_topic_look_deleted() {
    // Turns the topic `sales`, or its lookup, into the same for a topic named `other`.
    let other = |code: &str| code.replace("sales", "other");
    let repository = with_profiles(&[
        ("a", "prod", &(other(TOPIC) + TOPIC)),
        ("b", "prod", &(other(TOPIC_LOOKUP) + TOPIC_LOOKUP)),
    ]);
    // Delete the topic `other`, and give the owner an account ID. The topic `sales`, which stays,
    // must not be reported just because its account has become known.
    repository.write("a/main.tf", TOPIC);
    repository.edit(
        "a/setup.tf",
        "profile",
        "allowed_account_ids = [\"111122223333\"]\nprofile",
    );
    assert_eq!(repository.new_findings(), ["warning breaks-reader a"]);
}

#[test]
fn replacing_a_table_warns_about_its_consumer_even_if_only_the_consumer_has_state() {
    let table = indoc! {r#"
        resource "aws_dynamodb_table" "t" {
          name = "orders"
          hash_key = "id"
        }
    "#};
    let lookup = "data \"aws_dynamodb_table\" \"t\" { name = \"orders\" }\n";
    let repository = with_profiles(&[("a", "prod", table), ("b", "prod", lookup)]);
    // Changing `hash_key` forces replacement.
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
fn applied_rename_in_prod_warns_about_its_consumer_even_if_dev_still_declares_the_old_name() {
    let id = "vpc-0123456789abcdef0";
    let secret = json!({ "arn": "arn:aws:secretsmanager:eu-west-1:111122223333:secret:shop-y-AbCdEf", "name": "shop-y" });
    let vpc = json!({ "arn": format!("arn:aws:ec2:eu-west-1:111122223333:vpc/{id}"), "id": id, "tags": { "Name": "shop-y" }, "tags_all": { "Name": "shop-y" } });
    // The state of `prod/a` after it has applied the rename, for a secret and for a VPC.
    let applied = [("aws_secretsmanager_secret.x", secret), ("aws_vpc.x", vpc)];
    // `owners_and_consumers` starts with a topic, a secret and a VPC, so skip the topic.
    for ([owner, consumer], renamed_object) in owners_and_consumers()[1..].iter().zip(applied) {
        let repository = with_profiles(&[
            ("prod/a", "prod", owner),
            ("prod/b", "prod", consumer),
            ("dev/a", "dev", owner),
            ("dev/b", "dev", consumer),
        ]);
        repository.edit("prod/a/main.tf", "shop-x", "shop-y");
        repository.import_state("prod/a", &[renamed_object]);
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
fn ssm_parameter_edit_is_listed_as_not_checked_if_either_account_is_unknown() {
    let owner = indoc! {r#"
        resource "aws_ssm_parameter" "p" {
          name = "/db"
          value = "old"
        }
    "#};
    let reader = "data \"aws_ssm_parameter\" \"p\" { name = \"/db\" }\n";
    for stacks_with_unknown_account in [&[][..], &["a"], &["b"]] {
        let repository = Repository::new(&[("a", owner), ("b", reader)]);
        for stack in stacks_with_unknown_account {
            repository.use_profile(stack, "other");
            repository.commit();
        }
        repository.edit("a/main.tf", "old", "new");
        let report = repository.run("check --since=HEAD").out;
        assert_eq!(
            report.contains("1 edit not checked"),
            !stacks_with_unknown_account.is_empty(),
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
    // Neither stack configures the Azure provider, so their subscriptions are unknown.
    let repository = Repository::new(&[("a", group), ("b", identity)]);
    repository.write("a/main.tf", "");
    assert_contains_but_not(
        &repository.run("check --since=HEAD").out,
        "use the same subscription",
        "error[",
    );
}
