//! The libFuzzer entry point for the JSON configuration parser. It writes the seed inputs to the
//! corpus, and then checks the invariants in `targets/json_config.rs` for each input.

#![no_main]

use targets::json_config::TARGET;

libfuzzer_sys::fuzz_target!(init: TARGET.write_corpus(), |input: &[u8]| (TARGET.check)(input));
