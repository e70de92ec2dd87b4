//! Shrinks a failing generated case by simplifying it for as long as it still fails in the same
//! way. Each candidate is recorded again with the real tools.

use super::laws::{Laws, judge};
use crate::tools::provider::judge::case::Case;
use crate::tools::provider::judge::laws::Judgement;
use crate::tools::provider::judge::recipe::Recipe;
use crate::tools::provider::judge::recording::record;

/// Simplifies a recipe, the random choices behind a generated case, for as long as the case keeps
/// its verdict and violates the same invariant.
pub fn shrink(mut recipe: Recipe) -> Case {
    let original = judge(&record(&[recipe.to_case().unwrap()]), Laws::All).remove(0);
    assert!(!original.violations.is_empty(), "the answers are right");
    loop {
        let steps = recipe.simplifications();
        let steps = keep_failing(&recipe, steps.chunks(1), &original).concat();
        // Most steps are independent, so they usually still fail when combined. Try every prefix of
        // them in a single batch, and keep the longest that fails.
        let combinations = (1..=steps.len()).map(|length| &steps[..length]);
        match keep_failing(&recipe, combinations, &original).last() {
            Some(longest) => recipe = recipe.simplify(longest),
            None => return recipe.to_case().unwrap(),
        }
    }
}

/// Returns the candidates, each a list of steps, after which `recipe` still fails like `original`.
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

/// One step toward a smaller case. Each variant holds the name of a choice in the recipe.
#[derive(Clone)]
enum Simplification {
    /// Drops one of the edits that make up the change.
    UndoEdit(String),
    /// Drops an edit that only rewrites the code in an equivalent way.
    UndoSpelling(String),
    /// Picks the grammar's first alternative, which is the simplest.
    TakeFirstPart(String),
}

impl Recipe {
    fn simplifications(&self) -> Vec<Simplification> {
        let edits = self.edits.keys().cloned().map(Simplification::UndoEdit);
        let spellings = (self.spellings.keys().cloned()).map(Simplification::UndoSpelling);
        let parts = self.choices.iter().filter(|(_, index)| **index > 0);
        let parts = parts.map(|(choice, _)| Simplification::TakeFirstPart(choice.clone()));
        edits.chain(spellings).chain(parts).collect()
    }

    fn simplify(&self, steps: &[Simplification]) -> Self {
        let mut recipe = self.clone();
        for step in steps {
            match step {
                Simplification::UndoEdit(choice) => recipe.edits.remove(choice),
                Simplification::UndoSpelling(choice) => recipe.spellings.remove(choice),
                Simplification::TakeFirstPart(choice) => recipe.choices.insert(choice.clone(), 0),
            };
        }
        (recipe.edits).retain(|choice, index| recipe.choices[choice] != *index);
        recipe
    }
}
