//! Tests that `check` reports the stacks and resources it couldn't compare, and that it can require
//! usable state. The workspace has the stacks `account`, `legacy` and `web`, whose cached state in
//! `.gantrycd/state` was written by an earlier release.

use indoc::indoc;

use crate::cli::released::workspace;
use crate::cli::{json, run};

const REQUIRE: [&str; 4] = ["check", "--require-states", "--fail-on", "never"];

#[test]
fn the_summary_counts_stacks_without_a_state_and_resources_without_an_identity() {
    let workspace = workspace();
    workspace.remove(".gantrycd/state/web.json");
    let text = run(workspace.root(), &["check", "--quiet"]).out;
    assert!(
        text.ends_with("1 without a state. Compared 0 of 4 resources.\n"),
        "{text}"
    );
    let report = json(&run(workspace.root(), &["check", "--format", "json"]));
    assert_eq!(report["summary"]["stacks_without_state"], 1);
    assert_eq!(report["summary"]["rows_not_compared"], 1);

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
fn require_states_fails_on_missing_unreadable_or_old_state() {
    let workspace = workspace();
    // `facts` lists what cached state records. Without it, these files would need a refresh.
    for stack in ["account", "legacy", "web"] {
        let path = format!(".gantrycd/state/{stack}.json");
        let facts = r#"{"facts": ["ids", "lifecycle", "outputs", "data-sources", "fallback-ids", "overlaps"],"#;
        workspace.write(&path, workspace.read(&path).replacen('{', facts, 1));
    }
    assert_eq!(run(workspace.root(), &REQUIRE).code, Some(0));

    workspace.remove(".gantrycd/state/web.json");
    workspace.write(".gantrycd/state/legacy.json", "{");
    let account = ".gantrycd/state/account.json";
    let mut inventory: serde_json::Value = workspace.read(account).parse().unwrap();
    inventory["cached_at"] = 1.into();
    workspace.write(account, inventory.to_string());
    workspace.write(
        "gantrycd.hcl",
        indoc! {"
            states {
              max_age_days = 7
            }
        "},
    );
    let done = run(workspace.root(), &REQUIRE);
    assert_eq!(done.code, Some(2));
    assert!(done.out.contains("[bare-null]"), "{done:?}");
    for reason in [
        "the state of stack `account` is older than 7 days",
        "stack `legacy` has no readable state",
        "stack `web` has no readable state",
    ] {
        assert!(done.err.contains(reason), "{done:?}");
    }

    let write = ["check", "--require-states", "--write-baseline", "new.json"];
    assert_eq!(run(workspace.root(), &write).code, Some(2));
    assert!(!workspace.path("new.json").exists());
}
