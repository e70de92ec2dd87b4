//! Tests that each AWS overlap rule was either confirmed by a real run, or is listed in
//! `unconfirmed.txt` with the reason why the AWS emulator moto can't confirm it.
//!
//! An overlap rule describes how a resource can conflict with a different one in another stack. It
//! gives a type a `role`, such as `slot` for a bucket's only policy, and the `effect` of the
//! conflict, such as `fails`. A confirmed rule must be marked with `"evidence": "run"`.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_support::{programs, terraform};
use serde_json::Value as Json;

use crate::tools::provider::{aws_types, text};

const REASONS: &str = include_str!("unconfirmed.txt");
/// The groups of resources that are recorded separately.
const BATCHES: [&str; 4] = ["common", "rare", "readers", "unnamed"];

/// Recorded when a run shows no effect, for example because moto allows a second object with a name
/// that should be unique.
pub const UNCONFIRMED: &str = "unconfirmed";

/// The observed effect of each rule, keyed by [`rule_name`].
pub type Effects = BTreeMap<String, String>;

/// A `RULES: TEXT` line of `unconfirmed.txt`, which explains why some rules aren't confirmed. For
/// example: `aws_api_gateway_method slot: ran, but moto accepts a second one`.
#[derive(Debug)]
struct Reason {
    /// The rules that this line covers: either a whole rule name (`TYPE ROLE GROUP`), or its first
    /// words to cover several rules.
    rules: &'static str,
    text: &'static str,
}

impl Reason {
    fn all() -> Vec<Self> {
        let lines = REASONS
            .lines()
            .filter(|line| !line.is_empty() && !line.starts_with('#'));
        let parts = lines.map(|line| line.split_once(": ").expect(line));
        parts.map(|(rules, text)| Self { rules, text }).collect()
    }

    fn covers(&self, rule: &Json) -> bool {
        format!("{} ", rule_name(rule)).starts_with(&format!("{} ", self.rules))
    }

    /// Returns the service and API call if the reason is `lacks SERVICE.CALL`, meaning that moto
    /// doesn't implement it.
    fn missing_call(&self) -> Option<(&str, &str)> {
        self.text.strip_prefix("lacks ")?.split_once('.')
    }
}

#[test]
fn each_overlap_rule_is_confirmed_by_a_real_run_or_listed_as_unconfirmed() {
    let recordings: [Effects; 4] =
        BATCHES.map(|batch| terraform::read_recorded(&recording_name(batch)));
    let reasons = Reason::all();
    let mut mistakes = Vec::new();
    for rule in table_rules() {
        let name = rule_name(&rule);
        // A rule is confirmed if some run showed an effect, and every such effect fits the rule.
        let recorded = recordings.iter().filter_map(|effects| effects.get(&name));
        let seen: Vec<_> = recorded.clone().filter(|it| *it != UNCONFIRMED).collect();
        let allowed = allowed_effects(&rule);
        let is_confirmed = !seen.is_empty() && seen.iter().all(|it| allowed.contains(&it.as_str()));
        let is_marked_confirmed = rule["evidence"] == "run";
        let reason = reasons.iter().find(|reason| reason.covers(&rule));
        let mistake = match reason {
            _ if is_confirmed != is_marked_confirmed => "has the wrong evidence",
            None if !is_confirmed => "needs a run or a reason",
            Some(_) if is_confirmed => "needs no reason",
            // A reason that starts with "ran" describes a run, so that run must be in a recording.
            Some(reason) if reason.text.starts_with("ran") && recorded.count() == 0 => "never ran",
            _ => continue,
        };
        mistakes.push(format!("{name} {mistake}: {seen:?}"));
    }
    assert!(mistakes.is_empty(), "{mistakes:#?}");
}

#[test]
fn each_overlap_rule_listed_as_unconfirmed_still_exists() {
    let (mut reasons, rules) = (Reason::all(), table_rules());
    reasons.retain(|reason| !rules.iter().any(|rule| reason.covers(rule)));
    assert!(reasons.is_empty(), "{reasons:#?}");
}

/// When a new version of moto implements one of the calls, this lists the rules that can now be
/// confirmed.
#[test]
#[ignore = "needs moto"]
fn aws_api_calls_listed_as_unimplemented_are_still_missing_from_the_moto_emulator() {
    programs::require(&["moto"]);
    // `lib` contains a single `python3.X` directory.
    let python = list_directory(&programs::directory("moto").join("lib")).remove(0);
    let moto = python.join("site-packages/moto");
    // Make sure that `has_method` can find a call that moto does implement.
    assert!(has_method(&moto.join("ec2"), "create_vpc"));
    let mut reasons = Reason::all();
    reasons.retain(|reason| {
        let call = reason.missing_call();
        call.is_some_and(|(service, call)| has_method(&moto.join(service), call))
    });
    assert!(reasons.is_empty(), "{reasons:#?}");
}

/// Whether any Python file at or below `path` defines the method `name`.
fn has_method(path: &Path, name: &str) -> bool {
    if path.is_dir() {
        return list_directory(path).iter().any(|it| has_method(it, name));
    }
    path.extension().is_some_and(|it| it == "py")
        && (fs::read_to_string(path).unwrap()).contains(&format!("def {name}("))
}

fn list_directory(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).unwrap();
    entries.map(|entry| entry.unwrap().path()).collect()
}

/// Returns the observed effects that would confirm a rule. A run can show, for example, that an
/// apply `fails`, `adopts` (takes over) the other stack's object, or `deletes` it.
fn allowed_effects(rule: &Json) -> Vec<&str> {
    match rule["effect"].as_str().unwrap_or("deletes") {
        // What destroying a parent does depends on its content, so either effect confirms it.
        _ if rule["role"] == "parent" => vec!["deletes", "fails"],
        "deletes-or-fails" => vec!["deletes", "fails"],
        "adopts-if-equal" => vec!["adopts", "fails"],
        // Sharing a slot looks like taking it over, since the second apply succeeds.
        "shares" => vec!["adopts"],
        effect => vec![effect],
    }
}

pub fn recording_name(batch: &str) -> String {
    format!("overlaps_{batch}")
}

/// Returns every overlap rule in the AWS table, with its resource type added as `type`.
pub fn table_rules() -> Vec<Json> {
    let mut rules = Vec::new();
    for (name, entry) in aws_types() {
        for mut rule in entry["overlaps"].as_array().cloned().unwrap_or_default() {
            rule["type"] = name.clone().into();
            rules.push(rule);
        }
    }
    rules
}

/// Identifies a rule as `TYPE ROLE GROUP`. The group connects the rules that can conflict with each
/// other, and defaults to the type.
pub fn rule_name(rule: &Json) -> String {
    let group = rule.get("group").unwrap_or(&rule["type"]);
    [&rule["type"], &rule["role"], group].map(text).join(" ")
}
