//! Reads `gantrycd.hcl` and the settings of an editor.

use hcl::edit::Ident;
use hcl::edit::parser::parse_body;
use hcl::edit::structure::{Attribute, Block, Body};
use serde_json::Value as Json;

use crate::base::text::Span;
use crate::base::text::nearest::nearest;
use crate::inputs::config::ConfigFile;
use crate::language::eval::json_to_value;
use crate::language::syntax::{ChunkKind, HclFile};

use super::keys::{SettingsKeys, SettingsSource, SettingsValue};
use super::validate::{SettingsProblem, SettingsValidator, merge_settings};
use super::variables::FileVariables;
use super::{Settings, StackName};

/// Parses all blocks and attributes that have no syntax error. The others are replaced with spaces,
/// so spans are those of the file. Reports blocks that only `hcl::edit` refuses.
fn parse_valid_items(file: &ConfigFile) -> (Body, Vec<SettingsProblem>) {
    let source = file.source();
    let errors = file.syntax_errors();
    // `hcl::edit` never gets text that our parser refuses: deep nesting could overflow its stack
    if errors.is_empty()
        && let Ok(body) = parse_body(source.text())
    {
        return (body, Vec::new());
    }
    let mut problems = Vec::new();
    let mut valid = String::new();
    for chunk in file.syntax().into_iter().flat_map(HclFile::chunks) {
        let text = source.slice(chunk.span);
        let mut starts = errors.iter().map(|error| error.span().start);
        if !starts.any(|start| chunk.span.touches(start)) {
            let Err(error) = parse_body(text) else {
                valid += text;
                continue;
            };
            if let ChunkKind::Block(_) = chunk.kind {
                let at = error.location().offset().min(text.len());
                let length = text[at..].chars().next().map_or(0, char::len_utf8);
                let span = Span::new(at, at + length).shifted(chunk.span.start);
                problems.push(SettingsProblem {
                    label: Some(error.message().to_owned()),
                    ..SettingsProblem::new(span, "Syntax error", "this block is ignored")
                });
            }
        }
        let blank = |byte| if byte == b'\n' { '\n' } else { ' ' };
        valid.extend(text.bytes().map(blank));
    }
    (parse_body(&valid).unwrap_or_default(), problems)
}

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
        let (body, problems) = parse_valid_items(file);
        let validator = SettingsValidator {
            file: Some(file),
            stacks,
            problems,
            ..SettingsValidator::default()
        };
        let keys = SettingsKeys::new(SettingsSource::File, check_codes);
        Self::validate(validator, keys, &body)
    }

    /// Reads the settings of an editor. Also returns a sentence for each mistake in them.
    pub(crate) fn read_editor(
        json: &Json,
        check_codes: &'static [&'static str],
    ) -> (Self, Vec<String>) {
        let keys = SettingsKeys::new(SettingsSource::Editor, check_codes);
        let Some(body) = editor_body(json, Some(keys)) else {
            let message = format!("The settings must be an object, not `{json}`.");
            return (Self::default(), vec![message]);
        };
        let (mut settings, problems) = Self::validate(SettingsValidator::default(), keys, &body);
        let variables = json.get("variables").map(json_to_value);
        settings.variables =
            variables.map_or_else(Default::default, |value| value.entries().into());
        let messages = problems.into_iter().map(|problem| problem.message());
        (settings, messages.collect())
    }

    fn validate(
        mut validator: SettingsValidator,
        keys: SettingsKeys,
        body: &Body,
    ) -> (Self, Vec<SettingsProblem>) {
        let values = validator.read_body("", keys, body);
        let mut settings = Self::from_values(values);
        settings.locations = validator.locations;
        (settings, validator.problems)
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
    fn from_values(values: hcl::Value) -> Self {
        let settings = hcl::from_value(values.clone());
        debug_assert!(settings.is_ok(), "{settings:?}");
        let mut settings: Self = settings.unwrap_or_default();
        settings.states.stack_blocks = settings.stack.clone();
        settings.values = values;
        settings
    }
}

/// The JSON settings of an editor as HCL. `None` if they are not an object. `keys` tells which
/// objects are blocks; within these there are no more blocks.
fn editor_body(json: &Json, keys: Option<SettingsKeys>) -> Option<Body> {
    let mut body = Body::new();
    // Neovim writes an empty object as `[]`
    if json.as_array().is_some_and(Vec::is_empty) {
        return Some(body);
    }
    for (name, value) in json.as_object()? {
        let ident = Ident::new_unchecked(name.as_str());
        let key = keys.and_then(|keys| keys.find(name));
        let is_block = key.is_some_and(|key| matches!(key.value, SettingsValue::Block(..)));
        if is_block && let Some(inner) = editor_body(value, None) {
            let mut block = Block::new(ident);
            block.body = inner;
            body.push(block);
        } else {
            let value = hcl::to_expression(value).ok()?;
            body.push(Attribute::new(ident, value));
        }
    }
    Some(body)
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
    fn a_block_that_only_hcl_rs_refuses_is_reported() {
        let text = "#- gantrycd.hcl\nchecks {\n  syntax = { severity = \"off\", severity = \"hint\" }\n}\n";
        let findings =
            crate::engine::checks::run(&Fixture::new(text).snapshot(), &Settings::default());
        let [finding] = &findings[..] else {
            panic!("{findings:#?}");
        };
        assert!(
            finding.message().starts_with("Syntax error: "),
            "{finding:#?}"
        );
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
            "\"[\" is not a valid glob: unclosed character class; missing ']'. The other globs count.",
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
