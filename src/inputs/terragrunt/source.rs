//! The `source` of a unit, or of a block in a stack file.

use std::path::{Path, PathBuf};

use crate::base::files::normalize;

/// Hosts that Terragrunt recognises without a scheme.
const KNOWN_HOSTS: [&str; 3] = ["github.com/", "gitlab.com/", "bitbucket.org/"];

/// The address of a module.
#[derive(PartialEq, Debug)]
pub(super) enum SourceAddress<'a> {
    /// An absolute, normalized directory.
    Local(PathBuf),
    Remote {
        /// The part after `//`.
        subfolder: &'a str,
        /// The part after `?`.
        query: &'a str,
    },
}

impl<'a> SourceAddress<'a> {
    /// A local source starts at `directory`.
    pub(super) fn parse(source: &'a str, directory: &Path) -> Self {
        let (address, query) = source.split_once('?').unwrap_or((source, ""));
        let first_name = address.split('/').next().unwrap_or_default();
        let is_remote = !Path::new(address).is_absolute()
            && (first_name.contains(':')
                || first_name.ends_with(".amazonaws.com")
                || KNOWN_HOSTS.iter().any(|host| address.starts_with(host)));
        if !is_remote {
            return Self::Local(normalize(&directory.join(address)));
        }
        let without_scheme = address.split_once("://").map_or(address, |(_, rest)| rest);
        let subfolder = without_scheme.split_once("//").map_or("", |(_, rest)| rest);
        Self::Remote { subfolder, query }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sources_are_local_or_remote() {
        let local = |path: &str| SourceAddress::Local(path.into());
        let remote = |subfolder, query| SourceAddress::Remote { subfolder, query };
        for (source, expected) in [
            ("../modules//queue?ref=v1", local("/live/modules/queue")),
            ("modules/queue", local("/live/unit/modules/queue")),
            ("/modules///queue/", local("/modules/queue")),
            (".", local("/live/unit")),
            (
                "git::https://example.com/m.git//a/b?ref=v1",
                remote("a/b", "ref=v1"),
            ),
            ("git@example.com:shop/m.git//a", remote("a", "")),
            ("github.com/shop/m", remote("", "")),
            (
                "tfr:///shop/m/aws?version=1.0.0",
                remote("", "version=1.0.0"),
            ),
            ("tfr:///shop/m/aws//modules/a", remote("modules/a", "")),
        ] {
            let found = SourceAddress::parse(source, Path::new("/live/unit"));
            assert_eq!(found, expected, "{source}");
        }
    }
}
