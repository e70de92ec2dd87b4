//! Parses the URL of the organization index, the PostgreSQL database where repositories publish
//! what their stacks manage and use, and finds the password for it.
//!
//! The URL looks like
//! `postgres://reader@db.example/index?sslmode=require`, and supports a subset of `psql`'s parameters. Unlike in `psql`, remote hosts default to `verify-full`.
//! The URL may contain a password, so nothing here prints it, not even in errors or `Debug` output.

use std::borrow::Cow;
use std::fmt;
use std::net::IpAddr;
use std::sync::LazyLock;
use std::time::Duration;

use gantrycd_base::programs::{INDEX_PASSWORD_VARIABLE, INDEX_VARIABLE};
use gantrycd_inputs::published::IndexKey;
use percent_encoding::percent_decode_str;
use regex::Regex;
use tokio_postgres::config::ChannelBinding;

use super::password_file::find_password;
use super::tls::{RootSource, TlsMode};

/// The default time limit for connecting, including TLS and authentication, when the caller can
/// continue without the index.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// The default time limit for connecting when the index is required. It is longer because a
/// serverless database may have to wake up first.
const REQUIRED_CONNECT_TIMEOUT: Duration = Duration::from_secs(60);

/// The address, credentials and TLS settings for the index's database.
#[derive(Clone, PartialEq, Eq)]
pub struct IndexServer {
    /// A host name, an IP address, or the directory of a Unix socket.
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) database: String,
    pub(super) user: String,
    password: Option<String>,
    /// How to verify the server's certificate. `None` disables TLS.
    pub(super) tls: Option<TlsMode>,
    pub(super) roots: RootSource,
    pub(super) channel_binding: ChannelBinding,
    connect_timeout: Option<Duration>,
    /// Whether the URL came from the environment. `PGPASSWORD` is only used if so, because some
    /// editors read their settings from the repository, which could name any server.
    is_from_environment: bool,
}

/// Why an index URL is invalid. The message names the faulty part, but never quotes it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ServerUrlError {
    #[error("it must start with postgres://")]
    Scheme,
    #[error(
        "it contains `@` after the host. In a password, encode `/`, `?` and `@` as %2F, %3F and %40"
    )]
    MisplacedAt,
    #[error("its {0} is missing or not valid")]
    Part(&'static str),
    #[error("its `sslmode` must be verify-full, verify-ca, require or disable")]
    SslMode,
    #[error("`sslrootcert=system` needs `sslmode=verify-full`")]
    SystemRoots,
    #[error(
        "it has an unsupported parameter. The supported ones are sslmode, sslrootcert, \
         channel_binding, connect_timeout, host, port, user and password"
    )]
    UnknownParameter,
}

impl IndexServer {
    /// Reads the server from [`INDEX_VARIABLE`]. Returns `None` if no index is configured.
    pub fn from_environment() -> Result<Option<Self>, ServerUrlError> {
        let url = std::env::var_os(INDEX_VARIABLE).unwrap_or_default();
        let server = Self::parse(url.to_str().ok_or(ServerUrlError::Part("encoding"))?)?;
        Ok(server.map(|server| Self {
            is_from_environment: true,
            ..server
        }))
    }

    /// Parses a `postgres://` URL. Returns `None` for an empty string, which turns the index off.
    pub fn parse(url: &str) -> Result<Option<Self>, ServerUrlError> {
        let url = url.trim();
        if url.is_empty() {
            return Ok(None);
        }
        let Some(("postgres" | "postgresql", rest)) = url.split_once("://") else {
            return Err(ServerUrlError::Scheme);
        };
        let (authority, rest) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        // Otherwise, part of the password could be mistaken for the host and end up in messages.
        if rest.contains('@') {
            return Err(ServerUrlError::MisplacedAt);
        }
        let (login, address) = authority.rsplit_once('@').unwrap_or(("", authority));
        let (user, password) = login.split_once(':').unwrap_or((login, ""));
        let (host, port) = match address.rsplit_once(':') {
            Some(parts) if !address.ends_with(']') => parts,
            _ => (address, "5432"),
        };
        let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
        let mut parts = UrlParts {
            host: host.trim_matches(['[', ']']),
            port,
            database: path.trim_start_matches('/'),
            user,
            password,
            ..UrlParts::default()
        };
        for parameter in query.split('&').filter(|it| !it.is_empty()) {
            parts.set(parameter)?;
        }
        parts.into_server().map(Some)
    }

