//! Tests for finding the stacks in a project, and for pairing each with its state file and each
//! resource instance with its block. A stack in a non-default Terraform workspace is named
//! `DIRECTORY@WORKSPACE`. `.gantrycd/state` holds cached copies of fetched state.
//!
//! In the fixtures, `#- path` starts a file. A line such as `aws_vpc.v id=x` is a resource instance
//! in a state file, and the value after `id=` doesn't matter here.

use gantrycd_base::text::Source;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Returns `NAME: STATE_PATH` for each stack in the fixture, or `NAME: -` if it has no state.
fn stacks(text: &str) -> Vec<String> {
    let snapshot = Fixture::new(text).snapshot();
    let lines = snapshot.stacks.plan_all().map(|stack| match &stack.state {
        Some(state) => format!("{}: {}", stack.name, snapshot.relative(&state.path)),
        None => format!("{}: -", stack.name),
    });
    lines.collect()
}

/// Returns the fixture text for a state file without resources. All versions of one state share a
/// `lineage`, and a newer version has a higher `serial`.
fn state_file(path: &str, lineage: &str, serial: u32) -> String {
    formatdoc! {r#"
        #- {path}
        {{"version": 4, "lineage": "{lineage}", "serial": {serial}, "resources": []}}
    "#}
}

#[test]
fn each_terraform_workspace_and_standalone_state_file_is_a_stack() {
    assert_eq!(
        stacks(indoc! {"
            #- main.tf
            #- terraform.tfstate.d/dev/terraform.tfstate
            aws_vpc.v id=x
            #- terraform.tfstate.d/prod/terraform.tfstate
            aws_vpc.v id=y
            #- a/main.tf
            #- a/terraform.tfstate
            aws_vpc.v id=a
            #- a/terraform.tfstate.d/dev/terraform.tfstate
            aws_vpc.v id=b
            #- states/net-443.tfstate
            aws_vpc.v id=c
            #- states/net-22.tfstate
            aws_vpc.v id=d
        "}),
        [
            ".@dev: terraform.tfstate.d/dev/terraform.tfstate",
            ".@prod: terraform.tfstate.d/prod/terraform.tfstate",
            "a: a/terraform.tfstate",
            "a@dev: a/terraform.tfstate.d/dev/terraform.tfstate",
            "states/net-22: states/net-22.tfstate",
            "states/net-443: states/net-443.tfstate",
        ]
    );
}

#[test]
fn local_backend_path_selects_the_state_file() {
    assert_eq!(
        stacks(indoc! {r#"
            #- live/net/main.tf
            terraform {
              backend "local" {
                path = "../../states/net.tfstate"
              }
            }
            #- live/net/terraform.tfstate
            aws_vpc.left_behind id=x
            #- live/dns/main.tf
            terraform {
              backend "local" {
                path = "dns.state"
              }
            }
            #- live/dns/dns.state
            {"version": 4, "serial": 1, "lineage": "dns", "resources": []}
            #- states/net.tfstate
            aws_vpc.v id=x
        "#}),
        [
            "live/dns: live/dns/dns.state",
            "live/net: states/net.tfstate",
        ]
    );
}

#[test]
fn older_serial_of_the_same_state_is_not_a_separate_stack() {
    let files = [
        state_file("a-old.tfstate", "l", 3),
        state_file("a.tfstate", "l", 4),
        // A standalone state file is only compared with those in its own directory.
        state_file("b/a.tfstate", "l", 3),
    ];
    assert_eq!(
        stacks(&files.concat()),
        ["a: a.tfstate", "b/a: b/a.tfstate"]
    );
    // A copy of a root module's state isn't a stack either, even in another directory.
    let files = [
        "#- a/main.tf\n",
        &state_file("a/terraform.tfstate", "l", 4),
        &state_file("backup/a/terraform.tfstate", "l", 3),
        "#- c/main.tf\n",
        // A root module keeps its own state, even if another one has the same lineage.
        &state_file("c/terraform.tfstate", "l", 4),
        // A standalone copy isn't a stack even if it has a higher serial.
        &state_file("old.tfstate", "l", 5),
    ];
    assert_eq!(
        stacks(&files.concat()),
        ["a: a/terraform.tfstate", "c: c/terraform.tfstate"]
    );
}

#[test]
fn backup_of_a_state_file_is_not_a_separate_stack() {
    // Copies are recognized by their lineage, which the files in `c` don't have.
    let files: [&str; _] = [
        &state_file("a/before.tfstate", "a", 3),
        "#- a/main.tf\n",
        &state_file("a/terraform.tfstate", "a", 4),
        &state_file("b/before.tfstate", "b", 9),
        &state_file("b/terraform.tfstate.d/dev/terraform.tfstate", "b", 4),
        &state_file("c/x.tfstate", "", 1),
        &state_file("c/y.tfstate", "", 1),
    ];
    assert_eq!(
        stacks(&files.concat()),
        [
            "a: a/terraform.tfstate",
            "b@dev: b/terraform.tfstate.d/dev/terraform.tfstate",
            "c/x: c/x.tfstate",
            "c/y: c/y.tfstate",
        ]
    );
}

/// Terraform writes `errored.tfstate` when it fails to save state. The file replaces the state with
/// the same lineage if it has a higher serial.
#[test]
fn errored_tfstate_replaces_an_older_state_with_the_same_lineage() {
    let cached_state = indoc! {r#"
        #- .gantrycd/state/c.json
        {"version": 1, "name": "c@prod", "state": {"serial": 4, "lineage": "remote"}, "resources": []}
    "#};
    let files = [
        "#- a/main.tf\n",
        &state_file("a/errored.tfstate", "dev", 5),
        &state_file("a/terraform.tfstate", "default", 9),
        &state_file("a/terraform.tfstate.d/dev/terraform.tfstate", "dev", 4),
        "#- b/main.tf\n",
        // This one is older than the saved state, so it's ignored.
        &state_file("b/errored.tfstate", "dev", 3),
        &state_file("b/terraform.tfstate.d/dev/terraform.tfstate", "dev", 4),
        "#- c/main.tf\n",
        // This one is newer than the cached state of `c@prod`.
        &state_file("c/errored.tfstate", "remote", 5),
        cached_state,
        // With no other state, this becomes the directory's state.
        &state_file("d/errored.tfstate", "d", 1),
    ];
    assert_eq!(
        stacks(&files.concat()),
        [
            "a: a/terraform.tfstate",
            "a@dev: a/errored.tfstate",
            "b@dev: b/terraform.tfstate.d/dev/terraform.tfstate",
            "c@prod: c/errored.tfstate",
            "d: d/errored.tfstate",
        ]
    );
}

/// Only `a` is paired with the state in its `workspace_dir`. `b` and `c` name the same directory,
/// `d` names an unknown one, and `e` uses another backend, so those state files become stacks of
/// their own.
#[test]
fn state_in_a_workspace_dir_is_assigned_to_a_stack_only_if_no_other_backend_names_it() {
    let backend = |directory: &str| {
        formatdoc! {r#"
            terraform {{
              backend "local" {{
                workspace_dir = {directory}
              }}
            }}
        "#}
    };
    let own = backend(r#""ws""#);
    let shared = backend(r#""../states/b""#);
    let unknown = backend("var.x");
    let in_s3 = backend(r#""../states/e/""#).replace(r#""local""#, r#""s3""#);
    assert_eq!(
        stacks(&formatdoc! {"
            #- a/main.tf
            {own}
            #- a/terraform.tfstate
            aws_vpc.v id=a
            #- a/ws/dev/terraform.tfstate
            aws_vpc.v id=b
            #- b/main.tf
            {shared}
            #- states/b/dev/terraform.tfstate
            aws_vpc.v id=c
            #- c/main.tf
            {shared}
            #- states/b/prod/terraform.tfstate
            aws_vpc.v id=d
            #- d/main.tf
            {unknown}
            #- d/ws/dev/terraform.tfstate
            aws_vpc.v id=e
            #- e/main.tf
            {in_s3}
            #- states/e/dev/terraform.tfstate
            aws_vpc.v id=f
        "}),
        [
            "a: a/terraform.tfstate",
            "a@dev: a/ws/dev/terraform.tfstate",
            "b: -",
            "c: -",
            "d: -",
            "d/ws/dev: d/ws/dev/terraform.tfstate",
            "e: -",
            "states/b/dev: states/b/dev/terraform.tfstate",
            "states/b/prod: states/b/prod/terraform.tfstate",
            "states/e/dev: states/e/dev/terraform.tfstate",
        ]
    );
}

#[test]
fn editing_workspace_dir_reassigns_its_state_files_to_the_stack() {
    let backend = |directory: &str| {
        formatdoc! {r#"
            terraform {{
              backend "local" {{
                workspace_dir = "{directory}"
              }}
            }}
        "#}
    };
    let fixture = Fixture::new(&formatdoc! {"
        #- a/main.tf
        {}
        #- a/ws/dev/terraform.tfstate
        aws_vpc.v id=a
    ", backend("other")});
    let mut workspace = fixture.workspace();
    let mut stacks_after_edit = |directory: &str| {
        let text = Source::new(&backend(directory));
        workspace.open_document(&fixture.path("a/main.tf"), text);
        let snapshot = gantrycd_analysis::analyze(&mut workspace);
        let names = snapshot.stacks.plan_all().map(|it| it.name.to_string());
        names.collect::<Vec<_>>()
    };
    assert_eq!(stacks_after_edit("other"), ["a", "a/ws/dev"]);
    assert_eq!(stacks_after_edit("ws"), ["a@dev"]);
}

/// `terraform show -json` can print a state or a plan. The state is preferred (`a`), and a plan is
/// the fallback (`b`). The output is ignored without configuration next to it (`c`), and is also
/// recognized when saved as `terraform.tfstate` (`d`).
#[test]
fn show_json_output_next_to_configuration_is_used_as_state() {
    let show = r#"{"format_version": "1.0", "values": {"root_module": {}}}"#;
    let plan = r#"{"format_version": "1.2", "planned_values": {}}"#;
    assert_eq!(
        stacks(&formatdoc! {r#"
            #- a/main.tf
            #- a/plan.json
            {plan}
            #- a/show.json
            {show}
            #- b/main.tf
            #- b/plan.json
            {plan}
            #- b/package.json
            {{"name": "x"}}
            #- c/show.json
            {show}
            #- d/main.tf
            #- d/terraform.tfstate
            {show}
        "#}),
        ["a: a/show.json", "b: b/plan.json", "d: d/terraform.tfstate"]
    );
    // The output doesn't say which workspace it came from, so it's ignored here.
    assert_eq!(
        stacks(&formatdoc! {"
            #- main.tf
            #- show.json
            {show}
            #- terraform.tfstate.d/dev/terraform.tfstate
            aws_vpc.v id=x
        "}),
        [".@dev: terraform.tfstate.d/dev/terraform.tfstate"]
    );
}

#[test]
fn show_json_beside_a_called_module_is_ignored() {
    let show = r#"{"format_version": "1.0", "values": {"root_module": {}}}"#;
    assert_eq!(
        stacks(&formatdoc! {r#"
            #- a/main.tf
            module "m" {{
              source = "./m"
            }}
            #- a/m/main.tf
            #- a/m/state.json
            {show}
        "#}),
        ["a: -"]
    );
}

/// The path of the cache file and its `directory` field are irrelevant. Stack `a` keeps its local
/// state, which has the same lineage and is newer.
#[test]
fn cached_state_is_matched_to_a_stack_by_the_name_inside_it_rather_than_its_path() {
    let cached_state = |name: &str, serial: u32| {
        format!(
            r#"{{"version": 1, "name": "{name}", "directory": "x", "workspace": "default", "state": {{"path": "p", "format": "state-v4", "serial": {serial}, "lineage": "{name}/terraform.tfstate"}}, "resources": []}}"#
        )
    };
    let older_than_local = cached_state("a", 0);
    let for_b = cached_state("b", 7);
    let without_directory = cached_state("elsewhere@prod", 7);
    assert_eq!(
        stacks(&formatdoc! {"
            #- a/main.tf
            #- a/terraform.tfstate
            aws_vpc.v id=x
            #- b/main.tf
            #- .gantrycd/state/a.json
            {older_than_local}
            #- .gantrycd/state/deep/b.json
            {for_b}
            #- .gantrycd/state/c.json
            {without_directory}
        "}),
        [
            "a: a/terraform.tfstate",
            "b: .gantrycd/state/deep/b.json",
            "elsewhere@prod: .gantrycd/state/c.json",
        ]
    );
}

#[test]
fn resource_instances_in_state_are_linked_to_their_blocks() {
    let fixture = Fixture::new(indoc! {r#"
        #- a/main.tf
        module "one" {
          source = "../m"
        }
        module "installed" {
          source  = "example/m/aws"
          version = "1.0"
        }
        resource "aws_vpc" "counted" {
          count = 2
        }
        data "aws_vpc" "d" {}
        #- a/.terraform/modules/modules.json
        {"Modules": [{"Key": "installed", "Source": "registry.terraform.io/example/m/aws", "Version": "1.0.0", "Dir": ".terraform/modules/installed"}]}
        #- a/.terraform/modules/installed/main.tf
        resource "aws_vpc" "v" {}
        #- m/main.tf
        module "two" {
          source = "./n"
        }
        #- m/n/main.tf
        # a first line
        resource "aws_vpc" "v" {}
        #- a/terraform.tfstate
        aws_vpc.counted[0] id=a
        aws_vpc.counted[1] id=b
        aws_vpc.gone id=c
        data.aws_vpc.d
        module.one["x"].module.two[0].aws_vpc.v id=d
        module.installed.aws_vpc.v id=e
        module.gone.aws_vpc.v id=f
    "#});
    let snapshot = fixture.snapshot();
    let stack = snapshot.stacks.plan_at(0);
    // Each instance is listed with the file and line of its block, or `-` if it has none.
    let lines: Vec<_> = stack
        .rows
        .indices()
        .map(|row| {
            let address = stack.address(row);
            match &stack.rows[row].resource_id {
                Some(resource_id) => {
                    let declared = stack.resource(*resource_id).base();
                    let file = &declared.file;
                    let at = declared.block().header.start;
                    let line = file.source().position(at, Default::default()).line + 1;
                    format!("{address} {}:{line}", snapshot.relative(&file.path))
                }
                None => format!("{address} -"),
            }
        })
        .collect();
    assert_eq!(
        lines,
        [
            "aws_vpc.counted[0] a/main.tf:8",
            "aws_vpc.counted[1] a/main.tf:8",
            "aws_vpc.gone -",
            "data.aws_vpc.d a/main.tf:11",
            r#"module.one["x"].module.two[0].aws_vpc.v m/n/main.tf:2"#,
            "module.installed.aws_vpc.v a/.terraform/modules/installed/main.tf:1",
            "module.gone.aws_vpc.v -",
        ]
    );
}

#[test]
fn discovery_terminates_on_modules_that_call_each_other() {
    let found = stacks(indoc! {r#"
        #- a/main.tf
        module "b" {
          source = "../b"
        }
        #- b/main.tf
        module "a" {
          source = "../a"
        }
        module "self" {
          source = "../b"
        }
        #- b/terraform.tfstate
        aws_vpc.v id=x
    "#});
    assert_eq!(found, ["b: b/terraform.tfstate"]);
}
