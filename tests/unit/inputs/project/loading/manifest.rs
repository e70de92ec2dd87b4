use gantrycd_plan::IdentityAfter;
use gantrycd_support::fixture::Fixture;

#[test]
fn a_new_init_is_detected() {
    let manifest = |version| {
        format!(
            r#"{{"Modules": [{{"Key": "m", "Source": "registry.terraform.io/acme/m/aws", "Version": "{version}", "Dir": ".terraform/modules/m"}}]}}"#
        )
    };
    let path = "a/.terraform/modules/modules.json";
    let fixture = Fixture::new(&format!(
        r#"
#- a/main.tf
module "m" {{
  source  = "acme/m/aws"
  version = "2.0.0"
}}
#- {path}
{}
#- a/.terraform/modules/m/main.tf
resource "aws_sqs_queue" "q" {{
  tags = {{ "gantrycd:resource-identity-realm" = "r" }}
}}
#- a/terraform.tfstate
module.m.aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
"#,
        manifest("1.0.0")
    ));
    let mut workspace = fixture.workspace();
    for (version, changes) in [("1.0.0", false), ("2.0.0", true), ("2.0.10", false)] {
        std::fs::write(fixture.path(path), manifest(version)).unwrap();
        workspace.reload();
        let snapshot = gantrycd_analysis::analyze(&mut workspace);
        let planned = &snapshot.stacks[0].rows[0].change.identity_after;
        assert_eq!(
            matches!(planned, IdentityAfter::Changed(_)),
            changes,
            "{version}"
        );
    }
}
