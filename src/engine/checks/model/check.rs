//! A check: one kind of finding, such as `data-loss`, and the functions that find and fix it.

use std::path::Path;
use std::sync::Arc;

use gantrycd_analysis::Snapshot;
use gantrycd_claims::Conflict;
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::project::StackId;

use super::{Finding, Fix, Severity, StackFindings, codes};

/// One kind of finding.
pub struct Check {
    /// The stable code.
    pub code: &'static str,
    /// The page of the manual, in Markdown. Outputs use [`Self::standalone_page`].
    pub page: &'static str,
    /// The default severity.
    pub severity: Severity,
    pub(crate) scope: CheckScope,
    /// Computes the quick fixes of a finding when a user asks for them.
    pub(crate) fixes: fn(&Snapshot, &Finding) -> Vec<Fix>,
}

/// The part of the workspace that one run of a check covers.
pub(crate) enum CheckScope {
    /// One file.
    File(fn(&Snapshot, &Arc<Path>) -> Vec<Finding>),
    /// One stack. Findings of several stacks at one location are merged.
    Stack(fn(&Snapshot, StackId, &mut StackFindings)),
    /// Like `Stack`. The second function checks one file alone, for code that no stack evaluates.
    StackOrFile(
        fn(&Snapshot, StackId, &mut StackFindings),
        fn(&Snapshot, &ConfigFile) -> Vec<Finding>,
    ),
    /// The conflicts about one object, key or state. It runs again if one of their stacks was
    /// planned again.
    Conflicts(fn(&Snapshot, &[Conflict]) -> Vec<Finding>),
    /// All stacks together.
    Workspace(fn(&Snapshot) -> Vec<Finding>),
    /// Several of these. The first one has most findings.
    Several(&'static [CheckScope]),
}

impl Check {
    pub(crate) fn scopes(&self) -> &[CheckScope] {
        match &self.scope {
            CheckScope::Several(scopes) => scopes,
            only => std::slice::from_ref(only),
        }
    }

    /// Whether the check reads only the text of one file.
    pub fn needs_no_stack(&self) -> bool {
        matches!(self.scopes()[0], CheckScope::File(_))
    }

    /// Whether a finding in a shared module stands whatever the module's other callers do. Most tag
    /// checks drop their finding if the tag has an effect for any caller.
    pub fn needs_only_one_caller(&self) -> bool {
        self.needs_no_stack() || self.code == codes::MALFORMED_REALM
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

    /// The default severity in an editor. Syntax errors are only hints there, because Terraform's
    /// own language server reports them too.
    pub fn severity_in_editor(&self) -> Severity {
        if self.code == codes::SYNTAX {
            Severity::Hint
        } else {
            self.severity
        }
    }
}

/// Returns no fixes. Checks without quick fixes use it, and so do those with a prepared fix.
pub(crate) fn no_fixes(_: &Snapshot, _: &Finding) -> Vec<Fix> {
    Vec::new()
}
