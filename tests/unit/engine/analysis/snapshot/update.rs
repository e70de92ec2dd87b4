use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_analysis::Analyzer;
use gantrycd_fixture::Fixture;
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::Workspace;

const STACKS: &str = r#"
#- a/main.tf
module "m" {
  source = "../m"
}
resource "aws_sqs_queue" "q" {}
#- a/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
#- b/main.tf
resource "aws_sqs_queue" "q" {}
module "m" {
  source = "../m"
}
#- b/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
#- m/main.tf
resource "aws_vpc" "v" {}
"#;

#[test]
fn a_partial_snapshot_has_only_final_results() {
    let fixture = Fixture::new(STACKS);
    let registry = Arc::new(IdentityRegistry::built_in());
    let root = fixture.path("");
    let mut workspace = Workspace::open_without_states(&root, registry, Arc::default());
    let mut analyzer = Analyzer::default();
    let first = ["b", "m"].map(|it| fixture.path(it));
    workspace.load_first(BTreeSet::from(first));
    assert!(!workspace.is_loaded());
    let snapshot = analyzer.update(&mut workspace).0;
    let names: Vec<_> = snapshot.stacks.plan_all().map(|it| &*it.name).collect();
    assert_eq!(names, ["b"]);
    assert_eq!(snapshot.duplicates().count(), 0);
    let files = snapshot.editable_files();
    let files: Vec<_> = files.map(|it| snapshot.relative(&it.path)).collect();
    // Stacks that are not loaded yet may use the module.
    assert_eq!(files, [Box::<str>::from("b/main.tf")]);

    // Edits count while states are loaded.
    let text = "data \"aws_sqs_queue\" \"q\" {}\n";
    let path = fixture.path("b/main.tf");
    workspace.open_document(&path, gantrycd_base::text::Source::new(text));
    let snapshot = analyzer.update(&mut workspace).0;
    assert!(snapshot.stacks[0].rows[0].planned_claim().is_none());
    workspace.close_document(&path);

    workspace.load_all();
    assert!(workspace.is_loaded());
    let (snapshot, diff) = analyzer.update(&mut workspace);
    assert!(diff.stack_list_changed);
    assert_eq!(snapshot.stacks.len(), 2);
    assert_eq!(snapshot.duplicates().count(), 1);
    assert_eq!(snapshot.editable_files().count(), 3);
}

#[test]
fn dependencies_are_updated_when_an_owner_is_renamed() {
    let arn = "arn=arn:aws:sqs:eu-west-1:111122223333:q";
    let rows = |names: [&str; 2]| {
        names
            .map(|it| format!("aws_sqs_queue.{it} {arn}\n"))
            .concat()
    };
    let text = format!(
        "#- owner/terraform.tfstate\n{}#- reader/terraform.tfstate\n\
         data.aws_sqs_queue.q {arn}\n",
        rows(["a", "b"])
    );
    let fixture = Fixture::new(&text);
    let owners = |snapshot: &gantrycd_analysis::Snapshot| -> Vec<String> {
        let edges = snapshot.dependencies_of(snapshot.stacks[1].id).iter();
        edges
            .map(|dependency| {
                snapshot
                    .address(dependency.owner.row().unwrap())
                    .to_string()
            })
            .collect()
    };
    let mut workspace = fixture.workspace();
    let mut analyzer = Analyzer::default();
    assert_eq!(
        owners(&analyzer.update(&mut workspace).0),
        ["aws_sqs_queue.a", "aws_sqs_queue.b"]
    );
    let path = fixture.path("owner/terraform.tfstate");
    let state = gantrycd_fixture::state_json("owner", &rows(["z", "b"]));
    std::fs::write(&path, state).unwrap();
    workspace.reload_paths(&BTreeSet::from([path]));
    let (snapshot, diff) = analyzer.update(&mut workspace);
    assert_eq!(diff.stacks, BTreeSet::from([snapshot.stacks[0].id]));
    assert!(diff.dependencies_changed);
    assert_eq!(owners(&snapshot), ["aws_sqs_queue.b", "aws_sqs_queue.z"]);
}
