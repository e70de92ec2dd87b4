//! Tests for finding state outside the workspace, and for recognizing when two stacks use the same
//! state.

mod external;
mod same_state;
