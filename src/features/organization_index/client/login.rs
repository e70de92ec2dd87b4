//! Connects and authenticates to the PostgreSQL server that hosts the organization index, where
//! repositories publish what their stacks manage and use.
//!
//! The aim is that a URL which works with `psql` also works here, without sending the password to a
//! server that we couldn't verify.

use std::error::Error as _;
use std::io;

use rustls::CertificateError;
use tokio::task::JoinHandle;
use tokio_postgres::config::{ChannelBinding, SslMode};
use tokio_postgres::{Client, Config, Error, NoTls};

use super::tls::{TlsMode, new_connector};
use super::{IndexError, IndexServer};

/// The background task that drives the connection's socket. Dropping this aborts the task.
pub(super) struct SocketTask(JoinHandle<Result<(), Error>>);

impl SocketTask {
    pub(super) async fn finish(mut self) {
        _ = (&mut self.0).await;
    }
}

impl Drop for SocketTask {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Connects to `server`, trying each candidate password in turn for as long as access is denied.
pub(super) async fn log_in(server: &IndexServer) -> Result<(Client, SocketTask), IndexError> {
    let mut config = Config::new();
    config
        .host(&server.host)
        .port(server.port)
        .dbname(&server.database)
        .user(&server.user)
        .channel_binding(server.channel_binding)
        .application_name("gantrycd-ls");
    let mut passwords = server.passwords().into_iter();
    loop {
        if let Some(password) = passwords.next() {
            config.password(password);
        }
        match connect(server, config.clone()).await {
            Err(IndexError::Denied(_)) if passwords.len() > 0 => {}
            result => return result,
        }
    }
}

async fn connect(
    server: &IndexServer,
    mut config: Config,
) -> Result<(Client, SocketTask), IndexError> {
    let Some(mode) = server.tls else {
        let (client, socket) = config.ssl_mode(SslMode::Disable).connect(NoTls).await?;
        return Ok((client, SocketTask(tokio::spawn(socket))));
    };
    let roots = server.roots.read()?;
    config.ssl_mode(SslMode::Require);
    let mut result = config.connect(new_connector(mode, &roots)?).await;
    // With `sslmode=require` and a root certificate file, `psql` accepts any host name. Other
    // servers may share that root, so we only do the same with channel binding, where the server
    // has to prove that it knows the password and the client never sends it.
    if result.as_ref().is_err_and(is_wrong_name)
        && (mode == TlsMode::Require && !roots.is_empty())
        && (config.get_password().is_some() && server.channel_binding != ChannelBinding::Disable)
    {
        config.channel_binding(ChannelBinding::Require);
        let connector = new_connector(TlsMode::VerifyCa, &roots)?;
        match config.connect(connector).await {
            Err(error) if error.as_db_error().is_none() => {}
            answered => result = answered,
        }
    }
    let (client, socket) = result?;
    Ok((client, SocketTask(tokio::spawn(socket))))
}

/// Returns the TLS error that caused `error`, if there is one.
pub(super) fn tls_error(error: &Error) -> Option<&rustls::Error> {
    let cause = error.source()?.downcast_ref::<io::Error>()?.get_ref()?;
    cause.downcast_ref()
}

fn is_wrong_name(error: &Error) -> bool {
    matches!(
        tls_error(error),
        Some(rustls::Error::InvalidCertificate(
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. }
        ))
    )
}
