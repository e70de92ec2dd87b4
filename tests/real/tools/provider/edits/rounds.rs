//! Lists the edits to stack `b`, each with the effects it should have on stack `a`, which manages
//! many of the same objects. An edit without `.expect(…)` must have no effect. The edits are
//! grouped into rounds so that one apply can confirm several of them.
//!
//! The edits change `stacks/shared.tf`, which both stacks start from, and `stacks/only_b.tf`. The
//! recordings contain a hash of the edited text, so even reindenting a block here outdates them.

use gantrycd_support::programs::Tool;
use indoc::indoc;

use super::edit::Edit;
use super::edit::Effect::{Breaks, Destroys, Fails, Renames, Resolves, TakesOver};

/// A group of edits to different objects, whose effects are all confirmed by a single apply.
pub struct Round {
    pub name: &'static str,
    pub edits: Vec<Edit>,
}

impl Round {
    /// Returns the edits that `tool` also plans one at a time. Each plan takes seconds, so the
    /// edits alternate between Terraform and OpenTofu.
    pub fn separate_edits(&self, tool: Tool) -> impl Iterator<Item = &Edit> {
        let turns = self.edits.iter().zip(Tool::ALL.into_iter().cycle());
        // If a round has only one edit, the round's own plan already covers it.
        let own = turns.filter(move |(_, turn)| *turn == tool && self.edits.len() > 1);
        own.map(|(edit, _)| edit)
    }
}

impl From<Edit> for Round {
    fn from(edit: Edit) -> Self {
        Self {
            name: edit.name,
            edits: vec![edit],
        }
    }
}

/// The name of the round whose plan fails because of `prevent_destroy`.
pub const REFUSED: &str = "prevent-destroy";

