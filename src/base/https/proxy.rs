//! Chooses the proxy for requests to a state backend or to GitHub.
//!
//! We interpret `HTTPS_PROXY` and `NO_PROXY` the way Go does, so that requests take the same route
//! as they would from Terraform, OpenTofu or `gh`. ureq's own rules differ: for example, `corp.test`
//! in `NO_PROXY` wouldn't cover its subdomains. `HTTP_PROXY` is irrelevant, because we only use
//! plain HTTP for loopback addresses, which always bypass the proxy.

use std::net::IpAddr;

use ipnet::IpNet;
use ureq::http::Uri;
use ureq::{Proxy, ProxyProtocol};

use super::is_loopback;

const HTTPS_PORT: u16 = 443;

#[derive(Debug, thiserror::Error)]
#[error("HTTPS_PROXY doesn't point to an HTTP proxy")]
pub struct UnsupportedProxy;

pub fn find_proxy() -> Result<Option<Proxy>, UnsupportedProxy> {
    let Some(address) = read_variable("HTTPS_PROXY") else {
        return Ok(None);
    };
    match Proxy::new(&address) {
        Ok(proxy) if matches!(proxy.protocol(), ProxyProtocol::Http | ProxyProtocol::Https) => {
            Ok(Some(proxy))
        }
        _ => Err(UnsupportedProxy),
    }
}

pub fn bypasses_proxy(url: &Uri) -> bool {
    is_loopback(url) || read_variable("NO_PROXY").is_some_and(|list| is_listed(url, &list))
}

/// Reads an environment variable, which may also be spelled in lowercase.
fn read_variable(name: &str) -> Option<String> {
    let values = [name, &name.to_lowercase()].map(std::env::var);
    values.into_iter().flatten().find(|value| !value.is_empty())
}

fn is_listed(url: &Uri, list: &str) -> bool {
    let host = url
        .host()
        .unwrap_or_default()
        .trim_matches(['[', ']'])
        .to_lowercase();
    let port = url.port_u16().unwrap_or(HTTPS_PORT);
    list.to_lowercase()
        .split(',')
        .any(|entry| matches_entry(&host, port, entry.trim()))
}

fn matches_entry(host: &str, port: u16, entry: &str) -> bool {
    let name = entry.trim_suffix(&format!(":{port}"));
    if entry == "*" {
        true
    } else if let Ok(ip) = host.parse::<IpAddr>() {
        name.trim_matches(['[', ']']).parse() == Ok(ip)
            || entry.parse().is_ok_and(|range: IpNet| range.contains(&ip))
    } else if let Some(domain) = name.strip_prefix("*.").or(name.strip_prefix('.')) {
        host.ends_with(&format!(".{domain}"))
    } else {
        host == name || !name.is_empty() && host.ends_with(&format!(".{name}"))
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn no_proxy_has_domains_ports_and_ranges() {
        for (host, list, expected) in [
            ("tfe.corp.test", "corp.test", true),
            ("tfe.corp.test", "x, .CORP.test", true),
            ("tfe.corp.test", "*.corp.test:443", true),
            ("tfe.corp.test", "corp.test:80,orp.test,,", false),
            ("corp.test", ".corp.test", false),
            ("corp.test:8443", "corp.test", true),
            ("corp.test", "*", true),
            ("192.0.2.7", "192.0.2.0/24", true),
            ("192.0.2.7", "192.0.2.0/30,.7", false),
            ("[2001:db8::1]", "[2001:db8::1]:443", true),
        ] {
            let url = format!("https://{host}/").parse().unwrap();
            assert_eq!(super::is_listed(&url, list), expected, "{host} {list}");
        }
    }
}
