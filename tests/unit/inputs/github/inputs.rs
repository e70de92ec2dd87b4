//! Tests for the values that GitHub Actions workflows pass to a stack's input variables.
//!
//! The stack in [`FILES`] uses `var.realm` as its realm tag. Every possible source of that variable
//! holds a different value with a `!`, which is invalid in a realm. The `malformed-realm` finding
//! therefore underlines the value that won, or nothing if the value is [`UNKNOWN`].
//!
//! Each test edits that fixture with `(old, new)` replacements. For example, `check(&[("vars.OWN",
//! "vars.BOTH")], "inner!")` makes the workflow pass the GitHub variable `BOTH`, and expects its
//! value `inner!` to win.

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_checks as checks;
use gantrycd_checks::CheckRunner;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// A workflow that applies the stack `web` in the environment `live`, and sets `TF_VAR_realm` to
/// the GitHub variable `OWN`. `OWN` is defined for the environments, `SHARED` for the repository,
/// and `BOTH` at both levels.
///
/// Each `#- path` line starts a file. Tests add files by replacing `#- other` or `other = 1` at the
/// end, add a workflow-level `env` by replacing `on: push`, and run a command before the apply by
/// replacing `tofu init`.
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

/// The expected result if nothing is underlined, because the variable's value is unknown.
const UNKNOWN: &str = "";

/// A replacement after which the workflow no longer sets `var.realm`.
const WITHOUT_TF_VAR: (&str, &str) = ("TF_VAR_realm", "TF_VAR_other");

