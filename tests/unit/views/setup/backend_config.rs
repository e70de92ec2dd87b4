//! Tests that `gantrycd-ls init` derives the `backend_config` setting from the `-backend-config`
//! options that CI passes to `terraform init`.
//!
//! Each test calls [`check`] with a repository's files, written in this shorthand:
//!
//! - `app/ backend(bucket) variables(size)` is a root module whose `s3` backend sets `bucket`, and
//!   which declares the variable `size`. The backend is complete once it has `bucket` and `key`.
//! - `app/dev.tfvars sets(size)` is a file that assigns a value to `size`.
//! - `#- PATH` starts a file that is given in full.
//!
//! The second argument lists what `init` should propose:
//!
//! - `app { ARGUMENTS }` is the block `stack "app" { ARGUMENTS }` for `gantrycd.hcl`, on one line
//!   and without quotes. The label `app@dev` selects the environment `dev` of `app`.
//! - `question for app: …` is the first sentence of a question that `init` asks the user.
//!
//! A proposed value may contain placeholders. For the stack `live/eu/net@dev`, `{environment}` is
//! `dev`, `{directory}` is `live/eu/net`, `{directory:-1}` is `net` and `{directory:2..}` is
//! `eu/net`.

use indoc::{formatdoc, indoc};

use super::check;

