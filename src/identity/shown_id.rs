//! Writes the form of an ID for people to read, with each unknown part named:
//!
//! ```text
//! arn:aws:iam::<account>:role/<var.prefix>-ci
//! ```
//!
//! Such an ID is never compared or exported, so a type's `shown_id` may be a form that is too loose to
//! predict an identity from.

use std::borrow::Cow;

use gantrycd_language::eval::{HoleKind, PartialText, has_holes, is_hole};

use crate::id_form::{IdForm, normalize_part};
use crate::search::GENERATED_ATTRIBUTE;
use crate::template::{KeyInput, KeySource, KeyValues, ValueTemplate, known, unknown};
use crate::{IdSource, Mode, PlacementPart, ProviderRules, ResourceType};

/// The name of a part that the cloud or the provider chooses.
const GENERATED: &str = "generated";

/// Looks up an argument by its path.
pub type ShownArguments<'a> = &'a dyn Fn(&str) -> Option<PartialText>;

/// Fills in the form of a type's ID. Returns `None` if no form is known, or if a data source doesn't
/// select its object by the arguments in the form.
pub fn show_id(
    (mode, resource_type): (Mode, &str),
    arguments: ShownArguments,
    placement: &dyn Fn(PlacementPart) -> Option<String>,
) -> Option<PartialText> {
    let table = ResourceType::find(resource_type);
    let source = |input| match (input, mode) {
        (KeyInput::Attribute(path) | KeyInput::Written(path), Mode::Managed) => {
            known(read_argument(path, arguments))
        }
        (KeyInput::Attribute(path) | KeyInput::Written(path), Mode::Data) => known(
            arguments(table.reading_argument(path))
                .as_deref()
                .map(String::from),
        ),
        (KeyInput::Placement(part), _) => {
            known(placement(part).or_else(|| name_placement(resource_type, part)))
        }
        _ => KeyValues::new(),
    };
    let forms = match mode {
        Mode::Managed => list_forms(table),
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
    Some((parts.collect::<String>() + form.end).into())
}

/// Whether the tables say that resources of this type have no ID of their own.
pub fn lacks_id(resource_type: &str) -> bool {
    let table = ResourceType::find(resource_type);
    table.lacks_id
        || table.has_foreign_id()
        || (IdSource::for_type(resource_type, Mode::Managed).attributes()).is_empty()
}

fn list_forms(table: &ResourceType) -> &[IdForm] {
    match table.generated_id.as_ref().or(table.shown_id.as_ref()) {
        Some(form) if table.id.is_empty() => std::slice::from_ref(form),
        _ => &table.id,
    }
}

/// Reads an argument of a resource, taking into account that the provider may generate its value.
fn read_argument(path: &str, arguments: ShownArguments) -> Option<String> {
    let generated = HoleKind::Other.hole(GENERATED);
    if path == GENERATED_ATTRIBUTE {
        return Some(generated);
    }
    let from_prefix = || Some([&*arguments(&format!("{path}_prefix"))?, &generated].concat());
    (arguments(path).as_deref().map(String::from)).or_else(from_prefix)
}

pub(crate) fn name_placement(resource_type: &str, part: PlacementPart) -> Option<String> {
    Some(HoleKind::Input.hole(match part {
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
        // A form that rejects unknown text proves nothing about the real value.
        match &normal[..] {
            [Some(_)] => normal,
            _ if is_hole(&text) => known(Some(text)),
            _ if has_holes(&text) => unknown(),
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
    HoleKind::Other.hole(argument.unwrap_or(GENERATED)).into()
}
