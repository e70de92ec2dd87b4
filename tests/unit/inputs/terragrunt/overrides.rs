//! Tests for the things that can override a Terragrunt unit's configuration: feature flags,
//! autoinclude files, `enabled`, hooks and environment variables.
//!
//! Most tests set an input that would destroy a bucket. The predicted action must be `Destroy` only
//! if nothing can override that input, and `Unknown` if something might.
//!
//! In a fixture, `#- path` starts a file, a state file lists one resource instance per line, and
//! `^^^ code` expects a finding on the line above.

use gantrycd_plan::Action;
use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

/// A module whose bucket exists in the state of `live/a`, and is destroyed if `is_on` is false.
const MODULE: &str = indoc! {r#"
    #- modules/bucket/main.tf
    variable "is_on" { type = bool }
    resource "aws_s3_bucket" "b" { count = var.is_on == true ? 1 : 0 }
    #- live/a/terraform.tfstate
    aws_s3_bucket.b[0] arn=arn:aws:s3:::files
"#};

/// Inputs that destroy the bucket, unless something overrides them.
const OFF: &str = "inputs = { is_on = false }\n";
/// A feature flag that is off by default. `terragrunt --feature` can turn it on.
const FEATURE: &str = "feature \"q\" { default = false }\n";

/// Checks the predicted action for the bucket. `blocks` goes inside the unit's `terraform` block.
/// `rest` follows that block, and may start more fixture files.
#[track_caller]
fn assert_action(blocks: &str, rest: &str, expected: Action) {
    let snapshot = Fixture::new(&formatdoc! {r#"
        {MODULE}#- live/a/terragrunt.hcl
        terraform {{
          source = "../../modules/bucket"
          {blocks}
        }}
        {rest}
    "#})
    .snapshot();
    let stack = snapshot.stacks.plan(snapshot.stack_id("live/a").unwrap());
    assert_eq!(stack.rows[0].change.action, expected, "{blocks}{rest}");
}

/// Returns the fixture text for a `gantrycd.hcl` that sets these environment variables.
fn settings(environment: &str) -> String {
    format!("\n#- gantrycd.hcl\nenvironment = {{ {environment} }}\n")
}

/// Each case passes the flag to `is_on` by a different route.
#[test]
fn destroy_is_not_predicted_if_it_depends_on_the_default_of_a_feature_flag() {
    for rest in [
        "inputs = { is_on = feature.q.value }",
        "inputs = feature.q.value ? { is_on = true } : { is_on = false }",
        r#"inputs = { is_on = { "true" = true, "false" = false }[feature.q.value] }"#,
        "inputs = { is_on = feature.q.value ? true : null }",
        indoc! {r#"
            inputs = read_terragrunt_config("x.hcl").inputs
            #- live/a/x.hcl
            feature "q" { default = false }
            inputs = { is_on = feature.q.value }"#},
        indoc! {r#"
            generate "g" {
              path = "x.auto.tfvars"
              if_exists = "overwrite"
              contents = "is_on = ${feature.q.value}"
            }"#},
    ] {
        assert_action("", &format!("{FEATURE}{rest}"), Action::Unknown);
    }
    let command_line_option = indoc! {r#"
        extra_arguments "a" {
          commands = ["apply"]
          arguments = ["-var=is_on=${feature.q.value}"]
        }"#};
    assert_action(command_line_option, FEATURE, Action::Unknown);
    // The destroy is still predicted if the flag can't affect `is_on`.
    let other_input = "inputs = { is_on = false, other = feature.q.value }";
    assert_action("", &format!("{FEATURE}{other_input}"), Action::Destroy);
    let overriding_tfvars = indoc! {"
        inputs = { is_on = feature.q.value }
        #- live/a/terraform.tfvars
        is_on = false"};
    assert_action(
        "",
        &format!("{FEATURE}{overriding_tfvars}"),
        Action::Destroy,
    );
}

#[test]
fn tg_feature_environment_variable_sets_the_feature_flag() {
    for (list, expected) in [
        ("q=true", Action::Keep),
        // The last value wins, and `F` means false.
        ("q=true, q = F", Action::Destroy),
        // The flag isn't listed, or its value isn't a boolean.
        ("other=false", Action::Unknown),
        ("q=perhaps", Action::Unknown),
    ] {
        let settings = settings(&format!(r#"TG_FEATURE = "{list}""#));
        let rest = format!("{FEATURE}inputs = {{ is_on = feature.q.value }}{settings}");
        assert_action("", &rest, expected);
    }
}

/// A default can't prove a destroy, but it is enough to warn that `a` would create the bucket that
/// `b` already manages.
#[test]
fn feature_flag_default_is_used_to_detect_a_new_duplicate() {
    check(indoc! {r#"
        #- a/terragrunt.hcl
        feature "name" { default = "files" }
        inputs = { name = feature.name.value }
        remote_state {
          backend = "s3"
          config  = { bucket = "states", key = "a" }
        }
        #- a/main.tf
        terraform {
          backend "s3" {}
        }
        provider "aws" { region = "eu-west-1" }
        variable "name" {}
        resource "aws_s3_bucket" "b" { bucket = var.name }
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity
        #- b/main.tf
        resource "aws_s3_bucket" "b" { bucket = "files" }
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity
        #- b/terraform.tfstate
        aws_s3_bucket.b arn=arn:aws:s3:::files
    "#});
}

/// Terragrunt merges `terragrunt.autoinclude.hcl` over the configuration file in the same
/// directory.
#[test]
fn an_autoinclude_file_overrides_the_file_beside_it() {
    let on = "locals { on = true }\ninputs = { is_on = local.on }\n";
    let include = "include { path = \"../root.hcl\" }\n";
    // Each case lists pieces of fixture text to concatenate. The three below each start a new file,
    // and any pieces before the first of them go in the unit's own `terragrunt.hcl`.
    let unit_autoinclude = "#- live/a/terragrunt.autoinclude.hcl\n";
    let root_autoinclude = "#- live/terragrunt.autoinclude.hcl\n";
    let root = "#- live/root.hcl\n";
    for (files, expected) in [
        // The unit's autoinclude file wins, but only for the inputs that it sets.
        (vec![OFF, unit_autoinclude, on], Action::Keep),
        (vec![on, unit_autoinclude, OFF], Action::Destroy),
        (
            vec![OFF, unit_autoinclude, "inputs = { other = 1 }"],
            Action::Destroy,
        ),
        // With a syntax error, it might set anything.
        (vec![OFF, unit_autoinclude, "inputs = {{"], Action::Unknown),
        // The autoinclude file in `live` only applies if the unit includes `live/root.hcl`.
        (vec![OFF, root_autoinclude, on], Action::Destroy),
        (vec![include, root, OFF, root_autoinclude, on], Action::Keep),
        // It doesn't override the unit's own inputs.
        (
            vec![include, OFF, root, root_autoinclude, on],
            Action::Destroy,
        ),
        // An `include` block inside it has no effect.
        (
            vec![include, root, OFF, root_autoinclude, include],
            Action::Destroy,
        ),
    ] {
        assert_action("", &files.concat(), expected);
    }
}

/// We don't evaluate `terragrunt.autoinclude.stack.hcl`, so we can't tell which units the stack
/// file generates.
#[test]
fn units_of_terragrunt_stack_hcl_are_unknown_if_it_has_an_autoinclude_file() {
    let stack = indoc! {r#"
        #- s/terragrunt.stack.hcl
        unit "a" {
          source = "../live/a"
          path = "a"
        }
    "#};
    let text = format!("{stack}#- live/a/terragrunt.hcl\n#- s/terragrunt.autoinclude.stack.hcl\n");
    assert_eq!(Fixture::new(&text).snapshot().unread_stack_files().len(), 1);
}

/// A unit is *excluded* if Terragrunt may skip it. `enabled` is set either on the `unit` block
/// itself or on a `stack` block that contains it.
#[test]
fn unit_is_marked_as_possibly_skipped_if_its_enabled_argument_may_be_false() {
    for (enabled, is_excluded) in [("true", false), ("false", true), (r#"get_env("X")"#, true)] {
        for (keyword, source) in [("unit", "unit"), ("stack", "inner")] {
            let text = formatdoc! {r#"
                #- s/terragrunt.stack.hcl
                {keyword} "a" {{
                  source = "../{source}"
                  path = "a"
                  enabled = {enabled}
                }}
                #- inner/terragrunt.stack.hcl
                unit "b" {{
                  source = "${{get_repo_root()}}/unit"
                  path = "b"
                }}
                #- .git/HEAD
                #- unit/terragrunt.hcl
                #- unit/main.tf
            "#};
            let snapshot = Fixture::new(&text).snapshot();
            let mut stacks = snapshot.stacks.plan_all();
            let generated = stacks.find(|it| it.name.starts_with("s/")).unwrap();
            let unit = generated.unit.as_ref().unwrap();
            assert_eq!(unit.is_excluded, is_excluded, "{keyword} {enabled}");
        }
    }
}

/// Each case is the hook's command, and whether the destroy is still predicted. `UNKNOWN` stands
/// for an argument whose value we can't evaluate.
#[test]
fn destroy_is_not_predicted_if_a_hook_may_download_files_or_edit_state() {
    for (command, is_harmless) in [
        // These may download a variable file that overrides the input.
        ("aws s3 cp s3://c/a.auto.tfvars .", false),
        ("aws --profile UNKNOWN s3 sync s3://c .", false),
        ("aws s3api get-object --bucket c --key k out", false),
        (
            "aws lambda invoke --function-name f a.auto.tfvars.json",
            false,
        ),
        ("aws s3 UNKNOWN", false),
        ("az storage blob download-batch -s c -d .", false),
        ("gcloud storage rsync gs://c .", false),
        // These change the state.
        ("tofu state rm aws_s3_bucket.b", false),
        ("terraform -chdir=. import a.b c", false),
        // These do neither.
        ("aws sso login --profile UNKNOWN", true),
        ("gcloud auth list", true),
        ("tofu state list", true),
        ("terraform fmt UNKNOWN", true),
        ("tflint --var-file a.tfvars", true),
    ] {
        // Write the command as an HCL list of strings.
        let words = format!("{:?}", Vec::from_iter(command.split(' ')));
        let words = words.replace("\"UNKNOWN\"", r#"get_env("A")"#);
        let hook = formatdoc! {r#"
            before_hook "h" {{
              commands = ["apply"]
              execute = {words}
            }}"#};
        let expected = if is_harmless {
            Action::Destroy
        } else {
            Action::Unknown
        };
        assert_action(&hook, OFF, expected);
    }
}

/// Each variable is set once in `gantrycd.hcl`, and once in an `extra_arguments` block.
#[test]
fn environment_variables_override_inputs_and_sources() {
    for (variable, expected) in [
        (r#"TF_VAR_is_on = "true""#, Action::Keep),
        (r#"TF_VAR_other = "true""#, Action::Destroy),
        // A `-var` option may override the input, but other options are harmless.
        (r#"TF_CLI_ARGS_apply = "-var is_on=true""#, Action::Unknown),
        (r#"TF_CLI_ARGS = "-no-color""#, Action::Destroy),
    ] {
        assert_action("", &format!("{OFF}{}", settings(variable)), expected);
        let block = formatdoc! {r#"
            extra_arguments "a" {{
              commands = ["apply"]
              env_vars = {{ {variable} }}
            }}"#};
        assert_action(&block, OFF, expected);
    }
    // `TG_SOURCE` replaces the module.
    let source = settings(r#"TG_SOURCE = "../../other""#);
    assert_action("", &format!("{OFF}{source}"), Action::Unknown);
}
