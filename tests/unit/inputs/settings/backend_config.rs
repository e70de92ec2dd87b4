//! Tests for the `backend_config` setting in `gantrycd.hcl`, which supplies the arguments that a
//! pipeline passes to `terraform init -backend-config`. In its values, `{directory}` is the stack's
//! path, `{directory:2..}` is that path from its second segment on, `{directory:-1}` is its last
//! segment, and `{environment}` is the part after `@` in a stack name such as `live/a@dev`.
//!
//! In a fixture, `#- path` starts a file, and `^^^ code: text` expects a finding on the line above
//! whose message contains `text`.

use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

/// A root module whose backend block leaves the bucket and key open.
const PARTIAL: &str = indoc! {r#"
    terraform {
      backend "s3" {}
    }
    resource "aws_vpc" "v" {}
"#};

/// Returns each stack's name and the address of its state, such as `live/a s3:BUCKET/KEY`, with `?`
/// for an unknown address. The workspace has two [`PARTIAL`] stacks, `live/a` and `live/b`.
/// `settings` is the content of `gantrycd.hcl`, and may be followed by more fixture files.
fn addresses(settings: &str) -> Vec<String> {
    let files = formatdoc! {"
        #- live/a/main.tf
        {PARTIAL}#- live/b/main.tf
        {PARTIAL}"};
    let snapshot = Fixture::new(&format!("{files}#- gantrycd.hcl\n{settings}")).snapshot();
    let stacks = snapshot.stacks.iter_lazy().map(|stack| {
        let address = stack.find_state_address();
        let address = address.map_or("?".to_owned(), |it| it.describe(&snapshot.root));
        format!("{} {address}", stack.name)
    });
    stacks.collect()
}

/// Although `**` matches every directory, it neither turns `modules/unused` into a stack nor
/// changes the `local` backend.
#[test]
fn backend_config_for_a_stack_glob_completes_every_partial_backend() {
    let settings = indoc! {r#"
        stack "**" {
          backend_config = { bucket = "st", key = "{directory:2..}/terraform.tfstate" }
        }
        #- modules/unused/main.tf
        resource "aws_vpc" "v" {}
        #- local/main.tf
        terraform {
          backend "local" {}
        }
    "#};
    assert_eq!(
        addresses(settings),
        [
            "live/a s3:st/a/terraform.tfstate",
            "live/b s3:st/b/terraform.tfstate",
            "local local/terraform.tfstate"
        ]
    );
}

/// `live/a` takes its key from its own block and its bucket from the glob. The last block matches
/// `live/b`, but sets no `backend_config`, so it doesn't hide the glob's.
#[test]
fn backend_config_for_one_stack_is_merged_over_the_backend_config_for_a_glob() {
    let settings = indoc! {r#"
        stack "live/a" { backend_config = { key = "old" } }
        stack "live/*" { backend_config = { bucket = "st", key = "{directory}" } }
        stack "*/b" { variables = {} }
    "#};
    assert_eq!(
        addresses(settings),
        ["live/a s3:st/old", "live/b s3:st/live/b"]
    );
    // `key = null` in the block for `live/a` removes the key that the glob would supply.
    let removed = settings.replace("\"old\"", "null");
    assert_eq!(addresses(&removed)[0], "live/a ?");
}

/// `live/b` clears the list of environments, but keeps `prod`, because the `live/*@prod` block
/// declares that one too.
#[test]
fn each_backend_environment_becomes_its_own_stack() {
    let settings = indoc! {r#"
        stack "live/*" {
          backend_environments = ["dev", "prod"]
          backend_config       = { bucket = "st", key = "{directory:-1}/{environment}" }
        }
        stack "live/*@prod" { backend_config = { bucket = "live" } }
        stack "live/b" { backend_environments = [] }
    "#};
    assert_eq!(
        addresses(settings),
        [
            "live/a@dev s3:st/a/dev",
            "live/a@prod s3:live/a/prod",
            "live/b@prod s3:live/b/prod"
        ]
    );
}

#[test]
fn backend_config_setting_overrides_values_from_tfbackend_files() {
    let settings = indoc! {r#"
        stack "live/a" { backend_config = { key = "a/{environment}" } }
        #- live/a/dev.tfbackend
        bucket = "dev"
        key    = "replaced"
    "#};
    assert_eq!(addresses(settings), ["live/a@dev s3:dev/a/dev", "live/b ?"]);
}

#[test]
fn state_address_is_unknown_if_a_placeholder_in_the_backend_key_has_no_value() {
    // These stacks have no environment, and their paths only have two segments.
    for key in ["{environment}", "{directory:3}"] {
        let settings =
            format!(r#"stack "live/*" {{ backend_config = {{ bucket = "st", key = "{key}" }} }}"#);
        assert_eq!(addresses(&settings), ["live/a ?", "live/b ?"], "{key}");
    }
}

/// `workspace-file` is the code of findings about mistakes in `gantrycd.hcl`.
#[test]
fn invalid_arguments_and_secrets_are_reported_and_ignored() {
    check(indoc! {r#"
        #- gantrycd.hcl
        stack "." {
          backend_config = {
            bukcet     = "st"
            ^^^^^^ workspace-file: Unknown backend argument `bukcet`. Note: this block's entire `backend_config` is ignored. Help: did you mean `bucket`?
            key        = "{dir}/x"
                          ^^^^^^^ workspace-file: `{dir}` is not a valid placeholder
            secret_key = "x"
            ^^^^^^^^^^ workspace-file: `secret_key` contains a secret
            address    = "https://me:x@states.example/a"
            ^^^^^^^ workspace-file: `address` contains a secret
            endpoints  = { s3 = "x" }
                         ^^^^^^^^^^^^ workspace-file: `endpoints` has an invalid value: expected a string, but found `{ s3 = "x" }`
          }
          backend_environments = ["dev", "a/b"]
                                          ^^^ workspace-file: "a/b" is not a valid environment name
        }
        #- main.tf
    "#});
    // One secret, here `token`, makes us ignore the valid arguments as well.
    let settings =
        r#"stack "live/*" { backend_config = { bucket = "st", key = "x", token = "t" } }"#;
    assert_eq!(addresses(settings), ["live/a ?", "live/b ?"]);
}

/// Returns a fixture with two stacks whose state key is the template `key`. `prod/net` reads the
/// output `vpc` of `dev/net`, which doesn't declare it. The workflow passes the key on the command
/// line, so only the setting shows where each state is.
///
/// `backend_mark` is the `^^^` line to put under both backend blocks, and `output_mark` the one to
/// put under the output reference.
fn two_stacks(key: &str, backend_mark: &str, output_mark: &str) -> String {
    formatdoc! {r#"
        #- gantrycd.hcl
        stack "*/*" {{ backend_config = {{ bucket = "st", key = "{key}" }} }}
        #- .github/workflows/apply.yml
        jobs: {{ apply: {{ steps: [{{ run: "./init -backend-config=key=$KEY" }}] }} }}
        #- dev/net/main.tf
        terraform {{
          backend "s3" {{}}
        {backend_mark}
        }}
        resource "aws_vpc" "v" {{}}
        #- prod/net/main.tf
        terraform {{
          backend "s3" {{}}
        {backend_mark}
        }}
        data "terraform_remote_state" "dev" {{
          backend = "s3"
          config  = {{ bucket = "st", key = "dev/net" }}
        }}
        resource "aws_subnet" "s" {{
          vpc_id = data.terraform_remote_state.dev.outputs.vpc
        {output_mark}
        }}
    "#}
}

#[test]
fn missing_output_and_shared_state_checks_use_backend_config() {
    // With this key, the remote state resolves to `dev/net`, so its missing output is noticed.
    // `output` is a `^^^` line, indented to underline `vpc` in the output reference.
    let column = "  vpc_id = data.terraform_remote_state.dev.outputs.".len();
    let output = format!("{:column$}^^^ missing-output", "");
    check(&two_stacks("{directory}", "", &output));
    // `{directory:-1}` is `net` for both stacks, so they use the same state.
    let shared = "  ^^^^^^^^^^^^ shared-state: part of the backend configuration comes from \
        `backend_config` in gantrycd.hcl";
    check(&two_stacks("{directory:-1}", shared, ""));
}
