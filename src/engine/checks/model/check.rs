//! Defines [`Check`], the equivalent of a lint rule. Each check, such as `data-loss`, pairs a code
//! and a help page with the functions that produce its findings and quick fixes.
//!
//! A check also declares what it runs on (a file, a stack, a conflict between stacks or the whole
//! workspace), which determines when an edit makes it run again.

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::Conflict;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackId;

use super::{Finding, Fix, Severity, StackFindings, codes};

/// A rule that reports one kind of finding.
pub struct Check {
    /// The stable code that users see, such as `data-loss`.
    pub code: &'static str,
    /// The check's manual page, as Markdown source. Use [`Self::standalone_page`] to display it.
    pub page: &'static str,
    /// The default severity.
    pub severity: Severity,
    pub(crate) scope: CheckScope,
    /// Computes a finding's quick fixes on demand.
    pub(crate) fixes: fn(&Snapshot, &Finding) -> Vec<Fix>,
}

/// The input that a check runs on, along with the function to run.
pub(crate) enum CheckScope {
    /// Checks a single file.
    File(fn(&Snapshot, &Arc<Path>) -> Vec<Finding>),
    /// Checks a single stack. Findings that several stacks report at the same location are merged.
    Stack(fn(&Snapshot, StackId, &mut StackFindings)),
    /// Like `Stack`, with a second function that checks a file on its own, to cover code that no
    /// stack evaluates.
    StackOrFile(
        fn(&Snapshot, StackId, &mut StackFindings),
        fn(&Snapshot, &ConfigFile) -> Vec<Finding>,
    ),
    /// Checks the conflicts over one object, overlap key or state. Runs again whenever one of the
    /// stacks involved is replanned.
    Conflicts(fn(&Snapshot, &[Conflict]) -> Vec<Finding>),
    /// Checks all stacks together.
    Workspace(fn(&Snapshot) -> Vec<Finding>),
    /// Combines several scopes. The first should produce most of the findings, since it determines
    /// how the check is classified.
    Several(&'static [CheckScope]),
}

impl Check {
    pub(crate) fn scopes(&self) -> &[CheckScope] {
        match &self.scope {
            CheckScope::Several(scopes) => scopes,
            only => std::slice::from_ref(only),
        }
    }

    /// Whether the check only needs the text of a single file, judging by its main scope.
    pub fn needs_no_stack(&self) -> bool {
        matches!(self.scopes()[0], CheckScope::File(_))
    }

    /// Whether the check's findings in a file can be trusted before any other directory is read.
    /// Outside a root module, the callers choose the provider version, which may accept more.
    pub fn needs_only_directory(&self, is_root_module: bool) -> bool {
        matches!(self.code, codes::SYNTAX | codes::MALFORMED_REALM)
            || (is_root_module && matches!(self.scope, CheckScope::StackOrFile(..)))
    }

    /// Whether the check compares stacks with each other, judging by its main scope.
    pub fn is_cross_stack(&self) -> bool {
        matches!(
            self.scopes()[0],
            CheckScope::Conflicts(_) | CheckScope::Workspace(_)
        )
    }

    /// Returns the first paragraph of the help page, a single Markdown sentence that says what the
    /// check finds.
    pub fn summary(&self) -> &'static str {
        self.page.split("\n\n").nth(1).unwrap_or_default()
    }

    /// Returns the default severity in an editor. Syntax errors are downgraded to hints there,
    /// because Terraform's own language server already reports them.
    pub fn severity_in_editor(&self) -> Severity {
        if self.code == codes::SYNTAX {
            Severity::Hint
        } else {
            self.severity
        }
    }
}

/// The `fixes` function for checks that have no quick fixes, or that attach them to the finding up
/// front.
pub(crate) fn no_fixes(_: &Snapshot, _: &Finding) -> Vec<Fix> {
    Vec::new()
}
