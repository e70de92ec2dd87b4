//! Tests for `breaks-reader` when stack `a` destroys an object that stack `b` refers to by
//! something other than its ARN or ID, such as a hostname, an email address, or the name of a
//! version or alias. Also tests which consumers break even if `a` recreates the object under the
//! same name.
//!
//! A state has one line per resource: its address, then `arn=…`, `.NAME=…` for an attribute,
//! `.NAME[]=…` for a list or `.BLOCK.NAME=…` for a nested one. Stack `a` destroys whatever is in
//! its state but not in its configuration. Types such as `google_x` are made up.

use gantrycd_checks::Finding;
use gantrycd_support::fixture::{Fixture, run_without_data_loss};
use indoc::{formatdoc, indoc};

/// A fixture treats the stacks under this path as part of another repository.
const OTHER_REPOSITORY: &str = "github.com/acme/payments/";
const EMAIL: &str = "api@shop-4821.iam.gserviceaccount.com";
/// The ID of an Azure principal.
const PRINCIPAL: &str = "7a1c2e30-5b4d-4c6e-8f90-a1b2c3d4e5f6";
const RESOURCE_GROUP: &str = "/subscriptions/0a1c2e30-5b4d-4c6e-8f90-a1b2c3d4e5f6/resourceGroups/g";
/// The state line of a load balancer.
const BALANCER: &str = "aws_lb.old .dns_name=web-1.eu-west-1.elb.amazonaws.com \
    arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/0a1b";
