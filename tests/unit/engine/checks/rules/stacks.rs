//! Tests for the checks that find conflicts between stacks.

mod apply_order;
mod breaks_reader;
mod dependency_cycle;
mod duplicate;
mod duplicate_identity;
mod duplicate_in_stack;
mod missing_output;
mod missing_stack;
mod overlap;
mod shared_state;
mod unfinished_move;
mod unknown_scope;
