//! Stores whether the user allows the editor to fetch a repository's remote state, and which
//! backends they have already fetched from. Background polls use the user's credentials, so they
//! only contact those backends.
//!
//! There is one JSON file per repository in the user's state or data directory. It is kept outside
//! the repository so that a checked-out branch can't grant itself consent.

use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::{fs, io};

use etcetera::BaseStrategy as _;
use gantrycd_base::files;
use gantrycd_inputs::github::paths::find_repository_root;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

const VERSION: u64 = 1;

/// The user's response when asked whether to fetch a repository's remote state.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Answer {
    /// Fetch now, and keep the cached state current in the background.
    Keep,
    Once,
    Never,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Consent {
    /// The format version, which may be absent in a version 1 file.
    version: Option<u64>,
    /// The repository's path, included only for the benefit of someone reading the file.
    root: String,
    pub(super) answer: Option<Answer>,
    /// Digests of the backends that the user has fetched from. See
    /// [`gantrycd_fetch::FetchTarget::digest_backend`].
    pub(super) backends: BTreeSet<String>,
}

impl Consent {
    fn has_known_version(&self) -> bool {
        self.version.is_none_or(|version| version == VERSION)
    }

    fn write(&self, root: &Path) -> io::Result<()> {
        let path = locate(root).ok_or_else(|| io::Error::other("there is no home directory"))?;
        let old: serde_json::Value = files::read_json(&path).unwrap_or_default();
        if old["version"].as_u64() > Some(VERSION) {
            let message = format!("{} was written by a newer gantrycd-ls", path.display());
            return Err(io::Error::other(message));
        }
        fs::create_dir_all(path.parent().unwrap_or(&path))?;
        files::write_privately(&path, |file| Ok(serde_json::to_writer(file, self)?))
    }
}

/// Reads and writes the consent files. Each lookup rereads the file, because the user may have
/// answered in another editor.
#[derive(Default)]
pub(super) struct Consents {
    /// Consents that couldn't be written to disk, keyed by repository root. They apply until the
    /// server exits.
    unsaved: Mutex<HashMap<PathBuf, Consent>>,
}

impl Consents {
    /// Reads the user's consent for a repository. A missing or corrupt file, or one in an unknown
    /// format version, is treated as no consent.
    pub(super) fn read(&self, root: &Path) -> Consent {
        if let Some(unsaved) = self.unsaved.lock().get(root) {
            return unsaved.clone();
        }
        let stored = locate(root).and_then(|path| files::read_json(&path));
        stored
            .filter(Consent::has_known_version)
            .unwrap_or_default()
    }

    pub(super) fn update(&self, root: &Path, change: impl FnOnce(&mut Consent)) -> io::Result<()> {
        let mut consent = Consent {
            version: Some(VERSION),
            root: root.display().to_string(),
            ..self.read(root)
        };
        change(&mut consent);
        let written = consent.write(root);
        match written {
            Ok(()) => self.unsaved.lock().remove(root),
            Err(_) => self.unsaved.lock().insert(root.to_owned(), consent),
        };
        written
    }

    /// If the user has refused fetches for `directory`, returns the ancestor directory that they
    /// refused. They may have answered with either a nested repository or the enclosing one open,
    /// so the nearest answer wins.
    pub(super) fn find_refusal<'a>(&self, root: &Path, directory: &'a Path) -> Option<&'a Path> {
        let top = find_repository_root(root).unwrap_or(root);
        for above in directory
            .ancestors()
            .take_while(|path| path.starts_with(top))
        {
            match self.read(above).answer {
                Some(Answer::Never) => return Some(above),
                Some(Answer::Keep | Answer::Once) => return None,
                None => {}
            }
        }
        None
    }

    pub(super) fn is_refused(&self, root: &Path) -> bool {
        self.find_refusal(root, root).is_some()
    }
}

fn locate(root: &Path) -> Option<PathBuf> {
    let user = etcetera::choose_base_strategy().ok()?;
    let directory = user.state_dir().unwrap_or_else(|| user.data_dir());
    let digest = Sha256::digest(root.as_os_str().as_encoded_bytes());
    let name: String = digest[..16]
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect();
    let path = directory.join(format!("gantrycd-ls/repositories/{name}.json"));
    path.is_absolute().then_some(path)
}
