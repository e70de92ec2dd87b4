//! Writes the `allow` comments that accept some losses.
//!
//! ```hcl
//! # gantrycd-ls: allow data-loss shop/aws_s3_bucket.logs shop/aws_s3_bucket.mail delete
//! # gantrycd-ls: allow breaks-reader, data-loss shop/aws_sqs_queue.jobs name for billing
//! ```
//!
//! Objects share a line if their codes, cause and consumers are the same.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use gantrycd_inputs::config::{ALLOW, FOR};
use gantrycd_inputs::project::StackId;

use crate::model::NamedLoss;
use crate::snapshot::Snapshot;
use crate::snapshot::acceptances::{CONTENT_CODES, StackNames};

/// The length from which further names go on a new line.
const LINE_WIDTH: usize = 100;

/// Everything in a comment but its names.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Terms<'a> {
    codes: BTreeSet<&'a str>,
    cause: &'a str,
    consumers: BTreeSet<StackId>,
}

/// Writes the comments that accept `losses` when they are put into the file at `path`. Each loss
/// comes with the code of its finding.
pub fn write_acceptances<'a>(
    snapshot: &Snapshot,
    path: &Path,
    losses: impl IntoIterator<Item = (&'a str, &'a NamedLoss)>,
) -> Vec<String> {
    let mut losses: Vec<_> = losses.into_iter().collect();
    // An assumed cause gives way to a known one for the same object.
    losses.sort_by_key(|(_, loss)| loss.is_cause_assumed);
    let mut by_object = BTreeMap::new();
    for (code, loss) in losses {
        let terms = by_object
            .entry((loss.stack, &loss.address))
            .or_insert_with(|| Terms {
                codes: BTreeSet::new(),
                cause: &loss.causes[0],
                consumers: BTreeSet::new(),
            });
        terms.codes.insert(code);
        if loss.has_content && !CONTENT_CODES.contains(&code) {
            terms.codes.insert(CONTENT_CODES[0]);
        }
        terms.consumers.extend(&loss.consumers);
    }
    let stack_names = StackNames::for_file(snapshot, path);
    let mut by_terms = BTreeMap::<_, Vec<_>>::new();
    for ((stack, address), terms) in by_object {
        let name = format!("{}/{address}", stack_names.spell(stack));
        by_terms.entry(terms).or_default().push(name);
    }
    let groups = by_terms.into_iter();
    groups
        .flat_map(|(terms, names)| write_lines(&terms, &names, &stack_names))
        .collect()
}

fn write_lines(terms: &Terms, names: &[String], stack_names: &StackNames) -> Vec<String> {
    let start = format!(
        "# {ALLOW} {}",
        Vec::from_iter(terms.codes.iter().copied()).join(", ")
    );
    let consumers: Vec<_> = terms
        .consumers
        .iter()
        .map(|it| stack_names.spell(*it))
        .collect();
    let end = match &consumers[..] {
        [] => terms.cause.to_owned(),
        all => format!("{} {FOR} {}", terms.cause, all.join(", ")),
    };
    let mut lines: Vec<String> = Vec::new();
    for name in names {
        match lines.last_mut() {
            Some(line) if line.len() + name.len() + end.len() + 2 <= LINE_WIDTH => {
                line.extend([" ", name]);
            }
            _ => lines.push(format!("{start} {name}")),
        }
    }
    lines.iter().map(|line| format!("{line} {end}")).collect()
}
