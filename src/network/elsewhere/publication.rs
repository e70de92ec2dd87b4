//! Builds the rows that a stack publishes, and decides which published stacks are gone.

use std::collections::BTreeSet;
use std::time::{SystemTime, UNIX_EPOCH};

use crate::engine::analysis::Snapshot;
use crate::engine::claims::{IndexSubject, RecordedUse, RowRef};
use crate::engine::plan::Stack;
use crate::identity::StateRow;
use crate::inputs::project::{StackOrigin, find_root, normalize};
use crate::inputs::published::{IndexKey, IndexUsage, PublishedLifecycle, RowDetails};
use crate::language::eval::Location;
use crate::network::organization_index::{PublishSource, RowToPublish, StackToPublish};

use super::{IndexedCheckout, is_comparable};

/// Why a stack has nothing to publish.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum UnpublishedReason {
    /// `index.exclude` matches it, or it belongs to another workspace.
    Excluded,
    NoState,
    /// A part of its rows would replace all rows in the index.
    IncompleteState,
}

/// # Errors
/// The stack is not published.
pub(crate) fn stack_to_publish(
    snapshot: &Snapshot,
    checkout: &IndexedCheckout,
    publisher: &PublishSource,
    stack: &Stack,
) -> Result<StackToPublish, UnpublishedReason> {
    if is_excluded(snapshot, stack) {
        return Err(UnpublishedReason::Excluded);
    }
    let state = stack.local_state();
    if !stack.unreadable.is_empty() || state.is_some_and(|it| it.file.is_from_older_release()) {
        return Err(UnpublishedReason::IncompleteState);
    }
    let state = state.ok_or(UnpublishedReason::NoState)?;
    let name = checkout.stack_name(stack);
    // A file from the future would keep all later states out.
    let now = SystemTime::now();
    let read_at = state.modified.map_or(now, |time| time.min(now));
    let microseconds = read_at.duration_since(UNIX_EPOCH).unwrap_or_default();
    let serial = state
        .file
        .serial
        .map_or(microseconds.as_micros(), u128::from);
    Ok(StackToPublish {
        state_key: match state.lineage() {
            Some(lineage) => IndexKey::for_lineage(lineage),
            None => IndexKey::for_instance(&publisher.repository, &name, &publisher.instance),
        },
        name,
        serial: serial.try_into().unwrap_or(i64::MAX),
        read_at,
        rows: rows_to_publish(snapshot, checkout, stack),
    })
}

fn is_excluded(snapshot: &Snapshot, stack: &Stack) -> bool {
    let exclude = &snapshot.settings().index.exclude;
    stack.origin.is_external()
        || exclude.is_match(&stack.name)
        || exclude.is_match(stack.base_name())
}

fn rows_to_publish(
    snapshot: &Snapshot,
    checkout: &IndexedCheckout,
    stack: &Stack,
) -> Vec<RowToPublish> {
    let uses = snapshot.claims.facts(stack.id).recorded_uses();
    let rows = uses
        .filter(|used| is_comparable(stack, &used.subject))
        .map(|used| {
            let (address, location) = find_source(snapshot, stack, &used);
            let record = used.row.and_then(|row| stack.record(row));
            RowToPublish {
                key: used.subject.key(),
                object: used.subject.published_object(),
                details: RowDetails {
                    usage: used.usage,
                    lifecycle: record.map(|it| lifecycle(&it.row)).unwrap_or_default(),
                },
                address,
                position: location.and_then(|location| position(snapshot, checkout, location)),
            }
        });
    // PostgreSQL cannot store this character.
    let has_nul = |row: &RowToPublish| {
        row.address.contains('\0') || row.object.as_ref().is_some_and(|it| it.id.contains('\0'))
    };
    let mut rows: Vec<_> = rows.filter(|row| !has_nul(row)).collect();
    // The order of rows in a state file and in an inventory differs.
    rows.sort_by(|a, b| order(a).cmp(&order(b)));
    rows
}

fn order(row: &RowToPublish) -> impl Ord {
    (row.key, &row.address, row.details.lifecycle.is_deposed)
}

