//! Tests that a checkout without state uses what its own stacks have published to the organization
//! index instead. If that is missing, or if the checkout's cached state is older, `--require-index`
//! or `--require-states` must fail the check.
//!
//! `check` exits with 1 if it finds a problem, and with 2 if it's incomplete. A `fresh_clone` never
//! has state. `with_topic(name, topic)` creates a repository whose stack `live/{name}` manages that
//! SNS topic, and has state but isn't published yet.

use gantrycd_support::organization::{FIRST_COMMIT, Index, Outcome, Repository, topic_attributes};
use indoc::indoc;

use crate::index::{rename, store_state, titles, with_topic};

/// Runs `check --require-index` with additional arguments.
fn check_requiring_index(index: &Index, repository: &Repository, arguments: &[&str]) -> Outcome {
    let arguments = [&["check", "--require-index"], arguments].concat();
    repository.run(&index.url("reader"), &arguments)
}

#[test]
#[ignore = "needs PostgreSQL"]
fn moved_or_renamed_stack_is_found_in_the_index_by_its_backend() {
    // `events` manages a topic in `live/sales`, which a second repository reads.
    let (index, events, _) = Index::with_two_repositories();
    // Each of these changes the name under which the stack was published.
    let changes: [fn(&Repository); _] = [
        |clone| _ = clone.git(&["mv", "live/sales", "live/moved"]),
        |clone| rename(clone, "renamed"),
        |clone| _ = clone.git(&["remote", "remove", "origin"]),
    ];
    for change in changes {
        let (with_topic_kept, with_topic_deleted) = (events.fresh_clone(), events.fresh_clone());
        // Keep only the stack's output, which deletes the topic.
        with_topic_deleted.write_blocks("live/sales", "output \"arn\" { value = 1 }\n");
        change(&with_topic_kept);
        change(&with_topic_deleted);
        // The published resources stand in for state, and reveal what the deletion breaks.
        let outcome = check_requiring_index(&index, &with_topic_kept, &["--require-states"]);
        assert_eq!(outcome.code, 0, "{outcome:?}");
        let outcome = check_requiring_index(&index, &with_topic_deleted, &[]);
        assert!(
            outcome.code == 1 && outcome.stdout.contains("breaks-reader"),
            "{outcome:?}"
        );
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn check_with_require_index_fails_if_every_stack_is_both_unpublished_and_without_state() {
    let index = Index::new();
    let web = with_topic("web", "a");
    let clone = web.fresh_clone();
    let outcome = check_requiring_index(&index, &clone, &[]);
    assert!(
        outcome.code == 2 && outcome.stderr.contains("no stack with state"),
        "{outcome:?}"
    );
    assert_eq!(
        check_requiring_index(&index, &clone, &["--write-baseline", "b.json"]).code,
        2
    );
    // The check passes without the flag, or in the checkout that has state.
    assert_eq!(clone.run(&index.url("reader"), &["check"]).code, 0);
    assert_eq!(check_requiring_index(&index, &web, &[]).code, 0);

    // One published stack is enough, even if it isn't among those being checked.
    index.publish(&web, &[]);
    for name in ["live/a", "live/b", "live/c", "live/d"] {
        clone.write_blocks(name, "");
    }
    let outcome = check_requiring_index(&index, &clone, &["live/a"]);
    assert_eq!(outcome.code, 0, "{outcome:?}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn stack_with_an_edited_backend_key_does_not_use_its_old_published_state() {
    let (index, events, _) = Index::with_two_repositories();
    let clone = events.fresh_clone();
    // Each stack's backend key is its directory. Point `live/alerts` at the state of `live/sales`.
    let text = clone.read("live/alerts/main.tf");
    clone.write(
        "live/alerts/main.tf",
        text.replace("live/alerts", "live/sales"),
    );
    // That is an error, whether all stacks are checked or only the edited one.
    for path in [".", "live/alerts"] {
        let report = index.check(&clone, &[path, "--only", "shared-state"]);
        assert_eq!(report["findings"][0]["severity"], "error", "{report:#}");
    }
    let found = titles(&index.check(&clone, &[])).concat();
    assert!(
        found.contains("destroys 1 resource managed by stack `live/sales`"),
        "{found}"
    );

    // With a key that nobody has published, the stack has no state.
    clone.write("live/alerts/main.tf", text.replace("live/alerts", "unused"));
    let outcome = check_requiring_index(&index, &clone, &["--require-states"]);
    assert!(
        outcome.code == 2 && outcome.stderr.contains("live/alerts"),
        "{outcome:?}"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn cached_state_older_than_the_published_state_is_a_warning_or_an_error_with_require_states() {
    let index = Index::new();
    let partial_backend = indoc! {r#"
        terraform {
          backend "s3" {}
        }
    "#};
    // The published state must be recognized even if the backend's key is unknown.
    for (name, has_partial_backend) in [("web", false), ("partial", true)] {
        let web = Repository::with_stack(name, "", &[]);
        let stack = &format!("live/{name}");
        if has_partial_backend {
            web.write(&format!("{stack}/main.tf"), partial_backend);
        }
        web.commit(FIRST_COMMIT);
        let clone = web.fresh_clone();
        let (lineage, published_serial) = (stack, 5);
        let resources = [("aws_sns_topic.a", topic_attributes(name))];
        web.write_state(stack, lineage, published_serial, &resources);
        index.publish(&web, &[]);
        // Caches the version `serial` of the same state in the clone, and checks the clone.
        let check_with = |serial, arguments: &[&str]| {
            clone.write_state(stack, lineage, serial, &[]);
            store_state(&clone, stack, stack);
            check_requiring_index(&index, &clone, arguments)
        };
        let outcome = check_with(2, &[]);
        let warning = format!("stack `{stack}` has serial 2, but the index has serial 5");
        assert!(
            outcome.code == 0 && outcome.stderr.contains(&warning),
            "{outcome:?}"
        );
        assert_eq!(check_with(2, &["--require-states"]).code, 2);
        for serial in [published_serial, published_serial + 1] {
            let outcome = check_with(serial, &["--require-states"]);
            assert_eq!((outcome.code, &*outcome.stderr), (0, ""));
        }
    }
}
