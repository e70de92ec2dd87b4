//! The `refresh` and `import-state` commands, which fill the state cache in `.gantrycd/`.
//!
//! The analysis only reads local files, so remote state has to be cached first. `refresh` downloads
//! it from each stack's backend, and with `--modules` downloads remote modules. `import-state`
//! caches a state file that the user provides. This module handles the arguments, progress output
//! and interrupts, and leaves the downloading to `FetchRun`.

mod modules;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::ArgGroup;
use gantrycd_analysis::Snapshot;
use gantrycd_base::files::canonical_path;
use gantrycd_base::pool::run_in_pool;
use gantrycd_base::text::{count_noun, escape_control_characters};
use gantrycd_fetch::{
    CancelToken, FetchOutcome, FetchProgress, FetchRun, Logins, StackFilter, TargetSelection,
    WorkspaceFilter, select_targets, start_runtime,
};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::Settings;
use gantrycd_views::setup::{Advisor, NextStep, Proposal};
use indicatif::ProgressBar;

use super::progress;
use super::since::RevisionLookup;
use super::stack_argument::possible_names;

/// Without a terminal, a progress line is printed each time this many stacks have had their
/// workspaces listed.
const LISTS_PER_LINE: usize = 25;

/// Arguments of `refresh`.
#[derive(clap::Args)]
#[command(group(ArgGroup::new("which").args(["stacks", "all", "changed"])))]
#[command(group(
    ArgGroup::new("what").multiple(true).args(["stacks", "all", "changed", "modules"])
))]
pub(super) struct RefreshArgs {
    /// Stack names (as shown by `status`), globs or directories, such as `network@blue`, `live/*`
    /// or `.`
    #[arg(value_name = "STACK|PATH")]
    stacks: Vec<String>,
    /// Fetch every stack that has a `cloud` block or a backend other than `local`
    #[arg(long)]
    all: bool,
    /// Like --all, but only fetch stacks that have no cached state, or whose configuration has
    /// changed since it was cached. This is the default
    #[arg(long)]
    changed: bool,
    /// Download remote modules for the named stacks, or for all stacks. Doesn't fetch state unless
    /// you also pass --all or --changed
    #[arg(long)]
    modules: bool,
    /// Also download the earlier module versions that `check --since REV` needs
    #[arg(long, value_name = "REV", requires = "modules")]
    since: Option<String>,
    /// The Terraform workspace to fetch for each stack. Defaults to `default`, plus any declared or
    /// already cached workspaces
    #[arg(long = "workspace", value_name = "NAME")]
    workspaces: Vec<String>,
    /// Fetch all Terraform workspaces for each stack
    #[arg(long, conflicts_with = "workspaces")]
    all_workspaces: bool,
    /// Overwrite cached state even if the backend's state is older, has a different lineage or is
    /// missing. If you name a stack whose directory is gone, delete its cached state. With
    /// --modules, download pinned versions again even if they are cached
    #[arg(long, requires = "what")]
    force: bool,
    /// Run `init` for uninitialized stacks even if that may write to the backend, for example by
    /// creating an empty state where none exists
    #[arg(long, requires = "what")]
    init: bool,
    #[command(flatten)]
    workspace: DirectoryArgs,
}

/// The workspace as an option, for commands whose positional arguments mean something else.
#[derive(clap::Args)]
pub(super) struct DirectoryArgs {
    /// Directory to start from. The workspace root is the closest directory at or above it with a
    /// gantrycd.hcl, or else the Git root
    #[arg(short = 'C', long, value_name = "PATH", default_value = ".")]
    pub(super) directory: PathBuf,
}

/// Arguments of `import-state`.
#[derive(clap::Args)]
pub(super) struct ImportStateArgs {
    /// The stack name (as shown by `status`) or its directory
    stack: String,
    /// A state file or the output of `show -json`. Pass `-` to read standard input
    file: PathBuf,
    /// Overwrite cached state even if it is newer, has a different lineage, or contains mostly
    /// different objects
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    workspace: DirectoryArgs,
}

