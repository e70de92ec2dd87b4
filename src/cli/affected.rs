//! The `affected` command, which lists the stacks that a set of changed files may affect, so that
//! CI only has to plan those.
//!
//! The files come from the command line or from Git (`--since`), and a stack is listed if it may
//! use any of them. `--dependents` adds the stacks directly downstream, and `--order` groups the
//! result into waves of stacks that can be applied in parallel.

mod possible_readers;

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use gantrycd_analysis::{Snapshot, configured_uses};
use gantrycd_base::files::resolve_directories;
use gantrycd_base::text::{capitalize, describe_stack, escape_control_characters};
use gantrycd_claims::links_to_stack;
use gantrycd_inputs::project::{StackId, StackInput, is_module_file};
use gantrycd_inputs::settings::Settings;
use gantrycd_inputs::state::merge_objects;
use gantrycd_views::report::ApplyOrder;
use gantrycd_views::report::json::FORMAT_VERSION;
use gantrycd_views::setup::{OutsideFile, Proposal};
use rayon::prelude::*;
use serde_json::{Value, json};

use super::OutputFormat;
use super::plans::PlanOptions;
use super::refresh::DirectoryArgs;
use super::since::RevisionLookup;
use possible_readers::find_possible_readers;

/// Arguments of `affected`.
#[derive(clap::Args)]
pub(super) struct AffectedArgs {
    /// Files that were changed, added or deleted. A directory includes all files in it
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Also include the files changed since the merge base with this commit or branch, and list
    /// deleted stacks
    #[arg(long, value_name = "REV")]
    since: Option<String>,
    /// Print the stacks in apply order, with those that can be applied in parallel on one line.
    /// Exits with 1 if there is a dependency cycle or a move would lose data. The order doesn't
    /// prevent other breaking changes, so run `check` too
    #[arg(long)]
    order: bool,
    /// Also list downstream stacks, which read from an affected stack or refer to its objects by ID
    /// or name
    #[arg(long)]
    dependents: bool,
    /// The output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    format: OutputFormat,
    #[command(flatten)]
    plans: PlanOptions,
    #[command(flatten)]
    workspace: DirectoryArgs,
}

pub(super) fn run(arguments: &AffectedArgs) -> Result<ExitCode, String> {
    let current = super::resolve(&arguments.workspace.directory)?;
    let since = (arguments.since.as_ref()).map(|name| RevisionLookup::start(&current, name));
    let mut loaded = arguments.plans.load_workspace(&current)?;
    let files = arguments
        .files
        .iter()
        .map(|file| resolve_directories(&current.join(file)));
    let mut files: BTreeSet<_> = files.collect();
    let mut deleted = Vec::new();
    let snapshot = loaded.snapshot.clone();
    let mut before = None;
    if let Some(since) = since {
        let change = since.finish(&loaded)?;
        let older = change.analyze_older(&mut loaded);
        deleted.extend(older.revision.deleted_stacks().map(StackId::name));
        files.extend(change.git.files.into_keys());
        files.extend(change.git.unread.filtered);
        before = Some(older);
    }
    if files.iter().any(|path| path.is_dir()) {
        let mut all = snapshot.list_all_files();
        all.retain(|file| file.ancestors().any(|it| files.contains(it)));
        files.extend(all);
    }
    let uses = snapshot
        .stacks
        .iter_lazy()
        .as_slice()
        .par_iter()
        .map(|it| (it, it.used_paths(&files)));
    let uses: Vec<_> = uses.filter(|(_, used)| !used.is_empty()).collect();
    let used: BTreeSet<_> = uses.iter().flat_map(|(_, used)| used).copied().collect();
    // With `--since`, skip files whose directory was deleted too, because they can't affect a stack
    // that still exists.
    let outside = files
        .iter()
        .filter(|path| arguments.since.is_none() || path.parent().is_some_and(Path::exists))
        .filter_map(|path| Some((path, OutsideFile::recognize(&snapshot, path)?)));
    let outside: Vec<_> = outside.collect();
    let unused = outside.iter().filter(|(path, _)| !used.contains(path));
    let unused: Vec<_> = unused
        .map(|(path, kind)| (snapshot.relative(path), kind))
        .collect();
    // We know exactly which stacks read configuration, or a file that is passed to some of them.
    // Those that read another stack's state are left to `--dependents`.
    let is_accounted_for = |path: &&PathBuf| {
        is_module_file(path)
            || path.extension().is_some_and(|it| it == "tfstate")
            || used.contains(path) && outside.iter().any(|it| it.0 == *path)
    };
    let others: Vec<_> = files.iter().filter(|it| !is_accounted_for(it)).collect();
    let mut edited = find_possible_readers(&snapshot, &others);
    edited.extend(uses.iter().map(|(stack, _)| stack.id));
    let mut listed = edited.clone();
    if arguments.dependents {
        // Search both revisions. Without state, references to a deleted block can only be found in
        // the older one.
        let gone = deleted.iter().map(|name| StackId::new(name));
        for owner in edited.iter().copied().chain(gone) {
            for revision in before.iter().map(|it| &it.snapshot).chain([&snapshot]) {
                listed.extend(find_dependents(revision, owner));
            }
        }
        listed.retain(|stack| snapshot.stacks.get_lazy(*stack).is_some());
    }
    let stacks = listed.iter().map(|stack| snapshot.stacks.lazy(*stack));
    let reviewed = LazyCell::new(|| {
        // Base the order on the same assumptions as the findings of `check --since`.
        let assumed = before.map(|older| {
            let scoped = loaded.analyzer.assume_scopes(&mut loaded.workspace, &older);
            loaded
                .analyzer
                .assume_applied(&mut loaded.workspace, &scoped.unwrap_or(older))
                .0
        });
        // A listed stack may have been deleted on the tip of the base branch.
        let assumed = assumed.filter(|it| listed.iter().all(|id| it.claims.has_stack(*id)));
        assumed.unwrap_or_else(|| snapshot.clone())
    });
    let order = LazyCell::new(|| ApplyOrder::new(&reviewed, &listed));
    match arguments.format {
        OutputFormat::Text if arguments.order => super::print(&render_waves(&order))?,
        OutputFormat::Text => {
            let mut names: Vec<_> = stacks.clone().map(|stack| &*stack.name).collect();
            names.extend(deleted.iter().copied());
            names.sort_unstable();
            let lines = names.iter().map(|it| escape_control_characters(it) + "\n");
            super::print(&lines.into_iter().collect::<String>())?;
        }
        OutputFormat::Json => {
            let waves = order.wave_numbers();
            let stacks = stacks.clone().map(|stack| {
                let wave = json!({
                    "wave": waves[&stack.id],
                    "is_dependent": !edited.contains(&stack.id),
                });
                merge_objects([invocation_json(&snapshot, stack), wave])
            });
            let names = |cycle: &Vec<StackId>| cycle.iter().map(|it| it.name()).collect::<Vec<_>>();
            super::print_json(&json!({
                "version": FORMAT_VERSION,
                "stacks": Vec::from_iter(stacks),
                "deleted_stacks": deleted,
                "unused_files": Vec::from_iter(unused.iter().map(|(path, _)| path)),
                "order_cycles": Vec::from_iter(order.cycles.iter().map(names)),
                "is_order_safe": order.is_safe(),
            }))?;
        }
    }
    for name in deleted {
        super::print_message(format!(
            "note: {} was deleted, but that doesn't destroy its resources",
            describe_stack(name)
        ));
    }
    // These files may affect a stack that is missing from the list.
    for (path, kind) in unused {
        let advice = capitalize(&kind.advice("it"));
        super::print_message(format!(
            "warning: no stack is known to use {path}. {advice}"
        ));
    }
    if outside.iter().any(|(_, kind)| kind.is_passed())
        && let Some(proposal) = Proposal::if_helpful(&snapshot)
    {
        super::print_message(format!("note: {}", proposal.recommendation()));
    }
    if arguments.dependents {
        super::warn_of_missing_links(&snapshot);
    }
    Ok(if arguments.order {
        if order.waves.len() > 1 || !order.outside.is_empty() {
            warn_of_unready_stacks(&reviewed, &listed);
        }
        report_order_problems(&order)
    } else {
        ExitCode::SUCCESS
    })
}

