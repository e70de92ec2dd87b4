//! Reads the scripts and actions of the repository that a job runs, to find the inputs that they may
//! set. Only shell scripts and composite actions are read. Other code may set any environment variable.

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
use super::reach::{find_reached, may_action_apply};
use super::script_calls::{ScriptCalls, is_shell_script};
use super::shell::UNKNOWN;

static ACTION_PATH: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\$\{\{\s*github\.action_path\s*\}\}|\$\{GITHUB_ACTION_PATH\}|\$GITHUB_ACTION_PATH")
        .unwrap()
});

/// An expression of GitHub. The group is set if it is the path of `GITHUB_ENV`.
static EXPRESSION: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\$\{\{\s*(github\.env\b)?.*?\}\}").unwrap());

/// The effects of a script or an action on the inputs of later steps.
#[derive(Clone, Default)]
pub(super) struct ScriptEffects {
    pub(super) variables: EarlierSteps,
    pub(super) generated_files: BTreeSet<UnknownSource>,
    /// The directories in which it may run Terraform.
    pub(super) reached: BTreeSet<CommandDirectory>,
}

impl ScriptEffects {
    /// The effects of code that is not read.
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

/// The text of each file that was needed, by its absolute path. `None` if it could not be read.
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

pub(super) struct ScriptReader<'a> {
    /// The root of the repository.
    root: &'a Path,
    pub(super) files: ScriptFiles,
    /// By the path of a script and the directory in which it runs, or by the path of an action.
    effects: HashMap<(PathBuf, Option<PathBuf>), ScriptEffects>,
    depth: usize,
    /// The limits that the workflow has exceeded so far.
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
        // Only scripts and actions count for the limit. A compiled program is not read at any size.
        let is_text = path
            .extension()
            .is_some_and(|it| it == "sh" || it == "yml" || it == "yaml");
        if is_text && is_too_large(&path) {
            self.exceeded_limits.insert(Limit::ScriptSize);
        }
        self.files.get(path)
    }

    /// The effects of a shell script with the files that it runs. `directory` is `None` outside of the
    /// repository.
    pub(super) fn follow_script(
        &mut self,
        script: &str,
        directory: Option<CommandDirectory>,
        checkouts: &[StepCheckout],
    ) -> ScriptEffects {
        let calls = ScriptCalls::find(script);
        let mut effects = ScriptEffects::default();
        effects.variables.add_script(script);
        effects.reached = find_reached(script, directory.as_ref(), checkouts);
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

    /// The effects of the `uses` of a step.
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

    /// Finds the effects of the steps of a composite action. Returns `None` if the directory has no
    /// composite action. `written` is its path on the runner.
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

    /// Calls `follow` only once for each key. `follow` returns `None` for code that it cannot read.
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
        // A cycle ends here.
        self.effects.insert(key.clone(), ScriptEffects::unread());
        self.depth += 1;
        let effects = follow(self).unwrap_or_else(ScriptEffects::unread);
        self.depth -= 1;
        self.effects.insert(key, effects.clone());
        effects
    }
}

/// The path in the repository that a command names. `None` if it is unknown or outside.
fn locate(directory: &CommandDirectory, path: &str, checkouts: &[StepCheckout]) -> Option<PathBuf> {
    let located = directory.enter(path)?.in_repository(checkouts)?;
    (!located.may_be_below).then_some(located.path)
}

/// Finds the `.tfvars` files that a text names outside of `-var-file`. The text may create them.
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
