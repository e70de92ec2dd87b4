//! Converts between the `file:` URIs used in LSP messages and file system paths.
//!
//! Some clients send URIs that aren't valid under RFC 3986, such as `file:///[a].tf`, which would
//! make the whole message fail to decode. [`UriNormalizer`] escapes them on the way in, and
//! restores the client's spelling on the way out.

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use gantrycd_inputs::project::normalize;
use parking_lot::Mutex;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};
use serde_json::Value;
use tower_lsp::ls_types::Uri;

/// The characters that are percent-encoded when a path is converted to a URI.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~')
    .remove(b'/');

/// Converts a `file:` URI to an absolute path with `.` and `..` resolved. Returns `None` if the URI
/// doesn't refer to a local file or, on Windows, a network share.
pub(crate) fn path_of(uri: &Uri) -> Option<PathBuf> {
    if !uri.scheme().as_str().eq_ignore_ascii_case("file") {
        return None;
    }
    let host = uri.authority().map_or("", |authority| authority.host());
    let path = local_path(host, &uri.path().decode().to_bytes())?;
    path.is_absolute().then(|| normalize(&path))
}

#[cfg(not(unix))]
fn local_path(host: &str, path: &[u8]) -> Option<PathBuf> {
    windows_path(host, std::str::from_utf8(path).ok()?).map(Into::into)
}

#[cfg(unix)]
fn local_path(host: &str, path: &[u8]) -> Option<PathBuf> {
    use std::os::unix::ffi::OsStrExt as _;
    is_this_machine(host).then(|| std::ffi::OsStr::from_bytes(path).into())
}

fn is_this_machine(host: &str) -> bool {
    host.is_empty() || host.eq_ignore_ascii_case("localhost")
}

/// Converts a URI's host and decoded path to a Windows path, which either has an uppercase drive
/// letter or is on a network share.
#[cfg(any(not(unix), test))]
fn windows_path(host: &str, path: &str) -> Option<String> {
    let path = path.replace('/', "\\");
    if !is_this_machine(host) {
        return Some(format!("\\\\{host}{path}"));
    }
    let path = path.strip_prefix('\\')?;
    let drive = path.get(..1)?;
    let rest = path.get(1..)?;
    let is_drive = drive.starts_with(|c: char| c.is_ascii_alphabetic()) && rest.starts_with(':');
    is_drive.then(|| format!("{}{rest}", drive.to_ascii_uppercase()))
}

/// Converts an absolute path to a `file:` URI. Returns `None` for a relative path.
pub(crate) fn uri_of(path: &Path) -> Option<Uri> {
    if !path.is_absolute() {
        return None;
    }
    if cfg!(windows) {
        return windows_uri(path.to_str()?).parse().ok();
    }
    let encoded = percent_encode(path.as_os_str().as_encoded_bytes(), ESCAPED);
    format!("file://{encoded}").parse().ok()
}

