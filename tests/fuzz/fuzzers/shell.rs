//! The libFuzzer entry point for the parser for shell scripts in workflows. It writes the seed
//! inputs to the corpus, and then checks the invariants in `targets/shell.rs` for each input.

#![no_main]

use targets::shell::TARGET;

libfuzzer_sys::fuzz_target!(init: TARGET.write_corpus(), |input: &[u8]| (TARGET.check)(input));
