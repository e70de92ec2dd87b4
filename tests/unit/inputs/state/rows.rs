//! Tests that a failure to load a state's resource instances isn't mistaken for an empty state.

use std::sync::Arc;

use gantrycd_inputs::state::{LostRows, RecordedRow, RecordedRows};

#[test]
fn rows_that_cannot_be_loaded_are_no_empty_state() {
    let load = |count, rows: Option<Vec<RecordedRow>>| {
        let rows = RecordedRows::new(count, Arc::new(move || rows.clone()));
        LostRows::catch(|| (rows.get(0).is_some(), rows.unpack_all().to_vec().len())).ok()
    };
    assert_eq!(load(1, None), None);
    assert_eq!(load(1, Some(Vec::new())), None);
    assert_eq!(load(0, Some(Vec::new())), Some((false, 0)));
}
