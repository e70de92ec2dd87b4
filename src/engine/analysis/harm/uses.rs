//! Finds the stacks that depend on an object, and which of them would break if an apply removed it.
//!
//! For example, another stack can depend on a VPC by reading it with a data source, looking it up
//! by tags, or using its ID in an argument such as `vpc_id`.

mod assumed_links;
pub(crate) mod configured_ids;
mod harm;
mod id_users;
mod needed_rows;
mod result_users;
mod searches;
mod second_matches;

pub(crate) use assumed_links::UncertainLink;
pub(crate) use configured_ids::find_unknown_uses;
pub use configured_ids::{
    configured_uses, find_configured_losses, known_configured_losses, prepare_users,
};
pub(crate) use harm::find_harmed_users;
pub(crate) use id_users::IdUsers;
pub(crate) use needed_rows::users_of;
pub use needed_rows::{find_deletion_blocker, is_needed_by_others, row_coverage};
pub(crate) use searches::waiting_for_tags;
pub(crate) use second_matches::find_second_matches;
