//! Has the real provider plan many different changes (*trials*) to one argument, and records which
//! of them force replacement.
//!
//! The argument is assumed to always force replacement until a trial raises a *doubt*, in which
//! case `replaces.json` marks it `may`. An [`Outcome`] is `Some(true)` for a replacement,
//! `Some(false)` for a plan without one, and `None` if the provider rejects the change.
//!
//! The trials draw on the argument's sample values, such as an enum's members or the made-up
//! strings in `TEXTS`. A *written* value is in the configuration, and a *recorded* one in the
//! state.

use anyhow::Result;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::configs::{Argument, TEXTS};
use crate::planner::{Outcome, Planner};
use crate::schema::{Kind, Scalar};
use crate::value::{self, UNKNOWN};

/// The maximum number of values with which to try setting and removing an argument.
const MAX_VALUES: usize = 12;

/// The maximum number of values with which to try adding the argument's block.
const MAX_NEW_BLOCK_VALUES: usize = 4;

/// The prefix of [`Traits::doubt`] when the provider rejects every change to the argument.
pub const REFUSED: &str = "refused: ";

/// What the trials found out about an argument that can force replacement.
#[derive(Serialize, Deserialize)]
pub struct Traits {
    /// Why the argument is marked `may` rather than certain to force replacement. This usually
    /// describes the first trial that didn't force it.
    pub doubt: Option<String>,
    pub kind: Kind,
    /// Whether the provider chooses the value if the argument is omitted.
    pub is_computed: bool,
    pub is_enumeration: bool,
    pub default: Json,
    /// Whether a value that is only known after the apply forces replacement.
    pub replaces_if_unknown: bool,
    pub replaces_if_removed: bool,
    /// Whether adding the block that contains the argument forces replacement.
    pub replaces_in_new_block: bool,
    /// Whether removing an element from the list forces replacement.
    pub replaces_if_element_is_lost: bool,
}

impl Traits {
    /// Whether the provider rejected every change to the argument.
    pub fn is_refused(&self) -> bool {
        self.doubt
            .as_ref()
            .is_some_and(|it| it.starts_with(REFUSED))
    }

    /// Creates traits from the schema alone, before any trials have run.
    pub fn new(argument: &Argument) -> Self {
        Self {
            doubt: None,
            kind: argument.kind,
            is_computed: argument.is_computed,
            is_enumeration: argument.is_enumeration,
            default: Json::Null,
            replaces_if_unknown: false,
            replaces_if_removed: false,
            replaces_in_new_block: false,
            replaces_if_element_is_lost: false,
        }
    }
}

/// Runs every trial on one argument.
pub fn run(planner: &mut Planner, argument: &Argument) -> Result<Traits> {
    let mut trials = Trials {
        planner,
        argument,
        path: &argument.path,
        traits: Traits::new(argument),
    };
    trials.change_value()?;
    trials.keep_value()?;
    trials.make_unknown()?;
    trials.change_length()?;
    trials.set_and_remove()?;
    trials.add_block()?;
    trials.repeat_block()?;
    trials.respell()?;
    trials.change_among_other_settings()?;
    Ok(trials.traits)
}

/// Whether the provider accepted at least one change, and every accepted change forces replacement.
fn all_replace(outcomes: &[Outcome]) -> bool {
    outcomes.contains(&Some(true)) && !outcomes.contains(&Some(false))
}

struct Trials<'a, 'planner> {
    planner: &'a mut Planner<'planner>,
    argument: &'a Argument,
    path: &'a str,
    traits: Traits,
}

impl Trials<'_, '_> {
    /// Marks the argument as `may` if `condition` holds. `reason` is a short label for the trial,
    /// which appears in the probe's saved results. Only the first is kept.
    fn doubt_if(&mut self, condition: bool, reason: &str) {
        if condition {
            self.traits.doubt.get_or_insert_with(|| reason.to_owned());
        }
    }

    /// Builds the smallest configuration that sets the argument to `content`. Null omits it.
    fn config(&self, content: &Json) -> Json {
        self.planner.config(self.path, content)
    }

