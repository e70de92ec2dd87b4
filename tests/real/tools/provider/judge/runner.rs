//! Plans or applies the same stack of many generated test cases with a single command, because
//! starting a provider takes seconds.
//!
//! Every name in a case contains the placeholder `@`, which is replaced by a unique *marker* such
//! as `q0007`. This makes it possible to merge the files and states of the cases, and then trace
//! each error and each part of the new state back to its case.
//!
//! A [`Deployment`] is one case's share of such a run: its files, states, plans and errors.

use std::collections::BTreeMap;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use gantrycd_support::{terragrunt, tools};
use regex::Regex;
use serde_json::{Value as Json, json};

use super::case::{Case, Files, find_mark, mark, stack_of};
use crate::tools::provider::cloud::{Cloud, errors, run_with_events};
use crate::tools::provider::{items, read_state, text};

/// States or plans keyed by stack, with the case's marker replaced by `@`.
pub type Documents = BTreeMap<String, Json>;

/// The programs that apply a case.
#[derive(Clone, Copy, PartialEq)]
pub enum Programs {
    /// Terraform or OpenTofu, without a cloud provider.
    Plain(Tool),
    /// Terraform or OpenTofu, with the AWS provider and moto.
    Aws(Tool),
    Terragrunt,
}

impl Programs {
    /// Chooses by the case's files: a version file such as `.terraform-version` selects the tool,
    /// and only AWS cases have a `provider.tf`.
    pub fn for_case(case: &Case) -> Self {
        let has_file = |tool: &Tool| case.before.contains_key(&tool.version_file().0);
        match Tool::ALL.into_iter().find(has_file) {
            Some(tool) if case.before.contains_key("a/provider.tf") => Self::Aws(tool),
            Some(tool) => Self::Plain(tool),
            None => Self::Terragrunt,
        }
    }
}

#[derive(Clone, Copy, PartialEq)]
pub enum Operation {
    Apply,
    Plan,
    /// Plans, and keeps the plan as JSON.
    SavePlan,
}

/// One copy of a case, with its own objects in the cloud.
#[derive(Clone)]
pub struct Deployment<'a> {
    /// The number in this deployment's marker.
    pub number: usize,
    pub files: &'a Files,
    pub states: Documents,
    pub plans: Documents,
    /// The first error of each stack that has failed.
    pub errors: BTreeMap<String, String>,
    /// The stack and the attributes of each object that an apply has destroyed.
    pub destroyed: Vec<(String, Json)>,
    /// The name of the stack that was applied most recently.
    pub last_applied: String,
}

pub struct Runner {
    programs: Programs,
    cloud: Option<Cloud>,
}

impl Runner {
    pub fn start(programs: Programs) -> Self {
        let cloud = match programs {
            Programs::Aws(tool) => Some(Cloud::start(tool)),
            Programs::Plain(_) | Programs::Terragrunt => None,
        };
        Self { programs, cloud }
    }

    /// Runs an operation on `stack` in all the deployments, and stores the results in them.
    pub fn run(&self, operation: Operation, stack: &str, mut deployments: Vec<&mut Deployment>) {
        if self.programs == Programs::Terragrunt {
            // A directory can only hold one `terragrunt.hcl`, so units can't be merged.
            for deployment in deployments {
                run_unit(operation, stack, deployment);
            }
            return;
        }
        // One error stops the whole plan, so the other cases need another run.
        while !deployments.is_empty() && !self.run_joined(operation, stack, &mut deployments) {
            deployments.retain(|deployment| !deployment.errors.contains_key(stack));
        }
    }

