//! Turns a snapshot into findings. A check reports only what is certain.
//!
//! [`rules`] has the checks, and [`fixes`] the quick fixes that they share. The other files run the
//! checks, and update their findings after an edit.

mod allow;
mod assumptions;
mod causes;
mod conflict;
mod finding;
mod finding_cache;
mod finding_store;
mod findings;
mod fixes;
mod generated_code;
mod ignored_calls;
mod outdated_copies;
mod preview;
mod rules;
mod settings;
mod shared_files;
mod stack_findings;
mod standalone_pages;
mod state_age;
#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

pub(crate) use causes::{
    OutputBlockKey, choose_causes, group_by_key, join_findings, joined_harms, tell_at_cause,
};
pub(crate) use conflict::published_age;
pub use finding::Severity;
pub(crate) use finding::{Finding, RelatedLocation};
pub(crate) use finding_cache::FindingCache;
pub(crate) use finding_store::FindingsByFile;
pub(crate) use findings::Findings;
pub use fixes::Fix;
pub(crate) use fixes::move_fix::{DirectoryMove, finish_together};
pub(crate) use fixes::scope_fix;
pub(crate) use fixes::trial::Trial;
#[cfg(test)]
pub(crate) use fixes::trial::try_edits;
pub(crate) use fixes::{Edit, FixKind, FixLister, ignore_comment_fix, list_fixes};
pub(crate) use fixes::{UnsoundState, align_edits, describe_old_state};
pub(crate) use ignored_calls::calls_download;
pub(crate) use preview::preview_findings;
pub use rules::ALL;
pub(crate) use rules::stacks::apply_order::SPLIT_THE_CHANGE;
pub(crate) use rules::{UnreachedTag, describe_malformed_realm, find_cycles, unreached_tag};
pub use settings::CHECK_CODES;
pub(crate) use settings::has_settings_errors;
pub(crate) use state_age::format_age;

use crate::engine::analysis::Snapshot;
use crate::engine::claims::Conflict;
use crate::inputs::config::ConfigFile;
use crate::inputs::project::StackId;
use crate::inputs::settings::Settings;

use finding::FixData;
use stack_findings::StackFindings;

/// One kind of finding.
pub struct Check {
    /// The stable code.
    pub code: &'static str,
    /// The page of the manual, in Markdown. Outputs use [`Self::standalone_page`].
    page: &'static str,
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

    /// Whether the check compares several stacks.
    pub(crate) fn is_cross_stack(&self) -> bool {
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
pub(crate) fn dedup_symlinks(snapshot: &Snapshot, findings: &mut Vec<Finding>) {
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
pub(crate) const MAX_RELATED: usize = 20;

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
