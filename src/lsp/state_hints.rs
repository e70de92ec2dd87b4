//! Says where a missing state, an old state or a failed fetch matters, and names the action for it.

use std::time::SystemTime;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Span, count_noun, join_briefly};
use gantrycd_checks::{Finding, format_age};
use gantrycd_network::fetch::is_remote;
use gantrycd_plan::LazyStack;
use gantrycd_views::report::markdown::prose;

use super::view::OpenFile;
use super::workspace_view::list_state_sources;

/// The title of the code action, and of the button in a message.
pub(super) const FETCH_TITLE: &str = "Fetch the states";

const REFRESH_CALL: &str = "`gantrycd-ls refresh";

/// Replaces each call of `refresh` in a text with the title of the editor's action.
pub(super) fn name_fetch_action(text: &str) -> String {
    // The action never forces, because that can delete a stored state.
    if text.contains("--force") {
        return text.to_owned();
    }
    let (mut named, mut rest) = (String::new(), text);
    while let Some((before, call)) = rest.split_once(REFRESH_CALL)
        && let Some((_, after)) = call.split_once('`')
    {
        named += &format!("{before}\"{FETCH_TITLE}\"");
        rest = after;
    }
    named + rest
}

/// Whether the backend may have a state that this machine lacks.
pub(super) fn lacks_remote_state(stack: &LazyStack) -> bool {
    stack.state.is_none() && !stack.is_never_applied() && is_remote(stack)
}

pub(super) fn count_remote_stacks(snapshot: &Snapshot) -> usize {
    let stacks = snapshot.stacks.iter_lazy();
    stacks.filter(|stack| is_remote(stack)).count()
}

/// Whether a finding rests on a remote state, or on its absence, or asks for a download.
pub(super) fn may_change_with_fetch(file: &OpenFile, finding: &Finding) -> bool {
    let parties = finding.conflict.iter().flat_map(|it| it.parties());
    let stacks = list_state_sources(finding).chain(parties.map(|party| party.stack));
    let mut stacks = stacks.filter_map(|id| file.workspace.find_stack(id));
    file.session.state_fetcher.is_trusted()
        && (stacks.any(|(_, stack)| is_remote(stack)) || asks_for_fetch(finding))
}

fn asks_for_fetch(finding: &Finding) -> bool {
    let text = finding.diagnostic_text();
    let mut lines = text.lines.iter().chain(&text.details);
    lines.any(|line| name_fetch_action(line) != *line)
}

/// Markdown about the states on which the hover of a resource's header rests. `None` if all are there,
/// and nothing shows that they are old.
pub(super) fn describe_states(file: &OpenFile, span: Span) -> Option<String> {
    let (snapshot, fetcher) = (file.snapshot, &file.session.state_fetcher);
    let config = snapshot.file(snapshot.used_path(&file.path))?;
    let block = config.block_at(span.start)?;
    if block.resource().is_none() || !block.header.touches(span.start) || file.view.is_partial {
        return None;
    }
    let (own, mut lines) = (snapshot.stacks_of(config), Vec::new());
    let stacks = snapshot.stacks.iter_lazy();
    match stacks.filter(|stack| lacks_remote_state(stack)).count() {
        0 => {}
        count => lines.push(format!(
            "Not compared with {} without a state",
            count_noun(count, "stack")
        )),
    }
    let old = Vec::from_iter(own.intersection(&file.workspace.old_states));
    let dates = old
        .iter()
        .filter_map(|id| snapshot.stacks.lazy(**id).copied_at());
    if let Some((date, base)) = dates.min().zip(file.workspace.base.as_ref()) {
        let age = format_age(SystemTime::now().duration_since(date).unwrap_or_default());
        let (names, base) = (join_briefly(old.len(), &old), &base.name);
        lines.push(format!(
            "The stored state of {names} is {age} old, and older than {base}"
        ));
    }
    let failure = fetcher.failures.describe(snapshot, |id| own.contains(&id));
    lines.extend(failure.map(|text| format!("The last fetch has failed. {text}")));
    if lines.is_empty() || !fetcher.is_trusted() {
        return None;
    }
    lines.push(format!("Quick fix: \"{FETCH_TITLE}\""));
    Some(Vec::from_iter(lines.iter().map(|line| prose(line))).join("  \n"))
}

#[cfg(test)]
mod tests {
    use super::name_fetch_action;

    #[test]
    fn only_a_call_that_the_action_can_replace_is_renamed() {
        assert_eq!(
            name_fetch_action("run `gantrycd-ls refresh a`, then `gantrycd-ls refresh --all`."),
            "run \"Fetch the states\", then \"Fetch the states\"."
        );
        for text in [
            "delete it with `gantrycd-ls refresh --force a`",
            "run `gantrycd-ls init`",
            "`gantrycd-ls refresh without an end",
        ] {
            assert_eq!(name_fetch_action(text), text);
        }
    }
}
