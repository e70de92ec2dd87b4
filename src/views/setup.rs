//! Works out the settings that a repository needs, and the next step for each stack without state.
//!
//! Backend arguments, variable files and workspaces are often chosen on the command line, as in
//! `terraform init -backend-config=prod.hcl`, where the analysis can't see them. A [`Proposal`]
//! guesses them from CI pipelines and from the files in the repository. The analysis never uses
//! these guesses directly. Instead, `init` writes them to `gantrycd.hcl`, where the user can review
//! them.

mod atlantis;
mod backend_config;
mod backend_example;
mod backend_files;
mod coverage_report;
mod directory_placeholders;
mod environment_files;
mod file_pattern;
mod gap_remedies;
mod generators;
mod home_files;
mod labels;
mod lone_directory;
mod next_step;
mod outside_files;
mod pipelines;
mod recommendation;
mod repository;
pub(crate) mod scope_blocks;
mod scopes;
mod settings_edit;
mod unchecked_lines;
mod var_files;
mod variable_block;
mod workspace_hints;
mod workspaces;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use backend_config::ArgumentTexts;
use backend_files::BackendChoice;
use directory_placeholders::add_directory_placeholders;
use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{count_noun, join_names, quote};
use gantrycd_inputs::project::LikelyRole;
use gantrycd_inputs::settings::Tool;
use gap_remedies::find_missing_var_file;
use repository::{Repository, StackDirectory};

use crate::report::remedy::GapRemedy;

pub use crate::report::remedy::RefreshScope;
pub use coverage_report::CoverageReport;
pub(crate) use coverage_report::GapReport;
pub use lone_directory::is_lone_directory;
pub use next_step::{Advisor, NO_STATE_SOURCE, NextStep, environment_advice};
pub use outside_files::OutsideFile;
pub use recommendation::Recommendation;
pub use settings_edit::SettingsEdit;
pub use unchecked_lines::UncheckedLines;

/// The settings that `init` would add, and the questions that it leaves for the user to answer.
#[derive(Default)]
pub struct Proposal {
    settings: BTreeMap<StackSelector, NewSettings>,
    /// Maps each question to the directories or files that it concerns.
    pub questions: BTreeMap<String, BTreeSet<String>>,
    /// The pipeline files that mention a stack, relative to the workspace root.
    pub pipeline_files: BTreeSet<String>,
    /// Each directory that gets `var_files`, paired with each file that the setting matches.
    var_files: BTreeSet<(PathBuf, PathBuf)>,
}

/// The label of a `stack` block, which selects some or all of the stacks in one directory.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct StackSelector {
    directory: String,
    /// Empty for the whole directory, or `@NAME` or `@*` to select environments or workspaces.
    suffix: String,
}

/// The settings to add to one `stack` block. Empty lists are omitted.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Default)]
struct NewSettings {
    tool: Option<&'static str>,
    backend_files: Vec<String>,
    backend_config: ArgumentTexts,
    backend_environments: Vec<String>,
    workspaces: Vec<String>,
    var_files: Vec<String>,
    /// Whether to write `var_files` even if it is empty.
    needs_no_file: bool,
}