    /// Plans changing the argument from `old` to `new`.
    fn change(&mut self, old: &Json, new: &Json) -> Result<Outcome> {
        let (old, new) = (self.config(old), self.config(new));
        self.planner.edit_replaces(self.path, &old, &new)
    }

    /// Tries every pair of sample values, in both directions.
    fn change_value(&mut self) -> Result<()> {
        let values = self.argument.few_values();
        let mut outcomes = Vec::new();
        for old in &values {
            for new in values.iter().filter(|new| *new != old) {
                outcomes.push(self.change(old, new)?);
            }
        }
        self.doubt_if(!all_replace(&outcomes), "a pair of values");
        Ok(())
    }

    /// Checks that the state stores the configured value as is, since gantrycd-ls compares the two,
    /// and that an unchanged value doesn't force replacement.
    fn keep_value(&mut self) -> Result<()> {
        let normal = |content: &Json| content.to_string().to_lowercase().replace(' ', "");
        let configs = &self.planner.configs;
        // `extended` marks a list to which the provider is known to add an element of its own.
        let is_extended = (configs.hints).adds_trait("extended", configs.type_name, self.path);
        for written in self.argument.few_values() {
            let state = self.planner.create(&self.config(written))?;
            let recorded = value::first(&state, self.path);
            let is_rewritten = !value::is_empty(written) && normal(recorded) != normal(written);
            self.doubt_if(is_rewritten && !is_extended, "the state has another value");
        }
        let written = self.argument.last_value();
        let outcome = self.change(written, written)?;
        self.doubt_if(outcome == Some(true), "no change");
        Ok(())
    }

    /// Repeats a change in different contexts, because one argument can disable another. First
    /// enables all other booleans, and then also sets each enum to its last value. Other strings
    /// stay unset, because many of them are mutually exclusive.
    fn change_among_other_settings(&mut self) -> Result<()> {
        let block = value::split(self.path).0;
        let mut others = self.planner.configs.arguments("");
        if !block.is_empty() {
            others.extend(self.planner.configs.arguments(block));
        }
        others.retain(|other| other.path != self.path);
        for (has_enumerations, reason) in [(false, "other switches"), (true, "other enumerations")]
        {
            let chosen = others.iter().filter(|other| {
                other.kind.scalar == Scalar::Switch || has_enumerations && other.is_enumeration
            });
            let settings = Vec::from_iter(chosen.map(|it| (&*it.path, it.last_value())));
            let [old, new] = [self.argument.first_value(), self.argument.last_value()].map(|own| {
                let settings = [&settings[..], &[(self.path, own)]].concat();
                self.planner.configs.build(block, &settings)
            });
            let outcome = self.planner.edit_replaces(self.path, &old, &new)?;
            self.doubt_if(outcome == Some(false), reason);
        }
        Ok(())
    }

    /// Changes the value, or a list's element, to one that is only known after the apply.
    fn make_unknown(&mut self) -> Result<()> {
        if self.argument.kind.scalar == Scalar::Switch {
            return Ok(());
        }
        let old = self.argument.last_value();
        let whole = self.change(old, &json!(UNKNOWN))?;
        let element = self.change(old, &self.argument.wrap(UNKNOWN))?;
        self.traits.replaces_if_unknown = [whole, element] == [Some(true); 2];
        let is_single = !self.argument.kind.is_list;
        self.doubt_if(is_single && whole == Some(false), "an unknown value");
        Ok(())
    }

    /// Adds an element to a list, and removes it again.
    fn change_length(&mut self) -> Result<()> {
        if !self.argument.kind.is_list {
            return Ok(());
        }
        let short = self.argument.first_value();
        let long = json!([short[0], self.argument.last_value()[0]]);
        let outcome = self.change(short, &long)?;
        self.doubt_if(outcome == Some(false), "a further element");
        self.traits.replaces_if_element_is_lost = self.change(&long, short)? == Some(true);
        Ok(())
    }

