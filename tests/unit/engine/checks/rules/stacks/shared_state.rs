//! Tests for `shared-state`, which reports two stacks with different configurations that write to
//! the same state, usually because a directory was copied without changing its backend `key`. In a
//! fixture, `#- path` starts a file.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_checks::{CheckRunner, Finding};
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

const S3: &str = indoc! {r#"
    backend "s3" {
      bucket = "states"
      key = "k"
    }"#};
const AUDIT: &str = "resource \"aws_s3_bucket\" \"audit\" { bucket = \"audit\" }\n";
const LOGS: &str = "resource \"aws_s3_bucket\" \"logs\" { bucket = \"logs\" }\n";
const USES_V: &str = "resource \"terraform_data\" \"v\" { input = var.v }\n";
/// A state that contains the bucket `audit`.
const STATE: &str = "#- a/terraform.tfstate\naws_s3_bucket.audit arn=arn:aws:s3:::audit\n";

/// The findings when the stacks share a state, but no resource is known to be destroyed.
const WARNINGS: &str = "a warning overwrites, b warning overwrites";
/// The findings when applying `b` destroys a resource that `a` declares.
const B_DESTROYS: &str = "a error destroys, b error destroys (cause)";

/// Returns a stack in `directory` with the given backend block and other blocks.
fn stack(directory: &str, backend: &str, blocks: &str) -> String {
    formatdoc! {"
        #- {directory}/main.tf
        terraform {{
          {backend}
        }}
        {blocks}"}
}

/// Returns two stacks with the same backend. `a` declares the bucket `audit`, and `b` the bucket
/// `logs`. Any blocks appended to the result go into `b`.
fn pair(backend: &str) -> String {
    stack("a", backend, AUDIT) + &stack("b", backend, LOGS)
}

/// Returns a GitHub Actions workflow with the given steps.
fn workflow(steps: &str) -> String {
    formatdoc! {"
        #- .github/workflows/apply.yml
        jobs:
          apply:
            steps: [{steps}]
    "}
}

/// Returns the cached state of the stack `name`, which contains the bucket `audit`.
fn cached_state(name: &str, lineage: &str) -> String {
    formatdoc! {r#"
        #- .gantrycd/state/{name}.json
        {{"version": 1, "name": "{name}", "state": {{"lineage": "{lineage}", "serial": 1}}, "resources": [{{"address": "aws_s3_bucket.audit", "attributes": {{}}}}]}}
    "#}
}

/// Returns the `shared-state` findings, and asserts that irrelevant additions such as comments
/// don't change them.
fn findings(text: &str) -> Vec<Finding> {
    let run = |fixture: Fixture| checks::run(&fixture.snapshot(), &Settings::default());
    let (mut findings, noisy) = (run(Fixture::new(text)), run(Fixture::noisy(text)));
    let messages = |findings: &[Finding]| Vec::from_iter(findings.iter().map(Finding::message));
    assert_eq!(messages(&noisy), messages(&findings), "{text}");
    assert!(findings.iter().all(|it| it.code != "syntax"), "{text}");
    findings.retain(|it| it.code == "shared-state");
    findings
}

/// Asserts the findings for the fixture made of `parts`. Each is written as `STACK SEVERITY
/// EFFECT`, followed by `(cause)` for the stack whose apply does the damage. `""` means that there
/// are none.
#[track_caller]
fn check(parts: &[&str], expected: &str) {
    let text = parts.concat();
    let found = findings(&text).into_iter().map(|it| {
        let (stack, harm) = (it.stack_name().unwrap(), it.harm().unwrap().as_str());
        let cause = if it.is_cause() { " (cause)" } else { "" };
        format!("{stack} {} {harm}{cause}", it.severity.as_str())
    });
    assert_eq!(Vec::from_iter(found).join(", "), expected, "{text}");
}

#[test]
fn warning_becomes_an_error_once_the_state_is_available() {
    check(&[&pair(S3)], WARNINGS);
    check(&[&pair(S3), STATE], B_DESTROYS);
    check(&[&pair(S3), &cached_state("b", "l")], B_DESTROYS);
    check(
        &[&pair(S3), &cached_state("a", "l"), &cached_state("b", "l")],
        B_DESTROYS,
    );
    // Different lineages prove that the states are separate after all.
    check(
        &[
            &pair(S3),
            &cached_state("a", "l"),
            &cached_state("b", "other"),
        ],
        "",
    );
}

#[test]
fn the_message_counts_the_resources_that_the_other_stack_keeps() {
    let blocks = formatdoc! {r#"
        {AUDIT}
        resource "terraform_data" "x" {{ count = 2 }}
        data "aws_vpc" "v" {{}}
    "#};
    let rows = indoc! {"
        terraform_data.x[0]
        terraform_data.x[1]
        terraform_data.gone
        data.aws_vpc.v
    "};
    let found = findings(&[&stack("a", S3, &blocks), &stack("b", S3, LOGS), STATE, rows].concat());
    assert_eq!(
        found[1].text.title,
        "The next apply destroys 3 resources managed by stack `a`"
    );
    assert_eq!(
        Vec::from_iter(found[1].text.notes()),
        [
            "stack `b` doesn't declare `aws_s3_bucket.audit` and 2 more, so its next apply \
             destroys those resources"
        ]
    );
}

#[test]
fn only_a_certain_destruction_is_an_error() {
    let moved = indoc! {r#"
        moved {
          from = aws_s3_bucket.audit
          to = aws_s3_bucket.new
        }
        resource "aws_s3_bucket" "new" { bucket = "audit" }
    "#};
    let removed = indoc! {"
        removed {
          from = aws_s3_bucket.audit
          lifecycle { destroy = false }
        }
    "};
    let replaced = AUDIT.replace(r#"= "audit""#, r#"= "copy""#);
    for (blocks, expected) in [
        (AUDIT, WARNINGS),
        (moved, WARNINGS),
        (removed, WARNINGS),
        (&replaced, B_DESTROYS),
    ] {
        check(&[&pair(S3), blocks, STATE], expected);
    }
}

#[test]
fn local_backend_that_points_to_the_state_of_another_directory_is_reported() {
    let local = r#"backend "local" { path = "../a/terraform.tfstate" }"#;
    check(&[&pair(local), STATE], B_DESTROYS);
    check(
        &[
            &stack("a", "", AUDIT),
            "provider \"aws\" {}\n",
            &stack("b", local, LOGS),
            STATE,
        ],
        B_DESTROYS,
    );
    check(&[&pair(r#"backend "local" { path = "own.tfstate" }"#)], "");
}

#[test]
fn partial_backend_is_reported_only_if_its_full_location_is_known() {
    let partial = pair(r#"backend "s3" { bucket = "states" }"#);
    let first = "#- a/x.tfbackend\nkey = \"k\"\n";
    check(&[&partial, STATE], "");
    check(
        &[&partial, first, "#- b/y.tfbackend\nkey = \"other\"\n"],
        "",
    );
    check(
        &[&partial, first, "#- b/y.tfbackend\nkey = \"k\"\n"],
        "a@x warning overwrites, b@y warning overwrites",
    );
    let without_prefix = pair(r#"backend "gcs" { bucket = "states" }"#);
    check(&[&without_prefix, STATE], "");
    check(
        &[
            &without_prefix,
            &cached_state("a", "l"),
            &cached_state("b", "l"),
        ],
        B_DESTROYS,
    );
    check(
        &[
            &pair(S3),
            &workflow("run: tofu -chdir=$DIR init -backend-config=key=$KEY"),
        ],
        "",
    );
    check(
        &[
            &pair(S3),
            &workflow("run: tofu init -backend-config=profile=ci"),
        ],
        WARNINGS,
    );
}

#[test]
fn copy_is_reported_only_once_its_resources_or_their_inputs_differ() {
    let blocks = formatdoc! {r#"
        {AUDIT}
        variable "v" {{ default = 1 }}
        module "m" {{ source = "../m" }}
        {USES_V}"#};
    let original = format!("#- m/main.tf\n{LOGS}{}", stack("a", S3, &blocks));
    let formatted = blocks.replace("{ ", "{ # why\n  ").replace(" }", "\n}");
    check(
        &[
            &original,
            &stack("b", S3, &formatted),
            "output \"o\" { value = 1 }\nprovider \"http\" {}\n",
            STATE,
        ],
        "",
    );
    check(
        &[
            &original,
            &stack("deep/b", S3, &blocks.replace("../", "../../")),
        ],
        "",
    );
    check(
        &[&original, &stack("b", S3, &blocks.replace("= 1", "= 2"))],
        WARNINGS,
    );
    check(
        &[
            &original,
            &stack("b", S3, &blocks),
            "#- b/terraform.tfvars\nv = 2\n",
        ],
        WARNINGS,
    );
    check(
        &[
            &original,
            &stack("b", S3, &blocks.replace("../m", "../n")),
            "#- n/main.tf\n",
            AUDIT,
        ],
        WARNINGS,
    );
}

/// Returns two stacks with the same backend and blocks. Each decodes its own `c.yaml`, whose
/// contents are `first` and `second`, into `local.c`.
fn copies(blocks: &str, [first, second]: [&str; 2]) -> String {
    let locals = "locals { c = yamldecode(file(\"${path.module}/c.yaml\")) }\n";
    let (a, b) = (stack("a", S3, blocks), stack("b", S3, blocks));
    format!("{a}{locals}#- a/c.yaml\n{first}\n{b}{locals}#- b/c.yaml\n{second}\n")
}

#[test]
fn copies_that_differ_only_in_a_yaml_file_are_reported() {
    let each = "resource \"terraform_data\" \"x\" { for_each = local.c }\n";
    let state = "#- a/terraform.tfstate\nterraform_data.x[\"one\"]\n";
    check(&[&copies(each, ["one: 1", "two: 1"]), state], B_DESTROYS);
    check(&[&copies(each, ["one: 1", "two: 1"])], WARNINGS);
    check(&[&copies(each, ["one: 1", "one: 2"]), state], "");
    for blocks in [
        "resource \"terraform_data\" \"x\" { input = { a = [local.c.x, uuid()] } }\n",
        indoc! {r#"
            resource "aws_instance" "x" {
              root_block_device { iops = local.c.x }
            }
        "#},
        indoc! {r#"
            module "remote" {
              source = "a/b/c"
              x = local.c.x
            }
        "#},
        "provider \"aws\" { region = local.c.x }\n",
    ] {
        let blocks = format!("{AUDIT}{blocks}");
        check(&[&copies(&blocks, ["x: 1", "x: 2"])], WARNINGS);
        check(&[&copies(&blocks, ["x: 1", "x: 1\nunused: 2"])], "");
    }
}

#[test]
fn copies_that_name_a_resource_after_their_directory_are_reported() {
    let named = AUDIT.replace(r#"= "audit""#, "= basename(abspath(path.module))");
    let both = stack("a", S3, &named) + &stack("b", S3, &named);
    check(&[&both], WARNINGS);
    check(&[&both, &STATE.replace(":::audit", ":::a")], B_DESTROYS);
    check(&[&stack("a", S3, &named), &stack("x/a", S3, &named)], "");
}

#[test]
fn differences_in_unused_locals_and_variables_are_ignored() {
    let blocks = indoc! {r#"
        variable "v" { default = 1 }
        locals {
          id = "1-${uuid()}"
          v = local.id
        }
    "#};
    let both = |used: &str| {
        let edited = blocks.replace('1', "2");
        stack("a", S3, blocks) + used + &stack("b", S3, &edited) + used
    };
    let more = indoc! {"
        locals { more = 1 }
        #- b/terraform.tfvars
        v = 3
    "};
    check(&[&both(AUDIT), more, STATE], "");
    check(&[&both(USES_V)], WARNINGS);
    check(&[&both(&USES_V.replace("var.", "local."))], WARNINGS);
}

#[test]
fn saving_a_yaml_file_updates_the_finding() {
    let blocks = "resource \"terraform_data\" \"x\" { input = local.c }\n";
    let fixture = Fixture::new(&copies(blocks, ["1", "1"]));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let editor = Settings::default();
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &editor);
    let (data, main) = (fixture.path("b/c.yaml"), fixture.path("a/main.tf"));
    for (text, count) in [("22", 1), ("1", 0)] {
        std::fs::write(&data, text).unwrap();
        workspace.reload_paths(&[data.clone()].into());
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &editor);
        findings.update_cross_stack(&snapshot);
        assert_eq!(findings.by_file().in_file(&main).count(), count, "{text}");
    }
}

#[test]
fn worktree_or_clone_of_the_repository_is_not_reported_but_a_submodule_is() {
    let main = "#- .git/HEAD\n";
    check(
        &[
            &pair(S3),
            STATE,
            main,
            "#- b/.git\ngitdir: ../.git/worktrees/b\n",
        ],
        "",
    );
    check(
        &[
            &pair(S3),
            STATE,
            main,
            "#- b/.git\ngitdir: ../.git/modules/b\n",
        ],
        B_DESTROYS,
    );
    check(
        &[
            &pair(S3),
            STATE,
            "#- .git\ngitdir: ../main/.git/worktrees/x\n",
        ],
        B_DESTROYS,
    );
    check(
        &[
            &stack("a", S3, AUDIT),
            &stack("clone/a", S3, LOGS),
            main,
            indoc! {r#"
                #- clone/.git/config
                [core]
                [remote "origin"]
                url = ..
            "#},
        ],
        "",
    );
}

#[test]
fn directories_that_select_different_workspaces_are_not_reported() {
    let blue = "#- a/.terraform/environment\nblue\n";
    check(&[&pair(S3), STATE, blue], "");
    check(
        &[
            &pair(S3),
            STATE,
            blue,
            "#- b/.terraform/environment\ngreen\n",
        ],
        "",
    );
    check(
        &[
            &pair(S3),
            STATE,
            blue,
            "#- b/.terraform/environment\nblue\n",
        ],
        WARNINGS,
    );
    for (second, expected) in [("green", ""), ("'${{ inputs.x }}'", ""), ("blue", WARNINGS)] {
        let steps = format!(
            "{{ run: tofu -chdir=a apply, env: {{ TF_WORKSPACE: blue }} }}, \
             {{ run: tofu -chdir=b apply, env: {{ TF_WORKSPACE: {second} }} }}"
        );
        check(&[&pair(S3), &workflow(&steps)], expected);
    }
    check(
        &[
            &pair(S3),
            &cached_state("a@blue", "l"),
            &cached_state("b@green", "m"),
        ],
        "",
    );
    check(
        &[
            &pair(S3),
            &cached_state("a@blue", "l"),
            &cached_state("b@blue", "l"),
        ],
        "a@blue error destroys, b@blue error destroys (cause)",
    );
}

#[test]
fn directory_designed_for_workspaces_is_not_assumed_to_use_the_default_one() {
    let prefixed = pair(&S3.replace("key =", "workspace_key_prefix = \"p\"\nkey ="));
    check(&[&prefixed], "");
    check(&[&prefixed, STATE], B_DESTROYS);
    let unused = "locals { stage = terraform.workspace }\n";
    let reference = &format!("{unused}output \"stage\" {{ value = local.stage }}\n");
    check(&[&pair(S3), reference, STATE], "");
    let text = "output \"help\" { value = \"terraform.workspace\" }\n";
    for no_reference in [unused, text, "# terraform.workspace\n"] {
        check(&[&pair(S3), no_reference, STATE], B_DESTROYS);
    }
    let cloud = indoc! {r#"
        cloud {
          organization = "Shop"
          workspaces { name = "w" }
        }"#};
    check(&[&pair(cloud), reference], WARNINGS);
}

#[test]
fn backends_with_placeholder_values_are_not_reported() {
    for backend in [
        indoc! {r#"
            backend "s3" {
              bucket = "NAME"
              key = "k"
            }"#},
        indoc! {r#"
            backend "gcs" {
              bucket = "NAME"
              prefix = "p"
            }"#},
        indoc! {r#"
            backend "azurerm" {
              storage_account_name = "NAME"
              container_name = "c"
              key = "k"
            }"#},
    ] {
        check(&[&pair(&backend.replace("NAME", "states"))], WARNINGS);
        for name in ["UPDATE_ME", "your bucket", "..."] {
            check(&[&pair(&backend.replace("NAME", name))], "");
        }
    }
    let prefixed = S3.replace("key =", "workspace_key_prefix = \"$name\"\nkey =");
    check(&[&pair(&prefixed), STATE], "");
    for key in ["$application/k", "<key>", "{{ key }}"] {
        check(&[&pair(&S3.replace("\"k\"", &format!("\"{key}\"")))], "");
    }
    check(
        &[&pair(indoc! {r#"
            cloud {
              organization = "shop"
              workspaces { name = "<name>" }
            }"#})],
        "",
    );
}

#[test]
fn modules_and_directories_without_resources_are_not_reported() {
    check(&[&pair(S3), "module \"a\" { source = \"../a\" }\n"], "");
    check(
        &[&stack("a", S3, AUDIT), &stack("shared", S3, ""), STATE],
        "",
    );
    check(
        &[
            &pair(S3),
            indoc! {r#"
                #- b/terragrunt.hcl
                terraform { source = get_env("S") }
            "#},
        ],
        "",
    );
}

#[test]
fn an_edit_updates_the_finding_in_the_other_directory() {
    let fixture = Fixture::new(&(pair(S3) + STATE));
    let (mut workspace, mut analyzer, editor) = (
        fixture.workspace(),
        Analyzer::default(),
        Settings::default(),
    );
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &editor);
    let other_key = S3.replace("\"k\"", "\"b\"");
    for (backend, blocks, count) in [
        (S3, AUDIT, 0),
        (S3, LOGS, 1),
        (&other_key, LOGS, 0),
        (S3, LOGS, 1),
    ] {
        workspace.open_document(
            &fixture.path("b/main.tf"),
            Source::new(&stack("b", backend, blocks)),
        );
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &editor);
        findings.update_cross_stack(&snapshot);
        assert_eq!(
            findings
                .by_file()
                .in_file(&fixture.path("a/main.tf"))
                .count(),
            count,
            "{backend} {blocks}"
        );
    }
}

#[test]
fn copied_workspace_key_prefix_is_reported() {
    let backend = |prefix: &str| {
        S3.replace(
            "key =",
            &format!("workspace_key_prefix = \"{prefix}\"\nkey ="),
        )
    };
    let copied = pair(&backend("teams/orders"));
    let other = stack("c", &backend("teams/search"), LOGS);
    check(&[&copied, &other], WARNINGS);
    check(&[&pair(&backend("teams/a"))], WARNINGS);
    let help = findings(&[&*copied, &other].concat())[0].message();
    assert!(
        help.contains("both stacks have the same `workspace_key_prefix`"),
        "{help}"
    );

    check(&[&stack("a", &backend("teams/orders"), AUDIT), &other], "");
    // Most directories share the prefix, so the names of their workspaces keep them apart.
    check(
        &[&copied, &stack("e", &backend("teams/orders"), LOGS), &other],
        "",
    );
    let select = |name| format!("#- {name}/.terraform/environment\n{name}\n");
    check(&[&copied, &other, &select("a")], WARNINGS);
    check(&[&copied, &other, &select("a"), &select("b")], "");
}
