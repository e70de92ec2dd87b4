//! Tests for hovers, code lenses and references on objects that other stacks *use*, meaning that
//! one of their resources has the object's ID in an attribute.

use std::time::{Duration, Instant};

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::text::Source;
use gantrycd_checks as checks;
use gantrycd_checks::FileProblems;
use gantrycd_support::fixture::{Fixture, describe_targets, hover};
use gantrycd_views::ide::{consumers_at, lens, lens_spans, references};
use gantrycd_views::report::RowRelation;
use indoc::{formatdoc, indoc};

const SUBNET: &str = "subnet-0123456789abcdef0";
const OLD: &str = "resource \"aws_subnet\" \"old\" {}\n";
const NEW: &str = "resource \"aws_subnet\" \"new\" {}\n";
const USERS: [&str; 2] = [
    r#"api/main.tf:1 resource "aws_instance" "x""#,
    r#"web/main.tf:1 resource "aws_instance" "x""#,
];

/// Returns a fixture in which stack `net` manages two subnets, and instances in `api` and `web` use
/// the old one.
fn workspace() -> String {
    let user = |name| {
        formatdoc! {r#"
            #- {name}/main.tf
            resource "aws_instance" "x" {{
              subnet_id = "{SUBNET}"
            }}
            #- {name}/terraform.tfstate
            aws_instance.x .subnet_id={SUBNET}
        "#}
    };
    formatdoc! {"
        #- net/main.tf
        {OLD}{NEW}#- net/terraform.tfstate
        aws_subnet.old .id={SUBNET}
        aws_subnet.new .id=subnet-0fedcba9876543210
        {api}{web}", api = user("api"), web = user("web")}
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
fn hover_on_either_side_names_the_other_without_showing_the_id() {
    let text = hover(&workspace().replace(OLD, &format!("$0{OLD}"))).unwrap();
    let line = text
        .lines()
        .find(|it| it.starts_with("Used by [`aws_instance.x` in stack `api`]"));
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
    assert!(!text.contains(SUBNET), "{text}");
}

#[test]
fn lenses_references_and_hovers_do_not_replan_cached_consumers() {
    let fixture = Fixture::new(&workspace());
    let (snapshot, path) = (unplanned_snapshot(&fixture), fixture.path("net/main.tf"));
    let [(span, RowRelation::User)] = lens_spans(&snapshot, &path)[..] else {
        panic!("only the used subnet has a lens");
    };
    let lens = lens(&snapshot, &path, span.start, RowRelation::User).unwrap();
    assert_eq!(lens.title, "used by 2 stacks");
    assert_eq!(describe_targets(&snapshot, &lens.targets), USERS);
    assert_eq!(references(&snapshot, &path, 0, false), lens.targets);
    assert!(
        gantrycd_views::ide::hover(&snapshot, &Default::default(), &path, 0, &|_| String::new())
            .is_some()
    );
    let planned = snapshot
        .stacks
        .iter_lazy()
        .filter(|it| it.if_planned().is_some());
    assert_eq!(Vec::from_iter(planned.map(|it| it.id.name())), ["net"]);
}

#[test]
fn reference_to_a_moved_consumer_leads_to_its_new_block() {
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
    assert_eq!(describe_targets(&snapshot, &found), [moved, USERS[1]]);
}

#[test]
fn line_of_a_deleted_block_leads_to_its_consumers() {
    let fixture = Fixture::new(&workspace());
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let path = fixture.path("net/main.tf");
    analyzer.update(&mut workspace);
    workspace.open_document(&path, Source::new(&format!("{NEW}locals {{}}\n")));
    let (snapshot, _) = analyzer.update(&mut workspace);
    let findings = checks::run(&snapshot, &Default::default());
    let consumers = |offset: usize| {
        let found = consumers_at(
            &FileProblems::new(&snapshot, &findings[0].location.path, &findings),
            offset as u32,
        );
        describe_targets(&snapshot, &found)
    };
    // The deleted block was on the first line, which now holds `NEW`.
    assert_eq!(consumers(0), USERS);
    assert_eq!(consumers(NEW.len() - 1), USERS);
    assert_eq!(consumers(NEW.len()), [""; 0]);
}
