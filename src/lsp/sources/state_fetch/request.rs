//! Parses the argument of the `gantrycd.refresh` command, such as `{"stacks": ["live/*"]}`, and
//! resolves it to the remote states to fetch and the modules to download in each repository.
//!
//! "Workspace" has two meanings here. The `workspaces` field and `WorkspaceFilter` refer to
//! Terraform workspaces, while elsewhere it means a repository that is open in the editor.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use gantrycd_analysis::Snapshot;
use gantrycd_fetch::{
    FetchTarget, PackageRequest, StackFilter, TargetError, TargetSelection, WorkspaceFilter,
    find_package_requests, list_package_requests, select_targets,
};
use gantrycd_inputs::github::paths::find_repository_root;
use gantrycd_inputs::project::{StackId, StackInput, normalize};
use gantrycd_inputs::settings::StateSettings;
use serde::Deserialize as _;
use serde_json::Value;
use tower_lsp::ls_types::Uri;

use super::StateFetcher;
use super::consent::Answer;
use super::wording::list_outdated;
use crate::analysis::view::AnalysisView;
use crate::protocol::command_error::CommandError;

#[derive(Clone)]
pub(super) struct FetchRequest {
    /// A file or folder that selects the editor workspace. `None` selects all open workspaces.
    path: Option<PathBuf>,
    stacks: RequestedStacks,
    /// Which Terraform workspaces to fetch. `None` defers to the `all_workspaces` setting.
    workspaces: Option<WorkspaceFilter>,
    /// Whether to fetch state. `false` if the user only wants modules, which don't need cloud
    /// credentials.
    has_states: bool,
    pub(super) force: bool,
    /// The user's response to the fetch prompt, which is saved before fetching.
    pub(super) answer: Option<Answer>,
}

#[derive(Clone, Debug)]
enum RequestedStacks {
    Matching(StackFilter),
    /// The states and modules whose last fetch failed.
    Failed,
    /// The stacks whose cached state is contradicted by the backend.
    Outdated,
}

/// The states to fetch and the modules to download in one repository.
pub(super) struct WorkspaceTargets {
    pub(super) snapshot: Snapshot,
    pub(super) settings: StateSettings,
    pub(super) states: Vec<FetchTarget>,
    pub(super) modules: Vec<PackageRequest>,
}

impl FetchRequest {
    pub(super) fn all() -> Self {
        Self {
            path: None,
            stacks: RequestedStacks::Matching(StackFilter::All),
            workspaces: None,
            has_states: true,
            force: false,
            answer: None,
        }
    }

    /// Builds the request for a button in the fetch prompt. It saves `answer`, and selects all
    /// stacks and Terraform workspaces in the repository at `root`.
    pub(super) fn with_answer(root: &Path, answer: Answer) -> Self {
        Self {
            path: Some(root.to_owned()),
            workspaces: Some(WorkspaceFilter::All),
            answer: Some(answer),
            ..Self::all()
        }
    }

    pub(super) fn for_outdated(root: &Path) -> Self {
        Self {
            path: Some(root.to_owned()),
            stacks: RequestedStacks::Outdated,
            force: true,
            ..Self::all()
        }
    }

    /// Builds the request for a button that repeats this fetch. The button may be clicked much
    /// later, so it doesn't save the answer again or use `force`.
    pub(super) fn repeated(&self) -> Self {
        Self {
            answer: None,
            force: false,
            ..self.clone()
        }
    }

    pub(super) fn for_failed(&self) -> Self {
        Self {
            stacks: RequestedStacks::Failed,
            ..self.repeated()
        }
    }

    pub(super) fn from_argument(
        argument: &Value,
        to_path: impl Fn(&Uri) -> Option<PathBuf>,
    ) -> Result<Self, CommandError> {
        use RequestedStacks::{Failed, Matching, Outdated};
        let names = |value: &Value| Vec::<String>::deserialize(value).ok();
        let stacks = match &argument["stacks"] {
            Value::Null => Matching(StackFilter::All),
            word if word == "all" => Matching(StackFilter::All),
            word if word == "changed" => Matching(StackFilter::Changed),
            word if word == "failed" => Failed,
            word if word == "outdated" => Outdated,
            other => Matching(StackFilter::Named(
                names(other).ok_or(CommandError::InvalidStacks)?,
            )),
        };
        let workspaces = match &argument["workspaces"] {
            Value::Null => None,
            Value::String(all) if all == "all" => Some(WorkspaceFilter::All),
            other => Some(WorkspaceFilter::Named(
                names(other).ok_or(CommandError::InvalidWorkspaces)?,
            )),
        };
        let path = match &argument["uri"] {
            Value::Null => None,
            uri => {
                let path = Uri::deserialize(uri).ok().as_ref().and_then(to_path);
                Some(path.ok_or_else(|| CommandError::ForeignUri(uri.to_string()))?)
            }
        };
        Ok(Self {
            path,
            stacks,
            workspaces,
            has_states: argument["states"] != false,
            force: argument["force"].as_bool().unwrap_or(false),
            answer: Option::deserialize(&argument["answer"])
                .map_err(|_| CommandError::InvalidAnswer)?,
        })
    }

