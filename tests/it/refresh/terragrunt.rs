//! Tests for refreshing Terragrunt units, both with real Terragrunt and OpenTofu and with a fake
//! `terragrunt`.
//!
//! In `AppliedUnits`, the unit `live/app` depends on the output `vpc_id` of `live/network`, whose
//! source is `modules/network`. `units.gantrycd_ls(DIRECTORY)` builds a command that runs in that
//! directory, where `""` is the root.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;

use gantrycd_support::states::bucket;
use gantrycd_support::terragrunt::AppliedUnits;
use gantrycd_support::{git, tools};
use indoc::{formatdoc, indoc};
use serde_json::Value;

use crate::refresh::{Run, World, run_binary};

/// Returns each finding in a JSON report as `PATH CODE`.
fn findings(checked: &Run) -> Vec<String> {
    let report: Value = serde_json::from_str(&checked.out).expect(&checked.err);
    let findings = report["findings"].as_array().unwrap().iter();
    let describe = |it: &Value| format!("{} {}", it["path"], it["code"]).replace('"', "");
    findings.map(describe).collect()
}

/// The findings when `live/network` loses the output that `live/app` uses.
const BROKEN_READER: [&str; 2] = [
    "live/app/terragrunt.hcl missing-output",
    "live/network/terragrunt.hcl breaks-reader",
];