/// The outcome of one phase of `refresh`, ordered from best to worst. The worst outcome becomes the
/// exit code.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum RefreshStatus {
    Done = 0,
    Failed = 1,
    /// The user interrupted the command. 130 is the exit code that shells use for SIGINT.
    Cancelled = 130,
}

impl RefreshStatus {
    fn new(is_cancelled: bool, has_failure: bool) -> Self {
        if is_cancelled {
            Self::Cancelled
        } else if has_failure {
            Self::Failed
        } else {
            Self::Done
        }
    }
}

/// Downloads state, then modules. The order matters because a module downloaded from a branch may
/// be considered outdated if it is older than the state.
pub(super) fn run(arguments: &RefreshArgs) -> Result<ExitCode, String> {
    let (snapshot, older) = run_in_pool(|| load_snapshots(arguments))?;
    // Leak the snapshot, since exiting frees the memory much faster than dropping it.
    std::mem::forget(snapshot.clone());
    let mut end = RefreshStatus::Done;
    if !arguments.modules || arguments.all || arguments.changed {
        end = refresh_states(arguments, snapshot.clone())?;
    }
    if arguments.modules && end != RefreshStatus::Cancelled {
        end = end.max(modules::refresh_modules(arguments, snapshot, older)?);
    }
    Ok(ExitCode::from(end as u8))
}

/// Loads the current snapshot and, with `--since`, snapshots of the commits it is compared with.
fn load_snapshots(arguments: &RefreshArgs) -> Result<(Snapshot, Vec<Snapshot>), String> {
    let directory = &arguments.workspace.directory;
    if arguments.since.is_none()
        && let Some(snapshot) = load_without_plans(directory)?
    {
        return Ok((snapshot, Vec::new()));
    }
    let loaded = super::load_workspace(directory)?;
    let mut older = Vec::new();
    if let Some(revision) = &arguments.since {
        let change =
            RevisionLookup::start(&super::resolve(directory)?, revision).finish(&loaded)?;
        older = change.analyze_commits(&loaded);
    }
    Ok((loaded.snapshot, older))
}

/// Loads the stacks without predicting their next applies. Returns `None` if no stack has a
/// backend, because it takes the full analysis to explain why.
fn load_without_plans(directory: &Path) -> Result<Option<Snapshot>, String> {
    let root = super::workspace_root(&super::resolve(directory)?);
    let workspace = progress::with_progress_bar(|progress| {
        let mut workspace =
            Workspace::open_without_states(&root, IdentityRegistry::built_in().into(), progress);
        workspace.load_inventory_headers();
        workspace
    });
    let warnings: Vec<_> = workspace.warnings().into_iter().collect();
    let snapshot = Snapshot::without_plans(workspace);
    if snapshot
        .stacks
        .iter_lazy()
        .all(|stack| stack.backend.is_none())
    {
        return Ok(None);
    }
    for warning in warnings {
        super::print_message(format!("warning: {warning}"));
    }
    Ok(Some(snapshot))
}

