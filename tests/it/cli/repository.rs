//! Tests how commands find the root of a repository, and how they handle missing or unreadable
//! inputs in it: state, encrypted files, and the variable files that `gantrycd.hcl` lists.

use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};

use super::run;

const RESOURCE: &str = "resource \"aws_vpc\" \"v\" {}\n";

#[test]
fn stack_names_are_relative_to_the_directory_with_gantrycd_hcl_or_else_the_git_root() {
    let workspace = Example::empty();
    workspace.write("shop/live/a/main.tf", RESOURCE);
    // Each case adds a file to the previous ones, and gives the stack's name relative to the
    // resulting root. `README.md` marks nothing, so the working directory is the root.
    for (marker, name) in [
        ("README.md", "."),
        ("shop/.git/HEAD", "live/a"),
        ("shop/live/.git", "a"),
        ("gantrycd.hcl", "shop/live/a"),
    ] {
        workspace.write(marker, "");
        let status = run(&workspace.path("shop/live/a"), &["status"]);
        assert!(
            status
                .out
                .starts_with(&format!("{name}: no state, and no remote backend")),
            "{status:?}"
        );
    }
}

#[test]
fn checking_a_lone_stack_suggests_running_in_the_parent_directory() {
    let workspace = Example::empty();
    workspace.write(
        "backend.tf",
        indoc! {r#"
            terraform {
              backend "s3" {
                bucket = "b"
                key = "a"
              }
            }
        "#},
    );
    workspace.write(
        "main.tf",
        r#"resource "aws_s3_bucket" "a" { bucket = "uploads" }"#,
    );
    assert_eq!(
        run(workspace.root(), &["check"]).out,
        "0 errors, 0 warnings, 0 notes in 1 stack, 1 without a state. Compared 1 of 1 resource.\n\
         Only this directory was checked. To compare it with other stacks, \
         run `gantrycd-ls check` in their parent directory.\n"
    );
}

#[test]
fn a_variable_file_encrypted_by_sops_is_not_a_syntax_error() {
    const SOPS: &str =
        r#"{"data": "ENC[AES256_GCM,data:eA==]", "sops": {"mac": "ENC[AES256_GCM,data:eQ==]"}}"#;
    let workspace = Example::empty();
    workspace.write("a/main.tf", RESOURCE);
    workspace.write("a/terraform.tfstate", r#"{"version": 4, "resources": []}"#);
    workspace.write("a/secrets.enc.tfvars", SOPS);
    let checked = run(workspace.root(), &["check", "--details"]);
    assert_eq!(checked.code, Some(0), "{checked:?}");
    // The file is listed as not checked, without advice meant for a different tool.
    assert!(checked.out.contains("a/secrets.enc.tfvars"), "{checked:?}");
    assert!(!checked.out.contains("git-crypt"), "{checked:?}");

    // Without the `sops` key, it is just JSON in a file that should be HCL.
    workspace.write("a/secrets.enc.tfvars", SOPS.replace("sops", "other"));
    assert!(run(workspace.root(), &["check"]).out.contains("[syntax]"));
}

#[test]
fn check_and_status_report_that_files_are_encrypted_and_that_state_is_missing() {
    let workspace = Example::empty();
    workspace.write("a/main.tf", RESOURCE);
    // This is how a file encrypted by git-crypt starts.
    workspace.write("a/secrets.tf", b"\0GITCRYPT\0\xff{");
    workspace.write("a/terraform.tfvars", b"\0GITCRYPT\0\xff{");
    let checked = run(workspace.root(), &["check"]);
    assert_eq!((checked.code, &*checked.err), (Some(0), ""));
    for part in [
        "No resource could be compared",
        "Next step: run `git-crypt unlock`",
    ] {
        assert!(checked.out.contains(part), "{checked:?}");
    }
    let status = run(workspace.root(), &["status"]).err;
    for part in [
        "No state (stack `a`)",
        "(a/secrets.tf and a/terraform.tfvars)",
    ] {
        assert!(status.contains(part), "{status}");
    }
    assert_eq!(run(workspace.root(), &["check", "--quiet"]).out, "");

    // With the files readable and the state present, nothing is left to report. Merely mentioning
    // `GITCRYPT` doesn't make a file encrypted.
    workspace.write("a/secrets.tf", "# GITCRYPT\n");
    workspace.remove("a/terraform.tfvars");
    workspace.write("a/terraform.tfstate", r#"{"version": 4, "resources": []}"#);
    assert_eq!(
        run(workspace.root(), &["check"]).out,
        "0 errors, 0 warnings, 0 notes in 1 stack. Compared 1 of 1 resource.\n"
    );
}

#[test]
fn var_files_entry_that_matches_no_file_gets_a_warning() {
    let workspace = Example::empty();
    workspace.write("a/main.tf", RESOURCE);
    workspace.write("a/prod.tfvars", "");
    let settings = indoc! {r#"
        stack "a" {
          var_files = ["prod.tfvars", "prd.tfvars"]
        }
    "#};
    workspace.write("gantrycd.hcl", settings);
    let warning = "warning: gantrycd.hcl: no stack has a file that matches \"prd.tfvars\"\n";
    assert_eq!(run(workspace.root(), &["check"]).err, warning);
}

#[cfg(unix)]
#[test]
fn a_var_or_backend_file_that_is_a_broken_symlink_fails_the_check() {
    for setting in ["var_files", "backend_files"] {
        let workspace = Example::empty();
        workspace.write("a/main.tf", RESOURCE);
        workspace.write(
            "gantrycd.hcl",
            formatdoc! {r#"
                stack "a" {{
                  {setting} = ["prod.tfvars"]
                }}
            "#},
        );
        std::os::unix::fs::symlink("../secrets/prod.tfvars", workspace.path("a/prod.tfvars"))
            .unwrap();
        let checked = run(workspace.root(), &["check"]);
        assert_eq!(checked.code, Some(1), "{checked:?}");
        assert!(
            checked
                .out
                .contains("[unreadable-file]: The file `a/prod.tfvars`"),
            "{checked:?}"
        );
        // Creating the target repairs the link.
        workspace.write("secrets/prod.tfvars", "");
        assert_eq!(run(workspace.root(), &["check"]).code, Some(0));
    }
}

#[test]
fn var_files_setting_supplies_a_variable_value_unless_a_ci_workflow_passes_var() {
    let workspace = Example::empty();
    let main = indoc! {r#"
        variable "realm" { default = "default!" }
        resource "aws_vpc" "v" {
          tags = { "gantrycd:resource-identity-realm" = var.realm }
        }
    "#};
    workspace.write("a/main.tf", main);
    workspace.write("a/prod.tfvars", "realm = \"prod!\"\n");
    // A realm tag may not contain `!`, so the report quotes whichever value is known to apply.
    let reported_realms = || {
        let out = run(workspace.root(), &["check"]).out;
        let realms = ["default!", "prod!"].into_iter();
        String::from_iter(realms.filter(|realm| out.contains(realm)))
    };
    // Without `var_files`, we can't tell whether the pipeline passes `prod.tfvars`.
    assert_eq!(reported_realms(), "");
    for (files, realm) in [("[]", "default!"), (r#"["prod.tfvars"]"#, "prod!")] {
        workspace.write(
            "gantrycd.hcl",
            formatdoc! {r#"
                stack "a" {{
                  var_files = {files}
                }}
            "#},
        );
        assert_eq!(reported_realms(), realm);
    }
    // A workflow that passes `-var` makes the value uncertain again.
    workspace.write(
        ".github/workflows/deploy.yml",
        indoc! {"
            on: push
            jobs:
              deploy:
                steps:
                  - run: tofu -chdir=a apply -var realm=x
        "},
    );
    assert_eq!(reported_realms(), "");
}
