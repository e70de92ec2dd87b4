//! Code actions: the fixes of findings, opting a resource out, and all safe fixes of a file.

use std::collections::{HashMap, HashSet};
use std::path::Path;

use crate::base::text::{Encoding, Span};
use crate::engine::analysis::Snapshot;
use crate::engine::checks::{Edit, Finding, Fix, FixKind, FixLister, Trial, ignore_comment_fix};
use crate::inputs::config::BlockRef;
use crate::inputs::project::is_editable;
use crate::views::report::ResourceReport;

/// An action that the editor offers.
#[derive(Debug)]
pub(crate) struct OfferedFix<'a> {
    /// Its title and edits.
    pub fix: Fix,
    /// The finding that it fixes; `None` for an action that opts a resource out.
    pub finding: Option<&'a Finding>,
}

/// The actions for the findings and blocks that `span` touches, and for the findings at the `named`
/// spans, with different titles. `findings` are those of the snapshot.
pub(crate) fn actions<'a>(
    snapshot: &Snapshot,
    findings: impl IntoIterator<Item = &'a Finding>,
    path: &Path,
    span: Span,
    named: &[Span],
) -> Vec<OfferedFix<'a>> {
    let touches = |other: Span| other.start <= span.end && span.start <= other.end;
    let mut actions: Vec<OfferedFix> = Vec::new();
    let mut offered_edits = HashSet::new();
    let mut offer = |fix: Fix, finding| {
        if offered_edits.insert(fix.edits.clone()) && fix.is_lasting(snapshot) {
            actions.push(OfferedFix { fix, finding });
        }
    };
    let in_file = Vec::from_iter(findings.into_iter().filter(|it| *it.location.path == *path));
    let touching = in_file
        .iter()
        .copied()
        .filter(|finding| touches(finding.location.span) || named.contains(&finding.location.span));
    let mut lister = FixLister::new(snapshot);
    for finding in touching {
        for fix in lister.fixes(finding.original()) {
            // At a call, a fix for the block would silently change the module of other stacks.
            let edits_file = fix.edits.iter().any(|edit| *edit.location.path == *path);
            if edits_file || !finding.is_relocated() || finding.original().lacks_block(snapshot) {
                offer(fix, Some(finding));
            }
        }
    }
    if let Some(file) = snapshot.file(path) {
        for block in file.blocks() {
            let is_hidden =
                |it: &&Finding| block.span.contains(it.location.span) && it.outlasts_opt_out();
            if block.resource().is_none() || !touches(block.header) || in_file.iter().any(is_hidden)
            {
                continue;
            }
            let mut rows = snapshot.rows_of(file, block.id).into_iter();
            let has_identity =
                rows.any(|row| ResourceReport::new(snapshot, row).identity().is_some());
            let fix = ignore_comment_fix(snapshot, &BlockRef::new(file, block.id));
            if let Some(fix) = fix
                && has_identity
                && Trial::new(snapshot).passes(&fix)
            {
                offer(fix.with_stack_count(snapshot), None);
            }
        }
    }
    make_titles_unique(snapshot, &mut actions);
    actions
}

/// Adds line and column to titles that occur twice.
fn make_titles_unique(snapshot: &Snapshot, actions: &mut Vec<OfferedFix>) {
    let mut title_counts: HashMap<String, usize> = HashMap::new();
    for action in &*actions {
        *title_counts.entry(action.fix.title.clone()).or_default() += 1;
    }
    for OfferedFix { fix, finding } in &mut *actions {
        let first = fix.edits.first().map(|it| &it.location);
        let location = finding.map(|it| &it.location).or(first);
        let source = location
            .and_then(|location| Some((snapshot.source(&location.path)?, location.span.start)));
        if let (Some((source, start)), 2..) = (source, title_counts[&fix.title]) {
            let at = source.position(start, Encoding::Utf32);
            fix.title += &format!(" at {}:{}", at.line + 1, at.character + 1);
        }
    }
    let mut titles = HashSet::new();
    actions.retain(|action| titles.insert(action.fix.title.clone()));
}

/// Merges all safe fixes that change only this file. If two overlap, the first one wins. `findings`
/// are those of the snapshot.
pub(crate) fn fix_all<'a>(
    snapshot: &Snapshot,
    findings: impl IntoIterator<Item = &'a Finding>,
    path: &Path,
) -> Option<Fix> {
    let in_file = findings
        .into_iter()
        .filter(|finding| *finding.location.path == *path && !finding.is_relocated());
    let mut lister = FixLister::new(snapshot);
    let safe = in_file.filter_map(|finding| lister.safe_fix(finding));
    merge_fixes(safe, path)
}

