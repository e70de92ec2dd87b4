//! Tests for `gantrycd.hcl` and the editor settings, including their defaults and precedence.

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

/// Parses a stack name such as `a` or `a@dev`.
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
fn most_specific_tool_setting_takes_precedence() {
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
    assert_eq!(tool("a@prod"), Some(Tool::Tofu));
    assert_eq!(tool("a@dev"), Some(Tool::Terraform));
    assert_eq!(tool("b"), Some(Tool::Terraform));
    assert_eq!(states("", &json!({})).tool(named("a")), None);
    // A repository can't name an arbitrary program as its tool.
    let path = indoc! {r#"
        stack "a" {
          tool = "./evil"
        }
    "#};
    assert_eq!(states(path, &json!({})).tool(named("a")), None);
    let editor = json!({ "states": { "tool": "tofu" } });
    assert_eq!(states(file, &editor).tool(named("b")), Some(Tool::Tofu));
}

#[test]
fn unset_keys_have_defaults_and_the_editor_wins_over_the_file() {
    let none = states("", &json!({}));
    assert_eq!((none.parallelism, none.timeout().as_secs()), (4, 120));
    assert!(!none.all_workspaces);
    let file = indoc! {"
        states {
          parallelism = 8
          timeout_seconds = 5
          all_workspaces = true
        }
    "};
    let set = states(file, &json!({}));
    assert_eq!((set.parallelism, set.timeout().as_secs()), (8, 5));
    assert!(set.all_workspaces);
    let editor = json!({ "states": { "parallelism": 2, "all_workspaces": false } });
    let over = states(file, &editor);
    assert_eq!((over.parallelism, over.timeout().as_secs()), (2, 5));
    assert!(!over.all_workspaces);
}

#[test]
fn the_timeout_is_at_most_a_year() {
    for seconds in [i64::MAX as u64, YEAR.as_secs() + 1] {
        let file = formatdoc! {"
            states {{
              timeout_seconds = {seconds}
            }}
        "};
        let timeout = states(&file, &json!({})).timeout();
        assert_eq!(timeout, YEAR);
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
    let set = states(file, &json!({}));
    assert!(!set.refresh_on_save && set.refresh_interval().is_none());
    let editor = json!({ "states": { "refresh_on_save": true, "refresh_interval_minutes": 2 } });
    let set = states("", &editor);
    assert!(set.refresh_on_save);
    assert_eq!(set.refresh_interval(), Some(Duration::from_secs(120)));
    let never = json!({ "states": { "refresh_interval_minutes": 0 } });
    assert_eq!(states("", &never).refresh_interval(), None);
}
