//! Recognizes the unique names that objects have in addition to their IDs, such as a load
//! balancer's hostname, a service account's email address or a principal's GUID.
//!
//! A stack that contains one of these names depends on the object just as if it contained the ID,
//! so the name is normalized and hashed like an ID. The recognized formats are listed in
//! `names.json`, along with shorthands such as `s3://logs` for a bucket's ARN.

use std::sync::LazyLock;

use gantrycd_language::eval::Hole;
use regex::Regex;
use serde::Deserialize;

use super::plain_name::is_spelled_with;
use super::{IdHash, MentionKind, NameShape};

/// Longer strings are assumed to be scripts or documents.
const MAX_LENGTH: usize = 2048;

const GUID_LENGTH: usize = 36;

static FORMS: LazyLock<NameForms> = LazyLock::new(|| {
    serde_json::from_str(include_str!("names.json")).expect("the table ships with the build")
});

#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound(deserialize = "'de: 'static"))]
struct NameForms {
    hosts: Vec<HostForm>,
    /// Prefixes of a hostname or email address that don't change which object it refers to, such as
    /// `serviceAccount:`.
    ignored_starts: Vec<&'static str>,
    short_forms: Vec<ShortForm>,
    /// The keys under which a GUID is treated as an ID. Anywhere else, it could be a password.
    guid_keys: KeyEndings,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound(deserialize = "'de: 'static"))]
struct HostForm {
    host: HostPattern,
    #[serde(default)]
    path: NamingPath,
    /// Whether the cloud generates the name, so that a recreated object gets a different one even
    /// if its ID is the same.
    #[serde(default)]
    is_generated: bool,
    /// The keys under which the cloud resolves the name to a hidden unique ID, binding the resource
    /// to that particular object.
    #[serde(default)]
    binding_keys: KeyEndings,
}

/// A hostname pattern, stored as the literal parts between its `*` wildcards.
#[derive(Deserialize)]
#[serde(from = "&'static str", bound(deserialize = "'de: 'static"))]
struct HostPattern(Vec<&'static str>);

/// How much of a URL's path is part of the object's name.
#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
enum NamingPath {
    #[default]
    None,
    Segments(usize),
    /// The whole path of a container image, without its tag or digest.
    Image,
}

/// An alternative spelling of an ID, such as `s3://logs/2024` for a bucket's ARN.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ShortForm {
    start: &'static str,
    /// The prefix of the full ID, which replaces `start`.
    id: &'static str,
}

