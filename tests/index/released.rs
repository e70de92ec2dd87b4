//! Repositories with today's version meet those that have published with 1aa028a.

use std::collections::BTreeSet;
use std::fs;

use crate::index::{NO_FINDINGS, titles};
use crate::support::example::Example;
use crate::support::organization::{FIRST_COMMIT, Index, Repository};
use crate::support::released::{assert_same_findings, released, write_repository};

/// The index as 1aa028a left it, after `index init` of today's version.
fn restored_index() -> Option<Index> {
    let index = Index::new()?;
    let dump = fs::read_to_string(released("1aa028a/organization/index.sql")).unwrap();
    index.sql(&format!("drop schema gantrycd_index cascade;\n{dump}"));
    let init =
        Repository::new("empty", Example::empty()).run(&index.url("postgres"), &["index", "init"]);
    assert_eq!(init.code, 0, "{init:?}");
    // The result must not depend on the date.
    index.sql("update stack set published_at = now(), read_at = now()");
    Some(index)
}

fn repository(name: &str) -> Repository {
    let repository = Repository::new(name, Example::empty());
    repository.write("gantrycd.hcl", "");
    write_repository(&repository, name);
    repository.commit(FIRST_COMMIT);
    repository
}

#[test]
fn harm_is_found_against_released_rows() {
    let Some(index) = restored_index() else {
        return;
    };
    let shop = repository("shop");
    let report = index.check(&shop, &[]);
    assert_same_findings(&report, "1aa028a/organization/shop-check.json");

    let baseline = released("1aa028a/organization/shop-baseline.json");
    let report = index.check(&shop, &["--baseline", baseline.to_str().unwrap()]);
    assert_eq!(titles(&report), NO_FINDINGS);
}

#[test]
fn a_fresh_clone_reads_its_own_released_rows() {
    let Some(index) = restored_index() else {
        return;
    };
    let report = index.check(&repository("shop").fresh_clone(), &[]);
    assert_same_findings(&report, "1aa028a/organization/clone-check.json");
}

/// If a key changes, repositories with different versions no longer meet, and no finding says so.
#[test]
fn the_same_keys_and_rows_are_published() {
    let (Some(old), Some(new)) = (restored_index(), Index::new()) else {
        return;
    };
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
    let (lost, added) = (&old - &new, &new - &old);
    assert!(lost.is_empty(), "lost: {lost:#?}, added: {added:#?}");
}
