//! Fuzzes the three formats that gantrycd-ls caches on disk: binary-encoded state, variables read
//! from GitHub, and provider schemas. Each input is tried as all three. Reading may fail but must
//! not panic, and anything that can be read must be the same after it is written and read again.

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

/// Converts the sample state files to the binary format. The JSON seeds are in `fuzz/seeds/cache`.
fn fixtures() -> Vec<Vec<u8>> {
    let files = super::state::fixtures();
    let states = files.iter().filter_map(|file| state::read(file).ok());
    states.filter_map(|state| binary::encode(&state)).collect()
}

fn check(input: &[u8]) {
    // `encode` returns `None` for the few states that the binary format can't represent.
    if let Some(state) = binary::decode(input)
        && let Some(encoded) = binary::encode(&state)
    {
        let again = binary::decode(&encoded).unwrap();
        assert_eq!(format!("{again:?}"), format!("{state:?}"));
    }
    round_trip_json::<ProviderSchema>(input);
    if let Some(cache) = round_trip_json::<GithubCache>(input) {
        // Looking up each repository or environment that the cache lists must not panic, and
        // neither must converting its timestamp.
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
