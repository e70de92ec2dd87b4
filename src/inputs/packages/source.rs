//! Splits a remote source into its package and the directory in it. See
//! <https://developer.hashicorp.com/terraform/language/modules/sources>.

use std::fmt;
use std::path::Path;
use std::sync::LazyLock;

use percent_encoding::percent_decode_str;
use regex::Regex;
use sha2::{Digest as _, Sha256};

use crate::base::files::{clean_path, normalize};

/// Both tools find the same public modules in their own registry.
const DEFAULT_REGISTRIES: [&str; 2] = ["registry.terraform.io/", "registry.opentofu.org/"];

/// Arguments of an address that do not change the downloaded files.
const TRANSPORT_ARGUMENTS: [&str; 2] = ["depth", "sshkey"];

/// A module in a package.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct RemoteSource {
    pub(crate) package: Package,
    /// The part after `//`, or `.` for the root of the package. It can have `*` and a leading `..`.
    pub(crate) subdirectory: String,
}

/// The address of one download, as the user wrote it. It can contain a login.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Package {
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
pub(crate) struct PackageKey(pub(super) String);

impl RemoteSource {
    /// Reads the arguments of a module call whose source is no path.
    pub(crate) fn from_call(source: &str, version: Option<&str>) -> Self {
        let (path, query) = source.split_once('?').unwrap_or((source, ""));
        let (address, subdirectory) = split_subdirectory(path);
        let package = if query.is_empty() && is_registry_address(address) {
            Package::Registry {
                address: address.to_owned(),
                version: version.map(str::to_owned),
            }
        } else {
            Package::Url {
                address: address.to_owned(),
                query: query.to_owned(),
            }
        };
        Self {
            package,
            subdirectory: clean_path(subdirectory.trim_start_matches('/')),
        }
    }

    /// Reads the remote `source` of a Terragrunt unit, which has more forms. A relative path of a
    /// repository starts at `directory`.
    pub(crate) fn from_unit(source: &str, directory: &Path) -> Self {
        if let Some(rest) = source.strip_prefix("tfr://") {
            let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
            let version = find_argument(query, "version");
            Self::from_call(path.trim_start_matches('/'), version.as_deref())
        } else if let Some(rest) = source
            .strip_prefix("git::")
            .filter(|it| it.starts_with('.'))
        {
            let (path, _) = split_subdirectory(rest.split('?').next().unwrap_or_default());
            let repository = normalize(&directory.join(path));
            let (repository, rest) = (repository.display(), &rest[path.len()..]);
            Self::from_call(&format!("git::file://{repository}{rest}"), None)
        } else if source.starts_with("gitlab.com/") {
            Self::from_call(&format!("git::https://{source}"), None)
        } else {
            Self::from_call(source, None)
        }
    }
}

