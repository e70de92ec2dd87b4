//! Tests for building the ID that an `import` block needs from a resource instance in the state (a
//! `StateRow`), and for refusing to when the ID is unknown, secret or unsafe to import.
//!
//! `import_id` uses the state alone. `import_id_for_block` also takes a callback that looks up the
//! arguments of the `resource` block to import into, which the tests call the *new block*.
//!
//! `hunter2` stands for a secret that must never be stored. An *inventory* is our cached copy of a
//! state.

use std::time::UNIX_EPOCH;

use gantrycd_identity::internals::load_all_rows;
use gantrycd_identity::overlap::KeyValues;
use gantrycd_identity::template::known;
use gantrycd_identity::{IdentityRegistry, ImportEffects, ImportRefusal, StateRow};
use gantrycd_inputs::state;
use gantrycd_inputs::state::{InventoryWriter, RowVerdict, State, binary};
use serde_json::{Value as Json, json};

use crate::identity::tables::types_with_import_effects;

const TABLE_ARN: &str = "arn:aws:dynamodb:eu-west-1:111122223333:table/Orders";

fn parse(file: &Json) -> State {
    state::read(file.to_string().as_bytes()).unwrap()
}

/// Reads a state with one resource, in which the attribute named by `sensitive` is marked as
/// sensitive.
fn read_state(resource_type: &str, attributes: &Json, sensitive: &str) -> State {
    let marks = json!([[{ "type": "get_attr", "value": sensitive }]]);
    let instance = json!({ "attributes": attributes, "sensitive_attributes": marks });
    parse(&json!({ "version": 4, "resources": [
        { "mode": "managed", "type": resource_type, "name": "r", "instances": [instance] },
    ] }))
}

/// Converts a state with one resource to an inventory.
fn write_inventory(state: &State) -> Json {
    // An inventory also records each resource's identity.
    let verdict = RowVerdict {
        identity: IdentityRegistry::built_in().claim(&state.rows.unpack_all()[0].row, false),
        looks_up: None,
        is_by_comment: false,
    };
    let writer = InventoryWriter {
        name: "a",
        directory: "a",
        workspace: "default",
        address: None,
        cached_at: UNIX_EPOCH,
        source_version: None,
        state,
        verdicts: &[verdict],
    };
    let mut inventory: Json = serde_json::from_slice(&writer.write().unwrap()).unwrap();
    // Parsing reorders the keys, which would invalidate the checksum.
    inventory["checksum"].take();
    inventory
}

/// Returns the import ID of a resource, with the attribute named by `sensitive` marked as such.
/// Also checks that every state format yields the same ID, and that none keeps the secret
/// `hunter2`.
#[track_caller]
fn import_id_with_sensitive(
    resource_type: &str,
    attributes: &Json,
    sensitive: &str,
) -> Result<String, ImportRefusal> {
    let local = read_state(resource_type, attributes, sensitive);
    let values = json!({ "root_module": { "resources": [{
        "mode": "managed", "type": resource_type, "name": "r",
        "values": attributes, "sensitive_values": { sensitive: true },
    }] } });
    let plan = json!({ "format_version": "1.2", "terraform_version": "1.11.5", "planned_values": {},
        "prior_state": { "values": values }, "resource_changes": [], "configuration": {} });
    let id = local.rows.unpack_all()[0].row.import_id();
    for state in [
        // The same resource as `terraform show -json` output, a saved plan, an inventory, and our
        // binary cache.
        parse(&json!({ "format_version": "1.0", "values": values })),
        state::saved_plan::read_plan(&mut plan.to_string().as_bytes(), |_, _| true)
            .unwrap()
            .0,
        parse(&write_inventory(&local)),
        binary::decode(&binary::encode(&local).unwrap()).unwrap(),
    ] {
        assert_eq!(
            state.rows.unpack_all()[0].row.import_id(),
            id,
            "{:?}",
            state.format
        );
        assert!(!format!("{state:?}").contains("hunter2"), "{state:?}");
    }
    id
}

/// Like [`import_id_with_sensitive`], but without a sensitive attribute.
#[track_caller]
fn import_id(resource_type: &str, attributes: &Json) -> Result<String, ImportRefusal> {
    import_id_with_sensitive(resource_type, attributes, "unused")
}

/// Returns the resource instance as cached by an older release, which didn't store the attributes
/// that are only needed for imports.
fn cached_by_older_release(resource_type: &str, attributes: &Json) -> StateRow {
    let mut inventory = write_inventory(&read_state(resource_type, attributes, "unused"));
    let resource = inventory["resources"][0].as_object_mut().unwrap();
    resource.remove("import_values");
    let state = parse(&inventory);
    // The missing field alone doesn't mark the whole cached state as outdated.
    assert!(!state.is_from_older_release());
    state.rows.unpack_all()[0].row.clone()
}

