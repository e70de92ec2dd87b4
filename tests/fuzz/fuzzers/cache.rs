//! The libFuzzer entry point for the cache formats. It writes the seed inputs to the corpus, and
//! then checks the invariants in `targets/cache.rs` for each input.

#![no_main]

use targets::cache::TARGET;

libfuzzer_sys::fuzz_target!(init: TARGET.write_corpus(), |input: &[u8]| (TARGET.check)(input));