/// Returns the rounds that run, in order, in the same account. Only the last one changes any
/// objects.
pub fn everyday_rounds() -> Vec<Round> {
    let edits = [
        deletions(),
        new_names(),
        replacements(),
        additions(),
        edits_with_readers(),
        harmless_edits(),
    ];
    vec![
        // This removes a `for_each` key from a log group that sets `prevent_destroy`.
        Edit::new(REFUSED).replace(r#", "tax""#, "").into(),
        // Changing the provider's region doesn't destroy the objects in the old region.
        Edit::new("provider-region")
            .replace(r#""eu-west-1""#, r#""eu-north-1""#)
            .into(),
        Round {
            name: "together",
            edits: edits.into_iter().flatten().collect(),
        },
    ]
}

/// Returns the round that destroys all of `b`. It lists no expected effects, so the findings are
/// compared directly with the real apply.
pub fn destroy_round() -> Round {
    Edit::new("destroy-option")
        .replace("prevent_destroy = true", "")
        .option("-destroy")
        .into()
}

fn deletions() -> Vec<Edit> {
    vec![
        Edit::new("deleted-block")
            .delete("aws_s3_bucket.uploads")
            .expect(Destroys, "aws_s3_bucket.uploads"),
        Edit::new("deleted-dashboard")
            .delete("aws_cloudwatch_dashboard.overview")
            .expect(Destroys, "aws_cloudwatch_dashboard.overview"),
        Edit::new("deleted-module-call")
            .delete("module.billing")
            .expect(Destroys, "module.billing.aws_sns_topic.invoices"),
        Edit::new("lower-count")
            .replace("count = 3", "count = 2")
            .expect(Destroys, "aws_ssm_parameter.shards[2]"),
        // This edit and the next remove a `for_each` key: one from a literal, and one from the
        // default of a variable.
        Edit::new("deleted-key")
            .replace(r#", "support""#, "")
            .expect(Destroys, r#"aws_iam_group.teams["support"]"#),
        Edit::new("deleted-key-in-default")
            .replace(r#", "fr""#, "")
            .expect(Destroys, r#"aws_sns_topic.countries["fr"]"#),
        // This renames the resource without a `moved` block.
        Edit::new("new-label")
            .replace("old_label", "new_label")
            .expect(Destroys, "aws_cloudwatch_log_group.old_label"),
        Edit::new("removed-and-destroyed")
            .delete("aws_cloudwatch_metric_alarm.load")
            .append(indoc! {"
                removed {
                from = aws_cloudwatch_metric_alarm.load
                lifecycle { destroy = true }
                }"})
            .expect(Destroys, "aws_cloudwatch_metric_alarm.load"),
    ]
}

/// Edits that change the name of an object, which usually forces replacement.
fn new_names() -> Vec<Edit> {
    vec![
        Edit::new("new-name")
            .replace("alias/data", "alias/files")
            .expect(Destroys, "aws_kms_alias.data"),
        // An IAM user is renamed in place.
        Edit::new("new-name-of-user")
            .replace(r#"= "ci""#, r#"= "robot""#)
            .expect(Renames, "aws_iam_user.ci"),
        // The name is `"/${var.project}/app"`.
        Edit::new("new-name-with-variable")
            .replace("}/app", "}/web")
            .expect(Destroys, "aws_cloudwatch_log_group.app"),
        Edit::new("new-name-of-secret")
            .replace(r#"= "database""#, r#"= "postgres""#)
            .expect(Destroys, "aws_secretsmanager_secret.database"),
        Edit::new("new-name-of-dns-record")
            .replace("www.example", "web.example")
            .expect(Destroys, "aws_route53_record.www"),
        // This edit and the next change a variable that is part of a name.
        Edit::new("new-value-in-tfvars")
            .set_variables(r#"environment = "test""#)
            .expect(Destroys, "aws_key_pair.admin"),
        Edit::new("var-option")
            .option("-var=stage=green")
            .expect(Destroys, "aws_iam_instance_profile.web"),
    ]
}

/// Edits that force replacement without changing a name. Most are named after the edited argument.
fn replacements() -> Vec<Edit> {
    vec![
        Edit::new("hash-key")
            .replace("cart_id", "user_id")
            .expect(Destroys, "aws_dynamodb_table.carts"),
        Edit::new("descriptions")
            .replace("Web servers", "All servers")
            .replace("Reads files", "Writes files")
            .expect(Destroys, "aws_security_group.web")
            .expect(Destroys, "aws_iam_policy.files"),
        Edit::new("port")
            .replace("8080", "8081")
            .expect(Destroys, "aws_lb_target_group.web"),
        Edit::new("family")
            .replace("postgres16", "postgres17")
            .expect(Destroys, "aws_db_parameter_group.orders"),
        Edit::new("cidr-block")
            .replace("10.1.0.0", "10.2.0.0")
            .expect(Destroys, "aws_vpc.spare"),
        Edit::new("encryption")
            .replace("AES256", "KMS")
            .expect(Destroys, "aws_ecr_repository.api"),
        // This changes the `terraform_data` in the launch template's `replace_triggered_by`.
        Edit::new("replace-triggered-by")
            .replace("first release", "second release")
            .expect(Destroys, "aws_launch_template.web"),
        Edit::new("replace-option")
            .option("-replace=aws_iam_role.deploy")
            .expect(Destroys, "aws_iam_role.deploy"),
    ]
}

/// Edits that add a resource to `b` with the name `of-a`, which an object of `a` already has.
fn additions() -> Vec<Edit> {
    vec![
        // Creating a topic that already exists succeeds. The provider's region is removed, so that
        // it comes from the environment.
        Edit::new("added-topic-without-region")
            .replace(r#"region = "eu-west-1""#, "")
            .append(r#"resource "aws_sns_topic" "added" { name = "of-a" }"#)
            .expect(TakesOver, "aws_sns_topic.added"),
        // Creating an existing log group fails, and so does creating an existing queue with
        // different settings.
        Edit::new("added-log-group")
            .append(r#"resource "aws_cloudwatch_log_group" "added" { name = "/of-a" }"#)
            .expect(Fails, "aws_cloudwatch_log_group.added"),
        Edit::new("added-queue-with-other-settings")
            .append(indoc! {r#"
                resource "aws_sqs_queue" "added" {
                name = "of-a"
                delay_seconds = 9
                }"#})
            .expect(Fails, "aws_sqs_queue.added"),
        Edit::new("import")
            .append(r#"resource "aws_iam_user" "added" { name = "of-a" }"#)
            .append(indoc! {r#"
                import {
                to = aws_iam_user.added
                id = "of-a"
                }"#})
            .expect(TakesOver, "aws_iam_user.added"),
        // In another region, the same name is a different topic.
        Edit::new("added-in-other-region").append(indoc! {r#"
            resource "aws_sns_topic" "north" {
            name = "of-a"
            region = "eu-north-1"
            }"#}),
    ]
}

/// Edits to objects and outputs of `b` that `a` may read through a data source. Only `b` manages
/// the resources whose names start with `own_`.
fn edits_with_readers() -> Vec<Edit> {
    vec![
        Edit::new("deleted-read-object")
            .delete("aws_sns_topic.own_events")
            .expect(Breaks, "aws_sns_topic.own_events"),
        Edit::new("new-name-of-read-object")
            .replace("/access", "/requests")
            .expect(Breaks, "aws_cloudwatch_log_group.own_access"),
        Edit::new("deleted-read-output")
            .delete("output.endpoint")
            .expect(Breaks, "output.endpoint"),
        // The lookup in `a` finds the new role by its name.
        Edit::new("read-object-replaced-with-same-name").option("-replace=aws_iam_role.own_worker"),
        // `a` doesn't read the first two, and only reads `optional` inside `try`.
        Edit::new("deleted-unread-blocks")
            .delete("aws_sns_topic.own_unread")
            .delete("output.unread")
            .delete("output.optional"),
    ]
}

/// Edits that destroy nothing.
fn harmless_edits() -> Vec<Edit> {
    vec![
        // This renames the user pool `customers` to `users`, with a `moved` block.
        Edit::new("moved")
            .replace(r#""customers" {"#, r#""users" {"#)
            .append(indoc! {"
                moved {
                from = aws_cognito_user_pool.customers
                to = aws_cognito_user_pool.users
                }"}),
        // Adding `count` moves the existing object to index 0.
        Edit::new("added-count").replace(r#""lake" {"#, "\"lake\" {\ncount = 1"),
        Edit::new("removed-and-kept")
            .delete("aws_api_gateway_rest_api.shop")
            .append(indoc! {"
                removed {
                from = aws_api_gateway_rest_api.shop
                lifecycle { destroy = false }
                }"})
            .expect(Resolves, "aws_api_gateway_rest_api.shop"),
        // This log group sets `skip_destroy`, so deleting its block keeps the object.
        Edit::new("skip-destroy")
            .delete("aws_cloudwatch_log_group.audit")
            .expect(Resolves, "aws_cloudwatch_log_group.audit"),
        Edit::new("tags").replace(r#""alerts" {"#, "\"alerts\" {\ntags = { Team = \"shop\" }"),
        // This changes the schedule of an event rule.
        Edit::new("update-in-place").replace("1 day", "2 days"),
        // This resource lists `name` in `ignore_changes`.
        Edit::new("ignored-new-name").replace(r#"= "approve""#, r#"= "confirm""#),
    ]
}
