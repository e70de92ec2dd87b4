//! Computes the quick fixes for many findings at once, for the editor and for reports.
//!
//! Findings often share a fix, which is then computed only once. For example, a block with
//! `for_each` can have 50 duplicates but needs a single ignore comment. The same goes for fixes
//! that cover all resources in a file or all consumers of an output.
//!
//! A fix is only offered after `FixValidator` has confirmed that it does no damage, and is called
//! *untried* until then. Validation can mean planning stacks again, so reports limit how many fixes
//! they validate.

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
use crate::fixes::generated_code::into_written;
use crate::fixes::validator::{FixValidator, needs_no_plan, try_fix};
use crate::fixes::{call_fix, is_ignore_fix};
use crate::model::{Check, Edit, Finding, Fix, FixData, Severity};
use crate::rules::tags::declaration_does_not_reach;

/// The maximum number of fixes per file that a report validates by planning stacks. A fix counts
/// toward the file with its finding and each file that it edits. Without this limit and
/// `MAX_TRIALS`, the running time would be quadratic in the size of a stack or in the number of
/// stacks.
const MAX_TRIALS_PER_FILE: usize = 32;
/// The maximum number of fixes in total that a report validates by planning stacks.
const MAX_TRIALS: usize = 256;

/// How much of `MAX_TRIALS` may be spent on findings that are less severe than a warning. A pending
/// change can produce thousands of those.
const MAX_TRIALS_FOR_NOTES: usize = 16;

/// The maximum size of a fix that is repeated for every finding that shares it. A larger fix is
/// only listed for the first one, because the output would otherwise be quadratic in the number of
/// findings.
const MAX_REPEATED_BYTES: usize = 4096;

/// The approximate size of an edit in the output, excluding its replacement text.
const BYTES_PER_EDIT: usize = 64;

/// Identifies findings that share their fixes: the check code, the location, and the symbolic link
/// through which the stack uses the file.
type FixSource = (&'static str, Location, Option<Arc<Path>>);

/// Lists the fixes for findings, computing a fix only once if several findings share it.
pub struct FixLister<'a> {
    snapshot: &'a Snapshot,
    repeated: HashMap<FixSource, Vec<Fix>>,
    validator: FixValidator<'a>,
    /// The stacks to search when building the fix that ignores all of a file's resources that can't
    /// inherit a tag. Contains one stack for each finding about such a resource.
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

    /// Creates a lister for the findings in one file. Unlike `new`, it also offers the fixes that
    /// cover all those findings at once.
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

    /// Lists the validated fixes for a finding. Unlike [`Finding::fixes`], this leaves out large
    /// fixes that were already listed for an earlier finding.
    pub fn fixes(&mut self, finding: &Finding) -> Vec<Fix> {
        let mut fixes = self.unvalidated_fixes(finding);
        fixes.retain(|fix| self.validator.passes(fix));
        fixes
    }

    /// Lists the fixes that an editor offers at one of the locations where a finding is shown.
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
            // For a local module, the ignore comment only works on the resource itself.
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
        // When offered at a module call, a fix that only edits the resource's file would change a
        // module that other stacks use. A duplicate has no other fixes, and their titles say so.
        if matches!(anchor.role, Role::Cause(_))
            && !finding.lacks_block(snapshot)
            && (finding.object().is_none() || finding.is_loss_of_shared_object())
        {
            fixes.retain(|fix| fix.edits.iter().any(|edit| edit.location.path == *path));
        }
        fixes
    }

    /// Returns the fix that adds an ignore comment to the resources at `anchors` that can't inherit
    /// a realm or opt-out tag. That is the fix for all of them if there are several, and otherwise
    /// the fix for the only one.
    pub fn ignore_unreached_fix(&mut self, anchors: &[Anchor]) -> Option<Fix> {
        let mut unreached = anchors.iter().filter(|it| has_unreached_tag(it.finding));
        unreached.find_map(|anchor| {
            let fixes = self.fixes_at(anchor).into_iter().filter(is_ignore_fix);
            fixes.max_by_key(|fix| fix.edits.len())
        })
    }

    /// Returns the first validated fix that is safe to apply without confirmation.
    pub fn safe_fix(&mut self, finding: &Finding) -> Option<Fix> {
        self.unvalidated_fixes(finding)
            .into_iter()
            .find(|fix| fix.is_safe && self.validator.passes(fix))
    }

    /// Returns the first validated fix that is safe to apply without confirmation. If symbolic
    /// links give the anchor's file several paths, the edits use the anchor's path.
    pub fn safe_fix_at(&mut self, anchor: &Anchor) -> Option<Fix> {
        let mut fix = self.safe_fix(anchor.finding)?;
        redirect_edits(
            self.snapshot,
            std::slice::from_mut(&mut fix),
            &anchor.location.path,
        );
        Some(fix)
    }

    fn unvalidated_fixes(&mut self, finding: &Finding) -> Vec<Fix> {
        if is_additional_reader(finding) {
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
        // If an apply destroys or renames the object, the fixes are specific to that object. For
        // other duplicates they only depend on the block, and can be shared.
        if group.is_none_or(|group| group.is_loss()) {
            return list_unvalidated(self.snapshot, finding);
        }
        self.shared_fixes(finding, finding.location.clone(), 0)
    }

    fn own_fixes(&self, finding: &Finding) -> Vec<Fix> {
        let fix_data = FixData::WithoutSharedFix;
        list_unvalidated(
            self.snapshot,
            &Finding {
                fix_data,
                ..finding.clone()
            },
        )
    }

    /// Returns the fixes that all findings at `location` share, which are those after the finding's
    /// first `own_count`. Later calls reuse the result, minus any fix larger than
    /// `MAX_REPEATED_BYTES`.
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
        let fixes: Vec<_> = list_unvalidated(self.snapshot, finding)
            .into_iter()
            .skip(own_count)
            .collect();
        let small = fixes.iter().filter(|fix| size(fix) <= MAX_REPEATED_BYTES);
        self.repeated.insert(source, small.cloned().collect());
        fixes
    }
}

