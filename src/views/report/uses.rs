//! The links between stacks, as `explain`, `graph` and the editor print them.
//!
//! A link is printed without its id or name, because the attribute of the user can be sensitive.

use serde_json::{Value, json};

use crate::engine::analysis::Snapshot;
use crate::engine::claims::{Grade, Link, LinkEnd};
use crate::identity::Address;
use crate::inputs::state::{identity_json, merge_objects};
use crate::language::eval::Location;

/// The kind of a dependency that is a link.
const KIND: &str = "uses";

impl LinkEnd {
    /// `None` in a hidden repository.
    pub(crate) fn address(&self, snapshot: &Snapshot) -> Option<String> {
        match &self.block {
            Some(block) => Some(block.address.to_string()),
            None => snapshot.address_text(self.row()?),
        }
    }

    pub(crate) fn name(&self, snapshot: &Snapshot) -> String {
        self.address(snapshot)
            .unwrap_or_else(|| "a resource".to_owned())
    }

    /// The header of its block, or else its state.
    pub(crate) fn location(&self, snapshot: &Snapshot) -> Option<Location> {
        match self.block.as_ref().and_then(|block| block.location.clone()) {
            Some(location) => Some(snapshot.written_location(location)),
            None => snapshot.target_location(self.party),
        }
    }

    pub(super) fn to_json(&self, snapshot: &Snapshot) -> Value {
        json!({ "stack": self.stack().name(), "address": self.address(snapshot) })
    }
}

impl Grade {
    pub(crate) fn verb(self) -> &'static str {
        if self.is_possible() {
            "may use"
        } else {
            "uses"
        }
    }

    /// The words before an attribute.
    pub(crate) fn preposition(self) -> &'static str {
        match self {
            Self::Named => "by name in",
            Self::Proven | Self::Possible(_) => "in",
        }
    }
}

impl Link {
    /// `USER uses OWNER in ATTRIBUTE`, without the stacks.
    pub(crate) fn describe(&self, snapshot: &Snapshot) -> String {
        format!(
            "{} {}",
            self.user.name(snapshot),
            self.describe_use(snapshot)
        )
    }

    /// `uses OWNER in ATTRIBUTE`
    pub(crate) fn describe_use(&self, snapshot: &Snapshot) -> String {
        let (verb, owner) = (self.grade.verb(), self.owner.name(snapshot));
        format!(
            "{verb} {owner} {} {}",
            self.grade.preposition(),
            self.attribute
        )
    }

    pub(super) fn to_json(&self, snapshot: &Snapshot) -> Value {
        json!({
            "kind": KIND,
            "grade": self.grade.as_str(),
            "reader": self.user.to_json(snapshot),
            "owner": self.owner.to_json(snapshot),
            "attribute": self.attribute,
        })
    }

    /// The fields of [`dependency_object_json`](super::json::dependency_object_json), the attribute
    /// and the grade.
    pub(crate) fn object_json(&self, snapshot: &Snapshot) -> Value {
        let owner = match self.owner.row() {
            _ if self.owner.stack().is_elsewhere() => None,
            Some(row) => Some(snapshot.address(row).clone()),
            None => Address::parse(&self.owner.name(snapshot)),
        };
        let fields = json!({
            "kind": KIND,
            "grade": self.grade.as_str(),
            "type": owner.map(|address| address.resource_type),
            "attribute": self.attribute,
        });
        merge_objects([fields, identity_json(None)])
    }
}
