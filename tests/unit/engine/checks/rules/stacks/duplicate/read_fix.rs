//! Tests the quick fix "Replace with a data source, and keep it in STACK", which resolves a
//! duplicate by leaving the object to the other stack.
//!
//! `with_owner` builds stack `a` from its configuration and state, next to a stack `owner` that
//! manages the bucket `shop`. `BUCKET` is that bucket in the state of `a`, and `VPC` is an
//! unrelated resource. `bucket` returns the block `aws_s3_bucket.b`, and `REMOVED` is a `removed`
//! block for it. In the fixtures, `'` stands for `"`, `#- path` starts a file, and `$0` is the
//! cursor.

use gantrycd_support::fixture::{Fixture, actions, check_action, run_check};
use indoc::{formatdoc, indoc};

use super::{BACKEND, BUCKET, REMOVED, VPC, bucket, finding_titles, resource};

/// Like the function in the parent module, but `owner` also has code, without which it couldn't keep
/// an object.
fn with_owner(main: &str, state: &str) -> String {
    let code = indoc! {r#"
        #- owner/main.tf
        resource "aws_s3_bucket" "shop" {}
        resource "aws_sqs_queue" "q" {}
        resource "aws_iam_role" "shop" {}
        resource "aws_ssm_parameter" "p" {}
    "#};
    code.to_owned() + &super::with_owner(main, state)
}

#[test]
fn data_source_fix_also_adds_a_removed_block_if_the_backend_may_hold_a_newer_state() {
    let before = format!("$0{}#- a/backend.tf\n{BACKEND}", bucket("bucket = 'shop'"));
    let after = formatdoc! {r#"
        data "aws_s3_bucket" "b" {{
          bucket = "shop"
        }}

        {REMOVED}"#};
    // Neither state lists the bucket, but the stack may have been applied since it was fetched.
    for state in ["", VPC] {
        check_action(
            &with_owner(&before, state),
            "Replace with a data source",
            &after,
        );
    }
}

#[test]
fn importing_a_duplicate_is_a_takeover_and_the_data_source_fix_deletes_the_import_block() {
    let import = indoc! {"
        import {
          to = aws_s3_bucket.b
          id = 'shop'
        }

    "};
    let main = format!("{import}$0{}", bucket("bucket = 'shop'"));
    assert!(finding_titles(&main, VPC).starts_with("error: The next apply takes over"));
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
        &with_owner(&main, VPC),
        "Replace with a data source, and keep it in stack `owner`",
        after,
    );
}

#[test]
fn fix_replaces_the_resource_with_a_data_source_and_updates_its_references() {
    // `X` stands for the address that the fix must update.
    let references = indoc! {r#"

        output "all" {
          value      = [X[0].id, "${X[0].arn}/*", X[*].bucket, length(X), "aws_s3_bucket.b", aws_s3_bucket.b2.id]
          depends_on = [X]
        }
    "#};
    // The data source keeps the meta-arguments and the name, but not the tags.
    let block = indoc! {r#"
        resource "aws_s3_bucket" "b" {
          provider = aws
          count    = 1
          bucket   = var.name
          tags     = {}
        }
    "#};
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
        &with_owner(&before, BUCKET),
        "Replace with a data source, and keep it in stack `owner`",
        &after,
    );
}

#[test]
fn data_source_fix_uses_the_bucket_name_from_the_state_if_aws_may_have_generated_it() {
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
        &with_owner(&before, BUCKET),
        "Replace with a data source",
        &after,
    );
}

/// Whether the fix is offered at the cursor in `main`, with `state` as the stack's state.
fn is_fix_offered(main: &str, state: &str) -> bool {
    let titles = actions(&with_owner(main, state));
    titles
        .iter()
        .any(|it| it.starts_with("Replace with a data source"))
}

#[test]
fn data_source_fix_is_not_offered_if_depends_on_would_defer_a_lookup_until_the_apply() {
    // The bucket is in module `m`. `in_call` is added to its call, and `other` next to the call.
    let is_offered = |in_call: &str, other: &str| {
        let call = formatdoc! {"
            module 'm' {{
              source = '../m'
              {in_call}
            }}
        "};
        let block = bucket("");
        let main = formatdoc! {"
            {call}{other}
            #- m/main.tf
            $0{block}"};
        is_fix_offered(&main, &format!("module.m.{BUCKET}"))
    };
    // Nothing that contains a data source waits for the module.
    assert!(is_offered("", "module 'n' { depends_on = [module.other] }"));
    assert!(is_offered(
        "",
        "resource 'aws_vpc' 'v' { depends_on = [module.m] }"
    ));
    // A data source, or a module that may contain one, waits for the module.
    assert!(!is_offered("", "module 'n' { depends_on = [module.m] }"));
    assert!(!is_offered(
        "",
        "data 'aws_vpc' 'v' { depends_on = [module.m] }"
    ));
    // The new data source itself would have to wait.
    assert!(!is_offered("depends_on = [aws_vpc.v]", ""));
}

/// A reference to a managed resource would make the data source wait for that resource's changes.
#[test]
fn data_source_fix_writes_a_literal_bucket_name_instead_of_a_reference_to_a_resource() {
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
        &with_owner(&before, BUCKET),
        "Replace with a data source",
        &after,
    );
}

#[test]
fn data_source_fix_is_not_offered_in_a_shared_module_if_another_stack_may_enable_the_resource() {
    let call = |count: &str| {
        formatdoc! {"
            module 'm' {{
              source = '../m'
              n = {count}
            }}
        "}
    };
    let block = bucket("count = var.n");
    let module = formatdoc! {"
        #- m/main.tf
        variable 'n' {{}}
        $0{block}"};
    // Stack `b` calls the module too. A literal 0 disables its bucket, so the fix can't affect it,
    // but a default of 0 may be overridden.
    for (count, expected) in [("0", true), ("var.n", false)] {
        let other_call = call(count);
        let other = formatdoc! {"
            #- b/main.tf
            {BACKEND}
            variable 'n' {{ default = 0 }}
            {other_call}"};
        assert_eq!(
            is_fix_offered(
                &(call("1") + &other + &module),
                &format!("module.m.{BUCKET}")
            ),
            expected
        );
    }
}

#[test]
fn data_source_fix_is_offered_only_if_required_version_allows_removed_blocks() {
    let is_offered = |version: &str| {
        is_fix_offered(
            &format!(
                "$0{}terraform {{ required_version = '{version}' }}\n",
                bucket("")
            ),
            BUCKET,
        )
    };
    // `removed` blocks need Terraform 1.7 or later.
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
fn data_source_fix_is_not_offered_if_it_cannot_safely_replace_the_resource() {
    let is_offered = |main: &str, state: &str| is_fix_offered(&format!("$0{main}"), state);
    // A plain block for the shared bucket gets the fix.
    assert!(is_offered(&bucket(""), BUCKET));
    // `owner` must manage the object of every instance.
    assert!(!is_offered(&bucket("count = 2"), BUCKET));
    assert!(!is_offered(&bucket("count = var.unknown"), BUCKET));
    assert!(!is_offered(
        &bucket("count = 2"),
        &format!("{BUCKET}\naws_s3_bucket.b[1] arn=arn:aws:s3:::own")
    ));
    // Each case adds something to that plain block that rules out the fix.
    for more in [
        // The stack uses an attribute that the data source lacks, or may do so through the whole
        // object.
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
        // `replace_triggered_by` only accepts managed resources.
        &resource(
            "aws_vpc.v",
            "lifecycle { replace_triggered_by = [aws_s3_bucket.b.id] }",
        ),
        // The data source's address is already taken.
        "data 'aws_s3_bucket' 'b' {}\n",
        indoc! {"
            check 'c' {
              data 'aws_s3_bucket' 'b' {}
            }
        "},
        // The fix would also have to edit a JSON file or an override.
        "#- a/more.tf.json\n{'locals': {'a': '${aws_s3_bucket.b.id}'}}",
        &format!("#- a/override.tf\n{}", bucket("")),
        // Another Terraform workspace manages a bucket of its own with this block.
        "#- a/terraform.tfstate.d/blue/terraform.tfstate\naws_s3_bucket.b arn=arn:aws:s3:::blue\n",
        // This version has no `removed` blocks.
        "#- .terraform-version\n1.6.6\n",
    ] {
        assert!(!is_offered(&(bucket("") + more), BUCKET), "{more}");
    }
}

#[test]
fn data_source_fix_never_looks_up_an_object_by_a_name_that_is_not_unique() {
    // Returns two stacks that manage the same object, with the cursor on its block in `a`.
    let shared = |resource_type: &str, arn: &str| {
        let block = formatdoc! {r#"
            resource "{resource_type}" "b" {{
              name = "shop"
            }}
        "#};
        formatdoc! {"
            #- a/main.tf
            $0{block}#- a/terraform.tfstate
            {resource_type}.b arn={arn}
            #- b/main.tf
            {block}#- b/terraform.tfstate
            {resource_type}.b arn={arn}
        "}
    };
    // An API can only be looked up by its name, which isn't unique, so only other fixes are
    // offered.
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

    // A policy can be looked up by its ARN instead.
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

/// Both topics have the same identity tag (`id=` in a state line), which makes them duplicates. If
/// they are really two topics, removing one from its stack would leave it unmanaged.
#[test]
fn removal_fix_is_offered_for_topics_with_one_identity_tag_only_if_their_arns_are_equal() {
    let block = |name: &str| {
        formatdoc! {r#"
            resource "aws_sns_topic" "orders" {{
              name = {name}
              tags = {{ "gantrycd:resource-identity" = "orders" }}
            }}"#}
    };
    let state_line = |name: &str| {
        format!("aws_sns_topic.orders id=orders arn=arn:aws:sns:eu-west-1:111122223333:{name}")
    };
    let advises_distinct_tags =
        "if the objects differ, give each topic its own value of `gantrycd:resource-identity`";
    // Each case is the configuration and state of `b`, the start of the help text, and whether both
    // stacks are known to manage one topic. Only then is a fix offered that drops the topic from
    // `a`. The state `output.id` has an output, but no resources.
    for (block_in_b, state, help, is_one_object) in [
        // The ARNs are equal.
        (
            block("\"orders\""),
            state_line("orders"),
            "keep it in one stack",
            true,
        ),
        // The other topic has another name, whether or not it has been created.
        (
            block("\"test\""),
            state_line("test"),
            advises_distinct_tags,
            false,
        ),
        (
            block("\"test\""),
            "output.id".to_owned(),
            advises_distinct_tags,
            false,
        ),
        // Its name is unknown.
        (
            block("timestamp()"),
            "output.id".to_owned(),
            "if the objects differ",
            false,
        ),
        // It has another name, and its block was deleted.
        (
            String::new(),
            state_line("test"),
            advises_distinct_tags,
            false,
        ),
    ] {
        let original = block("\"orders\"");
        let original_state = state_line("orders");
        let text = formatdoc! {r#"
            #- gantrycd.hcl
            scopes = {{ aws = "111122223333" }}
            #- a/main.tf
            $0{original}
            #- a/terraform.tfstate
            {original_state}
            #- b/main.tf
            provider "aws" {{ region = "eu-west-1" }}
            {block_in_b}
            #- b/terraform.tfstate
            {state}
        "#};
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
        let offers_removal =
            titles.contains("Replace with a data source") || titles.contains("Keep the object");
        assert_eq!(offers_removal, is_one_object, "{text}{titles}");
    }
}

fn offers_data_source(text: &str) -> bool {
    (actions(text).iter()).any(|title| title.starts_with("Replace with a data source"))
}

#[test]
fn data_source_fix_never_points_a_new_setting_at_the_other_stacks_bucket() {
    let expiry = |body| resource("aws_s3_bucket_lifecycle_configuration.b", body);
    let module = "module 'm' {\n  source = 'acme/m/aws'\n  bucket = aws_s3_bucket.b.id\n}\n";
    for (other, is_offered) in [
        (expiry("bucket = aws_s3_bucket.b.id"), false),
        (expiry("bucket = 'shop'"), false),
        (
            expiry("bucket = local.id") + "locals { id = aws_s3_bucket.b.id }\n",
            false,
        ),
        // No table knows this type, and the module isn't downloaded.
        (
            resource("aws_s3_bucket_future.b", "bucket = aws_s3_bucket.b.id"),
            false,
        ),
        (module.to_owned(), false),
        // These only use the bucket, or configure another one.
        (
            resource("aws_ssm_parameter.p", "value = aws_s3_bucket.b.arn"),
            true,
        ),
        (expiry("bucket = 'other'"), true),
    ] {
        let text = with_owner(&format!("$0{}{other}", bucket("bucket = 'shop'")), VPC);
        assert_eq!(offers_data_source(&text), is_offered, "{text}");
    }
}

#[test]
fn data_source_fix_gives_up_duplicated_settings_and_keeps_the_other_applied_ones() {
    let setting = |name: &str, of| {
        resource(
            &format!("aws_s3_bucket_{name}.b"),
            &format!("bucket = {of}.id"),
        )
    };
    let policy = "aws_s3_bucket_policy.b .bucket=shop";
    let main = [
        bucket("bucket = 'shop'"),
        setting("policy", "aws_s3_bucket.b"),
        setting("versioning", "aws_s3_bucket.b"),
    ];
    let state = format!("{BUCKET}\n{policy}\naws_s3_bucket_versioning.b .bucket=shop");
    let before = with_owner(&format!("$0{}", main.concat()), &state)
        .replace("#- a/terraform", &format!("{policy}\n#- a/terraform"))
        .replace(
            "#- owner/terraform",
            "resource \"aws_s3_bucket_policy\" \"b\" { bucket = \"shop\" }\n#- owner/terraform",
        );
    let after = [
        format!("data 'aws_s3_bucket' 'b' {{\n  bucket = 'shop'\n}}\n\n{REMOVED}"),
        REMOVED.replace("aws_s3_bucket.b", "aws_s3_bucket_policy.b"),
        setting("versioning", "data.aws_s3_bucket.b"),
    ];
    check_action(
        &before,
        "Replace with a data source, and keep it and 1 attached resource in stack `owner`",
        &after.concat().replace('\'', "\""),
    );
}

#[test]
fn data_source_fix_never_hands_an_object_to_a_stray_state_file() {
    for stray in ["a/old.tfstate", "deleted/terraform.tfstate"] {
        let text = formatdoc! {r#"
            #- a/main.tf
            $0resource "aws_s3_bucket" "b" {{ bucket = "shop" }}
            #- a/terraform.tfstate
            {BUCKET}
            #- {stray}
            {BUCKET}
        "#};
        let findings = run_check(&Fixture::new(&text).snapshot(), "duplicate-identity");
        assert_eq!(findings.len(), 1);
        assert!(!offers_data_source(&text), "{stray}");
    }
}
