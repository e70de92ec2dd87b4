//! Compares the predicted action for a resource in a Terragrunt unit with the real Terragrunt's
//! plan.
//!
//! The unit's only resource exists while `var.on` is true, and both tests set that input to false.
//! The first checks that we don't predict a destroy when something may override the input or change
//! the state. The second checks that we can predict it for a remote module, once Terragrunt has
//! downloaded that module.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use gantrycd_plan::Action;
use gantrycd_support::example::Example;
use gantrycd_support::terragrunt::search_path;
use gantrycd_support::{programs, tools};
use indoc::{formatdoc, indoc};

use crate::tools::terraform::analyze;

const MODULE: &str = indoc! {r#"
    terraform {
      backend "local" {}
    }
    variable "on" { type = bool }
    resource "terraform_data" "q" { count = var.on ? 1 : 0 }
"#};

/// Inputs that set the resource's `count` to 0, which destroys it unless something overrides them.
const OFF: &str = "inputs = { on = false }\n";
const LOCAL_SOURCE: &str = r#"source = "../module""#;

/// A workspace with a unit `a` that was applied with `on = true`, so its state contains the
/// resource. Terragrunt's `download_dir` is inside the workspace.
struct AppliedUnit {
    workspace: Example,
}

impl AppliedUnit {
    fn create() -> Self {
        programs::require(&["terragrunt", "opentofu"]);
        let unit = Self {
            workspace: Example::empty(),
        };
        unit.workspace.write("module/main.tf", MODULE);
        // A fake `aws` for hooks to call, which "downloads" a variable file that sets `on = true`.
        unit.workspace
            .write("bin/aws", "#!/bin/sh\necho 'on = true' > a.auto.tfvars\n");
        fs::set_permissions(
            unit.workspace.path("bin/aws"),
            fs::Permissions::from_mode(0o755),
        )
        .unwrap();
        unit.write(LOCAL_SOURCE, "inputs = { on = true }\n");
        tools::run(
            unit.command("terragrunt", "a")
                .args(["apply", "-auto-approve"]),
        );
        unit
    }

    /// Writes `terragrunt.hcl`, with `settings` inside its `terraform` block and `rest` at the end.
    fn write(&self, settings: &str, rest: &str) {
        let text = formatdoc! {r#"
            terraform {{
              {settings}
            }}
            download_dir = "${{get_terragrunt_dir()}}/../downloads"
            remote_state {{
              backend = "local"
              config = {{ path = "${{get_terragrunt_dir()}}/a.tfstate" }}
            }}
            {rest}"#};
        self.workspace.write("a/terragrunt.hcl", text);
    }

    /// Returns a command that runs in `directory` with a clean environment, and the fake `aws` on
    /// its `PATH`.
    fn command(&self, program: &str, directory: &str) -> Command {
        let mut path = self.workspace.path("bin").into_os_string();
        path.extend([":".into(), search_path()]);
        let mut command = Command::new(program);
        command
            .current_dir(self.workspace.path(directory))
            .env_clear()
            .env("PATH", path)
            .env("HOME", self.workspace.path(".git/home"))
            .env("CHECKPOINT_DISABLE", "1")
            .env("TG_NON_INTERACTIVE", "true")
            // In Terragrunt 1.0, merging `terragrunt.autoinclude.hcl` is an experimental feature.
            .env("TG_EXPERIMENT", "stack-dependencies");
        command
    }

    /// Whether the real plan destroys the resource, given these environment variables.
    fn plans_a_destruction(&self, variables: &[(&str, &str)]) -> bool {
        let mut plan = self.command("terragrunt", "a");
        let output = plan
            .args(["plan", "-no-color"])
            .envs(variables.iter().copied())
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stdout).contains("1 to destroy")
    }

    /// Returns the action that we predict for the resource, and asserts that the copies in
    /// Terragrunt's download directory aren't mistaken for stacks.
    fn predicted_action(&self) -> Action {
        let snapshot = analyze(self.workspace.root(), "module");
        let stacks = Vec::from_iter(snapshot.stacks.plan_all());
        assert_eq!(Vec::from_iter(stacks.iter().map(|it| &*it.name)), ["a"]);
        // There is one row per resource instance, and the unit has only one.
        stacks[0]
            .rows
            .unpack_all()
            .iter()
            .next()
            .unwrap()
            .change
            .action
    }
}

#[test]
#[ignore = "needs Terragrunt and OpenTofu"]
fn destroy_in_a_terragrunt_unit_is_not_predicted_if_an_input_override_or_hook_may_prevent_it() {
    let unit = AppliedUnit::create();
    // If nothing overrides the input, the resource is destroyed.
    unit.write(LOCAL_SOURCE, OFF);
    assert!(unit.plans_a_destruction(&[]));
    assert_eq!(unit.predicted_action(), Action::Destroy);

    let feature = indoc! {r#"
        feature "q" { default = false }
        inputs = { on = feature.q.value }
    "#};
    // Each case is the unit's inputs, an environment variable's name and value, and the prediction.
    // The real plan gets the variable itself, while we learn about it from `gantrycd.hcl`.
    for (inputs, name, value, expected) in [
        // `TF_VAR_on` takes precedence over the unit's inputs.
        (OFF, "TF_VAR_on", "true", Action::Keep),
        // Extra command-line arguments can override the input too.
        (OFF, "TF_CLI_ARGS_plan", "-var on=true", Action::Unknown),
        // `TG_FEATURE` overrides the flag's default.
        (feature, "TG_FEATURE", "q=true", Action::Keep),
    ] {
        unit.write(LOCAL_SOURCE, inputs);
        unit.workspace.write(
            "gantrycd.hcl",
            format!("environment = {{ {name} = \"{value}\" }}\n"),
        );
        assert!(!unit.plans_a_destruction(&[(name, value)]), "{name}");
        assert_eq!(unit.predicted_action(), expected, "{name}");
    }
    // The unit still has the last case's feature flag. If `gantrycd.hcl` declares no environment,
    // that flag could have any value.
    unit.workspace.write("gantrycd.hcl", "");
    assert_eq!(unit.predicted_action(), Action::Unknown);

    // Terragrunt merges `terragrunt.autoinclude.hcl` over the unit's own inputs.
    unit.write(LOCAL_SOURCE, OFF);
    unit.workspace
        .write("a/terragrunt.autoinclude.hcl", "inputs = { on = true }\n");
    assert!(!unit.plans_a_destruction(&[]));
    assert_eq!(unit.predicted_action(), Action::Keep);
    fs::remove_file(unit.workspace.path("a/terragrunt.autoinclude.hcl")).unwrap();

    // A hook can change the variables or the state before the plan, so the action is unknown.
    for command in [
        r#"["aws", "s3", "cp", "s3://c/a.auto.tfvars", "."]"#,
        r#"["tofu", "state", "rm", "terraform_data.q"]"#,
    ] {
        let hook = formatdoc! {r#"
            before_hook "h" {{
              commands = ["plan"]
              execute = {command}
            }}"#};
        unit.write(&format!("{LOCAL_SOURCE}\n{hook}"), OFF);
        assert_eq!(unit.predicted_action(), Action::Unknown, "{command}");
        assert!(!unit.plans_a_destruction(&[]), "{command}");
        // Discard any file that the hook left in Terragrunt's working copy.
        fs::remove_dir_all(unit.workspace.path("downloads")).unwrap();
    }
}

#[test]
#[ignore = "needs Terragrunt and OpenTofu"]
fn remote_module_is_read_from_the_terragrunt_download_directory() {
    let unit = AppliedUnit::create();
    fs::remove_dir_all(unit.workspace.path("downloads")).unwrap();
    // Turn the module into a Git repository, to use it as a remote source.
    for arguments in [
        "init -q -b main",
        "add main.tf",
        "-c user.name=test -c user.email=test@example.com commit -qm module",
    ] {
        tools::run(unit.command("git", "module").args(arguments.split(' ')));
    }
    let module = unit.workspace.path("module");
    unit.write(
        &format!(r#"source = "git::file://{}?ref=main""#, module.display()),
        OFF,
    );
    // Hide the repository from the analysis, as if it were on another machine.
    unit.workspace
        .write("gantrycd.hcl", "exclude = [\"module\"]\n");
    // The module's code is unknown until the real plan downloads it.
    assert_eq!(unit.predicted_action(), Action::Unknown);
    assert!(unit.plans_a_destruction(&[]));
    assert_eq!(unit.predicted_action(), Action::Destroy);
}
