//! Tests that the current version works with an index that released versions have published to.

use std::collections::BTreeSet;
use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::organization::{FIRST_COMMIT, Index, Repository};
use gantrycd_support::postgres::psql;
use gantrycd_support::released::{
    RELEASES_WITH_INDEX, assert_same_findings, released, write_repository,
};
use gantrycd_support::terraform::write_files;

use crate::index::{NO_FINDINGS, rename, titles, with_topic};

/// The index as a release left it.
fn released_index(release: &str) -> Index {
    load_dump(&format!("{release}/organization/index.sql"))
}

fn load_dump(path: &str) -> Index {
    let index = Index::new();
    let dump = fs::read_to_string(released(path)).unwrap();
    index.sql(&format!("drop schema gantrycd_index cascade;\n{dump}"));
    // The result must not depend on the date.
    index.sql("update stack set published_at = now(), read_at = now()");
    index
}

fn migrate(index: &Index) {
    let init =
        Repository::new("empty", Example::empty()).run(&index.url("postgres"), &["index", "init"]);
    assert!(init.stdout.contains("was migrated to version"), "{init:?}");
}

/// The same after `index init` of today's version.
fn restored_index(release: &str) -> Index {
    let index = released_index(release);
    // Later releases have today's schema.
    if release == "1aa028a" {
        migrate(&index);
    }
    index
}

fn repository(name: &str) -> Repository {
    let repository = Repository::new(name, Example::empty());
    repository.write("gantrycd.hcl", "");
    write_repository(&repository, name);
    repository.commit(FIRST_COMMIT);
    repository
}

