//! Tests that when a stack can't be fully analyzed, commands say what is missing and what to do
//! next. Also tests that `status` hides credentials, and that `check` groups dependency cycles.

use gantrycd_support::example::Example;
use gantrycd_support::terraform::write_files;
use indoc::{formatdoc, indoc};

use super::{json, run};

/// Creates a workspace from a string in which each `#- PATH` line starts a file.
fn workspace(files: &str) -> Example {
    let workspace = Example::empty();
    write_files(workspace.root(), files);
    workspace
}

/// Returns a complete S3 backend with this state key.
fn backend(key: &str) -> String {
    formatdoc! {r#"
        terraform {{
          backend "s3" {{
            bucket = "b"
            key = "{key}"
          }}
        }}
    "#}
}

/// Returns a `terraform_remote_state` block that reads the state of a [`backend`] with this key.
fn reader(name: &str, key: &str) -> String {
    formatdoc! {r#"
        data "terraform_remote_state" "{name}" {{
          backend = "s3"
          config = {{ bucket = "b", key = "{key}" }}
        }}
    "#}
}

#[test]
fn status_suggests_the_next_step_for_each_stack() {
    let workspace = workspace(&formatdoc! {r#"
        #- complete/main.tf
        {backend}
        #- done/terraform.tfstate
        {{"version": 4, "resources": []}}
        #- envs/main.tf
        {backend}locals {{ name = terraform.workspace }}
        #- it's local/main.tf
        provider "aws" {{}}
        resource "aws_vpc" "v" {{}}
        #- partial/main.tf
        terraform {{
          backend "s3" {{ key = var.key }}
        }}
        #- tagged/main.tf
        terraform {{
          cloud {{
            organization = "o"
            workspaces {{ tags = ["t"] }}
          }}
        }}
    "#, backend = backend("k")});
    let status = run(workspace.root(), &["status"]).out;
    // `tagged` needs the same advice as `envs`, so it is listed below it instead of on its own
    // line.
    assert!(status.contains("--all-workspaces`\n  same for 1 more stack:\n    tagged\n"));
    // Keep only the advice on each stack's line. The stacks are `complete`, `done`, `envs`, `it's
    // local` and `partial`, in that order. `done` has state, so it needs no advice.
    let steps = status
        .lines()
        .filter(|line| !line.starts_with(' '))
        .map(|line| {
            line.split_once("; ")
                .or_else(|| line.split_once("no state, and "))
        })
        .map(|parts| parts.map(|it| it.1));
    assert_eq!(
        Vec::from_iter(steps),
        [
            Some(
                "nothing has been fetched from its backend yet: \
                 run `gantrycd-ls refresh complete`"
            ),
            None,
            Some(
                "its state may be in other Terraform workspaces: \
                 run `gantrycd-ls refresh envs --all-workspaces`"
            ),
            Some(
                "no remote backend to fetch it from. If it's deployed, \
                 run `gantrycd-ls import-state \"it's local\" FILE`"
            ),
            Some(
                "the backend is missing `bucket`, and has an unknown value for `key`: \
                 in gantrycd.hcl, add \
                 `stack \"partial\" { backend_config = { bucket = \"BUCKET\", key = \"KEY\" } }`"
            ),
        ]
    );
}

#[test]
fn status_omits_credentials_from_backend_addresses() {
    let workspace = Example::empty();
    // Each case is a backend type, an argument, its value, and the address that should be shown.
    let backends = [
        (
            "http",
            "address",
            "https://u:SECRET@h.test/a?token=SECRET",
            Some("http:h.test/a"),
        ),
        // With a `/` in the password, it is unclear where the host starts, so nothing is shown.
        ("http", "address", "https://u:SECRET/x@h.test/a", None),
        (
            "pg",
            "conn_str",
            "host=h dbname=d password=a://SECRET",
            Some("pg:dbname=d&host=h/terraform_remote_state/states/default"),
        ),
    ];
    for (kind, name, value, expected) in backends {
        // `run` fails the test if this string appears anywhere in the output.
        let value = value.replace("SECRET", "not-a-real-secret");
        workspace.write(
            "main.tf",
            formatdoc! {r#"
                terraform {{
                  backend "{kind}" {{ {name} = "{value}" }}
                }}
            "#},
        );
        let status = json(&run(workspace.root(), &["status", "--format", "json"]));
        assert_eq!(status["stacks"][0]["backend"]["address"].as_str(), expected);
    }
}

/// Atmos is a Terraform wrapper whose configuration we can't read, so `refresh` wouldn't help.
#[test]
fn commands_recommend_import_state_in_an_atmos_repository() {
    let workspace = workspace(indoc! {r#"
        #- atmos.yaml
        #- stacks/dev.yaml
        #- components/vpc/main.tf
        resource "aws_vpc" "v" {}
        #- pulled.txt
        {"version": 4, "serial": 1, "lineage": "l", "resources": []}
    "#});
    for command in [
        &["check"][..],
        &["status"],
        &["refresh", "--all"],
        &["init"],
    ] {
        let done = run(workspace.root(), command);
        let text = done.out + &done.err;
        let advice = "Atmos files aren't supported, so import each stack's state with \
                      `gantrycd-ls import-state STACK FILE`, or check a plan with `--plan`";
        assert!(
            text.contains(advice) && !text.contains("refresh --all"),
            "{text}"
        );
    }
    let affected = run(workspace.root(), &["affected", "stacks/dev.yaml"]);
    assert!(affected.err.contains("Use Atmos to find"), "{affected:?}");

    // Following the advice from `status` gives the stack its state.
    let status = run(workspace.root(), &["status"]).out;
    assert!(status.contains("import-state components/vpc@NAME FILE"));
    let import = ["import-state", "components/vpc@dev", "pulled.txt"];
    assert_eq!(run(workspace.root(), &import).code, Some(0));
    let checked = run(workspace.root(), &["check"]).out;
    assert!(!checked.contains("there is no state for"));
}

#[test]
fn affected_warns_about_configuration_files_that_no_stack_uses() {
    let workspace = workspace(&formatdoc! {r#"
        #- app/main.tf
        {backend}variable "kind" {{}}
        module "m" {{ source = "../modules/${{var.kind}}" }}
        #- app/prod.conf
        key = "x"
        #- env/prod.tfvars
        size = 2
        #- modules/queue/main.tf
        resource "aws_sqs_queue" "q" {{}}
    "#, backend = backend("app")});
    // Each case is a changed file, the affected stacks, and part of the warning if one is expected.
    for (file, stacks, advice) in [
        // No stack is known to load these, so the warning names the setting or tool that may be
        // missing.
        ("env/prod.tfvars", "", "var_files ="),
        ("env/deleted.tfvars.json", "", "var_files ="),
        ("app/prod.conf", "app\n", "backend_files ="),
        ("env/deleted.tfbackend", "", "backend_files ="),
        ("env/deleted/backend.hcl", "", "backend_files ="),
        ("live/root.hcl", "", "Terragrunt"),
        ("stack.tm.hcl", "", "Terramate"),
        // These may belong to `app`: one is in its directory, and its module source is computed.
        ("app/own.tfvars", "app\n", ""),
        ("modules/queue/main.tf", "app\n", ""),
        // These aren't deployed configuration, so there is nothing to warn about.
        ("README.md", "", ""),
        ("app/tests/a.tftest.hcl", "app\n", ""),
        ("docs/site.yaml", "", ""),
    ] {
        let done = run(workspace.root(), &["affected", file]);
        assert_eq!((done.code, &*done.out), (Some(0), stacks), "{file}");
        let expects_warning = !advice.is_empty();
        let has_warning = done
            .err
            .starts_with(&format!("warning: no stack is known to use {file}. "));
        assert!(
            has_warning == expects_warning && done.err.contains(advice),
            "{file}: {done:?}"
        );
    }
}

#[test]
fn explain_and_graph_say_why_a_remote_state_reference_is_unresolved() {
    let main = backend("app")
        + "variable \"env\" {}\n"
        + &reader("net", "net-${var.env}")
        + &reader("db", "db");
    let workspace = workspace(&format!("#- app/main.tf\n{main}"));
    for (name, reason) in [
        (
            "net",
            "unresolved: the block has an unknown value for `key`: `var.env` has no default",
        ),
        (
            "db",
            "unresolved: no stack in this workspace owns the state s3:b/db",
        ),
    ] {
        let address = format!("app/data.terraform_remote_state.{name}");
        let explained = run(workspace.root(), &["explain", &address]).out;
        assert!(
            explained.contains(reason) && !explained.contains("no identity rules"),
            "{explained}"
        );
    }
    let drawn = run(workspace.root(), &["graph", "--format", "dot"]);
    assert!(
        drawn
            .err
            .contains("omits 2 remote state references whose upstream stack wasn't found"),
        "{drawn:?}"
    );
    let graph = json(&run(workspace.root(), &["graph", "--format", "json"]));
    // The reasons are for `db` and `net`, in that order.
    let readers = graph["readers_without_owner"].as_array().unwrap().iter();
    let codes = readers.map(|it| it["reasons"][0]["code"].as_str().unwrap());
    assert_eq!(Vec::from_iter(codes), ["no-stack", "unknown-address"]);
}

#[test]
fn text_output_reports_each_group_of_cyclic_stacks_once() {
    let workspace = Example::empty();
    // Within each group, every stack reads the state of all the others.
    for group in [&["a", "b", "c"][..], &["x", "y"]] {
        for name in group {
            let readers = group
                .iter()
                .filter(|it| *it != name)
                .map(|it| reader(it, it));
            workspace.write(
                &format!("{name}/main.tf"),
                backend(name) + &String::from_iter(readers),
            );
        }
    }
    let text = run(workspace.root(), &["check"]).out;
    assert_eq!(
        text.matches("warning[dependency-cycle]").count(),
        2,
        "{text}"
    );
    for part in [
        "6 data sources form dependency cycles between stacks `a`, `b` and `c`\n",
        "0 errors, 2 warnings",
    ] {
        assert!(text.contains(part), "{text}");
    }
    // JSON has a finding for each data source: six in the first group and two in the second.
    let report = json(&run(workspace.root(), &["check", "--format", "json"]));
    assert_eq!(report["findings"].as_array().unwrap().len(), 8);
    assert_eq!(report["summary"]["warnings"], 8);
}
