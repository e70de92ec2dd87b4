//! Tests the predicted replacements of Azure and Google Cloud resources against real plans. See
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
            // This is still a replacement, although `deletion_policy` keeps the old object.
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

/// Checks the test data itself, which needs plenty of edits of both kinds to be meaningful.
#[test]
fn about_half_of_the_edits_force_replacement_and_no_unedited_stack_does() {
    for catalog in PROVIDERS.map(Catalog::read) {
        let recording = Recording::read(&catalog);
        let (mut edits, mut replacing) = (0, 0);
        for stack in &catalog.stacks {
            let replaced = recording.replaced(stack, UNEDITED);
            assert!(replaced.is_empty(), "an unedited stack loses {replaced:?}");
            for edit in &stack.edits[1..] {
                edits += 1;
                replacing += usize::from(!recording.replaced(stack, &edit.title).is_empty());
            }
        }
        assert!(edits >= 100, "{edits} edits");
        let share = 100 * replacing / edits;
        assert!((40..=60).contains(&share), "{replacing} of {edits} replace");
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
    let mut figures: BTreeMap<Verdict, usize> = BTreeMap::new();
    for (stack, predictions) in catalog.stacks.iter().zip(predictions) {
        for prediction in predictions {
            let (title, address) = (&prediction.edit.title, prediction.address);
            let is_replaced = recording.replaced(stack, title).contains(address);
            let verdict = Verdict::new(is_replaced, &prediction);
            *figures.entry(verdict).or_default() += 1;
            if !matches!(verdict, Verdict::Found | Verdict::Kept) {
                let (name, planned) = (&stack.name, &prediction.planned);
                let answer = format!("{}, {}", planned["action"], planned["cause"]);
                println!("{verdict:?} {address} ({answer}) in {name}: {title}");
            }
        }
    }
    println!("{provider}: {figures:?}");
    let count = |verdict| figures.get(&verdict).copied().unwrap_or(0);
    let replaced = count(Verdict::Found) + count(Verdict::Doubted) + count(Verdict::Missed);
    assert_eq!(count(Verdict::False), 0, "false replacements");
    assert!(
        10 * count(Verdict::Found) >= 9 * replaced,
        "fewer than 9 of 10 replacements are found"
    );
}
