//! Stack `a` has slots, lists and parents. Stack `b` has the same slots, and children and contents.
//!
//! The label of a resource names the group of its rule, before an optional `__`. In `b`, a reference
//! to a resource of `a` is replaced by its value.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use regex::{Captures, Regex};
use serde_json::Value as Json;

use super::{apply, read_configuration, recorded_attributes};
use crate::cloud::{self, Cloud};
use crate::support::example::Example;
use crate::support::programs::Tool;
use crate::support::terraform;
use crate::{check, items, text};

const RECORDING: &str = "overlaps";
const TABLE: &str = include_str!("../../../src/identity/aws/overlaps.json");

/// The tables say that AWS refuses these, but moto allows them. So their rules are not confirmed.
const LENIENT: [&str; 11] = [
    "aws_apigatewayv2_stage slot",
    "aws_autoscaling_group slot",
    "aws_cloudwatch_event_connection slot",
    "aws_cognito_user_pool_domain slot",
    "aws_ec2_managed_prefix_list_entry slot",
    "aws_ec2_transit_gateway_route slot",
    "aws_iam_group_policy content",
    "aws_iam_group_policy_attachment content aws_iam_group",
    "aws_launch_configuration slot",
    "aws_organizations_policy_attachment slot",
    "aws_route_table_association slot",
];

/// The run showed no effect. For example, moto creates a second object with a unique name.
const UNCONFIRMED: &str = "unconfirmed";

/// The effect of each rule, by `TYPE ROLE GROUP`.
type Effects = BTreeMap<String, String>;

#[test]
fn a_rule_says_run_if_the_recording_confirms_it() {
    let recorded: Effects = terraform::read_recorded(RECORDING);
    for rule in table_rules() {
        let name = rule_name(&rule);
        let is_lenient = LENIENT.iter().any(|start| name.starts_with(start));
        let seen = recorded
            .get(&name)
            .filter(|effect| *effect != UNCONFIRMED && !is_lenient);
        assert_eq!(rule["evidence"] == "run", seen.is_some(), "{name}");
        let allowed = match rule["effect"].as_str().unwrap_or("deletes") {
            _ if rule["role"] == "parent" => &["deletes", "fails"][..],
            "deletes-or-fails" => &["deletes", "fails"],
            "adopts-if-equal" => &["adopts", "fails"],
            "shares" => &["adopts"],
            effect => &[effect],
        };
        assert!(
            seen.is_none_or(|seen| allowed.contains(&&**seen)),
            "{name}: {seen:?}"
        );
    }
}

#[test]
#[ignore = "takes half an hour"]
fn record_the_effects_of_the_rules() {
    assert!(cloud::can_test(RECORDING));
    let mut run = Run::start();
    let in_a = run.apply_first_stack();
    let before = run.plan("a");
    let failed = run.apply_second_stack(&in_a);
    let in_b = recorded_attributes(&run.workspace, "b");
    let with_b = run.plan("a");
    run.remove("b", "slots.tf");
    let without_slots = run.plan("a");
    let refused = run.remove("a", "parents.tf");
    let without_parents = run.plan("b");

    for slot in declared("slots.tf").filter(|slot| in_a.contains_key(slot)) {
        let has_drift = |plan: &Changes| plan[&slot]["before"] != before[&slot]["before"];
        let is_adopted =
            in_b.contains_key(&slot) && (has_drift(&with_b) || has_drift(&without_slots));
        let effect = failed
            .contains(&slot)
            .then_some("fails")
            .or(is_adopted.then_some("adopts"));
        run.record(&slot, "slot", effect, &slot);
    }
    for (child, list) in pairs("children.tf", "lists.tf") {
        if in_b.contains_key(&child) && in_a.contains_key(&list) {
            let is_deleted =
                before[&list]["actions"][0] == "no-op" && with_b[&list]["actions"][0] != "no-op";
            run.record(&child, "child", is_deleted.then_some("deletes"), &list);
            run.record(&list, "list", is_deleted.then_some("deletes"), &list);
        }
    }
    for (content, parent) in pairs("contents.tf", "parents.tf") {
        if in_b.contains_key(&content) && in_a.contains_key(&parent) {
            let is_deleted = without_parents
                .get(&content)
                .is_some_and(|it| it["before"].is_null());
            let effect = refused
                .contains(&parent)
                .then_some("fails")
                .or(is_deleted.then_some("deletes"));
            run.record(&content, "content", effect, &parent);
            run.record(&parent, "parent", effect, &parent);
        }
    }
    terraform::confirm_recording(RECORDING, run.effects);
    assert_eq!(run.mistakes, BTreeSet::new());
}

/// The `change` of each resource in a plan, by address.
type Changes = BTreeMap<String, Json>;

struct Run {
    cloud: Cloud,
    workspace: Example,
    /// The addresses that had an error of `check` at any step.
    reported: BTreeSet<String>,
    /// The wrong results of `check`.
    mistakes: BTreeSet<String>,
    effects: Effects,
}

impl Run {
    fn start() -> Self {
        Self {
            cloud: Cloud::start(Tool::Terraform),
            workspace: Example::empty(),
            reported: BTreeSet::new(),
            mistakes: BTreeSet::new(),
            effects: Effects::new(),
        }
    }

    /// Returns the attributes of the resources that were created.
    fn apply_first_stack(&self) -> BTreeMap<String, Json> {
        self.workspace
            .write("a/number.tf", "locals {\n  n = 1\n}\n");
        for name in [
            "provider.tf",
            "base.tf",
            "slots.tf",
            "lists.tf",
            "parents.tf",
        ] {
            self.workspace
                .write(&format!("a/{name}"), read_configuration(name));
        }
        let failed = apply(&self.cloud, &self.workspace, "a", &[]);
        assert_eq!(failed, BTreeSet::new(), "moto does not support these");
        recorded_attributes(&self.workspace, "a")
    }

