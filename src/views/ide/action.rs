//! Computes code actions: quick fixes for findings, the ignore comment that opts a resource out of
//! having an identity, and "fix all" for a file.
//!
//! A finding can be shown at several source locations, called *anchors*, and the findings caused by
//! one edit are grouped into a *problem*. Findings may come from an analysis of the branch merged
//! with its base, so their spans and edits are mapped back to the *checkout*, the files that the
//! user actually has open.

use std::collections::{HashMap, HashSet};
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Encoding, Span};
use gantrycd_checks::{
    Anchor, Edit, FileProblems, Finding, Fix, FixKind, FixLister, FixValidator, Problem,
    forbids_opt_out, ignore_comment_fix,
};
use gantrycd_inputs::config::BlockRef;
use gantrycd_inputs::project::is_editable;
use gantrycd_language::eval::Location;

use crate::report::{ResourceReport, has_compared_key};
use crate::setup::scope_blocks::list_group_fixes;

/// A code action offered to the editor.
#[derive(Debug)]
pub struct OfferedFix<'a> {
    /// The action's title and edits.
    pub fix: Fix,
    /// The finding that the action fixes, or `None` if the action opts a resource out.
    pub finding: Option<&'a Finding>,
}

/// Lists the code actions for the problems and blocks that `cursor` touches, and for the problems
/// located exactly at one of the `named` spans. Each action has a unique title. All spans refer to
/// `checkout`.
pub fn actions<'a>(
    checkout: &Snapshot,
    file: &FileProblems<'a>,
    cursor: Span,
    named: &[Span],
) -> Vec<OfferedFix<'a>> {
    let mut actions = list_fixes(file, &select_anchors(file, cursor, named));
    // Opt-outs go last: where a block was deleted, the opt-out would apply to the neighboring
    // block, and the user is more likely to want a fix.
    let opt_outs = list_opt_outs(checkout, file, cursor);
    actions.extend(
        opt_outs
            .into_iter()
            .map(|fix| OfferedFix { fix, finding: None }),
    );
    let mut seen = HashSet::new();
    actions
        .retain(|action| seen.insert(action.fix.edits.clone()) && action.fix.is_lasting(checkout));
    make_titles_unique(checkout, file.snapshot, &mut actions);
    actions
}

/// Selects the anchors at `cursor` or at one of the `named` spans. This includes all anchors of a
/// problem shown there, because a problem may be displayed on an edited line instead of at its
/// anchors.
pub fn select_anchors<'a, 'f>(
    file: &'f FileProblems<'a>,
    cursor: Span,
    named: &[Span],
) -> Vec<&'f Anchor<'a>> {
    let of_problems: HashSet<_> = select_problems(file, cursor, named)
        .flat_map(|problem| &problem.anchors)
        .map(|anchor| anchor.location.span)
        .collect();
    let is_selected = |anchor: &&Anchor| {
        of_problems.contains(&anchor.location.span)
            || is_meant(file, &anchor.location, cursor, named)
    };
    file.anchors.iter().filter(is_selected).collect()
}

/// Selects the problems that are shown at `cursor` or at one of the `named` spans.
pub fn select_problems<'a, 'f>(
    file: &'f FileProblems<'a>,
    cursor: Span,
    named: &[Span],
) -> impl Iterator<Item = &'f Problem<'a>> {
    (file.problems.iter()).filter(move |problem| is_meant(file, &problem.location, cursor, named))
}

fn is_meant(file: &FileProblems, location: &Location, cursor: Span, named: &[Span]) -> bool {
    let span = file.span_in_checkout(location);
    let source = file.snapshot.checkout().source(&file.path);
    // The marker for a deleted block has zero width, so match it anywhere on its line.
    span.is_empty() && source.is_some_and(|it| it.line_start(cursor.start) == span.start)
        || touch(span, cursor)
        || named.contains(&span)
}

fn touch(a: Span, b: Span) -> bool {
    a.start <= b.end && b.start <= a.end
}

