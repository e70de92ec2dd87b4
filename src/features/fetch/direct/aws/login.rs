//! Chooses the AWS credentials that Terraform or OpenTofu would use for an `s3` backend, so that we
//! can read its state directly.
//!
//! We look at the backend's arguments first, then environment variables, then the user's profile,
//! and finally apply the backend's `assume_role`. The result is an [`AwsLogin`], which the
//! `session` module turns into keys. If the two programs or their versions might choose
//! differently, we return an error so that the user's own program runs instead.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::Deserialize;

use crate::direct::arguments::{BackendArguments, unsupported_argument, variable};
use crate::direct::{DirectError, DirectResult};
use crate::pull::FailureKind;

use super::endpoints::{AwsEndpoints, SSO, STS, StsServer};
use super::profiles::{AwsProfile, AwsProfiles};

/// The maximum length of a `source_profile` chain, which also guards against cycles.
const MAX_SOURCE_PROFILES: usize = 8;

const TOKEN_FILE_VARIABLE: &str = "AWS_WEB_IDENTITY_TOKEN_FILE";

/// Describes how to obtain AWS keys. Stacks with equal values share their keys.
#[derive(Hash)]
pub(super) enum AwsLogin {
    Keys(AwsKeys),
    /// The command line of a `credential_process`.
    Process(String),
    Sso {
        profile: String,
        config_path: PathBuf,
        url: Option<String>,
    },
    WebIdentity {
        token: String,
        role: AwsRole,
        server: StsServer,
    },
    Role {
        source: Box<Self>,
        role: AwsRole,
        server: StsServer,
    },
}

/// An AWS access key. The field names match the JSON that a `credential_process` prints.
#[derive(Clone, Hash, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct AwsKeys {
    pub(super) access_key_id: String,
    pub(super) secret_access_key: String,
    pub(super) session_token: Option<String>,
}

impl AwsKeys {
    fn from_parts([id, secret, token]: [Option<String>; 3]) -> DirectResult<Option<Self>> {
        match (id, secret, token) {
            (Some(access_key_id), Some(secret_access_key), session_token) => Ok(Some(Self {
                access_key_id,
                secret_access_key,
                session_token,
            })),
            (None, None, None) => Ok(None),
            _ => Err(DirectError::unsupported("its AWS access key is incomplete")),
        }
    }
}

/// A role to assume. The field names match the backend's `assume_role` and
/// `assume_role_with_web_identity` arguments.
#[derive(Default, Hash, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct AwsRole {
    pub(super) role_arn: String,
    pub(super) session_name: Option<String>,
    pub(super) external_id: Option<String>,
    pub(super) policy: Option<String>,
    pub(super) policy_arns: Vec<String>,
    pub(super) tags: BTreeMap<String, String>,
    web_identity_token: Option<String>,
    web_identity_token_file: Option<String>,
}

pub(super) struct LoginSearch<'a> {
    pub(super) arguments: &'a BackendArguments,
    pub(super) profiles: &'a AwsProfiles,
    pub(super) endpoints: &'a AwsEndpoints<'a>,
}

