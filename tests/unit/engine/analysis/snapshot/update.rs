//! Tests for updating the analysis after a change, and for the `Draft`, which answers editor
//! requests until that update is done.
//!
//! To *plan* a stack is to evaluate its resources and predict its next apply. That is the slow
//! part, so a draft only plans the stacks that a request needs.
//!
//! In a fixture, `#- path` starts a file. Each line of a state is a resource address and its ARN.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use gantrycd_analysis::Interrupt;
use gantrycd_analysis::{Analyzer, Draft};
use gantrycd_base::files::FileVersion;
use gantrycd_base::text::Source;
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::project::Workspace;
use gantrycd_support::fixture::Fixture;
use gantrycd_support::review::{self, OlderFiles};
use gantrycd_views::ide;
use indoc::{formatdoc, indoc};

/// Two stacks that manage the same queue and call the same module.
const STACKS: &str = indoc! {r#"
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
"#};

#[test]
fn partial_snapshot_contains_only_the_requested_stack_and_reflects_edits() {
    let fixture = Fixture::new(STACKS);
    let registry = Arc::new(IdentityRegistry::built_in());
    let root = fixture.path("");
    let mut workspace = Workspace::open_without_states(&root, registry, Arc::default());
    workspace.load_all();
    let mut draft = Draft::new(workspace, &Analyzer::default());
    draft.update();
    let snapshot = draft.plan_only([StackId::new("b")].into());
    let names: Vec<_> = snapshot.stacks.plan_all().map(|it| &*it.name).collect();
    assert_eq!(names, ["b"]);
    // The queue isn't a duplicate here, because the snapshot leaves out `a`.
    assert_eq!(snapshot.duplicates().count(), 0);
    // The draft still knows which directories are called as modules.
    assert!(draft.is_called(&fixture.path("m")) && !draft.is_called(&fixture.path("b")));

    // The draft picks up edits even though the first full analysis hasn't finished.
    let text = "data \"aws_sqs_queue\" \"q\" {}\n";
    let path = fixture.path("b/main.tf");
    draft.workspace.open_document(&path, Source::new(text));
    draft.update();
    let snapshot = draft.plan_only([StackId::new("b")].into());
    // `rows` are a stack's resource instances, and `planned_claim` is the identity of the object
    // that one will manage after the next apply.
    let queue = &snapshot.stacks.plan_at(0).rows[0];
    // The edit replaced the resource with a data source, so `b` will no longer manage the queue.
    assert!(queue.planned_claim().is_none());
}

#[test]
fn completion_and_value_hover_do_not_plan_any_stack_while_an_update_is_pending() {
    let stack = |number| {
        formatdoc! {r#"
            #- s{number}/main.tf
            terraform {{
              backend "local" {{}}
            }}
            module "m" {{
              source = "../m"
            }}
        "#}
    };
    let fixture = Fixture::new(&(String::from_iter((0..300).map(stack)) + "#- m/main.tf\n"));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let before_analysis = Draft::new(workspace.clone(), &analyzer);
    analyzer.update(&mut workspace);
    let text = indoc! {r#"
        locals {
          a = 1
        }
        resource "aws_vpc" "v" {
          b = local.a
          tags = { "gan" = 1 }
        }
    "#};
    let end_of = |word: &str| (text.find(word).unwrap() + word.len()) as u32;
    let path = fixture.path("m/main.tf");
    let after_analysis = Draft::new(workspace, &analyzer);
    for mut draft in [before_analysis, after_analysis] {
        draft.workspace.open_document(&path, Source::new(text));
        draft.update();
        let snapshot = draft.snapshot();
        // `gan` completes to the two `gantrycd:` tag keys, but references aren't completed.
        assert_eq!(ide::completion(snapshot, &path, end_of("gan")).len(), 2);
        assert_eq!(ide::completion(snapshot, &path, end_of("local.")), []);
        let hover = |word| {
            ide::value_hover(snapshot, &Default::default(), &path, end_of(word), &|_| {
                String::new()
            })
        };
        // A local has a hover, but the resource doesn't, since that would need planning.
        assert!(hover("local.").is_some());
        assert_eq!(hover("aws_"), None);
        let unplanned = snapshot
            .stacks
            .iter_lazy()
            .filter(|it| it.if_planned().is_none());
        assert_eq!(unplanned.count(), 300);
    }
}

#[test]
fn interrupted_update_reports_its_changes_in_the_next_update() {
    let fixture = Fixture::new(STACKS);
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    analyzer.update(&mut workspace);
    workspace.open_document(&fixture.path("m/main.tf"), Source::new(""));
    // The callback is polled as the update runs, and interrupts it the second time.
    let has_begun = AtomicBool::new(false);
    let after_one_stack = move || has_begun.swap(true, Ordering::SeqCst);
    assert!(
        analyzer
            .try_update(&mut workspace, &Interrupt::when(after_one_stack))
            .is_none()
    );
    let (_, diff) = analyzer
        .try_update(&mut workspace, &Interrupt::default())
        .unwrap();
    // The diff contains the edited module and the two stacks that call it.
    assert_eq!((diff.files.len(), diff.stacks.len()), (1, 2));
    assert!(!diff.stack_list_changed);
}

#[test]
fn dependency_points_to_the_new_address_after_the_upstream_resource_is_renamed() {
    let arn = "arn=arn:aws:sqs:eu-west-1:111122223333:q";
    // Stack `owner` manages one queue at two addresses, and stack `reader` looks it up.
    let owner_state = |names: [&str; 2]| {
        names
            .map(|it| format!("aws_sqs_queue.{it} {arn}\n"))
            .concat()
    };
    let text = formatdoc! {"
        #- owner/terraform.tfstate
        {}#- reader/terraform.tfstate
        data.aws_sqs_queue.q {arn}
    ", owner_state(["a", "b"])};
    let fixture = Fixture::new(&text);
    let (owner_index, reader_index) = (0, 1);
    // Lists the addresses in `owner` that `reader` depends on.
    let owners = |snapshot: &gantrycd_analysis::Snapshot| -> Vec<String> {
        let edges = snapshot
            .dependencies_of(snapshot.stacks.plan_at(reader_index).id)
            .iter();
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
    // Rename `aws_sqs_queue.a` to `aws_sqs_queue.z` in the state.
    let path = fixture.path("owner/terraform.tfstate");
    let state = gantrycd_support::fixture::state_json("owner", &owner_state(["z", "b"]));
    std::fs::write(&path, state).unwrap();
    workspace.reload_paths(&BTreeSet::from([path]));
    let (snapshot, diff) = analyzer.update(&mut workspace);
    // Only `owner` has changed, yet the dependencies of `reader` must be updated too.
    assert_eq!(
        diff.stacks,
        BTreeSet::from([snapshot.stacks.plan_at(owner_index).id])
    );
    assert!(!diff.stacks.is_empty());
    assert_eq!(owners(&snapshot), ["aws_sqs_queue.b", "aws_sqs_queue.z"]);
}

/// The language server keeps one analyzer for days, and its reviews share the plans they store.
#[test]
fn old_versions_of_a_file_are_freed_after_edits_and_reviews() {
    let fixture = Fixture::new(STACKS);
    let mut workspace = fixture.workspace();
    let mut analyzer = Analyzer::default();
    analyzer.update(&mut workspace);
    let path = fixture.path("m/main.tf");
    let queue = |name| format!("resource \"aws_sqs_queue\" \"q\" {{ name = \"{name}\" }}\n");
    let (mut bases, mut edits, mut retained) = (Vec::new(), Vec::new(), Vec::new());
    for round in 0..12 {
        // Each round has its own base revision, as it would after switching branches.
        let base: Arc<[u8]> = queue(format!("base-{round}")).as_bytes().into();
        bases.push(Arc::downgrade(&base));
        let older = OlderFiles::from([(path.clone(), FileVersion::Content(base))]);
        let overlay = workspace.build_overlay(older.clone());
        analyzer.set_base(&mut workspace, Some(&overlay));

        let edit = queue(format!("edit-{round}"));
        workspace.open_document(&path, Source::new(edit.as_str()));
        let (snapshot, _) = analyzer.update(&mut workspace);
        edits.push(Arc::downgrade(snapshot.file(&path).unwrap()));

        let newer = OlderFiles::new();
        review::run(workspace.clone(), analyzer.fork(), &older, &newer);
        retained.push((count_alive(&bases), count_alive(&edits)));
    }
    assert_eq!(retained[5], retained[11], "{retained:?}");
}

fn count_alive<T: ?Sized>(values: &[Weak<T>]) -> usize {
    values.iter().filter(|it| it.strong_count() > 0).count()
}
