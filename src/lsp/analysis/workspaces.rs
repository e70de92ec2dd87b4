//! Runs one *step* of the language server's analysis, which applies the editor's pending changes to
//! every open workspace (a set of Terraform stacks that are compared with each other).
//!
//! A step reloads changed files, opens or closes workspaces, updates the Git base revisions and
//! rechecks the affected stacks. It then starts the background *job* for the cross-stack checks,
//! unless the user is still typing. The [`AnalysisResult`] tells the main loop what to publish.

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

/// The value of the `since` setting that turns off the comparison with a base revision.
const OFF: &str = "off";

/// The new view produced by one analysis step, along with what has changed.
#[derive(Default)]
pub(crate) struct AnalysisResult {
    pub(crate) view: Arc<AnalysisView>,
    /// Files whose findings may have changed.
    pub(crate) changed_files: BTreeSet<Arc<Path>>,
    /// Whether the findings in any file may have changed, regardless of `changed_files`.
    pub(crate) all_files_changed: bool,
    pub(super) has_new_directories: bool,
    /// Documents that the client opened, edited or closed.
    pub(crate) edited_documents: BTreeSet<Arc<Path>>,
    /// Whether the client pulled preliminary diagnostics from a draft, and so has to request them
    /// again.
    pub(crate) replaces_draft: bool,
    /// Whether the client has to request code lenses and inlay hints again.
    pub(crate) has_stale_decorations: bool,
    /// Whether the stacks, the objects they manage or their dependencies may have changed.
    pub(crate) stacks_changed: bool,
    /// Whether a background job is still due or running, so that cross-stack findings may refer to
    /// older text.
    pub(crate) awaits_job: bool,
    /// When the background job was first postponed to wait for a pause in typing.
    pub(crate) deferred_since: Option<Instant>,
    /// Warnings about files that couldn't be read. `None` if they haven't changed.
    pub(crate) warnings: Option<BTreeSet<String>>,
    /// The directories to watch. `None` if they haven't changed.
    pub(crate) watch_targets: Option<BTreeSet<PathBuf>>,
    /// Why the analysis failed, in which case `view` holds the findings of an earlier one.
    pub(crate) failure: Option<String>,
}

#[derive(Default)]
pub(super) struct OpenWorkspaces {
    /// The client's workspace folders.
    folders: BTreeSet<PathBuf>,
    roots: Roots,
    /// The open workspaces. Usually there is just one.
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
        // Do this first, so that a panic neither loses nor repeats these changes.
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
            // An unsaved edit to `gantrycd.hcl` can add directories.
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
            result.watch_targets = Some(directories.map(Into::into).collect());
        }
        if result.all_files_changed || changes.files != FileChanges::None {
            result.warnings = Some(workspaces.flat_map(Workspace::warnings).collect());
        }
        self.finish(session, result)
    }

    /// Starts the postponed background jobs, once typing has paused or the maximum delay has
    /// passed.
    pub(super) fn pause(&mut self, session: &Arc<Session>) -> AnalysisResult {
        self.deferred_since = None;
        self.finish(session, AnalysisResult::default())
    }

    /// Records the changes that must survive a reset of the workspaces, such as folders and editor
    /// settings.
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
                .for_each(OpenWorkspace::schedule_review);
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

    /// Closes all workspaces after a failure. The next update reopens them.
    pub(super) fn reset(&mut self) {
        self.roots = Roots::default();
        self.workspaces.clear();
        self.view.bases.by_root.clear();
        self.view.document_versions.clear();
        self.view.outdated_documents.clear();
    }
}