/// Returns a GitHub workflow to append to a test's files. Its only job has the extra YAML keys in
/// `job`, and runs `script`.
fn workflow(job: &str, script: &str) -> String {
    let (job, script) = (
        job.replace('\n', "\n    "),
        script.replace('\n', "\n        "),
    );
    formatdoc! {"

        #- .github/workflows/apply.yml
        jobs:
          apply:
            {job}
            steps:
            - run: |
                {script}
    "}
}

/// The job keys that run every step in the directory `app`.
const IN_APP: &str = "defaults: { run: { working-directory: app } }";

#[test]
fn init_copies_backend_config_options_from_ci_except_for_credentials() {
    // `secret_key` and `profile` are credentials, which wouldn't work on another machine.
    let script = concat!(
        "terraform init -backend-config=bucket=st -backend-config 'key=app/dev' \\\n",
        "  -backend-config=region=eu-west-1 -backend-config=secret_key=hunter2 \\\n",
        "  -backend-config=profile=ci\n",
        "terraform apply",
    );
    let text = check(
        &format!("app/ backend(){}", workflow(IN_APP, script)),
        &["app { backend_config = { bucket = st key = app/dev region = eu-west-1 } }"],
    );
    let expected = indoc! {r#"
        stack "app" {
          backend_config = {
            bucket = "st"
            key    = "app/dev"
            region = "eu-west-1"
          }
        }
    "#};
    assert!(text.ends_with(expected), "{text}");
}

#[test]
fn init_turns_a_github_workflow_matrix_into_one_stack_block_with_placeholders() {
    let job = indoc! {"
        strategy: { matrix: { dir: [app, net], env: [dev, prod] } }
        env: { BUCKET: 'st-${{ matrix.env }}' }
        defaults: { run: { working-directory: 'live/${{ matrix.dir }}' } }"};
    let script = indoc! {r#"
        terraform init -backend-config="bucket=${BUCKET}" -backend-config=key=${{ matrix.dir }}/${{ matrix.env }}.tfstate
        terraform apply -var-file=../${{ matrix.env }}.tfvars"#};
    let files = indoc! {"
        live/app/ backend() variables(size)
        live/net/ backend() variables(size)
        live/dev.tfvars sets(size)
        live/prod.tfvars sets(size)"};
    check(
        &format!("{files}{}", workflow(job, script)),
        &[
            "live/* { backend_environments = [dev, prod] var_files = [../*.tfvars] backend_config \
             = { bucket = st-{environment} key = {directory:-1}/{environment}.tfstate } }",
        ],
    );
}

#[test]
fn init_writes_a_stack_block_per_environment_if_bucket_names_follow_no_pattern() {
    // The key follows from the environment's name, but the bucket's `a1` and `b2` don't.
    let job = format!(
        "strategy: {{ matrix: {{ include: [{{ env: dev, id: a1 }}, {{ env: prod, id: b2 }}] }} }}\n\
         {IN_APP}"
    );
    let script = indoc! {"
        tofu init -backend-config=bucket=st-${{ matrix.id }}-${{ matrix.env }} -backend-config=key=${{ matrix.env }}
        tofu apply -var-file=${{ matrix.env }}.tfvars"};
    let files = indoc! {"
        app/ backend() variables(size)
        app/dev.tfvars sets(size)
        app/prod.tfvars sets(size)"};
    check(
        &format!("{files}{}", workflow(&job, script)),
        &[
            "app { backend_environments = [dev, prod] var_files = [*.tfvars] backend_config = { \
             key = {environment} } }",
            "app@dev { var_files = [*.tfvars] backend_config = { bucket = st-a1-dev } }",
            "app@prod { var_files = [*.tfvars] backend_config = { bucket = st-b2-prod } }",
        ],
    );
}

#[test]
fn init_uses_a_ci_job_that_runs_in_any_directory_only_if_its_state_key_includes_the_directory() {
    // Both pipelines run in `live/X` and pass the key `X/x`, where X is only known at run time.
    // That fits `live/app` and `live/eu/net`. `live/own` already sets its key, and `other` isn't
    // under `live`.
    let stacks = indoc! {"
        live/app/ backend()
        live/eu/net/ backend()
        live/own/ backend(bucket, key)
        other/ backend(bucket)"};
    let other =
        "question for other: The backend is missing `key`, and no matching backend file was found";
    let init = "terraform init -backend-config=bucket=st -backend-config=key";
    let job = "defaults: { run: { working-directory: 'live/${{ inputs.stack }}' } }";
    // One pipeline chooses the directory with `working-directory`, and the other with `cd`.
    let in_job = workflow(
        job,
        &format!("{init}=${{{{ inputs.stack }}}}/x\nterraform apply"),
    );
    let in_script = workflow(
        "",
        &formatdoc! {r#"
            cd "live/$DIR"
            {init}=$DIR/x
            terraform apply"#},
    );
    for pipeline in [in_job, in_script] {
        let blocks = ["app", "eu/net"].map(|name| {
            format!(
                "live/{name} {{ backend_config = {{ bucket = st key = {{directory:2..}}/x }} }}"
            )
        });
        check(
            &format!("{stacks}{pipeline}"),
            &[&blocks[0], &blocks[1], other],
        );
    }
    // A fixed key can't belong to every directory that the pipeline might run in.
    let unrelated = workflow(job, &format!("{init}=x\nterraform apply"));
    check(
        &format!("live/app/ backend(){unrelated}"),
        &[
            "question for live/app: The backend is missing `bucket` and `key`, and no matching \
             backend file was found",
        ],
    );
}

#[test]
fn init_proposes_backend_config_for_the_directory_that_the_ci_script_changes_to() {
    // The repository's root is a module too, but the script leaves it before `terraform init`.
    let job = "env: { TF_CLI_ARGS_init: -backend-config=bucket=st }";
    let script = indoc! {"
        cd app
        terraform init -backend-config=key=x
        terraform apply"};
    let files = indoc! {"
        ./ backend(bucket, key)
        app/ backend()"};
    check(
        &format!("{files}{}", workflow(job, script)),
        &["app { backend_config = { bucket = st key = x } }"],
    );
}

#[test]
fn init_asks_the_user_for_a_backend_argument_that_is_secret() {
    let question = |name| {
        format!("question for app: A pipeline passes a secret or computed value for `{name}`")
    };
    let script = |options: &str| format!("terraform init {options}\nterraform apply");
    let options = "-backend-config=bucket=${{ secrets.BUCKET }} -backend-config=key=x";
    let pipeline = workflow(IN_APP, &script(options));
    check(
        &format!("app/ backend(){pipeline}"),
        &["app { backend_config = { key = x } }", &question("bucket")],
    );
    // The pipeline overrides the backend block's bucket, so proposing only `key` would point at the
    // wrong state.
    check(
        &format!("app/ backend(bucket){pipeline}"),
        &[&question("bucket")],
    );
    // A URL that contains a password is treated as a secret.
    let pipeline = workflow(
        IN_APP,
        &script("-backend-config=address=https://me:hunter2@a.example"),
    );
    let module = indoc! {r#"
        #- app/main.tf
        terraform {
          backend "http" {}
        }"#};
    let text = check(&format!("{module}{pipeline}"), &[&question("address")]);
    assert!(!text.contains("hunter2"), "{text}");
}

#[test]
fn init_proposes_both_backend_files_and_inline_backend_config_if_ci_passes_both() {
    let job = format!("strategy: {{ matrix: {{ env: [dev, prod] }} }}\n{IN_APP}");
    let files = indoc! {"
        app/ backend()
        app/dev.hcl sets(bucket)
        app/prod.hcl sets(bucket)"};
    // The backend file comes after `bucket=replaced` and overrides it, so only `key` is proposed.
    let script = indoc! {"
        terraform init -backend-config=bucket=replaced -backend-config=${{ matrix.env }}.hcl -backend-config=key=app-${{ matrix.env }}
        terraform apply"};
    check(
        &format!("{files}{}", workflow(&job, script)),
        &["app { backend_files = [*.hcl] backend_config = { key = app-{environment} } }"],
    );
}

#[test]
fn init_asks_the_user_when_only_some_ci_jobs_override_the_state_key() {
    let pipeline = workflow(
        IN_APP,
        "terraform init -backend-config=key=preview\nterraform apply",
    );
    // A second job applies the same directory with the backend block's own key.
    let second_job = "  live:\n    steps: [{ run: terraform -chdir=app apply }]\n";
    check(
        &format!("app/ backend(bucket, key){pipeline}{second_job}"),
        &[
            "question for app: Pipelines pass different backend arguments, but environment names \
             can't be derived from them",
        ],
    );
}

#[test]
fn init_turns_the_atlantis_variable_repo_rel_dir_into_a_directory_placeholder() {
    check(
        indoc! {"
            live/app/ backend()
            live/net/ backend()
            #- atlantis.yaml
            projects: [
              { dir: live/app }, { dir: 'live/net' }
            ]
            workflows:
              default:
                plan:
                  steps:
                  - init:
                      extra_args: [
                        '-backend-config=bucket=st', '-backend-config=key=$REPO_REL_DIR/x'
                      ]
        "},
        &["live/* { backend_config = { bucket = st key = {directory}/x } }"],
    );
}