/// The state line of a DNS record that points to [`BALANCER`].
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
/// `prefix` is `""`, or [`OTHER_REPOSITORY`] to place `b` in another repository.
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
/// "" if there is no finding. Also asserts that the verb is the same when `b` is in another
/// repository.
///
/// `owner` is the state and configuration of stack `a`, and `consumer` is the only line in the
/// state of `b`.
#[track_caller]
fn reported_verb(owner: (&str, &str), consumer: &str) -> String {
    // Build a block from the state line, with unknown values so that only the state shows what it
    // uses. For example, `aws_x.f .role=…` becomes `resource "aws_x" "f" { role = var.unknown }`.
    let (resource_type, rest) = consumer.split_once('.').unwrap();
    let (label, values) = rest.split_once(' ').unwrap();
    let names = values.split(' ').filter_map(|it| it.strip_prefix('.'));
    let names = names.map(|it| it.split(['.', '=', '[']).next().unwrap());
    let body = String::from_iter(names.map(|name| format!("{name} = var.unknown\n")));
    let block = formatdoc! {r#"
        variable "unknown" {{}}
        resource "{resource_type}" "{label}" {{
        {body}}}"#};
    let [here, elsewhere] = ["", OTHER_REPOSITORY].map(|prefix| {
        let findings = findings_for(prefix, owner, (consumer, &block));
        // The verb is the word after "The next apply".
        let verbs = findings
            .iter()
            .map(|it| it.text.title.split(' ').nth(3).unwrap());
        String::from_iter(verbs)
    });
    assert_eq!(here, elsewhere, "{consumer}");
    here
}

/// Returns the state line of the service account whose address is [`EMAIL`].
fn service_account() -> String {
    format!(
        "google_service_account.old .id=projects/shop-4821/serviceAccounts/{EMAIL} \
         .email={EMAIL}"
    )
}

#[test]
fn destroying_an_object_referenced_by_hostname_url_email_or_principal_id_is_reported() {
    let repository = "aws_ecr_repository.old arn=arn:aws:ecr:eu-west-1:111122223333:repository/api \
        .repository_url=111122223333.dkr.ecr.eu-west-1.amazonaws.com/api";
    // Returns the state line of an ECS task that runs `image` from the same registry.
    let task = |image| {
        format!(
            r#"aws_ecs_task_definition.t .container_definitions=[{{"image":"111122223333.dkr.ecr.eu-west-1.amazonaws.com/{image}"}}]"#
        )
    };
    let app = format!(
        "azurerm_linux_web_app.old .id={RESOURCE_GROUP}/providers/Microsoft.Web/sites/web \
         .identity.principal_id={PRINCIPAL}"
    );
    let group = format!("azuread_group.old .object_id={PRINCIPAL}");
    let assignment = format!("azurerm_role_assignment.r .principal_id={PRINCIPAL}");
    let bucket = "aws_s3_bucket.old arn=arn:aws:s3:::shop-logs";
    let account = service_account();
    // Each case is the object that `a` destroys, a resource in `b`, and the reported verb.
    for (owner, consumer, expected) in [
        // A load balancer's hostname, and a different hostname.
        (BALANCER, RECORD, "destroys"),
        (BALANCER, &RECORD.replace("web-1", "web-2"), ""),
        // An image in the destroyed repository, and one in a repository with a longer name.
        (repository, &task("api:1.2"), "destroys"),
        (repository, &task("api-docs:1.2"), ""),
        // A role assignment for the principal of an app or group.
        (&app, &assignment, "destroys"),
        (&group, &assignment, "destroys"),
        // An attribute with a name like `token` is treated as a secret, and isn't searched for IDs.
        (&app, &format!("azurerm_x.r .token={PRINCIPAL}"), ""),
        // A bucket's name in an `s3://` URL.
        (
            bucket,
            "aws_athena_database.d .output=s3://shop-logs/a",
            "destroys",
        ),
        // A service account's email address, on its own and as an IAM member.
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
        // These two only record who created the resource, so they aren't dependencies.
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
        assert_eq!(reported_verb((owner, ""), consumer), expected, "{consumer}");
    }
}

#[test]
fn consumer_of_a_destroyed_load_balancer_is_judged_by_its_configured_hostname_not_its_state() {
    let record = |name| {
        formatdoc! {r#"
            resource "aws_route53_record" "www" {{
              alias {{ name = "{name}" }}
            }}"#}
    };
    // Returns the finding codes when `a` destroys the load balancer. The record in `b` is `state`
    // in the state, and its configuration points to `name`.
    let codes = |state, name| {
        let findings = findings_for("", (BALANCER, ""), (state, &record(name)));
        String::from_iter(findings.iter().map(|it| it.code))
    };
    let host = "web-1.eu-west-1.elb.amazonaws.com";
    // The state has no alias yet, but the configuration points it to the load balancer.
    assert_eq!(codes("aws_route53_record.www", host), "breaks-reader");
    // A record that is pointed elsewhere only needs to be applied first.
    assert_eq!(codes(RECORD, "static.shop.example"), "apply-order");

    // The same goes for a hostname in a list.
    let cname = "aws_route53_record.www .records[]=web-1.eu-west-1.elb.amazonaws.com";
    let edited = r#"resource "aws_route53_record" "www" { records = ["static.shop.example"] }"#;
    let findings = findings_for("", (BALANCER, ""), (cname, edited));
    assert_eq!(findings[0].code, "apply-order");
}

/// Grants are bound to the original object even if a new one has the same name, and a network
/// interface prevents its subnet from being deleted. Consumers that only store the name are
/// unaffected.
#[test]
fn recreating_an_object_breaks_grants_and_attachments_but_not_references_to_its_name() {
    // Each owner is the old object in the state of `a`, and the block that recreates it.
    let role = (
        "aws_iam_role.old arn=arn:aws:iam::111122223333:role/ci",
        r#"resource "aws_iam_role" "new" { name = "ci" }"#,
    );
    // Returns the state line of a policy with the given statement, where `ROLE` is the ARN of `ci`.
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
    let id = format!("{RESOURCE_GROUP}/providers/Microsoft.Network/virtualNetworks/v/subnets/app");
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
        "azurerm_linux_web_app.old .id={RESOURCE_GROUP}/providers/Microsoft.Web/sites/web \
         .name=web .default_hostname=web.azurewebsites.net"
    );
    let [same_app, other_app] = ["web", "shop"]
        .map(|name| format!(r#"resource "azurerm_linux_web_app" "new" {{ name = "{name}" }}"#));
    // Each case is an owner, a resource in the state of `b`, and the verb in the title of the
    // finding, or "" for none.
    for (owner, consumer, expected) in [
        // An app's hostname follows from its name, so it only disappears if the name changes.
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
        // Running as a service account is tied to the original, but storing its address isn't.
        (
            account,
            &format!("google_x.s .service_account={EMAIL}"),
            "replaces",
        ),
        (account, &format!("google_x.s .env.value={EMAIL}"), ""),
        // AWS resolves a policy's principal to the role's internal ID, which changes. A condition
        // or a plain attribute only stores the ARN, which stays the same.
        (role, &*policy(r#""Principal":{"AWS":"ROLE"}"#), "replaces"),
        (
            role,
            &policy(r#""Condition":{"ArnEquals":{"aws:PrincipalArn":"ROLE"}}"#),
            "",
        ),
        (role, "aws_x.f .role=arn:aws:iam::111122223333:role/ci", ""),
        // A grant to the old account, or on the old topic, is lost. A job only names the topic.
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
        // A network interface blocks the deletion of its subnet, but a network rule doesn't.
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
        assert_eq!(reported_verb(owner, consumer), expected, "{consumer}");
    }
}

#[test]
fn help_for_a_recreated_service_account_only_suggests_a_moved_block() {
    // `b` looks up the service account and grants it a role. `a` renames its resource from `old` to
    // `new`, which recreates the account.
    let reader = indoc! {r#"
        data "google_service_account" "api" { account_id = "api" }
        resource "google_project_iam_member" "m" { member = data.google_service_account.api.member }"#};
    let state = format!(
        "data.{}\ngoogle_project_iam_member.m .member=serviceAccount:{EMAIL}",
        service_account().replace(".old", ".api")
    );
    let owner = r#"resource "google_service_account" "new" { account_id = "api" }"#;
    let findings = findings_for("", (&service_account(), owner), (&state, reader));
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
fn apply_order_is_reported_if_an_iam_grant_switches_away_from_a_replaced_service_account() {
    // `a` changes the account's ID from `api` to `next`, which replaces it. Each case is the new
    // member of the grant in `b`, and the start of the finding's title.
    let grant = format!("google_project_iam_member.m .member=serviceAccount:{EMAIL}");
    let owner = r#"resource "google_service_account" "old" { account_id = "next" }"#;
    for (member, expected) in [
        // The grant switches to an account of `b` itself, so `b` can be applied first.
        (
            "${google_service_account.own.email}",
            "Apply stack `b` first",
        ),
        // The grant switches to the replacement, which only exists once the original is gone.
        ("next@shop-4821.iam.gserviceaccount.com", "No apply order"),
    ] {
        let consumer = formatdoc! {r#"
            resource "google_service_account" "own" {{ account_id = "own" }}
            resource "google_project_iam_member" "m" {{ member = "serviceAccount:{member}" }}"#};
        let findings = findings_for("", (&service_account(), owner), (&grant, &consumer));
        assert!(
            findings[0].text.title.starts_with(expected),
            "{findings:#?}"
        );
    }
}

#[test]
fn data_source_is_reported_if_the_version_or_alias_it_reads_is_destroyed() {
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
    let vault = format!("{RESOURCE_GROUP}/providers/Microsoft.KeyVault/vaults/v");
    let item = format!("azurerm_key_vault_secret.d .key_vault_id={vault} .name=url");
    // Each case is the object that `a` destroys, the data source in the state of `b`, the data
    // source's arguments, and whether it breaks.
    for (owner, data_instance, arguments, is_reported) in [
        // Version 3 is destroyed along with its parameter.
        (
            parameter,
            &*format!("data.{parameter}"),
            r#"name = "/url:3""#,
            true,
        ),
        // A Key Vault secret is identified by its name and vault.
        (
            &item,
            &format!("data.{item}"),
            &format!("name = \"url\"\nkey_vault_id = \"{vault}\""),
            true,
        ),
        // A destroyed Lambda alias only matters to a data source that names it.
        (
            &*alias,
            &*read_function,
            "function_name = \"api\"\nqualifier = \"live\"",
            true,
        ),
        (&alias, &read_function, r#"function_name = "api""#, false),
        // The same goes for a destroyed secret version.
        (&version, &access, "secret = \"key\"\nversion = \"2\"", true),
        (&version, &access, r#"secret = "key""#, false),
        // Destroying a secret or repository destroys the versions or images in it.
        (secret, &access, r#"secret = "key""#, true),
        (secret, &access, r#"secret = "other""#, false),
        (repository, image, r#"repository_name = "api""#, true),
        // This repository has the same name, but is in another account.
        (
            repository,
            image,
            indoc! {r#"
                repository_name = "api"
                registry_id = "444455556666""#},
            false,
        ),
    ] {
        let data_type = data_instance.split('.').nth(1).unwrap();
        let block = formatdoc! {r#"
            data "{data_type}" "d" {{
              {arguments}
            }}"#};
        let findings = findings_for("", (owner, ""), (data_instance, &block));
        let codes = Vec::from_iter(findings.iter().map(|it| it.code));
        let expected: &[_] = if is_reported { &["breaks-reader"] } else { &[] };
        assert_eq!(codes, expected, "{block}");
    }
}

#[test]
fn destroying_an_instance_profile_breaks_instances_that_name_it_in_the_same_account() {
    let profile =
        "aws_iam_instance_profile.old arn=arn:aws:iam::111122223333:instance-profile/web .name=web";
    let instance = |account| {
        format!(
            "aws_instance.i arn=arn:aws:ec2:eu-west-1:{account}:instance/i-0123abcd \
             .iam_instance_profile=web"
        )
    };
    let successor = r#"resource "aws_iam_instance_profile" "new" { name = "web" }"#;
    assert_eq!(
        reported_verb((profile, ""), &instance("111122223333")),
        "destroys"
    );
    // A new profile with the same name takes its place.
    assert_eq!(
        reported_verb((profile, successor), &instance("111122223333")),
        ""
    );
    // An instance in another account means a different profile by that name.
    assert_eq!(reported_verb((profile, ""), &instance("444455556666")), "");
}