fn list_fixes<'a>(file: &FileProblems<'a>, selected: &[&Anchor<'a>]) -> Vec<OfferedFix<'a>> {
    let snapshot = file.snapshot;
    let mut actions = Vec::new();
    let mut offer = |fixes: &[Fix], finding| {
        let fixes = fixes.iter().filter_map(|fix| fix.to_checkout(snapshot));
        actions.extend(fixes.map(|fix| OfferedFix {
            fix,
            finding: Some(finding),
        }));
    };
    let mut lister =
        FixLister::for_file(snapshot, file.anchors.iter().map(|anchor| anchor.finding));
    for anchor in selected {
        offer(&lister.fixes_at(anchor), anchor.finding);
    }
    if let Some(anchor) = selected
        .iter()
        .find(|anchor| anchor.finding.depends_on_scope())
        && let Some(stack) = anchor.finding.stack()
    {
        offer(&list_group_fixes(snapshot, stack), anchor.finding);
    }
    for problem in &file.problems {
        if selected
            .iter()
            .any(|anchor| anchor.location == problem.anchors[0].location)
        {
            offer(problem.acceptance_fix(snapshot).as_slice(), problem.main());
        }
    }
    actions
}

/// Builds the fixes that add an ignore comment to the resources at the cursor. They are computed
/// from the checkout, because a resource instance that is only assumed to exist from the base
/// revision doesn't justify one.
fn list_opt_outs(checkout: &Snapshot, problems: &FileProblems, cursor: Span) -> Vec<Fix> {
    let Some(file) = checkout.file(&problems.path) else {
        return Vec::new();
    };
    let mut fixes = Vec::new();
    for block in file.blocks() {
        let forbids = |anchor: &Anchor| {
            block
                .span
                .contains(problems.span_in_checkout(&anchor.location))
                && forbids_opt_out(anchor.finding)
        };
        if block.resource().is_none()
            || !touch(block.header, cursor)
            || problems.anchors.iter().any(forbids)
        {
            continue;
        }
        let is_compared = |row| {
            ResourceReport::new(checkout, row).identity().is_some()
                || has_compared_key(checkout, row)
        };
        if checkout
            .rows_of(file, block.id)
            .into_iter()
            .any(is_compared)
            && let Some(fix) = ignore_comment_fix(checkout, &BlockRef::new(file, block.id))
            && FixValidator::new(checkout).passes(&fix)
        {
            fixes.push(fix.with_stack_count(checkout));
        }
    }
    fixes
}

/// Appends the line and column to titles that occur more than once, and drops any actions that
/// still share a title. `reviewed` is the snapshot that the findings came from.
fn make_titles_unique(checkout: &Snapshot, reviewed: &Snapshot, actions: &mut Vec<OfferedFix>) {
    let mut title_counts: HashMap<String, usize> = HashMap::new();
    for action in &*actions {
        *title_counts.entry(action.fix.title.clone()).or_default() += 1;
    }
    for OfferedFix { fix, finding } in &mut *actions {
        if title_counts[&fix.title] > 1 {
            let [at, _] = match (finding, fix.edits.first()) {
                (Some(finding), _) => reviewed.positions(&finding.location, Encoding::Utf32),
                (None, Some(edit)) => checkout.positions(&edit.location, Encoding::Utf32),
                (None, None) => continue,
            };
            fix.title += &format!(" at {}:{}", at.line + 1, at.character + 1);
        }
    }
    let mut titles = HashSet::new();
    actions.retain(|action| titles.insert(action.fix.title.clone()));
}

/// Returns the fix that adds an ignore comment to each of a file's resources that `default_tags`
/// don't reach. Its spans refer to `checkout`.
pub fn ignore_unreached(checkout: &Snapshot, file: &FileProblems) -> Option<Fix> {
    let findings = file.anchors.iter().map(|anchor| anchor.finding);
    FixLister::for_file(file.snapshot, findings)
        .ignore_unreached_fix(&file.anchors)?
        .to_checkout(file.snapshot)
        .filter(|fix| fix.is_lasting(checkout))
}

/// Combines all safe fixes that only edit this file into one. If two fixes overlap, the first wins.
pub fn fix_all(file: &FileProblems) -> Option<Fix> {
    let mut lister = FixLister::new(file.snapshot);
    let own = file.anchors.iter().filter(|anchor| anchor.is_own());
    merge_fixes(
        own.filter_map(|anchor| lister.safe_fix_at(anchor)),
        &file.path,
    )
}

pub fn merge_fixes(fixes: impl Iterator<Item = Fix>, path: &Path) -> Option<Fix> {
    let mut edits: Vec<Edit> = Vec::new();
    for fix in fixes {
        let fits = |new: &Edit| {
            let overlaps = |old: &Edit| {
                let old = old.location.span;
                let new = new.location.span;
                // Equal starts also conflict, because two insertions at one offset have no defined
                // order.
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
