//! Reads and parses a single configuration or state file.
//!
//! A failure is recorded as that file's `problem` instead of being propagated, so one unreadable
//! file doesn't prevent the rest of the workspace from being analyzed.

use std::io;
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::{self, FileStamp};
use gantrycd_base::text::{DecodeError, Source};

use super::missing_content::Encryption;
use crate::config::ConfigFile;
use crate::github::paths::owning_directory;
use crate::project::{LoadedState, TrackedConfigFile, WORKSPACE_FILE};
use crate::state::{self, ReadError, State};

/// Reads and parses a configuration file, reusing the parse result from `old` if the contents are
/// the same.
pub(super) fn load_config_file(
    path: &Arc<Path>,
    stamp: Option<FileStamp>,
    old: &TrackedConfigFile,
) -> TrackedConfigFile {
    parse_config_file(path, files::read_stamped(path, stamp), stamp, old)
}

pub(super) fn parse_config_file(
    path: &Arc<Path>,
    bytes: io::Result<Vec<u8>>,
    stamp: Option<FileStamp>,
    old: &TrackedConfigFile,
) -> TrackedConfigFile {
    let mut read = TrackedConfigFile {
        stamp,
        encryption: bytes.as_deref().ok().and_then(Encryption::detect),
        ..TrackedConfigFile::default()
    };
    match bytes {
        Err(error) => read.problem = Some(describe_failure(path, &error)),
        Ok(_) if read.encryption.is_some() => {}
        Ok(bytes) => match decode(path, &bytes) {
            Err(error) => read.problem = Some(error.to_string()),
            Ok(source) => {
                if let Some(first) = source.invalid_offsets().first() {
                    let line = source.position(*first, Default::default()).line + 1;
                    read.problem = Some(format!(
                        "line {line} contains invalid UTF-8; the rest of the file was read"
                    ));
                }
                let known = old.with_text(&source);
                read.on_disk =
                    Some(known.unwrap_or_else(|| ConfigFile::parse(path.clone(), source).into()));
            }
        },
    }
    read
}

fn describe_failure(path: &Path, error: &io::Error) -> String {
    match path.read_link() {
        Ok(target) if error.kind() == io::ErrorKind::NotFound => {
            format!("it links to {}, which does not exist", target.display())
        }
        _ => error.to_string(),
    }
}

/// Decodes a file's bytes. Terraform rejects UTF-16, so that encoding is only accepted for files
/// that Terraform doesn't read: `gantrycd.hcl`, workflows and the GitHub settings file.
fn decode(path: &Path, bytes: &[u8]) -> Result<Source, DecodeError> {
    if path.ends_with(WORKSPACE_FILE) || owning_directory(path).is_some() {
        Source::from_any_encoding(bytes)
    } else {
        Source::from_bytes(bytes)
    }
}

pub(crate) fn read_state(path: &Path) -> Result<State, ReadError> {
    state::read(&files::read(path)?)
}

/// Converts the result of reading a state file into a `LoadedState`. If the file has become
/// unreadable, the `old` state is kept alongside the error. An empty file means that there is no
/// state.
pub fn load_state(read: Result<State, ReadError>, old: LoadedState) -> LoadedState {
    match read {
        Ok(state) => LoadedState {
            state: Some(Arc::new(state)),
            problem: None,
        },
        Err(ReadError::Empty) => LoadedState::default(),
        Err(ReadError::FileFault(problem)) => LoadedState {
            state: old.state,
            problem: Some(problem),
        },
    }
}
