//! Says where a missing state, an old state or a failed fetch matters, and names the action for it.

use std::collections::BTreeSet;
use std::time::SystemTime;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{Span, count_noun, join_briefly};
use gantrycd_checks::{Finding, format_age};
use gantrycd_inputs::project::StackId;
use gantrycd_network::fetch::{Obstacle, is_remote};
use gantrycd_plan::LazyStack;
use gantrycd_views::report::markdown::prose;
use serde_json::{Value, json};
use tower_lsp::ls_types::Command;

use crate::analysis::view::OpenFile;
use crate::analysis::workspace_view::list_state_sources;
use crate::protocol::uri::uri_of;
use crate::sources::state_fetch::REFRESH_COMMAND;

const FETCH_TITLE: &str = "Fetch the states";

pub(crate) const REPLACE_TITLE: &str = "Replace the outdated states";

pub(crate) const RISK: &str =
    "Fetching uses your login, and can run this repository's tools, as a plan does.";

const REFRESH_CALL: &str = "`gantrycd-ls refresh";

/// Replaces each call of `refresh` in a text with the title of the editor's action.
pub(crate) fn name_fetch_action(text: &str) -> String {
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
pub(crate) fn lacks_remote_state(stack: &LazyStack) -> bool {
    stack.state.is_none() && !stack.is_never_applied() && is_remote(stack)
}

pub(crate) fn count_remote_stacks(snapshot: &Snapshot) -> usize {
    let stacks = snapshot.stacks.iter_lazy();
    stacks.filter(|stack| is_remote(stack)).count()
}

/// Whether a finding rests on a remote state, or on its absence, or asks for a download.
pub(crate) fn may_change_with_fetch(file: &OpenFile, finding: &Finding) -> bool {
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

/// The stacks whose backends contradict their stored states.
pub(crate) fn list_outdated(snapshot: &Snapshot) -> Vec<StackId> {
    let stacks = snapshot.stacks.iter_lazy();
    let outdated = stacks
        .filter(|stack| stack.state.is_some() && stack.has_outdated_copy() && is_remote(stack));
    outdated.map(|stack| stack.id).collect()
}

pub(crate) fn describe_outdated(stacks: &[StackId]) -> String {
    format!(
        "The stored state of {} is outdated. Its backend has an older state, another one or none. \
         Replace it only if the backend is right.",
        join_briefly(stacks.len(), stacks)
    )
}

/// `None` if there is no obstacle.
pub(crate) fn describe_obstacles(obstacles: &[(StackId, &Obstacle)]) -> Option<String> {
    let (name, first) = obstacles.first()?;
    Some(format!(
        "{} cannot be kept current. An apply shows up only after your next fetch ({name}: {}).",
        count_noun(obstacles.len(), "stack"),
        first.reason
    ))
}

/// The argument of `gantrycd.refresh` that fetches everything in one workspace.
pub(crate) fn fetch_argument(snapshot: &Snapshot) -> Value {
    json!({ "uri": uri_of(&snapshot.root), "workspaces": "all" })
}

/// The quick fixes that fetch the states of a file's workspace.
pub(crate) fn fetch_commands(file: &OpenFile) -> Vec<Command> {
    let command = |title: &str, argument| {
        Command::new(
            title.to_owned(),
            REFRESH_COMMAND.to_owned(),
            Some(vec![argument]),
        )
    };
    let mut commands = vec![command(FETCH_TITLE, fetch_argument(file.snapshot))];
    let outdated = list_outdated(file.snapshot);
    if !outdated.is_empty() {
        let title = format!(
            "{REPLACE_TITLE} ({})",
            join_briefly(outdated.len(), &outdated)
        );
        let root = uri_of(&file.snapshot.root);
        commands.push(command(
            &title,
            json!({ "uri": root, "stacks": "outdated", "force": true }),
        ));
    }
    commands
}

/// Markdown about the states on which the hover of a resource's header rests. `None` if all are there,
/// and nothing shows that they are old.
pub(crate) fn describe_states(file: &OpenFile, span: Span) -> Option<String> {
    let snapshot = file.snapshot;
    let config = snapshot.file(snapshot.used_path(&file.path))?;
    let block = config.block_at(span.start)?;
    if block.resource().is_none() || !block.header.touches(span.start) || file.view.is_partial {
        return None;
    }
    let mut lines = Vec::new();
    let stacks = snapshot.stacks.iter_lazy();
    match stacks.filter(|stack| lacks_remote_state(stack)).count() {
        0 => {}
        count => lines.push(format!(
            "Not compared with {} without a state",
            count_noun(count, "stack")
        )),
    }
    let own = snapshot.stacks_of(config);
    lines.extend(describe_own_states(file, &own));
    if lines.is_empty() || !file.session.state_fetcher.is_trusted() {
        return None;
    }
    lines.extend(file.workspace.gaps.iter().cloned());
    let is_outdated = list_outdated(snapshot).iter().any(|id| own.contains(id));
    let title = if is_outdated {
        REPLACE_TITLE
    } else {
        FETCH_TITLE
    };
    lines.push(format!("Quick fix: \"{title}\""));
    Some(Vec::from_iter(lines.iter().map(|line| prose(line))).join("  \n"))
}

/// The reasons why the stored states of a file's stacks may lack an apply.
fn describe_own_states(file: &OpenFile, own: &BTreeSet<StackId>) -> Vec<String> {
    let snapshot = file.snapshot;
    let history = file.session.state_fetcher.history(&snapshot.root);
    let mut lines = Vec::new();
    let old = Vec::from_iter(own.intersection(&file.workspace.old_states).copied());
    if let Some((age, base)) = describe_age(snapshot, &old).zip(file.workspace.base.as_ref()) {
        lines.push(format!("{age}, and older than {}", base.name));
    }
    if let Some((id, obstacle)) = history
        .obstacles(snapshot)
        .iter()
        .find(|(id, _)| own.contains(id))
    {
        if lines.is_empty() {
            lines.extend(describe_age(snapshot, &[*id]));
        }
        lines.push(format!(
            "{id} cannot be kept current, because {}",
            obstacle.reason
        ));
    }
    let failure = history.describe_failure(snapshot, |id| own.contains(&id));
    lines.extend(failure.map(|text| format!("The last fetch has failed. {text}")));
    lines
}

/// `None` if none of the stacks has a stored state.
fn describe_age(snapshot: &Snapshot, stacks: &[StackId]) -> Option<String> {
    let dates = stacks
        .iter()
        .filter_map(|id| snapshot.stacks.lazy(*id).copied_at());
    let age = format_age(
        SystemTime::now()
            .duration_since(dates.min()?)
            .unwrap_or_default(),
    );
    let names = join_briefly(stacks.len(), stacks);
    Some(format!("The stored state of {names} is {age} old"))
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