/// The address of a use, and the text that makes it.
fn find_source(
    snapshot: &Snapshot,
    stack: &Stack,
    used: &RecordedUse,
) -> (String, Option<Location>) {
    match (used.row, &used.subject) {
        (Some(row), _) => {
            let stack = stack.id;
            let row = RowRef { stack, row };
            (snapshot.address(row).to_string(), snapshot.location(row))
        }
        (None, IndexSubject::Output(_, name)) if used.usage == IndexUsage::DeclaresOutput => {
            let block = stack
                .module()
                .and_then(|root| root.outputs.get(name.as_str()));
            let location = block.map(|block| block.base().header_location());
            (format!("output.{name}"), location)
        }
        (None, IndexSubject::Output(_, name)) => {
            let reads = stack.output_reads.iter().filter(|read| read.name == *name);
            let reads = reads.filter(|read| {
                IndexSubject::output(&read.state, name).as_ref() == Some(&used.subject)
            });
            let read = reads.min_by_key(|read| !read.is_required);
            let location = read.map(|read| read.location.clone());
            (format!("outputs.{name}"), location)
        }
        (None, _) => ("backend".to_owned(), stack.backend_location()),
    }
}

fn lifecycle(row: &StateRow) -> PublishedLifecycle {
    PublishedLifecycle {
        is_deposed: row.deposed.is_some(),
        is_tainted: row.is_tainted,
        skip_destroy: row.skip_destroy,
        survives_destroy: row.attributes.survives_destroy,
        is_unknown: row.attributes.missing.lifecycle,
    }
}

/// `None` for a file that the repository does not have, such as one of a downloaded module.
fn position(
    snapshot: &Snapshot,
    checkout: &IndexedCheckout,
    location: Location,
) -> Option<(String, u32)> {
    let Location { path, span } = snapshot.written_location(location);
    let position = snapshot
        .source(&path)?
        .position(span.start, Default::default());
    let path = snapshot.resolve_symlink(&path);
    let is_committed =
        path.starts_with(checkout.root()) && crate::inputs::project::is_editable(path);
    is_committed.then(|| (checkout.relative(path).into(), position.line + 1))
}

/// Decides whether a published stack is gone from the workspace.
pub(crate) struct PruneRule<'a> {
    snapshot: &'a Snapshot,
    checkout: &'a IndexedCheckout,
    /// The directories of the stacks that are published, relative to the root of the repository.
    directories: BTreeSet<Box<str>>,
}

impl<'a> PruneRule<'a> {
    /// # Errors
    /// The checkout may lack stacks that exist. Has the reason.
    pub(crate) fn new(
        snapshot: &'a Snapshot,
        checkout: &'a IndexedCheckout,
    ) -> Result<Self, &'static str> {
        if checkout.is_sparse() {
            return Err("the checkout is sparse");
        }
        if !snapshot.unread_paths.is_empty() || !snapshot.unread_stack_files().is_empty() {
            return Err("some files of the workspace cannot be read");
        }
        let stacks = snapshot.stacks.plan_all();
        let directories = stacks
            .filter(|stack| !is_excluded(snapshot, stack))
            .map(|stack| checkout.relative(&normalize(&snapshot.root.join(stack.base_name()))));
        Ok(Self {
            snapshot,
            checkout,
            directories: directories.collect(),
        })
    }

    /// A directory keeps all its Terraform workspaces, because a fresh checkout does not know them.
    pub(crate) fn is_gone(&self, name: &str) -> bool {
        let origin = StackOrigin::parse(name, |it| self.directories.contains(it));
        let directory = origin.directory().unwrap_or(name);
        let path = normalize(&self.checkout.root().join(directory));
        // A workspace below this one may publish its own stacks.
        let is_own =
            path.starts_with(&self.snapshot.root) && find_root(&path) == *self.snapshot.root;
        let suffix = origin.suffix().map(|suffix| format!("@{suffix}"));
        let own_name = format!(
            "{}{}",
            self.snapshot.relative(&path),
            suffix.unwrap_or_default()
        );
        let is_excluded = self.snapshot.settings().index.exclude.is_match(&own_name);
        is_own && (is_excluded || !self.directories.contains(directory))
    }
}
