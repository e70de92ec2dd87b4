//! Property tests on a fake GitHub: `github apply` must change exactly what a random settings file
//! asks for, and applying the result of `github export` must recreate a random repository.
//!
//! Each `declare` function generates part of a settings file. It also updates `current`, a model of
//! the repository on GitHub, to what applying that part should produce. To *prune* is to delete
//! whatever the file doesn't list.

use gantrycd_support::random::Random;
use gantrycd_support::tools::full_or;
use serde_json::{Value, json};

use crate::github::fake::{Environment, REVIEWERS, normalize_name};
use crate::github::*;

/// Variable values that are easy to get wrong when quoting or comparing.
#[rustfmt::skip]
const VALUES: &[&str] = &[
    "eu", "eu ", "EU", "1.10", "true", "null", "${{ x }}", "$${a} %%{b} %{c}$", "a\r\n\t\"b\"\\",
    "e\u{301} 🦀", "- [a]: #b", "\u{1}",
];

fn coin_flip(random: &mut Random) -> bool {
    random.below(2) == 0
}

fn subset<T: Copy>(random: &mut Random, all: &[T]) -> Vec<T> {
    all.iter().copied().filter(|_| coin_flip(random)).collect()
}

/// Generates a list of variables, and applies it to `current`.
fn declare_variables(random: &mut Random, current: &mut Variables, prune: bool) -> Value {
    if prune {
        current.clear();
    }
    // GitHub stores variable names in uppercase.
    let items = subset(random, &["C", "a", "_B1"]).into_iter().map(|name| {
        let value = random.pick(VALUES);
        current.insert(name.to_uppercase(), value.to_owned());
        json!({ "name": name, "value": value })
    });
    items.collect()
}

/// Generates a random subset of an environment's keys, and applies them to `current`.
fn declare_environment(random: &mut Random, current: &mut Environment, prune: bool) -> Value {
    let mut item = json!({});
    if coin_flip(random) {
        // The last value is just below GitHub's limit of 30 days, in minutes.
        current.wait_timer = [0, 5, 43_199][random.below(3)];
        item["wait_timer"] = current.wait_timer.into();
    }
    if coin_flip(random) {
        current.reviewers = subset(random, &[ADA, BOB, PLATFORM_TEAM])
            .into_iter()
            .collect();
        // Self-review can only be prevented while there are reviewers.
        current.prevent_self_review &= !current.reviewers.is_empty();
        // Names are case-insensitive, so write them in a different case than GitHub's.
        let reviewers = current.reviewers.iter().map(|id| REVIEWERS[*id]);
        item["reviewers"] = reviewers
            .map(|(kind, name)| json!({ kind.to_lowercase(): name.to_uppercase() }))
            .collect();
    }
    if coin_flip(random) {
        current.prevent_self_review = random.below(4) > 0 && !current.reviewers.is_empty();
        item["prevent_self_review"] = current.prevent_self_review.into();
    }
    if coin_flip(random) {
        current.prevent_bypass = coin_flip(random);
        item["can_admins_bypass"] = (!current.prevent_bypass).into();
    }
    if coin_flip(random) {
        // `main` appears twice, so that a list may contain a duplicate.
        let [branches, tags] = [(); 2].map(|()| subset(random, &["v/*", "main", "main"]));
        let patterns = branches.iter().map(|name| format!("branch {name}"));
        let patterns = patterns.chain(tags.iter().map(|name| format!("tag {name}")));
        (current.policy, item["deployment_branch_policy"]) = match random.below(4) {
            0 => (Policy::Any, Value::Null),
            1 => (Policy::Protected, json!("protected")),
            _ => (
                Policy::Custom(patterns.collect()),
                json!({ "branches": branches, "tags": tags }),
            ),
        };
    }
    if coin_flip(random) {
        item["variables"] = declare_variables(random, &mut current.variables, prune);
    }
    item
}

