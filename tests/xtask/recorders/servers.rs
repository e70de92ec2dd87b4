//! Records the Kubernetes, PostgreSQL and Vault scenarios in `tests/real/tools/servers`, by running
//! Terraform with the real providers against real local servers.
//!
//! Each scenario applies two stacks, `a` and `b`, and then applies an edit to `a`. The recording
//! holds a *verdict* for each resource that then fails, or that changes in the plan for `b`. A test
//! compares the verdicts with the findings of gantrycd-ls.

mod processes;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::{fs, panic};

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use gantrycd_support::{packed, terraform};
use indoc::indoc;
use serde_json::Value as Json;

use self::processes::{RunningServer, package_directory};
use crate::tools::servers::scenario::{self, Recording, Scenario, Verdict, elements, with_port};

/// A minimal Helm chart for the scenarios to install. Each `#- PATH` line starts a file.
const CHART: &str = indoc! {"
    #- chart/Chart.yaml
    {apiVersion: v2, name: demo, version: 0.1.0}
    #- chart/templates/settings.yaml
    apiVersion: v1
    kind: ConfigMap
    metadata:
      name: {{ .Release.Name }}
    data:
      team: {{ .Values.team | quote }}
"};

/// Error messages, keyed by resource address.
type ResourceErrors = BTreeMap<String, String>;

/// A stack's directory, and the port of the server that it deploys to.
struct LiveStack {
    root: PathBuf,
    port: u16,
}

pub fn record_kubernetes() {
    record_changed_scenarios("kubernetes");
}

pub fn record_postgresql() {
    record_changed_scenarios("postgresql");
}

pub fn record_vault() {
    record_changed_scenarios("vault");
}

/// Records the scenarios for one kind of server whose recordings are missing or outdated, or all of
/// them if `GANTRYCD_REGENERATE` is set. Saves after each scenario, so that a failure doesn't lose
/// the others.
fn record_changed_scenarios(kind: &str) {
    let scenarios = Vec::from_iter(Scenario::all().filter(|scenario| scenario.kind == kind));
    let mut recordings = scenario::read_recordings(kind);
    recordings.retain(|name, recording| {
        let scenario = scenarios.iter().find(|scenario| scenario.name == name);
        std::env::var_os("GANTRYCD_REGENERATE").is_none()
            && scenario.is_some_and(|it| it.input_hash() == recording.input_hash)
    });
    for scenario in &scenarios {
        if !recordings.contains_key(scenario.name)
            && let Ok(recording) = panic::catch_unwind(|| record(scenario))
        {
            recordings.insert(scenario.name.to_owned(), recording);
        }
        packed::write_recording(&scenario::recording_name(kind), &recordings);
    }
    assert_eq!(recordings.len(), scenarios.len(), "some scenarios failed");
}

/// Runs one scenario against a new server. Verdicts are keyed by `STACK ADDRESS`.
fn record(scenario: &Scenario) -> Recording {
    println!("== {}", scenario.id());
    let server = RunningServer::start(scenario.kind);
    // In the scenario with this name, `b` deploys to a server of its own.
    let second = (scenario.name == "second-server").then(|| RunningServer::start(scenario.kind));
    let ports = [server.port, second.as_ref().unwrap_or(&server).port];
    let workspace = workspace_with_providers();
    let a = LiveStack::create(workspace.path("a"), ports[0], &scenario.a);
    let b = LiveStack::create(workspace.path("b"), ports[1], &scenario.b);
    let states = [a.state(), b.state()];
    let (b_before, errors) = b.plan();
    assert!(errors.is_empty(), "{errors:#?}");
    // The plan for `b` must be empty now, so that any later change is caused by the edit. Comparing
    // the plan with itself leaves only its planned changes.
    let unstable = changed_resources(&b_before, &b_before);
    assert!(unstable.is_empty(), "b changes by itself: {unstable:?}");

    a.write(&scenario.edited_a);
    let (plan, errors) = a.plan();
    assert!(errors.is_empty(), "{errors:#?}");
    let a_errors = a.run(&["apply", "-json", "plan"]);
    // The scenario with this name applies its edit twice.
    if scenario.name == "second-apply" {
        a.apply();
    }
    let (b_after, b_errors) = b.plan();

    let mut verdicts = BTreeMap::new();
    for address in changed_resources(&b_before, &b_after) {
        verdicts.insert(format!("b {address}"), Verdict::Changes);
    }
    for (stack, errors) in [("a", a_errors), ("b", b_errors)] {
        for (address, message) in errors {
            println!("{stack} {address}: {message}");
            verdicts.insert(format!("{stack} {address}"), Verdict::Fails);
        }
    }
    Recording {
        input_hash: scenario.input_hash(),
        ports,
        states,
        plan,
        verdicts,
    }
}

/// Creates a workspace with the Helm chart and the PostgreSQL provider. conda-forge installs that
/// provider in the `hashicorp` namespace, so it is copied to its real one, `cyrilgdn`.
fn workspace_with_providers() -> Example {
    let workspace = Example::empty();
    terraform::write_files(workspace.root(), CHART);
    let registry = "plugins/registry.terraform.io";
    let installed = package_directory("terraform-provider-postgresql").join(registry);
    let copy = workspace.path(registry).join("cyrilgdn");
    Example::copy_of(&installed.join("hashicorp")).copy_to(&copy);
    workspace
}

/// Returns the addresses of the resources that the plan `after` changes, and of the data sources
/// whose values differ from those in the plan `before`.
fn changed_resources<'a>(before: &'a Json, after: &'a Json) -> Vec<&'a str> {
    let refreshed =
        |plan: &'a Json| elements(&plan["prior_state"]["values"]["root_module"]["resources"]);
    // If another stack overwrites a Helm release's values, the provider refreshes them but plans no
    // change, so compare releases like data sources.
    let is_compared_by_value =
        |resource: &&Json| resource["mode"] == "data" || resource["type"] == "helm_release";
    let with_new_values = refreshed(before).iter().filter(is_compared_by_value);
    let with_new_values = with_new_values.filter(|resource| !refreshed(after).contains(resource));
    let changes = elements(&after["resource_changes"]).iter();
    let changes = changes.filter(|resource| resource["change"]["actions"][0] != "no-op");
    let changed = changes.chain(with_new_values);
    changed.filter_map(|it| it["address"].as_str()).collect()
}

/// Returns the address of the resource that an error is about. For a missing `kubernetes_resource`,
/// the address only appears in the error's text.
fn failed_address(error: &Json) -> Option<&str> {
    error["address"].as_str().or_else(|| {
        let (_, rest) = error["detail"].as_str()?.split_once("a null value for ")?;
        rest.split(".\n").next()
    })
}

impl LiveStack {
    /// Writes, initializes and applies a stack. If the configuration contains
    /// [`scenario::NEXT_APPLY`], the blocks above that line are applied first.
    fn create(root: PathBuf, port: u16, configuration: &str) -> Self {
        fs::create_dir(&root).unwrap();
        let stack = Self { root, port };
        stack.write(configuration);
        let [kubernetes, helm, vault] = ["kubernetes", "helm", "vault"].map(|name| {
            let directory = package_directory(&format!("terraform-provider-{name}"));
            format!("-plugin-dir={}/plugins", directory.display())
        });
        let init = ["init", "-plugin-dir=../plugins", &kubernetes, &helm, &vault];
        terraform::run(&stack.root, &init);
        if let Some((first_blocks, _)) = configuration.split_once(scenario::NEXT_APPLY) {
            stack.write(first_blocks);
            stack.apply();
            stack.write(configuration);
        }
        stack.apply();
        stack
    }

    fn write(&self, configuration: &str) {
        fs::write(
            self.root.join("main.tf"),
            with_port(configuration, self.port),
        )
        .unwrap();
    }

    fn state(&self) -> Json {
        serde_json::from_slice(&fs::read(self.root.join("terraform.tfstate")).unwrap()).unwrap()
    }

    fn apply(&self) {
        let errors = self.run(&["apply", "-json", "-auto-approve"]);
        assert!(errors.is_empty(), "{errors:#?}");
    }

    fn plan(&self) -> (Json, ResourceErrors) {
        let errors = self.run(&["plan", "-json", "-out=plan"]);
        assert!(self.root.join("plan").exists(), "{errors:#?}");
        let plan = terraform::run(&self.root, &["show", "-json", "plan"]);
        let mut plan: Json = serde_json::from_slice(&plan).unwrap();
        // Drop this large section, which only repeats `resource_changes`.
        plan["planned_values"] = serde_json::json!({});
        (plan, errors)
    }

    /// Runs Terraform and returns its errors. Panics on an error that isn't about a resource.
    fn run(&self, arguments: &[&str]) -> ResourceErrors {
        let mut command = Tool::Terraform.command(&self.root);
        let output = command.env("HOME", &self.root).args(arguments).output();
        let output = output.unwrap();
        let [stdout, stderr] =
            [output.stdout, output.stderr].map(|it| String::from_utf8(it).unwrap());
        let mut errors = ResourceErrors::new();
        for line in stdout.lines() {
            let error = &serde_json::from_str::<Json>(line).unwrap()["diagnostic"];
            if error["severity"] == "error" {
                let address = failed_address(error).expect(line);
                *errors.entry(address.to_owned()).or_default() +=
                    &format!("{} {} ", error["summary"], error["detail"]);
            }
        }
        // Output on stderr means that a provider crashed. A crash can also produce errors for
        // unaffected resources, which must not be recorded, so only accept it with a single error.
        assert!(stderr.is_empty() || errors.len() == 1, "{stderr}");
        errors
    }
}
