//! Tests for the hovers that show a resource's identity (its ID plus an optional realm) and the
//! other stacks that manage or read its object.
//!
//! In a fixture, `#- PATH` starts a file and `$0` marks the cursor. Each line of a state file is a
//! resource instance: `arn=` sets its ARN, `id=` and `realm=` set gantrycd's tags, `all-realm=` is
//! a realm inherited from `default_tags`, and `untaggable` omits the tag attributes.

mod budget;
mod names;
mod untaggable;

use gantrycd_support::fixture::hover;
use indoc::{formatdoc, indoc};

/// Stack `account` sets the realm `live` through `default_tags`, which hasn't been applied to its
/// buckets yet. Stack `web` reads its certificate, and also manages its bucket `x`.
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

/// Returns the hover with the cursor just before the first occurrence of `at` in [`WORKSPACE`], or
/// an empty string if there is none.
fn hover_at(at: &str) -> String {
    let text = WORKSPACE.replacen(at, &format!("$0{at}"), 1);
    assert_ne!(text, WORKSPACE, "{at} is not there");
    hover(&text).unwrap_or_default()
}

#[test]
fn resource_hover_shows_its_identity_and_the_data_sources_that_read_it() {
    assert_eq!(
        hover_at("resource \"aws_acm"),
        "Identity `arn:aws:acm:eu-west-1:111122223333:certificate/1` in realm `live`, set in \
         [`default_tags`](account/main.tf:3)  \n\
         Read by [`data.aws_acm_certificate.c` in stack `web`](web/main.tf:1)"
    );
}

