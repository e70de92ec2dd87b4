//! The address of a download: its key in the store, and its name for users.

use std::fmt;
use std::sync::LazyLock;

use regex::Regex;
use sha2::{Digest as _, Sha256};

use super::source::{find_argument, regex, split_query};

/// Both tools find the same public modules in their own registry.
const DEFAULT_REGISTRIES: [&str; 2] = ["registry.terraform.io/", "registry.opentofu.org/"];

/// Arguments of an address that do not change the downloaded files.
const TRANSPORT_ARGUMENTS: [&str; 2] = ["depth", "sshkey"];

/// The address of one download, as the user wrote it. It can contain a login.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Package {
    Registry {
        address: String,
        /// The constraint. `None` asks for the latest version.
        version: Option<String>,
    },
    /// A repository, an archive or a bucket.
    Url { address: String, query: String },
}

/// The name of a package's record. It is part of the stored format.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct PackageKey(pub String);

impl Package {
    /// Computes a key that is equal for the spellings of one package, with any login.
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

    /// The address without a login, in one form for each repository on GitHub.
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

    /// The name of a directory for its files. `content_hash` stands for these files.
    pub fn directory_name(&self, content_hash: &[u8]) -> String {
        const MAX_LENGTH: usize = 40;
        let address = self.canonical_address();
        let mut steps = address.trim_end_matches('/').rsplit('/');
        // The last step in a registry is the provider.
        let name = steps.nth(usize::from(matches!(self, Self::Registry { .. })));
        let name = name.unwrap_or_default().chars().take(MAX_LENGTH);
        let name = name.take_while(|it| it.is_ascii_alphanumeric() || matches!(it, '-' | '_'));
        format!("{}-{}", String::from_iter(name), short_hex(content_hash))
    }

    /// The `source` and the `version` of a call of a directory in the package.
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

    /// The branch, tag or commit of a git repository.
    pub fn revision(&self) -> Option<String> {
        match self {
            Self::Registry { .. } => None,
            Self::Url { query, .. } => find_argument(query, "ref"),
        }
    }

    /// Whether the address names exactly one version in a registry, or of an archive.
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
    /// Leaves out the login, and all arguments that may have one.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A password with a slash makes the address invalid, but stays a secret.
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

/// The first 128 bits of a hash.
fn short_hex(hash: &[u8]) -> String {
    let start = hash.first_chunk().copied().unwrap_or_default();
    format!("{:032x}", u128::from_be_bytes(start))
}
