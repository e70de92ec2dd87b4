//! Reads `gantrycd.hcl` and the settings of an editor.

use std::path::Path;

use serde_json::Value as Json;

use crate::base::text::nearest::nearest;
use crate::base::text::{Source, Span};
use crate::inputs::config::ConfigFile;
use crate::language::eval::{Location, json_to_value};

use super::keys::{SettingsKeys, SettingsSource};
use super::stack_blocks::check_stack_label;
use super::tree::read_valid_items;
use super::validate::merge_settings;
use super::variables::FileVariables;
use super::{Settings, SettingsMap, SettingsProblem, SettingsValidator, StackName};

impl Settings {
    /// Reads the valid settings of `gantrycd.hcl`.
    pub(crate) fn read_file(file: &ConfigFile) -> Self {
        Self {
            file_variables: FileVariables::read(file),
            ..Self::validate_file(file, &[], None).0
        }
    }

    /// Finds the mistakes in `gantrycd.hcl`, except for those in [`ConfigFile::syntax_errors`]. This
    /// is a later step, because the settings decide which `stacks` exist.
    pub(crate) fn find_problems(
        file: &ConfigFile,
        check_codes: &'static [&'static str],
        stacks: &[StackName],
    ) -> Vec<SettingsProblem> {
        Self::validate_file(file, check_codes, Some(stacks)).1
    }

    /// Like [`Self::find_problems`], but accepts the names of all stacks.
    pub(crate) fn has_problems(file: &ConfigFile, check_codes: &'static [&'static str]) -> bool {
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

    /// Reads the settings of an editor. Also returns a sentence for each mistake in them.
    pub(crate) fn read_editor(
        json: &Json,
        check_codes: &'static [&'static str],
    ) -> (Self, Vec<String>) {
        // Neovim writes an empty object as `[]`.
        if !json.is_object() && !json.as_array().is_some_and(Vec::is_empty) {
            let message = format!("The settings must be an object, not `{json}`.");
            return (Self::default(), vec![message]);
        }
        // As in a file of variables, each property is an argument, and no string is a template.
        let path = Path::new("editor.tfvars.json");
        let file = ConfigFile::parse(path.into(), Source::new(&json.to_string()));
        let body = file.top_level();
        let keys = SettingsKeys::new(SettingsSource::Editor, check_codes);
        let mut validator = SettingsValidator::new(&file, SettingsSource::Editor);
        let mut settings = Self::from_values(validator.read_body(keys, &body));
        settings.locations = validator.spans.into_keys().map(|it| (it, None)).collect();
        let variables = json.get("variables").map(json_to_value);
        settings.variables =
            variables.map_or_else(Default::default, |value| value.entries().into());
        let errors = file.syntax_errors().iter();
        let errors = errors.map(|error| format!("The settings are ignored: {error}."));
        let messages = validator.problems.iter().map(SettingsProblem::message);
        (settings, errors.chain(messages).collect())
    }

    /// Whether JSON from a client is meant for gantrycd: it has one of the keys, perhaps misspelt.
    pub(crate) fn are_meant(json: &Json) -> bool {
        let keys = SettingsKeys::new(SettingsSource::Editor, &[]);
        let mut names = json
            .as_object()
            .into_iter()
            .flat_map(|object| object.keys());
        names.any(|name| nearest(name, keys.iter().map(|(known, _)| known)).is_some())
    }

    /// These settings with those of an editor, which win key by key.
    pub(crate) fn with_editor(mut self, editor: &Settings) -> Self {
        merge_settings(&mut self.values, editor.values.clone());
        self.locations.extend(editor.locations.clone());
        Self {
            variables: editor.variables.clone(),
            file_variables: self.file_variables,
            locations: self.locations,
            ..Self::from_values(self.values)
        }
    }

    /// Fills the typed settings from valid values.
    fn from_values(values: SettingsMap) -> Self {
        let settings = hcl::from_value(hcl::Value::Object(values.clone()));
        debug_assert!(settings.is_ok(), "{settings:?}");
        let mut settings: Self = settings.unwrap_or_default();
        settings.states.stack_blocks = settings.stack.clone();
        settings.values = values;
        settings
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::fixture::Fixture;
    use crate::inputs::settings::tests::named;
    use crate::inputs::settings::{SeveritySetting, Tool, keys};

    #[test]
    fn a_syntax_error_disables_only_its_own_block() {
        let before = "# é\nchecks {\n  syntax = \"off\"\n}\nstates {\n  parallelism = ";
        let after = "\n  timeout_seconds = 5\n}\nstack \"a\" {\n  tool = \"tofu\"\n}\n";
        let read = |value: &str| {
            let text = format!("#- gantrycd.hcl\n{before}{value}{after}");
            let snapshot = Fixture::new(&text).snapshot();
            let settings = Settings::merged(&snapshot, &Settings::default());
            let severity = settings.check("syntax").and_then(|it| it.severity);
            assert_eq!(severity, Some(SeveritySetting::Off), "{value}");
            assert_eq!(
                settings.states.tool(named("a")),
                Some(Tool::Tofu),
                "{value}"
            );
            settings.states.timeout().as_secs()
        };
        assert_eq!(read("8"), 5);
        assert_eq!(read("\"é\""), 5, "a wrong value disables nothing else");
        for broken in [
            "",
            ")",
            "\"",
            "\"é",
            "8 8",
            "{",
            "${",
            "= 1",
            &format!("{}1{}", "[for x in ".repeat(10_000), ": x]".repeat(10_000)),
            "8\n  timeout_seconds = 9",
        ] {
            assert_eq!(read(broken), keys::TIMEOUT_SECONDS, "{broken}");
        }
    }

    #[test]
    fn a_repeated_key_of_an_object_is_reported() {
        let text = "#- gantrycd.hcl\nchecks {\n  syntax = { severity = \"off\", severity = \"hint\" }\n}\n";
        let findings =
            crate::engine::checks::run(&Fixture::new(text).snapshot(), &Settings::default());
        let [finding] = &findings[..] else {
            panic!("{findings:#?}");
        };
        assert!(
            finding.message().starts_with("`severity` is set twice"),
            "{finding:#?}"
        );
    }

    #[test]
    fn a_repeated_environment_variable_is_no_mistake() {
        let text = "#- gantrycd.hcl\nenvironment = { A = \"1\", A = \"2\" }\n";
        let snapshot = Fixture::new(text).snapshot();
        assert!(crate::engine::checks::run(&snapshot, &Settings::default()).is_empty());
        assert_eq!(snapshot.settings().environment("a")["A"], "2");
    }

    #[test]
    fn escapes_in_labels_and_texts_are_decoded() {
        let text = r#"#- gantrycd.hcl
environment = { A = "$${b} \u00e9\n" }
stack "a\\[\u00e9" { tool = "tofu" }
"#;
        let snapshot = Fixture::new(text).snapshot();
        let settings = snapshot.settings();
        assert_eq!(settings.environment("a")["A"], "${b} é\n");
        assert_eq!(settings.states.tool(named("a[é")), Some(Tool::Tofu));
        assert!(settings.location("environment.A").is_some());
        assert!(settings.location("stack.a\\[é.tool").is_some());
    }

    #[test]
    fn empty_tables_of_lua_are_valid() {
        for json in [
            json!([]),
            json!({ "checks": [], "states": [], "variables": [], "codeLens": [], "inlayHints": [] }),
            json!({ "checks": { "lonely-realm": [] } }),
            json!({ "checks": { "lonely-realm": { "exclude": [] } } }),
        ] {
            let (_, messages) = Settings::of_editor(&json);
            assert_eq!(messages, [""; 0], "{json}");
        }
    }

    #[test]
    fn code_lenses_and_inlay_hints_can_be_turned_on_and_off() {
        let shown = |json: Json| {
            let (settings, messages) = Settings::of_editor(&json);
            let shown = (settings.shows_code_lenses(), settings.shows_inlay_hints());
            (shown, messages.concat())
        };
        let fine = |code_lens, inlay_hints| ((code_lens, inlay_hints), String::new());
        assert_eq!(shown(json!({})), fine(true, false));
        let other = json!({ "codeLens": { "enable": false }, "inlayHints": { "enable": true } });
        assert_eq!(shown(other), fine(false, true));
        let unset = json!({ "codeLens": { "enable": null }, "inlayHints": {} });
        assert_eq!(shown(unset), fine(true, false));
        for (json, message) in [
            (
                json!({ "codeLens": { "enable": "off" } }),
                "`enable` has an invalid value: it takes true or false, not \"off\". It is ignored.",
            ),
            (
                json!({ "codeLens": false }),
                "`codeLens` has an invalid value: it takes an object, not `false`. It is ignored.",
            ),
            (
                json!({ "inlayHints": { "enabled": true } }),
                "`inlayHints` has no key `enabled`: did you mean `enable`? It is ignored.",
            ),
        ] {
            assert_eq!(shown(json), ((true, false), message.to_owned()));
        }
    }

    #[test]
    fn mistakes_in_editor_settings_are_reported_and_the_rest_applies() {
        let (settings, messages) = Settings::of_editor(&json!({
            "check": {},
            "checks": {
                "private": "off",
                "sintax": "off",
                "syntax": "warn",
                "untaggable-type": { "severity": 4, "exclude": ["[", "a/**"] },
                "malformed-realm": "hint",
            },
            "stack": {},
            "states": { "external": {}, "max_age_days": 7, "parallelism": 0, "refresh_on_save": 1 },
            "variables": ["a"],
        }));
        let expected = [
            "There is no setting `check`: did you mean `checks`? It is ignored.",
            "There is no check `private`. It is ignored.",
            "There is no check `sintax`: did you mean `syntax`? It is ignored.",
            "`syntax` has an invalid value: it takes \"off\", \"hint\", \"information\", \"warning\" or \"error\", or an \
             object with `severity` and `exclude`, not \"warn\": did you mean \"warning\"? It is \
             ignored.",
            "\"[\" is not a valid glob: unclosed character class; missing ']'. The other globs still apply.",
            "`severity` has an invalid value: it takes \"off\", \"hint\", \"information\", \"warning\" or \"error\", not \
             `4`. It is ignored.",
            "`stack` can only be set in gantrycd.hcl. It is ignored.",
            "`external` can only be set in gantrycd.hcl. It is ignored.",
            "`parallelism` has an invalid value: it takes a whole number from 1 upward, not `0`. It is ignored.",
            "`refresh_on_save` has an invalid value: it takes true or false, not `1`. It is ignored.",
            "`variables` has an invalid value: it takes an object of names and constant values, not `[\"a\"]`. It is ignored.",
        ];
        assert_eq!(messages.join("\n"), expected.join("\n"));
        assert_eq!(settings.states.max_age_days, Some(7));
        assert_eq!(settings.states.parallelism, keys::PARALLELISM);
        let severity = settings.check("malformed-realm").unwrap().severity;
        assert_eq!(severity, Some(SeveritySetting::Hint));
        let exclude = settings.check("untaggable-type").unwrap().exclude.as_ref();
        assert_eq!(exclude.unwrap().texts, ["a/**"]);

        for json in [json!(7), json!([1]), json!("off")] {
            let (_, messages) = Settings::of_editor(&json);
            let message = format!("The settings must be an object, not `{json}`.");
            assert_eq!(messages, [message]);
        }
        let (_, messages) = Settings::of_editor(&json!({ "checks": true }));
        assert_eq!(
            messages,
            ["`checks` has an invalid value: it takes an object, not `true`. It is ignored."]
        );
    }
}
