//! Tests that the provider tables don't overlook a data source.
//!
//! If we compare a resource type across stacks, the data source of the same name should be a
//! *reader*, meaning that we can tell which object it looks up. Otherwise we'd miss the dependency,
//! so every exception must be listed with a reason in `non_readers.txt`. Finding unlisted data
//! sources requires the real schemas in `GANTRYCD_SCHEMAS`.

use std::collections::BTreeSet;
use std::fs;

use gantrycd_identity::internals::has_unchecked_data_source;
use serde_json::Value as Json;

use super::{RECORDS, RealSchema, entries, in_repository};

#[test]
fn each_data_source_of_a_compared_type_is_a_reader_or_has_a_reason() {
    let text = fs::read_to_string(in_repository(&format!("{RECORDS}/non_readers.txt"))).unwrap();
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    let listed: BTreeSet<_> = lines.flat_map(str::split_whitespace).collect();
    let mut outdated = listed.clone();
    outdated.retain(|name| !has_unchecked_data_source(name, [&["arn", "id"], &[]], &[]));
    assert!(outdated.is_empty(), "these need no reason: {outdated:?}");

    let mut unlisted = Vec::new();
    for RealSchema { schema, .. } in RealSchema::read_all().values() {
        for (name, data) in entries(&schema["data_source_schemas"]) {
            let resource = &schema["resource_schemas"][name];
            let attributes = [resource, data].map(|it| list_attributes(it, |_, _| true));
            // Ignore an optional `id`, which the older plugin SDK adds to every block.
            let arguments = list_attributes(data, |name, attribute| {
                attribute["required"] == true || attribute["optional"] == true && name != "id"
            });
            // A Google IAM policy data source just returns an empty policy once the resource is
            // destroyed.
            let is_policy = name.starts_with("google_") && name.ends_with("_iam_policy");
            if !resource.is_null()
                && !is_policy
                && has_unchecked_data_source(
                    name,
                    attributes.each_ref().map(Vec::as_slice),
                    &arguments,
                )
                && !listed.contains(name)
            {
                unlisted.push(name.to_owned());
            }
        }
    }
    assert!(unlisted.is_empty(), "add a rule or a reason: {unlisted:?}");
}

fn list_attributes(schema: &Json, is_wanted: impl Fn(&str, &Json) -> bool) -> Vec<&str> {
    let wanted = entries(&schema["block"]["attributes"]).filter(|(name, it)| is_wanted(name, it));
    wanted.map(|(name, _)| name).collect()
}
