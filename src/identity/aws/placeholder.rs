//! The way in which the provider writes one argument into an ARN or a Terraform identity.

use std::sync::Arc;

use serde::Deserialize;
use serde::de::value::{Error, StrDeserializer};

use crate::identity::Arn;
use crate::identity::recorded_name::{NameSpelling, RecordedName};
use crate::language::eval::{TextPattern, Value};

/// `argument`, `argument=default` or `argument?default`, and then perhaps `|filter`. A default after
/// `?` counts only for a new object. `*` is a part that AWS generates, and `*6` one with this length.
#[derive(Deserialize)]
#[serde(from = "&'static str")]
pub(super) struct Placeholder {
    /// `None` for a generated part.
    pub argument: Option<&'static str>,
    pub length: Option<usize>,
    pub ignores_case: bool,
    default: Option<&'static str>,
    keeps_value_if_unset: bool,
    filter: NameFilter,
}

#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum NameFilter {
    Plain,
    /// The value is an ARN.
    Arn,
    /// As `FromArn`, followed by `/`. Empty for the default bus.
    Bus,
    /// A domain name, which may be relative to its zone.
    Dns,
    /// The value is a name, or an ARN that ends with it.
    FromArn,
    Lower,
    /// Without a final dot.
    NoDot,
    /// Without `https://`.
    NoScheme,
    /// The key of an S3 object. The provider rewrites it unless it is a clean path.
    Path,
    /// Starts with `/`, which is added if it is missing.
    Slash,
}

impl From<&'static str> for Placeholder {
    fn from(text: &'static str) -> Self {
        let (text, filter) = text.split_once('|').unwrap_or((text, "plain"));
        let filter = NameFilter::deserialize(StrDeserializer::<Error>::new(filter))
            .expect("the table has only known filters");
        let (argument, default) = text.split_once(['=', '?']).unzip();
        Self {
            argument: argument.or(Some(text)).filter(|it| !it.starts_with('*')),
            length: text.strip_prefix('*').and_then(|it| it.parse().ok()),
            ignores_case: filter == NameFilter::Lower,
            default,
            keeps_value_if_unset: text.contains('?'),
            filter,
        }
    }
}

impl Placeholder {
    pub(super) fn is_path(&self) -> bool {
        self.filter == NameFilter::Path
    }

    /// Parses a recorded name. `None` if it cannot be compared with an argument.
    pub(super) fn recorded_as<'a>(&'static self, text: &'a str) -> Option<RecordedName<'a>> {
        let is_comparable = text.starts_with("arn:") == (self.filter == NameFilter::Arn)
            && (!self.is_path() || is_clean_path(text));
        is_comparable.then_some(RecordedName {
            argument: self.argument?,
            text,
            spelling: self,
        })
    }

    /// The text for the value of the argument. `None` if it is unknown.
    pub(super) fn fill(&self, value: &Value) -> Option<Arc<str>> {
        let mut text = if value.is_null() {
            self.default?.into()
        } else {
            value.to_visible_text().filter(|it| !it.is_empty())?
        };
        if text.starts_with("arn:") && self.filter != NameFilter::Arn {
            if !matches!(self.filter, NameFilter::FromArn | NameFilter::Bus) {
                return None;
            }
            text = Arn::parse(&text)
                .ok()?
                .resource
                .split_once([':', '/'])?
                .1
                .into();
        }
        Some(match self.filter {
            NameFilter::Bus if *text == *"default" => "".into(),
            NameFilter::Bus => format!("{text}/").into(),
            NameFilter::Lower => text.to_lowercase().into(),
            NameFilter::NoDot => text.trim_end_matches('.').into(),
            NameFilter::NoScheme => text.trim_start_matches("https://").into(),
            NameFilter::Path if !is_clean_path(&text) => return None,
            NameFilter::Slash if !text.starts_with('/') => format!("/{text}").into(),
            _ => text,
        })
    }
}

impl NameSpelling for Placeholder {
    fn differs(&self, recorded: &str, value: &Value) -> bool {
        if value.is_null() && self.keeps_value_if_unset {
            return false;
        }
        self.fill(value).is_some_and(|text| match self.filter {
            _ if *text == *recorded => false,
            NameFilter::Dns => are_different_domains(recorded, &text),
            _ => !(self.ignores_case && text.eq_ignore_ascii_case(recorded)),
        })
    }

    fn excludes(&self, recorded: &str, mut pattern: TextPattern) -> bool {
        // With a colon, the value may be an ARN in place of a name.
        if pattern.may_match(recorded) || pattern.contains(':') {
            return false;
        }
        match self.filter {
            _ if self.ignores_case => {
                pattern.make_lowercase();
                !pattern.may_match(&recorded.to_ascii_lowercase())
            }
            NameFilter::Plain => true,
            NameFilter::Slash => !pattern.may_match(recorded.trim_start_matches('/')),
            // Many values give the same name.
            _ => false,
        }
    }
}

fn is_clean_path(key: &str) -> bool {
    // Only the last segment may be empty.
    !key.rsplit('/').skip(1).any(|it| matches!(it, "" | "."))
}

/// Whether two names differ in every zone. `www` may be `www.example.com`.
fn are_different_domains(one: &str, other: &str) -> bool {
    // Route 53 escapes special characters.
    [one, other]
        .iter()
        .all(|it| it.is_ascii() && !it.contains(['\\', '@']))
        && std::iter::zip(one.split_terminator('.'), other.split_terminator('.'))
            .any(|(one, other)| !one.eq_ignore_ascii_case(other))
}
