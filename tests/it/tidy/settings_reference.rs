//! Generates three files from the definitions of the settings in `src`, and tests that the
//! committed copies are up to date: `docs/reference/settings.md`, the table of keys in
//! `docs/guide/github.md`, and the settings in the VS Code extension's `package.json`. Also tests
//! that the examples on the settings page are valid.
//!
//! After changing a setting, run `GANTRYCD_REGENERATE=1 cargo test --test it settings_reference` to
//! rewrite the files.
//!
//! A `SettingsKey` defines one setting, with its name, type (`value`) and description (`about`).
//! `keys.within(key)` returns the settings nested in it.

use std::path::Path;
use std::sync::Arc;

use gantrycd_checks::{self as checks, CHECK_CODES, Check, read_editor_settings};
use gantrycd_identity::IdentityRegistry;
use gantrycd_inputs::project::Workspace;
use gantrycd_inputs::settings::keys::{
    SettingsKey, SettingsKeys, SettingsSource, SettingsValue, SettingsWord,
};
use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

/// The settings that `gantrycd.hcl` accepts.
fn file_keys() -> SettingsKeys {
    SettingsKeys::new(SettingsSource::File, CHECK_CODES)
}

/// The settings that an editor can send to the language server.
fn editor_keys() -> SettingsKeys {
    SettingsKeys::new(SettingsSource::Editor, CHECK_CODES)
}

/// The sample `gantrycd.hcl` on the settings page.
const FILE_EXAMPLE: &str = indoc! {r#"
    checks {
      untaggable-type    = "off" # off | hint | information | warning | error
      duplicate-identity = { severity = "error", exclude = ["sandbox/**"] }
    }

    states {
      tool         = "tofu"
      max_age_days = 7
      external "billing" { path = "../billing/.gantrycd/state/**/*.json" }
    }

    variables = { region = "eu-west-1" }

    stack "live/account" {
      tool      = "tofu"
      variables = { developer = "alice" }
    }
"#};

/// The sample editor settings on the settings page.
fn editor_example() -> Value {
    json!({
        "checks": {
            "untaggable-type": "off",
            "duplicate-identity": { "severity": "error", "exclude": ["sandbox/**"] },
        },
        "states": { "refresh_on_save": true, "max_age_days": 1 },
        "variables": { "developer": "alice" },
    })
}

#[test]
fn generated_settings_reference_page_is_up_to_date() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/reference/settings.md");
    let page = settings_page();
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        std::fs::write(&path, &page).unwrap();
    }
    assert_eq!(std::fs::read_to_string(path).unwrap_or_default(), page);
}

#[test]
fn generated_table_of_settings_in_the_github_guide_is_up_to_date() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/guide/github.md");
    let old = std::fs::read_to_string(&path).unwrap();
    // Everything after the page's first HTML comment is generated.
    let (text, _) = old.split_once("-->\n").unwrap();
    let rows = github_key_rows(gantrycd_inputs::github::file::keys::keys(), "");
    let page = format!("{text}-->\n\n| key | takes | meaning |\n|---|---|---|\n{rows}");
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        std::fs::write(&path, &page).unwrap();
    }
    assert_eq!(std::fs::read_to_string(path).unwrap(), page);
}

/// Renders a Markdown table row for each key of the GitHub configuration file, including nested
/// ones. `prefix` is the path of the parent key.
fn github_key_rows(keys: SettingsKeys, prefix: &str) -> String {
    let mut rows = String::new();
    for (name, key) in keys.iter() {
        let required = if key.is_required { "; required" } else { "" };
        rows += &format!(
            "| `{prefix}{name}` | {}{required} | {} |\n",
            key.value, key.about
        );
        let inner = match key.value {
            // Write a list of objects as `NAME[]`, leaving out `.items` from the path.
            SettingsValue::Objects(_) => format!("{prefix}{name}[].").replace(".items", ""),
            _ => format!("{prefix}{name}."),
        };
        rows += &github_key_rows(keys.within(key), &inner);
    }
    rows
}

#[test]
fn examples_on_the_settings_page_are_valid() {
    let example = Example::empty();
    example.write("gantrycd.hcl", FILE_EXAMPLE);
    // The example's `stack` block must match an existing stack.
    example.write("live/account/main.tf", "");
    let mut workspace = Workspace::open(example.root(), Arc::new(IdentityRegistry::built_in()));
    let (editor, errors) = read_editor_settings(&editor_example());
    assert!(errors.is_empty(), "{errors:#?}");
    // A mistake in `gantrycd.hcl` would be reported as a finding.
    let findings = checks::run(&gantrycd_analysis::analyze(&mut workspace), &editor);
    assert!(findings.is_empty(), "{findings:#?}");
}

