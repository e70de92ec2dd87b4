//! Authenticates with Azure in order to read state from an `azurerm` backend directly, by obtaining
//! an Entra ID token or looking up the storage account key.
//!
//! Client secrets, OIDC and the Azure CLI are supported. Certificates and managed identities are
//! left to Terraform or OpenTofu, so we never contact a virtual machine's metadata service.
//! Arguments that could leak the user's credentials or files, such as `metadata_host`, are only
//! accepted if the user's environment sets the same value.

use gantrycd_base::programs::find_program;
use serde_json::{Value as Json, json};

use crate::command::ToolCommand;
use crate::pull::{FailureKind, FetchFailure};
use crate::tool_errors;

use super::arguments::{BackendArguments, missing_argument, unsupported_argument};
use super::client::{ServiceClient, ServiceRequest, escape};
use super::logins::Login;
use super::{DirectError, DirectResult};

/// The token audience for Blob Storage, which is the same in every Azure cloud.
const STORAGE_AUDIENCE: &str = "https://storage.azure.com";

const METADATA_VARIABLES: &[&str] = &["ARM_METADATA_HOSTNAME", "ARM_METADATA_HOST"];

const REQUEST_URL_VARIABLES: &[&str] = &["ARM_OIDC_REQUEST_URL", "ACTIONS_ID_TOKEN_REQUEST_URL"];

const REQUEST_TOKEN_VARIABLES: &[&str] =
    &["ARM_OIDC_REQUEST_TOKEN", "ACTIONS_ID_TOKEN_REQUEST_TOKEN"];

/// The arguments, with their environment variables, that select an authentication method we leave
/// to Terraform or OpenTofu.
#[rustfmt::skip]
const OTHER_LOGINS: &[(&str, &[&str])] = &[
    ("client_certificate", &["ARM_CLIENT_CERTIFICATE"]),
    ("client_certificate_path", &["ARM_CLIENT_CERTIFICATE_PATH"]),
    ("ado_service_connection_id", &[]),
    ("ado_pipeline_service_connection_id", &[
        "ARM_ADO_PIPELINE_SERVICE_CONNECTION_ID",
        "ARM_OIDC_AZURE_SERVICE_CONNECTION_ID",
    ]),
];

/// The endpoints of an Azure cloud, such as the public cloud or Azure Government.
pub(super) struct AzureCloud {
    pub(super) storage_suffix: String,
    login_url: String,
    manager_url: String,
    manager_audience: String,
    /// The audience that an OIDC token must have for Entra ID to accept it.
    exchange_audience: &'static str,
}

impl AzureCloud {
    pub(super) async fn find(
        client: &ServiceClient,
        arguments: &BackendArguments,
    ) -> DirectResult<Self> {
        let Some(host) = arguments.text("metadata_host", METADATA_VARIABLES)? else {
            let name = arguments.text("environment", &["ARM_ENVIRONMENT"])?;
            let cloud = Self::from_name(name.as_deref().unwrap_or("public"));
            return cloud.ok_or_else(|| unsupported_argument("environment"));
        };
        // The metadata host determines which servers receive the user's credentials.
        if arguments.is_from_repository("metadata_host", METADATA_VARIABLES)? {
            return Err(DirectError::untrusted(
                FailureKind::NoCredentials,
                "its `metadata_host`",
                "sends your credentials to that cloud",
                METADATA_VARIABLES[0],
            ));
        }
        let url = format!("https://{host}/metadata/endpoints?api-version=2022-09-01");
        let request = async { client.send(ServiceRequest::get(&url)).await?.text().await };
        let cloud = Self::from_description(&client.cached(url.clone(), request).await?);
        cloud.ok_or_else(|| {
            DirectError::unsupported("`metadata_host` didn't return valid Azure cloud metadata")
        })
    }

    fn from_name(name: &str) -> Option<Self> {
        let [storage, login, manager, exchange_audience] = match &*name.to_ascii_lowercase() {
            "public" | "global" => [
                "core.windows.net",
                "login.microsoftonline.com",
                "management.azure.com",
                "api://AzureADTokenExchange",
            ],
            "usgovernment" | "usgovernmentl4" => [
                "core.usgovcloudapi.net",
                "login.microsoftonline.us",
                "management.usgovcloudapi.net",
                "api://AzureADTokenExchangeUSGov",
            ],
            "china" => [
                "core.chinacloudapi.cn",
                "login.chinacloudapi.cn",
                "management.chinacloudapi.cn",
                "api://AzureADTokenExchangeChina",
            ],
            _ => return None,
        };
        Some(Self {
            storage_suffix: storage.to_owned(),
            login_url: format!("https://{login}"),
            manager_url: format!("https://{manager}"),
            manager_audience: format!("https://{manager}"),
            exchange_audience,
        })
    }

