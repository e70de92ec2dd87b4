//! Tests that a stack can take its configuration from one directory and its variable values and
//! state from another, as a Terragrunt unit does.
//!
//! In the fixtures, `#- path` starts a file. The state has one line per resource instance.

use std::collections::HashMap;
use std::sync::Arc;

use gantrycd_analysis::analyze;
use gantrycd_inputs::project::{InputSources, StackTrees};
use gantrycd_plan::{Action, plan_stack};
use gantrycd_support::fixture::Fixture;
use indoc::indoc;

#[test]
fn stack_is_planned_with_its_own_tfvars_and_a_root_module_from_elsewhere() {
    let fixture = Fixture::new(indoc! {r#"
        #- module/main.tf
        variable "n" {}
        resource "aws_s3_bucket" "b" { count = var.n }
        #- unit/terraform.tfvars
        n = 1
        #- unit/terraform.tfstate
        aws_s3_bucket.b[0] arn=arn:aws:s3:::first
        aws_s3_bucket.b[1] arn=arn:aws:s3:::second
    "#});
    let mut workspace = fixture.workspace();
    let snapshot = analyze(&mut workspace);
    // `module` and `unit` are discovered as separate stacks, so combine them by hand.
    let module = snapshot.stacks.plan_at(0).module().unwrap();
    let mut unit = snapshot.stacks.plan_at(1).definition.clone();
    Arc::make_mut(&mut unit).root_module = Some(module.directory.clone());
    // Repeat the steps of the analysis for the combined stack: build its module tree, resolve its
    // variables, and predict its plan.
    let modules = HashMap::from([(module.directory.clone(), module.clone())]);
    let tree = StackTrees::new(&workspace, &modules).get(&unit);
    let input = InputSources::new(&workspace, Arc::default()).resolve(&workspace, unit, tree);
    let stack = plan_stack(input, &workspace.registry, None);
    // `n = 1` in the unit's directory keeps the first bucket and destroys the second.
    let actions = stack.rows.unpack_all().iter().map(|row| row.change.action);
    assert_eq!(Vec::from_iter(actions), [Action::Keep, Action::Destroy]);
}
