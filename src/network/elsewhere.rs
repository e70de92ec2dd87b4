//! Connects a snapshot to the organization index: the rows that its stacks publish, the keys that
//! they ask for, and the stacks of other repositories in the answers. Nothing here uses the network.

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
pub use publication::{UnpublishedReason, hide_sensitive_names, stack_to_publish};
pub use question::{IndexFacts, IndexQuestion};

use gantrycd_claims::IndexSubject;
use gantrycd_identity::SENSITIVE;
use gantrycd_inputs::published::IndexKey;
use gantrycd_plan::Stack;

/// Whether a subject means the same in all repositories. In emulators, unrelated repositories have
/// equal ids. The keys of overlaps follow this rule already.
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
