//! Tests what `publish` writes to the organization index, and what it keeps, refuses and prunes.
//!
//! Terraform identifies a state by its lineage, and numbers its versions with a serial.
//! `with_topic(name, topic)` creates a repository whose stack `live/{name}` manages that SNS topic.
//! `Index::sql` returns one line per database row, with `|` between the columns and `t` for true.

use std::fs;
use std::time::{Duration, SystemTime};

use gantrycd_support::example::Example;
use gantrycd_support::organization::{FIRST_COMMIT, Index, Repository, topic, topic_attributes};
use indoc::indoc;
use serde_json::json;

use crate::index::with_topic;

/// Writes a state for `live/web` that contains one topic for each name.
fn write_topics(repository: &Repository, lineage: &str, serial: u64, names: &[&str]) {
    let addresses = Vec::from_iter(names.iter().map(|name| format!("aws_sns_topic.{name}")));
    let rows = addresses
        .iter()
        .zip(names)
        .map(|(it, name)| (&**it, topic_attributes(name)));
    repository.write_state("live/web", lineage, serial, &Vec::from_iter(rows));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn publish_only_writes_the_database_rows_that_changed() {
    let index = Index::new();
    let web = with_topic("web", "a");
    write_topics(&web, "one", 1, &["a", "b", "c"]);
    assert_eq!(
        index.publish(&web, &[]),
        "live/web  published  3 objects: 3 new, 0 removed\n"
    );
    // PostgreSQL changes a row's `xmin` when it's written, and its `xmax` when it's locked.
    let row_versions = |condition: &str| {
        index.sql(&format!(
            "select xmin, xmax, address from resource_index where {condition} order by 3"
        ))
    };
    let (all, a_and_b) = (
        row_versions("true"),
        row_versions("address < 'aws_sns_topic.c'"),
    );
    // Publishing the same state again only updates the stack's timestamp.
    index.sql("update stack set published_at = '2020-01-01'");
    assert_eq!(index.publish(&web, &[]), "live/web  unchanged  3 objects\n");
    assert_eq!(row_versions("true"), all);
    assert_eq!(
        index.sql("select published_at > '2020-01-02' from stack"),
        "t"
    );

    // Replacing `c` with `d` leaves the rows of `a` and `b` untouched, despite their new order.
    write_topics(&web, "one", 2, &["d", "b", "a"]);
    assert_eq!(
        index.publish(&web, &[]),
        "live/web  published  3 objects: 1 new, 1 removed\n"
    );
    assert_eq!(row_versions("address < 'aws_sns_topic.d'"), a_and_b);

    // Moving a block down, from line 7 to line 8, updates its location.
    web.write_blocks("live/web", &format!("\n{}", topic("resource", "a")));
    assert_eq!(
        index.publish(&web, &[]),
        "live/web  published  3 objects: 0 new, 0 removed\n"
    );
    assert_eq!(
        index.sql("select path, line from resource_index where address like '%.a'"),
        "live/web/main.tf|8"
    );

    write_topics(&web, "one", 3, &[]);
    assert_eq!(
        index.publish(&web, &[]),
        "live/web  published  0 objects: 0 new, 3 removed\n"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn outdated_state_does_not_replace_the_published_state() {
    let index = Index::new();
    let web = with_topic("web", "a");
    // Publishes a state that was written `minutes_ago`, and returns the exit code and the output.
    // Its only topic is named after the lineage, so that each lineage has a different object.
    let publish = |lineage, serial, minutes_ago: u64| {
        write_topics(&web, lineage, serial, &[lineage]);
        let file = fs::File::open(web.path("live/web/terraform.tfstate")).unwrap();
        file.set_modified(SystemTime::now() - Duration::from_secs(60 * minutes_ago))
            .unwrap();
        let outcome = web.run(&index.url("publisher"), &["publish"]);
        format!("{} {}", outcome.code, outcome.stdout.trim_end())
    };
    // Within a lineage, the higher serial wins.
    publish("old", 41, 9);
    assert_eq!(
        publish("old", 40, 8),
        "0 live/web  kept       The index has newer state (serial 41; yours is 40)."
    );
    // Between lineages, the more recent state wins.
    assert_eq!(
        publish("new", 1, 10),
        "0 live/web  kept       The index has a different state that was fetched more recently."
    );
    assert_eq!(
        publish("new", 1, 7),
        "0 live/web  published  1 object: 1 new, 1 removed"
    );
    // Once a lineage has been replaced, it can't come back.
    let refused = "1 live/web  refused    Two different states are being published";
    assert!(publish("old", 42, 6).starts_with(refused));
    // After `index forget`, which also accepts a Git URL, the old lineage can be published again.
    let forget = ["index", "forget", "git@github.com:Acme/Web.git", "live/web"];
    assert_eq!(
        web.run(&index.url("publisher"), &forget).stdout,
        "removed stack `live/web` in github.com/acme/web\n"
    );
    // Forgetting it twice is an error.
    assert_eq!(web.run(&index.url("publisher"), &forget).code, 2);
    assert!(publish("old", 42, 6).starts_with("0 live/web  published"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn publish_fails_if_a_selected_stack_lacks_state_or_a_prerequisite_is_missing() {
    let index = Index::new();
    let events = Repository::events(Example::empty());
    // Of its two stacks, only `live/sales` has state.
    events.remove("live/alerts/terraform.tfstate");
    let publish = |arguments: &[&str]| {
        events.run(&index.url("publisher"), &[&["publish"], arguments].concat())
    };
    let all = "live/alerts  no state   Run `gantrycd-ls refresh live/alerts` first.\n\
               live/sales   published  1 object: 1 new, 0 removed\n";
    assert_eq!(index.publish(&events, &[]), all);
    assert_eq!(
        index.publish(&events, &["live/s*"]),
        "live/sales  unchanged  1 object\n"
    );
    // `publish` exits with 1 if the argument selects `live/alerts`, which has no state, and with 2
    // if it selects nothing.
    for (argument, code) in [
        ("./live/sales/", 0),
        ("live/alerts", 1),
        ("live", 1),
        ("typo", 2),
    ] {
        assert_eq!(publish(&[argument]).code, code, "{argument}");
    }

    // Asserts that `publish` fails without publishing anything, and returns its error message.
    let error = || {
        let outcome = publish(&[]);
        assert!(
            outcome.code == 2 && !outcome.stdout.contains("live/sales"),
            "{outcome:?}"
        );
        outcome.stderr
    };
    // The settings contain a typo.
    events.write(
        "gantrycd.hcl",
        indoc! {"
            index {
              hiden = true
            }
        "},
    );
    assert!(error().contains("gantrycd.hcl has errors"));
    events.remove("gantrycd.hcl");
    // The index only accepts publishers from a future version.
    index.sql("update version set version = 3, oldest_writer = 3");
    assert!(error().contains("needs a newer gantrycd-ls"));
    // The repository has no commits.
    events.git(&["update-ref", "-d", "HEAD"]);
    assert!(error().contains("no Git commit"));
    // The repository has no remote to take its name from.
    events.git(&["remote", "remove", "origin"]);
    assert!(error().contains("Set `index.repository`"));
    // No index is configured.
    assert!(
        events
            .run("", &["publish"])
            .stderr
            .contains("Set GANTRYCD_LS_INDEX")
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn attribute_tag_and_output_values_are_never_published() {
    let index = Index::new();
    let tags = json!({ "owner": "not-a-real-secret" });
    let rows = [
        (
            "aws_sns_topic.a",
            json!({ "arn": "arn:aws:sns:eu-west-1:111122223333:a", "policy": "not-a-real-secret", "tags": tags }),
        ),
        // PostgreSQL can't store a NUL character, so this resource is left out.
        (
            "aws_sns_topic.nul",
            json!({ "tags": { "gantrycd:resource-identity": "a\0b" } }),
        ),
        ("random_password.p", json!({ "id": "not-a-real-secret" })),
        (
            "aws_s3_bucket_notification.n",
            json!({ "bucket": "not-a-real-secret" }),
        ),
        ("output.password", json!("not-a-real-secret")),
    ];
    index.publish(&Repository::with_stack("web", "", &rows), &[]);
    // The index has the addresses, an entry for the notification's `bucket` attribute and one for
    // the backend, but none of the secret values.
    let addresses = "select string_agg(distinct address, ' ') from visible_resource";
    assert_eq!(
        index.sql(addresses),
        "aws_s3_bucket_notification.n aws_s3_bucket_notification.n.bucket aws_sns_topic.a backend \
         output.password"
    );
    assert!(
        !index
            .sql("table visible_resource; table stack")
            .contains("not-a-real-secret")
    );
}

/// Repositories match each other's entries by their hashed keys and JSON `details`, so every
/// release must compute the same ones. In `published_rows.txt`, the first line is
/// `STACK|STACK_KEY|STATE_KEY`, and the others are `ADDRESS|KEY|DETAILS`.
#[test]
#[ignore = "needs PostgreSQL"]
fn hashed_keys_and_json_details_in_the_index_keep_their_released_format() {
    let (index, ..) = Index::with_two_repositories();
    let row = json!({ "project": "shop", "role": "roles/sql", "member": "group:a@shop.example" });
    index.publish(
        &Repository::with_stack("access", "", &[("google_project_iam_member.sql", row)]),
        &[],
    );
    // The key is the first 16 bytes of a SHA-256 hash of the type and the ID, as documented.
    let documented = "select bool_and(identity_key = encode(substr(sha256(convert_to(type, 'UTF8') \
                      || '\\x0000' || convert_to(cloud_identity_id, 'UTF8')), 1, 16), \
                      'hex')::uuid) from resource_index";
    assert_eq!(index.sql(documented), "t");
    let rows = index.sql(
        "select stack, stack_key, state_key from visible_resource where stack = 'live/sales' limit \
         1; select address, identity_key, details from visible_resource where stack <> \
         'live/alerts' order by stack, address, identity_key",
    );
    // Extra rows are allowed, because a new overlap rule can add some.
    for expected in include_str!("published_rows.txt").lines() {
        assert!(
            rows.lines().any(|row| row == expected),
            "{expected}\n\n{rows}"
        );
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn prune_removes_only_deleted_and_excluded_stacks() {
    let index = Index::new();
    let repository = Repository::new("all", Example::empty());
    // The test prunes in the directory `a`, where only `a/gone` and `a/excluded` must be removed.
    for stack in ["a/gone", "a/excluded", "a/kept", "a/nested/own", "b/other"] {
        repository.write_applied_stack(stack, "", &[]);
    }
    // The Terraform workspace `a/kept@blue` must stay, although a clone has no trace of it.
    repository.write_state("a/kept/terraform.tfstate.d/blue", "blue", 1, &[]);
    // The stacks in `a/nested` and `b` must stay, because those have their own `gantrycd.hcl`.
    for root in ["a", "a/nested", "b"] {
        repository.write(&format!("{root}/gantrycd.hcl"), "");
    }
    repository.commit(FIRST_COMMIT);
    index.publish(&repository, &["-C", "a"]);
    index.publish(&repository, &["-C", "b"]);
    // `--instance` publishes a second deployment of `a/gone`, which must stay. `names` appends the
    // instance to the stack's name, so it appears below as `a/gonepr-1`.
    index.publish(&repository, &["-C", "a", "gone", "--instance", "pr-1"]);
    // `a/newer` must stay, because it comes from a later commit than the clone that prunes.
    let old = repository.fresh_clone();
    repository.write_applied_stack("a/newer", "", &[]);
    repository.commit(FIRST_COMMIT + 60);
    index.publish(&repository, &["-C", "a", "newer"]);

    let names =
        || index.sql("select string_agg(name || instance, ' ' order by name, instance) from stack");
    let before = "a/excluded a/gone a/gonepr-1 a/kept a/kept@blue a/nested/own a/newer b/other";
    assert_eq!(names(), before);
    // In the older clone, delete `a/gone`, and exclude `a/excluded` from the index.
    fs::remove_dir_all(old.path("a/gone")).unwrap();
    old.write(
        "a/gantrycd.hcl",
        indoc! {r#"
            exclude = ["nested"]
            index {
              exclude = ["excluded"]
            }
        "#},
    );
    // In a sparse checkout, a missing directory doesn't prove that its stack was deleted.
    old.git(&["config", "core.sparseCheckout", "true"]);
    let sparse = old.run(&index.url("publisher"), &["publish", "-C", "a", "--prune"]);
    assert_eq!(
        sparse.stderr,
        "note: nothing will be pruned, because the checkout is sparse\n"
    );
    assert_eq!(names(), before);
    old.git(&["config", "core.sparseCheckout", "false"]);
    let output = index.publish(&old, &["-C", "a", "--prune"]);
    assert!(
        output.starts_with("a/excluded  pruned\na/gone      pruned\n"),
        "{output}"
    );
    assert_eq!(
        names(),
        "a/gonepr-1 a/kept a/kept@blue a/nested/own a/newer b/other"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn stacks_beyond_the_first_batch_are_published_and_not_pruned() {
    let index = Index::new();
    let repository = Repository::new("many", Example::empty());
    for number in 0..120 {
        let name = format!("t{number}");
        let entries = [(&*format!("aws_sns_topic.{name}"), topic_attributes(&name))];
        repository.write_applied_stack(&name, &topic("resource", &name), &entries);
    }
    repository.commit(FIRST_COMMIT);
    for _ in 0..2 {
        index.publish(&repository, &["--prune"]);
        let topics = "select count(*) from resource_index where type = 'aws_sns_topic'";
        assert_eq!(index.sql(topics).trim(), "120");
    }
}
