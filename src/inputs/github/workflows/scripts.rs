//! Follows a GitHub Actions job into the repository's own scripts and local actions, to see how
//! they may affect Terraform's inputs. They can set environment variables, generate `.tfvars` files
//! or run Terraform themselves.
//!
//! Only shell scripts and composite actions are analyzed. Any other code is assumed to be able to
//! set any environment variable and to run Terraform in any directory.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use gantrycd_base::files;
use gantrycd_base::limits::Limit;
use gantrycd_base::text::{Source, without_hash_comments};
use gantrycd_language::syntax::{Expression, parse_yaml};
use regex::{Captures, NoExpand, Regex};

use super::UnknownSource;
use super::directory::{CommandDirectory, StepCheckout};
use super::environment_variables::EarlierSteps;
use super::reach::{find_terraform_directories, may_action_apply};
use super::script_calls::{ScriptCalls, is_shell_script};
use super::shell::UNKNOWN;

static ACTION_PATH: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\$\{\{\s*github\.action_path\s*\}\}|\$\{GITHUB_ACTION_PATH\}|\$GITHUB_ACTION_PATH")
        .unwrap()
});

/// Matches a `${{ … }}` expression. The group captures `github.env`, which is the path of the
/// `GITHUB_ENV` file.
static EXPRESSION: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\$\{\{\s*(github\.env\b)?.*?\}\}").unwrap());

/// The ways in which a script or action may affect Terraform's inputs.
#[derive(Clone, Default)]
pub(super) struct ScriptEffects {
    pub(super) variables: EarlierSteps,
    pub(super) generated_files: BTreeSet<UnknownSource>,
    /// The directories in which the script or action may run Terraform.
    pub(super) reached: BTreeSet<CommandDirectory>,
}

impl ScriptEffects {
    /// Returns the effects assumed for code we can't analyze: it may set any environment variable
    /// and run Terraform anywhere.
    fn unread() -> Self {
        let mut effects = Self::default();
        effects.variables.may_set_any = true;
        effects.reached.insert(CommandDirectory::anywhere());
        effects
    }

    pub(super) fn merge(&mut self, other: &Self) {
        self.variables.merge(&other.variables);
        self.generated_files.extend(&other.generated_files);
        self.reached.extend(other.reached.iter().cloned());
    }
}

/// The contents of every script and action file that a workflow needed, keyed by absolute path.
/// Unreadable files are stored as `None`, so that we notice when they become readable.
#[derive(Default)]
pub(super) struct ScriptFiles(BTreeMap<PathBuf, Option<Arc<Source>>>);

impl ScriptFiles {
    fn get(&mut self, path: PathBuf) -> Option<Arc<Source>> {
        let file = self.0.entry(path);
        file.or_insert_with_key(|path| read_script(path).map(Arc::new))
            .clone()
    }

    pub(super) fn sources(&self) -> impl Iterator<Item = &Arc<Source>> {
        self.0.values().flatten()
    }

    pub(super) fn has_changed(&self) -> bool {
        self.0.iter().any(|(path, old)| {
            read_script(path).as_ref().map(Source::text) != old.as_deref().map(Source::text)
        })
    }
}

fn read_script(path: &Path) -> Option<Source> {
    if is_too_large(path) {
        return None;
    }
    Some(Source::new(&files::read_text(path).ok()?))
}

fn is_too_large(path: &Path) -> bool {
    let metadata = path.metadata();
    metadata.is_ok_and(|it| it.len() > Limit::ScriptSize.maximum() as u64)
}

/// Reads the scripts and local actions used by one workflow, and caches their effects.
pub(super) struct ScriptReader<'a> {
    /// The repository root.
    root: &'a Path,
    pub(super) files: ScriptFiles,
    /// The effects computed so far. A script is keyed by its path and working directory, and an
    /// action by its path alone.
    effects: HashMap<(PathBuf, Option<PathBuf>), ScriptEffects>,
    depth: usize,
    /// The limits exceeded so far while reading the workflow.
    pub(super) exceeded_limits: BTreeSet<Limit>,
}

impl<'a> ScriptReader<'a> {
    pub(super) fn new(root: &'a Path) -> Self {
        Self {
            root,
            files: ScriptFiles::default(),
            effects: HashMap::new(),
            depth: 0,
            exceeded_limits: BTreeSet::new(),
        }
    }

    fn read(&mut self, path: PathBuf) -> Option<Arc<Source>> {
        // Only report the limit for scripts and actions. A compiled program wouldn't be analyzed at
        // any size.
        let is_text = path
            .extension()
            .is_some_and(|it| it == "sh" || it == "yml" || it == "yaml");
        if is_text && is_too_large(&path) {
            self.exceeded_limits.insert(Limit::ScriptSize);
        }
        self.files.get(path)
    }

