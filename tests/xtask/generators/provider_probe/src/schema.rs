//! Extends the schema messages in [`crate::protocol`] with lookups by dotted path, such as
//! `boot_disk.size`, and with methods that build JSON values matching a resource type's schema.

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::protocol::{Attribute, Block, NestedBlock};
use crate::value;

// Values of `NestedBlock::nesting` in the plugin protocol.
const LIST_NESTING: i32 = 2;
const SET_NESTING: i32 = 3;

/// The type of an argument, or of its elements.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Scalar {
    Text,
    Number,
    /// A boolean.
    Switch,
}

/// The type of an argument that the probe can change: a scalar, or a list or set of scalars.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Kind {
    pub scalar: Scalar,
    pub is_list: bool,
}

impl Attribute {
    /// Returns the attribute's type, or `None` if it is read-only or has a type that the probe
    /// doesn't change, such as a map or object.
    pub fn kind(&self) -> Option<Kind> {
        let (scalar, is_list) = match self.value_type.as_str() {
            r#""string""# => (Scalar::Text, false),
            r#""number""# => (Scalar::Number, false),
            r#""bool""# => (Scalar::Switch, false),
            r#"["list","string"]"# | r#"["set","string"]"# => (Scalar::Text, true),
            r#"["list","number"]"# | r#"["set","number"]"# => (Scalar::Number, true),
            _ => return None,
        };
        (self.is_required || self.is_optional).then_some(Kind { scalar, is_list })
    }
}

impl NestedBlock {
    pub fn is_list(&self) -> bool {
        self.nesting == LIST_NESTING
    }

    /// Whether the blocks form a list or a set. Almost the only block that doesn't is `timeouts`.
    pub fn is_sequence(&self) -> bool {
        matches!(self.nesting, LIST_NESTING | SET_NESTING)
    }
}

impl Block {
    /// Finds the list or set of blocks at `path`.
    pub fn nested(&self, path: &str) -> Option<&NestedBlock> {
        let (parent, name) = value::split(path);
        let mut blocks = self.block(parent)?.blocks.iter();
        blocks.find(|nested| nested.name == name && nested.is_sequence())
    }

    /// Returns the schema of the block at `path`, where `""` is this block itself.
    pub fn block(&self, path: &str) -> Option<&Block> {
        match path {
            "" => Some(self),
            _ => Some(&self.nested(path)?.block),
        }
    }

    pub fn attribute(&self, path: &str) -> Option<&Attribute> {
        let (block, name) = value::split(path);
        let mut attributes = self.block(block)?.attributes.iter();
        attributes.find(|attribute| attribute.name == name)
    }

    /// Returns the directly nested blocks that form a list or set.
    pub fn sequences(&self) -> impl Iterator<Item = &NestedBlock> {
        self.blocks.iter().filter(|nested| nested.is_sequence())
    }

    /// Returns `""` for this block, followed by the paths of its nested blocks up to two levels
    /// deep.
    pub fn block_paths(&self) -> Vec<String> {
        let mut paths = vec![String::new()];
        for outer in self.sequences() {
            paths.push(outer.name.clone());
            let inner = outer.block.sequences();
            paths.extend(inner.map(|inner| value::join(&outer.name, &inner.name)));
        }
        paths
    }

    /// Returns the value of this block when nothing is set in it.
    pub fn empty_value(&self) -> Json {
        let attributes = self.attributes.iter();
        let attributes = attributes.map(|attribute| (attribute.name.clone(), Json::Null));
        let blocks = self.blocks.iter().map(|nested| {
            let value = nested.is_sequence().then(|| json!([]));
            (nested.name.clone(), value.into())
        });
        attributes.chain(blocks).collect()
    }

    /// Builds the proposed new state as Terraform does: the configuration, with prior values for
    /// the computed attributes that it omits.
    pub fn propose(&self, prior: &Json, config: &Json) -> Json {
        let mut proposed = config.clone();
        for attribute in &self.attributes {
            if attribute.is_computed && config[&attribute.name].is_null() {
                proposed[&attribute.name] = prior[&attribute.name].clone();
            }
        }
        for nested in self.sequences() {
            let blocks = proposed[&nested.name].as_array_mut().into_iter().flatten();
            for (index, block) in blocks.enumerate() {
                *block = nested.block.propose(&prior[&nested.name][index], block);
            }
        }
        proposed
    }

    /// Removes null blocks from a planned state, since real state represents absent blocks as an
    /// empty list.
    pub fn drop_null_blocks(&self, state: &mut Json) {
        for nested in self.sequences() {
            let blocks = state[&nested.name].take();
            let mut blocks = value::elements(&blocks).to_vec();
            blocks.retain(Json::is_object);
            for block in &mut blocks {
                nested.block.drop_null_blocks(block);
            }
            state[&nested.name] = blocks.into();
        }
    }
}
