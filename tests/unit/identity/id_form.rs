//! Tests for building an object's ID from a resource's arguments, both to predict a new resource's
//! ID and to detect edits that replace an existing object. A type's *ID form* is the pattern for
//! its IDs, with placeholders such as `{name}`.
//!
//! In the fixtures, `#- path` starts a file. A state line is an address followed by attributes
//! (`.id=…`, `arn=…`), and `var.x` is always unknown. These abbreviations keep each case on one
//! line:
//!
//! - `; ` is a line break.
//! - `SUBSCRIPTION_ID` is an Azure subscription's GUID, and `SUBSCRIPTION_PATH` is
//!   `/subscriptions/GUID`.
//! - `IN_GROUP/` is the start of an ID in that subscription's resource group `rg`.

use gantrycd_identity::internals::{IdForm, NormalForm, RecordedNames};
use gantrycd_identity::replacement::ComparedArgument;
use gantrycd_identity::template::{KeyInput, at_path, split_path};
use gantrycd_identity::{Arn, Mode, ResourceType};
use gantrycd_language::eval::{Type, Value, ValueEntry};
use gantrycd_plan::{Action, IdentityAfter};
use gantrycd_support::fixture::{Fixture, check};
use indoc::{formatdoc, indoc};

use crate::identity::tables::types_with_generated_form;

const SUBSCRIPTION: &str = "aaaaaaaa-2222-3333-4444-555555555555";

/// The default arguments for the Google provider block.
const GOOGLE: &str = r#"project = "acme-prod"; region = "eu1"; zone = "eu1-b""#;
/// The default arguments for the Azure provider block.
const AZURE: &str = r#"subscription_id = "SUBSCRIPTION_ID""#;

/// Expands the abbreviations listed at the top of this file.
fn expand(text: &str) -> String {
    text.replace("; ", "\n")
        .replace(
            "IN_GROUP/",
            "SUBSCRIPTION_PATH/resourceGroups/rg/providers/Microsoft.",
        )
        .replace("SUBSCRIPTION_PATH", "/subscriptions/SUBSCRIPTION_ID")
        .replace("SUBSCRIPTION_ID", SUBSCRIPTION)
}

/// Returns the IDs predicted for the first stack's new objects.
fn predicted_ids(text: &str) -> Vec<String> {
    let fixture = Fixture::new(&expand(text));
    let snapshot = fixture.snapshot();
    let rows = snapshot.stacks.plan_at(0).rows.unpack_all().iter();
    let ids = rows.filter_map(|row| match &row.change.identity_after {
        IdentityAfter::Changed(Ok(identity)) => Some(identity.id.to_string()),
        _ => None,
    });
    ids.collect()
}