    /// Runs one command on the merged deployments, and returns whether it succeeded.
    fn run_joined(
        &self,
        operation: Operation,
        stack: &str,
        deployments: &mut [&mut Deployment],
    ) -> bool {
        let workspace = join_stacks(stack, deployments);
        let command = |arguments: &[&str]| self.command(&workspace, stack, arguments);
        // A stack that calls modules keeps them in this directory, and has to install them first.
        if workspace.path(&format!("{stack}-modules")).exists() {
            tools::run(&mut command(&["get"]));
        }
        let events = run_with_events(&mut command(match operation {
            Operation::Apply => &["apply", "-json", "-auto-approve"],
            Operation::Plan => &["plan", "-json"],
            Operation::SavePlan => &["plan", "-json", "-out=plan"],
        }));
        for error in errors(&events) {
            // Look for the marker in the error's location first, and then anywhere in the error.
            let number = find_mark(&format!("{} {error}", error["range"]));
            let mut candidates = deployments.iter_mut();
            let deployment = candidates.find(|deployment| Some(deployment.number) == number);
            let deployment = deployment.unwrap_or_else(|| panic!("no case has the error {error}"));
            deployment.add_error(stack, text(&error["summary"]));
        }
        let is_success = errors(&events).next().is_none();
        if operation == Operation::Apply {
            let state = read_state(&workspace, stack);
            for deployment in deployments {
                deployment.add_destroyed_objects(stack, &events);
                stack.clone_into(&mut deployment.last_applied);
                (deployment.states).insert(stack.to_owned(), deployment.extract(&state));
            }
        } else if operation == Operation::SavePlan && is_success {
            let plan = tools::run(&mut command(&["show", "-json", "plan"]));
            let plan: Json = serde_json::from_str(&plan).unwrap();
            for deployment in deployments {
                (deployment.plans).insert(stack.to_owned(), deployment.extract(&plan));
            }
        }
        is_success
    }

    fn command(&self, workspace: &Example, stack: &str, arguments: &[&str]) -> Command {
        let directory = workspace.path(stack);
        let Programs::Plain(tool) = self.programs else {
            return self.cloud.as_ref().unwrap().command(&directory, arguments);
        };
        let mut command = tool.command(&directory);
        command.args(arguments);
        command
    }
}

/// Builds a workspace in which `stack` contains the files and state of all the deployments.
fn join_stacks(stack: &str, deployments: &[&mut Deployment]) -> Example {
    let workspace = Example::empty();
    let mut resources: Vec<Json> = Vec::new();
    let mut outputs = serde_json::Map::new();
    for deployment in deployments {
        // Without the cases' own backends, the merged stack uses `terraform.tfstate`.
        deployment.write(&workspace, |path| {
            stack_of(path) == Some(stack) && !path.ends_with("/backend.tf")
        });
        if let Some(state) = deployment.states.get(stack) {
            let state: Json = serde_json::from_str(&deployment.mark(&state.to_string())).unwrap();
            resources.extend_from_slice(items(&state["resources"]));
            outputs.extend(state["outputs"].as_object().unwrap().clone());
        }
    }
    let state = json!({
        "version": 4, "serial": 1, "lineage": stack, "outputs": outputs, "resources": resources,
    });
    workspace.write(&format!("{stack}/terraform.tfstate"), state.to_string());
    workspace
}

/// Runs an operation on a single Terragrunt unit.
fn run_unit(operation: Operation, stack: &str, deployment: &mut Deployment) {
    let workspace = Example::empty();
    deployment.write(&workspace, |_| true);
    let mut command = terragrunt::command(&workspace.path(stack), workspace.root());
    match operation {
        Operation::Apply => command.args(["apply", "-auto-approve"]),
        Operation::Plan | Operation::SavePlan => command.arg("plan"),
    };
    let output = (command.args(["-input=false", "-no-color"]).output()).unwrap();
    if !output.status.success() {
        let log = String::from_utf8_lossy(&output.stderr);
        // Terragrunt prints an HCL error either after `Error:` or after its source position.
        let summary = Regex::new(r"(?:Error|\.hcl:[\d,-]+): ([^;\n]+)").unwrap();
        let found = summary.captures(&log).unwrap_or_else(|| panic!("{log}"));
        deployment.add_error(stack, &found[1]);
    } else if operation == Operation::Apply {
        let state = workspace.read(&deployment.mark(&state_path(stack)));
        let state = deployment.extract(&serde_json::from_str(&state).unwrap());
        deployment.states.insert(stack.to_owned(), state);
    }
}