fn merge_fixes(fixes: impl Iterator<Item = Fix>, path: &Path) -> Option<Fix> {
    let mut edits: Vec<Edit> = Vec::new();
    for fix in fixes {
        let fits = |new: &Edit| {
            let overlaps = |old: &Edit| {
                let (old, new) = (old.location.span, new.location.span);
                // the order of two insertions at one offset would be undefined
                old.start == new.start || (old.start < new.end && new.start < old.end)
            };
            *new.location.path == *path && !edits.iter().any(overlaps)
        };
        if is_editable(path) && fix.edits.iter().all(fits) {
            edits.extend(fix.edits);
        }
    }
    edits.sort_by_key(|it| it.location.span);
    (!edits.is_empty()).then(|| Fix {
        title: "Apply all safe gantrycd fixes in this file".to_owned(),
        edits,
        is_safe: true,
        kind: FixKind::Code,
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::engine::checks;
    use crate::fixture::{Fixture, apply_edits};
    use crate::language::eval::Location;

    const WORKSPACE: &str = r#"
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
"#;

    #[test]
    fn all_safe_fixes_of_one_file_and_no_others() {
        let fixture = Fixture::new(WORKSPACE);
        let (snapshot, path) = (fixture.snapshot(), fixture.path("a/main.tf"));
        let findings = checks::run(&snapshot, &Default::default());
        let fix = fix_all(&snapshot, &findings, &path).unwrap();
        assert!(fix.is_safe);
        // the bucket stays a duplicate, because no safe fix resolves that
        assert_eq!(
            apply_edits(&path, &fix.edits),
            r#"resource "aws_s3_bucket" "b" {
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
"#
        );
        std::fs::write(&path, apply_edits(&path, &fix.edits)).unwrap();
        let snapshot = fixture.snapshot();
        let findings = checks::run(&snapshot, &Default::default());
        assert!(!findings.is_empty());
        assert_eq!(fix_all(&snapshot, &findings, &path), None);
    }

    #[test]
    fn equal_titles_get_a_position() {
        let fixture = Fixture::new(WORKSPACE);
        let (snapshot, path) = (fixture.snapshot(), fixture.path("a/main.tf"));
        let findings = checks::run(&snapshot, &Default::default());
        let titles = |span| {
            let actions = actions(&snapshot, &findings, &path, span, &[]).into_iter();
            let titles = actions.map(|it| it.fix.title);
            let corrections = titles.filter(|it| it.starts_with("Write "));
            corrections.collect::<Vec<_>>()
        };
        let text = std::fs::read_to_string(&path).unwrap();
        assert_eq!(
            titles(Span::new(0, text.len())),
            [
                "Write gantrycd:resource-identity-realm at 8:12",
                "Write gantrycd:resource-identity-realm at 11:12",
            ]
        );
        let one = text.find("relam").unwrap();
        assert_eq!(
            titles(Span::empty_at(one)),
            ["Write gantrycd:resource-identity-realm"]
        );
    }

    /// A fix that replaces these bytes of a file.
    fn fix(path: &str, edits: &[(usize, usize)]) -> Fix {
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
    fn of_overlapping_fixes_the_first_is_applied() {
        for (fixes, made) in [
            (&[&[(4, 8)][..], &[(0, 2)]][..], &[(0, 2), (4, 8)][..]),
            // a fix inside another, and a fix that starts inside another
            (&[&[(4, 8)], &[(5, 6)], &[(7, 9)]], &[(4, 8)]),
            (&[&[(5, 6)], &[(4, 8)]], &[(5, 6)]),
            // adjacent edits do not overlap
            (
                &[&[(4, 8)], &[(8, 9)], &[(2, 4)]],
                &[(2, 4), (4, 8), (8, 9)],
            ),
            // insertions: inside an edit, at its end, and two at the same offset
            (&[&[(4, 8)], &[(6, 6)]], &[(4, 8)]),
            (&[&[(4, 8)], &[(8, 8)]], &[(4, 8), (8, 8)]),
            (&[&[(6, 6)], &[(6, 6)]], &[(6, 6)]),
            // either all edits of a fix are applied, or none
            (&[&[(4, 8)], &[(0, 2), (7, 9)]], &[(4, 8)]),
            (&[&[(0, 2), (7, 9)], &[(4, 8)]], &[(0, 2), (7, 9)]),
        ] {
            let fixes = fixes.iter().map(|it| fix("/a.tf", it));
            let merged = merge_fixes(fixes, Path::new("/a.tf")).unwrap();
            let spans = merged.edits.iter().map(|it| it.location.span.range());
            let spans: Vec<_> = spans.map(|range| (range.start, range.end)).collect();
            assert_eq!(spans, made);
        }
    }

    #[test]
    fn no_other_file_is_changed_and_no_installed_module() {
        let other = fix("/b.tf", &[(0, 1)]);
        assert_eq!(merge_fixes([other].into_iter(), Path::new("/a.tf")), None);
        let installed = "/a/.terraform/modules/m/main.tf";
        let fix = fix(installed, &[(0, 1)]);
        assert_eq!(merge_fixes([fix].into_iter(), Path::new(installed)), None);
    }
}
