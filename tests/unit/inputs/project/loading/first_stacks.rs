use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_analysis::{Analyzer, Draft, analyze};
use gantrycd_checks as checks;
use gantrycd_fixture::Fixture;
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::internals::MIN_FILES;
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;

const STACKS: &str = r#"
#- app/main.tf
terraform {
  backend "local" {}
}
module "outer" {
  source = "../outer"
}
resource "aws_sqs_queue" "q" {
  tags = module.outer.tags
}
#- app/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
#- outer/main.tf
module "inner" {
  source = "../inner"
}
output "tags" {
  value = module.inner.tags
}
#- inner/main.tf
output "tags" {
  value = { "gantrycd:resource-identity" = "declared" }
}
#- computed/main.tf
terraform {
  backend "local" {}
}
variable "kind" {}
module "any" {
  source = "../${var.kind}"
}
#- other/main.tf
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity" = "declared" }
}
#- other/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
"#;

fn large_fixture() -> Fixture {
    let files = (0..MIN_FILES).map(|number| format!("#- other/part_{number}.tf\n"));
    Fixture::new(&(STACKS.to_owned() + &String::from_iter(files)))
}

fn open(fixture: &Fixture, directories: &[&str]) -> Workspace {
    let directories = BTreeSet::from_iter(directories.iter().map(|it| fixture.path(it)));
    let registry = Arc::new(IdentityRegistry::built_in());
    let mut workspace = Workspace::list(
        &fixture.path(""),
        Default::default(),
        registry,
        Arc::default(),
    );
    workspace.read_configuration_for(directories.clone());
    workspace.load_first(directories);
    workspace
}

#[test]
fn an_open_stack_needs_only_the_modules_that_it_calls() {
    let fixture = large_fixture();
    let (mut workspace, mut analyzer) = (open(&fixture, &["app"]), Analyzer::default());
    assert_eq!(workspace.file_count(), 3);
    let mut draft = Draft::new(workspace.clone(), &analyzer);
    draft.update();
    let first = draft.plan_first_roots();
    let [app] = Vec::from_iter(first.stacks.plan_all())[..] else {
        panic!("expected only the open stack");
    };
    assert_eq!(app.rows[0].planned_claim().unwrap().id, "declared");

    workspace.load_all();
    let last = analyzer.update(&mut workspace).0;
    let fresh = analyze(&mut fixture.workspace());
    let findings = [last, fresh].map(|it| checks::run(&it, &Settings::default()));
    assert!(findings[0].iter().any(|it| it.code == "duplicate-identity"));
    assert_eq!(findings[0], findings[1]);
}

#[test]
fn all_modules_are_read_if_they_can_change_a_finding() {
    let fixture = large_fixture();
    for directories in [&["outer"][..], &["app", "inner"], &["computed"], &[]] {
        let count = open(&fixture, directories).file_count();
        assert_eq!(count, MIN_FILES + 5, "{directories:?}");
    }
}
