//! Finds the repository's scripts and local actions that a workflow step names, so that their text
//! can be searched for Terraform inputs along with the step's own.
//!
//! Nothing here interprets a script. Any word that looks like the path of one is looked up in the
//! repository root, in the step's directory, and next to the file that contains the word.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use gantrycd_base::files::{self, normalize};
use gantrycd_base::limits::Limit;
use gantrycd_base::text::without_hash_comments;
use regex::Regex;

/// Matches a word that could be a path. A URL is matched as a whole, so that it can be skipped.
static PATH: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"(\w+://)?[\w./-]+").unwrap());

const SCRIPT_EXTENSIONS: &[&str] = &[
    "bash", "bat", "cjs", "cmd", "js", "mjs", "pl", "ps1", "py", "rb", "sh", "ts", "zsh",
];

/// The contents of every file that was looked up for a workflow, keyed by absolute path. Missing
/// files are stored as `None`, so that we notice when they appear.
#[derive(Default)]
pub(super) struct ScriptFiles(BTreeMap<PathBuf, Option<Arc<str>>>);

/// The scripts and local actions that one step may run, directly or through each other.
#[derive(Default)]
pub(super) struct NamedScripts {
    pub(super) texts: Vec<Arc<str>>,
    /// Whether the step names a script that couldn't be found or read.
    pub(super) is_incomplete: bool,
}

impl ScriptFiles {
    /// Collects the scripts that the text of a step names. `directory` is where the step starts,
    /// and must be absolute, like the repository's `root`.
    pub(super) fn find_named(&mut self, step: &str, root: &Path, directory: &Path) -> NamedScripts {
        let mut found = NamedScripts::default();
        let mut seen = BTreeSet::new();
        let mut pending = vec![(Arc::from(step), None::<PathBuf>)];
        while let Some((text, parent)) = pending.pop() {
            let starts = [root, directory, parent.as_deref().unwrap_or(root)];
            for word in list_paths(&without_hash_comments(&text)) {
                let candidates = starts.iter().flat_map(|it| list_candidates(it, word));
                let script = candidates
                    .filter(|path| path.starts_with(root))
                    .find_map(|path| Some((self.read(&path)?, path)));
                match script {
                    Some((text, path)) if seen.insert(path.clone()) => {
                        found.texts.push(text.clone());
                        pending.push((text, path.parent().map(Path::to_owned)));
                    }
                    Some(_) => {}
                    None => found.is_incomplete |= parent.is_none() && is_script_name(word),
                }
            }
        }
        found
    }

    pub(super) fn has_changed(&self) -> bool {
        self.0.iter().any(|(path, old)| read_script(path) != *old)
    }

    fn read(&mut self, path: &Path) -> Option<Arc<str>> {
        let known = self.0.entry(path.to_owned());
        known.or_insert_with(|| read_script(path)).clone()
    }
}

/// Lists the words that may name a script, an action or a task runner's file. The leading slash is
/// dropped from a path such as `${{ github.action_path }}/setup.sh`.
fn list_paths(text: &str) -> impl Iterator<Item = &str> {
    let words = PATH.find_iter(text).map(|found| match found.as_str() {
        "make" => "./Makefile",
        "just" => "./justfile",
        word => word,
    });
    words
        .filter(|word| !word.contains("://"))
        .filter(|word| {
            is_script_name(word) || word.contains('/') && Path::new(word).extension().is_none()
        })
        .map(|word| word.trim_start_matches('/'))
}

/// Lists the files that `word` may refer to. A local action is named by its directory.
fn list_candidates(start: &Path, word: &str) -> Vec<PathBuf> {
    let path = normalize(&start.join(word));
    if word.starts_with("./") && !is_script_name(word) {
        return vec![path.join("action.yml"), path.join("action.yaml"), path];
    }
    vec![path]
}

fn is_script_name(path: &str) -> bool {
    let extension = Path::new(path).extension();
    extension.is_some_and(|own| SCRIPT_EXTENSIONS.iter().any(|it| own == *it))
}

fn read_script(path: &Path) -> Option<Arc<str>> {
    let size = usize::try_from(path.metadata().ok()?.len()).ok()?;
    let text = Limit::ScriptSize
        .allows(size)
        .then(|| files::read_text(path));
    Some(text?.ok()?.into())
}
