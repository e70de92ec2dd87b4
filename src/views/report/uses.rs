//! The uses between stacks, as `explain` and `graph` print them.
//!
//! A use is printed without its id, because the attribute of the user can be sensitive.

use serde_json::{Value, json};

use crate::engine::analysis::Snapshot;
use crate::engine::claims::IdUse;
use crate::inputs::state::{identity_json, merge_objects};

use super::json::row_name_json;
use super::name_in_stack;

/// The kind of a dependency that is a use.
const KIND: &str = "uses";

impl IdUse {
    /// `USER uses OWNER in ATTRIBUTE`, without the stacks.
    pub(crate) fn describe(&self, snapshot: &Snapshot) -> String {
        let [user, owner] = [self.user, self.owner].map(|it| name_in_stack(snapshot, it.into()));
        format!("{user} uses {owner} in {}", self.attribute)
    }

    pub(super) fn to_json(&self, snapshot: &Snapshot) -> Value {
        json!({
            "kind": KIND,
            "reader": row_name_json(snapshot, self.user),
            "owner": row_name_json(snapshot, self.owner),
            "attribute": self.attribute,
        })
    }

    /// The fields of [`dependency_object_json`](super::json::dependency_object_json), and the attribute.
    pub(crate) fn object_json(&self, snapshot: &Snapshot) -> Value {
        let owner = (!self.owner.stack.is_elsewhere()).then(|| snapshot.address(self.owner));
        let fields = json!({
            "kind": KIND,
            "type": owner.map(|address| &address.resource_type),
            "attribute": self.attribute,
        });
        merge_objects([fields, identity_json(None)])
    }
}
