//! Compares stacks: finds duplicates, overlaps, dependencies, and the harm of each next apply.
//!
//! [`StackFacts`] has everything that this comparison knows about one stack. [`ClaimIndex`] joins
//! the facts of all stacks by object, by key and by state. [`harm()`] decides the result of one stack's
//! change for another stack's use. Each search returns a [`Conflict`] for each harm that it finds.
//!
//! | module | question |
//! |---|---|
//! | `model` | What does a search return? |
//! | `index` | Which stacks use this object, key or state? |
//! | `managers` | Do two stacks manage the same object, or the same part of it? |
//! | `reads` | Which data sources read another stack, and do they still find it? |
//! | `uses` | Which resources have the id or the name of another stack's object? |
//! | `order` | Which apply must wait for another one? |
//! | `published` | Which facts do other repositories see? |

mod index;
mod managers;
mod model;
mod order;
mod published;
mod reads;
mod uses;

pub use index::ClaimIndex;
pub use index::facts::StackFacts;
pub use index::managed_ids::ManagedId;
pub use index::object_uses::IdentityMatches;
pub use managers::duplicates::Duplicate;
pub use managers::unknown_scopes::{OtherScope, PossibleCollision, UnscopedNames};
pub use model::conflict::{Conflict, ConflictSubject, HarmDoubt, Victim, WeakUse};
pub use model::harm::{Harm, Usage, harm};
pub use model::keys::{ObjectKey, RowOrStack, RowRef, SharedKey};
pub use model::timing::Timing;
pub use model::victims::Victims;
pub use order::WaitReason;
pub use published::{
    IdRole, IndexSubject, OtherStack, OtherStacks, OtherUse, RecordedAs, RecordedId, RecordedUse,
    ScopedId,
};
pub use reads::dependencies::StackDependency;
pub use reads::outputs::MissingOutput;
pub use reads::readers::OwnerlessReader;
pub use reads::readers::Reader;
pub use uses::configured::ConfiguredUses;
pub use uses::links::{Link, LinkEnd};
pub use uses::names::{Grade, NameOwner, Uncertainty};
pub use uses::unscoped::{NamingBlock, list_blocks_declaring, list_blocks_mentioning};
pub(crate) use uses::users::OwnedObject;
pub use uses::users::User;

/// Items that only `tests/unit` uses.
#[doc(hidden)]
pub mod internals {
    pub use crate::index::table::{ClaimEntry, ClaimTable, SortedEntries};
}
