use gantrycd_base::text::Source;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// `name: state format` for each stack, with `-` for none.
fn stacks(text: &str) -> Vec<String> {
    let snapshot = Fixture::new(text).snapshot();
    let lines = snapshot.stacks.plan_all().map(|stack| match &stack.state {
        Some(state) => format!("{}: {}", stack.name, snapshot.relative(&state.path)),
        None => format!("{}: -", stack.name),
    });
    lines.collect()
}

#[test]
fn workspaces_and_named_states() {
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
fn the_file_that_a_local_backend_names() {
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
fn an_older_state_is_not_a_stack() {
    let state = |serial| {
        format!(r#"{{"version": 4, "lineage": "l", "serial": {serial}, "resources": []}}"#)
    };
    assert_eq!(
        stacks(&formatdoc! {"
            #- a-old.tfstate
            {}
            #- a.tfstate
            {}
            #- b/a.tfstate
            {}
        ", state(3),
        state(4),
        state(3)}),
        ["a: a.tfstate", "b/a: b/a.tfstate"]
    );
    // The same for a copy in another directory.
    assert_eq!(
        stacks(&formatdoc! {"
            #- a/main.tf
            #- a/terraform.tfstate
            {}
            #- backup/a/terraform.tfstate
            {}
            #- c/main.tf
            #- c/terraform.tfstate
            {}
            #- old.tfstate
            {}
        ", state(4),
        state(3),
        state(4),
        state(5)}),
        ["a: a/terraform.tfstate", "c: c/terraform.tfstate"]
    );
}

#[test]
fn a_copy_of_a_state_is_not_a_stack() {
    let state = |lineage, serial| {
        format!(r#"{{"version": 4, "lineage": "{lineage}", "serial": {serial}, "resources": []}}"#)
    };
    let nameless = r#"{"version": 4, "lineage": "", "serial": 1, "resources": []}"#;
    assert_eq!(
        stacks(&formatdoc! {"
            #- a/before.tfstate
            {}
            #- a/main.tf
            #- a/terraform.tfstate
            {}
            #- b/before.tfstate
            {}
            #- b/terraform.tfstate.d/dev/terraform.tfstate
            {}
            #- c/x.tfstate
            {nameless}
            #- c/y.tfstate
            {nameless}
        ", state("a", 3),
        state("a", 4),
        state("b", 9),
        state("b", 4)}),
        [
            "a: a/terraform.tfstate",
            "b@dev: b/terraform.tfstate.d/dev/terraform.tfstate",
            "c/x: c/x.tfstate",
            "c/y: c/y.tfstate",
        ]
    );
}

#[test]
fn an_errored_state_belongs_to_the_workspace_of_its_lineage() {
    let state = |lineage, serial| {
        format!(r#"{{"version": 4, "lineage": "{lineage}", "serial": {serial}, "resources": []}}"#)
    };
    let inventory = |name| {
        format!(
            r#"{{"version": 1, "name": "{name}", "state": {{"serial": 4, "lineage": "remote"}}, "resources": []}}"#
        )
    };
    assert_eq!(
        stacks(&formatdoc! {"
            #- a/main.tf
            #- a/errored.tfstate
            {}
            #- a/terraform.tfstate
            {}
            #- a/terraform.tfstate.d/dev/terraform.tfstate
            {}
            #- b/main.tf
            #- b/errored.tfstate
            {}
            #- b/terraform.tfstate.d/dev/terraform.tfstate
            {}
            #- c/main.tf
            #- c/errored.tfstate
            {}
            #- .gantrycd/state/c.json
            {}
            #- d/errored.tfstate
            {}
        ", state("dev", 5),
        state("default", 9),
        state("dev", 4),
        state("dev", 3),
        state("dev", 4),
        state("remote", 5),
        inventory("c@prod"),
        state("d", 1)}),
        [
            "a: a/terraform.tfstate",
            "a@dev: a/errored.tfstate",
            "b@dev: b/terraform.tfstate.d/dev/terraform.tfstate",
            "c@prod: c/errored.tfstate",
            "d: d/errored.tfstate",
        ]
    );
}

#[test]
fn workspace_dir_of_a_local_backend() {
    let backend = |named: &str| {
        formatdoc! {r#"
            terraform {{
              backend "local" {{
                workspace_dir = {named}
              }}
            }}
        "#}
    };
    assert_eq!(
        stacks(&formatdoc! {"
            #- a/main.tf
            {}#- a/terraform.tfstate
            aws_vpc.v id=a
            #- a/ws/dev/terraform.tfstate
            aws_vpc.v id=b
            #- b/main.tf
            {}#- states/b/dev/terraform.tfstate
            aws_vpc.v id=c
            #- c/main.tf
            {1}#- states/b/prod/terraform.tfstate
            aws_vpc.v id=d
            #- d/main.tf
            {}#- d/ws/dev/terraform.tfstate
            aws_vpc.v id=e
            #- e/main.tf
            {}#- states/e/dev/terraform.tfstate
            aws_vpc.v id=f
        ", backend("\"ws\""),
        backend("\"../states/b\""),
        backend("var.x"),
        backend("\"../states/e/\"").replace("\"local\"", "\"s3\"")}),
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
fn an_edit_of_workspace_dir_is_detected() {
    let backend = |named: &str| {
        formatdoc! {r#"
            terraform {{
              backend "local" {{
                workspace_dir = "{named}"
              }}
            }}
        "#}
    };
    let fixture = Fixture::new(&formatdoc! {"
        #- a/main.tf
        {}#- a/ws/dev/terraform.tfstate
        aws_vpc.v id=a
    ", backend("other")});
    let mut workspace = fixture.workspace();
    let mut names = |named: &str| {
        let text = Source::new(&backend(named));
        workspace.open_document(&fixture.path("a/main.tf"), text);
        let snapshot = gantrycd_analysis::analyze(&mut workspace);
        let names = snapshot.stacks.plan_all().map(|it| it.name.to_string());
        names.collect::<Vec<_>>()
    };
    assert_eq!(names("other"), ["a", "a/ws/dev"]);
    assert_eq!(names("ws"), ["a@dev"]);
}

#[test]
fn show_json_beside_configuration_is_a_state() {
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
    // The output does not name its workspace.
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

#[test]
fn inventories_belong_to_the_stacks_that_they_name() {
    let inventory = |name: &str, serial: u32| {
        format!(
            r#"{{"version": 1, "name": "{name}", "directory": "x", "workspace": "default", "state": {{"path": "p", "format": "state-v4", "serial": {serial}, "lineage": "{name}/terraform.tfstate"}}, "resources": []}}"#
        )
    };
    assert_eq!(
        stacks(&formatdoc! {"
            #- a/main.tf
            #- a/terraform.tfstate
            aws_vpc.v id=x
            #- b/main.tf
            #- .gantrycd/state/a.json
            {}
            #- .gantrycd/state/deep/b.json
            {}
            #- .gantrycd/state/c.json
            {}
        ", inventory("a", 0),
        inventory("b", 7),
        inventory("elsewhere@prod", 7)}),
        [
            "a: a/terraform.tfstate",
            "b: .gantrycd/state/deep/b.json",
            "elsewhere@prod: .gantrycd/state/c.json",
        ]
    );
}

#[test]
fn rows_find_the_block_that_declares_them() {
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
fn recursive_modules_terminate() {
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
