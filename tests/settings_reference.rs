//! `docs/settings.md` and the settings of the VS Code extension are generated from the table of
//! settings.
//!
//! After a change of the table, run `GANTRYCD_REGENERATE=1 cargo test --test quick settings_reference`.

use std::path::Path;
use std::sync::Arc;

use gantrycd_ls::engine::checks::{self, ALL, CHECK_CODES, Check};
use gantrycd_ls::identity::IdentityRegistry;
use gantrycd_ls::inputs::project::Workspace;
use gantrycd_ls::inputs::settings::Settings;
use gantrycd_ls::inputs::settings::keys::{
    CHECK_CODE, SettingsKey, SettingsKeys, SettingsSource, SettingsValue, SettingsWord,
};
use serde_json::{Value, json};

use crate::support::example::Example;

fn file_keys() -> SettingsKeys {
    SettingsKeys::new(SettingsSource::File, CHECK_CODES)
}

fn editor_keys() -> SettingsKeys {
    SettingsKeys::new(SettingsSource::Editor, CHECK_CODES)
}

const FILE_EXAMPLE: &str = r#"checks {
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
"#;

fn editor_example() -> Value {
    json!({
        "checks": {
            "untaggable-type": "off",
            "duplicate-identity": { "severity": "error", "exclude": ["sandbox/**"] },
        },
        "states": { "refresh_on_save": true, "max_age_days": 1 },
        "variables": { "developer": "alice" },
        "inlayHints": { "enable": true },
    })
}

#[test]
fn the_page_says_what_can_be_set() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/settings.md");
    let page = page();
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        std::fs::write(&path, &page).unwrap();
    }
    assert_eq!(std::fs::read_to_string(path).unwrap_or_default(), page);
}

#[test]
fn the_page_about_github_ends_with_all_keys() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/github.md");
    let old = std::fs::read_to_string(&path).unwrap();
    let (text, _) = old.split_once("-->\n").unwrap();
    let rows = table_rows(gantrycd_ls::inputs::github::file::keys::keys(), "");
    let page = format!("{text}-->\n\n| key | takes | meaning |\n|---|---|---|\n{rows}");
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        std::fs::write(&path, &page).unwrap();
    }
    assert_eq!(std::fs::read_to_string(path).unwrap(), page);
}

/// One row for each key, and for each key within it.
fn table_rows(keys: SettingsKeys, prefix: &str) -> String {
    let mut rows = String::new();
    for (name, key) in keys.iter() {
        let required = if key.is_required { "; required" } else { "" };
        rows += &format!(
            "| `{prefix}{name}` | {}{required} | {} |\n",
            key.value, key.about
        );
        let inner = match key.value {
            SettingsValue::Objects(_) => format!("{prefix}{name}[].").replace(".items", ""),
            _ => format!("{prefix}{name}."),
        };
        rows += &table_rows(keys.within(key), &inner);
    }
    rows
}

#[test]
fn its_examples_have_no_fault() {
    let example = Example::empty();
    example.write("gantrycd.hcl", FILE_EXAMPLE);
    example.write("live/account/main.tf", "");
    let mut workspace = Workspace::open(example.root(), Arc::new(IdentityRegistry::built_in()));
    let (editor, faults) = Settings::of_editor(&editor_example());
    assert_eq!(faults, [""; 0]);
    let findings = checks::run(
        &gantrycd_ls::engine::analysis::analyze(&mut workspace),
        &editor,
    );
    assert!(findings.is_empty(), "{findings:#?}");
}

#[test]
fn the_extension_says_what_can_be_set() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("editors/vscode/package.json");
    let package = std::fs::read_to_string(&path).unwrap();
    let (before, rest) = package
        .split_once("    \"configuration\": {\n")
        .expect("package.json contributes a configuration");
    let (_, after) = rest.split_once("\n    }").expect("the configuration ends");
    let configuration = written(&configuration()).replace('\n', "\n    ");
    let new = format!("{before}    \"configuration\": {configuration}{after}");
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        std::fs::write(&path, &new).unwrap();
    }
    assert_eq!(std::fs::read_to_string(path).unwrap(), new);
    serde_json::from_str::<Value>(&new).expect("package.json is JSON");
}

