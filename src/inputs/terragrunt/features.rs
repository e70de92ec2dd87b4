//! Evaluates `feature` blocks.
//!
//! `--feature` can override the default of a feature, as `-var` overrides that of a variable. So a
//! unit that reads a default is evaluated twice: without the defaults, and with them.

use gantrycd_language::eval::{Value, ValueData, ValueOrigin};

use super::file::label;
use super::scope::FileScope;
use super::sections::Sections;

/// The environment variable that sets features: `NAME=VALUE,NAME=VALUE`.
const FEATURE_VARIABLE: &str = "TG_FEATURE";

/// The role of the features' defaults in an evaluation.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum FeatureDefaults {
    /// They are unknown, and no expression has read one.
    #[default]
    Unread,
    /// They are unknown, and an expression has read one.
    Needed,
    Used,
}

impl FileScope<'_> {
    /// The merged sections of a unit. Defaults do not count for its source, its generated files and
    /// its options, because these decide what an apply destroys.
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

    /// The value of `feature.NAME.value`. `None` if it is unknown.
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

/// The last value that a list of assignments gives to a name.
fn find_assignment<'a>(list: &'a str, name: &str) -> Option<&'a str> {
    let mut assignments = list.rsplit(',').filter_map(|it| it.split_once('='));
    assignments.find_map(|(key, value)| (key.trim() == name).then(|| value.trim()))
}

/// Converts the text that the user passes for a feature to its value. Terragrunt converts the text
/// only for a feature whose default is a `bool`.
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
