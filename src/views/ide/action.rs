//! Code actions: the fixes of findings, opting a resource out, and all safe fixes of a file.

use std::collections::{HashMap, HashSet};
use std::path::Path;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Encoding, Span};
use gantrycd_checks::{
    Edit, Finding, Fix, FixKind, FixLister, Medium, Problem, Trial, ignore_comment_fix,
};
use gantrycd_inputs::config::BlockRef;
use gantrycd_inputs::project::is_editable;

use crate::report::ResourceReport;
use crate::setup::scope_blocks::list_group_fixes;

/// An action that the editor offers.
#[derive(Debug)]
pub struct OfferedFix<'a> {
    /// Its title and edits.
    pub fix: Fix,
    /// The finding that it fixes; `None` for an action that opts a resource out.
    pub finding: Option<&'a Finding>,
}

/// The actions for the findings and blocks that `span` touches, and for the findings at the `named`
/// spans, with different titles. `findings` are those of the snapshot.
pub fn actions<'a>(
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
    let mut lister = FixLister::for_file(snapshot, in_file.iter().copied());
    for finding in touching.clone() {
        if finding.is_copy_at_call() {
            let mut fixes = lister.fixes(finding);
            // A local module takes the ignore comment only at its resource.
            if finding.is_declared_at_original() {
                fixes.extend(lister.fixes(finding.original()));
            }
            fixes.into_iter().for_each(|fix| offer(fix, Some(finding)));
            continue;
        }
        for fix in lister.fixes(finding.original()) {
            // At a call, a fix for the block would silently change the module of other stacks.
            let edits_file = fix.edits.iter().any(|edit| *edit.location.path == *path);
            if edits_file
                || finding.is_copy_at_edit()
                || !finding.is_relocated()
                || finding.original().lacks_block(snapshot)
            {
                offer(fix, Some(finding));
            }
        }
    }
    if let Some(finding) = touching.clone().find(|it| it.asks_for_scope())
        && let Some(stack) = finding.stack()
    {
        list_group_fixes(snapshot, stack)
            .into_iter()
            .for_each(|fix| offer(fix, Some(finding)));
    }
    if touching.clone().any(|finding| finding.headline().is_some()) {
        for Problem { shown: story, .. } in
            Problem::list(snapshot, in_file.iter().copied(), Medium::Editor)
        {
            let is_main = |it: &&Finding| it.location == story.location && it.code == story.code;
            if let Some(main) = touching.clone().find(is_main)
                && let Some(fix) = story.acceptance_fix(snapshot)
            {
                offer(fix, Some(main));
            }
        }
    }
    if let Some(file) = snapshot.file(path) {
        for block in file.blocks() {
            let is_hidden = |it: &&Finding| {
                block.span.contains(it.location.span)
                    && (it.outlasts_opt_out() || it.has_correct_caller(snapshot))
            };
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
pub fn fix_all<'a>(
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

pub fn merge_fixes(fixes: impl Iterator<Item = Fix>, path: &Path) -> Option<Fix> {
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
