//! Terraform's hash functions for strings and files, such as `sha256` and `filemd5`, plus `uuidv5`.
//!
//! Resource names often include a hash to make them unique, so predicting a name can depend on
//! these.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use md5::Md5;
use sha1::Sha1;
use sha2::{Digest, Sha256, Sha512};
use uuid::{Builder, Uuid};

use super::files::encode_file;
use super::*;

pub(super) const FUNCTIONS: &[Function] = &[
    fixed("md5", &[TEXT], TEXT, |_, args| hash_text(args, hex::<Md5>)),
    fixed("sha1", &[TEXT], TEXT, |_, args| {
        hash_text(args, hex::<Sha1>)
    }),
    fixed("sha256", &[TEXT], TEXT, |_, args| {
        hash_text(args, hex::<Sha256>)
    }),
    fixed("sha512", &[TEXT], TEXT, |_, args| {
        hash_text(args, hex::<Sha512>)
    }),
    fixed("base64sha256", &[TEXT], TEXT, |_, args| {
        hash_text(args, base64::<Sha256>)
    }),
    fixed("base64sha512", &[TEXT], TEXT, |_, args| {
        hash_text(args, base64::<Sha512>)
    }),
    fixed("filemd5", &[TEXT], TEXT, |it, args| {
        encode_file(it, args, hex::<Md5>)
    }),
    fixed("filesha1", &[TEXT], TEXT, |it, args| {
        encode_file(it, args, hex::<Sha1>)
    }),
    fixed("filesha256", &[TEXT], TEXT, |it, args| {
        encode_file(it, args, hex::<Sha256>)
    }),
    fixed("filesha512", &[TEXT], TEXT, |it, args| {
        encode_file(it, args, hex::<Sha512>)
    }),
    fixed("filebase64sha256", &[TEXT], TEXT, |it, args| {
        encode_file(it, args, base64::<Sha256>)
    }),
    fixed("filebase64sha512", &[TEXT], TEXT, |it, args| {
        encode_file(it, args, base64::<Sha512>)
    }),
    fixed("uuidv5", &[TEXT, TEXT], TEXT, uuidv5),
];

fn hash_text(args: &[Value], hash: fn(&[u8]) -> String) -> EvalResult {
    Ok(Value::text(&hash(text(&args[0])?.as_bytes())))
}

fn hex<D: Digest>(bytes: &[u8]) -> String {
    D::digest(bytes)
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect()
}

fn base64<D: Digest>(bytes: &[u8]) -> String {
    BASE64_STANDARD.encode(D::digest(bytes))
}

fn uuidv5(evaluator: &Evaluator<'_>, args: &[Value]) -> EvalResult {
    let namespace = match text(&args[0])? {
        "dns" => Uuid::NAMESPACE_DNS,
        "url" => Uuid::NAMESPACE_URL,
        "oid" => Uuid::NAMESPACE_OID,
        "x500" => Uuid::NAMESPACE_X500,
        other => match Uuid::try_parse(other) {
            Ok(namespace) => namespace,
            // Go accepts additional UUID formats, so this isn't necessarily an error.
            Err(_) => return Ok(evaluator.unsupported()),
        },
    };
    let hash = Sha1::new()
        .chain_update(namespace.as_bytes())
        .chain_update(text(&args[1])?)
        .finalize();
    let id = Builder::from_sha1_bytes(std::array::from_fn(|at| hash[at])).into_uuid();
    Ok(Value::text(&id.to_string()))
}
