//! Shrinks a randomly generated change on which gantrycd-ls is wrong to a minimal test case.
//!
//! A `Case` is generated from a `Recipe`. Its `choices` pick one alternative (a *part*) for each
//! piece of the code, such as whether an output is declared or deleted. Its `edits` are the choices
//! that differ after the change, and its `spellings` are edits that only produce equivalent code.
//!
//! Each simpler candidate is run with the real tools (`record`), and our findings are checked
//! against the result (`judge`). A case *fails* if they violate an invariant, also called a *law*.

use super::laws::{Laws, judge};
use crate::tools::provider::judge::case::Case;
use crate::tools::provider::judge::laws::Judgement;
use crate::tools::provider::judge::recipe::Recipe;
use crate::tools::provider::judge::recording::record;

/// Simplifies a recipe for as long as its case violates the same invariant with the same verdict,
/// such as a missed breaking change or a false positive.
pub fn shrink(mut recipe: Recipe) -> Case {
    let original = judge(&record(&[recipe.to_case().unwrap()]), Laws::All).remove(0);
    assert!(
        !original.violations.is_empty(),
        "there is nothing to shrink, because the findings are correct"
    );
    loop {
        let steps = recipe.simplifications();
        // Try each step on its own, and keep those that preserve the failure.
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
    // Prefer `truth`, the invariant that the findings match what really broke, since checking it
    // alone is much faster.
    let (violated_law, laws_to_check) = if original.violations.contains_key("truth") {
        ("truth", Laws::OnlyTruth)
    } else {
        (*original.violations.keys().next().unwrap(), Laws::All)
    };
    let results = candidates
        .into_iter()
        .zip(judge(&record(&cases), laws_to_check));
    results
        .filter(|(_, new)| {
            new.verdict() == original.verdict() && new.violations.contains_key(violated_law)
        })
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
    /// Resets a choice to its first alternative, which is always the simplest.
    TakeFirstPart(String),
}

impl Recipe {
    /// Lists every single step that would simplify this recipe.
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
        // Drop edits that now pick the same alternative as the original, since they change nothing.
        (recipe.edits).retain(|choice, index| recipe.choices[choice] != *index);
        recipe
    }
}
