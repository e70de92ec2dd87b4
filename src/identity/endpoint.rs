//! Decides whether a provider configuration talks to its cloud, an emulator or another server.
//!
//! Each user needs a proof: a finding needs [`EndpointKind::Emulator`], and keys and predicted ids
//! need [`EndpointKind::Cloud`].

use std::net::IpAddr;

use arcstr::ArcStr;
use gantrycd_language::eval::Value;
use serde::{Deserialize, Serialize};

/// Each network has its own servers below these domains.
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

/// The server behind an endpoint.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum EndpointKind {
    /// The cloud of the provider.
    Cloud,
    /// A server on this machine or in a private network.
    Emulator,
    /// The address is unknown, or another public one. It can be a proxy, an emulator or another cloud.
    Unknown,
}

/// The server that has the object of a resource. Two servers can have objects with one id.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Debug, Serialize, Deserialize)]
pub enum Server {
    /// Its address is unknown or private.
    #[default]
    Unknown,
    Cloud,
    /// A public server with the API of one service, such as S3.
    Other {
        service: ArcStr,
        address: ArcStr,
    },
}

impl Server {
    /// Whether the two are certainly different. One operator can have an address for each service.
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

/// The way in which a provider block sets endpoints.
pub struct EndpointRules {
    /// The nested block in which each argument is an endpoint.
    pub block: Option<&'static str>,
    pub is_endpoint_argument: fn(&str) -> bool,
    /// Whether a host name in lower case serves the cloud's own API.
    pub(super) is_own_host: fn(&str) -> bool,
    /// The argument in `block` that serves a resource type, given the id of the object if it has
    /// one.
    pub service: for<'a> fn(&'a str, Option<&'a str>) -> Option<&'a str>,
    /// Whether the identity rules refuse the objects of other servers.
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

    /// The server of a service. `blocks` is the value of the nested blocks, as a list of objects.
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
            // A service can have several names.
            None if blocks.is_wholly_known()
                && blocks.children().flat_map(Value::children).all(is_cloud) =>
            {
                Server::Cloud
            }
            None => Server::Unknown,
        }
    }
}

/// The host, the port and the path of a URL, in one spelling. `None` if the host is not public.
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
    let port = port.map(|it| format!(":{it}")).unwrap_or_default();
    Some(format!("{host}{port}{}", path.trim_end_matches('/')))
}

/// The host with its port, and the path. Drops the scheme, a login and a query.
fn split_url(address: &str) -> (&str, &str) {
    let rest = address.split_once("://").map_or(address, |(_, it)| it);
    let rest = rest.split(['?', '#']).next().unwrap_or("");
    let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    (
        authority.rsplit_once('@').map_or(authority, |(_, it)| it),
        path,
    )
}

/// Whether a host is this domain, or below it.
pub(super) fn is_in_domain(host: &str, domain: &str) -> bool {
    let rest = host.strip_suffix(domain);
    rest.is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
}

/// The host of a URL or of a domain name, in lower case.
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
