//! Limits, text, files and the cache. These modules know nothing about Terraform.

pub mod cache;
pub mod files;
pub mod lazy_list;
pub mod limits;
pub mod pool;
pub mod text;
pub mod versions;
pub mod work;
