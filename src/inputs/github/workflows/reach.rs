//! Finds the directories in which a step may run Terraform, also through a wrapper. The inputs that
//! a job mentions concern only these.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;

use super::directory::{CommandDirectory, StepCheckout};
use super::shell::{UNKNOWN, split_commands};
use super::terraform_call::{option_values, read_directory_change};

/// Matches a command or the name of an action that may run Terraform in a directory of its choice.
static WRAPPER: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?i)terra|tofu|digger|\btf|\b(apply|deploy|plan)\b|-var\b").unwrap()
});

/// Programs that often have such words in their arguments, but run no other program.
const PLAIN_PROGRAMS: &str = "[ [[ aws az cat chmod cp curl echo export gcloud gh git grep helm jq \
    kubectl ls mkdir mv printf rm sed tee test tflint tfsec unzip wget";

/// Whether an action of another repository may apply any stack.
pub(super) fn may_action_apply(name: &str) -> bool {
    WRAPPER.is_match(name) && !name.contains("setup")
}

/// The directories for the commands of a script, without those of the files that it runs.
pub(super) fn find_reached(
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

/// Finds the directory in which a call runs after `-chdir`. Returns `None` if the call may leave
/// the directory in an unknown way.
fn follow_options(words: &[String], start: &CommandDirectory) -> Option<CommandDirectory> {
    // Terragrunt can also run the dependencies of its units, wherever they are.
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
