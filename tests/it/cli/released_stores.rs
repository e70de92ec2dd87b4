//! Tests backward compatibility with the flags, JSON fields and stored files of each release, using
//! a workspace that spans several clouds.

use std::collections::BTreeSet;
use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::released::{
    RELEASES_WITH_INDEX, RELEASES_WITH_SERVER, assert_has_fields, assert_same_findings, read_json,
    released, stored_by, write_repository,
};
use gantrycd_support::terraform::write_files;
use gantrycd_support::tools::full_or;
use serde_json::Value;

use crate::cli::{json, run};

const RELEASES: [&str; 9] = [
    "e04a8bb", "344ec98", "1aa028a", "8bb9138", "5e8e99f", "8ba7de5", "16be018", "7d8fcae",
    "c967cdc",
];

const RELEASES_WITH_MOVES: [&str; 5] = ["5e8e99f", "8ba7de5", "16be018", "7d8fcae", "c967cdc"];

/// `SEVERITY CODE ADDRESS` of the findings of all stacks except `b`.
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
fn all_commands_and_flags_remain() {
    let workspace = Example::empty();
    for release in RELEASES.into_iter().rev().take(full_or(RELEASES.len(), 1)) {
        let list = fs::read_to_string(released(&format!("{release}/flags.txt"))).unwrap();
        for (command, flags) in list.lines().map(|line| line.split_once(':').unwrap()) {
            for flag in flags.split_whitespace() {
                // An unknown flag is an error before `--help` is seen. A missing value is another one.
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
fn all_json_fields_remain() {
    for release in RELEASES {
        let workspace = stored_by(release);
        for command in [
            &["check"][..],
            &["explain", "a/aws_s3_bucket.files"],
            &["export"],
            &["graph"],
            &["status"],
        ] {
            let old = format!("{release}/mixed-output/{}.json", command[0]);
            let new = json(&run(
                workspace.root(),
                &[command, &["--format", "json"]].concat(),
            ));
            assert_has_fields(&new, &old);
        }
    }
}

#[test]
fn an_inventory_proves_only_what_its_writer_knew() {
    let workspace = stored_by("e04a8bb");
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
    for release in &RELEASES[1..] {
        assert_eq!(findings(&stored_by(release)), current, "{release}");
    }
}

/// The incidents of `tests/released/organization` in one workspace, with the inventories of a release
/// in place of their states.
fn incidents_with_inventories(release: &str) -> Example {
    let workspace = Example::empty();
    workspace.write("gantrycd.hcl", "");
    for name in ["shop", "platform"] {
        let mut states = write_repository(&workspace, name);
        states.retain(|path| path.ends_with("terraform.tfstate"));
        states
            .iter()
            .for_each(|path| fs::remove_file(path).unwrap());
    }
    let stored = Example::copy_of(&released(&format!("{release}/organization/stored")));
    stored.copy_to(&workspace.path(".gantrycd"));
    workspace
}

#[test]
fn inventories_prove_each_kind_of_harm() {
    for release in RELEASES_WITH_INDEX {
        let workspace = incidents_with_inventories(release);
        let report = json(&run(workspace.root(), &["check", "--format", "json"]));
        assert_same_findings(&report, &format!("{release}/organization/check.json"));
    }
}

#[test]
fn a_baseline_accepts_each_kind_of_harm() {
    for release in RELEASES_WITH_INDEX {
        let (workspace, baseline) = (
            incidents_with_inventories(release),
            released(&format!("{release}/organization/baseline.json")),
        );
        let arguments = ["check", "-q", "--baseline", baseline.to_str().unwrap()];
        let done = run(workspace.root(), &arguments);
        assert_eq!((done.code, &*done.out, &*done.err), (Some(0), "", ""));
    }
}

#[test]
fn older_inventories_ask_for_a_refresh() {
    for (release, missing) in [("e04a8bb", 13), ("344ec98", 11)] {
        let workspace = stored_by(release);
        run(workspace.root(), &["import-state", "a", "a.state"]);
        // The inventories are newer than the configuration.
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
        assert_eq!([count(0), count(1)], [0, missing]);

        // Without a tool, each selected stack fails before it uses the network.
        let mut refresh = crate::cli::binary(workspace.root(), &["refresh", "--changed"]);
        let refreshed = refresh.env("PATH", "").output().unwrap();
        let errors = String::from_utf8(refreshed.stderr).unwrap();
        assert!(errors.starts_with("[1/1] b: "), "{errors}");
    }
}

#[test]
fn inventories_without_digests_open_and_the_coverage_asks_for_a_refresh() {
    let workspace = stored_by("8bb9138");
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
fn all_codes_remain() {
    for release in RELEASES_WITH_SERVER {
        let codes = fs::read_to_string(released(&format!("{release}/codes.txt"))).unwrap();
        let codes = Vec::from_iter(codes.lines()).join(",");
        let done = run(stored_by(release).root(), &["check", "--exclude", &codes]);
        assert_eq!(done.code, Some(0), "{done:?}");
    }
}

#[test]
fn the_fields_of_affected_remain() {
    for release in RELEASES_WITH_SERVER {
        let done = run(
            stored_by(release).root(),
            &["affected", "a/main.tf", "--format", "json"],
        );
        assert_has_fields(
            &json(&done),
            &format!("{release}/mixed-output/affected.json"),
        );
    }
}

/// With another fingerprint, a merge request shows an old finding as fixed and as new.
#[test]
fn fingerprints_remain_and_the_inventories_are_current() {
    for release in RELEASES_WITH_SERVER {
        let workspace = incidents_with_inventories(release);
        let done = run(
            workspace.root(),
            &["check", "--format", "gitlab", "--require-states"],
        );
        assert_eq!(done.code, Some(1), "{}", done.err);
        let [old, new] = [
            read_json(&format!("{release}/organization/gitlab.json")),
            json(&done),
        ]
        .map(|report| {
            let findings = report.as_array().unwrap().iter();
            BTreeSet::from_iter(findings.map(|it| it["fingerprint"].as_str().unwrap().to_owned()))
        });
        assert_eq!(new, old);
    }
}

#[test]
fn a_downloaded_module_is_read() {
    for release in RELEASES_WITH_SERVER {
        let workspace = Example::empty();
        write_files(workspace.root(), include_str!("../../released/modules.txt"));
        Example::copy_of(&released(&format!("{release}/modules/stored")))
            .copy_to(&workspace.path(".gantrycd"));
        let report = json(&run(workspace.root(), &["check", "--format", "json"]));
        assert_same_findings(&report, &format!("{release}/modules/check.json"));
    }
}

/// The workspace `moves`, with the inventories of a release.
fn pasted_blocks(release: &str) -> Example {
    let workspace = Example::empty();
    write_files(workspace.root(), include_str!("../../released/moves.txt"));
    Example::copy_of(&released(&format!("{release}/moves/stored")))
        .copy_to(&workspace.path(".gantrycd"));
    workspace
}

#[test]
fn a_stored_move_is_found_and_its_baseline_accepts_it() {
    for release in RELEASES_WITH_MOVES {
        let workspace = pasted_blocks(release);
        let report = json(&run(workspace.root(), &["check", "--format", "json"]));
        assert_same_findings(&report, &format!("{release}/moves/check.json"));
        let baseline = released(&format!("{release}/moves/baseline.json"));
        let arguments = ["check", "-q", "--baseline", baseline.to_str().unwrap()];
        let done = run(workspace.root(), &arguments);
        assert_eq!((done.code, &*done.out, &*done.err), (Some(0), "", ""));
    }
}

#[test]
fn stored_import_values_give_the_same_blocks() {
    for release in RELEASES_WITH_MOVES {
        let done = run(pasted_blocks(release).root(), &["finish-move"]);
        let expected =
            fs::read_to_string(released(&format!("{release}/moves/finish-move.diff"))).unwrap();
        assert_eq!((done.code, done.out), (Some(0), expected), "{}", done.err);
    }
}
