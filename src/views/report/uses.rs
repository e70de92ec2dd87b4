//! Formats links between stacks for `explain`, `graph` and the editor.
//!
//! A link means that an attribute of one resource (the user) contains the ID or name of an object
//! that another stack's resource (the owner) manages, as in `aws_instance.web uses aws_subnet.a in
//! subnet_id`. The ID or name itself isn't printed, because the attribute may be sensitive.

use gantrycd_analysis::Snapshot;
use gantrycd_claims::{Link, LinkEnd};
use gantrycd_identity::Address;
use gantrycd_inputs::state::{identity_json, merge_objects};
use gantrycd_language::eval::Location;
use serde_json::{Value, json};

/// The `kind` that distinguishes a link from other dependencies in JSON output.
const KIND: &str = "uses";

/// Returns the address at one end of a link, or `None` if it is in a repository whose details are
/// hidden.
pub(crate) fn end_address(end: &LinkEnd, snapshot: &Snapshot) -> Option<String> {
    match &end.block {
        Some(block) => Some(block.address.to_string()),
        None => snapshot.address_text(end.row()?),
    }
}

pub(crate) fn end_name(end: &LinkEnd, snapshot: &Snapshot) -> String {
    end_address(end, snapshot).unwrap_or_else(|| "a resource".to_owned())
}

/// Returns the location to show for one end of a link: its block's header, or its state file if it
/// has no block.
pub fn locate_end(end: &LinkEnd, snapshot: &Snapshot) -> Option<Location> {
    match end.block.as_ref().and_then(|block| block.location.clone()) {
        Some(location) => Some(snapshot.written_location(location)),
        None => snapshot.target_location(end.party),
    }
}

pub(super) fn end_json(end: &LinkEnd, snapshot: &Snapshot) -> Value {
    json!({ "stack": end.stack().name(), "address": end_address(end, snapshot) })
}

/// Describes a link as `USER uses OWNER in ATTRIBUTE`, without naming the stacks.
pub fn describe_link(link: &Link, snapshot: &Snapshot) -> String {
    format!(
        "{} {}",
        end_name(&link.user, snapshot),
        describe_use(link, snapshot)
    )
}

/// Describes a link as `uses OWNER in ATTRIBUTE`, for when the user is shown separately.
pub(crate) fn describe_use(link: &Link, snapshot: &Snapshot) -> String {
    let verb = link.confidence.verb();
    let owner = end_name(&link.owner, snapshot);
    format!(
        "{verb} {owner} {}",
        link.confidence.describe_attribute_use(&link.attribute)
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

/// Returns the same fields as [`dependency_object_json`](super::json::dependency_object_json), plus
/// `attribute` and the link's confidence as `grade`. The identity fields are null.
pub fn link_object_json(link: &Link, snapshot: &Snapshot) -> Value {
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