/// Returns where a case's own local backend keeps the state of `stack`.
pub fn state_path(stack: &str) -> String {
    format!("{stack}/@.tfstate")
}

/// Returns the attributes of each managed resource instance in a state.
pub fn managed_attributes(state: &Json) -> impl Iterator<Item = &Json> {
    let resources = items(&state["resources"]).iter();
    let resources = resources.filter(|resource| resource["mode"] == "managed");
    let instances = resources.flat_map(|resource| items(&resource["instances"]));
    instances.map(|instance| &instance["attributes"])
}

impl<'a> Deployment<'a> {
    pub fn new(number: usize, files: &'a Files) -> Self {
        Self {
            number,
            files,
            states: Documents::new(),
            plans: Documents::new(),
            errors: BTreeMap::new(),
            destroyed: Vec::new(),
            last_applied: String::new(),
        }
    }

    /// Replaces each `@` with this deployment's marker.
    fn mark(&self, text: &str) -> String {
        text.replace('@', &mark(self.number))
    }

    /// Replaces this deployment's marker with `@`.
    fn unmark(&self, text: &str) -> String {
        text.replace(&mark(self.number), "@")
    }

    /// Writes the files whose path satisfies `is_needed`, and the state of every stack.
    fn write(&self, workspace: &Example, is_needed: impl Fn(&str) -> bool) {
        for (path, text) in self.files.iter().filter(|(path, _)| is_needed(path)) {
            workspace.write(&self.mark(path), self.mark(text));
        }
        for (stack, state) in &self.states {
            let state = self.mark(&state.to_string());
            workspace.write(&self.mark(&state_path(stack)), state);
        }
    }

    fn add_error(&mut self, stack: &str, summary: &str) {
        // Drop everything after the first colon, because it contains a random request ID.
        let summary = self.unmark(summary.split(": ").next().unwrap());
        self.errors.entry(stack.to_owned()).or_insert(summary);
    }

    /// Records the objects that an apply deleted. Call this before updating the stack's state,
    /// because their attributes come from the old one.
    fn add_destroyed_objects(&mut self, stack: &str, events: &[Json]) {
        for hook in events.iter().map(|event| &event["hook"]) {
            if hook["action"] == "delete"
                && find_mark(text(&hook["resource"]["addr"])) == Some(self.number)
                && let Some(id) = hook["id_value"].as_str()
            {
                let id = self.unmark(id);
                let objects = managed_attributes(&self.states[stack]);
                for object in objects.filter(|object| object["id"] == id) {
                    self.destroyed.push((stack.to_owned(), object.clone()));
                }
            }
        }
    }

    /// Returns the part of a merged state or plan that belongs to this deployment.
    fn extract(&self, document: &Json) -> Json {
        serde_json::from_str(&self.unmark(&self.select(document).to_string())).unwrap()
    }

    /// Recursively drops the elements and keys that carry another deployment's marker.
    fn select(&self, value: &Json) -> Json {
        // The keys that name an array element in a state or plan.
        const ADDRESSES: [&str; 5] = ["address", "module", "name", "resource", "config_addr"];
        let is_own = |name: &str| find_mark(name).is_none_or(|number| number == self.number);
        match value {
            Json::Array(elements) => elements
                .iter()
                .filter(|element| {
                    let mut addresses = ADDRESSES.iter().filter_map(|key| element[key].as_str());
                    addresses.all(is_own)
                })
                .map(|element| self.select(element))
                .collect(),
            Json::Object(entries) => entries
                .iter()
                .filter(|(key, _)| is_own(key))
                .map(|(key, entry)| (key.clone(), self.select(entry)))
                .collect(),
            _ => value.clone(),
        }
    }
}