    /// Returns the effects of a shell script, including those of the files it runs. `directory` is
    /// the working directory, or `None` if that's unknown or outside the repository.
    pub(super) fn follow_script(
        &mut self,
        script: &str,
        directory: Option<CommandDirectory>,
        checkouts: &[StepCheckout],
    ) -> ScriptEffects {
        let calls = ScriptCalls::find(script);
        let mut effects = ScriptEffects::default();
        effects.variables.add_script(script);
        effects.reached = find_terraform_directories(script, directory.as_ref(), checkouts);
        if calls.has_task_runner {
            effects.merge(&ScriptEffects::unread());
        }
        let directory = if calls.changes_directory {
            None
        } else {
            directory
        };
        for file in &calls.files {
            let path = directory
                .as_ref()
                .and_then(|it| locate(it, file, checkouts));
            let Some((path, directory)) = path.zip(directory.as_ref()) else {
                effects.merge(&ScriptEffects::unread());
                continue;
            };
            let key = (path.clone(), Some(directory.path.clone()));
            effects.merge(&self.follow_once(key, |reader| {
                let source = reader.read(reader.root.join(path))?;
                let text = Some(source.text()).filter(|text| is_shell_script(file, text))?;
                let mut effects = reader.follow_script(text, Some(directory.clone()), checkouts);
                effects.generated_files.extend(find_generated_files(text));
                Some(effects)
            }));
        }
        effects
    }

    /// Returns the effects of the action that a step `uses`, if any.
    pub(super) fn follow_action(
        &mut self,
        step: &Expression,
        source: &Source,
        checkouts: &[StepCheckout],
    ) -> ScriptEffects {
        let action = step.get("uses").and_then(Expression::literal);
        let mut effects = match action.filter(|(name, _)| name.starts_with("./")) {
            None => ScriptEffects::default(),
            Some((name, _)) => match locate(&CommandDirectory::default(), name, checkouts) {
                None => ScriptEffects::unread(),
                Some(path) => self.follow_once((path.clone(), None), |reader| {
                    reader.follow_composite(name, &path, checkouts)
                }),
            },
        };
        effects.variables.add_action(step, source);
        if action.is_some_and(|(name, _)| !name.starts_with("./") && may_action_apply(name)) {
            effects.reached.insert(CommandDirectory::anywhere());
        }
        effects
    }

    /// Returns the combined effects of a composite action's steps, or `None` if `directory` doesn't
    /// contain a readable composite action. `written` is the action's path on the runner, as given
    /// in `uses`.
    fn follow_composite(
        &mut self,
        written: &str,
        directory: &Path,
        checkouts: &[StepCheckout],
    ) -> Option<ScriptEffects> {
        let directory = self.root.join(directory);
        let source = ["action.yml", "action.yaml"]
            .into_iter()
            .find_map(|name| self.read(directory.join(name)))?;
        let (action, None) = parse_yaml(&source) else {
            return None;
        };
        let mut effects = ScriptEffects {
            generated_files: find_generated_files(source.text()),
            ..ScriptEffects::default()
        };
        for step in action.get("runs")?.get("steps")?.elements() {
            effects.merge(&self.follow_action(step, &source, checkouts));
            if let Some((script, _)) = step.get("run").and_then(Expression::literal) {
                let script = ACTION_PATH.replace_all(script, NoExpand(written));
                let script =
                    EXPRESSION.replace_all(&script, |found: &Captures| match found.get(1) {
                        Some(_) => "$GITHUB_ENV".to_owned(),
                        None => UNKNOWN.to_string(),
                    });
                let is_in_root = step.get("working-directory").is_none();
                let directory = is_in_root.then(CommandDirectory::default);
                effects.merge(&self.follow_script(&script, directory, checkouts));
            }
        }
        Some(effects)
    }

    /// Returns the cached effects for `key`, calling `follow` to compute them the first time.
    /// `follow` returns `None` for code that it can't analyze.
    fn follow_once(
        &mut self,
        key: (PathBuf, Option<PathBuf>),
        follow: impl FnOnce(&mut Self) -> Option<ScriptEffects>,
    ) -> ScriptEffects {
        if let Some(known) = self.effects.get(&key) {
            return known.clone();
        }
        if self.depth == Limit::ScriptDepth.maximum() {
            self.exceeded_limits.insert(Limit::ScriptDepth);
            return ScriptEffects::unread();
        }
        // Insert a pessimistic result first, so that a script that calls itself doesn't recurse
        // forever.
        self.effects.insert(key.clone(), ScriptEffects::unread());
        self.depth += 1;
        let effects = follow(self).unwrap_or_else(ScriptEffects::unread);
        self.depth -= 1;
        self.effects.insert(key, effects.clone());
        effects
    }
}

/// Resolves a path in a command to a path relative to the repository root. Returns `None` if it's
/// unknown or outside the repository.
fn locate(directory: &CommandDirectory, path: &str, checkouts: &[StepCheckout]) -> Option<PathBuf> {
    let located = directory.enter(path)?.in_repository(checkouts)?;
    (!located.may_be_below).then_some(located.path)
}

/// Finds lines that mention a `.tfvars` file without `-var-file`, since they may be generating it.
/// The result distinguishes files that Terraform loads automatically from those that must be passed
/// explicitly.
pub(super) fn find_generated_files(text: &str) -> BTreeSet<UnknownSource> {
    without_hash_comments(text)
        .lines()
        .filter(|line| line.contains(".tfvars") && !line.contains("-var-file"))
        .map(|line| {
            if line.contains(".auto.tfvars") || line.contains("terraform.tfvars") {
                UnknownSource::Options
            } else {
                UnknownSource::VariableFile
            }
        })
        .collect()
}
