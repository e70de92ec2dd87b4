//! Finds the inputs that a workflow mentions anywhere. A wrapper, a script or an action may pass
//! them to any stack.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use gantrycd_base::text::{Source, without_hash_comments};
use gantrycd_language::syntax::Expression;
use regex::Regex;

use super::job::{list_jobs, list_steps};

static ENVIRONMENT_NAME: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"TF_VAR_([A-Za-z0-9_-]+)").unwrap());

/// Matches an option up to its value, which can be quoted, on the next line, or the next element
/// of a list.
static OPTION: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"[^A-Za-z0-9_]-(var|var-file|backend-config)(?:[= \t\r\n"'\\,`]|- )+"#).unwrap()
});

/// Matches `NAME=` or `NAME:`, also with quotes.
static ASSIGNMENT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"([A-Za-z0-9_-]+)["'\\ ]*[=:]"#).unwrap());

/// The inputs that workflows mention, also in calls that are not followed.
#[derive(Default)]
pub(crate) struct MentionedInputs {
    /// The `NAME` of each `TF_VAR_NAME`.
    pub environment: BTreeSet<Box<str>>,
    /// The variables of `-var`.
    pub variables: BTreeSet<Box<str>>,
    /// The arguments of `-backend-config`.
    pub backend_arguments: BTreeSet<Box<str>>,
    /// Whether a workflow selects a Terraform workspace.
    pub selects_workspace: bool,
    /// Whether a `-var` has a computed name.
    pub has_unknown_variable: bool,
    /// Whether a `-var-file` may be another file than the `.tfvars` files, which are all read.
    pub has_unknown_file: bool,
}

impl MentionedInputs {
    pub(super) fn find_in_text(text: &str) -> Self {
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
                Vec::from_iter(name.map(|it| it[1].into())),
            );
        }
        inputs
    }

    pub(super) fn find(workflow: &Expression, source: &Source) -> Self {
        let mut inputs = Self::find_in_text(source.text());
        for job in list_jobs(workflow) {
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
        }
        inputs
    }

    /// Adds an input of an action or of a reusable workflow. The end of its name tells which option
    /// it stands for, as in `variables`, `arg-var` and `var_file`.
    fn add_action_input(&mut self, name: &str, value: &str) {
        let name = name.trim_matches(['"', '\'']).to_ascii_lowercase();
        let option = match Vec::from_iter(name.split(['-', '_']))[..] {
            [.., "var" | "vars" | "tfvars" | "variables"] => "var",
            [.., "var" | "vars" | "tfvars", "file" | "files"] => "var-file",
            [.., "backend", "config"] => "backend-config",
            _ => return,
        };
        let names = ASSIGNMENT.captures_iter(value).map(|it| it[1].into());
        self.add(option, value, names.collect());
    }

    /// `names` are those that the value of the option assigns.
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
