//! Tests that every output reports its *coverage*: how many resources could be compared with those
//! in other stacks to find conflicts, why the rest couldn't, and which command would help. Each
//! thing that couldn't be checked, such as a stack without state, is called a *gap*.

use gantrycd_support::example::Example;
use gantrycd_support::git;
use indoc::indoc;
use serde_json::Value;

use crate::cli::{json, run};

/// A call to a registry module that isn't installed.
const UNINSTALLED_MODULE: &str = indoc! {r#"
    module "x" {
      source = "acme/bucket/aws"
      bucket = "shop-uploads"
    }
"#};
const BUCKET: &str = indoc! {r#"
    resource "aws_s3_bucket" "y" {
      bucket = "shop-logs"
    }
"#};

/// Writes a stack with an S3 backend and these blocks, but no state.
fn write_s3_stack(workspace: &Example, name: &str, blocks: &str) {
    let key = format!("key = {name:?}");
    workspace
        .stack(name)
        .backend("s3", &[r#"bucket = "st""#, &key, r#"region = "eu-west-1""#])
        .blocks(blocks)
        .write();
}

/// Caches a state for `stack` that contains these buckets, inside `module` if one is given.
fn import_state(workspace: &Example, stack: &str, module: Option<&str>, buckets: &[&str]) {
    let resources = buckets.iter().map(|name| {
        json!({
            "module": module, "mode": "managed", "type": "aws_s3_bucket", "name": "y",
            "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
            "instances": [{ "attributes": { "arn": format!("arn:aws:s3:::{name}") } }],
        })
    });
    let resources = Vec::from_iter(resources);
    let state = json!({ "version": 4, "serial": 1, "lineage": stack, "resources": resources });
    workspace.write("state.json", state.to_string());
    let done = run(workspace.root(), &["import-state", stack, "state.json"]);
    assert_eq!(done.code, Some(0), "{done:?}");
    workspace.remove("state.json");
}

/// Creates two stacks without state or installed modules. Only the bucket in `a` can be compared.
fn fresh_clone() -> Example {
    let workspace = Example::empty();
    write_s3_stack(&workspace, "a", &format!("{UNINSTALLED_MODULE}{BUCKET}"));
    write_s3_stack(&workspace, "b", UNINSTALLED_MODULE);
    workspace
}

/// Returns the `coverage` object from the JSON report.
fn coverage(workspace: &Example) -> Value {
    json(&run(workspace.root(), &["check", "--format", "json"]))["summary"]["coverage"].take()
}

/// Returns the reason code of each gap.
fn gap_reasons(workspace: &Example) -> Vec<String> {
    let coverage = coverage(workspace);
    let gaps = coverage["gaps"].as_array().unwrap().iter();
    Vec::from_iter(gaps.map(|gap| gap["reason"].as_str().unwrap().to_owned()))
}

#[test]
fn all_commands_and_formats_agree_on_which_resources_could_not_be_checked() {
    let workspace = fresh_clone();
    let output = |arguments: &[&str]| run(workspace.root(), arguments);
    let modules_gap = "Module not downloaded (stacks `a` and `b`), so at least 2 resources weren't \
        compared: run `gantrycd-ls refresh --modules`";
    let states_gap = "No state (stacks `a` and `b`), so findings may be missing: run \
        `gantrycd-ls refresh --all`";
    let details = output(&["check", "--details"]).out;
    assert!(
        details.starts_with(&format!("{modules_gap}\n{states_gap}\n0 errors")),
        "{details}"
    );
    let expected = json!({ "compared": 1, "total": 3, "gaps": [
        { "reason": "module-not-installed", "resources": 2, "stacks": 2, "stack_names": ["a", "b"],
          "command": "gantrycd-ls refresh --modules", "message": modules_gap },
        { "reason": "no-state", "resources": 0, "stacks": 2, "stack_names": ["a", "b"],
          "command": "gantrycd-ls refresh --all", "message": states_gap },
    ]});
    assert_eq!(coverage(&workspace), expected);
    for command in ["status", "graph"] {
        assert_eq!(
            json(&output(&[command, "--format", "json"]))["coverage"],
            expected
        );
    }
    let sarif = json(&output(&["check", "--format", "sarif"]));
    assert_eq!(sarif["runs"][0]["properties"]["coverage"], expected);
    for format in ["markdown", "junit", "github", "gitlab"] {
        let done = output(&["check", "--format", format]);
        let text = done.out + &done.err;
        assert!(text.contains("Compared 1 of 3 resources"), "{text}");
        assert!(text.contains("Module not downloaded"), "{text}");
    }
    let status = output(&["status"]).err;
    // `status` prints the reason and the command separately.
    assert!(
        modules_gap.split(": ").all(|it| status.contains(it)),
        "{status}"
    );
    // `explain` mentions the module too, whether it is asked about the stack or the module call.
    assert!(
        output(&["explain", "b"])
            .out
            .contains("so at least 1 resource wasn't compared")
    );
    assert_eq!(
        output(&["explain", "b/module.x"]).err,
        "`module.x` in stack `b` wasn't analyzed (module not downloaded)\n"
    );
    let page = output(&["graph", "--format", "html"]).out;
    assert!(page.contains("2 stacks (2 without state)"));
    assert!(page.contains("Compared 1 of 3 resources"));
}

#[test]
fn markdown_says_no_problems_only_if_everything_was_compared() {
    let workspace = fresh_clone();
    import_state(&workspace, "a", None, &["shop-logs"]);
    let headline = || {
        let page = run(workspace.root(), &["check", "--format", "markdown"]).out;
        page.lines().next().unwrap().to_owned()
    };
    // Caching one stack's state doesn't remove the advice for the other.
    let text = run(workspace.root(), &["check", "--details"]).out;
    let gap = "No state (stack `b`)";
    assert!(text.contains(gap), "{text}");

    // Both stacks now have state, but their module is still not installed.
    import_state(&workspace, "b", Some("module.x"), &["shop-uploads"]);
    assert_eq!(
        headline(),
        "## gantrycd-ls: no findings, but not everything was compared"
    );
    let status = json(&run(workspace.root(), &["status", "--format", "json"]));
    assert_eq!(
        status["stacks"][1]["next_step"]["command"],
        "gantrycd-ls refresh --modules"
    );
    let explained = run(workspace.root(), &["explain", "b/module.x.aws_s3_bucket.y"]).out;
    assert!(
        explained.contains("compared   no (module not downloaded)"),
        "{explained}"
    );

    // Removing the module calls closes the last gap.
    write_s3_stack(&workspace, "a", BUCKET);
    write_s3_stack(&workspace, "b", "");
    assert_eq!(
        coverage(&workspace),
        json!({ "compared": 2, "total": 2, "gaps": [] })
    );
    // That also deletes the bucket in the state of `b`, so turn off the check that reports it.
    workspace.write("gantrycd.hcl", "checks { data-loss = \"off\" }\n");
    assert_eq!(headline(), "## gantrycd-ls: no problems found");
}

#[test]
fn check_suggests_one_command_for_unchecked_resources_while_status_lists_every_cause() {
    let workspace = fresh_clone();
    // These add two more gaps: Okta is an unsupported provider, and the queues' account is unknown.
    let blocks = indoc! {r#"
        resource "okta_group" "h" {
          count = 5
        }
        resource "aws_sqs_queue" "q" {
          count = 4
          name = "q${count.index}"
        }
    "#};
    write_s3_stack(&workspace, "c", blocks);
    let text = run(workspace.root(), &["check"]).out;
    let line_starts = [
        "0 errors",
        "Next step: run `gantrycd-ls refresh --all`. To see what else is missing, run",
    ];
    assert_eq!(text.lines().count(), line_starts.len(), "{text}");
    assert!(
        text.lines()
            .zip(line_starts)
            .all(|(line, start)| line.starts_with(start)),
        "{text}"
    );
    let status = run(workspace.root(), &["status"]).err;
    for reason in [
        "Unsupported provider",
        "Unknown account",
        "No state",
        "Module not downloaded",
    ] {
        assert!(status.contains(reason), "{status}");
    }
}

#[test]
fn graph_counts_unresolved_remote_state_references() {
    let workspace = Example::empty();
    // No stack in the workspace has the key `other`.
    let reader = indoc! {r#"
        data "terraform_remote_state" "r" {
          backend = "s3"
          config = { bucket = "st", key = "other" }
        }
    "#};
    write_s3_stack(&workspace, "a", reader);
    let page = run(workspace.root(), &["graph", "--format", "html"]).out;
    assert!(page.contains("1 stack (1 without state), 0 dependencies (plus 1 unresolved)"));
}

#[test]
fn sparse_checkouts_and_empty_submodules_are_reported_as_unchecked() {
    let workspace = Example::empty();
    workspace.write("live/gantrycd.hcl", "");
    write_s3_stack(&workspace, "live/a", "");
    write_s3_stack(&workspace, "live/b", "");
    git::run(workspace.root(), "init");
    git::run(workspace.root(), "add .");
    git::run(workspace.root(), "commit --no-gpg-sign -m stacks");
    // Whether `status` says that part of the workspace, whose root is `live`, is not checked out.
    let is_sparse = || {
        let report = run(&workspace.path("live"), &["status"]);
        report.err.contains("Sparse checkout")
    };
    assert!(!is_sparse());
    git::run(workspace.root(), "sparse-checkout set live/a");
    assert!(is_sparse());
    git::run(workspace.root(), "sparse-checkout set live");
    assert!(!is_sparse(), "the whole workspace is checked out");
    git::run(workspace.root(), "sparse-checkout set live/a");
    git::run(workspace.root(), "sparse-checkout disable");
    assert!(!is_sparse());

    // Make the whole repository the workspace, and add a submodule that isn't checked out.
    workspace.remove("live/gantrycd.hcl");
    workspace.write(".gitmodules", "[submodule \"team\"]\n\tpath = team\n");
    std::fs::create_dir(workspace.path("team")).unwrap();
    assert_eq!(gap_reasons(&workspace), ["no-state", "empty-submodule"]);
    workspace.write("team/README", "");
    assert_eq!(gap_reasons(&workspace), ["no-state"]);
}

#[test]
fn directories_that_may_be_stacks_are_reported_as_unchecked_until_init_declares_them() {
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    write_s3_stack(&workspace, "bootstrap", BUCKET);
    import_state(&workspace, "bootstrap", None, &["shop-logs"]);
    let bucket = indoc! {r#"
        variable "name" {}
        resource "aws_s3_bucket" "b" { bucket = var.name }
    "#};
    for directory in ["stacks/a", "stacks/b", "modules/unused"] {
        workspace.write(&format!("{directory}/main.tf"), bucket);
    }
    // These directories have no backend, and no stack calls them. Without variable files, they may
    // just be modules.
    assert_eq!(gap_reasons(&workspace), ["possible-stack"]);
    assert_eq!(
        run(workspace.root(), &["check", "--require-states"]).code,
        Some(0)
    );
    assert!(
        run(workspace.root(), &["init"])
            .out
            .contains("Needs your input: stacks/a and stacks/b")
    );

    // With variable files they are probably stacks, so their buckets count toward the total, and
    // `--require-states` fails.
    for stack in ["a", "b"] {
        workspace.write(
            &format!("stacks/{stack}/values.tfvars"),
            "name = \"uploads\"\n",
        );
    }
    assert_eq!(coverage(&workspace)["total"], 3);
    let refused = run(workspace.root(), &["check", "--require-states"]);
    assert!(
        refused.code == Some(2) && refused.err.contains("stacks/b"),
        "{refused:?}"
    );
    assert!(
        run(workspace.root(), &["status"])
            .err
            .contains("no stack calls them: modules/unused")
    );

    // `gantrycd-ls init` now declares them as stacks, and has nothing to add the second time.
    run(workspace.root(), &["init"]);
    let settings = workspace.read("gantrycd.hcl");
    assert!(settings.contains(r#"stack "stacks/*" {}"#), "{settings}");
    assert!(!gap_reasons(&workspace).contains(&"possible-stack".to_owned()));
    assert!(
        run(workspace.root(), &["init"])
            .out
            .contains("Nothing to add")
    );
}

#[test]
fn an_unreadable_tfvars_file_is_reported_without_advice_to_configure_var_files() {
    let workspace = Example::empty();
    workspace.write(
        "gantrycd.hcl",
        "stack \"a\" { var_files = [\"prod.tfvars\"] }\n",
    );
    write_s3_stack(
        &workspace,
        "a",
        indoc! {r#"
            variable "name" {}
            resource "aws_s3_bucket" "b" { bucket = var.name }
        "#},
    );
    import_state(&workspace, "a", None, &[]);
    // The file is UTF-16, which can't be read.
    workspace.write("a/prod.tfvars", b"\xff\xfe#\0\n\0");
    let checked = run(workspace.root(), &["check", "--details"]);
    assert_eq!(checked.code, Some(1));
    assert!(
        checked
            .out
            .contains("Invalid or unreadable file (a/prod.tfvars)"),
        "{checked:?}"
    );
    // Advice to set `var_files` would be wrong, because the file is already listed there.
    assert!(!checked.out.contains("var_files"), "{checked:?}");
}

#[test]
fn a_missing_module_at_an_absolute_path_is_reported_as_not_found() {
    let (workspace, outside) = (Example::empty(), Example::empty());
    let source = outside.path("m").display().to_string().replace('\\', "/");
    // The module call's `source` is the absolute path of a directory that doesn't exist.
    write_s3_stack(
        &workspace,
        "a",
        &UNINSTALLED_MODULE.replace("acme/bucket/aws", &source),
    );
    assert_eq!(gap_reasons(&workspace), ["module-not-found", "no-state"]);
}

#[test]
fn files_in_unsupported_formats_are_reported_as_not_read() {
    let workspace = Example::empty();
    workspace.write("modules/m/main.tf", BUCKET);
    // A plain Terramate `stack` block hides nothing, so it isn't a gap.
    workspace.write("a/stack.tm.hcl", "stack {}\n");
    assert_eq!(gap_reasons(&workspace), [""; 0]);

    // A Terraform Stacks file and a Terramate `input` block are both unsupported.
    workspace.write("main.tfdeploy.hcl", "deployment \"prod\" {}\n");
    workspace.write("a/inputs.tm.hcl", "input \"vpc_id\" {}\n");
    assert_eq!(gap_reasons(&workspace), ["unread-format"]);
    let gap = "Unsupported file format (Terraform Stacks and `input` blocks of Terramate)";
    assert!(run(workspace.root(), &["status"]).err.contains(gap));
    // The workspace has only a module, and `--require-states` fails if there is no stack at all.
    let checked = run(
        workspace.root(),
        &["check", "--require-states", "--details"],
    );
    assert!(
        checked.out.contains(gap) && checked.err.contains("found no stack"),
        "{checked:?}"
    );
    assert_eq!(checked.code, Some(2));
}
