//! Tests that each AWS overlap rule was either confirmed by a real run or is listed with the reason
//! moto can't confirm it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_support::{programs, terraform};
use serde_json::Value as Json;

use crate::tools::provider::{aws_types, text};

const REASONS: &str = include_str!("unconfirmed.txt");
const BATCHES: [&str; 4] = ["common", "rare", "readers", "unnamed"];

/// The run showed no effect. For example, moto creates a second object with a unique name.
pub const UNCONFIRMED: &str = "unconfirmed";

/// The effect of each rule, by `TYPE ROLE GROUP`.
pub type Effects = BTreeMap<String, String>;

/// One line of `unconfirmed.txt`.
#[derive(Debug)]
struct Reason {
    /// The first words of the names of its rules.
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

    /// The service and the call that moto does not implement.
    fn missing_call(&self) -> Option<(&str, &str)> {
        self.text.strip_prefix("lacks ")?.split_once('.')
    }
}

#[test]
fn each_rule_is_confirmed_or_has_a_reason() {
    let recordings: [Effects; 4] =
        BATCHES.map(|batch| terraform::read_recorded(&recording_name(batch)));
    let reasons = Reason::all();
    let mut mistakes = Vec::new();
    for rule in table_rules() {
        let name = rule_name(&rule);
        let recorded = recordings.iter().filter_map(|effects| effects.get(&name));
        let seen: Vec<_> = recorded.clone().filter(|it| *it != UNCONFIRMED).collect();
        let allowed = allowed_effects(&rule);
        let is_confirmed = !seen.is_empty() && seen.iter().all(|it| allowed.contains(&&***it));
        let reason = reasons.iter().find(|reason| reason.covers(&rule));
        let mistake = match reason {
            _ if is_confirmed != (rule["evidence"] == "run") => "has the wrong evidence",
            None if !is_confirmed => "needs a run or a reason",
            Some(_) if is_confirmed => "needs no reason",
            Some(reason) if reason.text.starts_with("ran") && recorded.count() == 0 => "never ran",
            _ => continue,
        };
        mistakes.push(format!("{name} {mistake}: {seen:?}"));
    }
    assert!(mistakes.is_empty(), "{mistakes:#?}");
}

#[test]
fn each_reason_is_about_a_rule() {
    let (mut reasons, rules) = (Reason::all(), table_rules());
    reasons.retain(|reason| !rules.iter().any(|rule| reason.covers(rule)));
    assert!(reasons.is_empty(), "{reasons:#?}");
}

/// After an update of moto, this names the rules that can be run now.
#[test]
#[ignore = "needs moto"]
fn moto_lacks_the_listed_calls() {
    programs::require(&["moto"]);
    let python = list_directory(&programs::directory("moto").join("lib")).remove(0);
    let moto = python.join("site-packages/moto");
    assert!(has_method(&moto.join("ec2"), "create_vpc"));
    let mut reasons = Reason::all();
    reasons.retain(|reason| {
        let call = reason.missing_call();
        call.is_some_and(|(service, call)| has_method(&moto.join(service), call))
    });
    assert!(reasons.is_empty(), "{reasons:#?}");
}

/// Whether the Python files of a service define a method.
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

/// The results of a run that agree with a rule.
fn allowed_effects(rule: &Json) -> Vec<&str> {
    match rule["effect"].as_str().unwrap_or("deletes") {
        _ if rule["role"] == "parent" => vec!["deletes", "fails"],
        "deletes-or-fails" => vec!["deletes", "fails"],
        "adopts-if-equal" => vec!["adopts", "fails"],
        "shares" => vec!["adopts"],
        effect => vec![effect],
    }
}

pub fn recording_name(batch: &str) -> String {
    format!("overlaps_{batch}")
}

/// All rules, each with its `type`.
pub fn table_rules() -> Vec<Json> {
    let mut rules = Vec::new();
    for (name, row) in aws_types() {
        for mut rule in row["overlaps"].as_array().cloned().unwrap_or_default() {
            rule["type"] = name.clone().into();
            rules.push(rule);
        }
    }
    rules
}

pub fn rule_name(rule: &Json) -> String {
    let group = rule.get("group").unwrap_or(&rule["type"]);
    [&rule["type"], &rule["role"], group].map(text).join(" ")
}
