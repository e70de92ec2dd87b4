//! Tests for finding the `terraform` and `tofu` commands in a shell script, along with the plan
//! files and input variables that they use.

use gantrycd_inputs::internals::{
    InputOptions, TerraformCall, TerraformCommand, UNKNOWN, find_terraform_calls,
};
use indoc::{formatdoc, indoc};

/// Describes each command as `DIRECTORY: SUBCOMMAND "PLAN_FILE" INPUTS`, so a plain apply is `:
/// apply ""`. The directory is the value of `-chdir`. The inputs are variable names and `-var-file`
/// paths, followed by `any` if other variables may be set. `?` is unknown text.
fn calls(script: &str) -> Vec<String> {
    let describe = |call: TerraformCall| {
        let text = match call.command {
            TerraformCommand::Apply(options, file) => {
                format!(
                    "apply {:?} {}",
                    file.unwrap_or_default(),
                    describe(&options)
                )
            }
            TerraformCommand::Plan(options, file) => {
                format!("plan {file:?} {}", describe(&options))
            }
            TerraformCommand::Init(words) => format!("init {}", words.join(" ")),
            TerraformCommand::SelectWorkspace(name) => format!("workspace {name}"),
        };
        let text = format!("{}: {text}", call.directory);
        text.trim_end().replace(UNKNOWN, "?")
    };
    fn describe(options: &InputOptions) -> String {
        let variables = options.variables.iter().chain(&options.variable_files);
        let mut words: Vec<_> = variables.cloned().collect();
        words.extend((options.may_set_any || options.may_export_any).then(|| "any".to_owned()));
        words.join(" ")
    }
    let calls = find_terraform_calls(script);
    calls.into_iter().map(describe).collect()
}

#[test]
fn apply_is_recognized_among_other_options_and_commands() {
    for script in [
        "tofu apply",
        "terraform apply -auto-approve -input=false",
        "terraform validate && terraform apply --auto-approve | tee log",
        "set -e\nterraform apply \\\n  -lock-timeout 5m \\\n  -no-color",
        "if ! terraform apply; then exit 1; fi",
        "TF_LOG=debug terraform apply -target aws_vpc.v -parallelism=3",
    ] {
        assert_eq!(calls(script), [r#": apply """#], "{script}");
    }
    assert_eq!(
        calls("terraform -chdir=live/web apply"),
        [r#"live/web: apply """#]
    );
    assert_eq!(
        calls("tofu init -upgrade && tofu apply"),
        [": init -upgrade", r#": apply """#]
    );
    assert_eq!(calls(r#"tofu -chdir="$DIR" apply"#), [r#"?: apply """#]);
}

#[test]
fn plan_file_name_is_read_from_plan_out_and_apply() {
    assert_eq!(
        calls("terraform plan -out=x.tfplan\nterraform apply -input=false x.tfplan"),
        [r#": plan "x.tfplan""#, r#": apply "x.tfplan""#]
    );
    assert_eq!(calls("tofu plan -out x -var a=b"), [r#": plan "x" a"#]);
    assert_eq!(calls("terraform plan"), [""; 0]);
}

#[test]
fn variables_set_by_options_or_the_environment_are_collected() {
    assert_eq!(
        calls(r#"terraform apply -var 'a=b c' -var="d=$D" -var-file=../x.tfvars"#),
        [r#": apply "" a d ../x.tfvars"#]
    );
    for any in ["-var=$X", "-var $X", "-$X"] {
        let script = format!("terraform apply {any}");
        assert_eq!(calls(&script), [r#": apply "" any"#], "{script}");
    }
    assert_eq!(calls("terraform apply $OPTIONS"), [r#": apply "?" any"#]);
    assert_eq!(
        calls("export TF_VAR_a=$(x)\nTF_VAR_b=c terraform apply"),
        [r#": apply "" a b"#]
    );
    for other in [
        ". ./.env",
        "source .env",
        "eval $(./env)",
        "export $(cat .env)",
    ] {
        let script = formatdoc! {"
            terraform plan -out=x
            {other}
            terraform apply"};
        assert_eq!(calls(&script), [r#": plan "x""#, r#": apply "" any"#]);
    }
}

#[test]
fn workspace_select_and_new_switch_the_workspace_but_list_does_not() {
    assert_eq!(
        calls("terraform workspace select -or-create dev\ntofu workspace new $X"),
        [": workspace dev", ": workspace ?"]
    );
    assert_eq!(calls("terraform workspace list"), [""; 0]);
}

#[test]
fn quoted_wrapped_and_destroy_commands_are_not_treated_as_applies() {
    for script in [
        "echo 'terraform apply'",
        r#"echo "Run terraform apply" && exit 1"#,
        "./terraform apply",
        "aws-vault exec prod -- terraform apply",
        "terraform destroy -auto-approve",
        "terraform apply -destroy",
        "terraform $ACTION",
        indoc! {"
            cat <<END > deploy.sh
            terraform apply
            END"},
    ] {
        assert_eq!(calls(script), [""; 0], "{script}");
    }
}
