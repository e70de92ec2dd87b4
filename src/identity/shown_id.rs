//! Writes the form of an ID for people to read, with each unknown part named:
//!
//! ```text
//! arn:aws:iam::<account>:role/<var.prefix>-ci
//! ```
//!
//! A [`ShownId`] is never compared or exported. That allows `shown_ids.json` to add forms that are
//! too loose to predict an identity from, and to list the Google Cloud and Azure types whose `id`
//! never is one.

use std::borrow::Cow;
use std::fmt::{self, Write as _};
use std::sync::LazyLock;

use rustc_hash::FxHashMap;

use crate::id_form::{IdForm, normalize_part};
use crate::placeholder::{END, START, has_placeholder};
use crate::search::GENERATED_ATTRIBUTE;
use crate::template::{KeyInput, KeySource, KeyValues, ValueTemplate, known, unknown};
use crate::{IdSource, Mode, PlacementPart, ProviderRules, ResourceType};

/// The name of a part that the cloud or the provider chooses.
const GENERATED: &str = "generated";

/// The forms that `types.json` and `ids.json` lack, or `None` for a type without an identity.
static FORMS: LazyLock<FxHashMap<&str, Option<IdForm>>> = LazyLock::new(|| {
    serde_json::from_str(include_str!("shown_ids.json")).expect("the table ships with the build")
});

/// An ID that may have unknown parts. It displays each one in angle brackets.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShownId(String);

/// Looks up an argument by its path. The text may contain [`unknown_part`]s.
pub type ShownArguments<'a> = &'a dyn Fn(&str) -> Option<String>;

impl ShownId {
    /// Fills in the form of a type's ID. Returns `None` if no form is known, or if a data source
    /// doesn't select its object by the arguments in the form.
    pub fn new(
        (mode, resource_type): (Mode, &str),
        arguments: ShownArguments,
        placement: &dyn Fn(PlacementPart) -> Option<String>,
    ) -> Option<Self> {
        let table = ResourceType::find(resource_type);
        let source = |input| match (input, mode) {
            (KeyInput::Attribute(path) | KeyInput::Written(path), Mode::Managed) => {
                known(read_argument(path, arguments))
            }
            (KeyInput::Attribute(path) | KeyInput::Written(path), Mode::Data) => {
                known(arguments(table.reading_argument(path)))
            }
            (KeyInput::Placement(part), _) => {
                known(placement(part).or_else(|| name_placement(resource_type, part)))
            }
            _ => KeyValues::new(),
        };
        let forms = match mode {
            Mode::Managed => list_forms(resource_type),
            Mode::Data => &table.id,
        };
        let applies = |form: &&IdForm| {
            form.templates()
                .all(|it| !evaluate(form, it, &source).is_empty())
        };
        // A block that is still being written may lack the arguments of every form.
        let fallback = forms.first().filter(|_| mode == Mode::Managed);
        let form = forms.iter().find(applies).or(fallback)?;
        let parts = form.parts.iter();
        let parts = parts.flat_map(|(prefix, it)| [(*prefix).into(), fill(form, it, &source)]);
        Some(Self(parts.collect::<String>() + form.end))
    }

    pub fn is_complete(&self) -> bool {
        !has_placeholder(&self.0)
    }
}

/// Wraps text that may contain [`unknown_part`]s.
impl From<String> for ShownId {
    fn from(text: String) -> Self {
        Self(text)
    }
}

impl fmt::Display for ShownId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut pieces = self.0.split(START);
        f.write_str(pieces.next().unwrap_or_default())?;
        for piece in pieces {
            match piece
                .split_once(END)
                .and_then(|(it, rest)| Some((decode(it)?, rest)))
            {
                Some((name, rest)) => write!(f, "<{name}>{rest}")?,
                None => write!(f, "{START}{piece}")?,
            }
        }
        Ok(())
    }
}

/// Builds the text that stands for an unknown part called `name`. It is written in hexadecimal, so
/// that the name survives when a form lowercases or splits the value around it.
pub fn unknown_part(name: &str) -> String {
    let mut text = String::from(START);
    name.bytes().for_each(|it| _ = write!(text, "{it:02x}"));
    text.push(END);
    text
}

fn decode(digits: &str) -> Option<String> {
    let byte = |at| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok();
    let bytes = (0..digits.len()).step_by(2).map(byte);
    String::from_utf8(bytes.collect::<Option<_>>()?).ok()
}

/// Whether the tables say that resources of this type have no ID of their own.
pub fn lacks_id(resource_type: &str) -> bool {
    ResourceType::find(resource_type).has_foreign_id()
        || (IdSource::for_type(resource_type, Mode::Managed).attributes()).is_empty()
        || FORMS.get(resource_type).is_some_and(Option::is_none)
}

fn list_forms(resource_type: &str) -> &'static [IdForm] {
    let table = ResourceType::find(resource_type);
    match (&table.id[..], table.generated_id.as_deref()) {
        ([], Some(form)) => std::slice::from_ref(form),
        ([], None) => FORMS.get(resource_type).map_or(&[], Option::as_slice),
        (forms, _) => forms,
    }
}

/// Reads an argument of a resource, taking into account that the provider may generate its value.
fn read_argument(path: &str, arguments: ShownArguments) -> Option<String> {
    if path == GENERATED_ATTRIBUTE {
        return Some(unknown_part(GENERATED));
    }
    arguments(path)
        .or_else(|| Some(arguments(&format!("{path}_prefix"))? + &unknown_part(GENERATED)))
}

pub(crate) fn name_placement(resource_type: &str, part: PlacementPart) -> Option<String> {
    Some(unknown_part(match part {
        PlacementPart::Account => ProviderRules::for_type(resource_type).behavior.scope_noun(),
        PlacementPart::Region => "region",
        PlacementPart::Zone => "zone",
        PlacementPart::Other(name) => name,
        // The forms have fallbacks for these.
        PlacementPart::Partition | PlacementPart::Declared => return None,
    }))
}

fn evaluate<'a>(
    form: &IdForm,
    template: &ValueTemplate,
    source: KeySource<'_, 'a>,
) -> KeyValues<'a> {
    template.evaluate(source, |text, forms| {
        let normal = normalize_part(text.clone(), forms, form.is_path);
        let is_one_part = text.starts_with(START) && text.split_inclusive(END).count() == 1;
        // A form that rejects unknown text proves nothing about the real value.
        match &normal[..] {
            [Some(_)] => normal,
            _ if is_one_part => known(Some(text)),
            _ if has_placeholder(&text) => unknown(),
            _ => normal,
        }
    })
}

/// Returns the text for one template of a form. If there is none, the part is named after the
/// argument that would supply it.
fn fill<'a>(form: &IdForm, template: &ValueTemplate, source: KeySource<'_, 'a>) -> Cow<'a, str> {
    let mut arguments = template.attributes().map(|(path, _)| path);
    let argument = match &evaluate(form, template, source)[..] {
        [Some(text)] => return text.clone(),
        [] => arguments.next(),
        _ => arguments.find(|path| !source(KeyInput::Attribute(path)).is_empty()),
    };
    unknown_part(argument.unwrap_or(GENERATED)).into()
}