    fn from_description(text: &str) -> Option<Self> {
        let description: Json = serde_json::from_str(text).ok()?;
        let field = |pointer: &str| {
            let text = description.pointer(pointer)?.as_str()?;
            Some(text.trim_end_matches('/').to_owned())
        };
        Some(Self {
            storage_suffix: field("/suffixes/storage")?,
            login_url: field("/authentication/loginEndpoint")?,
            manager_url: field("/resourceManager")?,
            manager_audience: field("/authentication/audiences/0")?,
            ..Self::from_name("public")?
        })
    }
}

/// How the user authenticates with Entra ID.
enum EntraCredential {
    ClientSecret(String),
    OidcToken(String),
    /// An endpoint that issues OIDC tokens on request, like the one in GitHub Actions.
    OidcRequest {
        url: String,
        token: String,
    },
    AzureCli,
}

pub(super) struct AzureLogin<'a> {
    client: &'a ServiceClient,
    cloud: &'a AzureCloud,
    credential: EntraCredential,
    client_id: Option<String>,
    tenant: Option<String>,
    subscription: Option<String>,
}

impl<'a> AzureLogin<'a> {
    pub(super) fn new(
        client: &'a ServiceClient,
        arguments: &BackendArguments,
        cloud: &'a AzureCloud,
    ) -> DirectResult<Self> {
        Ok(Self {
            client,
            cloud,
            credential: EntraCredential::find(arguments)?,
            client_id: text_or_file(arguments, "client_id")?,
            tenant: arguments.text("tenant_id", &["ARM_TENANT_ID"])?,
            subscription: arguments.text("subscription_id", &["ARM_SUBSCRIPTION_ID"])?,
        })
    }

    pub(super) async fn storage_token(&self) -> DirectResult<String> {
        self.token(STORAGE_AUDIENCE).await
    }

    /// Looks up the storage account key through Azure Resource Manager, as Terraform does. The
    /// request is a `POST`, but it modifies nothing.
    pub(super) async fn account_key(&self, group: &str, account: &str) -> DirectResult<String> {
        let audience = &self.cloud.manager_audience;
        let subscription = match (&self.subscription, &self.credential) {
            (Some(subscription), _) => subscription.clone(),
            (None, EntraCredential::AzureCli) => self.ask_cli(audience, "subscription").await?,
            (None, _) => return Err(missing_argument("subscription_id")),
        };
        let url = format!(
            "{}/subscriptions/{}/resourceGroups/{}/providers/Microsoft.Storage/storageAccounts/\
             {account}/listKeys?api-version=2023-01-01",
            self.cloud.manager_url,
            escape(&subscription),
            escape(group),
        );
        let token = self.token(audience).await?;
        let request = ServiceRequest::post_json(&url, &json!({})).bearer(&token);
        let ask = async {
            let key = self.client.token(request, "/keys/0/value").await?;
            // The key doesn't expire, but it is cached per token, so a new token triggers a new
            // lookup.
            Ok(Login::lasting(key.value))
        };
        self.client.log_in(format!("{url} {token}"), ask).await
    }

    async fn token(&self, audience: &str) -> DirectResult<String> {
        let (field, proof) = match &self.credential {
            EntraCredential::AzureCli => return self.ask_cli(audience, "accessToken").await,
            EntraCredential::ClientSecret(secret) => ("client_secret", secret.clone()),
            EntraCredential::OidcToken(token) => ("client_assertion", token.clone()),
            EntraCredential::OidcRequest { url, token } => {
                ("client_assertion", self.request_oidc(url, token).await?)
            }
        };
        let (Some(tenant), Some(client_id)) = (&self.tenant, &self.client_id) else {
            return Err(DirectError::no_login(
                "your Azure credentials are incomplete: set ARM_TENANT_ID and ARM_CLIENT_ID",
            ));
        };
        let url = format!(
            "{}/{}/oauth2/v2.0/token",
            self.cloud.login_url,
            escape(tenant)
        );
        let scope = format!("{audience}/.default");
        let mut fields = vec![
            ("grant_type", "client_credentials"),
            ("client_id", client_id),
            ("scope", &scope),
            (field, &proof),
        ];
        if field == "client_assertion" {
            let jwt = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
            fields.push(("client_assertion_type", jwt));
        }
        let request = ServiceRequest::post_form(&url, &fields);
        let token = self.client.token(request, "/access_token");
        self.client.log_in(format!("{url} {fields:?}"), token).await
    }

    async fn request_oidc(&self, url: &str, token: &str) -> DirectResult<String> {
        let audience = escape(self.cloud.exchange_audience);
        let url = match url.split_once('?') {
            Some((_, query)) if query.contains("audience=") => url.to_owned(),
            Some(_) => format!("{url}&audience={audience}"),
            None => format!("{url}?audience={audience}"),
        };
        let request = ServiceRequest::get(&url).bearer(token);
        let issued = self.client.token(request, "/value");
        self.client.log_in(format!("{url} {token}"), issued).await
    }

