//! Tests that gantrycd-ls reports exactly the resources that broke in the recorded scenarios, and
//! that it doesn't store their secrets.
//!
//! In each scenario, stacks `a` and `b` were applied to a real Kubernetes, Vault or PostgreSQL
//! server, and then `a` was edited. A resource *broke* if applying it in `a` failed, or if the next
//! plan for `b` failed on it or changed it.
//!
//! The tests put all scenarios into one workspace, with their states from before the edit. Each has
//! a directory named after its ID, such as `vault-same-name`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::tools::{self, wait_until_cacheable};
use gantrycd_support::{law_cases, test_editor};
use indoc::{formatdoc, indoc};
use serde_json::{Value as Json, json};

use super::scenario::{RECORDED, Recording, Scenario, elements, with_port};

/// A word in every secret, Helm value, manifest body and role name in the scenarios, which makes
/// leaks easy to find.
const SECRET_MARKER: &str = "planted";

/// A workspace with the stacks `ID/a` and `ID/b` for every scenario.
struct ReplayWorkspace {
    /// The workspace itself.
    files: Example,
    /// A directory outside the workspace, for plans and the analysis cache.
    home: Example,
}

#[test]
#[ignore = "slow"]
fn check_without_plans_reports_exactly_the_resources_that_broke_on_a_real_server() {
    let workspace = ReplayWorkspace::edited();
    assert_same_resources(&workspace.check(&[]), &resources_that_broke());
}

#[test]
fn check_with_plans_reports_exactly_the_resources_that_broke_on_a_real_server() {
    let workspace = ReplayWorkspace::edited();
    let mut arguments = Vec::new();
    for (scenario, recording) in &*RECORDED {
        let id = scenario.id();
        workspace.export_for_invariant_tests(scenario, recording);
        workspace.home.write(&id, recording.plan.to_string());
        arguments.push(format!(
            "--plan={id}/a={}",
            workspace.home.path(&id).display()
        ));
    }
    assert_same_resources(&workspace.check(&arguments), &resources_that_broke());
}

#[test]
fn stacks_that_were_applied_to_a_real_server_and_not_edited_have_no_conflicts() {
    assert_same_resources(&ReplayWorkspace::applied().check(&[]), &BTreeSet::new());
}

#[test]
fn stacks_do_not_conflict_if_gantrycd_hcl_assigns_them_to_different_servers() {
    let workspace = ReplayWorkspace::edited();
    // In every scenario, put `a` on server 1 and `b` on server 2.
    workspace.declare_servers(|_| [1, 2]);
    assert_same_resources(&workspace.check(&[]), &BTreeSet::new());
}