/// A decision that can't be made from the files, and is left to the user.
#[derive(Clone, Debug, thiserror::Error)]
enum FileQuestion {
    #[error("It's unclear which of these backend files belong together: {0}. Set `backend_files`")]
    MixedBackendFiles(String),
    #[error(
        "{0}, and no matching backend file was found. Set `backend_config` or `backend_files`, or \
         add the directory to `exclude` if it isn't a stack"
    )]
    NoBackendFile(String),
    #[error("gantrycd-ls can't fetch state from this backend type. Use `import-state`")]
    UnsupportedBackend,
    #[error(
        "The environments were guessed from variable files alone. Remove any that you don't apply \
         from `backend_environments`"
    )]
    GuessedEnvironments,
    #[error(
        "The names in `workspaces` are a guess. Compare them with `terraform workspace list`, and \
         list `default` only if you apply it"
    )]
    GuessedWorkspaces,
    #[error(
        "The configuration seems to use Terraform workspaces, but their names weren't found in \
         any file. List them in `workspaces`"
    )]
    UnnamedWorkspaces,
    #[error(
        "A pipeline combines backend files with Terraform workspaces, which gantrycd.hcl can't \
         express. Use `import-state`"
    )]
    BackendFilesWithWorkspaces,
    #[error(
        "A pipeline passes a secret or computed value for {0}. Set it in `backend_config`, \
         leaving out any credentials"
    )]
    ComputedArguments(String),
    #[error(
        "Pipelines pass different backend arguments, but environment names can't be derived from \
         them. For each environment, set `backend_config` in a `stack` block labeled \
         `DIRECTORY@NAME`"
    )]
    UnnamedEnvironments,
    #[error(
        "It's unclear which stacks use these variable files: {0}. Set `var_files`, and also \
         `workspaces` if each file is for a Terraform workspace"
    )]
    UnassignedVariableFiles(String),
    #[error(
        "It's unclear which stacks use the variable files that each pipeline passes. Set \
         `var_files`"
    )]
    DifferentVariableFiles,
    #[error(
        "It's unclear which of the shared backend files {0} each directory uses, so every \
         directory gets one stack per file. If a directory only uses some of them, list those in \
         `backend_files`"
    )]
    SharedBackendFiles(String),
}

impl Proposal {
    /// Builds a proposal from the workspace's pipelines, backend files and variable files. This is
    /// slow, because it reads all small files in the workspace.
    pub fn new(snapshot: &Snapshot) -> Self {
        let mut proposal = Self::default();
        let repository = Repository::read(snapshot, &mut proposal);
        let choices = backend_files::choose(&repository);
        for (directory, choice) in repository.directories.iter().zip(choices) {
            proposal.add_tool(directory);
            let added = choice.and_then(|it| proposal.add_options(&repository, directory, it));
            if let Err(question) = added {
                if matches!(question, FileQuestion::NoBackendFile(_)) {
                    proposal.add_environments(&repository, directory);
                }
                proposal.ask(question, &directory.name);
            }
        }
        add_directory_placeholders(&mut proposal.settings);
        proposal.withdraw_overriding_settings(snapshot);
        proposal
    }

    /// Adds a `stack` block for each directory that is probably a stack despite having no backend,
    /// and asks about those whose role is unclear.
    pub fn add_unnamed_stacks(&mut self, snapshot: &Snapshot) {
        for name in snapshot.list_unused(LikelyRole::Stack) {
            self.settings
                .entry(StackSelector::new(&name, ""))
                .or_default();
        }
        for name in snapshot.list_unused(LikelyRole::Unclear) {
            let question = "Nothing calls this directory as a module, and nothing shows that it's \
                a stack. If you apply it, add `stack \"DIRECTORY\" {}`. If it's a module or a \
                copy, add it to `exclude`";
            self.ask(question, &name);
        }
    }

    /// Returns a proposal if it would complete at least one backend configuration. No files are
    /// read unless some backend looks incomplete.
    pub fn if_helpful(snapshot: &Snapshot) -> Option<Self> {
        let has_gap = snapshot.stacks.iter_lazy().any(|stack| {
            let backend = stack
                .backend
                .as_ref()
                .filter(|it| it.accepts_backend_files());
            backend.is_some()
                && stack.unit.is_none()
                && !stack.has_backend_options()
                && !stack.origin.is_backend_file()
                && (stack.find_state_address().is_none() || stack.may_have_partial_backend())
        });
        let proposal = has_gap.then(|| Self::new(snapshot))?;
        (proposal.completed_count() > 0).then_some(proposal)
    }

    /// Counts the directories for which backend files, arguments or environments are proposed.
    fn completed_count(&self) -> usize {
        let completed = self
            .settings
            .iter()
            .filter(|(it, new)| it.suffix.is_empty() && new.completes_backend());
        completed.count()
    }

