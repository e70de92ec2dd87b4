//! Tests for hovers, code lenses and references on objects that other stacks *use*. A *consumer* is
//! a resource in another stack that has the object's ID in an attribute.
//!
//! In a fixture, `#- PATH` starts a file, and each line of a state file is a resource instance, on
//! which `.NAME=` sets an attribute. `$0` marks the cursor. To *plan* a stack is to evaluate its
//! code, which is slow enough that we avoid it when the cache has the answer.

use std::time::{Duration, Instant};

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_checks::FileProblems;
use gantrycd_support::fixture::{Fixture, describe_targets, hover};
use gantrycd_views::ide::{consumers_at, lens, lens_spans, references};
use gantrycd_views::report::RowRelation;
use indoc::{formatdoc, indoc};

const SUBNET_ID: &str = "subnet-0123456789abcdef0";
const OLD_SUBNET: &str = "resource \"aws_subnet\" \"old\" {}\n";
const NEW_SUBNET: &str = "resource \"aws_subnet\" \"new\" {}\n";
/// The two instances that use the old subnet, as `PATH:LINE HEADER`.
const CONSUMERS: [&str; 2] = [
    r#"api/main.tf:1 resource "aws_instance" "x""#,
    r#"web/main.tf:1 resource "aws_instance" "x""#,
];

/// Returns a fixture in which stack `net` manages two subnets, and instances in `api` and `web` use
/// the old one.
fn workspace() -> String {
    let consumer = |name| {
        formatdoc! {r#"
            #- {name}/main.tf
            resource "aws_instance" "x" {{
              subnet_id = "{SUBNET_ID}"
            }}
            #- {name}/terraform.tfstate
            aws_instance.x .subnet_id={SUBNET_ID}
        "#}
    };
    formatdoc! {"
        #- net/main.tf
        {OLD_SUBNET}{NEW_SUBNET}#- net/terraform.tfstate
        aws_subnet.old .id={SUBNET_ID}
        aws_subnet.new .id=subnet-0fedcba9876543210
        {api}{web}", api = consumer("api"), web = consumer("web")}
}

/// Returns a snapshot that comes entirely from the cache, so that no stack has been planned. This
/// waits until the state files are old enough to be cached.
fn unplanned_snapshot(fixture: &Fixture) -> Snapshot {
    let deadline = Instant::now() + Duration::from_secs(300);
    loop {
        let snapshot = fixture.cached_snapshot();
        if (snapshot.stacks.iter_lazy()).all(|stack| stack.if_planned().is_none()) {
            return snapshot;
        }
        assert!(Instant::now() < deadline, "the stacks are never cached");
        std::thread::sleep(Duration::from_millis(200));
    }
}

#[test]
fn hovers_on_a_subnet_and_an_instance_that_uses_its_id_name_each_other() {
    let text = hover(&workspace().replace(OLD_SUBNET, &format!("$0{OLD_SUBNET}"))).unwrap();
    let line = text
        .lines()
        .find(|it| it.starts_with("Used by [`aws_instance.x` in stack `api`]"));
    // The line lists both consumers, `api` and `web`, each with the attribute that holds the ID.
    assert_eq!(
        line.map(|it| it.matches(" (through its `subnet_id`)").count()),
        Some(2),
        "{text}"
    );

    let user = r#"resource "aws_instance""#;
    let text = hover(&workspace().replacen(user, &format!("$0{user}"), 1)).unwrap();
    assert!(
        text.contains("Uses [`aws_subnet.old` in stack `net`]"),
        "{text}"
    );
    // The hover names the resource instead of repeating its ID.
    assert!(!text.contains(SUBNET_ID), "{text}");
}

#[test]
fn lenses_references_and_hovers_do_not_evaluate_cached_downstream_stacks_again() {
    let fixture = Fixture::new(&workspace());
    let (snapshot, path) = (unplanned_snapshot(&fixture), fixture.path("net/main.tf"));
    // `User` selects the "used by" lens.
    let [(span, RowRelation::User)] = lens_spans(&snapshot, &path)[..] else {
        panic!("only the used subnet has a lens");
    };
    let lens = lens(&snapshot, &path, span.start, RowRelation::User).unwrap();
    assert_eq!(lens.title, "used by 2 stacks");
    assert_eq!(describe_targets(&snapshot, &lens.targets), CONSUMERS);
    // Request the references (without the declaration) and the hover at offset 0, which is the old
    // subnet's header.
    assert_eq!(references(&snapshot, &path, 0, false), lens.targets);
    assert!(
        gantrycd_views::ide::hover(
            &snapshot,
            &Default::default(),
            &path,
            0,
            &|_| String::new(),
            Default::default()
        )
        .is_some()
    );
    // Only the stack of the open file was planned, not its consumers.
    let planned = snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.if_planned().is_some());
    assert_eq!(Vec::from_iter(planned.map(|it| it.id.name())), ["net"]);
}

#[test]
fn find_references_follows_a_moved_block_in_the_downstream_stack() {
    // Rename the instance in `api` from `x` to `y`, with a `moved` block above it. The state still
    // has the old address.
    let moved = indoc! {r#"
        moved {
          from = aws_instance.x
          to = aws_instance.y
        }
        resource "aws_instance" "y""#};
    let fixture = Fixture::new(&workspace().replacen(r#"resource "aws_instance" "x""#, moved, 1));
    let snapshot = unplanned_snapshot(&fixture);
    let found = references(&snapshot, &fixture.path("net/main.tf"), 0, false);
    let moved = r#"api/main.tf:5 resource "aws_instance" "y""#;
    assert_eq!(describe_targets(&snapshot, &found), [moved, CONSUMERS[1]]);
}

#[test]
fn find_references_where_a_resource_was_deleted_lists_the_resources_that_still_use_it() {
    let fixture = Fixture::new(&workspace());
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let path = fixture.path("net/main.tf");
    analyzer.update(&mut workspace);
    // Delete the old subnet in the editor, which produces a finding on the line where it was.
    workspace.open_document(&path, Source::new(&format!("{NEW_SUBNET}locals {{}}\n")));
    let (snapshot, _) = analyzer.update(&mut workspace);
    let findings = checks::run(&snapshot, &Default::default());
    // Returns the consumers that the finding at this offset leads to.
    let consumers = |offset: usize| {
        let found = consumers_at(
            &FileProblems::new(&snapshot, &findings[0].location.path, &findings),
            offset as u32,
        );
        describe_targets(&snapshot, &found)
    };
    // The deleted block was on the first line, which now holds `NEW_SUBNET`. The finding matches
    // from the start of that line to its end, but not on the next line.
    assert_eq!(consumers(0), CONSUMERS);
    assert_eq!(consumers(NEW_SUBNET.len() - 1), CONSUMERS);
    assert_eq!(consumers(NEW_SUBNET.len()), [""; 0]);
}
