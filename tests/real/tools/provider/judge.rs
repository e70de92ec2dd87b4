//! A differential test that generates changes to a few stacks, and compares our findings with what
//! breaks in the real Terraform, OpenTofu and Terragrunt.
//!
//! A *case* is one such change, with the files before and after it. It is generated from a *seed*
//! such as `outputs-17`, which names a family of changes (here, edits to outputs) and seeds the
//! random generator.
//!
//! What each case really breaks is recorded once. To *judge* a case is to run gantrycd-ls on it and
//! check several invariants, for example that the findings name every stack that broke. See
//! `judge/README.md` for the method and commands.

mod answer;
pub mod case;
mod expansion;
mod grammar;
pub mod laws;
pub mod recipe;
pub mod recording;
mod runner;
pub mod workspace;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_support::{packed, programs};

use self::answer::Verdict;
use self::case::Case;
use self::laws::{Judgement, judge};
use self::recipe::Recipe;
use self::recording::{Recording, record};
use super::cloud;

pub const RECORDING: &str = "generated_changes";

/// The seeds in the committed recording. Those listed individually either generate a rare kind of
/// change or once exposed a bug.
const REPLAYED_SEEDS: &str = "outputs-0..110 units-0..40 objects-0..60 \
    objects-102 objects-168 objects-200 objects-241 objects-261 objects-277 objects-285 \
    objects-293 objects-20009 objects-20010 objects-20036 \
    outputs-398 outputs-902 outputs-1012 outputs-1463 outputs-1576 \
    arguments-0..20 arguments-24 arguments-41 arguments-63 arguments-67 arguments-73 \
    arguments-81 arguments-96 arguments-110 arguments-153 arguments-158 arguments-171 \
    arguments-176 arguments-183";

/// The seeds that the full test run records again with the real tools, to verify the recording.
const LIVE_SEEDS: &str = "objects-0 outputs-0..12 units-0";

pub fn require_programs() {
    programs::require(&["opentofu", "terraform", "terragrunt"]);
    cloud::require();
}

/// Expands a list such as `outputs-0..100 units-7` into individual seed names.
pub fn parse_seeds(seeds: &str) -> Vec<String> {
    let mut names = Vec::new();
    for word in seeds.split_whitespace() {
        let (family, seeds) = word.split_once('-').unwrap();
        let Some((start, end)) = seeds.split_once("..") else {
            names.push(word.to_owned());
            continue;
        };
        let seeds = start.parse::<u64>().unwrap()..end.parse().unwrap();
        names.extend(seeds.map(|seed| format!("{family}-{seed}")));
    }
    names
}

/// Generates the case for each seed in a list that [`parse_seeds`] accepts.
pub fn generate(seeds: &str) -> Vec<Case> {
    let names = parse_seeds(seeds).into_iter();
    (names.map(|name| Recipe::generate(&name).to_case().unwrap())).collect()
}

/// Returns the directory of saved cases, which are minimal versions of seeds that exposed a bug.
pub fn case_directory() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/real/tools/provider/judge/cases")
}

/// Returns the cases generated from [`REPLAYED_SEEDS`], followed by those in `judge/cases`.
pub fn replayed_cases() -> Vec<Case> {
    let entries = fs::read_dir(case_directory()).unwrap();
    let paths: BTreeSet<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
    let files = paths.iter().map(|path| {
        let name = path.file_stem().unwrap().to_str().unwrap();
        Case::parse(name, &fs::read_to_string(path).unwrap())
    });
    generate(REPLAYED_SEEDS).into_iter().chain(files).collect()
}

/// Prints the number of cases for each family and verdict, and the details of each violation.
/// Returns one `CASE: INVARIANT…` line for each case that violates an invariant.
pub fn report(recordings: &[Recording], judgements: &[Judgement]) -> String {
    let mut totals: BTreeMap<&str, BTreeMap<Verdict, usize>> = BTreeMap::new();
    let mut wrong = String::new();
    for (Recording { case, .. }, judgement) in recordings.iter().zip(judgements) {
        let (name, verdict) = (&case.name, judgement.verdict());
        // The saved cases have no `-` in their names, and are counted together.
        let family = name.split_once('-').map_or("files", |(family, _)| family);
        *totals
            .entry(family)
            .or_default()
            .entry(verdict)
            .or_default() += 1;
        // Also show the breaking changes that gantrycd-ls admits it couldn't check.
        if verdict == Verdict::Gap || !judgement.violations.is_empty() {
            println!(
                "{name}: {verdict:?} {:?} {}",
                judgement.harms, case.description
            );
        }
        for (invariant, answer) in &judgement.violations {
            println!("  {invariant}: {answer}");
        }
        let invariants: Vec<&str> = judgement.violations.keys().copied().collect();
        if !invariants.is_empty() {
            wrong += &format!("{name}: {}\n", invariants.join(" "));
        }
    }
    println!(
        "{totals:?}\n{} of {} cases violate an invariant",
        wrong.lines().count(),
        recordings.len()
    );
    wrong
}

#[test]
#[ignore = "slow"]
fn findings_name_the_stacks_that_generated_changes_really_broke() {
    let recordings: Vec<Recording> = packed::read_recording(RECORDING);
    let cases = recordings.iter().map(|recording| &recording.case);
    assert!(
        cases.eq(&replayed_cases()),
        "the recording is outdated: run `cargo xtask record_the_replayed_changes`"
    );
    let violations = report(&recordings, &judge(&recordings));
    assert_eq!(violations, "");
}

#[test]
#[ignore = "needs OpenTofu, Terraform, Terragrunt, the AWS provider and moto"]
fn rerunning_generated_changes_with_the_real_tools_breaks_the_same_stacks_as_recorded() {
    require_programs();
    let recordings: Vec<Recording> = packed::read_recording(RECORDING);
    for live in record(&generate(LIVE_SEEDS)) {
        let recorded = recordings.iter().find(|other| other.case == live.case);
        // There is one outcome per apply order, and the keys of its `harms` are the broken stacks.
        let outcomes = live.outcomes.iter().zip(&recorded.unwrap().outcomes);
        for (new, old) in outcomes {
            assert!(new.harms.keys().eq(old.harms.keys()), "{}", live.case);
        }
    }
}

#[test]
fn generated_test_case_is_unchanged_after_being_written_to_text_and_parsed_back() {
    for case in generate(LIVE_SEEDS) {
        assert!(Case::parse(&case.name, &case.to_string()) == case, "{case}");
    }
}
