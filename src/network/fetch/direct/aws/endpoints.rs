//! The addresses of S3, STS and SSO.

use serde_json::Value as Json;

use crate::fetch::direct::arguments::{BackendArguments, unsupported_argument, variable};
use crate::fetch::direct::client::parse_url;
use crate::fetch::direct::{DirectError, DirectResult};
use crate::fetch::pull::FailureKind;

use super::profiles::AwsProfile;

/// The tools read these, and they can change a server or the profiles.
const UNSUPPORTED_VARIABLES: [&str; 2] = [
    "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS",
    "AWS_SHARED_CONFIG_FILE",
];

pub(super) struct AwsService {
    /// Its key in `endpoints`.
    name: &'static str,
    /// The start of its host at AWS.
    host: &'static str,
    /// The argument of older tools.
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
    /// Its address at AWS. The region becomes a part of the host, and customers control some hosts
    /// below `amazonaws.com`. So only the form of a real region is accepted.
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

/// The settings that choose the servers of one stack.
pub(super) struct AwsEndpoints<'a> {
    arguments: &'a BackendArguments,
    /// The user's address for all services.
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

    /// The address of a service without a final slash, unless it is that of AWS. A server that only
    /// the repository names gets only secrets that the repository contains too.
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

    /// Refuses a login if only the address for all services names its server. While the tools log
    /// in with a profile or a web identity, they can ignore the address for all services. That
    /// server must not get a token that the tool would send to AWS.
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
        // `-backend-config` can pass the object as text.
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
