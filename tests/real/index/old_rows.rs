//! Tests that renamed and deleted stacks leave no stale entries in the organization index, that a
//! copy of a state isn't mistaken for a renamed stack, and that publishing old state doesn't make
//! it look current.
//!
//! Terraform identifies a state by its lineage, and numbers its versions with a serial. By default,
//! a stack's lineage and backend key are both its directory, such as `live/web`.
//!
//! `write_state` takes a directory, a lineage, a serial and the resources. `store_state` turns that
//! file into cached state, as if `refresh` had fetched it. `with_topic(name, topic)` creates a
//! repository whose stack `live/{name}` manages that SNS topic.

use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::organization::{FIRST_COMMIT, Index, Repository, topic, topic_attributes};
use indoc::indoc;
use serde_json::{Value, json};

use crate::index::{readers_of_sales, rename, store_state, titles, with_topic};

/// A backend without a bucket or key, so that only the lineage can identify the stack's state.
const PARTIAL_BACKEND: &str = indoc! {r#"
    terraform {
      backend "s3" {}
    }
"#};

/// Lists the published stacks as `REPOSITORY:STACK`, leaving out the repository `events` and the
/// prefix `github.com/acme/`.
fn stack_names(index: &Index) -> String {
    index.sql(
        "select string_agg(substr(r.name, 17) || ':' || s.name, ' ' order by r.name, s.name) \
         from stack s join repository r on r.id = repository_id where r.name not like '%events'",
    )
}

/// Returns the state entry of a data source that reads the topic `sales`.
fn sales_data_source() -> [(&'static str, Value); 1] {
    [("data.aws_sns_topic.sales", topic_attributes("sales"))]
}

/// Publishes and returns `events`, which manages the topic `sales`, and `web`, which reads it.
fn owner_and_reader(index: &Index) -> (Repository, Repository) {
    let events = Repository::events(Example::empty());
    let web = Repository::with_stack("web", &topic("data", "sales"), &sales_data_source());
    index.publish(&events, &[]);
    index.publish(&web, &[]);
    (events, web)
}

#[test]
#[ignore = "needs PostgreSQL"]
fn publishing_from_a_renamed_repository_supersedes_its_old_entries() {
    let index = Index::new();
    let (events, web) = owner_and_reader(&index);
    assert_eq!(readers_of_sales(&index, &events), ["live/web"]);
    // Rename the repository, and apply a change that removes the consumer.
    rename(&web, "shop");
    web.write_blocks("live/web", "");
    web.write_state("live/web", "live/web", 2, &[]);
    index.publish(&web, &[]);
    assert!(readers_of_sales(&index, &events).is_empty());
    // The old name is no longer compared, but stays in the table until it's pruned.
    assert_eq!(stack_names(&index), "shop:live/web web:live/web");
    let output = index.publish(&web, &["--prune"]);
    assert!(output.ends_with("live/web in github.com/acme/web  pruned\n"));
    assert_eq!(stack_names(&index), "shop:live/web");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn publishing_a_moved_stack_replaces_its_old_entry_even_with_a_partial_backend() {
    let index = Index::new();
    let (events, web) = owner_and_reader(&index);
    // Move the stack, and apply a change that removes the consumer. The lineage stays the same.
    fs::rename(web.path("live/web"), web.path("live/shop")).unwrap();
    web.write("live/shop/main.tf", PARTIAL_BACKEND);
    web.write_state("live/shop", "live/web", 2, &[]);
    index.publish(&web, &["live/shop"]);
    assert!(readers_of_sales(&index, &events).is_empty());
    assert_eq!(stack_names(&index), "web:live/shop");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn states_with_the_same_lineage_in_different_backends_stay_separate_stacks() {
    let index = Index::new();
    let (events, web) = owner_and_reader(&index);
    // Make three copies of the state of `live/web`, all with higher serials. One has its own
    // backend key, and two have partial backends and still read the topic.
    let copy = Repository::with_stack("copy", "", &[]);
    copy.write_state("live/copy", "live/web", 9, &[]);
    for (name, serial) in [("live/partial", 3), ("live/later", 4)] {
        let blocks = [PARTIAL_BACKEND, &topic("data", "sales")].concat();
        copy.write(&format!("{name}/main.tf"), blocks);
        copy.write_state(name, "live/web", serial, &sales_data_source());
    }
    // A fourth stack has the lineage of `live/sales`, which manages the topic, but only reads it.
    copy.write_blocks("live/split", &topic("data", "sales"));
    copy.write_state("live/split", "live/sales", 1, &sales_data_source());
    for repository in [&copy, &web] {
        assert!(!index.publish(repository, &["--prune"]).contains("pruned"));
    }
    assert_eq!(
        readers_of_sales(&index, &events),
        ["live/later", "live/partial", "live/split", "live/web"]
    );
    // A branch that lacks one copy's directory doesn't remove that copy.
    fs::remove_dir_all(copy.path("live/partial")).unwrap();
    copy.write_state("live/later", "live/web", 10, &sales_data_source());
    assert!(!index.publish(&copy, &[]).contains("pruned"));

    // A copy's higher serial doesn't make the original's state look outdated.
    let check = web.run(&index.url("reader"), &["check"]);
    assert_eq!((check.code, &*check.stderr), (0, ""));
    let status = web.run(&index.url("auditor"), &["index", "status"]).stdout;
    assert!(
        // `index status` lists the stacks that share a lineage, without advising to remove any.
        !status.contains("index forget") && status.contains("either copies or old names"),
        "{status}"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn object_in_a_copied_state_is_reported_as_a_duplicate() {
    let index = Index::new();
    let (web, copy) = (with_topic("web", "a"), with_topic("copy", "a"));
    // The copy has the original's lineage, but its own backend key.
    let rows = [("aws_sns_topic.a", topic_attributes("a"))];
    copy.write_state("live/copy", "live/web", 2, &rows);
    index.publish(&web, &[]);
    index.publish(&copy, &[]);
    assert_eq!(titles(&index.check(&web, &[])).len(), 1);
    let listed = web.run(&index.url("auditor"), &["index", "duplicates"]);
    assert!(listed.stdout.ends_with("\n1 duplicate\n"), "{listed:?}");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn deleted_stack_is_pruned_even_if_its_cached_state_remains() {
    let index = Index::new();
    let web = with_topic("web", "a");
    web.write_applied_stack("live/old", "", &[]);
    store_state(&web, "live/old", "live/old");
    index.publish(&web, &[]);
    fs::remove_dir_all(web.path("live/old")).unwrap();
    let output = index.publish(&web, &["--prune"]);
    assert!(output.starts_with("live/old  pruned\n"), "{output}");
    // The leftover cached state doesn't bring the stack back.
    let output = index.publish(&web, &[]);
    assert!(output.starts_with("live/old  skipped"), "{output}");
    assert_eq!(stack_names(&index), "web:live/web");
    // Naming the stack publishes it anyway.
    index.publish(&web, &["live/old", "--prune"]);
    assert_eq!(stack_names(&index), "web:live/old web:live/web");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn deleting_a_tracked_backend_file_prunes_its_stack() {
    let index = Index::new();
    let web = Repository::new("web", Example::empty());
    web.write(".gitignore", ".gantrycd\ngenerated.*\n");
    web.write("a/main.tf", PARTIAL_BACKEND);
    // Each backend file makes the directory `a` a separate stack, named `a@NAME`.
    for name in ["dev", "generated", "prod"] {
        let arguments = format!("bucket = \"states\"\nkey = \"{name}\"\n");
        web.write(&format!("a/{name}.tfbackend"), arguments);
        // `.git` only serves as a scratch directory for the state to import.
        web.write_state(".git", name, 1, &[]);
        store_state(&web, ".git", &format!("a@{name}"));
    }
    web.commit(FIRST_COMMIT);
    index.publish(&web, &[]);
    web.remove("a/dev.tfbackend");
    // The second run must not bring the pruned stack back from its cached state.
    for _ in 0..2 {
        index.publish(&web, &["--prune"]);
        assert_eq!(stack_names(&index), "web:a@generated web:a@prod");
    }
    // Git ignores `generated.tfbackend`, so its absence from a clone proves nothing.
    let clone = web.fresh_clone();
    clone.remove("a/dev.tfbackend");
    clone.remove("a/prod.tfbackend");
    index.publish(&clone, &["--prune"]);
    assert_eq!(stack_names(&index), "web:a@generated");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn stack_missing_from_an_incomplete_checkout_is_not_pruned() {
    let index = Index::new();
    let web = with_topic("web", "a");
    index.publish(&web, &[]);
    fs::remove_dir_all(web.path("live")).unwrap();
    // Without `--prune`, having no stacks to publish is an error.
    assert_eq!(web.run(&index.url("publisher"), &["publish"]).code, 2);

    // Nothing is pruned without Git's own index file, as after `git clone --no-checkout`.
    web.remove(".git/index");
    let outcome = web.run(&index.url("publisher"), &["publish", "--prune"]);
    assert!(outcome.stderr.contains("aren't checked out"), "{outcome:?}");
    // Nothing is pruned if `live` is an uninitialized submodule (Git mode 160000).
    let submodule = format!("160000,{},live", web.git(&["rev-parse", "HEAD"]));
    web.git(&["update-index", "--add", "--cacheinfo", &submodule]);
    fs::create_dir(web.path("live")).unwrap();
    assert_eq!(index.publish(&web, &["--prune"]), "");

    // Once Git no longer tracks `live`, the stack really has been deleted.
    web.git(&["update-index", "--force-remove", "live"]);
    assert_eq!(index.publish(&web, &["--prune"]), "live/web  pruned\n");
}

/// Makes the cached state of `live/web` look as if it was fetched `seconds` ago.
fn set_age(web: &Repository, seconds: u64) {
    let path = ".gantrycd/state/live/web.json";
    let mut cached_state: Value = serde_json::from_str(&web.read(path)).unwrap();
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
    cached_state["cached_at"] = json!(now - seconds);
    // Drop the checksum, so that the rewritten file isn't rejected as corrupt.
    cached_state["checksum"].take();
    web.write(path, cached_state.to_string());
}

#[test]
#[ignore = "needs PostgreSQL"]
fn age_of_a_published_stack_is_measured_from_when_its_state_was_fetched() {
    let index = Index::new();
    let web = with_topic("web", "a");
    web.write(
        "gantrycd.hcl",
        indoc! {"
            states {
              max_age_days = 7
            }
        "},
    );
    web.commit(FIRST_COMMIT);
    store_state(&web, "live/web", "live/web");
    let clone = web.fresh_clone();
    let check_clone = || clone.run(&index.url("reader"), &["check", "--require-states"]);
    set_age(&web, 200 * 24 * 60 * 60);
    // Publishing the old state, even for a second time, doesn't make it fresh.
    for _ in 0..2 {
        index.publish(&web, &[]);
        assert!(check_clone().stderr.contains("older than 7 days"));
    }
    // Another repository's finding and `index status` both show the state's age.
    let other = index.check(&with_topic("orders", "a"), &[]).to_string();
    let status = web.run(&index.url("auditor"), &["index", "status"]).stdout;
    for output in [other, status] {
        assert!(output.contains("published 200 days ago"), "{output}");
    }
    set_age(&web, 0);
    index.publish(&web, &[]);
    assert_eq!(check_clone().code, 0);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn state_of_a_stack_without_a_backend_is_published_as_fresh_even_if_the_file_is_old() {
    let index = Index::new();
    let web = with_topic("web", "a");
    // Without a backend, the local file is the real state rather than a copy that can be outdated.
    web.write("live/web/main.tf", topic("resource", "a"));
    let file = fs::File::open(web.path("live/web/terraform.tfstate")).unwrap();
    file.set_modified(std::time::UNIX_EPOCH).unwrap();
    index.publish(&web, &[]);
    assert_eq!(index.sql("select read_at > '2020-01-01' from stack"), "t");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn index_keeps_the_most_recently_fetched_state_if_either_state_lacks_a_lineage() {
    let index = Index::new();
    let web = with_topic("web", "a");
    // Publishes a state with one topic, fetched `minutes_ago`. Without a lineage, the state has the
    // format of `terraform show -json`.
    //
    // Returns `RESULT TOPIC`: the word that `publish` prints, and the topic that is now in the
    // index. For example, `kept a` means that the index ignored this state and still has `a`.
    let publish = |lineage: Option<&str>, topic: &str, minutes_ago: u64| {
        let rows = [("aws_sns_topic.a", topic_attributes(topic))];
        web.write_state("live/web", lineage.unwrap_or_default(), 1, &rows);
        if lineage.is_none() {
            let resource = json!({
                "address": "aws_sns_topic.a", "mode": "managed", "type": "aws_sns_topic", "name": "a",
                "provider_name": "registry.terraform.io/hashicorp/aws", "values": rows[0].1,
            });
            let shown = json!({ "format_version": "1.0", "values": { "root_module": { "resources": [resource] } } });
            web.write("live/web/terraform.tfstate", shown.to_string());
        }
        store_state(&web, "live/web", "live/web");
        set_age(&web, 60 * minutes_ago);
        let outcome = web.run(&index.url("publisher"), &["publish"]);
        // The topic's name is the sixth field of its ARN.
        let id = index.sql(
            "select split_part(cloud_identity_id, ':', 6) from resource_index where address <> \
             'backend'",
        );
        format!("{} {id}", outcome.stdout.split_whitespace().nth(1).unwrap())
    };
    // Each state is only published if it was fetched more recently than the one in the index.
    assert_eq!(publish(Some("one"), "a", 9), "published a");
    assert_eq!(publish(None, "b", 10), "kept a");
    assert_eq!(publish(None, "b", 8), "published b");
    assert_eq!(publish(Some("one"), "a", 9), "kept b");
    assert_eq!(publish(Some("one"), "c", 7), "published c");
    assert_eq!(publish(None, "d", 6), "published d");
    // A new lineage can replace the old one, but the old one can't come back.
    assert_eq!(publish(Some("two"), "e", 5), "published e");
    assert_eq!(publish(Some("one"), "f", 4), "refused e");
}
