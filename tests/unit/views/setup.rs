//! Tests for the settings that `init` proposes based on a repository's backend files, variable
//! files and CI configuration. See [`workspace`] and [`check`] for the shorthand that they use.

mod backend_config;
mod workspaces;

use gantrycd_checks::Severity;
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use gantrycd_views::setup::Proposal;
use indoc::{formatdoc, indoc};

/// Expands a shorthand for a workspace into a fixture, one file per line:
///
/// - `net/ bucket var.size` is a root module in `net` whose `s3` backend sets `bucket`, and which
///   declares the variable `size`.
/// - `net/prod.hcl: bucket key` is a file that sets `bucket` and `key` to made-up values.
///
/// Everything from the first `#- PATH` line on is in the ordinary fixture format.
fn workspace(files: &str) -> String {
    let (short, literal) = files.split_at(files.find("#- ").unwrap_or(files.len()));
    let mut text = String::new();
    for line in short.lines().map(str::trim).filter(|it| !it.is_empty()) {
        let (path, names) = line.split_once(' ').unwrap_or((line, ""));
        let (variables, names): (Vec<_>, Vec<_>) = names
            .split_whitespace()
            .partition(|it| it.starts_with("var."));
        let value = path.replace(['/', '.', ':', '_'], "-");
        let arguments: String = names
            .iter()
            .map(|it| format!("{it} = \"x{value}x\"\n"))
            .collect();
        text += &match path.strip_suffix(':') {
            Some(file) => format!("#- {file}\n{arguments}"),
            None => {
                formatdoc! {r#"
                    #- {path}main.tf
                    terraform {{
                    backend "s3" {{
                    {arguments}}}
                    }}
                "#}
            }
        };
        text.extend(
            variables
                .iter()
                .map(|it| format!("variable \"{}\" {{}}\n", &it[4..])),
        );
    }
    text + literal
}

/// Checks what `init` proposes for a [`workspace`], and returns the resulting `gantrycd.hcl`.
///
/// `expected` lists each proposed `stack` block as `LABEL { ARGUMENTS }` without quotes, then each
/// question for the user as `DIRECTORIES? FIRST SENTENCE`. The new settings must also be valid, and
/// running `init` again must add nothing.
#[track_caller]
pub(super) fn check(files: &str, expected: &[&str]) -> String {
    let fixture = Fixture::new(&workspace(files));
    let snapshot = fixture.snapshot();
    let proposal = Proposal::new(&snapshot);
    let edit = proposal.edit(&snapshot);
    let blocks = edit.blocks.iter().map(|block| {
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
            "{}? {start}",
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
fn backend_files_are_recognized_by_their_content() {
    check(
        "net/ var.size
         net/env/dev/x.ini: bucket key region
         net/env/dev/values.tfvars: size
         net/env/prod/x.ini: bucket key
         net/env/prod/values.tfvars: size
         net/env/unused/values.tfvars: size",
        &["net { backend_files = [env/*/x.ini] var_files = [env/*/values.tfvars] }"],
    );
    check(
        indoc! {r#"
            net/
            net/prod.json.example: bucket key
            net/prod.tfvars: bucket key size
            net/azure.hcl: storage_account_name container_name key
            net/region.hcl: region
            #- net/broken.hcl
            bucket = "b"
            key = "
            #- net/computed.hcl
            bucket = var.b
            key = "k"
        "#},
        &[&format!("net? {NO_FILE}")],
    );
    check(
        indoc! {r#"
            net/
            #- net/state.json
            {"bucket": "b", "key": "k"}
        "#},
        &["net { backend_files = [state.json] }"],
    );
}

#[test]
fn ambiguous_file_is_a_backend_file_only_if_its_path_says_so() {
    let lacks = "net? The backend is missing `bucket`, and no matching backend file was found";
    check("net/ key var.bucket\nnet/prod.tfvars: bucket", &[lacks]);
    check(
        "net/ key var.bucket\nnet/backend.tfvars: bucket",
        &["net { backend_files = [backend.tfvars] var_files = [backend.tfvars] }"],
    );
    check("net/ bucket key\nnet/other.hcl: bucket key", &[]);
    check(
        "net/ bucket key\nnet/backend-a.hcl: key\nnet/backend-b.hcl: key",
        &["net { backend_files = [backend-*.hcl] }"],
    );
}

#[test]
fn shared_files_in_parent_directories_are_proposed() {
    check(
        "a/eu/net/ key var.bucket var.team var.project
         a/us/net/ key var.bucket var.team var.project
         b/eu/net/ key var.bucket var.team var.project
         c/eu/net/ key
         a/config/backend.tfvars: bucket
         a/config/account.tfvars: team
         b/config/backend.tfvars: bucket
         b/config/account.tfvars: team
         config/common.tfvars: project",
        &[
            "a/*/net { backend_files = [../../config/backend.tfvars] var_files = \
             [../../../config/common.tfvars, ../../config/account.tfvars, \
             ../../config/backend.tfvars] }",
            "b/eu/net { backend_files = [../../config/backend.tfvars] var_files = \
             [../../../config/common.tfvars, ../../config/account.tfvars, \
             ../../config/backend.tfvars] }",
            "c/eu/net? The backend is missing `bucket`, and no matching backend file was found",
        ],
    );
    check(
        indoc! {"
            live/net/
            live/web/
            live/state.hcl: bucket
            live/net/dev.conf: key
            live/net/prod.conf: key
            live/web/prod.conf: key"},
        &["live/* { backend_files = [../state.hcl, *.conf] }"],
    );
}

#[test]
fn shared_backend_file_with_a_state_key_is_never_proposed_for_two_directories() {
    check(
        "net/\nweb/\nconfig/prod.hcl: bucket key",
        &[&format!("net web? {NO_FILE}")],
    );
    check(
        "src/\nconfig/dev.hcl: bucket key\nconfig/prod.hcl: bucket key",
        &["src { backend_files = [../config/*.hcl] }"],
    );
    check(
        "net/\nweb/\nconfig/dev/net.hcl: bucket key\nconfig/prod/net.hcl: bucket key",
        &[
            "net { backend_files = [../config/*/net.hcl] }",
            &format!("web? {NO_FILE}"),
        ],
    );
}

#[test]
fn environment_in_a_stacks_path_selects_the_matching_files() {
    check(
        indoc! {"
            dev/net/ key var.size
            prod/net/ key var.size
            test/net/ key
            config/dev.hcl: bucket
            config/prod.hcl: bucket
            values/dev.tfvars: size
            values/prod.tfvars: size"},
        &[
            "dev/net { backend_files = [../../config/dev.hcl] var_files = \
             [../../values/dev.tfvars] }",
            "prod/net { backend_files = [../../config/prod.hcl] var_files = \
             [../../values/prod.tfvars] }",
            "test/net? It's unclear which of these backend files belong together: \
             ../../config/dev.hcl, ../../config/prod.hcl",
        ],
    );
}

#[test]
fn shared_files_meant_for_another_stack_are_not_proposed() {
    check(
        indoc! {"
            net/ key var.size
            web/ key var.size
            config/dev.hcl: bucket
            config/prod.hcl: bucket
            values/prod/net.tfvars: size
            values/prod/web.tfvars: size"},
        &[
            "net { backend_files = [../config/*.hcl] var_files = [../values/*/net.tfvars] }",
            "web { backend_files = [../config/*.hcl] var_files = [../values/*/web.tfvars] }",
        ],
    );
    check(
        indoc! {"
            eu/net/
            eu/one.hcl: bucket
            eu/net/dev.conf: key
            eu/net/prod.conf: key
            us/net/
            us/two.hcl: bucket
            us/net/dev.conf: key
            us/net/prod.conf: key"},
        &[
            "eu/net { backend_files = [../one.hcl, *.conf] }",
            "us/net { backend_files = [../two.hcl, *.conf] }",
        ],
    );
}

#[test]
fn backend_files_of_a_sibling_stack_are_reused_only_if_there_are_several() {
    let stacks = "account/ key\nweb/ key\naccount/backends/dev.hcl: bucket\n";
    check(
        &format!("{stacks}account/backends/prod.hcl: bucket"),
        &[
            "web { backend_files = [../account/backends/*.hcl] }",
            "account { backend_files = [backends/*.hcl] }",
            "web? It's unclear which of the shared backend files account/backends/*.hcl each \
             directory uses, so every directory gets one stack per file",
        ],
    );
    check(
        stacks,
        &[
            "account { backend_files = [backends/dev.hcl] }",
            "web? The backend is missing `bucket`, and no matching backend file was found",
        ],
    );
}

#[test]
fn ambiguous_files_are_asked_about_instead_of_guessed() {
    check(
        "net/\nnet/a/eu/b.hcl: bucket key\nnet/b/us/b.hcl: bucket key",
        &["net? It's unclear which of these backend files belong together: a/eu/b.hcl, b/us/b.hcl"],
    );
    let net = indoc! {"
        net/ var.size
        net/prod.tfbackend: bucket key
        net/pre-prod.tfbackend: bucket key
        net/prod.tfvars: size
        net/pre-prod.tfvars: size
        net/terraform.tfvars: size
    "};
    check(
        &format!("{net}net/common.tfvars: size"),
        &["net { var_files = [common.tfvars, *.tfvars] }"],
    );
    check(
        &format!("{net}net/sizes/large.tfvars: size"),
        &["net? It's unclear which stacks use these variable files: sizes/large.tfvars"],
    );
}

#[test]
fn directories_with_the_same_settings_share_one_glob_label() {
    let with_files = |names: &[&str]| {
        String::from_iter(
            names
                .iter()
                .map(|it| format!("{it}/\n{it}/a.conf: bucket key\n{it}/b.conf: bucket key\n")),
        )
    };
    let files = with_files(&["live/a", "live/b", "live/c"]);
    let unused = "#- live/old/main.tf\nresource \"aws_vpc\" \"v\" {}\n";
    check(
        &format!("{files}{unused}"),
        &["live/* { backend_files = [*.conf] }"],
    );
    check(
        &format!("{files}live/new/"),
        &[
            "live/* { backend_files = [*.conf] }",
            &format!("live/new? {NO_FILE}"),
        ],
    );
    check(
        &format!("{files}live/complete/ bucket key"),
        &["live/{a,b,c} { backend_files = [*.conf] }"],
    );
    check(
        &format!("{files}live/other/\nlive/other/x.hcl: bucket key"),
        &[
            "live/* { backend_files = [*.conf] }",
            "live/other { backend_files = [x.hcl] }",
        ],
    );
    check(
        &with_files(&["live/a", "live/eu/b"]),
        &["live/** { backend_files = [*.conf] }"],
    );
}

#[test]
fn existing_settings_and_comments_are_preserved() {
    let files = indoc! {"
        live/a/
        live/a/x.hcl: bucket key
        live/b/ bucket key
        #- gantrycd.hcl
    "};
    let key = "  backend_files = [\"x.hcl\"]\n";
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
            {key}}} # last
        "#}
    );

    let (old, body) = (
        r#"stack "live/*" {"#,
        "\n  # why\n  variables = { a = 1 }\n",
    );
    let text = check(
        &format!("{files}{old}{body}}}\n"),
        &["live/a { # why variables = { a = 1 } backend_files = [x.hcl] }"],
    );
    assert_eq!(
        text,
        format!("{old}{body}}}\n\nstack \"live/a\" {{{body}{key}}}\n")
    );

    check(
        &format!("{files}stack \"live/a\" {{ backend_files = [] }}\n"),
        &[&format!("live/a? {NO_FILE}")],
    );
    check(
        &format!("{files}stack \"live/*@prod\" {{ tool = \"tofu\" }}\n"),
        &[
            "live/a? A new `stack` block would override an existing one whose label is a glob \
             containing `@`",
        ],
    );
}

#[test]
fn files_workspaces_and_tool_are_taken_from_atlantis_projects() {
    check(
        indoc! {"
            net/ var.size
            web/ bucket key var.size
            api/ bucket key var.size
            states/one.hcl: bucket key
            states/two.hcl: bucket key
            values/one.txt: size
            values/two.txt: size
            web/env/blue.tfvars: size
            web/env/green.tfvars: size
            api/large.tfvars: size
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
    check(
        indoc! {"
            api/ bucket key var.size
            api/large.tfvars: size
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
    check(
        indoc! {"
            net/ bucket key
            #- atlantis.yaml
            projects: [
        "},
        &["atlantis.yaml? The Atlantis projects couldn't be read: this is not valid YAML"],
    );
}

#[test]
fn workflow_matrix_pairs_backend_and_variable_files_with_different_names() {
    check(
        indoc! {"
            net/ var.size
            web/ bucket key
            states/dev.hcl: bucket key
            states/prod.hcl: bucket key
            net/small.tfvars: size
            net/large.tfvars: size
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
fn variable_files_are_proposed_for_a_stack_with_a_complete_backend() {
    check(
        indoc! {"
            live/account/ key
            live/review/ bucket key var.bucket
            live/tfvars/backends/live.tfvars: bucket"},
        &[
            "live/review { var_files = [../tfvars/backends/live.tfvars] }",
            "live/account { backend_files = [../tfvars/backends/live.tfvars] }",
        ],
    );
    check(
        "prod/net/ bucket key var.size\nvalues/prod.tfvars: size\nvalues/dev.tfvars: size",
        &["prod/net { var_files = [../../values/prod.tfvars] }"],
    );
    let values = "values/dev/common.tfvars: size\nvalues/prod/common.tfvars: size";
    check(
        &format!("prod/net/ bucket key var.size\n{values}"),
        &["prod/net { var_files = [../../values/prod/common.tfvars] }"],
    );
    let unclear = "net? It's unclear which stacks use these variable files:";
    check(
        &format!("net/ bucket key var.size\n{values}"),
        &[&format!(
            "{unclear} ../values/dev/common.tfvars, ../values/prod/common.tfvars"
        )],
    );
    check(
        "net/ bucket key workspace_key_prefix var.size\nnet/common.tfvars: size",
        &[&format!("{unclear} common.tfvars")],
    );
    check(
        "net/ bucket key var.size\nnet/small.tfvars: size\nnet/large.tfvars: size",
        &["net? It's unclear which stacks use these variable files: large.tfvars, small.tfvars"],
    );
    check(
        "net/ bucket key var.size\nnet/terraform.tfvars: size\nother.tfvars: name",
        &[],
    );
}

#[test]
fn new_keys_are_added_to_an_existing_block_that_only_sets_scopes() {
    let settings = indoc! {r#"
        #- gantrycd.hcl
        stack "net" { scopes = { aws = "x" } }
    "#};
    let text = check(
        &format!("net/\nnet/state.conf: bucket key\n{settings}"),
        &["net { backend_files = [state.conf] }"],
    );
    assert!(
        text.ends_with("]\n\n  scopes = { aws = \"x\" }\n}\n"),
        "{text}"
    );
}

#[test]
fn unrelated_file_does_not_prevent_an_unambiguous_proposal() {
    check(
        indoc! {"
            net/
            net/dev.hcl: bucket key
            net/prod.hcl: bucket key
            #- net/.terraform.lock.hcl
            #- net/.tflint.hcl
        "},
        &["net { backend_files = [*.hcl] }"],
    );
    let files = "live/net/ var.size
         live/net/env/dev/backend.tfvars: bucket key
         live/net/env/dev/terraform.tfvars: size
         live/net/env/prod/backend.tfvars: bucket key
         live/net/env/prod/terraform.tfvars: size";
    check(
        &format!("{files}\nlive/sql/DEV-shop/terraform.tfvars: size"),
        &[
            "live/net { backend_files = [env/*/backend.tfvars] var_files = \
             [env/*/terraform.tfvars] }",
        ],
    );
    // No file next to the backend files has this name, so the stacks might use this one too.
    check(
        &format!("{files}\nlive/sql/DEV-shop/large.tfvars: size"),
        &[
            "live/net { backend_files = [env/*/backend.tfvars] }",
            "live/net? It's unclear which stacks use these variable files: \
             ../sql/DEV-shop/large.tfvars",
        ],
    );
}

#[test]
fn environments_of_an_incomplete_backend_are_guessed_from_variable_files() {
    let asked = "The backend is missing `key`, and no matching backend file was found";
    check(
        "a/ bucket var.v
         a/config/dev.tfvars: v
         a/config/prod.tfvars: v
         a/config/blue.tfvars: v",
        &[
            "a { backend_environments = [blue, dev, prod] var_files = [config/*.tfvars] }",
            &format!("a? {asked}"),
            "a? The environments were guessed from variable files alone",
        ],
    );
    // One familiar name is enough if the files set the same variables.
    check(
        "a/ bucket var.v
         a/config/t1.tfvars: v
         a/config/prod.tfvars: v",
        &[
            "a { backend_environments = [prod, t1] var_files = [config/*.tfvars] }",
            &format!("a? {asked}"),
            "a? The environments were guessed from variable files alone",
        ],
    );
    // These files set different variables, so they may be meant to be passed together.
    check(
        "a/ bucket var.v var.w
         a/config/dns.tfvars: w
         a/config/prod.tfvars: v",
        &[&format!("a? {asked}")],
    );
    // The stack's path already determines its environment.
    check(
        "prod/a/ bucket var.v
         config/dev.tfvars: v
         config/prod.tfvars: v",
        &[&format!("prod/a? {asked}")],
    );
}

#[test]
fn environments_come_from_the_variable_folder_named_after_the_stack() {
    let files = "values/net/dev.tfvars: size debug
         values/net/prod.tfvars: size debug
         values/net/lab.tfvars: size debug
         values/watch/dev.tfvars: debug
         values/watch/prod.tfvars: debug";
    check(
        &format!("parts/net/ var.size var.debug\nvalues/net/common.tfvars: size\n{files}"),
        &[
            "parts/net { backend_environments = [dev, lab, prod] var_files = \
             [../../values/net/common.tfvars, ../../values/net/*.tfvars] }",
            &format!("parts/net? {NO_FILE}"),
            "parts/net? The environments were guessed from variable files alone",
        ],
    );
    check(
        &format!("parts/net/ var.size var.debug\nparts/net/prod.tfbackend: bucket key\n{files}"),
        &["parts/net { var_files = [../../values/net/*.tfvars] }"],
    );
    // A stack for a single environment only uses that environment's file.
    check(
        &format!("prod/net/ bucket key var.size var.debug\n{files}"),
        &["prod/net { var_files = [../../values/net/prod.tfvars] }"],
    );
}
