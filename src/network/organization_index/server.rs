//! The address of the index, from a URL. No function here prints the URL, because it can have a
//! password.

use std::borrow::Cow;
use std::fmt;
use std::net::IpAddr;
use std::sync::LazyLock;
use std::time::Duration;

use gantrycd_inputs::published::IndexKey;
use percent_encoding::percent_decode_str;
use regex::Regex;
use tokio_postgres::config::ChannelBinding;

use super::password_file::find_password;
use super::tls::{RootSource, TlsMode};

/// The environment variable with the URL.
pub const SERVER_VARIABLE: &str = "GANTRYCD_LS_INDEX";
const PASSWORD_VARIABLE: &str = "GANTRYCD_LS_INDEX_PASSWORD";

/// No child process may inherit these.
pub(crate) const SECRET_VARIABLES: [&str; 2] = [SERVER_VARIABLE, PASSWORD_VARIABLE];

/// The time for TCP, TLS and the login together, if the work can go on without the index.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// The same timeout if the work needs the index. A serverless database may have to resume first.
const REQUIRED_CONNECT_TIMEOUT: Duration = Duration::from_secs(60);

/// A database and a login.
#[derive(Clone, PartialEq, Eq)]
pub struct IndexServer {
    /// A name, an IP address, or the directory of a socket.
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) database: String,
    pub(super) user: String,
    password: Option<String>,
    /// `None` for a connection without TLS.
    pub(super) tls: Option<TlsMode>,
    pub(super) roots: RootSource,
    pub(super) channel_binding: ChannelBinding,
    connect_timeout: Option<Duration>,
    /// False for the setting of an editor, which some editors read from the repository.
    is_from_environment: bool,
}

/// Names the wrong part of a URL, and never has its text.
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
    /// The server of the environment. `None` if no index is configured.
    pub fn from_environment() -> Result<Option<Self>, ServerUrlError> {
        let url = std::env::var_os(SERVER_VARIABLE).unwrap_or_default();
        let server = Self::parse(url.to_str().ok_or(ServerUrlError::Part("encoding"))?)?;
        Ok(server.map(|server| Self {
            is_from_environment: true,
            ..server
        }))
    }

    /// Parses a `postgres://` URL. Returns `None` for an empty text, which turns the index off.
    pub fn parse(url: &str) -> Result<Option<Self>, ServerUrlError> {
        let url = url.trim();
        if url.is_empty() {
            return Ok(None);
        }
        let Some(("postgres" | "postgresql", rest)) = url.split_once("://") else {
            return Err(ServerUrlError::Scheme);
        };
        let (authority, rest) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        // Otherwise, a part of the password could count as the host, which messages show.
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

    /// The same server for a command that fails without it, and so waits longer.
    pub fn into_required(mut self) -> Self {
        self.connect_timeout.get_or_insert(REQUIRED_CONNECT_TIMEOUT);
        self
    }

    pub(super) fn connect_timeout(&self) -> Duration {
        self.connect_timeout.unwrap_or(CONNECT_TIMEOUT)
    }

    /// The password from the URL, else from our variable, else those of `psql`. `PGPASSWORD` is the
    /// last one, because it may be meant for a `pg` backend.
    pub(super) fn passwords(&self) -> Vec<String> {
        let from_variable = |name| std::env::var(name).ok().filter(|it| !it.is_empty());
        if let Some(given) = self.password.clone().or(from_variable(PASSWORD_VARIABLE)) {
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

    /// Identifies the database, whatever the login is.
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

/// The parts of a URL, still percent-encoded. A missing part is empty.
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

/// Empties the value of each `server` or `index` member in a text of JSON that is a URL of PostgreSQL or can
/// have a password. The JSON may be broken.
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