    /// Returns the addresses that failed.
    fn apply_second_stack(&mut self, in_a: &BTreeMap<String, Json>) -> BTreeSet<String> {
        let reference = Regex::new(r"(aws_\w+\.\w+)\.(\w+)").unwrap();
        self.workspace
            .write("b/number.tf", "locals {\n  n = 2\n}\n");
        self.workspace.write(
            "b/terraform.tfstate",
            r#"{"version": 4, "serial": 1, "lineage": "b", "resources": []}"#,
        );
        for name in ["provider.tf", "slots.tf", "children.tf", "contents.tf"] {
            let value = |found: &Captures| in_a[&found[1]][&found[2]].to_string();
            let configuration = read_configuration(name);
            self.workspace.write(
                &format!("b/{name}"),
                &*reference.replace_all(&configuration, value),
            );
        }
        let predicted = self.check(&[]);
        let plan = self.cloud.plan(&self.workspace.path("b"), &[]);
        self.workspace.write("plan.json", plan.to_string());
        let planned = self.check(&["--plan", "b=plan.json"]);
        self.mistakes.extend(
            predicted
                .difference(&planned)
                .map(|error| format!("with a plan: {error}")),
        );
        fs::remove_file(self.workspace.path("plan.json")).unwrap();
        let failed = apply(&self.cloud, &self.workspace, "b", &[]);
        let is_loss = |error: &String| {
            error.contains("same-slot destroys") || error.contains("destroys-parent")
        };
        let losses = self.check(&[]).into_iter().filter(is_loss);
        self.mistakes
            .extend(losses.map(|error| format!("without an edit: {error}")));
        failed
    }

    /// Deletes a file and destroys its resources. Returns the addresses that stay.
    fn remove(&mut self, stack: &str, file: &str) -> BTreeSet<String> {
        fs::remove_file(self.workspace.path(&format!("{stack}/{file}"))).unwrap();
        self.check(&[]);
        let targets: Vec<_> = declared(file)
            .map(|address| format!("-target={address}"))
            .collect();
        apply(
            &self.cloud,
            &self.workspace,
            stack,
            &Vec::from_iter(targets.iter().map(String::as_str)),
        );
        recorded_attributes(&self.workspace, stack)
            .into_keys()
            .collect()
    }

    fn plan(&self, stack: &str) -> Changes {
        let plan = self.cloud.plan(&self.workspace.path(stack), &[]);
        let changes = items(&plan["resource_changes"]).iter();
        changes
            .map(|entry| (text(&entry["address"]).to_owned(), entry["change"].clone()))
            .collect()
    }

    /// Returns the errors, as `STACK ADDRESS CODE HARM`.
    fn check(&mut self, options: &[&str]) -> BTreeSet<String> {
        let mut errors = check(self.workspace.root(), options);
        errors.retain(|finding| finding["severity"] == "error");
        self.reported.extend(
            errors
                .iter()
                .map(|error| text(&error["address"]).to_owned()),
        );
        let describe = |error: &Json| {
            ["stack", "address", "code", "harm"]
                .map(|it| text(&error[it]))
                .join(" ")
        };
        errors.iter().map(describe).collect()
    }

    /// `cause` is the resource at which `check` must report a confirmed effect.
    fn record(&mut self, address: &str, role: &str, effect: Option<&str>, cause: &str) {
        let (resource_type, label) = address.split_once('.').unwrap();
        let group = label.split("__").next().unwrap();
        let rule = table_rules().into_iter().find(|rule| {
            let own_group = rule["group"]
                .as_str()
                .unwrap_or(resource_type)
                .replace(' ', "_");
            rule["type"] == resource_type
                && rule["role"] == role
                && (role == "slot" || own_group == group)
        });
        let name = rule_name(&rule.unwrap_or_else(|| panic!("{address} has no rule as a {role}")));
        let known = self
            .effects
            .entry(name)
            .or_insert_with(|| UNCONFIRMED.to_owned());
        if let Some(effect) = effect {
            effect.clone_into(known);
            self.mistakes
                .extend((!self.reported.contains(cause)).then(|| cause.to_owned()));
        }
    }
}

fn table_rules() -> Vec<Json> {
    items(&serde_json::from_str::<Json>(TABLE).unwrap()["rules"]).to_vec()
}

fn rule_name(rule: &Json) -> String {
    let group = rule.get("group").unwrap_or(&rule["type"]);
    [&rule["type"], &rule["role"], group].map(text).join(" ")
}

/// The addresses of the resources in a file.
fn declared(file: &str) -> impl Iterator<Item = String> + use<> {
    let header = Regex::new(r#"(?m)^resource "(\w+)" "(\w+)""#).unwrap();
    let configuration = read_configuration(file);
    let headers = header.captures_iter(&configuration);
    Vec::from_iter(headers.map(|found| format!("{}.{}", &found[1], &found[2]))).into_iter()
}

/// Each resource of one file, with each resource of the other file that has the same label.
fn pairs(file: &str, other_file: &str) -> Vec<(String, String)> {
    let label = |address: &str| address.split_once('.').unwrap().1.to_owned();
    let others: Vec<_> = declared(other_file).collect();
    let with_others = |address: String| {
        let matching = others
            .iter()
            .filter(|other| label(other) == label(&address));
        Vec::from_iter(matching.map(|other| (address.clone(), other.clone())))
    };
    declared(file).flat_map(with_others).collect()
}