impl Finding {
    /// Returns this finding's validated quick fixes, most likely first. `snapshot` must be the one
    /// that the finding came from.
    pub fn fixes(&self, snapshot: &Snapshot) -> Vec<Fix> {
        let mut fixes = list_unvalidated(snapshot, self);
        let mut validator = FixValidator::new(snapshot);
        fixes.retain(|fix| validator.passes(fix));
        fixes
    }
}

fn list_unvalidated(snapshot: &Snapshot, finding: &Finding) -> Vec<Fix> {
    if let Some(link) = &finding.link {
        // Checks only know the file by the path of the link that their stack uses.
        let in_link = Finding {
            link: None,
            location: Location::new(link, finding.location.span),
            ..finding.clone()
        };
        let mut fixes = list_unvalidated(snapshot, &in_link);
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

/// Prepares a fix for the user by mapping edits of generated code back to their source, and noting
/// in the title if several stacks use the file. Returns `None` if the edits can't be mapped or
/// wouldn't last, for example because a generator would overwrite them.
fn finish(snapshot: &Snapshot, fix: Fix) -> Option<Fix> {
    let fix = into_written(snapshot, fix)?;
    fix.is_lasting(snapshot)
        .then(|| fix.with_stack_count(snapshot))
}

/// Rewrites edits that reach the same file as `path` through a different symbolic link, so that
/// they use `path` itself.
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

/// The fixes to include in a report.
pub struct ListedFixes {
    /// The fixes for each finding, in the same order as the findings.
    pub by_finding: Vec<Vec<Fix>>,
    /// The number of fixes that were left out because the validation limits had been reached.
    pub untried_count: usize,
}

/// Computes and validates the fixes for a report, in parallel. `findings` must be sorted by
/// location.
pub fn list_fixes(snapshot: &Snapshot, findings: &[Finding]) -> ListedFixes {
    let by_file = findings.par_chunk_by(|a, b| a.location.path == b.location.path);
    let untried: Vec<_> = by_file
        .flat_map_iter(|findings| list_in_file(snapshot, findings))
        .collect();
    let (selected, untried_count) = select_fixes_to_validate(findings, &untried);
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

/// The fixes for one finding, each with a flag that is true if it passes validation without
/// planning any stack.
type MarkedFixes = Vec<(Fix, bool)>;

/// Lists the fixes for findings without planning any stack to validate them. All findings must be
/// in the same file.
fn list_in_file(snapshot: &Snapshot, findings: &[Finding]) -> Vec<MarkedFixes> {
    let path = &findings[0].location.path;
    // Work on a temporary copy of the stack. Otherwise, computing the fixes would leave a third of
    // all rows unpacked in memory.
    let temporary = findings[0]
        .stack()
        .map(|stack| snapshot.with_temporary(stack));
    let snapshot = temporary.as_ref().unwrap_or(snapshot);
    let mut lister = FixLister::for_file(snapshot, findings.iter());
    let fixes = findings.iter().map(|it| lister.unvalidated_fixes(it));
    let marked = mark_contained(snapshot, fixes);
    snapshot.file(path).inspect(|file| file.drop_bodies());
    marked
}

/// Selects the distinct fixes to validate by planning, in order and up to the limits. Also returns
/// how many were left out.
fn select_fixes_to_validate<'a>(
    findings: &[Finding],
    untried: &'a [MarkedFixes],
) -> (Vec<&'a Fix>, usize) {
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

/// Flags each fix with whether it passes validation without planning any stack.
fn mark_contained(
    snapshot: &Snapshot,
    by_finding: impl Iterator<Item = Vec<Fix>>,
) -> Vec<MarkedFixes> {
    // Memoize the result, because all instances of a block produce the same edits and
    // `needs_no_plan` parses the whole block each time.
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

/// Whether the finding is on a consumer of a missing output, other than the first, and there are
/// too many consumers to repeat their shared fix for each one.
fn is_additional_reader(finding: &Finding) -> bool {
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
