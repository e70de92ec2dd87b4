//! Tests that `check` reports the stacks and resources it couldn't compare, and that
//! `--require-states` fails unless every stack has usable state.
//!
//! The workspace is `tests/released/workspace`, with the stacks `account`, `legacy` and `web`.
//! Their cached state in `.gantrycd/state` was written by an earlier release.

use indoc::indoc;

use crate::cli::released::workspace;
use crate::cli::{json, run};

/// With `--fail-on never`, only the state can make this command fail, not the findings.
const REQUIRE_STATES: [&str; 4] = ["check", "--require-states", "--fail-on", "never"];

#[test]
fn the_summary_counts_stacks_without_a_state_and_resources_without_an_identity() {
    let workspace = workspace();
    workspace.remove(".gantrycd/state/web.json");
    // Stack `web` now has no state. The other stacks' resources don't count as compared either,
    // because their cached state is in the earlier release's format.
    let text = run(workspace.root(), &["check", "--quiet"]).out;
    assert!(
        text.ends_with("1 without a state. Compared 0 of 4 resources.\n"),
        "{text}"
    );
    let report = json(&run(workspace.root(), &["check", "--format", "json"]));
    assert_eq!(report["summary"]["stacks_without_state"], 1);
    // This counts resources without an identity, here the bucket versioning in `legacy`.
    assert_eq!(report["summary"]["rows_not_compared"], 1);

    // Put an ignore comment above every resource in `legacy`. Those that opt out aren't counted.
    let ignored = "# gantrycd:resource-identity: ignore=true\nresource ";
    workspace.write(
        "legacy/main.tf",
        workspace
            .read("legacy/main.tf")
            .replace("resource ", ignored),
    );
    let report = json(&run(workspace.root(), &["check", "--format", "json"]));
    assert_eq!(report["summary"]["rows_not_compared"], 0);
}

#[test]
fn require_states_fails_unless_every_state_is_readable_and_recent() {
    let workspace = workspace();
    // Cached state lists the kinds of data it contains in `facts`. The earlier release didn't write
    // that field, so add it, or `--require-states` would ask for a refresh.
    for stack in ["account", "legacy", "web"] {
        let path = format!(".gantrycd/state/{stack}.json");
        let facts = r#"{"facts": ["ids", "lifecycle", "outputs", "data-sources", "fallback-ids", "overlaps"],"#;
        workspace.write(&path, workspace.read(&path).replacen('{', facts, 1));
    }
    assert_eq!(run(workspace.root(), &REQUIRE_STATES).code, Some(0));

    // Make the state of `web` missing, that of `legacy` unreadable, and that of `account` date from
    // 1970.
    workspace.remove(".gantrycd/state/web.json");
    workspace.write(".gantrycd/state/legacy.json", "{");
    let account = ".gantrycd/state/account.json";
    let mut cached_state: serde_json::Value = workspace.read(account).parse().unwrap();
    cached_state["cached_at"] = 1.into();
    workspace.write(account, cached_state.to_string());
    workspace.write(
        "gantrycd.hcl",
        indoc! {"
            states {
              max_age_days = 7
            }
        "},
    );
    let done = run(workspace.root(), &REQUIRE_STATES);
    assert_eq!(done.code, Some(2));
    // The findings are still printed, such as this one for a `null` tag in `account`.
    assert!(done.out.contains("[bare-null]"), "{done:?}");
    for reason in [
        "the state of stack `account` is older than 7 days",
        "stack `legacy` has no readable state",
        "stack `web` has no readable state",
    ] {
        assert!(done.err.contains(reason), "{done:?}");
    }

    // A baseline isn't written from incomplete state.
    let write = ["check", "--require-states", "--write-baseline", "new.json"];
    assert_eq!(run(workspace.root(), &write).code, Some(2));
    assert!(!workspace.path("new.json").exists());
}
