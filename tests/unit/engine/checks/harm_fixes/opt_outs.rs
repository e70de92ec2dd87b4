//! Tests that opting a resource out of duplicate detection, with the ignore comment or a tag, can't
//! be used to hide a breaking change.
//!
//! `workspace(main, state, others)` builds stack `a` from its configuration and state, and adds the
//! other files. `BUCKET` is the state of the bucket `shop-files`, which stack `b` also manages
//! (`SHARES_BUCKET`) or reads (`READS_BUCKET`). Renaming it to `new` destroys it.
//!
//! In a fixture, `#- path` starts a file, `$0` is the cursor and `'` stands for `"`. Each line of a
//! state is a resource address followed by its attributes, as in `arn=…` or `.name=…`.
//! `actions` returns the titles of the quick fixes at the cursor, and `[""; 0]` is the empty list.

use gantrycd_support::fixture::{Fixture, actions};
use indoc::{formatdoc, indoc};

use super::{BUCKET, SHARES_BUCKET, find_harm, workspace};

const IGNORE: &str = "# gantrycd:resource-identity: ignore=true\n";
/// A provider that talks to a local emulator, whose buckets are separate from the real ones.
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

/// The state of a stack that has been applied, but has no resources yet.
const NO_RESOURCES: &str = "output.x";

/// Returns the `resource` block for the bucket at the address in `BUCKET`.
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
    // The same, with the cursor in `b`.
    let in_consumer = SHARES_BUCKET.replace("resource", "$0resource");
    assert_eq!(actions(&workspace(&renamed, BUCKET, &in_consumer)), [""; 0]);

    // For comparison, the comment is offered if `a` keeps the bucket.
    let unchanged = actions(&workspace(&bucket(""), BUCKET, &in_consumer));
    assert!(unchanged.contains(&"Ignore aws_s3_bucket.b with a comment".to_owned()));
}

#[test]
fn no_opt_out_is_offered_at_the_new_block_of_an_unfinished_move() {
    // The block was cut from `a` and pasted into `b`, so the next apply of `a` destroys the bucket.
    let pasted = formatdoc! {"
        #- b/terraform.tfstate
        {NO_RESOURCES}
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
    assert_eq!(in_owner, ["Suppress this finding with a comment"]);
    let in_reader = READS_BUCKET.replace("data '", "$0data '");
    assert_eq!(actions(&workspace(&renamed, BUCKET, &in_reader)), [""; 0]);
    // For comparison, the data source has a code action if `a` keeps the bucket.
    assert_eq!(
        actions(&workspace(&bucket(""), BUCKET, &in_reader)).len(),
        1
    );
}

#[test]
fn new_duplicate_that_would_fail_to_apply_is_offered_a_comment_but_not_a_tag() {
    // `a` adds a bucket that `b` has already created.
    let new = format!("$0{}", bucket("bucket = 'shop-files'"));
    let offered = actions(&workspace(&new, NO_RESOURCES, SHARES_BUCKET));
    assert_eq!(
        offered,
        [
            "Replace with a data source, and keep it in stack `b`",
            "Ignore aws_s3_bucket.b with a comment"
        ]
    );

    // If `b` uses an emulator, the buckets may be separate objects, so `b` is offered the comment
    // too.
    let in_owner =
        SHARES_BUCKET.replace("resource", "$0resource") + "#- b/provider.tf\n" + EMULATOR;
    let offered = actions(&workspace(&new.replace("$0", ""), NO_RESOURCES, &in_owner));
    assert!(
        offered.iter().any(|title| title.starts_with("Ignore")),
        "{offered:?}"
    );
}

#[test]
fn mistyped_opt_out_is_not_corrected_if_that_would_hide_a_breaking_change() {
    let near_miss = IGNORE.replace("gantrycd:", "$0gantrycd.");
    for block in [
        // The comment has a `.` instead of a `:`.
        near_miss + &bucket(""),
        // The value must be the string `"null"`.
        bucket("tags = { 'gantrycd:resource-identity' = $0null }"),
        // The key is misspelled.
        bucket("tags = { '$0gantrycd:resource-identiy' = 'null' }"),
    ] {
        let stack_b = formatdoc! {"
            #- b/terraform.tfstate
            {BUCKET}
            #- b/main.tf
            {block}"};
        // The typo is only corrected if `a` still declares the bucket instead of destroying it.
        assert_eq!(
            actions(&workspace("", BUCKET, &stack_b)),
            [""; 0],
            "{block}"
        );
        assert_eq!(
            actions(&workspace(&bucket(""), BUCKET, &stack_b)).len(),
            1,
            "{block}"
        );
    }
}

#[test]
fn opt_out_added_in_the_same_edit_does_not_hide_a_destroyed_object() {
    let configures_bucket = indoc! {"
        #- b/terraform.tfstate
        aws_s3_bucket_notification.n .bucket=shop-files
        #- b/main.tf
        resource 'aws_s3_bucket_notification' 'n' {}"};
    let state = format!("{BUCKET} .bucket=shop-files");
    // Each edit destroys the bucket, and also ignores it, opts it out, or gives it its own ID or
    // realm.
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
            (configures_bucket, "destroys-parent"),
        ] {
            assert_eq!(
                codes_at_cause(&workspace(&edited, &state, other)),
                [code],
                "{edited}"
            );
        }
    }
    // The same goes for a setting: moving the notification to another bucket deletes the one that
    // `b` also manages. `same-slot` is the code for two resources that manage one setting.
    let moved_notification =
        format!("{IGNORE}resource 'aws_s3_bucket_notification' 'n' {{ bucket = 'new' }}");
    let state = "aws_s3_bucket_notification.n .bucket=shop-files";
    assert_eq!(
        codes_at_cause(&workspace(&moved_notification, state, configures_bucket)),
        ["same-slot"]
    );
}

/// In these cases, the bucket in `a` is either kept or may well be a different object than the one
/// in `b`.
#[test]
fn opt_out_suppresses_a_duplicate_unless_the_shared_bucket_is_known_to_be_destroyed() {
    let ignored = IGNORE.to_owned() + &bucket("bucket = 'new'");
    for (main, state) in [
        // The bucket isn't renamed.
        (
            IGNORE.to_owned() + &bucket("bucket = 'shop-files'"),
            BUCKET.to_owned(),
        ),
        // The stack uses an emulator.
        (ignored.clone() + EMULATOR, BUCKET.to_owned()),
        // Another resource is in the realm `dev` (`all-realm=` sets that tag in `tags_all`). The
        // bucket can't be tagged, so its ignore comment may mean that it is in that realm too.
        (
            ignored.clone(),
            format!("{BUCKET} untaggable\naws_x.y all-realm=dev"),
        ),
        // `id=null` is the opt-out tag in the state, so it was applied before this edit.
        (ignored, format!("{BUCKET} id=null")),
        (
            tagged_bucket("resource-identity", "'null'"),
            format!("{BUCKET} id=null"),
        ),
    ] {
        assert_eq!(
            codes_at_cause(&workspace(&main, &state, SHARES_BUCKET)),
            [""; 0],
            "{main}"
        );
    }
}
