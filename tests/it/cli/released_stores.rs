//! Tests that each release's flags, finding codes and JSON fields still exist, and that the files it
//! stored still work. An *inventory* is our cached copy of a state.
//!
//! `tests/released/README.md` describes the workspaces and how each file was recorded.

use std::collections::BTreeSet;
use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::released::{Release, write_repository};
use gantrycd_support::terraform::write_files;
use gantrycd_support::tools::full_or;
use serde_json::Value;

use crate::cli::{json, run};

/// Lists the findings as `SEVERITY CODE ADDRESS`, except for those in stack `b`, which mirror the
/// ones in `a`.
fn findings(workspace: &Example) -> Vec<String> {
    let checked = run(workspace.root(), &["check", "--format", "json"]);
    assert_eq!(checked.err, "");
    let report = json(&checked);
    let findings = report["findings"].as_array().unwrap().iter();
    let findings = findings.inspect(|finding| assert_ne!(finding["harm"], "destroys"));
    let findings = findings
        .filter(|finding| finding["stack"] != "b")
        .map(|finding| {
            let parts =
                ["severity", "code", "address"].map(|key| finding[key].as_str().unwrap_or("-"));
            parts.join(" ")
        });
    BTreeSet::from_iter(findings).into_iter().collect()
}

#[test]
fn every_released_command_and_flag_is_still_accepted() {
    let workspace = Example::empty();
    let releases = Release::that_changed(&["flags.txt"]);
    // Each flag costs a process, so the default run only tries the newest list.
    for release in releases.iter().rev().take(full_or(releases.len(), 1)) {
        let list = release.read("flags.txt");
        for (command, flags) in list.lines().map(|line| line.split_once(':').unwrap()) {
            for flag in flags.split_whitespace() {
                // An unknown flag fails before `--help` is seen. A known flag may also fail, but
                // only because it needs a value.
                let arguments: Vec<_> =
                    command.split_whitespace().chain([flag, "--help"]).collect();
                let done = run(workspace.root(), &arguments);
                let is_known = done.code == Some(0) || done.err.contains("a value is required");
                assert!(is_known, "{command} {flag}: {done:?}");
            }
        }
    }
    let unknown = run(workspace.root(), &["check", "--unknown", "--help"]);
    assert!(unknown.err.contains("unexpected argument"), "{unknown:?}");
}

#[test]
fn json_output_still_has_every_released_field() {
    for release in Release::that_changed(&["stored", "mixed-output"]) {
        let workspace = release.mixed_workspace();
        for command in [
            &["check"][..],
            &["explain", "a/aws_s3_bucket.files"],
            &["export"],
            &["graph"],
            &["status"],
        ] {
            let new = json(&run(
                workspace.root(),
                &[command, &["--format", "json"]].concat(),
            ));
            release.assert_has_fields(&new, &format!("mixed-output/{}.json", command[0]));
        }
    }
}

#[test]
fn old_inventory_only_yields_findings_for_the_facts_it_recorded() {
    let workspace = Release("e04a8bb").mixed_workspace();
    assert_eq!(
        findings(&workspace),
        [
            "error duplicate-identity aws_cloudwatch_log_group.app",
            "error duplicate-identity aws_s3_bucket.files",
            "warning untaggable-type -",
        ]
    );
    let export = json(&run(workspace.root(), &["export", "--format", "json"]));
    let topic = &export["stacks"][0]["resources"][2];
    assert_eq!(topic["no_identity"]["reason"], "older-inventory", "{topic}");

    for stack in ["a", "b"] {
        run(
            workspace.root(),
            &["import-state", stack, &format!("{stack}.state")],
        );
    }
    let current = findings(&workspace);
    assert_eq!(
        current,
        [
            "error duplicate-identity aws_s3_bucket.files",
            "error duplicate-identity google_pubsub_topic.events",
            "information duplicate-identity aws_cloudwatch_log_group.app",
            "warning untaggable-type -",
        ]
    );
    for release in &Release::that_changed(&["stored"])[1..] {
        assert_eq!(findings(&release.mixed_workspace()), current, "{release:?}");
    }
}