/// Finds the stacks that read from `owner` or use its objects. Unconfirmed references are included,
/// because planning one stack too many is cheap.
fn find_dependents(snapshot: &Snapshot, owner: StackId) -> Vec<StackId> {
    if !snapshot.claims.has_stack(owner) {
        return Vec::new();
    }
    let links = links_to_stack(&snapshot.claims, owner, configured_uses(snapshot));
    let readers = snapshot
        .dependencies_on_stack(owner)
        .map(|it| it.reader.stack);
    readers
        .chain(links.iter().map(|link| link.user.stack()))
        .collect()
}

fn render_waves(order: &ApplyOrder) -> String {
    let lines = order.waves.iter().map(|wave| {
        let names = wave.iter().map(|it| escape_control_characters(it.name()));
        names.into_iter().collect::<Vec<_>>().join(" ") + "\n"
    });
    lines.collect()
}

/// Warns when a listed stack has to wait for another stack that isn't ready to apply because of its
/// own warnings or errors.
fn warn_of_unready_stacks(snapshot: &Snapshot, listed: &BTreeSet<StackId>) {
    let warnings: BTreeSet<_> = gantrycd_checks::run(snapshot, &Settings::default())
        .iter()
        .filter(|it| it.is_held_back() && it.responsible_stacks().any(|id| listed.contains(&id)))
        .filter_map(|finding| finding.text.help())
        .collect();
    for warning in warnings {
        super::print_message(format!("warning: {warning}"));
    }
}

fn report_order_problems(order: &ApplyOrder) -> ExitCode {
    for (later, earlier) in &order.outside {
        super::print_message(format!(
            "warning: {later} must wait for {earlier}, which isn't affected by these files. \
             Review the plan for {earlier}, because it contains other changes"
        ));
    }
    order
        .describe_cycles()
        .for_each(|it| super::print_error(&it));
    for loss in &order.losses {
        let severity = if loss.loses_data { "error" } else { "warning" };
        super::print_message(format!("{severity}: {}", loss.message));
    }
    ExitCode::from(u8::from(!order.is_safe()))
}

/// Returns the directory and options needed to plan `stack`, as JSON.
pub(super) fn invocation_json(snapshot: &Snapshot, stack: &StackInput) -> Value {
    let relative = |path: &Arc<Path>| snapshot.relative(path);
    json!({
        "name": stack.name,
        "directory": relative(&stack.directory),
        "workspace": stack.workspace,
        "backend_files": Vec::from_iter(stack.backend_files.iter().map(relative)),
        "backend_config": BTreeMap::from_iter(stack.known_backend_arguments()),
        "var_files": Vec::from_iter(stack.var_files.iter().flatten().map(relative)),
    })
}
