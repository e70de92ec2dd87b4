//! Builds `Settings` from `gantrycd.hcl` or from the JSON that an editor sends, and merges the two.
//!
//! Both sources go through `SettingsValidator`, which drops and reports invalid values so that one
//! mistake doesn't discard the other settings. The remaining values are deserialized with serde.

use std::path::Path;
use std::sync::Arc;

use gantrycd_base::text::nearest::nearest;
use gantrycd_base::text::{Source, Span};
use gantrycd_language::eval::{Location, json_to_value};
use serde_json::Value as Json;

use crate::config::ConfigFile;

use super::keys::{SettingsKeys, SettingsSource};
use super::stack_blocks::check_stack_label;
use super::tree::read_valid_items;
use super::validate::merge_settings;
use super::variables::FileVariables;
use super::{Settings, SettingsMap, SettingsProblem, SettingsValidator, StackName};

impl Settings {
    /// Reads `gantrycd.hcl`, skipping any invalid settings. Use [`Self::find_problems`] to report
    /// those.
    pub fn read_file(file: &ConfigFile) -> Self {
        Self {
            file_variables: FileVariables::read(file),
            ..Self::validate_file(file, &[], None).0
        }
    }

    /// Turns these into the settings of a repository nested at directory `base` in a larger
    /// workspace, layered on top of `outer`.
    pub(crate) fn nested_at(mut self, base: Box<str>, outer: Option<&Arc<Self>>) -> Self {
        self.stack.base = Some(base);
        self.states.stack_blocks = self.stack.clone();
        self.stack.outer = outer.map(|outer| Box::new(outer.stack.clone()));
        self.outer = outer.cloned();
        self
    }

    /// Finds the mistakes in `gantrycd.hcl`, other than its [`ConfigFile::syntax_errors`].
    ///
    /// This is separate from reading the file because `stack` labels are checked against `stacks`,
    /// which can only be discovered once the settings are known.
    pub fn find_problems(
        file: &ConfigFile,
        check_codes: &'static [&'static str],
        stacks: &[StackName],
    ) -> Vec<SettingsProblem> {
        Self::validate_file(file, check_codes, Some(stacks)).1
    }

    /// Whether [`Self::find_problems`] would report anything, without checking that `stack` labels
    /// match a stack.
    pub fn has_problems(file: &ConfigFile, check_codes: &'static [&'static str]) -> bool {
        !Self::validate_file(file, check_codes, None).1.is_empty()
    }

    fn validate_file(
        file: &ConfigFile,
        check_codes: &'static [&'static str],
        stacks: Option<&[StackName]>,
    ) -> (Self, Vec<SettingsProblem>) {
        let body = read_valid_items(file);
        let keys = SettingsKeys::new(SettingsSource::File, check_codes);
        let mut validator = SettingsValidator::new(file, SettingsSource::File);
        let mut settings = Self::from_values(validator.read_body(keys, &body));
        let locate = |(path, span): (String, Span)| (path, Some(Location::new(&file.path, span)));
        settings.locations = validator.spans.into_iter().map(locate).collect();
        let mut problems = validator.problems;
        if let Some(stacks) = stacks {
            let labels = validator.stack_labels.into_iter();
            problems.extend(labels.filter_map(|it| check_stack_label(file.source(), it, stacks)));
        }
        (settings, problems)
    }

    /// Reads an editor's settings, and returns them with a message for each mistake.
    pub fn read_editor(json: &Json, check_codes: &'static [&'static str]) -> (Self, Vec<String>) {
        // Neovim serializes an empty object as `[]`.
        if !json.is_object() && !json.as_array().is_some_and(Vec::is_empty) {
            let message = format!("The settings must be an object, not `{json}`.");
            return (Self::default(), vec![message]);
        }
        // Parse the JSON as a variable file, where every property is an attribute and strings
        // aren't templates.
        let path = Path::new("editor.tfvars.json");
        let file = ConfigFile::parse(path.into(), Source::new(&json.to_string()));
        let body = file.top_level();
        let keys = SettingsKeys::new(SettingsSource::Editor, check_codes);
        let mut validator = SettingsValidator::new(&file, SettingsSource::Editor);
        let mut settings = Self::from_values(validator.read_body(keys, &body));
        settings.locations = validator.spans.into_keys().map(|it| (it, None)).collect();
        let variables = json.get("variables").map(json_to_value);
        settings.variables = variables.map_or_default(|value| value.entries().into());
        let errors = file
            .syntax_errors()
            .iter()
            .map(|error| format!("The settings are ignored: {error}."));
        let messages = validator.problems.iter().map(SettingsProblem::message);
        (settings, errors.chain(messages).collect())
    }

    /// Whether JSON from an LSP client looks like gantrycd settings, meaning that at least one
    /// top-level key matches or resembles one of ours.
    pub fn looks_like_our_settings(json: &Json) -> bool {
        let keys = SettingsKeys::new(SettingsSource::Editor, &[]);
        let mut names = json
            .as_object()
            .into_iter()
            .flat_map(|object| object.keys());
        names.any(|name| nearest(name, keys.iter().map(|(known, _)| known)).is_some())
    }

    /// Merges in an editor's settings, which take precedence key by key.
    pub fn with_editor(mut self, editor: &Settings) -> Self {
        merge_settings(&mut self.values, editor.values.clone());
        self.locations.extend(editor.locations.clone());
        Self {
            variables: editor.variables.clone(),
            file_variables: self.file_variables,
            locations: self.locations,
            ..Self::from_values(self.values)
        }
    }

    /// Deserializes the typed settings from values that have already been validated.
    fn from_values(values: SettingsMap) -> Self {
        let settings = hcl::from_value(hcl::Value::Object(values.clone()));
        debug_assert!(settings.is_ok(), "{settings:?}");
        let mut settings: Self = settings.unwrap_or_default();
        settings.states.stack_blocks = settings.stack.clone();
        settings.values = values;
        settings
    }
}
