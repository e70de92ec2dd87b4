//! Runs the CI recipes from the manual on an emulated runner. A recipe is the workflow or job below
//! a heading, such as "GitLab". The first three tests instead run linters on this repository's
//! workflows and dependencies.
//!
//! Most tests use a [`Repository`] in which stack `live/reader` reads the output `queue` of
//! `live/web`. A recipe must pass a harmless change, but fail if `live/web` removes that output,
//! for example by emptying `live/web/main.tf`. The boolean passed to `job_with_binary` and
//! `assert_job_result` says whether the change is harmless.
//!
//! A job exits with 1 if it finds a problem, and with 2 if it can't complete the check.

use std::fs;
use std::process::Command;

use gantrycd_support::example::Example;
use gantrycd_support::mock::{StateBucket, state};
use gantrycd_support::programs::{self, Tool};
use gantrycd_support::{git, manual, tools};
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use crate::packaging::release::serve;
use crate::packaging::runner::{ACTION, Job};
use crate::packaging::yaml::{self, items, text};
use crate::packaging::{in_repository, read};

/// What a job must print if `live/web` removes its output.
const FINDING: &str = "The next apply breaks stack `live/reader` by removing the output `queue`";
/// The heading of the introductory workflow, which needs no state.
pub const FIRST_WORKFLOW: &str = "Protect your pull requests";
/// The heading of the workflow that also fetches state.
pub const STATE_WORKFLOW: &str = "Add state";
/// The variable in which GitLab passes a merge request's target branch.
const TARGET_BRANCH: &str = "CI_MERGE_REQUEST_TARGET_BRANCH_NAME";

fn yaml_blocks(page: &str) -> impl Iterator<Item = &str> {
    let blocks = manual::code_blocks(page).filter(|block| block.language == "yaml");
    blocks.map(|block| block.code)
}

/// Parses the first YAML block below `heading` in the manual's page about CI.
pub fn recipe(heading: &str) -> Value {
    let page = read("docs/guide/ci.md");
    let (_, section) = page.split_once(&format!("# {heading}\n")).unwrap();
    yaml::parse(yaml_blocks(section).next().unwrap())
}

