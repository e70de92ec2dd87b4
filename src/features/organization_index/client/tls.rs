//! Verifies the TLS certificate of the PostgreSQL server that hosts the organization index.
//!
//! rustls decides, with one exception: private databases often use a self-signed certificate, which
//! rustls rejects, so we also accept a certificate that is itself in the user's root certificate
//! file.

use std::path::PathBuf;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use rustls_platform_verifier::Verifier;
use tokio_postgres_rustls::MakeRustlsConnect;

use super::IndexError;
use super::password_file::psql_file;

/// The `sslmode` values that use TLS. All of them verify who signed the certificate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum TlsMode {
    /// Accepts any host name, but only trusts the root certificate file, not the system's roots.
    VerifyCa,
    /// Like `VerifyFull`, except that the login may use channel binding instead of the host name.
    Require,
    VerifyFull,
}

/// Where root certificates come from, as set by the `sslrootcert` parameter.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum RootSource {
    /// The file named by `PGSSLROOTCERT`, or else `~/.postgresql/root.crt`. It is ignored if it
    /// can't be read.
    Default,
    System,
    File(PathBuf),
}

impl RootSource {
    /// Reads the certificates that the user trusts in addition to the system's.
    pub(super) fn read(&self) -> Result<Vec<CertificateDer<'static>>, IndexError> {
        let read = |path: &PathBuf| CertificateDer::pem_file_iter(path)?.collect::<Result<_, _>>();
        match self {
            Self::System => Ok(Vec::new()),
            Self::File(path) => read(path).map_err(|error| {
                let reason = format!("cannot read the `sslrootcert` file: {error}");
                IndexError::Untrusted(reason.into())
            }),
            // Ignore errors, because the variable may be meant for another program.
            Self::Default => {
                let path = psql_file("PGSSLROOTCERT", ".postgresql/root.crt", "root.crt");
                let path = path.filter(|path| path.as_os_str() != "system");
                Ok(path.and_then(|path| read(&path).ok()).unwrap_or_default())
            }
        }
    }
}

pub(super) fn new_connector(
    mode: TlsMode,
    roots: &[CertificateDer<'static>],
) -> Result<MakeRustlsConnect, IndexError> {
    if mode == TlsMode::VerifyCa && roots.is_empty() {
        let reason = "`verify-ca` needs a file with root certificates";
        return Err(IndexError::Untrusted(reason.into()));
    }
    #[allow(
        deprecated,
        reason = "the alternative to ring takes minutes to compile"
    )]
    let crypto = Arc::new(crypto::ring::default_provider());
    let config = || {
        let platform = (mode != TlsMode::VerifyCa)
            .then(|| Verifier::new_with_extra_roots(roots.to_vec(), crypto.clone()));
        let verifier = ServerVerifier {
            roots: roots.to_vec(),
            platform: platform.transpose()?,
            algorithms: crypto.signature_verification_algorithms,
        };
        let builder = ClientConfig::builder_with_provider(crypto);
        let builder = builder.with_safe_default_protocol_versions()?.dangerous();
        let builder = builder.with_custom_certificate_verifier(Arc::new(verifier));
        Ok::<_, Error>(builder.with_no_client_auth())
    };
    config()
        .map(MakeRustlsConnect::new)
        .map_err(|error| IndexError::Untrusted(error.to_string().into()))
}

/// Accepts the certificates in `roots` themselves, and leaves all others to rustls.
#[derive(Debug)]
struct ServerVerifier {
    roots: Vec<CertificateDer<'static>>,
    /// The standard verifier, which trusts both `roots` and the system's roots, and checks the host
    /// name. `None` for [`TlsMode::VerifyCa`].
    platform: Option<Verifier>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        // The user trusts this very certificate, so its names and dates don't matter. The server
        // still has to sign the handshake with the matching private key.
        if self.roots.iter().any(|root| root == end_entity) {
            return Ok(ServerCertVerified::assertion());
        }
        if let Some(platform) = &self.platform {
            return platform.verify_server_cert(
                end_entity,
                intermediates,
                host,
                ocsp_response,
                now,
            );
        }
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(self.roots.iter().cloned());
        let parsed = end_entity.try_into()?;
        let algorithms = self.algorithms.all;
        verify_server_cert_signed_by_trust_anchor(&parsed, &roots, intermediates, now, algorithms)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, certificate, signed, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls13_signature(message, certificate, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
