//! Tests for parsing `gantrycd.hcl` and the editor's JSON settings. A mistake should be reported
//! without affecting the remaining settings.
//!
//! In a fixture, `#- path` starts a file. The keys under `checks`, such as `syntax` and
//! `lonely-realm`, are the names of our checks.

use gantrycd_checks::read_editor_settings;
use gantrycd_inputs::settings::{Settings, SeveritySetting, Tool, keys};
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};
use serde_json::{Value as Json, json};

use super::named;

/// The `é` characters check that multi-byte text doesn't disturb the recovery from an error.
#[test]
fn a_syntax_error_disables_only_its_own_block() {
    // Sets `parallelism` to `value`, checks that the other blocks still apply, and returns the
    // timeout, which is set in the same block.
    let timeout_with = |value: &str| {
        let text = formatdoc! {r#"
            #- gantrycd.hcl
            # é
            checks {{
              syntax = "off"
            }}
            states {{
              parallelism = {value}
              timeout_seconds = 5
            }}
            stack "a" {{
              tool = "tofu"
            }}
        "#};
        let snapshot = Fixture::new(&text).snapshot();
        let settings = snapshot.merged_settings(&Settings::default());
        let severity = settings.check("syntax").and_then(|it| it.severity);
        assert_eq!(severity, Some(SeveritySetting::Off), "{value}");
        assert_eq!(
            settings.states.tool(named("a")),
            Some(Tool::Tofu),
            "{value}"
        );
        settings.states.timeout().as_secs()
    };
    assert_eq!(timeout_with("8"), 5);
    assert_eq!(
        timeout_with("\"é\""),
        5,
        "a type error keeps the rest of the block"
    );
    // Each of these values is a syntax error. That discards the whole `states` block, so the
    // timeout falls back to its default.
    let default_timeout = keys::TIMEOUT_SECONDS;
    for broken in [
        "",
        ")",
        "\"",
        "\"é",
        "8 8",
        "{",
        "${",
        "= 1",
        // Nesting beyond the parser's limit.
        &format!("{}1{}", "[for x in ".repeat(10_000), ": x]".repeat(10_000)),
        // An argument that is set twice.
        "8\n  timeout_seconds = 9",
    ] {
        assert_eq!(timeout_with(broken), default_timeout, "{broken}");
    }
}

#[test]
fn duplicate_key_in_a_check_setting_is_reported() {
    let text = indoc! {r#"
        #- gantrycd.hcl
        checks {
          syntax = { severity = "off", severity = "hint" }
        }
    "#};
    let findings = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Settings::default());
    let [finding] = &findings[..] else {
        panic!("{findings:#?}");
    };
    assert!(
        finding.message().starts_with("`severity` is set twice"),
        "{finding:#?}"
    );
}

#[test]
fn duplicate_environment_variable_is_allowed_and_the_last_value_wins() {
    let text = indoc! {r#"
        #- gantrycd.hcl
        environment = { A = "1", A = "2" }
    "#};
    let snapshot = Fixture::new(text).snapshot();
    assert!(gantrycd_checks::run(&snapshot, &Settings::default()).is_empty());
    assert_eq!(snapshot.settings().environment("a")["A"], "2");
}

#[test]
fn escapes_in_labels_and_strings_are_decoded() {
    let text = indoc! {r#"
        #- gantrycd.hcl
        environment = { A = "$${b} \u00e9\n" }
        stack "a\\[\u00e9" { tool = "tofu" }
    "#};
    let snapshot = Fixture::new(text).snapshot();
    let settings = snapshot.settings();
    assert_eq!(settings.environment("a")["A"], "${b} é\n");
    assert_eq!(settings.states.tool(named("a[é")), Some(Tool::Tofu));
    // A setting's location is looked up by its decoded key. The label is a glob, in which `\[` is a
    // literal bracket.
    assert!(settings.location("environment.A").is_some());
    assert!(settings.location("stack.a\\[é.tool").is_some());
}

/// Neovim sends an empty Lua table as `[]`.
#[test]
fn empty_array_is_accepted_as_an_empty_object() {
    for json in [
        json!([]),
        json!({ "checks": [], "states": [], "variables": [], "codeLens": [], "inlayHints": [] }),
        json!({ "checks": { "lonely-realm": [] } }),
        json!({ "checks": { "lonely-realm": { "exclude": [] } } }),
    ] {
        let (_, messages) = read_editor_settings(&json);
        assert_eq!(messages, Vec::<String>::new(), "{json}");
    }
}

#[test]
fn code_lenses_and_inlay_hints_can_be_turned_on_and_off() {
    // Returns whether code lenses and inlay hints are shown, and any error messages.
    let shown = |json: Json| {
        let (settings, messages) = read_editor_settings(&json);
        let shown = (settings.shows_code_lenses(), settings.shows_inlay_hints());
        (shown, messages.concat())
    };
    let without_errors = |code_lens, inlay_hints| ((code_lens, inlay_hints), String::new());
    // By default, code lenses are on and inlay hints are off.
    assert_eq!(shown(json!({})), without_errors(true, false));
    let flipped = json!({ "codeLens": { "enable": false }, "inlayHints": { "enable": true } });
    assert_eq!(shown(flipped), without_errors(false, true));
    let unset = json!({ "codeLens": { "enable": null }, "inlayHints": {} });
    assert_eq!(shown(unset), without_errors(true, false));
    // An invalid setting is reported and leaves the defaults in place.
    for (json, message) in [
        (
            json!({ "codeLens": { "enable": "off" } }),
            "`enable` has an invalid value: expected true or false, but found \"off\". It is \
             ignored.",
        ),
        (
            json!({ "codeLens": false }),
            "`codeLens` has an invalid value: expected an object, but found `false`. It is \
             ignored.",
        ),
        (
            json!({ "inlayHints": { "enabled": true } }),
            "Unknown key `enabled` in `inlayHints`: did you mean `enable`? It is ignored.",
        ),
    ] {
        assert_eq!(shown(json), ((true, false), message.to_owned()));
    }
}

#[test]
fn mistakes_in_editor_settings_are_reported_and_the_rest_applies() {
    let (settings, messages) = read_editor_settings(&json!({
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
        "Unknown setting `check`: did you mean `checks`? It is ignored.",
        "Unknown check `private`. It is ignored.",
        "Unknown check `sintax`: did you mean `syntax`? It is ignored.",
        "`syntax` has an invalid value: expected \"off\", \"hint\", \"information\", \"warning\" \
         or \"error\", or an object with `severity` and `exclude`, but found \"warn\": did you \
         mean \"warning\"? It is ignored.",
        "\"[\" is not a valid glob: unclosed character class; missing ']'. The other globs still \
         apply.",
        "`severity` has an invalid value: \
         expected \"off\", \"hint\", \"information\", \"warning\" or \"error\", but found `4`. It \
         is ignored.",
        "`stack` can only be set in gantrycd.hcl. It is ignored.",
        "`external` can only be set in gantrycd.hcl. It is ignored.",
        "`parallelism` has an invalid value: expected a whole number of at least 1, but found \
         `0`. It is ignored.",
        "`refresh_on_save` has an invalid value: expected true or false, but found `1`. It is \
         ignored.",
        "`variables` has an invalid value: expected a map of constant values, but found \
         `[\"a\"]`. It is ignored.",
    ];
    assert_eq!(messages.join("\n"), expected.join("\n"));
    // The valid settings apply, and the invalid `parallelism` keeps its default.
    assert_eq!(settings.states.max_age_days, Some(7));
    assert_eq!(settings.states.parallelism, keys::PARALLELISM);
    let severity = settings.check("malformed-realm").unwrap().severity;
    assert_eq!(severity, Some(SeveritySetting::Hint));
    let exclude = settings.check("untaggable-type").unwrap().exclude.as_ref();
    assert_eq!(exclude.unwrap().texts, ["a/**"]);

    // The settings as a whole, and `checks`, must be objects.
    for json in [json!(7), json!([1]), json!("off")] {
        let (_, messages) = read_editor_settings(&json);
        let message = format!("The settings must be an object, not `{json}`.");
        assert_eq!(messages, [message]);
    }
    let (_, messages) = read_editor_settings(&json!({ "checks": true }));
    assert_eq!(
        messages,
        ["`checks` has an invalid value: expected an object, but found `true`. It is ignored."]
    );
}
