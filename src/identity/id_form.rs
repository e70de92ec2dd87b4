//! Builds an object's ID from a resource's arguments, and splits an ID from the state back into
//! those arguments. The first direction predicts a new resource's ID before the apply, and the
//! second reveals whether an edit renames an existing object.
//!
//! Both use an [`IdForm`], which is an ARN or path pattern in which each `{…}` is a
//! [`ValueTemplate`]. For example, an SQS queue has `arn:{@partition, =aws}:sqs:{region,
//! @region}:{@account}:{name}`. Terms with `@` come from the provider's *placement* (its account,
//! region and so on), `=` marks a constant, and commas separate alternatives.
//!
//! In a path, each name is one segment and is compared case-insensitively, because Azure doesn't
//! record a name's case consistently.

use std::borrow::Cow;

use gantrycd_language::eval::{Hole, Marks, PartialText, Value};
use serde::Deserialize;
use serde::de::value::Error as FormError;
use smallvec::SmallVec;

use super::PlacementPart;
use super::template::{
    KeyInput, KeySource, KeyValues, NormalForm, TemplateTerm, ValueTemplate, at_path,
    is_clean_path, normalize, split_path, unknown,
};

const ARN_PREFIX: &str = "arn:";

/// The arguments from which a provider generates a name if the block doesn't set one.
const PREFIX_ARGUMENTS: [&str; 4] = [
    "bucket_prefix",
    "cluster_identifier_prefix",
    "identifier_prefix",
    "name_prefix",
];

/// The number of hexadecimal digits that Terraform's SDK appends to a name prefix.
const SUFFIX_LENGTH: usize = 26;

pub type RecordedNames<'a> = SmallVec<RecordedName<'a>, 2>;

/// A template and the literal text that precedes it.
type FormPart = (&'static str, ValueTemplate);

/// A pattern for a resource type's IDs, made of literal text and `{…}` templates.
#[derive(Deserialize)]
#[serde(try_from = "&'static str")]
pub struct IdForm {
    pub parts: Vec<FormPart>,
    /// The literal text after the last template.
    pub end: &'static str,
    pub(super) is_path: bool,
}

/// Why a form didn't produce an ID.
#[derive(PartialEq, Debug)]
pub enum FormMiss {
    /// An argument that the form needs isn't set. The resource type's next form may still apply.
    Mismatch,
    Unknown,
}

/// The value that an argument had in the last apply, as it appears in the object's ID.
pub struct RecordedName<'a> {
    pub argument: &'static str,
    pub text: &'a str,
    template: &'static ValueTemplate,
    forms: &'static [NormalForm],
    is_in_path: bool,
}

impl TryFrom<&'static str> for IdForm {
    type Error = FormError;

    fn try_from(form: &'static str) -> Result<Self, FormError> {
        let mut parts = Vec::new();
        let mut end = form;
        while let Some((prefix, rest)) = end.split_once('{') {
            let template;
            let unclosed = || serde::de::Error::custom("a brace is not closed");
            (template, end) = rest.split_once('}').ok_or_else(unclosed)?;
            parts.push((prefix, template.try_into()?));
        }
        let is_path = !form.starts_with(ARN_PREFIX);
        Ok(Self {
            parts,
            end,
            is_path,
        })
    }
}

impl IdForm {
    pub(super) fn templates(&self) -> impl Iterator<Item = &ValueTemplate> {
        self.parts.iter().map(|(_, template)| template)
    }

    /// Whether IDs of this form include the object's scope, such as its account or project.
    pub(super) fn has_scope(&self) -> bool {
        self.templates()
            .map(placement_part)
            .any(|part| part == Some(PlacementPart::Account))
    }

    pub(super) fn has_region(&self) -> bool {
        self.templates().flat_map(ValueTemplate::terms).any(|term| {
            matches!(
                term,
                TemplateTerm::Input(KeyInput::Placement(PlacementPart::Region), ..)
            )
        })
    }

    pub(super) fn is_predictable(&self) -> bool {
        !self
            .templates()
            .flat_map(ValueTemplate::terms)
            .any(|term| matches!(term, TemplateTerm::Generated(_)))
    }

