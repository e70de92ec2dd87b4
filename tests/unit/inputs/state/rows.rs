//! Tests that a failure to load a state's resource instances (rows) isn't mistaken for an empty
//! state. Rows are loaded on first access, and a failure unwinds up to `LostRows::catch`.

use std::sync::Arc;

use gantrycd_inputs::state::{LostRows, RecordedRow, RecordedRows};

#[test]
fn failure_to_load_resource_instances_is_not_treated_as_empty_state() {
    // Accesses a state that should have `expected_count` rows, and whose loader returns `loaded`.
    // Returns whether there is a first row and how many rows there are, or `None` on failure.
    let access = |expected_count, loaded: Option<Vec<RecordedRow>>| {
        let rows = RecordedRows::new(expected_count, Arc::new(move || loaded.clone()));
        LostRows::catch(|| (rows.get(0).is_some(), rows.unpack_all().to_vec().len())).ok()
    };
    // The loader fails.
    assert_eq!(access(1, None), None);
    // The loader returns fewer rows than expected.
    assert_eq!(access(1, Some(Vec::new())), None);
    // The state really is empty.
    assert_eq!(access(0, Some(Vec::new())), Some((false, 0)));
}
