//! Tests for deriving the identity of Azure resources from their IDs and tags. An ID is
//! *unanchored* if it isn't known to name exactly one object, and *foreign* if it belongs to
//! another object.

use gantrycd_support::fixture::check_identities;
use indoc::indoc;

/// Each line is a resource in the state, and after `=>` its identity, or `REASON by RULE` if it has
/// none. `.id=` sets the `id` attribute, whereas `id=` and `realm=` set the tags that declare an ID
/// and a realm. `SUB` is a subscription's path, `␣` is a space, and `azurerm_x` is a made-up type.
#[test]
fn identity_comes_from_the_normalized_resource_id_or_the_tags() {
    let check = |table: &str| {
        check_identities(
            &table.replace("SUB", "/subscriptions/aaaaaaaa-2222-3333-4444-555555555555"),
        );
    };
    // The subscription, resource group, namespace and type segments are lowercased. Other names
    // keep their case.
    check(indoc! {"
        azurerm_x.x .id=/Subscriptions/AAAAAAAA-2222-3333-4444-555555555555/resourceGroups/RG => SUB/resourcegroups/rg
        azurerm_x.x .id=SUB/providers/A.B/Topics/T/Subscriptions/Billing => SUB/providers/a.b/topics/T/subscriptions/Billing
        azurerm_x.x .id=SUB/providers/A.B/Vms/V/providers/C.D/Locks/My␣L => SUB/providers/a.b/vms/V/providers/c.d/locks/My L
    "});
    // In a composite ID, each path is normalized and must be valid, and the first part must be a
    // path.
    check(indoc! {"
        azurerm_x.x .id=SUB/resourceGroups/A|SUB/resourceGroups/B|Logs => SUB/resourcegroups/a|SUB/resourcegroups/b|Logs
        azurerm_x.x .id=SUB/resourceGroups/A|SUB                       => unanchored-id by id
        azurerm_x.x .id=Logs|SUB/resourceGroups/A                      => unanchored-id by id
    "});
    // The subscription must be followed by pairs of type and name.
    check(indoc! {"
        azurerm_x.x .id=SUB                            => unanchored-id by id
        azurerm_x.x .id=SUB/resourceGroups             => unanchored-id by id
        azurerm_x.x .id=SUB/resourceGroups/            => unanchored-id by id
        azurerm_x.x .id=SUB/resourceGroups/a/providers => unanchored-id by id
    "});
    // A placeholder or trailing whitespace is rejected.
    check(indoc! {"
        azurerm_x.x .id=SUB/resourceGroups/{name} => unanchored-id by id
        azurerm_x.x .id=SUB/resourceGroups/a␣     => unanchored-id by id
    "});
    // The subscription must be a GUID, and not the all-zero one used in examples.
    check(indoc! {"
        azurerm_x.x .id=SUB5/resourceGroups/a => unanchored-id by id
        azurerm_x.x .id=/subscriptionsé/a     => unanchored-id by id
        azurerm_x.x .id=/subscriptions/00000000-0000-0000-0000-000000000000/a/b => unanchored-id by id
        azurerm_x.x .id=/subscriptions/xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx/a/b => unanchored-id by id
    "});
    // The state has no `id` at all.
    check(indoc! {"
        azurerm_x.x => no-id by id
    "});
    // Tags take precedence over the attribute. They can opt out, and a realm can't contain a slash.
    check(indoc! {"
        azurerm_x.x .id=SUB/a/b id=null             => opted-out-by-tag by opt-out-tag
        azurerm_x.x .id=SUB/a/b realm=a/b           => malformed-realm by realm
        azurerm_x.x .id=SUB/a/b id=Hub realm=Blue.1 => Hub in realm Blue.1
    "});
    // This type's ID is that of the task that it runs.
    check(indoc! {"
        azurerm_container_registry_task_schedule_run_now.x .id=SUB/a/b => foreign-id by foreign-id
    "});
    // These types configure part of another object, but their ID is still used.
    check(indoc! {"
        azurerm_subnet_nat_gateway_association.x .id=SUB/a/b       => SUB/a/b
        azurerm_storage_account_network_rules.x .id=SUB/a/b        => SUB/a/b
        azurerm_storage_account_customer_managed_key.x .id=SUB/a/b => SUB/a/b
        azurerm_signalr_service_network_acl.x .id=SUB/a/b          => SUB/a/b
        azurerm_web_app_active_slot.x .id=SUB/a/b                  => SUB/a/b
        azurerm_app_service_source_control.x .id=SUB/a/b           => SUB/a/b
        azurerm_eventgrid_partner_configuration.x .id=SUB/a/b      => SUB/a/b
    "});
}
