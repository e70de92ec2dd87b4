//! Tests that the current version works with an index that released versions have published to.

use std::collections::BTreeSet;

use gantrycd_support::example::Example;
use gantrycd_support::organization::{FIRST_COMMIT, Index, Repository};
use gantrycd_support::postgres::psql;
use gantrycd_support::released::{Release, write_repository};
use gantrycd_support::terraform::write_files;

use crate::index::{NO_FINDINGS, rename, titles, with_topic};

/// The only release that wrote version 1 of the index.
const VERSION_1: Release = Release("1aa028a");
const DUMP: &str = "organization/index.sql";

/// Creates an index from one of a release's database dumps.
fn load_dump(release: Release, path: &str) -> Index {
    let index = Index::new();
    let dump = release.read(path);
    index.sql(&format!("drop schema gantrycd_index cascade;\n{dump}"));
    // Make the rows look fresh, so that the result doesn't depend on the date.
    index.sql("update stack set published_at = now(), read_at = now()");
    index
}

fn migrate(index: &Index) {
    let init =
        Repository::new("empty", Example::empty()).run(&index.url("postgres"), &["index", "init"]);
    assert!(init.stdout.contains("was migrated to version"), "{init:?}");
}

/// Loads a release's index, and migrates it if necessary.
fn restored_index(release: Release) -> Index {
    let index = load_dump(release, DUMP);
    if release == VERSION_1 {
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
fn breaking_changes_are_found_in_an_index_that_a_release_published() {
    for release in Release::that_changed(&["organization"]) {
        let index = restored_index(release);
        let shop = repository("shop");
        let report = index.check(&shop, &[]);
        release.assert_same_findings(&report, "organization/shop-check.json");

        let baseline = release.file("organization/shop-baseline.json");
        let report = index.check(&shop, &["--baseline", baseline.to_str().unwrap()]);
        assert_eq!(titles(&report), NO_FINDINGS);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn clone_without_state_uses_the_rows_that_a_release_published_for_it() {
    for release in Release::that_changed(&["organization"]) {
        let index = restored_index(release);
        let report = index.check(&repository("shop").fresh_clone(), &[]);
        release.assert_same_findings(&report, "organization/clone-check.json");
    }
}

/// If a key changed, repositories that use different versions would silently stop matching.
#[test]
#[ignore = "needs PostgreSQL"]
fn every_key_and_row_that_a_release_published_is_still_published() {
    let parent = regex::Regex::new(r#""parent":"\w+","#).unwrap();
    for release in Release::that_changed(&[DUMP]) {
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
        // This key was corrected on purpose. It only contained the last part of the repository's
        // name, so `a/app` matched `b/app`.
        if release == VERSION_1 {
            lost.retain(|row| !row.starts_with("types|google_sourcerepo_repository_iam_member."));
        }
        assert!(lost.is_empty(), "lost: {lost:#?}, added: {added:#?}");
    }
}

/// The columns that a version 1 client reads.
const RELEASED_COLUMNS: &str = "identity_key, is_lookup, details, address, path, line, type, \
    cloud_identity_id, cloud_identity_realm, stack_key, state_key, published_at, contact, \
    repository, stack, instance, commit_id, links";

#[test]
#[ignore = "needs PostgreSQL"]
fn migration_changes_nothing_that_released_clients_read() {
    let index = load_dump(VERSION_1, DUMP);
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
fn commands_work_on_a_version_1_index_and_ask_for_the_migration() {
    let index = load_dump(VERSION_1, DUMP);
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
    VERSION_1.assert_same_findings(&report, "organization/shop-check.json");
    let clone = shop.fresh_clone();
    let report = run(&clone, "reader", &check).json();
    VERSION_1.assert_same_findings(&report, "organization/clone-check.json");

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
fn password_hash_stored_by_a_release_is_removed_even_if_the_state_is_unchanged() {
    const INVENTORY: &str = ".gantrycd/state/db.json";
    let release = Release("8ba7de5");
    let index = load_dump(release, "secrets/index.sql");
    let repository = Repository::new("secrets", Example::empty());
    write_files(
        repository.root(),
        include_str!("../../released/secrets.txt"),
    );
    repository.commit(FIRST_COMMIT);
    release.restore_cache("secrets/stored", &repository);
    let inventory: serde_json::Value = repository.read(INVENTORY).parse().unwrap();
    // The hash of the key ID is harmless and must stay. The hash of the password must go.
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
