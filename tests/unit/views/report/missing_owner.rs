//! Tests the hover on a `terraform_remote_state` data source when we can't tell which stack owns
//! the state that it reads.
//!
//! Stack `net` stores its state in bucket `b` under the key `net`, and `app` under the key `app`.
//! The data source is in `app`. In the fixture, `#- PATH` starts a file and `$0` marks the cursor.

use gantrycd_support::fixture::hover;
use indoc::formatdoc;

#[test]
fn hover_explains_why_the_stack_behind_a_remote_state_is_unknown() {
    let unset = "`var.unset` has no default and isn't set in a `.tfvars` file or `gantrycd.hcl`";
    // Each case is an extra line for the data source's body, the expression for the state `key`
    // that it reads, and the reason that the hover must give.
    for (extra_line, key, expected) in [
        (
            "",
            "\"net-${var.unset}\"",
            format!("the block has an unknown value for `key`: {unset}"),
        ),
        ("", "null", "the block is missing `key`".to_owned()),
        (
            "",
            "\"other\"",
            "no stack in this workspace owns the state s3:b/other".to_owned(),
        ),
        (
            "",
            "var.secret",
            "no stack in this workspace owns the state at this sensitive address".to_owned(),
        ),
        (
            "",
            "\"app\"",
            "the state s3:b/app belongs to this stack's own backend".to_owned(),
        ),
        (
            "count = var.unset",
            "\"net\"",
            format!("the block's instances can't be determined: {unset}"),
        ),
        (
            "count = 0",
            "\"net\"",
            "the block has no instances".to_owned(),
        ),
        (
            "# gantrycd:resource-identity: ignore=true",
            "\"net\"",
            "an ignore comment turns off this dependency".to_owned(),
        ),
        // The first instance reads `net`, but the second reads a state that no stack has.
        (
            "count = 2",
            r#"["net", "x"][count.index]"#,
            "no stack in this workspace owns the state s3:b/x".to_owned(),
        ),
    ] {
        let backend = |key| {
            formatdoc! {r#"
                terraform {{
                  backend "s3" {{
                    bucket = "b"
                    key = "{key}"
                  }}
                }}"#}
        };
        let (net, app) = (backend("net"), backend("app"));
        let text = formatdoc! {r#"
            #- net/main.tf
            {net}
            #- app/main.tf
            {app}
            variable "unset" {{}}
            variable "secret" {{
              default   = "hunter2"
              sensitive = true
            }}
            data $0"terraform_remote_state" "net" {{
              {extra_line}
              backend = "s3"
              config  = {{ bucket = "b", key = {key} }}
            }}
        "#};
        // Remove Markdown's backslash escapes.
        let found = hover(&text).unwrap().replace('\\', "");
        assert!(
            found.contains(&format!("is unknown, because {expected}.")),
            "{found}"
        );
        // Only with `count = 2` does one instance still read a known stack, `net`.
        let has_known_instance = extra_line == "count = 2";
        assert_eq!(found.starts_with("Reads the state of"), has_known_instance);
    }
}