    /// Returns the form's required argument, if exactly one argument has no default.
    pub(super) fn only_name(&self) -> Option<&'static str> {
        let required = self.templates();
        let required = required.filter(|it| it.attributes().count() == it.terms().count());
        let mut names = required.filter_map(|template| Some(template.attributes().next()?.0));
        let name = names.next()?;
        names.next().is_none().then_some(name)
    }

    /// Builds an ID from the values in `source`. Fails unless each template has exactly one known
    /// value.
    pub fn fill(&self, source: KeySource) -> Result<String, FormMiss> {
        let mut id = self.end.to_owned();
        // Work backward, because the placement at the start of the ID can be slow to determine.
        for (prefix, template) in self.parts.iter().rev() {
            match &evaluate(template, source, self.is_path)[..] {
                [] => return Err(FormMiss::Mismatch),
                [Some(text)] => id = [prefix, &**text, &id].concat(),
                _ => return Err(FormMiss::Unknown),
            }
        }
        Ok(id)
    }

    pub(super) fn has_random_suffix(&self) -> bool {
        self.templates().any(|template| {
            matches!(
                template.terms().next(),
                Some(TemplateTerm::Generated(Some(_)))
            )
        })
    }

    /// Like [`Self::fill`], but substitutes fixed text for each part that a data source lookup
    /// doesn't need to know.
    pub(super) fn fill_lookup(&self, source: KeySource) -> Option<String> {
        let parts = self.parts.iter().map(|(prefix, template)| {
            let text = lookup_wildcard_text(template)
                .or_else(|| evaluate(template, source, self.is_path).pop()?)?;
            Some([*prefix, &*text].concat())
        });
        Some(parts.collect::<Option<String>>()? + self.end)
    }

    /// Replaces the parts of an existing ID that a data source lookup doesn't need to know, so that
    /// the result can be compared with that of [`Self::fill_lookup`].
    pub(super) fn to_lookup(&self, id: &str) -> Option<String> {
        let parts = self.parts.iter().zip(self.split(id)?);
        let parts = parts.map(|((prefix, _), (template, text))| {
            [
                *prefix,
                lookup_wildcard_text(template).as_deref().unwrap_or(text),
            ]
            .concat()
        });
        Some(parts.collect::<String>() + self.end)
    }

    /// Joins the literal text and the template values into an ID. Unlike [`Self::fill`], this
    /// accepts any string as a value, and includes all elements of a list. Returns `None` if a
    /// template's value is missing or unknown.
    pub(super) fn concatenate(&self, source: KeySource) -> Option<String> {
        let mut id = String::new();
        for (prefix, template) in &self.parts {
            let values = template.evaluate(source, normalize);
            if values.is_empty() {
                return None;
            }
            id.push_str(prefix);
            for value in values {
                id.push_str(&value?);
            }
        }
        Some(id + self.end)
    }

    /// Extracts the argument values from `id` and appends them to `names`. The placement is left
    /// out, because projects and regions can be spelled in several ways.
    pub fn add_names<'a>(&'static self, id: &'a str, names: &mut RecordedNames<'a>) {
        for &(template, text) in self.split(id).as_deref().unwrap_or_default() {
            // AWS provider versions before 3.0 appended `:*` to a log group's ARN.
            if placement_part(template).is_none()
                && !text.ends_with(":*")
                && let Some(name) = RecordedName::new(template, text, self.is_path)
            {
                names.push(name);
            }
        }
    }

    pub(super) fn placement_in<'a>(&self, id: &'a str, part: PlacementPart) -> Option<&'a str> {
        self.split(id)?
            .into_iter()
            .find_map(|(template, text)| (placement_part(template) == Some(part)).then_some(text))
    }

    /// Whether a known value in `source` differs from the corresponding segment of `id`. Only
    /// applies to path forms.
    pub(super) fn contradicts(&self, id: &str, source: KeySource) -> bool {
        self.is_path
            && self
                .split(id)
                .into_iter()
                .flatten()
                .any(|(template, recorded)| {
                    !takes_id(template)
                        && matches!(
                            &evaluate(template, source, true)[..],
                            [Some(text)] if !is_same_without_case(text, recorded)
                        )
                })
    }

    /// Splits `id` into the text that each template matches. Returns `None` if the ID doesn't fit
    /// this form, which can happen with old objects and emulators.
    pub(super) fn split<'a>(&self, id: &'a str) -> Option<SmallVec<(&ValueTemplate, &'a str), 6>> {
        let mut rest = id;
        let mut values = SmallVec::new();
        for (index, (prefix, template)) in self.parts.iter().enumerate() {
            let (start, text) = rest.split_at_checked(prefix.len())?;
            let following = &self.parts[index + 1..];
            let length = if !start.eq_ignore_ascii_case(prefix) {
                None
            } else if self.is_path {
                length_in_path(
                    template,
                    text,
                    following.first().map_or(self.end, |(it, _)| it),
                )
            } else {
                length_in_arn(template, text, following)
            };
            let value;
            (value, rest) = text.split_at(length?);
            values.push((template, value));
        }
        rest.eq_ignore_ascii_case(self.end).then_some(values)
    }
}

/// Returns the fixed text to substitute for a part of an ID that a lookup by name ignores, such as
/// a secret's random suffix or a role's path. Returns `None` for all other parts.
fn lookup_wildcard_text<'a>(template: &ValueTemplate) -> Option<Cow<'a, str>> {
    match template.terms().next()? {
        TemplateTerm::Generated(Some(_)) => Some(Hole::ANONYMOUS.as_str().into()),
        TemplateTerm::Input(KeyInput::Attribute("path"), _) => Some("/".into()),
        _ => None,
    }
}