#[test]
fn vscode_extension_settings_are_up_to_date() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("editors/vscode/package.json");
    let package = std::fs::read_to_string(&path).unwrap();
    // Replace only the `configuration` object, as text, so that the rest keeps its formatting.
    let (before, rest) = package
        .split_once("    \"configuration\": {\n")
        .expect("package.json contributes a configuration");
    let (_, after) = rest.split_once("\n    }").expect("the configuration ends");
    let configuration = format_json(&vscode_configuration()).replace('\n', "\n    ");
    let new = format!(r#"{before}    "configuration": {configuration}{after}"#);
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        std::fs::write(&path, &new).unwrap();
    }
    assert_eq!(std::fs::read_to_string(path).unwrap(), new);
    serde_json::from_str::<Value>(&new).expect("package.json is JSON");
}

/// Pretty-prints JSON, but keeps each `anyOf` on one line, because it is repeated for every check.
fn format_json(json: &Value) -> String {
    let pretty = serde_json::to_string_pretty(json).unwrap();
    let mut lines = String::new();
    let mut rest = &*pretty;
    while let Some((before, from)) = rest.split_once("\"anyOf\": ") {
        let mut values = serde_json::Deserializer::from_str(from).into_iter::<Value>();
        let alternatives = values.next().unwrap().unwrap();
        lines += &format!(r#"{before}"anyOf": {alternatives}"#);
        rest = &from[values.byte_offset()..];
    }
    lines + rest
}

/// Builds the extension's `contributes.configuration`: the server's editor settings, plus those
/// that only the VS Code client uses.
fn vscode_configuration() -> Value {
    let mut properties = json!({
        "gantrycd.server.extraEnv": {
            "type": "object",
            "additionalProperties": { "type": "string" },
            "default": {},
            "scope": "machine",
            "markdownDescription": "Extra environment variables for the server and the tools it \
                runs, such as `{ \"AWS_PROFILE\": \"dev\" }`. Can only be set in user settings.",
        },
        "gantrycd.server.path": {
            "type": "string",
            "default": "",
            "scope": "machine-overridable",
            "markdownDescription": "Path to the `gantrycd-ls` binary. By default, the extension \
                                    uses its bundled server, or looks for one on the `PATH`. \
                                    Untrusted workspaces can't override this setting.",
        },
        "gantrycd.trace.server": {
            "type": "string",
            "enum": ["off", "messages", "verbose"],
            "default": "off",
            "scope": "window",
            "description": "Log the messages exchanged between VS Code and the language server.",
        },
    });
    let keys = editor_keys();
    for (name, key) in keys.iter() {
        let inner = keys.within(key);
        // Flatten a section that has only booleans and strings, so that VS Code shows a checkbox or
        // text field for each.
        let is_scalar =
            |key: &SettingsKey| matches!(key.value, SettingsValue::Bool(_) | SettingsValue::Text);
        if inner.iter().count() > 0 && inner.iter().all(|(_, key)| is_scalar(key)) {
            for (flag, key) in inner.iter() {
                properties[format!("gantrycd.{name}.{flag}")] = schema(inner, key, key.about);
            }
            continue;
        }
        let mut property = schema(keys, key, key.about);
        property["default"] = if is_scalar(key) { json!("") } else { json!({}) };
        properties[format!("gantrycd.{name}")] = property;
    }
    // VS Code's `scope` says where a setting can be set: `machine` only allows the user's own
    // settings, whereas `window` also allows a repository's.
    for (name, property) in properties
        .as_object_mut()
        .expect("the properties are an object")
    {
        if name == "gantrycd.index.server" {
            // A repository must not be able to choose where the user's password is sent.
            property["scope"] = json!("machine");
        } else if !name.starts_with("gantrycd.server.") {
            property["scope"] = json!("window");
        }
    }
    json!({ "title": "gantrycd", "properties": properties })
}

/// Builds the JSON Schema for `key`, which is one of `keys`, with the description `about`.
fn schema(keys: SettingsKeys, key: &SettingsKey, about: &str) -> Value {
    let enum_schema = |words: &[SettingsWord]| {
        json!({
            "type": "string",
            "enum": words.iter().map(|it| it.name).collect::<Vec<_>>(),
            "markdownEnumDescriptions": words.iter().map(|it| it.about).collect::<Vec<_>>(),
        })
    };
    let object_schema = || {
        let inner = keys.within(key);
        let properties = inner.iter().map(|(name, key)| {
            let schema = schema(inner, key, &describe_key(name, key));
            (name.to_owned(), schema)
        });
        json!({
            "type": "object",
            "properties": properties.collect::<serde_json::Map<_, _>>(),
            "additionalProperties": false,
        })
    };
    let mut schema = match &key.value {
        SettingsValue::Block(None, _) => object_schema(),
        // A `Word` is one of a fixed set of strings. If it has nested keys, it can also be an
        // object, as in `"off"` or `{ "severity": "off" }`.
        SettingsValue::Word(words, []) => enum_schema(words),
        SettingsValue::Word(words, _) => json!({ "anyOf": [enum_schema(words), object_schema()] }),
        SettingsValue::Globs => json!({ "type": "array", "items": { "type": "string" } }),
        SettingsValue::Variables | SettingsValue::Environment => json!({ "type": "object" }),
        SettingsValue::Bool(default) => json!({ "type": "boolean", "default": default }),
        SettingsValue::Text => json!({ "type": ["string", "null"], "default": null }),
        SettingsValue::Number(range) => json!({ "type": "integer", "minimum": range.start() }),
        _ => panic!("an editor cannot set {}", key.name),
    };
    schema["markdownDescription"] = json!(about);
    schema
}

/// Describes a key. If the key is a check's code, describes the check and its default severity.
fn describe_key(name: &str, key: &SettingsKey) -> String {
    match Check::by_code(name) {
        Some(check) => {
            let severity = check.severity_in_editor().as_str();
            format!("{} By default: {severity}.", check.summary())
        }
        None => key.about.to_owned(),
    }
}

/// Renders `docs/reference/settings.md`.
fn settings_page() -> String {
    let head = "| key | takes | meaning |\n|---|---|---|\n";
    let in_file = setting_rows(file_keys(), "");
    let mut only_in_editor = setting_rows(editor_keys(), "");
    only_in_editor.retain(|row| !in_file.contains(row));
    let (in_file, only_in_editor) = (in_file.concat(), only_in_editor.concat());
    let editor = editor_example();
    let members = editor.as_object().unwrap().iter();
    let members = members.map(|(name, value)| format!(r#"  "gantrycd.{name}": {value}"#));
    let editor = Vec::from_iter(members).join(",\n");
    formatdoc! {"
        # Settings

        <!-- Generated by `GANTRYCD_REGENERATE=1 cargo test --test it settings_reference`. -->

        To configure both the editor and the command line, add an optional `gantrycd.hcl` at [the workspace root](../guide/repository.md#the-root). A `gantrycd.hcl` in a subdirectory is only read if it belongs to a nested repository.

        ```hcl
        {FILE_EXAMPLE}```

        All values must be constants. If a setting is invalid or a block has a syntax error, gantrycd-ls reports the mistake, ignores that setting or block, and applies the rest of the file.

        {head}{in_file}
        ## In an editor

        You can also set `checks`, `variables` and `states` (except `states.external`) in your editor. Editor settings override `gantrycd.hcl` key by key, but a `stack` block still takes precedence over them. For example, in VS Code's `settings.json`:

        ```json
        {{
        {editor}
        }}
        ```

        With the Neovim plugin, put the same keys under `settings` in `vim.g.gantrycd`, leaving out the `gantrycd.` prefix. If you don't use the plugin, set `settings = {{ gantrycd = {{ … }} }}` in `vim.lsp.config`.

        The following keys can only be set in an editor, so that a repository can't make the server run programs:

        {head}{only_in_editor}"}
}

/// Renders a Markdown table row with an anchor for each setting, including nested ones.
fn setting_rows(keys: SettingsKeys, prefix: &str) -> Vec<String> {
    let mut distinct = Vec::from_iter(keys.iter().map(|(_, key)| key));
    // Every check, such as `checks.duplicate-identity`, has the same `SettingsKey`, so list it
    // once.
    distinct.dedup_by_key(|key| key.name);
    let mut rows = Vec::new();
    for key in distinct {
        // `label` follows the name of a labeled block, as in `stack "NAME"`, and `takes` describes
        // the accepted values.
        let (label, takes) = match &key.value {
            SettingsValue::Block(Some(_), _) => (r#" "NAME""#, "a block".to_owned()),
            SettingsValue::Block(None, _) => ("", "a block".to_owned()),
            SettingsValue::Bool(default) => ("", format!("{}; default: {default}", key.value)),
            value if key.is_required => ("", format!("{value}; required")),
            value => ("", value.to_string()),
        };
        let (path, about) = (format!("{prefix}{}{label}", key.name), key.about);
        let anchor = path.to_lowercase().replace(['.', '"'], "");
        let anchor = anchor.replace(' ', "-");
        rows.push(format!(
            "| <a id=\"{anchor}\"></a>`{path}` | {takes} | {about} |\n"
        ));
        rows.extend(setting_rows(keys.within(key), &format!("{path}.")));
    }
    rows
}