impl Package {
    /// Equal for the spellings of one package, with any login.
    pub(crate) fn key(&self) -> PackageKey {
        let version = match self {
            Self::Registry { version, .. } => {
                let version = version.as_deref().unwrap_or_default().replace(' ', "");
                version.trim_start_matches(['=', 'v']).to_owned()
            }
            Self::Url { query, .. } => {
                let mut arguments = Vec::from_iter(split_query(query));
                arguments.retain(|(name, _)| !TRANSPORT_ARGUMENTS.contains(name));
                arguments.sort_unstable();
                let arguments = arguments.iter();
                arguments.fold(String::new(), |text, (name, value)| {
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
                let mut hosts = DEFAULT_REGISTRIES.iter();
                let short = hosts.find_map(|host| address.strip_prefix(host));
                short.unwrap_or(address).to_owned()
            }
            Self::Url { address, .. } => {
                let address = LOGIN.replace(address, "://");
                GITHUB.replace(&address, "github.com/$1").into_owned()
            }
        }
    }

    /// The name of a directory for its files. `content_hash` stands for these files.
    pub(crate) fn directory_name(&self, content_hash: &[u8]) -> String {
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
    pub(crate) fn to_call(&self, subdirectory: &str) -> (String, Option<&str>) {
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
    pub(crate) fn revision(&self) -> Option<String> {
        match self {
            Self::Registry { .. } => None,
            Self::Url { query, .. } => find_argument(query, "ref"),
        }
    }

    /// Whether the address names exactly one version in a registry, or of an archive.
    pub(crate) fn names_one_version(&self) -> bool {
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

/// Splits a source without its query.
fn split_subdirectory(path: &str) -> (&str, &str) {
    let start = path.find("://").map_or(0, |at| at + "://".len());
    let double_slash = path[start..].find("//").map(|at| start + at);
    // In the short form for GitHub, one slash after the repository is enough.
    let third_slash = path.match_indices('/').nth(2).map(|(at, _)| at);
    let third_slash = third_slash.filter(|_| path.starts_with("github.com/"));
    path.split_at(third_slash.or(double_slash).unwrap_or(path.len()))
}

/// Whether an address has the form `[HOST/]NAMESPACE/NAME/PROVIDER`.
fn is_registry_address(address: &str) -> bool {
    static ADDRESS: LazyLock<Regex> = LazyLock::new(|| {
        regex(r"^(?:[^/@:]+\.[^/@:]+(?::\d+)?/)?[0-9A-Za-z_-]+/[0-9A-Za-z_-]+/[0-9a-z]+$")
    });
    ADDRESS.is_match(address) && !address.starts_with("bitbucket.org/")
}

fn split_query(query: &str) -> impl Iterator<Item = (&str, &str)> {
    let arguments = query.split('&').filter(|it| !it.is_empty());
    arguments.map(|argument| argument.split_once('=').unwrap_or((argument, "")))
}

fn find_argument(query: &str, wanted: &str) -> Option<String> {
    let (_, value) = split_query(query).find(|(name, _)| *name == wanted)?;
    Some(percent_decode_str(value).decode_utf8_lossy().into_owned())
}

/// The first 128 bits of a hash.
fn short_hex(hash: &[u8]) -> String {
    let start = hash.first_chunk().copied().unwrap_or_default();
    format!("{:032x}", u128::from_be_bytes(start))
}

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is valid")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A source can end with a space and a version.
    fn read(text: &str) -> RemoteSource {
        match text.split_once(' ') {
            Some((source, version)) => RemoteSource::from_call(source, Some(version)),
            None => RemoteSource::from_unit(text, Path::new("/live/unit")),
        }
    }

    #[test]
    fn only_spellings_of_one_package_share_a_key() {
        let packages: [&[&str]; 11] = [
            &[
                "github.com/acme/m?ref=v1",
                "github.com/acme/m.git//a?ref=v1&depth=1",
                "github.com/acme/m/a/b?ref=v1",
                "git@github.com:acme/m.git?ref=v1",
                "git::ssh://git@github.com/acme/m.git?sshkey=AAAA&ref=v1",
                "git::https://me:p%40ss@github.com/acme/m//a?ref=v1",
            ],
            &["github.com/acme/m?ref=v2"],
            &["github.com/acme/m"],
            &["gitlab.com/acme/m", "git::https://gitlab.com/acme/m//a"],
            &[
                "acme/m/aws 1.0.0",
                "acme/m/aws//a = 1.0.0",
                "registry.opentofu.org/acme/m/aws v1.0.0",
                "tfr:///acme/m/aws//a?version=1.0.0",
                "tfr://registry.terraform.io/acme/m/aws?version=1.0.0",
            ],
            &["acme/m/aws ~> 1.0.0", "acme/m/aws ~>1.0.0"],
            &["acme/m/aws >= 1.0.0"],
            &["example.com/acme/m/aws 1.0.0"],
            &["https://a.example.com/m@1.zip"],
            &["https://b.example.com/m@1.zip"],
            &["https://b.example.com/m@1.zip?token=1"],
        ];
        let keys = packages.map(|spellings| {
            let key = read(spellings[0]).package.key();
            for source in spellings {
                assert_eq!(read(source).package.key(), key, "{source}");
            }
            key
        });
        assert_eq!(std::collections::BTreeSet::from(keys).len(), packages.len());
    }

    #[test]
    fn released_keys_stay() {
        assert_eq!(
            read("acme/m/aws 1.0.0").package.key().0,
            "aa198b5889df4b22bd1559afbf2b1502"
        );
        assert_eq!(
            read("github.com/acme/m?ref=v1").package.key().0,
            "12ae157aed228cfb47d1b4765fab7ac9"
        );
    }

    #[test]
    fn sources_are_split_and_shown_without_a_login() {
        for (source, shown, subdirectory) in [
            ("acme/m/aws//a/./b/ ~> 1.0", "acme/m/aws ~> 1.0", "a/b"),
            ("github.com/acme/m/a//b", "github.com/acme/m", "a/b"),
            ("https://me:a/b@example.com/m", "https://example.com/m", "."),
            ("git::..//a?ref=v1", "git::file:///live?ref=v1", "a"),
            ("git::file:///m.git///a", "git::file:///m.git", "a"),
            ("git::file:///m//a/../../b", "git::file:///m", "../b"),
            (
                "git::https://me:secret@example.com/m?sshkey=secret&ref=a%2Fb",
                "git::https://example.com/m?ref=a/b",
                ".",
            ),
            (
                "https://example.com/m.zip//*?sig=secret",
                "https://example.com/m.zip",
                "*",
            ),
        ] {
            let found = read(source);
            assert_eq!(found.package.to_string(), shown);
            assert_eq!(found.subdirectory, subdirectory, "{source}");
        }
    }

    #[test]
    fn ranges_and_plain_archives_can_change() {
        for (source, expected) in [
            ("acme/m/aws 1.0.0", true),
            ("acme/m/aws = 1.0.0-rc1", true),
            ("acme/m/aws ~> 1.0", false),
            ("acme/m/aws 1.0, < 2", false),
            ("acme/m/aws", false),
            ("https://example.com/m-1.2.0.zip", true),
            ("https://example.com/1.2.0/m.zip", true),
            ("https://example.com/m.zip?checksum=sha256:00", true),
            ("https://example.com/1.2/m.zip", false),
            ("http://127.0.0.1/m.zip", false),
            ("file:///m-1.2.0.zip", false),
        ] {
            let found = read(source).package.names_one_version();
            assert_eq!(found, expected, "{source}");
        }
    }
}
