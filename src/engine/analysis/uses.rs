//! Who needs an object, and who is harmed if an apply takes it away?

mod configured_ids;
mod needed_rows;
mod searches;
mod used_objects;

pub(crate) use configured_ids::{
    ConfiguredUsers, find_configured_losses, find_configured_users, known_configured_losses,
};
pub(super) use configured_ids::{find_possible_ids, find_unknown_uses};
pub(crate) use needed_rows::{is_needed_by_others, row_coverage};
pub(super) use searches::{add_broken_searches, update_searched_stacks};
pub(super) use used_objects::add_used_object;
