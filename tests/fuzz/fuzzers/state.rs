//! The libFuzzer entry point for the state reader. It writes the seed inputs to the corpus, and
//! then checks the invariants in `targets/state.rs` for each input.

#![no_main]

use targets::state::TARGET;

libfuzzer_sys::fuzz_target!(init: TARGET.write_corpus(), |input: &[u8]| (TARGET.check)(input));
