//! Builds a family of environments from the values that two revisions name for an input.
//!
//! ```hcl
//! locals {
//!   table = { dev = "orders-dev", prod = "orders", qa = "orders-qa" }[var.env] # `qa` is new
//! }
//! ```
//!
//! `dev` and `prod` are compared, and there can be no others. `qa` is a new environment, which has
//! nothing to lose.

use std::collections::BTreeSet;
use std::sync::Arc;

use gantrycd_base::versions::Versions;
use gantrycd_inputs::project::StackInput;
use gantrycd_language::eval::{Value, constant};
use gantrycd_plan::StackContext;
use gantrycd_plan::causes::{EnvironmentLabel, Input, NamedValues, OTHER_VALUE, list_choices};

use super::family::{Basis, Environment, Family, MAX_ENVIRONMENTS, assume};
use super::own_names::OwnNames;

/// The values that an input may have in both revisions.
pub(super) struct Choice {
    pub(super) input: Input,
    pub(super) named: BTreeSet<Arc<str>>,
    pub(super) rest: Rest,
}

/// What else an input may be, apart from the values that are compared.
#[derive(PartialEq, Eq)]
pub(super) enum Rest {
    /// Any other value fails the plan.
    Nothing,
    /// Values that the plan accepts, but that we can't tell to be environments.
    Skipped,
    /// The variable's default, which is `None` if it is edited or names no environment.
    Default(Option<Arc<str>>),
    Anything,
}

pub(super) fn list_open_choices(stacks: Versions<&StackContext>) -> Vec<Choice> {
    let Versions { mut old, mut new } = stacks.map(list_choices);
    let inputs: BTreeSet<_> = old.keys().chain(new.keys()).cloned().collect();
    let choices = inputs.into_iter().filter_map(|input| {
        let named = Versions {
            old: old.remove(&input).unwrap_or_default(),
            new: new.remove(&input).unwrap_or_default(),
        };
        Choice::new(input, &named, stacks.map(|it| &it.input))
    });
    choices.collect()
}

impl Choice {
    fn new(
        input: Input,
        named: &Versions<NamedValues>,
        stacks: Versions<&StackInput>,
    ) -> Option<Self> {
        let Versions { old, new } = named;
        let defaults = stacks.map(|it| read_default(it, &input));
        let is_new = match &input {
            Input::Variable(name) => !stacks.old.module()?.variables.contains(name),
            Input::Workspace => !stacks.old.names_workspace(),
        };
        let is_given = [stacks.old, stacks.new].iter().any(|it| match &input {
            Input::Variable(name) => is_known(it, name),
            Input::Workspace => it.known_workspace().is_some(),
        });
        let all = old.all.union(&new.all);
        if is_given || is_new && defaults.new.is_some() || all.clone().all(|it| is_switch(it)) {
            return None;
        }
        let is_allowed = |value: &&Arc<str>| {
            let mut lists = old.allowed.iter().chain(&new.allowed);
            lists.all(|it| it.contains(*value))
        };
        let is_added_or_retired = |value: &str| {
            new.keys.contains(value) && !old.all.contains(value) && (is_new || !old.keys.is_empty())
                || old.keys.contains(value) && !new.all.contains(value) && !new.keys.is_empty()
        };
        let (skipped, named): (BTreeSet<_>, BTreeSet<_>) = (all.filter(is_allowed).cloned())
            .partition(|it| is_switch(it) || is_added_or_retired(it));
        let rest = match defaults {
            _ if old.allowed.is_some() || new.allowed.is_some() => {
                if skipped.is_empty() {
                    Rest::Nothing
                } else {
                    Rest::Skipped
                }
            }
            Versions {
                old: Some(old),
                new: Some(new),
            } => {
                let text = new
                    .as_text()
                    .filter(|it| !is_switch(it) && old.as_text() == Some(it));
                Rest::Default(text.map(Arc::from))
            }
            _ => Rest::Anything,
        };
        Some(Self { input, named, rest })
    }
}

pub(super) fn build_value_family(basis: &Basis, Choice { input, named, rest }: &Choice) -> Family {
    let mut values = named.clone();
    if let Rest::Default(default) = rest {
        values.extend(default.clone());
    }
    let names = OwnNames::new(basis.sources.snapshot, basis.stacks.new, true);
    let is_narrowed = values.iter().any(|it| names.has(it));
    let values = names.select(values.into_iter(), |it| it);
    let labels = values.iter().take(MAX_ENVIRONMENTS);
    let labels = labels.map(|it| (EnvironmentLabel::Value(input.clone(), it.clone()), &**it));
    let other = (*rest == Rest::Anything && !is_narrowed).then(|| {
        let label = EnvironmentLabel::OtherValue(input.clone(), Vec::from_iter(named.clone()));
        (label, OTHER_VALUE)
    });
    let environments = labels.chain(other).map(|(label, value)| Environment {
        label,
        stacks: assume(basis.stacks, input, value),
        input_edits: basis.input_edits.clone(),
        may_change: true,
    });
    Family {
        environments: environments.collect(),
        is_exhaustive: *rest == Rest::Nothing && (1..=MAX_ENVIRONMENTS).contains(&values.len()),
    }
}

/// Whether a value only turns something on or off, and so names no environment.
fn is_switch(value: &str) -> bool {
    matches!(value, "" | "true" | "false")
}

/// Whether a variable is given a known value, rather than taking its default.
pub(super) fn is_known(stack: &StackInput, variable: &str) -> bool {
    (stack.input_variables.input(variable)).is_some_and(|it| it.is_known())
}

pub(super) fn read_default(stack: &StackInput, input: &Input) -> Option<Value> {
    let Input::Variable(name) = input else {
        return None;
    };
    let default = stack.module()?.variables.get(name)?.attribute("default")?;
    Some(constant(&default.value, &default.file.path))
}