    /// Returns a description of the backend options that the settings lack, and the name of the
    /// setting that holds them.
    fn missing_options(&self) -> (&'static str, &'static str) {
        let settings = self.settings.values();
        if settings.clone().any(|it| !it.backend_files.is_empty()) {
            ("backend files", "backend_files")
        } else if settings.clone().any(|it| !it.backend_config.is_empty()) {
            ("backend arguments", "backend_config")
        } else {
            ("environments", "backend_environments")
        }
    }

    /// Returns the remedy that tells the user to run `init`.
    fn remedy(&self) -> GapRemedy {
        let directories = count_noun(self.completed_count(), "directory");
        GapRemedy::new(format!(
            "run `gantrycd-ls init` to find out where the state of {directories} is stored"
        ))
    }

    /// Explains in two sentences what is missing and that `init` can add it.
    pub fn recommendation(&self) -> String {
        let directories = count_noun(self.completed_count(), "directory");
        let (options, key) = self.missing_options();
        format!(
            "The {options} for {directories} aren't listed in `{key}`, so some stacks and their \
             state can't be found. Run `gantrycd-ls init` to add them to gantrycd.hcl."
        )
    }

    /// Asks about the variables that still have no value in stacks that set `var_files`.
    /// `with_settings` is a snapshot that includes the proposed settings.
    pub fn ask_for_values(&mut self, with_settings: &Snapshot) {
        let mut names = BTreeSet::new();
        let mut directories = BTreeSet::new();
        for stack in with_settings
            .stacks
            .iter_lazy()
            .filter(|it| it.var_files.is_some() && find_missing_var_file(it).is_none())
        {
            for name in stack
                .module()
                .into_iter()
                .flat_map(|it| stack.input_variables.unset_names(it))
            {
                names.insert(name.to_owned());
                directories.insert(stack.base_name().to_owned());
            }
        }
        if !names.is_empty() {
            let question = format!(
                "No file sets these variables: {}. They stay unknown unless you set `variables` \
                 or add a file to `var_files`",
                join_names(names.into_iter().map(quote), ", ")
            );
            self.questions.insert(question, directories);
        }
    }

    fn completes(&self, directory: &str) -> bool {
        let settings = self.settings.get(&StackSelector::new(directory, ""));
        settings.is_some_and(NewSettings::completes_backend)
    }

    fn add_tool(&mut self, directory: &StackDirectory) {
        let tools: Vec<_> = directory.runs.iter().map(|run| run.tool).collect();
        if let [Some(tool), others @ ..] = &tools[..]
            && others.iter().all(|it| *it == Some(*tool))
            && directory.stack.read_tool().is_none()
        {
            self.entry(directory, "").tool = Some(Tool::as_str(*tool));
        }
    }

    /// Proposes the backend options, workspaces and variable files that a directory is initialized
    /// and applied with.
    fn add_options(
        &mut self,
        repository: &Repository,
        directory: &StackDirectory,
        mut backend: BackendChoice,
    ) -> Result<(), FileQuestion> {
        let arguments = backend_config::choose(repository, directory, &mut backend)?;
        if !backend.has_named_environments() {
            backend.workspaces = self.add_workspaces(repository, directory);
        }
        self.add_files(repository, directory, backend);
        if !arguments.environments.is_empty() {
            self.entry(directory, "").backend_environments = arguments.environments;
        }
        let own = self.settings.get(&StackSelector::new(&directory.name, ""));
        let var_files = own.map_or_default(|it| it.var_files.clone());
        for (suffix, texts) in arguments.by_suffix {
            let settings = self.entry(directory, &suffix);
            settings.backend_config = texts;
            // An environment's block takes precedence over its directory's block, so it has to
            // repeat the variable files.
            if settings.var_files.is_empty() {
                settings.var_files.clone_from(&var_files);
            }
        }
        arguments.question.map_or(Ok(()), Err)
    }

