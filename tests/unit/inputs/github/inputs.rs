//! Tests for the values that GitHub Actions workflows pass to a stack's input variables. The stack
//! uses `var.realm` as its realm tag, and each possible source holds a different invalid realm,
//! such as `own!` or `default!`. The `malformed-realm` finding therefore shows which value won, and
//! an empty result (no finding) means that the value is unknown.

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_checks as checks;
use gantrycd_checks::CheckRunner;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// A workflow that applies the stack `web` in the environment `live`, and sets `TF_VAR_realm` to
/// the GitHub variable `OWN`. `OWN` is defined for the environments, `SHARED` for the repository,
/// and `BOTH` at both levels.
const FILES: &str = indoc! {r#"
    #- .github/settings.yml
    environments:
      prune: false
      items:
        - { name: live, variables: [{ name: OWN, value: own! }, { name: BOTH, value: inner! }] }
        - { name: test, variables: [{ name: OWN, value: test! }, { name: BOTH, value: inner! }] }
        - { name: unmanaged }
    variables: [{ name: SHARED, value: shared! }, { name: BOTH, value: outer! }]
    #- .github/workflows/deploy.yml
    on: push
    jobs:
      deploy:
        strategy: { matrix: { stage: [live, test] } }
        environment: live
        steps:
          - run: tofu init
          - run: tofu apply
            working-directory: web
            env: { TF_VAR_realm: "${{ vars.OWN }}" }
    #- web/main.tf
    variable "realm" { default = "default!" }
    provider "aws" {
      default_tags {
        tags = { "gantrycd:resource-identity-realm" = var.realm }
      }
    }
    #- web/terraform.tfstate
    aws_vpc.a
    #- other.tfvars
    other = 1
"#};

/// Cached data from GitHub, according to which the environment `live` only defines `CACHED`.
const CACHE: &str = indoc! {r#"
    {"version": 1, "repository": "a/b", "scopes": [
        {"environment": "live", "read_at": 0, "variables": {"CACHED": "cached!"}}]}"#};

/// Returns the text that the `malformed-realm` findings underline, separated by spaces.
fn realms(snapshot: &Snapshot) -> String {
    let findings = checks::run(snapshot, &Settings::default()).into_iter();
    let locations = findings
        .filter(|it| it.code == "malformed-realm")
        .map(|it| it.location);
    let texts = locations.map(|location| {
        snapshot
            .source(&location.path)
            .unwrap()
            .slice(location.span)
    });
    Vec::from_iter(texts).join(" ")
}

/// Applies each `(old, new)` replacement once to [`FILES`], and checks which realm is underlined.
/// An empty `expected` means that the realm is unknown.
#[track_caller]
fn check(replacements: &[(&str, &str)], expected: &str) {
    let files = replacements
        .iter()
        .fold(FILES.to_owned(), |files, (old, new)| {
            assert!(files.contains(old), "{old}");
            files.replacen(old, new, 1)
        });
    assert_eq!(
        realms(&Fixture::windows(&files).snapshot()),
        expected,
        "{replacements:?}"
    );
}

#[test]
fn malformed_realm_is_reported_in_the_settings_file_and_links_to_workflow_and_tag() {
    check(&[], "own!");
    let snapshot = Fixture::new(FILES).snapshot();
    let finding = checks::run(&snapshot, &Settings::default()).remove(0);
    let related = finding.text.related.iter().map(|related| {
        snapshot
            .source(&related.location.path)
            .unwrap()
            .slice(related.location.span)
    });
    assert_eq!(
        Vec::from_iter(related),
        ["vars.OWN", "\"gantrycd:resource-identity-realm\""]
    );
    assert_eq!(
        finding.fixes(&snapshot)[0].edits[0].location,
        finding.location
    );
}

#[test]
fn tf_var_is_used_only_if_its_step_certainly_applies_the_stack() {
    check(
        &[("tofu apply", "tofu plan -out=x && tofu apply x")],
        "own!",
    );
    check(&[("tofu apply", "tofu apply x")], "");
    check(&[("on: push", "on: workflow_call")], "");
    check(&[("#- web/main", "  broken: ]\n#- web/main")], "");
    for not_followed in ["cd . && tofu apply", "./apply.sh", "tofu plan"] {
        let step = ("tofu apply", not_followed);
        check(&[step], "");
        check(&[step, ("TF_VAR_realm", "TF_VAR_other")], "default!");
    }
}

#[test]
#[rustfmt::skip]
fn an_unknown_source_hides_only_the_values_that_it_can_override() {
    // Each source takes precedence over the one before it. The second column is the fixture text
    // that adds the source.
    let values = [
        ("default!", "other = 1"),
        ("tfvars!", "#- web/terraform.tfvars\nrealm = \"tfvars!\""),
        ("file!", indoc! {r#"
            realm = "file!"
            #- gantrycd.hcl
            stack "web" { var_files = ["../other.tfvars"] }"#}),
        ("given!", "#- gantrycd.hcl\nvariables = { realm = \"given!\" }"),
    ];
    let (earlier, apply) = ("tofu init", "tofu apply");
    // Each case is an edit to the workflow, and the number of `values`, counted from the weakest,
    // that the edit makes unknown.
    for (old, new, hidden_count) in [
        (earlier, "echo IMAGE=$TAG >> $GITHUB_ENV", 0),
        (earlier, "test -f a && echo A=1 >> $GITHUB_ENV", 0),
        (earlier, r#""{\necho 'A<<END'\ncat a\necho END\necho B=1\n} >> $GITHUB_ENV""#, 0),
        ("run: tofu init", "with: { text: '${{ toJSON(github.event) }}' }", 0),
        ("on: push", "on: workflow_call", 0),
        ("on: push", "env: { TF_CLI_ARGS: -no-color }", 0),
        (apply, "unset A; export B=$C; echo $TF_VAR_realm; tofu apply", 0),
        (apply, "tofu plan -out=./p && tofu apply p", 0),
        (apply, "tofu -chdir=$DIR plan -out=$PLAN -var-file=a.tfvars && tofu -chdir=$DIR apply $PLAN", 0),
        (earlier, "cd api && tofu apply $OPTIONS", 0),
        (earlier, "tofu -chdir=live/$STACK apply $OPTIONS", 0),
        (earlier, "cat live.env >> $GITHUB_ENV", 1),
        (earlier, r#""{\necho A=1\ncat a\n} >> $GITHUB_ENV""#, 1),
        ("run: tofu init", "with: { all: '${{ toJSON(vars) }}' }", 1),
        (apply, "source .env && tofu apply", 1),
        (apply, "tofu apply -var-file=${{ inputs.stage }}.tfvars", 2),
        (apply, "tofu apply -var-file=missing.tfvars", 2),
        (apply, "tofu apply downloaded.plan", 2),
        ("on: push", "env: { TF_CLI_ARGS_apply: -var realm=live }", 2),
        (earlier, "./values > web/a.auto.tfvars", 2),
        (earlier, "cd web && tofu apply -var realm=live", 3),
        (earlier, "tofu -chdir=$STACK apply -var realm=live", 3),
        (apply, "tofu plan -out=./p -var realm=live && tofu apply p", 3),
        (apply, "tofu workspace select live && tofu apply -var realm=live", 3),
    ] {
        for (index, (value, files)) in values.into_iter().enumerate() {
            let expected = if index < hidden_count { "" } else { value };
            check(&[("TF_VAR_realm", "TF_VAR_other"), (old, new), ("other = 1", files)], expected);
        }
    }
}

#[test]
fn var_files_setting_stands_in_for_a_var_file_option_with_an_unknown_path() {
    let var_files = (
        "other = 1",
        indoc! {r#"
            #- gantrycd.hcl
            stack "web" { var_files = ["../other.tfvars"] }"#},
    );
    let option = ("tofu apply", "tofu apply -var-file=$FILE");
    check(
        &[("TF_VAR_realm", "TF_VAR_other"), option, var_files],
        "default!",
    );
}

#[test]
fn tf_var_is_unknown_if_another_command_applies_the_stack_or_may_change_it() {
    for (earlier_step, expected) in [
        ("cd web && tofu apply", ""),
        ("cd api && tofu apply", "own!"),
        ("cd web && tofu workspace select live", ""),
        ("cd api && tofu workspace select live", "own!"),
    ] {
        check(&[("tofu init", earlier_step)], expected);
    }
    for (command, expected) in [
        ("$env:TF_VAR_realm = 'live'", ""),
        ("read -r TF_VAR_realm < file", ""),
        (r#"export "TF_VAR_$key=$value""#, ""),
        ("echo $TF_VAR_realm ${TF_VAR_realm}", "own!"),
    ] {
        check(
            &[("tofu apply", &format!("{command}; tofu apply"))],
            expected,
        );
    }
}

#[test]
fn tf_var_is_unknown_if_an_if_condition_may_exclude_its_value() {
    for (condition, expected) in [
        ("false", ""),
        ("${{ false }}", ""),
        ("matrix.stage != 'test'", ""),
        ("vars.OWN != 'own!'", ""),
        ("github.ref == 'refs/heads/main'", "own!"),
        ("inputs.dry_run == false", "own!"),
    ] {
        let step = format!("tofu apply\n        if: {condition}");
        check(&[("tofu apply", &step)], expected);
        check(
            &[("steps:", &format!("if: {condition}\n    steps:"))],
            expected,
        );
    }
}

#[test]
fn tf_var_is_known_only_if_built_from_literals_and_known_github_variables() {
    check(&[("${{ vars.OWN }}", "literal!")], "literal!");
    check(
        &[("${{ vars.OWN }}", "a-${{ vars.own }}")],
        "a-${{ vars.own }}",
    );
    check(&[("vars.OWN", "secrets.OWN")], "");
    check(&[("vars.OWN", "vars.OF_ORGANISATION")], "");
    let other_case = ("TF_VAR_realm", "TF_VAR_REALM");
    check(&[other_case], "default!");
    check(
        &[
            other_case,
            ("tofu init", "echo TF_VAR_realm=x >> $GITHUB_ENV"),
        ],
        "",
    );
}

#[test]
fn tf_var_is_known_only_if_all_applies_pass_the_same_value() {
    let matrix = ("environment: live", "environment: ${{ matrix.stage }}");
    check(&[matrix], "");
    check(&[matrix, ("vars.OWN", "vars.BOTH")], "inner!");
    check(
        &[("environment: live", "environment: ${{ inputs.stage }}")],
        "",
    );
    check(&[("tofu init", "tofu -chdir=web apply")], "");
}

#[test]
fn conflicting_repository_and_environment_variable_is_known_only_in_step_env() {
    // `in_job` dedents the `env` key, which moves it from the step to the job.
    let (both, in_job) = (("vars.OWN", "vars.BOTH"), ("        env:", "    env:"));
    check(&[both], "inner!");
    check(&[in_job], "own!");
    check(&[both, in_job], "");
    check(&[both, in_job, ("outer!", "inner!")], "inner!");
    check(
        &[
            ("vars.OWN", "env.X"),
            ("on: push", "env: { X: '${{ vars.BOTH }}' }"),
        ],
        "",
    );
    check(
        &[
            in_job,
            ("run: tofu init", "with: { all: '${{ toJSON(vars) }}' }"),
        ],
        "",
    );
}

/// Without `prune: true` or cached data, the environment may have variables on GitHub that the
/// settings file doesn't list.
#[test]
fn repository_variable_is_used_only_if_the_environment_cannot_override_it() {
    let (shared, prune) = (("vars.OWN", "vars.SHARED"), ("prune: false", "prune: true"));
    let cache = formatdoc! {"
        #- .gantrycd/github.json
        {CACHE}
        #- other"};
    check(&[shared], "");
    check(&[shared, ("environment: live", "")], "shared!");
    check(&[shared, prune], "shared!");
    check(
        &[
            shared,
            prune,
            ("environment: live", "environment: unmanaged"),
        ],
        "",
    );
    check(&[shared, ("#- other", &cache)], "shared!");
    check(&[shared, ("#- other", &cache), ("CACHED", "SHARED")], "");
}

#[test]
fn error_in_the_settings_file_makes_only_the_affected_variable_unknown() {
    check(&[("vars.OWN", "vars.BOTH"), ("shared!", "''")], "inner!");
    check(&[("name: BOTH", "name: own")], "");
    check(
        &[
            ("vars.OWN", "vars.BOTH"),
            ("prune: false", "prune: true"),
            ("inner!", "''"),
        ],
        "",
    );
}

#[test]
fn var_option_makes_the_value_from_a_var_file_unknown() {
    let var_files = (
        "other = 1",
        indoc! {r#"
            realm = "file!"
            #- gantrycd.hcl
            stack "web" {
              var_files = ["../other.tfvars"]
            }"#},
    );
    for (option, expected) in [
        ("", "file!"),
        ("-var other=x", "file!"),
        ("-var realm=x", ""),
    ] {
        let apply = format!("tofu apply -var-file=../other.tfvars {option}");
        check(&[var_files, ("tofu apply", &apply)], expected);
    }
}

#[test]
fn tfvars_files_and_options_override_tf_var() {
    let tfvars = (
        "other.tfvars\nother = 1",
        "web/terraform.tfvars\nrealm = \"tfvars!\"",
    );
    let var_file = ("tofu apply", "tofu apply -var-file=../other.tfvars");
    check(&[tfvars], "tfvars!");
    check(&[tfvars, ("tofu apply", "tofu apply -var realm=x")], "");
    check(&[("tofu init", "cp other.tfvars web/a.auto.tfvars")], "");
    check(&[var_file], "own!");
    check(&[var_file, ("other = 1", "realm = 1")], "");
    check(&[var_file, ("#- other", "#- missing")], "");
}

#[test]
fn tf_var_is_unknown_if_the_applied_terraform_workspace_is_ambiguous() {
    let blue = (
        "#- other",
        indoc! {"
            #- web/terraform.tfstate.d/blue/terraform.tfstate
            aws_vpc.a
            #- other"},
    );
    check(&[blue], "");
    check(&[blue, ("on: push", "env: { TF_WORKSPACE: blue }")], "own!");
    check(
        &[("on: push", "env: { TF_WORKSPACE: '${{ inputs.x }}' }")],
        "",
    );
    check(&[("tofu apply", "TF_WORKSPACE=x tofu apply")], "");
}

#[test]
fn tf_var_is_parsed_as_an_expression_for_non_primitive_types() {
    let default = r#"default = "default!""#;
    check(&[(default, "type = string")], "own!");
    check(&[(default, "type = any")], "");
    let object = ("own!", r#"'{ a = "b!" }'"#);
    check(
        &[
            (default, "type = map(string)"),
            object,
            ("var.realm", "var.realm.a"),
        ],
        r#"{ a = "b!" }"#,
    );
}

/// The edits accumulate. Each names a file, the text to replace, its replacement, and the realm
/// that is underlined afterwards. A file that becomes empty is deleted.
#[test]
fn incremental_updates_match_a_fresh_analysis() {
    let fixture = Fixture::new(FILES);
    let (mut workspace, mut analyzer, editor) = (
        fixture.workspace(),
        Analyzer::default(),
        Settings::default(),
    );
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &editor);
    let (settings, workflow) = (".github/settings.yml", ".github/workflows/deploy.yml");
    let state = gantrycd_support::fixture::state_json("blue", "aws_vpc.a");
    for (path, old, new, expected) in [
        (settings, "own!", "edited!", "edited!"),
        (workflow, "vars.OWN", "vars.SHARED", ""),
        (".gantrycd/github.json", "", CACHE, "shared!"),
        (
            workflow,
            "apply",
            "apply -var-file=../other.tfvars",
            "shared!",
        ),
        ("other.tfvars", "other", "realm ", ""),
        ("other.tfvars", "realm ", "other", "shared!"),
        (".github/settings.hcl", "", "#", ""),
        (".github/settings.hcl", "#", "", "shared!"),
        (
            "web/terraform.tfstate.d/blue/terraform.tfstate",
            "",
            &state,
            "",
        ),
        (workflow, "vars.SHARED", "vars.OWN", ""),
    ] {
        let path = fixture.path(path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        match &*std::fs::read_to_string(&path)
            .unwrap_or_default()
            .replacen(old, new, 1)
        {
            "" => std::fs::remove_file(&path).unwrap(),
            text => std::fs::write(&path, text).unwrap(),
        }
        workspace.reload_paths(&[path].into());
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &editor);
        assert_eq!(realms(&snapshot), expected, "{new}");
        assert!(
            findings
                .by_file()
                .all()
                .eq(&checks::run(&fixture.snapshot(), &editor)),
            "{new}"
        );
    }
}
