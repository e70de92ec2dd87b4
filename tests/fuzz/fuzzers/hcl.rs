//! The libFuzzer entry point for the HCL parser. It writes the seed inputs to the corpus, and then
//! checks the invariants in `targets/hcl.rs` for each input.

#![no_main]

use targets::hcl::TARGET;

libfuzzer_sys::fuzz_target!(init: TARGET.write_corpus(), |input: &[u8]| (TARGET.check)(input));
