//! A minimal X.509 verifier for connections to the organization index's PostgreSQL server. It
//! accepts the certificates created by following PostgreSQL's manual, which rustls rejects:
//! <https://www.postgresql.org/docs/current/ssl-tcp.html>. A chain with a constraint that isn't
//! checked here is rejected.
//!
//! Using OpenSSL instead would add a system dependency. Chains are only verified here after rustls
//! has rejected them, and only against the user's own root certificate file. The tests compare the
//! results with the real `psql`.

use std::net::IpAddr;

use rustls::CertificateError;
use rustls::pki_types::{
    CertificateDer, ServerName, SignatureVerificationAlgorithm, SubjectPublicKeyInfoDer, UnixTime,
};
use x509_cert::der::oid::AssociatedOid as _;
use x509_cert::der::oid::db::{rfc4519::COMMON_NAME, rfc5280::ID_KP_SERVER_AUTH};
use x509_cert::der::{AnyRef, Decode as _, Encode as _};
use x509_cert::ext::pkix::name::GeneralName;
use x509_cert::ext::pkix::{
    BasicConstraints, ExtendedKeyUsage, KeyUsage, NameConstraints, SubjectAltName,
};
use x509_cert::spki::AlgorithmIdentifierOwned;
use x509_cert::{TbsCertificate, Version};

/// The maximum number of certificates between the server's certificate and a root.
const MAX_INTERMEDIATES: u8 = 6;

type Algorithms<'a> = &'a [&'a dyn SignatureVerificationAlgorithm];

/// A parsed X.509 certificate of any version.
#[derive(PartialEq, Eq)]
pub(super) struct Certificate(x509_cert::Certificate);

impl Certificate {
    pub(super) fn parse(bytes: &CertificateDer<'_>) -> Option<Self> {
        x509_cert::Certificate::from_der(bytes).ok().map(Self)
    }

    fn body(&self) -> &TbsCertificate {
        &self.0.tbs_certificate
    }

    pub(super) fn is_self_issued(&self) -> bool {
        self.body().issuer == self.body().subject
    }

    pub(super) fn public_key(&self) -> Option<SubjectPublicKeyInfoDer<'static>> {
        Some(self.body().subject_public_key_info.to_der().ok()?.into())
    }

    fn is_current(&self, now: UnixTime) -> bool {
        let validity = self.body().validity;
        let start = validity.not_before.to_unix_duration().as_secs();
        let end = validity.not_after.to_unix_duration().as_secs();
        (start..=end).contains(&now.as_secs())
    }

    /// Whether this certificate may sign others at time `now`. As in OpenSSL, `CA:TRUE` isn't
    /// required of a version 1 root, or of a certificate that has no basic constraints but whose
    /// key usage allows signing certificates.
    pub(super) fn is_current_authority(&self, now: UnixTime) -> bool {
        let may_sign = match (self.body().get::<BasicConstraints>(), self.body().get()) {
            (Ok(None), Ok(Some((_, usage)))) => KeyUsage::key_cert_sign(&usage),
            _ => self.is_authority(0) || self.is_version_1_root(),
        };
        may_sign && self.is_current(now)
    }

    /// Whether this is a self-issued version 1 certificate. That version has no extensions, so it
    /// can't be marked as a certificate authority.
    fn is_version_1_root(&self) -> bool {
        self.body().version == Version::V1 && self.is_self_issued()
    }

    /// Whether this certificate is valid at time `now`, may be used for server authentication, and
    /// has no constraint that we don't check.
    pub(super) fn is_usable(&self, now: UnixTime) -> bool {
        let body = self.body();
        let understood = [
            BasicConstraints::OID,
            ExtendedKeyUsage::OID,
            KeyUsage::OID,
            SubjectAltName::OID,
        ];
        let is_constrained = body.extensions.iter().flatten().any(|extension| {
            extension.extn_id == NameConstraints::OID
                || extension.critical && !understood.contains(&extension.extn_id)
        });
        let is_for_servers = body
            .get::<ExtendedKeyUsage>()
            .is_ok_and(|usage| usage.is_none_or(|(_, usage)| usage.0.contains(&ID_KP_SERVER_AUTH)));
        self.is_current(now) && is_for_servers && !is_constrained
    }

    /// Whether a chain of valid signatures leads from this certificate to one of `roots`.
    pub(super) fn leads_to(
        &self,
        roots: &[Self],
        intermediates: &[Self],
        algorithms: Algorithms,
    ) -> bool {
        let mut current = self;
        for depth in 0..=MAX_INTERMEDIATES {
            let is_issuer = |issuer: &&Self| current.is_signed_by(issuer, algorithms);
            let mut roots = roots
                .iter()
                .filter(|it| it.is_authority(depth) || it.is_version_1_root());
            if roots.any(|root| is_issuer(&root)) {
                return true;
            }
            let mut authorities = intermediates.iter().filter(|it| it.is_authority(depth));
            match authorities.find(is_issuer) {
                Some(issuer) => current = issuer,
                None => break,
            }
        }
        false
    }

    /// Whether this is a certificate authority that allows `depth` intermediate certificates below
    /// it.
    fn is_authority(&self, depth: u8) -> bool {
        let Ok(Some((_, constraints))) = self.body().get::<BasicConstraints>() else {
            return false;
        };
        let usage = self.body().get::<KeyUsage>();
        constraints.ca
            && constraints.path_len_constraint.is_none_or(|it| depth <= it)
            && usage.is_ok_and(|usage| usage.is_none_or(|(_, usage)| usage.key_cert_sign()))
    }

    fn is_signed_by(&self, issuer: &Self, algorithms: Algorithms) -> bool {
        let (Ok(message), Some(signature)) = (self.body().to_der(), self.0.signature.as_bytes())
        else {
            return false;
        };
        self.body().issuer == issuer.body().subject
            && algorithms.iter().any(|algorithm| {
                is_algorithm(&self.0.signature_algorithm, &algorithm.signature_alg_id())
                    && issuer.has_signed(*algorithm, &message, signature)
            })
    }

    pub(super) fn has_signed(
        &self,
        algorithm: &dyn SignatureVerificationAlgorithm,
        message: &[u8],
        signature: &[u8],
    ) -> bool {
        let key = &self.body().subject_public_key_info;
        let verifies = |key| algorithm.verify_signature(key, message, signature).is_ok();
        is_algorithm(&key.algorithm, &algorithm.public_key_alg_id())
            && key.subject_public_key.as_bytes().is_some_and(verifies)
    }

    /// Verifies that the certificate was issued for `host`. As in `psql`, `CN` is only considered
    /// if there is no subject alternative name of the same kind as the host (DNS name or IP
    /// address).
    pub(super) fn verify_name(&self, host: &ServerName<'_>) -> Result<(), CertificateError> {
        let alternatives = self.body().get::<SubjectAltName>();
        let alternatives = alternatives.map_err(|_| CertificateError::BadEncoding)?;
        let mut names = Vec::new();
        let mut addresses = Vec::new();
        for name in alternatives.into_iter().flat_map(|(_, names)| names.0) {
            match name {
                GeneralName::DnsName(name) => names.push(name.to_string()),
                GeneralName::IpAddress(bytes) => addresses.push(format_address(bytes.as_bytes())),
                _ => {}
            }
        }
        let of_same_kind = match host {
            ServerName::IpAddress(_) => &addresses,
            _ => &names,
        };
        let common_name = of_same_kind.is_empty().then(|| self.common_name());
        let presented: Vec<_> = names
            .into_iter()
            .chain(addresses)
            .chain(common_name.flatten())
            .collect();
        if presented.iter().any(|name| matches_host(name, host)) {
            return Ok(());
        }
        Err(CertificateError::NotValidForNameContext {
            expected: host.to_owned(),
            presented,
        })
    }

    fn common_name(&self) -> Option<String> {
        let mut parts = self.body().subject.0.iter().flat_map(|it| it.0.iter());
        let name = parts.find(|part| part.oid == COMMON_NAME)?;
        String::from_utf8(name.value.value().to_vec()).ok()
    }
}

