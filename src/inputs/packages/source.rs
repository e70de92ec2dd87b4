//! Parses the sources of modules and of Terragrunt units into a package and a directory in it. See
//! <https://developer.hashicorp.com/terraform/language/modules/sources>.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use gantrycd_base::files::{clean_path, normalize, path_text};
use percent_encoding::percent_decode_str;
use regex::Regex;

use super::package::Package;

/// Hosts that Terragrunt recognises without a scheme.
const KNOWN_HOSTS: [&str; 3] = ["github.com/", "gitlab.com/", "bitbucket.org/"];

/// A module in a package.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct RemoteSource {
    pub package: Package,
    /// The part after `//`, or `.` for the root of the package. It can have `*` and a leading `..`.
    pub subdirectory: String,
}

/// The `source` of a Terragrunt unit, or of a block in a stack file.
#[derive(PartialEq, Debug)]
pub(crate) enum UnitSource<'a> {
    /// An absolute, normalized directory.
    Local(PathBuf),
    Remote {
        source: RemoteSource,
        /// The part after `?`, as written. Terragrunt marks its download with a hash of it.
        query: &'a str,
    },
}

impl RemoteSource {
    /// Reads the arguments of a module call whose source is no path.
    pub fn from_call(source: &str, version: Option<&str>) -> Self {
        let (path, query) = split_off_query(source);
        Self::new(path, query, version)
    }

    fn new(path: &str, query: &str, version: Option<&str>) -> Self {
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

    /// Translates the forms that only Terragrunt has.
    fn from_unit(path: &str, query: &str, directory: &Path) -> Self {
        if let Some(rest) = path.strip_prefix("tfr://") {
            let version = find_argument(query, "version");
            Self::new(rest.trim_start_matches('/'), "", version.as_deref())
        } else if let Some(rest) = path.strip_prefix("git::").filter(|it| it.starts_with('.')) {
            let (repository, subdirectory) = split_subdirectory(rest);
            let repository = normalize(&directory.join(repository));
            let path = format!("git::file://{}{subdirectory}", path_text(&repository));
            Self::new(&path, query, None)
        } else if path.starts_with("gitlab.com/") {
            Self::new(&format!("git::https://{path}"), query, None)
        } else {
            Self::new(path, query, None)
        }
    }

    /// The names in the address and in the subdirectory, without a prefix such as `git::` and
    /// without `.git`. Terraform rewrites the start of an address, but keeps its last steps.
    pub(crate) fn steps(&self) -> Vec<&str> {
        let (Package::Registry { address, .. } | Package::Url { address, .. }) = &self.package;
        let address = address.rsplit("::").next().unwrap_or(address);
        let inner = self.subdirectory.split('/').filter(|step| *step != ".");
        let steps = address.split(['/', ':']).filter(|step| !step.is_empty());
        let steps = steps.chain(inner);
        Vec::from_iter(steps.map(|step| step.strip_suffix(".git").unwrap_or(step)))
    }
}

impl<'a> UnitSource<'a> {
    /// A relative path starts at `directory`. Unlike in a module call, it needs no leading `./`.
    pub(crate) fn parse(source: &'a str, directory: &Path) -> Self {
        let (path, query) = split_off_query(source);
        let first_name = path.split('/').next().unwrap_or_default();
        let is_remote = !Path::new(path).is_absolute()
            && (first_name.contains(':')
                || first_name.ends_with(".amazonaws.com")
                || KNOWN_HOSTS.iter().any(|host| path.starts_with(host)));
        if !is_remote {
            return Self::Local(normalize(&directory.join(path)));
        }
        let source = RemoteSource::from_unit(path, query, directory);
        Self::Remote { source, query }
    }
}

/// Splits a source into its path and its query.
fn split_off_query(source: &str) -> (&str, &str) {
    source.split_once('?').unwrap_or((source, ""))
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

/// The names and the values in a query. They stay escaped.
pub(crate) fn split_query(query: &str) -> impl Iterator<Item = (&str, &str)> {
    let arguments = query.split('&').filter(|it| !it.is_empty());
    arguments.map(|argument| argument.split_once('=').unwrap_or((argument, "")))
}

pub(super) fn find_argument(query: &str, wanted: &str) -> Option<String> {
    let (_, value) = split_query(query).find(|(name, _)| *name == wanted)?;
    Some(percent_decode_str(value).decode_utf8_lossy().into_owned())
}

pub(super) fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is valid")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A source can end with a space and a version.
    fn read(text: &str) -> RemoteSource {
        match (text.split_once(' '), read_unit(text)) {
            (Some((source, version)), _) => RemoteSource::from_call(source, Some(version)),
            (None, UnitSource::Remote { source, .. }) => source,
            (None, UnitSource::Local(_)) => RemoteSource::from_call(text, None),
        }
    }

    fn read_unit(text: &str) -> UnitSource<'_> {
        UnitSource::parse(text, Path::new("/live/unit"))
    }

    #[test]
    fn sources_of_units_are_local_or_remote() {
        for (text, path) in [
            ("../modules//queue?ref=v1", "/live/modules/queue"),
            ("modules/queue/aws", "/live/unit/modules/queue/aws"),
            ("/modules///queue/", "/modules/queue"),
            (".", "/live/unit"),
        ] {
            assert_eq!(read_unit(text), UnitSource::Local(path.into()));
        }
        for (text, expected) in [
            (
                "git::https://example.com/m.git//a/b?ref=v1",
                ("a/b", "ref=v1"),
            ),
            ("git@example.com:shop/m.git//a", ("a", "")),
            ("github.com/shop/m", (".", "")),
            ("github.com/shop/m/a", ("a", "")),
            ("tfr:///shop/m/aws?version=1.0.0", (".", "version=1.0.0")),
            ("tfr:///shop/m/aws//modules/a", ("modules/a", "")),
        ] {
            let UnitSource::Remote { source, query } = read_unit(text) else {
                panic!("{text} is local");
            };
            assert_eq!((&*source.subdirectory, query), expected, "{text}");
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
