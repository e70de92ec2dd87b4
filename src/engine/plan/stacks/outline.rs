//! Condenses a stack's plan into a few cached counts and flags, so that workspace-wide queries can
//! rule out most stacks without planning them.
//!
//! For example, the check for destroyed databases can skip every stack whose outline says that its
//! next apply loses no data.
//!
//! The outline also lists the stack's *realms*: the optional tag values that tell apart objects
//! with equal IDs, such as those on different emulators.

use std::collections::BTreeSet;

use gantrycd_base::cache::{Digest, DigestBuilder};
use gantrycd_identity::{IdentityRegistry, Mode, NoIdentity, Realm};
use gantrycd_inputs::project::StateAddress;
use serde::{Deserialize, Serialize};

use crate::model::{Action, IdentityAfter, ResolvedRow, ShownScope, Stack};
use crate::moves::MoveFingerprints;

use super::coverage::StackCoverage;

/// Counts and flags that summarize a stack's plan. They are cached, so reading them doesn't require
/// planning the stack.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct StackOutline {
    /// The realms that the stack's resource instances will have after the next apply.
    pub realms: BTreeSet<Realm>,
    /// See [`Stack::realms_without_row`].
    pub realms_without_row: BTreeSet<Box<str>>,
    /// The number of managed resource instances that have neither an identity nor a slot (such as a
    /// bucket's only policy) to compare. Excludes unsupported providers and instances that opt out.
    pub rows_not_compared: usize,
    /// The number of resource instances in the state that have an identity.
    pub recorded_claims: usize,
    /// Whether a malformed realm leaves some resource in the state without an identity.
    pub has_malformed_realms: bool,
    /// Whether the next apply keeps at least one object that is in the state.
    pub keeps_objects: bool,
    /// Whether the next apply removes at least one object.
    pub removes_objects: bool,
    /// Whether a changed argument forces some object to be replaced.
    pub has_replacements: bool,
    /// Whether the next apply destroys or replaces an object that holds data.
    pub loses_data: bool,
    /// Whether the next apply destroys an object that holds data, without creating a replacement.
    pub destroys_data: bool,
    /// Whether the next apply imports an object and then replaces it or overwrites its secret.
    pub has_harmful_imports: bool,
    /// A hash of which resource instances are removed, moved or uncertain. If an edit leaves it
    /// unchanged, the base revision can be compared with this one without being planned.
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
    // A resource can also lose a name or an overlap key while its object remains.
    builder.add(stack.losing_rows().collect::<Vec<_>>());
    builder.build()
}
