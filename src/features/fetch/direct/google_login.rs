//! Obtains an OAuth access token for reading state from the `gcs` backend.
//!
//! The token comes from the backend's arguments, environment variables or Application Default
//! Credentials, optionally followed by service account impersonation. We never query a virtual
//! machine's metadata server. Credentials that the repository chose are untrusted, so they can only
//! direct requests to Google's own hosts.

use std::collections::BTreeMap;
use std::time::SystemTime;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use ring::rand::SystemRandom;
use ring::signature::{RSA_PKCS1_SHA256, RsaKeyPair};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::pki_types::pem::PemObject as _;
use serde::Deserialize;
use serde_json::{Value as Json, json};
use ureq::http::Uri;

use crate::pull::FailureKind;

use super::arguments::{BackendArguments, user_directory, variable};
use super::client::{ServiceClient, ServiceRequest, escape, parse_url};
use super::logins::Login;
use super::{DirectError, DirectResult};

const TOKEN_URL: &str = "https://oauth2.googleapis.com/token";
const ACCOUNTS_URL: &str = "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts";

/// The OAuth scope requested for the final token, if the credential type lets us choose.
const READ_SCOPE: &str = "https://www.googleapis.com/auth/devstorage.read_only";

/// The OAuth scope requested for an intermediate token that will be exchanged for another.
const PLATFORM_SCOPE: &str = "https://www.googleapis.com/auth/cloud-platform";

const JWT_LIFETIME_SECONDS: u64 = 600;

const CREDENTIALS_VARIABLES: &[&str] = &["GOOGLE_BACKEND_CREDENTIALS", "GOOGLE_CREDENTIALS"];

const IMPERSONATION_VARIABLES: &[&str] = &[
    "GOOGLE_BACKEND_IMPERSONATE_SERVICE_ACCOUNT",
    "GOOGLE_IMPERSONATE_SERVICE_ACCOUNT",
];

/// The contents of a Google credentials file.
#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum GoogleCredentials {
    /// User credentials from `gcloud auth application-default login`.
    AuthorizedUser {
        client_id: String,
        client_secret: String,
        refresh_token: String,
        token_uri: Option<String>,
    },
    ServiceAccount {
        client_email: String,
        private_key: String,
        token_uri: Option<String>,
    },
    /// Workload identity federation, as used in CI pipelines.
    ExternalAccount(ExternalAccount),
    ImpersonatedServiceAccount {
        source_credentials: Box<GoogleCredentials>,
        service_account_impersonation_url: String,
        #[serde(default)]
        delegates: Json,
    },
}

#[derive(Deserialize)]
struct ExternalAccount {
    audience: String,
    subject_token_type: String,
    token_url: String,
    credential_source: SubjectSource,
    service_account_impersonation_url: Option<String>,
    workforce_pool_user_project: Option<String>,
}

/// Where to get the external identity provider's token. Executable and AWS sources aren't
/// supported, so their fields fail to deserialize.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SubjectSource {
    file: Option<String>,
    url: Option<String>,
    #[serde(default)]
    headers: BTreeMap<String, String>,
    #[serde(default)]
    format: Json,
}

/// Whether a URL points to one of Google's APIs over HTTPS.
pub(super) fn is_google(url: &Uri) -> bool {
    let is_api = |host: &str| host.ends_with(".googleapis.com") || host == "accounts.google.com";
    url.scheme_str() == Some("https") && url.host().is_some_and(is_api)
}

pub(super) async fn find_token(
    client: &ServiceClient,
    arguments: &BackendArguments,
) -> DirectResult<String> {
    let login = GoogleLogin {
        client,
        arguments,
        is_from_repository: arguments.is_from_repository("credentials", CREDENTIALS_VARIABLES)?,
    };
    let account = arguments.text("impersonate_service_account", IMPERSONATION_VARIABLES)?;
    let Some(account) = account else {
        return login.own_token(READ_SCOPE).await;
    };
    let delegates = arguments.value("impersonate_service_account_delegates")?;
    let delegates = delegates.and_then(Json::as_array).into_iter().flatten();
    let delegates: Json = delegates
        .filter_map(Json::as_str)
        .map(|name| format!("projects/-/serviceAccounts/{name}"))
        .collect();
    let url = format!("{ACCOUNTS_URL}/{}:generateAccessToken", escape(&account));
    let token = login.own_token(PLATFORM_SCOPE).await?;
    let key = format!("{url} {delegates} {token}");
    let request = login.impersonate(&url, &delegates, &token, READ_SCOPE);
    client.log_in(key, request).await
}

