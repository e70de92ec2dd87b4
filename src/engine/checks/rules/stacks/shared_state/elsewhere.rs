//! Builds the `shared-state` finding for a state that a stack in another repository also writes to.
//! We learn about that stack from the organization index, the database that repositories publish
//! their stacks to.
//!
//! ```hcl
//! # According to the index, a stack in the acme/payments repository uses this bucket and key.
//! terraform {
//!   backend "s3" {
//!     bucket = "acme-states"
//!     key    = "prod.tfstate"
//!   }
//! }
//! ```
//!
//! Applying this stack destroys every resource in the other team's state that this configuration
//! doesn't declare.

use crate::remedies::own_state::StackToRelocate;
use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{count_noun, join_first, quote, shell_word};
use gantrycd_claims::Conflict;

use super::{CHECK, describe_backend_files, locate_address};
use crate::model::Finding;

pub(super) fn finding(snapshot: &Snapshot, conflict: &Conflict) -> Option<Finding> {
    let id = conflict.causes[0].stack;
    let other = conflict.consumers.first().party.stack;
    let stack = snapshot.stacks.plan(id);
    let destroyed: Vec<_> = conflict
        .consumers
        .iter()
        .filter_map(|it| it.part.as_ref())
        .collect();
    let departure =
        StackToRelocate::prove(snapshot, &[id], (!destroyed.is_empty()).then_some(id), &[]);
    let (title, note) = match destroyed.len() {
        0 => (
            format!("Every apply overwrites the state of {other}"),
            "applying either stack destroys the resources that it doesn't declare".to_owned(),
        ),
        count => (
            format!(
                "The next apply destroys {} managed by {other}",
                count_noun(count, "resource")
            ),
            format!(
                "{id} destroys {}",
                join_first(1, count, destroyed.iter().map(quote))
            ),
        ),
    };
    let published = &snapshot.first_row_elsewhere(other)?.stack;
    let names = published.repository.as_ref().zip(published.name.as_ref());
    let old_name = names.map(|(repository, name)| {
        format!(
            "if the other stack is just this one under an old name, run \
             `gantrycd-ls index forget {} {}`",
            shell_word(repository),
            shell_word(name)
        )
    });
    let finding = CHECK
        .finding(locate_address(stack)?, title)
        .with_label(format!("{id} and {other} write to the same state"))
        .with_note(note)
        .with_details(describe_backend_files(snapshot, stack))
        .with_notes(old_name)
        .with_step(departure.help(stack, false));
    Some(finding.with_conflict(snapshot, conflict, vec![id.into()]))
}
