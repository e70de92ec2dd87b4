//! Tests the organization index, the database that repositories publish their stacks to, against a
//! real PostgreSQL server. This file has the helpers that the submodules share. An `Index` is one
//! such database, and a `Repository` is a temporary Git checkout that gantrycd-ls can run in.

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

/// Creates the repository `github.com/acme/{name}`, whose stack `live/{name}` manages the SNS topic
/// `topic_name`. The stack has state and is committed, but isn't published yet.
fn with_topic(name: &str, topic_name: &str) -> Repository {
    let in_state = (
        &*format!("aws_sns_topic.{topic_name}"),
        topic_attributes(topic_name),
    );
    Repository::with_stack(name, &topic("resource", topic_name), &[in_state])
}

/// Renames a repository by pointing its `origin` at `github.com/acme/{name}`.
fn rename(repository: &Repository, name: &str) {
    let url = format!("https://github.com/acme/{name}");
    repository.git(&["remote", "set-url", "origin", &url]);
}

/// Turns the local state file in `directory` into the cached state of `stack`, as if it had been
/// fetched from a backend. The local file is deleted.
fn store_state(repository: &Repository, directory: &str, stack: &str) {
    let file = format!("{directory}/terraform.tfstate");
    repository.write(".git/state.json", repository.read(&file));
    repository.remove(&file);
    let outcome = repository.run("", &["import-state", "--force", stack, ".git/state.json"]);
    assert_eq!(outcome.code, 0, "{outcome:?}");
}

/// Returns the sorted names of the published stacks that read the topic `sales`, which `events`
/// manages. It finds them by deleting the topic in a fresh clone and seeing what `check` reports.
fn readers_of_sales(index: &Index, events: &Repository) -> Vec<String> {
    let clone = events.fresh_clone();
    // Replace the stack's blocks with just its output. That deletes the topic, but not the output,
    // whose consumers would be reported too.
    clone.write_blocks("live/sales", "output \"arn\" { value = 1 }\n");
    let report = index.check(&clone, &["--only", "breaks-reader"]);
    let findings = report["findings"].as_array().unwrap().iter();
    // `elsewhere` lists the affected blocks in other repositories.
    let consumers = findings.flat_map(|it| it["elsewhere"].as_array().unwrap());
    let mut names = Vec::from_iter(consumers.map(|it| it["stack"].as_str().unwrap().to_owned()));
    names.sort();
    names
}

/// What [`titles`] returns for a clean report.
const NO_FINDINGS: [&str; 0] = [];
