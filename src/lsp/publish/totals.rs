//! Sums up the findings of all workspaces. After a key press, only the changed files are read again.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use gantrycd_checks::{Severity, joined_harms};
use gantrycd_claims::Harm;
use gantrycd_views::report::summarise_harms;

use crate::analysis::view::AnalysisView;
use crate::analysis::workspaces::AnalysisResult;

#[derive(Default)]
pub(crate) struct FindingTotals {
    /// The sum of `by_file`.
    pub(crate) counts: FindingCounts,
    by_file: HashMap<Arc<Path>, FindingCounts>,
    /// The harm that each file causes, with its title. Few files cause any.
    harms: HashMap<Arc<Path>, Vec<(Harm, String)>>,
    /// Whether the last update changed `harms`.
    pub(crate) has_new_harm: bool,
}

/// The numbers of errors and warnings that an editor shows.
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
        summarise_harms(self.harms.values().flatten().map(|(harm, _)| *harm))
    }

    fn update_file(&mut self, view: &AnalysisView, path: &Arc<Path>) {
        let mut new = FindingCounts::default();
        for workspace in &view.workspaces {
            for shown in workspace.shown_findings(path) {
                let severity = shown.finding.severity_in_editor();
                new.errors += usize::from(severity == Severity::Error);
                new.warnings += usize::from(severity == Severity::Warning);
            }
        }
        let (mut harms, mut locations) = (Vec::new(), Vec::new());
        for (snapshot, findings) in view.workspaces.iter().flat_map(|it| it.finding_sets()) {
            let mut joined = joined_harms(snapshot, findings, path);
            // The comparison can know further victims of the same edit.
            joined.retain(|it| !locations.contains(&it.location.span));
            locations.extend(joined.iter().map(|it| it.location.span));
            harms.extend(
                joined
                    .iter()
                    .filter_map(|it| Some((it.harm()?, it.title.clone()))),
            );
        }
        self.has_new_harm |= self.harms.remove(path).unwrap_or_default() != harms;
        if !harms.is_empty() {
            self.harms.insert(path.clone(), harms);
        }
        let old = self.by_file.insert(path.clone(), new).unwrap_or_default();
        self.counts.errors = self.counts.errors + new.errors - old.errors;
        self.counts.warnings = self.counts.warnings + new.warnings - old.warnings;
    }
}
