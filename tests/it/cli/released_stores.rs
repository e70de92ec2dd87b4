//! Tests compatibility with every earlier release: its flags, finding codes and JSON fields must
//! still exist, and its caches, baselines and reports must still work or match.
//!
//! `tests/released` has the files that each `Release`, named after its commit, wrote or printed.
//! For example, `flags.txt` lists its flags, `stored` is its `.gantrycd` cache, and `mixed-output`
//! is its JSON output. A release only has its own copy of a file if it changed, so
//! `Release::that_changed(paths)` lists the releases that are worth testing for those files.
//!
//! In `release.mixed_workspace()`, stacks `a` and `b` both manage a bucket, a Pub/Sub topic and a
//! log group, and their state was cached by that release. The original state files are `a.state`
//! and `b.state`. A third stack, `later`, has no state and tags a type that doesn't support tags.

use std::collections::BTreeSet;
use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::released::{Release, write_repository};
use gantrycd_support::terraform::write_files;
use gantrycd_support::tools::full_or;
use serde_json::Value;

use crate::cli::{json, run};

const FIRST_RELEASE: Release = Release("e04a8bb");

/// Lists the findings as `SEVERITY CODE ADDRESS`, except for those in stack `b`, which mirror the
/// ones in `a`. Also asserts that none predicts a destruction, since no apply destroys anything
/// here.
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

/// Caches the state of `a` and `b` again, with the current version.
fn reimport_states(workspace: &Example) {
    for stack in ["a", "b"] {
        let file = format!("{stack}.state");
        run(workspace.root(), &["import-state", stack, &file]);
    }
}

