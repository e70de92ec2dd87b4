//! The settings that all HTTP clients share.

use std::net::IpAddr;
use std::time::Duration;

use ureq::config::ConfigBuilder;
use ureq::http::Uri;
use ureq::tls::{RootCerts, TlsConfig};
use ureq::typestate::AgentScope;
use ureq::{Agent, Proxy};

/// Configures a client that follows no redirect. A client for loopback must get no proxy, because
/// the proxy could read a request without encryption.
pub(crate) fn client_config(
    timeout: Duration,
    proxy: Option<Proxy>,
    roots: RootCerts,
) -> ConfigBuilder<AgentScope> {
    // ring lacks post-quantum algorithms, but its alternative aws-lc takes minutes to compile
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

pub(crate) fn is_loopback(address: &Uri) -> bool {
    let host = address.host().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

/// Whether only the server can read a request to this address.
pub(crate) fn is_confidential(address: &Uri) -> bool {
    match address.scheme_str() {
        Some("https") => true,
        Some("http") => is_loopback(address),
        _ => false,
    }
}
