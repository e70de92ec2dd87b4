//! Tests the organization index, the database that repositories publish their stacks to, against a
//! real PostgreSQL server. This file has the helpers that the submodules share. The server and the
//! repositories come from `gantrycd_support::organization`.

#![cfg(unix)]

mod absence;
mod access;
mod commands;
mod concurrency;
mod connection;
mod editor;
mod findings;
mod kept_readers;
mod labels;
mod like_psql;
mod old_rows;
mod own_rows;
mod page;
mod publishing;
mod released;
mod same_state;
mod sensitive_names;
mod shared_state;
mod uses;

use gantrycd_support::organization::{Index, Repository, topic, topic_attributes};
use serde_json::Value;

/// Returns each finding in a JSON report from `check` as `SEVERITY CODE: TITLE`.
fn titles(report: &Value) -> Vec<String> {
    let findings = report["findings"].as_array().unwrap().iter();
    // Leave out `data-loss`, which has nothing to do with other repositories.
    let findings = findings.filter(|it| it["code"] != "data-loss");
    let title = |it: &Value| format!("{} {}: {}", it["severity"], it["code"], it["title"]);
    findings.map(|it| title(it).replace('"', "")).collect()
}

/// Creates the repository `github.com/acme/{name}`, whose stack `live/{name}` manages one SNS
/// topic.
fn with_topic(name: &str, topic_name: &str) -> Repository {
    let row = (
        &*format!("aws_sns_topic.{topic_name}"),
        topic_attributes(topic_name),
    );
    Repository::with_stack(name, &topic("resource", topic_name), &[row])
}

/// Renames a repository by pointing its `origin` at `github.com/acme/{name}`.
fn rename(repository: &Repository, name: &str) {
    let url = format!("https://github.com/acme/{name}");
    repository.git(&["remote", "set-url", "origin", &url]);
}

/// Imports the state file in `directory` as the cached state of `stack`, and deletes the file.
fn store_state(repository: &Repository, directory: &str, stack: &str) {
    let file = format!("{directory}/terraform.tfstate");
    repository.write(".git/state.json", repository.read(&file));
    repository.remove(&file);
    let outcome = repository.run("", &["import-state", "--force", stack, ".git/state.json"]);
    assert_eq!(outcome.code, 0, "{outcome:?}");
}

/// Deletes the topic `sales` in a fresh clone of `events`, and returns the sorted names of the
/// published stacks that `check` says this would break.
fn readers_of_sales(index: &Index, events: &Repository) -> Vec<String> {
    let clone = events.fresh_clone();
    clone.write_blocks("live/sales", "output \"arn\" { value = 1 }\n");
    let report = index.check(&clone, &["--only", "breaks-reader"]);
    let findings = report["findings"].as_array().unwrap().iter();
    let rows = findings.flat_map(|it| it["elsewhere"].as_array().unwrap());
    let mut names = Vec::from_iter(rows.map(|it| it["stack"].as_str().unwrap().to_owned()));
    names.sort();
    names
}

const NO_FINDINGS: [&str; 0] = [];
