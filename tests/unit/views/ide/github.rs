//! Tests for hover, navigation and completion of GitHub environments and variables, both in the
//! settings file that declares them and in the workflows that use them.
//!
//! In a fixture, `#- PATH` starts a file. Tests place the cursor with a snippet of [`FILES`] that
//! contains `$0`, such as `Li$0ve`. GitHub ignores the case of names, so the fixture varies it to
//! keep these snippets unique.

use std::time::UNIX_EPOCH;

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, completions, describe_targets, hover};
use gantrycd_views::ide;
use indoc::{formatdoc, indoc};

/// A settings file, a workflow, the stack that it deploys, and a cached copy of what is on GitHub.
/// Job `deploy` runs in environment `live`, while the environment of job `any` is unknown. The
/// workflow also has decoys: `vars.REALM` in a string, a comment, an input and plain shell code.
const FILES: &str = indoc! {r#"
    #- .github/settings.hcl
    environments = [
      { name = "live", variables = [{ name = "REALM", value = "new" }] },
      { name = "test é", variables = [{ name = "realm", value = "`" }, { name = "DEBUG", value = 1 }] },
    ]
    variables = [{ name = "REGION", value = "eu" }]
    #- .github/workflows/deploy.yml
    jobs:
      deploy:
        environment: Live
        if: vars.REGION != 'vars.REALM' # ${{ vars.REALM }}
        steps:
          - run: tofu -chdir=web apply
            env: { TF_VAR_realm: "${{ vars.Realm }}" }
      any:
        environment: { name: "${{ inputs.vars.REALM }}" }
        steps:
          - run: |
              echo é vars.REALM
              echo ${{ vars['REALM'] }} ${{ vars.NEW }}
    #- web/main.tf
    variable "realm" {}
    resource "aws_vpc" "v" {}
    #- .gantrycd/github.json
    {"version": 1, "repository": "a/b", "scopes": [
      {"environment": "live", "read_at": TIME, "variables": {"REALM": "old", "MANUAL": "1"}},
      {"environment": "preview", "read_at": TIME, "variables": {}}]}
"#};

/// Returns [`FILES`] with a cursor, given as a snippet containing `$0`. The cached copy is dated
/// three hours ago.
fn with_cursor(cursor: &str) -> String {
    let time = UNIX_EPOCH.elapsed().unwrap().as_secs() - 3 * 3600;
    FILES
        .replacen(&cursor.replace("$0", ""), cursor, 1)
        .replace("TIME", &time.to_string())
}

#[test]
fn variable_hover_shows_its_value_on_github() {
    let expected = "Variable `REALM` in environment `live`  \nDeclared: `new`  \n\
        On GitHub: `old`, as of 3 hours ago";
    // The hover is the same on the declared name, on its value `new` and in the workflow.
    for cursor in ["\"RE$0ALM", "n$0ew", "vars.Re$0alm"] {
        assert_eq!(
            hover(&with_cursor(cursor)).unwrap().to_lowercase(),
            expected.to_lowercase()
        );
    }
    for (cursor, part) in [
        // The variable of `test é`, which isn't cached. Its value, a backtick, needs escaping.
        ("\"re$0alm", "Declared: `` ` ``  \nOn GitHub: unknown."),
        // An environment in the workflow, and a key in the settings file.
        ("Li$0ve", "Environment `Live`  \nOn GitHub: 2 variables"),
        ("na$0me", "The environment's name,"),
    ] {
        assert!(
            hover(&with_cursor(cursor)).unwrap().contains(part),
            "{cursor}"
        );
    }
    // `NEW` is neither declared nor on GitHub.
    assert_eq!(hover(&with_cursor("vars.N$0EW")), None);
}

#[test]
fn github_variable_in_a_workflow_resolves_to_its_declaration_in_the_jobs_environment() {
    // Each case is the cursor, the expected definitions and the expected references. A location is
    // written as `EXTENSION:LINE TEXT`, so `hcl:2 REALM` is the word `REALM` on line 2 of
    // `settings.hcl`, and `yml` stands for `deploy.yml`.
    for (cursor, definitions, references) in [
        // Job `deploy` runs in `live`, so it uses that environment's `REALM`.
        ("vars.Re$0alm", "hcl:2 REALM", "yml:7 Realm,yml:13 REALM"),
        // Job `any` may run in either environment.
        (
            "['RE$0ALM",
            "hcl:2 REALM,hcl:3 realm",
            "yml:7 Realm,yml:13 REALM",
        ),
        // Only job `any` can use the `realm` that `test é` declares.
        ("\"re$0alm", "hcl:3 realm", "yml:13 REALM"),
        // A repository variable, and the environment of job `deploy`.
        ("vars.RE$0GION", "hcl:5 REGION", "yml:4 REGION"),
        ("Li$0ve", "hcl:2 live", "yml:3 Live"),
        // A string isn't a reference.
        ("'vars.RE$0ALM", "", ""),
    ] {
        let fixture = Fixture::windows(&with_cursor(cursor));
        let (snapshot, (path, offset)) = (fixture.snapshot(), fixture.cursor());
        // Shortens each `PATH:LINE TEXT` by dropping the path up to its extension.
        let describe = |targets: Vec<_>| {
            let lines = describe_targets(&snapshot, &targets);
            Vec::from_iter(lines.iter().filter_map(|line| line.rsplit('.').next())).join(",")
        };
        let found = ide::definition(&snapshot, &path, offset).map(|it| it.targets);
        assert_eq!(describe(found.unwrap_or_default()), definitions, "{cursor}");
        assert_eq!(
            describe(ide::references(&snapshot, &path, offset, false)),
            references,
            "{cursor}"
        );
    }
}

#[test]
fn variable_and_environment_names_are_completed() {
    // Each case is the cursor, and the names that are offered there.
    for (cursor, expected) in [
        // A job sees the repository's variables, and those of the environments it may run in:
        // `live` for job `deploy`, and all of them for job `any`.
        ("vars.Re$0alm", "MANUAL,REALM,REGION"),
        ("vars.$0NEW", "DEBUG,MANUAL,REALM,REGION"),
        // Plain shell code and an input don't refer to GitHub variables.
        ("é vars.$0", ""),
        ("inputs.vars.$0", ""),
        // `preview` exists only on GitHub.
        ("Li$0ve", "live,test é,preview"),
    ] {
        let names = completions(&with_cursor(cursor))
            .into_iter()
            .map(|(name, _)| name);
        assert_eq!(Vec::from_iter(names).join(","), expected, "{cursor}");
    }
    // Accepting the second environment, `test é`, adds quotes.
    assert_eq!(
        completions(&with_cursor("Li$0ve"))[1].1,
        r#"    environment: "test é""#
    );
}

#[test]
fn keys_and_values_are_completed_in_half_typed_settings_files() {
    // Each case is a settings file that ends at the cursor, and the completions offered there.
    for (extension, text, expected) in [
        ("hcl", "$0", "environments,variables"),
        ("hcl", "variables {\n  $0", "prune,items"),
        ("hcl", "variables {\n  items = [{ na$0", "name,value"),
        (
            "hcl",
            "environments = [{ name = 1 }, { reviewers = [{ $0",
            "user,team",
        ),
        (
            "hcl",
            "environments = [{ deployment_branch_policy = $0",
            "protected",
        ),
        // A list item has no keys until its brace is opened.
        ("hcl", "environments = [$0", ""),
        ("yml", "variables:\n  $0", "prune,items"),
        ("yml", "variables:\n  prune: $0", "true,false"),
        (
            "yml",
            "environments:\n- variables:\n  - name: A\n    va$0",
            "value",
        ),
        (
            "yml",
            "environments:\n  items:\n    - deployment_branch_policy: { $0",
            "branches,tags",
        ),
        // `labels` isn't one of our settings.
        ("yml", "labels:\n  - $0", ""),
    ] {
        let found = completions(&format!("#- .github/settings.{extension}\n{text}")).into_iter();
        assert_eq!(
            Vec::from_iter(found.map(|(name, _)| name)).join(","),
            expected,
            "{text}"
        );
    }
}

#[test]
fn truncating_a_file_or_deleting_a_character_never_causes_a_panic() {
    // Add a second repository whose settings are in YAML, with an anchor and multi-byte characters.
    let yaml =
        "variables: &é\n- {name: A, value: 'é'}\n- name: a\n  value: |\n    é\nenvironments: *é\n";
    let fixture = Fixture::new(&formatdoc! {"
        {FILES}#- a/.git/HEAD
        #- a/.github/settings.yml
        {yaml}"});
    let (mut workspace, mut analyzer, editor) = (
        fixture.workspace(),
        Analyzer::default(),
        Settings::default(),
    );
    for path in fixture.snapshot().github().paths() {
        let text = std::fs::read_to_string(path).unwrap();
        for (cursor, letter) in text.char_indices() {
            // Either cut the file off at the cursor, or delete just the character there.
            for rest in ["", &text[cursor + letter.len_utf8()..]] {
                workspace.open_document(path, Source::new(&[&text[..cursor], rest].concat()));
                let (snapshot, _) = analyzer.update(&mut workspace);
                ide::completion(&snapshot, path, cursor as u32);
                ide::hover(
                    &snapshot,
                    &editor,
                    path,
                    cursor as u32,
                    &|_| String::new(),
                    Default::default(),
                );
            }
        }
    }
}