/// Returns the text that the `malformed-realm` findings underline, separated by spaces.
fn underlined_realms(snapshot: &Snapshot) -> String {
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
/// The configuration is saved with Windows line endings, which must make no difference.
#[track_caller]
fn check(replacements: &[(&str, &str)], expected: &str) {
    let files = replacements
        .iter()
        .fold(FILES.to_owned(), |files, (old, new)| {
            assert!(files.contains(old), "{old}");
            files.replacen(old, new, 1)
        });
    assert_eq!(
        underlined_realms(&Fixture::windows(&files).snapshot()),
        expected,
        "{replacements:?}"
    );
}

#[test]
fn malformed_realm_from_a_github_variable_is_reported_in_the_settings_file() {
    check(&[], "own!");
    let snapshot = Fixture::new(FILES).snapshot();
    let finding = checks::run(&snapshot, &Settings::default()).remove(0);
    // The finding links to the workflow and the tag, and its fix edits the underlined value.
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
fn tf_var_from_a_workflow_step_is_used_only_if_the_step_certainly_applies_the_stack() {
    check(
        &[("tofu apply", "tofu plan -out=x && tofu apply x")],
        "own!",
    );
    // The saved plan was created elsewhere, with its own values.
    check(&[("tofu apply", "tofu apply x")], UNKNOWN);
    // A reusable workflow may run with other values.
    check(&[("on: push", "on: workflow_call")], UNKNOWN);
    // So may one that ends in a YAML syntax error.
    check(&[("#- web/main", "  broken: ]\n#- web/main")], UNKNOWN);
    // These may or may not apply the stack. That only matters for a variable that the job sets.
    for not_a_certain_apply in ["cd . && tofu apply", "./apply.sh", "tofu plan"] {
        let step = ("tofu apply", not_a_certain_apply);
        check(&[step], UNKNOWN);
        check(&[step, WITHOUT_TF_VAR], "default!");
    }
}

#[test]
#[rustfmt::skip]
fn variable_becomes_unknown_only_if_a_workflow_may_set_it_with_higher_precedence() {
    // The sources of `var.realm`, from weakest to strongest: its default, `terraform.tfvars`, and
    // the `var_files` and `variables` settings. Each has its value and the fixture text that adds
    // it.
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
    // Each case is workflow text, its replacement, and how many of the four sources, starting with
    // the weakest, the edited workflow may override.
    for (old, new, overridden_count) in [
        // These can't set `var.realm` for this stack.
        (earlier, "echo IMAGE=$TAG >> $GITHUB_ENV", 0),
        (earlier, "test -f a && echo A=1 >> $GITHUB_ENV", 0),
        ("run: tofu init", "with: { text: '${{ toJSON(github.event) }}' }", 0),
        ("on: push", "on: workflow_call", 0),
        ("on: push", "env: { TF_CLI_ARGS: -no-color }", 0),
        (apply, "unset A; export B=$C; echo $TF_VAR_realm; tofu apply", 0),
        (apply, "tofu plan -out=./p && tofu apply p", 0),
        (apply, "tofu -chdir=$DIR plan -out=$PLAN -var-file=a.tfvars && tofu -chdir=$DIR apply $PLAN", 0),
        (earlier, "cd api && tofu apply $OPTIONS", 0),
        (earlier, "tofu -chdir=live/$STACK apply $OPTIONS", 0),
        // Unknown environment variables can only override the default.
        (earlier, "cat live.env >> $GITHUB_ENV", 1),
        (earlier, r#""{\necho A=1\ncat a\n} >> $GITHUB_ENV""#, 1),
        ("run: tofu init", "with: { all: '${{ toJSON(vars) }}' }", 1),
        (apply, "source .env && tofu apply", 1),
        // Unknown files and options can also override `terraform.tfvars`.
        (apply, "tofu apply -var-file=${{ inputs.stage }}.tfvars", 2),
        (apply, "tofu apply -var-file=missing.tfvars", 2),
        (apply, "tofu apply downloaded.plan", 2),
        (earlier, "./values > web/a.auto.tfvars", 2),
        // An explicit `-var realm` overrides every file, but not `variables` in `gantrycd.hcl`.
        ("on: push", "env: { TF_CLI_ARGS_apply: -var realm=live }", 3),
        (earlier, "cd web && tofu apply -var realm=live", 3),
        (earlier, "tofu -chdir=$STACK apply -var realm=live", 3),
        (apply, "tofu plan -out=./p -var realm=live && tofu apply p", 3),
        (apply, "tofu workspace select live && tofu apply -var realm=live", 3),
    ] {
        for (index, (value, files)) in values.into_iter().enumerate() {
            let expected = if index < overridden_count { UNKNOWN } else { value };
            check(&[WITHOUT_TF_VAR, (old, new), ("other = 1", files)], expected);
        }
    }
}

/// `$FILE` is assumed to be `other.tfvars`, which `gantrycd.hcl` lists. That file doesn't set
/// `realm`, so the default applies.
#[test]
fn var_file_option_with_a_computed_path_is_assumed_to_be_the_file_listed_in_gantrycd_hcl() {
    let var_files = (
        "other = 1",
        indoc! {r#"
            #- gantrycd.hcl
            stack "web" { var_files = ["../other.tfvars"] }"#},
    );
    let option = ("tofu apply", "tofu apply -var-file=$FILE");
    check(&[WITHOUT_TF_VAR, option, var_files], "default!");
}

#[test]
fn only_a_visible_override_discards_a_default_once_var_files_is_set() {
    let saved_by_script = "./run.sh plan && tofu apply saved";
    for (command, script, expected) in [
        (saved_by_script, "tofu plan -out=saved", "default!"),
        ("tofu apply $OPTIONS", "", "default!"),
        ("source .env && tofu apply", "", "default!"),
        // These name the variable, or show that they set some variable.
        (
            saved_by_script,
            "tofu plan -out=saved -var realm=x",
            UNKNOWN,
        ),
        (
            saved_by_script,
            "TF_VAR_realm=x tofu plan -out=saved",
            UNKNOWN,
        ),
        (r#"tofu apply -var "$key=$value""#, "", UNKNOWN),
        (r#"export "TF_VAR_$key=x"; tofu apply"#, "", UNKNOWN),
    ] {
        let files = format!("#- web/run.sh\n{script}");
        let settings = format!("{files}\n#- gantrycd.hcl\nstack \"web\" {{ var_files = [] }}");
        let step = ("tofu apply", command);
        check(&[WITHOUT_TF_VAR, step, ("other = 1", &settings)], expected);
        check(&[WITHOUT_TF_VAR, step, ("other = 1", &files)], UNKNOWN);
    }
}

#[test]
fn tf_var_is_unknown_if_an_earlier_command_may_interfere_with_the_apply() {
    for (earlier_step, expected) in [
        // An earlier step may apply the same stack without the variable, or switch its Terraform
        // workspace. `api` is another directory.
        ("cd web && tofu apply", UNKNOWN),
        ("cd api && tofu apply", "own!"),
        ("cd web && tofu workspace select live", UNKNOWN),
        ("cd api && tofu workspace select live", "own!"),
    ] {
        check(&[("tofu init", earlier_step)], expected);
    }
    for (command, expected) in [
        // The apply step's own script may overwrite the variable. Reading it is harmless.
        ("$env:TF_VAR_realm = 'live'", UNKNOWN),
        ("read -r TF_VAR_realm < file", UNKNOWN),
        (r#"export "TF_VAR_$key=$value""#, UNKNOWN),
        ("echo $TF_VAR_realm ${TF_VAR_realm}", "own!"),
    ] {
        check(
            &[("tofu apply", &format!("{command}; tofu apply"))],
            expected,
        );
    }
}

#[test]
fn tf_var_is_unknown_if_the_step_condition_is_false_or_depends_on_matrix_or_vars() {
    for (condition, expected) in [
        // The condition is never true, or depends on the values that the step runs with.
        ("false", UNKNOWN),
        ("${{ false }}", UNKNOWN),
        ("matrix.stage != 'test'", UNKNOWN),
        ("vars.OWN != 'own!'", UNKNOWN),
        // These only decide whether the step runs, not with which values.
        ("github.ref == 'refs/heads/main'", "own!"),
        ("inputs.dry_run == false", "own!"),
    ] {
        // The condition is tried on the step, and then on the job.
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
    // A value built from several parts is underlined in the workflow.
    check(
        &[("${{ vars.OWN }}", "a-${{ vars.own }}")],
        "a-${{ vars.own }}",
    );
    // The settings file declares neither secrets nor the organization's variables.
    check(&[("vars.OWN", "secrets.OWN")], UNKNOWN);
    check(&[("vars.OWN", "vars.OF_ORGANISATION")], UNKNOWN);
    // Terraform's variable names are case-sensitive, so `TF_VAR_REALM` has no effect.
    let other_case = ("TF_VAR_realm", "TF_VAR_REALM");
    check(&[other_case], "default!");
    // Nor does it override a `TF_VAR_realm` that an earlier step exports.
    check(
        &[
            other_case,
            ("tofu init", "echo TF_VAR_realm=x >> $GITHUB_ENV"),
        ],
        UNKNOWN,
    );
}

#[test]
fn tf_var_is_known_only_if_all_applies_pass_the_same_value() {
    // The job now runs in `live` and `test`, which differ in `OWN` but agree on `BOTH`.
    let matrix = ("environment: live", "environment: ${{ matrix.stage }}");
    check(&[matrix], UNKNOWN);
    check(&[matrix, ("vars.OWN", "vars.BOTH")], "inner!");
    // The job may run in any environment.
    check(
        &[("environment: live", "environment: ${{ inputs.stage }}")],
        UNKNOWN,
    );
    // The first step applies the stack too, but without the variable.
    check(&[("tofu init", "tofu -chdir=web apply")], UNKNOWN);
}

/// Outside a step's own `env`, GitHub's documentation and its runner disagree about which level
/// wins, so the value is unknown unless both levels agree.
#[test]
fn github_environment_variable_certainly_overrides_a_repository_variable_only_in_step_env() {
    // `both` passes the variable that is `inner!` in the environment and `outer!` in the
    // repository. `in_job` dedents the `env` key, which moves it from the step to the job.
    let (both, in_job) = (("vars.OWN", "vars.BOTH"), ("        env:", "    env:"));
    check(&[both], "inner!");
    check(&[in_job], "own!");
    check(&[both, in_job], UNKNOWN);
    // Both levels now have the same value.
    check(&[both, in_job, ("outer!", "inner!")], "inner!");
    // The step reads `BOTH` indirectly, through the workflow's `env`.
    check(
        &[
            ("vars.OWN", "env.X"),
            ("on: push", "env: { X: '${{ vars.BOTH }}' }"),
        ],
        UNKNOWN,
    );
    // An action that receives all variables may export them, which overrides the job's `env`.
    check(
        &[
            in_job,
            ("run: tofu init", "with: { all: '${{ toJSON(vars) }}' }"),
        ],
        UNKNOWN,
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
    check(&[shared], UNKNOWN);
    // The job has no environment.
    check(&[shared, ("environment: live", "")], "shared!");
    // With `prune`, the environment only has the variables that the file lists.
    check(&[shared, prune], "shared!");
    // `unmanaged` lists no variables, so `prune` doesn't apply to them.
    check(
        &[
            shared,
            prune,
            ("environment: live", "environment: unmanaged"),
        ],
        UNKNOWN,
    );
    // The cache shows that the environment doesn't define `SHARED`, and then that it does.
    check(&[shared, ("#- other", &cache)], "shared!");
    check(
        &[shared, ("#- other", &cache), ("CACHED", "SHARED")],
        UNKNOWN,
    );
}

#[test]
fn invalid_variable_in_the_github_settings_file_leaves_the_other_variables_known() {
    // `SHARED` becomes empty, which is an error, but the workflow passes `BOTH`.
    check(&[("vars.OWN", "vars.BOTH"), ("shared!", "''")], "inner!");
    // `BOTH` is renamed to `own`. Names are case-insensitive, so `OWN` is now declared twice.
    check(&[("name: BOTH", "name: own")], UNKNOWN);
    // The environment's `BOTH` becomes empty. The repository's value must not be used instead.
    check(
        &[
            ("vars.OWN", "vars.BOTH"),
            ("prune: false", "prune: true"),
            ("inner!", "''"),
        ],
        UNKNOWN,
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
        ("-var realm=x", UNKNOWN),
    ] {
        let apply = format!("tofu apply -var-file=../other.tfvars {option}");
        check(&[var_files, ("tofu apply", &apply)], expected);
    }
}

#[test]
fn tfvars_files_and_var_options_override_tf_var_environment_variables() {
    // Replaces `other.tfvars` with a `terraform.tfvars` that sets `realm`.
    let tfvars = (
        "other.tfvars\nother = 1",
        "web/terraform.tfvars\nrealm = \"tfvars!\"",
    );
    let var_file = ("tofu apply", "tofu apply -var-file=../other.tfvars");
    check(&[tfvars], "tfvars!");
    check(
        &[tfvars, ("tofu apply", "tofu apply -var realm=x")],
        UNKNOWN,
    );
    check(
        &[("tofu init", "cp other.tfvars web/a.auto.tfvars")],
        UNKNOWN,
    );
    // A `-var-file` has no effect unless it sets `realm`, or is missing (here, renamed).
    check(&[var_file], "own!");
    check(&[var_file, ("other = 1", "realm = 1")], UNKNOWN);
    check(&[var_file, ("#- other", "#- missing")], UNKNOWN);
}

#[test]
fn tf_var_is_unknown_if_the_applied_terraform_workspace_is_ambiguous() {
    // With a second Terraform workspace, the directory has two stacks that the step might apply.
    let blue = (
        "#- other",
        indoc! {"
            #- web/terraform.tfstate.d/blue/terraform.tfstate
            aws_vpc.a
            #- other"},
    );
    check(&[blue], UNKNOWN);
    // `TF_WORKSPACE` settles which one, but only as a literal in `env`.
    check(&[blue, ("on: push", "env: { TF_WORKSPACE: blue }")], "own!");
    check(
        &[("on: push", "env: { TF_WORKSPACE: '${{ inputs.x }}' }")],
        UNKNOWN,
    );
    check(&[("tofu apply", "TF_WORKSPACE=x tofu apply")], UNKNOWN);
}

#[test]
fn tf_var_is_parsed_as_an_expression_for_non_primitive_types() {
    // Each case replaces the variable's default with a type.
    let default = r#"default = "default!""#;
    check(&[(default, "type = string")], "own!");
    // `own!` isn't a valid expression.
    check(&[(default, "type = any")], UNKNOWN);
    // `OWN` now holds a map, and the tag uses its element `a`.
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
fn editing_workflows_or_github_settings_gives_the_same_findings_as_a_fresh_analysis() {
    let fixture = Fixture::new(FILES);
    let (mut workspace, mut analyzer, editor_settings) = (
        fixture.workspace(),
        Analyzer::default(),
        Settings::default(),
    );
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &editor_settings);
    let (settings, workflow) = (".github/settings.yml", ".github/workflows/deploy.yml");
    let state = gantrycd_support::fixture::state_json("blue", "aws_vpc.a");
    for (path, old, new, expected) in [
        (settings, "own!", "edited!", "edited!"),
        (workflow, "vars.OWN", "vars.SHARED", UNKNOWN),
        // Create the cache, which shows that the environment doesn't override `SHARED`.
        (".gantrycd/github.json", "", CACHE, "shared!"),
        (
            workflow,
            "apply",
            "apply -var-file=../other.tfvars",
            "shared!",
        ),
        // The variable file starts to set `realm`, and then stops again.
        ("other.tfvars", "other", "realm ", UNKNOWN),
        ("other.tfvars", "realm ", "other", "shared!"),
        // An HCL settings file takes precedence over the YAML one, and this one declares nothing.
        (".github/settings.hcl", "", "#", UNKNOWN),
        (".github/settings.hcl", "#", "", "shared!"),
        // A second Terraform workspace makes it unclear which stack the step applies.
        (
            "web/terraform.tfstate.d/blue/terraform.tfstate",
            "",
            &state,
            UNKNOWN,
        ),
        (workflow, "vars.SHARED", "vars.OWN", UNKNOWN),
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
        findings.update_single_stack(&snapshot, &diff, &editor_settings);
        assert_eq!(underlined_realms(&snapshot), expected, "{new}");
        assert!(
            findings
                .by_file()
                .all()
                .eq(&checks::run(&fixture.snapshot(), &editor_settings)),
            "{new}"
        );
    }
}
