//! One step of the analysis: it applies the changes of a session to all workspaces.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use gantrycd_inputs::project::Workspace;
use tokio::time::Instant;
use tower_lsp::ls_types::MessageType;

use super::Analysis;
use super::open_workspace::OpenWorkspace;
use super::roots::Roots;
use super::view::AnalysisView;
use crate::protocol::help_pages;
use crate::runtime::clock;
use crate::session::file_events::FileChanges;
use crate::session::{FactsByRoot, Session, SessionChanges};

/// The value of the setting `since` that turns the comparison off.
const OFF: &str = "off";

/// The result of one step of the analysis.
#[derive(Default)]
pub(crate) struct AnalysisResult {
    pub(crate) view: Arc<AnalysisView>,
    /// Files whose findings may have changed.
    pub(crate) changed_files: BTreeSet<Arc<Path>>,
    /// The findings of all files may have changed.
    pub(crate) all_files_changed: bool,
    pub(super) has_new_directories: bool,
    /// Documents that the client opened, edited or closed.
    pub(crate) edited_documents: BTreeSet<Arc<Path>>,
    /// The client has requested diagnostics and got those of a draft.
    pub(crate) replaces_draft: bool,
    /// The client must request lenses and hints again.
    pub(crate) has_stale_decorations: bool,
    /// Stacks, claims or dependencies may have changed.
    pub(crate) stacks_changed: bool,
    /// The findings between stacks can belong to an older text.
    pub(crate) awaits_job: bool,
    /// Since when a job waits for a pause in typing.
    pub(crate) deferred_since: Option<Instant>,
    /// Files that could not be read. `None` if that did not change.
    pub(crate) warnings: Option<BTreeSet<String>>,
    /// The directories to watch, and the client's folders. `None` if they did not change.
    pub(crate) watch_targets: Option<(BTreeSet<PathBuf>, BTreeSet<PathBuf>)>,
    /// Why the analysis has failed. The view then has the findings of an earlier one.
    pub(crate) failure: Option<String>,
}

#[derive(Default)]
pub(super) struct OpenWorkspaces {
    /// The client's folders.
    folders: BTreeSet<PathBuf>,
    roots: Roots,
    /// Usually one.
    workspaces: Vec<OpenWorkspace>,
    index_facts: FactsByRoot,
    view: AnalysisView,
    deferred_since: Option<Instant>,
}

impl OpenWorkspaces {
    pub(super) fn update(
        &mut self,
        analysis: &Analysis,
        mut changes: SessionChanges,
    ) -> AnalysisResult {
        let session = &analysis.session;
        // first, so that a panic neither loses nor repeats these changes
        self.remember(session, &mut changes);
        let mut result = AnalysisResult {
            changed_files: &changes.documents | &changes.compared_documents,
            edited_documents: changes.documents,
            replaces_draft: changes.has_sent_draft,
            ..AnalysisResult::default()
        };
        let documents = result.changed_files.clone();
        for open in &mut self.workspaces {
            open.take_outcomes(&mut result);
            open.workspace
                .set_variables(&self.view.editor_settings.variables);
            let changed = open.reload(&changes.files, &mut result);
            self.view.bases.note_changes(changed);
        }
        for path in &documents {
            let workspaces = self.workspaces.iter_mut().map(|it| &mut it.workspace);
            self.view.update_document(session, path, workspaces);
        }
        if self.roots.update(
            analysis,
            &self.folders,
            &mut self.workspaces,
            &mut self.view,
        ) {
            result.all_files_changed = true;
            result.stacks_changed = true;
            result.has_stale_decorations = true;
            result.has_new_directories = true;
        }
        self.update_bases(session, &mut result);
        for open in &mut self.workspaces {
            // An unsaved edit of gantrycd.hcl can add directories.
            result.has_new_directories |= open.workspace.pending_changes.layout;
            open.set_index_facts(self.index_facts.get(&open.workspace.root));
            open.offer_draft_if_slow(analysis, &self.view);
        }
        for open in &mut self.workspaces {
            if open.update(session, &mut self.view, &mut result) && !documents.is_empty() {
                self.deferred_since.get_or_insert_with(clock::now);
            }
        }
        let workspaces = self.workspaces.iter().map(|it| &it.workspace);
        if result.has_new_directories {
            let directories = workspaces.clone().flat_map(Workspace::watched_directories);
            result.watch_targets =
                Some((directories.map(Into::into).collect(), self.folders.clone()));
        }
        if result.all_files_changed || changes.files != FileChanges::None {
            result.warnings = Some(workspaces.flat_map(Workspace::warnings).collect());
        }
        self.finish(session, result)
    }

    /// Resumes the deferred work after the user has stopped typing.
    pub(super) fn pause(&mut self, session: &Arc<Session>) -> AnalysisResult {
        self.deferred_since = None;
        self.finish(session, AnalysisResult::default())
    }

    /// Takes the changes that outlast a workspace.
    fn remember(&mut self, session: &Session, changes: &mut SessionChanges) {
        self.view.revision = self.view.revision.max(changes.revision);
        self.view.bases.receive(std::mem::take(&mut changes.bases));
        self.folders
            .retain(|it| !changes.removed_folders.contains(it));
        self.folders.extend(changes.added_folders.drain(..));
        if let Some(facts) = changes.index_facts.take() {
            self.index_facts = facts;
        }
        if let Some(settings) = changes.editor_settings.take() {
            self.view.editor_settings = settings;
            self.workspaces
                .iter_mut()
                .for_each(OpenWorkspace::outdate_review);
        }
        if changes.has_lost_rows {
            let message = "The cache is damaged and a state file has changed, so all stacks are \
                           being reloaded.";
            session.log_to_client(MessageType::WARNING, message.to_owned());
            self.reset();
        }
    }

    fn update_bases(&mut self, session: &Session, result: &mut AnalysisResult) {
        let since = &self.view.editor_settings.since;
        let mut roots: Vec<_> = self
            .workspaces
            .iter()
            .map(|it| it.workspace.versioned_roots())
            .collect();
        if !session.is_trusted() || since == OFF {
            roots.fill(Vec::new());
        }
        self.view
            .bases
            .follow(roots.concat().into_iter().collect::<BTreeSet<_>>(), since);
        for (open, roots) in self.workspaces.iter_mut().zip(roots) {
            open.set_bases(self.view.bases.select(&roots), result);
        }
    }

    fn finish(&mut self, session: &Arc<Session>, result: AnalysisResult) -> AnalysisResult {
        if session.capabilities().code_descriptions {
            help_pages::write();
        }
        self.view.workspaces.clear();
        for open in &mut self.workspaces {
            if self.deferred_since.is_none() {
                open.start_due_job(session, &self.view.editor_settings);
            }
            self.view.workspaces.push(Arc::new(open.finish(session)));
        }
        let redactions = self
            .view
            .snapshots()
            .map(|snapshot| snapshot.stacks.redaction());
        self.view.redactions = redactions.filter(|it| !it.is_empty()).cloned().collect();
        AnalysisResult {
            view: Arc::new(self.view.clone()),
            deferred_since: self.deferred_since,
            awaits_job: self.workspaces.iter().any(OpenWorkspace::awaits_job),
            ..result
        }
    }

    /// Closes all workspaces after a failure. The next update opens them again.
    pub(super) fn reset(&mut self) {
        self.roots = Roots::default();
        self.workspaces.clear();
        self.view.bases.by_root.clear();
        self.view.document_versions.clear();
        self.view.outdated_documents.clear();
    }
}
