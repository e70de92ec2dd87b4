//! Tests that the current version works with an organization index that released versions have
//! published to.
//!
//! For each release, `tests/released` has a database dump and the reports that its `check` wrote.
//! `Release::that_changed` lists the releases whose copy of the given files differs from the one
//! before. The dump covers three repositories: every stack in `shop` breaks one in `platform`, and
//! `types` contains made-up resources that exercise every format of hashed key.

use std::collections::BTreeSet;

use gantrycd_support::example::Example;
use gantrycd_support::organization::{FIRST_COMMIT, Index, Repository};
use gantrycd_support::postgres::psql;
use gantrycd_support::released::{Release, write_repository};
use gantrycd_support::terraform::write_files;
use serde_json::json;

use crate::index::editor::IndexEditor;
use crate::index::{NO_FINDINGS, titles, with_topic};

/// The only release that used version 1 of the index's schema. Releases are named by their commit.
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

/// Upgrades the schema by running `index init`.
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

/// Creates a checkout of `shop`, `platform` or `types`, with state.
fn repository(name: &str) -> Repository {
    let repository = Repository::new(name, Example::empty());
    repository.write("gantrycd.hcl", "");
    write_repository(&repository, name);
    repository.commit(FIRST_COMMIT);
    repository
}

#[test]
#[ignore = "needs PostgreSQL"]
fn breaking_changes_are_found_in_an_index_published_by_an_older_release() {
    for release in Release::that_changed(&["organization"]) {
        let index = restored_index(release);
        let shop = repository("shop");
        let report = index.check(&shop, &[]);
        release.assert_same_findings(&report, "organization/shop-check.json");

        // The release's baseline still suppresses all of them.
        let baseline = release.file("organization/shop-baseline.json");
        let report = index.check(&shop, &["--baseline", baseline.to_str().unwrap()]);
        assert_eq!(titles(&report), NO_FINDINGS);
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn clone_without_state_uses_the_index_entries_that_an_older_release_published_for_it() {
    for release in Release::that_changed(&["organization"]) {
        let index = restored_index(release);
        let report = index.check(&repository("shop").fresh_clone(), &[]);
        release.assert_same_findings(&report, "organization/clone-check.json");
    }
}

/// If a key changed, repositories that use different versions would silently stop matching.
#[test]
#[ignore = "needs PostgreSQL"]
fn every_index_entry_that_an_older_release_published_is_still_published_with_the_same_key() {
    let parent_field = regex::Regex::new(r#""parent":"\w+","#).unwrap();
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
        assert!(old.len() > 1000, "the dump has only {} rows", old.len());
        // The current version may add rows, but must not lose any.
        let (mut lost, added) = (&old - &new, &new - &old);
        // A row isn't lost if it has only gained a `parent` field, which identifies the object that
        // a name belongs to, such as the role of an inline policy.
        for row in &added {
            lost.remove(&*parent_field.replace(row, ""));
        }
        // This key was corrected on purpose. It only contained the last part of a Google source
        // repository's name, so `a/app` matched `b/app`.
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
fn schema_migration_changes_nothing_that_older_releases_read() {
    let index = load_dump(VERSION_1, DUMP);
    // Returns what a version 1 reader sees, followed by the tables that a publisher reads.
    let read = || {
        let statement = format!(
            "select {RELEASED_COLUMNS} from gantrycd_index.visible_resource order by \
             {RELEASED_COLUMNS}; select oldest_writer from gantrycd_index.version"
        );
        let tables = "table stack order by id; table repository order by id";
        psql(&index.url("reader"), &statement).unwrap() + &index.sql(tables)
    };
    let before = read();
    assert!(before.lines().count() > 1000, "the dump is nearly empty");
    migrate(&index);
    // `assert_eq!` would print thousands of lines.
    assert!(read() == before);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn commands_ask_for_the_migration_of_a_version_1_index_and_leave_it_unchanged() {
    let index = load_dump(VERSION_1, DUMP);
    let stacks = index.sql("table stack order by id");
    let web = with_topic("web", "a");
    // Each case has the user, the command and its exit code. A plain `check` goes on without the
    // index.
    let cases: [(_, &[_], _); _] = [
        ("reader", &["check"], 0),
        ("reader", &["check", "--require-index"], 2),
        ("publisher", &["publish", "--prune"], 2),
        ("publisher", &["index", "forget", "github.com/acme/shop"], 2),
        ("auditor", &["index", "status"], 2),
        ("auditor", &["index", "duplicates"], 2),
    ];
    for (user, arguments, code) in cases {
        let outcome = web.run(&index.url(user), arguments);
        let requests = outcome.stderr.matches("`gantrycd-ls index init`").count();
        assert_eq!((outcome.code, requests), (code, 1), "{outcome:?}");
    }
    let command = web.command(&index.url("reader"));
    IndexEditor::start_with(command, &web, json!({}), "live/web/main.tf")
        .expect_state("unreachable");
    assert_eq!(index.sql("table stack order by id"), stacks);

    migrate(&index);
    let published = web.run(&index.url("publisher"), &["publish"]).stdout;
    assert!(published.starts_with("live/web  published"), "{published}");
}

/// One release mistook a password for the name of an object, and both cached and published its
/// hash. In `secrets.txt`, stack `db` has that password in an SSM parameter's `value`, and a queue
/// that refers to a KMS key by name.
#[test]
#[ignore = "needs PostgreSQL"]
fn publish_removes_a_password_hash_that_an_older_release_stored() {
    const CACHED_STATE: &str = ".gantrycd/state/db.json";
    let release = Release("8ba7de5");
    let index = load_dump(release, "secrets/index.sql");
    let repository = Repository::new("secrets", Example::empty());
    write_files(
        repository.root(),
        include_str!("../../released/secrets.txt"),
    );
    repository.commit(FIRST_COMMIT);
    release.restore_cache("secrets/stored", &repository);
    let cached_state: serde_json::Value = repository.read(CACHED_STATE).parse().unwrap();
    // Read both hashes from the old cached state, where the queue is resource 0 and the parameter
    // is resource 1. The hash of the KMS key's name is harmless and must stay, but that of the
    // password must go.
    let hashes = [(0, "kms_master_key_id"), (1, "value")].map(|(row, attribute)| {
        let names = cached_state["resources"][row]["mentioned_names"]
            .as_array()
            .unwrap();
        let name = names.iter().find(|name| name["attribute"] == attribute);
        name.unwrap()["hash"].as_str().unwrap()
    });
    // Returns `[has_key_hash, has_password_hash]` for `text`.
    let find_hashes = |text: String| hashes.map(|hash| text.contains(hash));
    let publish = || repository.run(&index.url("publisher"), &["publish"]).stderr;
    assert_eq!(find_hashes(index.sql("table resource_use")), [true, true]);

    // Even from the old cached state, `publish` removes the hash, and asks for a refresh.
    assert!(publish().contains("Run `gantrycd-ls refresh --changed`"));
    assert_eq!(find_hashes(index.sql("table resource_use")), [true, false]);

    // Importing the same state again removes the hash from the cache too, and ends the warning.
    repository.run("", &["import-state", "db", "db.state"]);
    assert_eq!(find_hashes(repository.read(CACHED_STATE)), [true, false]);
    assert_eq!(publish(), "");
    assert_eq!(find_hashes(index.sql("table resource_use")), [true, false]);
}
