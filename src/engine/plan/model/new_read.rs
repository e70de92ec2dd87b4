//! Describes a lookup that appears in a stack's configuration but isn't recorded in its state.
//!
//! For example, the user adds `data "aws_iam_role" "ci" { name = "ci" }`. No state reflects this
//! dependency yet, but the stack's plan will fail if another stack destroys the role.

use std::fmt;

use arcstr::ArcStr;
use gantrycd_identity::{Address, Mode, ModulePath, ResourceType};
use gantrycd_inputs::config::MergedBlock;
use gantrycd_inputs::project::{NodeId, ResourceId, RowId, StackInput};
use serde::{Deserialize, Serialize};

use super::uncertainty::Uncertainty;

/// A new or edited data source, or an ephemeral resource, that looks up one object by name or ID.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct NewRead {
    /// The block's address. Ephemeral resources use `Mode::Data` here.
    pub address: Address,
    pub block: ReadingBlock,
    /// The row that records which object the data source read before the edit.
    pub previous: Option<RowId>,
    pub name: ArcStr,
    /// The ID that an object with this name would have, if the scope (such as the account) is
    /// known. Generated parts are written as `?`.
    pub id: Option<ArcStr>,
    /// Whether the name comes from another stack's output, and therefore changes along with it.
    pub(crate) follows_output: bool,
    /// Why the block may not have an instance at all.
    pub uncertainty: Option<Uncertainty>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum ReadingBlock {
    Data(ResourceId),
    /// An ephemeral resource, identified by its module and its index among that module's
    /// `ephemeral` blocks.
    Ephemeral(NodeId, usize),
}

impl NewRead {
    pub fn object_type(&self) -> &str {
        let own = self.address.resource_type.as_str();
        ResourceType::find(own)
            .reads
            .map_or(own, |(object_type, _)| object_type)
    }

    pub fn asks_for(&self, resource_type: &str, id: &str) -> bool {
        let known = ResourceType::find(resource_type);
        let has_id = |wanted: &ArcStr| {
            wanted == id
                || *wanted != self.name && known.to_lookup_id(wanted) == known.to_lookup_id(id)
        };
        !self.follows_output
            && self.object_type() == resource_type
            && self.id.as_ref().is_some_and(has_id)
    }
}

/// Formats the address the way Terraform prints it.
impl fmt::Display for NewRead {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.block.data_source().is_some() {
            return write!(f, "{}", self.address);
        }
        if !self.address.module.steps().is_empty() {
            write!(f, "{}.", self.address.module)?;
        }
        let rest = Address {
            module: ModulePath::default(),
            mode: Mode::Managed,
            ..self.address.clone()
        };
        write!(f, "ephemeral.{rest}")
    }
}

impl ReadingBlock {
    pub fn data_source(self) -> Option<ResourceId> {
        match self {
            Self::Data(id) => Some(id),
            Self::Ephemeral(..) => None,
        }
    }

    pub fn node(self) -> NodeId {
        match self {
            Self::Data(id) => id.module_node,
            Self::Ephemeral(node, _) => node,
        }
    }

    pub fn find(self, stack: &StackInput) -> &MergedBlock {
        match self {
            Self::Data(id) => stack.resource(id),
            Self::Ephemeral(node, position) => &stack.node_module(node).ephemeral_blocks[position],
        }
    }
}
