//! The finding for a destroyed slot that data sources read.

use crate::engine::analysis::Snapshot;
use crate::engine::checks::rules::stacks::harm_wording::with_article;
use crate::engine::checks::rules::stacks::overlap::{self, OverlapWording};
use crate::engine::checks::{Finding, Severity};
use crate::engine::claims::Conflict;
use crate::identity::overlap::{OverlapEffect, OverlapRelation};

use super::CHECK;

pub(super) fn findings(snapshot: &Snapshot, conflicts: &[Conflict]) -> Vec<Finding> {
    overlap::findings(snapshot, conflicts, OverlapRelation::Read, |it| {
        Some(finding(it))
    })
}

fn finding(wording: &OverlapWording) -> Finding {
    let (noun, (count, stacks)) = (wording.noun(), wording.stack_names());
    let reads = if count == 1 { "reads" } else { "read" };
    let title = format!(
        "The next apply destroys {} that {stacks} {reads}",
        with_article(noun)
    );
    let (severity, result) = match wording.used.effect {
        OverlapEffect::Empty => (
            Severity::Warning,
            "a data source then gives empty values, without an error",
        ),
        _ => (
            Severity::Error,
            "a plan with such a data source then usually fails",
        ),
    };
    let finding = wording
        .finding(&CHECK, title, "reads it")
        .with_severity(severity)
        .with_detail(format!(
            "the {noun}{} is read by {}",
            wording.key_after("with"),
            wording.row_names()
        ))
        .with_note(result)
        .with_help(format!("change {stacks} first, or keep the {noun}"));
    wording.with_removal(finding)
}
