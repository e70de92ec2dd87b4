//! The gRPC messages that Terraform exchanges with a provider, in plugin protocols 5 and 6, with
//! only the fields that the probe needs. The field numbers come from Terraform's `tfplugin5.proto`,
//! and [`v6`] has the messages whose layout differs in protocol 6.

mod v6;

use anyhow::Result;
use prost::Message;
use prost::bytes::Bytes;
use rmpv::Value as Packed;
use serde_json::Value as Json;

use crate::value::UNKNOWN;

#[derive(Clone, Copy)]
pub enum Protocol {
    V5,
    V6,
}

#[derive(Clone, Copy, Debug)]
pub enum Method {
    GetSchema,
    Configure,
    Validate,
    Plan,
}

impl Protocol {
    pub fn parse(version: &str) -> Option<Self> {
        match version {
            "5" => Some(Self::V5),
            "6" => Some(Self::V6),
            _ => None,
        }
    }

    /// Returns the gRPC path of a method.
    pub fn path(self, method: Method) -> &'static str {
        match (self, method) {
            (Self::V5, Method::GetSchema) => "/tfplugin5.Provider/GetSchema",
            (Self::V5, Method::Configure) => "/tfplugin5.Provider/Configure",
            (Self::V5, Method::Validate) => "/tfplugin5.Provider/ValidateResourceTypeConfig",
            (Self::V5, Method::Plan) => "/tfplugin5.Provider/PlanResourceChange",
            (Self::V6, Method::GetSchema) => "/tfplugin6.Provider/GetProviderSchema",
            (Self::V6, Method::Configure) => "/tfplugin6.Provider/ConfigureProvider",
            (Self::V6, Method::Validate) => "/tfplugin6.Provider/ValidateResourceConfig",
            (Self::V6, Method::Plan) => "/tfplugin6.Provider/PlanResourceChange",
        }
    }

    pub fn decode_block(self, schema: &Schema) -> Result<Block> {
        Ok(match self {
            Self::V5 => Block::decode(&*schema.block)?,
            Self::V6 => v6::Block::decode(&*schema.block)?.into(),
        })
    }
}

#[derive(Message)]
pub struct SchemaResponse {
    #[prost(message, required, tag = 1)]
    pub provider: Schema,
    #[prost(btree_map = "string, message", tag = 2)]
    pub resources: std::collections::BTreeMap<String, Schema>,
}

#[derive(Message, PartialEq)]
pub struct Schema {
    /// An encoded [`Block`]. A provider's schemas total many megabytes, so they are decoded on
    /// demand.
    #[prost(bytes = "bytes", tag = 2)]
    pub block: Bytes,
}

#[derive(Message)]
pub struct Block {
    #[prost(message, repeated, tag = 2)]
    pub attributes: Vec<Attribute>,
    #[prost(message, repeated, tag = 3)]
    pub blocks: Vec<NestedBlock>,
}

#[derive(Message)]
pub struct Attribute {
    #[prost(string, tag = 1)]
    pub name: String,
    /// The type as JSON, such as `["list","string"]`.
    #[prost(string, tag = 2)]
    pub value_type: String,
    #[prost(bool, tag = 4)]
    pub is_required: bool,
    #[prost(bool, tag = 5)]
    pub is_optional: bool,
    #[prost(bool, tag = 6)]
    pub is_computed: bool,
    #[prost(bool, tag = 7)]
    pub is_sensitive: bool,
    #[prost(bool, tag = 10)]
    pub is_write_only: bool,
}

#[derive(Message)]
pub struct NestedBlock {
    #[prost(string, tag = 1)]
    pub name: String,
    #[prost(message, required, tag = 2)]
    pub block: Block,
    /// The nesting mode, where 2 is a list and 3 is a set.
    #[prost(int32, tag = 3)]
    pub nesting: i32,
    #[prost(int64, tag = 4)]
    pub min_items: i64,
    #[prost(int64, tag = 5)]
    pub max_items: i64,
}

/// The request for both `Configure` and `ValidateResourceTypeConfig`, which have the same layout.
/// `name` is Terraform's version in the former, and the resource type in the latter.
#[derive(Message)]
pub struct ConfigRequest {
    #[prost(string, tag = 1)]
    pub name: String,
    #[prost(message, required, tag = 2)]
    pub config: DynamicValue,
}

