//! Recognizes Google Cloud IDs in attribute values, so that we can tell when one stack refers to an
//! object that another stack manages.
//!
//! The same object can be written as a path, a self link or a full resource name. All of them are
//! normalized to the path, so
//! `https://www.googleapis.com/compute/v1/projects/shop-prod/global/networks/main` becomes `projects/shop-prod/global/networks/main`.

use gantrycd_language::eval::{Hole, has_holes, list_holes};

use super::{is_google, is_number, is_project_id};
use crate::mention::{IdRules, NormalId};

pub(super) const ID_RULES: IdRules = IdRules {
    normalize,
    own_attributes: &["id", "self_link"],
    computed: include_str!("computed.json"),
};

const SCOPES: [&str; 3] = ["projects/", "folders/", "organizations/"];

/// The path prefix for buckets, whose names are globally unique and need no project.
const BUCKETS: &str = "projects/_/buckets/";

/// Normalizes a path, a self link for any API version, or `//SERVICE.googleapis.com/PATH`. Returns
/// `None` if `text` isn't a Google Cloud ID.
fn normalize(text: &str) -> Option<NormalId<'_>> {
    let slash = memchr::memchr(b'/', text.as_bytes())?;
    let link = match &text[..slash] {
        "projects" | "folders" | "organizations" => return normalize_path(text),
        "" | "https:" => text[slash..].strip_prefix("//")?,
        // A log sink's destination has no scheme.
        _ => text,
    };
    let (host, mut path) = link.split_once('/').filter(|(host, _)| is_google(host))?;
    if let Some(bucket) = path.strip_prefix("storage/v1/b/") {
        return Some(NormalId::new([BUCKETS, bucket].concat()));
    }
    if host == "storage.googleapis.com" && !path.starts_with(BUCKETS) {
        return Some(NormalId::new([BUCKETS, path].concat()));
    }
    // Skip the API's name and version.
    while !SCOPES.iter().any(|scope| path.starts_with(scope)) {
        (_, path) = path.split_once('/')?;
    }
    normalize_path(path)
}

/// Extracts the `projects/…` ID from the end of a self link, if the link refers to an object in a
/// project.
pub(crate) fn find_id_in_link(text: &str) -> Option<&str> {
    let (host, path) = text.strip_prefix("https://")?.split_once('/')?;
    if !is_google(host) {
        return None;
    }
    Some(&path[path.find("/projects/")? + 1..])
}

fn normalize_path(path: &str) -> Option<NormalId<'_>> {
    let scope = path.split('/').nth(1)?;
    let has_inputs = has_holes(scope) && list_holes(scope).all(Hole::is_input);
    let is_project = path.starts_with("projects/") && (is_project_id(scope) || has_inputs);
    (is_project || is_number(scope) || path.starts_with(BUCKETS)).then(|| NormalId::new(path))
}
