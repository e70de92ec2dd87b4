//! Tests that gantrycd-ls predicts which edits force an Azure or Google Cloud resource to be
//! replaced.
//!
//! Each provider has a [`Catalog`] of small stacks, each with a list of edits, such as renaming a
//! topic. Its [`Recording`] says which resources the real plan replaces after each edit, and a
//! [`Prediction`] is what `gantrycd-ls explain` says about one resource after one edit. See
//! `replacements/README.md` for the method.

mod prediction;
pub mod recording;
pub mod stacks;

use std::collections::BTreeMap;

use rayon::prelude::*;

use self::prediction::{Prediction, predict};
use self::recording::Recording;
use self::stacks::{Catalog, UNEDITED};
use super::text;

pub const PROVIDERS: [&str; 2] = ["azurerm", "google"];

/// How the predicted action for a resource compares with the real plan.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Verdict {
    /// Both the plan and the prediction replace the resource.
    Found,
    /// The plan replaces the resource, and its predicted action is `unknown`.
    Doubted,
    /// The plan replaces the resource, but another action is predicted.
    Missed,
    /// Neither the plan nor the prediction replaces the resource.
    Kept,
    /// The plan keeps the resource, and its predicted action is `unknown`.
    KeptButDoubted,
    /// The plan keeps the resource, but a replacement is predicted.
    False,
}

impl Verdict {
    fn new(is_replaced: bool, prediction: &Prediction) -> Self {
        let action = match text(&prediction.planned["action"]) {
            // If a `deletion_policy` keeps the old object, `explain` reports a replacement as the
            // action `forget`.
            "forget" if prediction.planned["why"] == "replaced" => "replace",
            action => action,
        };
        match (is_replaced, action) {
            (true, "replace") => Self::Found,
            (true, "unknown") => Self::Doubted,
            (true, _) => Self::Missed,
            (false, "replace") => Self::False,
            (false, "unknown") => Self::KeptButDoubted,
            (false, _) => Self::Kept,
        }
    }
}

#[test]
#[ignore = "slow"]
fn azure_replacements_are_predicted_without_false_positives() {
    assert_predictions("azurerm");
}

#[test]
fn google_cloud_replacements_are_predicted_without_false_positives() {
    assert_predictions("google");
}

/// The predictions only prove something if the unedited stacks replace nothing, and if both kinds
/// of edit are common.
#[test]
fn test_data_has_about_as_many_edits_that_force_replacement_as_edits_that_do_not() {
    for catalog in PROVIDERS.map(Catalog::read) {
        let recording = Recording::read(&catalog);
        let (mut edits, mut replacing_edits) = (0, 0);
        for stack in &catalog.stacks {
            let replaced = recording.replaced(stack, UNEDITED);
            assert!(
                replaced.is_empty(),
                "an unedited stack replaces {replaced:?}"
            );
            // The first entry is `UNEDITED`.
            for edit in &stack.edits[1..] {
                edits += 1;
                replacing_edits += usize::from(!recording.replaced(stack, &edit.title).is_empty());
            }
        }
        assert!(edits >= 100, "{edits} edits");
        let percent = 100 * replacing_edits / edits;
        assert!(
            (40..=60).contains(&percent),
            "{replacing_edits} of {edits} edits force replacement"
        );
    }
}

/// Asserts that at least 9 in 10 replacements are predicted, with no false positives. Prints the
/// totals, and each resource whose prediction differs from the plan.
fn assert_predictions(provider: &'static str) {
    let catalog = Catalog::read(provider);
    let recording = Recording::read(&catalog);
    let predictions: Vec<_> = (catalog.stacks.par_iter())
        .map(|stack| predict(&catalog, stack, &recording.instances(stack)))
        .collect();
    let mut totals: BTreeMap<Verdict, usize> = BTreeMap::new();
    for (stack, predictions) in catalog.stacks.iter().zip(predictions) {
        for prediction in predictions {
            let (title, address) = (&prediction.edit.title, prediction.address);
            let is_replaced = recording.replaced(stack, title).contains(address);
            let verdict = Verdict::new(is_replaced, &prediction);
            *totals.entry(verdict).or_default() += 1;
            if !matches!(verdict, Verdict::Found | Verdict::Kept) {
                let (name, planned) = (&stack.name, &prediction.planned);
                let answer = format!("{}, {}", planned["action"], planned["cause"]);
                println!("{verdict:?} {address} ({answer}) in {name}: {title}");
            }
        }
    }
    println!("{provider}: {totals:?}");
    let count = |verdict| totals.get(&verdict).copied().unwrap_or(0);
    let replaced = count(Verdict::Found) + count(Verdict::Doubted) + count(Verdict::Missed);
    assert_eq!(
        count(Verdict::False),
        0,
        "replacements were predicted that the plan doesn't have"
    );
    assert!(
        10 * count(Verdict::Found) >= 9 * replaced,
        "fewer than 9 of 10 replacements are found"
    );
}
