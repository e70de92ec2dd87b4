//! Confirms our AWS *overlap rules*, which describe how resources in different stacks conflict, by
//! applying two conflicting stacks against moto, an AWS emulator, and recording what happens.
//!
//! Each *batch* of types is a directory next to this file, with one file per role in a conflict:
//!
//! - `slots.tf` (both stacks): settings that only one resource can manage, like a bucket's policy.
//! - `lists.tf` (`a`) and `children.tf` (`b`): resources that manage a complete list, like a route
//!   table's routes, and resources that add one entry to it.
//! - `parents.tf` (`a`) and `contents.tf` (`b`): objects that contain others, and their contents.
//! - `readers.tf` (`b`): data sources that read the resources in `parents.tf`.
//! - `base.tf` (`a`): supporting resources for the others to refer to.
//!
//! Resources that conflict have the same name, which also says which rule they test. For example,
//! `aws_route.routes__default` tests the rule for `aws_route` whose `group` is `routes`. The
//! optional `__` suffix tells apart several tests of one rule.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use gantrycd_support::{paths, terraform};
use indoc::formatdoc;
use regex::{Captures, Regex};
use serde_json::Value as Json;

use super::{apply, recorded_attributes};
use crate::tools::provider::cloud::{self, Cloud};
use crate::tools::provider::overlaps::evidence::{
    Effects, UNCONFIRMED, recording_name, rule_name, table_rules,
};
use crate::tools::provider::overlaps::read_configuration;
use crate::tools::provider::{check, text};

pub fn record_the_effects_of_common_types() {
    record_effects("common");
}

pub fn record_the_effects_of_rare_types() {
    record_effects("rare");
}

/// Covers resources that manage the same object although no shared ID shows it.
pub fn record_the_effects_of_unnamed_slots() {
    record_effects("unnamed");
}

pub fn record_the_effects_on_readers() {
    record_effects("readers");
}

/// Applies both stacks of a batch, and then removes the slots from `b` and the parents from `a`.
/// The errors and plans along the way show each rule's effect.
///
/// Fails if `gantrycd-ls check` missed a confirmed effect or reported a wrong one.
fn record_effects(batch: &'static str) {
    let mut run = Run::start(batch);
    let in_a = run.apply_first_stack();
    let a_plan_alone = run.plan("a");
    let failed_in_b = run.apply_second_stack(&in_a);
    let in_b = recorded_attributes(&run.workspace, "b");
    let a_plan_with_b = run.plan("a");
    run.remove("b", "slots.tf");
    let a_plan_without_b_slots = run.plan("a");
    let left_in_a = run.remove("a", "parents.tf");
    let failed_reads = run.remove_readers();
    let b_plan_without_parents = run.plan("b");

    // Below, `run.record` takes a resource, its role, the observed effect, and the address that
    // `check` must have reported for that effect.
    //
    // The resource in `b` either fails to create a slot that `a` has taken, or adopts it. Adoption
    // shows as drift in `a`, once `b` has written its own value or has destroyed the slot.
    for slot in declared(batch, "slots.tf").filter(|slot| in_a.contains_key(slot)) {
        let has_drift = |plan: &Json| {
            plan.get(&slot)
                .is_some_and(|change| change["before"] != a_plan_alone[&slot]["before"])
        };
        let is_adopted = in_b.contains_key(&slot)
            && (has_drift(&a_plan_with_b) || has_drift(&a_plan_without_b_slots));
        let effect = failed_in_b
            .contains(&slot)
            .then_some("fails")
            .or(is_adopted.then_some("adopts"));
        run.record(&slot, "slot", effect, &slot);
    }
    // A list deletes other stacks' entries if its plan only shows a change once `b` has added one.
    for (child, list) in pairs(batch, "children.tf", &["lists.tf", "slots.tf"]) {
        if in_b.contains_key(&child) && in_a.contains_key(&list) {
            let is_deleted = a_plan_alone[&list]["actions"][0] == "no-op"
                && a_plan_with_b[&list]["actions"][0]
                    .as_str()
                    .is_some_and(|action| action != "no-op");
            run.record(&child, "child", is_deleted.then_some("deletes"), &list);
            run.record(&list, "list", is_deleted.then_some("deletes"), &list);
        }
    }
    // Destroying a parent either fails, or deletes contents that `b` then plans to recreate.
    for (content, parent) in pairs(batch, "contents.tf", &["parents.tf"]) {
        if in_b.contains_key(&content) && in_a.contains_key(&parent) {
            let is_deleted = b_plan_without_parents[&content]["actions"][0] == "create";
            let effect = left_in_a
                .contains(&parent)
                .then_some("fails")
                .or(is_deleted.then_some("deletes"));
            run.record(&content, "content", effect, &parent);
            run.record(&parent, "parent", effect, &parent);
        }
    }
    // A data source fails once the resource that it reads is gone.
    for (reader, source) in pairs(batch, "readers.tf", &["parents.tf"]) {
        let has_failed = failed_reads.contains(&format!("data.{reader}"));
        let is_confirmed = has_failed && in_b.contains_key(&reader);
        run.record(&reader, "reader", is_confirmed.then_some("fails"), &source);
    }
    terraform::write_recorded(&recording_name(batch), &run.effects);
    assert_eq!(run.mistakes, BTreeSet::new());
}

