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
//! | `update` | Which results does an edit outdate? |
//! | `published` | Which facts do other repositories see? |

mod index;
mod managers;
mod model;
mod order;
mod published;
mod reads;
mod update;
mod uses;

pub use index::ClaimIndex;
pub use index::facts::StackFacts;
pub use index::losses::{
    list_losses, losing_rows, loss_key, loss_keys_of_id, removed_object, rows_losing,
};
pub use index::managed_ids::ManagedId;
pub use index::object_uses::IdentityMatches;
pub use index::reach::{can_use, may_share_objects};
pub use index::short_ids::resolve_short_ids;
pub use managers::families::{is_listed_setting, listed_settings};
pub use managers::ignored_managers::ignored_losses;
pub use managers::overlap_queries::{
    all_overlaps, is_listed, overlapping_rows, overlaps_with_keys_of, own_contents,
    removed_parents, reported_overlaps, rows_affected_by, rows_with_key, slot_overlaps,
};
pub use managers::unknown_scopes::{OtherScope, PossibleCollision, UnscopedNames, find_same_name};
pub use model::{
    AffectedConsumer, AffectedConsumers, Ambiguity, Confidence, Conflict, ConflictSubject,
    Duplicate, Harm, HarmUncertainty, MissingOutput, ObjectKey, RowOrStack, RowRef, SharedKey,
    StackDependency, Timing, Usage, WaitReason, WeakUse, harm,
};
pub use order::{
    find_creator, find_unfollowed_owner, is_given_up, waiting_for_objects, waiting_for_outputs,
    waiting_resources,
};
pub use published::{
    IdRole, IndexSubject, OtherStack, OtherStacks, OtherUse, RecordedAs, RecordedId, RecordedUse,
    ScopedId,
};
pub use reads::dependencies::dependencies_on;
pub use reads::new_readers::{find_new_read, new_reads_of};
pub use reads::outputs::{
    changed_output, keys_of_readers, missing_outputs, output_readers, unfit_outputs,
};
pub use reads::readers::{
    OwnerlessReader, Reader, broken_readers, broken_reads_of, empties_object, is_broken,
    list_ownerless_readers, readers_of,
};
pub use reads::searches::{
    endangered_searches, examine_searched_stacks, is_searched, owners_found_by, searches_of,
    single_searches, unexamined_searched_stacks,
};
pub use update::{shared_keys, update_index};
pub use uses::configured::ConfiguredUses;
pub use uses::links::{
    Link, LinkEnd, all_links, links_between, links_by_ids, links_from, links_to_blocks,
    links_to_row, links_to_stack,
};
pub use uses::mentions::{
    harmed_users, has_successor, holds_object, is_bound_to, is_held_by, is_linked_by_state,
    lost_ids, rows_mentioning,
};
pub use uses::names::{NameOwner, has_object_with_former_name};
pub use uses::unscoped::{
    NamingBlock, list_blocks_declaring, list_blocks_mentioning, list_blocks_with_id,
    select_readers_of_name,
};
pub use uses::users::{User, object_of, users_of, users_of_name};

/// Items that only `tests/unit` uses.
#[doc(hidden)]
pub mod internals {
    pub use crate::index::table::{ClaimEntry, ClaimTable, SortedEntries};
}
