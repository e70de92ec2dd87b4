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
//! Each kind of uncertainty lists its own candidates and passes them to [`find_sole_owner`]:
//! `scopes` for accounts, `assumed_links` for names, and `unresolved_reads` for state addresses.
//! Each also asks [`may_have_own_copy`], which keeps an edit in one environment from warning about
//! another.

use std::collections::BTreeSet;

use gantrycd_claims::{measure_nearness, words_in_name};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::StackId;
use gantrycd_plan::{LazyStack, Stacks};

/// Words that typically name an environment. Stacks whose names differ in these words often deploy
/// to different scopes.
const ENVIRONMENT_WORDS: &[&str] = &[
    "acc",
    "acceptance",
    "demo",
    "dev",
    "development",
    "int",
    "nonprod",
    "nonproduction",
    "preprod",
    "preproduction",
    "prd",
    "prod",
    "production",
    "qa",
    "sandbox",
    "stage",
    "staging",
    "stg",
    "test",
    "uat",
];

pub fn is_environment_word(word: &str) -> bool {
    ENVIRONMENT_WORDS.contains(&word)
}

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

/// Whether one of `candidates` is nearer to `consumer` than `owner` is, so that the consumer
/// presumably means that one.
pub(crate) fn has_nearer_candidate(
    consumer: StackId,
    owner: StackId,
    mut candidates: impl Iterator<Item = StackId>,
) -> bool {
    let nearness = measure_nearness(consumer, owner);
    candidates.any(|it| measure_nearness(consumer, it) > nearness)
}

/// Whether `consumer` may have its own copy of what `owner` declares, in a stack that is nearer to
/// it. That copy may not be among the candidates, because we evaluate its name differently or can't
/// read it at all.
///
/// For `prod/app` and the owner `dev/net`, this examines the stacks under `prod`. Any of them may
/// have the copy if it satisfies `may_declare`. Unread code is too common to be a sign by itself,
/// so it only counts in the owner's counterpart, `prod/net`, or if the link would cross from one
/// environment to another.
pub(crate) fn may_have_own_copy(
    stacks: &Stacks,
    consumer: StackId,
    owner: StackId,
    may_declare: impl Fn(&LazyStack) -> bool,
) -> bool {
    let has_unread_code = |stack: &LazyStack| {
        let mut gaps = stack.outline.coverage.gaps.keys();
        stack.real_state().is_none() && gaps.any(|it| it.hides_code())
    };
    let is_counterpart = |stack: StackId| {
        let known = || words_in_name(owner).chain(words_in_name(consumer));
        words_in_name(stack).all(|word| known().any(|it| it == word))
    };
    let crosses_environments = are_in_different_environments(consumer, owner);
    let nearness = measure_nearness(consumer, owner);
    let own_directory = stacks.get_lazy(consumer).map(|it| &it.directory);
    stacks.iter_lazy().any(|it| {
        if it.id == consumer {
            return crosses_environments && (has_unread_code(it) || may_declare(it));
        }
        Some(&it.directory) != own_directory
            && measure_nearness(consumer, it.id) > nearness
            && (has_unread_code(it) && (crosses_environments || is_counterpart(it.id))
                || may_declare(it))
    })
}

fn are_in_different_environments(one: StackId, other: StackId) -> bool {
    let [one, other] = [one, other].map(|stack| {
        let words = words_in_name(stack).filter(|word| is_environment_word(word));
        BTreeSet::from_iter(words)
    });
    !one.is_empty() && !other.is_empty() && one.is_disjoint(&other)
}

/// Whether a stack has a resource that couldn't be compared, and whose object may be called `name`.
/// If the name is unknown, any resource of the type will do.
pub(crate) fn may_declare_name(
    stack: &LazyStack,
    registry: &IdentityRegistry,
    resource_type: &str,
    name: Option<&str>,
) -> bool {
    if !stack.manages_type(resource_type) {
        return false;
    }
    name.is_none()
        || stack.uncompared_blocks(registry).iter().any(|it| {
            stack.resource(it.block).base().block().label() == Some(resource_type)
                && it.may_have_name(name)
        })
}
