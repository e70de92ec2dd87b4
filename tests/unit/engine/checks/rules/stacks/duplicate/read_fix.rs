//! Tests the quick fix "Replace with a data source, and keep it in STACK".

use gantrycd_support::fixture::{Fixture, actions, check_action, run_check};
use indoc::{formatdoc, indoc};

use super::{BACKEND, BUCKET, REMOVED, VPC, bucket, consequences, resource, workspace};

#[test]
fn the_data_source_keeps_an_object_that_a_remote_state_may_have() {
    let before = format!("$0{}#- a/backend.tf\n{BACKEND}", bucket("bucket = 'shop'"));
    let after = formatdoc! {r#"
        data "aws_s3_bucket" "b" {{
          bucket = "shop"
        }}

        {REMOVED}"#};
    for rows in ["", VPC] {
        check_action(
            &workspace(&before, rows),
            "Replace with a data source",
            &after,
        );
    }
}

#[test]
fn an_import_does_not_fail_and_the_fix_deletes_it() {
    let import = indoc! {"
        import {
          to = aws_s3_bucket.b
          id = 'shop'
        }

    "};
    let main = format!("{import}$0{}", bucket("bucket = 'shop'"));
    assert!(consequences(&main, VPC).starts_with("error: The next apply takes over"));
    let after = indoc! {r#"
        data "aws_s3_bucket" "b" {
          bucket = "shop"
        }

        removed {
          from = aws_s3_bucket.b
          lifecycle {
            destroy = false
          }
        }
    "#};
    check_action(
        &workspace(&main, VPC),
        "Replace with a data source, and keep it in stack `owner`",
        after,
    );
}

#[test]
fn a_resource_becomes_a_data_source() {
    let references = indoc! {r#"

        output "all" {
          value      = [X[0].id, "${X[0].arn}/*", X[*].bucket, length(X), "aws_s3_bucket.b", aws_s3_bucket.b2.id]
          depends_on = [X]
        }
    "#};
    let block = bucket("provider = aws\n  count    = 1\n  bucket   = var.name\n  tags     = {}");
    let before = format!("$0{block}{}", references.replace('X', "aws_s3_bucket.b"));
    let data = indoc! {r#"
        data "aws_s3_bucket" "b" {
          provider = aws
          count    = 1

          bucket = var.name
        }
    "#};
    let after = format!(
        "{data}\n{REMOVED}{}",
        references.replace('X', "data.aws_s3_bucket.b")
    );
    check_action(
        &workspace(&before, BUCKET),
        "Replace with a data source, and keep it in stack `owner`",
        &after,
    );
}

#[test]
fn the_recorded_name_finds_an_object_whose_name_aws_may_have_chosen() {
    let before = format!(
        "$0{}",
        bucket("bucket        = var.name\n  bucket_prefix = var.prefix")
    );
    let after = formatdoc! {r#"
        data "aws_s3_bucket" "b" {{
          bucket = "shop"
        }}

        {REMOVED}"#};
    check_action(
        &workspace(&before, BUCKET),
        "Replace with a data source",
        &after,
    );
}

fn offers_reading(main: &str, rows: &str) -> bool {
    let titles = actions(&workspace(main, rows));
    titles
        .iter()
        .any(|it| it.starts_with("Replace with a data source"))
}

#[test]
fn a_resource_stays_if_a_data_source_would_be_read_during_the_apply() {
    let is_offered = |in_call: &str, other: &str| {
        let call = formatdoc! {"
            module 'm' {{
              source = '../m'
              {in_call}
            }}
        "};
        offers_reading(
            &formatdoc! {"
                {call}{other}
                #- m/main.tf
                $0{}", bucket("")},
            &format!("module.m.{BUCKET}"),
        )
    };
    assert!(is_offered("", "module 'n' { depends_on = [module.other] }"));
    assert!(is_offered(
        "",
        "resource 'aws_vpc' 'v' { depends_on = [module.m] }"
    ));
    assert!(!is_offered("", "module 'n' { depends_on = [module.m] }"));
    assert!(!is_offered(
        "",
        "data 'aws_vpc' 'v' { depends_on = [module.m] }"
    ));
    assert!(!is_offered("depends_on = [aws_vpc.v]", ""));
}

#[test]
fn the_data_source_refers_to_no_managed_resource() {
    let before = format!(
        "$0{}#- a/vpc.tf\n{}",
        bucket("bucket = aws_vpc.v.owner_id"),
        resource("aws_vpc.v", "")
    );
    let after = formatdoc! {r#"
        data "aws_s3_bucket" "b" {{
          bucket = "shop"
        }}

        {REMOVED}"#};
    check_action(
        &workspace(&before, BUCKET),
        "Replace with a data source",
        &after,
    );
}

#[test]
fn a_shared_resource_stays_if_only_a_default_turns_it_off_in_another_stack() {
    let call = |count: &str| {
        formatdoc! {"
            module 'm' {{
              source = '../m'
              n = {count}
            }}
        "}
    };
    let module = formatdoc! {"
        #- m/main.tf
        variable 'n' {{}}
        $0{}", bucket("count = var.n")};
    for (count, expected) in [("0", true), ("var.n", false)] {
        let other = formatdoc! {"
            #- b/main.tf
            {BACKEND}variable 'n' {{ default = 0 }}
            {}", call(count)};
        assert_eq!(
            offers_reading(
                &(call("1") + &other + &module),
                &format!("module.m.{BUCKET}")
            ),
            expected
        );
    }
}

#[test]
fn the_required_version_must_allow_a_removed_block() {
    let is_offered = |version: &str| {
        offers_reading(
            &format!(
                "$0{}terraform {{ required_version = '{version}' }}\n",
                bucket("")
            ),
            BUCKET,
        )
    };
    for version in [
        ">= 1.0",
        "~> 1.5",
        "1.9.5",
        "> 1.7.0, < 2.0",
        "~> 1.10.0",
        "!= 1.7.0",
    ] {
        assert!(is_offered(version), "{version}");
    }
    for version in ["~> 1.5.0", "1.6.6", ">= 1.0, < 1.7", "<= 1.5.7"] {
        assert!(!is_offered(version), "{version}");
    }
}

#[test]
fn a_resource_stays_if_a_data_source_cannot_replace_it() {
    let is_offered = |main: &str, rows: &str| offers_reading(&format!("$0{main}"), rows);
    assert!(is_offered(&bucket(""), BUCKET));
    assert!(!is_offered(&bucket("count = 2"), BUCKET));
    assert!(!is_offered(&bucket("count = var.unknown"), BUCKET));
    assert!(!is_offered(
        &bucket("count = 2"),
        &format!("{BUCKET}\naws_s3_bucket.b[1] arn=arn:aws:s3:::own")
    ));
    for more in [
        indoc! {"
            locals {
              a = aws_s3_bucket.b.force_destroy
            }
        "},
        indoc! {"
            locals {
              a = aws_s3_bucket.b
            }
        "},
        &resource(
            "aws_vpc.v",
            "lifecycle {\n    replace_triggered_by = [aws_s3_bucket.b.id]\n  }",
        ),
        "data 'aws_s3_bucket' 'b' {}\n",
        indoc! {"
            check 'c' {
              data 'aws_s3_bucket' 'b' {}
            }
        "},
        "#- a/more.tf.json\n{'locals': {'a': '${aws_s3_bucket.b.id}'}}",
        &format!("#- a/override.tf\n{}", bucket("")),
        "#- a/terraform.tfstate.d/blue/terraform.tfstate\naws_s3_bucket.b arn=arn:aws:s3:::blue\n",
        "#- .terraform-version\n1.6.6\n",
    ] {
        assert!(!is_offered(&(bucket("") + more), BUCKET), "{more}");
    }
}

#[test]
fn a_name_that_can_repeat_is_no_lookup() {
    let shared = |resource_type: &str, arn: &str| {
        let block = formatdoc! {r#"
            resource "{resource_type}" "b" {{
              name = "shop"
            }}
        "#};
        let state = format!("terraform.tfstate\n{resource_type}.b arn={arn}\n");
        formatdoc! {"
            #- a/main.tf
            $0{block}#- a/{state}#- b/main.tf
            {block}#- b/{state}"}
    };
    let api = shared(
        "aws_api_gateway_rest_api",
        "arn:aws:apigateway:eu-west-1::/restapis/a1",
    );
    let titles = actions(&api);
    assert!(
        !titles.is_empty()
            && !titles
                .iter()
                .any(|it| it.starts_with("Replace with a data source"))
    );

    let arn = "arn:aws:iam::111122223333:policy/shop";
    let removed = REMOVED.replace("aws_s3_bucket", "aws_iam_policy");
    let after = formatdoc! {r#"
        data "aws_iam_policy" "b" {{
          arn = "{arn}"
        }}

        {removed}"#};
    check_action(
        &shared("aws_iam_policy", arn),
        "Replace with a data source",
        &after,
    );
}

#[test]
fn an_identity_tag_gets_a_removed_block_only_if_the_arns_are_equal() {
    let block = |name: &str| {
        formatdoc! {r#"
            resource "aws_sns_topic" "orders" {{
              name = {name}
              tags = {{ "gantrycd:resource-identity" = "orders" }}
            }}"#}
    };
    let row = |name: &str| {
        format!("aws_sns_topic.orders id=orders arn=arn:aws:sns:eu-west-1:111122223333:{name}")
    };
    let own_tag =
        "if the objects differ, give each topic its own value of `gantrycd:resource-identity`";
    for (copy, state, help, is_one_object) in [
        (
            block("\"orders\""),
            row("orders"),
            "merge settings into stack",
            true,
        ),
        (block("\"test\""), row("test"), own_tag, false),
        (block("\"test\""), "output.id".to_owned(), own_tag, false),
        (
            block("timestamp()"),
            "output.id".to_owned(),
            "if the objects differ",
            false,
        ),
        (String::new(), row("test"), own_tag, false),
    ] {
        let text = formatdoc! {r#"
            #- gantrycd.hcl
            scopes = {{ aws = "111122223333" }}
            #- a/main.tf
            $0{}
            #- a/terraform.tfstate
            {}
            #- b/main.tf
            provider "aws" {{ region = "eu-west-1" }}
            {copy}
            #- b/terraform.tfstate
            {state}
        "#, block("\"orders\""),
        row("orders")};
        let fixture = Fixture::new(&text);
        let findings = run_check(&fixture.snapshot(), "duplicate-identity");
        assert_eq!(findings.len(), 2, "{text}");
        for finding in findings {
            assert!(
                finding.text.help().unwrap().starts_with(help),
                "{}",
                finding.message()
            );
        }
        let titles = actions(&text).join("\n");
        let forgets =
            titles.contains("Replace with a data source") || titles.contains("Keep the object");
        assert_eq!(forgets, is_one_object, "{text}{titles}");
    }
}
