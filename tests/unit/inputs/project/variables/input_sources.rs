use gantrycd_plan::Action;
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};

#[test]
fn a_service_may_override_the_files_that_terraform_reads_by_itself() {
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
