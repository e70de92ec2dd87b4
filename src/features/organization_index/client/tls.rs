//! Verifies the TLS certificate of the PostgreSQL server that hosts the organization index.
//!
//! Private databases often use certificates that `psql` accepts but rustls rejects, such as
//! self-signed ones. We therefore run the standard verification first, and fall back to `psql`'s
//! rules for certificates that chain to the user's own root certificate file.

mod certificate;

use std::path::PathBuf;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_cert_signed_by_trust_anchor;
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};
use rustls_platform_verifier::Verifier;
use tokio_postgres_rustls::MakeRustlsConnect;

use super::IndexError;
use super::password_file::psql_file;
use certificate::Certificate;

/// The `sslmode` values that use TLS. All of them verify who signed the certificate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum TlsMode {
    /// Accepts any host name, but only trusts the root certificate file, not the system's roots.
    VerifyCa,
    /// Verifies the host name, unless the root certificate file contains the server's own
    /// self-signed certificate.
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
        let authorities = current_authorities(roots, UnixTime::now());
        let platform = (mode != TlsMode::VerifyCa)
            .then(|| Verifier::new_with_extra_roots(authorities.clone(), crypto.clone()));
        let platform = match platform {
            // A system without root certificates can still trust the server's own certificate from
            // the file.
            Some(Err(_)) if authorities.is_empty() && !roots.is_empty() => None,
            platform => platform.transpose()?,
        };
        let verifier = ServerVerifier {
            mode,
            roots: roots.to_vec(),
            platform,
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

/// Selects the certificates that are allowed to sign others at time `now`, and keeps any that we
/// can't parse for rustls to judge.
///
/// We have to filter them ourselves, because rustls trusts a root regardless of its validity period
/// and constraints, and ignores an intermediate's key usage.
fn current_authorities<'a>(
    certificates: &[CertificateDer<'a>],
    now: UnixTime,
) -> Vec<CertificateDer<'a>> {
    let may_sign = |bytes: &&CertificateDer| {
        Certificate::parse(bytes).is_none_or(|it| it.is_current_authority(now))
    };
    certificates.iter().filter(may_sign).cloned().collect()
}

/// Verifies a server's certificate by the Web PKI rules first. If that fails, a certificate that
/// chains to the user's own roots may still pass by `psql`'s rules, which allow self-signed
/// certificates, X.509 version 1, and a host name that only appears in `CN`.
#[derive(Debug)]
struct ServerVerifier {
    mode: TlsMode,
    roots: Vec<CertificateDer<'static>>,
    /// The standard verifier, which trusts the system's roots and the certificate authorities among
    /// `roots`. `None` for [`TlsMode::VerifyCa`], or if there are neither.
    platform: Option<Verifier>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerVerifier {
    fn verify_without_name(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), Error> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(current_authorities(&self.roots, now));
        let parsed = end_entity.try_into()?;
        let algorithms = self.algorithms.all;
        verify_server_cert_signed_by_trust_anchor(&parsed, &roots, intermediates, now, algorithms)
    }

    /// Verifies the server's certificate by `psql`'s rules. Returns `None` if the certificate isn't
    /// usable or doesn't chain to one of `roots`.
    fn verify_as_psql(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        now: UnixTime,
    ) -> Option<Result<(), Error>> {
        let server = Certificate::parse(end_entity).filter(|it| it.is_usable(now))?;
        let parse_usable = |certificates: &[CertificateDer<'_>]| {
            let parsed = certificates.iter().filter_map(Certificate::parse);
            parsed.filter(|it| it.is_usable(now)).collect::<Vec<_>>()
        };
        let roots = parse_usable(&self.roots);
        let intermediates = parse_usable(intermediates);
        let is_pinned = server.is_self_issued() && roots.contains(&server);
        if !is_pinned && !server.leads_to(&roots, &intermediates, self.algorithms.all) {
            return None;
        }
        let needs_name = match self.mode {
            TlsMode::VerifyCa => false,
            TlsMode::Require => !is_pinned,
            TlsMode::VerifyFull => true,
        };
        Some(if needs_name {
            server.verify_name(host).map_err(Error::from)
        } else {
            Ok(())
        })
    }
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
        let signers = current_authorities(intermediates, now);
        let result = match &self.platform {
            Some(platform) => platform
                .verify_server_cert(end_entity, &signers, host, ocsp_response, now)
                .map(drop),
            None => self.verify_without_name(end_entity, &signers, now),
        };
        let result = result.or_else(|error| match error {
            Error::InvalidCertificate(CertificateError::Revoked) => Err(error),
            _ => self
                .verify_as_psql(end_entity, intermediates, host, now)
                .unwrap_or(Err(error)),
        });
        result.map(|()| ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        // rustls can't read the key from an X.509 version 1 certificate, so we check those
        // ourselves.
        if ParsedCertificate::try_from(certificate).is_ok() {
            return crypto::verify_tls12_signature(message, certificate, signed, &self.algorithms);
        }
        let server = Certificate::parse(certificate).ok_or(CertificateError::BadEncoding)?;
        let mut algorithms = self
            .algorithms
            .mapping
            .iter()
            .filter(|(scheme, _)| *scheme == signed.scheme)
            .flat_map(|(_, algorithms)| *algorithms);
        algorithms
            .any(|algorithm| server.has_signed(*algorithm, message, signed.signature()))
            .then(HandshakeSignatureValid::assertion)
            .ok_or(CertificateError::BadSignature.into())
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let key = match ParsedCertificate::try_from(certificate) {
            Ok(parsed) => Some(parsed.subject_public_key_info()),
            Err(_) => Certificate::parse(certificate).and_then(|it| it.public_key()),
        };
        let key = key.ok_or(CertificateError::BadEncoding)?;
        crypto::verify_tls13_signature_with_raw_key(message, &key, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
