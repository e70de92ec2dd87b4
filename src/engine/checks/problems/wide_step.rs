//! Extends one finding's advice (its *step*) to cover the whole problem, meaning all findings
//! caused by the same edit.
//!
//! A problem shows a single help message. If an edit deletes three resources, advice to add a
//! `removed` block must mention all three, or following it would still destroy two. Widening adds
//! consumers, addresses and stacks, but never changes the kind of step.

use std::collections::{BTreeSet, HashSet};

use gantrycd_inputs::project::StackId;

use crate::model::Finding;
use crate::model::steps::{Add, ConsumerUpdate, MovePlace, Revise, Revision, Step, TakeFix};

pub(super) fn widen_step(step: &mut Step, findings: &[&Finding], affected: Vec<StackId>) {
    let steps = findings.iter().filter_map(|finding| finding.text.step());
    match step {
        Step::Add(Add::Update(consumers, update @ ConsumerUpdate::StopUsing(_))) => {
            *consumers = affected;
            if findings.iter().any(|it| it.address != findings[0].address) {
                *update = ConsumerUpdate::StopUsingAll;
            }
        }
        Step::Revise(Revise {
            revision:
                Revision::AddBeside {
                    consumers,
                    has_data,
                },
            ..
        }) => {
            *consumers = affected;
            *has_data |= findings.iter().any(|it| it.is_data_loss());
        }
        Step::Revise(Revise {
            revision: revision @ Revision::Revert,
            ..
        }) if findings.iter().any(|it| it.parties != findings[0].parties) => {
            *revision = Revision::RevertAll;
        }
        Step::TakeFix(TakeFix::Move {
            place,
            related,
            other_stacks,
            ..
        }) => {
            *other_stacks = list_other_stacks(steps.clone(), place);
            let sources = steps.filter_map(|step| match step {
                Step::TakeFix(TakeFix::Move {
                    place: other, from, ..
                }) if other == place => Some(from),
                _ => None,
            });
            let count = sources.collect::<BTreeSet<_>>().len();
            *related = count.saturating_sub(1).max(*related);
        }
        Step::TakeFix(TakeFix::Keep {
            stack,
            addresses,
            other_stacks,
        }) => {
            *other_stacks = list_other_stacks(steps.clone(), &MovePlace::Stack(*stack));
            let mut seen: HashSet<_> = addresses.iter().cloned().collect();
            for step in steps {
                if let Step::TakeFix(TakeFix::Keep {
                    stack: other,
                    addresses: more,
                    ..
                }) = step
                    && other == stack
                {
                    addresses.extend(more.iter().filter(|it| seen.insert((*it).clone())).cloned());
                }
            }
        }
        _ => {}
    }
}

/// Lists the stacks that need blocks in their own root module, apart from the one at `own`.
fn list_other_stacks<'a>(steps: impl Iterator<Item = &'a Step>, own: &MovePlace) -> Vec<StackId> {
    let stacks = steps.filter_map(|step| match step {
        Step::TakeFix(
            TakeFix::Move {
                place: MovePlace::Stack(stack),
                ..
            }
            | TakeFix::Keep { stack, .. },
        ) => Some(*stack),
        _ => None,
    });
    let others = stacks.filter(|stack| *own != MovePlace::Stack(*stack));
    others.collect::<BTreeSet<_>>().into_iter().collect()
}
