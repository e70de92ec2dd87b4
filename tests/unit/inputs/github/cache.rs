//! Tests for the local cache of a repository's GitHub Actions variables. Variables are grouped by
//! scope: either the repository or one of its environments.

use std::fs;
use std::time::{Duration, UNIX_EPOCH};

use gantrycd_inputs::github::cache::GithubCache;
use gantrycd_inputs::github::scope::SettingScope;

/// Writes `json` to a temporary file and loads it as a cache.
fn read(json: &[u8]) -> Option<GithubCache> {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("cache.json");
    fs::write(&path, json).unwrap();
    GithubCache::read(&path)
}

#[test]
fn cache_distinguishes_an_unfetched_environment_from_an_unset_variable() {
    let now = UNIX_EPOCH + Duration::from_secs(1_766_000_000);
    let environment = |name: &str| SettingScope::Environment(name.to_owned());
    let mut cache = GithubCache::new("acme/infra");
    // Names are case-insensitive, so the second call replaces the first.
    cache.insert(&environment("Production"), [("realm", "old")], now);
    cache.insert(&environment("production"), [("realm", "live")], now);
    cache.insert(&SettingScope::Repository, [], now);

    let json = serde_json::to_vec(&cache).unwrap();
    let cache = read(&json).unwrap();
    let production = cache.scope(&environment("PRODUCTION")).unwrap();
    assert_eq!(production.value("Realm"), Some("live"));
    assert_eq!(production.value("REGION"), None);
    assert_eq!(production.read_at(), now);
    // The repository was fetched and has no variables, whereas nothing is known about `staging`.
    let repository = cache.scope(&SettingScope::Repository).unwrap();
    assert_eq!(repository.value("REALM"), None);
    assert_eq!(cache.scope(&environment("staging")), None);
}

#[test]
fn a_damaged_cache_is_ignored() {
    for json in [
        "",
        "{}",
        "[1]",
        // The only supported version is 1.
        r#"{"version": 2, "repository": "a/b", "scopes": []}"#,
    ] {
        assert_eq!(read(json.as_bytes()), None, "{json}");
    }
}
