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
mod digests;
mod duplicates;
mod facts;
mod families;
mod harm;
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
mod searches;
mod short_ids;
mod state_owners;
mod table;
mod timing;
mod unknown_scopes;
mod users;
mod victims;

pub(crate) use configured::ConfiguredUses;
pub(crate) use conflict::{Conflict, ConflictSubject, HarmDoubt, Victim, WeakUse};
pub(crate) use dependencies::StackDependency;
pub(crate) use duplicates::Duplicate;
pub(crate) use facts::StackFacts;
pub(crate) use harm::{Harm, Usage, harm};
pub(crate) use index::ClaimIndex;
pub use keys::{ObjectKey, RowRef};
pub(crate) use keys::{RowOrStack, SharedKey};
pub(crate) use links::{Link, LinkEnd};
pub(crate) use names::{Grade, NameOwner, Uncertainty};
pub(crate) use object_uses::IdentityMatches;
pub(crate) use order::WaitReason;
pub(crate) use outputs::MissingOutput;

pub(crate) use published::{
    IdRole, IndexSubject, OtherStack, OtherStacks, OtherUse, RecordedAs, RecordedId, RecordedUse,
    ScopedId,
};

pub(crate) use managed_ids::ManagedId;
pub(crate) use readers::Reader;
pub(crate) use timing::Timing;
pub(crate) use unknown_scopes::{OtherScope, PossibleCollision};
pub(crate) use users::{OwnedObject, User};
pub(crate) use victims::Victims;
