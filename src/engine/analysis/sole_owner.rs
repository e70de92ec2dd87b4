//! The one rule for uncertain links: if exactly one stack can own what a consumer refers to, assume
//! that it does.
//!
//! ```hcl
//! # queues: the change deletes this block.
//! resource "aws_sqs_queue" "jobs" { name = "jobs-${var.env}" }
//!
//! # app
//! data "aws_sqs_queue" "jobs" { name = "jobs-${var.env}" }
//! ```
//!
//! Neither `var.env` nor the account is known, but the queue that `app` reads has to come from
//! somewhere. If no other stack declares it, the finding is a warning that states its assumption.
//! With several candidates, the link stays *possible* and only produces a note.
//!
//! Each kind of uncertainty lists its own candidates and passes them to [`find_sole_owner`]: `scopes`
//! for accounts, `assumed_links` for names, and `unresolved_reads` for state addresses.

use gantrycd_claims::measure_nearness;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::{LazyStack, Stacks};

/// Returns the only one of `candidates` that `consumer` can mean, if there is just one.
///
/// The stacks `net@dev` and `net@prod` come from a single directory. For `app@dev`, only the one
/// with the same suffix counts.
pub(crate) fn find_sole_owner(consumer: StackId, candidates: &[StackId]) -> Option<StackId> {
    let split = |stack: StackId| stack.name().rsplit_once('@');
    let environment = split(consumer).map(|(_, environment)| environment);
    let is_for_other_environment = |stack: StackId| {
        split(stack)
            .zip(environment)
            .is_some_and(|((directory, own), wanted)| {
                own != wanted
                    && candidates
                        .iter()
                        .any(|it| split(*it) == Some((directory, wanted)))
            })
    };
    let mut owners = candidates
        .iter()
        .filter(|it| !is_for_other_environment(**it));
    let owner = owners.next()?;
    owners.all(|it| it == owner).then_some(*owner)
}

/// Lists the stacks that sit closer to `consumer` than `owner` does, as `prod/net` does for
/// `prod/app` compared with `dev/net`.
///
/// When a match relies on unknown values, such a stack may hold the consumer's own copy of the
/// object under a name that we evaluate differently. It is therefore a candidate too, if it declares
/// the same kind of thing.
pub(crate) fn list_closer_stacks(
    stacks: &Stacks,
    consumer: StackId,
    owner: StackId,
) -> impl Iterator<Item = &LazyStack> {
    let nearness = measure_nearness(consumer, owner);
    let own_directory = &stacks.lazy(consumer).directory;
    let closer = stacks.iter_lazy().filter(move |it| {
        it.directory != *own_directory && measure_nearness(consumer, it.id) > nearness
    });
    closer.map(|it| &**it)
}
