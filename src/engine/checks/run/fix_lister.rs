//! Computes the fixes of many findings.
//!
//! Many findings can have one fix that concerns them all: the instances of a block, the resources
//! of a file, or the readers of an output. Such a fix is computed once.
//!
//! For example, a block with `for_each` can have 50 duplicates, but needs only one ignore comment.

use crate::remedies;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use rayon::prelude::*;

use crate::evidence::anchors::{Anchor, Role};
use crate::fixes::call_fix;
use crate::fixes::generated_code::into_written;
use crate::fixes::validator::{FixValidator, needs_no_plan, try_fix};
use crate::model::{Check, Edit, Finding, Fix, FixData, Severity};
use crate::rules::tags::declaration_does_not_reach;

/// The number of fixes for which a report plans stacks: for one file with their findings or edits,
/// and in all. Without these limits, its time would grow with the square of the size of a stack, or
/// of the number of stacks.
const MAX_TRIALS_PER_FILE: usize = 32;
const MAX_TRIALS: usize = 256;

/// The part of them for findings that fail no check. A pending change can give thousands of these.
const MAX_TRIALS_FOR_NOTES: usize = 16;

/// A larger fix is listed only for the first of its findings. Otherwise, the output would grow with
/// the square of their number.
const MAX_REPEATED_BYTES: usize = 4096;

/// The size of an edit in the output, without its text.
const BYTES_PER_EDIT: usize = 64;

/// The check, the location, and the link through which a stack uses the file.
type FixSource = (&'static str, Location, Option<Arc<Path>>);

/// Lists the fixes of findings. Computes a fix only once if several findings share it.
pub struct FixLister<'a> {
    snapshot: &'a Snapshot,
    repeated: HashMap<FixSource, Vec<Fix>>,
    validator: FixValidator<'a>,
    /// One stack for each resource of the file that a tag does not reach.
    unreached: BTreeSet<StackId>,
}

impl<'a> FixLister<'a> {
    pub fn new(snapshot: &'a Snapshot) -> Self {
        Self {
            snapshot,
            repeated: HashMap::new(),
            validator: FixValidator::new(snapshot),
            unreached: BTreeSet::new(),
        }
    }

    /// Creates a lister that also lists the fixes which cover all these findings of one file.
    pub fn for_file<'f>(
        snapshot: &'a Snapshot,
        findings: impl Iterator<Item = &'f Finding>,
    ) -> Self {
        Self {
            unreached: findings
                .filter(|it| has_unreached_tag(it))
                .filter_map(Finding::stack)
                .collect(),
            ..Self::new(snapshot)
        }
    }

    /// Lists the fixes of a finding. Unlike [`Finding::fixes`], it leaves out large fixes that an
    /// earlier finding had.
    pub fn fixes(&mut self, finding: &Finding) -> Vec<Fix> {
        let mut fixes = self.untried_fixes(finding);
        fixes.retain(|fix| self.validator.passes(fix));
        fixes
    }

    /// The fixes that an editor offers at one location of a finding.
    pub fn fixes_at(&mut self, anchor: &Anchor) -> Vec<Fix> {
        let snapshot = self.snapshot;
        let finding = anchor.finding;
        let path = &anchor.location.path;
        let mut fixes = Vec::new();
        let mut has_own_block = true;
        if let Role::Call(call) = anchor.role {
            let comment =
                call_fix(snapshot, finding, &call.location).and_then(|fix| finish(snapshot, fix));
            fixes.extend(comment.filter(|fix| self.validator.passes(fix)));
            // A local module takes the ignore comment only at its resource.
            has_own_block = finding.is_harmful()
                || call.location == finding.location
                || call
                    .related
                    .iter()
                    .any(|block| block.is_declaration && block.location == finding.location);
        }
        if has_own_block {
            fixes.extend(self.fixes(finding));
        }
        redirect_edits(snapshot, &mut fixes, path);
        if matches!(anchor.role, Role::Cause(_)) && !finding.lacks_block(snapshot) {
            // At a call, a fix for the block would silently change the module of other stacks.
            fixes.retain(|fix| fix.edits.iter().any(|edit| edit.location.path == *path));
        }
        fixes
    }

    /// The first fix that can be applied without asking.
    pub fn safe_fix(&mut self, finding: &Finding) -> Option<Fix> {
        self.untried_fixes(finding)
            .into_iter()
            .find(|fix| fix.is_safe && self.validator.passes(fix))
    }

    /// Returns the first fix that can be applied without asking. It edits a linked file under the
    /// name that the location has.
    pub fn safe_fix_at(&mut self, anchor: &Anchor) -> Option<Fix> {
        let mut fix = self.safe_fix(anchor.finding)?;
        redirect_edits(
            self.snapshot,
            std::slice::from_mut(&mut fix),
            &anchor.location.path,
        );
        Some(fix)
    }

    fn untried_fixes(&mut self, finding: &Finding) -> Vec<Fix> {
        if is_further_reader(finding) {
            return self.own_fixes(finding);
        }
        if has_unreached_tag(finding) {
            let own = self.own_fixes(finding);
            let file = Location::new(&finding.location.path, Span::empty_at(0));
            let mut for_all = finding.clone();
            for_all.fix_data = FixData::UnreachedIn(self.unreached.clone());
            let shared = self.shared_fixes(&for_all, file, own.len());
            return [own, shared].concat();
        }
        let group = finding.duplicate(self.snapshot);
        // The fixes of a loss are specific to one object. Those of other duplicates depend only on
        // the block.
        if group.is_none_or(|group| group.is_loss()) {
            return list_untried(self.snapshot, finding);
        }
        self.shared_fixes(finding, finding.location.clone(), 0)
    }

    fn own_fixes(&self, finding: &Finding) -> Vec<Fix> {
        let fix_data = FixData::WithoutSharedFix;
        list_untried(
            self.snapshot,
            &Finding {
                fix_data,
                ..finding.clone()
            },
        )
    }

    /// The fixes that all findings at a location have after their `own_count` first ones.
    fn shared_fixes(
        &mut self,
        finding: &Finding,
        location: Location,
        own_count: usize,
    ) -> Vec<Fix> {
        let source = (finding.code, location, finding.link.clone());
        if let Some(known) = self.repeated.get(&source) {
            return known.clone();
        }
        let fixes: Vec<_> = list_untried(self.snapshot, finding)
            .into_iter()
            .skip(own_count)
            .collect();
        let small = fixes.iter().filter(|fix| size(fix) <= MAX_REPEATED_BYTES);
        self.repeated.insert(source, small.cloned().collect());
        fixes
    }
}

