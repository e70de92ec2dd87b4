//! Tests for deriving the identity of Azure resources from their IDs and tags. An ID is
//! *unanchored* if it isn't known to name exactly one object, and *foreign* if it belongs to
//! another object.

use gantrycd_support::fixture::check_identities;
use indoc::indoc;

/// Each line is a resource instance in the fixture format, and then its identity or `REASON by
/// RULE`. `.id` is the ID attribute, `id` and `realm` are our tags, and `SUB` is a subscription's
/// path.
#[test]
fn identity_comes_from_the_normalized_resource_id_or_the_tags() {
    let table = indoc! {"
        azurerm_x.x .id=/Subscriptions/AAAAAAAA-2222-3333-4444-555555555555/resourceGroups/RG => SUB/resourcegroups/rg
        azurerm_x.x .id=SUB/providers/A.B/Topics/T/Subscriptions/Billing => SUB/providers/a.b/topics/T/subscriptions/Billing
        azurerm_x.x .id=SUB/providers/A.B/Vms/V/providers/C.D/Locks/My␣L => SUB/providers/a.b/vms/V/providers/c.d/locks/My L
        azurerm_x.x .id=SUB/resourceGroups/A|SUB/resourceGroups/B|Logs   => SUB/resourcegroups/a|SUB/resourcegroups/b|Logs
        azurerm_x.x .id=SUB/resourceGroups/A|SUB       => unanchored-id by id
        azurerm_x.x .id=Logs|SUB/resourceGroups/A      => unanchored-id by id
        azurerm_x.x .id=SUB                            => unanchored-id by id
        azurerm_x.x .id=SUB/resourceGroups             => unanchored-id by id
        azurerm_x.x .id=SUB/resourceGroups/            => unanchored-id by id
        azurerm_x.x .id=SUB/resourceGroups/a/providers => unanchored-id by id
        azurerm_x.x .id=SUB/resourceGroups/{name}      => unanchored-id by id
        azurerm_x.x .id=SUB/resourceGroups/a␣          => unanchored-id by id
        azurerm_x.x .id=SUB5/resourceGroups/a          => unanchored-id by id
        azurerm_x.x .id=/subscriptionsé/a              => unanchored-id by id
        azurerm_x.x .id=/subscriptions/00000000-0000-0000-0000-000000000000/a/b => unanchored-id by id
        azurerm_x.x .id=/subscriptions/xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx/a/b => unanchored-id by id
        azurerm_x.x                                    => no-id by id
        azurerm_x.x .id=SUB/a/b id=null                => opted-out-by-tag by opt-out-tag
        azurerm_x.x .id=SUB/a/b realm=a/b              => malformed-realm by realm
        azurerm_x.x .id=SUB/a/b id=Hub realm=Blue.1    => Hub in realm Blue.1
        azurerm_container_registry_task_schedule_run_now.x .id=SUB/a/b => foreign-id by foreign-id
        azurerm_subnet_nat_gateway_association.x .id=SUB/a/b           => SUB/a/b
        azurerm_storage_account_network_rules.x .id=SUB/a/b            => SUB/a/b
        azurerm_storage_account_customer_managed_key.x .id=SUB/a/b     => SUB/a/b
        azurerm_signalr_service_network_acl.x .id=SUB/a/b              => SUB/a/b
        azurerm_web_app_active_slot.x .id=SUB/a/b                      => SUB/a/b
        azurerm_app_service_source_control.x .id=SUB/a/b               => SUB/a/b
        azurerm_eventgrid_partner_configuration.x .id=SUB/a/b          => SUB/a/b
    "};
    check_identities(&table.replace("SUB", "/subscriptions/aaaaaaaa-2222-3333-4444-555555555555"));
}
