//! Builds the rows that a stack publishes to the organization index, so that other repositories can
//! detect conflicts with it.
//!
//! Each row records one fact, such as "manages this bucket", "reads this output" or "mentions this
//! ID in an attribute", along with the resource address and source line. Since the index is shared,
//! sensitive names and caller identities are replaced before publishing.

use std::time::{SystemTime, UNIX_EPOCH};

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{IndexSubject, RecordedAs, RecordedId, RecordedUse, RowRef};
use gantrycd_identity::{MentionKind, ResourceType, SensitiveAttributes, StateRow, output_address};
use gantrycd_inputs::project::{StackDefinition, StackState, WORKSPACE_FILE};
use gantrycd_inputs::published::{
    IndexKey, IndexUsage, NameHash, PublishedLifecycle, PublishedObject, RowDetails,
};
use gantrycd_inputs::state::StateFormat;
use gantrycd_language::eval::Location;
use gantrycd_plan::Stack;
use gantrycd_plan::uses::{FutureUse, future_use};

use crate::client::{PublishSource, RowToPublish, StackToPublish};

use super::{IndexedCheckout, is_comparable};

/// Why a stack isn't published.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum UnpublishedReason {
    /// The stack matches `index.exclude`, or belongs to another workspace.
    Excluded,
    NoState,
    /// The state is unreadable or lacks required facts, so publishing would replace the stack's
    /// rows with an incomplete set.
    IncompleteState,
    /// Only the stack's cached state remains. See [`is_leftover`](super::is_leftover).
    Leftover,
}

impl UnpublishedReason {
    pub fn lacks_state(self) -> bool {
        matches!(self, Self::NoState | Self::IncompleteState)
    }
}

/// Returns the state from which a stack would be published.
///
/// # Errors
///
/// Fails with the reason if the stack must not be published.
pub fn state_to_publish<'a>(
    snapshot: &Snapshot,
    stack: &'a Stack,
) -> Result<&'a StackState, UnpublishedReason> {
    if is_excluded(snapshot, stack) {
        return Err(UnpublishedReason::Excluded);
    }
    let state = stack.local_state();
    if !stack.unreadable.is_empty() || state.is_some_and(|it| it.file.lacks_required_facts()) {
        return Err(UnpublishedReason::IncompleteState);
    }
    state.ok_or(UnpublishedReason::NoState)
}

/// Collects a stack's rows and the version of its state for publishing.
///
/// # Errors
///
/// Fails if [`state_to_publish`] does.
pub fn stack_to_publish(
    snapshot: &Snapshot,
    checkout: &IndexedCheckout,
    publisher: &PublishSource,
    stack: &Stack,
) -> Result<StackToPublish, UnpublishedReason> {
    let state = state_to_publish(snapshot, stack)?;
    let name = checkout.stack_name(stack);
    // Timestamps are capped at the current time, because one in the future would block all later
    // publications.
    let now = SystemTime::now();
    // A copy is only as recent as its file. With a `local` backend, the file is the state itself,
    // so it is current regardless of age.
    let is_copy =
        stack.completeness.state.is_partial() || state.file.format != StateFormat::StateV4;
    let modified = if is_copy { state.modified } else { None };
    let read_at = modified.map_or(now, |time| time.min(now));
    let microseconds = read_at.duration_since(UNIX_EPOCH).unwrap_or_default();
    let serial = state
        .file
        .serial
        .map_or(microseconds.as_micros(), u128::from);
    let mut rows = rows_to_publish(snapshot, checkout, stack);
    let stack_key = IndexKey::for_stack(&publisher.repository, &name);
    rows.extend(backend_file_row(checkout, stack, stack_key));
    sort_rows(&mut rows);
    Ok(StackToPublish {
        state_key: match state.lineage() {
            Some(lineage) => IndexKey::for_lineage(lineage),
            None => publisher.key_without_lineage(&name),
        },
        name,
        serial: serial.try_into().unwrap_or(i64::MAX),
        read_at,
        rows,
    })
}

/// Replaces each ID that contains a sensitive name from any stack in the workspace with a
/// placeholder. The row keeps its key, so it can still be matched.
pub fn hide_sensitive_names(snapshot: &Snapshot, stacks: &mut [StackToPublish]) {
    let redaction = snapshot.stacks.redaction();
    for row in stacks.iter_mut().flat_map(|stack| &mut stack.rows) {
        if let Some(object) = row.object.as_mut().filter(|it| redaction.matches(&it.id)) {
            object.id = row.key.to_hidden_id().into();
        }
    }
}

pub(super) fn is_excluded(snapshot: &Snapshot, stack: &StackDefinition) -> bool {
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
    let facts = snapshot.claims.facts(stack.id);
    let ids = facts.recorded_ids().into_iter().filter_map(|recorded| {
        let (usage, suffix) = id_usage(stack, &recorded)?;
        let used = RecordedUse {
            subject: recorded.subject(),
            usage,
            row: Some(recorded.row),
        };
        Some((used, suffix))
    });
    let rows = (facts.recorded_uses().map(|used| (used, None)))
        .chain(ids)
        .filter(|(used, _)| is_comparable(stack, &used.subject))
        .map(|(used, suffix)| {
            let (mut address, location) = find_source(snapshot, stack, &used);
            if let Some(suffix) = suffix {
                address = format!("{address}.{suffix}");
            }
            let record = used.row.and_then(|row| stack.record(row));
            RowToPublish {
                key: used.subject.key(),
                object: used.subject.published_object().map(hide_caller),
                details: RowDetails {
                    usage: used.usage,
                    lifecycle: record.map_or_default(|it| lifecycle(&it.row)),
                },
                address,
                position: location.and_then(|location| position(snapshot, checkout, location)),
            }
        });
    // PostgreSQL can't store NUL characters in text.
    let has_nul = |row: &RowToPublish| {
        row.address.contains('\0') || row.object.as_ref().is_some_and(|it| it.id.contains('\0'))
    };
    rows.filter(|row| !has_nul(row)).collect()
}

