//! The data sources that can replace the most used resource types.
//!
//! A lookup must find exactly one object. So the table lacks `aws_api_gateway_rest_api`, whose names
//! can repeat. It finds a policy by its ARN, because AWS may have its own policy with that name.

use std::sync::LazyLock;

use rustc_hash::FxHashMap;

use crate::identity::DataSourceType;

pub(super) static DATA_SOURCES: LazyLock<FxHashMap<&str, DataSourceType>> = LazyLock::new(|| {
    serde_json::from_str(include_str!("data-sources.json")).expect("the table ships with the build")
});
