//! Tests for the hovers that show a resource's identity and the other stacks that manage or read
//! its object.

mod names;
mod untaggable;

use gantrycd_support::fixture::hover;
use indoc::{formatdoc, indoc};

const WORKSPACE: &str = indoc! {r#"
    #- account/terraform.tfstate
    aws_acm_certificate.c arn=arn:aws:acm:eu-west-1:111122223333:certificate/1 all-realm=live
    aws_s3_bucket.b["x"] arn=arn:aws:s3:::x
    aws_s3_bucket.b["y"] arn=arn:aws:s3:::y
    aws_kms_alias.k arn=arn:aws:kms:eu-west-1:111122223333:alias/k untaggable
    #- account/main.tf
    provider "aws" {
      default_tags {
        tags = { "gantrycd:resource-identity-realm" = "live" }
      }
    }
    resource "aws_acm_certificate" "c" {}
    resource "aws_s3_bucket" "b" {
      for_each = toset(["x", "y"])
    }
    resource "aws_kms_alias" "k" {}
    #- web/terraform.tfstate
    data.aws_acm_certificate.c arn=arn:aws:acm:eu-west-1:111122223333:certificate/1 realm=live
    data.aws_iam_role.nobodys arn=arn:aws:iam::111122223333:role/r
    aws_s3_bucket.b arn=arn:aws:s3:::x
    aws_iam_policy.p arn=arn:aws:iam::aws:policy/ReadOnlyAccess
    #- web/main.tf
    data "aws_acm_certificate" "c" {}
    data "aws_iam_role" "nobodys" {}
    resource "aws_s3_bucket" "b" {
      tags = { "gantrycd:resource-identity-realm" = null }
    }
    resource "aws_iam_policy" "p" {}
    # gantrycd:resource-identity: ignore=true
    resource "aws_sqs_queue" "new" {}
    resource "aws_sqs_queue" "newer" {}
    resource "oracle_storage_bucket" "g" {}
    locals {}
"#};

/// Returns the hover at the first `at` in [`WORKSPACE`], or an empty string if there is none.
fn hover_at(at: &str) -> String {
    let text = WORKSPACE.replacen(at, &format!("$0{at}"), 1);
    assert_ne!(text, WORKSPACE, "{at} is not there");
    hover(&text).unwrap_or_default()
}

#[test]
fn resource_hover_shows_its_identity_and_readers() {
    assert_eq!(
        hover_at("resource \"aws_acm"),
        "Identity `arn:aws:acm:eu-west-1:111122223333:certificate/1` in realm `live`, set in \
         [`default_tags`](account/main.tf:3)  \n\
         Read by [`data.aws_acm_certificate.c` in stack `web`](web/main.tf:1)"
    );
}

#[test]
fn untaggable_resource_hover_explains_that_the_realm_does_not_apply() {
    assert_eq!(
        hover_at("resource \"aws_kms_alias"),
        "Identity `arn:aws:kms:eu-west-1:111122223333:alias/k`  \n\
         The [realm `live` from `default_tags`](account/main.tf:3) doesn't apply to this resource \
         type"
    );
}

#[test]
fn data_source_hover_names_the_resource_that_manages_its_object() {
    assert_eq!(
        hover_at("data \"aws_acm"),
        "Reads `arn:aws:acm:eu-west-1:111122223333:certificate/1` in realm `live`  \n\
         Owned by [`aws_acm_certificate.c` in stack `account`](account/main.tf:6)"
    );
    assert!(
        hover_at("data \"aws_iam_role")
            .contains("No stack in this workspace is known to manage it")
    );
}

#[test]
fn resource_with_several_instances_lists_each_one() {
    assert_eq!(
        hover_at("resource \"aws_s3_bucket\" \"b\" {\n  for_each"),
        "- `aws_s3_bucket.b[\"x\"]`: Identity `arn:aws:s3:::x`  \n  Identity after the next apply: \
         `arn:aws:s3:::x` in realm `live`  \n  Also managed by [`aws_s3_bucket.b` in stack \
         `web`](web/main.tf:3) until the next apply\n\
         - `aws_s3_bucket.b[\"y\"]`: Identity `arn:aws:s3:::y`  \n  Identity after the next apply: \
         `arn:aws:s3:::y` in realm `live`"
    );
}

#[test]
fn hover_explains_why_a_resource_has_no_identity() {
    let published = hover_at("resource \"aws_iam_policy");
    assert!(
        published.starts_with("No identity  \nNot checked for duplicates, because the ARN "),
        "{published}"
    );
    assert_eq!(
        hover_at(r#"resource "aws_sqs_queue" "new""#),
        "No identity: an ignore comment opts this resource out."
    );
    assert_eq!(
        hover_at(r#"resource "aws_sqs_queue" "newer""#),
        "Identity unknown  \nIts ID is only known after an apply."
    );
}

#[test]
fn hover_explains_realm_tags_ignore_comments_and_default_tags() {
    assert!(
        hover_at("\"gantrycd:resource-identity-realm\" = null")
            .starts_with("Identity `arn:aws:s3:::x`")
    );
    assert_eq!(
        hover_at("gantrycd:resource-identity: ignore=true"),
        "This comment opts `aws_sqs_queue.new` out of having an identity, so gantrycd ignores it \
         when looking for duplicates and dependencies. It has no instances in any known state."
    );
    let realm = "Sets realm `live` for every resource that uses this provider and supports tags  \n\
                 Used in stack `account`";
    assert_eq!(hover_at(r#"provider "aws""#), realm);
    assert_eq!(hover_at("default_tags {"), realm);
    assert_eq!(hover_at("live\" }\n  }"), realm);
}

#[test]
fn no_hover_without_an_identity_rule() {
    assert_eq!(hover_at("resource \"oracle"), "");
    assert_eq!(hover_at("locals {}"), "");
    assert_eq!(hover_at("toset"), "");
}

/// Returns the hover in a workspace where stack `net` manages a load balancer that `web` may read.
///
/// `owner` holds extra state attributes for the load balancer, such as `realm=live`. The array
/// holds the code of `net`, the code of `web` and the state of `web`, where an empty string omits
/// the file. `LB` stands for the ARN, in both the inputs and the result.
fn hover_of_reader(owner: &str, [net, web, row]: [&str; 3]) -> String {
    let arn = "arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/1";
    let file = |name: &str, text: &str| match text {
        "" => String::new(),
        text => format!("#- {name}\n{text}\n"),
    };
    let rows = format!("aws_lb.web arn=LB {owner}\naws_lb.other arn=LB-other");
    let files = [
        file("net/main.tf", net),
        file("net/terraform.tfstate", &rows),
        file("web/main.tf", web),
        file("web/terraform.tfstate", row),
        file(
            "web/backend.tf",
            indoc! {r#"
                terraform {
                  backend "s3" {}
                }"#},
        ),
    ];
    let text = files.concat().replace("LB", arn);
    hover(&text).unwrap_or_default().replace(arn, "LB")
}

const OWNERS: &str = indoc! {r#"
    resource "aws_lb" "web" {}
    resource "aws_lb" "other" {}"#};

#[test]
fn data_source_hover_predicts_the_owner_after_the_next_apply() {
    let data = "$0data \"aws_lb\" \"web\" {\n  arn = \"LB\"\n}";
    assert_eq!(
        hover_of_reader("", [OWNERS, data, ""]),
        "Reads `LB`  \n\
         Will be owned by [`aws_lb.web` in stack `net`](net/main.tf:1) after the next apply"
    );
    assert_eq!(
        hover_of_reader("realm=live", ["", data, ""]),
        "Reads `LB`  \n\
         No stack in this workspace is known to manage it  \n\
         Same ID in a different realm: `aws_lb.web` in stack `net` manages it in realm live"
    );
    let edited = data.replace("LB", "LB-other");
    assert_eq!(
        hover_of_reader("", ["", &edited, "data.aws_lb.web arn=LB"]),
        "Reads `LB`  \n\
         After the next apply: reads `LB-other`  \n\
         Owned by `aws_lb.web` in stack `net` until the next apply  \n\
         Will be owned by `aws_lb.other` in stack `net` after the next apply"
    );
}

#[test]
fn hover_names_a_resource_with_the_same_id_in_another_realm() {
    let owner_lines = |owner: &str, row: &str| {
        let data = r#"$0data "aws_lb" "web" {}"#;
        let row = format!("data.aws_lb.web arn=LB {row}");
        let found = hover_of_reader(owner, ["", data, &row]);
        let lines: Vec<_> = found.split("  \n").skip(1).collect();
        lines.join("; ")
    };
    assert_eq!(owner_lines("", ""), "Owned by `aws_lb.web` in stack `net`");
    let in_other_realm = |realm: &str| {
        format!(
            "No stack in this workspace is known to manage it; Same ID in a different realm: \
             `aws_lb.web` in stack `net` manages it {realm}"
        )
    };
    assert_eq!(
        owner_lines("realm=a", "realm=b"),
        in_other_realm("in realm a")
    );
    assert_eq!(
        owner_lines("", "realm=b"),
        in_other_realm("without a realm")
    );
    assert_eq!(owner_lines("realm=a", ""), in_other_realm("in realm a"));
    assert_eq!(
        owner_lines("id=null", ""),
        "No stack in this workspace is known to manage it"
    );
}

#[test]
fn resource_hover_shows_readers_that_the_next_apply_adds() {
    let data = indoc! {r#"
        data "aws_lb" "web" {
          arn = "LB"
        }"#};
    assert_eq!(
        hover_of_reader("", [&format!("$0{OWNERS}"), data, ""]),
        "Identity `LB`  \n\
         Will be read by [`data.aws_lb.web` in stack `web`](web/main.tf:1) after the next apply"
    );
}

#[test]
fn instance_list_shows_changes_and_duplicates_under_the_affected_instance() {
    let state = "aws_s3_bucket.b[0] arn=arn:aws:s3:::x\naws_s3_bucket.b[1] arn=arn:aws:s3:::y\n";
    let block = indoc! {r#"
        resource "aws_s3_bucket" $0"b" {
          count = 1
        }"#};
    let text = formatdoc! {"
        #- a/main.tf
        {block}
        #- a/terraform.tfstate
        {state}#- b/terraform.tfstate
        {state}"};
    assert_eq!(
        gantrycd_support::fixture::hover(&text).unwrap(),
        "- `aws_s3_bucket.b[0]`: Identity `arn:aws:s3:::x`  \n  Also managed by \
         `aws_s3_bucket.b[0]` in stack `b`\n\
         - `aws_s3_bucket.b[1]`: Identity `arn:aws:s3:::y`  \n  The next apply removes it from the \
         state  \n  Also managed by `aws_s3_bucket.b[1]` in stack `b`"
    );
}

#[test]
fn an_id_in_a_local_is_allowed_on_a_resource_but_not_in_default_tags() {
    let text = indoc! {r#"
        #- main.tf
        locals {
          tags = { "gantrycd$0:resource-identity" = "mine" }
        }
        provider "aws" {
          default_tags { tags = DEFAULTS }
        }
        resource "aws_sqs_queue" "q" { tags = OWN }
    "#};
    let describe =
        |defaults, own| hover(&text.replace("DEFAULTS", defaults).replace("OWN", own)).unwrap();
    assert!(describe("{}", "local.tags").starts_with("Sets the ID `mine`"));
    assert!(describe("local.tags", "{}").starts_with("The ID `mine` isn't allowed here"));
}
