//! Tests for `malformed-allow`, which reports a `# gantrycd-ls: allow CODE` suppression comment
//! whose check code is missing or unknown.
//!
//! In a fixture, `#- path` starts a file, `^^^ CODE: TEXT` marks an expected finding whose message
//! contains `TEXT`, and `$0` is the cursor. Any unmarked finding fails the test.

use gantrycd_support::fixture::{check, check_action};
use indoc::indoc;

#[test]
fn allow_comment_with_a_missing_or_unknown_check_code_is_reported() {
    // The first comment names no check, and the second lacks the `--` before its reason. The rest
    // are prose, a valid comment and a string.
    check(indoc! {r##"
        #- main.tf
        # gantrycd-ls: allow -- later
          ^^^^^^^^^^^^^^^^^^ malformed-allow: it doesn't name a check
        # gantrycd-ls: allow syntax because é says so
                                    ^^^^^^^ malformed-allow: -- reason
        # gantrycd-ls: allows nothing, and "gantrycd-ls: allow x" is prose
        # gantrycd-ls: allow unused-ignore, malformed-ignore -- ignore this
        locals {
          text = "# gantrycd-ls: allow nothing"
        }
    "##});
}

#[test]
fn fix_corrects_a_misspelled_check_code() {
    check_action(
        indoc! {"
            #- main.tf
            # gantrycd-ls: allow bare_$0null
            locals {}
        "},
        "Change",
        "# gantrycd-ls: allow bare-null\nlocals {}\n",
    );
}