/// Generates the sections of a settings file as names and values, and applies them to `current`.
/// `option` is the option passed to `apply`: `--prune`, `--no-prune` or empty.
fn declare(
    random: &mut Random,
    current: &mut Repository,
    option: &str,
) -> Vec<(&'static str, Value)> {
    let mut sections = Vec::new();
    for section in ["variables", "environments"] {
        // Leave the section out one time in four.
        if random.below(4) == 0 {
            continue;
        }
        // A section can ask for pruning, but the command line takes precedence.
        let file_prunes = coin_flip(random);
        let prune = option == "--prune" || (file_prunes && option != "--no-prune");
        let items = if section == "variables" {
            declare_variables(random, &mut current.variables, prune)
        } else {
            // GitHub treats the first two names as equal, and the third needs escaping in a URL.
            let names = [random.pick(&["cafe", "Café "]), "a/b ?#%", "10"];
            let names = Vec::from_iter(names.into_iter().filter(|_| random.below(4) > 0));
            current
                .environments
                .retain(|key, _| !prune || names.iter().any(|name| normalize_name(name) == *key));
            Value::from_iter(names.into_iter().map(|name| {
                let mut item = declare_environment(random, current.environment(name), prune);
                item["name"] = name.into();
                item
            }))
        };
        sections.push((
            section,
            if file_prunes {
                json!({ "prune": true, "items": items })
            } else {
                items
            },
        ));
    }
    sections
}

/// Returns a sandbox with a random repository and settings file, along with the repository that
/// `apply` should produce.
fn random_sandbox(random: &mut Random, option: &str) -> (Sandbox, Repository) {
    let before = random_repository(random);
    let mut after = before.clone();
    let path = random.pick(&[HCL, YAML]);
    let mut file = String::new();
    // JSON values are valid in both HCL and YAML.
    for (name, value) in declare(random, &mut after, option) {
        let json = if coin_flip(random) {
            format!("{value}")
        } else {
            format!("{value:#}")
        };
        // HCL also needs its template sequences escaped, and YAML needs continuation lines
        // indented.
        file += &match path {
            HCL => format!(
                "{name} = {}\n",
                json.replace("${", "$${").replace("%{", "%%{")
            ),
            _ => format!("{name}: {}\n", json.replace('\n', "\n  ")),
        };
    }
    let sandbox = Sandbox::new(path, &file);
    *sandbox.repository() = before;
    (sandbox, after)
}

/// Builds a repository by applying two random settings files to an empty one.
fn random_repository(random: &mut Random) -> Repository {
    let mut repository = Repository::default();
    declare(random, &mut repository, "--no-prune");
    declare(random, &mut repository, "--no-prune");
    repository
}

#[test]
fn apply_changes_exactly_the_managed_settings_and_leaves_an_empty_plan() {
    // There are 120 seeds if the slow tests are on, and 3 otherwise.
    for seed in 0..full_or(120, 3) {
        let random = &mut Random(seed);
        let option = random.pick(&["", "", "--prune", "--no-prune"]);
        let (sandbox, expected) = random_sandbox(random, option);
        // This applies the file, and asserts that a second `apply` has nothing left to do.
        sandbox.converge(option);
        assert_eq!(*sandbox.repository(), expected, "seed {seed}");
    }
}

#[test]
#[ignore = "slow"]
fn applying_an_exported_file_to_an_empty_repository_recreates_all_settings() {
    for seed in 0..80 {
        let random = &mut Random(seed);
        let (sandbox, _) = random_sandbox(random, "");
        if coin_flip(random) {
            // Start from a file in the layout that `export` writes, instead of JSON.
            sandbox.checkout.write(sandbox.path, "");
            sandbox.succeed("export --write");
            *sandbox.repository() = random_repository(random);
        }
        sandbox.succeed("export --write --prune");
        // Empty the repository on GitHub, so that `apply` has to recreate everything.
        let mut exported = std::mem::take(&mut *sandbox.repository());
        sandbox.succeed("apply --yes");
        for (key, environment) in &mut exported.environments {
            // The file keeps its own spelling of a name that GitHub considers equal.
            environment.name = sandbox.repository().environments[key].name.clone();
        }
        assert_eq!(*sandbox.repository(), exported, "seed {seed}");
    }
}
