//! Tests for module calls whose `source` depends on a variable, as OpenTofu allows, and for telling
//! shared or unused modules from stacks. In the fixtures, `#- path` starts a file.

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::text::Source;
use gantrycd_plan::Action;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Two alternatives for `module.m`: `kept` declares the bucket in [`STATE`], and `emptied` would
/// destroy it.
const MODULES: &str = indoc! {r#"
    #- modules/kept/main.tf
    resource "aws_s3_bucket" "b" { bucket = "files" }
    #- modules/emptied/main.tf
    resource "aws_s3_bucket" "b" { count = 0 }
    module "inner" { source = "../../shared/inner" }
    #- shared/inner/main.tf
    resource "aws_vpc" "v" {}
"#};

/// The state of the stack `app`, which contains one bucket in `module.m`.
const STATE: &str = "#- app/terraform.tfstate\nmodule.m.aws_s3_bucket.b arn=arn:aws:s3:::files\n";

/// Returns a root module that calls `source`. `variable` is the body of `variable "kind"`.
fn app(source: &str, variable: &str) -> String {
    formatdoc! {r#"
        variable "kind" {{ {variable} }}
        module "m" {{ source = {source} }}
    "#}
}

/// Builds a fixture from the text of `app/main.tf`, `other_files` and [`MODULES`].
fn app_fixture(main: &str, other_files: &str) -> Fixture {
    Fixture::new(&format!("#- app/main.tf\n{main}{other_files}{MODULES}"))
}

/// Returns the fixture text for the manifest in which `tofu init` records that it resolved
/// `module.m` to `modules/NAME`.
fn installed(name: &str) -> String {
    formatdoc! {r#"
        #- app/.terraform/modules/modules.json
        {{"Modules": [{{"Key": "m", "Source": "../modules/{name}", "Dir": "../modules/{name}"}}]}}
    "#}
}

/// Returns what the next apply is predicted to do to the bucket.
fn bucket_action(snapshot: &Snapshot) -> Action {
    snapshot.stacks.plan_at(0).rows[0].change.action
}

/// `var.kind` selects the module. A value from a `.tfvars` file is certain, whereas a default is
/// only trusted if `tofu init` installed the same module. Each case is the body of the variable
/// block, extra files, and whether the bucket is predicted to be destroyed.
#[test]
fn destroy_is_predicted_only_if_the_module_source_is_certain() {
    let tfvars = "#- app/terraform.tfvars\nkind = \"emptied\"\n";
    let default = r#"default = "emptied""#;
    for (variable, files, is_destroyed) in [
        ("", tfvars.to_owned(), true),
        ("", tfvars.to_owned() + &installed("kept"), true),
        (default, installed("emptied"), true),
        (default, installed("kept"), false),
        (default, String::new(), false),
        ("", installed("emptied"), false),
    ] {
        let main = app("\"../modules/${var.kind}\"", variable);
        let snapshot = app_fixture(&main, &format!("{STATE}{files}")).snapshot();
        assert_eq!(
            bucket_action(&snapshot) == Action::Destroy,
            is_destroyed,
            "{variable}{files}"
        );
        // The module that wasn't chosen must not be mistaken for a stack.
        assert_eq!(snapshot.stacks.len(), 1, "{variable}{files}");
    }
}

#[test]
fn editing_a_variable_used_in_a_module_source_switches_the_called_module() {
    let files = format!("{STATE}#- app/terraform.tfvars\nkind = \"kept\"\n");
    let fixture = app_fixture(&app("\"../modules/${var.kind}\"", ""), &files);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    assert_ne!(
        bucket_action(&analyzer.update(&mut workspace).0),
        Action::Destroy
    );
    let values = Source::new("kind = \"emptied\"\n");
    workspace.open_document(&fixture.path("app/terraform.tfvars"), values);
    assert_eq!(
        bucket_action(&analyzer.update(&mut workspace).0),
        Action::Destroy
    );
}

/// Each case is a `source`, and the directories that the stack may use for some value of
/// `var.kind`. A directory needn't exist, like `modules/deleted`, and `shared/inner` is included
/// whenever its caller `modules/emptied` is.
#[test]
fn partly_unknown_source_matches_directories_by_its_known_prefix_and_suffix() {
    let locals = indoc! {r#"
        locals {
          start = "../modules/${var.kind}"
          cycle = "${local.cycle}"
        }
    "#};
    for (source, expected) in [
        (
            "\"../modules/${var.kind}\"",
            "modules/kept modules/emptied modules/deleted shared/inner",
        ),
        ("\"../modules/k${var.kind}\"", "modules/kept"),
        // This expands to `../modules/${var.kind}ed/`, so the name must end in `ed`.
        (
            "\"${local.start}ed/\"",
            "modules/emptied modules/deleted shared/inner",
        ),
        ("\"${var.kind}/../inner\"", "shared/inner"),
        // Nothing is known about this source, so everything matches.
        (
            "local.cycle",
            "modules/kept modules/emptied modules/deleted shared/inner",
        ),
        // A remote source matches no directory, and a constant one has no alternatives.
        ("\"git::https://example.test/${var.kind}\"", ""),
        ("\"${path.root}/../modules/kept\"", ""),
    ] {
        let fixture = app_fixture(&(app(source, "") + locals), STATE);
        let snapshot = fixture.snapshot();
        let possible = &snapshot
            .stacks
            .plan_at(0)
            .tree
            .as_ref()
            .unwrap()
            .possible_modules;
        let all = [
            "modules/kept",
            "modules/emptied",
            "modules/deleted",
            "shared/inner",
        ];
        let found = all
            .into_iter()
            .filter(|it| possible.contains(&fixture.path(it)));
        assert_eq!(Vec::from_iter(found).join(" "), expected, "{source}");
    }
}

#[test]
fn unused_modules_and_symlinked_shared_files_are_not_stacks() {
    let uncalled_module = indoc! {r#"
        provider "aws" { region = "r" }
        data "aws_vpc" "v" {}
    "#};
    let app_main = indoc! {r#"
        terraform {
          backend "s3" {}
        }
        module "m" { source = "../modules/kept" }
    "#};
    let names = |fixture: &Fixture| {
        let snapshot = fixture.snapshot();
        Vec::from_iter(snapshot.stacks.plan_all().map(|it| it.name.to_string())).join(" ")
    };
    // `app` calls `modules/kept`. Each case adds a directory, and lists the resulting stacks.
    for (files, expected) in [
        // Next to a called module, this is just an unused module, despite its provider block.
        (format!("#- modules/old/main.tf\n{uncalled_module}"), "app"),
        // A provider block with a lock file makes it a stack.
        (
            format!(
                "#- modules/old/main.tf\n{uncalled_module}#- modules/old/.terraform.lock.hcl\n"
            ),
            "app modules/old",
        ),
        // So does calling a sibling module.
        (
            formatdoc! {r#"
                #- modules/x/main.tf
                {uncalled_module}module "m" {{ source = "../kept" }}
            "#},
            "app modules/x",
        ),
        // Outside `modules`, the provider block is enough.
        (
            format!("#- bootstrap/main.tf\n{uncalled_module}"),
            "app bootstrap",
        ),
    ] {
        let fixture = Fixture::new(&formatdoc! {"
            #- app/main.tf
            {app_main}#- modules/kept/main.tf
            {files}"});
        assert_eq!(names(&fixture), expected, "{files}");
    }
    #[cfg(unix)]
    {
        let fixture = Fixture::new(&formatdoc! {"
            #- app/main.tf
            {app_main}#- shared/providers.tf
            {uncalled_module}"});
        assert_eq!(names(&fixture), "app shared");
        // Once another stack links to its file, `shared` is only a folder of shared files.
        let link = fixture.path("app/providers.tf");
        std::os::unix::fs::symlink("../shared/providers.tf", link).unwrap();
        assert_eq!(names(&fixture), "app");
    }
}
