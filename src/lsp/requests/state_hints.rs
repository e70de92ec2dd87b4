//! Tells the user when a result may be affected by missing or stale state, and offers to fetch it.
//!
//! Stacks are compared using locally cached copies of their remote state, which can be absent or
//! predate an apply. This module writes the note about that in a resource's hover, including any
//! failed fetch, and builds the quick fixes that fetch state or download missing modules.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, SystemTime};

use gantrycd_analysis::Snapshot;
use gantrycd_base::files::file_name;
use gantrycd_base::text::{Span, describe_stacks, join_briefly, quote};
use gantrycd_checks::Help;
use gantrycd_checks::{
    DOWNLOAD_ACTION, FETCH_ACTION, Finding, format_age, is_cross_stack, list_state_sources,
};
use gantrycd_fetch::is_config_newer;
use gantrycd_inputs::project::StackId;
use gantrycd_inputs::terragrunt::UnitGap;
use gantrycd_plan::{GapReason, LazyStack};
use gantrycd_views::ide::StateHints;
use serde_json::json;
use tower_lsp::ls_types::Command;

use super::OpenFile;
use crate::analysis::coverage::lacks_remote_state;
use crate::protocol::uri::uri_of;
use crate::sources::state_fetch::REFRESH_COMMAND;
use crate::sources::state_fetch::wording::{REPLACE_TITLE, fetch_argument, list_outdated};

/// The age at which cached state may be missing an apply, so that findings that rely on it offer a
/// fetch.
const OLD_STATE_AGE: Duration = Duration::from_secs(300);

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Fetchable {
    Modules,
    States,
}

/// Lists the stacks involved in a finding whose state should be fetched or whose modules should be
/// downloaded. Each entry is what to fetch and the stack's directory.
pub(super) fn list_fetchable<'a>(
    file: &OpenFile<'a>,
    finding: &Finding,
) -> Vec<(Fetchable, &'a Path)> {
    let parties = finding
        .conflict
        .iter()
        .flat_map(|it| it.parties())
        .map(|party| party.stack);
    let own = if is_cross_stack(finding) {
        finding.stack()
    } else {
        None
    };
    let stacks = list_state_sources(finding).chain(parties).chain(own);
    let stacks = stacks.filter_map(|id| file.snapshot.stacks.get_lazy(id));
    let notes = finding.text.notes.iter().map(|note| note.whole());
    let asks_for_fetch = notes
        .chain(finding.text.help.as_ref().map(Help::to_phrase))
        .any(|phrase| phrase.has_fetch());
    let mut fetchable = Vec::new();
    for stack in stacks {
        if lacks_modules(stack) || finding.is_unchecked_module() {
            fetchable.push((Fetchable::Modules, &*stack.directory));
        }
        if stack.has_remote_state()
            && !finding.is_unchecked_module()
            && (asks_for_fetch || !has_current_state(file, stack))
        {
            fetchable.push((Fetchable::States, &*stack.directory));
        }
    }
    fetchable
}

fn has_current_state(file: &OpenFile, stack: &LazyStack) -> bool {
    let age = stack.copied_at().and_then(|time| time.elapsed().ok());
    stack.state.is_some()
        && age.is_some_and(|age| age < OLD_STATE_AGE)
        && !stack.has_outdated_copy()
        && !file.workspace.problems.old_states.contains(&stack.id)
}

/// Whether `span` is in a block that can refer to a module (`module`, `terraform` or `include`),
/// and one of the file's stacks is missing a module.
pub(super) fn is_at_missing_module(file: &OpenFile, span: Span) -> bool {
    let snapshot = file.snapshot;
    let Some(config) = snapshot.file(snapshot.used_path(&file.path)) else {
        return false;
    };
    let block = config.block_at(span.start);
    block.is_some_and(|block| matches!(block.keyword, "module" | "terraform" | "include"))
        && snapshot
            .stacks_of(config)
            .iter()
            .any(|id| lacks_modules(snapshot.stacks.lazy(*id)))
}

fn lacks_modules(stack: &LazyStack) -> bool {
    stack.outline.coverage.gaps.keys().any(|it| {
        matches!(
            it,
            GapReason::ModuleNotInstalled
                | GapReason::UnitFiles(UnitGap::NotDownloaded | UnitGap::OutdatedDownload)
        )
    })
}

/// Builds the quick fix commands that fetch a repository's state or download its modules. If a
/// backend contradicts the cached state, a command to overwrite the cache is offered too.
pub(super) fn fetch_commands(
    file: &OpenFile,
    repository: &Snapshot,
    kind: Fetchable,
) -> Vec<Command> {
    let mut suffix = String::new();
    if !file.path.starts_with(&repository.root) {
        suffix = format!(" for repository {}", quote(file_name(&repository.root)));
    }
    let command = |title: &str, argument| {
        Command::new(
            format!("{title}{suffix}"),
            REFRESH_COMMAND.to_owned(),
            Some(vec![argument]),
        )
    };
    if kind == Fetchable::Modules {
        let argument = json!({ "uri": uri_of(&repository.root), "states": false });
        return vec![command(DOWNLOAD_ACTION, argument)];
    }
    let mut commands = vec![command(FETCH_ACTION, fetch_argument(repository))];
    let outdated = list_outdated(repository);
    if !outdated.is_empty() {
        let title = format!(
            "{REPLACE_TITLE} ({})",
            join_briefly(outdated.len(), outdated.iter().map(|it| it.label()))
        );
        let root = uri_of(&repository.root);
        commands.push(command(
            &title,
            json!({ "uri": root, "stacks": "outdated", "force": true }),
        ));
    }
    commands
}

