//! Emulates a GitHub Actions runner, so that tests can run the steps of a workflow job or of
//! `action.yml`.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use gantrycd_support::example::Example;
use gantrycd_support::programs::Tool;
use gantrycd_support::tools;
use regex::{Captures, Regex};
use serde_json::{Value, json};

use crate::packaging::release::{VERSION, release, serve};
use crate::packaging::yaml::{self, items, members, text};
use crate::packaging::{in_repository, read};

/// How the manual's workflows refer to our action.
pub const ACTION: &str = "OWNER/gantrycd-ls@COMMIT";

/// Returns the most recent entry in [`Job::cache`] whose key starts with `prefix`.
pub fn newest_entry(cache: &Path, prefix: &str) -> Option<PathBuf> {
    let entries = fs::read_dir(cache).unwrap();
    let names = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let names = names.filter(|name| name.split_once(' ').unwrap().1.starts_with(prefix));
    names.max().map(|name| cache.join(name))
}

/// A workflow job. The binary isn't on its `PATH` until the action has installed it.
pub struct Job<'a> {
    workspace: &'a Example,
    /// Serves as `RUNNER_TEMP`, and contains the steps' output files and the releases to download.
    pub scratch: Example,
    pub environment: BTreeMap<String, String>,
    /// The contexts that `${{ … }}` expressions can read, such as `github` and `inputs`.
    pub context: Value,
    /// The standard output and standard error of all steps so far.
    pub log: String,
    /// The directory that emulates GitHub's cache. Each entry is named `SEQUENCE_NUMBER KEY`.
    pub cache: Option<PathBuf>,
    /// Whether [`Self::skip_installation`] was called.
    is_installed: bool,
}

impl<'a> Job<'a> {
    /// Creates a job that runs in `workspace`. A local server stands in for GitHub, and serves a
    /// release of the binary under test.
    pub fn new(workspace: &'a Example) -> Self {
        tools::require(&["binutils", "curl", "git", "jq"]);
        let scratch = Example::empty();
        let releases = scratch.path("server/OWNER/gantrycd-ls/releases/download");
        fs::create_dir_all(&releases).unwrap();
        symlink(release(), releases.join(format!("v{VERSION}"))).unwrap();
        for file in ["output", "path", "summary"] {
            scratch.write(file, "");
        }
        let name = |path: &Path| path.to_str().unwrap().to_owned();
        let environment = [
            ("AWS_EC2_METADATA_DISABLED", "true".to_owned()),
            ("CHECKPOINT_DISABLE", "1".to_owned()),
            ("GITHUB_ACTION_PATH", name(&in_repository(""))),
            ("GITHUB_OUTPUT", name(&scratch.path("output"))),
            ("GITHUB_PATH", name(&scratch.path("path"))),
            ("GITHUB_SERVER_URL", serve(&scratch.path("server"))),
            ("GITHUB_STEP_SUMMARY", name(&scratch.path("summary"))),
            ("GITHUB_WORKSPACE", name(workspace.root())),
            ("HOME", name(scratch.root())),
            (
                "PATH",
                name(&Tool::OpenTofu.search_path()) + ":/usr/bin:/bin",
            ),
            ("RUNNER_ARCH", "X64".to_owned()),
            ("RUNNER_OS", "Linux".to_owned()),
            ("RUNNER_TEMP", name(scratch.root())),
        ];
        Self {
            workspace,
            environment: environment
                .map(|(name, value)| (name.to_owned(), value))
                .into(),
            context: json!({
                "github": { "action_repository": "OWNER/gantrycd-ls" },
                "runner": { "temp": scratch.root() },
            }),
            scratch,
            log: String::new(),
            cache: None,
            is_installed: false,
        }
    }

    /// Puts the binary on `PATH`, and skips the action's installation step to save time.
    pub fn skip_installation(&mut self) {
        let directory = Path::new(env!("CARGO_BIN_EXE_gantrycd-ls"))
            .parent()
            .unwrap();
        self.environment
            .get_mut("PATH")
            .unwrap()
            .insert_str(0, &format!("{}:", directory.display()));
        self.is_installed = true;
    }

    /// Runs steps until one fails, and returns its exit code, or 0. Third-party actions are
    /// skipped.
    pub fn run_steps(&mut self, steps: &Value) -> i32 {
        let mut codes = items(steps).iter().map(|step| match step["uses"].as_str() {
            Some(ACTION) => self.run_action(&step["with"]),
            Some(_) => 0,
            None => self.run_script(step),
        });
        codes.find(|code| *code != 0).unwrap_or(0)
    }

