//! Tests that a failure to load a state's resource instances isn't mistaken for an empty state.

use std::sync::Arc;

use gantrycd_inputs::state::{LostRows, RecordedRow, RecordedRows};

#[test]
fn failure_to_load_resource_instances_is_not_treated_as_empty_state() {
    // Expects `count` rows from a loader that returns `rows`. The result is `None` if loading
    // fails, and otherwise whether there is a first row and how many there are.
    let load = |count, rows: Option<Vec<RecordedRow>>| {
        let rows = RecordedRows::new(count, Arc::new(move || rows.clone()));
        LostRows::catch(|| (rows.get(0).is_some(), rows.unpack_all().to_vec().len())).ok()
    };
    assert_eq!(load(1, None), None);
    assert_eq!(load(1, Some(Vec::new())), None);
    assert_eq!(load(0, Some(Vec::new())), Some((false, 0)));
}
