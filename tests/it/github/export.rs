//! Tests for `github export`, which prints a repository's current settings. With `--write`, it
//! updates the settings file in place and has to preserve its comments and formatting.
//!
//! A `Sandbox` pairs a settings file, at the path `HCL` or `YAML`, with a repository on a fake
//! GitHub. `assert_fails` takes an exit code and a fragment of the error.

use std::collections::BTreeSet;

use indoc::indoc;

use crate::github::*;

/// Returns a sandbox whose repository has the variable `AWS_REGION`, and a `production` environment
/// with a wait timer and the variable `REALM`.
fn with_production(path: &'static str, settings: &str) -> Sandbox {
    let sandbox = Sandbox::new(path, settings);
    sandbox.repository().variables = variables("AWS_REGION=eu-west-1");
    sandbox.repository().environment("production").wait_timer = 15;
    sandbox.repository().environment("production").variables = variables("REALM=live");
    sandbox
}

#[test]
fn export_prints_or_creates_a_file_with_environments_and_variables() {
    let hcl = indoc! {r#"
        environments = [
          { name = "production", wait_timer = 15, variables = [{ name = "REALM", value = "live" }] },
        ]
        variables = [{ name = "AWS_REGION", value = "eu-west-1" }]
    "#};
    let yaml = indoc! {"
        environments:
          - name: production
            wait_timer: 15
            variables:
              - { name: REALM, value: live }
        variables:
          - { name: AWS_REGION, value: eu-west-1 }
    "};
    for (path, command, expected) in [(HCL, "export", hcl), (YAML, "export --format yaml", yaml)] {
        let sandbox = with_production(path, "");
        std::fs::remove_dir_all(sandbox.checkout.path(".github")).unwrap();
        assert_eq!(sandbox.succeed(command).out, expected);
        assert_eq!(
            sandbox.succeed(&format!("{command} --write")).out,
            format!("Created {path}.\n")
        );
        assert_eq!(sandbox.checkout.read(path), expected);
        // Applying the exported file (`converge`) writes nothing to GitHub.
        assert_eq!(sandbox.converge("--prune").writes(), NO_REQUESTS);
    }
}

#[test]
fn export_sends_each_request_only_once() {
    // The example in the guide has variables and two environments. `lines` lists the requests.
    let requests = Sandbox::documented().succeed("export").lines();
    let distinct = BTreeSet::from_iter(&requests);
    assert_eq!((requests.len(), distinct.len()), (5, 5));
}

/// Asserts that `export --write` updates the file to match [`with_production`] as `diff` shows,
/// both with LF and with CRLF and a BOM. A line starts with `-` if it's removed, `+` if it's added,
/// `~` if only `--prune` removes it, and a space if it's unchanged.
#[track_caller]
fn check_write(path: &'static str, diff: &str) {
    for (bom, ending) in [("", "\n"), ("\u{feff}", "\r\n")] {
        // Builds a version of the file from the lines that start with one of these marks.
        let version = |marks: &[char]| {
            let lines = diff.lines().filter_map(|line| line.strip_prefix(marks));
            lines.fold(bom.to_owned(), |text, line| text + line + ending)
        };
        let sandbox = with_production(path, &version(&[' ', '-', '~']));
        assert_eq!(
            sandbox.succeed("export --write").out,
            format!("Updated {path}.\n")
        );
        assert_eq!(sandbox.checkout.read(path), version(&[' ', '+', '~']));
        assert_eq!(
            sandbox.succeed("export --write").out,
            format!("{path} is up to date.\n")
        );
        sandbox.succeed("export --write --prune");
        assert_eq!(sandbox.checkout.read(path), version(&[' ', '+']));
        // This only exits with 0 if the file now matches GitHub.
        sandbox.succeed("plan --prune --detailed-exitcode");
    }
}

#[test]
fn updating_an_hcl_settings_file_preserves_its_comments_and_formatting() {
    // Names keep their case, keys keep their order, and a new key goes last.
    check_write(
        HCL,
        indoc! {r#"
             variables = [
            ~  { name = "OLD", value = 1.10 }, # unused
            +  { name = "AWS_REGION", value = "eu-west-1" },
             ]
             # Deployments
             environments {
               prune = true
               items = [
                 {
                   name      = "Production"
            -      reviewers = [{ user = "ada" }, { user = "bob" }] // four eyes
            -      variables = [{ value = "old", name = "realm" }]
            +      reviewers = [] // four eyes
            +      variables = [{ value = "live", name = "realm" }]
            +      wait_timer = 15
                 },
            ~    {
            ~      name = "old"
            ~    }
               ]
             }
        "#},
    );
    // An empty list is filled in, and a missing list is added.
    check_write(
        HCL,
        indoc! {r#"
            -environments = [] # none
            +environments = [
            +  { name = "production", wait_timer = 15, variables = [{ name = "REALM", value = "live" }] },
            +] # none
            +variables = [{ name = "AWS_REGION", value = "eu-west-1" }]
        "#},
    );
    // A heredoc is replaced, and a template that already has the right value is left alone.
    check_write(
        HCL,
        indoc! {r#"
            -environments = [{ name = "production", variables = [{ name = "REALM", value = <<END
            -old
            -END
            +environments = [{ name = "production", variables = [{ name = "REALM", value = "live"
            -}] }]
            +}], wait_timer = 15 }]
             variables = [{ name = "AWS_REGION", value = "eu-${"west"}-1" }]
        "#},
    );
}

#[test]
fn updating_a_yaml_settings_file_preserves_its_comments_and_formatting() {
    // Block values are replaced, while comments and the unrelated key `labels` stay.
    check_write(
        YAML,
        indoc! {"
             variables:
            ~- { name: OLD, value: 1.10 } # unused
            +- { name: AWS_REGION, value: eu-west-1 }
             # Déployments
             environments:
               items:
            ~    - name: old
            ~      wait_timer: 1
                 - name: Production
            -      reviewers:
            -        - user: ada
            -      deployment_branch_policy:
            -        branches: [main] # careful
            +      reviewers: []
            +      deployment_branch_policy: null # careful
                   variables:
                     - name: realm
            -          value: |
            -            old
            +          value: live
            +      wait_timer: 15
             labels: [bug]
        "},
    );
    // An anchor, comments before a value, and `~` as the spelling of null all stay.
    check_write(
        YAML,
        indoc! {"
             environments:
               - name: production
                 can_admins_bypass: &bypass # why
                   # more
            -      false
            +      true
                 deployment_branch_policy: ~
            +    wait_timer: 15
            +    variables:
            +      - { name: REALM, value: live }
            +variables:
            +  - { name: AWS_REGION, value: eu-west-1 }
             # the end
        "},
    );
}

#[test]
fn export_refuses_to_update_a_settings_file_that_it_cannot_edit_safely() {
    for (text, error) in [
        // The file is invalid to begin with.
        (
            "variables: [{ name: A }]",
            "The required key `value` is missing",
        ),
        ("labels: []\n---\nvariables: []", "Multiple YAML documents"),
        // The comment is inside the value that has to be replaced.
        (
            indoc! {"
                variables:
                - name: AWS_REGION
                  value: | # why
                    old
            "},
            "would delete a comment",
        ),
        (
            indoc! {"
                environments:
                - name: production
                  deployment_branch_policy: # why
                    tags: [v]
            "},
            "would delete a comment",
        ),
        // `|+` keeps trailing blank lines, so adding anything after it could change the string.
        (
            "variables:\n- name: A\n  value: |+\n    a\n\n",
            "would also change a multi-line string",
        ),
        (
            "repository:\n  description: |+\n    a\n\n",
            "would also change a multi-line string",
        ),
        // Editing an aliased value would change it in both places.
        (
            "variables: [{ name: A, value: &x a }, { name: AWS_REGION, value: *x }]",
            "it uses YAML aliases",
        ),
        (
            "variables: &all []\nenvironments: [{ name: production, variables: *all }]",
            "it uses YAML aliases",
        ),
    ] {
        let sandbox = with_production(YAML, text);
        sandbox.run("export --write").assert_fails(2, error);
        assert_eq!(sandbox.checkout.read(YAML), text);
    }
}

#[test]
fn export_fails_if_a_variable_contains_the_github_token() {
    let sandbox = with_production(HCL, "");
    sandbox.repository().environment("production").variables = variables(&format!("A=x{TOKEN}"));
    for command in ["export", "export --write"] {
        sandbox.run(command).assert_fails(
            2,
            "variable A in environment production contains your token",
        );
    }
    assert_eq!(sandbox.checkout.read(HCL), "");
    // A value that merely looks masked is exported.
    sandbox.repository().environment("production").variables = variables("A=***");
    sandbox.succeed("export --write");
}
