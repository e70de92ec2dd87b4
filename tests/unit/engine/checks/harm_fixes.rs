//! Tests that neither a quick fix nor opting out of duplicate detection makes `gantrycd-ls check`
//! pass while the apply would still break another stack. Such a breaking change is called *harm*.
//! This file has the helpers for the submodules, and one test of the fix for a deleted output.
//!
//! In a fixture, `#- path` starts a file. Each line of a state is either a resource address and its
//! ARN, or `output.NAME=VALUE`.

mod keep;
mod opt_outs;
mod surrounding_code;

use gantrycd_checks as checks;
use gantrycd_checks::{Finding, Fix};
use gantrycd_claims::Harm;
use gantrycd_support::fixture::{Fixture, apply_edits};
use indoc::{formatdoc, indoc};

/// The region and account in an ARN. [`workspace`] substitutes it for the word `ACCOUNT`.
const ACCOUNT: &str = "eu-west-1:111122223333";
/// A bucket, as a line of a fixture's state.
const BUCKET: &str = "aws_s3_bucket.b arn=arn:aws:s3:::shop-files";

/// The stack `b`, which also manages [`BUCKET`].
const SHARES_BUCKET: &str = indoc! {"
    #- b/main.tf
    resource 'aws_s3_bucket' 'b' {}
    #- b/terraform.tfstate
    aws_s3_bucket.b arn=arn:aws:s3:::shop-files
"};

/// Builds a fixture from the configuration and state of stack `a`, followed by the files in
/// `others`. In all three, `'` stands for `"`.
fn workspace(main: &str, state: &str, others: &str) -> String {
    let text = formatdoc! {"
        #- a/terraform.tfstate
        {state}
        #- a/main.tf
        {main}
        {others}
    "};
    text.replace('\'', "\"").replace("ACCOUNT", ACCOUNT)
}

/// Returns the breaking changes, each with its fixes. Stacks that merely overwrite each other's
/// settings are left out.
fn find_harm(fixture: &Fixture) -> Vec<(Finding, Vec<Fix>)> {
    let snapshot = fixture.snapshot();
    let findings = checks::run(&snapshot, &Default::default()).into_iter();
    let harmful = findings.filter(|finding| finding.harm() > Some(Harm::Overwrites));
    harmful
        .map(|finding| {
            let fixes = finding.fixes(&snapshot);
            (finding, fixes)
        })
        .collect()
}

/// Applies the only fix for the first breaking change, and asserts that none remain. Returns the
/// edited file on one line and with `'` for `"`, or `None` if no fix is offered.
#[track_caller]
fn fix_harm(text: &str) -> Option<String> {
    let fixture = Fixture::new(text);
    let harm = find_harm(&fixture);
    let (_, fixes) = harm.first().unwrap_or_else(|| panic!("no harm in {text}"));
    assert!(fixes.len() <= 1, "{fixes:#?}");
    let fix = fixes.first()?;
    // These fixes need the user's judgment, so `check --fix` must not apply them.
    assert!(!fix.is_safe);
    let path = &fix.edits[0].location.path;
    let edited = apply_edits(path, &fix.edits);
    std::fs::write(path, &edited).unwrap();
    let remaining = find_harm(&fixture);
    assert!(remaining.is_empty(), "{edited}\n{remaining:#?}");
    let words = Vec::from_iter(edited.split_whitespace());
    Some(words.join(" ").replace('"', "'"))
}

#[test]
fn fix_for_a_deleted_output_never_switches_consumers_to_an_unrelated_output() {
    let reader = indoc! {"
        #- b/main.tf
        terraform {
          backend 'local' {}
        }
        data 'terraform_remote_state' 'a' {
          backend = 'local'
          config = { path = '../a/terraform.tfstate' }
        }
        output 'x' { value = data.terraform_remote_state.a.outputs.files_id }
    "};
    // `a` has deleted the output `files_id`, which `b` reads, and added another. The fix switches
    // `b` to the new output if that looks like a rename. Each case is the value of `files_id` in
    // the state, the name and value of the new output, and whether the fix is offered.
    let (arn, string) = ("arn:aws:s3:::shop-files", "text");
    for (recorded, name, value, has_fix) in [
        // The value is unchanged, so the name is irrelevant.
        (arn, "shop", "aws_s3_bucket.b.arn", true),
        // The name is related, but the output no longer holds the bucket's ARN.
        (arn, "shared_files_id", "'other'", false),
        // If the old value is just text, adding a prefix to the name looks like a rename, as long
        // as the new value is still a string.
        (string, "shared_files_id", "'other'", true),
        (string, "shared_files_id", "null", false),
        (string, "shared_files_id", "['a']", false),
        // The names only differ in case, separators and one missing letter.
        (string, "FileId", "'other'", true),
        // These names are similar, but suggest a different output.
        (string, "files_ip", "'other'", false),
        (string, "files_id_prefix", "'other'", false),
        (string, "shop_id", "'other'", false),
        (string, "files_region", "'other'", false),
    ] {
        let main = formatdoc! {"
            resource 'aws_s3_bucket' 'b' {{ bucket = 'shop-files' }}
            output '{name}' {{ value = {value} }}"};
        let text = workspace(
            &main,
            &format!("output.files_id='{recorded}'\n{BUCKET}"),
            reader,
        );
        assert_eq!(fix_harm(&text).is_some(), has_fix, "{text}");
    }
}
