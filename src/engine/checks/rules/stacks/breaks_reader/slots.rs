//! The part of `breaks-reader` that reports an apply which renames or destroys an object that other
//! stacks refer to by name.
//!
//! ```hcl
//! # platform: the repository is renamed from "shop" to "store".
//! resource "github_repository" "shop" { name = "store" }
//!
//! # deploy
//! data "github_repository" "shop" { name = "shop" }
//! ```
//!
//! The object is a *slot* (a name that can exist only once) or a *parent* (a container for other
//! resources). Both are matched by their arguments, so they don't need an identity. GitHub
//! redirects the old name, so this example is only informational, whereas a removal that makes the
//! consumer's plan fail is an error.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::with_article;
use gantrycd_claims::Conflict;
use gantrycd_identity::overlap::{OverlapEffect, OverlapRelation, OverlapRole};

use super::CHECK;
use crate::model::steps::{Add, ConsumerUpdate};
use crate::model::{Finding, Severity};
use crate::rules::stacks::overlap::{self, OverlapWording};

pub(super) fn findings(snapshot: &Snapshot, conflicts: &[Conflict]) -> Vec<Finding> {
    overlap::findings(snapshot, conflicts, OverlapRelation::Read, |it| {
        Some(finding(it))
    })
}

fn finding(wording: &OverlapWording) -> Finding {
    let noun = wording.noun();
    let (count, stacks) = wording.stack_names();
    let used = wording.used;
    let ending = if count == 1 { "s" } else { "" };
    let (verb, participle) = match used.role() {
        OverlapRole::Parent => ("use", "used"),
        _ => ("read", "read"),
    };
    let (change, step) = if used.is_renamed() {
        let consumers = wording.conflict.consumer_stacks();
        (
            "renames",
            Add::Update(consumers, ConsumerUpdate::NewName).into(),
        )
    } else {
        ("destroys", wording.advise_on_removal())
    };
    let title = format!(
        "The next apply {change} {} that {stacks} {verb}{ending}",
        with_article(noun)
    );
    let (severity, result) = match used.effect {
        _ if used.is_renamed() && used.rule().redirects => (
            Severity::Information,
            Some(format!(
                "the old name redirects to the {noun}, but only until someone reuses that name"
            )),
        ),
        // The title already says everything we know.
        _ if used.is_renamed() || used.role() == OverlapRole::Parent => (Severity::Warning, None),
        OverlapEffect::Empty => (
            Severity::Warning,
            Some(format!(
                "the next plan for {stacks} then gets empty values instead of failing"
            )),
        ),
        _ => (
            Severity::Error,
            Some(format!("the next plan for {stacks} then usually fails")),
        ),
    };
    let finding = wording
        .finding(&CHECK, title, &format!("{verb}s it"))
        .with_severity(severity)
        .with_summary(format!(
            "the {noun}{} is {participle} by {}",
            wording.key_after("with"),
            wording.row_names()
        ))
        .with_notes(result)
        .with_step(step);
    wording.with_removal(finding)
}
