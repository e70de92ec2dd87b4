//! Decides whether the certificate of the server is trusted.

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

/// The values of `sslmode` with TLS. Each checks who has signed the certificate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum TlsMode {
    /// Accepts any name, and only the roots of the file.
    VerifyCa,
    /// Checks the name, unless the file has the server's own certificate.
    Require,
    VerifyFull,
}

/// The parameter `sslrootcert`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum RootSource {
    /// The file `PGSSLROOTCERT` or `~/.postgresql/root.crt`, if it can be read.
    Default,
    System,
    File(PathBuf),
}

impl RootSource {
    /// The certificates that the user trusts besides those of the system.
    pub(super) fn read(&self) -> Result<Vec<CertificateDer<'static>>, IndexError> {
        let read = |path: &PathBuf| CertificateDer::pem_file_iter(path)?.collect::<Result<_, _>>();
        match self {
            Self::System => Ok(Vec::new()),
            Self::File(path) => read(path).map_err(|error| {
                let reason = format!("cannot read the `sslrootcert` file: {error}");
                IndexError::Untrusted(reason.into())
            }),
            // The variable may be meant for another program.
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
            // A system without roots can still trust the server's own certificate in the file.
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

/// Selects the certificates that may sign others at the time `now`. rustls trusts each root
/// whatever its dates and constraints are, and ignores the key usage of an intermediate. So it gets
/// only the certificates that may sign. One that only rustls can parse stays.
fn current_authorities<'a>(
    certificates: &[CertificateDer<'a>],
    now: UnixTime,
) -> Vec<CertificateDer<'a>> {
    let may_sign = |bytes: &&CertificateDer| {
        Certificate::parse(bytes).is_none_or(|it| it.is_current_authority(now))
    };
    certificates.iter().filter(may_sign).cloned().collect()
}

/// Follows the rules of the web first. A certificate that leads to the user's own roots may also be
/// of a kind that only `psql` accepts: self-signed, of version 1, or with its host only in `CN`.
#[derive(Debug)]
struct ServerVerifier {
    mode: TlsMode,
    roots: Vec<CertificateDer<'static>>,
    /// Has the roots of the system, and the authorities among `roots`. `None` for
    /// [`TlsMode::VerifyCa`], or if there are neither.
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

    /// Verifies the certificate of a server by the rules of `psql`. Returns `None` if the
    /// certificate does not lead to one of `roots`.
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
        // rustls cannot read the key of a certificate of version 1.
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
