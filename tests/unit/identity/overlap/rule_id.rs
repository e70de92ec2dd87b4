//! Tests for looking up overlap rules, which describe how different resources can conflict. For
//! example, a route table's inline `route` list conflicts with separate route resources, its
//! children.

use gantrycd_identity::ResourceType;
use gantrycd_identity::internals::TABLES;
use gantrycd_identity::overlap::RuleId;

/// AWS and Azure both call the inline list `route`, and their route resources must not be mixed up.
#[test]
fn inline_routes_conflict_only_with_the_route_resource_of_the_same_provider() {
    for (list, child) in [
        ("aws_route_table", "aws_route"),
        ("azurerm_route_table", "azurerm_route"),
    ] {
        let mut rules = ResourceType::find(list).keys.rules.iter();
        let routes = rules.find(|id| id.rule().list == Some("route")).unwrap();
        assert_eq!(Vec::from_iter(routes.child_types()), [child]);
    }
}

/// A stable ID identifies a rule across releases. The role is the part that the resource plays in a
/// conflict, such as list or child.
#[test]
fn every_conflict_rule_can_be_looked_up_by_its_stable_id() {
    for id in TABLES.iter().flat_map(|table| table.load_rules()) {
        let (rule, found) = (id.rule(), RuleId::from_stable_id(id.stable_id()));
        let found = found.unwrap().rule();
        assert_eq!(
            (&found.resource_type, found.role),
            (&rule.resource_type, rule.role)
        );
    }
}