#[test]
#[ignore = "needs actionlint"]
fn actionlint_accepts_all_workflows() {
    programs::require(&["actionlint"]);
    let project = Example::empty();
    // actionlint finds the root of a project by its `.git` directory.
    project.write(".git/HEAD", "");
    project.write("action.yml", read("action.yml"));
    Example::copy_of(&in_repository(".github")).copy_to(&project.path(".github"));
    let mut pages = ignore::WalkBuilder::new(in_repository("README.md"));
    let pages = pages.add(in_repository("docs")).build();
    let pages = pages.filter_map(|page| fs::read_to_string(page.unwrap().path()).ok());
    let pages = String::from_iter(pages);
    let workflows: Vec<_> = yaml_blocks(&pages)
        .filter(|block| block.contains("jobs:"))
        .collect();
    // Make sure that the search above still finds the workflows in the docs.
    assert!(workflows.len() >= 4);
    for (number, workflow) in workflows.iter().enumerate() {
        // Refer to the action by path, because actionlint can check the inputs of a local action.
        project.write(
            &format!(".github/workflows/docs-{number}.yml"),
            workflow.replace(ACTION, "./"),
        );
    }
    let actionlint = programs::directory("actionlint").join("bin/actionlint");
    let mut actionlint = Command::new(actionlint);
    // actionlint doesn't know this newer key yet.
    actionlint.args(["-ignore", r#"^unexpected key "queue" for "concurrency""#]);
    assert_eq!(tools::run(actionlint.current_dir(project.root())), "");
}

#[test]
#[ignore = "needs zizmor"]
fn zizmor_finds_no_weakness_in_our_workflows_or_the_action() {
    programs::require(&["zizmor"]);
    let mut zizmor = Command::new(programs::directory("zizmor").join("bin/zizmor"));
    zizmor.args(["--offline", "--format=json", ".github", "action.yml"]);
    let findings = tools::run(zizmor.current_dir(in_repository("")));
    assert_eq!(findings.trim(), "[]");
}

/// Security advisories are left to the audit workflow, because they can appear without a commit.
#[test]
#[ignore = "needs cargo-deny"]
fn every_dependency_has_an_allowed_license_and_source() {
    programs::require(&["cargo-deny"]);
    let mut deny = Command::new(programs::directory("cargo-deny").join("bin/cargo-deny"));
    deny.args(["--locked", "check", "bans", "licenses", "sources"]);
    let summary = tools::run(deny.current_dir(in_repository("")));
    assert_eq!(summary.trim(), "bans ok, licenses ok, sources ok");
}

/// A Git repository in which `live/reader` reads the output `queue` of `live/web`. Both stacks have
/// their state on a local HTTP server.
pub struct Repository {
    pub files: Example,
    /// The directory that the server reads, which is deleted when it is dropped.
    _states: Example,
}

impl Repository {
    pub fn new() -> Self {
        Tool::OpenTofu.require();
        let (files, states) = (Example::empty(), Example::empty());
        let url = serve(states.root());
        let outputs = json!({ "queue": { "value": "orders", "type": "string" } });
        for name in ["web", "reader"] {
            let state = json!({
                "version": 4, "terraform_version": "1.5.0", "serial": 1, "lineage": name,
                "outputs": outputs, "resources": [],
            });
            states.write(name, state.to_string());
            files.write(
                &format!("live/{name}/backend.tf"),
                formatdoc! {r#"
                    terraform {{
                      backend "http" {{
                        address = "{url}/{name}"
                      }}
                    }}
                "#},
            );
        }
        files.write(
            "live/web/main.tf",
            indoc! {r#"
                variable "keep" { type = bool }
                output "queue" { value = var.keep ? "orders" : null }
            "#},
        );
        files.write(
            "live/reader/main.tf",
            formatdoc! {r#"
                data "terraform_remote_state" "web" {{
                  backend = "http"
                  config = {{ address = "{url}/web" }}
                }}
                output "queue" {{ value = data.terraform_remote_state.web.outputs.queue }}
            "#},
        );
        // Commit the files as `origin/main`, and add an empty commit so that `HEAD^` exists.
        let commit = "git -c user.name=a -c user.email=a commit -qm a --allow-empty";
        let script = format!(
            "git init -q && git add -A && {commit} && git update-ref refs/remotes/origin/main HEAD \
             && {commit}"
        );
        assert_eq!(Job::new(&files).run_script(&json!({ "run": script })), 0);
        Self {
            files,
            _states: states,
        }
    }

    /// Adds two stacks without state in the `default` workspace: `live/new` was never applied, and
    /// `live/named` only has the workspace `prod`.
    fn with_unapplied_defaults(self) -> Self {
        let states = StateBucket::start(vec![("env:/prod/named", state("prod", 1))]);
        for name in ["new", "named"] {
            let text = states.backend(name) + "resource \"terraform_data\" \"d\" {}\n";
            self.files.write(&format!("live/{name}/main.tf"), text);
        }
        self
    }

    /// Returns a job on a runner that already has the binary. Unless `is_harmless` is true, a
    /// variable makes the output `queue` null, which only a real plan reveals.
    pub fn job_with_binary(&self, is_harmless: bool) -> Job<'_> {
        let mut job = Job::new(&self.files);
        let directory = std::path::Path::new(env!("CARGO_BIN_EXE_gantrycd-ls"))
            .parent()
            .unwrap();
        *job.environment.get_mut("PATH").unwrap() += &format!(":{}", directory.display());
        job.environment
            .insert("TF_VAR_keep".to_owned(), is_harmless.to_string());
        job
    }
}

/// Asserts that the job passed if the change is harmless, or else exited with 1 and [`FINDING`].
#[track_caller]
fn assert_job_result(job: &Job, code: i32, is_harmless: bool) {
    assert_eq!(
        (code, job.log.contains(FINDING)),
        (i32::from(!is_harmless), !is_harmless),
        "{}",
        job.log
    );
}

/// GitHub rejects a push if any commit in it has a large file, even one that was deleted later.
#[test]
fn guide_copies_the_action_without_its_history() {
    let (checkout, copy) = (Example::empty(), Example::empty());
    let run = |directory: &Example, script: &str| {
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).current_dir(directory.root());
        shell.env("COPY", copy.root());
        shell.env("GIT_CONFIG_GLOBAL", checkout.path("no-settings"));
        tools::run(&mut shell)
    };
    run(&copy, "git init -q --bare");
    checkout.write("action.yml", "name: check");
    checkout.write("large", "a build output");
    run(
        &checkout,
        "git init -q && git config user.name a && git config user.email a && git add -A
        git commit -qm first && git rm -q large && git commit -qm second",
    );
    let page = read("docs/guide/ci.md");
    let mut blocks = manual::code_blocks(&page);
    let printed = run(
        &checkout,
        blocks.find(|it| it.language == "sh").unwrap().code,
    );

    // The copy has one commit, which the commands print for the workflow's `COMMIT`.
    assert_eq!(run(&copy, "git rev-list --all"), printed);
    let objects = run(&copy, "git rev-list --all --objects");
    assert!(objects.contains("action.yml"), "{objects}");
    assert!(!objects.contains("large"), "{objects}");
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn getting_started_guide_produces_a_workflow_that_blocks_a_breaking_change() {
    let repository = Repository::new();
    let files = &repository.files;
    let pages = read("docs/guide/start.md") + &read("docs/guide/ci.md");
    // The next section needs a cloud, so `tools::provider::guide` runs it.
    let (page, _) = pages.split_once("### When the check fails").unwrap();
    let blocks = manual::code_blocks(page).filter(|block| block.language == "sh");
    let blocks = blocks.map(|block| json!({ "run": block.code }));
    // The shell blocks on the two pages, in order: print the version, check past commits, set up
    // the repository, check a local edit, copy the action, and commit the workflow.
    let [version, history, set_up, try_edit, _, commit] = &Vec::from_iter(blocks)[..] else {
        panic!("the guide's commands no longer match the ones that this test runs");
    };
    // Move the backend's third line, `address = …`, to `backend.hcl`. The guide's `gantrycd-ls
    // init` has to discover that file and add it to `gantrycd.hcl`.
    let backend = files.read("live/reader/backend.tf");
    let address = backend.lines().nth(2).unwrap();
    files.write("live/reader/backend.tf", backend.replace(address, ""));
    files.write("live/reader/backend.hcl", address);
    let mut user = repository.job_with_binary(true);
    let commit_all = json!({ "run": "git add -A && git commit -qm a" });
    let set_git_user = json!({ "run": "git config user.name a && git config user.email a" });
    let steps = json!([set_git_user, commit_all, version, set_up, try_edit]);
    assert_eq!(user.run_steps(&steps), 0, "{}", user.log);
    assert!(files.read("gantrycd.hcl").contains("backend.hcl"));

    // The guide's local check reports the deleted output, with the message that the guide shows.
    let original = files.read("live/web/main.tf");
    files.write("live/web/main.tf", "");
    let code = user.run_script(try_edit);
    assert_job_result(&user, code, false);
    assert!(page.contains(FINDING));
    files.write("live/web/main.tf", original);

    // Once the guide's workflow is committed, it passes until a commit deletes the output.
    let check_fresh_checkout = |is_harmless| {
        let mut job = Job::new(files);
        assert_eq!(job.run_script(&json!({ "run": "git clean -fdx" })), 0);
        let workflow = yaml::parse(&files.read(".github/workflows/gantrycd.yml"));
        let code = job.run_steps(&workflow["jobs"]["check"]["steps"]);
        assert_job_result(&job, code, is_harmless);
    };
    files.write(
        ".github/workflows/gantrycd.yml",
        yaml_blocks(page).next().unwrap(),
    );
    assert_eq!(user.run_script(commit), 0, "{}", user.log);
    check_fresh_checkout(true);
    files.write("live/web/main.tf", "");
    assert_eq!(user.run_script(&commit_all), 0);
    check_fresh_checkout(false);

    // The guide's command for checking the history finds only the last commit's breaking change.
    let mut user = repository.job_with_binary(true);
    assert_eq!(user.run_script(history), 0, "{}", user.log);
    assert_eq!(user.log.matches(FINDING).count(), 1, "{}", user.log);
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn github_workflows_that_run_no_plan_fail_when_a_consumed_output_is_deleted() {
    let repository = Repository::new();
    repository.files.write("live/web/main.tf", "");
    for heading in [FIRST_WORKFLOW, STATE_WORKFLOW, "Code scanning"] {
        let mut job = Job::new(&repository.files);
        let code = job.run_steps(&recipe(heading)["jobs"]["check"]["steps"]);
        assert_job_result(&job, code, false);
    }
    assert!(repository.files.read("gantrycd.sarif").contains(FINDING));
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn action_with_the_since_input_finds_a_breaking_change_without_state() {
    let Repository { files, .. } = Repository::new();
    files.write("live/web/main.tf", "");
    let mut job = Job::new(&files);
    let code = job.run_action(&json!({ "since": "HEAD^" }));
    assert_job_result(&job, code, false);
    // Without state, the summary must say that it assumes the base revision is deployed.
    let summary = job.summary();
    assert!(summary.contains("is deployed"), "{summary}");
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn failed_module_download_fails_the_action_only_if_modules_are_required() {
    let Repository { files, _states } = Repository::new();
    let module = Example::empty();
    module.write("here/main.tf", "output \"o\" { value = 1 }\n");
    let call = |name: &str| {
        let source = format!("file://{}", module.path(name).display());
        format!("module \"{name}\" {{ source = \"{source}\" }}\n")
    };
    // The module `gone` doesn't exist. Without `require-modules`, that is only a warning.
    files.write("live/web/calls.tf", call("here") + &call("gone"));
    let mut job = Job::new(&files);
    let code = job.run_action(&json!({ "modules": "true", "since": "HEAD^" }));
    assert_eq!(code, 0, "{}", job.log);
    for part in [
        "1 module package downloaded, 1 failed",
        "::warning title=gantrycd-ls::Some modules",
    ] {
        assert!(job.log.contains(part), "{}", job.log);
    }
    let summary = job.summary();
    assert!(summary.contains("1 edit not checked"), "{summary}");

    // Every documented workflow requires the modules.
    for (heading, job) in [
        (FIRST_WORKFLOW, "check"),
        (STATE_WORKFLOW, "check"),
        ("Code scanning", "check"),
        ("With plans", "plan"),
    ] {
        let steps = &recipe(heading)["jobs"][job]["steps"];
        let action = items(steps).iter().find(|step| step["uses"] == ACTION);
        let mut job = Job::new(&files);
        job.skip_installation();
        assert_eq!(job.run_action(&action.unwrap()["with"]), 2, "{}", job.log);
        assert!(
            job.summary()
                .contains("Some modules could not be downloaded"),
            "{heading}"
        );
    }
    // `require-modules` implies `modules` if that input is unset, and conflicts with `false`.
    for (modules, message) in [("", "1 failed"), ("false", "Remove the modules input")] {
        let mut job = Job::new(&files);
        job.skip_installation();
        let inputs = json!({ "require-modules": "true", "modules": modules });
        assert_eq!(job.run_action(&inputs), 2, "{}", job.log);
        assert!(job.log.contains(message), "{}", job.log);
    }
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn plan_workflow_checks_the_stack_affected_by_a_changed_var_file() {
    let Repository { files, _states } = Repository::new();
    // Move the backend's `address` line to a backend file, which defines the stack `live/web@prod`.
    let backend = files.read("live/web/backend.tf");
    let address = backend.lines().nth(2).unwrap();
    files.write("live/web/backend.tf", backend.replace(address, ""));
    files.write("live/web/prod.tfbackend", address);
    files.write("my values/prod.tfvars", "keep = true\n");
    files.write(
        "gantrycd.hcl",
        indoc! {r#"
            stack "live/web" {
              var_files = ["../../my values/*.tfvars"]
            }
        "#},
    );
    let script = "git init -q && git add -A && git -c user.name=a -c user.email=a commit -qm a";
    let commit = json!({ "run": script });
    let mut job = Job::new(&files);
    job.run_script(&commit);
    // This makes the output `queue` null.
    files.write("my values/prod.tfvars", "keep = false\n");
    job.run_script(&commit);

    // The job `affected` lists the stacks to plan, and the job `plan` runs once for each of them.
    let jobs = &recipe("With plans")["jobs"];
    assert_eq!(job.run_steps(&jobs["affected"]["steps"]), 0, "{}", job.log);
    let stacks = job.expand(text(&jobs["affected"]["outputs"]["stacks"]));
    let [stack]: [Value; 1] = serde_json::from_str(&stacks).unwrap();
    let mut job = Job::new(&files);
    job.context["matrix"]["stack"] = stack;
    let code = job.run_steps(&jobs["plan"]["steps"]);
    assert_job_result(&job, code, false);
    assert!(
        job.summary()
            .contains("the plan for stack `live/web@prod` removes"),
        "{}",
        job.summary()
    );
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn gitlab_job_fails_only_if_the_plan_breaks_another_stack() {
    let repository = Repository::new();
    let recipe = &recipe("GitLab")["gantrycd"];
    let script = Vec::from_iter(items(&recipe["script"]).iter().map(text)).join("\n");
    for is_harmless in [true, false] {
        let mut job = repository.job_with_binary(is_harmless);
        open_merge_request(&mut job);
        let code = job.run_script(&json!({ "run": script, "env": recipe["variables"] }));
        assert_job_result(&job, code, is_harmless);
        // `blocker` is the highest severity in GitLab's Code Quality report.
        let report = repository
            .files
            .read(text(&recipe["artifacts"]["reports"]["codequality"]));
        assert_eq!(report.contains("blocker"), !is_harmless);
    }
}

/// Turns the last commit into a merge request, with the repository acting as its own remote.
pub fn open_merge_request(job: &mut Job) {
    let script = "git config remote.origin.url . && git branch -f target HEAD^";
    assert_eq!(job.run_script(&json!({ "run": script })), 0, "{}", job.log);
    job.environment
        .insert(TARGET_BRANCH.to_owned(), "target".to_owned());
}

/// Returns a repository on the branch `change`, whose first of two commits edits the output of
/// `live/web`. Meanwhile, the branch `target` has started reading that output. Unless
/// `is_harmless` is true, the edit renames the output.
fn with_branch_behind(is_harmless: bool) -> Repository {
    let repository = Repository::new();
    let files = &repository.files;
    let commit = |file: &str, text: &str| {
        files.write(file, text);
        git::commit_all(files.root());
    };
    let reader = files.read("live/reader/main.tf");
    commit("live/reader/main.tf", "");
    git::run(files.root(), "checkout -b target");
    commit("live/reader/main.tf", &reader);
    git::run(files.root(), "checkout -b change HEAD^");
    let output = if is_harmless { "queue" } else { "jobs" };
    commit(
        "live/web/main.tf",
        &format!("output \"{output}\" {{ value = \"orders\" }}\n"),
    );
    commit("README.md", "harmless");
    repository
}

/// Checks out `change` the way GitHub and GitLab do, by fetching into an empty repository. No other
/// branch is fetched, and a `depth` of 0 means the full history.
fn check_out(clone: &Example, origin: &Example, depth: &str) {
    let mut fetch = "fetch origin change".to_owned();
    if depth != "0" {
        fetch += &format!(" --depth={depth}");
    }
    let add_remote = format!("remote add origin file://{}", origin.root().display());
    for arguments in ["init", &add_remote, &fetch, "checkout --detach FETCH_HEAD"] {
        git::run(clone.root(), arguments);
    }
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn gitlab_job_finds_a_consumer_that_was_added_on_the_target_branch() {
    let recipe = &recipe("GitLab")["gantrycd"];
    let script: Vec<_> = items(&recipe["script"]).iter().map(text).collect();
    for is_harmless in [true, false] {
        let origin = with_branch_behind(is_harmless);
        let clone = Example::empty();
        check_out(
            &clone,
            &origin.files,
            text(&recipe["variables"]["GIT_DEPTH"]),
        );
        let mut job = Job::new(&clone);
        job.skip_installation();
        job.environment
            .insert(TARGET_BRANCH.to_owned(), "target".to_owned());
        let code = job.run_script(&json!({ "run": script.join("\n"), "env": recipe["variables"] }));
        assert_job_result(&job, code, is_harmless);
    }
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn merge_queue_run_finds_a_breaking_change_that_is_not_in_the_last_commit() {
    assert_checks_merge_queue(&recipe(FIRST_WORKFLOW));
    assert_checks_merge_queue(&recipe(STATE_WORKFLOW));
}

/// Runs `workflow` on a rebased branch, as a merge queue does. The edit is in the first of two
/// commits, so comparing with `HEAD^` would miss it.
fn assert_checks_merge_queue(workflow: &Value) {
    assert!(workflow["on"].get("merge_group").is_some());
    let steps = &workflow["jobs"]["check"]["steps"];
    for is_harmless in [true, false] {
        let origin = with_branch_behind(is_harmless);
        git::run(origin.files.root(), "rebase target");
        let base = git::run(origin.files.root(), "rev-parse target");
        let clone = Example::empty();
        let mut job = Job::new(&clone);
        job.skip_installation();
        job.context["github"]["event"]["merge_group"]["base_sha"] = base.trim().into();
        let depth = job.expand(text(&steps[0]["with"]["fetch-depth"]));
        check_out(&clone, &origin.files, &depth);
        let code = job.run_steps(steps);
        assert_job_result(&job, code, is_harmless);
    }
}

/// Converts an Atlantis stage into runner steps that do what Atlantis would for the stack in
/// `directory` and the Terraform `workspace`.
fn atlantis_steps(stage: &Value, directory: &str, workspace: &str) -> Value {
    let to_step = |step: &Value| {
        let script = match step.as_str() {
            Some("init") => "tofu init -input=false",
            Some("plan") => "tofu plan -input=false -out=$WORKSPACE.tfplan",
            Some("show") => r#"tofu show -json $WORKSPACE.tfplan > "$SHOWFILE""#,
            // The state server is read-only, so only log that the apply would have run.
            Some("apply") => "echo reached the apply",
            _ => text(&step["run"]),
        };
        let file = format!("{workspace}.json");
        let variables = json!({
            "WORKSPACE": workspace,
            "TF_WORKSPACE": workspace,
            "SHOWFILE": file,
            "BASE_BRANCH_NAME": "main",
        });
        json!({ "run": script, "working-directory": directory, "env": variables })
    };
    items(&stage["steps"]).iter().map(to_step).collect()
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn atlantis_workflow_applies_only_a_harmless_plan() {
    let repository = Repository::new();
    let workflow = &recipe("Atlantis")["workflows"]["gantrycd"];
    for is_harmless in [true, false] {
        for stage in ["plan", "apply"] {
            let mut job = repository.job_with_binary(is_harmless);
            let code = job.run_steps(&atlantis_steps(&workflow[stage], "live/web", "default"));
            assert_job_result(&job, code, is_harmless);
            assert_eq!(
                job.log.contains("reached the apply"),
                is_harmless && stage == "apply"
            );
        }
    }
}

/// Returns two stacks with empty local state, where `live/reader` reads an output of `live/web`
/// that hasn't been applied yet.
fn unapplied_output() -> Example {
    let Repository { files, .. } = Repository::new();
    for name in ["web", "reader"] {
        files.remove(&format!("live/{name}/backend.tf"));
        let state =
            json!({ "version": 4, "serial": 1, "lineage": name, "outputs": {}, "resources": [] });
        files.write(&format!("live/{name}/terraform.tfstate"), state.to_string());
    }
    files.write(
        "live/web/main.tf",
        "output \"queue\" { value = \"orders\" }\n",
    );
    files.write(
        "live/reader/main.tf",
        indoc! {r#"
            data "terraform_remote_state" "web" {
              backend = "local"
              config = { path = "../web/terraform.tfstate" }
            }
            output "queue" { value = data.terraform_remote_state.web.outputs.queue }
        "#},
    );
    files
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn apply_workflow_applies_an_upstream_stack_before_its_consumer() {
    let files = unapplied_output();
    let mut job = Job::new(&files);
    let commit = "git -c user.name=a -c user.email=a commit -qm a --allow-empty";
    // The push has two commits, and the last one changes nothing.
    let push = format!("git init -q && {commit} && git add -A && {commit} && {commit}");
    job.run_script(&json!({ "run": push }));
    job.context["github"]["event"] = json!({ "before": "HEAD~2" });
    let workflow = recipe("Apply in waves");
    // Each run only applies the changes of its own push, so GitHub must not cancel a waiting run.
    assert_eq!(workflow["concurrency"]["queue"], "max");
    let code = job.run_steps(&workflow["jobs"]["apply"]["steps"]);
    assert_eq!(code, 0, "{}", job.log);
    // The consumer can only have read this value after `live/web` was applied.
    assert!(
        files
            .read("live/reader/terraform.tfstate")
            .contains("orders")
    );
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn action_with_before_apply_fails_if_another_stack_must_be_applied_first() {
    let files = unapplied_output();
    let plan = json!({ "format_version": "1.2", "planned_values": {}, "resource_changes": [] });
    // This empty plan only marks `live/reader` as about to be applied.
    files.write("reader.plan", plan.to_string());
    for (before_apply, code) in [("false", 0), ("true", 1)] {
        let mut job = Job::new(&files);
        let inputs = json!({ "plans": "live/reader=reader.plan", "before-apply": before_apply });
        assert_eq!(job.run_action(&inputs), code, "{}", job.log);
        // The summary shows the apply order either way.
        assert!(job.summary().contains("1. `live/web`\n2. `live/reader`\n"));
    }
}

/// Commits the current files as `origin/main`, leaving out local state and plans.
fn commit_base(files: &Example) {
    files.write(".gitignore", ".terraform\n*.tfstate*\n*.json\nplan.bin\n");
    git::commit_all(files.root());
    git::run(files.root(), "update-ref refs/remotes/origin/main HEAD");
}

/// Returns the steps of the recipe under `heading`, which plans and applies `live/web`.
fn apply_steps(heading: &str) -> Value {
    match heading {
        "Apply in waves" => recipe(heading)["jobs"]["apply"]["steps"].clone(),
        "Atlantis" => {
            let workflow = &recipe(heading)["workflows"]["gantrycd"];
            // Leave out the plan stage's check, so that the result depends on the apply stage.
            let mut steps = vec![json!("init"), json!("plan"), json!("show")];
            steps.extend(items(&workflow["apply"]["steps"]).iter().cloned());
            atlantis_steps(&json!({ "steps": steps }), "live/web", "default")
        }
        _ => {
            let page = read("docs/guide/ci.md");
            let (_, section) = page.split_once(&format!("# {heading}\n")).unwrap();
            let script = manual::code_blocks(section).next().unwrap().code;
            json!([{ "run": script }])
        }
    }
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn apply_jobs_block_deleting_a_consumed_output_unless_a_comment_names_it() {
    for heading in ["Before each apply", "Apply in waves", "Atlantis"] {
        let named =
            "# gantrycd-ls: allow breaks-reader live/web/output.queue delete for live/reader\n";
        for comment in [named, "# gantrycd-ls: allow breaks-reader\n", ""] {
            let files = unapplied_output();
            let mut job = Job::new(&files);
            job.skip_installation();
            let deploy = "for it in web reader; do tofu -chdir=live/$it apply -auto-approve; done";
            files.write("live/web/other.tf", "output \"other\" { value = 1 }\n");
            assert_eq!(job.run_script(&json!({ "run": deploy })), 0, "{}", job.log);
            commit_base(&files);
            // This deletes the output, leaving only the comment, if any.
            files.write("live/web/main.tf", comment);
            git::commit_all(files.root());
            job.context["github"]["event"] = json!({ "before": "origin/main" });
            (job.environment).insert("LAST_APPLIED".to_owned(), "origin/main".to_owned());
            let code = job.run_steps(&apply_steps(heading));
            assert_job_result(&job, code, comment == named);
        }
    }
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn atlantis_blocks_an_out_of_order_apply_even_if_the_finding_is_not_new() {
    let files = unapplied_output();
    commit_base(&files);
    let plan = json!({ "format_version": "1.2", "planned_values": {}, "resource_changes": [] });
    // This is the plan that the plan stage would have left in `$SHOWFILE`.
    files.write("live/reader/default.json", plan.to_string());
    let stage = &recipe("Atlantis")["workflows"]["gantrycd"]["apply"];
    let mut job = Job::new(&files);
    job.skip_installation();
    let code = job.run_steps(&atlantis_steps(stage, "live/reader", "default"));
    assert_eq!(code, 1, "{}", job.log);
    assert!(job.log.contains("[apply-order]"), "{}", job.log);
}

/// Asserts that a recipe passes in a repository with a stack that was never applied, and one that
/// only has a named Terraform workspace.
fn assert_passes_without_default_state(run: impl Fn(&mut Job) -> i32) {
    let repository = Repository::new().with_unapplied_defaults();
    let mut job = repository.job_with_binary(true);
    assert_eq!(run(&mut job), 0, "{}", job.log);
    for result in ["live/new: no state yet", "live/named@prod: 1 resource"] {
        assert!(job.log.contains(result), "{}", job.log);
    }
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn github_workflows_that_run_no_plan_pass_for_new_stacks_and_named_workspaces() {
    for heading in [STATE_WORKFLOW, "Code scanning"] {
        let steps = &recipe(heading)["jobs"]["check"]["steps"];
        assert_passes_without_default_state(|job| job.run_steps(steps));
    }
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn plan_workflow_passes_for_new_stacks_and_named_workspaces() {
    // The workflow only plans the `default` Terraform workspace, so it skips a stack that only uses
    // named ones.
    for (name, is_planned) in [("live/new", true), ("live/named", false)] {
        assert_passes_without_default_state(|job| {
            job.context["matrix"]["stack"] =
                json!({ "name": name, "directory": name, "backend_files": [], "var_files": [] });
            let code = job.run_steps(&recipe("With plans")["jobs"]["plan"]["steps"]);
            assert_eq!(job.scratch.path("plan.json").exists(), is_planned);
            code
        });
    }
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn gitlab_job_passes_for_new_stacks_and_named_workspaces() {
    let recipe = &recipe("GitLab")["gantrycd"];
    let script = Vec::from_iter(items(&recipe["script"]).iter().map(text)).join("\n");
    let variables = json!({ "STACK": "live/named", "TF_WORKSPACE": "prod" });
    let step = json!({ "run": script, "env": variables });
    assert_passes_without_default_state(|job| job.run_script(&step));
}

#[test]
#[ignore = "needs OpenTofu, binutils, curl and jq"]
fn atlantis_workflow_passes_for_new_stacks_and_named_workspaces() {
    let stage = &recipe("Atlantis")["workflows"]["gantrycd"]["plan"];
    for (directory, workspace) in [("live/new", "default"), ("live/named", "prod")] {
        let steps = atlantis_steps(stage, directory, workspace);
        assert_passes_without_default_state(|job| job.run_steps(&steps));
    }
}
