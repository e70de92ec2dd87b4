//! Tests for the settings that `gantrycd-ls init` proposes. It guesses which files each directory
//! passes to Terraform with `-backend-config` (`backend_files`) and `-var-file` (`var_files`).
//!
//! Each test calls [`check`] with a repository's files, written in this shorthand:
//!
//! - `net/ backend(bucket) variables(size)` is a root module whose `s3` backend sets `bucket`, and
//!   which declares the variable `size`. The backend is complete once it has `bucket` and `key`.
//! - `net/dev.tfvars sets(size)` is a file that assigns a value to `size`.
//! - `#- PATH` starts a file that is given in full.
//!
//! The second argument lists what `init` should propose:
//!
//! - `net { ARGUMENTS }` is the block `stack "net" { ARGUMENTS }` for `gantrycd.hcl`, on one line
//!   and without quotes. The label `net@dev` selects the environment `dev` of `net`.
//! - `question for net: …` is the first sentence of a question that `init` asks the user.
//!
//! In a proposed path, `*` stands for the name of an environment, such as `dev`. In a label, it is
//! a glob that matches directories.

mod backend_config;
mod workspaces;

use gantrycd_checks::Severity;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use gantrycd_views::setup::Proposal;
use indoc::{formatdoc, indoc};

/// Expands the notation described in the module docs into a fixture. Everything from the first
/// `#- PATH` line on is copied unchanged.
fn expand_files(files: &str) -> String {
    let (summaries, full_files) = files.split_at(files.find("#- ").unwrap_or(files.len()));
    let mut text = String::new();
    for line in summaries.lines().map(str::trim).filter(|it| !it.is_empty()) {
        let (path, _) = line.split_once(' ').unwrap();
        // The values are made up, but differ from file to file.
        let value = path.replace(['/', '.', '_'], "-");
        let assign = |name| format!("{name} = \"x{value}x\"\n");
        if path.ends_with('/') {
            let arguments: String = names_in(line, "backend").map(assign).collect();
            text += &formatdoc! {r#"
                #- {path}main.tf
                terraform {{
                backend "s3" {{
                {arguments}}}
                }}
            "#};
            text.extend(names_in(line, "variables").map(|it| format!("variable \"{it}\" {{}}\n")));
        } else {
            text += &format!("#- {path}\n");
            text.extend(names_in(line, "sets").map(assign));
        }
    }
    text + full_files
}

/// Returns the names in a line's `keyword(a, b)` list, if it has one.
fn names_in<'a>(line: &'a str, keyword: &str) -> std::str::SplitTerminator<'a, &'static str> {
    let list = match line.split_once(&format!(" {keyword}(")) {
        Some((_, rest)) => rest.split_once(')').unwrap().0,
        None => "",
    };
    list.split_terminator(", ")
}

/// Checks what `gantrycd-ls init` proposes for `files`, and returns the resulting `gantrycd.hcl`.
///
/// `expected` lists the `stack` blocks, then the first sentence of each question. The new settings
/// must also be valid, and running the command again must add nothing.
#[track_caller]
pub(super) fn check(files: &str, expected: &[&str]) -> String {
    let fixture = Fixture::new(&expand_files(files));
    let snapshot = fixture.snapshot();
    let proposal = Proposal::new(&snapshot);
    let edit = proposal.edit(&snapshot);
    let blocks = edit.blocks.iter().map(|block| {
        // Skip the comment above the block, and the keyword `stack`.
        let words = block
            .lines()
            .skip(1)
            .flat_map(str::split_whitespace)
            .skip(1);
        Vec::from_iter(words).join(" ").replace('"', "")
    });
    let questions = proposal.questions.iter().map(|(question, subjects)| {
        let start = question.split(". ").next().unwrap();
        format!(
            "question for {}: {start}",
            Vec::from_iter(subjects.iter().cloned()).join(" ")
        )
    });
    assert_eq!(Vec::from_iter(blocks.chain(questions)), expected);

    std::fs::write(fixture.path("gantrycd.hcl"), &edit.text).unwrap();
    let snapshot = fixture.snapshot();
    assert_eq!(Proposal::new(&snapshot).edit(&snapshot).blocks, [""; 0]);
    let findings = gantrycd_checks::run(&snapshot, &Settings::default());
    // If nothing was proposed, allow notes: an existing block may not match any stack yet.
    let mistakes = findings
        .iter()
        .filter(|it| !edit.blocks.is_empty() || it.severity >= Severity::Warning);
    assert_eq!(Vec::from_iter(mistakes.map(|it| it.message())), [""; 0]);
    edit.text
}

