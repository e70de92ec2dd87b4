//! Tests for `breaks-reader` with objects that another stack refers to by a unique name, such as a
//! hostname or email address, and with consumers that break even if the object is recreated with
//! the same ID. States are written with one resource per line, as `ADDRESS .ATTRIBUTE=VALUE`.

use gantrycd_checks::Finding;
use gantrycd_support::fixture::{Fixture, run_without_data_loss};
use indoc::{formatdoc, indoc};

const OTHER_REPOSITORY: &str = "github.com/acme/payments/";
const EMAIL: &str = "api@shop-4821.iam.gserviceaccount.com";
const PRINCIPAL: &str = "7a1c2e30-5b4d-4c6e-8f90-a1b2c3d4e5f6";
const GROUP: &str = "/subscriptions/0a1c2e30-5b4d-4c6e-8f90-a1b2c3d4e5f6/resourceGroups/g";
const BALANCER: &str = "aws_lb.old .dns_name=web-1.eu-west-1.elb.amazonaws.com \
    arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/0a1b";
const RECORD: &str =
    "aws_route53_record.www .alias.name=dualstack.web-1.eu-west-1.elb.amazonaws.com";

const PROVIDERS: &str = indoc! {r#"
    provider "aws" {
      region              = "eu-west-1"
      allowed_account_ids = ["111122223333"]
    }
    provider "google" {
      project = "shop-4821"
      region  = "europe-west1"
    }
    provider "azurerm" { subscription_id = "0a1c2e30-5b4d-4c6e-8f90-a1b2c3d4e5f6" }
"#};

/// Returns the findings for the stacks `a` and `b`, each given as its state and its configuration.
/// The path of `b` starts with `prefix`, which can place it in another repository.
fn findings_for(
    prefix: &str,
    (a_state, a): (&str, &str),
    (b_state, b): (&str, &str),
) -> Vec<Finding> {
    let fixture = Fixture::new(&formatdoc! {"
        #- a/terraform.tfstate
        {a_state}
        #- a/main.tf
        {PROVIDERS}{a}
        #- {prefix}b/terraform.tfstate
        {b_state}
        #- {prefix}b/main.tf
        {PROVIDERS}{b}
    "});
    run_without_data_loss(&fixture.snapshot(), &Default::default())
}

/// Returns the verb in the finding's title, such as "destroys" in "The next apply destroys …", or
/// "" if there is no finding. Asserts that it's the same when the consumer is in another
/// repository. `owner` is the state and configuration of stack `a`, and `user` is the resource in
/// the state of `b`.
#[track_caller]
fn reported_verb(owner: (&str, &str), user: &str) -> String {
    // Declare the consumer with unknown arguments, so that only its state shows what it uses.
    let (resource_type, rest) = user.split_once('.').unwrap();
    let (label, values) = rest.split_once(' ').unwrap();
    let names = values.split(' ').filter_map(|it| it.strip_prefix('.'));
    let names = names.map(|it| it.split(['.', '=', '[']).next().unwrap());
    let body = String::from_iter(names.map(|name| format!("{name} = var.unknown\n")));
    let block = formatdoc! {r#"
        variable "unknown" {{}}
        resource "{resource_type}" "{label}" {{
        {body}}}"#};
    let [here, elsewhere] = ["", OTHER_REPOSITORY].map(|prefix| {
        let findings = findings_for(prefix, owner, (user, &block));
        let verbs = findings
            .iter()
            .map(|it| it.text.title.split(' ').nth(3).unwrap());
        String::from_iter(verbs)
    });
    assert_eq!(here, elsewhere, "{user}");
    here
}

fn service_account() -> String {
    format!(
        "google_service_account.old .id=projects/shop-4821/serviceAccounts/{EMAIL} \
         .email={EMAIL}"
    )
}

#[test]
fn destroying_an_object_referenced_by_a_unique_name_is_reported() {
    let repository = "aws_ecr_repository.old arn=arn:aws:ecr:eu-west-1:111122223333:repository/api \
        .repository_url=111122223333.dkr.ecr.eu-west-1.amazonaws.com/api";
    let task = |image| {
        format!(
            r#"aws_ecs_task_definition.t .container_definitions=[{{"image":"111122223333.dkr.ecr.eu-west-1.amazonaws.com/{image}"}}]"#
        )
    };
    let app = format!(
        "azurerm_linux_web_app.old .id={GROUP}/providers/Microsoft.Web/sites/web \
         .identity.principal_id={PRINCIPAL}"
    );
    let group = format!("azuread_group.old .object_id={PRINCIPAL}");
    let assignment = format!("azurerm_role_assignment.r .principal_id={PRINCIPAL}");
    let bucket = "aws_s3_bucket.old arn=arn:aws:s3:::shop-logs";
    let account = service_account();
    for (owner, user, expected) in [
        (BALANCER, RECORD, "destroys"),
        (BALANCER, &RECORD.replace("web-1", "web-2"), ""),
        (repository, &task("api:1.2"), "destroys"),
        (repository, &task("api-docs:1.2"), ""),
        (&app, &assignment, "destroys"),
        (&group, &assignment, "destroys"),
        (&app, &format!("azurerm_x.r .token={PRINCIPAL}"), ""),
        (
            bucket,
            "aws_athena_database.d .output=s3://shop-logs/a",
            "destroys",
        ),
        (
            &account,
            &format!("google_x.s .template.service_account={EMAIL}"),
            "destroys",
        ),
        (
            &account,
            &format!("google_x.s .members[]=serviceAccount:{EMAIL}"),
            "destroys",
        ),
        (
            &account,
            &format!("google_x.s .annotations.run/creator={EMAIL}"),
            "",
        ),
        (
            &account,
            &format!("google_bigquery_job.j .user_email={EMAIL}"),
            "",
        ),
    ] {
        assert_eq!(reported_verb((owner, ""), user), expected, "{user}");
    }
}

#[test]
fn configured_hostname_takes_precedence_over_the_one_in_the_state() {
    let record = |name| {
        formatdoc! {r#"
            resource "aws_route53_record" "www" {{
              alias {{ name = "{name}" }}
            }}"#}
    };
    let codes = |state, name| {
        let findings = findings_for("", (BALANCER, ""), (state, &record(name)));
        String::from_iter(findings.iter().map(|it| it.code))
    };
    let host = "web-1.eu-west-1.elb.amazonaws.com";
    assert_eq!(codes("aws_route53_record.www", host), "breaks-reader");
    // A record that is pointed elsewhere only needs to be applied first.
    assert_eq!(codes(RECORD, "static.shop.example"), "apply-order");

    let cname = "aws_route53_record.www .records[]=web-1.eu-west-1.elb.amazonaws.com";
    let edited = r#"resource "aws_route53_record" "www" { records = ["static.shop.example"] }"#;
    let findings = findings_for("", (BALANCER, ""), (cname, edited));
    assert_eq!(findings[0].code, "apply-order");
}

/// Grants are bound to the original object even if a new one has the same name, and a network
/// interface prevents its subnet from being deleted. Consumers that only store the name are
/// unaffected.
#[test]
fn recreating_an_object_breaks_only_consumers_tied_to_the_original() {
    let role = (
        "aws_iam_role.old arn=arn:aws:iam::111122223333:role/ci",
        r#"resource "aws_iam_role" "new" { name = "ci" }"#,
    );
    let policy = |statement: &str| {
        let statement = statement.replace("ROLE", "arn:aws:iam::111122223333:role/ci");
        format!(r#"aws_x.p .policy={{"Statement":[{{"Effect":"Allow",{statement}}}]}}"#)
    };
    let account = service_account();
    let account = (
        &*account,
        r#"resource "google_service_account" "new" { account_id = "api" }"#,
    );
    let topic = (
        "google_pubsub_topic.old .id=projects/shop-4821/topics/orders",
        r#"resource "google_pubsub_topic" "new" { name = "orders" }"#,
    );
    let id = format!("{GROUP}/providers/Microsoft.Network/virtualNetworks/v/subnets/app");
    let subnet = format!("azurerm_subnet.old .id={id}");
    let subnet = (
        &*subnet,
        indoc! {r#"
            resource "azurerm_subnet" "new" {
              name = "app"
              resource_group_name = "g"
              virtual_network_name = "v"
            }"#},
    );
    let network = (
        "google_compute_subnetwork.old .id=projects/shop-4821/regions/europe-west1/subnetworks/app",
        r#"resource "google_compute_subnetwork" "new" { name = "app" }"#,
    );
    let app = format!(
        "azurerm_linux_web_app.old .id={GROUP}/providers/Microsoft.Web/sites/web .name=web \
         .default_hostname=web.azurewebsites.net"
    );
    let [same_app, other_app] = ["web", "shop"]
        .map(|name| format!(r#"resource "azurerm_linux_web_app" "new" {{ name = "{name}" }}"#));
    for (owner, user, expected) in [
        (
            (&*app, &*same_app),
            "azurerm_x.r .record=web.azurewebsites.net",
            "",
        ),
        (
            (&app, &other_app),
            "azurerm_x.r .record=web.azurewebsites.net",
            "destroys",
        ),
        (
            account,
            &format!("google_x.s .service_account={EMAIL}"),
            "replaces",
        ),
        (account, &format!("google_x.s .env.value={EMAIL}"), ""),
        (role, &*policy(r#""Principal":{"AWS":"ROLE"}"#), "replaces"),
        (
            role,
            &policy(r#""Condition":{"ArnEquals":{"aws:PrincipalArn":"ROLE"}}"#),
            "",
        ),
        (role, "aws_x.f .role=arn:aws:iam::111122223333:role/ci", ""),
        (
            account,
            &format!("google_project_iam_member.m .member=serviceAccount:{EMAIL}"),
            "replaces",
        ),
        (
            topic,
            "google_pubsub_topic_iam_member.m .topic=projects/shop-4821/topics/orders",
            "replaces",
        ),
        (
            topic,
            "google_x.job .topic=projects/shop-4821/topics/orders",
            "",
        ),
        (
            subnet,
            &format!("azurerm_network_interface.n .ip_configuration.subnet_id={id}"),
            "destroys",
        ),
        (
            subnet,
            &format!("azurerm_x.s .network_rules.subnet_ids[]={id}"),
            "",
        ),
        (
            network,
            "google_compute_instance.i \
             .network_interface.subnetwork=projects/shop-4821/regions/europe-west1/subnetworks/app",
            "destroys",
        ),
    ] {
        assert_eq!(reported_verb(owner, user), expected, "{user}");
    }
}

#[test]
fn help_for_a_recreated_service_account_only_suggests_a_moved_block() {
    let reader = indoc! {r#"
        data "google_service_account" "api" { account_id = "api" }
        resource "google_project_iam_member" "m" { member = data.google_service_account.api.member }"#};
    let rows = format!(
        "data.{}\ngoogle_project_iam_member.m .member=serviceAccount:{EMAIL}",
        service_account().replace(".old", ".api")
    );
    let owner = r#"resource "google_service_account" "new" { account_id = "api" }"#;
    let findings = findings_for("", (&service_account(), owner), (&rows, reader));
    let [finding] = &findings[..] else {
        panic!("{findings:#?}");
    };
    assert_eq!(
        finding.text.help().as_deref(),
        Some(
            "keep the object with a `moved` block from `google_service_account.old` to \
             `google_service_account.new` in stack `a`, and confirm it with a plan"
        ),
        "{finding:#?}"
    );
}

#[test]
fn grant_that_moves_off_a_replaced_service_account_constrains_the_apply_order() {
    let row = format!("google_project_iam_member.m .member=serviceAccount:{EMAIL}");
    let owner = r#"resource "google_service_account" "old" { account_id = "next" }"#;
    for (member, expected) in [
        (
            "${google_service_account.own.email}",
            "Apply stack `b` first",
        ),
        ("next@shop-4821.iam.gserviceaccount.com", "No apply order"),
    ] {
        let user = formatdoc! {r#"
            resource "google_service_account" "own" {{ account_id = "own" }}
            resource "google_project_iam_member" "m" {{ member = "serviceAccount:{member}" }}"#};
        let findings = findings_for("", (&service_account(), owner), (&row, &user));
        assert!(
            findings[0].text.title.starts_with(expected),
            "{findings:#?}"
        );
    }
}

#[test]
fn destroying_the_alias_version_or_container_of_a_data_source_is_reported() {
    let function = "arn:aws:lambda:eu-west-1:111122223333:function:api";
    let alias = format!("aws_lambda_alias.old arn={function}:live .function_name=api .name=live");
    let secret = "google_secret_manager_secret.old .id=projects/shop-4821/secrets/key";
    let name = "projects/4821/secrets/key/versions/2";
    let version = format!("google_secret_manager_secret_version.old .id={name} .name={name}");
    let access =
        format!("data.google_secret_manager_secret_version_access.d .id={name} .name={name}");
    let repository = "aws_ecr_repository.old arn=arn:aws:ecr:eu-west-1:111122223333:repository/api";
    let read_function = format!("data.aws_lambda_function.d arn={function} .function_name=api");
    let image = "data.aws_ecr_image.d";
    let parameter =
        "aws_ssm_parameter.d arn=arn:aws:ssm:eu-west-1:111122223333:parameter/url .name=/url";
    let vault = format!("{GROUP}/providers/Microsoft.KeyVault/vaults/v");
    let item = format!("azurerm_key_vault_secret.d .key_vault_id={vault} .name=url");
    // Each case is the object that `a` destroys, the data source in the state of `b`, the data
    // source's arguments, and whether it breaks.
    for (owner, row, arguments, is_reported) in [
        (
            parameter,
            &*format!("data.{parameter}"),
            r#"name = "/url:3""#,
            true,
        ),
        (
            &item,
            &format!("data.{item}"),
            &format!("name = \"url\"\nkey_vault_id = \"{vault}\""),
            true,
        ),
        (
            &*alias,
            &*read_function,
            "function_name = \"api\"\nqualifier = \"live\"",
            true,
        ),
        (&alias, &read_function, r#"function_name = "api""#, false),
        (&version, &access, "secret = \"key\"\nversion = \"2\"", true),
        (&version, &access, r#"secret = "key""#, false),
        (secret, &access, r#"secret = "key""#, true),
        (secret, &access, r#"secret = "other""#, false),
        (repository, image, r#"repository_name = "api""#, true),
        (
            repository,
            image,
            indoc! {r#"
                repository_name = "api"
                registry_id = "444455556666""#},
            false,
        ),
    ] {
        let data_type = row.split('.').nth(1).unwrap();
        let block = formatdoc! {r#"
            data "{data_type}" "d" {{
              {arguments}
            }}"#};
        let findings = findings_for("", (owner, ""), (row, &block));
        let codes = Vec::from_iter(findings.iter().map(|it| it.code));
        let expected: &[_] = if is_reported { &["breaks-reader"] } else { &[] };
        assert_eq!(codes, expected, "{block}");
    }
}

#[test]
fn instance_profile_is_matched_by_name_within_its_account() {
    let profile =
        "aws_iam_instance_profile.old arn=arn:aws:iam::111122223333:instance-profile/web .name=web";
    let instance = |account| {
        format!(
            "aws_instance.i arn=arn:aws:ec2:eu-west-1:{account}:instance/i-0123abcd \
             .iam_instance_profile=web"
        )
    };
    let again = r#"resource "aws_iam_instance_profile" "new" { name = "web" }"#;
    assert_eq!(
        reported_verb((profile, ""), &instance("111122223333")),
        "destroys"
    );
    assert_eq!(
        reported_verb((profile, again), &instance("111122223333")),
        ""
    );
    assert_eq!(reported_verb((profile, ""), &instance("444455556666")), "");
}
