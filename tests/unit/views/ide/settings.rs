use gantrycd_checks::ALL;
use gantrycd_support::fixture::{completions, hover, hover_with};
use serde_json::json;

const STACKS: &str = "#- live/a/main.tf\nresource \"a\" \"b\" {}\n#- live/b/main.tf\nresource \
                      \"a\" \"b\" {}\n#- gantrycd.hcl\n";

/// The names that are offered at the cursor.
#[track_caller]
fn names(text: &str) -> Vec<String> {
    let completions = completions(&format!("{STACKS}{text}"));
    completions.into_iter().map(|(name, _)| name).collect()
}

/// The line at the cursor after the user accepts the completion `name`.
#[track_caller]
fn chosen(text: &str, name: &str) -> String {
    let completions = completions(&format!("{STACKS}{text}"));
    let mut chosen = completions.iter().filter(|entry| entry.0 == name);
    let (_, line) = chosen.next().unwrap_or_else(|| panic!("{completions:#?}"));
    assert!(chosen.next().is_none(), "twice");
    line.clone()
}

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
fn sections_at_the_top() {
    for text in [
        "$0",
        "\n$0\n",
        "che$0",
        "# a comment\n$0",
        "stack \"live/a\" {}\n$0",
        "checks$0 {\n}\n",
    ] {
        assert_eq!(names(text), SECTIONS, "{text}");
    }
    assert_eq!(
        names("checks {\n}\n$0"),
        SECTIONS[1..],
        "what is set is set"
    );
    assert_eq!(
        names("variables = {}\n$0")[4..],
        [
            "environment",
            "scopes",
            "provider_files",
            "harmless_hooks",
            "stack",
            "index"
        ]
    );
    assert_eq!(chosen("che$0", "checks"), "checks");
    assert_eq!(chosen("  st$0at {", "states"), "  states {");
}

#[test]
fn keys_within_a_section() {
    let codes: Vec<_> = ALL.iter().map(|it| it.code).collect();
    for text in [
        "checks {\n  $0\n}\n",
        "checks {\n  lon$0\n}\n",
        "checks { $0 }\n",
        "checks {\n  $0",
        "checks {\n  $0\n\nstates {\n  max_age_days = 7\n}\n",
    ] {
        assert_eq!(names(text), codes, "{text}");
    }
    let others = names("checks {\n  syntax = \"off\"\n  $0\n}\n");
    assert_eq!(others.len(), codes.len() - 1);
    assert!(!others.contains(&"syntax".to_owned()));
    let of_states = [
        "tool",
        "parallelism",
        "timeout_seconds",
        "all_workspaces",
        "max_age_days",
        "external",
    ];
    assert_eq!(names("states {\n  $0\n}\n"), of_states);
    assert_eq!(
        names("states {\n  external \"x\" {\n    $0\n  }\n}\n"),
        ["path"]
    );
    assert_eq!(
        names("stack \"live/a\" {\n  $0\n}\n"),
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
        names("stack \"live/a\" {\n  tool = \"tofu\"\n  $0\n}\n"),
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
        chosen("checks {\n  syn$0 = \"off\"\n}\n", "syntax"),
        "  syntax = \"off\""
    );
}

#[test]
fn keys_of_the_object_form() {
    assert_eq!(
        names("checks {\n  syntax = { $0 }\n}\n"),
        ["severity", "exclude"]
    );
    assert_eq!(
        names("checks {\n  syntax = {\n    sev$0\n  }\n}\n"),
        ["severity", "exclude"]
    );
    assert_eq!(
        names("checks {\n  syntax = { severity = \"off\", $0 }\n}\n"),
        ["exclude"]
    );
    assert_eq!(
        chosen(
            "checks {\n  syntax = { \"s$0\" = \"off\" }\n}\n",
            "severity"
        ),
        "  syntax = { \"severity\" = \"off\" }"
    );
}

#[test]
fn missing_quotes_are_added() {
    for (text, line) in [
        ("checks {\n  syntax = $0\n}\n", "  syntax = \"hint\""),
        ("checks {\n  syntax =$0\n}\n", "  syntax =\"hint\""),
        ("checks {\n  syntax = h$0i\n}\n", "  syntax = \"hint\""),
        ("checks {\n  syntax = \"$0\"\n}\n", "  syntax = \"hint\""),
        ("checks {\n  syntax = \"of$0f\"\n}\n", "  syntax = \"hint\""),
        ("checks {\n  syntax = \"off$0\"\n}\n", "  syntax = \"hint\""),
        ("checks {\n  syntax = \"h$0\n}\n", "  syntax = \"hint\""),
        (
            "checks {\n  syntax = { severity = \"$0\" }\n}\n",
            "  syntax = { severity = \"hint\" }",
        ),
        (
            "checks {\n  syntax = { severity: $0 }\n}\n",
            "  syntax = { severity: \"hint\" }",
        ),
        (
            "checks {\n  syntax = \"$0\" # é😀\n}\n",
            "  syntax = \"hint\" # é😀",
        ),
    ] {
        assert_eq!(names(text), SEVERITIES, "{text}");
        assert_eq!(chosen(text, "hint"), line, "{text}");
    }
    assert_eq!(
        names("stack \"live/a\" {\n  tool = \"$0\"\n}\n"),
        ["tofu", "terraform"]
    );
    assert_eq!(names("index {\n  hidden = $0\n}\n"), ["true", "false"]);
}

