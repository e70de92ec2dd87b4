//! Reads each resource type's arguments from the AWS provider's schema, so that the import
//! recorders know which are optional, which hold secrets, and which `ignore_changes` can address.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;
use serde_json::Value as Json;

use crate::tools::provider::cloud::Cloud;

/// Arguments that we treat as secrets although the schema doesn't mark them as sensitive. The
/// provider uploads them together with the private key, so changing one overwrites the certificate.
const UNMARKED_SECRETS: [&str; 2] = [
    "aws_acm_certificate.certificate_body",
    "aws_acm_certificate.certificate_chain",
];

/// Sensitive arguments that we don't treat as secrets, because they only authorize a request and
/// AWS doesn't store them.
const REQUEST_TOKENS: [&str; 2] = [
    "aws_s3_bucket_object_lock_configuration.token",
    "aws_s3_bucket_replication_configuration.token",
];

/// The output of `providers schema -json`.
#[derive(Deserialize)]
pub struct Schemas {
    provider_schemas: BTreeMap<String, ProviderSchema>,
}

#[derive(Deserialize)]
struct ProviderSchema {
    resource_schemas: BTreeMap<String, NestedBlock>,
}

/// A nested block's schema. A resource type's schema has the same shape, but only sets `block`.
#[derive(Deserialize)]
struct NestedBlock {
    block: Block,
    #[serde(default)]
    nesting_mode: String,
    #[serde(default)]
    min_items: u32,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Block {
    attributes: BTreeMap<String, Attribute>,
    block_types: BTreeMap<String, NestedBlock>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Attribute {
    r#type: Json,
    required: bool,
    optional: bool,
    sensitive: bool,
    write_only: bool,
}

/// An argument of a resource, or of one of its nested blocks.
pub struct Argument {
    /// The argument's dotted path without indices, such as `access_config.authentication_mode`.
    pub path: String,
    /// Whether every resource of this type must set the argument.
    pub is_required: bool,
    pub is_map: bool,
    /// Whether changing the argument writes a secret.
    pub is_secret: bool,
}

impl Schemas {
    pub fn read(cloud: &Cloud, stack: &Path) -> Self {
        serde_json::from_str(&cloud.run(stack, &["providers", "schema", "-json"])).unwrap()
    }

    /// Lists a type's arguments, including those in nested blocks. Plans never show write-only
    /// arguments, so each of those is represented by its `_wo_version` argument instead.
    pub fn list_arguments(&self, resource_type: &str) -> Vec<Argument> {
        let Some(block) = self.find_block(resource_type) else {
            // `terraform_data` is built in, so it has no provider schema. It has no secrets either.
            return Vec::new();
        };
        let mut arguments = block.list_arguments("", true);
        for argument in &mut arguments {
            let name = format!("{resource_type}.{}", argument.path);
            argument.is_secret |= UNMARKED_SECRETS.contains(&&*name);
            argument.is_secret &= !REQUEST_TOKENS.contains(&&*name);
        }
        arguments
    }

    /// Whether every block along `path` is a list, which `ignore_changes` needs in order to address
    /// something inside it.
    pub fn is_block_list(&self, resource_type: &str, path: &str) -> bool {
        let mut block = self.find_block(resource_type).expect(resource_type);
        for name in path.split('.') {
            match block.block_types.get(name) {
                Some(nested) if nested.nesting_mode == "list" => block = &nested.block,
                _ => return false,
            }
        }
        true
    }

    fn find_block(&self, resource_type: &str) -> Option<&Block> {
        let mut providers = self.provider_schemas.values();
        let schema = providers.find_map(|provider| provider.resource_schemas.get(resource_type));
        schema.map(|schema| &schema.block)
    }
}

impl Block {
    /// Lists the arguments in this block and below it. `prefix` is the block's path with a trailing
    /// dot, and `is_required` says whether every resource must contain the block.
    fn list_arguments(&self, prefix: &str, is_required: bool) -> Vec<Argument> {
        let mut arguments = Vec::new();
        for (name, attribute) in &self.attributes {
            if (attribute.required || attribute.optional) && !attribute.write_only {
                arguments.push(Argument {
                    path: format!("{prefix}{name}"),
                    is_required: is_required && attribute.required,
                    is_map: attribute.r#type[0] == "map",
                    is_secret: attribute.sensitive || name.ends_with("_wo_version"),
                });
            }
        }
        for (name, nested) in &self.block_types {
            let prefix = format!("{prefix}{name}.");
            let is_required = is_required && nested.min_items > 0;
            arguments.extend(nested.block.list_arguments(&prefix, is_required));
        }
        arguments
    }
}