const NO_FILE: &str =
    "The backend is missing `bucket` and `key`, and no matching backend file was found";

#[test]
fn init_recognizes_backend_config_files_by_their_content() {
    // The extension doesn't matter, as long as the file sets only backend arguments.
    check(
        indoc! {"
            net/ backend() variables(size)
            net/env/dev/x.ini sets(bucket, key, region)
            net/env/dev/values.tfvars sets(size)
            net/env/prod/x.ini sets(bucket, key)
            net/env/prod/values.tfvars sets(size)
            net/env/unused/values.tfvars sets(size)"},
        &["net { backend_files = [env/*/x.ini] var_files = [env/*/values.tfvars] }"],
    );
    // None of these qualifies: a sample, a file with a variable, another backend's arguments, a
    // file without `bucket` or `key`, invalid syntax and a computed value.
    check(
        indoc! {r#"
            net/ backend()
            net/prod.json.example sets(bucket, key)
            net/prod.tfvars sets(bucket, key, size)
            net/azure.hcl sets(storage_account_name, container_name, key)
            net/region.hcl sets(region)
            #- net/broken.hcl
            bucket = "b"
            key = "
            #- net/computed.hcl
            bucket = var.b
            key = "k"
        "#},
        &[&format!("question for net: {NO_FILE}")],
    );
    // JSON works too.
    check(
        indoc! {r#"
            net/ backend()
            #- net/state.json
            {"bucket": "b", "key": "k"}
        "#},
        &["net { backend_files = [state.json] }"],
    );
}

#[test]
fn init_takes_a_file_of_unclear_purpose_for_backend_config_only_if_its_name_says_backend() {
    // `bucket` is both a variable and a missing backend argument, so the file could be either kind.
    let question =
        "question for net: The backend is missing `bucket`, and no matching backend file was found";
    check(
        indoc! {"
            net/ backend(key) variables(bucket)
            net/prod.tfvars sets(bucket)"},
        &[question],
    );
    check(
        indoc! {"
            net/ backend(key) variables(bucket)
            net/backend.tfvars sets(bucket)"},
        &["net { backend_files = [backend.tfvars] var_files = [backend.tfvars] }"],
    );
    // A complete backend is only overridden by files that are named like backend files.
    check(
        indoc! {"
            net/ backend(bucket, key)
            net/other.hcl sets(bucket, key)"},
        &[],
    );
    check(
        indoc! {"
            net/ backend(bucket, key)
            net/backend-a.hcl sets(key)
            net/backend-b.hcl sets(key)"},
        &["net { backend_files = [backend-*.hcl] }"],
    );
}

#[test]
fn init_proposes_backend_and_variable_files_from_parent_directories() {
    // Each module takes the files from the `config` folders of its parent directories. There is no
    // `c/config`, so nothing supplies the bucket of `c/eu/net`.
    check(
        indoc! {"
            a/eu/net/ backend(key) variables(bucket, team, project)
            a/us/net/ backend(key) variables(bucket, team, project)
            b/eu/net/ backend(key) variables(bucket, team, project)
            c/eu/net/ backend(key)
            a/config/backend.tfvars sets(bucket)
            a/config/account.tfvars sets(team)
            b/config/backend.tfvars sets(bucket)
            b/config/account.tfvars sets(team)
            config/common.tfvars sets(project)"},
        &[
            "a/*/net { backend_files = [../../config/backend.tfvars] var_files = \
             [../../../config/common.tfvars, ../../config/account.tfvars, \
             ../../config/backend.tfvars] }",
            "b/eu/net { backend_files = [../../config/backend.tfvars] var_files = \
             [../../../config/common.tfvars, ../../config/account.tfvars, \
             ../../config/backend.tfvars] }",
            "question for c/eu/net: The backend is missing `bucket`, and no matching backend file \
             was found",
        ],
    );
    // A shared file supplies the bucket, and each module's own files supply the key.
    check(
        indoc! {"
            live/net/ backend()
            live/web/ backend()
            live/state.hcl sets(bucket)
            live/net/dev.conf sets(key)
            live/net/prod.conf sets(key)
            live/web/prod.conf sets(key)"},
        &["live/* { backend_files = [../state.hcl, *.conf] }"],
    );
}

#[test]
fn init_never_proposes_a_backend_file_that_would_make_two_directories_share_a_state_key() {
    // With the same `key`, `net` and `web` would share one state.
    check(
        indoc! {"
            net/ backend()
            web/ backend()
            config/prod.hcl sets(bucket, key)"},
        &[&format!("question for net web: {NO_FILE}")],
    );
    // If there is only one module, the files must be meant for it.
    check(
        indoc! {"
            src/ backend()
            config/dev.hcl sets(bucket, key)
            config/prod.hcl sets(bucket, key)"},
        &["src { backend_files = [../config/*.hcl] }"],
    );
    // These files are named after `net`.
    check(
        indoc! {"
            net/ backend()
            web/ backend()
            config/dev/net.hcl sets(bucket, key)
            config/prod/net.hcl sets(bucket, key)"},
        &[
            "net { backend_files = [../config/*/net.hcl] }",
            &format!("question for web: {NO_FILE}"),
        ],
    );
}

#[test]
fn init_proposes_prod_hcl_and_prod_tfvars_for_a_stack_under_a_prod_directory() {
    // `dev/net` and `prod/net` get the files that are named after their parent directory. No file
    // is named after `test`, so `init` has to ask.
    check(
        indoc! {"
            dev/net/ backend(key) variables(size)
            prod/net/ backend(key) variables(size)
            test/net/ backend(key)
            config/dev.hcl sets(bucket)
            config/prod.hcl sets(bucket)
            values/dev.tfvars sets(size)
            values/prod.tfvars sets(size)"},
        &[
            "dev/net { backend_files = [../../config/dev.hcl] var_files = \
             [../../values/dev.tfvars] }",
            "prod/net { backend_files = [../../config/prod.hcl] var_files = \
             [../../values/prod.tfvars] }",
            "question for test/net: It's unclear which of these backend files belong together: \
             ../../config/dev.hcl, ../../config/prod.hcl",
        ],
    );
}

#[test]
fn init_does_not_propose_backend_or_variable_files_meant_for_another_stack() {
    // Each variable file is named after one of the modules.
    check(
        indoc! {"
            net/ backend(key) variables(size)
            web/ backend(key) variables(size)
            config/dev.hcl sets(bucket)
            config/prod.hcl sets(bucket)
            values/prod/net.tfvars sets(size)
            values/prod/web.tfvars sets(size)"},
        &[
            "net { backend_files = [../config/*.hcl] var_files = [../values/*/net.tfvars] }",
            "web { backend_files = [../config/*.hcl] var_files = [../values/*/web.tfvars] }",
        ],
    );
    // Each region's file is only for the module below it.
    check(
        indoc! {"
            eu/net/ backend()
            eu/one.hcl sets(bucket)
            eu/net/dev.conf sets(key)
            eu/net/prod.conf sets(key)
            us/net/ backend()
            us/two.hcl sets(bucket)
            us/net/dev.conf sets(key)
            us/net/prod.conf sets(key)"},
        &[
            "eu/net { backend_files = [../one.hcl, *.conf] }",
            "us/net { backend_files = [../two.hcl, *.conf] }",
        ],
    );
}

#[test]
fn init_reuses_the_backend_files_of_a_sibling_stack_only_if_it_has_several() {
    let stacks = indoc! {"
        account/ backend(key)
        web/ backend(key)
        account/backends/dev.hcl sets(bucket)
    "};
    // Several files look like environments that `web` may share, although the user should confirm.
    check(
        &format!("{stacks}account/backends/prod.hcl sets(bucket)"),
        &[
            "web { backend_files = [../account/backends/*.hcl] }",
            "account { backend_files = [backends/*.hcl] }",
            "question for web: It's unclear which of the shared backend files \
             account/backends/*.hcl each directory uses, so every directory gets one stack per \
             file",
        ],
    );
    // A single file is assumed to belong to `account` alone.
    check(
        stacks,
        &[
            "account { backend_files = [backends/dev.hcl] }",
            "question for web: The backend is missing `bucket`, and no matching backend file was \
             found",
        ],
    );
}

#[test]
fn init_asks_the_user_if_it_cannot_match_backend_or_variable_files_to_environments() {
    // The paths differ in two places, so no single environment name explains them.
    check(
        indoc! {"
            net/ backend()
            net/a/eu/b.hcl sets(bucket, key)
            net/b/us/b.hcl sets(bucket, key)"},
        &[
            "question for net: It's unclear which of these backend files belong together: \
             a/eu/b.hcl, b/us/b.hcl",
        ],
    );
    // `*.tfbackend` files are found without a setting, so only variable files are proposed here.
    let net = indoc! {"
        net/ backend() variables(size)
        net/prod.tfbackend sets(bucket, key)
        net/pre-prod.tfbackend sets(bucket, key)
        net/prod.tfvars sets(size)
        net/pre-prod.tfvars sets(size)
        net/terraform.tfvars sets(size)
    "};
    check(
        &format!("{net}net/common.tfvars sets(size)"),
        &["net { var_files = [common.tfvars, *.tfvars] }"],
    );
    // Unlike `common.tfvars`, this file's name says nothing about which environments use it.
    check(
        &format!("{net}net/sizes/large.tfvars sets(size)"),
        &[
            "question for net: It's unclear which stacks use these variable files: \
             sizes/large.tfvars",
        ],
    );
}

#[test]
fn init_writes_one_stack_block_with_a_glob_for_directories_with_the_same_settings() {
    let with_files = |names: &[&str]| {
        String::from_iter(names.iter().map(|it| {
            formatdoc! {"
                {it}/ backend()
                {it}/a.conf sets(bucket, key)
                {it}/b.conf sets(bucket, key)
            "}
        }))
    };
    let files = with_files(&["live/a", "live/b", "live/c"]);
    // The label `live/*` is used even though it also matches `live/old`, which has no backend, or
    // `live/new`, which has no backend files yet.
    let unused = "#- live/old/main.tf\nresource \"aws_vpc\" \"v\" {}\n";
    check(
        &format!("{files}{unused}"),
        &["live/* { backend_files = [*.conf] }"],
    );
    check(
        &format!("{files}live/new/ backend()"),
        &[
            "live/* { backend_files = [*.conf] }",
            &format!("question for live/new: {NO_FILE}"),
        ],
    );
    // The label must not match a module whose backend is already complete.
    check(
        &format!("{files}live/complete/ backend(bucket, key)"),
        &["live/{a,b,c} { backend_files = [*.conf] }"],
    );
    // A module with different files overrides the glob with its own block.
    check(
        &formatdoc! {"
            {files}live/other/ backend()
            live/other/x.hcl sets(bucket, key)"},
        &[
            "live/* { backend_files = [*.conf] }",
            "live/other { backend_files = [x.hcl] }",
        ],
    );
    // The modules are at different depths.
    check(
        &with_files(&["live/a", "live/eu/b"]),
        &["live/** { backend_files = [*.conf] }"],
    );
}

#[test]
fn init_preserves_existing_settings_and_comments_in_gantrycd_hcl() {
    let files = indoc! {"
        live/a/ backend()
        live/a/x.hcl sets(bucket, key)
        live/b/ backend(bucket, key)
        #- gantrycd.hcl
    "};
    let new_line = "  backend_files = [\"x.hcl\"]\n";
    // A block for exactly this directory is extended in place.
    let text = check(
        &format!("{files}# first\nstack \"live/a\" {{ tool = \"tofu\" }} # last\n"),
        &["live/a { tool = tofu backend_files = [x.hcl] }"],
    );
    assert_eq!(
        text,
        formatdoc! {r#"
            # first
            stack "live/a" {{
              tool = "tofu"
            {new_line}}} # last
        "#}
    );

    // A glob block also covers `live/b`, so `live/a` gets a new block with a copy of its contents.
    let (glob_header, body) = (
        r#"stack "live/*" {"#,
        "\n  # why\n  variables = { a = 1 }\n",
    );
    let text = check(
        &format!("{files}{glob_header}{body}}}\n"),
        &["live/a { # why variables = { a = 1 } backend_files = [x.hcl] }"],
    );
    assert_eq!(
        text,
        format!("{glob_header}{body}}}\n\nstack \"live/a\" {{{body}{new_line}}}\n")
    );

    // An explicitly empty list is left alone.
    check(
        &format!("{files}stack \"live/a\" {{ backend_files = [] }}\n"),
        &[&format!("question for live/a: {NO_FILE}")],
    );
    // No block is added if it would override the existing block for the `prod` environments.
    check(
        &format!("{files}stack \"live/*@prod\" {{ tool = \"tofu\" }}\n"),
        &[
            "question for live/a: A new `stack` block would override an existing one whose label \
             is a glob containing `@`",
        ],
    );
}

#[test]
fn init_derives_stack_settings_from_atlantis_projects() {
    // `net` and `api` name their files in custom workflows. For `web`, Atlantis passes
    // `env/WORKSPACE.tfvars` by default.
    check(
        indoc! {"
            net/ backend() variables(size)
            web/ backend(bucket, key) variables(size)
            api/ backend(bucket, key) variables(size)
            states/one.hcl sets(bucket, key)
            states/two.hcl sets(bucket, key)
            values/one.txt sets(size)
            values/two.txt sets(size)
            web/env/blue.tfvars sets(size)
            web/env/green.tfvars sets(size)
            api/large.tfvars sets(size)
            #- atlantis.yaml
            version: 3
            projects:
            - { dir: net, name: one, workflow: named }
            - { dir: net, name: two, workflow: named }
            - { dir: web, workspace: blue }
            - { dir: web, workspace: green }
            - { dir: api, workflow: large, terraform_distribution: opentofu }
            workflows:
              named:
                plan:
                  steps:
                  - run: terraform init -backend-config ../states/${PROJECT_NAME}.hcl -backend-config=a=b
                  - plan:
                      extra_args: [-var-file, ../values/$PROJECT_NAME.txt]
              large:
                plan:
                  steps: [init, { plan: { extra_args: [--var-file=large.tfvars] } }]
        "},
        &[
            "web { workspaces = [blue, green] var_files = [env/*.tfvars] }",
            "net { backend_files = [../states/*.hcl] var_files = [../values/*.txt] }",
            "api { tool = tofu var_files = [large.tfvars] }",
        ],
    );
    // YAML anchors and merge keys are resolved.
    check(
        indoc! {"
            api/ backend(bucket, key) variables(size)
            api/large.tfvars sets(size)
            #- atlantis.yaml
            defaults: &defaults { dir: other, workflow: large, terraform_distribution: opentofu }
            projects:
            - { dir: api, <<: *defaults }
            workflows:
              base: &base { plan: { steps: [{ plan: { extra_args: [--var-file=large.tfvars] } }] } }
              large: { <<: [*base] }
        "},
        &["api { tool = tofu var_files = [large.tfvars] }"],
    );
    // Invalid YAML is reported to the user.
    check(
        indoc! {"
            net/ backend(bucket, key)
            #- atlantis.yaml
            projects: [
        "},
        &[
            "question for atlantis.yaml: The Atlantis projects couldn't be read: this is not \
             valid YAML",
        ],
    );
}

#[test]
fn init_uses_a_github_workflow_matrix_to_pair_backend_files_with_variable_files() {
    // Only the matrix shows that `dev` uses `small.tfvars` and `prod` uses `large.tfvars`.
    check(
        indoc! {"
            net/ backend() variables(size)
            web/ backend(bucket, key)
            states/dev.hcl sets(bucket, key)
            states/prod.hcl sets(bucket, key)
            net/small.tfvars sets(size)
            net/large.tfvars sets(size)
            #- .github/workflows/apply.yml
            on: push
            jobs:
              apply:
                strategy:
                  matrix:
                    include: [{ env: dev, size: small }, { env: prod, size: large }]
                defaults: { run: { working-directory: net } }
                steps:
                - run: terraform init -backend-config=../states/${{ matrix.env }}.hcl
                - run: terraform apply -var-file=${{ matrix.size }}.tfvars
        "},
        &[
            "net { backend_files = [../states/*.hcl] }",
            "net@dev { var_files = [small.tfvars] }",
            "net@prod { var_files = [large.tfvars] }",
        ],
    );
}

#[test]
fn init_proposes_variable_files_for_a_single_state_stack_only_if_the_choice_is_clear() {
    // The file supplies a variable to `live/review`, and a backend argument to `live/account`.
    check(
        indoc! {"
            live/account/ backend(key)
            live/review/ backend(bucket, key) variables(bucket)
            live/tfvars/backends/live.tfvars sets(bucket)"},
        &[
            "live/review { var_files = [../tfvars/backends/live.tfvars] }",
            "live/account { backend_files = [../tfvars/backends/live.tfvars] }",
        ],
    );
    // The module's path selects the `prod` file or folder.
    check(
        indoc! {"
            prod/net/ backend(bucket, key) variables(size)
            values/prod.tfvars sets(size)
            values/dev.tfvars sets(size)"},
        &["prod/net { var_files = [../../values/prod.tfvars] }"],
    );
    let values = indoc! {"
        values/dev/common.tfvars sets(size)
        values/prod/common.tfvars sets(size)"};
    check(
        &formatdoc! {"
            prod/net/ backend(bucket, key) variables(size)
            {values}"},
        &["prod/net { var_files = [../../values/prod/common.tfvars] }"],
    );
    // Without an environment in its path, either folder could be meant.
    let unclear = "question for net: It's unclear which stacks use these variable files:";
    check(
        &formatdoc! {"
            net/ backend(bucket, key) variables(size)
            {values}"},
        &[&format!(
            "{unclear} ../values/dev/common.tfvars, ../values/prod/common.tfvars"
        )],
    );
    // `workspace_key_prefix` suggests several states, and the file may be for just one of them.
    check(
        indoc! {"
            net/ backend(bucket, key, workspace_key_prefix) variables(size)
            net/common.tfvars sets(size)"},
        &[&format!("{unclear} common.tfvars")],
    );
    // `small` and `large` look like alternatives, so `init` asks which one is used.
    check(
        indoc! {"
            net/ backend(bucket, key) variables(size)
            net/small.tfvars sets(size)
            net/large.tfvars sets(size)"},
        &[
            "question for net: It's unclear which stacks use these variable files: large.tfvars, \
             small.tfvars",
        ],
    );
    // Terraform loads `terraform.tfvars` by itself, and the other file sets no variable of `net`.
    check(
        indoc! {"
            net/ backend(bucket, key) variables(size)
            net/terraform.tfvars sets(size)
            other.tfvars sets(name)"},
        &[],
    );
}

#[test]
fn init_adds_backend_files_to_an_existing_stack_block_and_keeps_its_scopes_setting() {
    let settings = indoc! {r#"
        #- gantrycd.hcl
        stack "net" { scopes = { aws = "x" } }
    "#};
    let text = check(
        &formatdoc! {"
            net/ backend()
            net/state.conf sets(bucket, key)
            {settings}"},
        &["net { backend_files = [state.conf] }"],
    );
    assert!(
        text.ends_with("]\n\n  scopes = { aws = \"x\" }\n}\n"),
        "{text}"
    );
}

#[test]
fn init_ignores_lock_files_and_unrelated_tfvars_when_proposing_files_for_a_stack() {
    // The lock file and the TFLint settings also match `*.hcl`, but don't prevent the proposal.
    check(
        indoc! {"
            net/ backend()
            net/dev.hcl sets(bucket, key)
            net/prod.hcl sets(bucket, key)
            #- net/.terraform.lock.hcl
            #- net/.tflint.hcl
        "},
        &["net { backend_files = [*.hcl] }"],
    );
    // Each environment has its own `terraform.tfvars`, so the one under `live/sql` is irrelevant.
    let files = indoc! {"
        live/net/ backend() variables(size)
        live/net/env/dev/backend.tfvars sets(bucket, key)
        live/net/env/dev/terraform.tfvars sets(size)
        live/net/env/prod/backend.tfvars sets(bucket, key)
        live/net/env/prod/terraform.tfvars sets(size)"};
    check(
        &formatdoc! {"
            {files}
            live/sql/DEV-shop/terraform.tfvars sets(size)"},
        &[
            "live/net { backend_files = [env/*/backend.tfvars] var_files = \
             [env/*/terraform.tfvars] }",
        ],
    );
    // No environment has a `large.tfvars` of its own, so `live/net` might use this one, and `init`
    // has to ask.
    check(
        &formatdoc! {"
            {files}
            live/sql/DEV-shop/large.tfvars sets(size)"},
        &[
            "live/net { backend_files = [env/*/backend.tfvars] }",
            "question for live/net: It's unclear which stacks use these variable files: \
             ../sql/DEV-shop/large.tfvars",
        ],
    );
}

#[test]
fn init_guesses_environments_from_tfvars_names_if_the_backend_has_no_state_key() {
    let no_key = "The backend is missing `key`, and no matching backend file was found";
    check(
        indoc! {"
            a/ backend(bucket) variables(v)
            a/config/dev.tfvars sets(v)
            a/config/prod.tfvars sets(v)
            a/config/blue.tfvars sets(v)"},
        &[
            "a { backend_environments = [blue, dev, prod] var_files = [config/*.tfvars] }",
            &format!("question for a: {no_key}"),
            "question for a: The environments were guessed from variable files alone",
        ],
    );
    // One familiar environment name, `prod`, is enough if the files set the same variables.
    check(
        indoc! {"
            a/ backend(bucket) variables(v)
            a/config/t1.tfvars sets(v)
            a/config/prod.tfvars sets(v)"},
        &[
            "a { backend_environments = [prod, t1] var_files = [config/*.tfvars] }",
            &format!("question for a: {no_key}"),
            "question for a: The environments were guessed from variable files alone",
        ],
    );
    // These files set different variables, so they may be meant to be passed together.
    check(
        indoc! {"
            a/ backend(bucket) variables(v, w)
            a/config/dns.tfvars sets(w)
            a/config/prod.tfvars sets(v)"},
        &[&format!("question for a: {no_key}")],
    );
    // The stack's path already determines its environment.
    check(
        indoc! {"
            prod/a/ backend(bucket) variables(v)
            config/dev.tfvars sets(v)
            config/prod.tfvars sets(v)"},
        &[&format!("question for prod/a: {no_key}")],
    );
}

#[test]
fn init_takes_environments_from_a_tfvars_folder_named_after_the_stack() {
    let files = indoc! {"
        values/net/dev.tfvars sets(size, debug)
        values/net/prod.tfvars sets(size, debug)
        values/net/lab.tfvars sets(size, debug)
        values/watch/dev.tfvars sets(debug)
        values/watch/prod.tfvars sets(debug)"};
    // The environments come from `values/net`, not `values/watch`. `common.tfvars` is shared by all
    // of them.
    check(
        &formatdoc! {"
            parts/net/ backend() variables(size, debug)
            values/net/common.tfvars sets(size)
            {files}"},
        &[
            "parts/net { backend_environments = [dev, lab, prod] var_files = \
             [../../values/net/common.tfvars, ../../values/net/*.tfvars] }",
            &format!("question for parts/net: {NO_FILE}"),
            "question for parts/net: The environments were guessed from variable files alone",
        ],
    );
    // A `.tfbackend` file already defines the environment, so only variable files are proposed.
    check(
        &formatdoc! {"
            parts/net/ backend() variables(size, debug)
            parts/net/prod.tfbackend sets(bucket, key)
            {files}"},
        &["parts/net { var_files = [../../values/net/*.tfvars] }"],
    );
    // A stack for a single environment only uses that environment's file.
    check(
        &formatdoc! {"
            prod/net/ backend(bucket, key) variables(size, debug)
            {files}"},
        &["prod/net { var_files = [../../values/net/prod.tfvars] }"],
    );
}
