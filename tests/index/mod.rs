//! The organization index, with a real PostgreSQL. Without it, these tests are skipped.

#![cfg(unix)]

mod absence;
mod access;
mod commands;
mod concurrency;
mod connection;
mod editor;
mod findings;
mod page;
mod publishing;
mod released;
mod same_state;

use serde_json::Value;

use crate::support::organization::{Repository, topic, topic_attributes};

/// `severity code: title` of each finding in the JSON of `check`.
fn titles(report: &Value) -> Vec<String> {
    let findings = report["findings"].as_array().unwrap().iter();
    let title = |it: &Value| format!("{} {}: {}", it["severity"], it["code"], it["title"]);
    findings.map(|it| title(it).replace('"', "")).collect()
}

/// A repository whose stack `live/NAME` manages one topic.
fn with_topic(name: &str, topic_name: &str) -> Repository {
    let row = (
        &*format!("aws_sns_topic.{topic_name}"),
        topic_attributes(topic_name),
    );
    Repository::with_stack(name, &topic("resource", topic_name), &[row])
}

const NO_FINDINGS: [&str; 0] = [];
