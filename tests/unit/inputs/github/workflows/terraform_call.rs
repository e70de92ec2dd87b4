//! Tests for finding the `terraform` and `tofu` commands in a shell script, along with the plan
//! files and input variables that they use.

use gantrycd_inputs::internals::{
    InputOptions, TerraformCall, TerraformCommand, UNKNOWN, find_terraform_calls,
};
use indoc::{formatdoc, indoc};

/// Describes each command that matters for an apply, as in `live/web: apply "x.tfplan" region`.
/// That is the `-chdir` directory (`.` if there is none), the subcommand, the plan file (`""` if
/// there is none), and the names of the variables and `-var-file` paths. `any` means that other
/// variables may be set too, and `?` is text that is only known at run time.
fn calls(script: &str) -> Vec<String> {
    let describe = |call: TerraformCall| {
        let text = match call.command {
            TerraformCommand::Other => return None,
            TerraformCommand::Apply(options, file) => {
                format!(
                    "apply {:?} {}",
                    file.unwrap_or_default(),
                    describe_inputs(&options)
                )
            }
            TerraformCommand::Plan(options, file) => {
                format!("plan {file:?} {}", describe_inputs(&options))
            }
            TerraformCommand::Init(words) => format!("init {}", words.join(" ")),
            TerraformCommand::SelectWorkspace(name) => format!("workspace {name}"),
        };
        let directory = if call.directory.is_empty() {
            "."
        } else {
            &call.directory
        };
        let text = format!("{directory}: {text}");
        Some(text.trim_end().replace(UNKNOWN, "?"))
    };
    fn describe_inputs(options: &InputOptions) -> String {
        let variables = options.variables.iter().chain(&options.variable_files);
        let mut words: Vec<_> = variables.cloned().collect();
        words.extend((!options.unknown_sources.is_empty()).then(|| "any".to_owned()));
        words.join(" ")
    }
    let calls = find_terraform_calls(script);
    calls.into_iter().filter_map(describe).collect()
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
        assert_eq!(calls(script), [r#".: apply """#], "{script}");
    }
    assert_eq!(
        calls("terraform -chdir=live/web apply"),
        [r#"live/web: apply """#]
    );
    assert_eq!(
        calls("tofu init -upgrade && tofu apply"),
        [".: init -upgrade", r#".: apply """#]
    );
    assert_eq!(calls(r#"tofu -chdir="$DIR" apply"#), [r#"?: apply """#]);
}

#[test]
fn plan_file_name_is_read_from_plan_out_and_apply() {
    assert_eq!(
        calls("terraform plan -out=x.tfplan\nterraform apply -input=false x.tfplan"),
        [r#".: plan "x.tfplan""#, r#".: apply "x.tfplan""#]
    );
    assert_eq!(calls("tofu plan -out x -var a=b"), [r#".: plan "x" a"#]);
    // A plan that isn't saved can't affect an apply.
    assert_eq!(calls("terraform plan"), [""; 0]);
}

#[test]
fn variables_set_by_options_or_the_environment_are_collected() {
    assert_eq!(
        calls(r#"terraform apply -var 'a=b c' -var="d=$D" -var-file=../x.tfvars"#),
        [r#".: apply "" a d ../x.tfvars"#]
    );
    // The name of the variable or option is unknown.
    for option in ["-var=$X", "-var $X", "-$X"] {
        let script = format!("terraform apply {option}");
        assert_eq!(calls(&script), [r#".: apply "" any"#], "{script}");
    }
    // `$OPTIONS` may also be a plan file.
    assert_eq!(calls("terraform apply $OPTIONS"), [r#".: apply "?" any"#]);
    // These may export any variable, which affects the apply after them but not the plan before.
    for export in [
        ". ./.env",
        "source .env",
        "eval $(./env)",
        "export $(cat .env)",
    ] {
        let script = formatdoc! {"
            terraform plan -out=x
            {export}
            terraform apply"};
        assert_eq!(calls(&script), [r#".: plan "x""#, r#".: apply "" any"#]);
    }
}

#[test]
fn workspace_select_and_new_switch_the_workspace_but_list_does_not() {
    assert_eq!(
        calls("terraform workspace select -or-create dev\ntofu workspace new $X"),
        [".: workspace dev", ".: workspace ?"]
    );
    assert_eq!(calls("terraform workspace list"), [""; 0]);
}

#[test]
fn command_that_only_resembles_a_direct_apply_is_ignored() {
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
