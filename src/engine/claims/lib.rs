//! Compares stacks with each other to find duplicates, dependencies and breaking changes. Terraform
//! sees one state at a time, so it can't tell when an apply destroys an object that another stack
//! manages or reads.
//!
//! The crate is named after *claims*: managed resource instances that have an identity, such as an
//! ARN. Two claims on the same object form a `Duplicate`. Different resources can also *overlap*,
//! for example by both setting a bucket's only policy.
//!
//! [`StackFacts`] summarizes one planned stack. [`ClaimIndex`] joins the facts of all stacks by
//! the keys that they provide and use, and `update_index` keeps it current. [`harm()`] decides how
//! one stack's change affects another stack's use of the object, and queries on the index report
//! such effects as [`Conflict`]s.
//!
//! Each module may only depend on those listed above it:
//!
//! | Module | Question it answers |
//! |---|---|
//! | `model` | What do the queries return? |
//! | `index` | Which stacks use this object, key or state? |
//! | `managers` | Do two stacks manage the same object, or the same part of one? |
//! | `reads` | Which data sources read from another stack, and will they still work? |
//! | `uses` | Which resources refer to another stack's object by ID or name? |
//! | `order` | Which applies must wait for another? |
//! | `update` | Which results does an edit invalidate? |
//! | `published` | Which facts are shared with other repositories? |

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
pub use index::types::{stacks_providing, stacks_using};
pub use managers::families::{is_listed_setting, listed_settings};
pub use managers::ignored_managers::ignored_losses;
pub use managers::overlap_queries::{
    all_overlaps, is_listed, overlap_uses, overlapping_rows, overlaps_with_keys_of, own_contents,
    removed_parents, reported_overlaps, rows_affected_by, rows_with_key, slot_overlaps,
};
pub use managers::unknown_scopes::{
    OtherScope, PossibleCollision, UnscopedNames, find_same_name, list_possible_managers,
};
pub use model::{
    AffectedConsumer, AffectedConsumers, Ambiguity, Certainty, Confidence, Conflict,
    ConflictSubject, Duplicate, Harm, HarmUncertainty, MissingOutput, ObjectKey, RowOrStack,
    RowRef, SharedKey, StackDependency, Timing, Usage, WaitReason, WeakUse, harm,
};
pub use order::{
    find_creator, find_owner_of_mismatched_read, is_dropped_by_both_sides, waiting_for_objects,
    waiting_for_outputs, waiting_resources,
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
    Reader, broken_readers, broken_reads_of, empties_object, is_broken, readers_of,
};
pub use reads::released::{ReleasedObject, find_released, list_released};
pub use reads::searches::{
    endangered_searches, examine_searched_stacks, is_searched, owners_found_by, searches_of,
    single_searches, unexamined_searched_stacks,
};
pub use update::{shared_keys, update_index};
pub use uses::configured::ConfiguredUses;
pub use uses::links::{
    Link, LinkEnd, links_between, links_by_ids, links_from, links_to_blocks, links_to_row,
    links_to_stack,
};
pub use uses::mentions::{
    blocks_object_deletion, harmed_users, has_successor, is_bound_to, is_held_by,
    is_linked_by_state, lost_ids, rows_mentioning,
};
pub use uses::names::{
    NameOwner, PossibleOwner, list_objects_named, list_possible_owners, may_mean_in_same_scope,
};
pub use uses::owners::{Access, Environment, Owners, Preference, find_owners};
pub use uses::users::{User, list_uses_of_name, object_of, users_of};

/// Internal items exposed only for `tests/unit`.
#[doc(hidden)]
pub mod internals {
    pub use crate::index::table::{ClaimEntry, ClaimTable, SortedEntries};
}