impl Finding {
    /// The quick fixes, the most likely first. `snapshot` is the one with the finding.
    pub fn fixes(&self, snapshot: &Snapshot) -> Vec<Fix> {
        let mut fixes = list_untried(snapshot, self);
        let mut validator = FixValidator::new(snapshot);
        fixes.retain(|fix| validator.passes(fix));
        fixes
    }
}

fn list_untried(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    if let Some(link) = &finding.link {
        // A check knows the file only by the name that its stack uses.
        let in_link = Finding {
            link: None,
            location: Location::new(link, finding.location.span),
            ..finding.clone()
        };
        let mut fixes = list_untried(snapshot, &in_link);
        redirect_edits(snapshot, &mut fixes, &finding.location.path);
        return fixes;
    }
    let mut fixes = remedies::list_fixes(snapshot, finding);
    match &finding.fix_data {
        FixData::Prepared(fix) => fixes.push(fix.clone()),
        FixData::Choices(choices) => fixes.extend_from_slice(choices),
        _ => {}
    }
    if let Some(check) = Check::by_code(finding.code) {
        fixes.extend((check.fixes)(snapshot, finding));
    }
    fixes
        .into_iter()
        .filter_map(|fix| finish(snapshot, fix))
        .collect()
}

/// The fix as a user gets it. Returns `None` if a tool would overwrite its edits.
fn finish(snapshot: &Snapshot, fix: Fix) -> Option<Fix> {
    let fix = into_written(snapshot, fix)?;
    fix.is_lasting(snapshot)
        .then(|| fix.with_stack_count(snapshot))
}

/// Makes fixes edit a file under the name `path`, and not through another symbolic link.
fn redirect_edits(snapshot: &Snapshot, fixes: &mut [Fix], path: &Arc<Path>) {
    for edit in fixes.iter_mut().flat_map(|fix| &mut fix.edits) {
        if snapshot.resolve_symlink(&edit.location.path) == snapshot.resolve_symlink(path) {
            edit.location.path = path.clone();
        }
    }
}

fn has_unreached_tag(finding: &Finding) -> bool {
    finding.code == declaration_does_not_reach::CHECK.code
        || finding.fix_data == FixData::UnreachedTag
}

/// The fixes of a report.
pub struct ListedFixes {
    /// One list for each finding.
    pub by_finding: Vec<Vec<Fix>>,
    /// The number of fixes that exceed the limits of trials. No list has them.
    pub untried_count: usize,
}