#[test]
fn import_id_is_built_from_state_attributes_without_changing_their_case() {
    let group = "/subscriptions/s/resourceGroups/Shop";
    let queue = "https://sqs.cn-north-1.amazonaws.com.cn/111122223333/Jobs";
    for (resource_type, attributes, expected) in [
        (
            "aws_dynamodb_table",
            json!({ "arn": TABLE_ARN, "restore_to_latest_time": false }),
            "Orders",
        ),
        ("aws_sqs_queue", json!({ "url": queue }), queue),
        ("aws_sqs_queue_policy", json!({ "queue_url": queue }), queue),
        (
            "aws_route53_record",
            json!({ "zone_id": "Z1", "name": "Www", "type": "A" }),
            "Z1_Www_A",
        ),
        (
            "aws_glue_catalog_database",
            json!({ "catalog_id": "1", "name": "d" }),
            "1:d",
        ),
        (
            "aws_db_snapshot",
            json!({ "db_snapshot_identifier": "last" }),
            "last",
        ),
        ("azurerm_resource_group", json!({ "id": group }), group),
        (
            "google_pubsub_topic",
            json!({ "id": "projects/p/topics/T", "tags": null }),
            "projects/p/topics/T",
        ),
        (
            "google_storage_bucket",
            json!({ "project": "p", "self_link": "https://a.test/b/logs" }),
            "p/logs",
        ),
        (
            "google_project_iam_member",
            json!({ "project": "p", "role": "roles/viewer", "condition": [],
                "member": "serviceAccount:CI@p.iam.gserviceaccount.com" }),
            "p roles/viewer serviceAccount:CI@p.iam.gserviceaccount.com",
        ),
        (
            "kubernetes_secret_v1",
            json!({ "metadata": [{ "namespace": "n", "name": "s" }] }),
            "n/s",
        ),
        (
            "terraform_data",
            json!({ "id": "a1", "input": "hunter2", "triggers_replace": null }),
            "a1",
        ),
    ] {
        assert_eq!(
            import_id(resource_type, &attributes).as_deref(),
            Ok(expected)
        );
    }
}

#[test]
fn import_is_refused_with_a_reason_if_it_is_unsupported_harmful_or_has_no_known_id() {
    let refusal = |resource_type| import_id(resource_type, &json!({ "id": "a" })).unwrap_err();
    // We don't know the format of these types' import IDs.
    for resource_type in ["aws_new_type", "acme_thing", "google_new_iam_member"] {
        assert_eq!(refusal(resource_type), ImportRefusal::NoTemplate);
    }
    // The provider can't import these.
    for resource_type in ["null_resource", "google_service_account_key"] {
        assert_eq!(refusal(resource_type), ImportRefusal::Unsupported);
    }
    // These can be imported, but doing so would cause damage.
    for resource_type in ["aws_iam_access_key", "random_password"] {
        assert!(matches!(refusal(resource_type), ImportRefusal::Harmful(_)));
    }
    // A route's import ID needs attributes other than `id`, which this state lacks.
    assert_eq!(refusal("aws_route"), ImportRefusal::NotRecorded);
}

#[test]
fn type_has_no_import_id_if_it_comes_from_an_unknown_provider_with_the_same_name() {
    let mut row = cached_by_older_release("postgresql_database", &json!({ "name": "shop" }));
    assert_eq!(row.import_id().unwrap(), "shop");
    row.provider = "registry.terraform.io/acme/postgresql".into();
    assert_eq!(row.import_id(), Err(ImportRefusal::NoTemplate));
}

#[test]
fn import_is_refused_if_the_block_sets_an_argument_that_import_ignores() {
    let row = cached_by_older_release("vault_policy", &json!({ "name": "read" }));
    // The new block sets at most `namespace`.
    let id_with_namespace = |namespace: Option<&'static str>| {
        row.import_id_for_block(&|name| known(namespace.filter(|_| name == "namespace")))
    };
    assert_eq!(id_with_namespace(None).unwrap(), "read");
    assert_eq!(
        id_with_namespace(Some("a")),
        Err(ImportRefusal::RefusedWith("namespace"))
    );
}

#[test]
fn ecs_service_import_id_is_the_same_for_a_cluster_name_or_arn() {
    for cluster in ["main", "arn:aws:ecs:r:1:cluster/main"] {
        let service = json!({ "arn": "arn:aws:ecs:r:1:service/main/shop", "cluster": cluster });
        assert_eq!(import_id("aws_ecs_service", &service).unwrap(), "main/shop");
    }
}