/// A list of key suffixes, in lowercase and without separators.
#[derive(Default, Deserialize)]
#[serde(bound(deserialize = "'de: 'static"))]
pub(super) struct KeyEndings(Vec<&'static str>);

/// A unique name recognized in a string.
pub struct Name {
    pub id: IdHash,
    pub(super) kind: KindByKey,
}

/// How to classify a mention (a reference to an object by ID or name) once its enclosing key is
/// known.
#[derive(Clone, Copy)]
pub(super) enum KindByKey {
    Always(MentionKind),
    /// A `Binding` under the listed keys, and a `Use` under any other.
    BindingOrUse(&'static KeyEndings),
    /// A `Binding` under the listed keys, and not a mention under any other.
    BindingOrNothing(&'static KeyEndings),
    /// A plain name rather than an ID. Whether it is a mention depends on the resource type that
    /// contains it.
    Plain(NameShape),
}

impl KindByKey {
    pub(super) fn below(self, key: &str) -> Option<MentionKind> {
        let has_key = |endings: &KeyEndings| {
            let letters = key.to_ascii_lowercase().replace(['_', '-'], "");
            endings.0.iter().any(|ending| letters.ends_with(ending))
        };
        match self {
            Self::Always(kind) => Some(kind),
            Self::BindingOrUse(keys) | Self::BindingOrNothing(keys) if has_key(keys) => {
                Some(MentionKind::Binding)
            }
            Self::BindingOrUse(_) => Some(MentionKind::Use),
            Self::BindingOrNothing(_) | Self::Plain(_) => None,
        }
    }
}

impl Name {
    /// Recognizes a GUID, a shorthand such as `s3://logs`, or a hostname that identifies an object.
    /// Returns `None` unless the whole string is the name, or a URL containing it.
    pub fn find(text: &str) -> Option<Self> {
        if is_guid(text) {
            return Some(Self {
                id: IdHash::new(&text.to_ascii_lowercase(), false),
                kind: KindByKey::BindingOrNothing(&FORMS.guid_keys),
            });
        }
        // This cheap test rules out most strings in a state file.
        if text.len() > MAX_LENGTH || memchr::memchr2(b'.', b'/', text.as_bytes()).is_none() {
            return None;
        }
        let mut short_forms = FORMS.short_forms.iter();
        (short_forms.find_map(|form| form.read(text))).or_else(|| find_host(text))
    }
}

/// Whether `text` is a prefix, such as `serviceAccount:`, that can precede a name without changing
/// what it refers to.
pub fn is_ignored_start(text: &str) -> bool {
    FORMS.ignored_starts.contains(&text)
}

/// Replaces the AWS account in each ARN and ECR hostname in `text` with a hole, including a `*`
/// in an ARN's account field. Returns `None` if the string contains neither `arn:` nor `.dkr.`.
pub fn replace_accounts(text: &str) -> Option<String> {
    static ACCOUNTS: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(
            r"(arn:[a-z-]+:[a-z0-9-]+:[^:\s]*:)(?:[0-9]{12}|\*)(:)|(?-u:\b)[0-9]{12}(\.dkr\.)",
        )
        .expect("the pattern is valid")
    });
    if !text.contains("arn:") && !text.contains(".dkr.") {
        return None;
    }
    let account = Hole::SCOPE.as_str();
    Some(
        ACCOUNTS
            .replace_all(text, format!("${{1}}{account}${{2}}${{3}}"))
            .into_owned(),
    )
}

fn is_guid(text: &str) -> bool {
    let fits = |(at, byte): (usize, u8)| match at {
        8 | 13 | 18 | 23 => byte == b'-',
        _ => byte.is_ascii_hexdigit(),
    };
    text.len() == GUID_LENGTH && text.bytes().enumerate().all(fits)
}

fn is_plain_name(text: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._@/".contains(&byte);
    !text.is_empty() && is_spelled_with(text, is_plain)
}

fn find_host(text: &str) -> Option<Name> {
    let (mut host, path) = split_url(strip_ignored_start(text));
    host = strip_ignored_start(host).trim_end_matches('.');
    // Skip IP addresses, versions and timestamps, which end with a digit or an uppercase letter.
    if !host.ends_with(|last: char| last.is_ascii_lowercase()) {
        return None;
    }
    let form = FORMS.hosts.iter().find(|form| form.host.matches(host))?;
    let mut name = host.to_ascii_lowercase();
    if let Some(path) = form.path.select(path)? {
        name.extend(["/", path]);
    }
    is_plain_name(&name).then(|| Name {
        id: IdHash::new(&name, false),
        kind: if form.is_generated {
            KindByKey::Always(MentionKind::Binding)
        } else {
            KindByKey::BindingOrUse(&form.binding_keys)
        },
    })
}

/// Returns the host if `text` is a URL.
pub(super) fn find_url_host(text: &str) -> Option<&str> {
    if text.len() > MAX_LENGTH || !text.contains("://") || text.contains(char::is_whitespace) {
        return None;
    }
    let (host, path) = split_url(text);
    // If a password contains a slash, the credentials would be mistaken for the host.
    (host.contains('.') && !path.contains('@')).then_some(host)
}

fn strip_ignored_start(text: &str) -> &str {
    FORMS
        .ignored_starts
        .iter()
        .find_map(|start| text.strip_prefix(start))
        .unwrap_or(text)
}

/// Splits a URL into its host and path, dropping any credentials, port and query. Without a scheme,
/// `a@b` is an email address and is kept whole.
fn split_url(text: &str) -> (&str, &str) {
    let (first, rest) = text.split_once('/').unwrap_or((text, ""));
    let (authority, path) = match rest.strip_prefix('/') {
        Some(url) if first.ends_with(':') && !first.contains(' ') => {
            let (authority, path) = url.split_once('/').unwrap_or((url, ""));
            (authority.rsplit('@').next().unwrap_or(authority), path)
        }
        _ => (first, rest),
    };
    (before(authority, [':', ';', '?']), before(path, ['?', '#']))
}

fn before<const N: usize>(text: &str, marks: [char; N]) -> &str {
    text.split_once(marks).map_or(text, |(start, _)| start)
}

impl From<&'static str> for HostPattern {
    fn from(pattern: &'static str) -> Self {
        Self(pattern.split('*').collect())
    }
}

impl HostPattern {
    fn matches(&self, host: &str) -> bool {
        let [first, middle @ .., last] = &self.0[..] else {
            return self.0 == [host];
        };
        let Some(mut rest) = host
            .strip_suffix(last)
            .and_then(|it| it.strip_prefix(first))
        else {
            return false;
        };
        for part in middle {
            match rest.split_once(part) {
                Some((_, after)) => rest = after,
                None => return false,
            }
        }
        // An email address only matches a pattern that contains `@`, so that personal addresses are
        // never hashed.
        !rest.is_empty() && host.contains('@') == middle.contains(&"@")
    }
}

impl NamingPath {
    /// Selects the part of a URL's path that belongs to the name. Returns `Some(None)` if the host
    /// alone is the name, and `None` if the path is too short to identify an object.
    fn select(self, path: &str) -> Option<Option<&str>> {
        let selected = match self {
            Self::None => return Some(None),
            Self::Image => before(path, [':', '@']),
            Self::Segments(count) => {
                let mut ends = path
                    .match_indices('/')
                    .map(|(at, _)| at)
                    .chain([path.len()]);
                &path[..ends.nth(count.checked_sub(1)?)?]
            }
        };
        (!selected.is_empty() && !selected.ends_with('/')).then_some(Some(selected))
    }
}

impl ShortForm {
    fn read(&self, text: &str) -> Option<Name> {
        let name = before(text.strip_prefix(self.start)?, ['/']);
        is_plain_name(name).then(|| Name {
            id: IdHash::new(&[self.id, name].concat(), false),
            kind: KindByKey::Always(MentionKind::Use),
        })
    }
}
