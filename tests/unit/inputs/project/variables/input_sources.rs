//! Tests that `.tfvars` files aren't trusted when a stack runs in a remote service such as HCP
//! Terraform, whose workspace variables can override them.

use gantrycd_plan::Action;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

/// Each case is the backend, the file that turns the bucket off, any settings in `gantrycd.hcl`,
/// and whether the bucket is predicted to be destroyed.
#[test]
fn auto_loaded_tfvars_do_not_prove_a_destroy_with_a_cloud_or_remote_backend() {
    let passed = indoc! {r#"
        #- gantrycd.hcl
        stack "a" { var_files = ["x.tfvars"] }
    "#};
    let given = "#- gantrycd.hcl\nvariables = { on = false }\n";
    for (backend, file, settings, is_destroyed) in [
        (r#"backend "s3""#, "x.auto.tfvars", "", true),
        ("cloud", "x.auto.tfvars", "", false),
        ("cloud", "terraform.tfvars", "", false),
        (r#"backend "remote""#, "x.auto.tfvars", "", false),
        ("cloud", "x.tfvars", passed, true),
        ("cloud", "x.auto.tfvars", given, true),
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
        let action = fixture.snapshot().stacks.plan_at(0).rows[0].change.action;
        assert_eq!(action == Action::Destroy, is_destroyed, "{backend} {file}");
    }
}