    /// Returns one field from the output of `az account get-access-token`.
    async fn ask_cli(&self, audience: &str, field: &str) -> DirectResult<String> {
        let mut options = vec![format!("--scope={audience}/.default")];
        // `az` accepts a subscription or a tenant, but not both. The value is validated because
        // `az` treats `@` as a request to read a file.
        let account = [
            ("subscription", &self.subscription),
            ("tenant", &self.tenant),
        ];
        if let Some((name, Some(value))) = account.iter().find(|(_, value)| value.is_some()) {
            if !value
                .chars()
                .all(|c| c.is_alphanumeric() || "-._ ".contains(c))
            {
                return Err(DirectError::unsupported(format!(
                    "`{name}_id` is not valid"
                )));
            }
            options.push(format!("--{name}={value}"));
        }
        let key = format!("az {options:?}");
        let answer = self.client.log_in(key, self.run_cli(options)).await?;
        let value = answer[field].as_str().map(str::to_owned);
        value.ok_or_else(|| DirectError::no_login("`az` didn't print a token"))
    }

    async fn run_cli(&self, options: Vec<String>) -> DirectResult<Login<Json>> {
        let program = find_program("az").ok_or_else(no_login)?;
        let output = self
            .client
            .run_login_program(&program, ToolCommand::AzureToken(options))
            .await;
        let text = output.map_err(|stderr| {
            DirectError::Failed(FetchFailure {
                tool_message: tool_errors::summarize(&stderr, &tool_errors::environment_secrets()),
                ..FetchFailure::new(FailureKind::NoCredentials, "`az` couldn't get a token")
            })
        })?;
        let answer: Json = serde_json::from_str(&text).unwrap_or_default();
        Ok(Login::from_answer(answer.clone(), &answer))
    }
}

impl EntraCredential {
    fn find(arguments: &BackendArguments) -> DirectResult<Self> {
        for (name, variables) in OTHER_LOGINS {
            if arguments.text(name, variables)?.is_some() {
                return Err(unsupported_argument(name));
            }
        }
        let flag = |name: &str| arguments.flag(name, &[&variable_name(name)]);
        if let Some(secret) = text_or_file(arguments, "client_secret")? {
            return Ok(Self::ClientSecret(secret));
        }
        if flag("use_oidc")? == Some(true)
            && let Some(credential) = Self::find_oidc(arguments)?
        {
            return Ok(credential);
        }
        for name in ["use_msi", "use_aks_workload_identity"] {
            if flag(name)? == Some(true) {
                return Err(unsupported_argument(name));
            }
        }
        match flag("use_cli")? {
            Some(false) => Err(no_login()),
            _ => Ok(Self::AzureCli),
        }
    }

    fn find_oidc(arguments: &BackendArguments) -> DirectResult<Option<Self>> {
        if let Some(token) = text_or_file(arguments, "oidc_token")? {
            return Ok(Some(Self::OidcToken(token)));
        }
        if arguments.is_from_repository("oidc_request_url", REQUEST_URL_VARIABLES)? {
            return Err(DirectError::untrusted(
                FailureKind::NoCredentials,
                "its `oidc_request_url`",
                "sends your pipeline's token to that URL",
                REQUEST_URL_VARIABLES[0],
            ));
        }
        let url = arguments.text("oidc_request_url", REQUEST_URL_VARIABLES)?;
        let token = arguments.text("oidc_request_token", REQUEST_TOKEN_VARIABLES)?;
        Ok(url
            .zip(token)
            .map(|(url, token)| Self::OidcRequest { url, token }))
    }
}

/// Returns the value of the argument `name`, or else the contents of the file in `NAME_file_path`.
/// Both fall back to their `ARM_*` environment variables.
fn text_or_file(arguments: &BackendArguments, name: &str) -> DirectResult<Option<String>> {
    if let Some(text) = arguments.text(name, &[&variable_name(name)])? {
        return Ok(Some(text));
    }
    let name = format!("{name}_file_path");
    let variables = [&*variable_name(&name)];
    // The repository could point this at any of the user's files.
    if arguments.is_from_repository(&name, &variables)? {
        return Err(DirectError::untrusted(
            FailureKind::Failed,
            &format!("its `{name}`"),
            "sends that file as part of your credentials",
            variables[0],
        ));
    }
    let path = arguments.text(&name, &variables)?;
    path.map(|path| arguments.read_file(&name, &path))
        .transpose()
}

fn variable_name(argument: &str) -> String {
    format!("ARM_{}", argument.to_ascii_uppercase())
}

fn no_login() -> DirectError {
    DirectError::no_login("no Azure credentials were found: run `az login`")
}
