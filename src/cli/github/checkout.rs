//! Local file access for the `github` commands.
//!
//! `Checkout` finds the repository, and reads and writes the settings file in `.github` that
//! declares its environments and variables. It also creates the API client, and caches what the
//! client read from GitHub so that the analysis can use it offline.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use gantrycd_base::files::{self, FileBoundary, Overlay, canonical_path};
use gantrycd_base::text::{Source, count_noun};
use gantrycd_fetch::write_private;
use gantrycd_github_sync::api::{GithubClient, GithubConnection};
use gantrycd_inputs::config::ConfigFile;
use gantrycd_inputs::github::cache::GithubCache;
use gantrycd_inputs::github::file::{SettingsFile, TWO_SETTINGS_FILES, is_for_other_tool};
use gantrycd_inputs::github::paths::{HCL_SETTINGS, YAML_SETTINGS, find_repository_root};
use gantrycd_inputs::project::{WORKSPACE_FILE, find_root};

use crate::messages::{print_message, print_rendered};
use crate::resolve;

use super::output::problem_text;

/// The Git repository that contains the current directory.
pub(super) struct Checkout<'a> {
    root: PathBuf,
    /// The directory under which the cache is stored: the one with `gantrycd.hcl`, or else `root`.
    workspace_root: PathBuf,
    /// The `OWNER/NAME` passed to `--repo`.
    repository: Option<&'a str>,
}

impl<'a> Checkout<'a> {
    pub(super) fn find(repository: Option<&'a str>) -> Result<Self, String> {
        let directory = resolve(Path::new("."))?;
        let mut workspace_root = find_root(&directory);
        let root = find_repository_root(&directory)
            .unwrap_or(&workspace_root)
            .to_owned();
        if !workspace_root.join(WORKSPACE_FILE).is_file() {
            workspace_root.clone_from(&root);
        }
        Ok(Self {
            root,
            workspace_root,
            repository,
        })
    }

    /// Calls `run` with a GitHub client, then caches the values that the client read, even if `run`
    /// failed.
    pub(super) fn with_client<T>(
        &self,
        run: impl FnOnce(&mut GithubClient) -> Result<T, String>,
    ) -> Result<T, String> {
        let connection =
            GithubConnection::find(&self.root, self.repository).map_err(|it| it.to_string())?;
        let is_checked_out = connection.is_checked_out;
        let path = GithubCache::path(&self.workspace_root);
        let mut client = GithubClient::new(connection, GithubCache::read(&path), |wait| {
            print_message(format!(
                "Reached GitHub's rate limit. Waiting {} s.",
                wait.as_secs()
            ));
        });
        let result = run(&mut client);
        // Don't cache another repository's variables, which say nothing about this one's workflows.
        if !is_checked_out {
            return result;
        }
        let cache = client.into_cache();
        let saved = write_private(&self.workspace_root, &path, |file| {
            Ok(serde_json::to_writer(file, &cache)?)
        });
        if let Err(error) = saved {
            print_message(format!("warning: cannot write {}: {error}", path.display()));
        }
        result
    }

    pub(super) fn require_settings(&self) -> Result<SettingsFile, String> {
        self.read_settings()?.ok_or(format!(
            "the repository has no {HCL_SETTINGS}. Create it with `gantrycd-ls github export \
             --write`."
        ))
    }

    /// Reads the settings file, or returns `None` if there isn't one. Its path in the result is
    /// relative to the repository root. If the file contains errors, prints them and fails.
    pub(super) fn read_settings(&self) -> Result<Option<SettingsFile>, String> {
        let path = match [HCL_SETTINGS, YAML_SETTINGS].map(|path| self.root.join(path).is_file()) {
            [true, true] if !is_for_other_tool(&self.parse_file(YAML_SETTINGS)?) => {
                return Err(format!("{YAML_SETTINGS}: {TWO_SETTINGS_FILES}"));
            }
            [true, _] => HCL_SETTINGS,
            [false, true] => YAML_SETTINGS,
            [false, false] => return Ok(None),
        };
        let file = SettingsFile::read(&self.parse_file(path)?.into());
        let boundary = FileBoundary::new(&self.root, None);
        let may_quote = boundary.contains(&self.root.join(path), &Overlay::default());
        for problem in &file.problems {
            print_rendered(&(problem_text(&file, problem, may_quote) + "\n\n"));
        }
        match file.problems.len() {
            0 => Ok(Some(file)),
            count => Err(format!("{path} has {}", count_noun(count, "error"))),
        }
    }

    fn parse_file(&self, path: &str) -> Result<ConfigFile, String> {
        let source =
            read_source(&self.root.join(path)).map_err(|error| format!("{path}: {error}"))?;
        Ok(ConfigFile::parse(Path::new(path).into(), source))
    }

    /// Atomically creates a file in `.github`. `path` is relative to the repository root.
    pub(super) fn create_file(&self, path: &str, text: &str) -> io::Result<()> {
        fs::create_dir_all(self.root.join(".github"))?;
        files::create(&self.root.join(path), |file| {
            file.write_all(text.as_bytes())
        })
    }

    /// Atomically replaces the contents of `file`, preserving its encoding.
    pub(super) fn replace_file(&self, file: &ConfigFile, text: &str) -> io::Result<()> {
        let path = canonical_path(self.root.join(&file.path))?;
        if !path.starts_with(&self.root) {
            return Err(io::Error::other(
                "it is a symbolic link that points outside the repository",
            ));
        }
        let content = file.source().file_encoding().encode(text.as_bytes());
        files::write(&path, &content.ok_or(io::ErrorKind::InvalidData)?)
    }
}

/// Reads a text file, rejecting invalid bytes because they would reach GitHub as different
/// characters.
fn read_source(path: &Path) -> io::Result<Source> {
    let source = Source::from_any_encoding(&files::read(path)?);
    let source = source.map_err(|error| io::Error::other(error.to_string()))?;
    match source.invalid_offsets() {
        [] => Ok(source),
        _ => Err(io::Error::other(
            "the file is neither UTF-8 nor UTF-16: save it as UTF-8",
        )),
    }
}
