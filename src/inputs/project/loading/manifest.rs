//! Reads `.terraform/modules/modules.json`, where `terraform init` records the directory, source
//! and version of each module it installed.
//!
//! The manifest lets us follow calls to remote modules without downloading them. If a call's
//! `source` or `version` has changed since `init`, the installed copy is the wrong code, so this
//! file also compares sources and checks version constraints.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use gantrycd_base::files::normalize;
use serde::Deserialize;

use crate::packages::RemoteSource;

/// The modules installed for one stack, keyed by call path (`a.b` for `module.a.module.b`).
#[derive(Debug, Default)]
pub(crate) struct Manifest {
    installed: HashMap<String, InstalledModule>,
}

/// A module that `terraform init` installed.
#[derive(Debug)]
pub struct InstalledModule {
    pub directory: PathBuf,
    /// When the module was downloaded, or `None` if its directory isn't a download.
    pub installed_at: Option<SystemTime>,
    /// The call's `source`, in the normalized form that `terraform init` records.
    pub source: Option<String>,
    /// The installed version. Only registry modules have one.
    pub version: Option<String>,
}

impl Manifest {
    /// Reads a manifest. A missing or corrupt file is treated as empty.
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

    pub(crate) fn directories(&self) -> impl Iterator<Item = &PathBuf> {
        self.installed.values().map(|it| &it.directory)
    }

    /// Finds the module installed for a call path such as `a.b`.
    pub(crate) fn find(&self, path: &str) -> Option<&InstalledModule> {
        self.installed.get(path)
    }
}

/// Returns when `init` downloaded a module, based on the directory's creation time.
///
/// The manifest's timestamp won't do, because every `init` rewrites it. The directory's
/// modification time is only a fallback, because extracting an archive can set it.
fn find_download_time(directory: &Path) -> Option<SystemTime> {
    // A directory outside `.terraform` is the module's actual source, so it can't be out of date.
    if !directory.iter().any(|step| step == ".terraform") {
        return None;
    }
    let metadata = directory.symlink_metadata().ok().filter(|it| it.is_dir())?;
    metadata.created().or_else(|_| metadata.modified()).ok()
}

impl InstalledModule {
    /// Whether a call with this `source` and `version` definitely doesn't match the installed
    /// module, in which case Terraform refuses to plan until `init` is run again. Pass `None` for
    /// an argument that is missing or unknown.
    pub fn is_outdated_for(&self, source: Option<&str>, version: Option<&str>) -> bool {
        // Normalizing an S3 or GCS source can move the bucket name from the host into the path, so
        // only the last path segment can be compared.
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

/// Whether the `written` source could be the same as the `installed` one that `terraform init`
/// recorded.
///
/// Terraform normalizes sources by adding the registry host or URL scheme and expanding
/// host-specific shorthands, so only the revision and the last `compared` path segments are
/// compared. See <https://developer.hashicorp.com/terraform/language/modules/sources>.
fn may_match(written: &str, installed: &str, compared: usize) -> bool {
    // Percent-encoding can spell the same source in several ways, so assume that it matches.
    if written == installed || written.contains('%') || installed.contains('%') {
        return true;
    }
    let written = RemoteSource::from_call(written, None);
    let installed = RemoteSource::from_call(installed, None);
    written.package.revision() == installed.package.revision()
        && written.steps().rchunks(compared).next() == installed.steps().rchunks(compared).next()
}

/// Whether a version satisfies a constraint such as `>= 1.2, < 2.0`. Returns `None` if either can't
/// be parsed, which includes pre-release versions. See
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
            // Only the rightmost component may increase.
            "~>" => {
                let fixed = required.len() - 1;
                order.is_ge() && padded(&version)[..fixed] == required[..fixed]
            }
            _ => return None,
        };
    }
    Some(is_satisfied)
}

/// Whether a constraint rules out `version` and all later versions.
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
    let version = version.trim_prefix('v');
    version.split('.').map(|part| part.parse().ok()).collect()
}