fn refresh_states(arguments: &RefreshArgs, snapshot: Snapshot) -> Result<RefreshStatus, String> {
    let settings = snapshot.merged_settings(&Settings::default()).states;
    let mut names = arguments.stacks.clone();
    if arguments.force && !names.is_empty() {
        names = delete_orphaned_cached_states(&snapshot, names)?;
        if names.is_empty() {
            return Ok(RefreshStatus::Done);
        }
    }
    let which = if names.is_empty() {
        if arguments.all {
            StackFilter::All
        } else {
            StackFilter::Changed
        }
    } else {
        let resolve = |it: &String| resolve_argument(&snapshot, &arguments.workspace.directory, it);
        StackFilter::Named(names.iter().map(resolve).collect())
    };
    let is_only_changed = matches!(which, StackFilter::Changed);
    let workspaces = match &arguments.workspaces[..] {
        [] if arguments.all_workspaces || settings.all_workspaces => WorkspaceFilter::All,
        [] => WorkspaceFilter::Known,
        names => WorkspaceFilter::Named(names.to_vec()),
    };
    let targets = select_targets(
        &snapshot,
        &settings,
        &TargetSelection {
            stacks: which,
            workspaces,
        },
    )
    .map_err(|it| it.to_string())?;
    let mentions_copies = names.is_empty()
        && snapshot
            .stacks
            .iter_lazy()
            .any(|it| it.orphaned_copy().is_some());
    if targets.is_empty() {
        if mentions_copies {
            note_orphaned_cached_states(&snapshot);
        }
        super::print(if is_only_changed {
            "nothing to refresh: every remote stack's cached state is newer than its \
             configuration\n"
        } else {
            "nothing to refresh: no stack has a remote backend or a `cloud` block\n"
        })?;
        if let Some(advice) = Advisor::new(&snapshot).describe_missing_states() {
            super::print_message(format!("note: {advice}"));
        }
        return Ok(RefreshStatus::Done);
    }
    if let Some(proposal) = Proposal::if_helpful(&snapshot) {
        super::print_message(format!("note: {}", proposal.recommendation()));
    }
    let refresh = FetchRun {
        logins: Logins::default(),
        snapshot: snapshot.clone(),
        targets,
        settings,
        force: arguments.force,
        always_init: arguments.init,
        cancel: CancelToken::default(),
    };
    let bar = progress::new_bar("{msg} [{bar:40}] {pos} of {len} stacks");
    let summary = run_until_interrupted(
        refresh.cancel.clone(),
        refresh.run(|event| show_progress(&bar, &event)),
    )?;
    for result in &summary.results {
        if let Some(note) = &result.note {
            super::print_message(format!("note: {}: {note}", result.name));
        }
    }
    if mentions_copies {
        // Reload first, because cached state is no longer orphaned once it has been cached under a
        // new stack name.
        note_orphaned_cached_states(&super::load_workspace(&snapshot.root)?.snapshot);
    }
    super::print(&format!("{summary}\n"))?;
    let has_failure = summary.failures().next().is_some();
    Ok(RefreshStatus::new(summary.is_cancelled(), has_failure))
}

/// Deletes the cached state of each named stack whose directory was deleted or has no
/// configuration. Returns the remaining names.
fn delete_orphaned_cached_states(
    snapshot: &Snapshot,
    names: Vec<String>,
) -> Result<Vec<String>, String> {
    let mut others = Vec::new();
    for name in names.into_iter().collect::<BTreeSet<_>>() {
        let stack = snapshot.stack_id(name.trim_end_matches('/'));
        let Some(copy) = stack.and_then(|id| snapshot.stacks.lazy(id).orphaned_copy()) else {
            others.push(name);
            continue;
        };
        let path = escape_control_characters(&snapshot.relative(&copy.path));
        std::fs::remove_file(&copy.path).map_err(|it| format!("cannot delete {path}: {it}"))?;
        super::print(&format!("deleted {path}\n"))?;
    }
    Ok(others)
}

fn note_orphaned_cached_states(snapshot: &Snapshot) {
    let stacks = snapshot.stacks.iter_lazy();
    for stack in stacks.filter(|stack| stack.orphaned_copy().is_some()) {
        let step = NextStep::DeleteCopy;
        let cause = step.describe_cause(stack);
        let command = step.command(stack);
        super::print_message(format!("note: {}: {cause}: run `{command}`", stack.name));
    }
}

/// Resolves `argument` to an absolute path if it is a directory rather than a stack name, and
/// otherwise returns it unchanged. `.` always means the `current` directory.
pub(super) fn resolve_argument(snapshot: &Snapshot, current: &Path, argument: &str) -> String {
    let is_name = argument != "." && snapshot.stack_id(argument).is_some();
    match canonical_path(current.join(argument)) {
        Ok(path) if !is_name && path.is_dir() => path.to_string_lossy().into_owned(),
        _ => argument.to_owned(),
    }
}

