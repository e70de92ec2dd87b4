use gantrycd_support::fixture::{check, check_action};
use indoc::indoc;

#[test]
fn missing_and_unknown_codes_are_reported() {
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
fn a_typo_is_corrected() {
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
