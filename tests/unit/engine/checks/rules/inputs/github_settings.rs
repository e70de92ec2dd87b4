//! Tests for `github-settings`, which validates the environments and variables that a repository
//! declares in `.github/settings.hcl` or `.github/settings.yml`.
//!
//! In a fixture, `#- path` starts a file, `^^^ CODE: TEXT` marks an expected finding whose message
//! contains `TEXT`, and `$0` is the cursor. Any unmarked finding fails the test.

use gantrycd_checks as checks;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, check, check_action};
use indoc::{formatdoc, indoc};

/// Describes each finding as `SEVERITY TEXT: MESSAGE`, where `TEXT` is the underlined source text.
fn findings(files: &str) -> Vec<String> {
    let snapshot = Fixture::new(files).snapshot();
    let findings = checks::run(&snapshot, &Settings::default()).into_iter();
    let findings = findings.map(|finding| {
        let text = snapshot
            .source(&finding.location.path)
            .unwrap()
            .slice(finding.location.span);
        format!(
            "{} {text}: {}",
            finding.severity.as_str(),
            finding.message()
        )
    });
    findings.collect()
}

/// Puts the list `items` under the top-level key `section`, and checks all four ways to write that:
/// in HCL or YAML, and as a plain list or under an `items` key. The HCL and YAML can share `items`
/// because both accept `{ name: "a" }`.
///
/// Expects an error containing `message` at the text between `«` and `»`, or no finding if nothing
/// is marked.
#[track_caller]
fn check_items(section: &str, items: &str, message: &str) {
    for (extension, file) in [
        ("hcl", format!("{section} = [{items}]\n")),
        ("hcl", format!("{section} {{\n  items = [{items}]\n}}\n")),
        ("yml", format!("{section}: [{items}]\n")),
        ("yml", format!("{section}:\n  items: [{items}]\n")),
    ] {
        let mut fixture = format!("#- .github/settings.{extension}\n");
        for line in file.split_inclusive('\n') {
            fixture += &line.replace(['«', '»'], "");
            // Turn `«…»` into a line of `^^^` marks.
            if let [before, marked, _] = Vec::from_iter(line.split(['«', '»']))[..] {
                let marks =
                    " ".repeat(before.chars().count()) + &"^".repeat(marked.chars().count());
                fixture += &format!("{marks} error github-settings: {message}\n");
            }
        }
        check(&fixture);
    }
}

