//! Generates the section of `docs/reference/types.md` that lists the types whose loss is reported.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use gantrycd_identity::ResourceType;
use gantrycd_identity::internals::{list_other_stores, load_all_rows};
use indoc::indoc;

const INTRODUCTION: &str = indoc! {"

    ## Types that hold data

    *Data* is whatever an application or a person put into an object: the contents of databases, buckets, volumes, backups, logs, repositories and queues, and keys and secrets. Destroying or replacing a type below has one of these results:

    - **warning**: a [`data-loss`](../checks/data-loss.md) finding that fails the check.
    - **note**: the same finding as a note, because the loss is easier to make good.
    - **listed**: only some objects of the type hold data, so `check --since` lists the edit as not checked.

    The last column has the arguments for which we know which new values force replacement. The list is model-labelled from the providers' documentation and source. To add a type of your own, set `holds_data` in a [provider file](provider-files.md).

    | type | result | depends on the value |
    |---|---|---|
"};

pub fn describe_stores() -> String {
    let others = list_other_stores().map(|name| (name, ResourceType::find(name)));
    let mut section = INTRODUCTION.to_owned();
    for (name, entry) in BTreeMap::from_iter(load_all_rows().chain(others)) {
        if let Some(result) = describe_result(entry) {
            let mut arguments = Vec::from_iter(entry.value_rules.iter().map(|it| it.argument));
            arguments.dedup();
            _ = writeln!(
                section,
                "| `{name}` | {result} | {} |",
                join(arguments, ", ")
            );
        }
    }
    section
}

fn describe_result(entry: &ResourceType) -> Option<String> {
    let mut result = match entry.lesser_loss() {
        Some(content) => format!("note: {content}"),
        None if entry.is_irreplaceable() => "warning".to_owned(),
        None if entry.may_hold_data => "listed".to_owned(),
        None if entry.holds_data_if_ignored.is_empty() => return None,
        None => {
            let arguments = join(&entry.holds_data_if_ignored, " or ");
            format!("warning if `ignore_changes` has {arguments}")
        }
    };
    if entry.is_abandoned_by_default {
        result += r#" with `deletion_policy = "DELETE"`"#;
    }
    let settings = entry.holds_no_data_with.iter().map(|it| match it.value {
        Some(value) => format!("{} = {value}", it.argument),
        None => it.argument.to_owned(),
    });
    if !entry.holds_no_data_with.is_empty() {
        _ = write!(result, ", except with {}", join(settings, " or "));
    }
    Some(result)
}

fn join(names: impl IntoIterator<Item: std::fmt::Display>, separator: &str) -> String {
    Vec::from_iter(names.into_iter().map(|it| format!("`{it}`"))).join(separator)
}
