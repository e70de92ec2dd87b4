//! Tests for code actions, especially "fix all", which merges the fixes in one file that are safe
//! to apply without review.
//!
//! In a fixture, `#- PATH` starts a file, and each line of a state file is a resource instance with
//! its ARN.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::Span;
use gantrycd_checks as checks;
use gantrycd_checks::{Edit, FileProblems, Fix, FixKind};
use gantrycd_language::eval::Location;
use gantrycd_support::fixture::{Fixture, apply_edits};
use gantrycd_views::ide::{actions, fix_all};
use gantrycd_views::internals::merge_fixes;
use indoc::indoc;

/// A workspace with a redundant null tag and three misspelled tag keys (`relam`), which have safe
/// fixes. Stacks `a` and `b` also manage the same bucket, for which there is no safe fix.
const WORKSPACE: &str = indoc! {r#"
    #- a/main.tf
    resource "aws_s3_bucket" "b" {
      tags = {
        "gantrycd:resource-identity-realm" = null
        Name                               = "b"
      }
    }
    resource "aws_sqs_queue" "q" {
      tags = { "gantrycd:resource-identity-relam" = "x" }
    }
    resource "aws_sqs_queue" "r" {
      tags = { "gantrycd:resource-identity-relam" = "y" }
    }
    #- a/other.tf
    resource "aws_sqs_queue" "s" {
      tags = { "gantrycd:resource-identity-relam" = "z" }
    }
    #- a/terraform.tfstate
    aws_s3_bucket.b arn=arn:aws:s3:::b
    #- b/terraform.tfstate
    aws_s3_bucket.b arn=arn:aws:s3:::b
"#};

#[test]
fn fix_all_applies_only_the_safe_fixes_in_the_given_file() {
    let fixture = Fixture::new(WORKSPACE);
    let (snapshot, path) = (fixture.snapshot(), fixture.path("a/main.tf"));
    let findings = checks::run(&snapshot, &Default::default());
    let fix = fix_all(&FileProblems::new(&snapshot, &path, &findings)).unwrap();
    assert!(fix.is_safe);
    // The bucket stays a duplicate, because no safe fix resolves that.
    assert_eq!(
        apply_edits(&path, &fix.edits),
        indoc! {r#"
            resource "aws_s3_bucket" "b" {
              tags = {
                Name = "b"
              }
            }
            resource "aws_sqs_queue" "q" {
              tags = { "gantrycd:resource-identity-realm" = "x" }
            }
            resource "aws_sqs_queue" "r" {
              tags = { "gantrycd:resource-identity-realm" = "y" }
            }
        "#}
    );
    // After saving the result, other findings remain, but there is nothing left to fix in this
    // file.
    std::fs::write(&path, apply_edits(&path, &fix.edits)).unwrap();
    let snapshot = fixture.snapshot();
    let findings = checks::run(&snapshot, &Default::default());
    assert!(!findings.is_empty());
    assert_eq!(
        fix_all(&FileProblems::new(&snapshot, &path, &findings)),
        None
    );
}

#[test]
fn quick_fixes_with_the_same_title_get_their_line_and_column_appended() {
    let fixture = Fixture::new(WORKSPACE);
    let (snapshot, path) = (fixture.snapshot(), fixture.path("a/main.tf"));
    let findings = checks::run(&snapshot, &Default::default());
    let titles = |span| {
        let actions = actions(
            &snapshot,
            &FileProblems::new(&snapshot, &path, &findings),
            span,
            &[],
        )
        .into_iter();
        let titles = actions.map(|it| it.fix.title);
        let corrections = titles.filter(|it| it.starts_with("Write "));
        corrections.collect::<Vec<_>>()
    };
    let text = std::fs::read_to_string(&path).unwrap();
    // Selecting the whole file covers both misspellings, so each title ends with `LINE:COLUMN`.
    assert_eq!(
        titles(Span::new(0, text.len())),
        [
            "Write gantrycd:resource-identity-realm at 8:12",
            "Write gantrycd:resource-identity-realm at 11:12",
        ]
    );
    // A single fix needs no position.
    let first_typo = text.find("relam").unwrap();
    assert_eq!(
        titles(Span::empty_at(first_typo)),
        ["Write gantrycd:resource-identity-realm"]
    );
}

/// Builds a safe fix that deletes these `(start, end)` byte ranges from a file.
fn deletion_fix(path: &str, edits: &[(usize, usize)]) -> Fix {
    let edit = |(start, end): &(usize, usize)| Edit {
        location: Location {
            path: Arc::from(Path::new(path)),
            span: Span::new(*start, *end),
        },
        new_text: String::new(),
    };
    Fix {
        title: String::new(),
        edits: edits.iter().map(edit).collect(),
        is_safe: true,
        kind: FixKind::Code,
    }
}

#[test]
fn fix_all_keeps_only_the_first_of_two_overlapping_fixes() {
    // A fix is written as the list of `(start, end)` byte ranges that it edits, and an empty range
    // stands for an insertion. Each case is a list of fixes, and the ranges left after merging.
    for (fixes, expected) in [
        // Separate edits are all kept, and sorted.
        (&[&[(4, 8)][..], &[(0, 2)]][..], &[(0, 2), (4, 8)][..]),
        // A fix inside another, and a fix that starts inside another.
        (&[&[(4, 8)], &[(5, 6)], &[(7, 9)]], &[(4, 8)]),
        (&[&[(5, 6)], &[(4, 8)]], &[(5, 6)]),
        // Adjacent edits don't overlap.
        (
            &[&[(4, 8)], &[(8, 9)], &[(2, 4)]],
            &[(2, 4), (4, 8), (8, 9)],
        ),
        // Insertions inside an edit, at its end, and twice at the same offset.
        (&[&[(4, 8)], &[(6, 6)]], &[(4, 8)]),
        (&[&[(4, 8)], &[(8, 8)]], &[(4, 8), (8, 8)]),
        (&[&[(6, 6)], &[(6, 6)]], &[(6, 6)]),
        // A fix is applied either completely or not at all.
        (&[&[(4, 8)], &[(0, 2), (7, 9)]], &[(4, 8)]),
        (&[&[(0, 2), (7, 9)], &[(4, 8)]], &[(0, 2), (7, 9)]),
    ] {
        let fixes = fixes.iter().map(|it| deletion_fix("/a.tf", it));
        let merged = merge_fixes(fixes, Path::new("/a.tf")).unwrap();
        let spans = merged.edits.iter().map(|it| it.location.span.range());
        let spans: Vec<_> = spans.map(|range| (range.start, range.end)).collect();
        assert_eq!(spans, expected);
    }
}

#[test]
fn fix_all_does_not_edit_other_files_or_installed_modules() {
    let other = deletion_fix("/b.tf", &[(0, 1)]);
    assert_eq!(merge_fixes([other].into_iter(), Path::new("/a.tf")), None);
    let installed = "/a/.terraform/modules/m/main.tf";
    let fix = deletion_fix(installed, &[(0, 1)]);
    assert_eq!(merge_fixes([fix].into_iter(), Path::new(installed)), None);
}