struct GoogleLogin<'a> {
    client: &'a ServiceClient,
    arguments: &'a BackendArguments,
    /// Whether the `credentials` argument came from the repository instead of the user's
    /// environment. If so, the URLs and file paths in the credentials are untrusted.
    is_from_repository: bool,
}

impl GoogleLogin<'_> {
    async fn own_token(&self, scope: &str) -> DirectResult<String> {
        let arguments = self.arguments;
        if let Some(token) = arguments.text("access_token", &["GOOGLE_OAUTH_ACCESS_TOKEN"])? {
            return Ok(token);
        }
        let text = self.read_credentials()?;
        let credentials = parse_credentials(&text).ok_or_else(unsupported_credentials)?;
        let key = format!("{scope} {} {text}", self.is_from_repository);
        let request = self.exchange(&credentials, scope);
        self.client.log_in(key, request).await
    }

    fn read_credentials(&self) -> DirectResult<String> {
        const NAME: &str = "GOOGLE_APPLICATION_CREDENTIALS";
        if let Some(text) = self.arguments.text("credentials", CREDENTIALS_VARIABLES)? {
            return Ok(self.arguments.path_or_content(text));
        }
        if let Some(path) = variable(&[NAME]) {
            return self.arguments.read_file(NAME, &path);
        }
        let settings = if cfg!(windows) { "" } else { ".config" };
        let file = "gcloud/application_default_credentials.json";
        let path = user_directory().map(|it| it.join(settings).join(file));
        let text = path.and_then(|path| gantrycd_base::files::read_text(&path).ok());
        text.ok_or_else(|| {
            DirectError::no_login(
                "no Google Cloud credentials were found: run `gcloud auth application-default \
                 login`",
            )
        })
    }

    /// Exchanges credentials for an access token.
    async fn exchange(
        &self,
        credentials: &GoogleCredentials,
        scope: &str,
    ) -> DirectResult<Login<String>> {
        let request = match credentials {
            GoogleCredentials::AuthorizedUser {
                client_id,
                client_secret,
                refresh_token,
                token_uri,
            } => ServiceRequest::post_form(
                self.check_url(token_uri.as_deref().unwrap_or(TOKEN_URL))?,
                &[
                    ("grant_type", "refresh_token"),
                    ("client_id", client_id),
                    ("client_secret", client_secret),
                    ("refresh_token", refresh_token),
                ],
            ),
            GoogleCredentials::ServiceAccount {
                client_email,
                private_key,
                token_uri,
            } => {
                let url = self.check_url(token_uri.as_deref().unwrap_or(TOKEN_URL))?;
                let assertion = sign_assertion(client_email, private_key, url, scope);
                let assertion = assertion.ok_or_else(unsupported_credentials)?;
                let grant = "urn:ietf:params:oauth:grant-type:jwt-bearer";
                ServiceRequest::post_form(url, &[("grant_type", grant), ("assertion", &assertion)])
            }
            GoogleCredentials::ExternalAccount(account) => {
                return self.federate(account, scope).await;
            }
            GoogleCredentials::ImpersonatedServiceAccount {
                source_credentials,
                service_account_impersonation_url: url,
                delegates,
            } => {
                let token = Box::pin(self.exchange(source_credentials, PLATFORM_SCOPE)).await?;
                return self.impersonate(url, delegates, &token.value, scope).await;
            }
        };
        self.client.token(request, "/access_token").await
    }

    async fn federate(
        &self,
        account: &ExternalAccount,
        scope: &str,
    ) -> DirectResult<Login<String>> {
        // An external account can name any local file as its token, so the repository could use one
        // to leak the user's files.
        if self.is_from_repository {
            return Err(DirectError::untrusted(
                FailureKind::NoCredentials,
                "the external account in `credentials`",
                "sends the token that this account points to",
                "GOOGLE_CREDENTIALS",
            ));
        }
        let subject = self.read_subject(&account.credential_source).await?;
        let project = account.workforce_pool_user_project.as_ref();
        let options = project.map(|project| json!({ "userProject": project }).to_string());
        let access_token = "urn:ietf:params:oauth:token-type:access_token";
        let grant = "urn:ietf:params:oauth:grant-type:token-exchange";
        let fields = [
            ("grant_type", grant),
            ("audience", &account.audience),
            ("scope", PLATFORM_SCOPE),
            ("requested_token_type", access_token),
            ("subject_token_type", &account.subject_token_type),
            ("subject_token", &subject),
            ("options", options.as_deref().unwrap_or_default()),
        ];
        let request = ServiceRequest::post_form(&account.token_url, &fields);
        let token = self.client.token(request, "/access_token").await?;
        match &account.service_account_impersonation_url {
            Some(url) => self.impersonate(url, &json!([]), &token.value, scope).await,
            None => Ok(token),
        }
    }

    async fn read_subject(&self, source: &SubjectSource) -> DirectResult<String> {
        let text = match (&source.file, &source.url) {
            (Some(path), _) => self.arguments.read_file("credential_source", path)?,
            (None, Some(url)) => {
                let mut request = ServiceRequest::get(url);
                for (name, value) in &source.headers {
                    request = request.header(name, value);
                }
                self.client.send(request).await?.text().await?
            }
            (None, None) => return Err(unsupported_credentials()),
        };
        let Some(field) = source.format["subject_token_field_name"].as_str() else {
            return Ok(text);
        };
        let answer: Json = serde_json::from_str(&text).unwrap_or_default();
        let token = answer[field].as_str().map(str::to_owned);
        token.ok_or_else(unsupported_credentials)
    }

    async fn impersonate(
        &self,
        url: &str,
        delegates: &Json,
        token: &str,
        scope: &str,
    ) -> DirectResult<Login<String>> {
        let body = json!({ "scope": [scope], "delegates": delegates });
        let request = ServiceRequest::post_json(self.check_url(url)?, &body).bearer(token);
        self.client.token(request, "/accessToken").await
    }

    /// Validates a URL from the credentials. If they came from the repository, it must be one of
    /// Google's.
    fn check_url<'a>(&self, text: &'a str) -> DirectResult<&'a str> {
        let url = parse_url(text)?;
        if self.is_from_repository && !is_google(&url) {
            let host = url.host().unwrap_or_default();
            return Err(DirectError::untrusted(
                FailureKind::NoCredentials,
                &format!("the host {host} in `credentials`"),
                "authenticates with that host",
                "GOOGLE_CREDENTIALS",
            ));
        }
        Ok(text)
    }
}

