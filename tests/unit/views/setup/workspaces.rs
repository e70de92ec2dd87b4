//! Tests that `gantrycd-ls init` finds the names of a stack's Terraform workspaces.
//!
//! Each test calls [`check`] with a repository's files, written in this shorthand:
//!
//! - `a/ backend(bucket) variables(size)` is a root module whose `s3` backend sets `bucket`, and
//!   which declares the variable `size`. The backend is complete once it has `bucket` and `key`.
//! - `a/dev.tfvars sets(size)` is a file that assigns a value to `size`.
//! - `#- PATH` starts a file that is given in full.
//!
//! The second argument lists what `init` should propose:
//!
//! - `a { ARGUMENTS }` is the block `stack "a" { ARGUMENTS }` for `gantrycd.hcl`, on one line
//!   and without quotes. The label `a@dev` selects the workspace `dev` of `a`.
//! - `question for a: …` is the first sentence of a question that `init` asks the user.
//!
//! In a proposed path, `*` stands for the name of a workspace.

use indoc::{formatdoc, indoc};

use super::check;

const GUESS: &str = "question for a: The names in `workspaces` are a guess";
const UNNAMED: &str = "question for a: The configuration seems to use Terraform workspaces, but \
    their names weren't found in any file";
/// A file that shows that stack `a` uses Terraform workspaces.
const USES_WORKSPACE: &str = indoc! {r#"
    #- a/name.tf
    output "name" { value = terraform.workspace }
"#};

#[test]
fn init_guesses_terraform_workspace_names_from_tfvars_file_names() {
    // For each pattern, create two variable files by replacing `*` with `blue` and `prod-eu`.
    for pattern in [
        "etc/*.tfvars",
        "terraform-*.tfvars",
        "env/*/terraform.tfvars",
        "../*.vars.tfvars",
    ] {
        let files =
            ["blue", "prod-eu"].map(|it| format!("a/{} sets(v)\n", pattern.replace('*', it)));
        // Normalize the paths of the last pattern, whose files are in the parent directory.
        let files = files.concat().replace("a/../", "");
        check(
            &formatdoc! {"
                a/ backend(bucket, key) variables(v)
                {files}{USES_WORKSPACE}"},
            &[
                &format!("a {{ workspaces = [blue, prod-eu] var_files = [{pattern}] }}"),
                GUESS,
            ],
        );
    }
    // These files set different variables, so they don't look like alternatives.
    check(
        &formatdoc! {"
            a/ backend(bucket, key) variables(v, w)
            a/dns.tfvars sets(v)
            a/net.tfvars sets(w)
            {USES_WORKSPACE}"},
        &[
            "question for a: It's unclear which stacks use these variable files: dns.tfvars, \
             net.tfvars",
            UNNAMED,
        ],
    );
}

#[test]
fn init_only_guesses_workspaces_from_unusually_named_tfvars_with_other_evidence_of_workspaces() {
    let files = indoc! {"
        a/ backend(bucket, key) variables(v)
        b/ backend(bucket, key)
        a/blue.tfvars sets(v)
        a/green.tfvars sets(v)
    "};
    let makefile = "apply:\n\tterraform workspace select $(ENV)\n";
    // A Makefile at the root is evidence that `a` uses workspaces.
    check(
        &format!("{files}#- Makefile\n{makefile}"),
        &[
            "a { workspaces = [blue, green] var_files = [*.tfvars] }",
            GUESS,
        ],
    );
    let unclear = "question for a: It's unclear which stacks use these variable files: \
        blue.tfvars, green.tfvars";
    // A Makefile in the directory of `b` says nothing about `a`.
    check(&format!("{files}#- b/Makefile\n{makefile}"), &[unclear]);
    // `a` uses workspaces, but its `default` workspace has state. Either file may belong to that
    // one, so their names aren't proposed as workspaces.
    let state = "#- a/terraform.tfstate\ndata.aws_s3_bucket.b arn=arn:aws:s3:::b\n";
    check(&format!("{files}{USES_WORKSPACE}{state}"), &[unclear]);
}

#[test]
fn init_guesses_workspaces_from_files_for_dev_and_prod_except_those_of_a_nested_stack() {
    check(
        indoc! {"
            a/ backend(bucket, key) variables(v)
            a/gke/ backend(bucket, key) variables(v)
            a/env/dev.tfvars sets(v)
            a/env/dev-gke.tfvars sets(v)
            a/env/prod.tfvars sets(v)
        "},
        &[
            "a { workspaces = [dev, prod] var_files = [env/*.tfvars] }",
            "question for a/gke: It's unclear which stacks use these variable files: \
             ../env/dev-gke.tfvars, ../env/dev.tfvars, ../env/prod.tfvars",
            GUESS,
        ],
    );
}

#[test]
fn init_guesses_workspace_names_from_maps_and_paths_that_use_terraform_workspace() {
    let files = |value: &str| {
        formatdoc! {r#"
            a/ backend(bucket, key)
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
    // Each case is the output's expression and the workspaces that it suggests. The code already
    // holds each workspace's values, so `var_files = []` is proposed.
    for (value, names) in [
        ("var.sizes[terraform.workspace]", "dev, prod"),
        ("local.sizes[local.env]", "default, live"),
        // Here `default` is only the fallback, not a workspace.
        (
            "lookup(local.sizes, local.env, local.sizes.default)",
            "live",
        ),
        (r#"file("${path.module}/config/${local.env}.yaml")"#, "qa"),
    ] {
        let block = format!("a {{ workspaces = [{names}] var_files = [] }}");
        check(&files(value), &[&block, GUESS]);
    }
    // `tier` depends on the workspace, but isn't its name.
    check(&files("local.sizes[local.tier]"), &[UNNAMED]);
}

#[test]
fn init_takes_terraform_workspace_names_from_ci_pipelines() {
    check(
        indoc! {"
            a/ backend(bucket, key)
            b/ backend(bucket, key)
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
    // Atlantis passes `env/WORKSPACE.tfvars` if it exists. `blue` has none, and needs its own block
    // so that it doesn't inherit the file of `default`.
    check(
        indoc! {"
            a/ backend(bucket, key) variables(v)
            a/env/default.tfvars sets(v)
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
fn init_takes_workspaces_from_a_shared_script_only_if_they_have_plain_names_like_dev_and_prod() {
    // A script at the root, shared by `a` and `b`, creates these two workspaces.
    let files = |names: [&str; 2]| {
        let lines = names
            .map(|it| format!("tofu workspace new {it}\n"))
            .concat();
        formatdoc! {"
            a/ backend(bucket, key)
            b/ backend(bucket, key)
            {USES_WORKSPACE}#- create.sh
            {lines}"}
    };
    check(
        &files(["dev", "prod"]),
        &["a { workspaces = [dev, prod] }", GUESS],
    );
    // `b-dev` and `b-prod` may be meant for another directory, such as `b`.
    check(&files(["b-dev", "b-prod"]), &[UNNAMED]);
    // One name is computed, and the other alone may just be an example.
    check(&files(["dev", "$NAME"]), &[UNNAMED]);
}

#[test]
fn init_does_not_propose_non_prod_tfvars_for_the_prod_workspace() {
    // `non-prod.tfvars` contains the word `prod`, but `init` must ask instead of assigning it.
    check(
        &formatdoc! {"
            a/ backend(bucket, key) variables(v)
            a/etc/dev.tfvars sets(v)
            a/etc/prod.tfvars sets(v)
            a/non-prod.tfvars sets(v)
            {USES_WORKSPACE}"},
        &[
            "a { workspaces = [dev, prod] }",
            "question for a: It's unclear which stacks use these variable files: non-prod.tfvars",
            GUESS,
        ],
    );
}
