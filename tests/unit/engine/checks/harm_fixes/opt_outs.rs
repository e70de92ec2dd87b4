//! Tests that opting a resource out of identity, with the ignore comment or a tag, can't be used to
//! hide a breaking change.
//!
//! Stack `b` shares or reads the bucket `shop-files`. In the fixtures, `'` stands for `"`.

use gantrycd_support::fixture::{Fixture, actions};
use indoc::{formatdoc, indoc};

use super::{BUCKET, SHARES_BUCKET, find_harm, workspace};

const IGNORE: &str = "# gantrycd:resource-identity: ignore=true\n";
const EMULATOR: &str = indoc! {"
    provider 'aws' {
      endpoints { s3 = 'http://localhost:4566' }
    }
"};
const READS_BUCKET: &str = indoc! {"
    #- b/main.tf
    data 'aws_s3_bucket' 'b' { bucket = 'shop-files' }
    #- b/terraform.tfstate
    data.aws_s3_bucket.b arn=arn:aws:s3:::shop-files
"};

fn bucket(body: &str) -> String {
    formatdoc! {"
        resource 'aws_s3_bucket' 'b' {{
          {body}
        }}
    "}
}

/// Returns a bucket that is renamed and given the tag `gantrycd:KEY` in the same edit.
fn tagged_bucket(key: &str, value: &str) -> String {
    bucket(&format!(
        "bucket = 'new'\ntags = {{ 'gantrycd:{key}' = {value} }}"
    ))
}

/// Returns the codes of the breaking changes that are reported in the stack that causes them.
fn codes_at_cause(text: &str) -> Vec<&'static str> {
    let findings = find_harm(&Fixture::new(text)).into_iter();
    let caused = findings.filter(|(finding, _)| finding.is_cause());
    caused.map(|(finding, _)| finding.code).collect()
}

#[test]
fn no_opt_out_is_offered_in_either_stack_while_an_apply_destroys_the_object() {
    let renamed = bucket("bucket = 'new'");
    assert_eq!(
        actions(&workspace(&format!("$0{renamed}"), BUCKET, SHARES_BUCKET)),
        [""; 0]
    );
    let in_consumer = SHARES_BUCKET.replace("resource", "$0resource");
    assert_eq!(actions(&workspace(&renamed, BUCKET, &in_consumer)), [""; 0]);

    let unchanged = actions(&workspace(&bucket(""), BUCKET, &in_consumer));
    assert!(unchanged.contains(&"Ignore aws_s3_bucket.b with a comment".to_owned()));
}

#[test]
fn no_opt_out_is_offered_at_the_new_block_of_an_unfinished_move() {
    let pasted = formatdoc! {"
        #- b/terraform.tfstate
        output.x
        #- b/main.tf
        $0{}", bucket("bucket = 'shop-files'")};
    let offered = actions(&workspace("", BUCKET, &pasted));
    assert!(
        matches!(&offered[..], [only] if only.starts_with("Finish the move")),
        "{offered:?}"
    );
}

#[test]
fn no_opt_out_is_offered_in_either_stack_while_an_apply_breaks_a_data_source() {
    let renamed = bucket("bucket = 'new'");
    let in_owner = actions(&workspace(&format!("$0{renamed}"), BUCKET, READS_BUCKET));
    assert!(in_owner.is_empty(), "{in_owner:?}");
    let in_reader = READS_BUCKET.replace("data '", "$0data '");
    assert_eq!(actions(&workspace(&renamed, BUCKET, &in_reader)), [""; 0]);
    assert_eq!(
        actions(&workspace(&bucket(""), BUCKET, &in_reader)).len(),
        1
    );
}

#[test]
fn new_duplicate_that_would_fail_to_apply_is_offered_a_comment_but_not_a_tag() {
    let new = format!("$0{}", bucket("bucket = 'shop-files'"));
    let offered = actions(&workspace(&new, "output.x", SHARES_BUCKET));
    assert_eq!(
        offered,
        [
            "Replace with a data source, and keep it in stack `b`",
            "Ignore aws_s3_bucket.b with a comment"
        ]
    );

    let in_owner =
        SHARES_BUCKET.replace("resource", "$0resource") + "#- b/provider.tf\n" + EMULATOR;
    let offered = actions(&workspace(&new.replace("$0", ""), "output.x", &in_owner));
    assert!(
        offered.iter().any(|title| title.starts_with("Ignore")),
        "{offered:?}"
    );
}

#[test]
fn mistyped_opt_out_is_not_corrected_if_that_would_hide_a_breaking_change() {
    let near_miss = IGNORE.replace("gantrycd:", "$0gantrycd.");
    for block in [
        near_miss + &bucket(""),
        bucket("tags = { 'gantrycd:resource-identity' = $0null }"),
        bucket("tags = { '$0gantrycd:resource-identiy' = 'null' }"),
    ] {
        let b = formatdoc! {"
            #- b/terraform.tfstate
            {BUCKET}
            #- b/main.tf
            {block}"};
        assert_eq!(actions(&workspace("", BUCKET, &b)), [""; 0], "{block}");
        assert_eq!(
            actions(&workspace(&bucket(""), BUCKET, &b)).len(),
            1,
            "{block}"
        );
    }
}

#[test]
fn opt_out_added_in_the_same_edit_does_not_hide_a_destroyed_object() {
    let content = indoc! {"
        #- b/terraform.tfstate
        aws_s3_bucket_notification.n .bucket=shop-files
        #- b/main.tf
        resource 'aws_s3_bucket_notification' 'n' {}"};
    let row = format!("{BUCKET} .bucket=shop-files");
    for edited in [
        IGNORE.to_owned() + &bucket("bucket = 'new'"),
        IGNORE.to_owned() + &bucket("count = 0"),
        tagged_bucket("resource-identity", "'null'"),
        tagged_bucket("resource-identity", "'mine'"),
        tagged_bucket("resource-identity-realm", "'mine'"),
    ] {
        for (other, code) in [
            (SHARES_BUCKET, "duplicate-identity"),
            (READS_BUCKET, "breaks-reader"),
            (content, "destroys-parent"),
        ] {
            assert_eq!(
                codes_at_cause(&workspace(&edited, &row, other)),
                [code],
                "{edited}"
            );
        }
    }
    let slot = format!("{IGNORE}resource 'aws_s3_bucket_notification' 'n' {{ bucket = 'new' }}");
    let row = "aws_s3_bucket_notification.n .bucket=shop-files";
    assert_eq!(
        codes_at_cause(&workspace(&slot, row, content)),
        ["same-slot"]
    );
}

/// An emulator or a realm suggests that the two buckets really are different objects.
#[test]
fn opt_out_is_honored_if_already_applied_or_if_the_stack_may_use_an_emulator() {
    let ignored = IGNORE.to_owned() + &bucket("bucket = 'new'");
    for (main, rows) in [
        (
            IGNORE.to_owned() + &bucket("bucket = 'shop-files'"),
            BUCKET.to_owned(),
        ),
        (ignored.clone() + EMULATOR, BUCKET.to_owned()),
        (
            ignored.clone(),
            format!("{BUCKET} untaggable\naws_x.y all-realm=dev"),
        ),
        (ignored, format!("{BUCKET} id=null")),
        (
            tagged_bucket("resource-identity", "'null'"),
            format!("{BUCKET} id=null"),
        ),
    ] {
        assert_eq!(
            codes_at_cause(&workspace(&main, &rows, SHARES_BUCKET)),
            [""; 0],
            "{main}"
        );
    }
}
