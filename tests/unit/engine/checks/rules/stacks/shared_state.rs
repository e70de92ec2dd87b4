//! Tests for `shared-state`, which reports two stacks with different configurations that write to
//! the same state, usually because a directory was copied without changing its backend `key`.
//!
//! In a fixture, `#- path` starts a file, and a state lists one resource per line. Fixtures are
//! concatenated from parts, so a part without a `#- path` line continues the previous file.
//! "Workspace" in a test's name means a Terraform workspace.
//!
//! Expected findings are written as `STACK SEVERITY EFFECT`, followed by `(cause)` for the stack
//! whose apply does the damage. `""` means that there are none.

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
/// A resource that depends on the variable `v`.
const USES_VARIABLE: &str = "resource \"terraform_data\" \"v\" { input = var.v }\n";
/// The state of stack `a`, which contains the bucket `audit`.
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

/// Returns the copy of a stack's state that `gantrycd-ls refresh` would save. It contains the
/// bucket `audit`. `lineage` is the unique ID that Terraform assigns to each state.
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

/// Asserts the findings for the fixture made of `parts`.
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
fn shared_backend_key_is_a_warning_without_state_and_an_error_once_state_shows_a_loss() {
    check(&[&pair(S3)], WARNINGS);
    check(&[&pair(S3), STATE], B_DESTROYS);
    check(&[&pair(S3), &cached_state("b", "lineage-1")], B_DESTROYS);
    check(
        &[
            &pair(S3),
            &cached_state("a", "lineage-1"),
            &cached_state("b", "lineage-1"),
        ],
        B_DESTROYS,
    );
    // Different lineages prove that the states are separate after all.
    check(
        &[
            &pair(S3),
            &cached_state("a", "lineage-1"),
            &cached_state("b", "lineage-2"),
        ],
        "",
    );
}