/// Parses a credentials file. Returns `None` if it is invalid or has a non-default
/// `universe_domain`, because other universes use different endpoints.
fn parse_credentials(text: &str) -> Option<GoogleCredentials> {
    let file: Json = serde_json::from_str(text).ok()?;
    let universe = file.get("universe_domain").and_then(Json::as_str);
    let is_public = matches!(universe, None | Some("" | "googleapis.com"));
    if !is_public {
        return None;
    }
    serde_json::from_value(file).ok()
}

fn unsupported_credentials() -> DirectError {
    DirectError::no_login("the Google Cloud credentials are malformed or of an unsupported type")
}

/// Builds the signed JWT that a service account exchanges for an access token. Returns `None` if
/// the private key is invalid.
fn sign_assertion(account: &str, private_key: &str, url: &str, scope: &str) -> Option<String> {
    let key = PrivatePkcs8KeyDer::from_pem_slice(private_key.as_bytes()).ok()?;
    let key = RsaKeyPair::from_pkcs8(key.secret_pkcs8_der()).ok()?;
    let now = SystemTime::UNIX_EPOCH.elapsed().ok()?.as_secs();
    let header = json!({ "alg": "RS256", "typ": "JWT" });
    let claims = json!({
        "iss": account, "aud": url, "scope": scope, "iat": now, "exp": now + JWT_LIFETIME_SECONDS,
    });
    let parts = [header, claims].map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string()));
    let message = parts.join(".");
    let mut signature = vec![0; key.public().modulus_len()];
    let random = SystemRandom::new();
    key.sign(
        &RSA_PKCS1_SHA256,
        &random,
        message.as_bytes(),
        &mut signature,
    )
    .ok()?;
    let signature = BASE64_URL_SAFE_NO_PAD.encode(signature);
    Some(format!("{message}.{signature}"))
}

#[cfg(test)]
mod tests {
    use super::is_google;

    #[test]
    fn only_hosts_of_google_belong_to_google() {
        for (url, expected) in [
            ("https://storage.googleapis.com/storage/v1/", true),
            ("https://storage-a.p.googleapis.com/", true),
            ("http://storage.googleapis.com/", false),
            ("https://storage.googleapis.com.test/", false),
            ("https://a.test/.googleapis.com", false),
            ("https://a.test#.googleapis.com", false),
        ] {
            assert_eq!(is_google(&url.parse().unwrap()), expected, "{url}");
        }
    }
}