/// Returns the file's stacks if `span` is on a resource's header.
fn list_stacks_at_header(file: &OpenFile, span: Span) -> Option<BTreeSet<StackId>> {
    let snapshot = file.snapshot;
    let config = snapshot.file(snapshot.used_path(&file.path))?;
    let block = config.block_at(span.start)?;
    (block.resource().is_some() && block.header.touches(span.start) && !file.view.is_partial)
        .then(|| snapshot.stacks_of(config))
}

/// Whether `span` is on a resource's header while some state is missing or its own may be stale.
pub(super) fn may_need_fetch(file: &OpenFile, span: Span) -> bool {
    list_stacks_at_header(file, span).is_some_and(|own| {
        let mut stacks = file.snapshot.stacks.iter_lazy();
        stacks.any(|it| lacks_remote_state(it))
            || !describe_own_states(file, &own).is_empty()
            || is_not_kept_current(file, &own)
    })
}

fn is_not_kept_current(file: &OpenFile, own: &BTreeSet<StackId>) -> bool {
    let (repository, own) = name_in_repository(file, own);
    let history = file.server.fetcher.history(&repository.root);
    (history.obstacles(repository).iter()).any(|(id, _)| own.contains(id))
}

/// Returns the file's repository, and the names that its fetch history has for `stacks`. Those lack
/// the repository prefix.
fn name_in_repository<'a>(
    file: &OpenFile<'a>,
    stacks: &BTreeSet<StackId>,
) -> (&'a Snapshot, BTreeSet<StackId>) {
    let snapshot = file.snapshot;
    let rename =
        |id: &StackId| StackId::new(&snapshot.name_in_repository(snapshot.stacks.lazy(*id)));
    let repository = file.view.find_repository(&file.path).unwrap_or(snapshot);
    (repository, stacks.iter().map(rename).collect())
}

/// Collects what the hover at `span` needs to know about fetching state.
pub(super) fn find_hints(file: &OpenFile, span: Span) -> StateHints {
    let line = file.range(span).start.line;
    let hints = StateHints {
        diagnostic_height: file.session.measure_diagnostics(&file.path, line),
        is_partial: file.view.is_partial,
        ..StateHints::default()
    };
    let Some(own) = list_stacks_at_header(file, span) else {
        return hints;
    };
    let snapshot = file.snapshot;
    let is_outdated = list_outdated(snapshot).iter().any(|id| own.contains(id));
    let title = if is_outdated {
        REPLACE_TITLE
    } else {
        FETCH_ACTION
    };
    let fetcher = &file.server.fetcher;
    StateHints {
        warnings: describe_own_states(file, &own),
        fetch_action: fetcher
            .may_suggest_fetch(snapshot.top_directory_of(&file.path))
            .then_some(title),
        ..hints
    }
}

/// Lists the reasons why the cached state of the file's stacks (`own`) may be missing an apply.
fn describe_own_states(file: &OpenFile, own: &BTreeSet<StackId>) -> Vec<String> {
    let snapshot = file.snapshot;
    let mut lines = Vec::new();
    let mut old: Vec<_> = own
        .intersection(&file.workspace.problems.old_states)
        .copied()
        .collect();
    // State that predates the base revision only matters if the stack has changed, since otherwise
    // nobody had a reason to apply it.
    let newer = file
        .workspace
        .bases
        .iter()
        .flat_map(|(_, it)| it.change.newer.keys());
    let nodes = newer
        .filter_map(|it| it.parent())
        .flat_map(|it| snapshot.nodes_of_directory(it));
    let changed: BTreeSet<_> = nodes.map(|it| it.stack).collect();
    old.retain(|id| changed.contains(id) || is_config_newer(snapshot, snapshot.stacks.lazy(*id)));
    if let Some((age, base)) =
        describe_age(snapshot, &old).zip(file.workspace.bases.find(&file.path))
    {
        lines.push(format!("{age} and predates {}", quote(&base.name)));
    }
    let (repository, own) = name_in_repository(file, own);
    let history = file.server.fetcher.history(&repository.root);
    let failure = history.describe_failure(repository, |id| own.contains(&id));
    lines.extend(failure.map(|text| format!("The last fetch failed. {text}")));
    lines
}

/// Describes the age of the oldest cached state among `stacks`. Returns `None` if none of them has
/// cached state.
fn describe_age(snapshot: &Snapshot, stacks: &[StackId]) -> Option<String> {
    let dates = stacks
        .iter()
        .filter_map(|id| snapshot.stacks.lazy(*id).copied_at());
    let age = format_age(
        SystemTime::now()
            .duration_since(dates.min()?)
            .unwrap_or_default(),
    );
    let names = describe_stacks(stacks.iter());
    Some(format!("The cached state of {names} is {age} old"))
}