/// JSON with alternatives on one line each: they are the same for every check.
fn written(json: &Value) -> String {
    let pretty = serde_json::to_string_pretty(json).unwrap();
    let mut lines = String::new();
    let mut rest = &*pretty;
    while let Some((before, from)) = rest.split_once("\"anyOf\": ") {
        let mut values = serde_json::Deserializer::from_str(from).into_iter::<Value>();
        let alternatives = values.next().unwrap().unwrap();
        lines += &format!("{before}\"anyOf\": {alternatives}");
        rest = &from[values.byte_offset()..];
    }
    lines + rest
}

/// What the extension contributes: what an editor can set, and what concerns its own client alone.
fn configuration() -> Value {
    let mut properties = json!({
        "gantrycd.server.path": {
            "type": "string",
            "default": "",
            "scope": "machine-overridable",
            "markdownDescription": "Path of the `gantrycd-ls` to use. Without it, the extension uses \
                its own server, or else the first on the `PATH`. A workspace can set it only if it \
                is trusted.",
        },
        "gantrycd.trace.server": {
            "type": "string",
            "enum": ["off", "messages", "verbose"],
            "default": "off",
            "scope": "window",
            "description": "Whether messages between the editor and the server are logged.",
        },
    });
    let keys = editor_keys();
    for (name, key) in keys.iter() {
        let inner = keys.within(key);
        // VS Code shows a checkbox for each flag
        // and a field for each text
        let is_flag =
            |key: &SettingsKey| matches!(key.value, SettingsValue::Bool(_) | SettingsValue::Text);
        if inner.iter().count() > 0 && inner.iter().all(|(_, key)| is_flag(key)) {
            for (flag, key) in inner.iter() {
                properties[format!("gantrycd.{name}.{flag}")] = schema(inner, key, key.about);
            }
            continue;
        }
        let mut schema = schema(keys, key, key.about);
        schema["default"] = json!({});
        properties[format!("gantrycd.{name}")] = schema;
    }
    for (name, property) in properties.as_object_mut().expect("it is one") {
        if name == "gantrycd.index.server" {
            // a repository must not choose where the user's password is sent
            property["scope"] = json!("machine");
        } else if !name.starts_with("gantrycd.server.") {
            property["scope"] = json!("window");
        }
    }
    json!({ "title": "gantrycd", "properties": properties })
}