#[test]
fn message_counts_only_destroyed_resources_that_the_other_stack_still_declares() {
    let blocks = formatdoc! {r#"
        {AUDIT}
        resource "terraform_data" "x" {{ count = 2 }}
        data "aws_vpc" "v" {{}}
    "#};
    // These lines continue `STATE`. The bucket and both instances of `x` are counted, but not
    // `gone`, which `a` would destroy anyway, nor the data source.
    let more_state = indoc! {"
        terraform_data.x[0]
        terraform_data.x[1]
        terraform_data.gone
        data.aws_vpc.v
    "};
    let found = findings(
        &[
            &stack("a", S3, &blocks),
            &stack("b", S3, LOGS),
            STATE,
            more_state,
        ]
        .concat(),
    );
    let in_b = &found[1];
    assert_eq!(
        in_b.text.title,
        "The next apply destroys 3 resources managed by stack `a`"
    );
    assert_eq!(
        Vec::from_iter(in_b.text.notes()),
        [
            "stack `b` doesn't declare `aws_s3_bucket.audit` and 2 more, so its next apply \
             destroys those resources"
        ]
    );
}

#[test]
fn finding_is_an_error_only_if_a_resource_is_sure_to_be_destroyed() {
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
    // The block `audit`, with its bucket renamed to `copy`.
    let replaced = AUDIT.replace(r#"= "audit""#, r#"= "copy""#);
    for (blocks, expected) in [
        // Stack `b` keeps the bucket `audit`, by declaring, moving or forgetting it.
        (AUDIT, WARNINGS),
        (moved, WARNINGS),
        (removed, WARNINGS),
        // A different name forces its replacement.
        (&replaced, B_DESTROYS),
    ] {
        check(&[&pair(S3), blocks, STATE], expected);
    }
}

#[test]
fn local_backend_that_points_to_the_state_of_another_directory_is_reported() {
    let local = r#"backend "local" { path = "../a/terraform.tfstate" }"#;
    check(&[&pair(local), STATE], B_DESTROYS);
    // Without a backend block, `a` uses that same file by default.
    check(
        &[
            &stack("a", "", AUDIT),
            "provider \"aws\" {}\n",
            &stack("b", local, LOGS),
            STATE,
        ],
        B_DESTROYS,
    );
    // This relative path is a different file in each directory.
    check(&[&pair(r#"backend "local" { path = "own.tfstate" }"#)], "");
}

#[test]
fn partial_backend_is_reported_only_if_its_full_location_is_known() {
    let partial = pair(r#"backend "s3" { bucket = "states" }"#);
    let key_of_a = "#- a/x.tfbackend\nkey = \"k\"\n";
    // The key is unknown until a `.tfbackend` file supplies it. The stack is then named after that
    // file, as in `a@x`.
    check(&[&partial, STATE], "");
    check(
        &[&partial, key_of_a, "#- b/y.tfbackend\nkey = \"other\"\n"],
        "",
    );
    check(
        &[&partial, key_of_a, "#- b/y.tfbackend\nkey = \"k\"\n"],
        "a@x warning overwrites, b@y warning overwrites",
    );
    // A GCS backend's `prefix` may be passed to `terraform init`, so only equal lineages prove a
    // shared state.
    let without_prefix = pair(r#"backend "gcs" { bucket = "states" }"#);
    check(&[&without_prefix, STATE], "");
    check(
        &[
            &without_prefix,
            &cached_state("a", "lineage-1"),
            &cached_state("b", "lineage-1"),
        ],
        B_DESTROYS,
    );
    // A CI workflow that overrides `key` makes the location unknown, but `profile` doesn't.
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

/// If both directories declare the same resources with the same values, either apply has the same
/// result, so sharing a state does no damage.
#[test]
fn copied_stack_is_reported_only_if_its_resources_or_their_values_differ() {
    let blocks = formatdoc! {r#"
        {AUDIT}
        variable "v" {{ default = 1 }}
        module "m" {{ source = "../m" }}
        {USES_VARIABLE}"#};
    let original = format!("#- m/main.tf\n{LOGS}{}", stack("a", S3, &blocks));
    // Comments, formatting, outputs and unused providers don't make the copy different.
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
    // Neither does a different path to the same module.
    check(
        &[
            &original,
            &stack("deep/b", S3, &blocks.replace("../", "../../")),
        ],
        "",
    );
    // A different default (`v = 2`), variable file or module (`n`) does.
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
    // The resource only uses the keys, which are equal here.
    check(&[&copies(each, ["one: 1", "one: 2"]), state], "");
    // Each block uses `x` from the YAML file in a different kind of argument.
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
    // The bucket is named after the stack's directory.
    let named = AUDIT.replace(r#"= "audit""#, "= basename(abspath(path.module))");
    let both = stack("a", S3, &named) + &stack("b", S3, &named);
    check(&[&both], WARNINGS);
    // The existing bucket is named `a`, so applying `b` would replace it.
    check(&[&both, &STATE.replace(":::audit", ":::a")], B_DESTROYS);
    // Both directories are called `a`, so they agree on the name.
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
    // Builds two stacks with different values for `var.v` and `local.v`, and the block `resource`.
    let both = |resource: &str| {
        let edited = blocks.replace('1', "2");
        stack("a", S3, blocks) + resource + &stack("b", S3, &edited) + resource
    };
    let more_differences_in_b = indoc! {"
        locals { more = 1 }
        #- b/terraform.tfvars
        v = 3
    "};
    check(&[&both(AUDIT), more_differences_in_b, STATE], "");
    // The difference matters once a resource uses the variable or the local.
    check(&[&both(USES_VARIABLE)], WARNINGS);
    check(&[&both(&USES_VARIABLE.replace("var.", "local."))], WARNINGS);
}

#[test]
fn finding_is_updated_when_a_yaml_file_that_a_stack_reads_changes() {
    let blocks = "resource \"terraform_data\" \"x\" { input = local.c }\n";
    let fixture = Fixture::new(&copies(blocks, ["1", "1"]));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let settings = Settings::default();
    let mut runner = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
    let (yaml_of_b, main_of_a) = (fixture.path("b/c.yaml"), fixture.path("a/main.tf"));
    // The YAML file in `a` contains `1`. The one in `b` first differs from it, and then matches.
    for (text, expected_count) in [("22", 1), ("1", 0)] {
        std::fs::write(&yaml_of_b, text).unwrap();
        workspace.reload_paths(&[yaml_of_b.clone()].into());
        let (snapshot, diff) = analyzer.update(&mut workspace);
        runner.update_single_stack(&snapshot, &diff, &settings);
        runner.update_cross_stack(&snapshot);
        assert_eq!(
            runner.by_file().in_file(&main_of_a).count(),
            expected_count,
            "{text}"
        );
    }
}

#[test]
fn stack_in_another_checkout_of_the_same_repository_is_not_reported() {
    let repository = "#- .git/HEAD\n";
    // `b` is a linked worktree, so it's just another checkout and is skipped.
    check(
        &[
            &pair(S3),
            STATE,
            repository,
            "#- b/.git\ngitdir: ../.git/worktrees/b\n",
        ],
        "",
    );
    // `b` is a submodule.
    check(
        &[
            &pair(S3),
            STATE,
            repository,
            "#- b/.git\ngitdir: ../.git/modules/b\n",
        ],
        B_DESTROYS,
    );
    // The root directory is itself a worktree, so both stacks are in the same checkout.
    check(
        &[
            &pair(S3),
            STATE,
            "#- .git\ngitdir: ../main/.git/worktrees/x\n",
        ],
        B_DESTROYS,
    );
    // `clone` is a clone of the repository that contains it.
    check(
        &[
            &stack("a", S3, AUDIT),
            &stack("clone/a", S3, LOGS),
            repository,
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
    // Terraform records the selected workspace in this file.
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
    // A CI workflow can select the workspace too. An unknown one is assumed to differ.
    for (second, expected) in [("green", ""), ("'${{ inputs.x }}'", ""), ("blue", WARNINGS)] {
        let steps = format!(
            "{{ run: tofu -chdir=a apply, env: {{ TF_WORKSPACE: blue }} }}, \
             {{ run: tofu -chdir=b apply, env: {{ TF_WORKSPACE: {second} }} }}"
        );
        check(&[&pair(S3), &workflow(&steps)], expected);
    }
    // `a@blue` is the stack in directory `a` and workspace `blue`.
    check(
        &[
            &pair(S3),
            &cached_state("a@blue", "lineage-1"),
            &cached_state("b@green", "lineage-2"),
        ],
        "",
    );
    check(
        &[
            &pair(S3),
            &cached_state("a@blue", "lineage-1"),
            &cached_state("b@blue", "lineage-1"),
        ],
        "a@blue error destroys, b@blue error destroys (cause)",
    );
}

#[test]
fn directory_that_appears_to_use_named_workspaces_is_not_assumed_to_share_the_default_state() {
    // A `workspace_key_prefix` suggests named workspaces, unless the default workspace turns out to
    // have state.
    let prefixed = pair(&S3.replace("key =", "workspace_key_prefix = \"p\"\nkey ="));
    check(&[&prefixed], "");
    check(&[&prefixed, STATE], B_DESTROYS);
    // Using `terraform.workspace` suggests them too, but not in an unused local, string or comment.
    let unused = "locals { stage = terraform.workspace }\n";
    let reference = &format!("{unused}output \"stage\" {{ value = local.stage }}\n");
    check(&[&pair(S3), reference, STATE], "");
    let text = "output \"help\" { value = \"terraform.workspace\" }\n";
    for no_reference in [unused, text, "# terraform.workspace\n"] {
        check(&[&pair(S3), no_reference, STATE], B_DESTROYS);
    }
    // A `cloud` block with a `name` allows only that workspace.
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
        // A real name is reported, but not one that is waiting to be filled in.
        check(&[&pair(&backend.replace("NAME", "states"))], WARNINGS);
        for name in ["UPDATE_ME", "your bucket", "..."] {
            check(&[&pair(&backend.replace("NAME", name))], "");
        }
    }
    // Template syntax in the prefix or key also marks a placeholder.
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
    // `b` calls `a` as a module, so `a` probably isn't applied on its own.
    check(&[&pair(S3), "module \"a\" { source = \"../a\" }\n"], "");
    // `shared` declares no resources.
    check(
        &[&stack("a", S3, AUDIT), &stack("shared", S3, ""), STATE],
        "",
    );
    // Terragrunt takes the code for `b` from an unknown source, so its backend is unknown too.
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
    let (mut workspace, mut analyzer, settings) = (
        fixture.workspace(),
        Analyzer::default(),
        Settings::default(),
    );
    let mut runner = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
    let other_key = S3.replace("\"k\"", "\"b\"");
    // Each step is the new content of `b`, and the number of findings in `a`. There's one whenever
    // the keys are equal and the resources differ.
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
        runner.update_single_stack(&snapshot, &diff, &settings);
        runner.update_cross_stack(&snapshot);
        assert_eq!(
            runner.by_file().in_file(&fixture.path("a/main.tf")).count(),
            count,
            "{backend} {blocks}"
        );
    }
}

/// Directories with the same `key` can keep their states apart either by prefix or by workspace
/// name. A repeated prefix is only a mistake in the first case, so the check infers the convention.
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
    // `c` has a prefix of its own, which suggests that every directory should have one.
    check(&[&copied, &other], WARNINGS);
    // The prefix is named after `a`, so `b` must have copied it.
    check(&[&pair(&backend("teams/a"))], WARNINGS);
    let message = findings(&[&*copied, &other].concat())[0].message();
    assert!(
        message.contains("both stacks have the same `workspace_key_prefix`"),
        "{message}"
    );

    // The prefixes differ.
    check(&[&stack("a", &backend("teams/orders"), AUDIT), &other], "");
    // Most directories share the prefix, so the names of their workspaces keep them apart.
    check(
        &[&copied, &stack("e", &backend("teams/orders"), LOGS), &other],
        "",
    );
    // The warning only goes away once both directories select a workspace of their own.
    let select = |name| format!("#- {name}/.terraform/environment\n{name}\n");
    check(&[&copied, &other, &select("a")], WARNINGS);
    check(&[&copied, &other, &select("a"), &select("b")], "");
}
