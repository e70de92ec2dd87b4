//! Compresses recordings of real Terraform plans and states, by storing each large value only once.
//!
//! The plans recorded for one stack are nearly identical, and each one repeats a resource's
//! attributes four times. A packed recording is a list of values in which `{"@": N}` refers to the
//! earlier value at index `N`. The last value is the top-level one.

use std::collections::HashMap;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};
use sha2::{Digest, Sha256};

use crate::terraform;

/// Values whose JSON is shorter than this stay inline.
const MIN_BYTES: usize = 80;

/// Packs `result` and saves it as the recording `name`. Unlike [`terraform::recorded`], this
/// doesn't compare it with the previous recording, because AWS generates different IDs on every
/// run.
pub fn write_recording(name: &str, result: &impl Serialize) {
    let mut values = Vec::new();
    let mut whole = json!(result);
    pack(&mut whole, &mut values, &mut HashMap::new());
    values.push(whole);
    terraform::write_recorded(name, &values);
}

/// Reads and unpacks the recording `name` from `tests/data/recordings`.
pub fn read_recording<T: DeserializeOwned>(name: &str) -> T {
    let mut values: Vec<Json> = terraform::read_recorded(name);
    let mut whole = values.pop().unwrap();
    unpack(&mut whole, &values);
    serde_json::from_value(whole).unwrap()
}

/// Hashes the input that a recording was made from. Storing this hash in the recording lets a test
/// detect when the recording is out of date.
pub fn hash_input(input: &str) -> String {
    let hash = Sha256::digest(input);
    hash[..8].iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Moves each large part of `value` into `values`, innermost first, and leaves a reference in its
/// place. `positions` maps the JSON of each stored value to its index.
fn pack(value: &mut Json, values: &mut Vec<Json>, positions: &mut HashMap<String, usize>) {
    children(value).for_each(|child| pack(child, values, positions));
    let text = value.to_string();
    if text.len() >= MIN_BYTES {
        let position = positions.entry(text).or_insert_with(|| {
            values.push(value.take());
            values.len() - 1
        });
        *value = json!({ "@": position });
    }
}

/// Reverses [`pack`], replacing each reference in `value` with its entry in `values`.
fn unpack(value: &mut Json, values: &[Json]) {
    if let Some(position) = value["@"].as_u64() {
        *value = values[position as usize].clone();
    }
    children(value).for_each(|child| unpack(child, values));
}

fn children(value: &mut Json) -> Box<dyn Iterator<Item = &mut Json> + '_> {
    match value {
        Json::Array(items) => Box::new(items.iter_mut()),
        Json::Object(entries) => Box::new(entries.values_mut()),
        _ => Box::new(std::iter::empty()),
    }
}
