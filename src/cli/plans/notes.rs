//! Notes about the limits of a plan passed with `--plan`.
//!
//! Stacks are compared by identity (an object's cloud ID and realm), so the user is told when a
//! plan imports, destroys or creates resources whose identity is unknown, or changes them with an
//! unknown result. Another note says when a stack without state is treated as a new Terraform
//! workspace.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{count_noun, quote};
use gantrycd_identity::NoIdentity;
use gantrycd_plan::{Action, IdentityAfter, ResolvedRow, Stack};

/// The maximum number of resource addresses to list in a note.
const MAX_ADDRESSES: usize = 3;

pub(crate) fn find_notes(snapshot: &Snapshot) -> Vec<String> {
    let mut notes = Vec::new();
    for stack in snapshot.stacks.iter_lazy() {
        if stack.plan.is_none() {
            continue;
        }
        let stack = stack.force();
        let name = stack.id;
        if stack.origin.suffix().is_some()
            && !stack.origin.is_backend_file()
            && stack.stored_state().is_none()
        {
            notes.push(format!(
                "{name} has no state, so it is treated as a new Terraform workspace"
            ));
        }
        let gaps = [
            (
                "imports",
                "without an identity",
                list_rows(stack, imports_without_identity),
            ),
            (
                "destroys",
                "without an identity",
                list_rows(stack, destroys_without_identity),
            ),
            (
                "creates",
                "whose ID isn't known yet",
                list_rows(stack, creates_without_id),
            ),
            (
                "changes",
                "with an unknown result",
                list_rows(stack, |row| row.change.action == Action::Unknown),
            ),
        ];
        for (verb, gap, rows) in gaps {
            notes.extend(rows.map(|(count, addresses)| {
                format!("not compared: the plan for {name} {verb} {count} {gap}: {addresses}")
            }));
        }
    }
    notes
}

fn destroys_without_identity(row: &ResolvedRow) -> bool {
    matches!(row.change.action, Action::Destroy | Action::Replace)
        && matches!(&row.claim, Some(Err(reason)) if !is_opted_out(reason))
}

fn imports_without_identity(row: &ResolvedRow) -> bool {
    row.change.action == Action::Import
        && matches!(
            &row.change.identity_after,
            IdentityAfter::Changed(Err(reason)) if !is_opted_out(reason)
        )
}

fn creates_without_id(row: &ResolvedRow) -> bool {
    row.change.action == Action::Create && row.change.identity_after == IdentityAfter::UnknownId
}

fn is_opted_out(reason: &NoIdentity) -> bool {
    matches!(
        reason,
        NoIdentity::OptedOutByComment | NoIdentity::OptedOutByTag(_) | NoIdentity::ProviderOff(_)
    )
}

/// Returns a count such as `2 resources` and the first few addresses of the resource instances that
/// match `is_wanted`. Returns `None` if there are none.
fn list_rows(stack: &Stack, is_wanted: fn(&ResolvedRow) -> bool) -> Option<(String, String)> {
    // A resource that fills a slot, such as a bucket's only policy, can be compared without an
    // identity.
    let is_compared =
        |at, row: &ResolvedRow| stack.has_slot(at) && row.change.action != Action::Unknown;
    let changed = stack
        .rows
        .unpack_all()
        .iter_enumerated()
        .filter(|(at, row)| is_wanted(row) && !is_compared(*at, row));
    let rows: Vec<_> = changed.map(|(at, _)| stack.address(at)).collect();
    let mut addresses: Vec<_> = rows.iter().take(MAX_ADDRESSES).map(quote).collect();
    addresses.extend((rows.len() > MAX_ADDRESSES).then(|| "…".to_owned()));
    (!rows.is_empty()).then(|| (count_noun(rows.len(), "resource"), addresses.join(", ")))
}