/// Measures the value at the start of `text` in a path, where `separator` is the literal text that
/// follows it. Returns `None` if there is no valid value.
fn length_in_path(template: &ValueTemplate, text: &str, separator: &str) -> Option<usize> {
    let is_separator = |window: &[u8]| window.eq_ignore_ascii_case(separator.as_bytes());
    let windows = || text.as_bytes().windows(separator.len());
    let length = match separator {
        "" => text.len(),
        _ if takes_id(template) => windows().rposition(is_separator)?,
        _ => windows().position(is_separator)?,
    };
    (length > 0 && (takes_id(template) || !text[..length].contains('/'))).then_some(length)
}

/// Measures the value at the start of `text` in an ARN. Returns `None` if it isn't clear where the
/// value ends.
fn length_in_arn(template: &ValueTemplate, text: &str, following: &[FormPart]) -> Option<usize> {
    if let Some(part) = placement_part(template) {
        let (field, _) = text.split_once(':')?;
        return (!field.is_empty() || part != PlacementPart::Region).then_some(field.len());
    }
    let (name, _) = match following {
        [] => (text, ""),
        // With no separator before the next template, the value is a path that ends in its own `/`.
        [("", _), ..] => text.split_at(text.rfind('/').map_or(0, |at| at + 1)),
        [(separator, last)] => match last.terms().next()? {
            TemplateTerm::Generated(length) => text
                .rsplit_once(separator)
                .filter(|(_, rest)| length.is_none_or(|it| it == rest.len()))?,
            TemplateTerm::Input(_, forms) if forms.contains(&NormalForm::CleanPath) => {
                text.split_once(separator)?
            }
            _ => text
                .split_once(separator)
                .filter(|(_, rest)| !rest.contains(separator))?,
        },
        [(separator, _), ..] => text.split_once(separator)?,
    };
    Some(name.len())
}

fn placement_part(template: &ValueTemplate) -> Option<PlacementPart> {
    template.inputs().find_map(|(input, _)| match input {
        KeyInput::Placement(part) => Some(part),
        _ => None,
    })
}

/// Whether the template expects a whole ID instead of a name.
fn takes_id(template: &ValueTemplate) -> bool {
    template
        .inputs()
        .any(|(_, forms)| matches!(forms, [NormalForm::Id(_), ..]))
}

fn is_id(text: &str, is_in_path: bool) -> bool {
    text.starts_with(ARN_PREFIX) || is_in_path && text.contains('/')
}

/// Evaluates the template for one part of an ID.
fn evaluate<'a>(
    template: &ValueTemplate,
    source: KeySource<'_, 'a>,
    is_in_path: bool,
) -> KeyValues<'a> {
    template.evaluate(source, |text, forms| {
        normalize_part(text, forms, is_in_path)
    })
}

/// Normalizes the value for one part of an ID. If an ID is given where a name is expected, the
/// result is unknown, because providers shorten IDs in many different ways.
pub(super) fn normalize_part<'a>(
    text: Cow<'a, str>,
    forms: &[NormalForm],
    is_in_path: bool,
) -> KeyValues<'a> {
    if is_id(&text, is_in_path) && !matches!(forms, [NormalForm::Id(_) | NormalForm::FromArn, ..]) {
        return unknown();
    }
    normalize(text, forms)
}

impl<'a> RecordedName<'a> {
    /// Pairs a part of an ID with the argument that its template reads. Returns `None` if the text
    /// can't be compared with the argument. If the argument takes an ID, only ARNs are comparable,
    /// because other IDs have several spellings.
    pub(super) fn new(
        template: &'static ValueTemplate,
        text: &'a str,
        is_in_path: bool,
    ) -> Option<Self> {
        let (path, forms) = template.attributes().next()?;
        let is_comparable = text.starts_with(ARN_PREFIX) == takes_id(template)
            && (!forms.contains(&NormalForm::CleanPath) || is_clean_path(text));
        is_comparable.then_some(Self {
            argument: split_path(path).0,
            text,
            template,
            forms,
            is_in_path,
        })
    }

