//! Finds the unique names that objects have beside their ids: a host name, the address of a service
//! account, the GUID of a principal. `names.json` has their forms.

use std::sync::LazyLock;

use regex::Regex;
use serde::Deserialize;

use super::{IdHash, MentionKind, NameShape};

/// A longer text is a script or a document.
const MAX_LENGTH: usize = 2048;

const GUID_LENGTH: usize = 36;

static FORMS: LazyLock<NameForms> = LazyLock::new(|| {
    serde_json::from_str(include_str!("names.json")).expect("the table ships with the build")
});

#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound(deserialize = "'de: 'static"))]
struct NameForms {
    hosts: Vec<HostForm>,
    /// The texts before a host or an address that select no other object.
    ignored_starts: Vec<&'static str>,
    short_forms: Vec<ShortForm>,
    /// A GUID can also be a password, so it counts only below these keys.
    guid_keys: KeyEndings,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound(deserialize = "'de: 'static"))]
struct HostForm {
    host: HostPattern,
    #[serde(default)]
    path: NamingPath,
    /// Whether a new object with the same id gets another name.
    #[serde(default)]
    is_generated: bool,
    /// Below these keys, the cloud stores the hidden unique id behind the name.
    #[serde(default)]
    binding_keys: KeyEndings,
}

/// The texts around the `*` of a pattern.
#[derive(Deserialize)]
#[serde(from = "&'static str", bound(deserialize = "'de: 'static"))]
struct HostPattern(Vec<&'static str>);

/// The part of a path that belongs to the name.
#[derive(Clone, Copy, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
enum NamingPath {
    #[default]
    None,
    Segments(usize),
    /// All of it, without a tag or a digest.
    Image,
}

/// Another spelling of an id, such as `s3://logs/2024` for the ARN of a bucket.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ShortForm {
    start: &'static str,
    /// The start of the id.
    id: &'static str,
}

/// The endings of some keys, in lower case and without separators.
#[derive(Default, Deserialize)]
#[serde(bound(deserialize = "'de: 'static"))]
pub(super) struct KeyEndings(Vec<&'static str>);

/// A name in a text.
pub struct Name {
    pub id: IdHash,
    pub(super) kind: KindByKey,
}

/// The kind of a mention, while the key above it is not known.
#[derive(Clone, Copy)]
pub(super) enum KindByKey {
    Always(MentionKind),
    /// A binding below these keys, and a use below all others.
    BindingOrUse(&'static KeyEndings),
    /// A binding below these keys, and no mention below all others.
    BindingOrNothing(&'static KeyEndings),
    /// No id, but a plain name. The type of its resource decides whether it is a mention.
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
    /// Recognises a GUID, a short form or a host that names an object. Returns `None` unless the
    /// whole text is a name, or a URL with one.
    pub fn find(text: &str) -> Option<Self> {
        if is_guid(text) {
            return Some(Self {
                id: IdHash::new(&text.to_ascii_lowercase(), false),
                kind: KindByKey::BindingOrNothing(&FORMS.guid_keys),
            });
        }
        // This rules out most texts of a state.
        if text.len() > MAX_LENGTH || memchr::memchr2(b'.', b'/', text.as_bytes()).is_none() {
            return None;
        }
        let mut short_forms = FORMS.short_forms.iter();
        (short_forms.find_map(|form| form.read(text))).or_else(|| find_host(text))
    }
}

/// Whether a text before a name leaves it the same name.
pub fn is_ignored_start(text: &str) -> bool {
    FORMS.ignored_starts.contains(&text)
}

/// Writes one account in place of each account and each wildcard for it in the ids of a text. `None` if
/// the text has none.
pub fn replace_accounts(text: &str, account: &str) -> Option<String> {
    static ACCOUNTS: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(
            r"(arn:[a-z-]+:[a-z0-9-]+:[a-z0-9-]*:)(?:[0-9]{12}|\*)(:)|(?-u:\b)[0-9]{12}(\.dkr\.)",
        )
        .expect("the pattern is valid")
    });
    if !text.contains("arn:") && !text.contains(".dkr.") {
        return None;
    }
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
    !text.is_empty() && text.bytes().all(is_plain)
}

fn find_host(text: &str) -> Option<Name> {
    let (mut host, path) = split_url(strip_ignored_start(text));
    host = strip_ignored_start(host).trim_end_matches('.');
    // Addresses, versions and times end with a digit or a capital letter.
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

/// The host of a text that is a URL.
pub(super) fn find_url_host(text: &str) -> Option<&str> {
    if text.len() > MAX_LENGTH || !text.contains("://") || text.contains(char::is_whitespace) {
        return None;
    }
    let (host, path) = split_url(text);
    // A password with a slash would make the login look like the host.
    (host.contains('.') && !path.contains('@')).then_some(host)
}

fn strip_ignored_start(text: &str) -> &str {
    FORMS
        .ignored_starts
        .iter()
        .find_map(|start| text.strip_prefix(start))
        .unwrap_or(text)
}

/// The host and the path, without a login, a port and a query. Without a scheme, `a@b` stays whole,
/// because it is an address.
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
        // Only a pattern with `@` matches an address, so that of a person is never hashed.
        !rest.is_empty() && host.contains('@') == middle.contains(&"@")
    }
}

impl NamingPath {
    /// Selects the part of a URL's path that belongs to the name. The outer `None` means that the
    /// path is too short to name an object.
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
