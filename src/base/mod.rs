//! Limits, text, files and the cache. These modules know nothing about Terraform.

pub(crate) mod cache;
pub(crate) mod durations;
pub(crate) mod files;
pub(crate) mod lazy_list;
pub mod limits;
pub(crate) mod pool;
pub mod text;
pub(crate) mod work;
