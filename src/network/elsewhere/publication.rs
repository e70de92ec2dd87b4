//! Builds the rows that a stack publishes.

use std::time::{SystemTime, UNIX_EPOCH};

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{IndexSubject, RecordedAs, RecordedId, RecordedUse, RowRef};
use gantrycd_identity::{MentionKind, ResourceType, SensitiveAttributes, StateRow, output_address};
use gantrycd_inputs::project::{StackDefinition, WORKSPACE_FILE};
use gantrycd_inputs::published::{
    IndexKey, IndexUsage, NameHash, PublishedLifecycle, PublishedObject, RowDetails,
};
use gantrycd_inputs::state::StateFormat;
use gantrycd_language::eval::Location;
use gantrycd_plan::Stack;
use gantrycd_plan::uses::{FutureUse, future_use};

use crate::organization_index::{PublishSource, RowToPublish, StackToPublish};

use super::{IndexedCheckout, is_comparable};

/// Why a stack has nothing to publish.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum UnpublishedReason {
    /// `index.exclude` matches it, or it belongs to another workspace.
    Excluded,
    NoState,
    /// A part of its rows would replace all rows in the index.
    IncompleteState,
    /// See [`is_leftover`](super::is_leftover).
    Leftover,
}

impl UnpublishedReason {
    pub fn lacks_state(self) -> bool {
        matches!(self, Self::NoState | Self::IncompleteState)
    }
}

/// Collects the rows of a stack and the version of its state for the index.
///
/// # Errors
/// The stack is not published.
pub fn stack_to_publish(
    snapshot: &Snapshot,
    checkout: &IndexedCheckout,
    publisher: &PublishSource,
    stack: &Stack,
) -> Result<StackToPublish, UnpublishedReason> {
    if is_excluded(snapshot, stack) {
        return Err(UnpublishedReason::Excluded);
    }
    let state = stack.local_state();
    if !stack.unreadable.is_empty() || state.is_some_and(|it| it.file.lacks_required_facts()) {
        return Err(UnpublishedReason::IncompleteState);
    }
    let state = state.ok_or(UnpublishedReason::NoState)?;
    let name = checkout.stack_name(stack);
    // A file from the future would keep all later states out.
    let now = SystemTime::now();
    // The file of a `local` backend is the state itself, so it is current at any age.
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

/// Replaces each id that contains a sensitive name of any stack of the workspace. Its key stays.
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
    rows.filter(|row| !has_nul(row)).collect()
}

/// Replaces the end of a caller's id by `caller`. A data source for the account has the id of its
/// caller, which can end with the name of a person. A fresh clone needs only the account before it.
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

/// The usage, and the end of the address of its row. `None` for an attribute that only repeats other
/// resources, and for a tag.
fn id_usage(stack: &Stack, recorded: &RecordedId) -> Option<(IndexUsage, Option<String>)> {
    let id = recorded.id.hash();
    let used = match recorded.role {
        RecordedAs::OwnId => return Some((IndexUsage::OwnsId { id }, None)),
        RecordedAs::OwnName(name) => {
            let names = stack.record(recorded.row)?.row.own_names();
            // Released clients know only the forms that a stored state has.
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
    // An older inventory has the hashes of sensitive texts.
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

/// Builds the row that marks a stack as defined by a committed backend file. Returns `None` if a
/// pipeline may generate the file. Another checkout then lacks it, although the stack exists.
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

/// Sorts the rows, because their order differs between a state file and an inventory.
pub(super) fn sort_rows(rows: &mut [RowToPublish]) {
    rows.sort_by(|a, b| order(a).cmp(&order(b)));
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

/// Converts a location to a path in the repository and a line. Returns `None` for a file that the
/// repository does not have, such as one of a downloaded module.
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
