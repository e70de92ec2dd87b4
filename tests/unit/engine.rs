//! Unit tests for the four engine crates: `plan` predicts one stack's next apply, `claims` finds
//! the objects that stacks share, `analysis` combines both into a snapshot, and `checks` reports
//! findings.

mod analysis;
mod checks;
mod claims;
mod plan;
