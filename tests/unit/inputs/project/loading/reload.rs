//! Tests that a state file is reloaded if it changed while it was being read. A change is detected
//! by comparing the file's *stamp* (its metadata) with the one from the last read.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::FileStamp;
use gantrycd_inputs::internals::{load_state, reload_state, reload_state_with};
use gantrycd_inputs::state;
use serde_json::json;

/// Returns a state with one VPC for each name.
fn state_json(names: &[&str]) -> String {
    let resources = Vec::from_iter(names.iter().map(|name| {
        json!({
            "mode": "managed",
            "type": "aws_vpc",
            "name": name,
            "provider": "provider.aws",
            "instances": [{"attributes": {}}],
        })
    }));
    json!({"version": 4, "serial": 1, "lineage": "x", "resources": resources}).to_string()
}

#[test]
fn a_state_that_is_replaced_during_the_read_is_read_again() {
    let directory = tempfile::tempdir().unwrap();
    let path: Arc<Path> = directory.path().join("terraform.tfstate").into();
    fs::write(&path, state_json(&["a"])).unwrap();
    // The first load uses a custom loader, which overwrites the file right after reading it, as an
    // apply might.
    let (old, _) = reload_state_with(&path, None, |_, previous| {
        let loaded = load_state(state::read(&fs::read(&path).unwrap()), previous.clone());
        fs::write(&path, state_json(&["a", "b"])).unwrap();
        loaded
    });
    // That load only saw one VPC (a row is a resource instance), but its stamp is out of date, so
    // the next reload finds both.
    assert_eq!(old.loaded.state.as_ref().unwrap().rows.len(), 1);
    assert_ne!(old.stamp, FileStamp::from_path(&path));
    let (new, _) = reload_state(&path, Some(old), None);
    assert_eq!(new.loaded.state.unwrap().rows.len(), 2);
}