impl LoginSearch<'_> {
    pub(super) fn find(&self) -> DirectResult<AwsLogin> {
        let source = self.find_source()?;
        let text = |name| self.arguments.text(name, &[]);
        match (self.read_role("assume_role")?, text("role_arn")?) {
            (None, None) => Ok(source),
            (Some(role), None) => self.assume(source, role),
            (None, Some(role_arn)) => {
                let role = AwsRole {
                    role_arn,
                    session_name: text("session_name")?,
                    external_id: text("external_id")?,
                    ..AwsRole::default()
                };
                self.assume(source, role)
            }
            (Some(_), Some(_)) => Err(ambiguous("`role_arn` and `assume_role`")),
        }
    }

    /// Finds the base credentials, before the backend's `assume_role` is applied.
    fn find_source(&self) -> DirectResult<AwsLogin> {
        let text = |name| self.arguments.text(name, &[]);
        let keys = AwsKeys::from_parts([text("access_key")?, text("secret_key")?, text("token")?])?;
        match (keys, self.read_role("assume_role_with_web_identity")?) {
            (Some(keys), None) => return Ok(AwsLogin::Keys(keys)),
            (None, Some(role)) => return self.find_written_web_identity(role),
            (Some(_), Some(_)) => return Err(ambiguous("`access_key` and a web identity")),
            (None, None) => {}
        }
        match self.find_in_environment()? {
            // Older Terraform versions prefer the environment, and newer ones prefer the profile.
            Some(_) if text("profile")?.is_some() => Err(ambiguous(
                "`profile` and the credentials in your environment",
            )),
            Some(login) => Ok(login),
            None => self.find_in_profile(&AwsProfiles::select(self.arguments)?, 0),
        }
    }

    fn find_in_environment(&self) -> DirectResult<Option<AwsLogin>> {
        let keys = AwsKeys::from_parts([
            variable(&["AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY"]),
            variable(&["AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY"]),
            variable(&["AWS_SESSION_TOKEN"]),
        ])?;
        if keys.is_some() || variable(&[TOKEN_FILE_VARIABLE]).is_none() {
            return Ok(keys.map(AwsLogin::Keys));
        }
        self.web_identity(with_variables(AwsRole::default()))
            .map(Some)
    }

    fn find_written_web_identity(&self, role: AwsRole) -> DirectResult<AwsLogin> {
        // OpenTofu reads the variable in this case, but Terraform doesn't.
        if role.session_name.is_none() && variable(&["AWS_ROLE_SESSION_NAME"]).is_some() {
            return Err(ambiguous("AWS_ROLE_SESSION_NAME and a new session name"));
        }
        let role = with_variables(role);
        if role.web_identity_token_file != variable(&[TOKEN_FILE_VARIABLE]) {
            return Err(DirectError::untrusted(
                FailureKind::Failed,
                "its `web_identity_token_file`",
                "sends that file as a token",
                TOKEN_FILE_VARIABLE,
            ));
        }
        self.web_identity(role)
    }

    fn find_in_profile(&self, name: &str, depth: usize) -> DirectResult<AwsLogin> {
        if depth > MAX_SOURCE_PROFILES {
            return Err(DirectError::unsupported(
                "its `source_profile` chain is too long",
            ));
        }
        let profile = self.profiles.find(name)?;
        profile.refuse(&["credential_source", "login_session", "mfa_serial"])?;
        let mut role = profile.get("role_arn").map(|role_arn| AwsRole {
            role_arn,
            session_name: profile.get("role_session_name"),
            external_id: profile.get("external_id"),
            web_identity_token_file: profile.get("web_identity_token_file"),
            ..AwsRole::default()
        });
        let mut sources = self.list_roleless_logins(name, &profile)?;
        if let Some(role) = role.take_if(|role| role.web_identity_token_file.is_some()) {
            sources.push(self.web_identity(role)?);
        }
        if let Some(source) = profile
            .get("source_profile")
            .filter(|source| source != name)
        {
            sources.push(self.find_in_profile(&source, depth + 1)?);
        }
        match (sources.pop(), role) {
            _ if !sources.is_empty() => Err(ambiguous("several credential sources in one profile")),
            (None, _) => Err(DirectError::unsupported(
                "no AWS access key, profile or web identity is configured",
            )),
            (_, Some(_)) if depth > 0 && profile.get("aws_access_key_id").is_some() => {
                Err(ambiguous("the keys and the role of a source profile"))
            }
            (Some(source), Some(role)) => {
                self.endpoints.refuse_general_url(&STS)?;
                self.assume(source, role)
            }
            (Some(source), None) => Ok(source),
        }
    }

    /// Lists the credential sources in a profile that don't involve a role: static keys,
    /// `credential_process` and SSO.
    fn list_roleless_logins(
        &self,
        name: &str,
        profile: &AwsProfile,
    ) -> DirectResult<Vec<AwsLogin>> {
        let keys = [
            "aws_access_key_id",
            "aws_secret_access_key",
            "aws_session_token",
        ];
        let keys = AwsKeys::from_parts(keys.map(|key| profile.get(key)))?;
        let mut logins: Vec<_> = keys.map(AwsLogin::Keys).into_iter().collect();
        logins.extend(profile.get("credential_process").map(AwsLogin::Process));
        if ["sso_session", "sso_start_url", "sso_account_id"]
            .iter()
            .any(|key| profile.get(key).is_some())
        {
            self.endpoints.refuse_general_url(&SSO)?;
            logins.push(AwsLogin::Sso {
                profile: name.to_owned(),
                config_path: self.profiles.config_path.clone(),
                url: self.endpoints.custom_url(&SSO)?,
            });
        }
        Ok(logins)
    }

    fn web_identity(&self, role: AwsRole) -> DirectResult<AwsLogin> {
        let token = match (&role.web_identity_token, &role.web_identity_token_file) {
            (Some(token), None) => token.clone(),
            (None, Some(path)) => self.arguments.read_file("web_identity_token_file", path)?,
            _ => {
                return Err(DirectError::unsupported(
                    "its web identity needs either a token or a token file, but not both",
                ));
            }
        };
        self.endpoints.refuse_general_url(&STS)?;
        let server = self.endpoints.sts()?;
        Ok(AwsLogin::WebIdentity {
            token,
            role,
            server,
        })
    }

    fn assume(&self, source: AwsLogin, role: AwsRole) -> DirectResult<AwsLogin> {
        let source = Box::new(source);
        let server = self.endpoints.sts()?;
        Ok(AwsLogin::Role {
            source,
            role,
            server,
        })
    }

    fn read_role(&self, name: &str) -> DirectResult<Option<AwsRole>> {
        let Some(value) = self.arguments.value(name)?.filter(|value| !value.is_null()) else {
            return Ok(None);
        };
        let unsupported = || unsupported_argument(name);
        let mut fields = value.as_object().ok_or_else(unsupported)?.clone();
        // Ignore `duration`, because the shortest session is long enough for us.
        fields.retain(|key, value| !value.is_null() && key != "duration");
        let role = serde_json::from_value(fields.into());
        role.map(Some).map_err(|_| {
            DirectError::unsupported(format!(
                "its `{name}` uses an option that is only supported through Terraform or OpenTofu"
            ))
        })
    }
}

/// Fills in a web identity role's missing fields from environment variables.
fn with_variables(mut role: AwsRole) -> AwsRole {
    if role.role_arn.is_empty() {
        role.role_arn = variable(&["AWS_ROLE_ARN"]).unwrap_or_default();
    }
    role.session_name = role
        .session_name
        .or_else(|| variable(&["AWS_ROLE_SESSION_NAME"]));
    role.web_identity_token_file = role
        .web_identity_token_file
        .or_else(|| variable(&[TOKEN_FILE_VARIABLE]));
    role
}

fn ambiguous(choices: &str) -> DirectError {
    DirectError::unsupported(format!(
        "only Terraform or OpenTofu can choose between {choices}"
    ))
}