#[test]
#[ignore = "needs PostgreSQL"]
fn harm_is_found_against_released_rows() {
    for release in RELEASES_WITH_INDEX {
        let index = restored_index(release);
        let shop = repository("shop");
        let report = index.check(&shop, &[]);
        assert_same_findings(&report, &format!("{release}/organization/shop-check.json"));

        let baseline = released(&format!("{release}/organization/shop-baseline.json"));
        let report = index.check(&shop, &["--baseline", baseline.to_str().unwrap()]);
        assert_eq!(titles(&report), NO_FINDINGS);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_fresh_clone_reads_its_own_released_rows() {
    for release in RELEASES_WITH_INDEX {
        let index = restored_index(release);
        let report = index.check(&repository("shop").fresh_clone(), &[]);
        assert_same_findings(&report, &format!("{release}/organization/clone-check.json"));
    }
}

/// If a key changes, repositories with different versions no longer meet, and no finding says so.
#[test]
#[ignore = "needs PostgreSQL"]
fn the_same_keys_and_rows_are_published() {
    let parent = regex::Regex::new(r#""parent":"\w+","#).unwrap();
    for release in RELEASES_WITH_INDEX {
        let old = restored_index(release);
        let new = Index::new();
        for name in ["shop", "platform", "types"] {
            new.publish(&repository(name), &[]);
        }
        let [old, new] = [old, new].map(|index| {
            let rows = index.sql(
                "select stack, address, identity_key, stack_key, state_key, is_lookup, type, \
             cloud_identity_id, cloud_identity_realm, path, line, details from visible_resource",
            );
            BTreeSet::from_iter(rows.lines().map(str::to_owned))
        });
        assert!(old.len() > 1000, "{}", old.len());
        // A later version may publish more.
        let (mut lost, added) = (&old - &new, &new - &old);
        // It may also know the parent of a name, such as the role of an inline policy.
        for row in &added {
            lost.remove(&*parent.replace(row, ""));
        }
        // Its name has a `/`. The released key had only the last part, so that `a/app` met `b/app`.
        if release == "1aa028a" {
            lost.retain(|row| !row.starts_with("types|google_sourcerepo_repository_iam_member."));
        }
        assert!(lost.is_empty(), "lost: {lost:#?}, added: {added:#?}");
    }
}

/// The columns that 1aa028a reads.
const RELEASED_COLUMNS: &str = "identity_key, is_lookup, details, address, path, line, type, \
    cloud_identity_id, cloud_identity_realm, stack_key, state_key, published_at, contact, \
    repository, stack, instance, commit_id, links";

#[test]
#[ignore = "needs PostgreSQL"]
fn the_migration_changes_nothing_that_released_clients_use() {
    let index = released_index("1aa028a");
    let read = || {
        let statement = format!(
            "select {RELEASED_COLUMNS} from gantrycd_index.visible_resource order by \
             {RELEASED_COLUMNS}; select oldest_writer from gantrycd_index.version"
        );
        let tables = "table stack order by id; table repository order by id";
        psql(&index.url("reader"), &statement).unwrap() + &index.sql(tables)
    };
    let before = read();
    assert!(before.lines().count() > 1000);
    migrate(&index);
    assert!(read() == before);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn each_command_works_before_the_migration_and_asks_for_it() {
    let index = released_index("1aa028a");
    let run = |repository: &Repository, user, arguments: &[&str]| {
        let outcome = repository.run(&index.url(user), arguments);
        assert!(
            outcome.code < 2
                && outcome
                    .stderr
                    .contains("owner to run `gantrycd-ls index init`"),
            "{outcome:?}"
        );
        outcome
    };
    let shop = repository("shop");
    let check = ["check", "--require-index", "--format", "json"];
    let report = run(&shop, "reader", &check).json();
    assert_same_findings(&report, "1aa028a/organization/shop-check.json");
    let clone = shop.fresh_clone();
    let report = run(&clone, "reader", &check).json();
    assert_same_findings(&report, "1aa028a/organization/clone-check.json");

    let web = with_topic("web", "a");
    let published = run(&web, "publisher", &["publish", "--prune"]).stdout;
    assert!(published.starts_with("live/web  published"), "{published}");
    let renamed = web.fresh_clone();
    rename(&renamed, "renamed");
    let report = run(&renamed, "reader", &check).json();
    assert_eq!(report["summary"]["stacks_without_state"], 0);
    let status = run(&web, "auditor", &["index", "status"]).stdout;
    assert!(status.contains("version 1") && status.contains("live/web"));
    let duplicates = || web.run(&index.url("auditor"), &["index", "duplicates"]);
    let before = duplicates();
    migrate(&index);
    assert_eq!((before.code, before.stdout), (0, duplicates().stdout));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_released_hash_of_a_password_is_removed_although_its_state_is_unchanged() {
    const INVENTORY: &str = ".gantrycd/state/db.json";
    let index = load_dump("8ba7de5/secrets/index.sql");
    let repository = Repository::new("secrets", Example::empty());
    write_files(
        repository.root(),
        include_str!("../../released/secrets.txt"),
    );
    repository.commit(FIRST_COMMIT);
    Example::copy_of(&released("8ba7de5/secrets/stored")).copy_to(&repository.path(".gantrycd"));
    let inventory: serde_json::Value = repository.read(INVENTORY).parse().unwrap();
    let hashes = [(0, "kms_master_key_id"), (1, "value")].map(|(row, attribute)| {
        let names = inventory["resources"][row]["mentioned_names"]
            .as_array()
            .unwrap();
        let name = names.iter().find(|name| name["attribute"] == attribute);
        name.unwrap()["hash"].as_str().unwrap()
    });
    let find_hashes = |text: String| hashes.map(|hash| text.contains(hash));
    let publish = || repository.run(&index.url("publisher"), &["publish"]).stderr;
    assert_eq!(find_hashes(index.sql("table resource_use")), [true, true]);

    assert!(publish().contains("Run `gantrycd-ls refresh --changed`"));
    assert_eq!(find_hashes(index.sql("table resource_use")), [true, false]);

    repository.run("", &["import-state", "db", "db.state"]);
    assert_eq!(find_hashes(repository.read(INVENTORY)), [true, false]);
    assert_eq!(publish(), "");
    assert_eq!(find_hashes(index.sql("table resource_use")), [true, false]);
}
