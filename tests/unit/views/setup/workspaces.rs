//! Tests that `init` finds the names of a stack's Terraform workspaces.
//!
//! In a fixture, `a/ bucket key var.v` is a root module with those backend arguments and that
//! variable, and `a/dev.tfvars: v` is a file that sets `v`. An expected result is either a proposed
//! `stack` block or, with `?`, a question for the user. See [`check`].

use indoc::{formatdoc, indoc};

use super::check;

const GUESS: &str = "a? The names in `workspaces` are a guess";
const UNNAMED: &str = "a? The configuration seems to use Terraform workspaces, but their names \
    weren't found in any file";
/// A file that shows that stack `a` uses Terraform workspaces.
const USES_WORKSPACE: &str = indoc! {r#"
    #- a/name.tf
    output "name" { value = terraform.workspace }
"#};

#[test]
fn workspace_names_are_guessed_from_variable_files() {
    for pattern in [
        "etc/*.tfvars",
        "terraform-*.tfvars",
        "env/*/terraform.tfvars",
        "../*.vars.tfvars",
    ] {
        let files = ["blue", "prod-eu"].map(|it| format!("a/{}: v\n", pattern.replace('*', it)));
        let files = files.concat().replace("a/../", "");
        check(
            &format!("a/ bucket key var.v\n{files}{USES_WORKSPACE}"),
            &[
                &format!("a {{ workspaces = [blue, prod-eu] var_files = [{pattern}] }}"),
                GUESS,
            ],
        );
    }
    check(
        &format!("a/ bucket key var.v var.w\na/dns.tfvars: v\na/net.tfvars: w\n{USES_WORKSPACE}"),
        &[
            "a? It's unclear which stacks use these variable files: dns.tfvars, net.tfvars",
            UNNAMED,
        ],
    );
}

#[test]
fn variable_files_are_not_taken_for_workspaces_without_other_evidence() {
    let files = "a/ bucket key var.v\nb/ bucket key\na/dev.tfvars: v\na/prod.tfvars: v\n";
    let script = "Makefile\napply:\n\tterraform workspace select $(ENV)\n";
    check(
        &format!("{files}#- {script}"),
        &[
            "a { workspaces = [dev, prod] var_files = [*.tfvars] }",
            GUESS,
        ],
    );
    let unclear = "a? It's unclear which stacks use these variable files: dev.tfvars, prod.tfvars";
    check(&format!("{files}#- b/{script}"), &[unclear]);
    // The `default` workspace has state, so it may be one of the two environments.
    let state = "#- a/terraform.tfstate\ndata.aws_s3_bucket.b arn=arn:aws:s3:::b\n";
    check(&format!("{files}{USES_WORKSPACE}{state}"), &[unclear]);
}

#[test]
fn workspace_names_are_guessed_from_maps_and_files_indexed_by_workspace() {
    let files = |value: &str| {
        formatdoc! {r#"
            a/ bucket key
            #- a/config/qa.yaml
            #- a/size.tf
            variable "sizes" {{ default = {{ dev = 1, prod = 2 }} }}
            locals {{
              env   = terraform.workspace
              tier  = terraform.workspace == "prod" ? "live" : "other"
              sizes = {{ default = 1, live = 2 }}
            }}
            output "size" {{ value = {value} }}
        "#}
    };
    for (value, names) in [
        ("var.sizes[terraform.workspace]", "dev, prod"),
        ("local.sizes[local.env]", "default, live"),
        (
            "lookup(local.sizes, local.env, local.sizes.default)",
            "live",
        ),
        (r#"file("${path.module}/config/${local.env}.yaml")"#, "qa"),
    ] {
        let block = format!("a {{ workspaces = [{names}] var_files = [] }}");
        check(&files(value), &[&block, GUESS]);
    }
    check(&files("local.sizes[local.tier]"), &[UNNAMED]);
}

#[test]
fn workspace_names_are_taken_from_ci_pipelines() {
    check(
        indoc! {"
            a/ bucket key
            b/ bucket key
            #- .github/workflows/apply.yml
            jobs:
              apply:
                defaults: { run: { working-directory: a } }
                steps:
                - { run: tofu apply, env: { TF_WORKSPACE: blue } }
                - run: tofu workspace select green && tofu apply
        "},
        &["a { workspaces = [blue, green] }"],
    );
    check(
        indoc! {"
            a/ bucket key var.v
            a/env/default.tfvars: v
            #- atlantis.yaml
            projects: [{ dir: a }, { dir: a, workspace: blue }]
        "},
        &[
            "a { workspaces = [blue, default] var_files = [env/default.tfvars] }",
            "a@blue { var_files = [] }",
        ],
    );
}

#[test]
fn script_is_ignored_if_its_workspaces_are_computed_or_for_another_stack() {
    let files = |names: [&str; 2]| {
        let lines = names
            .map(|it| format!("tofu workspace new {it}\n"))
            .concat();
        format!("a/ bucket key\nb/ bucket key\n{USES_WORKSPACE}#- create.sh\n{lines}")
    };
    check(
        &files(["dev", "prod"]),
        &["a { workspaces = [dev, prod] }", GUESS],
    );
    check(&files(["b-dev", "b-prod"]), &[UNNAMED]);
    check(&files(["dev", "$NAME"]), &[UNNAMED]);
}

#[test]
fn file_whose_name_merely_contains_a_workspace_name_is_asked_about() {
    check(
        &formatdoc! {"
            a/ bucket key var.v
            a/etc/dev.tfvars: v
            a/etc/prod.tfvars: v
            a/non-prod.tfvars: v
            {USES_WORKSPACE}"},
        &[
            "a { workspaces = [dev, prod] }",
            "a? It's unclear which stacks use these variable files: non-prod.tfvars",
            GUESS,
        ],
    );
}
