//! Tests for splitting a stack name such as `app@dev` into a directory and a Terraform workspace,
//! particularly when the directory's own name contains an `@`.
//!
//! In the fixtures, `#- path` starts a file. A state has one line per resource instance, and
//! `.gantrycd/state` holds cached state.

use gantrycd_inputs::project::StackOrigin;
use gantrycd_inputs::settings::{Settings, Tool};
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

#[test]
fn duplicate_is_found_even_if_the_directory_name_contains_an_at_sign_or_colon() {
    for folder in ["app", "app@eu", "app:eu", "@scope/app"] {
        let fixture = Fixture::new(&formatdoc! {r#"
            #- {folder}/main.tf
            terraform {{
              backend "s3" {{
                bucket = "states"
                key    = "app"
              }}
            }}
            variable "name" {{ default = "files" }}
            resource "aws_s3_bucket" "new" {{ bucket = var.name }}
            #- owner/terraform.tfstate
            aws_s3_bucket.old arn=arn:aws:s3:::files
        "#});
        assert_eq!(fixture.snapshot().duplicates().count(), 1, "{folder}");
    }
}

/// `app@eu` is a directory rather than a workspace of `app`, so it doesn't inherit `app`'s `tool`.
/// Its workspace `dev` is known from cached state, and `new` from a `stack` block.
#[test]
fn directory_with_an_at_sign_has_its_own_settings_and_terraform_workspaces() {
    let fixture = Fixture::new(indoc! {r#"
        #- gantrycd.hcl
        stack "app" { tool = "terraform" }
        stack "app@eu@new" { tool = "tofu" }
        #- app/main.tf
        resource "aws_vpc" "v" {}
        #- app@eu/main.tf
        resource "aws_vpc" "v" {}
        #- .gantrycd/state/a.json
        {"version": 1, "name": "app@eu@dev", "resources": []}
    "#});
    let snapshot = fixture.snapshot();
    let stacks = snapshot.stacks.plan_all();
    let stacks = stacks.map(|it| (it.base_name(), &*it.workspace, it.tool_setting));
    assert_eq!(
        Vec::from_iter(stacks),
        [
            ("app", "default", Some(Tool::Terraform)),
            ("app@eu", "default", None),
            ("app@eu", "dev", None),
            ("app@eu", "new", Some(Tool::Tofu)),
        ]
    );
    // Both `stack` blocks match a stack, so neither is reported.
    assert!(gantrycd_checks::run(&snapshot, &Settings::default()).is_empty());
}

#[test]
fn stack_name_with_at_signs_is_split_into_the_longest_existing_directory_and_a_workspace() {
    for (name, directory, workspace) in [
        ("app", "app", "default"),
        ("app@dev", "app", "dev"),
        ("app@eu", "app@eu", "default"),
        ("app@eu@dev", "app@eu", "dev"),
        ("app@me@home", "app", "me@home"),
        ("app@", "app@", "default"),
        // If no directory exists, the name is split at an `@` that doesn't start it.
        ("gone@dev", "gone", "dev"),
        ("@scope/gone", "@scope/gone", "default"),
    ] {
        // Only `app` and `app@eu` exist.
        let origin = StackOrigin::parse(name, |it| ["app", "app@eu"].contains(&it));
        assert_eq!(origin, StackOrigin::in_workspace(directory, workspace));
        assert_eq!(origin.to_string(), name);
    }
}
