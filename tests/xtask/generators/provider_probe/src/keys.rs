//! Verifies what the rules in `src/identity/providers` say about replacement, by asking the real
//! providers to plan a change to each argument that a rule uses.
//!
//! A rule's *key* is the arguments that identify an object, such as a secret's namespace and name.
//! The rule declares that changing any of them forces replacement (`replaces`), that only certain
//! arguments do (`replaced_by`), or that a change renames the object in place (`renames`).
//! Accepted differences from a provider are listed with their reasons in `hints.json`.

use std::path::Path;

use anyhow::{Result, ensure};
use serde_json::Value as Json;

use crate::configs::{Configs, TEXTS};
use crate::generate::check_hints;
use crate::hints::{Exception, Hints};
use crate::planner::Planner;
use crate::provider::{Package, Provider, Refusal};
use crate::provider_file::{ProviderFile, Rule};
use crate::value;

/// The providers that have both a rule file and a pinned version to check it against.
const PROVIDERS: [&str; 9] = [
    "azuread",
    "datadog",
    "github",
    "grafana",
    "helm",
    "kubectl",
    "kubernetes",
    "postgresql",
    "vault",
];

/// A place where the real provider doesn't confirm a rule.
pub struct Difference {
    pub type_name: String,
    /// The argument's path, or `renames` if the rule's `renames` flag is wrong.
    pub path: String,
    pub problem: String,
}

/// Checks every rule file, using the providers installed in `programs`. Fails on a difference that
/// isn't explained under `keys` in `hints.json`.
pub fn check_all(programs: &Path) -> Result<()> {
    let hints = Hints::read()?;
    let mut differences = Vec::new();
    for name in PROVIDERS {
        eprintln!("Asking {name} whether a new key replaces an object");
        let mut provider = Provider::start(Package::find(programs, name, &["provider-versions"])?)?;
        check_hints(&provider, &hints)?;
        differences.extend(compare(&mut provider, &ProviderFile::read(name)?, &hints)?);
    }
    let errors = find_errors(&differences, &hints.keys);
    ensure!(
        errors.is_empty(),
        "the provider files differ from the real providers. Correct each rule, or give the reason \
         under `keys` in hints.json:\n{}",
        errors.join("\n")
    );
    Ok(())
}

/// Returns an error for each difference that no exception in `reasons` explains, and for each
/// exception that no longer matches a difference.
pub fn find_errors(differences: &[Difference], reasons: &[Exception]) -> Vec<String> {
    let explains = |reason: &Exception, difference: &Difference| {
        (reason.arguments).matches(&difference.type_name, &difference.path)
    };
    let unexplained = differences
        .iter()
        .filter(|difference| !reasons.iter().any(|it| explains(it, difference)))
        .map(|it| format!("{}.{} {}", it.type_name, it.path, it.problem));
    let outdated = reasons
        .iter()
        .filter(|reason| !differences.iter().any(|it| explains(reason, it)))
        .map(|it| format!("{} matches no difference", it.arguments.as_str()));
    unexplained.chain(outdated).collect()
}

/// Compares the provider's plans with each rule in `file` for a slot (a name that only one resource
/// can occupy) or a parent (an object that contains others). Types and attributes that aren't in
/// the schema are skipped, because `tests/data/schemas/unconfirmed.txt` tracks those.
pub fn compare(
    provider: &mut Provider,
    file: &ProviderFile,
    hints: &Hints,
) -> Result<Vec<Difference>> {
    let mut differences = Vec::new();
    for rule in file.slots_and_parents() {
        for type_name in rule.type_names() {
            let Some(schema) = provider.schema(type_name)? else {
                continue;
            };
            let mut planner = Planner::new(provider, Configs::new(type_name, &schema, hints));
            differences.extend(compare_rule(&mut planner, file, rule)?);
        }
    }
    Ok(differences)
}

/// Plans a change to each argument that `rule` uses, and returns the results that contradict it.
fn compare_rule(
    planner: &mut Planner,
    file: &ProviderFile,
    rule: &Rule,
) -> Result<Vec<Difference>> {
    // The role, `slot` or `parent`, only serves to identify the rule in messages.
    let (type_name, role) = (planner.configs.type_name, &rule.role);
    let mut differences = Vec::new();
    let mut report = |path: &str, problem: String| {
        differences.push(Difference {
            type_name: type_name.to_owned(),
            path: path.to_owned(),
            problem,
        });
    };
    let mut can_rename = false;
    for path in file.names(rule) {
        let Some(configs) = find_edit(&planner.configs, path) else {
            if is_unreachable(&planner.configs, path) {
                report(path, "has a type that the probe cannot set".to_owned());
            }
            continue;
        };
        let plan_replaces = plan_edit(planner, path, &configs)?;
        can_rename |= plan_replaces == Ok(false);
        match (plan_replaces, rule.is_replaced_by(path)) {
            (Ok(true), false) => report(
                path,
                format!("forces replacement, but its {role} rule omits that"),
            ),
            (Ok(false), true) => report(
                path,
                format!("is updated in place, contrary to its {role} rule"),
            ),
            (Err(refusal), _) => report(path, format!("could not be planned: {refusal}")),
            // The plan agrees with the rule.
            (Ok(_), _) => {}
        }
    }
    if rule.renames && !can_rename {
        report(
            "renames",
            format!("is set in its {role} rule, but no change to the key is made in place"),
        );
    }
    Ok(differences)
}

/// Builds two configurations that differ only in the attribute at `path`, or returns `None` if it
/// can't be configured.
fn find_edit(configs: &Configs, path: &str) -> Option<[Json; 2]> {
    let block = value::split(path).0;
    let mut arguments = configs.arguments(block).into_iter();
    if let Some(argument) = arguments.find(|it| it.path == path) {
        let values = [argument.first_value(), argument.last_value()];
        return Some(values.map(|content| configs.build(block, &[(path, content)])));
    }
    // The provider may derive the attribute from a document, such as a YAML manifest. If so,
    // `hints.json` supplies that document under `with`. Each configuration replaces the `$value` in
    // it with one of the two made-up strings in `TEXTS`.
    let (argument, document) = configs.type_hints.with.get(path)?.iter().next()?;
    let document = document.as_str()?;
    Some(
        TEXTS
            .map(|text| configs.build("", &[(argument, &document.replace("$value", text).into())])),
    )
}

/// Whether `path` points inside a dynamically typed argument such as `manifest`, which the probe
/// can't fill in.
fn is_unreachable(configs: &Configs, path: &str) -> bool {
    let argument = path.split_once('.').map(|(argument, _)| argument);
    argument.is_some_and(|argument| configs.schema.attribute(argument).is_some())
}

/// Returns whether changing the configuration from `old` to `new` forces replacement because of
/// `path`. The inner error means that the provider rejected the change.
fn plan_edit(
    planner: &mut Planner,
    path: &str,
    [old, new]: &[Json; 2],
) -> Result<Result<bool, Refusal>> {
    let prior = planner.create(old)?;
    let is_cause = |cause: &String| value::is_within(path, cause);
    let plan = planner.plan(&prior, new)?;
    Ok(plan.map(|plan| plan.replacing_paths.iter().any(is_cause)))
}