/// The JSON schema of a key in this section.
fn schema(keys: SettingsKeys, key: &SettingsKey, about: &str) -> Value {
    let word = |words: &[SettingsWord]| {
        json!({
            "type": "string",
            "enum": words.iter().map(|it| it.name).collect::<Vec<_>>(),
            "markdownEnumDescriptions": words.iter().map(|it| it.about).collect::<Vec<_>>(),
        })
    };
    let object = || {
        let inner = keys.within(key);
        let properties = inner.iter().map(|(name, key)| {
            let schema = schema(inner, key, &about_key(name, key));
            (name.to_owned(), schema)
        });
        json!({
            "type": "object",
            "properties": properties.collect::<serde_json::Map<_, _>>(),
            "additionalProperties": false,
        })
    };
    let mut schema = match &key.value {
        SettingsValue::Block(None, _) => object(),
        SettingsValue::Word(words, []) => word(words),
        SettingsValue::Word(words, _) => json!({ "anyOf": [word(words), object()] }),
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

/// What a key does. For the code of a check, what the check finds.
fn about_key(name: &str, key: &SettingsKey) -> String {
    match Check::by_code(name) {
        Some(check) => {
            let severity = check.severity_in_editor().as_str();
            format!("{} By default: {severity}.", check.summary())
        }
        None => key.about.to_owned(),
    }
}

fn page() -> String {
    let editor = serde_json::to_string_pretty(&editor_example()).unwrap();
    let (file_keys, editor_keys) = (file_keys(), editor_keys());
    let shared = editor_keys
        .iter()
        .filter(|(name, _)| file_keys.find(name).is_some());
    let shared: Vec<_> = shared.map(|(name, _)| format!("`{name}`")).collect();
    let (last, others) = shared.split_last().unwrap();
    let others = others.join(", ");
    let mut page = format!(
        "# Settings\n\n\
         <!-- Made by `GANTRYCD_REGENERATE=1 cargo test --test quick settings_reference`. -->\n\n\
         The file `gantrycd.hcl` at the root of the workspace configures the editor and the command \
         line. Without it, all defaults apply. Files of this name in other directories are not \
         read.\n\n\
         ```hcl\n{FILE_EXAMPLE}```\n\n\
         Values must be constant: they cannot refer to anything. A mistake is underlined and ignored, \
         a syntax error together with its block. Everything else in the file still counts.\n\n\
         An editor can also set {others} and {last}. Its settings win over the file, key by key, and \
         apply only in the editor. `states.external` and `stack` can only be set in the file. The \
         editor sends its settings as `initializationOptions`, with \
         `workspace/didChangeConfiguration`, or in answer to `workspace/configuration` for the \
         section `gantrycd`:\n\n\
         ```json\n{editor}\n```\n\n\
         In the `settings.json` of VS Code, put `gantrycd.` before the top-level names: \
         `\"gantrycd.checks\": {{ … }}`. The plugin for Neovim takes them as `settings` in \
         `vim.g.gantrycd`. Without the plugin, use `settings = {{ gantrycd = {{ … }} }}` in \
         `vim.lsp.config`.\n",
    );
    for (_, key) in file_keys.iter() {
        section(file_keys, key, "", 2, &mut page);
    }
    page += "\n## Only in an editor\n\nOnly the user of an editor can let the server run programs by \
             itself, or choose what the editor shows beside the text. A repository cannot.\n";
    for (name, key) in editor_keys.iter() {
        let inner = editor_keys.within(key);
        for (_, key) in inner.iter() {
            let is_new = key.only_in.is_some() || file_keys.find(name).is_none();
            if is_new {
                section(inner, key, &format!("{name}."), 3, &mut page);
            }
        }
    }
    page += "\n### `trusted`\n\nWhether the workspace is trusted. In an untrusted workspace, the \
             server runs no programs. An editor that knows untrusted workspaces sends this beside the \
             settings. The default is true.\n\nTakes true or false.\n";
    page
}

/// Writes a key of this section and what is in it, under a heading of this level.
fn section(keys: SettingsKeys, key: &SettingsKey, within: &str, level: usize, page: &mut String) {
    let label = match key.value {
        SettingsValue::Block(Some(_), _) => " \"NAME\"",
        _ => "",
    };
    let path = format!("{within}{}{label}", key.name);
    *page += &format!("\n{} `{path}`\n\n{}\n", "#".repeat(level), key.about);
    if !matches!(key.value, SettingsValue::Block(..)) {
        let default = match key.value {
            SettingsValue::Bool(default) => format!(" The default is {default}."),
            _ => String::new(),
        };
        let required = if key.is_required {
            " It is required."
        } else {
            ""
        };
        *page += &format!("\nTakes {}.{default}{required}\n", key.value);
    }
    // `severity` has the words of the key above it
    let words = key.value.words();
    if !words.is_empty() && key.name != "severity" {
        *page += "\n| value | |\n|---|---|\n";
        for word in words {
            *page += &format!("| `\"{}\"` | {} |\n", word.name, word.about);
        }
    }
    if key.name == CHECK_CODE {
        codes(page);
    }
    let inner = keys.within(key);
    let mut previous: Option<&SettingsKey> = None;
    for (_, key) in inner.iter() {
        // all codes of checks share one key
        if previous.is_none_or(|it| it.name != key.name) {
            section(inner, key, &format!("{path}."), level + 1, page);
        }
        previous = Some(key);
    }
}

/// Writes the default severity of each check.
fn codes(page: &mut String) {
    *page += "\n| `CODE` | by default |\n|---|---|\n";
    for check in ALL {
        let (own, in_editor) = (check.severity, check.severity_in_editor());
        let severity = if own == in_editor {
            own.as_str().to_owned()
        } else {
            format!("{}, in editors {}", own.as_str(), in_editor.as_str())
        };
        *page += &format!("| `{}` | {severity} |\n", check.code);
    }
}