fn windows_uri(path: &str) -> String {
    let path = path.trim_prefix(r"\\?\");
    let (start, path) = match path.strip_prefix(r"\\") {
        Some(share) => ("file://", share),
        None => ("file:///", path),
    };
    let path = path.replace('\\', "/");
    format!("{start}{}", percent_encode(path.as_bytes(), ESCAPED))
}

pub(crate) const DID_OPEN: &str = "textDocument/didOpen";

/// The names of the JSON members that contain URIs in LSP messages.
pub(crate) const URI_MEMBERS: &[&str] = &[
    "uri",
    "rootUri",
    "scopeUri",
    "baseUri",
    "oldUri",
    "newUri",
    "targetUri",
    "href",
];

/// Calls `visit` for every URI in a message, including the keys of a workspace edit's `changes`.
fn for_each_uri(message: &mut Value, visit: &mut impl FnMut(&mut String)) {
    match message {
        Value::Array(items) => items.iter_mut().for_each(|item| for_each_uri(item, visit)),
        Value::Object(members) => {
            for (name, value) in members {
                match value {
                    Value::String(uri) if URI_MEMBERS.contains(&&**name) => visit(uri),
                    Value::Object(changes) if name == "changes" => {
                        let edits = std::mem::take(changes).into_iter();
                        *changes = edits
                            .map(|(mut uri, edits)| {
                                visit(&mut uri);
                                (uri, edits)
                            })
                            .collect();
                    }
                    value => for_each_uri(value, visit),
                }
            }
        }
        _ => {}
    }
}

/// Repairs invalid URIs from the client, so that its messages can be decoded.
///
/// For documents that the client opens, it also maps each repaired URI back to the original,
/// because the client expects its own spelling in our messages.
#[derive(Default)]
pub(crate) struct UriNormalizer(Mutex<HashMap<String, String>>);

impl UriNormalizer {
    /// Repairs the URIs in an incoming message, remembering the original if the message opens a
    /// document.
    pub(crate) fn normalize_uris(&self, message: &mut Value) {
        let opens_document = message["method"] == DID_OPEN;
        for_each_uri(message, &mut |uri| {
            if uri.parse::<Uri>().is_ok() {
                if opens_document {
                    self.0.lock().remove(uri);
                }
                return;
            }
            let original = std::mem::replace(uri, normalized_uri(uri));
            if opens_document {
                self.0.lock().insert(uri.clone(), original);
            }
        });
    }

    /// Whether there are no original URIs to restore.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.lock().is_empty()
    }

    /// Replaces the repaired URIs in an outgoing message with the client's originals.
    pub(crate) fn restore_uris(&self, message: &mut Value) {
        let originals = self.0.lock();
        for_each_uri(message, &mut |uri| {
            if let Some(original) = originals.get(uri) {
                uri.clone_from(original);
            }
        });
    }
}

