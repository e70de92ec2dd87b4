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
pub(crate) struct InstalledModule {
    pub directory: PathBuf,
    /// `None` unless the directory is a download.
    pub installed_at: Option<SystemTime>,
    /// The source of the call, as `terraform init` writes it.
    source: Option<String>,
    /// Only modules from a registry have one.
    version: Option<String>,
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

/// Each `init` writes the manifest again, but only a download creates the directory. An archive can set
/// its time of modification.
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
    pub(crate) fn is_outdated_for(&self, source: Option<&str>, version: Option<&str>) -> bool {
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
    let [written, installed] = [written, installed].map(|it| RemoteSource::from_call(it, None));
    written.package.revision() == installed.package.revision()
        && written.steps().rchunks(compared).next() == installed.steps().rchunks(compared).next()
}

/// Whether a version satisfies a constraint. `None` if the constraint cannot be read or a
/// pre-release is involved:
/// <https://developer.hashicorp.com/terraform/language/expressions/version-constraints>.
fn satisfies(constraint: &str, version: &str) -> Option<bool> {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn version_constraints() {
        for (constraint, version, expected) in [
            ("5.1.0", "5.1.0", Some(true)),
            ("5.1.0", "5.1.1", Some(false)),
            ("= 5.1", "5.1.0", Some(true)),
            ("v5.1.0", "5.1.0", Some(true)),
            ("~> 5.0", "5.9.3", Some(true)),
            ("~> 5.0", "6.0.0", Some(false)),
            ("~> 5.1.2", "5.1.9", Some(true)),
            ("~> 5.1.2", "5.1.1", Some(false)),
            ("~> 5.1.2", "5.2.0", Some(false)),
            ("~> 5", "6.0.0", Some(true)),
            (">= 4.0, < 5.0", "4.9.9", Some(true)),
            (">= 4.0, < 5.0", "5.0.0", Some(false)),
            (">=4,!=4.2.0", "4.2.0", Some(false)),
            ("> 4.0", "4.0.0", Some(false)),
            ("<= 4.0", "4.0.0", Some(true)),
            (">= 5.0.0-beta1", "5.0.0", None),
            ("5.0.0", "5.0.0-rc1", None),
            ("latest", "5.0.0", None),
            ("", "5.0.0", None),
            ("^5.0", "5.0.0", None),
        ] {
            assert_eq!(
                satisfies(constraint, version),
                expected,
                "{constraint} {version}"
            );
        }
    }

    #[test]
    fn sources_match_what_init_records() {
        let vpc = "registry.terraform.io/terraform-aws-modules/vpc/aws";
        let git = "git::https://github.com/acme/modules.git//vpc?ref=v1.2.0";
        for (written, installed, expected) in [
            ("terraform-aws-modules/vpc/aws", vpc, true),
            (
                "registry.terraform.io/terraform-aws-modules/vpc/aws",
                vpc,
                true,
            ),
            ("terraform-aws-modules/rds/aws", vpc, false),
            ("acme/vpc/aws", vpc, false),
            ("terraform-aws-modules/vpc/aws//modules/x", vpc, false),
            (git, git, true),
            ("github.com/acme/modules//vpc?ref=v1.2.0", git, true),
            ("github.com/acme/modules/vpc?ref=v1.2.0", git, true),
            (
                "git::https://github.com/acme/modules//vpc?ref=v1.2.0",
                git,
                true,
            ),
            ("github.com/acme/modules//./vpc/?ref=v1.2.0", git, true),
            ("github.com/acme/modules//vpc?ref=v1.3.0", git, false),
            ("github.com/acme/modules//vpc", git, false),
            ("github.com/acme/modules//rds?ref=v1.2.0", git, false),
            (
                "git@github.com:acme/modules.git?ref=v1",
                "git::ssh://git@github.com/acme/modules.git?ref=v1",
                true,
            ),
            (
                "git::ssh://git@example.com/modules.git?depth=1&ref=v1",
                "git::ssh://git@example.com/modules.git?depth=1&ref=v2",
                false,
            ),
            (
                "s3::https://s3-eu-west-1.amazonaws.com/acme/vpc.zip",
                "s3::https://s3-eu-west-1.amazonaws.com/acme/vpc.zip",
                true,
            ),
            (
                "acme.s3-eu-west-1.amazonaws.com/vpc.zip",
                "s3::https://s3-eu-west-1.amazonaws.com/acme/vpc.zip",
                true,
            ),
            (
                "https://example.com/vpc-1.2.zip",
                "https://example.com/vpc-1.1.zip",
                false,
            ),
            ("terraform-aws-modules/vpc/aws", "./vpc", false),
            (
                "github.com/acme/a%20b?ref=v1",
                "git::https://github.com/acme/a b.git?ref=v1",
                true,
            ),
        ] {
            let version = installed
                .starts_with("registry")
                .then(|| "1.0.0".to_owned());
            let module = InstalledModule {
                directory: PathBuf::new(),
                installed_at: None,
                source: Some(installed.to_owned()),
                version,
            };
            let is_another = module.is_outdated_for(Some(written), None);
            assert_eq!(is_another, !expected, "{written} {installed}");
        }
    }
}