    /// Proposes a directory's Terraform workspaces unless the settings already list them, and
    /// returns their names either way.
    fn add_workspaces(
        &mut self,
        repository: &Repository,
        directory: &StackDirectory,
    ) -> BTreeSet<String> {
        let choice = workspaces::choose(repository, directory);
        let blocks = &repository.snapshot.settings().stack;
        if !choice.names.is_empty() && blocks.listed_workspaces(&directory.name).is_none() {
            let settings = self.entry(directory, "");
            settings.workspaces = choice.names.iter().cloned().collect();
            settings.needs_no_file = choice.needs_no_file;
        }
        if let Some(question) = choice.question {
            self.ask(question, &directory.name);
        }
        choice.names
    }

    /// Proposes workspaces or environments for a directory whose backend couldn't be completed, so
    /// that its stacks are at least analyzed separately.
    fn add_environments(&mut self, repository: &Repository, directory: &StackDirectory) {
        let workspaces = self.add_workspaces(repository, directory);
        if !workspaces.is_empty() {
            let choice = BackendChoice {
                workspaces,
                ..BackendChoice::default()
            };
            return self.add_files(repository, directory, choice);
        }
        let Some(choice) = environment_files::choose(repository, directory) else {
            return;
        };
        let names = choice.environments.keys().cloned().collect();
        self.entry(directory, "").backend_environments = names;
        self.add_files(repository, directory, choice);
        self.ask(FileQuestion::GuessedEnvironments, &directory.name);
    }

    fn add_files(
        &mut self,
        repository: &Repository,
        directory: &StackDirectory,
        backend: BackendChoice,
    ) {
        match var_files::choose(repository, directory, &backend) {
            Ok(lists) => {
                let has_default_files = lists.get("").is_some_and(|it| !it.is_empty());
                for (suffix, files) in lists {
                    let name = format!("{}{suffix}", directory.name);
                    let block = repository.snapshot.settings().stack.find(&[&name]);
                    // If `default` has files, even a workspace without any needs its own block, or
                    // it would inherit them.
                    if (has_default_files || !files.is_empty())
                        && block.is_none_or(|it| it.var_files.is_none())
                    {
                        for pattern in &files {
                            let paths = repository.all_matches(directory.path, pattern);
                            let pairs = paths.iter().map(|it| (directory.path.into(), it.clone()));
                            self.var_files.extend(pairs);
                        }
                        let settings = self.entry(directory, &suffix);
                        settings.needs_no_file = files.is_empty();
                        settings.var_files = files;
                    }
                }
            }
            Err(question) => self.ask(question, &directory.name),
        }
        if !backend.new_patterns.is_empty() {
            let var_files = &self.entry(directory, "").var_files;
            let has_own_values = var_files.iter().any(|it| it.contains('*'));
            if !has_own_values
                && let Some(pattern) = backend.find_guessed_pattern(repository, directory)
            {
                self.ask(FileQuestion::SharedBackendFiles(pattern), &directory.name);
            }
            self.entry(directory, "").backend_files = backend.new_patterns;
        }
    }

    fn entry(&mut self, directory: &StackDirectory, suffix: &str) -> &mut NewSettings {
        self.settings
            .entry(StackSelector::new(&directory.name, suffix))
            .or_default()
    }

    fn ask(&mut self, question: impl ToString, subject: &str) {
        self.questions
            .entry(question.to_string())
            .or_default()
            .insert(subject.to_owned());
    }
}

impl NewSettings {
    fn completes_backend(&self) -> bool {
        !(self.backend_files.is_empty()
            && self.backend_config.is_empty()
            && self.backend_environments.is_empty())
    }
}

impl StackSelector {
    fn new(directory: &str, suffix: &str) -> Self {
        Self {
            directory: directory.to_owned(),
            suffix: suffix.to_owned(),
        }
    }

    fn label(&self) -> String {
        format!("{}{}", self.directory, self.suffix)
    }
}
