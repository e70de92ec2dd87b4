//! Tests which stack a consumer is taken to mean when others resemble the owner, and that neither
//! state nor the size of a deletion changes the answer.
//!
//! `Repository::new` commits each stack as a `main.tf` with the given code, and a `setup.tf` with
//! an S3 backend and an AWS provider. `TOPIC` declares the SNS topic `sales`, and `TOPIC_LOOKUP` is
//! a data source that reads it. Findings are written as `SEVERITY CODE STACK`.

use indoc::{formatdoc, indoc};

use super::sole_owner::{VPC_CALL, VPC_LOOKUP};
use super::*;

const ROLE: &str = indoc! {r#"
    variable "env" {}
    resource "aws_iam_role" "deploy" { name = "deploy-${var.env}" }
"#};

const ROLE_LOOKUP: &str = indoc! {r#"
    variable "env" {}
    data "aws_iam_role" "deploy" { name = "deploy-${var.env}" }
"#};

/// Commits stacks that use the AWS profile `ci`, so that their accounts are unknown.
fn with_unknown_accounts(stacks: &[(&str, &str)]) -> Repository {
    let repository = Repository::new(stacks);
    for (name, _) in stacks {
        repository.use_profile(name, "ci");
    }
    repository.commit();
    repository
}

/// Returns the errors and warnings of `check --since`, apart from `data-loss`, one per line.
fn list_failures(repository: &Repository) -> String {
    let report = repository.run("check --since=HEAD --format=concise --exclude=data-loss");
    let lines = report.out.lines();
    let failures = lines.filter(|it| it.contains(": warning[") || it.contains(": error["));
    Vec::from_iter(failures).join("\n")
}

/// Asserts that the check fails because of `consumer`, with every subset of `states`.
#[track_caller]
fn assert_breaks_with_any_state(
    repository: &Repository,
    consumer: &str,
    states: &[(&str, (&str, Value))],
) {
    for subset in 0..1 << states.len() {
        _ = fs::remove_dir_all(repository.path(".gantrycd"));
        for (at, (stack, entry)) in states.iter().enumerate() {
            if subset & 1 << at != 0 {
                repository.import_state(stack, std::slice::from_ref(entry));
            }
        }
        let failures = list_failures(repository);
        assert!(failures.contains(consumer), "{subset:b}: {failures}");
    }
}

fn attributes(service: &str, resource: &str, name: &str) -> Value {
    let arn = format!("arn:aws:{service}:111122223333:{resource}{name}");
    json!({ "arn": arn, "id": name, "name": name })
}

#[test]
fn neighbor_of_the_consumer_only_competes_if_its_name_could_match() {
    for (name, fails) in [
        ("worker-${var.env}", true),
        ("worker", true),
        ("deploy-prod", false),
    ] {
        let repository = with_unknown_accounts(&[
            ("platform/base", ROLE),
            ("apps/api", ROLE_LOOKUP),
            ("apps/worker", &ROLE.replace("deploy-${var.env}", name)),
        ]);
        repository.write("platform/base/main.tf", "");
        let failures = list_failures(&repository);
        assert_eq!(failures.contains("apps/api"), fails, "{name}");
    }
}

#[test]
fn namesake_with_other_credentials_does_not_compete() {
    let repository = with_unknown_accounts(&[
        ("platform/base", TOPIC),
        ("apps/api", TOPIC_LOOKUP),
        ("partner/api", TOPIC),
    ]);
    repository.edit("partner/api/setup.tf", r#""ci""#, r#""partner""#);
    repository.commit();
    repository.write("platform/base/main.tf", "");
    assert!(list_failures(&repository).contains("apps/api"));
}

#[test]
fn new_module_call_only_takes_over_from_a_deleted_one_with_the_same_source() {
    for (source, fails) in [("sns", true), ("vpc", false)] {
        let repository = with_unknown_accounts(&[("net", VPC_CALL), ("app", VPC_LOOKUP)]);
        let call = format!(r#"module "new" {{ source = "terraform-aws-modules/{source}/aws" }}"#);
        repository.write("net/main.tf", call);
        assert_eq!(!list_failures(&repository).is_empty(), fails, "{source}");
    }
}

#[test]
fn unrelated_module_that_is_not_downloaded_does_not_hide_a_broken_tag_lookup() {
    let subnet = r#"resource "aws_subnet" "db" { tags = { Tier = "db" } }"#;
    let call = r#"module "alerts" { source = "terraform-aws-modules/sns/aws" }"#;
    for source in ["aws_subnet", "aws_subnets"] {
        for edited in ["", &subnet.replace(r#"= "db""#, r#"= "data""#)] {
            let lookup = format!(r#"data "{source}" "db" {{ tags = {{ Tier = "db" }} }}"#);
            let repository = with_unknown_accounts(&[("net", subnet), ("app", &lookup)]);
            repository.write("net/main.tf", format!("{edited}\n{call}"));
            assert_eq!(repository.new_findings(), ["warning breaks-reader net"]);
        }
    }
}

#[test]
fn deleting_a_directory_breaks_the_consumers_of_its_uncertain_names() {
    let from_file = TOPIC.replace(r#"= "sales""#, r#"= file("${path.module}/../name.txt")"#);
    for (owner, consumer) in [
        (ROLE, ROLE_LOOKUP),
        (VPC_CALL, VPC_LOOKUP),
        (&from_file, TOPIC_LOOKUP),
    ] {
        let repository = with_unknown_accounts(&[("base", owner), ("app", consumer)]);
        repository.write("name.txt", "sales");
        repository.commit();
        repository.delete_directory("base");
        assert_eq!(repository.new_findings(), ["warning missing-stack app"]);
    }
}

#[test]
fn deletion_in_one_environment_only_breaks_the_consumer_in_that_environment() {
    for (owner, consumer) in [
        (TOPIC, TOPIC_LOOKUP),
        (ROLE, ROLE_LOOKUP),
        (VPC_CALL, VPC_LOOKUP),
    ] {
        for [own, other] in [["dev", "prod"], ["Dev1", "Prod1"], ["blue", "green"]] {
            let repository = with_unknown_accounts(&[
                (&format!("{own}/base"), owner),
                (&format!("{own}/app"), consumer),
                (&format!("{other}/base"), owner),
                (&format!("{other}/app"), consumer),
            ]);
            repository.write(&format!("{own}/base/main.tf"), "");
            assert_contains_but_not(&list_failures(&repository), &format!("{own}/app"), other);
        }
    }
}

#[test]
fn consumer_of_several_possible_owners_only_breaks_if_all_of_them_lose_the_object() {
    let repository = with_unknown_accounts(&[("dev", ROLE), ("prod", ROLE), ("app", ROLE_LOOKUP)]);
    repository.write("dev/main.tf", "");
    assert_eq!(repository.new_findings(), ["information breaks-reader dev"]);
    repository.write("prod/main.tf", "");
    assert!(list_failures(&repository).contains("app"));
}

#[test]
fn state_of_either_stack_keeps_the_warning_about_a_name_with_an_unknown_variable() {
    let repository = with_unknown_accounts(&[("base", ROLE), ("app", ROLE_LOOKUP)]);
    // An object of another type doesn't stand in for the role.
    let namesake = ROLE.replace("aws_iam_role", "aws_iam_group");
    repository.write(
        "base/group.tf",
        namesake.replace(r#"variable "env" {}"#, ""),
    );
    repository.commit();
    repository.write("base/main.tf", r#"variable "env" {}"#);
    let role = attributes("iam:", "role/", "deploy-prod");
    let states = [
        ("base", ("aws_iam_role.deploy", role.clone())),
        ("app", ("data.aws_iam_role.deploy", role)),
    ];
    assert_breaks_with_any_state(&repository, "app", &states);
}

#[test]
fn arn_with_an_unknown_account_is_matched_in_its_own_environment_with_any_state() {
    let role = r#"resource "aws_iam_role" "deploy" { name = "shop-deploy" }"#;
    let project = indoc! {r#"
        data "aws_caller_identity" "own" {}
        resource "aws_codebuild_project" "deploy" {
          service_role = "arn:aws:iam::${data.aws_caller_identity.own.account_id}:role/shop-deploy"
        }
    "#};
    let recorded = (
        "aws_iam_role.deploy",
        attributes("iam:", "role/", "shop-deploy"),
    );
    let repository = with_unknown_accounts(&[
        ("dev/base", role),
        ("dev/app", project),
        ("prod/base", role),
        ("prod/app", project),
    ]);
    repository.write("dev/base/main.tf", "");
    repository.import_state("prod/base", std::slice::from_ref(&recorded));
    assert_contains_but_not(&list_failures(&repository), "dev/app", "prod");
    let states = [("dev/base", recorded)];
    assert_breaks_with_any_state(&repository, "dev/app", &states);
    assert_contains_but_not(&list_failures(&repository), "dev/app", "prod");
    repository.delete_directory("dev/base");
    assert_contains_but_not(&list_failures(&repository), "dev/app", "prod");
}

#[test]
fn deleting_a_stack_whose_backend_is_left_to_init_breaks_the_reader_of_its_output() {
    let reader = indoc! {r#"
        data "terraform_remote_state" "network" {
          backend = "gcs"
          config  = { bucket = "states", prefix = "live/network" }
        }
        output "id" { value = data.terraform_remote_state.network.outputs.id }
    "#};
    let repository =
        Repository::new(&[("network", r#"output "id" { value = 1 }"#), ("app", reader)]);
    repository.write("network/setup.tf", "terraform {\n  backend \"gcs\" {}\n}\n");
    repository.commit();
    repository.delete_directory("network");
    assert_eq!(repository.new_findings(), ["warning missing-stack app"]);
}

#[test]
fn state_keeps_the_warning_about_a_renamed_module_that_is_not_downloaded() {
    let call = indoc! {r#"
        module "m" {
          source = "terraform-aws-modules/sns/aws"
          name   = "shop-sales"
        }
    "#};
    let lookup = TOPIC_LOOKUP.replace(r#"= "sales""#, r#"= "shop-sales""#);
    let repository = with_unknown_accounts(&[("base", call), ("app", &lookup)]);
    repository.edit("base/main.tf", "shop-sales", "shop-orders");
    let topic = attributes("sns:eu-west-1", "", "shop-sales");
    let states = [
        ("base", ("module.m.aws_sns_topic.this", topic.clone())),
        ("app", ("data.aws_sns_topic.sales", topic)),
    ];
    assert_breaks_with_any_state(&repository, "app", &states);
}

#[test]
fn module_name_without_separators_is_only_a_clue_if_it_is_computed() {
    let lookup = TOPIC_LOOKUP.replace(r#"= "sales""#, r#"= "prodsales""#);
    for (name, fails) in [("${var.env}sales", true), ("prodsales", false)] {
        let call = formatdoc! {r#"
            variable "env" {{}}
            module "topic" {{
              source = "terraform-aws-modules/sns/aws"
              name   = "{name}"
            }}
        "#};
        let repository = with_unknown_accounts(&[("base", &call), ("app", &lookup)]);
        repository.write("base/terraform.tfvars", r#"env = "prod""#);
        repository.commit();
        repository.edit("base/main.tf", "sales", "orders");
        assert_eq!(!list_failures(&repository).is_empty(), fails, "{name}");
    }
}

#[test]
fn default_of_a_new_variable_is_assumed_with_or_without_state() {
    let repository = with_unknown_accounts(&[("base", TOPIC), ("app", TOPIC_LOOKUP)]);
    let code = formatdoc! {r#"
        variable "topic" {{ default = "orders" }}
        {}
    "#, TOPIC.replace(r#"= "sales""#, "= var.topic")};
    repository.write("base/main.tf", code);
    let topic = attributes("sns:eu-west-1", "", "sales");
    let states = [
        ("base", ("aws_sns_topic.sales", topic.clone())),
        ("app", ("data.aws_sns_topic.sales", topic)),
    ];
    assert_breaks_with_any_state(&repository, "app", &states);

    repository.write("base/terraform.tfvars", r#"topic = "sales""#);
    assert_eq!(repository.new_findings(), NOTHING);
    fs::remove_file(repository.path("base/terraform.tfvars")).unwrap();
    repository.edit("base/main.tf", "orders", "sales");
    assert_eq!(repository.new_findings(), NOTHING);
}

#[test]
fn image_url_refers_to_a_repository_with_an_everyday_name() {
    let registry = r#"resource "aws_ecr_repository" "r" { name = "backend" }"#;
    let function = indoc! {r#"
        data "aws_caller_identity" "own" {}
        resource "aws_lambda_function" "api" {
          image_uri = "${data.aws_caller_identity.own.account_id}.dkr.ecr.eu-west-1.amazonaws.com/backend:v1"
        }
    "#};
    let repository = with_unknown_accounts(&[("registry", registry), ("app", function)]);
    repository.write("registry/main.tf", "");
    assert!(list_failures(&repository).contains("app"));
}

#[test]
fn data_source_returns_the_providers_project_unless_it_selects_another() {
    let provider = "provider \"google\" { project = \"shop-prod\" }\n";
    let topic = format!(r#"{provider}resource "google_pubsub_topic" "t" {{ name = "orders" }}"#);
    for (source, arguments, attribute, fails) in [
        ("google_client_config", "", "project", true),
        ("google_project", "", "project_id", true),
        (
            "google_project",
            r#"project_id = "other-prod""#,
            "project_id",
            false,
        ),
    ] {
        let subscription = formatdoc! {r#"
            {provider}
            data "{source}" "own" {{ {arguments} }}
            resource "google_pubsub_subscription" "s" {{
              topic = "projects/${{data.{source}.own.{attribute}}}/topics/orders"
            }}
        "#};
        let repository = Repository::new(&[("base", &topic), ("app", &subscription)]);
        repository.write("base/main.tf", provider);
        let failures = list_failures(&repository);
        assert_eq!(failures.contains("app"), fails, "{source} {arguments}");
    }
}

#[test]
fn data_source_returns_the_providers_subscription_unless_it_selects_another() {
    let provider =
        r#"provider "azurerm" { subscription_id = "11111111-2222-3333-4444-555555555555" }"#;
    let vault = formatdoc! {r#"
        {provider}
        resource "azurerm_key_vault" "main" {{
          name                = "shop-vault"
          resource_group_name = "shop"
        }}
    "#};
    let other = r#"subscription_id = "99999999-2222-3333-4444-555555555555""#;
    let by_guid = "/subscriptions/${data.SOURCE.own.subscription_id}";
    for (source, arguments, prefix, fails) in [
        ("azurerm_client_config", "", by_guid, true),
        ("azurerm_subscription", "", "${data.SOURCE.own.id}", true),
        ("azurerm_subscription", other, by_guid, false),
    ] {
        let prefix = prefix.replace("SOURCE", source);
        let assignment = formatdoc! {r#"
            {provider}
            data "{source}" "own" {{ {arguments} }}
            resource "azurerm_role_assignment" "read" {{
              scope = "{prefix}/resourceGroups/shop/providers/Microsoft.KeyVault/vaults/shop-vault"
            }}
        "#};
        let repository = Repository::new(&[("base", &vault), ("app", &assignment)]);
        repository.edit("base/main.tf", "shop-vault", "store-vault");
        let failures = list_failures(&repository);
        assert_eq!(failures.contains("app"), fails, "{source} {arguments}");
        // The result is the same if neither stack names its subscription.
        let repository = Repository::new(&[
            ("base", &vault.replace(provider, "")),
            ("app", &assignment.replace(provider, "")),
        ]);
        repository.edit("base/main.tf", "shop-vault", "store-vault");
        let failures = list_failures(&repository);
        assert_eq!(failures.contains("app"), fails, "{source} {arguments}");
    }
}

#[test]
fn role_with_an_unknown_name_still_reveals_its_account() {
    for (account, is_duplicate) in [
        ("111122223333", true),
        ("444455556666", false),
        ("${var.role}", false),
    ] {
        let repository = Repository::new(&[("a", TOPIC), ("b", TOPIC)]);
        repository.write("b/role.tf", r#"variable "role" {}"#);
        repository.edit(
            "b/setup.tf",
            r#"allowed_account_ids = ["111122223333"]"#,
            &format!(r#"assume_role {{ role_arn = "arn:aws:iam::{account}:role/${{var.role}}" }}"#),
        );
        let findings = repository.findings("--only=duplicate-identity");
        assert_eq!(!findings.is_empty(), is_duplicate, "{account}");
    }
}

#[test]
fn project_can_only_be_attached_to_one_shared_vpc() {
    let attach = |host: &str, service: &str| {
        formatdoc! {r#"
            resource "google_compute_shared_vpc_service_project" "app" {{
              host_project    = "{host}"
              service_project = "{service}"
            }}
        "#}
    };
    for (service, conflicts) in [("shop-app", true), ("shop-web", false)] {
        let [first, second] = [attach("host-a", "shop-app"), attach("host-b", service)];
        let repository = Repository::new(&[("a", &first), ("b", &second)]);
        let findings = repository.findings("--only=same-slot");
        assert_eq!(!findings.is_empty(), conflicts, "{service}");
    }
}

#[test]
fn replacing_workspaces_with_directories_abandons_their_states_despite_an_empty_default() {
    let topic = |name: &str| TOPIC.replace(r#"= "sales""#, &format!(r#"= "sales-{name}""#));
    let repository = Repository::new(&[("svc", &topic("${terraform.workspace}"))]);
    repository.import_state("svc", &[]);
    for name in ["dev", "prod"] {
        let recorded = attributes("sns:eu-west-1", "", &format!("sales-{name}"));
        repository.import_state(&format!("svc@{name}"), &[("aws_sns_topic.sales", recorded)]);
        repository.add_stack(&format!("envs/{name}"), &topic(name));
    }
    repository.delete_directory("svc");
    let findings = repository.findings("--since=HEAD --only=abandoned-state");
    assert_eq!(findings.len(), 2, "{findings:?}");
}
