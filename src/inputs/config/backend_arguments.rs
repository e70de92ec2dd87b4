//! Lists the arguments that each state backend accepts in Terraform or OpenTofu, and recognizes the
//! ones that contain secrets.
//!
//! `terraform init` rejects a backend file (`-backend-config=FILE`) that sets an unknown argument.
//! Project setup relies on this to tell backend files from variable files, which have the same
//! syntax. The list is also used to validate the backend arguments in our own settings.

use std::collections::BTreeSet;

use gantrycd_base::text::secrets::is_secret_name;

/// Each backend type, with the space-separated names of its arguments.
const ARGUMENTS: &[(&str, &str)] = &[
    (
        "azurerm",
        "access_key ado_pipeline_service_connection_id ado_service_connection_id \
         client_certificate client_certificate_password client_certificate_path client_id \
         client_id_file_path client_secret client_secret_file_path container_name \
         customer_provided_key encryption_scope endpoint environment key lookup_blob_endpoint \
         metadata_host msi_endpoint oidc_request_token oidc_request_url oidc_token \
         oidc_token_file_path resource_group_name sas_token snapshot storage_account_name \
         subscription_id tenant_id timeout_seconds use_aks_workload_identity use_azuread_auth \
         use_cli use_microsoft_graph use_msi use_oidc",
    ),
    (
        "consul",
        "access_token address ca_file cert_file datacenter gzip http_auth key_file lock path \
         scheme",
    ),
    (
        "cos",
        "accelerate acl assume_role bucket cam_role_name domain encrypt endpoint key prefix \
         profile region secret_id secret_key security_token shared_credentials_dir",
    ),
    (
        "gcs",
        "access_token bucket credentials encryption_key impersonate_service_account \
         impersonate_service_account_delegates kms_encryption_key prefix project region \
         storage_custom_endpoint universe_domain",
    ),
    (
        "http",
        "address client_ca_certificate_pem client_certificate_pem client_private_key_pem headers \
         lock_address lock_method password retry_max retry_wait_max retry_wait_min \
         skip_cert_verification unlock_address unlock_method update_method username",
    ),
    (
        "kubernetes",
        "client_certificate client_key cluster_ca_certificate config_context \
         config_context_auth_info config_context_cluster config_path config_paths exec host \
         in_cluster_config insecure labels load_config_file namespace password proxy_url \
         secret_suffix token username",
    ),
    (
        "oci",
        "auth bucket config_file_profile fingerprint key kms_key_id namespace private_key \
         private_key_password private_key_path region sse_customer_algorithm sse_customer_key \
         sse_customer_key_sha256 tenancy_ocid user_ocid workspace_key_prefix",
    ),
    (
        "oss",
        "access_key acl assume_role assume_role_policy assume_role_role_arn \
         assume_role_session_expiration assume_role_session_name bucket ecs_role_name encrypt \
         endpoint key prefix profile region secret_key security_token shared_credentials_file \
         sts_endpoint tablestore_endpoint tablestore_instance_name tablestore_table",
    ),
    (
        "pg",
        "conn_str index_name schema_name skip_index_creation skip_schema_creation \
         skip_table_creation table_name",
    ),
    ("remote", "hostname organization token workspaces"),
    (
        "s3",
        "access_key acl allowed_account_ids assume_role assume_role_duration_seconds \
         assume_role_policy assume_role_policy_arns assume_role_tags \
         assume_role_transitive_tag_keys assume_role_with_web_identity bucket custom_ca_bundle \
         dynamodb_endpoint dynamodb_table ec2_metadata_service_endpoint \
         ec2_metadata_service_endpoint_mode encrypt endpoint endpoints external_id \
         forbidden_account_ids force_path_style http_proxy https_proxy iam_endpoint insecure key \
         kms_key_id lock_tags max_retries no_proxy profile region retry_mode role_arn secret_key \
         session_name shared_config_files shared_credentials_file shared_credentials_files \
         skip_credentials_validation skip_metadata_api_check skip_region_validation \
         skip_requesting_account_id skip_s3_checksum sse_customer_key state_tags sts_endpoint \
         sts_region token use_dualstack_endpoint use_fips_endpoint use_lockfile use_path_style \
         workspace_key_prefix",
    ),
];

/// Returns the backend types that accept every argument in `names`.
pub fn accepting_backends<'a>(
    names: impl Iterator<Item = &'a str> + Clone,
) -> impl Iterator<Item = &'static str> {
    let accepts = move |arguments: &str| {
        names
            .clone()
            .all(|name| arguments.split(' ').any(|it| it == name))
    };
    let backends = ARGUMENTS
        .iter()
        .filter(move |(_, arguments)| accepts(arguments));
    backends.map(|(kind, _)| *kind)
}

/// Returns every argument name that at least one backend accepts.
pub(crate) fn backend_argument_names() -> BTreeSet<&'static str> {
    let names = ARGUMENTS.iter().flat_map(|(_, names)| names.split(' '));
    names.collect()
}

/// Whether a backend argument may be secret, either because `name` denotes a credential or
/// encryption key, or because `value` embeds one.
pub fn is_backend_secret(name: &str, value: &str) -> bool {
    const PUBLIC: &[&str] = &[
        "auth",
        "conn_str",
        "kms_encryption_key",
        "secret_suffix",
        "skip_credentials_validation",
        "use_azuread_auth",
    ];
    const SECRET: &[&str] = &["client_key", "customer_provided_key", "sse_customer_key"];
    let is_path = ["_file", "_path", "_dir"]
        .iter()
        .any(|it| name.ends_with(it));
    SECRET.contains(&name)
        || is_secret_name(name) && !is_path && !PUBLIC.contains(&name)
        || may_embed_credentials(value)
}

/// Whether a URL or connection string may contain a password or token.
fn may_embed_credentials(text: &str) -> bool {
    let is_web = text.starts_with("http");
    let user = text
        .split_once("://")
        .and_then(|(_, rest)| rest.rsplit_once('@'));
    let mut parts = text.split(['?', '&', ' ']);
    // An HTTP server may accept a token as the user name, or in a query parameter with any name.
    user.is_some_and(|(user, _)| is_web || user.contains(':'))
        || is_web && text.contains('?')
        || text.contains('=') && parts.any(|part| !part.contains('/') && is_secret_name(part))
        || text.contains("password=")
}