#[test]
fn names_of_stacks() {
    for (text, line) in [
        ("stack \"$0\" {\n}\n", "stack \"live/b\" {"),
        ("stack $0", "stack \"live/b\""),
        ("stack $0 {\n}\n", "stack \"live/b\" {"),
        ("stack \"liv$0", "stack \"live/b\""),
        ("stack \"$0 {\n}\n", "stack \"live/b\" {"),
        ("stack \"live/a$0\" {}\n", "stack \"live/b\" {}"),
    ] {
        assert_eq!(names(text), ["live/a", "live/b"], "{text}");
        assert_eq!(chosen(text, "live/b"), line, "{text}");
    }
    assert_eq!(names("stack \"live/a\" {}\nstack \"$0\" {}\n"), ["live/b"]);
}

#[test]
fn no_completion_for_free_values() {
    for text in [
        "states {\n  max_age_days = $0\n}\n",
        "states {\n  max_age_days = 7$0\n}\n",
        "states {\n  external \"$0\" {}\n}\n",
        "states {\n  external \"a\" { path = \"$0\" }\n}\n",
        "checks {\n  syntax = { exclude = [$0] }\n}\n",
        "checks {\n  syntax = { exclude = [\"$0\"] }\n}\n",
        "checks {\n  syntax = $0\"off\"\n}\n",
        "checks {\n  syntax = \"off\" $0\n}\n",
        "checks {\n  syntax $0\n}\n",
        "checks {\n  nothing = $0\n}\n",
        "nothing {\n  $0\n}\n",
        "variables = { $0 }\n",
        "variables = { a = $0 }\n",
        "variables = $0\n",
        "checks $0\n",
        "checks \"$0\" {}\n",
        "checks {\n  # $0\n}\n",
        "checks {\n  syntax = \"off\" // $0\n}\n",
        "/* $0 */",
        "checks {}$0\n",
    ] {
        assert_eq!(names(text), [""; 0], "{text}");
    }
}

#[test]
fn nothing_in_other_files() {
    for text in [
        "#- gantrycd.hcl\n#- main.tf\n$0\n",
        "#- gantrycd.hcl\n#- terraform.tfvars\nx = $0\n",
    ] {
        assert_eq!(completions(text), [], "{text}");
    }
}

#[test]
fn hover_explains_keys_and_values() {
    let about = |text: &str| hover(&format!("{STACKS}{text}")).unwrap_or_default();
    assert_eq!(
        about("che$0cks {\n}\n"),
        "Changes the severity of individual checks, or excludes files from them."
    );
    assert_eq!(
        about("checks {\n  syntax = \"$0off\"\n}\n"),
        "Turns the check off."
    );
    assert!(
        about("checks {\n  syntax = { $0exclude = [] }\n}\n").starts_with("Files in which to hide")
    );
    assert!(
        about("checks {\n  syntax = { severity = \"error$0\" }\n}\n")
            .starts_with("Shown as an error")
    );
    assert!(
        about("stack \"live/a\" {\n  tool$0 = \"tofu\"\n}\n")
            .starts_with("Whether to fetch this stack's state")
    );
    assert_eq!(
        about("stack \"live/a\" {\n  tool = \"t$0ofu\"\n}\n"),
        "OpenTofu."
    );
    for text in [
        "no$0thing {}\n",
        "checks {\n  nothing$0 = 1\n}\n",
        "checks {\n  syntax = \"warn$0\"\n}\n",
        "stack \"live/$0a\" {}\n",
        "states {\n  max_age_days = $07\n}\n",
        "# checks$0\n",
        "$0\n",
    ] {
        assert_eq!(about(text), "", "{text}");
    }
}

#[test]
fn hover_of_a_check_code_has_its_severity_and_source() {
    const OWN: &str = "#- gantrycd.hcl\nchecks {\n  syn$0tax = null\n}\n";
    let own = hover(OWN).unwrap();
    assert!(
        own.starts_with("Default severity `warning` (`hint` in editors)\n\n"),
        "{own}"
    );
    const FILE: &str = "#- gantrycd.hcl\nchecks {\n  syn$0tax = {\n    severity = \"error\"\n    \
                        exclude = [\"a/**\", \"b\"]\n  }\n}\n";
    let file = hover(FILE).unwrap();
    assert!(
        file.starts_with(
            "Severity `error`, set [here](gantrycd.hcl:3)  \n\
             Not reported in `a/**`, `b`, set [here](gantrycd.hcl:4)\n\n"
        ),
        "{file}"
    );
    let editor = json!({ "checks": { "syntax": { "severity": "off" } } });
    let editor = hover_with(&editor, FILE).unwrap();
    assert!(
        editor.starts_with(
            "Severity `off`, set in your editor settings  \n\
             Not reported in `a/**`, `b`, set [here](gantrycd.hcl:4)\n\n"
        ),
        "{editor}"
    );
}

#[test]
fn hover_explains_a_realm_in_variables() {
    let text = "#- main.tf\nvariable \"r\" {}\nprovider \"aws\" {\n  default_tags {\n    tags = { \
                \"gantrycd:resource-identity-realm\" = var.r }\n  }\n}\nresource \"aws_sqs_queue\" \
                \"q\" {}\n#- gantrycd.hcl\nvariables = { r = \"a$0b\" }\n";
    let shown = hover(text).unwrap();
    assert!(shown.starts_with("Sets realm `ab` for"), "{shown}");
}
