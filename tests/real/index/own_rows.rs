//! Tests that a checkout finds its own stacks in the index, and that the `--require-*` flags fail
//! the check when it can't.

use gantrycd_support::organization::{FIRST_COMMIT, Index, Outcome, Repository, topic_attributes};
use indoc::indoc;

use crate::index::{rename, store_state, titles, with_topic};

fn gate(index: &Index, repository: &Repository, arguments: &[&str]) -> Outcome {
    let arguments = [&["check", "--require-index"], arguments].concat();
    repository.run(&index.url("reader"), &arguments)
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_stack_finds_its_rows_by_its_backend_address() {
    let (index, events, _) = Index::with_two_repositories();
    let changes: [fn(&Repository); _] = [
        |clone| _ = clone.git(&["mv", "live/sales", "live/moved"]),
        |clone| rename(clone, "renamed"),
        |clone| _ = clone.git(&["remote", "remove", "origin"]),
    ];
    for change in changes {
        let (unchanged, deleted) = (events.fresh_clone(), events.fresh_clone());
        deleted.write_blocks("live/sales", "output \"arn\" { value = 1 }\n");
        change(&unchanged);
        change(&deleted);
        let outcome = gate(&index, &unchanged, &["--require-states"]);
        assert_eq!(outcome.code, 0, "{outcome:?}");
        let outcome = gate(&index, &deleted, &[]);
        assert!(
            outcome.code == 1 && outcome.stdout.contains("breaks-reader"),
            "{outcome:?}"
        );
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_index_must_know_a_stack_of_a_checkout_without_states() {
    let index = Index::new();
    let web = with_topic("web", "a");
    let clone = web.fresh_clone();
    let outcome = gate(&index, &clone, &[]);
    assert!(
        outcome.code == 2 && outcome.stderr.contains("no stack with state"),
        "{outcome:?}"
    );
    assert_eq!(
        gate(&index, &clone, &["--write-baseline", "b.json"]).code,
        2
    );
    assert_eq!(clone.run(&index.url("reader"), &["check"]).code, 0);
    assert_eq!(gate(&index, &web, &[]).code, 0);

    index.publish(&web, &[]);
    for name in ["live/a", "live/b", "live/c", "live/d"] {
        clone.write_blocks(name, "");
    }
    let outcome = gate(&index, &clone, &["live/a"]);
    assert_eq!(outcome.code, 0, "{outcome:?}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn rows_from_another_address_prove_nothing() {
    let (index, events, _) = Index::with_two_repositories();
    let clone = events.fresh_clone();
    let text = clone.read("live/alerts/main.tf");
    clone.write(
        "live/alerts/main.tf",
        text.replace("live/alerts", "live/sales"),
    );
    for path in [".", "live/alerts"] {
        let report = index.check(&clone, &[path, "--only", "shared-state"]);
        assert_eq!(report["findings"][0]["severity"], "error", "{report:#}");
    }
    let found = titles(&index.check(&clone, &[])).concat();
    assert!(
        found.contains("destroys 1 resource managed by stack `live/sales`"),
        "{found}"
    );

    clone.write("live/alerts/main.tf", text.replace("live/alerts", "unused"));
    let outcome = gate(&index, &clone, &["--require-states"]);
    assert!(
        outcome.code == 2 && outcome.stderr.contains("live/alerts"),
        "{outcome:?}"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn an_inventory_that_is_older_than_the_index_is_not_current() {
    let index = Index::new();
    for backend in [
        None,
        Some(indoc! {r#"
            terraform {
              backend "s3" {}
            }
        "#}),
    ] {
        let name = backend.map_or("web", |_| "partial");
        let (web, stack) = (
            Repository::with_stack(name, "", &[]),
            &format!("live/{name}"),
        );
        backend.inspect(|it| web.write(&format!("{stack}/main.tf"), it));
        web.commit(FIRST_COMMIT);
        let (clone, rows) = (
            web.fresh_clone(),
            [("aws_sns_topic.a", topic_attributes(name))],
        );
        web.write_state(stack, stack, 5, &rows);
        index.publish(&web, &[]);
        let check_with = |serial, arguments: &[&str]| {
            clone.write_state(stack, stack, serial, &[]);
            store_state(&clone, stack, stack);
            gate(&index, &clone, arguments)
        };
        let outcome = check_with(2, &[]);
        let warning = format!("stack `{stack}` has serial 2, but the index has serial 5");
        assert!(
            outcome.code == 0 && outcome.stderr.contains(&warning),
            "{outcome:?}"
        );
        assert_eq!(check_with(2, &["--require-states"]).code, 2);
        for serial in [5, 6] {
            let outcome = check_with(serial, &["--require-states"]);
            assert_eq!((outcome.code, &*outcome.stderr), (0, ""));
        }
    }
}
