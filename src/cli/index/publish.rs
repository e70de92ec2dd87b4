//! The `publish` command, which uploads this checkout's stacks to the organization index. Other
//! repositories query that database to find out which cloud objects these stacks manage and use.
//!
//! `run` prepares each selected stack from its state, uploads the stacks, and prints one line for
//! each. It also removes the old name of a renamed stack and, with `--prune`, any stack that no
//! longer exists.

use std::collections::{BTreeMap, BTreeSet};
use std::iter;
use std::process::ExitCode;

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::shell_word;
use gantrycd_base::text::{count_noun, describe_stack, escape_control_characters, quote};
use gantrycd_inputs::project::{StackId, normalize};
use gantrycd_inputs::published::IndexKey;
use gantrycd_inputs::settings::compile_glob;
use gantrycd_inputs::state::InventoryFact;
use gantrycd_organization_index::client::{
    IndexConnection, IndexError, PrunableStack, PublishOutcome, PublishSource, StackToPublish,
};
use gantrycd_organization_index::elsewhere::{
    IndexedCheckout, KeptReaders, PruneRule, ReaderUncertainties, UnpublishedReason,
    hide_sensitive_names, is_leftover, stack_to_publish, state_to_publish,
};
use gantrycd_plan::Stack;
use rayon::prelude::*;

use crate::refresh::{DirectoryArgs, resolve_argument};
use crate::{
    LoadedWorkspace, load_possibly_empty_workspace, load_workspace, print, print_message,
    warn_unreadable_states,
};

use super::{require_server, with_connection};

/// The number of stacks whose rows are in memory at once.
const BATCH_SIZE: usize = 50;

/// Arguments of `publish`.
#[derive(clap::Args)]
pub(crate) struct PublishArgs {
    /// Stack names (as shown by `status`), globs or directories. Defaults to all stacks
    #[arg(value_name = "STACK|PATH")]
    stacks: Vec<String>,
    /// Also remove published stacks that have been excluded, deleted or renamed
    #[arg(long)]
    prune: bool,
    /// A name that distinguishes multiple states of the same stack, such as one per branch
    #[arg(
        long,
        value_name = "NAME",
        default_value = "",
        hide_default_value = true
    )]
    instance: String,
    #[command(flatten)]
    workspace: DirectoryArgs,
}

