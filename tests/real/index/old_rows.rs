//! Tests that renamed and deleted stacks leave no stale rows in the index, and that publishing old
//! state doesn't make it look current.

use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::organization::{FIRST_COMMIT, Index, Repository, topic, topic_attributes};
use indoc::indoc;
use serde_json::{Value, json};

use crate::index::{readers_of_sales, rename, store_state, titles, with_topic};

const PARTIAL_BACKEND: &str = indoc! {r#"
    terraform {
      backend "s3" {}
    }
"#};

fn stack_names(index: &Index) -> String {
    index.sql(
        "select string_agg(substr(r.name, 17) || ':' || s.name, ' ' order by r.name, s.name) \
         from stack s join repository r on r.id = repository_id where r.name not like '%events'",
    )
}

fn reading_rows() -> [(&'static str, Value); 1] {
    [("data.aws_sns_topic.sales", topic_attributes("sales"))]
}

/// `events`, and `web`, whose stack reads the topic `sales`. Both are published.
fn owner_and_reader(index: &Index) -> (Repository, Repository) {
    let events = Repository::events(Example::empty());
    let web = Repository::with_stack("web", &topic("data", "sales"), &reading_rows());
    index.publish(&events, &[]);
    index.publish(&web, &[]);
    (events, web)
}

#[test]
#[ignore = "needs PostgreSQL"]
fn of_two_names_of_a_state_only_the_higher_serial_counts() {
    let index = Index::new();
    let (events, web) = owner_and_reader(&index);
    assert_eq!(readers_of_sales(&index, &events), ["live/web"]);
    rename(&web, "shop");
    web.write_blocks("live/web", "");
    web.write_state("live/web", "live/web", 2, &[]);
    index.publish(&web, &[]);
    assert!(readers_of_sales(&index, &events).is_empty());
    assert_eq!(stack_names(&index), "shop:live/web web:live/web");
    let output = index.publish(&web, &["--prune"]);
    assert!(output.ends_with("live/web in github.com/acme/web  pruned\n"));
    assert_eq!(stack_names(&index), "shop:live/web");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_moved_directory_replaces_its_old_name_whatever_its_backend_is() {
    let index = Index::new();
    let (events, web) = owner_and_reader(&index);
    fs::rename(web.path("live/web"), web.path("live/shop")).unwrap();
    web.write("live/shop/main.tf", PARTIAL_BACKEND);
    web.write_state("live/shop", "live/web", 2, &[]);
    index.publish(&web, &["live/shop"]);
    assert!(readers_of_sales(&index, &events).is_empty());
    assert_eq!(stack_names(&index), "web:live/shop");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_copied_state_with_another_address_stays_a_stack() {
    let index = Index::new();
    let (events, web) = owner_and_reader(&index);
    let copy = Repository::with_stack("copy", "", &[]);
    copy.write_state("live/copy", "live/web", 9, &[]);
    for (name, serial) in [("live/partial", 3), ("live/later", 4)] {
        let blocks = [PARTIAL_BACKEND, &topic("data", "sales")].concat();
        copy.write(&format!("{name}/main.tf"), blocks);
        copy.write_state(name, "live/web", serial, &reading_rows());
    }
    // The owner's own lineage hides no copy either.
    copy.write_blocks("live/split", &topic("data", "sales"));
    copy.write_state("live/split", "live/sales", 1, &reading_rows());
    for repository in [&copy, &web] {
        assert!(!index.publish(repository, &["--prune"]).contains("pruned"));
    }
    assert_eq!(
        readers_of_sales(&index, &events),
        ["live/later", "live/partial", "live/split", "live/web"]
    );
    // A branch lacks the directory of a copy.
    fs::remove_dir_all(copy.path("live/partial")).unwrap();
    copy.write_state("live/later", "live/web", 10, &reading_rows());
    assert!(!index.publish(&copy, &[]).contains("pruned"));

    // The higher serial of a copy gives no warning about an outdated state.
    let check = web.run(&index.url("reader"), &["check"]);
    assert_eq!((check.code, &*check.stderr), (0, ""));
    let status = web.run(&index.url("auditor"), &["index", "status"]).stdout;
    assert!(
        !status.contains("index forget") && status.contains("either copies or old names"),
        "{status}"
    );
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_copied_state_has_duplicates() {
    let index = Index::new();
    let (web, copy) = (with_topic("web", "a"), with_topic("copy", "a"));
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
fn a_deleted_directory_is_pruned_although_its_inventory_stays() {
    let index = Index::new();
    let web = with_topic("web", "a");
    web.write_applied_stack("live/old", "", &[]);
    store_state(&web, "live/old", "live/old");
    index.publish(&web, &[]);
    fs::remove_dir_all(web.path("live/old")).unwrap();
    let output = index.publish(&web, &["--prune"]);
    assert!(output.starts_with("live/old  pruned\n"), "{output}");
    let output = index.publish(&web, &[]);
    assert!(output.starts_with("live/old  skipped"), "{output}");
    assert_eq!(stack_names(&index), "web:live/web");
    index.publish(&web, &["live/old", "--prune"]);
    assert_eq!(stack_names(&index), "web:live/old web:live/web");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_stack_is_pruned_with_its_backend_file() {
    let index = Index::new();
    let web = Repository::new("web", Example::empty());
    web.write(".gitignore", ".gantrycd\ngenerated.*\n");
    web.write("a/main.tf", PARTIAL_BACKEND);
    for name in ["dev", "generated", "prod"] {
        let arguments = format!("bucket = \"states\"\nkey = \"{name}\"\n");
        web.write(&format!("a/{name}.tfbackend"), arguments);
        web.write_state(".git", name, 1, &[]);
        store_state(&web, ".git", &format!("a@{name}"));
    }
    web.commit(FIRST_COMMIT);
    index.publish(&web, &[]);
    web.remove("a/dev.tfbackend");
    for _ in 0..2 {
        index.publish(&web, &["--prune"]);
        assert_eq!(stack_names(&index), "web:a@generated web:a@prod");
    }
    // No clone has a generated file, so its absence proves nothing.
    let clone = web.fresh_clone();
    clone.remove("a/dev.tfbackend");
    clone.remove("a/prod.tfbackend");
    index.publish(&clone, &["--prune"]);
    assert_eq!(stack_names(&index), "web:a@generated");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_last_stack_is_pruned_unless_git_has_not_checked_it_out() {
    let index = Index::new();
    let web = with_topic("web", "a");
    index.publish(&web, &[]);
    fs::remove_dir_all(web.path("live")).unwrap();
    assert_eq!(web.run(&index.url("publisher"), &["publish"]).code, 2);

    web.remove(".git/index");
    let outcome = web.run(&index.url("publisher"), &["publish", "--prune"]);
    assert!(outcome.stderr.contains("aren't checked out"), "{outcome:?}");
    let submodule = format!("160000,{},live", web.git(&["rev-parse", "HEAD"]));
    web.git(&["update-index", "--add", "--cacheinfo", &submodule]);
    fs::create_dir(web.path("live")).unwrap();
    assert_eq!(index.publish(&web, &["--prune"]), "");

    web.git(&["update-index", "--force-remove", "live"]);
    assert_eq!(index.publish(&web, &["--prune"]), "live/web  pruned\n");
}

/// Changes the time at which the inventory of `live/web` was fetched.
fn set_age(web: &Repository, seconds: u64) {
    let path = ".gantrycd/state/live/web.json";
    let mut inventory: Value = serde_json::from_str(&web.read(path)).unwrap();
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
    inventory["cached_at"] = json!(now - seconds);
    inventory["checksum"].take();
    web.write(path, inventory.to_string());
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_publication_is_as_old_as_its_state() {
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
    for _ in 0..2 {
        index.publish(&web, &[]);
        assert!(check_clone().stderr.contains("older than 7 days"));
    }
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
fn the_file_of_a_local_backend_is_current_at_any_age() {
    let index = Index::new();
    let web = with_topic("web", "a");
    web.write("live/web/main.tf", topic("resource", "a"));
    let file = fs::File::open(web.path("live/web/terraform.tfstate")).unwrap();
    file.set_modified(std::time::UNIX_EPOCH).unwrap();
    index.publish(&web, &[]);
    assert_eq!(index.sql("select read_at > '2020-01-01' from stack"), "t");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_state_without_a_lineage_is_not_another_state() {
    let index = Index::new();
    let web = with_topic("web", "a");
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
        let id = index.sql(
            "select split_part(cloud_identity_id, ':', 6) from resource_index where address <> \
             'backend'",
        );
        format!("{} {id}", outcome.stdout.split_whitespace().nth(1).unwrap())
    };
    assert_eq!(publish(Some("one"), "a", 9), "published a");
    assert_eq!(publish(None, "b", 10), "kept a");
    assert_eq!(publish(None, "b", 8), "published b");
    assert_eq!(publish(Some("one"), "a", 9), "kept b");
    assert_eq!(publish(Some("one"), "c", 7), "published c");
    assert_eq!(publish(None, "d", 6), "published d");
    // Two real lineages still may not take turns.
    assert_eq!(publish(Some("two"), "e", 5), "published e");
    assert_eq!(publish(Some("one"), "f", 4), "refused e");
}