#[test]
fn hover_in_a_module_with_many_callers_names_the_reader_of_the_last_one() {
    let mut text = indoc! {r#"
        #- m/main.tf
        resource "aws_s3_bucket" "$0b" {}
        #- web/main.tf
        data "aws_s3_bucket" "b" {}
        #- web/terraform.tfstate
        data.aws_s3_bucket.b arn=arn:aws:s3:::b29
    "#}
    .to_owned();
    for number in 10..30 {
        text += &indoc::formatdoc! {r#"
            #- s{number}/main.tf
            module "m" {{ source = "../m" }}
            #- s{number}/terraform.tfstate
            module.m.aws_s3_bucket.b arn=arn:aws:s3:::b{number}
        "#};
    }
    let text = hover(&text).unwrap();
    assert!(text.contains("(web/main.tf:1)"), "{text}");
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
        "- `[\"x\"]`: Identity `arn:aws:s3:::x`  \n  Identity after the next apply: \
         `arn:aws:s3:::x` in realm `live`  \n  Also managed by [`aws_s3_bucket.b` in stack \
         `web`](web/main.tf:3) until the next apply\n\
         - `[\"y\"]`: `arn:aws:s3:::y`  \n  Identity after the next apply: \
         `arn:aws:s3:::y` in realm `live`"
    );
}

#[test]
fn hover_explains_why_a_resource_has_no_identity() {
    // The policy's ARN belongs to AWS itself, so no stack can own it.
    let aws_managed = hover_at("resource \"aws_iam_policy");
    assert!(
        aws_managed.starts_with("No identity. Not checked for duplicates, because the ARN "),
        "{aws_managed}"
    );
    // Neither queue is in the state, and `new` has an ignore comment.
    assert_eq!(
        hover_at(r#"resource "aws_sqs_queue" "new""#),
        "No identity: an ignore comment opts this resource out."
    );
    assert_eq!(
        hover_at(r#"resource "aws_sqs_queue" "newer""#),
        "Incomplete ID `arn:aws:sqs:<region>:<account>:<name>`"
    );
    assert!(
        hover_at("resource \"oracle").starts_with("No identity: gantrycd has no identity rules")
    );
}

#[test]
fn hover_explains_realm_tags_ignore_comments_and_default_tags() {
    // On a resource's own realm tag, the hover shows that resource's identity.
    assert!(
        hover_at("\"gantrycd:resource-identity-realm\" = null")
            .starts_with("Identity `arn:aws:s3:::x`")
    );
    assert_eq!(
        hover_at("gantrycd:resource-identity: ignore=true"),
        "This comment opts `aws_sqs_queue.new` out of having an identity, so gantrycd ignores it \
         when looking for duplicates and dependencies."
    );
    // The provider's header, its `default_tags` block and the tag's value share one hover.
    let realm = "Sets realm `live` for every resource that uses this provider and supports tags  \n\
                 Used in stack `account`";
    assert_eq!(hover_at(r#"provider "aws""#), realm);
    assert_eq!(hover_at("default_tags {"), realm);
    assert_eq!(hover_at("live\" }\n  }"), realm);
}

#[test]
fn unrelated_code_has_no_hover() {
    assert_eq!(hover_at("locals {}"), "");
    assert_eq!(hover_at("toset"), "");
}

/// A workspace where stack `net` manages the load balancers `aws_lb.web` and `aws_lb.other`, and a
/// second stack, `web`, may read one. Their ARNs are written as `LB` and `LB-other`. A file is
/// omitted if its field is empty.
#[derive(Default)]
struct LoadBalancers<'a> {
    /// The gantrycd tags of `aws_lb.web` in the state of `net`, such as `realm=live`.
    owner_tags: &'a str,
    /// The content of `net/main.tf`. Without it, hovers name the load balancers but can't link to
    /// them.
    net_code: &'a str,
    /// The content of `web/main.tf`.
    web_code: &'a str,
    /// The resource instances in the state of `web`.
    web_state: &'a str,
}

/// Returns the hover at the `$0` cursor, with the ARN abbreviated to `LB` again.
fn hover_in(workspace: LoadBalancers) -> String {
    let LoadBalancers {
        owner_tags,
        net_code,
        web_code,
        web_state,
    } = workspace;
    let arn = "arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/web/1";
    let file = |name: &str, text: &str| match text {
        "" => String::new(),
        text => format!("#- {name}\n{text}\n"),
    };
    let net_state = format!("aws_lb.web arn=LB {owner_tags}\naws_lb.other arn=LB-other");
    let files = [
        file("net/main.tf", net_code),
        file("net/terraform.tfstate", &net_state),
        file("web/main.tf", web_code),
        file("web/terraform.tfstate", web_state),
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

const NET_CODE: &str = indoc! {r#"
    resource "aws_lb" "web" {}
    resource "aws_lb" "other" {}"#};

#[test]
fn data_source_hover_predicts_which_resource_it_reads_after_the_next_apply() {
    // The data source is new, so it isn't in any state yet.
    let data = "$0data \"aws_lb\" \"web\" {\n  arn = \"LB\"\n}";
    assert_eq!(
        hover_in(LoadBalancers {
            net_code: NET_CODE,
            web_code: data,
            ..Default::default()
        }),
        "Reads `LB`  \n\
         Will be owned by [`aws_lb.web` in stack `net`](net/main.tf:1) after the next apply"
    );
    // It has no realm, so it doesn't match a load balancer that has one.
    assert_eq!(
        hover_in(LoadBalancers {
            owner_tags: "realm=live",
            web_code: data,
            ..Default::default()
        }),
        "Reads `LB`  \n\
         No stack in this workspace is known to manage it  \n\
         Same ID in a different realm: `aws_lb.web` in stack `net` manages it in realm live"
    );
    // It has been applied, but its code now points at the other load balancer.
    let edited = data.replace("LB", "LB-other");
    assert_eq!(
        hover_in(LoadBalancers {
            web_code: &edited,
            web_state: "data.aws_lb.web arn=LB",
            ..Default::default()
        }),
        "Reads `LB`  \n\
         After the next apply: reads `LB-other`  \n\
         Owned by `aws_lb.web` in stack `net` until the next apply  \n\
         Will be owned by `aws_lb.other` in stack `net` after the next apply"
    );
}

#[test]
fn data_source_hover_mentions_a_resource_with_the_same_arn_in_another_realm() {
    // Returns the data source's hover, given the tags of the load balancer and of the data source
    // in their states. The first line, which only shows the ARN, is dropped, and the rest are
    // joined with `; `.
    let owner_lines = |owner_tags: &str, reader_tags: &str| {
        let data = r#"$0data "aws_lb" "web" {}"#;
        let web_state = format!("data.aws_lb.web arn=LB {reader_tags}");
        let found = hover_in(LoadBalancers {
            owner_tags,
            web_code: data,
            web_state: &web_state,
            ..Default::default()
        });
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
    // `id=null` opts the load balancer out, so it isn't mentioned at all.
    assert_eq!(
        owner_lines("id=null", ""),
        "No stack in this workspace is known to manage it"
    );
}

#[test]
fn resource_hover_lists_data_sources_that_will_read_it_after_the_next_apply() {
    let data = indoc! {r#"
        data "aws_lb" "web" {
          arn = "LB"
        }"#};
    assert_eq!(
        hover_in(LoadBalancers {
            net_code: &format!("$0{NET_CODE}"),
            web_code: data,
            ..Default::default()
        }),
        "Identity `LB`  \n\
         Will be read by [`data.aws_lb.web` in stack `web`](web/main.tf:1) after the next apply"
    );
}

#[test]
fn hover_on_a_resource_with_count_shows_removal_and_duplicates_per_instance() {
    // Both stacks have both buckets in their state, but `count = 1` drops the second from `a`.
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
        hover(&text).unwrap(),
        "- `[0]`: Identity `arn:aws:s3:::x`  \n  Also managed by \
         `aws_s3_bucket.b[0]` in stack `b`\n\
         - `[1]`: `arn:aws:s3:::y`  \n  The next apply removes it from the \
         state  \n  Also managed by `aws_s3_bucket.b[1]` in stack `b`"
    );
}

#[test]
fn hover_on_an_id_tag_says_that_it_is_not_allowed_in_default_tags() {
    let text = indoc! {r#"
        #- main.tf
        provider "aws" {
          default_tags { tags = { "gantrycd$0:resource-identity" = "mine" } }
        }
        resource "aws_sqs_queue" "q" {}
    "#};
    let shown = hover(text).unwrap();
    assert!(
        shown.starts_with("The ID `mine` isn't allowed here"),
        "{shown}"
    );
}
