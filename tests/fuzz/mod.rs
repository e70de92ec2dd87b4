//! Runs the fuzz targets as ordinary tests, on their seed inputs, on reproducible mutations of
//! those, and on every saved input that once caused a failure. The assertions are in `targets`,
//! which has one module per parser.

mod targets;

use std::panic::catch_unwind;

use gantrycd_support::random::Random;
use gantrycd_support::tools::full_or;
use targets::Target;

/// Strings that are significant in one of the languages, and some multibyte characters.
const TOKENS: &[&str] = &[
    "\"", "'", "\\", "{", "}", "[", "]", "(", ")", "${", "%{", "#", "/*", "<<E\n", ":", ",", "=",
    "-", "*", "&", "\n", "\r\n", "\r", " ", "\0", "0", "null", "é", "😀", "\u{feff}",
];

/// Picks a seed, and replaces up to three short ranges in it with nothing, a token, a random byte
/// or part of another seed.
fn mutate(seeds: &[Vec<u8>], random: &mut Random) -> Vec<u8> {
    let pick_range = |input: &[u8], random: &mut Random| {
        let start = random.below(input.len() + 1);
        // A random power of two up to 32, so that short ranges are the most likely.
        let length_bound = 1 << random.below(6);
        start..input.len().min(start + random.below(length_bound))
    };
    let mut input = seeds[random.below(seeds.len())].clone();
    for _ in 0..=random.below(3) {
        let other = &seeds[random.below(seeds.len())];
        let replacement = match random.below(4) {
            0 => Vec::new(),
            1 => random.pick(TOKENS).into(),
            2 => vec![random.number() as u8],
            _ => other[pick_range(other, random)].into(),
        };
        input.splice(pick_range(&input, random), replacement);
    }
    input
}

/// Checks a target against its seeds and `mutation_count` mutations, or a tenth as many unless slow
/// tests are enabled.
fn run(target: &Target, mutation_count: usize) {
    let seeds = target.seeds();
    assert!(!seeds.is_empty());
    // A fixed starting value makes the mutations the same on every run.
    let mut random = Random(1);
    let mutation_count = full_or(mutation_count, mutation_count / 10);
    let mutations = (0..mutation_count).map(|_| mutate(&seeds, &mut random));
    for input in seeds.iter().cloned().chain(mutations) {
        let result = catch_unwind(|| (target.check)(&input));
        assert!(result.is_ok(), "the input is b\"{}\"", input.escape_ascii());
    }
}

#[test]
fn mutated_cache_files_round_trip_or_are_rejected() {
    run(&targets::cache::TARGET, 2000);
}

#[test]
fn evaluator_never_assumes_an_unknown_value_or_leaks_a_secret_for_mutated_expressions() {
    run(&targets::eval::TARGET, 3000);
}

#[test]
fn mutated_hcl_parses_with_valid_spans() {
    run(&targets::hcl::TARGET, 1000);
}

#[test]
fn mutated_json_configuration_parses_with_valid_spans() {
    run(&targets::json_config::TARGET, 300);
}

#[test]
fn lsp_message_reader_recovers_from_mutated_input() {
    run(&targets::lsp_framing::TARGET, 500);
}

#[test]
fn mutated_plans_read_the_same_when_streamed_or_utf16_encoded() {
    run(&targets::plan::TARGET, 100);
}

#[test]
fn workflow_script_parser_never_takes_quoted_or_commented_text_for_a_command() {
    run(&targets::shell::TARGET, 300);
}

#[test]
fn mutated_state_reads_the_same_in_every_encoding() {
    run(&targets::state::TARGET, 300);
}

#[test]
fn mutated_yaml_parses_with_valid_spans() {
    run(&targets::yaml::TARGET, 300);
}
