//! Compares the repositories of one window.
//!
//! A further workspace has the files of all of them, as `check` has in their parent directory. It is
//! analysed when the user stops typing. Each repository takes from it only the findings that need
//! another one, and so keeps its own names, base and fetches.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use gantrycd_inputs::project::are_checkouts_of_one;
use gantrycd_inputs::settings::{Settings, WorkspaceExtent};

use super::AnalysisResult;
use super::open_workspace::OpenWorkspace;
use crate::analysis::comparison::AddedFindings;
use crate::analysis::decorations::StaleDecorations;
use crate::analysis::view::AnalysisView;
use crate::session::{Session, SessionChanges};

pub(super) struct Window {
    /// The roots of its workspaces.
    members: BTreeSet<Arc<Path>>,
    /// Those of them that show its findings.
    pub(super) receivers: Vec<Arc<Path>>,
    /// `None` until the members have shown their own findings.
    pub(super) analysis: Option<OpenWorkspace>,
    has_new_settings: bool,
    has_new_findings: bool,
}

impl Window {
    /// Usually one is enough. A second checkout of a repository gets its own, without the first one.
    pub(super) fn list(workspaces: &[OpenWorkspace], mut previous: Vec<Self>) -> Vec<Self> {
        let trees = workspaces.iter().map(|it| &it.workspace);
        let trees =
            trees.filter(|it| it.repositories().extent == WorkspaceExtent::Tree && !it.is_empty());
        let roots = BTreeSet::from_iter(trees.map(|it| it.root.clone()));
        let (mut waiting, mut windows) = (roots.clone(), Vec::new());
        while let Some(first) = waiting.first() {
            let mut members = BTreeSet::from([first.clone()]);
            for root in waiting.iter().chain(&roots) {
                if members.iter().all(|member| are_comparable(member, root)) {
                    members.insert(root.clone());
                }
            }
            let known = previous.iter_mut().find(|it| it.members == members);
            windows.push(Self {
                receivers: members.iter().filter_map(|it| waiting.take(it)).collect(),
                analysis: known.and_then(|it| it.analysis.take()),
                members,
                has_new_settings: true,
                has_new_findings: true,
            });
        }
        windows.retain(|it| it.members.len() > 1);
        windows
    }

    pub(super) fn take_changes(
        &mut self,
        session: &Session,
        changes: &SessionChanges,
        editor: &Settings,
    ) {
        self.has_new_settings |= changes.editor_settings.is_some();
        if let Some(analysis) = &mut self.analysis {
            analysis.reload(session, changes);
            analysis.update_comparison(session, editor);
        }
    }

    pub(super) fn is_due(&self) -> bool {
        let analysis = self.analysis.as_ref();
        self.has_new_settings || analysis.is_none_or(|it| !it.workspace.pending_changes.is_empty())
    }

    pub(super) fn is_slow(&self) -> bool {
        let analysis = self.analysis.as_ref();
        self.is_due() && analysis.is_none_or(|it| it.large_snapshot().is_some())
    }

    pub(super) fn analyse(
        &mut self,
        session: &Arc<Session>,
        view: &AnalysisView,
    ) -> StaleDecorations {
        // The members may not have the latest texts yet, so the client's view must stay as it is.
        let (mut view, mut result) = (view.clone(), AnalysisResult::default());
        let analysis = self
            .analysis
            .get_or_insert_with(|| open(session, &self.members, &mut view));
        analysis
            .workspace
            .set_variables(&view.editor_settings.variables);
        let is_first = analysis.findings.is_none();
        analysis.update(session, &mut view, &mut None, &mut result);
        if is_first {
            analysis.update_comparison(session, &view.editor_settings);
        } else {
            analysis.run_cross_stack_checks(&mut result);
        }
        if std::mem::take(&mut self.has_new_settings) {
            analysis.comparison.note_new_snapshot();
        }
        self.has_new_findings = true;
        result.stale_decorations
    }

    pub(super) fn compare(
        &mut self,
        session: &Arc<Session>,
        editor: &Arc<Settings>,
        is_typing: bool,
    ) {
        let mut result = AnalysisResult::default();
        if let Some(analysis) = &mut self.analysis {
            analysis.compare(session, editor, is_typing, &mut result);
        }
        self.has_new_findings |= !result.changed_files.is_empty();
    }

    /// Gives the receivers their findings.
    pub(super) fn share(&mut self, workspaces: &mut [OpenWorkspace], result: &mut AnalysisResult) {
        let has_new_findings = std::mem::take(&mut self.has_new_findings);
        let joint = self.analysis.as_ref().and_then(|it| it.view.as_deref());
        let views = workspaces.iter_mut().flat_map(|it| &mut it.view);
        for view in views
            .filter(|it| self.receivers.contains(&it.snapshot.root))
            .map(Arc::make_mut)
        {
            view.is_compared &= !self.is_due() && joint.is_some_and(|it| it.is_compared);
            if let Some(joint) = joint.filter(|_| has_new_findings) {
                let sets = joint
                    .finding_sets()
                    .map(|(snapshot, findings)| AddedFindings {
                        findings: findings.reaching_beyond(snapshot, &view.snapshot.root),
                        snapshot: snapshot.clone(),
                    });
                view.show_window(sets.map(Arc::new).collect(), result);
            }
        }
    }
}

fn open(
    session: &Session,
    members: &BTreeSet<Arc<Path>>,
    view: &mut AnalysisView,
) -> OpenWorkspace {
    let mut above = members.iter().flat_map(|it| it.ancestors());
    let root = above.find(|root| members.iter().all(|it| it.starts_with(root)));
    let root = root.expect("comparable roots have a common directory");
    let mut analysis = OpenWorkspace::open(session, root, WorkspaceExtent::Window(members.clone()));
    analysis.starts_with_open_files = false;
    for path in session.open_paths() {
        view.update_document(session, &path, [&mut analysis.workspace]);
    }
    analysis
}

/// Two drives of Windows have no common directory.
fn are_comparable(a: &Path, b: &Path) -> bool {
    a.components().next() == b.components().next()
        && !a.starts_with(b)
        && !b.starts_with(a)
        && !are_checkouts_of_one([a, b])
}
