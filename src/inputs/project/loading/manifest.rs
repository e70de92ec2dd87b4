//! Reads `.terraform/modules/modules.json`, where `terraform init` records the installed modules
//! and the source and version that each call had.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use gantrycd_base::files::normalize;
use serde::Deserialize;

use crate::packages::RemoteSource;

/// The installed modules of one stack, by call path (`a.b`).
#[derive(Debug, Default)]
pub(crate) struct Manifest {
    installed: HashMap<String, InstalledModule>,
}

/// A module that `terraform init` installed.
#[derive(Debug)]
pub struct InstalledModule {
    pub directory: PathBuf,
    /// `None` unless the directory is a download.
    pub installed_at: Option<SystemTime>,
    /// The source of the call, as `terraform init` writes it.
    pub source: Option<String>,
    /// Only modules from a registry have one.
    pub version: Option<String>,
}

impl Manifest {
    /// Reads a manifest. A damaged one contains no modules.
    pub(crate) fn read(path: &Path) -> Self {
        #[derive(Deserialize)]
        #[serde(rename_all = "PascalCase")]
        struct ManifestFile {
            #[serde(default)]
            modules: Vec<ManifestEntry>,
        }
        #[derive(Deserialize)]
        #[serde(rename_all = "PascalCase")]
        struct ManifestEntry {
            key: String,
            dir: PathBuf,
            source: Option<String>,
            version: Option<String>,
        }
        // Directories in the manifest are relative to the stack's directory.
        let Some(stack) = path.ancestors().nth(3) else {
            return Self::default();
        };
        let Some(ManifestFile { modules }) = gantrycd_base::files::read_json(path) else {
            return Self::default();
        };
        let entries = modules.into_iter().filter(|it| !it.key.is_empty());
        let installed = entries.map(|entry| {
            let directory = normalize(&stack.join(entry.dir));
            let installed = InstalledModule {
                installed_at: find_download_time(&directory),
                directory,
                source: entry.source,
                version: entry.version,
            };
            (entry.key, installed)
        });
        Self {
            installed: installed.collect(),
        }
    }

    /// The directories of all installed modules.
    pub(crate) fn directories(&self) -> impl Iterator<Item = &PathBuf> {
        self.installed.values().map(|it| &it.directory)
    }

    /// The installed module of a call path.
    pub(crate) fn find(&self, path: &str) -> Option<&InstalledModule> {
        self.installed.get(path)
    }
}

/// Finds the time at which `init` downloaded a module. Each `init` writes the manifest again, but
/// only a download creates the directory. An archive can set its time of modification.
fn find_download_time(directory: &Path) -> Option<SystemTime> {
    // Any other directory is the source itself, which is never out of date.
    if !directory.iter().any(|step| step == ".terraform") {
        return None;
    }
    let metadata = directory.symlink_metadata().ok().filter(|it| it.is_dir())?;
    metadata.created().or_else(|_| metadata.modified()).ok()
}

impl InstalledModule {
    /// Whether a call with this source and version certainly does not match the installed module.
    /// Terraform then refuses to plan before the next `init`. `None` stands for a missing or unknown
    /// argument.
    pub fn is_outdated_for(&self, source: Option<&str>, version: Option<&str>) -> bool {
        // The bucket's name moves from the host into the path.
        let is_bucket = |source: &str| source.starts_with("s3::") || source.starts_with("gcs::");
        let compared = match (&self.version, self.source.as_deref()) {
            (Some(_), _) => 3,
            (None, Some(source)) if is_bucket(source) => 1,
            (None, _) => 2,
        };
        let sources = source.zip(self.source.as_deref());
        let versions = version.zip(self.version.as_deref());
        sources.is_some_and(|(wanted, installed)| !may_match(wanted, installed, compared))
            || versions
                .is_some_and(|(wanted, installed)| satisfies(wanted, installed) == Some(false))
    }
}

/// Whether a source may be the one that `terraform init` recorded in another form. Terraform adds
/// the host of a registry, the scheme, and the form that the host needs:
/// <https://developer.hashicorp.com/terraform/language/modules/sources>. Therefore only the
/// revision and the last `compared` steps of the path count.
fn may_match(written: &str, installed: &str, compared: usize) -> bool {
    // Escaped characters can be written in several ways.
    if written == installed || written.contains('%') || installed.contains('%') {
        return true;
    }
    let written = RemoteSource::from_call(written, None);
    let installed = RemoteSource::from_call(installed, None);
    written.package.revision() == installed.package.revision()
        && written.steps().rchunks(compared).next() == installed.steps().rchunks(compared).next()
}

/// Whether a version satisfies a constraint. `None` if the constraint cannot be read or a
/// pre-release is involved:
/// <https://developer.hashicorp.com/terraform/language/expressions/version-constraints>.
pub fn satisfies(constraint: &str, version: &str) -> Option<bool> {
    let version = version_numbers(version)?;
    let mut is_satisfied = true;
    for part in constraint.split(',') {
        let part = part.trim();
        let (operator, rest) = part.split_at(part.find(|c: char| c.is_ascii_digit() || c == 'v')?);
        let required = version_numbers(rest)?;
        let length = required.len().max(version.len());
        let padded = |numbers: &[u64]| {
            let mut numbers = numbers.to_vec();
            numbers.resize(length, 0);
            numbers
        };
        let order = padded(&version).cmp(&padded(&required));
        is_satisfied &= match operator.trim() {
            "" | "=" => order.is_eq(),
            "!=" => order.is_ne(),
            ">" => order.is_gt(),
            ">=" => order.is_ge(),
            "<" => order.is_lt(),
            "<=" => order.is_le(),
            // Only the last number may grow.
            "~>" => {
                let fixed = required.len() - 1;
                order.is_ge() && padded(&version)[..fixed] == required[..fixed]
            }
            _ => return None,
        };
    }
    Some(is_satisfied)
}

/// Whether a constraint excludes a version and all later ones.
pub(crate) fn allows_only_older(constraint: &str, version: &str) -> bool {
    constraint.split(',').any(|part| {
        let bound = version_numbers(part.trim_start_matches([' ', '<', '=', '~', '>']));
        let is_upper_bound = !part.trim_start().starts_with(['>', '!']);
        is_upper_bound
            && bound <= version_numbers(version)
            && satisfies(part, version) == Some(false)
    })
}

fn version_numbers(version: &str) -> Option<Vec<u64>> {
    let version = version.trim();
    let version = version.strip_prefix('v').unwrap_or(version);
    version.split('.').map(|part| part.parse().ok()).collect()
}