    /// Lengthens the default connection timeout, for a command that can't work without the index.
    pub fn into_required(mut self) -> Self {
        self.connect_timeout.get_or_insert(REQUIRED_CONNECT_TIMEOUT);
        self
    }

    pub(super) fn connect_timeout(&self) -> Duration {
        self.connect_timeout.unwrap_or(CONNECT_TIMEOUT)
    }

    /// Returns the passwords to try, in order.
    ///
    /// A password in the URL, or else in [`INDEX_PASSWORD_VARIABLE`], is used on its own. Failing
    /// that, `psql`'s password file is tried and then, if the URL came from the environment,
    /// `PGPASSWORD`. That variable comes last because it may be meant for Terraform's `pg` backend.
    pub(super) fn passwords(&self) -> Vec<String> {
        let from_variable = |name| std::env::var(name).ok().filter(|it| !it.is_empty());
        if let Some(given) = self
            .password
            .clone()
            .or(from_variable(INDEX_PASSWORD_VARIABLE))
        {
            return vec![given];
        }
        let is_socket = self.host.starts_with('/');
        let host = if is_socket { "localhost" } else { &self.host };
        let from_file = find_password([host, &self.port.to_string(), &self.database, &self.user]);
        let of_psql = if self.is_from_environment {
            from_variable("PGPASSWORD")
        } else {
            None
        };
        from_file.into_iter().chain(of_psql).collect()
    }

    /// Returns a hash that identifies the database, regardless of the credentials.
    pub(super) fn key(&self) -> IndexKey {
        IndexKey::new([&*self.host, &self.port.to_string(), &self.database])
    }

    pub fn host(&self) -> &str {
        &self.host
    }
}

impl fmt::Display for IndexServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}/{}", self.host, self.port, self.database)
    }
}

impl fmt::Debug for IndexServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The parts of a URL, still percent-encoded. Missing parts are empty.
#[derive(Default)]
struct UrlParts<'a> {
    host: &'a str,
    port: &'a str,
    database: &'a str,
    user: &'a str,
    password: &'a str,
    ssl_mode: &'a str,
    root_certificates: &'a str,
    channel_binding: &'a str,
    connect_timeout: &'a str,
}

impl<'a> UrlParts<'a> {
    fn set(&mut self, parameter: &'a str) -> Result<(), ServerUrlError> {
        match parameter.split_once('=') {
            Some(("host", value)) => self.host = value,
            Some(("port", value)) => self.port = value,
            Some(("user", value)) => self.user = value,
            Some(("password", value)) => self.password = value,
            Some(("sslmode", value)) => self.ssl_mode = value,
            Some(("sslrootcert", value)) => self.root_certificates = value,
            Some(("channel_binding", value)) => self.channel_binding = value,
            Some(("connect_timeout", value)) => self.connect_timeout = value,
            _ => return Err(ServerUrlError::UnknownParameter),
        }
        Ok(())
    }

    fn into_server(self) -> Result<IndexServer, ServerUrlError> {
        let optional = |text, name| match percent_decode_str(text).decode_utf8() {
            Ok(text) => Ok((!text.is_empty()).then(|| text.into_owned())),
            Err(_) => Err(ServerUrlError::Part(name)),
        };
        let required = |text, name| optional(text, name)?.ok_or(ServerUrlError::Part(name));
        let host = required(self.host, "host")?;
        let is_local = host.starts_with('/')
            || host == "localhost"
            || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
        let roots = match optional(self.root_certificates, "sslrootcert")? {
            None => RootSource::Default,
            Some(name) if name == "system" => RootSource::System,
            Some(path) => RootSource::File(path.into()),
        };
        let channel_binding = match self.channel_binding {
            "disable" => ChannelBinding::Disable,
            "" | "prefer" => ChannelBinding::Prefer,
            "require" => ChannelBinding::Require,
            _ => return Err(ServerUrlError::Part("`channel_binding`")),
        };
        let needs_tls = roots == RootSource::System || channel_binding == ChannelBinding::Require;
        let tls = match self.ssl_mode {
            "disable" => None,
            "" if is_local && !needs_tls => None,
            "" | "verify-full" => Some(TlsMode::VerifyFull),
            "verify-ca" | "require" if roots == RootSource::System => {
                return Err(ServerUrlError::SystemRoots);
            }
            "verify-ca" => Some(TlsMode::VerifyCa),
            "require" => Some(TlsMode::Require),
            _ => return Err(ServerUrlError::SslMode),
        };
        Ok(IndexServer {
            host,
            port: self.port.parse().or(Err(ServerUrlError::Part("port")))?,
            database: required(self.database, "database")?,
            user: required(self.user, "user")?,
            password: optional(self.password, "password")?,
            tls,
            roots,
            channel_binding,
            connect_timeout: self.parse_connect_timeout()?,
            is_from_environment: false,
        })
    }

