//! The forms in which a resource mentions an object of Google Cloud. The normal form is the path.

use super::{is_google, is_number, is_project_id};
use crate::mention::{IdRules, NormalId};

pub(super) const ID_RULES: IdRules = IdRules {
    normalize,
    own_attributes: &["id", "self_link"],
    computed: include_str!("computed.json"),
};

const SCOPES: [&str; 3] = ["projects/", "folders/", "organizations/"];

/// The path of a bucket, whose name is unique without a project.
const BUCKETS: &str = "projects/_/buckets/";

/// Accepts a path, a self link of any version, and `//SERVICE.googleapis.com/PATH`.
fn normalize(text: &str) -> Option<NormalId<'_>> {
    let slash = memchr::memchr(b'/', text.as_bytes())?;
    let link = match &text[..slash] {
        "projects" | "folders" | "organizations" => return normalize_path(text),
        "" | "https:" => text[slash..].strip_prefix("//")?,
        // The destination of a log sink has no scheme.
        _ => text,
    };
    let (host, mut path) = link.split_once('/').filter(|(host, _)| is_google(host))?;
    if let Some(bucket) = path.strip_prefix("storage/v1/b/") {
        return Some(NormalId::new([BUCKETS, bucket].concat()));
    }
    if host == "storage.googleapis.com" && !path.starts_with(BUCKETS) {
        return Some(NormalId::new([BUCKETS, path].concat()));
    }
    // Skips the name and the version of the API.
    while !SCOPES.iter().any(|scope| path.starts_with(scope)) {
        (_, path) = path.split_once('/')?;
    }
    normalize_path(path)
}

/// The id at the end of a self link, if that names an object of a project.
pub(crate) fn find_id_in_link(text: &str) -> Option<&str> {
    let (host, path) = text.strip_prefix("https://")?.split_once('/')?;
    if !is_google(host) {
        return None;
    }
    Some(&path[path.find("/projects/")? + 1..])
}

fn normalize_path(path: &str) -> Option<NormalId<'_>> {
    let scope = path.split('/').nth(1)?;
    let is_project = path.starts_with("projects/") && is_project_id(scope);
    (is_project || is_number(scope) || path.starts_with(BUCKETS)).then(|| NormalId::new(path))
}