/// Puts the `shop` and `platform` repositories into one workspace, and replaces their state files
/// with a release's inventories. Every stack in `shop` breaks one in `platform`.
fn incidents_with_inventories(release: Release) -> Example {
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    for name in ["shop", "platform"] {
        let mut states = write_repository(&workspace, name);
        states.retain(|path| path.ends_with("terraform.tfstate"));
        states
            .iter()
            .for_each(|path| fs::remove_file(path).unwrap());
    }
    release.restore_cache("organization/stored", &workspace);
    workspace
}

#[test]
fn released_inventories_yield_the_same_breaking_changes() {
    for release in Release::that_changed(&["organization/stored", "organization/check.json"]) {
        let workspace = incidents_with_inventories(release);
        let report = json(&run(workspace.root(), &["check", "--format", "json"]));
        release.assert_same_findings(&report, "organization/check.json");
    }
}

#[test]
fn released_baselines_still_suppress_every_breaking_change() {
    for release in Release::that_changed(&["organization/stored", "organization/baseline.json"]) {
        let (workspace, baseline) = (
            incidents_with_inventories(release),
            release.file("organization/baseline.json"),
        );
        let arguments = ["check", "-q", "--baseline", baseline.to_str().unwrap()];
        let done = run(workspace.root(), &arguments);
        assert_eq!((done.code, &*done.out, &*done.err), (Some(0), "", ""));
    }
}

#[test]
fn inventories_that_lack_newer_facts_ask_for_a_refresh() {
    for (release, missing_facts) in [(Release("e04a8bb"), 13), (Release("344ec98"), 11)] {
        let workspace = release.mixed_workspace();
        run(workspace.root(), &["import-state", "a", "a.state"]);
        // Rewrite the old inventory, so that it isn't older than the configuration.
        workspace.write(
            ".gantrycd/state/b.json",
            workspace.read(".gantrycd/state/b.json"),
        );

        let checked = run(
            workspace.root(),
            &["check", "--require-states", "--details"],
        );
        assert!(
            checked
                .out
                .contains("in 1 stack with outdated or incomplete state (`b`)"),
            "{checked:?}"
        );
        assert!(
            checked.err.contains(
                "the state of stack `b` was cached by an older version of gantrycd-ls; \
                 run `gantrycd-ls refresh b`\n"
            ),
            "{checked:?}"
        );
        let status = run(workspace.root(), &["status"]).out;
        let older: Vec<_> = status
            .lines()
            .map(|it| it.contains("older gantrycd-ls"))
            .collect();
        assert_eq!(older, [false, true, false]);
        let status = json(&run(workspace.root(), &["status", "--format", "json"]));
        let count = |at: usize| {
            status["stacks"][at]["state"]["missing_facts"]
                .as_array()
                .unwrap()
                .len()
        };
        assert_eq!([count(0), count(1)], [0, missing_facts]);

        // Only `b` is selected. With an empty `PATH`, it fails before using the network.
        let mut refresh = crate::cli::binary(workspace.root(), &["refresh", "--changed"]);
        let refreshed = refresh.env("PATH", "").output().unwrap();
        let errors = String::from_utf8(refreshed.stderr).unwrap();
        assert!(errors.starts_with("[1/1] b: "), "{errors}");
    }
}