    /// Parses `connect_timeout`, which is in seconds. As in `psql`, zero or less means no limit.
    fn parse_connect_timeout(&self) -> Result<Option<Duration>, ServerUrlError> {
        if self.connect_timeout.is_empty() {
            return Ok(None);
        }
        match self.connect_timeout.parse::<i32>() {
            Ok(..=0) => Ok(Some(Duration::MAX)),
            Ok(seconds) => Ok(Some(Duration::from_secs(seconds.unsigned_abs().into()))),
            Err(_) => Err(ServerUrlError::Part("`connect_timeout`")),
        }
    }
}

/// Blanks out each `server` or `index` value in a JSON string that looks like a PostgreSQL URL or
/// could contain a password. This also works on malformed JSON.
pub fn hide_server_urls(json: &str) -> Cow<'_, str> {
    static MEMBER: LazyLock<Regex> = LazyLock::new(|| {
        let characters = r#"(?:[^"\\]|\\.)*"#;
        let value = format!("{characters}(?:postgres|password|@){characters}");
        Regex::new(&format!(r#"(?<name>[".](?:server|index)"\s*:\s*"){value}"#)).unwrap()
    });
    MEMBER.replace_all(json, "$name")
}

#[cfg(test)]
mod tests {
    use super::ServerUrlError::{MisplacedAt, Part, Scheme, SslMode, UnknownParameter};
    use super::*;

    fn parse(url: &str) -> IndexServer {
        IndexServer::parse(url).unwrap().unwrap()
    }

    #[test]
    fn only_local_servers_have_no_tls_by_default() {
        for (url, uses_tls) in [
            ("postgres://u@db.example/d", true),
            ("postgres://u@10.0.0.1/d", true),
            ("postgres://u@localhost.example/d", true),
            ("postgres://u@localhost/d?host=db.example", true),
            ("postgres://u@db.example/d?sslmode=disable", false),
            ("postgresql://u@localhost:1/d", false),
            ("postgres://u@[::1]/d", false),
            ("postgres://u@%2Frun%2Fpostgresql/d", false),
            ("postgres://u@127.0.0.1/d?sslmode=require", true),
            ("postgres://u@127.0.0.1/d?sslrootcert=system", true),
            ("postgres://u@127.0.0.1/d?channel_binding=require", true),
        ] {
            assert_eq!(parse(url).tls.is_some(), uses_tls, "{url}");
        }
    }

    #[test]
    fn the_password_is_decoded_and_never_printed() {
        let server = parse("postgres://u:se@cr:et%2F@[::1]:6432/d");
        assert_eq!(server.password.as_deref(), Some("se@cr:et/"));
        assert_eq!(format!("{server} {server:?}"), "::1:6432/d ::1:6432/d");
        assert_eq!(IndexServer::parse(" "), Ok(None));
    }

    #[test]
    fn errors_name_the_wrong_part() {
        for (url, error) in [
            ("host=db password=secret", Scheme),
            ("postgres://u:se@cr/et@db/d", MisplacedAt),
            ("postgres://u:secret/d", Part("port")),
            ("postgres://u:secret@/d", Part("host")),
            ("postgres://u:secret@db", Part("database")),
            ("postgres://db/d", Part("user")),
            ("postgres://u@db/d?sslmode=prefer", SslMode),
            ("postgres://u@db/d?password=se&cret", UnknownParameter),
        ] {
            assert_eq!(IndexServer::parse(url), Err(error), "{url}");
        }
    }

    #[test]
    fn urls_are_removed_from_json() {
        let json =
            r#"{"server": "postgres://u:a\"b@db/d", "a": {"server": "x"}, "index.server":"u:c@"#;
        let hidden = r#"{"server": "", "a": {"server": "x"}, "index.server":""#;
        assert_eq!(hide_server_urls(json), hidden);
    }
}
