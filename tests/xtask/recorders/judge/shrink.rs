//! Makes a failing case smaller. The real tools record each candidate again.

use super::case::Case;
use super::laws::{Judgement, Laws, judge};
use super::recipe::{Recipe, Simplification};
use super::recording::record;

/// Simplifies a recipe for as long as it keeps its verdict and breaks the same law.
pub fn shrink(mut recipe: Recipe) -> Case {
    let original = judge(&record(&[recipe.to_case().unwrap()]), Laws::All).remove(0);
    assert!(!original.violations.is_empty(), "the answers are right");
    loop {
        let steps = recipe.simplifications();
        let steps = keep_failing(&recipe, steps.chunks(1), &original).concat();
        // Most steps are independent, so one more batch usually takes all of them.
        let combinations = (1..=steps.len()).map(|length| &steps[..length]);
        match keep_failing(&recipe, combinations, &original).last() {
            Some(longest) => recipe = recipe.simplify(longest),
            None => return recipe.to_case().unwrap(),
        }
    }
}

fn keep_failing<'a>(
    recipe: &Recipe,
    candidates: impl Iterator<Item = &'a [Simplification]>,
    original: &Judgement,
) -> Vec<&'a [Simplification]> {
    let (candidates, cases): (Vec<_>, Vec<Case>) = candidates
        .filter_map(|steps| Some((steps, recipe.simplify(steps).to_case()?)))
        .unzip();
    let (law, laws) = if original.violations.contains_key("truth") {
        ("truth", Laws::OnlyTruth)
    } else {
        (*original.violations.keys().next().unwrap(), Laws::All)
    };
    let results = candidates.into_iter().zip(judge(&record(&cases), laws));
    results
        .filter(|(_, new)| new.verdict() == original.verdict() && new.violations.contains_key(law))
        .map(|(steps, _)| steps)
        .collect()
}
