use gantrycd_identity::CLOUDS;
use gantrycd_identity::internals::cut_out_rows;
use serde_json::Value as Json;

#[test]
fn the_parts_of_each_table_are_its_whole_json() {
    for cloud in CLOUDS {
        for text in [cloud.types, &cloud.types.replace('\n', "\r\n")] {
            let (rest, rows) = cut_out_rows(text).unwrap();
            let mut joined: Json = rest.parse().unwrap();
            for (name, row) in rows {
                assert!(joined["types"][name].is_null(), "{name} has two rows");
                assert!(name.starts_with('*') || cloud.has_type(name), "{name}");
                joined["types"][name] = row.parse().expect(name);
            }
            assert!(joined == text.parse::<Json>().unwrap(), "{}", cloud.name);
        }
    }
}
