//! Searches the text of a workflow and its scripts for anything that looks like a Terraform input,
//! such as `TF_VAR_env`, `-var` or `-backend-config`.
//!
//! This covers everything that we don't evaluate: scripts, actions, wrappers and `$GITHUB_ENV`. An
//! input that is only mentioned has an unknown value, so its default isn't assumed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use gantrycd_base::text::{Source, without_hash_comments};
use gantrycd_language::syntax::Expression;
use regex::Regex;

use super::UnknownSource;
use super::directory::CommandDirectory;

static YAML_ANCHOR: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"[:-]\s+&\w").unwrap());

/// Matches the name of one of Terraform's environment variables, unless it is only being read, as
/// in `$TF_DIR` or `env.TF_DIR`.
static TERRAFORM_VARIABLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?:^|[^${.])\b(TF_[A-Za-z0-9_-]+)").unwrap());

/// Matches the ways of passing environment variables to later steps.
static EXPORT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"GITHUB_ENV|github\.env\b|exportVariable").unwrap());

/// Matches an `echo` or `printf` of `NAME=value`, the format of a line in `$GITHUB_ENV`.
static ECHOED_ASSIGNMENT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"\b(?:echo|printf)\s+["']?([A-Za-z_]\w*)="#).unwrap());

/// Matches `-var`, `-var-file` or `-backend-config` up to the start of its value, which may be
/// quoted, on the next line, or the next element of a list.
static OPTION: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"[^A-Za-z0-9_]-(var|var-file|backend-config)(?:[= \t\r\n"'\\,`]|- )+"#).unwrap()
});

/// Matches `NAME=` or `NAME:`, where the name may be quoted.
static ASSIGNMENT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"([A-Za-z0-9_-]+)["'\\ ]*[=:]"#).unwrap());

/// The Terraform inputs that appear in some text, such as a step or a script.
#[derive(Clone, PartialEq, Default)]
pub(crate) struct MentionedInputs {
    /// The environment variables that may be set: Terraform's own, and any that are written to
    /// `$GITHUB_ENV`.
    pub environment: BTreeSet<Box<str>>,
    /// The names of the variables set with `-var`.
    pub variables: BTreeSet<Box<str>>,
    /// The names of the backend arguments set with `-backend-config`.
    pub backend_arguments: BTreeSet<Box<str>>,
    /// Whether a Terraform workspace is selected.
    pub selects_workspace: bool,
    pub unknown_sources: BTreeSet<UnknownSource>,
}

pub(crate) type MentionsByDirectory = BTreeMap<CommandDirectory, MentionedInputs>;

impl MentionedInputs {
    /// Searches the part of a workflow that applies to every job, which is everything outside
    /// `jobs`. With YAML anchors, one job can reuse another's text, so the whole file is searched.
    pub(super) fn find_in_workflow(workflow: &Expression, source: &Source) -> Self {
        let mut text = source.text().to_owned();
        if let Some(jobs) = workflow.get("jobs")
            && !YAML_ANCHOR.is_match(&text)
        {
            text.replace_range(jobs.span.range(), "\n");
        }
        Self::find_in_text(&text)
    }

    /// Searches a job, including the inputs that it passes to actions or to a reusable workflow.
    pub(super) fn find_in_job(job: &Expression, steps: &[Expression], source: &Source) -> Self {
        let mut inputs = Self::find_in_text(source.slice(job.span));
        let calls = steps.iter().chain([job]).filter_map(|it| it.get("with"));
        for entry in calls.flat_map(Expression::entries) {
            inputs.add_action_input(
                source.slice(entry.key.span()),
                &without_hash_comments(source.slice(entry.value.span)),
            );
        }
        inputs
    }

    pub(super) fn find_in_text(text: &str) -> Self {
        let text = &*without_hash_comments(text);
        let selections = [
            "TF_WORKSPACE",
            "workspace select",
            "workspace new",
            "workspace:",
        ];
        let names = TERRAFORM_VARIABLE.captures_iter(text);
        let mut inputs = Self {
            environment: names.map(|it| it[1].into()).collect(),
            selects_workspace: selections.iter().any(|it| text.contains(it)),
            ..Self::default()
        };
        // The rest of the name is computed, as in `TF_VAR_$key`.
        if inputs.environment.remove("TF_VAR_") {
            inputs.unknown_sources.insert(UnknownSource::ComputedName);
        }
        for line in text.lines() {
            if EXPORT.is_match(line) {
                inputs.add_export(line);
            }
        }
        for option in OPTION.captures_iter(text) {
            let rest = &text[option.get_match().end()..];
            let line = rest.lines().next().unwrap_or_default();
            let value = line.split(" -").next().unwrap_or_default();
            let name = ASSIGNMENT
                .captures(value)
                .filter(|it| it.get_match().start() == 0);
            inputs.add_option(
                &option[1],
                value,
                Vec::from_iter(name.map(|it| it[1].into())),
            );
        }
        inputs
    }

    /// Lists the `NAME` of each `TF_VAR_NAME`.
    pub(crate) fn exported_variables(&self) -> impl Iterator<Item = &str> {
        let names = self.environment.iter();
        names.filter_map(|name| name.strip_prefix("TF_VAR_"))
    }

    /// Whether a variable or a backend argument is named, or a workspace is selected.
    pub(super) fn names_input(&self) -> bool {
        self.selects_workspace
            || self.exported_variables().next().is_some()
            || !self.variables.is_empty()
            || !self.backend_arguments.is_empty()
    }

    pub(crate) fn merge(&mut self, other: &Self) {
        self.environment.extend(other.environment.clone());
        self.variables.extend(other.variables.clone());
        self.backend_arguments
            .extend(other.backend_arguments.clone());
        self.selects_workspace |= other.selects_workspace;
        self.unknown_sources.extend(&other.unknown_sources);
    }

    /// Records a line that matches [`EXPORT`].
    fn add_export(&mut self, line: &str) {
        match ECHOED_ASSIGNMENT.captures(line) {
            Some(echo) => self.environment.insert(echo[1].into()),
            None => self.unknown_sources.insert(UnknownSource::Environment),
        };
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
        self.add_option(option, value, names.collect());
    }

    /// Records one use of an option such as `-var`. `names` are the names assigned in `value`.
    fn add_option(&mut self, option: &str, value: &str, names: Vec<Box<str>>) {
        match option {
            "var" if names.is_empty() && value.contains('$') => {
                self.unknown_sources.insert(UnknownSource::ComputedValues);
            }
            "var" => self.variables.extend(names),
            // All `.tfvars` files are read anyway.
            "var-file" if value.contains(".tfvars") => {}
            "var-file" => _ = self.unknown_sources.insert(UnknownSource::Options),
            _ => self.backend_arguments.extend(names),
        }
    }
}