/// Whether `identifier` matches `contents`, which is an algorithm identifier as rustls stores it:
/// in DER, without the outer tag and length.
fn is_algorithm(identifier: &AlgorithmIdentifierOwned, contents: &[u8]) -> bool {
    let bytes = identifier.to_der().unwrap_or_default();
    AnyRef::from_der(&bytes).is_ok_and(|sequence| sequence.value() == contents)
}

/// Formats an IP address. Returns an empty string if the bytes aren't an IPv4 or IPv6 address.
fn format_address(bytes: &[u8]) -> String {
    let address = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    let address = address.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from));
    address.map(|it| it.to_string()).unwrap_or_default()
}

/// Whether a name in a certificate matches `host`. A leading `*.` matches exactly one DNS label.
fn matches_host(pattern: &str, host: &ServerName<'_>) -> bool {
    let name = host.to_str();
    match (pattern.strip_prefix("*."), name.split_once('.'), host) {
        (Some(domain), Some((_, rest)), ServerName::DnsName(_)) => {
            domain.eq_ignore_ascii_case(rest)
        }
        _ => pattern.eq_ignore_ascii_case(&name),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wildcard_stands_for_one_label() {
        for (pattern, host, expected) in [
            ("*.acme.example", "DB.Acme.example", true),
            ("*.acme.example", "a.db.acme.example", false),
            ("*.acme.example", "acme.example", false),
            ("d*.acme.example", "db.acme.example", false),
            ("*.0.0.1", "127.0.0.1", false),
            ("*", "localhost", false),
        ] {
            let host = ServerName::try_from(host).unwrap();
            assert_eq!(matches_host(pattern, &host), expected, "{pattern}");
        }
    }
}
