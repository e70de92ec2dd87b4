//! The address of a package, which is the repository, archive or registry module that a remote
//! module `source` downloads.
//!
//! One package can be written in several ways, such as `github.com/acme/vpc` and
//! `git::https://github.com/acme/vpc.git`, and its address may contain credentials. This module
//! normalizes the address to derive a storage key and a name that is safe to display.

use std::fmt;
use std::sync::LazyLock;

use regex::Regex;
use sha2::{Digest as _, Sha256};

use super::source::{find_argument, regex, split_query};

/// The default registries of Terraform and OpenTofu, which serve the same public modules.
const DEFAULT_REGISTRIES: [&str; 2] = ["registry.terraform.io/", "registry.opentofu.org/"];

/// Query parameters that don't affect which files are downloaded.
const TRANSPORT_ARGUMENTS: [&str; 2] = ["depth", "sshkey"];

/// The address of one download, as the user wrote it. It may contain credentials.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Package {
    Registry {
        address: String,
        /// The version constraint, or `None` for the latest version.
        version: Option<String>,
    },
    /// A repository, an archive or a bucket.
    Url { address: String, query: String },
}

/// A hash that identifies a package and serves as the file name of its record. It's part of the
/// on-disk format.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct PackageKey(pub String);

impl Package {
    /// Computes the package's storage key, which ignores credentials and common differences in
    /// spelling.
    pub fn key(&self) -> PackageKey {
        let version = match self {
            Self::Registry { version, .. } => {
                let version = version.as_deref().unwrap_or_default().replace(' ', "");
                version.trim_start_matches(['=', 'v']).to_owned()
            }
            Self::Url { query, .. } => {
                let mut arguments: Vec<_> = split_query(query).collect();
                arguments.retain(|(name, _)| !TRANSPORT_ARGUMENTS.contains(name));
                arguments.sort_unstable();
                arguments.iter().fold(String::new(), |text, (name, value)| {
                    text + name + "=" + value + "&"
                })
            }
        };
        let hash = Sha256::digest(format!("{}\n{version}", self.canonical_address()));
        PackageKey(short_hex(&hash))
    }

    /// Returns the address without credentials or a default registry host. The various ways to
    /// write a GitHub repository all become `github.com/OWNER/NAME`.
    fn canonical_address(&self) -> String {
        static LOGIN: LazyLock<Regex> = LazyLock::new(|| regex("://[^/]*@"));
        static GITHUB: LazyLock<Regex> = LazyLock::new(|| {
            regex(r"^(?:git::)?(?:https://|ssh://|git@)?github\.com[:/]([^/]+/[^/]+?)(?:\.git)?/?$")
        });
        match self {
            Self::Registry { address, .. } => {
                let short = DEFAULT_REGISTRIES
                    .iter()
                    .find_map(|host| address.strip_prefix(host));
                short.unwrap_or(address).to_owned()
            }
            Self::Url { address, .. } => {
                let address = LOGIN.replace(address, "://");
                GITHUB.replace(&address, "github.com/$1").into_owned()
            }
        }
    }

    /// Returns the name of the directory to store the package in: a readable name, followed by the
    /// start of `content_hash`, the hash of its files.
    pub fn directory_name(&self, content_hash: &[u8]) -> String {
        const MAX_LENGTH: usize = 40;
        let address = self.canonical_address();
        let mut steps = address.trim_end_matches('/').rsplit('/');
        // A registry address ends with the provider, so the module's name is the segment before
        // that.
        let name = steps.nth(usize::from(matches!(self, Self::Registry { .. })));
        let name = name.unwrap_or_default().chars().take(MAX_LENGTH);
        let name = name.take_while(|it| it.is_ascii_alphanumeric() || matches!(it, '-' | '_'));
        format!("{}-{}", String::from_iter(name), short_hex(content_hash))
    }

    /// Returns the `source` and `version` arguments that would call the module in one of this
    /// package's subdirectories.
    pub fn to_call(&self, subdirectory: &str) -> (String, Option<&str>) {
        match self {
            Self::Registry { address, version } => {
                (format!("{address}//{subdirectory}"), version.as_deref())
            }
            Self::Url { address, query } => {
                let source = format!("{}//{subdirectory}?{query}", address.trim_end_matches('/'));
                (source.trim_end_matches('?').to_owned(), None)
            }
        }
    }

    /// Returns the Git branch, tag or commit given in the `ref` parameter.
    pub fn revision(&self) -> Option<String> {
        match self {
            Self::Registry { .. } => None,
            Self::Url { query, .. } => find_argument(query, "ref"),
        }
    }

    /// Whether the address identifies a single version: an exact registry version, or a URL with a
    /// checksum or with a version number in its path.
    pub fn names_one_version(&self) -> bool {
        static EXACT: LazyLock<Regex> = LazyLock::new(|| regex(r"^\s*=?\s*v?\d[^,]*$"));
        static IN_FILE_PATH: LazyLock<Regex> =
            LazyLock::new(|| regex(r"://[^/]+/(?:.*/)?[^/]*\d\.\d+\.\d"));
        match self {
            Self::Registry { version, .. } => version.as_ref().is_some_and(|it| EXACT.is_match(it)),
            Self::Url { address, query } => {
                IN_FILE_PATH.is_match(address)
                    || split_query(query).any(|it| matches!(it.0, "checksum" | "digest"))
            }
        }
    }
}

impl fmt::Display for Package {
    /// Formats the address without credentials. Query parameters other than `ref` are omitted,
    /// since they may contain secrets.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A password containing a slash makes the URL invalid, but it still has to be redacted.
        static BROKEN_LOGIN: LazyLock<Regex> = LazyLock::new(|| regex("://[^/]*:.*@"));
        f.write_str(&BROKEN_LOGIN.replace(&self.canonical_address(), "://"))?;
        match (self, self.revision()) {
            (Self::Registry { version, .. }, _) => {
                version.iter().try_for_each(|it| write!(f, " {it}"))
            }
            (_, Some(revision)) => write!(f, "?ref={revision}"),
            (_, None) => Ok(()),
        }
    }
}

/// Formats the first 128 bits of a hash as hexadecimal.
fn short_hex(hash: &[u8]) -> String {
    let start = hash.first_chunk().copied().unwrap_or_default();
    format!("{:032x}", u128::from_be_bytes(start))
}