#[test]
fn invalid_name_is_underlined_in_the_right_list_item() {
    let others = r#"{ name: "a" }, { name: "b" }, { name: "c" }"#;
    let items =
        format!(r#"{others}, {{ name: "d", variables: [{{ name: "«1st»", value: "1st" }}] }}"#);
    check_items("environments", &items, "does not accept this variable name");
    check(indoc! {"
        #- .github/settings.yml
        environments:
          items:
            - name: ..
                    ^^ github-settings: this environment name
            - name: b
            - name: c
            - name: d
              variables:
                - name: my-realm # no value yet
                        ^^^^^^^^ github-settings: this variable name
                  value: x
                - { name: A, value: 1 }
                - { name: a, value: 1 }
                          ^ github-settings: declared twice
    "});
}

#[test]
#[rustfmt::skip]
fn invalid_variables_are_reported() {
    let long = |count| "x".repeat(count);
    for (items, message) in [
        (r#"{ name: "region", value: 1 }, { name: "«REGION»", value: 2 }"#,
            "Variable `REGION` is declared twice: `github apply` rejects the file. Help: remove \
             one declaration."),
        (r#"{ name: "«github_x»", value: 1 }"#, "are reserved"),
        (r#"{ name: "A", value: «""» }"#, "The value is empty"),
        (r#"{ name: "A", value: «null» }"#, "`value` is null"),
        (r#"{ name: "A", value: «[1]» }"#, "expected a string"),
        (r#"«{ name: "A" }»"#, "`value` is missing"),
        (r#"{ name: "A", «valeu»: 1 }"#, "did you mean `value`?"),
        (r#"{ name: "A", value: 1, «value»: 2 }"#, "`value` is set twice"),
        ("«1»", "must be an object"),
        (&format!(r#"{{ name: "«{}»", value: 1 }}"#, long(301)), "up to 300"),
        // `é` takes two bytes, so this is one byte too long.
        (&format!(r#"{{ name: "A", value: "«é{}»" }}"#, long(47_999)), "longer than 48,000 bytes"),
        // A name and a value that are exactly at their limits are valid.
        (&format!(r#"{{ name: "{}", value: "{}" }}"#, long(300), long(48_000)), ""),
    ] {
        check_items("variables", items, message);
    }
}

#[test]
#[rustfmt::skip]
fn invalid_environment_settings_are_reported() {
    let six_reviewers = r#"{ user: "a" }, "#.repeat(6);
    // Each case is added to the environment `a`. An empty message means that it is valid.
    for (keys, message) in [
        ("variables: { «prune»: true, items: [] }",
            "`prune` is not allowed here: `github apply` rejects the file. Help: set \
             `environments.prune` instead."),
        ("wait_timer: «43200»", "from 0 to 43199"),
        ("wait_timer: «null»", "remove the key"),
        ("wait_timer: 43199, deployment_branch_policy: null", ""),
        (r#"deployment_branch_policy: "«all»""#, r#"expected "protected""#),
        (r#"can_admins_bypass: "«no»""#, "true or false"),
        ("reviewers: [], prevent_self_review: «true»", "without reviewers"),
        (r#"reviewers: [«{ user: "a", team: "b" }»]"#, "either a user or a team"),
        (&format!(r#"reviewers: [{six_reviewers}«{{ team: "b" }}»]"#), "at most 6"),
        // These two close `a` and start a second environment. Names are compared without case,
        // accents or trailing spaces.
        (r#"}, { name: "«Á »""#, "Environment `Á ` is declared twice"),
        (&format!(r#"}}, {{ name: "«{}»""#, "x".repeat(256)), "1 to 255"),
    ] {
        check_items("environments", &format!(r#"{{ name: "a", {keys} }}"#), message);
    }
}

#[test]
fn too_many_variables_in_a_repository_or_environment_are_reported() {
    let one_more_than = |count| {
        let items = (0..count).map(|number| format!(r#"{{ name: "V{number}", value: 1 }}, "#));
        String::from_iter(items) + r#"{ name: "«LAST»", value: 1 }"#
    };
    check_items("variables", &one_more_than(500), "at most 500");
    let environment = format!(r#"{{ name: "a", variables: [{}] }}"#, one_more_than(100));
    check_items("environments", &environment, "at most 100");
}

#[test]
fn mistakes_in_top_level_keys_and_a_second_settings_file_are_reported() {
    // The root repository has both an HCL and a YAML file. `vendor` isn't a repository, so its file
    // is ignored. `clone` and `probot` are nested repositories, and show that a YAML file may also
    // contain keys for Probot's Settings app, such as `labels` and `_extends`.
    check(indoc! {r#"
        #- .github/settings.hcl
        variables = [{ name = "A", value = var.a }]
                                           ^^^^^ github-settings: must be constant
        variables {
        ^^^^^^^^^ github-settings: `variables` is set twice
          items = []
        }
        environments {
        ^^^^^^^^^^^^^^ github-settings: `items` is missing
          prune = true
        }
        labels = []
        ^^^^^^ github-settings: Unknown setting `labels`
        #- .github/settings.yml
        variables: []
        ^^^^^^^^^^^^^ github-settings: The repository has two settings files: `github apply` rejects both.
        #- vendor/.github/settings.hcl
        not = "a repository"
        #- clone/.git/HEAD
        #- clone/.github/settings.yml
        labels: []
        variables: &itself [*itself]
                            ^^^^^^^ github-settings: must be an object
        #- probot/.git/HEAD
        #- probot/.github/settings.yml
        _extends: .github
    "#});
}

#[test]
fn variables_over_the_total_size_limit_are_a_warning_except_on_enterprise_server() {
    let items =
        (1..=6).map(|number| format!("- {{ name: V{number}, value: {} }}\n", "x".repeat(48_000)));
    let items = String::from_iter(items);
    let file = formatdoc! {"
        #- .github/settings.yml
        variables:
        {items}"};
    // The sixth variable takes the total over the limit.
    let warning = "warning V6: Workflows can't see all of the repository's variables: the \
        variables exceed GitHub's limit of 256 KB in total. Help: move some of the variables to \
        environments.";
    assert_eq!(findings(&file), [warning]);
    // This cached data says that the repository is on GitHub Enterprise Server.
    let cache =
        r#"{"version": 1, "repository": "a/b", "is_enterprise_server": true, "scopes": []}"#;
    check(&format!("{file}#- .gantrycd/github.json\n{cache}"));
}

#[test]
fn workflow_that_uses_an_undeclared_environment_is_reported_if_prune_deletes_it() {
    // With `prune`, undeclared environments are deleted. `LIVE` matches regardless of case and the
    // name in job `b` is unknown, so only `life` is reported.
    let files = indoc! {"
        #- .github/settings.yml
        environments: { prune: true, items: [{ name: live }] }
        #- .github/workflows/deploy.yml
        on: push
        jobs:
          a: { environment: LIVE }
          b: { environment: '${{ inputs.name }}' }
          c: { environment: life }
    "};
    let indent = " ".repeat("  c: { environment: ".len());
    check(&format!(
        "{files}{indent}^^^^ warning github-settings: `life` is not declared"
    ));
    // There is no finding with `prune: false`, or in a reusable workflow (`on: workflow_call`).
    check(&files.replace("true", "false"));
    check(&files.replace("push", "workflow_call"));
}

#[test]
fn quick_fixes_remove_a_duplicate_environment_and_escape_an_hcl_interpolation() {
    check_action(
        indoc! {r#"
            #- .github/settings.hcl
            environments = [{ name = "a" }, { name = "$0A" }]
        "#},
        "Remove this declaration",
        "environments = [{ name = \"a\" }]\n",
    );
    check_action(
        indoc! {"
            #- .github/settings.yml
            environments:
            - name: a
            - name: $0a
              wait_timer: 1
            # b
            - name: b
        "},
        "Remove this declaration",
        "environments:\n- name: a\n# b\n- name: b\n",
    );
    // In HCL, `${` starts an interpolation, so a value that contains it literally must escape it.
    let file = |value| format!("variables = [{{ name = \"A\", value = \"{value}\" }}]\n");
    check_action(
        &format!("#- .github/settings.hcl\n{}", file("${$0HOME}")),
        "Escape `${` as `$${`",
        &file("$${HOME}"),
    );

    // This file has a syntax error, which `check_action` can't handle, so apply the fix directly.
    let fixture = Fixture::new(&format!(
        "#- .github/settings.hcl\n{}",
        file("$${{ a }} ${{ vars.B }}")
    ));
    let (snapshot, path) = (fixture.snapshot(), fixture.path(".github/settings.hcl"));
    let findings = checks::run(&snapshot, &Settings::default());
    assert_eq!(findings.len(), 1, "{findings:#?}");
    let fixed =
        gantrycd_support::fixture::apply_edits(&path, &findings[0].fixes(&snapshot)[0].edits);
    assert_eq!(fixed, file("$${{ a }} $${{ vars.B }}"));
}

#[test]
#[rustfmt::skip]
fn unsupported_or_ambiguous_yaml_is_an_error() {
    let policy = "error deployment_branch_policy: `deployment_branch_policy` has no value";
    // Each case is the file and the start of its finding, or "" if the file is valid.
    for (text, expected) in [
        // Document markers around a single document are fine.
        ("---\nvariables: [{ name: A, value: '!a' }]\n...\n# end", ""),
        ("labels: [é]\nenvironments: []\n---\nvariables: []", "error ---: Multiple YAML documents \
            are not supported"),
        ("variables: []\n--- # end", ""),
        ("environments:\n- name: a\n...\n- name: b", "error ...: Multiple YAML documents are not \
            supported"),
        // A YAML tag.
        ("variables:\n- name: A\n  value: !secret a", "error !secret a: YAML tags are not supported"),
        // An explicit null is valid, but a missing value may be an accident.
        ("environments:\n- name: a\n  deployment_branch_policy: ~", ""),
        ("environments:\n- name: a\n  deployment_branch_policy:\n  # branches: [main]", policy),
        ("environments: [{ name: a, deployment_branch_policy }]", policy),
        ("environments: [{ name: a, deployment_branch_policy: &a }]", policy),
    ] {
        let findings = findings(&format!("#- .github/settings.yml\n{text}\n"));
        // Drop the rest of the message, which says that `github apply` rejects the file.
        let starts = findings.iter().filter_map(|finding| finding.split(": `github").next());
        assert_eq!(String::from_iter(starts), expected, "{text}");
    }
}