/// Runs `work` to completion on a new runtime. An interrupt triggers `cancel`, which stops the work
/// and the programs it started.
fn run_until_interrupted<T>(
    cancel: CancelToken,
    work: impl Future<Output = T>,
) -> Result<T, String> {
    let runtime = start_runtime(rayon::current_num_threads(), 1).map_err(|it| it.to_string())?;
    runtime.block_on(async {
        tokio::spawn(async move {
            interrupted().await;
            cancel.cancel();
        });
        Ok(work.await)
    })
}

#[cfg(unix)]
async fn interrupted() {
    use tokio::signal::unix::{SignalKind, signal};
    let terminated = signal(SignalKind::terminate());
    let hung_up = signal(SignalKind::hangup());
    let (Ok(mut terminated), Ok(mut hung_up)) = (terminated, hung_up) else {
        return std::future::pending().await;
    };
    tokio::select! {
        _ = tokio::signal::ctrl_c() => {}
        _ = terminated.recv() => {}
        _ = hung_up.recv() => {}
    }
}

#[cfg(not(unix))]
async fn interrupted() {
    _ = tokio::signal::ctrl_c().await;
}

/// Updates the progress bar, and prints a line for each finished stack.
fn show_progress(bar: &ProgressBar, event: &FetchProgress) {
    bar.set_length(event.total as u64);
    bar.set_position(event.done as u64);
    if event.is_listing {
        bar.set_message("Listing workspaces");
        if bar.is_hidden() && event.done.is_multiple_of(LISTS_PER_LINE) {
            super::print_message(format!(
                "listed workspaces for {} of {} stacks",
                event.done, event.total
            ));
        }
        return;
    }
    bar.set_message("Refreshing");
    let line = event.last.and_then(|it| result_line(&it.name, &it.outcome));
    if let Some(line) = line {
        bar.suspend(|| super::print_message(format!("[{}/{}] {line}", event.done, event.total)));
    }
    if event.done == event.total {
        bar.finish_and_clear();
    }
}

/// Describes the outcome for one stack. Returns `None` if its fetch was canceled.
fn result_line(name: &str, outcome: &FetchOutcome) -> Option<String> {
    Some(match outcome {
        FetchOutcome::Fetched { serial, rows, .. } => {
            let serial = serial.map(|it| format!(", serial {it}"));
            let count = count_noun(*rows, "resource");
            format!("{name}: {count}{}", serial.unwrap_or_default())
        }
        FetchOutcome::NoState => format!("{name}: no state yet"),
        FetchOutcome::Deleted => {
            format!("{name}: the workspace was deleted, so it is no longer checked")
        }
        FetchOutcome::Skipped => format!("{name}: skipped"),
        FetchOutcome::Failed(failure) => format!("{name}: {failure}"),
        FetchOutcome::Cancelled => return None,
    })
}

/// Runs `import-state`, which caches a stack's state from a file or standard input.
pub(super) fn import_state(arguments: &ImportStateArgs) -> Result<ExitCode, String> {
    let snapshot = super::load_workspace(&arguments.workspace.directory)?.snapshot;
    let file = Some(&*arguments.file).filter(|path| *path != Path::new("-"));
    let current = super::resolve(&arguments.workspace.directory)?;
    let mut names = possible_names(&arguments.stack, &snapshot.root, &current);
    // An exact stack name takes precedence, so `.` means the root stack regardless of the current
    // directory.
    if snapshot.stack_id(&arguments.stack).is_some() || arguments.stack.starts_with(".@") {
        names.insert(0, arguments.stack.as_str().into());
    }
    let imported = gantrycd_fetch::import_state(&snapshot, &names, file, arguments.force);
    let (name, outcome) =
        imported.map_err(|failure| escape_control_characters(&failure.to_string()))?;
    if let Some(line) = result_line(&name, &outcome) {
        super::print(&format!("{}\n", escape_control_characters(&line)))?;
    }
    Ok(ExitCode::SUCCESS)
}
