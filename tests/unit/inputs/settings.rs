//! Tests for `gantrycd.hcl` and the editor settings, including their defaults and precedence. The
//! `states` block controls how state is fetched, and its `tool` chooses between Terraform and
//! OpenTofu.

mod backend_config;
mod globs;
mod placeholders;
mod read;

use std::time::Duration;

use gantrycd_checks::read_editor_settings;
use gantrycd_inputs::internals::YEAR;
use gantrycd_inputs::settings::{StackName, StateSettings, Tool, label_directory};
use gantrycd_support::fixture::Fixture;
use indoc::{formatdoc, indoc};
use serde_json::json;

/// Parses a stack name: a directory such as `a`, optionally with an environment, as in `a@dev`.
pub(super) fn named(full: &str) -> StackName<'_> {
    let directory = label_directory(full);
    StackName { full, directory }
}

/// Returns the `states` settings after merging `file`, the content of `gantrycd.hcl`, with the
/// editor's settings.
fn states(file: &str, editor: &serde_json::Value) -> StateSettings {
    let snapshot = Fixture::new(&format!("#- gantrycd.hcl\n{file}")).snapshot();
    let (editor, _) = read_editor_settings(editor);
    snapshot.merged_settings(&editor).states
}

#[test]
fn most_specific_setting_chooses_between_terraform_and_opentofu() {
    let file = indoc! {r#"
        states {
          tool = "terraform"
        }
        stack "a" {
          tool = "tofu"
        }
        stack "a@dev" {
          tool = "terraform"
        }
    "#};
    let tool = |stack| states(file, &json!({})).tool(named(stack));
    assert_eq!(tool("a"), Some(Tool::Tofu));
    // `a@prod` has no block of its own, so it uses the one for its directory.
    assert_eq!(tool("a@prod"), Some(Tool::Tofu));
    assert_eq!(tool("a@dev"), Some(Tool::Terraform));
    // No `stack` block matches `b`, so the `states` block applies.
    assert_eq!(tool("b"), Some(Tool::Terraform));
    assert_eq!(states("", &json!({})).tool(named("a")), None);
    // A repository can't name an arbitrary program as its tool.
    let arbitrary_program = indoc! {r#"
        stack "a" {
          tool = "./evil"
        }
    "#};
    assert_eq!(states(arbitrary_program, &json!({})).tool(named("a")), None);
    // The editor's setting overrides the file's `states` block.
    let editor = json!({ "states": { "tool": "tofu" } });
    assert_eq!(states(file, &editor).tool(named("b")), Some(Tool::Tofu));
}

#[test]
fn editor_settings_override_the_file_and_the_file_overrides_defaults() {
    let defaults = states("", &json!({}));
    assert_eq!(
        (defaults.parallelism, defaults.timeout().as_secs()),
        (4, 120)
    );
    assert!(!defaults.all_workspaces);
    let file = indoc! {"
        states {
          parallelism = 8
          timeout_seconds = 5
          all_workspaces = true
        }
    "};
    let from_file = states(file, &json!({}));
    assert_eq!(
        (from_file.parallelism, from_file.timeout().as_secs()),
        (8, 5)
    );
    assert!(from_file.all_workspaces);
    let editor = json!({ "states": { "parallelism": 2, "all_workspaces": false } });
    let merged = states(file, &editor);
    assert_eq!((merged.parallelism, merged.timeout().as_secs()), (2, 5));
    assert!(!merged.all_workspaces);
}

#[test]
fn state_fetch_timeout_is_capped_at_one_year() {
    for seconds in [i64::MAX as u64, YEAR.as_secs() + 1] {
        let file = formatdoc! {"
            states {{
              timeout_seconds = {seconds}
            }}
        "};
        let timeout = states(&file, &json!({})).timeout();
        assert_eq!(timeout, YEAR);
        // The cap keeps the deadline from overflowing.
        assert!(std::time::Instant::now().checked_add(timeout).is_some());
    }
}

#[test]
fn a_repository_cannot_turn_on_automatic_refresh() {
    let file = indoc! {"
        states {
          refresh_on_save = true
          refresh_interval_minutes = 1
        }
    "};
    let from_file = states(file, &json!({}));
    assert!(!from_file.refresh_on_save && from_file.refresh_interval().is_none());
    // The user's own editor settings can turn it on.
    let editor = json!({ "states": { "refresh_on_save": true, "refresh_interval_minutes": 2 } });
    let from_editor = states("", &editor);
    assert!(from_editor.refresh_on_save);
    assert_eq!(
        from_editor.refresh_interval(),
        Some(Duration::from_secs(120))
    );
    // An interval of zero means never.
    let never = json!({ "states": { "refresh_interval_minutes": 0 } });
    assert_eq!(states("", &never).refresh_interval(), None);
}
