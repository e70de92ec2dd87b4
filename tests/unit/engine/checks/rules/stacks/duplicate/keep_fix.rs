//! Tests where the finding appears when stack `a` deletes the block for a bucket that another stack
//! also manages, and the "Keep the object" fixes that prevent its destruction.
//!
//! `with_owner` builds stack `a` from its configuration and state, next to a stack `owner` that
//! manages the bucket `shop`. `BUCKET` is that bucket in the state of `a`, `bucket` returns its
//! block `aws_s3_bucket.b`, and `REMOVED` is a `removed` block for it. In the fixtures, `'` stands
//! for `"`, `#- path` starts a file, and `$0` marks a position.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_support::fixture::{Fixture, check_action};
use indoc::formatdoc;

use super::{BACKEND, BUCKET, REMOVED, bucket, finding_titles, resource, with_owner};

/// Simulates editing `a/storage.tf`, whose successive contents are `texts`, while `instance` is in
/// the stack's state. Returns two versions of the final text: one with `$0` at the finding, and one
/// with its fix applied. Returns `None` if the file has no finding.
fn after_edits(instance: &str, texts: &[&str]) -> Option<(String, String)> {
    // The module in `a/m` declares the bucket too, for a test that calls it.
    let files = format!(
        "{BACKEND}#- a/m/main.tf\n{}#- a/storage.tf\n{}",
        bucket(""),
        texts[0]
    );
    let fixture = Fixture::new(&with_owner(&files, instance));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let path = fixture.path("a/storage.tf");
    for text in texts {
        workspace.open_document(&path, Source::new(&text.replace('\'', "\"")));
        analyzer.update(&mut workspace);
    }
    let (snapshot, _) = analyzer.update(&mut workspace);
    let found = checks::run(&snapshot, &Default::default());
    let finding = found
        .iter()
        .find(|finding| *finding.location.path == path)?;
    let edit = &finding.fixes(&snapshot)[0].edits[0];
    assert_eq!(*edit.location.path, path);
    let (mut marked, mut fixed) = (texts.last()?.to_string(), texts.last()?.to_string());
    marked.replace_range(finding.location.span.range(), "$0");
    fixed.replace_range(edit.location.span.range(), &edit.new_text);
    Some((marked, fixed))
}

#[test]
fn finding_for_a_deleted_block_and_its_fix_appear_where_the_block_was() {
    let (block, above, below) = (
        bucket(""),
        "variable 'a' {}\n\n",
        "resource 'aws_vpc' 'v' {}\n",
    );
    let original = format!("{above}{block}\n{below}");
    let deleted = format!("{above}{below}");
    // A later edit shifts the text. The `ä` catches any confusion of bytes and characters.
    let commented = format!("# ä\n{deleted}");
    // The block is deleted and the comment added in two edits, or in one.
    for texts in [
        &[&*original, &deleted, &commented][..],
        &[&original, &commented],
    ] {
        let (marked, fixed) = after_edits(BUCKET, texts).unwrap();
        assert_eq!(marked, format!("# ä\n{above}$0{below}"));
        assert_eq!(fixed, format!("# ä\n{above}{REMOVED}\n{below}"));
    }
    // The block was the file's only content.
    assert_eq!(
        after_edits(BUCKET, &[&block, ""]),
        Some(("$0".into(), REMOVED.into()))
    );
    assert_eq!(
        after_edits(BUCKET, &[&deleted, &commented]),
        None,
        "a file that never had the block must not get the finding"
    );
}

#[test]
fn finding_for_a_module_resource_appears_where_the_deleted_call_was() {
    let texts = ["module 'm' { source = './m' }\nlocals {}\n", "locals {}\n"];
    let (marked, fixed) = after_edits(&format!("module.m.{BUCKET}"), &texts).unwrap();
    assert_eq!(marked, "$0locals {}\n");
    assert!(
        fixed.starts_with("removed {\n  from = module.m\n"),
        "{fixed}"
    );
}

#[test]
fn fix_adds_a_moved_block_instead_of_a_removed_block_if_the_resource_was_only_renamed() {
    // The resource is renamed, or switches to `for_each`.
    for (block, to) in [
        (
            resource("aws_s3_bucket.new", "bucket = 'shop'"),
            "aws_s3_bucket.new",
        ),
        (
            bucket("for_each = toset(['shop'])\n  bucket = each.key"),
            "aws_s3_bucket.b['shop']",
        ),
    ] {
        let fixed = formatdoc! {"
            {block}
            moved {{
              from = aws_s3_bucket.b
              to   = {to}
            }}
        "};
        check_action(
            &with_owner(&format!("$0{block}"), BUCKET),
            "Keep the object",
            &fixed.replace('\'', "\""),
        );
        // After the fix, the bucket is still a duplicate, but is no longer destroyed.
        assert_eq!(
            finding_titles(&fixed, BUCKET),
            "error: This bucket is also managed by stack `owner`"
        );
    }
    // A block with a different bucket name is another object, so the fix adds a `removed` block.
    let other = resource("aws_s3_bucket.new", "bucket = 'other'");
    let fixed = format!("{other}\n{REMOVED}").replace('\'', "\"");
    check_action(
        &with_owner(&format!("$0{other}"), BUCKET),
        "Keep the object",
        &fixed,
    );
}
