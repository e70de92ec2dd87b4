//! The TLS, timeout and redirect settings shared by our HTTP clients, and the rule for which URLs
//! are safe to send credentials to.

pub mod proxy;

use std::net::IpAddr;
use std::time::Duration;

use ureq::config::ConfigBuilder;
use ureq::http::Uri;
use ureq::tls::{RootCerts, TlsConfig};
use ureq::typestate::AgentScope;
use ureq::{Agent, Proxy};

/// Returns the configuration for a client that doesn't follow redirects or treat HTTP statuses as
/// errors. Don't pass a proxy for loopback requests, which may be unencrypted and so readable by
/// the proxy.
pub fn client_config(
    timeout: Duration,
    proxy: Option<Proxy>,
    roots: RootCerts,
) -> ConfigBuilder<AgentScope> {
    // ring lacks post-quantum algorithms, but the alternative, aws-lc, takes minutes to compile.
    #[allow(deprecated)]
    let crypto = rustls::crypto::ring::default_provider();
    let tls = TlsConfig::builder()
        .root_certs(roots)
        .unversioned_rustls_crypto_provider(crypto.into());
    Agent::config_builder()
        .tls_config(tls.build())
        .proxy(proxy)
        .http_status_as_error(false)
        .max_redirects(0)
        .timeout_global(Some(timeout))
        .user_agent(concat!("gantrycd-ls/", env!("CARGO_PKG_VERSION")))
}

pub fn is_loopback(address: &Uri) -> bool {
    let host = address.host().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

/// Whether requests to this URL are safe from eavesdropping, because it uses HTTPS or stays on
/// loopback.
pub fn is_confidential(address: &Uri) -> bool {
    match address.scheme_str() {
        Some("https") => true,
        Some("http") => is_loopback(address),
        _ => false,
    }
}
