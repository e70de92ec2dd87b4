//! `refresh --modules`, which downloads the remote modules that stacks call, so that their
//! resources can be analyzed without running `terraform init`.
//!
//! This module selects the stacks and reports progress. `PackageRun` downloads each package (the
//! contents of one remote module source).

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::describe_stack;
use gantrycd_fetch::{
    CancelToken, PackageOutcome, PackageResult, PackageRun, StackFilter, find_package_requests,
    find_stacks,
};
use gantrycd_inputs::settings::Settings;
use indicatif::ProgressBar;

use crate::{print, print_message, progress};

use super::{RefreshArgs, RefreshStatus, resolve_argument, run_until_interrupted};

/// Downloads the remote modules of the selected stacks. `older` contains snapshots of other
/// commits, whose module versions are downloaded too.
pub(super) fn refresh_modules(
    arguments: &RefreshArgs,
    snapshot: Snapshot,
    older: Vec<Snapshot>,
) -> Result<RefreshStatus, String> {
    let settings = snapshot.merged_settings(&Settings::default()).states;
    let stacks = select_stacks(arguments, &snapshot)?;
    let snapshots = std::iter::once(&snapshot).chain(&older);
    let requests = snapshots.flat_map(|it| find_package_requests(it, &settings, &stacks));
    let requests = requests.collect();
    let cancel = CancelToken::default();
    let run = PackageRun {
        snapshot,
        requests,
        settings,
        force: arguments.force,
        cancel: cancel.clone(),
    };
    let bar = progress::new_bar("Downloading [{bar:40}] {pos} of {len} module packages");
    let work = run.run(|result, total| show_progress(&bar, result, total));
    let summary = run_until_interrupted(cancel, work)?;
    bar.finish_and_clear();
    print(&format!("{summary}\n"))?;
    let has_failure = summary.failures().next().is_some();
    Ok(RefreshStatus::new(summary.is_cancelled(), has_failure))
}

fn select_stacks(arguments: &RefreshArgs, snapshot: &Snapshot) -> Result<StackFilter, String> {
    if arguments.stacks.is_empty() {
        return Ok(StackFilter::All);
    }
    let resolve = |it: &String| resolve_argument(snapshot, &arguments.workspace.directory, it);
    let names: Vec<_> = arguments.stacks.iter().map(resolve).collect();
    for name in &names {
        find_stacks(snapshot, name).map_err(|it| it.to_string())?;
    }
    Ok(StackFilter::Named(names))
}

/// Advances the progress bar, and prints a line if the package was downloaded or failed.
fn show_progress(bar: &ProgressBar, result: &PackageResult, total: usize) {
    bar.set_length(total as u64);
    bar.inc(1);
    let line = match &result.outcome {
        PackageOutcome::Downloaded(_) => format!("{}: downloaded", result.package),
        PackageOutcome::Failed(failure) => {
            let stack = describe_stack(&result.stack);
            format!("{} (for {stack}): {failure}", result.package)
        }
        PackageOutcome::AlreadyStored | PackageOutcome::Cancelled => return,
    };
    let done = bar.position();
    bar.suspend(|| print_message(format!("[{done}/{total}] {line}")));
}
