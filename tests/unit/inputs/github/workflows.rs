//! Tests for working out which directories a GitHub Actions workflow applies, and with which
//! variables and Terraform workspace.

mod mentions;
mod scripts;
mod shell;
mod terraform_call;

use gantrycd_base::text::Source;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::github::workflows::{
    JobEnvironment, SelectedWorkspace, StackApply, TextPart, UnknownSource, Workflow,
};
use gantrycd_language::syntax::parse_yaml;
use indoc::{formatdoc, indoc};

const NO_APPLIES: [&str; 0] = [];

/// Describes each step that applies a stack, as in `live/web@dev in prod a=<REALM> -var=b any`. All
/// parts are optional, and `?` stands for an unknown value:
///
/// - The directory comes first, and is `.` for the repository root. It ends in `/**` if the stack
///   may be anywhere below it, or in `?` if the command may run elsewhere.
/// - `@dev` is the Terraform workspace, and `in prod` is the GitHub environment.
/// - `a=…` is the value of `TF_VAR_a`, in which `<REALM>` stands for `vars.REALM`.
/// - `-var=b` is a variable set on the command line. Any `-var-file` paths follow it.
/// - `any` means that other variables may be set too.
fn applies(workflow: &str) -> Vec<String> {
    let source = Source::new(workflow);
    let (_, error) = parse_yaml(&source);
    assert_eq!(error, None, "{workflow}");
    let repository = tempfile::tempdir().unwrap();
    let path = repository.path().join(".github/workflows/deploy.yml");
    let file = ConfigFile::parse(path.into(), source.clone());
    let applies = Workflow::read(&file.into(), repository.path()).applies;
    let describe = |apply: &StackApply| {
        let mut line = apply.directory.to_string_lossy().replace('\\', "/");
        if line.is_empty() {
            line += ".";
        }
        if apply.may_be_below {
            line += "/**";
        } else if !apply.is_directory_known {
            line += "?";
        }
        match &apply.workspace {
            SelectedWorkspace::Unselected => {}
            SelectedWorkspace::Named(name) => line += &format!("@{name}"),
            SelectedWorkspace::Unknown => line += "@?",
        }
        match &apply.environment {
            JobEnvironment::None => {}
            JobEnvironment::Named(name) => line += &format!(" in {name}"),
            JobEnvironment::Unknown => line += " in ?",
        }
        for (name, value) in &apply.inputs {
            let parts = value.text.parts.iter().map(|part| match part {
                TextPart::Literal(text) => text.to_string(),
                TextPart::Variable(name) => {
                    assert_eq!(source.slice(name.span), format!("vars.{}", name.text));
                    format!("<{}>", name.text)
                }
                TextPart::Unknown => "?".to_owned(),
            });
            line += &format!(" {name}={}", parts.collect::<String>());
        }
        for name in &apply.overridden {
            line += &format!(" -var={name}");
        }
        for file in &apply.variable_files {
            line += &format!(" {}", file.display());
        }
        // Unknown environment variables, the weakest sources, aren't enough for `any`.
        if apply.may_have_other_inputs
            || apply.unknown_sources.last() > Some(&UnknownSource::ComputedName)
        {
            line += " any";
        }
        line
    };
    applies.iter().map(describe).collect()
}

/// Like [`applies`], for a workflow with a single job whose YAML is `job`.
fn job_applies(job: &str) -> Vec<String> {
    let job = job.trim().replace('\n', "\n    ");
    applies(&format!("jobs:\n  deploy:\n    {job}\n"))
}

/// Like [`applies`], for a workflow with a single step whose YAML is `step`.
fn step_applies(step: &str) -> Vec<String> {
    let step = step.trim().replace('\n', "\n    ");
    job_applies(&format!("steps:\n  - {step}"))
}

