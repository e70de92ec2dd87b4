//! Fuzzes the cache formats: binary-encoded state, `github.json` and provider schemas. Anything
//! that can be read must survive a round trip through writing and reading.

use std::fmt::Debug;

use gantrycd_inputs::github::cache::GithubCache;
use gantrycd_inputs::project::ProviderSchema;
use gantrycd_inputs::state::{self, binary};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Target;

pub const TARGET: Target = Target {
    name: "cache",
    check,
    fixtures,
};

/// Returns the seeds of the state target in the binary cache format.
fn fixtures() -> Vec<Vec<u8>> {
    let files = super::state::fixtures();
    let states = files.iter().filter_map(|file| state::read(file).ok());
    states.filter_map(|state| binary::encode(&state)).collect()
}

fn check(input: &[u8]) {
    if let Some(state) = binary::decode(input)
        && let Some(encoded) = binary::encode(&state)
    {
        let again = binary::decode(&encoded).unwrap();
        assert_eq!(format!("{again:?}"), format!("{state:?}"));
    }
    round_trip_json::<ProviderSchema>(input);
    if let Some(cache) = round_trip_json::<GithubCache>(input) {
        for scope in cache.scopes() {
            cache.scope(&scope).unwrap().read_at();
        }
    }
}

/// Parses `input` as a `T` if possible, and asserts that the value survives a round trip.
fn round_trip_json<T: Serialize + DeserializeOwned + PartialEq + Debug>(input: &[u8]) -> Option<T> {
    let value: T = serde_json::from_slice(input).ok()?;
    let written = serde_json::to_vec(&value).unwrap();
    assert_eq!(serde_json::from_slice::<T>(&written).unwrap(), value);
    Some(value)
}
