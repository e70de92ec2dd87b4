//! The lines after the summary of `check`, which say what it could not check.

use std::collections::BTreeMap;

use crate::base::text::{count_noun, escape_control_characters};
use crate::cli::required_states::find_unpredicted_units;
use crate::engine::analysis::Snapshot;
use crate::views::setup::{Advisor, environment_advice};

use super::report::CheckReport;

pub(super) fn render(report: &CheckReport) -> String {
    let mut notes = String::new();
    let advisor = Advisor::new(report.snapshot);
    let stacks = &report.snapshot.stacks;
    if !stacks.is_empty() && stacks.iter_lazy().all(|stack| stack.state.is_none()) {
        let compared = if stacks.iter_lazy().any(|it| it.outline.has_planned_claims) {
            "only planned identities were"
        } else {
            "nothing was"
        };
        let sentences = [format!("No states are known, so {compared} compared.")];
        let sentences = sentences.into_iter().chain(advisor.summarise());
        notes = Vec::from_iter(sentences).join("\n") + "\n";
    } else if let Some(proposal) = &advisor.proposal {
        notes = proposal.recommendation() + "\n";
    }
    if let count @ 1.. = report.summary.stacks_with_older_inventory {
        notes += &format!(
            "An older gantrycd-ls stored {}, so findings may be missing. Run `gantrycd-ls refresh \
             --changed`, or `import-state` again.\n",
            count_noun(count, "state")
        );
    }
    if !report.summary.outside_paths.is_empty() {
        notes += &format!(
            "Outside of the checked paths: {}. To see them, run `gantrycd-ls check` at the root of \
             the workspace.\n",
            report.summary.outside_paths
        );
    }
    notes += &describe_units(report.snapshot);
    let (subject, pronoun) = match report.encrypted_files {
        0 => return notes,
        1 => ("1 file is".to_owned(), "it"),
        count => (format!("{count} files are"), "them"),
    };
    format!(
        "{notes}{subject} encrypted by git-crypt, so nothing in {pronoun} was checked. Decrypt \
         {pronoun} with `git-crypt unlock`.\n"
    )
}

/// The Terragrunt units whose next apply is unknown, by reason, and the units that are not known.
fn describe_units(snapshot: &Snapshot) -> String {
    let mut by_gap: BTreeMap<_, Vec<&str>> = BTreeMap::new();
    for (stack, gap) in find_unpredicted_units(snapshot) {
        by_gap.entry(gap).or_default().push(&stack.name);
    }
    let mut lines = Vec::from_iter(by_gap.into_iter().map(|(gap, names)| {
        let (count, first) = (count_noun(names.len(), "unit"), names[0]);
        let more = if names.len() > 1 { ", …" } else { "" };
        format!("The next apply is unknown for {count} ({first}{more}): {gap}.")
    }));
    lines.extend(environment_advice(snapshot));
    if let [first, others @ ..] = snapshot.unread_stack_files() {
        let more = if others.is_empty() { "" } else { " and others" };
        lines.push(format!(
            "Some units of {}{more} were not checked: a stack has a remote or unknown source, or \
             Terragrunt refuses the file.",
            snapshot.relative(&first.path)
        ));
    }
    String::from_iter(
        lines
            .iter()
            .map(|line| escape_control_characters(line) + "\n"),
    )
}
