//! Describes how a data source finds the object of a resource.

use std::collections::BTreeMap;

use serde::Deserialize;

/// The data source that has the same name as a resource type, and can replace it.
///
/// A lookup must find exactly one object. So `aws_api_gateway_rest_api` has none: its names can
/// repeat. A policy is found by its ARN, because AWS may have its own policy with that name.
#[derive(Deserialize)]
pub struct DataSourceType {
    /// The arguments that find the object, each with the argument of the resource that has its value.
    #[serde(default)]
    pub lookup: BTreeMap<String, String>,
    /// An argument that finds the object by its recorded id, if the resource lacks those of `lookup`.
    pub fallback: Option<(String, IdPart)>,
    /// The attributes that have the same value as those of the resource, separated by spaces. An
    /// equal name is not enough: the `id` of an IAM user differs between the resource and the data
    /// source.
    pub attributes: String,
}

#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum IdPart {
    Whole,
    /// The text after the last `/` or `:`.
    Last,
}
