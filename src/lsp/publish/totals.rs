//! Keeps running totals for the editor's status bar: errors, warnings and *harms* (the ways in
//! which one stack's next apply would break another).
//!
//! The totals cover all workspaces but are tracked per file, so that after a keystroke only the
//! files whose findings changed need to be recounted.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_checks::Severity;
use gantrycd_claims::Harm;
use gantrycd_views::report::summarize_harms;

use crate::analysis::view::AnalysisView;
use crate::analysis::workspaces::AnalysisResult;

#[derive(Default)]
pub(crate) struct FindingTotals {
    /// The sum of `by_file`.
    pub(crate) counts: FindingCounts,
    by_file: HashMap<Arc<Path>, FindingCounts>,
    /// The breaking changes that each file causes. Most files cause none and have no entry.
    harms: HashMap<Arc<Path>, Vec<Harm>>,
    /// Whether the last update recounted a file that causes a breaking change, or that caused one
    /// before the update.
    pub(crate) has_new_harm: bool,
}

/// The number of errors and warnings shown in the editor.
#[derive(Clone, Copy, Default, PartialEq, Debug)]
pub(crate) struct FindingCounts {
    pub(crate) errors: usize,
    pub(crate) warnings: usize,
}

impl FindingTotals {
    pub(crate) fn update(&mut self, result: &AnalysisResult) {
        let view = &result.view;
        self.has_new_harm = false;
        if result.all_files_changed || view.workspaces.is_empty() {
            *self = Self {
                has_new_harm: !self.harms.is_empty(),
                ..Self::default()
            };
            for path in view.files_with_findings() {
                self.update_file(view, path);
            }
        } else {
            for path in &result.changed_files {
                self.update_file(view, path);
            }
        }
    }

    pub(crate) fn harm_summary(&self) -> Option<String> {
        summarize_harms(self.harms.values().flatten().copied())
    }

    fn update_file(&mut self, view: &AnalysisView, path: &Arc<Path>) {
        let mut new = FindingCounts::default();
        let mut harms = Vec::new();
        for shown in view.workspaces.iter().flat_map(|it| it.list_problems(path)) {
            let severity = shown.problem.severity;
            new.errors += usize::from(severity == Severity::Error);
            new.warnings += usize::from(severity == Severity::Warning);
            harms.extend(shown.problem.counted_harm);
        }
        self.has_new_harm |= self.harms.remove(path).is_some() || !harms.is_empty();
        if !harms.is_empty() {
            self.harms.insert(path.clone(), harms);
        }
        let old = self.by_file.insert(path.clone(), new).unwrap_or_default();
        self.counts.errors = self.counts.errors + new.errors - old.errors;
        self.counts.warnings = self.counts.warnings + new.warnings - old.warnings;
    }
}