#[derive(Message)]
pub struct ConfigResponse {
    #[prost(message, repeated, tag = 1)]
    pub diagnostics: Vec<Diagnostic>,
}

#[derive(Message)]
pub struct PlanRequest {
    #[prost(string, tag = 1)]
    pub type_name: String,
    #[prost(message, required, tag = 2)]
    pub prior_state: DynamicValue,
    #[prost(message, required, tag = 3)]
    pub proposed_state: DynamicValue,
    #[prost(message, required, tag = 4)]
    pub config: DynamicValue,
}

#[derive(Message)]
pub struct PlanResponse {
    #[prost(message, required, tag = 1)]
    pub planned_state: DynamicValue,
    #[prost(message, repeated, tag = 2)]
    pub requires_replace: Vec<AttributePath>,
    #[prost(message, repeated, tag = 4)]
    pub diagnostics: Vec<Diagnostic>,
}

#[derive(Message)]
pub struct Diagnostic {
    #[prost(int32, tag = 1)]
    severity: i32,
    #[prost(string, tag = 2)]
    summary: String,
    #[prost(string, tag = 3)]
    detail: String,
    #[prost(message, required, tag = 4)]
    pub attribute: AttributePath,
}

impl Diagnostic {
    /// Whether the severity is `ERROR` (1), as opposed to `WARNING` (2).
    pub fn is_error(&self) -> bool {
        self.severity == 1
    }

    pub fn text(&self) -> String {
        format!("{} {}", self.summary, self.detail)
    }
}

#[derive(Message)]
pub struct AttributePath {
    #[prost(message, repeated, tag = 1)]
    steps: Vec<Step>,
}

#[derive(Message)]
struct Step {
    #[prost(string, optional, tag = 1)]
    attribute_name: Option<String>,
}

impl AttributePath {
    /// Returns the dotted path without indices, such as `boot_disk.size`.
    pub fn dotted(&self) -> String {
        let steps = self.steps.iter();
        Vec::from_iter(steps.filter_map(|step| step.attribute_name.as_deref())).join(".")
    }
}

/// A Terraform value encoded as MessagePack.
#[derive(Message)]
pub struct DynamicValue {
    #[prost(bytes = "vec", tag = 1)]
    msgpack: Vec<u8>,
}

impl DynamicValue {
    pub fn from_json(value: &Json) -> Result<Self> {
        let mut msgpack = Vec::new();
        rmpv::encode::write_value(&mut msgpack, &pack(value))?;
        Ok(Self { msgpack })
    }

    pub fn to_json(&self) -> Result<Json> {
        Ok(unpack(rmpv::decode::read_value(&mut &self.msgpack[..])?))
    }
}

/// Converts JSON to MessagePack, where Terraform represents an unknown value as an extension type.
fn pack(value: &Json) -> Packed {
    match value {
        Json::Null => Packed::Nil,
        Json::Bool(switch) => Packed::from(*switch),
        Json::Number(number) => match number.as_i64() {
            Some(integer) => integer.into(),
            None => number.as_f64().map_or(Packed::Nil, Packed::from),
        },
        Json::String(text) if text == UNKNOWN => Packed::Ext(0, vec![0]),
        Json::String(text) => text.as_str().into(),
        Json::Array(items) => items.iter().map(pack).collect(),
        Json::Object(fields) => {
            let fields = fields.iter();
            let fields = fields.map(|(name, field)| (name.as_str().into(), pack(field)));
            Packed::Map(fields.collect())
        }
    }
}

fn unpack(value: Packed) -> Json {
    match value {
        Packed::Nil | Packed::Binary(_) => Json::Null,
        Packed::Boolean(switch) => switch.into(),
        Packed::Integer(integer) => integer.as_i64().into(),
        Packed::F32(number) => number.into(),
        Packed::F64(number) => number.into(),
        Packed::String(text) => text.into_str().into(),
        Packed::Array(items) => items.into_iter().map(unpack).collect(),
        Packed::Map(fields) => fields
            .into_iter()
            .filter_map(|(name, field)| Some((name.as_str()?.to_owned(), unpack(field))))
            .collect(),
        Packed::Ext(..) => UNKNOWN.into(),
    }
}
