//! Works out which state belongs to each stack, and where that state is stored.
//!
//! A stack's state can come from a local state file, an inventory (state cached by `refresh`), a
//! saved plan passed with `--plan`, or the records published to the organization index. If none is
//! available, a comparison with the base revision can substitute an assumed state.

pub(super) mod address_outputs;
pub(super) mod assumptions;
pub(crate) mod external;
pub(super) mod given_plans;
mod output_values;
pub(super) mod plan_fit;
pub(super) mod published_states;
pub(super) mod readable_states;
pub(super) mod same_state;
pub(super) mod state_address;
mod state_age;
pub(super) mod state_files;
pub(super) mod state_selection;
mod stored_address;
pub(super) mod workspace_scheme;
