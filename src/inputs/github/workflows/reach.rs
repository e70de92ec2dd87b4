//! Estimates the directories in which a workflow step may run Terraform, either directly or through
//! a wrapper. Inputs that a job mentions, such as `TF_VAR_env`, can only affect the stacks in these
//! directories.
//!
//! The estimate errs on the side of too many: `terraform -chdir=live/web plan` reaches one
//! directory, whereas `./deploy prod` may reach any.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;

use super::directory::{CommandDirectory, StepCheckout};
use super::shell::{UNKNOWN, split_commands};
use super::terraform_call::{option_values, read_directory_change};

/// Matches a command word or action name that suggests a wrapper, which may run Terraform in any
/// directory.
static WRAPPER: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?i)terra|tofu|digger|\btf|\b(apply|deploy|plan)\b|-var\b").unwrap()
});

/// Programs whose arguments often match [`WRAPPER`], but which aren't used to run other programs.
const PLAIN_PROGRAMS: &str = "[ [[ aws az cat chmod cp curl echo export gcloud gh git grep helm jq \
    kubectl ls mkdir mv printf rm sed tee test tflint tfsec unzip wget";

/// Whether a third-party action's name suggests that it may apply a stack. Setup actions are
/// excluded.
pub(super) fn may_action_apply(name: &str) -> bool {
    WRAPPER.is_match(name) && !name.contains("setup")
}

/// Returns the directories in which a script's own commands may run Terraform. The script files it
/// calls aren't read here. `start` is the initial directory, or `None` if that's unknown or outside
/// the repository.
pub(super) fn find_terraform_directories(
    script: &str,
    start: Option<&CommandDirectory>,
    checkouts: &[StepCheckout],
) -> BTreeSet<CommandDirectory> {
    let mut reached = BTreeSet::new();
    let mut changes = Vec::new();
    for words in split_commands(script) {
        let program = words[0].as_str();
        if let Some(target) = read_directory_change(&words) {
            changes.push(target);
        } else if let ("terraform" | "tofu" | "terragrunt", Some(start)) = (program, start) {
            for directory in start.after_changes(&changes) {
                let directory = follow_options(&words, &directory);
                let directory = directory.and_then(|it| it.in_repository(checkouts));
                reached.insert(directory.unwrap_or_else(CommandDirectory::anywhere));
            }
        } else if !PLAIN_PROGRAMS.split(' ').any(|it| it == program)
            && (program.contains(UNKNOWN) || words.iter().any(|it| WRAPPER.is_match(it)))
        {
            reached.insert(CommandDirectory::anywhere());
        }
    }
    reached
}

/// Returns the directory that a command operates on after applying `-chdir`, or `None` if the
/// command may operate somewhere we can't determine.
fn follow_options(words: &[String], start: &CommandDirectory) -> Option<CommandDirectory> {
    // With these options, Terragrunt may run other units, including dependencies in any directory.
    let is_open = |word: &String| {
        let word = word
            .trim_start_matches("--terragrunt")
            .trim_start_matches('-');
        let name = word.split('=').next().unwrap_or_default();
        name.ends_with("all")
            || ["a", "config", "filter", "graph", "stack", "working-dir"].contains(&name)
    };
    if words[0] == "terragrunt" && words.iter().any(is_open) {
        return None;
    }
    start.enter(option_values(words, "chdir").next().unwrap_or_default())
}
