//! Looks for a copy of an object that isn't among the candidates for a link, because we evaluate
//! its name differently or can't read it at all.
//!
//! ```hcl
//! # dev/queues: the change deletes this block.
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//!
//! # prod/queues
//! resource "aws_sqs_queue" "jobs" { name = var.name }
//! ```
//!
//! Only `dev/queues` is a candidate for a lookup of `jobs` in `prod/app`. Since `prod/queues` may
//! have the queue too, the link isn't assumed.

use gantrycd_claims::{Owners, Preference};
use gantrycd_language::eval::PartialText;
use gantrycd_plan::{LazyStack, Stacks};

use crate::scopes::may_share_scope;

/// Whether a stack that `consumer` would prefer to the `owners` may have the object too.
///
/// Unread code is too common to be a sign by itself, so it only counts in an owner's counterpart,
/// or if the link would cross from one environment to another.
pub(crate) fn has_hidden_copy(
    stacks: &Stacks,
    consumer: &LazyStack,
    owners: &Owners,
    provider: &str,
    may_declare: impl Fn(&LazyStack) -> bool,
) -> bool {
    let may_have = |stack: &LazyStack| {
        let mut gaps = stack.outline.coverage.gaps.keys();
        stack.real_state().is_none() && gaps.any(|it| it.hides_code()) || may_declare(stack)
    };
    stacks.iter_lazy().any(|it| match owners.compare(it.id) {
        Some(Preference::OwnEnvironment) => may_have(it),
        _ if it.directory == consumer.directory => false,
        Some(Preference::Counterpart) => may_have(it) && may_share_scope(consumer, it, provider),
        Some(Preference::Nearer) => may_declare(it) && may_share_scope(consumer, it, provider),
        None => false,
    })
}

/// Whether a stack has a resource whose object may be called `name`, although that wasn't found by
/// comparing names. `is_compared` says whether the consumer was matched by name at all.
pub(crate) fn may_declare_name(
    stack: &LazyStack,
    resource_type: &str,
    name: &PartialText,
    is_compared: bool,
) -> bool {
    // A name that is fully known, from the code or from state, has already been compared.
    let is_open = |own: &PartialText| {
        !is_compared
            || name.as_whole_text().is_none()
            || own.as_whole_text().is_none() && stack.real_state().is_none()
    };
    stack.manages_type(resource_type)
        && stack
            .name_patterns()
            .iter()
            .any(|(own_type, own)| own_type == resource_type && is_open(own) && own.may_equal(name))
}
