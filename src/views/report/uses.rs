//! The links between stacks, as `explain`, `graph` and the editor print them.
//!
//! A link is printed without its id or name, because the attribute of the user can be sensitive.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Link, LinkEnd};
use gantrycd_identity::Address;
use gantrycd_inputs::state::{identity_json, merge_objects};
use gantrycd_language::eval::Location;
use serde_json::{Value, json};

/// The kind of a dependency that is a link.
const KIND: &str = "uses";

/// Returns the address at one end of a link. Returns `None` in a hidden repository.
pub(crate) fn end_address(end: &LinkEnd, snapshot: &Snapshot) -> Option<String> {
    match &end.block {
        Some(block) => Some(block.address.to_string()),
        None => snapshot.address_text(end.row()?),
    }
}

pub(crate) fn end_name(end: &LinkEnd, snapshot: &Snapshot) -> String {
    end_address(end, snapshot).unwrap_or_else(|| "a resource".to_owned())
}

/// The header of its block, or else its state.
pub(crate) fn locate_end(end: &LinkEnd, snapshot: &Snapshot) -> Option<Location> {
    match end.block.as_ref().and_then(|block| block.location.clone()) {
        Some(location) => Some(snapshot.written_location(location)),
        None => snapshot.target_location(end.party),
    }
}

pub(super) fn end_json(end: &LinkEnd, snapshot: &Snapshot) -> Value {
    json!({ "stack": end.stack().name(), "address": end_address(end, snapshot) })
}

/// `USER uses OWNER in ATTRIBUTE`, without the stacks.
pub(crate) fn describe_link(link: &Link, snapshot: &Snapshot) -> String {
    format!(
        "{} {}",
        end_name(&link.user, snapshot),
        describe_use(link, snapshot)
    )
}

/// `uses OWNER in ATTRIBUTE`
pub(crate) fn describe_use(link: &Link, snapshot: &Snapshot) -> String {
    let verb = link.confidence.verb();
    let owner = end_name(&link.owner, snapshot);
    format!(
        "{verb} {owner} {}",
        link.confidence.describe_place(&link.attribute)
    )
}

pub(super) fn link_json(link: &Link, snapshot: &Snapshot) -> Value {
    json!({
        "kind": KIND,
        "grade": link.confidence.as_str(),
        "reader": end_json(&link.user, snapshot),
        "owner": end_json(&link.owner, snapshot),
        "attribute": link.attribute,
    })
}

/// The fields of [`dependency_object_json`](super::json::dependency_object_json), the attribute
/// and the grade.
pub(crate) fn link_object_json(link: &Link, snapshot: &Snapshot) -> Value {
    let owner = match link.owner.row() {
        _ if link.owner.stack().is_elsewhere() => None,
        Some(row) => Some(snapshot.address(row).clone()),
        None => Address::parse(&end_name(&link.owner, snapshot)),
    };
    let fields = json!({
        "kind": KIND,
        "grade": link.confidence.as_str(),
        "type": owner.map(|address| address.resource_type),
        "attribute": link.attribute,
    });
    merge_objects([fields, identity_json(None)])
}
