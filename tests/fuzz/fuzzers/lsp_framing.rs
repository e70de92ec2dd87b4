//! The libFuzzer entry point for the LSP message reader. It writes the seed inputs to the corpus,
//! and then checks the invariants in `targets/lsp_framing.rs` for each input.

#![no_main]

use targets::lsp_framing::TARGET;

libfuzzer_sys::fuzz_target!(init: TARGET.write_corpus(), |input: &[u8]| (TARGET.check)(input));
