//! The address of the index, from a URL. No function here prints the URL, because it can have a
//! password.

use std::borrow::Cow;
use std::fmt;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::LazyLock;

use percent_encoding::percent_decode_str;
use regex::Regex;

use super::password_file::find_password;
use crate::inputs::published::IndexKey;

/// The environment variable with the URL.
pub(crate) const SERVER_VARIABLE: &str = "GANTRYCD_LS_INDEX";
const PASSWORD_VARIABLE: &str = "GANTRYCD_LS_INDEX_PASSWORD";

/// No child process may inherit these.
pub(crate) const SECRET_VARIABLES: [&str; 2] = [SERVER_VARIABLE, PASSWORD_VARIABLE];

/// A database and a login.
#[derive(Clone, PartialEq, Eq)]
pub struct IndexServer {
    /// A name, an IP address, or the directory of a socket.
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) database: String,
    pub(super) user: String,
    password: Option<String>,
    pub(super) uses_tls: bool,
    /// A file with more root certificates.
    pub(super) root_certificates: Option<PathBuf>,
}

/// Names the wrong part of a URL, and never has its text.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ServerUrlError {
    #[error("it must start with postgres://")]
    Scheme,
    #[error("it has `@` after the host. Write `/`, `?` and `@` in a password as %2F, %3F and %40")]
    MisplacedAt,
    #[error("its {0} is missing or not valid")]
    Part(&'static str),
    #[error("its `sslmode` must be verify-full, require or disable")]
    SslMode,
    #[error("it has another parameter than sslmode, sslrootcert, host, port, user and password")]
    UnknownParameter,
}

impl IndexServer {
    /// The server of the environment. `None` if no index is configured.
    pub(crate) fn from_environment() -> Result<Option<Self>, ServerUrlError> {
        let url = std::env::var_os(SERVER_VARIABLE).unwrap_or_default();
        Self::parse(url.to_str().ok_or(ServerUrlError::Part("encoding"))?)
    }

    /// `None` for an empty text, which turns the index off.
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
            ssl_mode: "",
            root_certificates: "",
        };
        for parameter in query.split('&').filter(|it| !it.is_empty()) {
            parts.set(parameter)?;
        }
        parts.into_server().map(Some)
    }

    /// The password from the URL, else from the environment, else from the password file.
    pub(super) fn password(&self) -> Option<String> {
        let from_variable = || std::env::var(PASSWORD_VARIABLE).ok();
        let from_file = || {
            let is_socket = self.host.starts_with('/');
            let host = if is_socket { "localhost" } else { &self.host };
            find_password([host, &self.port.to_string(), &self.database, &self.user])
        };
        let given = self.password.clone().or_else(from_variable);
        given.filter(|it| !it.is_empty()).or_else(from_file)
    }

    /// Identifies the database, whatever the login is.
    pub(super) fn key(&self) -> IndexKey {
        IndexKey::new([&*self.host, &self.port.to_string(), &self.database])
    }

    pub(crate) fn host(&self) -> &str {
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
struct UrlParts<'a> {
    host: &'a str,
    port: &'a str,
    database: &'a str,
    user: &'a str,
    password: &'a str,
    ssl_mode: &'a str,
    root_certificates: &'a str,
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
        let uses_tls = match self.ssl_mode {
            "verify-full" | "require" => true,
            "disable" => false,
            "" => !is_local,
            _ => return Err(ServerUrlError::SslMode),
        };
        Ok(IndexServer {
            host,
            port: self.port.parse().or(Err(ServerUrlError::Part("port")))?,
            database: required(self.database, "database")?,
            user: required(self.user, "user")?,
            password: optional(self.password, "password")?,
            uses_tls,
            root_certificates: optional(self.root_certificates, "sslrootcert")?.map(PathBuf::from),
        })
    }
}

/// Empties the value of each `server` or `index` member in a text of JSON that is a URL of PostgreSQL or can
/// have a password. The JSON may be broken.
pub(crate) fn hide_server_urls(json: &str) -> Cow<'_, str> {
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
        ] {
            assert_eq!(parse(url).uses_tls, uses_tls, "{url}");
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