/// The emulated account and workspace for one batch, and the results so far.
struct Run {
    /// The name of the directory that contains the files for both stacks.
    batch: &'static str,
    cloud: Cloud,
    workspace: Example,
    /// The addresses that `check` has reported at any step.
    reported: BTreeSet<String>,
    /// Descriptions of wrong results from `check`, and of resources that moto doesn't support.
    mistakes: BTreeSet<String>,
    effects: Effects,
}

impl Run {
    fn start(batch: &'static str) -> Self {
        Self {
            batch,
            cloud: Cloud::start(Tool::Terraform),
            workspace: Example::empty(),
            reported: BTreeSet::new(),
            mistakes: BTreeSet::new(),
            effects: Effects::new(),
        }
    }

    /// Writes a stack's provider block. `number` becomes `local.n`, which makes the two stacks
    /// write different settings.
    fn write_provider(&self, stack: &str, number: u8) {
        let provider = read_configuration("provider.tf");
        self.workspace.write(
            &format!("{stack}/provider.tf"),
            formatdoc! {"
                {provider}
                locals {{
                  n = {number}
                }}
            "},
        );
    }

    /// Applies `a`, and returns the attributes of the resources that it created, by address.
    fn apply_first_stack(&mut self) -> BTreeMap<String, Json> {
        self.write_provider("a", 1);
        for name in ["base.tf", "slots.tf", "lists.tf", "parents.tf"] {
            self.workspace
                .write(&format!("a/{name}"), read_batch_file(self.batch, name));
        }
        let failed = apply(&self.cloud, &self.workspace, "a", &[]);
        let mut created = recorded_attributes(&self.workspace, "a");
        created.retain(|address, _| !failed.contains(address));
        self.mistakes.extend(
            failed
                .iter()
                .map(|address| format!("moto does not support {address}")),
        );
        created
    }

    /// Applies `b`, and returns the addresses of the resources that failed. Its references to
    /// resources in `a` are first replaced with their values from `in_a`.
    ///
    /// Also verifies that `check` still reports each of its errors when it is given a real plan,
    /// and that it reports no destruction while nothing has been edited.
    fn apply_second_stack(&mut self, in_a: &BTreeMap<String, Json>) -> BTreeSet<String> {
        let reference = Regex::new(r"(aws_\w+\.\w+)\.(\w+)").unwrap();
        self.write_provider("b", 2);
        self.workspace.write(
            "b/terraform.tfstate",
            r#"{"version": 4, "serial": 1, "lineage": "b", "resources": []}"#,
        );
        for name in ["slots.tf", "children.tf", "contents.tf", "readers.tf"] {
            let value = |found: &Captures| in_a[&found[1]][&found[2]].to_string();
            let configuration = read_batch_file(self.batch, name);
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

    /// Deletes a file from a stack and destroys its resources. Returns the addresses that remain in
    /// the state.
    fn remove(&mut self, stack: &str, file: &str) -> BTreeSet<String> {
        fs::remove_file(self.workspace.path(&format!("{stack}/{file}"))).unwrap();
        // Check before the apply, so that `reported` includes the findings about this removal.
        self.check(&[]);
        let targets: Vec<_> = declared(self.batch, file)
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

    /// Plans `b` and then deletes its data sources. Returns the addresses that failed in that plan.
    fn remove_readers(&self) -> BTreeSet<String> {
        let log = self.cloud.save_plan(&self.workspace.path("b"), &[]);
        fs::remove_file(self.workspace.path("b/readers.tf")).unwrap();
        let addresses = cloud::errors(&log).filter_map(|error| error["address"].as_str());
        addresses.map(String::from).collect()
    }

    /// Plans a stack, and returns the `change` of each resource by address.
    fn plan(&self, stack: &str) -> Json {
        let plan = self.cloud.plan(&self.workspace.path(stack), &[]);
        let changes = plan["resource_changes"].as_array().into_iter().flatten();
        changes
            .map(|entry| (text(&entry["address"]).to_owned(), entry["change"].clone()))
            .collect()
    }

    /// Runs `gantrycd-ls check`, adds the reported addresses to `reported`, and returns each error
    /// as `STACK ADDRESS CODE HARM`, from the JSON fields with those names.
    fn check(&mut self, options: &[&str]) -> BTreeSet<String> {
        let mut errors = check(self.workspace.root(), options);
        // If only the state shows which object a data source reads, the finding is just a warning,
        // but its address still belongs in `reported`.
        let is_read =
            |it: &Json| it["code"] == "breaks-reader" && it.to_string().contains("is read by");
        errors.retain(|it| it["severity"] == "error" || is_read(it));
        self.reported.extend(
            errors
                .iter()
                .map(|error| text(&error["address"]).to_owned()),
        );
        errors.retain(|finding| finding["severity"] == "error");
        let describe = |error: &Json| {
            ["stack", "address", "code", "harm"]
                .map(|it| text(&error[it]))
                .join(" ")
        };
        errors.iter().map(describe).collect()
    }

    /// Records `effect` for the rule that the resource at `address` tests in the given `role`.
    /// `None` means that no effect was observed, which leaves the rule unconfirmed. If there was
    /// one, it is a mistake unless `check` has reported the address `cause`.
    fn record(&mut self, address: &str, role: &str, effect: Option<&str>, cause: &str) {
        let (resource_type, label) = address.split_once('.').unwrap();
        let group = label.split("__").next().unwrap();
        let mut rules = table_rules();
        rules.retain(|rule| rule["type"] == resource_type && rule["role"] == role);
        let named = rules.iter().find(|rule| {
            rule["group"]
                .as_str()
                .unwrap_or(resource_type)
                .replace(' ', "_")
                == group
        });
        // A slot's name needn't identify a group, in which case the type's first slot rule is
        // meant.
        let rule = named.or(rules.first().filter(|_| role == "slot"));
        let name = rule_name(rule.unwrap_or_else(|| panic!("{address} has no rule as a {role}")));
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

/// Reads one of a batch's files. A batch may omit the files that it doesn't need, so a missing file
/// reads as empty.
fn read_batch_file(batch: &str, file: &str) -> String {
    let directory = paths::repository().join("tests/xtask/recorders/overlaps");
    fs::read_to_string(directory.join(batch).join(file)).unwrap_or_default()
}

/// Returns `TYPE.NAME` for each `resource` and `data` block in a file.
fn declared(batch: &str, file: &str) -> impl Iterator<Item = String> + use<> {
    let header = Regex::new(r#"(?m)^(?:resource|data) "(\w+)" "(\w+)""#).unwrap();
    let configuration = read_batch_file(batch, file);
    let headers = header.captures_iter(&configuration);
    Vec::from_iter(headers.map(|found| format!("{}.{}", &found[1], &found[2]))).into_iter()
}

/// Pairs each block in `file` with every block in `other_files` that has the same name.
fn pairs(batch: &str, file: &str, other_files: &[&str]) -> Vec<(String, String)> {
    let label = |address: &str| address.split_once('.').unwrap().1.to_owned();
    let others: Vec<_> = other_files
        .iter()
        .flat_map(|file| declared(batch, file))
        .collect();
    let with_others = |address: String| {
        let matching = others
            .iter()
            .filter(|other| label(other) == label(&address));
        Vec::from_iter(matching.map(|other| (address.clone(), other.clone())))
    };
    declared(batch, file).flat_map(with_others).collect()
}