    /// Selects the repositories that the request applies to. An answer is only ever saved for one
    /// repository, so a request that has one fails if it selects several.
    pub(super) fn select_workspaces<'a>(
        &self,
        view: &'a AnalysisView,
    ) -> Result<Vec<&'a Snapshot>, CommandError> {
        let mut snapshots: Vec<_> = view.repositories().collect();
        if let Some(path) = &self.path {
            if let Some(repository) = view.find_repository(path) {
                return Ok(vec![repository]);
            }
            let foreign = || CommandError::ForeignUri(path.display().to_string());
            snapshots = view
                .find_workspace(path)
                .ok_or_else(foreign)?
                .repositories()
                .iter()
                .collect::<Vec<_>>();
        }
        if self.answer.is_some() && snapshots.len() > 1 {
            return Err(CommandError::UnclearRepository);
        }
        Ok(snapshots)
    }

    /// Limits the request to the repository that its answer applies to, and returns that
    /// repository's root. This is normally `root`, but the user can also refuse a nested repository
    /// on its own, and later allow it again.
    pub(super) fn limit_to_answered(&mut self, fetcher: &StateFetcher, root: &Path) -> PathBuf {
        let path = self.path.replace(root.to_owned());
        if let Some(nested) = path.as_deref().and_then(find_repository_root)
            && !root.starts_with(nested)
            && [self.answer, fetcher.consents.read(nested).answer].contains(&Some(Answer::Never))
        {
            let directories = vec![nested.display().to_string()];
            self.stacks = RequestedStacks::Matching(StackFilter::Named(directories));
            return nested.to_owned();
        }
        root.to_owned()
    }

    /// Resolves the request to the states and modules to fetch in each repository. Repositories
    /// where the selection fails, for example because they lack a named stack, are left out.
    ///
    /// # Errors
    /// Fails if the request doesn't identify a repository, or if the selection fails in all of
    /// them.
    pub(super) fn targets(
        &self,
        fetcher: &StateFetcher,
        view: &AnalysisView,
    ) -> Result<Vec<WorkspaceTargets>, CommandError> {
        let mut workspace_targets = Vec::new();
        let mut last_error = None;
        for snapshot in self.select_workspaces(view)? {
            let settings = snapshot.merged_settings(&view.editor_settings).states;
            match self
                .with_own_names(view, &snapshot.root)
                .targets_in(fetcher, view, snapshot, settings)
            {
                Ok(targets) => workspace_targets.push(targets),
                Err(error) => last_error = Some(error),
            }
        }
        match last_error {
            Some(error) if workspace_targets.is_empty() => Err(error.into()),
            _ => Ok(workspace_targets),
        }
    }

    /// Returns a copy of the request that uses the stack names local to the repository at `root`.
    /// When several repositories are open, the names shown to the user are prefixed with their
    /// repository.
    fn with_own_names(&self, view: &AnalysisView, root: &Path) -> Self {
        let mut request = self.clone();
        if let RequestedStacks::Matching(StackFilter::Named(names)) = &mut request.stacks
            && let Some(window) = view.find_workspace(root)
        {
            let snapshot = &window.snapshot;
            for name in names {
                let stack = snapshot.stack_id(name).map(|id| snapshot.stacks.lazy(id));
                if let Some(stack) = stack.filter(|it| *it.root == *root) {
                    *name = snapshot.name_in_repository(stack);
                }
            }
        }
        request
    }

    fn targets_in(
        &self,
        fetcher: &StateFetcher,
        view: &AnalysisView,
        snapshot: &Snapshot,
        settings: StateSettings,
    ) -> Result<WorkspaceTargets, TargetError> {
        let workspaces = match &self.workspaces {
            Some(chosen) => chosen.clone(),
            None if settings.all_workspaces => WorkspaceFilter::All,
            None => WorkspaceFilter::Known,
        };
        let select = |stacks, workspaces| {
            select_targets(snapshot, &settings, &TargetSelection { stacks, workspaces })
        };
        let select_exactly = |ids: BTreeSet<StackId>, workspaces| {
            let names = ids.iter().map(|id| id.name().to_owned()).collect();
            let mut targets = select(StackFilter::Named(names), workspaces)?;
            // A name also matches the stacks below that directory, so keep only the exact matches.
            targets.retain(|target| ids.contains(&StackId::new(&target.name)));
            Ok::<_, TargetError>(targets)
        };
        let (mut states, callers) = match &self.stacks {
            RequestedStacks::Matching(filter) => {
                (select(filter.clone(), workspaces)?, filter.clone())
            }
            RequestedStacks::Failed => {
                let history = fetcher.history(&snapshot.root);
                let states = select_exactly(history.list_failed(snapshot), workspaces)?;
                (states, StackFilter::Named(history.failed_modules.clone()))
            }
            RequestedStacks::Outdated => {
                let states = select_exactly(
                    list_outdated(snapshot).into_iter().collect::<BTreeSet<_>>(),
                    WorkspaceFilter::Known,
                )?;
                (states, StackFilter::Named(Vec::new()))
            }
        };
        if !self.has_states {
            states.clear();
        }
        let mut modules = find_package_requests(snapshot, &settings, &callers);
        if matches!(
            self.stacks,
            RequestedStacks::Matching(StackFilter::All | StackFilter::Changed)
                | RequestedStacks::Failed
        ) {
            let older = list_base_stacks_missing_modules(view, &snapshot.root);
            modules.extend(list_package_requests(snapshot, &settings, older));
        }
        Ok(WorkspaceTargets {
            snapshot: snapshot.clone(),
            states,
            modules,
            settings,
        })
    }
}

