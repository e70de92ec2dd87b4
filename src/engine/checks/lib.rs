//! Turns a snapshot into findings. A check reports only what is certain.
//!
//! [`rules`] has the checks, and [`fixes`] the quick fixes that they share. The other files run the
//! checks, and update their findings after an edit.

mod allow;
mod baseline;
mod causes;
mod conflict;
mod diagnostic_text;
mod finding;
mod finding_cache;
mod finding_store;
mod findings;
mod fixes;
mod generated_code;
mod ignored_calls;
mod outdated_copies;
mod review;
mod rules;
mod settings;
mod shared_files;
mod stack_findings;
mod standalone_pages;
mod state_age;

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

pub use baseline::{Baseline, fingerprints, with_harm};
pub use causes::{FindingGroup, Medium, Problem, choose_causes, group_by_key, locate_claim};
pub use conflict::published_age;
pub use diagnostic_text::DiagnosticText;
pub(crate) use finding::RelatedLocation;
pub use finding::{Finding, Severity};

pub use finding_store::FindingsByFile;
pub use findings::Findings;
pub use fixes::move_fix::{DirectoryMove, finish_together};
pub use fixes::trial::{Trial, try_edits};
pub use fixes::{
    Edit, Fix, FixKind, FixLister, UnsoundState, align_edits, describe_old_state,
    ignore_comment_fix, list_fixes, scope_fix,
};
pub use ignored_calls::calls_download;
pub use review::{Additions, ComparisonGap, FindingLayer, Review, Reviewer, Subject};
pub use rules::stacks::apply_order::SPLIT_THE_CHANGE;
pub use rules::{ALL, UnreachedTag, describe_malformed_realm, find_cycles, unreached_tag};
pub use settings::{CHECK_CODES, has_settings_errors, read_editor_settings};
pub use state_age::format_age;

use finding::FixData;
use gantrycd_analysis::Snapshot;
use gantrycd_claims::Conflict;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::settings::Settings;
use stack_findings::StackFindings;

/// One kind of finding.
pub struct Check {
    /// The stable code.
    pub code: &'static str,
    /// The page of the manual, in Markdown. Outputs use [`Self::standalone_page`].
    pub page: &'static str,
    /// The default severity.
    pub severity: Severity,
    scope: CheckScope,
    /// Computes the quick fixes of a finding when a user asks for them.
    fixes: fn(&Snapshot, &Finding) -> Vec<Fix>,
}

/// The part of the workspace that one run of a check covers.
enum CheckScope {
    /// One file.
    File(fn(&Snapshot, &Arc<Path>) -> Vec<Finding>),
    /// One stack. Findings of several stacks at one location are merged.
    Stack(fn(&Snapshot, StackId, &mut StackFindings)),
    /// Like `Stack`. The second function checks one file alone, for code that no stack evaluates.
    StackOrFile(
        fn(&Snapshot, StackId, &mut StackFindings),
        fn(&Snapshot, &ConfigFile) -> Vec<Finding>,
    ),
    /// The conflicts about one object, key or state. It runs again if one of their stacks was planned
    /// again.
    Conflicts(fn(&Snapshot, &[Conflict]) -> Vec<Finding>),
    /// All stacks together.
    Workspace(fn(&Snapshot) -> Vec<Finding>),
    /// Several of these. The first one has most findings.
    Several(&'static [CheckScope]),
}

impl Check {
    fn scopes(&self) -> &[CheckScope] {
        match &self.scope {
            CheckScope::Several(scopes) => scopes,
            only => std::slice::from_ref(only),
        }
    }

    /// Whether the check reads only the text of one file.
    pub fn needs_no_stack(&self) -> bool {
        matches!(self.scopes()[0], CheckScope::File(_))
    }

    /// Whether the check compares several stacks.
    pub fn is_cross_stack(&self) -> bool {
        matches!(
            self.scopes()[0],
            CheckScope::Conflicts(_) | CheckScope::Workspace(_)
        )
    }

    /// What the check finds, as one sentence of Markdown: the first paragraph of its help page.
    pub fn summary(&self) -> &'static str {
        self.page.split("\n\n").nth(1).unwrap_or_default()
    }

    /// The check with this code.
    pub fn by_code(code: &str) -> Option<&'static Check> {
        ALL.iter().find(|check| check.code == code)
    }

    /// The default severity in an editor. Syntax errors are only hints there, because Terraform's
    /// own language server reports them too.
    pub fn severity_in_editor(&self) -> Severity {
        if self.code == rules::inputs::syntax::CHECK.code {
            Severity::Hint
        } else {
            self.severity
        }
    }
}

/// Runs all checks. Returns the findings sorted by file and location. `editor` are the settings of
/// an editor, which override `gantrycd.hcl`.
pub fn run(snapshot: &Snapshot, editor: &Settings) -> Vec<Finding> {
    Findings::new(snapshot, editor).into_vec()
}

/// Removes findings that are repeated because a file is also reachable by symbolic links. Prefers
/// the finding at the real path. Editors need all of them, since they know a file by the path that
/// was opened.
pub fn dedup_symlinks(snapshot: &Snapshot, findings: &mut Vec<Finding>) {
    if snapshot.symlinks.is_empty() {
        return;
    }
    let key = |finding: &Finding| {
        let real_path = snapshot.resolve_symlink(&finding.location.path);
        (real_path.to_owned(), finding.location.span, finding.code)
    };
    let mut paths: HashMap<_, Arc<Path>> = HashMap::new();
    for finding in &*findings {
        let path = &finding.location.path;
        let shown = paths.entry(key(finding)).or_insert_with(|| path.clone());
        if snapshot.resolve_symlink(path) == &**path {
            shown.clone_from(path);
        }
    }
    let is_repeated = |finding: &mut Finding| paths[&key(finding)] != finding.location.path;
    // The finding that stays also stands for the stacks of the others.
    let mut parties: HashMap<_, Vec<_>> = HashMap::new();
    for repeated in findings.extract_if(.., is_repeated) {
        parties
            .entry(key(&repeated))
            .or_default()
            .extend(repeated.parties);
    }
    for finding in findings.iter_mut().filter(|it| !it.parties.is_empty()) {
        let others = parties.remove(&key(finding));
        finding.parties.extend(others.into_iter().flatten());
    }
}

/// For checks without quick fixes, and for those with a prepared fix.
fn no_fixes(_: &Snapshot, _: &Finding) -> Vec<Fix> {
    Vec::new()
}

/// More related locations than these are only counted.
pub const MAX_RELATED: usize = 20;

/// The related locations for the first items. The last one says how many are left out.
fn limit_related<T>(
    mut items: impl Iterator<Item = T>,
    locate: impl Fn(T) -> RelatedLocation,
) -> Vec<RelatedLocation> {
    let mut related: Vec<_> = items.by_ref().take(MAX_RELATED).map(locate).collect();
    append_omitted_count(&mut related, items.count());
    related
}

fn append_omitted_count(related: &mut [RelatedLocation], omitted: usize) {
    if let Some(last) = related.last_mut().filter(|_| omitted > 0) {
        last.message += &format!(", and {omitted} more");
    }
}

/// Items that only `tests/unit` uses.
#[doc(hidden)]
pub mod internals {
    pub use crate::fixes::forget_fix::removed_block;
    pub use crate::fixes::keep_fix::keep_fix;
    pub use crate::fixes::move_fix::MoveRefusal;
    pub use crate::fixes::tag_fix::sanitize_realm;
    pub use crate::fixes::trial::contained_edits::are_contained;
}
