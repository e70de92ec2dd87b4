//! A connection to the organization index, the PostgreSQL database where repositories publish what
//! their stacks manage and use.
//!
//! [`IndexConnection`] adds timeouts and transaction retries to the PostgreSQL client, and sibling
//! modules implement the actual queries on it. [`IndexError`] classifies the driver's errors so
//! that they can be explained to users.

use std::error::Error as _;
use std::time::Duration;

use gantrycd_inputs::published::sanitize;
use rustls::CertificateError;
use tokio::time::timeout;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Row};

use super::IndexServer;
use super::login::{SocketTask, log_in, tls_error};

/// The parameters of a statement, each with its SQL type.
pub(super) type Parameters<'a> = &'a [(&'a (dyn ToSql + Sync), Type)];

/// An open connection to the organization index. Dropping it closes the connection, even in the
/// middle of a statement.
pub struct IndexConnection {
    client: Client,
    task: SocketTask,
    answer_timeout: Duration,
}

/// Why a request to the index failed. The messages are written to follow the host name, as in
/// "db.example denied access".
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum IndexError {
    #[error("did not respond ({0})")]
    Unreachable(Box<str>),
    #[error("is not trusted ({0})")]
    Untrusted(Box<str>),
    /// rustls rejects the certificate's form, although `psql` may accept it.
    #[error(
        "has an unsupported certificate ({0}: reissue it as X.509 version 3 with the host in \
         `subjectAltName`, and add it to the `sslrootcert` file if it is self-signed)"
    )]
    UnsupportedCertificate(Box<str>),
    #[error("failed the TLS handshake ({0})")]
    Handshake(Box<str>),
    #[error("denied access ({0})")]
    Denied(Box<str>),
    #[error("has no index yet (its owner must run `gantrycd-ls index init`)")]
    NoSchema,
    #[error("has an outdated index (its owner must run `gantrycd-ls index init` to upgrade it)")]
    OlderSchema,
    #[error("has an index that needs a newer gantrycd-ls")]
    NewerSchema,
    /// The transaction conflicted with another one, so retrying it may succeed.
    #[error("was too busy ({0})")]
    Conflict(Box<str>),
    #[error("reported an error ({0})")]
    Failed(Box<str>),
}

impl IndexError {
    /// Returns the status of the index to report in JSON output.
    pub fn state(&self) -> &'static str {
        match self {
            Self::Denied(_) => "denied",
            _ => "unreachable",
        }
    }

    fn timed_out(limit: Duration) -> Self {
        Self::Unreachable(format!("waited {} s", limit.as_secs()).into())
    }
}

impl From<&CertificateError> for IndexError {
    fn from(error: &CertificateError) -> Self {
        match error {
            CertificateError::UnknownIssuer => Self::Untrusted(
                format!("its certificate doesn't chain to a trusted root: {error}").into(),
            ),
            CertificateError::NotValidForNameContext { presented, .. } if presented.is_empty() => {
                Self::UnsupportedCertificate("no alternative names".into())
            }
            CertificateError::Other(cause) => {
                Self::UnsupportedCertificate(sanitize(&cause.to_string()))
            }
            _ => Self::Untrusted(sanitize(&error.to_string())),
        }
    }
}

impl From<tokio_postgres::Error> for IndexError {
    fn from(error: tokio_postgres::Error) -> Self {
        if let Some(cause) = tls_error(&error) {
            let rustls::Error::InvalidCertificate(reason) = cause else {
                return Self::Handshake(sanitize(&cause.to_string()));
            };
            return Self::from(reason);
        }
        let Some(reported) = error.as_db_error() else {
            let cause = error.source().map(ToString::to_string);
            return match sanitize(&cause.unwrap_or_else(|| error.to_string())) {
                reason if *reason == *"password missing" => Self::Denied(reason),
                reason => Self::Unreachable(reason),
            };
        };
        let code = reported.code();
        let message = sanitize(reported.message());
        match *code {
            SqlState::UNDEFINED_TABLE | SqlState::INVALID_SCHEMA_NAME => Self::NoSchema,
            SqlState::INVALID_PASSWORD
            | SqlState::INVALID_AUTHORIZATION_SPECIFICATION
            | SqlState::INSUFFICIENT_PRIVILEGE => Self::Denied(message),
            SqlState::T_R_SERIALIZATION_FAILURE | SqlState::T_R_DEADLOCK_DETECTED => {
                Self::Conflict(message)
            }
            _ => Self::Failed(message),
        }
    }
}

