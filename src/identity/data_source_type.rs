//! Describes how a data source looks up the object that a resource of the same type manages.
//!
//! When two stacks manage one object, one of them can often read it instead, by turning its
//! `resource` block into a `data` block. These entries in the resource type tables say which
//! arguments that lookup needs, and which attributes keep their values.

use std::collections::BTreeMap;

use serde::Deserialize;

/// A data source that has the same name as a resource type and can be used instead of it.
///
/// The lookup must find exactly one object. `aws_api_gateway_rest_api` therefore has no entry,
/// because its names aren't unique, and a policy is looked up by ARN, because an AWS-managed policy
/// may have the same name.
#[derive(Deserialize)]
pub struct DataSourceType {
    /// Maps each of the data source's lookup arguments to the resource argument that supplies its
    /// value.
    #[serde(default)]
    pub lookup: BTreeMap<String, String>,
    /// An argument that looks the object up by all or part of its ID in the state. It is used if
    /// the resource doesn't set the arguments in `lookup`.
    pub fallback: Option<(String, IdPart)>,
    /// A space-separated list of the attributes that have the same value in the data source as in
    /// the resource. Having the same name isn't enough: an IAM user's `id`, for example, differs
    /// between the two.
    pub attributes: String,
}

/// How much of an ID to pass to a data source.
#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum IdPart {
    Whole,
    /// The text after the last `/` or `:`.
    Last,
}
