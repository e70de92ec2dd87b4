//! Parses the `source` of a module call or Terragrunt unit into a package (the thing to download)
//! and a subdirectory within it. For example, `github.com/acme/infra//vpc?ref=v1` refers to the
//! directory `vpc` in the package `github.com/acme/infra?ref=v1`.
//!
//! See <https://developer.hashicorp.com/terraform/language/modules/sources>.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use gantrycd_base::files::{clean_path, normalize, path_text};
use percent_encoding::percent_decode_str;
use regex::Regex;

use super::package::Package;

/// Hosts that Terragrunt recognizes without a URL scheme.
const KNOWN_HOSTS: [&str; 3] = ["github.com/", "gitlab.com/", "bitbucket.org/"];

/// The location of a remote module: a package to download, and a directory within it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct RemoteSource {
    pub package: Package,
    /// The part after `//`, or `.` for the package's root. It may contain `*` or start with `..`.
    pub subdirectory: String,
}

/// The `source` of a Terragrunt unit, or of a block in `terragrunt.stack.hcl`.
#[derive(PartialEq, Debug)]
pub enum UnitSource<'a> {
    /// A local directory, as an absolute, normalized path.
    Local(PathBuf),
    Remote {
        source: RemoteSource,
        /// The part after `?`, as written. Terragrunt labels its own download with a hash of this
        /// string.
        query: &'a str,
    },
}

impl RemoteSource {
    /// Parses the `source` and `version` of a module call. The source must not be a local path.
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

    /// Parses a unit's remote source, first translating the Terragrunt-specific forms into their
    /// Terraform equivalents.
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

    /// Returns the path segments of the address and subdirectory, without a prefix such as `git::`
    /// or a `.git` suffix. Terraform rewrites the start of an address but preserves its final
    /// segments, so those can be compared.
    pub(crate) fn steps(&self) -> Vec<&str> {
        let (Package::Registry { address, .. } | Package::Url { address, .. }) = &self.package;
        let address = address.rsplit("::").next().unwrap_or(address);
        let inner = self.subdirectory.split('/').filter(|step| *step != ".");
        let steps = address.split(['/', ':']).filter(|step| !step.is_empty());
        let steps = steps.chain(inner);
        steps.map(|step| step.trim_suffix(".git")).collect()
    }
}

impl<'a> UnitSource<'a> {
    /// Parses the `source` of a Terragrunt unit. A relative path is resolved against `directory`
    /// and, unlike in a module call, doesn't need a leading `./`.
    pub fn parse(source: &'a str, directory: &Path) -> Self {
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

/// Splits a source at the first `?` into its path and its query string.
fn split_off_query(source: &str) -> (&str, &str) {
    source.split_once('?').unwrap_or((source, ""))
}

/// Splits a source, whose query string has been removed, into the package address and the
/// subdirectory. The subdirectory keeps its leading slashes.
fn split_subdirectory(path: &str) -> (&str, &str) {
    let start = path.find("://").map_or(0, |at| at + "://".len());
    let double_slash = path[start..].find("//").map(|at| start + at);
    // In the GitHub shorthand, a single slash after the repository name also starts the
    // subdirectory.
    let third_slash = path.match_indices('/').nth(2).map(|(at, _)| at);
    let third_slash = if path.starts_with("github.com/") {
        third_slash
    } else {
        None
    };
    path.split_at(third_slash.or(double_slash).unwrap_or(path.len()))
}

/// Whether an address has the form `[HOST/]NAMESPACE/NAME/PROVIDER`.
fn is_registry_address(address: &str) -> bool {
    static ADDRESS: LazyLock<Regex> = LazyLock::new(|| {
        regex(r"^(?:[^/@:]+\.[^/@:]+(?::\d+)?/)?[0-9A-Za-z_-]+/[0-9A-Za-z_-]+/[0-9a-z]+$")
    });
    ADDRESS.is_match(address) && !address.starts_with("bitbucket.org/")
}

/// Splits a query string into name-value pairs, without percent-decoding them.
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
