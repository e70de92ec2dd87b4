//! Classifies a provider configuration's custom endpoints as the real cloud, an emulator or some
//! other server.
//!
//! This matters because an emulator such as LocalStack at `http://localhost:4566` can produce the
//! same IDs as the cloud for unrelated objects. Callers need positive evidence either way: a
//! finding about emulators requires [`EndpointKind::Emulator`], while predicting IDs and matching
//! up overlapping resources require [`EndpointKind::Cloud`].

use std::net::IpAddr;

use arcstr::ArcStr;
use gantrycd_language::eval::Value;
use serde::{Deserialize, Serialize};

/// Domains whose host names can refer to different servers in each network.
const PRIVATE_DOMAINS: [&str; 10] = [
    "consul",
    "default",
    "home.arpa",
    "internal",
    "lan",
    "local",
    "localdomain",
    "localhost",
    "svc",
    "test",
];

/// The kind of server behind an endpoint.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum EndpointKind {
    /// The provider's real cloud.
    Cloud,
    /// A server on this machine or in a private network.
    Emulator,
    /// The address is unknown, or is some other public one. It could be a proxy, an emulator or a
    /// different cloud.
    Unknown,
}

/// The server that hosts a resource's object. Objects on different servers can have the same ID.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize)]
pub enum Server {
    /// The server's address is unknown or private.
    #[default]
    Unknown,
    Cloud,
    /// Another public server that implements the API of one service, such as S3.
    Other {
        service: ArcStr,
        address: ArcStr,
    },
}

impl Server {
    /// Whether two servers are known to be different. Addresses for different services prove
    /// nothing, because one operator can use a separate address for each service.
    pub fn is_apart_from(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Unknown, _) | (_, Self::Unknown) => false,
            (Self::Other { service: own, .. }, Self::Other { service, .. }) if own != service => {
                false
            }
            _ => self != other,
        }
    }
}

/// Describes how a provider block configures custom endpoints.
pub struct EndpointRules {
    /// The nested block whose arguments are all endpoints, such as `endpoints` for AWS.
    pub block: Option<&'static str>,
    pub is_endpoint_argument: fn(&str) -> bool,
    /// Whether a lowercase host name serves the cloud's own API.
    pub(super) is_own_host: fn(&str) -> bool,
    /// Given a resource type and, if available, the object's ID, returns the argument in `block`
    /// that sets its endpoint.
    pub service: for<'a> fn(&'a str, Option<&'a str>) -> Option<&'a str>,
    /// Whether the identity rules reject objects that are on other servers.
    pub refuses_other_ids: bool,
}

impl EndpointRules {
    pub fn classify(&self, address: &Value) -> EndpointKind {
        if address.is_null() {
            return EndpointKind::Cloud;
        }
        match address.to_visible_text() {
            Some(text) if text.is_empty() || (self.is_own_host)(&host(&text)) => {
                EndpointKind::Cloud
            }
            Some(text) if is_local(&host(&text)) => EndpointKind::Emulator,
            _ => EndpointKind::Unknown,
        }
    }

    /// Determines which server a service uses. `blocks` is the value of the nested endpoint blocks,
    /// as a list of objects.
    pub fn find_server(&self, blocks: &Value, service: &str) -> Server {
        let is_cloud = |address: &Value| self.classify(address) == EndpointKind::Cloud;
        let address = match blocks.elements() {
            [block] => block.entry_value(service).filter(|it| !it.is_null()),
            _ => None,
        };
        match address {
            Some(address) if is_cloud(address) => Server::Cloud,
            Some(address) => {
                let public = address.to_visible_text().and_then(|it| public_address(&it));
                public.map_or(Server::Unknown, |address| Server::Other {
                    service: service.into(),
                    address: address.into(),
                })
            }
            // The service's endpoint may be set under another name, so only assume the cloud if all
            // endpoints point there.
            None if blocks.is_wholly_known()
                && blocks.children().flat_map(Value::children).all(is_cloud) =>
            {
                Server::Cloud
            }
            None => Server::Unknown,
        }
    }
}

/// Normalizes a URL to its host, port and path, omitting ports 80 and 443. Returns `None` unless
/// the host is a public domain name.
pub(super) fn public_address(url: &str) -> Option<String> {
    let host = host(url);
    if !host.contains('.')
        || host.parse::<IpAddr>().is_ok()
        || PRIVATE_DOMAINS.iter().any(|it| is_in_domain(&host, it))
    {
        return None;
    }
    let (authority, path) = split_url(url);
    let port = authority.rsplit_once(':').map(|(_, port)| port);
    let port = port.filter(|it| !matches!(*it, "" | "80" | "443"));
    let port = port.map_or_default(|it| format!(":{it}"));
    Some(format!("{host}{port}{}", path.trim_end_matches('/')))
}

/// Splits a URL into its host (with the port) and its path, dropping the scheme, credentials, query
/// and fragment.
fn split_url(address: &str) -> (&str, &str) {
    let rest = address.split_once("://").map_or(address, |(_, it)| it);
    let rest = rest.split(['?', '#']).next().unwrap_or("");
    let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    (
        authority.rsplit_once('@').map_or(authority, |(_, it)| it),
        path,
    )
}

/// Whether `host` is `domain` or one of its subdomains.
pub(super) fn is_in_domain(host: &str, domain: &str) -> bool {
    let rest = host.strip_suffix(domain);
    rest.is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
}

/// Extracts the lowercase host from a URL or domain name.
pub fn host(address: &str) -> String {
    let (host, _) = split_url(address);
    let host = match host.strip_prefix('[') {
        Some(ipv6) => ipv6.split(']').next().unwrap_or(""),
        None => host.split(':').next().unwrap_or(""),
    };
    host.trim_end_matches('.').to_ascii_lowercase()
}

pub fn is_local(host: &str) -> bool {
    match host.parse::<IpAddr>() {
        Ok(IpAddr::V4(it)) => it.is_loopback() || it.is_private() || it.is_link_local(),
        Ok(IpAddr::V6(it)) => {
            it.is_loopback() || it.is_unique_local() || it.is_unicast_link_local()
        }
        Err(_) => {
            let is_name = host.chars().any(|it| it.is_ascii_alphabetic());
            let ends = [".local", ".internal", ".localhost"];
            is_name && (!host.contains('.') || ends.iter().any(|it| host.ends_with(it)))
        }
    }
}