/// Replaces the last part of a caller's ID with `caller`. A data source that looks up the current
/// account is identified by its caller, whose ID may end in a person's name. A fresh clone only
/// needs the account that precedes it.
fn hide_caller(mut object: PublishedObject) -> PublishedObject {
    if ResourceType::find(&object.resource_type)
        .placement
        .is_some()
        && let Some((account, _)) = object.id.rsplit_once(':')
    {
        object.id = format!("{account}:caller").into();
    }
    object
}

/// Returns how to publish an ID that a resource owns or mentions, and the suffix to append to the
/// row's address.
///
/// Returns `None` for a name that isn't stored in the cached state, a name in a sensitive
/// attribute, or an attribute that merely mirrors other resources.
fn id_usage(stack: &Stack, recorded: &RecordedId) -> Option<(IndexUsage, Option<String>)> {
    let id = recorded.id.hash();
    let used = match recorded.role {
        RecordedAs::OwnId => return Some((IndexUsage::OwnsId { id }, None)),
        RecordedAs::OwnName(name) => {
            let names = stack.record(recorded.row)?.row.own_names();
            // Released clients only understand the name forms that appear in cached state.
            let stored = names.iter().find(|own| own.id == id)?;
            let usage = IndexUsage::OwnsName {
                id,
                form: stored.form,
                region: name.place.region,
                parent: name.parent.map(NameHash),
            };
            return Some((usage, Some(stored.path.replace('.', "/"))));
        }
        RecordedAs::Mention(used) => used,
    };
    // State cached by an older release may contain hashes of sensitive strings.
    let sensitive = SensitiveAttributes::find(&stack.address(recorded.row).resource_type);
    if !used.mention.is_id() && sensitive.is_some_and(|it| it.covers(&[&used.mention.attribute])) {
        return None;
    }
    let is_ignored = match future_use(stack, used) {
        Some((FutureUse::Echo, _)) => return None,
        future => matches!(future, Some((FutureUse::Ignored, _))),
    };
    let usage = match used.mention.target_types {
        Some(target_types) => IndexUsage::MentionsName {
            id,
            target_types,
            region: used.place.region,
            is_ignored,
        },
        None => IndexUsage::MentionsId {
            id,
            is_permission: used.mention.kind == MentionKind::Permission,
            is_binding: used.mention.kind == MentionKind::Binding,
            is_ignored,
        },
    };
    Some((usage, Some(used.mention.attribute.to_string())))
}

/// Builds the row that marks a stack as defined by a committed backend file, which allows the stack
/// to be pruned once that file is gone.
///
/// Returns `None` for other stacks. That includes those whose file is untracked: a pipeline may
/// generate it, so it can be missing from a checkout even though the stack exists.
fn backend_file_row(
    checkout: &IndexedCheckout,
    stack: &Stack,
    stack_key: IndexKey,
) -> Option<RowToPublish> {
    let settings = stack.root.join(WORKSPACE_FILE);
    let settings = (!stack.backend_arguments.is_empty() || stack.backend_files.is_empty())
        .then_some(&*settings);
    let mut files = stack.backend_files.iter().map(|it| &**it).chain(settings);
    let is_in_git = stack.origin.is_backend_file() && files.all(|it| checkout.is_tracked(it));
    is_in_git.then(|| RowToPublish {
        key: stack_key,
        details: IndexUsage::HasBackendFile.into(),
        object: None,
        address: "backend".to_owned(),
        position: None,
    })
}

/// Puts rows in a canonical order, because a state file and its cached copy list resources
/// differently.
pub(super) fn sort_rows(rows: &mut [RowToPublish]) {
    rows.sort_by(|a, b| order(a).cmp(&order(b)));
}

fn order(row: &RowToPublish) -> impl Ord {
    (row.key, &row.address, row.details.lifecycle.is_deposed)
}

/// Returns the address to publish for a use, and its location in the configuration.
fn find_source(
    snapshot: &Snapshot,
    stack: &Stack,
    used: &RecordedUse,
) -> (String, Option<Location>) {
    match (used.row, &used.subject) {
        (Some(row), _) => {
            let location = match stack.rows[row].resource_id {
                Some(id) => snapshot.resource_location(stack, id),
                None => snapshot.location(RowRef {
                    stack: stack.id,
                    row,
                }),
            };
            (stack.address(row).to_string(), location)
        }
        (None, IndexSubject::Output(_, name)) if used.usage == IndexUsage::DeclaresOutput => {
            let block = stack
                .module()
                .and_then(|root| root.outputs.get(name.as_str()));
            let location = block.map(|block| block.base().header_location());
            (output_address(name), location)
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

/// Converts a location to a repository-relative path and a one-based line number. Returns `None`
/// for a file that isn't part of the repository, such as one in a downloaded module.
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
        path.starts_with(checkout.root()) && gantrycd_inputs::project::is_editable(path);
    is_committed.then(|| (checkout.relative(path).into(), position.line + 1))
}