#[test]
fn working_directory_of_the_step_overrides_job_and_workflow_defaults() {
    assert_eq!(step_applies("run: tofu apply"), ["."]);
    assert_eq!(
        step_applies("run: tofu -chdir=../web apply\nworking-directory: ./live/api/"),
        ["live/web"]
    );
    // The workflow's default directory is `a`. The arguments add a line to the step and the job.
    let with_defaults = |step: &str, job: &str| {
        applies(&formatdoc! {"
            defaults: {{ run: {{ working-directory: a }} }}
            jobs:
              x:
                {job}
                steps:
                  - run: tofu apply
                    {step}
        "})
    };
    let job = "defaults: { run: { working-directory: b } }";
    assert_eq!(with_defaults("", ""), ["a"]);
    assert_eq!(with_defaults("", job), ["b"]);
    assert_eq!(with_defaults("working-directory: c", job), ["c"]);
    // Job defaults without a directory don't hide the workflow's.
    assert_eq!(
        with_defaults("shell: bash", "defaults: { run: { shell: sh } }"),
        ["a"]
    );
}

#[test]
fn computed_apply_directory_keeps_its_known_prefix_and_external_or_indirect_applies_are_ignored() {
    for (step, expected) in [
        (
            "run: tofu apply\nworking-directory: live/${{ inputs.stack }}",
            "live/**",
        ),
        (
            "run: tofu apply\nworking-directory: live/a-${{ vars.STACK }}/b",
            "live/**",
        ),
        // `..` can leave the known prefix, and `$STACK` can be any path.
        ("run: tofu -chdir=live/$STACK/../.. apply", "./**"),
        (
            "run: tofu -chdir=$STACK apply\nworking-directory: live",
            "./**",
        ),
        // A `cd` may have no effect, so both directories are candidates.
        (
            "run: cd web && tofu apply\nworking-directory: live",
            "live? live/web?",
        ),
        // After several `cd` commands, the apply may run anywhere.
        ("run: cd live && cd web && tofu apply", "./**"),
    ] {
        assert_eq!(step_applies(step).join(" "), expected, "{step}");
    }
    for step in [
        // These run outside the repository, or apply through a script or action.
        "run: tofu apply\nworking-directory: ../elsewhere",
        "run: tofu apply\nworking-directory: /tmp/live",
        "run: ./deploy.sh",
        "uses: acme/tofu-apply@v1\nwith: { directory: live/web }",
    ] {
        assert_eq!(step_applies(step), NO_APPLIES, "{step}");
    }
    assert_eq!(
        job_applies("uses: ./.github/workflows/apply.yml\nwith: { directory: a }"),
        NO_APPLIES
    );
}

#[test]
fn apply_in_a_checkout_of_another_repository_or_ref_is_ignored() {
    // `inputs` configures the checkout that precedes two applies, in `a` and `b/c`.
    let checkout = |inputs: &str| {
        job_applies(&formatdoc! {"
            steps:
              - uses: actions/checkout@v5
                with: {{ {inputs} }}
              - run: tofu -chdir=a apply
              - run: tofu -chdir=b/c apply"})
    };
    assert_eq!(checkout("fetch-depth: 0"), ["a", "b/c"]);
    // `b` holds another repository, so the apply in `b/c` is ignored.
    assert_eq!(checkout("repository: acme/b, path: b"), ["a"]);
    // `b` holds this repository, so `b/c` is its directory `c`.
    assert_eq!(checkout("path: b"), ["a", "c"]);
    // `b` holds another ref, whose code may differ from ours.
    assert_eq!(checkout("path: b, ref: old"), ["a"]);
    assert_eq!(checkout("repository: acme/infra"), NO_APPLIES);
}

#[test]
fn step_env_overrides_job_env_which_overrides_workflow_env() {
    assert_eq!(
        applies(indoc! {"
            env: { TF_VAR_a: workflow, TF_VAR_b: workflow, TF_VAR_c: workflow, AWS_REGION: x }
            jobs:
              deploy:
                env: { TF_VAR_b: job, TF_VAR_c: job }
                steps:
                  - run: tofu apply
                    env: { TF_VAR_c: step, tf_var_d: lower case }
        "}),
        [". a=workflow b=job c=step"]
    );
}

/// Each case is the YAML value of `TF_VAR_x` in the apply step, and what it resolves to.
#[test]
fn only_literals_and_github_variables_are_resolved_in_env_values() {
    for (value, expected) in [
        ("live", "live"),
        ("'1.10'", "1.10"),
        // GitHub would reformat this unquoted number.
        ("1.10", "?"),
        ("12", "12"),
        ("true", "true"),
        ("", ""),
        ("${{ vars.REALM }}", "<REALM>"),
        ("\"${{vars.REALM}}\"", "<REALM>"),
        ("a-${{ vars.A }}-${{ vars.B }}", "a-<A>-<B>"),
        // A GitHub variable can't be empty, so the fallback is ignored.
        ("${{ vars.REALM || 'live' }}", "<REALM>"),
        // The job's `env` sets `OUTER` to `vars.OUTER`.
        ("${{ env.OUTER }}", "<OUTER>"),
        ("${{ env.NONE || 'live' }}", "?"),
        ("${{ secrets.REALM }}", "?"),
        ("${{ inputs.realm }}", "?"),
        ("${{ needs.a.outputs.realm }}", "?"),
        ("${{ toJSON(vars) }}", "?"),
        ("${{ format('{0}', vars.REALM) }}", "?"),
        ("${{ vars.A && vars.B }}", "?"),
        // The expression is never closed.
        ("a${{ vars.A", "a?"),
    ] {
        let step = format!("run: tofu apply\nenv:\n  TF_VAR_x: {value}");
        let job = format!(
            "env:\n  OUTER: ${{{{ vars.OUTER }}}}\nsteps:\n  - {}",
            step.replace('\n', "\n    ")
        );
        assert_eq!(job_applies(&job), [format!(". x={expected}")], "{value}");
    }
}

#[test]
fn earlier_step_can_override_job_env_but_not_step_env() {
    // `a` is only set by the job, whereas the apply step sets `b` itself.
    let after = |step: &str| {
        job_applies(&formatdoc! {"
            env: {{ TF_VAR_a: a, TF_VAR_b: b }}
            steps:
              - {step}
              - run: tofu apply
                env: {{ TF_VAR_b: b }}"})
    };
    for harmless in [
        "run: echo $TF_VAR_a",
        r#"run: echo "IMAGE=1" >> $GITHUB_ENV"#,
        "uses: acme/login@v1",
    ] {
        assert_eq!(after(harmless), [". a=a b=b"], "{harmless}");
    }
    for change in [
        r#"run: echo "TF_VAR_a=$X" >> $GITHUB_ENV"#,
        r#"run: cat .env >> "$GITHUB_ENV""#,
        "{ uses: acme/secrets@v1, with: { secrets: realm | TF_VAR_a } }",
    ] {
        assert_eq!(after(change), [". a=? b=b"], "{change}");
    }
}

#[test]
fn var_and_var_file_options_are_recorded_as_overriding_tf_vars() {
    let with_options = |options: &str| {
        step_applies(&format!(
            "run: tofu -chdir=live apply {options}\nenv: {{ TF_VAR_a: a, TF_VAR_b: b }}"
        ))
    };
    assert_eq!(with_options("-var a=c"), ["live a=a b=b -var=a"]);
    assert_eq!(
        with_options("-var-file=../x.tfvars"),
        ["live a=a b=b x.tfvars"]
    );
    assert_eq!(with_options("-var-file=$X"), ["live a=a b=b any"]);
    assert_eq!(with_options("$OPTIONS"), ["live a=a b=b any"]);
    let with_arguments = "run: tofu apply\nenv: { TF_CLI_ARGS_apply: -var=a=b, TF_VAR_a: a }";
    assert_eq!(step_applies(with_arguments), [". a=a -var=a any"]);
    let with_exports = "run: export TF_VAR_a=$(x); TF_VAR_b=c terraform apply";
    assert_eq!(step_applies(with_exports), [". -var=a -var=b"]);
}

#[test]
fn saved_plan_takes_its_inputs_from_the_step_that_created_it() {
    let plan = "- run: tofu plan -out=x.tfplan\n    env: { TF_VAR_a: plan }";
    let apply = "- run: tofu apply x.tfplan\n    env: { TF_VAR_a: apply }";
    assert_eq!(
        job_applies(&format!("steps:\n  {plan}\n  {apply}")),
        [". a=plan"]
    );
    // Without the step that created the plan, any variable may have been set.
    assert_eq!(
        job_applies(&format!("steps:\n  {apply}")),
        [". a=apply any"]
    );
    // The plan may come from another job, whose GitHub environment is then the one that matters.
    let in_two_jobs = formatdoc! {"
        jobs:
          plan:
           environment: test
           steps:
            {plan}
          apply:
           steps:
            {apply}
    "};
    // The steps are nested deeper here, so indent their second lines too.
    let in_two_jobs = in_two_jobs.replace("\n    env", "\n      env");
    assert_eq!(applies(&in_two_jobs), [". in test a=plan"]);
}

#[test]
fn job_environment_is_known_only_if_its_name_is_a_literal() {
    let environment = |environment: &str| {
        let job = format!("environment: {environment}\nsteps:\n  - run: tofu apply");
        job_applies(&job).join("")
    };
    assert_eq!(environment("live"), ". in live");
    assert_eq!(environment("{ name: live, url: x }"), ". in live");
    assert_eq!(environment("''"), ".");
    assert_eq!(environment("${{ inputs.environment }}"), ". in ?");
    assert_eq!(environment("${{ vars.ENVIRONMENT }}"), ". in ?");
}

#[test]
fn each_matrix_combination_is_a_separate_apply() {
    let with_matrix = |matrix: &str| {
        job_applies(&formatdoc! {"
            strategy:
              matrix: {matrix}
            environment: ${{{{ matrix.stage }}}}
            steps:
              - run: tofu apply
                working-directory: live/${{{{ matrix.stack }}}}
                env:
                  TF_VAR_x: ${{{{ matrix.x }}}}"})
    };
    // `x` is unknown in the combinations that don't define it.
    assert_eq!(
        with_matrix("{ stage: [a, b], stack: [c, d], exclude: [{ stage: b, stack: d }] }"),
        ["live/c in a x=?", "live/d in a x=?", "live/c in b x=?"]
    );
    assert_eq!(
        with_matrix("{ include: [{ stage: a, stack: c, x: 1 }, { stage: b, stack: d }] }"),
        ["live/c in a x=1", "live/d in b x=?"]
    );
    // The first entry extends the existing combination, and the second adds a new one.
    let include = "[{ stage: a, x: 1 }, { x: 2, stage: b, stack: e }]";
    assert_eq!(
        with_matrix(&format!("{{ stage: [a], stack: [c], include: {include} }}")),
        ["live/c in a x=1", "live/e in b x=2"]
    );
    // The matrix is computed, is malformed, or doesn't define `stack`.
    for unknown in [
        "${{ fromJSON(inputs.matrix) }}",
        "{ stage: [a], stack: 1 }",
        "{ stage: [a] }",
    ] {
        assert!(with_matrix(unknown)[0].starts_with("live/** "), "{unknown}");
    }
}

#[test]
fn terraform_workspace_comes_from_tf_workspace_or_else_workspace_select() {
    // Takes the job's `env`, and a subcommand to run before the apply.
    let workspace = |env: &str, before: &str| {
        job_applies(&formatdoc! {"
            env: {{ {env} }}
            steps:
              - run: tofu -chdir=a {before}
              - run: tofu -chdir=a apply"})
    };
    assert_eq!(workspace("", "init"), ["a"]);
    assert_eq!(workspace("TF_WORKSPACE: dev", "init"), ["a@dev"]);
    assert_eq!(
        workspace("TF_WORKSPACE: dev", "workspace select x"),
        ["a@dev"]
    );
    assert_eq!(workspace("", "workspace select dev"), ["a@dev"]);
    assert_eq!(workspace("", "workspace select $X"), ["a@?"]);
}

#[test]
fn no_apply_step_is_found_in_a_malformed_workflow() {
    for workflow in [
        "",
        "[]",
        "jobs: 1",
        "jobs: { a: }",
        "jobs: { a: { steps: x, strategy: 1, environment: [] } }",
        "jobs: { a: { steps: [1, { run: }, { run: [] }, { uses: 1, with: 2 }] } }",
    ] {
        assert_eq!(applies(workflow), NO_APPLIES, "{workflow}");
    }
}
