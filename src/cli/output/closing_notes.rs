//! The lines after the summary of `check`, which say what it could not check.

use crate::report::count_noun;
use crate::setup::Advisor;

use super::report::CheckReport;

pub(super) fn render(report: &CheckReport) -> String {
    let mut notes = String::new();
    let advisor = Advisor::new(report.snapshot);
    let stacks = &report.snapshot.stacks;
    if !stacks.is_empty() && stacks.iter().all(|stack| stack.state.is_none()) {
        let mut rows = stacks.iter().flat_map(|stack| &stack.rows);
        let compared = if rows.any(|row| row.planned_claim().is_some()) {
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
