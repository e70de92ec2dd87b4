#![no_main]

use targets::lsp_framing::TARGET;

libfuzzer_sys::fuzz_target!(init: TARGET.write_corpus(), |input: &[u8]| (TARGET.check)(input));
