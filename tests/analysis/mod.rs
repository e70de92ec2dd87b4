//! The analysis of states and configuration.

mod declarations;
mod evaluation;
mod incremental;
mod state_formats;
