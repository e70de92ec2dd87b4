//! Turns an `AwsLogin`, which describes a credential source, into the access keys needed to read
//! state from S3.
//!
//! Depending on the source, this assumes a role through STS, asks the SSO portal or runs a
//! `credential_process`. The keys are cached, so stacks with the same source only authenticate
//! once.

use std::path::Path;

use futures::future::BoxFuture;
use gantrycd_base::cache::Digest;
use gantrycd_base::programs::find_program;
use reqsign_aws_v4::{
    AssumeRoleCredentialProvider, AssumeRoleWithWebIdentityCredentialProvider,
    SSOCredentialProvider,
};
use serde::Deserialize;

use crate::command::ToolCommand;
use crate::direct::arguments::BackendArguments;
use crate::direct::client::ServiceRequest;
use crate::direct::logins::{Login, parse_time};
use crate::direct::{DirectError, DirectResult, ServiceClient};
use crate::pull::FailureKind;

use super::endpoints::{AwsEndpoints, StsServer};
use super::library::{LoginTransport, sign, signer};
use super::login::{AwsKeys, AwsLogin, AwsRole};

/// The default role session name. Terraform and OpenTofu generate one from the current time
/// instead.
const SESSION_NAME: &str = "gantrycd-ls";

/// The shortest session duration that STS allows.
const SESSION_SECONDS: u32 = 900;

pub(super) fn log_in<'a>(
    client: &'a ServiceClient,
    login: &'a AwsLogin,
) -> BoxFuture<'a, DirectResult<AwsKeys>> {
    Box::pin(client.log_in(Digest::new(login).to_hex(), async move {
        match login {
            AwsLogin::Keys(keys) => Ok(Login::lasting(keys.clone())),
            AwsLogin::Process(command) => run_process(client, command).await,
            AwsLogin::Sso {
                profile,
                config_path,
                url,
            } => ask_sso(client, profile, config_path, url.as_deref()).await,
            AwsLogin::WebIdentity {
                token,
                role,
                server,
            } => exchange_token(client, token, role, server).await,
            AwsLogin::Role {
                source,
                role,
                server,
            } => assume_role(client, &log_in(client, source).await?, role, server).await,
        }
    }))
}

async fn assume_role(
    client: &ServiceClient,
    source: &AwsKeys,
    role: &AwsRole,
    server: &StsServer,
) -> DirectResult<Login<AwsKeys>> {
    let signer = signer(source, "sts", &server.region);
    let mut provider = AssumeRoleCredentialProvider::new(role.role_arn.clone(), signer)
        .with_sts_endpoint(&server.url)
        .with_region(server.region.clone())
        .with_role_session_name(session_name(role))
        .with_duration_seconds(SESSION_SECONDS)
        .with_policy_arns(role.policy_arns.clone())
        .with_tags(role.tags.clone().into_iter().collect::<Vec<_>>());
    if let Some(id) = &role.external_id {
        provider = provider.with_external_id(id.clone());
    }
    if let Some(policy) = &role.policy {
        provider = provider.with_policy(policy.clone());
    }
    let problem = format!("the role {} could not be assumed", role.role_arn);
    LoginTransport::new(client, &server.url)
        .run(provider, None, &problem)
        .await
}

async fn exchange_token(
    client: &ServiceClient,
    token: &str,
    role: &AwsRole,
    server: &StsServer,
) -> DirectResult<Login<AwsKeys>> {
    let mut provider = AssumeRoleWithWebIdentityCredentialProvider::new()
        .with_sts_endpoint(&server.url)
        .with_role_arn(&role.role_arn)
        .with_subject_token(token)
        .with_role_session_name(session_name(role))
        .with_duration_seconds(SESSION_SECONDS)
        .with_policy_arns(role.policy_arns.clone());
    if let Some(policy) = &role.policy {
        provider = provider.with_policy(policy.clone());
    }
    let problem = format!(
        "the role {} could not be assumed with the web identity",
        role.role_arn
    );
    LoginTransport::new(client, &server.url)
        .run(provider, None, &problem)
        .await
}

fn session_name(role: &AwsRole) -> String {
    role.session_name
        .as_deref()
        .unwrap_or(SESSION_NAME)
        .to_owned()
}

/// Obtains a profile's keys from the AWS SSO portal. Renewing an expired token is left to Terraform
/// or OpenTofu, because they also store the new one.
async fn ask_sso(
    client: &ServiceClient,
    profile: &str,
    config_path: &Path,
    url: Option<&str>,
) -> DirectResult<Login<AwsKeys>> {
    let mut provider = SSOCredentialProvider::new().with_profile(profile);
    if let Some(url) = url {
        provider = provider.with_endpoint(format!("{url}/federation/credentials"));
    }
    let problem = format!("AWS profile `{profile}` needs `aws sso login`");
    let transport = LoginTransport::new(client, url.unwrap_or("https://portal.sso."));
    transport.run(provider, Some(config_path), &problem).await
}

/// Obtains keys by running a profile's `credential_process`. Errors don't quote the program's
/// output, which may contain keys.
async fn run_process(client: &ServiceClient, command: &str) -> DirectResult<Login<AwsKeys>> {
    if client.is_unattended {
        // The program might open a sign-in page, which must not happen in the background.
        return Err(DirectError::unsupported(
            "its credentials have expired, and renewing them would run `credential_process`",
        ));
    }
    let failed = || {
        DirectError::failed(
            FailureKind::NoCredentials,
            "`credential_process` didn't return credentials",
        )
    };
    let shell = find_program(if cfg!(windows) { "cmd" } else { "sh" }).ok_or_else(failed)?;
    let output = client
        .run_login_program(&shell, ToolCommand::AwsProcess(command.to_owned()))
        .await;
    let text = output.map_err(|_| failed())?;
    let answer: ProcessAnswer = serde_json::from_str(&text).map_err(|_| failed())?;
    Ok(Login {
        value: answer.keys,
        expires_at: answer.expiration.as_deref().and_then(parse_time),
    })
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ProcessAnswer {
    #[serde(flatten)]
    keys: AwsKeys,
    expiration: Option<String>,
}

#[derive(Deserialize)]
struct CallerAnswer {
    #[serde(rename = "GetCallerIdentityResult")]
    caller: AwsCaller,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct AwsCaller {
    account: String,
}

/// Enforces the backend's `allowed_account_ids` and `forbidden_account_ids`, asking STS which
/// account the keys belong to.
pub(super) async fn check_account(
    client: &ServiceClient,
    arguments: &BackendArguments,
    endpoints: &AwsEndpoints<'_>,
    keys: &AwsKeys,
) -> DirectResult<()> {
    let allowed = arguments.texts("allowed_account_ids")?;
    let forbidden = arguments.texts("forbidden_account_ids")?;
    if allowed.is_empty() && forbidden.is_empty() {
        return Ok(());
    }
    let server = endpoints.sts()?;
    let ask = async {
        let url = format!(
            "{}/?Action=GetCallerIdentity&Version=2011-06-15",
            server.url
        );
        let request = sign(ServiceRequest::get(url), keys, "sts", &server.region).await?;
        let answer: CallerAnswer = client.send(request).await?.xml().await?;
        Ok(Login::lasting(answer.caller.account))
    };
    let account = client
        .log_in(Digest::new(("account", keys, &server)).to_hex(), ask)
        .await?;
    if forbidden.contains(&account) || !allowed.is_empty() && !allowed.contains(&account) {
        let message = "your credentials are for an AWS account that its backend doesn't allow";
        return Err(DirectError::failed(FailureKind::NoCredentials, message));
    }
    Ok(())
}
