//! Checks that compare stacks with each other and with their state, for example to find an apply
//! that destroys a topic which another stack reads. Terraform can't warn about this, because it
//! only sees one state at a time.
//!
//! Most of the detection happens in the `claims` and `analysis` crates. These modules turn the
//! results into findings by choosing the location, severity, wording and advice.

pub(crate) mod abandoned_state;
pub(crate) mod apply_order;
pub(crate) mod branch_behind;
pub(crate) mod breaks_reader;
pub(crate) mod data_loss;
pub(crate) mod dependency_cycle;
pub(crate) mod destroys_parent;
pub(crate) mod duplicate;
pub(crate) mod duplicate_elsewhere;
pub(crate) mod duplicate_identity;
pub(crate) mod duplicate_in_stack;
pub(crate) mod exclusive_list;
mod harm_wording;
pub(crate) mod missing_output;
pub(crate) mod missing_stack;
mod overlap;
pub(crate) mod same_slot;
pub(crate) mod shared_state;
pub(crate) mod unfinished_move;
pub(crate) mod unknown_scope;