#[test]
fn import_is_refused_if_the_id_would_contain_a_sensitive_value() {
    for (resource_type, attributes, sensitive) in [
        // The provider copies the sensitive name into the ARN without marking the ARN as sensitive.
        ("aws_dynamodb_table", json!({ "arn": TABLE_ARN }), "name"),
        (
            "aws_s3_bucket_logging",
            json!({ "bucket": "b", "expected_bucket_owner": "hunter2" }),
            "expected_bucket_owner",
        ),
    ] {
        assert_eq!(
            import_id_with_sensitive(resource_type, &attributes, sensitive),
            Err(ImportRefusal::Sensitive)
        );
    }
    // A generated ID doesn't contain the sensitive name.
    let group = import_id_with_sensitive("aws_security_group", &json!({ "id": "sg-1" }), "name");
    assert_eq!(group.unwrap(), "sg-1");
}

/// Values that may identify a person are only kept as hashes, so the state alone isn't enough.
#[test]
fn import_id_that_names_a_person_needs_the_name_from_the_configuration() {
    let member = "user:hunter2@Example.com";
    let grant = json!({ "project": "p", "role": "r", "member": member });
    let refusal = Err(ImportRefusal::Personal("member"));
    assert_eq!(import_id("google_project_iam_member", &grant), refusal);
    let row = cached_by_older_release("google_project_iam_member", &grant);
    // The name in the new block is only used if it matches the hash.
    let id_for_block = |member: &'static str| row.import_id_for_block(&|_| known(Some(member)));
    assert_eq!(id_for_block(member), Ok(format!("p r {member}")));
    assert_eq!(id_for_block("user:other@example.com"), refusal);

    let user = json!({ "project": "p", "instance": "i", "name": "hunter2" });
    assert_eq!(
        import_id("google_sql_user", &user),
        Err(ImportRefusal::Personal("name"))
    );
    let state = read_state("google_sql_user", &user, "unused");
    let id = state.rows.unpack_all()[0]
        .row
        .import_id_for_block(&|_| known(Some("hunter2")));
    assert_eq!(id.unwrap(), "p/i/hunter2");
}

#[test]
fn state_cached_by_an_older_release_yields_an_import_id_only_if_it_has_the_attributes() {
    // Older releases already cached a route's attributes, in order to detect overlapping routes.
    let route = json!({ "route_table_id": "rtb-1", "destination_ipv6_cidr_block": "::/0" });
    let mut route = cached_by_older_release("aws_route", &route);
    assert_eq!(route.import_id().unwrap(), "rtb-1_::/0");
    // Releases that are older still lack those attributes too.
    route.attributes.missing.overlaps = true;
    assert_eq!(route.import_id(), Err(ImportRefusal::NotStored));

    // The state alone isn't enough for these types. The last column is the result for a new block
    // that sets no arguments, which helps if only an optional attribute is missing.
    for (resource_type, attributes, for_plain_block) in [
        (
            "aws_s3_bucket_versioning",
            json!({ "bucket": "b" }),
            Ok("b"),
        ),
        (
            "aws_eip",
            json!({ "id": "eipalloc-1" }),
            Err(&ImportRefusal::NotStored),
        ),
    ] {
        let row = cached_by_older_release(resource_type, &attributes);
        assert_eq!(row.import_id(), Err(ImportRefusal::NotStored));
        let id = row.import_id_for_block(&|_| KeyValues::new());
        assert_eq!(id.as_deref(), for_plain_block);
    }
}

#[test]
fn every_entry_in_the_generated_import_tables_can_be_loaded() {
    for name in types_with_import_effects() {
        assert!(ImportEffects::find(name).is_some(), "{name}");
    }
}

#[test]
fn encryption_keys_and_data_stores_have_an_import_id_or_a_reason_to_refuse() {
    // `load_all_rows` lists the built-in resource types.
    let types = load_all_rows().filter(|(_, entry)| entry.holds_data || entry.is_key);
    // For these, we only know that the types hold data, and no real import confirms an ID.
    let unconfirmed = [
        "cloudflare_",
        "databricks_",
        "datadog_",
        "grafana_cloud_",
        "google_active_directory_domain",
        "google_apigee_organization",
        "google_vertex_ai_tensorboard",
    ];
    let in_vault = [
        "gcpkms_",
        "generic_",
        "keymgmt_",
        "kv_",
        "namespace",
        "transit_secret_backend_imported_",
    ];
    let types = types.filter(|(name, _)| match name.strip_prefix("vault_") {
        Some(name) => !in_vault.iter().any(|it| name.starts_with(it)),
        None => !unconfirmed.iter().any(|it| name.starts_with(it)),
    });
    for (name, entry) in types {
        let mut rules = entry.import.iter();
        assert!(
            rules.any(|it| matches!(
                it.form(),
                Ok(_) | Err(ImportRefusal::Harmful(_) | ImportRefusal::Unsupported)
            )),
            "{name}"
        );
    }
}
