//! Compares the rules for replacements that depend on the value with what the real providers
//! planned for the same edits. `provider-probe --values` records those plans.

use std::collections::BTreeMap;

use gantrycd_identity::Mode;
use gantrycd_identity::internals::load_all_rows;
use gantrycd_identity::replacement::{
    ArgumentChange, ComparedArgument, ConfiguredArgument, ProviderVersion, ValueDigest,
};
use serde::Deserialize;
use serde_json::Value as Json;

#[derive(Deserialize)]
struct Recording {
    version: String,
    /// The old value, the new one, and whether the plan replaces the object.
    edits: Vec<(Json, Json, bool)>,
}

/// The recordings by `TYPE.PATH`.
fn recordings() -> BTreeMap<String, Recording> {
    serde_json::from_str(include_str!("../../data/recordings/value_edits.json")).unwrap()
}

fn configure(value: &Json) -> ConfiguredArgument {
    let text = value.to_string();
    let text = (!value.is_null()).then_some(text.trim_matches('"'));
    ConfiguredArgument {
        blocks: 1,
        digests: text.map(ValueDigest::from_text).into_iter().collect(),
        is_omitted: text.is_none(),
        has_more: false,
        text: text.map(Into::into),
    }
}

fn predict(key: &str, version: &str, old: &Json, new: &Json) -> ArgumentChange {
    let (resource_type, path) = key.split_once('.').unwrap();
    let arguments = ComparedArgument::list(Mode::Managed, resource_type);
    let argument = arguments.iter().find(|it| it.path == path).unwrap();
    let argument = argument.in_version(|| ProviderVersion::parse(version));
    argument.map_or(ArgumentChange::Same, |it| {
        it.compare(&it.predict_applied(configure(old)), &configure(new))
    })
}

#[test]
fn each_value_rule_agrees_with_the_real_providers_plans() {
    // Whether these replace the object also depends on other arguments, in one direction.
    let partial = [
        "encrypt_at_rest.enabled",
        "node_to_node_encryption.enabled",
        "storage_capacity",
        "account_kind",
        "settings.disk_size",
    ];
    let mut wrong = Vec::new();
    for (key, Recording { version, edits }) in recordings() {
        for (old, new, replaces) in edits {
            let agrees = match predict(&key, &version, &old, &new) {
                ArgumentChange::Replaces => replaces,
                ArgumentChange::Same => !replaces,
                // Only the state could say what the provider chose for an omitted argument.
                _ if old.is_null() => true,
                _ => partial.iter().any(|it| key.ends_with(it)),
            };
            wrong.extend((!agrees).then(|| format!("{key} from {old} to {new}: {replaces}")));
        }
    }
    assert_eq!(wrong, [""; 0]);
}

#[test]
fn each_value_rule_of_a_pinned_provider_was_planned_in_both_directions() {
    let recordings = recordings();
    let mut missing = Vec::new();
    for (name, row) in load_all_rows() {
        for rule in &row.value_rules {
            let cloud = name.split('_').next().unwrap();
            let (_, any) = recordings
                .iter()
                .find(|it| it.0.starts_with(cloud))
                .unwrap();
            let key = format!("{name}.{}", rule.argument);
            let edits = recordings.get(&key).map_or(&[][..], |it| &it.edits);
            let has_both = [true, false].map(|wanted| edits.iter().any(|it| it.2 == wanted));
            let is_installable = rule.since <= ProviderVersion::parse(&any.version);
            missing.extend((is_installable && has_both != [true; 2]).then_some(key));
        }
    }
    assert_eq!(missing, [""; 0]);
}

/// These releases can't be installed, so the answers come from their source.
#[test]
fn newer_provider_versions_follow_their_own_rule() {
    use ArgumentChange::{MayReplace, Replaces, Same};

    let replication = "azurerm_storage_account.account_replication_type";
    let storage = "azurerm_postgresql_flexible_server.storage_mb";
    let lock = "aws_s3_bucket.object_lock_enabled";
    for (key, version, old, new, expected) in [
        (replication, "5.3.0", "GRS", "GZRS", Replaces),
        (replication, "5.4.0", "GRS", "GZRS", Same),
        (replication, "5.4.0", "ZRS", "LRS", Same),
        (replication, "5.4.0", "LRS", "GZRS", Replaces),
        (storage, "4.26.0", "65536", "32768", MayReplace),
        (storage, "4.27.0", "65536", "32768", Replaces),
        (lock, "6.62.0", "false", "true", Replaces),
        (lock, "6.63.0", "false", "true", Same),
        (lock, "6.63.0", "true", "false", Replaces),
    ] {
        let found = predict(key, version, &old.into(), &new.into());
        assert_eq!(found, expected, "{key} {version}: {old} to {new}");
    }
}