#[test]
#[ignore = "needs Terragrunt and OpenTofu"]
fn renamed_output_is_reported_after_refresh_and_really_breaks_terragrunt_plan() {
    let units = AppliedUnits::create();
    let refreshed = run_binary(units.gantrycd_ls("").args(["refresh", "--all"]));
    assert_eq!(refreshed.code, Some(0), "{refreshed:?}");
    assert!(
        refreshed.out.contains("2 of 2 stacks refreshed"),
        "{refreshed:?}"
    );
    // Refreshing never writes to the backend.
    let requests = units.server.requests();
    assert!(
        requests.iter().all(|it| it.starts_with("GET")),
        "{requests:?}"
    );
    let check = |arguments: &[&str]| {
        run_binary(
            units
                .gantrycd_ls("live/network")
                .args(["check", "../..", "--format=json"])
                .args(arguments),
        )
    };
    assert_eq!(findings(&check(&["--require-states"])), [""; 0]);

    // Rename the output that `live/app` reads.
    let module = "modules/network/main.tf";
    units.workspace.write(
        module,
        units.workspace.read(module).replace("\"vpc_id\"", "\"id\""),
    );
    assert_eq!(findings(&check(&[])), BROKEN_READER);

    // A saved plan of the rename must reveal the same breaking change.
    tools::run(
        units
            .terragrunt("live/network")
            .args(["plan", "-out=plan.bin"]),
    );
    let plan = tools::run(
        units
            .terragrunt("live/network")
            .args(["show", "-json", "plan.bin"]),
    );
    // Skip the first line, which a `run_cmd` call in the fixture's `root.hcl` printed.
    units
        .workspace
        .write("live/network/shown.txt", plan.split_once('\n').unwrap().1);
    // Restore the output, so that only the saved plan shows the breaking change. `--plan` takes
    // `STACK=FILE`, and `.` is the working directory, `live/network`.
    let edited = units.workspace.read(module);
    units.workspace.write(
        module,
        format!("{edited}output \"vpc_id\" {{ value = 1 }}\n"),
    );
    let with_plan = findings(&check(&["--plan", ".=shown.txt"]));
    assert!(
        with_plan.iter().any(|it| it.ends_with("breaks-reader")),
        "{with_plan:?}"
    );

    // Applying the rename really does break `live/app`.
    tools::run(units.terragrunt("live/network").args(["apply", "plan.bin"]));
    let reader = units.terragrunt("live/app").arg("plan").output().unwrap();
    assert!(
        String::from_utf8_lossy(&reader.stderr)
            .contains(r#"does not have an attribute named "vpc_id""#)
    );
}

#[test]
#[ignore = "needs Terragrunt and OpenTofu"]
fn all_workspaces_flag_succeeds_on_a_backend_without_workspaces() {
    let units = AppliedUnits::create();
    // The units use the `http` backend, which doesn't support Terraform workspaces.
    let arguments = ["refresh", "--all", "--all-workspaces"];
    let refreshed = run_binary(units.gantrycd_ls("").args(arguments));
    assert_eq!(refreshed.code, Some(0), "{refreshed:?}");
    assert!(refreshed.out.contains("2 of 2 stacks"), "{refreshed:?}");
}

/// `live/app` reads the output `other`, which `live/network` doesn't have. gantrycd-ls must report
/// that in exactly the cases in which `terragrunt apply` fails.
#[test]
#[ignore = "needs Terragrunt and OpenTofu"]
fn dependency_output_with_a_mock_is_reported_missing_only_if_terragrunt_apply_would_fail() {
    let units = AppliedUnits::refreshed();
    let (path, mock) = (
        "live/app/terragrunt.hcl",
        r#"mock_outputs = { other = "m" }"#,
    );
    // The unit's `terragrunt.hcl`, changed to read the output `other` instead of `vpc_id`.
    let original = units
        .workspace
        .read(path)
        .replace("outputs.vpc_id", "outputs.other");
    let merged = r#"mock_outputs_merge_strategy_with_state = "shallow""#;
    let only_plan = r#"mock_outputs_allowed_terraform_commands = ["plan"]"#;
    for (arguments, is_broken) in [
        // By default, mocks are ignored once the dependency has any outputs.
        (vec![mock], true),
        // Merging adds the mock to the real outputs.
        (vec![mock, merged], false),
        // The mock isn't allowed during an apply.
        (vec![mock, merged, only_plan], true),
    ] {
        // Insert the arguments into the `dependency` block, above its `config_path`.
        let arguments = format!("{}\n  config_path", arguments.join("\n"));
        units
            .workspace
            .write(path, original.replace("config_path", &arguments));
        let checked = run_binary(units.gantrycd_ls("").args(["check", "--format=json"]));
        let applied = units
            .terragrunt("live/app")
            .args(["apply", "-auto-approve"])
            .output();
        let is_reported = !findings(&checked).is_empty();
        let apply_fails = !applied.unwrap().status.success();
        assert_eq!(is_reported, is_broken, "{arguments}");
        assert_eq!(apply_fails, is_broken, "{arguments}");
    }
}

#[test]
#[ignore = "needs Terragrunt and OpenTofu"]
fn module_in_the_terragrunt_cache_is_used_until_its_version_changes() {
    let units = AppliedUnits::create();
    let workspace = &units.workspace;
    // Switch `live/network` to a remote module that lacks `vpc_id`, and define that output in the
    // unit's own file instead. Refreshing makes Terragrunt copy both into its cache.
    let catalog = crate::refresh::Example::empty();
    catalog.write("network/main.tf", "output \"subnet_id\" { value = 1 }\n");
    git::run(catalog.root(), "init");
    git::commit_all(catalog.root());
    git::run(catalog.root(), "tag network/v1");
    let path = "live/network/terragrunt.hcl";
    let source = format!(
        "git::file://{}//network?ref=network/v1",
        catalog.root().display()
    );
    workspace.write(
        path,
        workspace
            .read(path)
            .replace("../../modules/network", &source),
    );
    workspace.write("live/network/own.tf", "output \"vpc_id\" { value = 1 }\n");
    tools::run(units.gantrycd_ls("").args(["refresh", "live/network"]));
    let check = || run_binary(units.gantrycd_ls("").args(["check", "--format=json"]));
    assert_eq!(findings(&check()), [""; 0]);

    // Terragrunt's cache still has a copy of the deleted file, which must be ignored.
    workspace.remove("live/network/own.tf");
    assert_eq!(findings(&check()), BROKEN_READER);
    // Change the source's `ref` to `network/v2`. The cached module now has the wrong version, so
    // its outputs are unknown.
    workspace.write(path, workspace.read(path).replace("/v1", "/v2"));
    assert_eq!(findings(&check()), [""; 0]);
    let text = run_binary(units.gantrycd_ls("").arg("check")).out;
    assert!(
        text.contains("run `gantrycd-ls refresh --modules`"),
        "{text}"
    );
}

/// Creates the unit `a` and a fake `terragrunt` that reports `version` and runs `script` for `state
/// pull`. In the script, `STATE` stands for the path of a valid state file.
fn with_fake_terragrunt(version: &str, script: &str) -> World {
    let world = World::new(&[]);
    let unit = indoc! {r#"
        terraform { source = "tfr:///shop/bucket/aws" }
        remote_state { backend = "s3" }
    "#};
    world.workspace.write("a/terragrunt.hcl", unit);
    world.state("a", &bucket("arn:aws:s3:::a", 1));
    let state = world.outside.path("states/a.json");
    let script = script.replace("STATE", state.to_str().unwrap());
    // `run` is only used to list workspaces. The fake fails unless prompts and the creation of
    // backends are turned off.
    let fake = formatdoc! {r#"
        #!/bin/sh
        [ "$1" = --version ] && exec echo 'terragrunt version {version}'
        [ "$1" = run ] && exec echo '* default'
        [ "$1 $2 $TG_NON_INTERACTIVE $TG_BACKEND_BOOTSTRAP" = 'state pull true false' ] || exit 9
        {script}
    "#};
    world.outside.write("bin/terragrunt", fake);
    fs::set_permissions(
        world.outside.path("bin/terragrunt"),
        fs::Permissions::from_mode(0o755),
    )
    .unwrap();
    world
}

#[test]
fn terragrunt_older_than_0_87_is_refused() {
    for (version, is_refused) in [
        ("v0.86.2", true),
        ("v0.87.0", false),
        ("1.0.6", false),
        // A version that can't be parsed is accepted.
        ("latest", false),
    ] {
        let world = with_fake_terragrunt(version, "cat STATE");
        let run = world.run(&["refresh", "--all"]);
        let message = "Terragrunt 0.86.2 creates missing state buckets without asking";
        assert_eq!(run.err.contains(message), is_refused, "{run:?}");
        assert_eq!(world.cached("a").is_none(), is_refused, "{run:?}");
        assert_eq!(world.call_count(), 0, "`tofu` ran");
    }
}

#[test]
fn stdout_of_terragrunt_state_pull_must_contain_exactly_one_complete_state() {
    // Each case has the script for `state pull`, and a fragment of what `refresh` should print.
    for (script, expected) in [
        // Text around the state, such as the output of hooks, is skipped.
        (
            r#"printf '{"version": 1}'; cat STATE; echo '}'"#,
            "1 of 1 stack refreshed",
        ),
        // The output is JSON, but contains no state.
        (r#"echo '{"version": 1}'"#, "1 without state yet"),
        // The state is truncated.
        ("head -c 400 STATE", "1 unreadable"),
        // There are two states, and `sed` changes the lineage of the second from `of ARN` to
        // `from ARN`.
        ("cat STATE; sed s/of/from/ STATE", "1 unreadable"),
        // Terragrunt fails, and the failure is classified as "other".
        ("echo 'ERROR run terragrunt init' >&2; exit 1", "1 other"),
    ] {
        let world = with_fake_terragrunt("v1.0.0", script);
        let run = world.run(&["refresh", "a"]);
        assert!(
            format!("{}{}", run.out, run.err).contains(expected),
            "{script}: {run:?}"
        );
        assert!(!format!("{run:?}").contains(crate::refresh::SECRET));
    }
}

#[test]
fn fetching_a_unit_requires_the_init_flag_if_initializing_its_backend_creates_state() {
    let world = with_fake_terragrunt("v1.0.0", "cat STATE");
    // Change the unit's backend from `s3` to `kubernetes`. Terragrunt always initializes the
    // backend, which for `kubernetes` creates empty state.
    let path = "a/terragrunt.hcl";
    world
        .workspace
        .write(path, world.workspace.read(path).replace("s3", "kubernetes"));
    let run = world.run(&["refresh", "--all"]);
    assert!(
        world.cached("a").is_none() && run.err.contains("use `--init`"),
        "{run:?}"
    );
    world.run(&["refresh", "--all", "--init"]);
    assert!(world.cached("a").is_some());
}
