//! Reads state from the `s3` backend without running Terraform or OpenTofu, including finding the
//! user's AWS credentials.
//!
//! The reqsign crate signs requests and obtains temporary keys from STS and SSO. Its default
//! credential chain differs from Terraform's and OpenTofu's, so [`login`] chooses the credential
//! source instead.

mod bucket;
mod endpoints;
mod library;
mod listing;
mod login;
mod profiles;
mod session;

pub(super) use bucket::S3Bucket;
pub(crate) use listing::SharedBuckets;

/// The `s3` backend arguments that we recognize. If any other is set, Terraform or OpenTofu has to
/// read the state.
pub(super) const ARGUMENTS: &[&str] = &[
    "access_key",
    "allowed_account_ids",
    "assume_role",
    "assume_role_with_web_identity",
    "bucket",
    "encrypt",
    "endpoint",
    "endpoints",
    "external_id",
    "forbidden_account_ids",
    "force_path_style",
    "key",
    "profile",
    "region",
    "role_arn",
    "secret_key",
    "session_name",
    "shared_config_files",
    "shared_credentials_file",
    "shared_credentials_files",
    "sse_customer_key",
    "sts_endpoint",
    "sts_region",
    "token",
    "use_dualstack_endpoint",
    "use_fips_endpoint",
    "use_path_style",
    "workspace_key_prefix",
];

/// Further `s3` arguments that we recognize, which affect neither the state's location nor the
/// credentials.
pub(crate) const IRRELEVANT_ARGUMENTS: &[&str] = &[
    "acl",
    "dynamodb_endpoint",
    "dynamodb_table",
    "iam_endpoint",
    "kms_key_id",
    "lock_tags",
    "max_retries",
    "retry_mode",
    "skip_credentials_validation",
    "skip_metadata_api_check",
    "skip_region_validation",
    "skip_requesting_account_id",
    "skip_s3_checksum",
    "state_tags",
    "use_lockfile",
];