/// Collects the outcome of each stack, for the table that `publish` prints. Stacks are named
/// relative to the repository root.
#[derive(Default)]
struct PublishReport {
    lines: BTreeMap<String, (&'static str, String)>,
    /// The stack name and serial of each state that this run has published, by state key.
    written: BTreeMap<IndexKey, (String, i64)>,
    kept_readers: BTreeMap<String, KeptReaders>,
    has_failures: bool,
}

impl PublishArgs {
    /// Loads the workspace. With `--prune` it may be empty, so that pruning still works after the
    /// last stack is deleted.
    fn load_workspace(&self) -> Result<LoadedWorkspace, String> {
        let directory = &self.workspace.directory;
        if self.prune {
            load_possibly_empty_workspace(directory, &[])
        } else {
            load_workspace(directory)
        }
    }
}

/// Publishes the selected stacks to the organization index. Exits with 1 if the index refuses a
/// stack, or if a stack selected on the command line has no state.
pub(crate) fn run(arguments: &PublishArgs) -> Result<ExitCode, String> {
    let server = require_server()?;
    let snapshot = &arguments.load_workspace()?.snapshot;
    warn_unreadable_states(snapshot);
    let checkout = IndexedCheckout::find(&snapshot.root);
    let publisher = find_publisher(snapshot, &checkout, &arguments.instance)?;
    let prune_rule = PruneRule::new(snapshot, &checkout);
    if let (true, Err(reason)) = (arguments.prune, &prune_rule) {
        print_message(format!("note: nothing will be pruned, because {reason}"));
    }

    let mut report = PublishReport::default();
    let mut stacks = Vec::new();
    let selected = select_stacks(snapshot, arguments)?.into_par_iter();
    let selected = selected.map(|(id, is_named)| (&**snapshot.stacks.plan(id), is_named));
    for (stack, is_named) in selected.collect::<Vec<_>>() {
        let state = match state_to_publish(snapshot, stack) {
            Ok(_) if !is_named && is_leftover(stack) => Err(UnpublishedReason::Leftover),
            state => state,
        };
        match state {
            Ok(_) => {
                warn_older_inventory(stack);
                stacks.push(stack);
            }
            Err(reason) => {
                report.has_failures |= !arguments.stacks.is_empty() && reason.lacks_state();
                let line = describe_unpublished(&stack.name, reason);
                report.lines.insert(checkout.stack_name(stack), line);
            }
        }
    }
    let result = with_connection(&server, async |index| {
        let published = index.list_prunable(&publisher).await?;
        let mut batches = stacks.chunks(BATCH_SIZE);
        // Even an empty batch updates the repository's settings.
        for batch in iter::once(batches.next().unwrap_or_default()).chain(batches) {
            let (mut batch, uncertainties) = prepare(snapshot, &checkout, &publisher, batch);
            let kept = keep_published_dependencies(index, &publisher, &mut batch, &uncertainties);
            report.kept_readers = kept.await?;
            let add = |stack: &StackToPublish, outcome| report.add(stack, outcome);
            index.publish(&publisher, &batch, add).await?;
        }
        let Ok(rule) = &prune_rule else {
            return Ok(());
        };
        let names: BTreeSet<_> = stacks.iter().map(|it| checkout.stack_name(it)).collect();
        let gone = published.iter().filter(|old| {
            (arguments.prune || report.is_old_name(old, &published))
                && rule.is_gone(old)
                && !names.contains(&old.name)
        });
        let gone: Vec<_> = gone.map(|stack| &*stack.name).collect();
        report.add_pruned(index.prune(&publisher, &gone).await?);
        if arguments.prune {
            report.add_pruned(index.prune_old_names(&publisher).await?);
        }
        Ok(())
    });
    print(&report.render())?;
    result.map_err(|error| format!("{error}. Stacks that are not listed were not published"))?;
    Ok(ExitCode::from(u8::from(report.has_failures)))
}

/// Builds the rows of stacks that can be published, and finds the dependencies that each one can't
/// evaluate.
fn prepare(
    snapshot: &Snapshot,
    checkout: &IndexedCheckout,
    publisher: &PublishSource,
    stacks: &[&Stack],
) -> (Vec<StackToPublish>, Vec<Option<ReaderUncertainties>>) {
    let prepared = stacks.par_iter().filter_map(|stack| {
        // Every row is about to be unpacked, and isn't needed again.
        let stack = &stack.temporary();
        let prepared = stack_to_publish(snapshot, checkout, publisher, stack).ok()?;
        Some((prepared, ReaderUncertainties::find(snapshot, stack)))
    });
    let (mut stacks, uncertainties): (Vec<_>, _) = prepared.unzip();
    hide_sensitive_names(snapshot, &mut stacks);
    (stacks, uncertainties)
}

fn warn_older_inventory(stack: &Stack) {
    let lacks = |fact| {
        stack
            .local_state()
            .is_some_and(|state| state.file.lacks(fact))
    };
    let effect = if lacks(InventoryFact::PlainNames) {
        "some of its dependencies aren't published"
    } else if lacks(InventoryFact::VettedHashes) {
        "a password's hash could end up in the index"
    } else {
        return;
    };
    print_message(format!(
        "warning: the state of {} was cached by an older gantrycd-ls, so {effect}. Run \
         `gantrycd-ls refresh --changed`, then publish again",
        escape_control_characters(&describe_stack(&stack.name))
    ));
}

/// Adds to `stacks` the previously published dependencies that this checkout can't evaluate, so
/// that publishing doesn't drop them. Returns what was kept, by stack name.
///
/// `uncertainties` has one entry per stack, in the same order.
async fn keep_published_dependencies(
    index: &IndexConnection,
    publisher: &PublishSource,
    stacks: &mut [StackToPublish],
    uncertainties: &[Option<ReaderUncertainties>],
) -> Result<BTreeMap<String, KeptReaders>, IndexError> {
    let mut kept = BTreeMap::new();
    for (stack, uncertainties) in stacks.iter_mut().zip(uncertainties) {
        let Some(uncertainties) = uncertainties else {
            continue;
        };
        let published = index.read_readers(publisher, stack).await?;
        if let Some(readers) = uncertainties.keep(stack, published) {
            kept.insert(stack.name.clone(), readers);
        }
    }
    Ok(kept)
}

fn find_publisher(
    snapshot: &Snapshot,
    checkout: &IndexedCheckout,
    instance: &str,
) -> Result<PublishSource, String> {
    // If a broken `hidden` or `exclude` setting were ignored, we would publish what the user wants
    // to keep private.
    if gantrycd_checks::has_settings_errors(snapshot) {
        return Err(
            "gantrycd.hcl has errors, so nothing was published. Run `gantrycd-ls check` to see \
             the errors"
                .into(),
        );
    }
    let settings = &snapshot.settings().index;
    Ok(PublishSource {
        repository: checkout.repository(snapshot).ok_or(
            "cannot determine the repository's name, because it has no Git remote `origin`. Set \
             `index.repository` in gantrycd.hcl",
        )?,
        commit: checkout.commit().ok_or(
            "no Git commit was found, and source links need one. Publish from a Git checkout",
        )?,
        contact: settings.contact.clone(),
        links: settings.links.clone(),
        is_hidden: settings.hidden,
        instance: instance.to_owned(),
    })
}

/// Selects the stacks to publish. Each argument is tried as a stack name, then as a directory
/// containing stacks, then as a glob. A stack maps to `true` if an argument names it exactly.
fn select_stacks(
    snapshot: &Snapshot,
    arguments: &PublishArgs,
) -> Result<BTreeMap<StackId, bool>, String> {
    let stacks = || {
        snapshot
            .stacks
            .iter_lazy()
            .filter(|it| !it.origin.is_external())
    };
    if arguments.stacks.is_empty() {
        return Ok(stacks().map(|stack| (stack.id, false)).collect());
    }
    let mut selected = BTreeMap::new();
    for argument in &arguments.stacks {
        let text = resolve_argument(snapshot, &arguments.workspace.directory, argument);
        let path = normalize(&snapshot.root.join(&text));
        let mut found: Vec<_> = stacks().filter(|stack| *stack.name == *text).collect();
        if found.is_empty() {
            found.extend(stacks().filter(|stack| stack.directory.starts_with(&path)));
        }
        if found.is_empty() {
            let glob = compile_glob(&text).map_err(|it| it.to_string())?;
            found.extend(stacks().filter(|stack| glob.is_match(&*stack.name)));
        }
        if found.is_empty() {
            let argument = quote(argument);
            return Err(format!(
                "no stack in this workspace matches {argument}. Run `gantrycd-ls status` to list \
                 the stacks"
            ));
        }
        for stack in found {
            *selected.entry(stack.id).or_default() |= *stack.name == *text;
        }
    }
    Ok(selected)
}

fn describe_unpublished(name: &str, reason: UnpublishedReason) -> (&'static str, String) {
    let name = shell_word(name);
    let refresh = format!("Run `gantrycd-ls refresh {name}` first.");
    match reason {
        UnpublishedReason::Excluded => ("excluded", String::new()),
        UnpublishedReason::Leftover => (
            "skipped",
            format!(
                "Only its cached state is left. To publish it anyway, run `gantrycd-ls publish \
                 {name}`."
            ),
        ),
        UnpublishedReason::NoState => ("no state", refresh),
        UnpublishedReason::IncompleteState => {
            ("no state", format!("Its state is incomplete. {refresh}"))
        }
    }
}

impl PublishReport {
    fn add(&mut self, stack: &StackToPublish, outcome: PublishOutcome) {
        let objects = count_noun(stack.object_count(), "object");
        let kept = self.kept_readers.get(&stack.name).map(|kept| {
            let readers = count_noun(kept.count, "dependency");
            format!(
                ". Kept {readers} from the previous publish, because {}.",
                kept.uncertainty
            )
        });
        let kept = kept.unwrap_or_default();
        let line = match outcome {
            PublishOutcome::Published { new, removed } => (
                "published",
                format!("{objects}: {new} new, {removed} removed{kept}"),
            ),
            PublishOutcome::Unchanged => ("unchanged", objects + &kept),
            PublishOutcome::KeptSerial(serial) => (
                "kept",
                format!(
                    "The index has newer state (serial {serial}; yours is {}).",
                    stack.serial
                ),
            ),
            PublishOutcome::KeptCommit => (
                "kept",
                "The index has the same serial from a newer commit.".into(),
            ),
            PublishOutcome::KeptState => (
                "kept",
                "The index has a different state that was fetched more recently.".into(),
            ),
            PublishOutcome::KeptLaterRead => (
                "kept",
                "The index has a version that was fetched more recently.".into(),
            ),
            PublishOutcome::Refused => (
                "refused",
                "Two different states are being published under this name and would overwrite \
                 each other. Give each its own `--instance`."
                    .into(),
            ),
        };
        self.has_failures |= outcome == PublishOutcome::Refused;
        self.lines.insert(stack.name.clone(), line);
        if let PublishOutcome::Published { .. } = outcome {
            self.written
                .insert(stack.state_key, (stack.name.clone(), stack.serial));
        }
    }

    fn add_pruned(&mut self, names: Vec<String>) {
        let lines = names.into_iter().map(|it| (it, ("pruned", String::new())));
        self.lines.extend(lines);
    }

    /// Whether `stack` appears to have been renamed: this run published a newer serial of its state
    /// under a name that isn't in `known`.
    fn is_old_name(&self, stack: &PrunableStack, known: &[PrunableStack]) -> bool {
        self.written
            .get(&stack.state_key)
            .is_some_and(|(name, serial)| {
                *serial > stack.serial && known.iter().all(|it| it.name != *name)
            })
    }

    fn render(&self) -> String {
        let width = self.lines.keys().map(|name| name.chars().count()).max();
        let width = width.unwrap_or(0);
        let lines = self.lines.iter().map(|(name, (result, details))| {
            let line = format!("{name:width$}  {result:9}  {details}");
            escape_control_characters(line.trim_end()) + "\n"
        });
        lines.collect()
    }
}
