//! Tests for completion and hover in our settings file, `gantrycd.hcl`.
//!
//! In a fixture, `#- PATH` starts a file, and `$0` marks the cursor. The `checks` section has a key
//! for each check's code, and the tests use the `syntax` check as their example.

use gantrycd_checks::ALL as ALL_CHECKS;
use gantrycd_support::fixture::{completions, hover};
use indoc::indoc;

/// Two stacks, followed by the start of `gantrycd.hcl`, to which each test appends its content.
const STACKS: &str = indoc! {r#"
    #- live/a/main.tf
    resource "a" "b" {}
    #- live/b/main.tf
    resource "a" "b" {}
    #- gantrycd.hcl
"#};

/// The names that are offered at the cursor.
#[track_caller]
fn offered_names(text: &str) -> Vec<String> {
    let completions = completions(&format!("{STACKS}{text}"));
    completions.into_iter().map(|(name, _)| name).collect()
}

/// The line at the cursor after the user accepts the completion `name`.
#[track_caller]
fn line_after_accepting(text: &str, name: &str) -> String {
    let completions = completions(&format!("{STACKS}{text}"));
    let mut chosen = completions.iter().filter(|entry| entry.0 == name);
    let (_, line) = chosen.next().unwrap_or_else(|| panic!("{completions:#?}"));
    assert!(chosen.next().is_none(), "{name} is offered twice");
    line.clone()
}

/// The top-level blocks and attributes of `gantrycd.hcl`, in the order in which they are offered.
const SECTIONS: [&str; 11] = [
    "checks",
    "exclude",
    "states",
    "identity",
    "variables",
    "environment",
    "scopes",
    "provider_files",
    "harmless_hooks",
    "stack",
    "index",
];
const SEVERITIES: [&str; 5] = ["off", "hint", "information", "warning", "error"];

#[test]
fn top_level_completion_in_gantrycd_hcl_offers_the_sections_that_are_not_set_yet() {
    for text in [
        "$0",
        "\n$0\n",
        "che$0",
        "# a comment\n$0",
        // `stack` can be repeated, and the name under the cursor doesn't count as set.
        "stack \"live/a\" {}\n$0",
        "checks$0 {\n}\n",
    ] {
        assert_eq!(offered_names(text), SECTIONS, "{text}");
    }
    assert_eq!(
        offered_names(indoc! {"
            checks {
            }
            $0"}),
        SECTIONS[1..],
        "`checks` is already set"
    );
    // `variables` is already set, so `environment` directly follows the first four sections.
    assert_eq!(
        offered_names("variables = {}\n$0")[4..],
        [
            "environment",
            "scopes",
            "provider_files",
            "harmless_hooks",
            "stack",
            "index"
        ]
    );
    assert_eq!(line_after_accepting("che$0", "checks"), "checks");
    assert_eq!(line_after_accepting("  st$0at {", "states"), "  states {");
}

#[test]
fn completion_inside_a_gantrycd_hcl_section_offers_the_keys_that_are_not_set_yet() {
    // The keys of `checks` are the codes of all checks.
    let codes: Vec<_> = ALL_CHECKS.iter().map(|it| it.code).collect();
    for text in [
        indoc! {"
            checks {
              $0
            }
        "},
        indoc! {"
            checks {
              lon$0
            }
        "},
        "checks { $0 }\n",
        // The block isn't closed yet.
        "checks {\n  $0",
        indoc! {"
            checks {
              $0

            states {
              max_age_days = 7
            }
        "},
    ] {
        assert_eq!(offered_names(text), codes, "{text}");
    }
    let others = offered_names(indoc! {r#"
        checks {
          syntax = "off"
          $0
        }
    "#});
    assert_eq!(others.len(), codes.len() - 1);
    assert!(!others.contains(&"syntax".to_owned()));
    // The other sections have fixed keys.
    let states_keys = [
        "tool",
        "parallelism",
        "timeout_seconds",
        "all_workspaces",
        "max_age_days",
        "external",
    ];
    assert_eq!(
        offered_names(indoc! {"
            states {
              $0
            }
        "}),
        states_keys
    );
    assert_eq!(
        offered_names(indoc! {r#"
            states {
              external "x" {
                $0
              }
            }
        "#}),
        ["path"]
    );
    assert_eq!(
        offered_names(indoc! {r#"
            stack "live/a" {
              $0
            }
        "#}),
        [
            "tool",
            "backend_files",
            "backend_config",
            "backend_environments",
            "workspaces",
            "var_files",
            "variables",
            "environment",
            "scopes"
        ]
    );
    assert_eq!(
        offered_names(indoc! {r#"
            stack "live/a" {
              tool = "tofu"
              $0
            }
        "#}),
        [
            "backend_files",
            "backend_config",
            "backend_environments",
            "workspaces",
            "var_files",
            "variables",
            "environment",
            "scopes"
        ]
    );
    assert_eq!(
        line_after_accepting(
            indoc! {r#"
                checks {
                  syn$0 = "off"
                }
            "#},
            "syntax"
        ),
        r#"  syntax = "off""#
    );
}

#[test]
fn completion_inside_the_settings_of_one_check_offers_severity_and_exclude() {
    assert_eq!(
        offered_names(indoc! {"
            checks {
              syntax = { $0 }
            }
        "}),
        ["severity", "exclude"]
    );
    assert_eq!(
        offered_names(indoc! {"
            checks {
              syntax = {
                sev$0
              }
            }
        "}),
        ["severity", "exclude"]
    );
    assert_eq!(
        offered_names(indoc! {r#"
            checks {
              syntax = { severity = "off", $0 }
            }
        "#}),
        ["exclude"]
    );
    assert_eq!(
        line_after_accepting(
            indoc! {r#"
                checks {
                  syntax = { "s$0" = "off" }
                }
            "#},
            "severity"
        ),
        r#"  syntax = { "severity" = "off" }"#
    );
}

#[test]
fn completing_a_value_in_gantrycd_hcl_adds_any_missing_quotes() {
    // Each case has the cursor on a severity, and the line that results from accepting `hint`.
    for (text, line) in [
        (
            indoc! {"
                checks {
                  syntax = $0
                }
            "},
            r#"  syntax = "hint""#,
        ),
        (
            indoc! {"
                checks {
                  syntax =$0
                }
            "},
            r#"  syntax ="hint""#,
        ),
        (
            indoc! {"
                checks {
                  syntax = h$0i
                }
            "},
            r#"  syntax = "hint""#,
        ),
        (
            indoc! {r#"
                checks {
                  syntax = "$0"
                }
            "#},
            r#"  syntax = "hint""#,
        ),
        (
            indoc! {r#"
                checks {
                  syntax = "of$0f"
                }
            "#},
            r#"  syntax = "hint""#,
        ),
        (
            indoc! {r#"
                checks {
                  syntax = "off$0"
                }
            "#},
            r#"  syntax = "hint""#,
        ),
        (
            indoc! {r#"
                checks {
                  syntax = "h$0
                }
            "#},
            r#"  syntax = "hint""#,
        ),
        (
            indoc! {r#"
                checks {
                  syntax = { severity = "$0" }
                }
            "#},
            r#"  syntax = { severity = "hint" }"#,
        ),
        (
            indoc! {"
                checks {
                  syntax = { severity: $0 }
                }
            "},
            r#"  syntax = { severity: "hint" }"#,
        ),
        (
            indoc! {r#"
                checks {
                  syntax = "$0" # é😀
                }
            "#},
            r#"  syntax = "hint" # é😀"#,
        ),
    ] {
        assert_eq!(offered_names(text), SEVERITIES, "{text}");
        assert_eq!(line_after_accepting(text, "hint"), line, "{text}");
    }
    assert_eq!(
        offered_names(indoc! {r#"
            stack "live/a" {
              tool = "$0"
            }
        "#}),
        ["tofu", "terraform"]
    );
    assert_eq!(
        offered_names(indoc! {"
            index {
              hidden = $0
            }
        "}),
        ["true", "false"]
    );
}

#[test]
fn label_of_a_stack_block_is_completed_with_stacks_that_have_no_block_yet() {
    // Each case has the cursor on a label, and the line that results from accepting `live/b`.
    for (text, line) in [
        ("stack \"$0\" {\n}\n", r#"stack "live/b" {"#),
        ("stack $0", r#"stack "live/b""#),
        ("stack $0 {\n}\n", r#"stack "live/b" {"#),
        ("stack \"liv$0", r#"stack "live/b""#),
        ("stack \"$0 {\n}\n", r#"stack "live/b" {"#),
        ("stack \"live/a$0\" {}\n", r#"stack "live/b" {}"#),
    ] {
        assert_eq!(offered_names(text), ["live/a", "live/b"], "{text}");
        assert_eq!(line_after_accepting(text, "live/b"), line, "{text}");
    }
    // `live/a` already has a block.
    assert_eq!(
        offered_names("stack \"live/a\" {}\nstack \"$0\" {}\n"),
        ["live/b"]
    );
}

#[test]
fn nothing_is_offered_where_the_settings_have_no_fixed_choices() {
    for text in [
        // Numbers, names, paths and globs are free-form.
        indoc! {"
            states {
              max_age_days = $0
            }
        "},
        indoc! {"
            states {
              max_age_days = 7$0
            }
        "},
        indoc! {r#"
            states {
              external "$0" {}
            }
        "#},
        indoc! {r#"
            states {
              external "a" { path = "$0" }
            }
        "#},
        indoc! {"
            checks {
              syntax = { exclude = [$0] }
            }
        "},
        indoc! {r#"
            checks {
              syntax = { exclude = ["$0"] }
            }
        "#},
        // The cursor is before or after the value, or the `=` is missing.
        indoc! {r#"
            checks {
              syntax = $0"off"
            }
        "#},
        indoc! {r#"
            checks {
              syntax = "off" $0
            }
        "#},
        indoc! {"
            checks {
              syntax $0
            }
        "},
        // The key or section doesn't exist.
        indoc! {"
            checks {
              nothing = $0
            }
        "},
        indoc! {"
            nothing {
              $0
            }
        "},
        // Variable names and values are free-form.
        "variables = { $0 }\n",
        "variables = { a = $0 }\n",
        "variables = $0\n",
        // `checks` takes no label.
        "checks $0\n",
        "checks \"$0\" {}\n",
        // The cursor is in a comment.
        indoc! {"
            checks {
              # $0
            }
        "},
        indoc! {r#"
            checks {
              syntax = "off" // $0
            }
        "#},
        "/* $0 */",
        // A new section can't start on the same line.
        "checks {}$0\n",
    ] {
        assert_eq!(offered_names(text), [""; 0], "{text}");
    }
}

#[test]
fn gantrycd_hcl_settings_are_not_offered_in_tf_or_tfvars_files() {
    for text in [
        indoc! {"
            #- gantrycd.hcl
            #- main.tf
            $0
        "},
        indoc! {"
            #- gantrycd.hcl
            #- terraform.tfvars
            x = $0
        "},
    ] {
        assert_eq!(completions(text), [], "{text}");
    }
}

#[test]
fn hover_in_gantrycd_hcl_explains_known_keys_and_values() {
    let hover_text = |text: &str| hover(&format!("{STACKS}{text}")).unwrap_or_default();
    assert_eq!(
        hover_text("che$0cks {\n}\n"),
        "Changes the severity of individual checks, or excludes files from them."
    );
    assert_eq!(
        hover_text(indoc! {r#"
            checks {
              syntax = "$0off"
            }
        "#}),
        "Turns the check off."
    );
    assert!(
        hover_text(indoc! {"
            checks {
              syntax = { $0exclude = [] }
            }
        "})
        .starts_with("Files in which to hide")
    );
    assert!(
        hover_text(indoc! {r#"
            checks {
              syntax = { severity = "error$0" }
            }
        "#})
        .starts_with("Shown as an error")
    );
    assert!(
        hover_text(indoc! {r#"
            stack "live/a" {
              tool$0 = "tofu"
            }
        "#})
        .starts_with("Whether to fetch this stack's state")
    );
    assert_eq!(
        hover_text(indoc! {r#"
            stack "live/a" {
              tool = "t$0ofu"
            }
        "#}),
        "OpenTofu."
    );
    for text in [
        // There is no hover on unknown keys and values, or on free-form values, comments and
        // blanks.
        "no$0thing {}\n",
        indoc! {"
            checks {
              nothing$0 = 1
            }
        "},
        indoc! {r#"
            checks {
              syntax = "warn$0"
            }
        "#},
        "stack \"live/$0a\" {}\n",
        indoc! {"
            states {
              max_age_days = $07
            }
        "},
        "# checks$0\n",
        "$0\n",
    ] {
        assert_eq!(hover_text(text), "", "{text}");
    }
}

#[test]
fn hover_on_a_check_code_describes_the_check() {
    let text = hover("#- gantrycd.hcl\nchecks {\n  syn$0tax = null\n}\n").unwrap();
    assert!(text.starts_with("A file has a syntax error."), "{text}");
}
