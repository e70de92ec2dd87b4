//! The user's answer about the states of one repository, and the backends that the user has fetched from.
//!
//! The file is outside of the repository, so that no branch can give the consent.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use etcetera::BaseStrategy as _;
use gantrycd_base::files;
use gantrycd_network::fetch::FetchTarget;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Answer {
    /// Fetch, and keep the states current.
    Keep,
    Once,
    Never,
}

#[derive(Default, Serialize, Deserialize)]
pub(super) struct Consent {
    /// Only for a user who reads the file.
    root: String,
    pub(super) answer: Option<Answer>,
    /// See [`FetchTarget::digest_backend`].
    backends: BTreeSet<String>,
}

impl Consent {
    /// A missing or damaged file gives no consent.
    pub(super) fn read(root: &Path) -> Self {
        let known = locate(root).and_then(|path| files::read_json(&path));
        known.unwrap_or_default()
    }

    /// Records an answer, and the targets that the user has asked for.
    pub(super) fn record(
        root: &Path,
        answer: Option<Answer>,
        targets: &[FetchTarget],
    ) -> io::Result<()> {
        let mut consent = Self::read(root);
        consent.root = root.display().to_string();
        consent.answer = answer.or(consent.answer);
        (consent.backends).extend(targets.iter().filter_map(FetchTarget::digest_backend));
        let path = locate(root).ok_or_else(|| io::Error::other("there is no home directory"))?;
        fs::create_dir_all(path.parent().unwrap_or(&path))?;
        files::write_privately(&path, |file| Ok(serde_json::to_writer(file, &consent)?))
    }

    /// Whether the user has fetched with the same address and login, and no tool is needed.
    pub(super) fn covers(&self, target: &FetchTarget) -> bool {
        let digest = target.digest_backend();
        digest.is_some_and(|digest| self.backends.contains(&digest))
    }
}

fn locate(root: &Path) -> Option<PathBuf> {
    let user = etcetera::choose_base_strategy().ok()?;
    let directory = user.state_dir().unwrap_or_else(|| user.data_dir());
    let digest = Sha256::digest(root.as_os_str().as_encoded_bytes());
    let name = String::from_iter(digest[..16].iter().map(|byte| format!("{byte:02x}")));
    let path = directory.join(format!("gantrycd-ls/repositories/{name}.json"));
    path.is_absolute().then_some(path)
}
