//! Extends the step of one finding to the rest of its problem, so that following it leaves no
//! consumer or object out. The kind of step never changes.

use std::collections::{BTreeSet, HashSet};

use gantrycd_inputs::project::StackId;

use crate::model::Finding;
use crate::model::steps::{Add, ConsumerUpdate, Revise, Revision, Step, TakeFix};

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
        Step::TakeFix(TakeFix::Move { from, related, .. }) => {
            let mut others = BTreeSet::new();
            for step in steps {
                if let Step::TakeFix(TakeFix::Move { from: other, .. }) = step
                    && other != from
                {
                    others.insert(other);
                }
            }
            *related = others.len().max(*related);
        }
        Step::TakeFix(TakeFix::Keep { stack, addresses }) => {
            let mut seen: HashSet<_> = addresses.iter().cloned().collect();
            for step in steps {
                if let Step::TakeFix(TakeFix::Keep {
                    stack: other,
                    addresses: more,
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