#[test]
fn inventories_without_argument_digests_still_work_and_ask_for_a_refresh() {
    let workspace = Release("8bb9138").mixed_workspace();
    let check = || {
        json(&run(
            workspace.root(),
            &["check", "--format", "json", "--require-states"],
        ))
    };
    let find_gap = |report: &Value| {
        let mut gaps = report["summary"]["coverage"]["gaps"]
            .as_array()
            .unwrap()
            .iter();
        gaps.find(|gap| gap["reason"] == "unknown-replacements")
            .cloned()
    };
    let old = check();
    let gap = find_gap(&old).unwrap();
    assert_eq!(gap["command"], "gantrycd-ls refresh --changed");

    for stack in ["a", "b"] {
        run(
            workspace.root(),
            &["import-state", stack, &format!("{stack}.state")],
        );
    }
    let new = check();
    assert_eq!(find_gap(&new), None);
    assert_eq!(old["summary"]["rows"], new["summary"]["rows"]);
    assert_eq!(old["findings"], new["findings"]);
}

#[test]
fn every_released_finding_code_is_still_accepted() {
    for release in Release::that_changed(&["codes.txt"]) {
        let codes = release.read("codes.txt");
        let codes = Vec::from_iter(codes.lines()).join(",");
        let done = run(
            release.mixed_workspace().root(),
            &["check", "--exclude", &codes],
        );
        assert_eq!(done.code, Some(0), "{done:?}");
    }
}

#[test]
fn affected_still_has_every_released_json_field() {
    for release in Release::that_changed(&["stored", "mixed-output/affected.json"]) {
        let done = run(
            release.mixed_workspace().root(),
            &["affected", "a/main.tf", "--format", "json"],
        );
        release.assert_has_fields(&json(&done), "mixed-output/affected.json");
    }
}

/// If a fingerprint changed, a GitLab merge request would show an old finding as both fixed and new.
#[test]
fn released_inventories_satisfy_require_states_and_keep_their_fingerprints() {
    for release in Release::that_changed(&["organization/stored", "organization/gitlab.json"]) {
        let workspace = incidents_with_inventories(release);
        let done = run(
            workspace.root(),
            &["check", "--format", "gitlab", "--require-states"],
        );
        assert_eq!(done.code, Some(1), "{}", done.err);
        let [old, new] =
            [release.read_json("organization/gitlab.json"), json(&done)].map(|report| {
                let findings = report.as_array().unwrap().iter();
                BTreeSet::from_iter(
                    findings.map(|it| it["fingerprint"].as_str().unwrap().to_owned()),
                )
            });
        assert_eq!(new, old);
    }
}

#[test]
fn module_downloaded_by_a_release_is_still_read() {
    for release in Release::that_changed(&["modules"]) {
        let workspace = Example::empty();
        write_files(workspace.root(), include_str!("../../released/modules.txt"));
        release.restore_cache("modules/stored", &workspace);
        let report = json(&run(workspace.root(), &["check", "--format", "json"]));
        release.assert_same_findings(&report, "modules/check.json");
    }
}

/// Returns the workspace in `moves.txt`, where four resources were cut from one stack and pasted into
/// another, with a release's inventories.
fn pasted_blocks(release: Release) -> Example {
    let workspace = Example::empty();
    write_files(workspace.root(), include_str!("../../released/moves.txt"));
    release.restore_cache("moves/stored", &workspace);
    workspace
}

#[test]
fn unfinished_move_is_found_in_released_inventories_and_suppressed_by_their_baseline() {
    for release in Release::that_changed(&["moves"]) {
        let workspace = pasted_blocks(release);
        let report = json(&run(workspace.root(), &["check", "--format", "json"]));
        release.assert_same_findings(&report, "moves/check.json");
        let baseline = release.file("moves/baseline.json");
        let arguments = ["check", "-q", "--baseline", baseline.to_str().unwrap()];
        let done = run(workspace.root(), &arguments);
        assert_eq!((done.code, &*done.out, &*done.err), (Some(0), "", ""));
    }
}

#[test]
fn finish_move_writes_the_same_blocks_from_released_inventories() {
    for release in Release::that_changed(&["moves"]) {
        let done = run(pasted_blocks(release).root(), &["finish-move"]);
        let expected = release.read("moves/finish-move.diff");
        assert_eq!((done.code, done.out), (Some(0), expected), "{}", done.err);
    }
}
