//! Evaluates Terragrunt's `feature` blocks and references such as `feature.NAME.value`.
//!
//! `--feature` can override a feature's default, just as `-var` can override a variable's, so a
//! default isn't a certain value. A unit that reads one is therefore evaluated twice: first with
//! the defaults unknown, and then with them applied. The parts that determine what an apply
//! destroys come from the first pass.

use gantrycd_language::eval::{Value, ValueData, ValueOrigin};

use super::file::label;
use super::scope::FileScope;
use super::sections::Sections;

/// The environment variable that overrides features, in the format `NAME=VALUE,NAME=VALUE`.
const FEATURE_VARIABLE: &str = "TG_FEATURE";

/// How the current evaluation treats the defaults of `feature` blocks.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum FeatureDefaults {
    /// Defaults are treated as unknown, and no expression has needed one so far.
    #[default]
    Unread,
    /// Defaults are treated as unknown, but an expression needed one, so a second pass is required.
    Needed,
    /// Defaults are applied, because this is the second pass.
    Used,
}

impl FileScope<'_> {
    /// Evaluates and merges a unit's sections. Feature defaults aren't applied to its source,
    /// generated files, extra arguments or hooks, because these determine what an apply destroys.
    pub fn unit_sections(&self, autoinclude: Option<Sections>) -> Sections {
        let certain = self.merged_sections(autoinclude.clone());
        if self.context.feature_defaults.get() != FeatureDefaults::Needed {
            return certain;
        }
        self.context.feature_defaults.set(FeatureDefaults::Used);
        let with_defaults = self.sibling(self.file.clone()).merged_sections(autoinclude);
        Sections {
            source: certain.source,
            generate: certain.generate,
            extra_arguments: certain.extra_arguments,
            inputs_without_defaults: certain.inputs,
            hooks: certain.hooks,
            may_omit_files: certain.may_omit_files,
            gap: certain.gap,
            ..with_defaults
        }
    }

    /// Returns the value of `feature.NAME.value`, or `None` if it is unknown.
    pub(super) fn feature(&self, name: &str) -> Option<Value> {
        let default = self.feature_default(name)?;
        let given = self.context.environment_variable(FEATURE_VARIABLE);
        if let Some(text) = given.and_then(|list| find_assignment(list, name)) {
            return parse_feature(text, default);
        }
        let defaults = &self.context.feature_defaults;
        if defaults.get() == FeatureDefaults::Used {
            return Some(default);
        }
        defaults.set(FeatureDefaults::Needed);
        None
    }

    /// Evaluates the `default` of a `feature` block. A unit also sees the features of the files
    /// that it includes.
    fn feature_default(&self, name: &str) -> Option<Value> {
        let mut features = self.file.body.blocks("feature");
        let Some(feature) = features.find(|block| label(block) == name) else {
            return self
                .includes()
                .iter()
                .rev()
                .find_map(|it| it.scope.as_ref()?.feature_default(name));
        };
        let mut attributes = feature.body.attributes.iter();
        self.evaluate_once(attributes.find(|it| *it.name.text == *"default")?)
    }
}

/// Returns the last value assigned to `name` in a comma-separated list of `NAME=VALUE` pairs.
fn find_assignment<'a>(list: &'a str, name: &str) -> Option<&'a str> {
    let mut assignments = list.rsplit(',').filter_map(|it| it.split_once('='));
    assignments.find_map(|(key, value)| (key.trim() == name).then(|| value.trim()))
}

/// Converts a user-supplied string to a feature's value. Like Terragrunt, we only parse the string
/// if the default is a `bool`. Returns `None` if it isn't a valid `bool` in that case, or if the
/// default is unknown.
fn parse_feature(text: &str, default: Value) -> Option<Value> {
    let value = match (&default.data, text) {
        (ValueData::Bool(_), "1" | "t" | "T" | "true" | "True" | "TRUE") => Value::bool(true),
        (ValueData::Bool(_), "0" | "f" | "F" | "false" | "False" | "FALSE") => Value::bool(false),
        (ValueData::Bool(_) | ValueData::Unknown(_), _) => return None,
        _ => Value::text(text),
    };
    Some(Value {
        origin: default.origin.map(|it| ValueOrigin::computed(it.location)),
        ..value
    })
}
