//! The schema messages of Terraform's plugin protocol 6, which are converted to the protocol 5
//! types in the parent module.
//!
//! They need their own definitions because `is_write_only` moved from field 10 to field 11. Field
//! 10 now holds an attribute's nested type, which the probe ignores because it never sets such
//! attributes.

use prost::Message;

#[derive(Message)]
pub struct Block {
    #[prost(message, repeated, tag = 2)]
    attributes: Vec<Attribute>,
    #[prost(message, repeated, tag = 3)]
    blocks: Vec<NestedBlock>,
}

#[derive(Message)]
struct Attribute {
    #[prost(string, tag = 1)]
    name: String,
    #[prost(string, tag = 2)]
    value_type: String,
    #[prost(bool, tag = 4)]
    is_required: bool,
    #[prost(bool, tag = 5)]
    is_optional: bool,
    #[prost(bool, tag = 6)]
    is_computed: bool,
    #[prost(bool, tag = 7)]
    is_sensitive: bool,
    #[prost(bool, tag = 11)]
    is_write_only: bool,
}

#[derive(Message)]
struct NestedBlock {
    #[prost(string, tag = 1)]
    name: String,
    #[prost(message, required, tag = 2)]
    block: Block,
    #[prost(int32, tag = 3)]
    nesting: i32,
    #[prost(int64, tag = 4)]
    min_items: i64,
    #[prost(int64, tag = 5)]
    max_items: i64,
}

impl From<Block> for super::Block {
    fn from(block: Block) -> Self {
        let attributes = block.attributes.into_iter().map(|it| super::Attribute {
            name: it.name,
            value_type: it.value_type,
            is_required: it.is_required,
            is_optional: it.is_optional,
            is_computed: it.is_computed,
            is_sensitive: it.is_sensitive,
            is_write_only: it.is_write_only,
        });
        let blocks = block.blocks.into_iter().map(|it| super::NestedBlock {
            name: it.name,
            block: it.block.into(),
            nesting: it.nesting,
            min_items: it.min_items,
            max_items: it.max_items,
        });
        Self {
            attributes: attributes.collect(),
            blocks: blocks.collect(),
        }
    }
}