    /// Sets and removes an optional argument. This tries many values, because a provider may treat
    /// one of them as equivalent to omitting the argument.
    fn set_and_remove(&mut self) -> Result<()> {
        if self.argument.is_required {
            return Ok(());
        }
        let default = self.planner.default(self.path)?;
        self.traits.default = default.clone().into();
        let (mut settings, mut removals) = (Vec::new(), Vec::new());
        for written in self.values_besides_default().iter().take(MAX_VALUES) {
            settings.push(self.change(&Json::Null, written)?);
            removals.push(self.change(written, &Json::Null)?);
        }
        self.doubt_if(settings.contains(&Some(false)), "a first value");
        self.traits.replaces_if_removed = default.is_some() && all_replace(&removals);
        Ok(())
    }

    /// Returns the sample values that differ from the default, ignoring case and treating all empty
    /// values as equal.
    fn values_besides_default(&self) -> Vec<Json> {
        let normal = |content: &Json| {
            (!value::is_empty(content)).then(|| content.to_string().to_lowercase())
        };
        let mut values = self.argument.values.clone();
        values.retain(|it| normal(it) != normal(&self.traits.default));
        values
    }

    /// Adds the optional block that contains the argument, and then does the same for its parent
    /// block.
    fn add_block(&mut self) -> Result<()> {
        let inner = value::split(self.path).0;
        let mut outcomes = Vec::new();
        for block in [inner, value::split(inner).0] {
            let nested = self.planner.configs.schema.nested(block);
            if nested.is_some_and(|nested| nested.min_items == 0) {
                let old = self.planner.config(block, &json!([]));
                for written in self
                    .values_besides_default()
                    .iter()
                    .take(MAX_NEW_BLOCK_VALUES)
                {
                    let new = self.config(written);
                    outcomes.push(self.planner.edit_replaces(self.path, &old, &new)?);
                }
            }
        }
        self.traits.replaces_in_new_block = all_replace(&outcomes);
        Ok(())
    }

    /// Adds a second block with a different value, which looks to gantrycd-ls just like changing
    /// the value in the first block.
    fn repeat_block(&mut self) -> Result<()> {
        let inner = value::split(self.path).0;
        for block in [inner, value::split(inner).0] {
            let nested = self.planner.configs.schema.nested(block);
            if nested.is_some_and(|nested| nested.max_items != 1) {
                let old = self.config(self.argument.first_value());
                let mut new = self.config(self.argument.last_value());
                let both = [&old, &new].map(|config| &value::first(config, block)[0]);
                let both = json!(both);
                self.planner.configs.set(&mut new, block, &both);
                let outcome = self.planner.edit_replaces(self.path, &old, &new)?;
                self.doubt_if(outcome == Some(false), "a second block");
            }
        }
        Ok(())
    }

    /// Checks whether the provider ignores a different spelling in the state, as when the cloud
    /// returns `5.7.38` for a configured `5.7`.
    fn respell(&mut self) -> Result<()> {
        if self.argument.kind.scalar != Scalar::Text {
            return Ok(());
        }
        let configs = &self.planner.configs;
        // `hints.json` lists known pairs of spellings. `wrap` puts one in a list if the argument
        // takes a list.
        let spellings = configs.hints.spellings.iter();
        let spellings = spellings.filter(|it| it.arguments.matches(configs.type_name, self.path));
        let mut pairs = Vec::from_iter(spellings.map(|it| (it.recorded.clone(), &*it.written)));
        // For a free-form string, also try a suffix like that of a more precise version number.
        if *self.argument.first_value() == self.argument.wrap(TEXTS[0]) {
            pairs.push((format!("{}.1", TEXTS[0]), TEXTS[0]));
        }
        for (recorded, written) in pairs {
            let reason = format!("{recorded} as {written}");
            let config = self.config(&self.argument.wrap(written));
            let mut prior = self.planner.create(&config)?;
            let recorded = self.argument.wrap(recorded);
            self.planner.configs.set(&mut prior, self.path, &recorded);
            let outcome = self.planner.replaces(self.path, &prior, &config)?;
            self.doubt_if(outcome == Some(false), &reason);
        }
        Ok(())
    }
}
