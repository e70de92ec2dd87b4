//! Adapts the reqsign crate, which signs AWS requests and obtains temporary keys from STS and SSO,
//! to our HTTP client, file access and cryptography.
//!
//! reqsign's errors may quote a response that contains secrets, so we never show them.
//! [`LoginTransport`] records our own error instead, and restricts which URLs reqsign can contact.

use std::fmt;
use std::path::Path;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use reqsign_aws_v4::{Credential, EMPTY_STRING_SHA256, RequestSigner, StaticCredentialProvider};
use reqsign_core::crypto::CryptoProvider;
use reqsign_core::{Context, Error, FileRead, HttpSend, ProvideCredential, Signer, StaticEnv};
use ring::hmac;
use sha1::Sha1;
use sha2::{Digest as _, Sha256};
use ureq::http::{Request, Response, StatusCode};

use crate::direct::client::ServiceRequest;
use crate::direct::logins::Login;
use crate::direct::{DirectError, DirectResult, ServiceClient};
use crate::pull::{FailureKind, FetchFailure};

use super::login::AwsKeys;
use super::profiles::CONFIG_VARIABLE;

pub(super) fn signer(keys: &AwsKeys, service: &str, region: &str) -> Signer<Credential> {
    let mut provider = StaticCredentialProvider::new(&keys.access_key_id, &keys.secret_access_key);
    if let Some(token) = keys
        .session_token
        .as_ref()
        .filter(|token| !token.is_empty())
    {
        provider = provider.with_session_token(token);
    }
    Signer::new(
        Context::new().with_crypto(LocalServices),
        provider,
        RequestSigner::new(service, region),
    )
}

/// Signs a request that has no body.
pub(super) async fn sign(
    request: ServiceRequest,
    keys: &AwsKeys,
    service: &str,
    region: &str,
) -> DirectResult<ServiceRequest> {
    let invalid = || DirectError::unsupported("its request to AWS cannot be signed");
    let request = request.header("x-amz-content-sha256", EMPTY_STRING_SHA256);
    let (mut head, ()) = request.head().body(()).map_err(|_| invalid())?.into_parts();
    let signed = signer(keys, service, region).sign(&mut head, None).await;
    signed.map_err(|_| invalid())?;
    Ok(ServiceRequest::from_parts(&head, b""))
}

/// The HTTP transport that reqsign uses for one attempt to obtain credentials from one service.
#[derive(Clone)]
pub(super) struct LoginTransport {
    client: ServiceClient,
    /// The prefix that every request URL must start with.
    allowed: String,
    error: Arc<OnceLock<DirectError>>,
}

impl LoginTransport {
    pub(super) fn new(client: &ServiceClient, allowed: &str) -> Self {
        Self {
            client: client.clone(),
            allowed: allowed.to_owned(),
            error: Arc::default(),
        }
    }

    /// Obtains keys from a reqsign credential provider, which sees none of the user's environment
    /// variables. `problem` is the start of the error message, and `config_path` is only passed for
    /// SSO.
    pub(super) async fn run(
        self,
        provider: impl ProvideCredential<Credential = Credential>,
        config_path: Option<&Path>,
        problem: &str,
    ) -> DirectResult<Login<AwsKeys>> {
        let config =
            config_path.map(|path| (CONFIG_VARIABLE.to_owned(), path.display().to_string()));
        let context = Context::new()
            .with_crypto(LocalServices)
            .with_file_read(LocalServices)
            .with_http_send(self.clone())
            .with_env(StaticEnv {
                home_dir: std::env::home_dir(),
                envs: config.into_iter().collect(),
            });
        if let Ok(Some(keys)) = provider.provide_credential(&context).await {
            let value = AwsKeys {
                access_key_id: keys.access_key_id,
                secret_access_key: keys.secret_access_key,
                session_token: keys.session_token,
            };
            let expires_at = keys.expires_in.map(|time| time.as_system_time());
            return Ok(Login { value, expires_at });
        }
        let message = match self.error.get() {
            Some(DirectError::Failed(cause)) if cause.kind == FailureKind::NoCredentials => {
                format!("{problem}: {cause}")
            }
            // New credentials wouldn't fix a network or server failure, so pass the error on
            // unchanged.
            Some(error) => return Err(error.clone()),
            // The SSO provider sends no request unless there is a valid token on disk.
            None if config_path.is_some() => {
                let failure = FetchFailure::new(FailureKind::NoCredentials, problem);
                return Err(DirectError::ExpiredToken(failure));
            }
            None => problem.to_owned(),
        };
        Err(DirectError::failed(FailureKind::NoCredentials, message))
    }
}

impl fmt::Debug for LoginTransport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LoginTransport").finish_non_exhaustive()
    }
}

impl HttpSend for LoginTransport {
    async fn http_send(&self, request: Request<Bytes>) -> Result<Response<Bytes>, Error> {
        let (head, body) = request.into_parts();
        if !head.uri.to_string().starts_with(&self.allowed) {
            return Err(Error::unexpected("the address belongs to another service"));
        }
        let request = ServiceRequest::from_parts(&head, &body);
        let answer = async {
            let response = self.client.send(request).await?;
            // STS uses this status to reject a token.
            if response.status() == StatusCode::BAD_REQUEST {
                return Err(response.into_error(FailureKind::NoCredentials).await);
            }
            let malformed = response.malformed();
            let text = response.text().await?;
            // This error is only reported if the provider finds no keys in the response.
            _ = self.error.set(malformed);
            Ok(text)
        };
        answer
            .await
            .map(|text| Response::new(text.into()))
            .map_err(|error| {
                _ = self.error.set(error);
                Error::unexpected("the request failed")
            })
    }
}

#[derive(Debug)]
struct LocalServices;

impl FileRead for LocalServices {
    async fn file_read(&self, path: &str) -> Result<Vec<u8>, Error> {
        gantrycd_base::files::read(Path::new(path))
            .map_err(|error| Error::unexpected(error.to_string()))
    }
}

impl CryptoProvider for LocalServices {
    fn sha1(&self, input: &[u8]) -> Result<[u8; 20], Error> {
        Ok(Sha1::digest(input).into())
    }

    fn sha256(&self, input: &[u8]) -> Result<[u8; 32], Error> {
        Ok(Sha256::digest(input).into())
    }

    fn hmac_sha1(&self, _: &[u8], _: &[u8]) -> Result<[u8; 20], Error> {
        Err(Error::unexpected("AWS does not sign with SHA-1"))
    }

    fn hmac_sha256(&self, key: &[u8], input: &[u8]) -> Result<[u8; 32], Error> {
        let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), input);
        tag.as_ref()
            .try_into()
            .map_err(|_| Error::unexpected("the signature has another length"))
    }
}
