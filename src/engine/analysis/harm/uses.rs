//! Finds the stacks that need an object, and those that are harmed if an apply takes it away.
//!
//! Another stack can need a VPC through a data source, through a search by tags, or because it has
//! the id in an argument such as `vpc_id`.

pub(crate) mod configured_ids;
mod harm;
mod id_users;
mod needed_rows;
mod result_users;
mod searches;
mod second_matches;

pub(crate) use configured_ids::find_unknown_uses;
pub use configured_ids::{
    configured_uses, find_configured_losses, known_configured_losses, prepare_users,
};
pub(crate) use harm::find_harmed_users;
pub(crate) use id_users::IdUsers;
pub(crate) use needed_rows::users_of;
pub use needed_rows::{find_holder, is_needed_by_others, row_coverage};
pub(crate) use searches::{has_blocks_of_type, waiting_for_tags};
pub(crate) use second_matches::find_second_matches;
