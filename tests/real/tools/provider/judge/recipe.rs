//! Makes the random choices from which a test case, a change to a few stacks, is generated.
//!
//! Cases come from a grammar of *slots*, each with alternative *parts*. For example, the slot
//! `output` has the parts `declared`, `sensitive`, `deleted` and `null`. A *choice* is the part
//! picked for one use of a slot. A [`Recipe`] holds the choices before the change, and the few that
//! the change replaces, such as `declared` with `deleted`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::LazyLock;

use gantrycd_support::random::Random;

use super::case::{Case, is_hidden};
use super::expansion::expand;
use super::grammar::{Grammar, Part, Revision, Slot};

/// The grammar for each family of cases. The `outputs` family changes outputs, for example.
static FAMILIES: LazyLock<BTreeMap<&str, Grammar>> = LazyLock::new(|| {
    let common = include_str!("parts/common.txt");
    let stacks = include_str!("parts/stacks.txt");
    let aws = include_str!("parts/aws.txt");
    let arguments = include_str!("parts/arguments.txt");
    let objects = include_str!("parts/objects.txt");
    let outputs = include_str!("parts/outputs.txt");
    let units = include_str!("parts/units.txt");
    BTreeMap::from([
        (
            "arguments",
            Grammar::parse(&[common, stacks, aws, arguments]),
        ),
        ("objects", Grammar::parse(&[common, stacks, aws, objects])),
        ("outputs", Grammar::parse(&[common, stacks, outputs])),
        ("units", Grammar::parse(&[common, units])),
    ])
});

/// The index of the chosen part for each use of a slot. A key such as `b/route:name` consists of
/// the stack, the slot, and a label that tells apart several uses of that slot.
type Choices = BTreeMap<String, usize>;

#[derive(Clone)]
pub struct Recipe {
    name: String,
    grammar: &'static Grammar,
    /// The choices before the change.
    pub choices: Choices,
    /// The choices that are different after the change.
    pub edits: Choices,
    /// Further edits that only rewrite the code in an equivalent way, so they must not affect the
    /// result.
    pub spellings: Choices,
}

impl Recipe {
    /// Generates the recipe for a name such as `outputs-17`, which consists of a family and a seed.
    pub fn generate(name: &str) -> Self {
        let (family, seed) = name.split_once('-').unwrap();
        let mut random = Random(seed.parse().unwrap());
        loop {
            if let Some(recipe) = Self::draw(name, &FAMILIES[family], &mut random)
                && recipe.to_case().is_some()
            {
                return recipe;
            }
        }
    }

    /// Makes one attempt at a random recipe, which fails if the parts turn out to be incompatible.
    /// Expanding the recipe makes its choices, and reveals which ones are available to edit.
    fn draw(name: &str, grammar: &'static Grammar, random: &mut Random) -> Option<Self> {
        let mut recipe = Self {
            name: name.to_owned(),
            grammar,
            choices: Choices::new(),
            edits: Choices::new(),
            spellings: Choices::new(),
        };
        let used = expand(&mut recipe, Revision::Before, Some(random))?.used_choices;
        recipe.edits = recipe.draw_edits(&used, random, |slot| slot.edit_weight)?;
        let used = expand(&mut recipe, Revision::After, Some(random))?.used_choices;
        recipe.spellings = recipe.draw_edits(&used, random, |slot| slot.is_spelling.into())?;
        Some(recipe)
    }

    /// Picks different parts for one to three of `choices`, favoring slots with a higher `weight`.
    fn draw_edits(
        &self,
        choices: &BTreeSet<String>,
        random: &mut Random,
        weight: fn(&Slot) -> usize,
    ) -> Option<Choices> {
        let weights = (choices.iter()).map(|choice| (choice, weight(self.grammar.slot(choice))));
        let mut edits = Choices::new();
        for _ in 0..=random.below(3) {
            let choice = random.pick_weighted(weights.clone())?;
            let current = self.edits.get(choice).or(self.choices.get(choice));
            let slot = self.grammar.slot(choice);
            let part = slot.draw(random, Revision::After, current.copied())?;
            edits.insert(choice.clone(), part);
        }
        Some(edits)
    }

    /// Returns the part for a choice, picking and remembering one if the choice hasn't been made
    /// yet. Without `random`, that is the first part, which is the simplest.
    pub fn choose(
        &mut self,
        choice: &str,
        revision: Revision,
        random: Option<&mut Random>,
    ) -> &'static Part {
        let slot = self.grammar.slot(choice);
        if revision == Revision::After
            && let Some(index) = self.edits.get(choice)
        {
            return &slot.parts[*index];
        }
        let entry = self.choices.entry(choice.to_owned());
        &slot.parts[*entry.or_insert_with(|| match random {
            Some(random) => slot.draw(random, Revision::Before, None).unwrap(),
            None => 0,
        })]
    }

    /// Expands the recipe into files. Returns `None` if the parts are incompatible, or if the edits
    /// don't change any file.
    pub fn to_case(&self) -> Option<Case> {
        let mut recipe = self.clone();
        let mut before = expand(&mut recipe, Revision::Before, None)?.files;
        let mut after = expand(&mut recipe, Revision::After, None)?.files;
        recipe.edits.extend(self.spellings.clone());
        let mut respelled = expand(&mut recipe, Revision::After, None)?.files;
        // Hidden files are only given to the real tools. gantrycd-ls couldn't notice a change to
        // one, so they must be the same in every revision.
        let mut hidden = after.clone();
        hidden.extend(before.clone());
        hidden.retain(|path, _| is_hidden(path));
        for files in [&mut before, &mut after, &mut respelled] {
            files.extend(hidden.clone());
        }
        if before == after {
            return None;
        }
        Some(Case {
            name: self.name.clone(),
            description: self.to_string(),
            before,
            after,
            respelled,
        })
    }
}

/// Lists the edits as `CHOICE>PART`, the choices that aren't the simplest part as `CHOICE=PART`,
/// and the equivalent spellings as `CHOICE~PART`.
impl fmt::Display for Recipe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts = self.choices.clone();
        parts.retain(|_, index| *index > 0);
        let mut words: Vec<String> = Vec::new();
        for (sign, choices) in [('>', &self.edits), ('=', &parts), ('~', &self.spellings)] {
            for (choice, index) in choices {
                let part = &self.grammar.slot(choice).parts[*index].name;
                words.push(format!("{}{sign}{part}", choice.trim_start_matches('/')));
            }
        }
        f.write_str(&words.join(" "))
    }
}
