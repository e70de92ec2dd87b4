//! The user's answer about the states of one repository, and the backends that the user has fetched from.
//!
//! The file is outside of the repository, so that no branch can give the consent.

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

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Answer {
    /// Fetch, and keep the states current.
    Keep,
    Once,
    Never,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Consent {
    /// A file of version 1 can lack it.
    version: Option<u64>,
    /// Only for a user who reads the file.
    root: String,
    pub(super) answer: Option<Answer>,
    /// See [`gantrycd_network::fetch::FetchTarget::digest_backend`].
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

/// Each question reads the file again, because the user can answer in another editor.
#[derive(Default)]
pub(super) struct Consents {
    /// Those that could not be written, by root. They hold until the server ends.
    unsaved: Mutex<HashMap<PathBuf, Consent>>,
}

impl Consents {
    /// Reads the user's consent to fetches for a repository. A missing, damaged or newer file gives
    /// no consent.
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

    /// The refused repository that has a directory of a workspace. The user may have answered while a
    /// nested repository or the whole repository was open, so the nearest answer counts.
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