/// Computes the fixes in parallel. The findings must be sorted by location.
pub fn list_fixes(snapshot: &Snapshot, findings: &[Finding]) -> ListedFixes {
    let by_file = findings.par_chunk_by(|a, b| a.location.path == b.location.path);
    let untried: Vec<_> = by_file
        .flat_map_iter(|findings| list_in_file(snapshot, findings))
        .collect();
    let (selected, untried_count) = select_trials(findings, &untried);
    let passed = selected.par_iter().filter(|fix| try_fix(snapshot, fix));
    let passed: HashSet<Vec<Edit>> = passed.map(|fix| fix.edits.clone()).collect();
    let fixes = untried.into_iter().map(|mut fixes| {
        fixes.retain(|(fix, is_contained)| *is_contained || passed.contains(&fix.edits));
        fixes.into_iter().map(|(fix, _)| fix).collect::<Vec<_>>()
    });
    ListedFixes {
        by_finding: fixes.collect(),
        untried_count,
    }
}

/// The fixes of one finding. Each says whether it passes the trial without a plan.
type MarkedFixes = Vec<(Fix, bool)>;

/// Lists the fixes of findings before their trials. All findings must be in one file.
fn list_in_file(snapshot: &Snapshot, findings: &[Finding]) -> Vec<MarkedFixes> {
    let path = &findings[0].location.path;
    // The fixes would otherwise leave a third of all rows unpacked.
    let temporary = findings[0]
        .stack()
        .map(|stack| snapshot.with_temporary(stack));
    let snapshot = temporary.as_ref().unwrap_or(snapshot);
    let mut lister = FixLister::for_file(snapshot, findings.iter());
    let fixes = findings.iter().map(|it| lister.untried_fixes(it));
    let marked = mark_contained(snapshot, fixes);
    snapshot.file(path).inspect(|file| file.drop_bodies());
    marked
}

/// The first fixes that need plans, each once, and the number of the others.
fn select_trials<'a>(findings: &[Finding], untried: &'a [MarkedFixes]) -> (Vec<&'a Fix>, usize) {
    let mut selected = Vec::new();
    let mut seen = HashSet::new();
    let mut omitted = HashSet::new();
    let mut counts = HashMap::<&Path, usize>::new();
    let mut for_notes = 0;
    for (fixes, finding) in untried.iter().zip(findings) {
        let is_note = finding.severity < Severity::Warning;
        for (fix, is_contained) in fixes {
            if *is_contained || seen.contains(&fix.edits) {
                continue;
            }
            let locations = fix.edits.iter().map(|edit| &edit.location);
            let paths: HashSet<&Path> = locations
                .chain([&finding.location])
                .map(|it| &*it.path)
                .collect();
            let is_full = |path| counts.get(path) == Some(&MAX_TRIALS_PER_FILE);
            if selected.len() == MAX_TRIALS
                || is_note && for_notes == MAX_TRIALS_FOR_NOTES
                || paths.iter().any(is_full)
            {
                omitted.insert(&fix.edits);
                continue;
            }
            for path in paths {
                *counts.entry(path).or_default() += 1;
            }
            for_notes += usize::from(is_note);
            seen.insert(&fix.edits);
            selected.push(fix);
        }
    }
    (selected, omitted.difference(&seen).count())
}

/// Adds to each fix whether it passes the trial without a plan.
fn mark_contained(
    snapshot: &Snapshot,
    by_finding: impl Iterator<Item = Vec<Fix>>,
) -> Vec<MarkedFixes> {
    // The instances of a block repeat their edits, and each proof parses the whole block.
    let mut proofs = HashMap::new();
    let mut mark = |fix: Fix| {
        let prove = || needs_no_plan(snapshot, &fix);
        let is_contained = *proofs.entry(fix.edits.clone()).or_insert_with(prove);
        (fix, is_contained)
    };
    by_finding
        .map(|fixes| fixes.into_iter().map(&mut mark).collect())
        .collect()
}

/// Whether the finding is at one of many readers of an output, but not at the first.
fn is_further_reader(finding: &Finding) -> bool {
    let conflict = finding.conflict.as_ref();
    conflict.is_some_and(|conflict| {
        conflict.missing_output().is_some()
            && conflict.consumers.len() * BYTES_PER_EDIT > MAX_REPEATED_BYTES
            && !conflict.causes.contains(&finding.parties[0])
            && !finding.parties.contains(&conflict.consumers.first().party)
    })
}

fn size(fix: &Fix) -> usize {
    fix.edits
        .iter()
        .map(|it| BYTES_PER_EDIT + it.new_text.len())
        .sum()
}
