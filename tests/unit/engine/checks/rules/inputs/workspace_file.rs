//! Tests for `workspace-file`, which reports mistakes in the settings file `gantrycd.hcl`.
//!
//! In a fixture, `#- path` starts a file, `^^^ CODE: TEXT` marks an expected finding whose message
//! contains `TEXT`, and `$0` is the cursor. Any unmarked finding fails the test.

use gantrycd_support::fixture::{Fixture, check, check_action, check_no_action};
use indoc::{formatdoc, indoc};

#[test]
fn valid_gantrycd_hcl_has_no_findings() {
    check(indoc! {r#"
        #- gantrycd.hcl
        checks {
          untaggable-type    = "off"                     # off | hint | information | warning | error
          duplicate-identity = { severity = "error", exclude = ["sandbox/**"] }
          syntax             = null
        }

        states {
          max_age_days = 7
          external "billing" { path = "../billing/.gantrycd/state/**/*.json" }
        }

        variables = { developer = "bob", count = 2 * 3, "zones" = ["a", "b"], nothing = null }

        stack "live/account" {
          tool      = "tofu"
          variables = { developer = "alice" }
        }
        stack "live/account@prod" {}
        #- live/account/main.tf
    "#});
}

#[test]
fn unknown_blocks_and_keys_in_gantrycd_hcl_are_reported() {
    check(indoc! {r#"
        #- gantrycd.hcl
        state {
        ^^^^^ error workspace-file: Unknown block `state`. Note: it is ignored. Help: did you mean `states`?
          max_age_days = 7
        }
        modules {}
        ^^^^^^^ workspace-file: Unknown block `modules`. Note: it is ignored.
        codeLens { enable = false }
        ^^^^^^^^ workspace-file: `codeLens` can only be set in your editor's settings. Note: it is ignored.
        varables = {}
        ^^^^^^^^ workspace-file: did you mean `variables`?
        checks {
          duplicate-identiy = "off"
          ^^^^^^^^^^^^^^^^^ workspace-file: Unknown check `duplicate-identiy`. Note: it is ignored. Help: did you mean `duplicate-identity`?
          everything        = "off"
          ^^^^^^^^^^ workspace-file: Unknown check `everything`. Note: it is ignored.
          malformed-realm   = { level = "hint", excludes = [] }
                                ^^^^^ workspace-file: Unknown key `level` in `malformed-realm`. Note: it is ignored.
                                                ^^^^^^^^ workspace-file: Unknown key `excludes` in `malformed-realm`. Note: it is ignored. Help: did you mean `exclude`?
        }
    "#});
    check(indoc! {r#"
        #- gantrycd.hcl
        states {
          max-age-days = 7
          ^^^^^^^^^^^^ workspace-file: Unknown key `max-age-days` in `states`. Note: it is ignored. Help: did you mean `max_age_days`?
          externals "a" {}
          ^^^^^^^^^ workspace-file: Unknown key `externals` in `states`. Note: it is ignored. Help: did you mean `external`?
        }
    "#});
}

#[test]
fn values_of_the_wrong_type_in_gantrycd_hcl_are_reported() {
    check(indoc! {r#"
        #- gantrycd.hcl
        checks {
          malformed-realm      = "warn"
                                  ^^^^ workspace-file: `malformed-realm` has an invalid value: expected "off", "hint", "information", "warning" or "error", or an object with `severity` and `exclude`, but found "warn". Note: it is ignored. Help: did you mean "warning"?
          duplicate-identity   = off
                                 ^^^ workspace-file: but found `off`. Note: it is ignored. Help: did you mean "off"?
          duplicate-in-stack   = true
                                 ^^^^ workspace-file: `duplicate-in-stack` has an invalid value: expected "off", "hint"
          untaggable-type      = ""
                                 ^^ workspace-file: but found ""
          misplaced-ignore     = ["sandbox/**"]
                                 ^^^^^^^^^^^^^^ workspace-file: but found `["sandbox/**"]`
          malformed-ignore     = { severity = { }, exclude = "sandbox/**" }
                                              ^^^ workspace-file: `severity` has an invalid value: expected "off", "hint", "information", "warning" or "error", but found `{ }`.
                                                              ^^^^^^^^^^ workspace-file: `exclude` has an invalid value: expected a list of globs, such as `["sandbox/**"]`, but found "sandbox/**".
          unreadable-state {
          ^^^^^^^^^^^^^^^^ workspace-file: `unreadable-state` must be set with `=`. Note: it is ignored.
            severity = "off"
          }
          syntax               = "${"off"}x"
                                 ^^^^^^^^^^^ workspace-file: `syntax` has an invalid value: expected
        }
        states "cached" {
                ^^^^^^ workspace-file: `states` takes no label.
          max_age_days = -1
                         ^^ workspace-file: `max_age_days` has an invalid value: expected a whole number of at least 0, but found `-1`. Note: it is ignored.
        }
        stack "a" "b" {
                   ^ workspace-file: `stack` takes one label.
          tool      = "terragrunt"
                       ^^^^^^^^^^ workspace-file: `tool` has an invalid value: expected "tofu" or "terraform", but found "terragrunt". Note: it is ignored.
          variables = ["alice"]
                      ^^^^^^^^^ workspace-file: `variables` has an invalid value: expected a map of constant values, but found `["alice"]`.
        }
        variables {
        ^^^^^^^^^ workspace-file: `variables` must be set with `=`.
          developer = "alice"
        }
        #- a/main.tf
    "#});
    check(indoc! {r#"
        #- gantrycd.hcl
        checks = { syntax = "off" }
                 ^^^^^^^^^^^^^^^^^^ workspace-file: `checks` is a block: write it without `=`.
        states {
          max_age_days = "7"
                          ^ workspace-file: but found "7"
          external "a" {
            path = 7
                   ^ workspace-file: `path` has an invalid value: expected a quoted glob, but found `7`.
          }
        }
        stack "." {
          tool = "/usr/bin/tofu"
                  ^^^^^^^^^^^^^ workspace-file
        }
        #- main.tf
    "#});
}

#[test]
fn invalid_globs_in_gantrycd_hcl_are_reported() {
    check(indoc! {r#"
        #- gantrycd.hcl
        checks {
          syntax = { exclude = ["sand[box/**", "{a,b", "/a/**", "./a/**", "../a/**", "a/", "", 7, "a/{b,c}/*.tf"] }
                                 ^^^^^^^^^^^ workspace-file: "sand[box/**" is not a valid glob: unclosed character class; missing ']'. Note: the other globs still apply.
                                                ^^^^ workspace-file: "{a,b" is not a valid glob
                                                        ^^^^^ workspace-file: "/a/**" can't match any files: expected a path inside the workspace root, such as "sandbox/**". Note: the other globs still apply.
                                                                 ^^^^^^ workspace-file
                                                                           ^^^^^^^ workspace-file
                                                                                      ^^ workspace-file
                                                                                           ^^ workspace-file: "" can't match any files
                                                                                               ^ workspace-file: A glob must be in quotes. Note: the other globs still apply.
        }
        states {
          external "a" { path = "[" }
                                 ^ workspace-file: "[" is not a valid glob: unclosed character class; missing ']'. Note: it is ignored.
        }
    "#});
}

#[test]
fn misnamed_repeated_or_incomplete_blocks_in_gantrycd_hcl_are_reported() {
    check(indoc! {r#"
        #- gantrycd.hcl
        stack "live/acount" {}
               ^^^^^^^^^^^ workspace-file: There is no stack named "live/acount" in this workspace. Note: it is ignored. Help: did you mean "live/account"?
        stack "account" {}
               ^^^^^^^ workspace-file: did you mean "live/account"?
        stack "elsewhere@prod" {}
               ^^^^^^^^^^^^^^ workspace-file: There is no stack named "elsewhere@prod" in this workspace. Note: it is ignored.
        stack "{live/account@dev,live/other@dev}" {}
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ workspace-file: This block matches no stack
        stack "live/account" { var_files = [] }
        stack "live/account" { tool = "tofu" }
        stack "live/account" { tool = "tofu" }
        ^^^^^^^^^^^^^^^^^^^^ workspace-file: `stack "live/account"` appears twice in this file. Note: if both blocks set the same key, the last one wins.
        stack {}
        ^^^^^ workspace-file: The `stack` block needs a name in quotes. Note: it is ignored.
        stack "" {}
              ^^ workspace-file: The `stack` block needs a name in quotes.
        states {
          external "a" {}
          ^^^^^^^^^^^^ workspace-file: The required key `path` is missing. Note: the block is ignored.
          external "b" {
            path = "b/**"
          }
          external "b" {
          ^^^^^^^^^^^^ workspace-file: `external "b"` appears twice in this file.
            path = "c/**"
          }
          external {
          ^^^^^^^^ workspace-file: The `external` block needs a name in quotes.
            path = "d/**"
          }
        }
        states {}
        ^^^^^^ workspace-file: `states` appears twice in this file.
        #- live/account/main.tf
    "#});
}

#[test]
fn variable_values_in_gantrycd_hcl_that_are_not_constant_are_reported() {
    check(indoc! {r#"
        #- gantrycd.hcl
        variables = {
          who   = var.developer
                  ^^^^^^^^^^^^^ workspace-file: The value of `who` must be constant, but `var.developer` is not. Note: the variable's value is treated as unknown.
          where = "eu-${local.zone}"
                        ^^^^^^^^^^ workspace-file: The value of `where` must be constant, but `local.zone` is not.
          list  = ["a", data.x.y]
                        ^^^^^^^^ workspace-file
          now   = timestamp()
                  ^^^^^^^^^^^ workspace-file
          (x)   = 1
          ^^^ workspace-file: A key must be a name, not an expression. Note: it is ignored.
          fine  = upper("a")
        }
        stack "." {
          variables = var.all
                      ^^^^^^^ workspace-file: `variables` has an invalid value: expected a map of constant values, but found `var.all`.
        }
        #- main.tf
    "#});
}

#[test]
fn syntax_errors_in_gantrycd_hcl_are_reported_once() {
    // Errors in `gantrycd.hcl` aren't reported again under `syntax`, which covers `main.tf` as
    // usual.
    check(indoc! {r#"
        #- gantrycd.hcl
        checks {
          malformed-realm = "off
                            ^^^^ error workspace-file: This quote is not closed on its line. Note: this block is ignored.
        }
        stack "." {
          tool = "tofu"
          tool = "terraform"
          ^^^^ workspace-file: This argument is already set. Note: this block is ignored.
        }
        whatever
        ^^^^^^^^ workspace-file: Note: it is ignored.
        variables = { a = 1 }
        variables = { b = 1 }
        ^^^^^^^^^ workspace-file: This argument is already set. Note: the last value is used.
        #- main.tf
        locals {
          x = "
              ^ warning syntax
        }
    "#});
}

#[test]
fn gantrycd_hcl_in_a_subdirectory_is_ignored() {
    check(indoc! {r#"
        #- sub/gantrycd.hcl
        checks {
          syntax = "off"
          nothing = true
        }
        = = =
        #- sub/main.tf
        locals {
          x = "
              ^ warning syntax
        }
        #- gantrycd.hcl
    "#});
}

#[test]
fn fix_corrects_a_typo_in_gantrycd_hcl() {
    // Checks that the fix named `title` turns `gantrycd.hcl` from `before` into `after`, in a
    // workspace with the stack `a`.
    let check_fix = |before: &str, title: &str, after: &str| {
        check_action(
            &formatdoc! {r#"
                #- a/main.tf
                resource "a" "b" {{}}
                #- gantrycd.hcl
                {before}"#},
            title,
            after,
        );
    };
    check_fix(
        "check$0 {\n}\n",
        "Change `check` to `checks`",
        "checks {\n}\n",
    );
    check_fix(
        indoc! {r#"
            checks {
              duplicate-identiy$0 = "off"
            }
        "#},
        "Change `duplicate-identiy` to `duplicate-identity`",
        indoc! {r#"
            checks {
              duplicate-identity = "off"
            }
        "#},
    );
    check_fix(
        indoc! {r#"
            checks {
              syntax = "$0Warn"
            }
        "#},
        "Change `Warn` to `warning`",
        indoc! {r#"
            checks {
              syntax = "warning"
            }
        "#},
    );
    check_fix(
        indoc! {"
            checks {
              syntax = $0off
            }
        "},
        r#"Change `off` to `"off"`"#,
        indoc! {r#"
            checks {
              syntax = "off"
            }
        "#},
    );
    check_fix(
        indoc! {r#"
            checks {
              syntax = { $0sevrity = "off" }
            }
        "#},
        "Change `sevrity` to `severity`",
        indoc! {r#"
            checks {
              syntax = { severity = "off" }
            }
        "#},
    );
    check_fix(
        "stack \"$0b\" {\n}\n",
        "Change `b` to `a`",
        "stack \"a\" {\n}\n",
    );
    check_fix(
        indoc! {r#"
            variables$0 {
              realm = "a"
            }
        "#},
        "Change to `variables = {`",
        indoc! {r#"
            variables = {
              realm = "a"
            }
        "#},
    );
}

#[test]
fn typo_in_gantrycd_hcl_has_no_fix_unless_exactly_one_correction_fits() {
    // The intended key is already set.
    check_no_action(indoc! {r#"
        #- gantrycd.hcl
        checks {
          syntax = "off"
          $0sintax = "off"
        }
    "#});
    // `a` and `b` are equally close to `c`.
    check_no_action(indoc! {r#"
        #- a/main.tf
        resource "a" "b" {}
        #- b/main.tf
        resource "a" "b" {}
        #- gantrycd.hcl
        stack "$0c" {}
    "#});
    // No check has a similar name.
    check_no_action(indoc! {r#"
        #- gantrycd.hcl
        checks {
          $0everything = "off"
        }
    "#});
}

/// Returns the number of fixes offered for a `gantrycd.hcl`, which must contain a mistake.
fn count_fixes(text: &str) -> usize {
    let fixture = Fixture::new(&format!("#- gantrycd.hcl\n{text}\n"));
    let snapshot = fixture.snapshot();
    let findings = gantrycd_checks::run(&snapshot, &Default::default());
    assert!(!findings.is_empty(), "{text}");
    let fixes = findings.iter().flat_map(|it| it.fixes(&snapshot));
    fixes.count()
}

#[test]
fn typo_in_gantrycd_hcl_has_no_fix_if_correcting_it_would_cause_another_error() {
    for text in [
        // The value is a heredoc, which includes the end of its line.
        indoc! {"
            checks {
              untaggable-type = <<E
            Off
            E
            }"},
        // Correcting both typos would set the same key twice.
        indoc! {r#"
            checks {
              untagable-type = "off"
              untaggable-typ = "hint"
            }"#},
        "chekcs {}\ncheks {}",
        // The key is already set.
        "variables = {}\nvariables {}",
        // Correcting the name wouldn't be enough: `variables` isn't a block, `checks` and `states`
        // take no label, and `checks` can't be set with `=`.
        r#"variable "realm" {}"#,
        r#"check "x" {}"#,
        r#"state "x" {}"#,
        "cheks = {}",
    ] {
        assert_eq!(count_fixes(text), 0, "{text}");
    }
    // With nested mistakes, only the outermost one has a fix.
    assert_eq!(
        count_fixes(indoc! {r#"
            cheks {
              untagable-type = "of"
            }"#}),
        1
    );
    assert_eq!(
        count_fixes(indoc! {r#"
            checks {
              untagable-type = "of"
            }"#}),
        1
    );
}

#[cfg(unix)]
#[test]
fn gantrycd_hcl_that_is_a_broken_symlink_is_reported() {
    let fixture = Fixture::new("#- main.tf\nlocals {}\n");
    std::os::unix::fs::symlink("missing", fixture.path("gantrycd.hcl")).unwrap();
    let findings = gantrycd_checks::run(&fixture.snapshot(), &Default::default());
    let messages: Vec<_> = findings
        .iter()
        .map(|finding| (finding.code, finding.message()))
        .collect();
    let expected = "The settings cannot be read: it links to missing, which does not exist. \
                    Note: all settings in it are ignored."
        .to_owned();
    assert_eq!(messages, [("workspace-file", expected)]);
}

#[test]
fn stack_blocks_in_gantrycd_hcl_that_have_no_effect_are_reported() {
    // `DIR@NAME` is the stack for a Terraform workspace or backend configuration. `a@dev` and
    // `b@blue` exist. `c` is bound to one HCP Terraform workspace, so it can't have others.
    check(indoc! {r#"
        #- gantrycd.hcl
        stack "a" { workspaces = ["dev"] }
        stack "*@dev" {}
        stack "*@prod" {}
        ^^^^^^^^^^^^^^ information workspace-file: Terraform workspaces, list them in `workspaces`
        stack "a@default" {}
        ^^^^^^^^^^^^^^^^^ information workspace-file: remove `@default`
        stack "b@blue" {}
        stack "b@bleu" {}
        ^^^^^^^^^^^^^^ information workspace-file: use a stack name from
        stack "c" { workspaces = ["dev"] }
                                 ^^^^^^^ warning workspace-file: This `workspaces` setting doesn't add any stacks
        #- a/main.tf
        #- b/main.tf
        terraform {
          backend "gcs" {}
        }
        #- b/blue.tfbackend
        bucket = "blue"
        #- c/main.tf
        terraform {
          cloud {
            workspaces { name = "c" }
          }
        }
    "#});
}

/// Directly before `@`, `**` only matches one directory level. Both stacks have a state for the
/// Terraform workspace `dev`.
#[test]
fn stack_glob_in_gantrycd_hcl_is_reported_if_its_double_star_misses_a_nested_stack() {
    let expected_finding =
        "^^^^^^^^^^^^^^^^^^ workspace-file: This block doesn't match stack `src/b/c@dev`\n";
    // Each case is the glob in the `stack` block, and the `^^^` line expected under it, if any.
    for (label, mark) in [("src/**@dev", expected_finding), ("src/**/*@dev", "")] {
        let stacks = ["a", "b/c"].map(|it| {
            formatdoc! {"
                #- src/{it}/main.tf
                #- src/{it}/terraform.tfstate.d/dev/terraform.tfstate
                aws_vpc.v arn=arn:aws:ec2:::{it}
            "}
        });
        let stacks = stacks.concat();
        check(&formatdoc! {r#"
            #- gantrycd.hcl
            stack "{label}" {{ var_files = [] }}
            {mark}{stacks}"#});
    }
}
