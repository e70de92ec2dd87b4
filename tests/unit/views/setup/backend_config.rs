//! Tests that `init` derives the `backend_config` setting from the `-backend-config` options in CI.
//!
//! In a workspace, `app/ bucket var.size` is a root module with that backend argument and variable,
//! and `app/dev.hcl: bucket` is a file that sets `bucket`. An expected result is either a proposed
//! `stack` block or, with `?`, a question for the user. See [`check`].

use indoc::{formatdoc, indoc};

use super::check;

/// Returns a GitHub workflow to append to a workspace. Its only job has the extra YAML keys in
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

const IN_APP: &str = "defaults: { run: { working-directory: app } }";

#[test]
fn literal_arguments_are_proposed_without_credentials() {
    let script = concat!(
        "terraform init -backend-config=bucket=st -backend-config 'key=app/dev' \\\n",
        "  -backend-config=region=eu-west-1 -backend-config=secret_key=hunter2 \\\n",
        "  -backend-config=profile=ci\n",
        "terraform apply",
    );
    let text = check(
        &format!("app/{}", workflow(IN_APP, script)),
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
fn workflow_matrix_becomes_one_block_with_placeholders() {
    let job = indoc! {"
        strategy: { matrix: { dir: [app, net], env: [dev, prod] } }
        env: { BUCKET: 'st-${{ matrix.env }}' }
        defaults: { run: { working-directory: 'live/${{ matrix.dir }}' } }"};
    let script = indoc! {r#"
        terraform init -backend-config="bucket=${BUCKET}" -backend-config=key=${{ matrix.dir }}/${{ matrix.env }}.tfstate
        terraform apply -var-file=../${{ matrix.env }}.tfvars"#};
    let files =
        "live/app/ var.size\nlive/net/ var.size\nlive/dev.tfvars: size\nlive/prod.tfvars: size";
    check(
        &format!("{files}{}", workflow(job, script)),
        &[
            "live/* { backend_environments = [dev, prod] var_files = [../*.tfvars] backend_config \
             = { bucket = st-{environment} key = {directory:-1}/{environment}.tfstate } }",
        ],
    );
}

#[test]
fn irregular_value_is_proposed_in_a_separate_block_per_environment() {
    let job = format!(
        "strategy: {{ matrix: {{ include: [{{ env: dev, id: a1 }}, {{ env: prod, id: b2 }}] }} }}\n\
         {IN_APP}"
    );
    let script = indoc! {"
        tofu init -backend-config=bucket=st-${{ matrix.id }}-${{ matrix.env }} -backend-config=key=${{ matrix.env }}
        tofu apply -var-file=${{ matrix.env }}.tfvars"};
    check(
        &format!(
            "app/ var.size\napp/dev.tfvars: size\napp/prod.tfvars: size{}",
            workflow(&job, script)
        ),
        &[
            "app { backend_environments = [dev, prod] var_files = [*.tfvars] backend_config = { \
             key = {environment} } }",
            "app@dev { var_files = [*.tfvars] backend_config = { bucket = st-a1-dev } }",
            "app@prod { var_files = [*.tfvars] backend_config = { bucket = st-b2-prod } }",
        ],
    );
}

#[test]
fn computed_directory_is_used_only_if_the_state_key_contains_it_too() {
    let stacks = "live/app/\nlive/eu/net/\nlive/own/ bucket key\nother/ bucket";
    let other = "other? The backend is missing `key`, and no matching backend file was found";
    let init = "terraform init -backend-config=bucket=st -backend-config=key";
    let job = "defaults: { run: { working-directory: 'live/${{ inputs.stack }}' } }";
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
    let unrelated = workflow(job, &format!("{init}=x\nterraform apply"));
    check(
        &format!("live/app/{unrelated}"),
        &[
            "live/app? The backend is missing `bucket` and `key`, and no matching backend file \
             was found",
        ],
    );
}

#[test]
fn after_cd_only_the_new_directory_gets_the_arguments() {
    let job = "env: { TF_CLI_ARGS_init: -backend-config=bucket=st }";
    let script = indoc! {"
        cd app
        terraform init -backend-config=key=x
        terraform apply"};
    check(
        &format!("./ bucket key\napp/{}", workflow(job, script)),
        &["app { backend_config = { bucket = st key = x } }"],
    );
}

#[test]
fn secret_or_computed_value_is_asked_about_instead_of_proposed() {
    let question = |name| format!("app? A pipeline passes a secret or computed value for `{name}`");
    let script = |options: &str| format!("terraform init {options}\nterraform apply");
    let options = "-backend-config=bucket=${{ secrets.BUCKET }} -backend-config=key=x";
    let pipeline = workflow(IN_APP, &script(options));
    check(
        &format!("app/{pipeline}"),
        &["app { backend_config = { key = x } }", &question("bucket")],
    );
    // The pipeline overrides the backend block's bucket, so proposing only `key` would point at the
    // wrong state.
    check(&format!("app/ bucket{pipeline}"), &[&question("bucket")]);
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
fn arguments_are_combined_with_backend_files() {
    let job = format!("strategy: {{ matrix: {{ env: [dev, prod] }} }}\n{IN_APP}");
    let files = "app/\napp/dev.hcl: bucket\napp/prod.hcl: bucket";
    let script = indoc! {"
        terraform init -backend-config=bucket=replaced -backend-config=${{ matrix.env }}.hcl -backend-config=key=app-${{ matrix.env }}
        terraform apply"};
    check(
        &format!("{files}{}", workflow(&job, script)),
        &["app { backend_files = [*.hcl] backend_config = { key = app-{environment} } }"],
    );
}

#[test]
fn backend_applied_both_with_and_without_overrides_is_asked_about() {
    let pipeline = workflow(
        IN_APP,
        "terraform init -backend-config=key=preview\nterraform apply",
    );
    let plain = "  live:\n    steps: [{ run: terraform -chdir=app apply }]\n";
    check(
        &format!("app/ bucket key{pipeline}{plain}"),
        &[
            "app? Pipelines pass different backend arguments, but environment names can't be \
             derived from them",
        ],
    );
}

#[test]
fn atlantis_repo_rel_dir_becomes_the_directory_placeholder() {
    check(
        indoc! {"
            live/app/
            live/net/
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