#[test]
fn every_released_command_and_flag_is_still_accepted() {
    let workspace = Example::empty();
    let releases = Release::that_changed(&["flags.txt"]);
    // Each flag costs a process, so the default run only tries the newest list.
    for release in releases.iter().rev().take(full_or(releases.len(), 1)) {
        // Each line has the form `COMMAND: FLAG FLAG …`.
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
    // Confirm that this method does detect an unknown flag.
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
fn duplicates_are_still_found_in_state_cached_by_earlier_releases() {
    // The first release cached neither the topic's ID nor `skip_destroy`.
    let workspace = FIRST_RELEASE.mixed_workspace();
    assert_eq!(
        findings(&workspace),
        [
            "error duplicate-identity aws_cloudwatch_log_group.app",
            "error duplicate-identity aws_s3_bucket.files",
            "warning untaggable-type -",
        ]
    );
    let export = json(&run(workspace.root(), &["export", "--format", "json"]));
    // `older-inventory` means that the topic's ID is missing from the cached state.
    let topic = &export["stacks"][0]["resources"][2];
    assert_eq!(topic["no_identity"]["reason"], "older-inventory", "{topic}");

    // Caching the state again reveals the duplicate topic. The log group becomes a note, because
    // `b` has deleted its block, and we now see that `skip_destroy` keeps the object.
    reimport_states(&workspace);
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
    // All later releases cached enough to give the same findings.
    for release in &Release::that_changed(&["stored"])[1..] {
        assert_eq!(findings(&release.mixed_workspace()), current, "{release:?}");
    }
}

/// Creates a workspace with two sample repositories, `shop` and `platform`, in which every stack in
/// `shop` breaks one in `platform`. Their state files are replaced with the state that `release`
/// cached, which is recorded under `organization`.
fn breaking_changes_cached_by(release: Release) -> Example {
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
fn state_cached_by_each_release_yields_the_same_breaking_changes() {
    for release in Release::that_changed(&["organization/stored", "organization/check.json"]) {
        let workspace = breaking_changes_cached_by(release);
        let report = json(&run(workspace.root(), &["check", "--format", "json"]));
        release.assert_same_findings(&report, "organization/check.json");
    }
}

#[test]
fn released_baselines_still_suppress_every_breaking_change() {
    for release in Release::that_changed(&["organization/stored", "organization/baseline.json"]) {
        let (workspace, baseline) = (
            breaking_changes_cached_by(release),
            release.file("organization/baseline.json"),
        );
        let arguments = ["check", "-q", "--baseline", baseline.to_str().unwrap()];
        let done = run(workspace.root(), &arguments);
        assert_eq!((done.code, &*done.out, &*done.err), (Some(0), "", ""));
    }
}

#[test]
fn refresh_is_recommended_for_state_that_an_old_release_cached_with_less_data() {
    // A *fact* is a kind of data in cached state, such as outputs. Each case is a release, and the
    // number of facts that were added after it.
    for (release, missing_facts) in [(FIRST_RELEASE, 13), (Release("344ec98"), 11)] {
        let workspace = release.mixed_workspace();
        run(workspace.root(), &["import-state", "a", "a.state"]);
        // `b` keeps its old cached state. Touch that file, so that its age isn't the reason to
        // refresh.
        workspace.write(
            ".gantrycd/state/b.json",
            workspace.read(".gantrycd/state/b.json"),
        );

        let checked = run(
            workspace.root(),
            &["check", "--require-states", "--details"],
        );
        assert!(
            checked.out.contains("Outdated state (stack `b`)"),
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
        // The lines are for `a`, `b` and `later`.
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
fn cached_state_too_old_to_predict_replacements_is_flagged_for_refresh() {
    // This release didn't cache the hashes of arguments, which are needed to predict replacements.
    // The report lists that as a *gap*, something that wasn't checked.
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

    // Current cached state closes that gap, with the same resource count (`rows`) and findings.
    reimport_states(&workspace);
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
        // `--exclude` would reject a code that no longer exists.
        let done = run(
            release.mixed_workspace().root(),
            &["check", "--exclude", &codes],
        );
        assert_eq!(done.code, Some(0), "{done:?}");
    }
}

#[test]
fn affected_command_still_prints_every_released_json_field() {
    for release in Release::that_changed(&["stored", "mixed-output/affected.json"]) {
        let done = run(
            release.mixed_workspace().root(),
            &["affected", "a/main.tf", "--format", "json"],
        );
        release.assert_has_fields(&json(&done), "mixed-output/affected.json");
    }
}

/// If a fingerprint changed, a GitLab merge request would show an old finding as both fixed and
/// new.
#[test]
fn gitlab_fingerprints_match_those_of_earlier_releases() {
    for release in Release::that_changed(&["organization/stored", "organization/gitlab.json"]) {
        let workspace = breaking_changes_cached_by(release);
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
fn remote_module_cached_by_an_earlier_release_is_still_read() {
    for release in Release::that_changed(&["modules"]) {
        let workspace = Example::empty();
        write_files(workspace.root(), include_str!("../../released/modules.txt"));
        release.restore_cache("modules/stored", &workspace);
        let report = json(&run(workspace.root(), &["check", "--format", "json"]));
        release.assert_same_findings(&report, "modules/check.json");
    }
}

/// Returns the workspace in `moves.txt`, where four resources were cut from one stack and pasted
/// into another, with the state that `release` cached. `check` reports that as `unfinished-move`,
/// and the `finish-move` command prints a diff that completes it.
fn pasted_blocks(release: Release) -> Example {
    let workspace = Example::empty();
    write_files(workspace.root(), include_str!("../../released/moves.txt"));
    release.restore_cache("moves/stored", &workspace);
    workspace
}

#[test]
fn unfinished_move_findings_still_match_released_reports_and_baselines() {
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
fn finish_move_prints_the_same_diff_as_earlier_releases() {
    for release in Release::that_changed(&["moves"]) {
        let done = run(pasted_blocks(release).root(), &["finish-move"]);
        let expected = release.read("moves/finish-move.diff");
        assert_eq!((done.code, done.out), (Some(0), expected), "{}", done.err);
    }
}
