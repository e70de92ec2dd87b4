//! Tests for parsing module sources. A remote source consists of a package (one download, such as a
//! Git repository at some ref) and a subdirectory within it.

use std::path::Path;

use gantrycd_inputs::internals::UnitSource;
use gantrycd_inputs::packages::RemoteSource;

/// Parses a remote source in Terraform's or Terragrunt's syntax. A version constraint may follow
/// after a space, as in `acme/m/aws ~> 1.0`.
fn read(text: &str) -> RemoteSource {
    match (text.split_once(' '), read_unit(text)) {
        (Some((source, version)), _) => RemoteSource::from_call(source, Some(version)),
        (None, UnitSource::Remote { source, .. }) => source,
        // Terragrunt would read a bare registry address such as `acme/m/aws` as a path.
        (None, UnitSource::Local(_)) => RemoteSource::from_call(text, None),
    }
}

/// Parses the `source` of a Terragrunt unit in `/live/unit`.
fn read_unit(text: &str) -> UnitSource<'_> {
    UnitSource::parse(text, Path::new("/live/unit"))
}

/// A local source is resolved to an absolute path. For a remote one, the cases give the
/// subdirectory and the query string. `tfr://` is Terragrunt's scheme for a registry module.
#[test]
fn terragrunt_source_is_parsed_as_a_local_path_or_a_remote_package() {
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

/// Each inner list holds different ways to write one package.
#[test]
fn sources_share_a_cache_key_only_if_they_name_the_same_package() {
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
    // No two packages share a key.
    assert_eq!(std::collections::BTreeSet::from(keys).len(), packages.len());
}

#[test]
fn package_cache_keys_are_stable_across_releases() {
    assert_eq!(
        read("acme/m/aws 1.0.0").package.key().0,
        "aa198b5889df4b22bd1559afbf2b1502"
    );
    assert_eq!(
        read("github.com/acme/m?ref=v1").package.key().0,
        "12ae157aed228cfb47d1b4765fab7ac9"
    );
}

/// Each case is a source, the package as it is displayed, and the subdirectory.
#[test]
fn source_is_split_into_a_subdirectory_and_a_package_without_credentials() {
    for (source, shown, subdirectory) in [
        ("acme/m/aws//a/./b/ ~> 1.0", "acme/m/aws ~> 1.0", "a/b"),
        ("github.com/acme/m/a//b", "github.com/acme/m", "a/b"),
        // The password contains a slash.
        ("https://me:a/b@example.com/m", "https://example.com/m", "."),
        // A relative Git source is resolved against the unit's directory, `/live/unit`.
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

/// A package is pinned if its source names exactly one version.
#[test]
fn source_is_pinned_only_by_an_exact_version_or_a_checksum() {
    for (source, expected) in [
        ("acme/m/aws 1.0.0", true),
        ("acme/m/aws = 1.0.0-rc1", true),
        ("acme/m/aws ~> 1.0", false),
        ("acme/m/aws 1.0, < 2", false),
        ("acme/m/aws", false),
        ("https://example.com/m-1.2.0.zip", true),
        ("https://example.com/1.2.0/m.zip", true),
        ("https://example.com/m.zip?checksum=sha256:00", true),
        // A version needs three numbers, and an IP address isn't one.
        ("https://example.com/1.2/m.zip", false),
        ("http://127.0.0.1/m.zip", false),
        // A version in the name of a local file is ignored.
        ("file:///m-1.2.0.zip", false),
    ] {
        let found = read(source).package.names_one_version();
        assert_eq!(found, expected, "{source}");
    }
}
