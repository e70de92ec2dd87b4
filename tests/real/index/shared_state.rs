//! Tests the `shared-state` check through the organization index. If a repository is copied without
//! changing its backend, the copy writes to the original's state, and its next apply destroys every
//! resource that it doesn't declare.

use std::fs;

use gantrycd_support::organization::{Index, Repository, topic, topic_attributes};
use indoc::indoc;

use crate::index::{NO_FINDINGS, rename, titles, with_topic};

/// The finding for a copy that no longer declares the original's topic.
const DESTROYS: &str = "warning shared-state: The next apply destroys 1 resource managed by \
                        stack `live/web in github.com/acme/web`";

/// Returns the published repository `web`, and a copy of it that declares the topic `search`
/// instead of `sales`. The copy has no local state. Both use the backend key `live/web`, which is
/// also the lineage (Terraform's unique ID) of the original's state.
fn original_and_copy(index: &Index) -> (Repository, Repository) {
    let web = with_topic("web", "sales");
    index.publish(&web, &[]);
    let copy = web.fresh_clone();
    rename(&copy, "copy");
    copy.write_blocks("live/web", &topic("resource", "search"));
    (web, copy)
}

/// Writes a state for `live/web` that contains the topic `name`.
fn write_state(repository: &Repository, lineage: &str, serial: u64, name: &str) {
    let row = (&*format!("aws_sns_topic.{name}"), topic_attributes(name));
    repository.write_state("live/web", lineage, serial, &[row]);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn copied_repository_with_the_same_backend_is_warned_that_it_destroys_the_originals_resources() {
    let index = Index::new();
    let (web, copy) = original_and_copy(&index);
    assert_eq!(titles(&index.check(&copy, &[])), [DESTROYS]);
    // The same happens once the copy has the original's state.
    write_state(&copy, "live/web", 1, "sales");
    let report = index.check(&copy, &[]);
    assert_eq!(titles(&report), [DESTROYS]);
    // Line 2 is the original's `backend` block.
    let link = web.link("web", "live/web/main.tf", 2);
    assert_eq!(report["findings"][0]["elsewhere"][0]["url"], link);
    // Other commands cope with this finding, instead of failing with exit code 2.
    for command in [
        &["graph", "--index"][..],
        &["check", "--format", "markdown"],
        &["explain", "live/web"],
    ] {
        let outcome = copy.run(&index.url("reader"), command);
        assert!(outcome.code < 2, "{outcome:?}");
    }
    // A baseline can suppress the finding.
    let baseline = ".git/baseline.json";
    copy.run(
        &index.url("reader"),
        &["check", "--write-baseline", baseline],
    );
    let accepted = index.check(&copy, &["--baseline", baseline]);
    assert_eq!(titles(&accepted), NO_FINDINGS);

    // Once the copy has been applied, the shared state contains `search` instead of `sales`. Now
    // it's the original that would destroy a resource, so the same finding names the copy.
    for repository in [&copy, &web] {
        write_state(repository, "live/web", 2, "search");
    }
    index.publish(&copy, &[]);
    assert_eq!(
        titles(&index.check(&web, &[])),
        [DESTROYS.replace("acme/web", "acme/copy")]
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn shared_state_is_only_a_note_if_the_copied_repository_just_adds_resources() {
    let index = Index::new();
    let (_, copy) = original_and_copy(&index);
    let bucket = indoc! {r#"
        resource "aws_s3_bucket" "b" {
          bucket = "b"
        }
        provider "aws" {
          region = "eu-west-1"
        }
    "#};
    copy.write_blocks("live/web", &(topic("resource", "sales") + bucket));
    assert_eq!(
        titles(&index.check(&copy, &[])),
        [
            "information shared-state: Every apply overwrites the state of \
             stack `live/web in github.com/acme/web`"
        ]
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn shared_state_is_not_reported_for_a_clone_a_fork_or_a_different_lineage() {
    let index = Index::new();
    let (_, copy) = original_and_copy(&index);
    let check = || titles(&index.check(&copy, &["--only", "shared-state"]));
    // A state with another lineage can't be the original's, whatever the backend says.
    write_state(&copy, "another", 1, "sales");
    assert_eq!(check(), NO_FINDINGS);
    copy.remove("live/web/terraform.tfstate");

    // A fork has the original as one of its remotes.
    copy.git(&["remote", "add", "upstream", "git@github.com:acme/web.git"]);
    assert_eq!(check(), NO_FINDINGS);
    copy.git(&["remote", "remove", "upstream"]);

    // Under the original's name, it's a plain clone rather than a copy, even after moving the stack
    // or removing the remote.
    rename(&copy, "web");
    assert_eq!(check(), NO_FINDINGS);
    copy.git(&["mv", "live/web", "live/moved"]);
    assert_eq!(check(), NO_FINDINGS);
    copy.git(&["remote", "remove", "origin"]);
    assert_eq!(check(), NO_FINDINGS);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn stack_moved_to_another_repository_stops_sharing_state_once_its_old_index_entry_is_gone() {
    // Each of these retires the old entry, given the index and the old and new repositories.
    let removals: [fn(&Index, &Repository, &Repository); _] = [
        // Delete the stack from the old repository, and prune it.
        |index, old, _| {
            fs::remove_dir_all(old.path("live")).unwrap();
            index.publish(old, &["--prune"]);
        },
        // Publish a newer state from the new repository.
        |index, _, new| {
            write_state(new, "live/web", 2, "sales");
            index.publish(new, &[]);
        },
        // Run the `gantrycd-ls …` command that the finding's help text suggests, which is in
        // backticks.
        |index, _, new| {
            let report = index.check(new, &[]).to_string();
            let (_, rest) = report.split_once("`gantrycd-ls ").unwrap();
            let advice = Vec::from_iter(rest.split('`').next().unwrap().split(' '));
            assert_eq!(new.run(&index.url("publisher"), &advice).code, 0);
        },
    ];
    for remove in removals {
        let index = Index::new();
        let (old, new) = original_and_copy(&index);
        remove(&index, &old, &new);
        assert_eq!(titles(&index.check(&new, &[])), NO_FINDINGS);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn shared_state_is_detected_from_a_backend_key_set_in_gantrycd_hcl() {
    let index = Index::new();
    let (_, copy) = original_and_copy(&index);
    let backend = indoc! {r#"
        terraform {
          backend "s3" {}
        }
    "#}
    .to_owned();
    copy.write("live/web/main.tf", backend + &topic("resource", "search"));
    // `{directory}` expands to `live/web`, so only the first key is the same as the original's.
    for (key, expected) in [("{directory}", &[DESTROYS][..]), ("copy/{directory}", &[])] {
        let arguments = format!(r#"{{ bucket = "states", key = "{key}" }}"#);
        let settings = format!("stack \"live/*\" {{ backend_config = {arguments} }}\n");
        copy.write("gantrycd.hcl", settings);
        assert_eq!(titles(&index.check(&copy, &[])), expected);
    }
}
