//! Tests that automatically loaded `.tfvars` files aren't trusted when a stack runs in a remote
//! service such as HCP Terraform, whose workspace variables can override them.
//!
//! In the fixture, `#- path` starts a file. The state contains one bucket, which the next apply
//! destroys if `var.on` is false.

use gantrycd_plan::Action;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Each case is the backend, the file that turns the bucket off, any settings in `gantrycd.hcl`,
/// and whether the bucket is predicted to be destroyed.
#[test]
fn auto_loaded_tfvars_do_not_prove_a_destroy_with_a_cloud_or_remote_backend() {
    let var_files_setting = indoc! {r#"
        #- gantrycd.hcl
        stack "a" { var_files = ["x.tfvars"] }
    "#};
    let variables_setting = "#- gantrycd.hcl\nvariables = { on = false }\n";
    for (backend, file, settings, is_destroyed) in [
        // With an ordinary backend, the file is trusted.
        (r#"backend "s3""#, "x.auto.tfvars", "", true),
        // A workspace variable might turn the bucket back on.
        ("cloud", "x.auto.tfvars", "", false),
        ("cloud", "terraform.tfvars", "", false),
        (r#"backend "remote""#, "x.auto.tfvars", "", false),
        // A file passed with `-var-file` takes precedence over workspace variables, and so does a
        // value in our settings.
        ("cloud", "x.tfvars", var_files_setting, true),
        ("cloud", "x.auto.tfvars", variables_setting, true),
    ] {
        let fixture = Fixture::new(&formatdoc! {r#"
            #- a/main.tf
            terraform {{
              {backend} {{}}
            }}
            variable "on" {{}}
            resource "aws_s3_bucket" "b" {{ count = var.on ? 1 : 0 }}
            #- a/{file}
            on = false
            #- a/terraform.tfstate
            aws_s3_bucket.b[0] arn=arn:aws:s3:::files
            {settings}"#});
        let snapshot = fixture.snapshot();
        let bucket = &snapshot.stacks.plan_at(0).rows[0];
        let action = bucket.change.action;
        assert_eq!(action == Action::Destroy, is_destroyed, "{backend} {file}");
    }
}