    /// Returns the exact value that the argument had. Returns `None` if a different value would
    /// produce the same ID, and the provider might treat the two as different.
    pub(super) fn spelling(&self) -> Option<&'a str> {
        let (path, _) = self.template.attributes().next()?;
        let is_exact = match self.forms {
            [] | [NormalForm::Lower | NormalForm::CleanPath] => true,
            // A name may omit the leading `/` only if it contains no other `/`.
            [NormalForm::LeadingSlash] => self.text.trim_start_matches('/').contains('/'),
            _ => false,
        };
        (is_exact && path == self.argument).then_some(self.text)
    }

    /// Whether the object keeps this name when the argument is set to `value`, or `None` if that is
    /// unknown.
    pub fn fits_value(&self, value: &Value) -> Option<bool> {
        if value.as_text() == Some(self.text) {
            return Some(true);
        }
        if self.differs_from(value)
            || value.all_marks().is_external()
                && self.differs_from(&value.without_marks(Marks::EXTERNAL))
        {
            return Some(false);
        }
        // A sensitive value, or an ID given instead of a name, can confirm the name but can't prove
        // that it changes.
        let has_other_id = value.as_text().is_some_and(|text| {
            is_id(text, self.is_in_path) && !text.to_lowercase().contains(&self.text.to_lowercase())
        });
        let has_other_secret =
            value.all_marks().is_sensitive() && self.differs_from(&value.to_nonsensitive());
        (value.is_wholly_known() && !has_other_id && !has_other_secret).then_some(true)
    }

    /// Whether the object keeps this name when the argument's value matches `pattern`, which may
    /// have unknown parts. Returns `None` if that can't be decided.
    pub fn fits_pattern(&self, pattern: PartialText) -> Option<bool> {
        match pattern.as_whole_text() {
            Some(text) if text == self.text => Some(true),
            Some(text) => self.fits_value(&Value::text(text)),
            None => self.is_excluded_by(pattern).then_some(false),
        }
    }

    pub fn prefix_argument(&self) -> Option<&'static str> {
        PREFIX_ARGUMENTS
            .into_iter()
            .find(|name| name.strip_suffix("_prefix") == Some(self.argument))
    }

    /// Whether the provider generated this name from `prefix`, or `None` if that is unknown.
    pub fn fits_prefix(&self, mut prefix: PartialText) -> Option<bool> {
        let Some(suffix) = prefix
            .as_whole_text()
            .and_then(|text| self.text.strip_prefix(text))
        else {
            prefix.push(Hole::ANONYMOUS.as_str());
            return self.is_excluded_by(prefix).then_some(false);
        };
        match suffix.bytes().take_while(u8::is_ascii_hexdigit).count() {
            SUFFIX_LENGTH => Some(true),
            _ if !prefix.has_text() => Some(true),
            0 => Some(false),
            // Some resource types use shorter suffixes.
            _ => None,
        }
    }

    /// Whether setting the argument to `value` is certain to produce a different name.
    pub fn differs_from(&self, value: &Value) -> bool {
        let mut terms = self.template.terms();
        let keeps_name =
            value.is_null() && terms.any(|it| matches!(it, TemplateTerm::InitialDefault(_)));
        if keeps_name || value.as_text() == Some("") {
            return false;
        }
        let source = |input| match input {
            KeyInput::Attribute(path) if split_path(path).0 == self.argument => {
                at_path(value, split_path(path).1)
            }
            _ => unknown(),
        };
        match &evaluate(self.template, &source, self.is_in_path)[..] {
            [Some(text)] if self.forms == [NormalForm::Dns] => {
                are_different_domains(self.text, text)
            }
            [Some(text)] if self.ignores_case() => !is_same_without_case(text, self.text),
            [Some(text)] => text != self.text,
            _ => false,
        }
    }

    /// Whether every value that matches `pattern` is certain to produce a different name.
    pub(crate) fn is_excluded_by(&self, mut pattern: PartialText) -> bool {
        if let Some(text) = pattern.as_whole_text() {
            return text != self.text && self.differs_from(&Value::text(text));
        }
        let may_be_id = pattern.contains(':') || self.is_in_path && pattern.contains('/');
        if may_be_id || pattern.may_match(self.text) {
            return false;
        }
        match self.forms {
            _ if self.ignores_case() => {
                pattern.make_lowercase();
                !pattern.may_match(&self.text.to_ascii_lowercase())
            }
            [] => true,
            [NormalForm::LeadingSlash] => !pattern.may_match(self.text.trim_start_matches('/')),
            // With other normalizations, many different values can produce the same name.
            _ => false,
        }
    }

    fn ignores_case(&self) -> bool {
        self.is_in_path || matches!(self.forms, [NormalForm::Lower | NormalForm::AnyCase])
    }
}

fn is_same_without_case(one: &str, other: &str) -> bool {
    one == other || one.to_lowercase() == other.to_lowercase()
}

/// Whether two DNS names are different no matter which zone they are in. For example, `www` may be
/// the same as `www.example.com`.
fn are_different_domains(one: &str, other: &str) -> bool {
    // Route 53 escapes special characters, so names that contain any can't be compared.
    [one, other]
        .iter()
        .all(|it| it.is_ascii() && !it.contains(['\\', '@']))
        && std::iter::zip(one.split_terminator('.'), other.split_terminator('.'))
            .any(|(one, other)| !one.eq_ignore_ascii_case(other))
}