/// Returns the fixture text for a stack with one provider block, followed by `blocks`.
fn stack(provider: &str, provider_arguments: &str, blocks: &str) -> String {
    formatdoc! {r#"
        #- a/main.tf
        terraform {{
          backend "gcs" {{
            bucket = "b"
            prefix = "a"
          }}
        }}
        variable "x" {{}}
        provider "{provider}" {{
          {provider_arguments}
        }}
        {blocks}
    "#}
}

/// Returns the lines of a table of cases, without its `#` comments.
fn cases(table: &str) -> impl Iterator<Item = &str> {
    table.trim().lines().filter(|line| !line.starts_with('#'))
}

/// Checks the predicted ID for each line of the form `TYPE ARGUMENTS => ID`. The type omits the
/// provider's prefix, and `-` means that no ID can be predicted.
#[track_caller]
fn check_ids(provider: &str, provider_arguments: &str, table: &str) {
    for line in cases(table) {
        let (resource, expected) = line.split_once(" => ").unwrap();
        let (name, arguments) = resource.split_once(' ').unwrap();
        let block = formatdoc! {r#"
            resource "{provider}_{name}" "x" {{
              {arguments}
            }}"#};
        let expected = expand(expected);
        // Azure IDs are compared in lowercase. Other IDs are left as they are.
        let normal = gantrycd_identity::normalize_azure_id(&expected);
        let expected = normal.as_deref().unwrap_or(&expected);
        let ids = predicted_ids(&stack(provider, provider_arguments, &block));
        assert_eq!(
            ids.first().map_or("-", |id| id),
            expected,
            "{provider_arguments}: {line}"
        );
    }
}

#[test]
fn google_ids_are_predicted_from_arguments() {
    let table = indoc! {r#"
        storage_bucket name = "shop" => https://www.googleapis.com/storage/v1/b/shop
        # The name is a placeholder, unknown or sensitive.
        storage_bucket name = "UPDATE_ME" => -
        storage_bucket name = var.x => -
        storage_bucket name = sensitive("shop") => -
        # The resource's project overrides the provider's.
        pubsub_topic name = "t" => projects/acme-prod/topics/t
        pubsub_topic name = "t"; project = "acme-test" => projects/acme-test/topics/t
        pubsub_topic name = "t"; project = "" => projects/acme-prod/topics/t
        pubsub_topic name = "t"; project = var.x => -
        # A project number isn't a project ID, and a full ID isn't a name.
        pubsub_topic name = "t"; project = "123456789" => -
        pubsub_topic name = "projects/acme-test/topics/t" => -
        compute_subnetwork name = "s" => projects/acme-prod/regions/eu1/subnetworks/s
        compute_subnetwork name = "s"; region = "us1" => projects/acme-prod/regions/us1/subnetworks/s
        compute_subnetwork name = "s"; region = var.x => -
        compute_instance name = "i" => projects/acme-prod/zones/eu1-b/instances/i
        # The provider generates the rest of the name.
        compute_instance_template name_prefix = "t" => -
        service_account account_id = "ci" => projects/acme-prod/serviceAccounts/ci@acme-prod.iam.gserviceaccount.com
        # The location isn't set.
        container_cluster name = "c" => -
        # The parent can be given by name or by ID, but only in the ID's standard spelling.
        container_node_pool name = "p"; cluster = "c"; location = "us1" => projects/acme-prod/locations/us1/clusters/c/nodePools/p
        container_node_pool name = "p"; cluster = "projects/acme-test/locations/l/clusters/c" => projects/acme-test/locations/l/clusters/c/nodePools/p
        container_node_pool name = "p"; cluster = "projects/acme-test/zones/l/clusters/c"; location = "l" => -
        container_node_pool name = "p"; cluster = var.x; location = "us1" => -
        kms_crypto_key name = "k"; key_ring = "acme-prod/eu1/ring" => -
    "#};
    check_ids("google", GOOGLE, table);
}

#[test]
fn no_id_is_predicted_without_a_known_project_region_or_subscription() {
    let subnet = r#"compute_subnetwork name = "s" => -"#;
    for provider_arguments in [
        "",
        r#"project = "acme-prod""#,
        r#"region = "eu1""#,
        r#"project = var.x; region = "eu1""#,
        // The provider may be using an emulator or a separate Google cloud.
        &format!(r#"{GOOGLE}; compute_custom_endpoint = "http://localhost:1/""#),
        &format!("{GOOGLE}; universe_domain = var.x"),
    ] {
        check_ids("google", provider_arguments, subnet);
    }
    // An instance also needs a zone.
    let instance = r#"compute_instance name = "i" => -"#;
    check_ids(
        "google",
        r#"project = "acme-prod"; region = "eu1""#,
        instance,
    );
    // An all-zero GUID is a placeholder rather than a real subscription.
    let zeros = r#"subscription_id = "00000000-0000-0000-0000-000000000000""#;
    for provider_arguments in ["", "subscription_id = var.x", zeros] {
        check_ids(
            "azurerm",
            provider_arguments,
            r#"resource_group name = "rg" => -"#,
        );
    }
}

#[test]
fn azure_ids_are_predicted_from_arguments() {
    let table = indoc! {r#"
        resource_group name = "Shop" => SUBSCRIPTION_PATH/resourceGroups/shop
        subnet name = "s"; resource_group_name = "rg"; virtual_network_name = "n" => IN_GROUP/Network/virtualNetworks/n/subnets/s
        subnet name = "s"; resource_group_name = var.x; virtual_network_name = "n" => -
        storage_container name = "c"; storage_account_id = "IN_GROUP/Storage/storageAccounts/a" => IN_GROUP/Storage/storageAccounts/a/blobServices/default/containers/c
        # The parent's ID must be that of a storage account. Its name alone isn't enough.
        storage_container name = "c"; storage_account_id = "IN_GROUP/KeyVault/vaults/a" => -
        storage_container name = "c"; storage_account_name = "a" => -
        private_dns_a_record name = "a"; resource_group_name = "rg"; zone_name = "z" => IN_GROUP/Network/privateDnsZones/z/A/a
        private_dns_a_record name = "a"; private_dns_zone_id = "IN_GROUP/Network/privateDnsZones/z" => IN_GROUP/Network/privateDnsZones/z/A/a
        private_dns_txt_record name = "a"; resource_group_name = "rg"; zone_name = "z" => IN_GROUP/Network/privateDnsZones/z/TXT/a
        private_dns_txt_record name = "a"; private_dns_zone_id = "IN_GROUP/Network/privateDnsZones/z" => IN_GROUP/Network/privateDnsZones/z/TXT/a
        key_vault_access_policy key_vault_id = "IN_GROUP/KeyVault/vaults/v"; object_id = "o" => IN_GROUP/KeyVault/vaults/v/objectId/o
        key_vault_access_policy key_vault_id = "IN_GROUP/KeyVault/vaults/v"; object_id = "o"; application_id = "a" => IN_GROUP/KeyVault/vaults/v/objectId/o/applicationId/a
        # An optional part of the ID is unknown.
        key_vault_access_policy key_vault_id = "IN_GROUP/KeyVault/vaults/v"; object_id = "o"; application_id = var.x => -
        monitor_diagnostic_setting name = "d"; target_resource_id = "IN_GROUP/KeyVault/vaults/v" => IN_GROUP/KeyVault/vaults/v|d
        management_lock name = "l"; scope = "SUBSCRIPTION_PATH" => SUBSCRIPTION_PATH/providers/Microsoft.Authorization/locks/l
    "#};
    check_ids("azurerm", AZURE, table);
}

/// These ID forms come from `ids.json`. They apply whether or not the type also has a handwritten
/// table entry.
#[test]
fn azure_and_google_ids_are_predicted_from_the_generated_id_patterns() {
    let azure = indoc! {r#"
        eventgrid_system_topic name = "t"; resource_group_name = "rg" => IN_GROUP/EventGrid/systemTopics/t
        eventgrid_system_topic name = "t"; resource_group_name = var.x => -
        mssql_firewall_rule name = "r"; server_id = "IN_GROUP/Sql/servers/s" => IN_GROUP/Sql/servers/s/firewallRules/r
        mssql_firewall_rule name = "r"; server_id = "IN_GROUP/KeyVault/vaults/s" => -
    "#};
    check_ids("azurerm", AZURE, azure);
    let google = indoc! {r#"
        compute_region_disk name = "d" => projects/acme-prod/regions/eu1/disks/d
        pubsub_schema name = "s" => projects/acme-prod/schemas/s
        # The cloud generates this ID.
        monitoring_alert_policy display_name = "p" => -
    "#};
    check_ids("google", GOOGLE, google);
}

/// No provider block names the subscription, so the ID of `new` can only be predicted if the
/// existing groups `a` and `b` are in the same one.
#[test]
fn azure_subscription_is_inferred_from_state_only_if_all_resources_agree() {
    let blocks = indoc! {r#"
        resource "azurerm_resource_group" "new" { name = "new" }
        resource "azurerm_resource_group" "a" { name = "a" }
        resource "azurerm_resource_group" "b" { name = "b" }
        #- a/terraform.tfstate
        azurerm_resource_group.a .id=SUBSCRIPTION_PATH/resourceGroups/a"#};
    let other = "/subscriptions/bbbbbbbb-2222-3333-4444-555555555555";
    for (subscription, predicted_count) in [("SUBSCRIPTION_PATH", 1), (other, 0)] {
        let state =
            format!("{blocks}\nazurerm_resource_group.b .id={subscription}/resourceGroups/b");
        let text = format!("#- a/main.tf\n{state}\n");
        assert_eq!(
            predicted_ids(&text).len(),
            predicted_count,
            "{subscription}"
        );
    }
}

/// A topic named `prod` shows that the stack isn't applied with the default `dev`, so the new
/// bucket's name can't be predicted from that default.
#[test]
fn bucket_name_is_not_predicted_from_a_variable_default_if_state_shows_another_value() {
    for (recorded, predicted_count) in [("dev", 1), ("prod", 0)] {
        let text = formatdoc! {r#"
            #- a/main.tf
            variable "env" {{ default = "dev" }}
            resource "google_pubsub_topic" "old" {{ name = var.env }}
            resource "google_storage_bucket" "new" {{ name = "shop-${{var.env}}" }}
            #- a/terraform.tfstate
            google_pubsub_topic.old .id=projects/acme-prod/topics/{recorded}
        "#};
        assert_eq!(predicted_ids(&text).len(), predicted_count, "{recorded}");
    }
}

/// A topic in `us-east-1` shows that the stack isn't applied with the default region.
#[test]
fn bucket_name_is_not_predicted_from_a_default_region_if_state_shows_another_region() {
    for (recorded, predicted_count) in [("eu-west-1", 1), ("us-east-1", 0)] {
        let text = formatdoc! {r#"
            #- a/main.tf
            variable "region" {{ default = "eu-west-1" }}
            provider "aws" {{ region = var.region }}
            resource "aws_sns_topic" "old" {{ name = "sales" }}
            resource "aws_s3_bucket" "new" {{ bucket = "shop-${{var.region}}" }}
            #- a/terraform.tfstate
            aws_sns_topic.old arn=arn:aws:sns:{recorded}:111122223333:sales
        "#};
        assert_eq!(predicted_ids(&text).len(), predicted_count, "{recorded}");
    }
}

/// Each `^^^` line expects a finding on the line above, whose message says that the apply `fails`.
#[test]
fn duplicate_bucket_name_is_reported_even_without_state() {
    check(indoc! {r#"
        #- a/main.tf
        terraform {
          backend "gcs" {
            bucket = "states"
            prefix = "a"
          }
        }
        resource "google_storage_bucket" "assets" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ error duplicate-identity: fails
          name = "shop-assets"
        }
        #- b/main.tf
        terraform {
          backend "gcs" {
            bucket = "states"
            prefix = "b"
          }
        }
        resource "google_storage_bucket" "assets" {
        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ error duplicate-identity: fails
          name = "shop-assets"
        }
        resource "google_storage_bucket" "logs" {
          name = "shop-logs"
        }
    "#});
}

#[test]
fn ids_are_predicted_through_modules_for_each_and_references() {
    let blocks = indoc! {r#"
        provider "azurerm" {
          alias           = "hub"
          subscription_id = "SUBSCRIPTION_ID"
        }
        module "groups" {
          source    = "../module"
          for_each  = toset(["a", "b"])
          providers = { azurerm = azurerm.hub }
          name      = each.key
        }
        #- module/main.tf
        variable "name" {}
        resource "azurerm_resource_group" "g" { name = var.name }
        resource "azurerm_key_vault" "v" {
          for_each            = toset(["v"])
          name                = "${each.key}-${var.name}"
          resource_group_name = azurerm_resource_group.g.name
        }"#};
    let mut ids = predicted_ids(&stack("azurerm", "", blocks));
    ids.sort();
    let expected = [
        "SUBSCRIPTION_PATH/resourcegroups/a",
        "SUBSCRIPTION_PATH/resourcegroups/a/providers/microsoft.keyvault/vaults/v-a",
        "SUBSCRIPTION_PATH/resourcegroups/b",
        "SUBSCRIPTION_PATH/resourcegroups/b/providers/microsoft.keyvault/vaults/v-b",
    ];
    assert_eq!(ids, expected.map(expand));
}

/// Checks the predicted action for each line of the form `TYPE ID_IN_STATE ARGUMENTS => replaces`
/// or `… => keeps`, where `keeps` means that no replacement is proven.
#[track_caller]
fn check_replacements(provider: &str, provider_arguments: &str, table: &str) {
    for line in cases(table) {
        let (resource, expected) = line.split_once(" => ").unwrap();
        let (name, rest) = resource.split_once(' ').unwrap();
        let (id, arguments) = rest.split_once(' ').unwrap();
        let blocks = formatdoc! {r#"
            variable "with_default" {{ default = "new" }}
            resource "{provider}_{name}" "x" {{
            {arguments}
            }}
            #- a/terraform.tfstate
            {provider}_{name}.x .id={id} .self_link={id}"#};
        let snapshot =
            Fixture::new(&expand(&stack(provider, provider_arguments, &blocks))).snapshot();
        let action = snapshot.stacks.plan_at(0).rows[0].change.action;
        let expected = if expected == "replaces" {
            Action::Replace
        } else {
            Action::Keep
        };
        assert_eq!(action, expected, "{line}");
    }
}

#[test]
fn renaming_a_google_resource_forces_replacement() {
    let table = indoc! {r#"
        # Even a partly unknown name differs from `t` if it ends in `-new`.
        pubsub_topic PROJECT/topics/t name = "new" => replaces
        pubsub_topic PROJECT/topics/t name = "${var.x}-new" => replaces
        # These are, or may be, the same name.
        pubsub_topic PROJECT/topics/t name = "t" => keeps
        pubsub_topic PROJECT/topics/t name = "PROJECT/topics/t" => keeps
        pubsub_topic PROJECT/topics/t name = "projects/${var.x}/topics/t" => keeps
        pubsub_topic PROJECT/topics/t name = var.x => keeps
        # A default or a sensitive value proves no change, and a number may be the same project.
        pubsub_topic PROJECT/topics/t name = var.with_default => keeps
        pubsub_topic PROJECT/topics/t name = sensitive("new") => keeps
        pubsub_topic PROJECT/topics/t name = "t"; project = "123456789" => keeps
        pubsub_topic PROJECT/topics/t name = "new"; lifecycle {; ignore_changes = [name]; } => keeps
        pubsub_topic PROJECT/topics/t name = "new"; lifecycle {; ignore_changes = all; } => keeps
        # The ID in the state, `t`, doesn't fit the type's ID form, so it reveals no name.
        pubsub_topic t name = "new" => keeps
        # The same comparison works for other types' ID forms.
        storage_bucket https://www.googleapis.com/storage/v1/b/shop name = "new" => replaces
        storage_bucket https://www.googleapis.com/storage/v1/b/shop name = "shop"; location = "US" => keeps
        compute_instance_template PROJECT/global/instanceTemplates/t-123 name_prefix = "t-" => keeps
        compute_subnetwork PROJECT/regions/eu1/subnetworks/s name = "s"; region = "regions/eu1" => keeps
        service_account PROJECT/serviceAccounts/ci@acme-prod.iam.gserviceaccount.com account_id = "new" => replaces
        service_account PROJECT/serviceAccounts/ci@acme-prod.iam.gserviceaccount.com account_id = "ci" => keeps
        # A numeric ID doesn't reveal the name.
        service_account PROJECT/serviceAccounts/1234567890 account_id = "ci" => keeps
        # The parent's name is part of the ID too, and one changed part is enough.
        container_node_pool PROJECT/locations/l/clusters/c/nodePools/p name = "p"; cluster = "new" => replaces
        container_node_pool PROJECT/locations/l/clusters/c/nodePools/p name = "p"; cluster = "PROJECT/locations/l/clusters/c" => keeps
        kms_crypto_key PROJECT/locations/l/keyRings/r/cryptoKeys/k name = "new"; key_ring = var.x => replaces
        kms_crypto_key PROJECT/locations/l/keyRings/r/cryptoKeys/k name = "k"; key_ring = "acme-prod/l/r" => keeps
        dns_record_set PROJECT/managedZones/z/rrsets/a.test./A name = "b.test."; type = "A" => replaces
        # A change of the record's type isn't treated as a rename.
        dns_record_set PROJECT/managedZones/z/rrsets/a.test./A name = "a.test."; type = "CNAME" => keeps
    "#};
    check_replacements(
        "google",
        GOOGLE,
        &table.replace("PROJECT/", "projects/acme-prod/"),
    );
}

#[test]
fn renaming_an_azure_resource_forces_replacement() {
    let table = indoc! {r#"
        resource_group SUBSCRIPTION_PATH/resourceGroups/shop name = "new" => replaces
        # Azure names are compared case-insensitively.
        resource_group SUBSCRIPTION_PATH/resourceGroups/shop name = "Shop" => keeps
        resource_group SUBSCRIPTION_PATH/resourcegroups/SHOP name = "sh${var.x}" => keeps
        resource_group SUBSCRIPTION_PATH/resourceGroups/äpfel name = "Äpfel" => keeps
        resource_group SUBSCRIPTION_PATH/resourceGroups/shop name = "shop"; tags = { a = "b" } => keeps
        key_vault IN_GROUP/KeyVault/vaults/v name = "v"; resource_group_name = "new" => replaces
        key_vault IN_GROUP/KeyVault/vaults/v name = "v"; resource_group_name = "RG" => keeps
        storage_container IN_GROUP/Storage/storageAccounts/a/blobServices/default/containers/c name = "new" => replaces
        storage_container IN_GROUP/Storage/storageAccounts/a/blobServices/default/containers/c name = "c"; storage_account_name = "a" => keeps
        # This ID doesn't fit the type's ID form, so it reveals no name.
        storage_container https://a.blob.core.windows.net/c name = "c" => keeps
        monitor_diagnostic_setting IN_GROUP/KeyVault/vaults/v|d name = "new" => replaces
        monitor_diagnostic_setting IN_GROUP/KeyVault/vaults/v|d name = "d"; target_resource_id = "IN_GROUP/KeyVault/vaults/v/" => keeps
        key_vault_access_policy IN_GROUP/KeyVault/vaults/v/objectId/o/applicationId/a object_id = "o"; application_id = "a" => keeps
    "#};
    check_replacements("azurerm", AZURE, table);
}

/// Checks each ID form in the generated `ids.json` tables.
#[test]
fn generated_id_patterns_use_only_arguments_that_force_replacement() {
    for name in types_with_generated_form() {
        let resource_type = ResourceType::find(name);
        assert!(resource_type.has_predictable_id(), "{name}");
        // The ID is the object's own, rather than borrowed from another object.
        assert!(
            resource_type.foreign_id.is_none() && !resource_type.carries_id,
            "{name}"
        );
        let force_new_arguments = ComparedArgument::list(Mode::Managed, name);
        // Go through the arguments that the ID is built from. `forms` says how each is normalized.
        let parts = resource_type.id.iter().flat_map(|form| &form.parts);
        for (path, forms) in parts.flat_map(|(_, template)| template.attributes()) {
            assert!(
                force_new_arguments.iter().any(|it| it.path == path),
                "{name}.{path}"
            );
            // An argument that holds a parent's ID must name a type with an ID form, or `*` for
            // any.
            if let [NormalForm::Id(parent)] = forms {
                let has_form = ResourceType::find(parent).has_predictable_id();
                assert!(has_form || *parent == "*", "{name}.{path}");
            }
        }
    }
}

/// Each case is a type, its space-separated arguments, and the last field of the predicted ARN.
#[test]
fn aws_arns_are_predicted_from_arguments() {
    for (resource_type, arguments, expected) in [
        ("aws_iam_role", "name=a", Some("role/a")),
        ("aws_iam_role", "name=a path=/b/", Some("role/b/a")),
        // The provider generates the name.
        ("aws_iam_role", "name_prefix=a", None),
        ("aws_iam_role", "name=", None),
        ("aws_ssm_parameter", "name=a", Some("parameter/a")),
        ("aws_ssm_parameter", "name=/a/b", Some("parameter/a/b")),
        (
            "aws_elasticache_subnet_group",
            "name=A",
            Some("subnetgroup:a"),
        ),
        (
            "aws_iam_openid_connect_provider",
            "url=https://a.b",
            Some("oidc-provider/a.b"),
        ),
        ("aws_cloudwatch_event_rule", "name=a", Some("rule/a")),
        (
            "aws_cloudwatch_event_rule",
            "name=a event_bus_name=b",
            Some("rule/b/a"),
        ),
        (
            "aws_ecs_service",
            "name=a cluster=arn:aws:ecs:eu-west-1:111122223333:cluster/b",
            Some("service/b/a"),
        ),
        // The bucket isn't a plain name, or the provider would rewrite the key.
        ("aws_s3_object", "bucket=arn:aws:s3:::a key=b", None),
        ("aws_s3_object", "bucket=a key=./b", None),
        ("aws_s3_object", "bucket=a key=/b", None),
    ] {
        let argument = |name: &str| {
            let mut arguments = arguments.split(' ');
            let text =
                arguments.find_map(|argument| argument.strip_prefix(name)?.strip_prefix('='));
            text.map_or(Value::null(Type::Text), Value::text)
        };
        // The second closure supplies `x` as the partition, region and account.
        let arn = ResourceType::find(resource_type).fill_id(&argument, &|_| Some("x".into()));
        let name = arn.as_deref().map(|arn| Arn::split(arn).unwrap().resource);
        assert_eq!(name, expected, "{resource_type} {arguments}");
    }
}

#[test]
fn id_pattern_can_read_arguments_in_nested_blocks() {
    // The namespace is `metadata.namespace` or, if that isn't set, the constant `default`.
    let form = IdForm::try_from("things/{metadata.namespace, =default}/{metadata.name}").unwrap();
    // `add_names` needs a `'static` form.
    let form = Box::leak(Box::new(form));
    let metadata_block = |name| {
        Value::tuple(vec![Value::object(vec![ValueEntry::new(
            "name",
            Value::text(name),
        )])])
    };
    // Build the ID for `metadata { name = "a" }`, looking up each `metadata.…` path in that block.
    let id = form.fill(&|input| match input {
        KeyInput::Attribute(path) => at_path(&metadata_block("a"), split_path(path).1),
        _ => unreachable!(),
    });
    assert_eq!(id.unwrap(), "things/default/a");

    // Matching an existing ID against the pattern recovers its name, so that a rename is detected.
    let mut names = RecordedNames::new();
    form.add_names("things/default/a", &mut names);
    assert!(names.iter().all(|name| name.argument == "metadata"));
    let differs = |new| {
        names
            .iter()
            .any(|name| name.differs_from(&metadata_block(new)))
    };
    assert_eq!((differs("a"), differs("b")), (false, true));
}
