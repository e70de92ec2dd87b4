//! The few results of a stack that queries about the whole workspace need.
//!
//! For example, a search for destroyed databases can skip each stack whose outline says that its
//! next apply loses no data.

use std::collections::BTreeSet;

use gantrycd_base::cache::{Digest, DigestBuilder};
use gantrycd_identity::{IdentityRegistry, Mode, NoIdentity, Realm};
use gantrycd_inputs::project::StateAddress;
use serde::{Deserialize, Serialize};

use crate::model::{Action, IdentityAfter, ResolvedRow, ShownScope, Stack};
use crate::moves::MoveFingerprints;

use super::coverage::StackCoverage;

/// The counts and flags that sum up the plan of a stack. They are cached, so a query that reads
/// them plans no stack.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct StackOutline {
    /// All realms of its rows after the next apply.
    pub realms: BTreeSet<Realm>,
    /// See [`Stack::realms_without_row`].
    pub realms_without_row: BTreeSet<Box<str>>,
    /// The managed resources of supported providers that have neither an identity nor a slot, and
    /// do not opt out.
    pub rows_not_compared: usize,
    /// The number of recorded rows with an identity.
    pub recorded_claims: usize,
    /// Whether a resource in its state has no identity because of a malformed realm.
    pub has_malformed_realms: bool,
    /// Whether the next apply keeps the object of a recorded resource.
    pub keeps_objects: bool,
    /// Whether the next apply removes the object of a row.
    pub removes_objects: bool,
    /// Whether an edited argument replaces one of them.
    pub has_replacements: bool,
    /// Whether one of these objects has contents.
    pub loses_data: bool,
    /// Whether no new object replaces one of those.
    pub destroys_data: bool,
    /// Whether the next apply imports an object, and replaces it or overwrites its secret.
    pub has_harmful_imports: bool,
    /// Stands for the losses, the new addresses and the doubts of its rows. If an edit leaves it
    /// equal, the comparison with the older revision needs no plan of that.
    pub changes: Option<Digest>,
    pub move_fingerprints: MoveFingerprints,
    pub coverage: StackCoverage,
    /// See [`Stack::read_states`].
    pub read_states: Box<[StateAddress]>,
    pub shown_scopes: Box<[ShownScope]>,
}

impl StackOutline {
    pub(crate) fn new(stack: &Stack, registry: &IdentityRegistry) -> Self {
        let not_compared = stack
            .rows
            .unpack_all()
            .iter_enumerated()
            .filter(|(index, row)| {
                lacks_identity(row)
                    && !row.has_only_keys()
                    && !stack.has_slot(*index)
                    && row.address.mode == Mode::Managed
            });
        let mut recorded = stack.rows.unpack_all().iter().take(stack.record_count());
        let claims = recorded.clone().filter_map(ResolvedRow::recorded_claim);
        let without_row = stack.realms_without_row(registry);
        Self {
            realms: stack.realms.clone(),
            realms_without_row: without_row.map(|(realm, _)| realm.into()).collect(),
            rows_not_compared: not_compared.count(),
            recorded_claims: claims.count(),
            has_malformed_realms: recorded
                .clone()
                .any(|row| matches!(row.claim, Some(Err(NoIdentity::MalformedRealm(_))))),
            keeps_objects: recorded
                .any(|row| row.address.mode == Mode::Managed && row.keeps_object()),
            removes_objects: stack
                .rows
                .unpack_all()
                .iter()
                .any(|row| row.change.action.removes_object()),
            has_replacements: stack
                .rows
                .indices()
                .any(|row| stack.rows.change(row).replacement().is_some()),
            loses_data: stack.rows_that_lose_data().next().is_some(),
            destroys_data: stack
                .rows_that_lose_data()
                .any(|row| stack.rows.change(row).action == Action::Destroy),
            has_harmful_imports: stack.imports.harmful().next().is_some(),
            changes: Some(digest_changes(stack)),
            move_fingerprints: MoveFingerprints::new(stack),
            coverage: StackCoverage::new(stack, registry),
            read_states: stack.read_states[..].into(),
            shown_scopes: stack.shown_scopes.clone(),
        }
    }
}

fn lacks_identity(row: &ResolvedRow) -> bool {
    match (&row.claim, &row.change.identity_after) {
        (Some(Ok(_)), _) | (_, IdentityAfter::Changed(Ok(_))) => false,
        (_, IdentityAfter::Changed(Err(reason))) | (Some(Err(reason)), _) => !matches!(
            reason,
            NoIdentity::UnsupportedProvider
                | NoIdentity::ProviderOff(_)
                | NoIdentity::OptedOutByTag(_)
                | NoIdentity::OptedOutByComment
        ),
        (None, identity_after) => *identity_after == IdentityAfter::UnknownId,
    }
}

fn digest_changes(stack: &Stack) -> Digest {
    let mut builder = DigestBuilder::default();
    for (id, row) in stack.rows.unpack_all().iter_enumerated() {
        let removal =
            Some(row.change.action).filter(|it| it.removes_object() || *it == Action::Forget);
        let change = (
            removal,
            &row.extras.moved_to,
            &row.extras.uncertainty,
            row.extras.replacement_uncertainty,
        );
        let has_block = row.resource_id.is_some();
        if !has_block || !matches!(change, (None, None, None, None)) {
            builder.add((id, &row.address, has_block, change));
        }
    }
    // A row can also lose a name or a key, and keep its object.
    builder.add(stack.losing_rows().collect::<Vec<_>>());
    builder.build()
}
