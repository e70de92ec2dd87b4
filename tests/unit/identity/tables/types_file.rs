//! Tests for `cut_out_rows`, which splits a cloud's `types.json` into one piece of JSON (a row) per
//! resource type by relying on its line layout instead of parsing it.

use gantrycd_identity::CLOUDS;
use gantrycd_identity::internals::cut_out_rows;
use serde_json::Value as Json;

/// Putting the rows back into the rest of the file must restore the original, with either line
/// ending.
#[test]
fn splitting_types_json_by_resource_type_loses_nothing() {
    for cloud in CLOUDS {
        for text in [cloud.types, &cloud.types.replace('\n', "\r\n")] {
            let (rest, rows) = cut_out_rows(text).unwrap();
            let mut joined: Json = rest.parse().unwrap();
            for (name, row) in rows {
                assert!(joined["types"][name].is_null(), "{name} has two rows");
                // A row is named after one of the cloud's types, or is a pattern such as
                // `*_iam_member`.
                assert!(name.starts_with('*') || cloud.has_type(name), "{name}");
                joined["types"][name] = row.parse().expect(name);
            }
            assert!(joined == text.parse::<Json>().unwrap(), "{}", cloud.name);
        }
    }
}
