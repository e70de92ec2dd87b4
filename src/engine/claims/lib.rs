//! Compares stacks: finds duplicates, overlaps, dependencies, and the harm of each next apply.
//!
//! [`StackFacts`] has everything that this comparison knows about one stack. [`ClaimIndex`] joins
//! the facts of all stacks by object, by key and by state. [`harm()`] decides the result of one stack's
//! change for another stack's use. Each search returns a [`Conflict`] for each harm that it finds.

mod aliases;
mod common_names;
mod configured;
mod conflict;
mod dependencies;
mod duplicates;
mod facts;
mod families;
mod harm;
mod ignored_managers;
mod index;
mod keys;
mod links;
mod managed_ids;
mod mentions;
mod names;
mod new_readers;
mod object_uses;
mod order;
mod outputs;
mod overlap_queries;
mod overlaps;
mod packed_uses;
mod published;
mod readers;
mod references;
mod searches;
mod short_ids;
mod state_owners;
mod table;
mod timing;
mod unknown_scopes;
mod users;
mod victims;

pub use configured::ConfiguredUses;
pub use conflict::{Conflict, ConflictSubject, HarmDoubt, Victim, WeakUse};
pub use dependencies::StackDependency;
pub use duplicates::Duplicate;
pub use facts::StackFacts;
pub use harm::{Harm, Usage, harm};
pub use index::ClaimIndex;
pub use keys::{ObjectKey, RowOrStack, RowRef, SharedKey};
pub use links::{Link, LinkEnd};
pub use names::{Grade, NameOwner, Uncertainty};
pub use object_uses::IdentityMatches;
pub use order::WaitReason;
pub use outputs::MissingOutput;
pub use readers::OwnerlessReader;

pub use published::{
    IdRole, IndexSubject, OtherStack, OtherStacks, OtherUse, RecordedAs, RecordedId, RecordedUse,
    ScopedId,
};

pub use managed_ids::ManagedId;
pub use readers::Reader;
pub use timing::Timing;
pub use unknown_scopes::{OtherScope, PossibleCollision, UnscopedNames};
pub(crate) use users::OwnedObject;
pub use users::User;
pub use victims::Victims;

/// Items that only `tests/unit` uses.
#[doc(hidden)]
pub mod internals {
    pub use crate::table::{ClaimEntry, ClaimTable, SortedEntries};
}