/// Percent-encodes the characters that aren't allowed in a URI. If the result is still invalid,
/// returns an `unreadable:` URI, which doesn't refer to any file.
fn normalized_uri(text: &str) -> String {
    let mut uri = String::new();
    for (at, byte) in text.bytes().enumerate() {
        let digits = text.as_bytes().get(at + 1..at + 3).unwrap_or_default();
        let is_allowed = match byte {
            b'%' => digits.len() == 2 && digits.iter().all(u8::is_ascii_hexdigit),
            _ => byte.is_ascii_alphanumeric() || b"-._~:/?#@!$&'()*+,;=".contains(&byte),
        };
        if is_allowed {
            uri.push(char::from(byte));
        } else {
            uri.extend(percent_encode(&[byte], NON_ALPHANUMERIC));
        }
    }
    if uri.parse::<Uri>().is_err() {
        return format!("unreadable:{}", percent_encode(text.as_bytes(), ESCAPED));
    }
    uri
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[cfg(unix)]
    #[test]
    fn normalizes_spellings_of_a_path() {
        for spelling in [
            "file:///a/b%20c/%5Bx%5D.tf",
            "file:///a/b%20c/%5bx%5d.tf",
            "FILE:///a/b%20c/%5Bx%5D.tf",
            "file:///a/./b%20c/../b%20c/%5Bx%5D.tf",
            "file://localhost/a//b%20c/%5Bx%5D.tf",
            "file:/a/b%20c/%5B%78%5D.tf",
            "file:///a/b c/[x].tf",
        ] {
            let uri: Uri = normalized_uri(spelling).parse().unwrap();
            let path = path_of(&uri).unwrap();
            assert_eq!(path, Path::new("/a/b c/[x].tf"), "{spelling}");
            let uri = uri_of(&path).unwrap();
            assert_eq!(uri.as_str(), "file:///a/b%20c/%5Bx%5D.tf");
        }
        let not_utf8: Uri = "file:///a/%FF.tf".parse().unwrap();
        let path = path_of(&not_utf8).unwrap();
        assert_eq!(uri_of(&path), Some(not_utf8));
    }

    #[test]
    fn other_uris_have_no_path() {
        for uri in [
            "untitled:Untitled-1",
            "git:/a/main.tf?ref=HEAD",
            "vscode-notebook-cell:/a.ipynb#1",
            "http://example.com/main.tf",
            "file:main.tf",
            "file:",
        ] {
            assert_eq!(path_of(&uri.parse().unwrap()), None, "{uri}");
        }
        let share = "file://server/share/main.tf".parse().unwrap();
        assert_eq!(path_of(&share).is_some(), cfg!(windows));
    }

    #[test]
    fn converts_windows_paths() {
        for (host, path, expected) in [
            ("", "/c:/a b/x.tf", Some(r"C:\a b\x.tf")),
            ("localhost", "/C:/x.tf", Some(r"C:\x.tf")),
            ("server", "/share/x.tf", Some(r"\\server\share\x.tf")),
            ("", "/share/x.tf", None),
            ("", "/é:/x.tf", None),
            ("", "/", None),
            ("", "", None),
        ] {
            assert_eq!(windows_path(host, path).as_deref(), expected, "{path}");
        }
        for (path, expected) in [
            (r"C:\a b\x.tf", "file:///C%3A/a%20b/x.tf"),
            (r"\\?\C:\x.tf", "file:///C%3A/x.tf"),
            (r"\\server\share\x.tf", "file://server/share/x.tf"),
        ] {
            assert_eq!(windows_uri(path), expected);
        }
    }

    #[test]
    fn escapes_invalid_characters() {
        for (invalid, expected) in [
            ("file:///a b/x.tf", "file:///a%20b/x.tf"),
            ("file:///[a]/x.tf", "file:///%5Ba%5D/x.tf"),
            (
                "file:///{a}|^`\"<>\\.tf",
                "file:///%7Ba%7D%7C%5E%60%22%3C%3E%5C.tf",
            ),
            ("file:///100%/50%2/%20.tf", "file:///100%25/50%252/%20.tf"),
            ("file:///é.tf", "file:///%C3%A9.tf"),
            ("", "unreadable:"),
            ("/a/x.tf", "unreadable:/a/x.tf"),
            ("1:2 3", "unreadable:1%3A2%203"),
        ] {
            assert_eq!(normalized_uri(invalid), expected);
            assert!(expected.parse::<Uri>().is_ok(), "{expected}");
        }
    }

    #[test]
    fn normalizes_every_uri_of_a_message() {
        let normalizer = UriNormalizer::default();
        let mut message = json!({ "params": {
            "changes": [{ "uri": "file:///b.tf" }, { "uri": "file:///c d.tf" }],
            "text": "uri: [a]",
        } });
        normalizer.normalize_uris(&mut message);
        let params = &message["params"];
        assert_eq!(params["changes"][0]["uri"], "file:///b.tf");
        assert_eq!(params["changes"][1]["uri"], "file:///c%20d.tf");
        assert_eq!(params["text"], "uri: [a]");
        // The message didn't open a document, so nothing is remembered.
        assert!(normalizer.is_empty());
    }

    #[test]
    fn restores_the_client_spelling() {
        let normalizer = UriNormalizer::default();
        let open = |uri| json!({ "method": DID_OPEN, "params": { "uri": uri } });
        let mut opened = open("file:///[a].tf");
        normalizer.normalize_uris(&mut opened);
        assert_eq!(opened, open("file:///%5Ba%5D.tf"));
        normalizer.restore_uris(&mut opened);
        assert_eq!(opened, open("file:///[a].tf"));
        let edit = |uri: &str| json!({ "edit": { "changes": { uri: [1] } } });
        let mut edited = edit("file:///%5Ba%5D.tf");
        normalizer.restore_uris(&mut edited);
        assert_eq!(edited, edit("file:///[a].tf"));
        // Reopening the document with the valid URI clears the mapping.
        normalizer.normalize_uris(&mut open("file:///%5Ba%5D.tf"));
        assert!(normalizer.is_empty());
    }
}
