//! Determines the S3, STS and SSO endpoints to use when reading state from an `s3` backend
//! directly.
//!
//! A custom endpoint can come from the user's environment or profile, or from the backend
//! configuration. The latter is controlled by the repository, which could use it to capture the
//! user's credentials. We only contact such an endpoint if the user has configured the same one, or
//! if the secrets come from the repository too.

use serde_json::Value as Json;

use crate::direct::arguments::{BackendArguments, unsupported_argument, variable};
use crate::direct::client::parse_url;
use crate::direct::{DirectError, DirectResult};
use crate::pull::FailureKind;

use super::profiles::AwsProfile;

/// Environment variables that we don't support, but that can change which endpoints or profiles
/// Terraform and OpenTofu use.
const UNSUPPORTED_VARIABLES: [&str; 2] = [
    "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
    "AWS_SHARED_CONFIG_FILE",
];

pub(super) struct AwsService {
    /// The service's key in the backend's `endpoints` argument.
    name: &'static str,
    /// The prefix of the service's AWS host name.
    host: &'static str,
    /// The backend argument that set this endpoint in older Terraform versions.
    old_argument: Option<&'static str>,
    variables: &'static [&'static str],
}

pub(super) const S3: AwsService = AwsService {
    name: "s3",
    host: "s3",
    old_argument: Some("endpoint"),
    variables: &["AWS_ENDPOINT_URL_S3", "AWS_S3_ENDPOINT"],
};

pub(super) const STS: AwsService = AwsService {
    name: "sts",
    host: "sts",
    old_argument: Some("sts_endpoint"),
    variables: &["AWS_ENDPOINT_URL_STS", "AWS_STS_ENDPOINT"],
};

pub(super) const SSO: AwsService = AwsService {
    name: "sso",
    host: "portal.sso",
    old_argument: None,
    variables: &["AWS_ENDPOINT_URL_SSO"],
};

impl AwsService {
    /// Returns the service's standard AWS URL. `region` must look like a real region, because it
    /// becomes part of the host name and customers control some hosts under `amazonaws.com`.
    pub(super) fn default_url(&self, region: &str) -> DirectResult<String> {
        let is_word = |text: &str| text.bytes().all(|byte| byte.is_ascii_lowercase());
        match region.split('-').collect::<Vec<_>>()[..] {
            [area, direction, number] | [area, "gov", direction, number]
                if area.len() == 2
                    && is_word(area)
                    && is_word(direction)
                    && number.parse::<u8>().is_ok() =>
            {
                let country = if area == "cn" { ".cn" } else { "" };
                Ok(format!(
                    "https://{}.{region}.amazonaws.com{country}",
                    self.host
                ))
            }
            _ => Err(DirectError::unsupported(
                "its region isn't a standard AWS region",
            )),
        }
    }
}

/// The settings that determine which AWS endpoints a stack uses.
pub(super) struct AwsEndpoints<'a> {
    arguments: &'a BackendArguments,
    /// The user's endpoint for all services, from `AWS_ENDPOINT_URL` or the profile's
    /// `endpoint_url`.
    general_url: Option<String>,
    pub(super) region: String,
}

impl<'a> AwsEndpoints<'a> {
    pub(super) fn new(arguments: &'a BackendArguments, profile: &AwsProfile) -> DirectResult<Self> {
        if let Some(name) = UNSUPPORTED_VARIABLES
            .iter()
            .find(|name| variable(&[name]).is_some())
        {
            return Err(unsupported_argument(name));
        }
        profile.refuse(&["ignore_configured_endpoint_urls", "services"])?;
        for name in ["use_dualstack_endpoint", "use_fips_endpoint"] {
            profile.refuse(&[name])?;
            if arguments.flag(name, &[&format!("AWS_{}", name.to_uppercase())])? == Some(true) {
                return Err(unsupported_argument(name));
            }
        }
        Ok(Self {
            arguments,
            general_url: variable(&["AWS_ENDPOINT_URL"]).or_else(|| profile.get("endpoint_url")),
            region: arguments.required("region", &["AWS_REGION", "AWS_DEFAULT_REGION"])?,
        })
    }