/// Lists the stacks in a repository's base revision that call a module which hasn't been
/// downloaded.
fn list_base_stacks_missing_modules<'a>(
    view: &'a AnalysisView,
    root: &Path,
) -> Vec<&'a StackInput> {
    let mut callers: Vec<&StackInput> = Vec::new();
    if let Some(workspace) = view.find_workspace(root)
        && let Some(review) = &workspace.problems.review
    {
        for stack in &review.older_callers {
            if workspace.snapshot.top_directory_of(&stack.directory) == root {
                callers.push(stack);
            }
        }
    }
    callers
}

impl WorkspaceTargets {
    /// Removes the states and modules in repositories where the user has refused fetching, and
    /// returns the roots of those repositories.
    ///
    /// `is_overruled` means that the user explicitly asked for this workspace despite a refusal.
    /// That doesn't extend to a refused repository nested inside it.
    pub(super) fn remove_refused(
        &mut self,
        fetcher: &StateFetcher,
        is_overruled: bool,
    ) -> BTreeSet<PathBuf> {
        let root = &self.snapshot.root;
        let mut refused = BTreeSet::new();
        let mut is_allowed = |directory: &Path| match fetcher.consents.find_refusal(root, directory)
        {
            None => true,
            Some(repository) if is_overruled && root.starts_with(repository) => true,
            Some(repository) => {
                refused.insert(repository.to_owned());
                false
            }
        };
        self.states.retain(|target| is_allowed(&target.directory));
        self.modules
            .retain(|request| is_allowed(&normalize(&root.join(&*request.directory))));
        refused
    }

    pub(super) fn is_empty(&self) -> bool {
        self.states.is_empty() && self.modules.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn parses_arguments() {
        let which = |argument| {
            FetchRequest::from_argument(&argument, |_| None).map(|it| format!("{:?}", it.stacks))
        };
        assert_eq!(which(json!(null)).unwrap(), "Matching(All)");
        assert_eq!(which(json!({ "stacks": "all" })).unwrap(), "Matching(All)");
        assert_eq!(
            which(json!({ "stacks": "changed" })).unwrap(),
            "Matching(Changed)"
        );
        let named = which(json!({ "stacks": ["a", "b/*"] })).unwrap();
        assert_eq!(named, r#"Matching(Named(["a", "b/*"]))"#);
        for wrong in [
            json!({ "stacks": "some" }),
            json!({ "stacks": [1] }),
            json!({ "stacks": 1 }),
            json!({ "workspaces": "some" }),
            json!({ "answer": "yes" }),
            json!({ "uri": "untitled:1" }),
        ] {
            assert!(which(wrong).is_err());
        }
    }
}