#[test]
#[ignore = "slow"]
fn secrets_are_not_written_to_cached_state_or_the_analysis_cache() {
    let workspace = ReplayWorkspace::edited();
    // These scenarios have secrets in the state of `b`. Replace that state with a cached copy,
    // which `import-state` writes to `.gantrycd`.
    let names = ["same-name", "same-field-manager", "renamed", "no-list"];
    for (scenario, _) in RECORDED.iter().filter(|(it, _)| names.contains(&it.name)) {
        let stack = format!("{}/b", scenario.id());
        let state = format!("{stack}/terraform.tfstate");
        assert!(
            workspace.files.read(&state).contains(SECRET_MARKER),
            "{state}"
        );
        // Switch to a remote backend, so that the cached copy is the only state.
        let backend = indoc! {r#"
            terraform {
              backend "http" {}
            }
        "#};
        workspace
            .files
            .write(&format!("{stack}/backend.tf"), backend);
        tools::run(workspace.command().args(["import-state", &stack, &state]));
        workspace.files.remove(&state);
    }
    // The analysis cache skips stacks whose state is only seconds old.
    wait_until_cacheable();
    let reported = workspace.check(&[]);

    let mut leaks = Vec::new();
    for directory in [
        workspace.files.path(".gantrycd"),
        workspace.home.path("cache"),
    ] {
        // Make sure that the files are searchable, or finding no secret would prove nothing.
        let types = search(&directory, "kubernetes_secret");
        assert!(!types.is_empty(), "{directory:?} has no readable state");
        leaks.extend(search(&directory, SECRET_MARKER));
    }
    assert!(leaks.is_empty(), "{leaks:#?}");
    // Leaving out the secrets must not cost any finding.
    assert_same_resources(&reported, &resources_that_broke());
}

/// Returns an excerpt for each occurrence of `text` in the files at or below `path`.
fn search(path: &Path, text: &str) -> Vec<String> {
    if let Ok(entries) = fs::read_dir(path) {
        return Vec::from_iter(entries.flat_map(|it| search(&it.unwrap().path(), text)));
    }
    let bytes = fs::read(path).unwrap();
    let content = String::from_utf8_lossy(&bytes);
    let describe = |rest| format!("{}: {text}{rest:.40}", path.display());
    content.split(text).skip(1).map(describe).collect()
}

/// Returns each resource that broke in the real runs, as `ID/STACK ADDRESS`.
fn resources_that_broke() -> BTreeSet<String> {
    let resources = RECORDED.iter().flat_map(|(scenario, recording)| {
        // `verdicts` is keyed by `STACK ADDRESS`. If the same address broke in both stacks, keep
        // only the entry for `a`: its failed create also changed `b`'s object, and one finding
        // covers both.
        let fails_in_a = |address| recording.verdicts.contains_key(&format!("a {address}"));
        let resources = recording.verdicts.keys();
        let resources = resources.filter(move |it| !it.strip_prefix("b ").is_some_and(fails_in_a));
        resources.map(|resource| format!("{}/{resource}", scenario.id()))
    });
    resources.collect()
}

/// Returns the resources that a finding says will break, as `ID/STACK ADDRESS`.
///
/// These are usually the resources in `b` that its related locations point to. If there are none,
/// or if the finding says that the apply fails, it is the resource that the finding is reported on.
fn resources_said_to_break(finding: &Json) -> Vec<String> {
    let [stack, address] = ["stack", "address"].map(|it| finding[it].as_str().unwrap_or_default());
    let stack_b = stack.replace("/a", "/b");
    // A related location's message names a resource as "`ADDRESS` in stack `STACK`".
    let affected_in_b = elements(&finding["related"]).iter().filter_map(|related| {
        let (start, _) = related["message"]
            .as_str()?
            .split_once(&format!("` in stack `{stack_b}`"))?;
        Some(format!("{stack_b} {}", start.rsplit('`').next()?))
    });
    let affected_in_b = Vec::from_iter(affected_in_b);
    if affected_in_b.is_empty() || finding["harm"] == "fails" {
        return vec![format!("{stack} {address}")];
    }
    affected_in_b
}

#[track_caller]
fn assert_same_resources(reported: &BTreeSet<String>, real: &BTreeSet<String>) {
    let (missed, wrong) = (real - reported, reported - real);
    assert!(
        reported == real,
        "missed: {missed:#?}\nfalse positives: {wrong:#?}"
    );
}

impl ReplayWorkspace {
    /// Creates the workspace as it was applied, before the edit to `a`.
    fn applied() -> Self {
        Self::with_stack_a(|scenario| &scenario.a)
    }

    /// Creates the workspace with `a` edited, but not applied again.
    fn edited() -> Self {
        Self::with_stack_a(|scenario| &scenario.edited_a)
    }

    fn with_stack_a(configuration: impl Fn(&Scenario) -> &str) -> Self {
        let (files, home) = (Example::empty(), Example::empty());
        for (scenario, recording) in &*RECORDED {
            for (i, name, text) in [(0, "a", configuration(scenario)), (1, "b", &scenario.b)] {
                let path = |file| format!("{}/{name}/{file}", scenario.id());
                files.write(&path("main.tf"), with_port(text, recording.ports[i]));
                files.write(&path("terraform.tfstate"), recording.states[i].to_string());
            }
        }
        let workspace = Self { files, home };
        workspace.declare_servers(|recording| recording.ports);
        workspace
    }

    /// Declares in `gantrycd.hcl` which server each stack uses. `numbers` returns a server number
    /// for `a` and for `b`, such as its port. Equal numbers mean the same server.
    fn declare_servers(&self, numbers: impl Fn(&Recording) -> [u16; 2]) {
        let mut settings = String::new();
        for (scenario, recording) in &*RECORDED {
            let (id, kind) = (scenario.id(), scenario.kind);
            for (name, number) in ["a", "b"].into_iter().zip(numbers(recording)) {
                settings += &formatdoc! {r#"
                    stack "{id}/{name}" {{
                      scopes = {{ {kind} = "{id}-{number}" }}
                    }}
                "#};
            }
        }
        self.files.write("gantrycd.hcl", settings);
    }

    /// Saves a scenario as a case for the invariant tests in `tests/laws`, if `GANTRYCD_LAW_CASES`
    /// is set. This doesn't affect the tests in this file.
    fn export_for_invariant_tests(&self, scenario: &Scenario, recording: &Recording) {
        let (id, kind) = (scenario.id(), scenario.kind);
        let files = Example::copy_of(&self.files.path(&id));
        let settings = ["a", "b"]
            .into_iter()
            .zip(recording.ports)
            .map(|(name, port)| {
                format!("stack \"{name}\" {{ scopes = {{ {kind} = \"at-{port}\" }} }}\n")
            });
        files.write("gantrycd.hcl", String::from_iter(settings));
        let applied = Example::copy_of(files.root());
        applied.write("a/main.tf", with_port(&scenario.a, recording.ports[0]));
        let base = law_cases::read_files(&applied);
        law_cases::export(&id, &base, &files, json!({ "a": recording.plan }));
    }

    /// Returns a `gantrycd-ls` command that runs in the workspace, with the analysis cache enabled.
    fn command(&self) -> Command {
        let mut command = test_editor::server();
        command.current_dir(self.files.root());
        command.env_remove("GANTRYCD_LS_NO_CACHE");
        command.env("XDG_CACHE_HOME", self.home.path("cache"));
        command
    }

    /// Runs `check`, and returns the resources that it says will break.
    fn check(&self, arguments: &[String]) -> BTreeSet<String> {
        let mut command = self.command();
        command.args([
            "check",
            "--format=json",
            "--fail-on=never",
            "--require-states",
        ]);
        command.arg("--only=same-slot,exclusive-list,destroys-parent,breaks-reader");
        let report: Json = serde_json::from_str(&tools::run(command.args(arguments))).unwrap();
        assert_eq!(report["summary"]["stacks"], 2 * RECORDED.len());
        // Unrelated scenarios reuse the same names, which produces informational findings.
        elements(&report["findings"])
            .iter()
            .filter(|finding| finding["severity"] != "information")
            .flat_map(resources_said_to_break)
            .collect()
    }
}