    /// Returns a service's custom endpoint without a trailing slash, or `None` to use the standard
    /// AWS one.
    ///
    /// Fails if only the repository names the endpoint, unless the secrets that it would receive
    /// come from the repository too.
    pub(super) fn custom_url(&self, service: &AwsService) -> DirectResult<Option<String>> {
        let trim = |url: String| url.trim_end_matches('/').to_owned();
        let chosen = variable(service.variables)
            .or_else(|| self.general_url.clone())
            .map(trim);
        let Some(written) = self.written_url(service)?.map(trim) else {
            return Ok(chosen);
        };
        if service
            .default_url(&self.region)
            .is_ok_and(|url| url == written)
        {
            return Ok(None);
        }
        let has_own_secrets = self.arguments.text("secret_key", &[])?.is_some()
            && variable(&["AWS_SSE_CUSTOMER_KEY"]).is_none();
        if has_own_secrets || chosen.as_ref() == Some(&written) {
            return Ok(Some(written));
        }
        let url = parse_url(&written)?;
        Err(DirectError::untrusted(
            FailureKind::Failed,
            &format!("the host {}", url.host().unwrap_or_default()),
            "uses your credentials with that host",
            service.variables[0],
        ))
    }

    /// Fails if `general_url` is the only setting that overrides the endpoint for `service`.
    ///
    /// Terraform and OpenTofu may ignore that setting while authenticating with a profile or web
    /// identity, and the custom server must not receive a token that they would send to AWS.
    pub(super) fn refuse_general_url(&self, service: &AwsService) -> DirectResult<()> {
        if self.general_url.is_some()
            && variable(service.variables).is_none()
            && self.written_url(service)?.is_none()
        {
            let reason = format!(
                "it's unclear which endpoint to authenticate with: set {}",
                service.variables[0]
            );
            return Err(DirectError::unsupported(reason));
        }
        Ok(())
    }

    fn written_url(&self, service: &AwsService) -> DirectResult<Option<String>> {
        let endpoints = self.arguments.value("endpoints")?.unwrap_or(&Json::Null);
        // `-backend-config` can pass the object as a string, which we don't parse.
        if !endpoints.is_object() && !endpoints.is_null() {
            return Err(unsupported_argument("endpoints"));
        }
        match (endpoints[service.name].as_str(), service.old_argument) {
            (Some(url), _) => Ok(Some(url.to_owned())),
            (None, Some(name)) => self.arguments.text(name, &[]),
            (None, None) => Ok(None),
        }
    }

    pub(super) fn sts(&self) -> DirectResult<StsServer> {
        let region = self.arguments.text("sts_region", &[])?;
        let region = region.unwrap_or_else(|| self.region.clone());
        let url = self
            .custom_url(&STS)?
            .map_or_else(|| STS.default_url(&region), Ok)?;
        Ok(StsServer { url, region })
    }
}

#[derive(Hash)]
pub(super) struct StsServer {
    pub(super) url: String,
    pub(super) region: String,
}

#[cfg(test)]
mod tests {
    use super::STS;

    #[test]
    fn a_region_cannot_name_another_host() {
        for (region, end) in [
            ("eu-west-1", "com"),
            ("us-gov-east-1", "com"),
            ("cn-north-1", "com.cn"),
        ] {
            assert_eq!(
                STS.default_url(region).unwrap(),
                format!("https://sts.{region}.amazonaws.{end}")
            );
        }
        for region in [
            "",
            "s3",
            "s3-external-1",
            "s3-us-west-2",
            "eu-a.test/-1",
            "us-iso-east-1",
        ] {
            assert!(STS.default_url(region).is_err(), "{region}");
        }
    }
}