    /// Runs `action.yml` with the inputs in `with`, and returns the exit code of its last script.
    pub fn run_action(&mut self, with: &Value) -> i32 {
        let action = yaml::parse(&read("action.yml"));
        for (name, input) in members(&action["inputs"]) {
            let value = with.get(name).or(input.get("default")).map_or("", text);
            self.context["inputs"][name] = self.expand(value).into();
        }
        assert!(
            members(with).all(|(name, _)| action["inputs"].get(name).is_some()),
            "the action doesn't declare one of these inputs: {with}"
        );
        let mut code = 0;
        for step in items(&action["runs"]["steps"]) {
            let is_skipped = self.is_installed && step["name"] == "Install gantrycd-ls";
            if is_skipped || !self.should_run(step, code) {
                continue;
            }
            match step["uses"].as_str() {
                // The cache actions are the only ones that `action.yml` uses.
                Some(name) => self.run_cache_action(name, &step["with"]),
                None => code = self.run_script(step),
            }
        }
        for (name, output) in members(&action["outputs"]) {
            self.context["outputs"][name] = self.expand(text(&output["value"])).into();
        }
        code
    }

    /// Evaluates a step's `if`, given the previous exit code. The condition must consist of
    /// `always()` and names such as `steps.a.outputs.b`, joined by `&&`.
    fn should_run(&self, step: &Value, code: i32) -> bool {
        let Some(condition) = step["if"].as_str() else {
            return code == 0;
        };
        let mut names = condition.split(" && ").filter(|it| *it != "always()");
        (code == 0 || condition.contains("always()"))
            && names.all(|name| !self.expand(&format!("${{{{ {name} }}}}")).is_empty())
    }

    /// Emulates `actions/cache/restore` and `actions/cache/save`.
    fn run_cache_action(&self, name: &str, with: &Value) {
        let key = self.expand(text(&with["key"]));
        let cache = self.cache.as_ref().unwrap();
        let path = PathBuf::from(self.expand(text(&with["path"])));
        let (from, to) = match name.split_once('@').unwrap().0 {
            "actions/cache/restore" => {
                let restore_keys = self.expand(with["restore-keys"].as_str().unwrap_or(""));
                let mut prefixes = key.lines().chain(restore_keys.lines());
                let entry = prefixes.find_map(|prefix| newest_entry(cache, prefix));
                (entry, path)
            }
            "actions/cache/save" => {
                let number = fs::read_dir(cache).unwrap().count();
                (Some(path), cache.join(format!("{number:03} {key}")))
            }
            other => panic!("{other} is unknown"),
        };
        if let Some(from) = from {
            _ = fs::remove_dir_all(&to);
            tools::run(Command::new("cp").arg("-pR").args([from, to]));
        }
    }

    /// Runs a `run` step in Bash, applies what it wrote to `GITHUB_OUTPUT` and `GITHUB_PATH`, and
    /// returns its exit code.
    pub fn run_script(&mut self, step: &Value) -> i32 {
        let directory = self.expand(step["working-directory"].as_str().unwrap_or("."));
        let variables = members(&step["env"]).map(|(name, value)| (name, self.expand(text(value))));
        let output = Command::new("/bin/bash")
            .args(["--noprofile", "--norc", "-eo", "pipefail", "-c"])
            .arg(self.expand(text(&step["run"])))
            .current_dir(self.workspace.path(&directory))
            .env_clear()
            .envs(&self.environment)
            .envs(variables)
            .stdin(Stdio::null())
            .output()
            .unwrap();
        self.log += &String::from_utf8_lossy(&[output.stdout, output.stderr].concat());
        for line in self.take("output").lines() {
            let (name, value) = line.split_once('=').unwrap();
            self.context["steps"][text(&step["id"])]["outputs"][name] = value.into();
        }
        for directory in self.take("path").lines() {
            let path = self.environment.get_mut("PATH").unwrap();
            *path = format!("{directory}:{path}");
        }
        output.status.code().unwrap()
    }

    /// Returns what the steps wrote to `GITHUB_STEP_SUMMARY`.
    pub fn summary(&self) -> String {
        self.scratch.read("summary")
    }

    /// Evaluates the expressions in `template`. Only these forms are supported:
    ///
    /// - `${{ a.b }}`
    /// - `${{ toJSON(a.b) }}`
    /// - `${{ a.b && 'if set' || 'if unset' }}`
    pub fn expand(&self, template: &str) -> String {
        let expression =
            Regex::new(r"\$\{\{ (toJSON\()?([\w.-]+)\)?(?: && '(.+?)')?(?: \|\| '(.+?)')? \}\}")
                .unwrap();
        let evaluate = |found: &Captures| {
            let value = found[2]
                .split('.')
                .fold(&self.context, |value, key| &value[key]);
            let (to_json, if_set, if_unset) = (found.get(1), found.get(3), found.get(4));
            let literal = if value.is_null() { if_unset } else { if_set };
            if let Some(literal) = literal {
                return literal.as_str().to_owned();
            }
            match to_json {
                Some(_) => format!("{value:#}"),
                None => value.as_str().unwrap_or_default().to_owned(),
            }
        };
        expression.replace_all(template, evaluate).into_owned()
    }

    /// Reads a file in [`Self::scratch`], and empties it.
    fn take(&self, file: &str) -> String {
        let content = self.scratch.read(file);
        self.scratch.write(file, "");
        content
    }
}