/// Returns `default`, unless a test overrides it with `GANTRYCD_LS_TEST_{name}_MS`. Tests against a
/// database run in real time, and on a busy machine they need longer than users should have to
/// wait.
fn choose_timeout(name: &str, default: Duration) -> Duration {
    let text = std::env::var(format!("GANTRYCD_LS_TEST_{name}_MS")).unwrap_or_default();
    text.parse().map_or(default, Duration::from_millis)
}

impl IndexConnection {
    /// Connects to the index, authenticates, and checks that its schema has been migrated.
    /// `answer_timeout` limits how long each statement may take.
    pub async fn open(server: &IndexServer, answer_timeout: Duration) -> Result<Self, IndexError> {
        let connection = Self::open_unchecked(server, answer_timeout).await?;
        connection.require_migrated_schema().await?;
        Ok(connection)
    }

    /// Like [`Self::open`], but accepts a missing or outdated schema, so that it can be migrated.
    pub async fn open_unchecked(
        server: &IndexServer,
        answer_timeout: Duration,
    ) -> Result<Self, IndexError> {
        let limit = choose_timeout("CONNECT", server.connect_timeout());
        let (client, task) = timeout(limit, log_in(server))
            .await
            .map_err(|_| IndexError::timed_out(limit))??;
        Ok(Self {
            client,
            task,
            answer_timeout: choose_timeout("ANSWER", answer_timeout),
        })
    }

    pub fn is_closed(&self) -> bool {
        self.client.is_closed()
    }

    /// Runs one statement in a single round trip. It doesn't use named prepared statements, so it
    /// also works behind a connection pooler.
    pub(super) async fn query(
        &self,
        statement: &str,
        parameters: Parameters<'_>,
    ) -> Result<Vec<Row>, IndexError> {
        self.wait_for(self.client.query_typed(statement, parameters))
            .await
    }

    /// Runs one or more statements that take no parameters, discarding any results.
    pub(super) async fn execute(&self, statements: &str) -> Result<(), IndexError> {
        self.wait_for(self.client.batch_execute(statements)).await
    }

    /// Runs `statements` in a transaction, retrying up to five times after a serialization failure
    /// or deadlock.
    pub(super) async fn transaction<T>(
        &self,
        statements: impl AsyncFn() -> Result<T, IndexError>,
    ) -> Result<T, IndexError> {
        let attempt = async || {
            self.execute("begin").await?;
            let result = statements().await?;
            self.execute("commit").await.map(|()| result)
        };
        for _ in 0..5 {
            match attempt().await {
                Err(IndexError::Conflict(_)) => self.execute("rollback").await?,
                result => return result,
            }
        }
        attempt().await
    }

    async fn wait_for<T>(
        &self,
        answer: impl Future<Output = Result<T, tokio_postgres::Error>>,
    ) -> Result<T, IndexError> {
        let answer = timeout(self.answer_timeout, answer).await;
        Ok(answer.map_err(|_| IndexError::timed_out(self.answer_timeout))??)
    }

    /// Disconnects cleanly, so that the server doesn't log a lost connection.
    pub async fn close(self) {
        let Self { client, task, .. } = self;
        drop(client);
        _ = timeout(Duration::from_millis(100), task.finish()).await;
    }
}
