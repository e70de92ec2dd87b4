//! Tests two kinds of false duplicate that the organization index must not report:
//!
//! - a stack that is published under several names, as after a rename or a fork
//! - objects in separate cloud emulators, such as LocalStack, which have identical IDs
//!
//! `with_topic(name, topic)` creates a repository whose stack `live/{name}` manages that SNS topic,
//! and `rename` changes a repository's name by changing its Git remote.

use gantrycd_support::example::Example;
use gantrycd_support::organization::{FIRST_COMMIT, Index, Repository, topic, topic_attributes};
use indoc::indoc;
use serde_json::json;

use crate::index::{NO_FINDINGS, rename, titles, with_topic};

/// Provides the region and account, so that a new resource's ID can be predicted without state.
const PROVIDER: &str = indoc! {r#"
    provider "aws" {
      region = "eu-west-1"
      allowed_account_ids = ["111122223333"]
    }
"#};

#[test]
#[ignore = "needs PostgreSQL"]
fn renamed_forked_or_moved_stack_is_not_a_duplicate_of_itself() {
    let index = Index::new();
    let web = with_topic("web", "sales");
    web.write("live/web/provider.tf", PROVIDER);
    web.commit(FIRST_COMMIT);
    index.publish(&web, &[]);
    rename(&web, "shop");
    assert_eq!(titles(&index.check(&web, &[])), NO_FINDINGS);
    index.publish(&web, &[]);
    let audit = |command| web.run(&index.url("auditor"), &["index", command]).stdout;
    assert_eq!(audit("duplicates"), "0 duplicates\n");
    // `index status` points out that the two names belong to the same state.
    let pair = "  live/web in github.com/acme/shop, live/web in github.com/acme/web\n";
    assert!(audit("status").ends_with(pair), "{}", audit("status"));
    // Another repository really does manage the same topic. Its finding lists our stack once in
    // `elsewhere`, although the stack is published under two names.
    let report = index.check(&with_topic("orders", "sales"), &[]);
    assert_eq!(
        report["findings"][0]["elsewhere"].as_array().unwrap().len(),
        1
    );

    // A fork has no state, so its topic looks new. It still isn't reported.
    let fork = web.fresh_clone();
    rename(&fork, "fork");
    assert_eq!(titles(&index.check(&fork, &[])), NO_FINDINGS);
    // After the move, only the backend identifies this as the published stack.
    fork.git(&["mv", "live/web", "live/moved"]);
    assert_eq!(titles(&index.check(&fork, &[])), NO_FINDINGS);
    // `write_blocks` also rewrites the backend, whose key becomes `live/moved`. That makes it a
    // separate stack, whose topic is a real duplicate.
    fork.write_blocks("live/moved", &topic("resource", "sales"));
    assert_eq!(
        titles(&index.check(&fork, &[])).len(),
        1,
        "a copy with its own state"
    );
}

/// A partial backend has no key to recognize the stack by. A clone without state is assumed to be
/// the published stack as long as either the repository's name or the directory matches.
#[test]
#[ignore = "needs PostgreSQL"]
fn partial_backend_stack_is_not_its_own_duplicate_unless_repository_and_directory_both_change() {
    let index = Index::new();
    let web = with_topic("web", "sales");
    let blocks = [
        indoc! {r#"
            terraform {
              backend "s3" {}
            }
        "#},
        PROVIDER,
        &topic("resource", "sales"),
    ];
    web.write("live/web/main.tf", blocks.concat());
    web.commit(FIRST_COMMIT);
    index.publish(&web, &[]);
    let (fork, moved) = (web.fresh_clone(), web.fresh_clone());
    rename(&fork, "fork");
    moved.git(&["mv", "live/web", "live/moved"]);
    for clone in [&fork, &moved] {
        assert_eq!(titles(&index.check(clone, &[])), NO_FINDINGS);
    }
    // Without a remote, the repository has no name, so `check` passes and asks for one.
    fork.git(&["remote", "remove", "origin"]);
    let nameless = fork.run(&index.url("reader"), &["check"]);
    assert!(
        nameless.code == 0 && nameless.stderr.contains("Set `index.repository`"),
        "{nameless:?}"
    );
    // If both differ, it's another stack, and its topic is a duplicate.
    rename(&moved, "other");
    assert_eq!(titles(&index.check(&moved, &[])).len(), 1, "another stack");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn stack_whose_state_has_no_lineage_is_not_a_duplicate_of_itself() {
    let index = Index::new();
    let web = with_topic("web", "sales");
    web.remove("live/web/terraform.tfstate");
    // Import the output of `terraform show -json`, which lacks the lineage that identifies a state.
    let resource = json!({
        "address": "aws_sns_topic.sales", "mode": "managed", "type": "aws_sns_topic", "name": "sales",
        "provider_name": "registry.terraform.io/hashicorp/aws", "values": topic_attributes("sales"),
    });
    let shown = json!({ "format_version": "1.0", "values": { "root_module": { "resources": [resource] } } });
    web.write(".git/show.json", shown.to_string());
    assert_eq!(
        web.run("", &["import-state", "live/web", ".git/show.json"])
            .code,
        0
    );
    assert_eq!(
        index.publish(&web, &[]),
        "live/web  published  1 object: 1 new, 0 removed\n"
    );
    assert_eq!(titles(&index.check(&web, &[])), NO_FINDINGS);

    // `--instance` publishes the stack again, as a second deployment.
    index.publish(&web, &["--instance", "blue"]);
    assert_eq!(titles(&index.check(&web, &[])), NO_FINDINGS);
    // A fresh clone can't tell which of the two instances it is, so it has no state.
    let report = index.check(&web.fresh_clone(), &[]);
    assert_eq!(titles(&report), NO_FINDINGS);
    assert_eq!(report["summary"]["stacks_without_state"], 1);
}

#[test]
#[ignore = "needs PostgreSQL"]
fn objects_in_a_cloud_emulator_are_published_only_if_they_have_a_realm_tag() {
    let index = Index::new();
    let repository = Repository::new("app", Example::empty());
    // The account `000000000000` shows that a stack uses LocalStack. Ten repositories publish the
    // same three objects. Only `shared` has a realm tag, which says which emulator it's in.
    let realm = json!({ "gantrycd:resource-identity-realm": "shared" });
    let arn = |name| format!("arn:aws:sns:eu-west-1:000000000000:{name}");
    let resources = [
        ("aws_sns_topic.plain", json!({ "arn": arn("plain") })),
        (
            "aws_s3_bucket.files",
            json!({ "arn": "arn:aws:s3:::files" }),
        ),
        (
            "aws_sns_topic.shared",
            json!({ "arn": arn("shared"), "tags": realm, "tags_all": realm }),
        ),
    ];
    repository.commit(FIRST_COMMIT);
    for number in 0..10 {
        repository.write_state("local", &format!("lineage-{number}"), 1, &resources);
        rename(&repository, &format!("app-{number}"));
        index.publish(&repository, &[]);
    }
    // Only the topic with a realm tag was published, once by each repository.
    let addresses =
        "select address, count(*) from visible_resource where type is not null group by 1";
    assert_eq!(index.sql(addresses), "aws_sns_topic.shared|10");

    // The emulator's bucket isn't looked up either, so it doesn't conflict with a real one of
    // the same name. The only duplicate is the tagged topic.
    let only_the_bucket = &resources[1..2];
    let real = Repository::with_stack("real", "", only_the_bucket);
    index.publish(&real, &[]);
    let report = index.check(&repository, &["--only", "duplicate-elsewhere"]);
    assert_eq!(titles(&report).len(), 1);
    assert_eq!(report["findings"][0]["address"], "aws_sns_topic.shared");
}
