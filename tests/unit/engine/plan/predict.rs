//! Tests for predicting what the next apply does to a resource, by comparing its block with the
//! state.
//!
//! In a fixture, `#- path` starts a file. A line of state is a resource address, followed by
//! `arn=…`, other attributes as `.NAME=…`, and the keys of Terraform's resource identity as
//! `@KEY=…`. The current name of an object is usually read from its ARN. Variables without a value
//! are unknown.

mod data_sources;
mod edits;
mod removal;
mod replacements;

use gantrycd_identity::OnConflict;
use gantrycd_plan::Action::{Create, Destroy, Forget, Import, Keep, Rename, Replace, Unknown};
use gantrycd_plan::{Action, Change, IdentityAfter, PlanReason};
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const PROVIDER: &str = "provider \"aws\" { region = \"eu-west-1\" }\n";
/// The log group `/shop/app`, as a line of a fixture's state.
const LOGS: &str =
    "aws_cloudwatch_log_group.x arn=arn:aws:logs:eu-west-1:111122223333:log-group:/shop/app";

/// Returns the predicted change for each resource instance in a stack: first those in `state`, and
/// then the new ones.
fn changes(configuration: &str, state: &str) -> Vec<Change> {
    let text = formatdoc! {"
        #- terraform.tfstate
        {state}
        #- main.tf
        {configuration}
    "};
    let snapshot = Fixture::new(&text).snapshot();
    snapshot
        .stacks
        .plan_at(0)
        .rows
        .unpack_all()
        .iter()
        .map(|row| row.change.clone())
        .collect()
}

/// Returns the predicted change for the only resource in `state`, which must be named `x`. Its
/// block contains `arguments`, and `more` is the rest of the configuration.
fn change(state: &str, arguments: &str, more: &str) -> Change {
    let (resource_type, _) = state.split_once('.').unwrap();
    let configuration = formatdoc! {r#"
        resource "{resource_type}" "x" {{
          {arguments}
        }}
        {more}"#};
    changes(&configuration, state).remove(0)
}

/// Returns the resource's ID after the apply, if it changes to a known one.
fn planned_id(change: &Change) -> Option<&str> {
    match &change.identity_after {
        IdentityAfter::Changed(Ok(identity)) => Some(&identity.id),
        _ => None,
    }
}

/// Checks predictions for the only resource in `state`. Each case is the block's arguments, the
/// expected action, and the explanation given for it.
#[track_caller]
fn check_causes(state: &str, cases: &[(&str, Action, &str)]) {
    for (arguments, action, cause) in cases {
        let change = change(state, arguments, PROVIDER);
        let found = change.evidence.describe_cause().unwrap_or_default();
        assert_eq!((change.action, &*found), (*action, *cause), "{arguments}");
    }
}

#[test]
fn predicted_replacement_or_destruction_names_the_argument_that_causes_it() {
    // The state has instance 1 of an object with the key `b/c` in the bucket `a`. The provider
    // removes extra slashes from a key.
    check_causes(
        "aws_s3_object.x[1] arn=arn:aws:s3:::a/b/c",
        &[
            (
                indoc! {r#"
                    count = 2
                    bucket = "a"
                    key = "b/c""#},
                Keep,
                "",
            ),
            (
                indoc! {r#"
                    count = 2
                    bucket = "a"
                    key = "/b//c""#},
                Keep,
                "",
            ),
            (
                indoc! {r#"
                    count = 2
                    bucket = "z"
                    key = "b/c""#},
                Replace,
                "`bucket` changes",
            ),
            (
                indoc! {r#"
                    count = 2
                    bucket = var.b
                    key = "c""#},
                Replace,
                "`key` changes",
            ),
            ("count = 0", Destroy, "`count` is 0"),
            (
                "count = 1",
                Destroy,
                "its index is out of range for `count`",
            ),
            (
                "for_each = {}",
                Destroy,
                "its key is no longer in `for_each`",
            ),
            (
                "",
                Destroy,
                "its block no longer uses `count` or `for_each`",
            ),
        ],
    );
    check_causes(
        LOGS,
        &[
            (
                "lifecycle { enabled = false }",
                Destroy,
                "`enabled` is false",
            ),
            (r#"region = "eu-north-1""#, Replace, "`region` changes"),
        ],
    );
}

#[test]
fn iam_user_is_renamed_in_place_but_a_role_is_replaced() {
    // The user is called `ci` and has the path `/a/b/`. An omitted or null `path` means `/`.
    let user = "aws_iam_user.x arn=arn:aws:iam::111122223333:user/a/b/ci";
    check_causes(
        user,
        &[
            (
                indoc! {r#"
                    name = "ci"
                    path = "/a/b/""#},
                Keep,
                "",
            ),
            (
                indoc! {r#"
                    name = "i"
                    path = "/a/b/""#},
                Rename,
                "`name` changes",
            ),
            (r#"name = "ci""#, Rename, "`path` changes"),
            ("path = null", Rename, "`path` changes"),
            ("path = var.p", Keep, ""),
            (
                indoc! {r#"
                    name = "ci"
                    lifecycle { ignore_changes = [path] }"#},
                Keep,
                "",
            ),
        ],
    );
    // A tainted user is replaced anyway. So is a role with the same name and path, because roles
    // can't be renamed.
    for replaced in [format!("{user} tainted"), user.replace("user", "role")] {
        check_causes(&replaced, &[(r#"name = "ci""#, Replace, "`path` changes")]);
    }
}

#[test]
fn omitting_an_argument_that_the_provider_computes_is_not_a_change() {
    // The service `web` is in the cluster `shop`.
    check_causes(
        "aws_ecs_service.x arn=arn:aws:ecs:eu-west-1:111122223333:service/shop/web",
        &[
            (r#"name = "web""#, Keep, ""),
            (
                indoc! {r#"
                    name = "web"
                    cluster = "default""#},
                Replace,
                "`cluster` changes",
            ),
        ],
    );
}

#[test]
fn renaming_forces_replacement_even_if_the_name_is_only_part_of_the_object_id() {
    // Each object is called `shop-db`, which is only one part of its ID.
    for state in [
        "aws_secretsmanager_secret.x \
         arn=arn:aws:secretsmanager:eu-west-1:111122223333:secret:shop-db-Ab12Cd",
        "aws_lb.x \
         arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/shop-db/50dc6c49",
        "aws_wafv2_ip_set.x arn=arn:aws:wafv2:eu-west-1:111122223333:regional/ipset/shop-db/a1-b2",
        "aws_iam_role_policy.x @account_id=111122223333 @role=r @name=shop-db",
    ] {
        check_causes(
            state,
            &[
                (r#"name = "shop-db""#, Keep, ""),
                (r#"name_prefix = "shop""#, Replace, "`name_prefix` changes"),
                (r#"name = "shop""#, Replace, "`name` changes"),
            ],
        );
    }
}

#[test]
fn end_of_a_secret_name_is_not_mistaken_for_its_random_suffix() {
    // A secret's ARN normally ends in a random suffix such as `-Ab12Cd`, but `-db` isn't one.
    let state = "aws_secretsmanager_secret.x \
                 arn=arn:aws:secretsmanager:eu-west-1:111122223333:secret:shop-db";
    check_causes(state, &[(r#"name = "shop-db""#, Keep, "")]);
}

#[test]
fn equivalent_spellings_of_a_dns_name_do_not_force_replacement() {
    // The state may hold the record's short name or its full name.
    for recorded in ["www", "www.shop.test"] {
        let state = format!(
            "aws_route53_record.x @account_id=111122223333 @zone_id=Z @type=A @name={recorded}"
        );
        check_causes(
            &state,
            &[
                (r#"name = "WWW.shop.test.""#, Keep, ""),
                (r#"name = "www""#, Keep, ""),
                (r#"name = "www.${var.zone}.""#, Keep, ""),
                (r#"name = "api.shop.test""#, Replace, "`name` changes"),
            ],
        );
    }
}

#[test]
fn partly_unknown_name_forces_replacement_if_its_known_parts_differ() {
    let more = indoc! {r#"
        variable "p" { default = "other" }
        locals {
          web  = "${var.p}/web"
          loop = "${local.loop}${local.loop}"
        }
    "#};
    // The name in the state is `/shop/app`, and `var.p` may be overridden with any value.
    for (name, expected) in [
        // No value of `var.p` makes these end in `/app`.
        (r#""/${var.p}/web""#, Replace),
        (r#""/${local.web}""#, Replace),
        (r#"format("/%s/%s", var.p, "web")"#, Replace),
        (r#"join("/", ["", var.p, "web"])"#, Replace),
        (r#"coalesce(null, "", lower(local.web))"#, Replace),
        ("true ? local.web : null", Replace),
        // These could produce `/shop/app`, unless they start with `/web`.
        (r#""/${var.p}/app""#, Keep),
        (r#"lower("/${var.p}/APP")"#, Keep),
        (r#"join("/", ["", var.p, "app"])"#, Keep),
        (r#"format("/%s/%.3s", var.p, "apple")"#, Keep),
        (r#"format("/shop/%02d", var.p)"#, Keep),
        (r#"format("/web/%02d", var.p)"#, Replace),
        (r#""/shop/%{if var.p}a%{endif}pp""#, Keep),
        (r#""/web/%{if var.p}a%{endif}pp""#, Replace),
        // Nothing is known about these results.
        (r#"replace(local.web, "web", "app")"#, Keep),
        (r#"var.p == "other" ? local.web : null"#, Keep),
        ("coalesce(var.p, local.web)", Keep),
        ("var.p", Keep),
        ("local.loop", Keep),
        // The name differs, but the change is ignored.
        ("local.web\nlifecycle { ignore_changes = all }", Keep),
    ] {
        let change = change(LOGS, &format!("name = {name}"), &[PROVIDER, more].concat());
        assert_eq!(change.action, expected, "{name}");
        assert_eq!(planned_id(&change), None, "the default is not certain");
    }
}

#[test]
fn partly_unknown_name_passed_into_a_module_can_still_force_replacement() {
    // The name in the state is `/shop/app`, so it can't end in `/web`.
    for (suffix, expected) in [("web", Replace), ("app", Keep)] {
        let files = formatdoc! {r#"
            variable "p" {{}}
            module "m" {{
              source = "./m"
              name   = "${{var.p}}/{suffix}"
            }}
            #- m/main.tf
            variable "name" {{ type = string }}
            resource "aws_cloudwatch_log_group" "x" {{ name = var.name }}"#};
        assert_eq!(
            changes(&files, &format!("module.m.{LOGS}"))[0].action,
            expected
        );
    }
}

#[test]
fn planned_action_is_unknown_if_the_provider_region_or_account_differs_from_the_state() {
    // The log group is in `eu-west-1`, in account 111122223333. Each case is the body of the
    // provider block, that of the resource, and the action.
    for (provider, arguments, expected) in [
        (r#"region = "eu-north-1""#, r#"name = "/shop/app""#, Unknown),
        (r#"region = "eu-north-1""#, r#"name = "/new""#, Unknown),
        (r#"allowed_account_ids = ["999999999999"]"#, "", Unknown),
        // The resource's own `region` overrides the provider's.
        (r#"region = "eu-north-1""#, r#"region = "eu-west-1""#, Keep),
    ] {
        let change = change(
            LOGS,
            arguments,
            &format!(r#"provider "aws" {{ {provider} }}"#),
        );
        assert_eq!(change.action, expected, "{provider} {arguments}");
        assert_eq!(change.identity_after, IdentityAfter::Unchanged);
    }
}

#[test]
fn unset_provider_region_is_inferred_from_resources_in_the_state() {
    let logs = r#"resource "aws_cloudwatch_log_group" "x" {}"#;
    let alias = indoc! {r#"
        provider "aws" {
          alias  = "us"
          region = "us-east-1"
        }"#};
    let two_regions = format!("{LOGS}\naws_vpc.v arn=arn:aws:ec2:us-east-1:111122223333:vpc/v");
    let role = "aws_iam_role.r arn=arn:aws:iam::111122223333:role/r";
    let recorded_region = format!("{role}\ndata.aws_region.r .id=eu-west-1");
    // The provider sets no region. Each case is some blocks, their state, and whether the
    // provider's region can be inferred from them.
    for (blocks, state, is_known) in [
        (logs, LOGS, true),
        // A resource that sets its own region, or has no block, says nothing about the provider.
        (
            &logs.replace("{}", r#"{ region = "eu-west-1" }"#),
            LOGS,
            false,
        ),
        (&logs.replace("{}", "{ region = var.r }"), LOGS, false),
        ("", LOGS, false),
        // `aws_region` reveals it, unless it asks for a specific region or has no recorded result.
        (r#"data "aws_region" "r" {}"#, &recorded_region, true),
        (
            r#"data "aws_region" "r" { name = "eu-west-1" }"#,
            &recorded_region,
            false,
        ),
        (
            r#"data "aws_region" "r" {}"#,
            &format!("{role}\ndata.aws_region.r"),
            false,
        ),
        // Two regions contradict each other, unless the VPC's comes from its own argument or from
        // another provider configuration.
        (
            &formatdoc! {r#"
                {logs}
                resource "aws_vpc" "v" {{}}"#},
            &two_regions,
            false,
        ),
        (
            &formatdoc! {r#"
                {logs}
                resource "aws_vpc" "v" {{ region = "us-east-1" }}"#},
            &two_regions,
            true,
        ),
        (
            &formatdoc! {r#"
                {logs}
                {alias}
                resource "aws_vpc" "v" {{ provider = aws.us }}"#},
            &two_regions,
            true,
        ),
    ] {
        // The ARN of this new topic can only be predicted if the region is known.
        let topic = indoc! {r#"
            provider "aws" {}
            resource "aws_sns_topic" "t" { name = "t" }"#};
        let changes = changes(&format!("{topic}\n{blocks}"), state);
        let expected = is_known.then_some("arn:aws:sns:eu-west-1:111122223333:t");
        assert_eq!(changes.iter().find_map(planned_id), expected, "{blocks}");
    }
}

#[test]
fn creating_an_existing_object_fails_or_adopts_it_depending_on_the_type() {
    // Each case is the type of a new resource, an extra argument, and what the apply does if the
    // object already exists.
    for (resource_type, more, expected) in [
        ("sqs_queue", "", Some(OnConflict::AdoptsIfEqual)),
        ("cloudwatch_event_rule", "", Some(OnConflict::Adopts)),
        ("ssm_parameter", "", Some(OnConflict::Fails)),
        (
            "ssm_parameter",
            "overwrite = true",
            Some(OnConflict::Adopts),
        ),
        // The outcome is unknown if `overwrite` is.
        ("ssm_parameter", "overwrite = var.o", None),
    ] {
        let block = formatdoc! {r#"
            {PROVIDER}resource "aws_{resource_type}" "n" {{
              name = "n"
              {more}
            }}"#};
        // The first change is for the log group, whose ARN reveals the account.
        let new_resource = &changes(&block, LOGS)[1];
        assert_eq!(new_resource.on_conflict, expected, "{block}");
    }
}

#[test]
fn prevent_destroy_is_the_reason_for_keeping_an_object_only_if_it_blocks_a_destroy() {
    // Each case is the log group's arguments, and whether `prevent_destroy` makes the plan fail, as
    // it does for a destroy or a replacement. The object is kept either way.
    for (arguments, fails) in [("count = 0", true), (r#"name = "new""#, true), ("", false)] {
        let arguments = format!("{arguments}\nlifecycle {{ prevent_destroy = true }}");
        let change = change(LOGS, &arguments, PROVIDER);
        assert_eq!((change.action, change.on_conflict), (Keep, None));
        assert_eq!(change.reason() == Some(PlanReason::PreventDestroy), fails);
    }
}

#[test]
fn removed_resource_loses_its_identity_unless_its_deletion_is_uncertain() {
    for (resource_type, action, identity) in [
        // The provider never deletes a default security group, but may delete a default VPC.
        ("aws_default_security_group", Forget, IdentityAfter::Gone),
        ("aws_default_vpc", Unknown, IdentityAfter::Unchanged),
        ("aws_vpc", Destroy, IdentityAfter::Gone),
    ] {
        let change = change(
            &format!("{resource_type}.x arn=arn:aws:ec2:eu-west-1:111122223333:x/y"),
            "count = 0",
            "",
        );
        assert_eq!((change.action, change.identity_after), (action, identity));
    }
}

#[test]
fn type_constraint_on_a_module_output_converts_its_value() {
    // Each case is the output's type, its value, the log group's arguments, and the action if the
    // type is omitted. With the type, the converted value leaves the log group as it is.
    for (constraint, value, arguments, without_type) in [
        (
            r#"object({ n = optional(string, "/shop/app") })"#,
            "{}",
            r#"name = try(module.m.o.n, "other")"#,
            Replace,
        ),
        (
            "bool",
            r#""true""#,
            "count = module.m.o == true ? 1 : 0",
            Destroy,
        ),
        (
            "set(string)",
            r#"["app"]"#,
            r#"name = [for k, v in module.m.o : "/shop/${k}"][0]"#,
            Replace,
        ),
    ] {
        for (line, expected) in [
            (format!("type = {constraint}"), Keep),
            (String::new(), without_type),
        ] {
            let module = formatdoc! {r#"
                module "m" {{ source = "./m" }}
                #- m/main.tf
                output "o" {{
                  {line}
                  value = {value}
                }}
            "#};
            assert_eq!(
                change(LOGS, arguments, &module).action,
                expected,
                "{module}"
            );
        }
    }
}

#[test]
fn import_block_in_a_child_module_is_predicted_as_an_import() {
    // Each case is the `to` and `id` of the import, and then the bucket's action and what happens
    // if it already exists.
    for (to, id, expected) in [
        ("aws_s3_bucket.b", "var.name", (Import, None)),
        (
            "aws_s3_bucket.b",
            r#""arn:aws:s3:::${var.name}""#,
            (Import, None),
        ),
        // The import targets another resource, so the bucket is created.
        (
            "aws_s3_bucket.other",
            "var.name",
            (Create, Some(OnConflict::Fails)),
        ),
    ] {
        let files = formatdoc! {r#"
            module "m" {{
              source   = "./m"
              for_each = toset(["logs"])
              name     = each.key
            }}
            #- m/main.tf
            variable "name" {{}}
            resource "aws_s3_bucket" "b" {{ bucket = var.name }}
            import {{
              to = {to}
              id = {id}
            }}"#};
        // The first change is for the unrelated log group.
        let [_, change] = changes(&files, LOGS).try_into().unwrap();
        assert_eq!((change.action, change.on_conflict), expected, "{to} {id}");
        assert_eq!(planned_id(&change), Some("arn:aws:s3:::logs"));
    }
}

#[test]
fn dashboard_is_identified_by_its_arn_if_state_has_no_resource_identity() {
    let arn = "arn:aws:cloudwatch::111122223333:dashboard/d";
    let identity = "@account_id=111122223333 @region=eu-west-1 @dashboard_name=d";
    // Each case is the dashboard's attributes in the state, and the ID derived from them.
    for (attributes, expected) in [
        (format!(".dashboard_arn={arn}"), Some(arn)),
        (
            format!(".dashboard_arn={arn} {identity}"),
            Some("aws:111122223333:eu-west-1:dashboard_name=d"),
        ),
        (String::new(), None),
    ] {
        let state = format!("aws_cloudwatch_dashboard.x {attributes}");
        let snapshot = Fixture::new(&format!("#- terraform.tfstate\n{state}\n")).snapshot();
        let recorded = snapshot.stacks.plan_at(0).rows[0].recorded_claim();
        assert_eq!(recorded.map(|it| &*it.id), expected);
        // A new name is only detected if there is an ID to compare it with.
        let action = change(&state, r#"dashboard_name = "e""#, PROVIDER).action;
        assert_eq!(action == Replace, expected.is_some());
    }
}

#[test]
fn prediction_explains_that_terragrunt_or_an_unreadable_file_may_hide_a_resource_block() {
    // The log group has no block, but each of these files could be hiding one. Each case is a file
    // (its name on the first line, and then its content), and the end of the explanation.
    for (file, expected) in [
        (
            indoc! {r#"
                terragrunt.hcl
                terraform { source = get_env("S") }"#},
            "Terragrunt may add files",
        ),
        ("broken.tf\nresource {", "could not be read"),
    ] {
        let reason = changes(&format!("{PROVIDER}#- {file}"), LOGS)[0]
            .reason()
            .unwrap();
        let text = reason.describe(gantrycd_identity::TagScheme::for_provider("aws"));
        assert!(text.ends_with(expected), "{text}");
    }
}
