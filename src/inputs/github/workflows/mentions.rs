//! Searches the text of a workflow and its scripts for anything that looks like a Terraform input,
//! such as `TF_VAR_env`, `-var` or `-backend-config`.
//!
//! This is the fallback for workflows that run Terraform through a wrapper, script or action that
//! we can't analyze. An input mentioned in a job may be passed to any stack that the job can reach,
//! so its value is treated as unknown instead of assuming the default.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use gantrycd_base::text::{Source, without_hash_comments};
use gantrycd_language::syntax::Expression;
use regex::Regex;

use super::directory::CommandDirectory;
use super::job::{list_jobs, list_steps};
use super::scripts::ScriptFiles;

static YAML_ANCHOR: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"[:-]\s+&\w").unwrap());

static ENVIRONMENT_NAME: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"TF_VAR_([A-Za-z0-9_-]+)").unwrap());

/// Matches `-var`, `-var-file` or `-backend-config` up to the start of its value, which may be
/// quoted, on the next line, or the next element of a list.
static OPTION: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"[^A-Za-z0-9_]-(var|var-file|backend-config)(?:[= \t\r\n"'\\,`]|- )+"#).unwrap()
});

/// Matches `NAME=` or `NAME:`, where the name may be quoted.
static ASSIGNMENT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"([A-Za-z0-9_-]+)["'\\ ]*[=:]"#).unwrap());

/// The Terraform inputs that appear in the text of workflows, including in commands that we don't
/// analyze.
#[derive(PartialEq, Default)]
pub(crate) struct MentionedInputs {
    /// The `NAME` of each `TF_VAR_NAME`.
    pub environment: BTreeSet<Box<str>>,
    /// The names of the variables set with `-var`.
    pub variables: BTreeSet<Box<str>>,
    /// The names of the backend arguments set with `-backend-config`.
    pub backend_arguments: BTreeSet<Box<str>>,
    /// Whether a workflow selects a Terraform workspace.
    pub selects_workspace: bool,
    /// Whether a `-var` option sets a variable whose name is computed.
    pub has_unknown_variable: bool,
    /// Whether a `-var-file` option may refer to something other than a `.tfvars` file. All
    /// `.tfvars` files are read anyway.
    pub has_unknown_file: bool,
}

pub(crate) type MentionsByDirectory = BTreeMap<CommandDirectory, MentionedInputs>;

/// Collects the inputs that a workflow mentions, grouped by the directories they may be passed to.
/// `reached_by_job` lists, for each job in order, the directories in which it may run Terraform.
pub(super) fn find_by_directory(
    workflow: &Expression,
    source: &Source,
    reached_by_job: Vec<BTreeSet<CommandDirectory>>,
    scripts: &ScriptFiles,
) -> MentionsByDirectory {
    let mut shared = MentionedInputs::find_in_text(&find_shared_text(workflow, source));
    for script in scripts.sources() {
        shared.merge(&MentionedInputs::find_in_text(script.text()));
    }
    let mut by_directory = MentionsByDirectory::new();
    for (job, mut reached) in list_jobs(workflow).zip(reached_by_job) {
        let own = MentionedInputs::find_in_job(job, source);
        // The job mentions inputs but runs no command that we recognize, so they must be meant for
        // an unknown wrapper.
        if reached.is_empty() && own != MentionedInputs::default() {
            reached.insert(CommandDirectory::anywhere());
        }
        for directory in reached {
            let inputs = by_directory.entry(directory).or_default();
            inputs.merge(&own);
            inputs.merge(&shared);
        }
    }
    if by_directory.is_empty() {
        by_directory.insert(CommandDirectory::anywhere(), shared);
    }
    by_directory
}

/// Returns the part of the workflow that applies to every job, which is everything outside `jobs`.
/// If the file uses YAML anchors, one job can reuse another's text, so the whole file is returned.
fn find_shared_text(workflow: &Expression, source: &Source) -> String {
    let mut text = source.text().to_owned();
    if let Some(jobs) = workflow.get("jobs")
        && !YAML_ANCHOR.is_match(&text)
    {
        text.replace_range(jobs.span.range(), "\n");
    }
    text
}

impl MentionedInputs {
    fn find_in_text(text: &str) -> Self {
        let text = &*without_hash_comments(text);
        let selections = [
            "TF_WORKSPACE",
            "workspace select",
            "workspace new",
            "workspace:",
        ];
        let mut inputs = Self {
            selects_workspace: selections.iter().any(|it| text.contains(it)),
            ..Self::default()
        };
        if text.contains("TF_VAR_") {
            let names = ENVIRONMENT_NAME.captures_iter(text);
            inputs.environment.extend(names.map(|it| it[1].into()));
        }
        for option in OPTION.captures_iter(text) {
            let rest = &text[option.get_match().end()..];
            let line = rest.lines().next().unwrap_or_default();
            let value = line.split(" -").next().unwrap_or_default();
            let name = ASSIGNMENT
                .captures(value)
                .filter(|it| it.get_match().start() == 0);
            inputs.add(
                &option[1],
                value,
                name.map(|it| it[1].into()).into_iter().collect::<Vec<_>>(),
            );
        }
        inputs
    }

    fn find_in_job(job: &Expression, source: &Source) -> Self {
        let mut inputs = Self::find_in_text(source.slice(job.span));
        let calls = list_steps(job).iter().chain([job]);
        for entry in calls
            .filter_map(|it| it.get("with"))
            .flat_map(Expression::entries)
        {
            inputs.add_action_input(
                source.slice(entry.key.span()),
                &without_hash_comments(source.slice(entry.value.span)),
            );
        }
        inputs
    }

    /// Records an input passed to an action or a reusable workflow. The Terraform option it
    /// corresponds to is inferred from the end of its name, as in `variables`, `arg-var` and
    /// `var_file`.
    fn add_action_input(&mut self, name: &str, value: &str) {
        let name = name.trim_matches(['"', '\'']).to_ascii_lowercase();
        let option = match name.split(['-', '_']).collect::<Vec<_>>()[..] {
            [.., "var" | "vars" | "tfvars" | "variables"] => "var",
            [.., "var" | "vars" | "tfvars", "file" | "files"] => "var-file",
            [.., "backend", "config"] => "backend-config",
            _ => return,
        };
        let names = ASSIGNMENT.captures_iter(value).map(|it| it[1].into());
        self.add(option, value, names.collect());
    }

    /// Records one use of an option such as `-var`. `names` are the names assigned in `value`.
    fn add(&mut self, option: &str, value: &str, names: Vec<Box<str>>) {
        match option {
            "var" if names.is_empty() => self.has_unknown_variable |= value.contains('$'),
            "var" => self.variables.extend(names),
            "var-file" => self.has_unknown_file |= !value.contains(".tfvars"),
            _ => self.backend_arguments.extend(names),
        }
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        self.environment.extend(other.environment.clone());
        self.variables.extend(other.variables.clone());
        self.backend_arguments
            .extend(other.backend_arguments.clone());
        self.selects_workspace |= other.selects_workspace;
        self.has_unknown_variable |= other.has_unknown_variable;
        self.has_unknown_file |= other.has_unknown_file;
    }
}
