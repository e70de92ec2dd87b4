//! Translates between the workspace's stacks and the organization index, a shared database that
//! lets us detect conflicts with stacks in other repositories.
//!
//! When publishing, this module builds each stack's index rows, which record the objects and
//! outputs that it manages or uses. When checking, it works out which keys to look up and turns the
//! answers into input for the analysis. Nothing here uses the network: the database client is in
//! `client`.

mod checkout;
mod kept_readers;
mod own_stack;
mod pruning;
mod publication;
mod question;

pub use checkout::{IndexedCheckout, normalize_repository_name};
pub use kept_readers::{KeptReaders, ReaderUncertainties};
pub use own_stack::OwnStackKeys;
pub use pruning::{PruneRule, is_leftover};
pub use publication::{
    UnpublishedReason, hide_sensitive_names, stack_to_publish, state_to_publish,
};
pub use question::{IndexFacts, IndexQuestion};

use gantrycd_claims::IndexSubject;
use gantrycd_identity::SENSITIVE;
use gantrycd_inputs::published::IndexKey;
use gantrycd_plan::Stack;

/// Whether `subject` refers to the same thing in every repository, so that it can be published and
/// looked up.
///
/// Unrelated repositories that use a cloud emulator end up with identical IDs, so those need a
/// realm. Overlap keys already take this into account. An ID with a sensitive part is only usable
/// if its index key is known.
fn is_comparable(stack: &Stack, subject: &IndexSubject) -> bool {
    match subject {
        IndexSubject::Object(object) => {
            let has_key =
                !object.id.contains(SENSITIVE) || IndexKey::from_hidden_id(&object.id).is_some();
            has_key && (object.realm.is_some() || !stack.uses_emulator)
        }
        IndexSubject::Id(id, _) => id.realm.is_some() || !stack.uses_emulator,
        IndexSubject::State(_) | IndexSubject::Output(..) => !stack.uses_emulator,
        IndexSubject::Overlap(..) => true,
    }
}
