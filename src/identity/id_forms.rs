//! The table of the types whose id is a path of their arguments, as in Google Cloud and Azure.
//!
//! Each of these providers has a `names.json`. A placeholder in a form is one of:
//!
//! - `{name}`: an argument without a slash. The provider block has the default of a placement.
//! - `{name:TYPE}`: an argument with the id of an object of that type. `*` stands for any type.

use std::sync::{Arc, LazyLock};

use rustc_hash::FxHashMap;
use serde::Deserialize;

use super::behavior::PlacementLookup;
use super::{ArgumentLookup, IdSource, Mode, OnConflict, Placement, PlacementPart, StateRow};

const ANY_TYPE: &str = "*";

/// The table of one provider.
pub(super) struct IdForms {
    pub types: LazyLock<FxHashMap<&'static str, TypeForms>>,
    /// The arguments of the provider block that set a placement.
    pub placement: &'static [(&'static str, PlacementPart)],
}

/// One row of a table.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct TypeForms {
    /// The first form that fits the arguments counts.
    id: Vec<IdForm>,
    on_conflict: OnConflict,
    /// If this argument is true, the provider adopts an object that exists.
    adopts_with: Option<&'static str>,
    noun: Option<&'static str>,
}

#[derive(Deserialize)]
#[serde(from = "&'static str")]
struct IdForm {
    text: &'static str,
    parts: Vec<FormPart>,
}

enum FormPart {
    Text(&'static str),
    Name(&'static str),
    Id {
        argument: &'static str,
        resource_type: &'static str,
    },
}

/// Why a form gives no id.
enum FormMiss {
    /// An argument is not set, or has another shape. The next form may fit.
    Mismatch,
    Unknown,
}

pub(super) fn parse_table(text: &'static str) -> FxHashMap<&'static str, TypeForms> {
    serde_json::from_str(text).expect("the table ships with the build")
}

impl IdForms {
    pub(super) fn contains(&self, resource_type: &str) -> bool {
        self.types.contains_key(resource_type)
    }

    /// The id of a new object, if it is certain.
    pub(super) fn predict(
        &self,
        resource_type: &str,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Option<String> {
        for form in self.forms(resource_type) {
            match self.fill(form, arguments, placement) {
                Ok(id) => return Some(id),
                Err(FormMiss::Mismatch) => {}
                Err(FormMiss::Unknown) => break,
            }
        }
        None
    }

    /// Whether a known argument differs from its segment in a recorded id.
    pub(super) fn contradicts(
        &self,
        row: &StateRow,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> bool {
        self.recorded_segments(row).any(|(form, recorded)| {
            let filled = self.fill(&form.into(), arguments, placement);
            filled.is_ok_and(|text| !text.eq_ignore_ascii_case(recorded))
        })
    }

    pub(super) fn on_conflict(
        &self,
        resource_type: &str,
        arguments: ArgumentLookup,
    ) -> Option<OnConflict> {
        let row = self.types.get(resource_type)?;
        match row.adopts_with.map(arguments) {
            Some(flag) if !flag.is_null() && flag.as_bool()? => Some(OnConflict::Adopts),
            _ => Some(row.on_conflict),
        }
    }

    pub(super) fn used_arguments(&self, resource_type: &str) -> Vec<&'static str> {
        let Some(row) = self.types.get(resource_type) else {
            return Vec::new();
        };
        let parts = row.id.iter().flat_map(|form| &form.parts);
        let arguments = parts.filter_map(FormPart::argument);
        arguments.chain(row.adopts_with).collect()
    }

    pub(super) fn noun(&self, resource_type: &str) -> Option<&'static str> {
        self.types.get(resource_type)?.noun
    }

    /// The argument that sets a part of the placement.
    pub(super) fn placement_argument(&self, part: PlacementPart) -> Option<&'static str> {
        let (name, _) = self.placement.iter().find(|(_, other)| *other == part)?;
        Some(name)
    }

    /// The placement that a provider block sets.
    pub(super) fn configured_placement(&self, block: ArgumentLookup) -> Placement {
        let read = |part| read_text(self.placement_argument(part)?, block).ok()?;
        Placement {
            partition: None,
            account: read(PlacementPart::Account),
            region: read(PlacementPart::Region),
            zone: read(PlacementPart::Zone),
        }
    }

    /// A part of the placement in a recorded id, unless the id of a parent can have supplied it.
    pub(super) fn recorded_part<'a>(
        &self,
        row: &'a StateRow,
        part: PlacementPart,
    ) -> Option<&'a str> {
        let name = self.placement_argument(part)?;
        let has_one_form = self.forms(&row.address.resource_type).len() == 1;
        let mut segments = self.recorded_segments(row).filter(|_| has_one_form);
        let (_, recorded) = segments.find(|(form, _)| form.trim_matches(['{', '}']) == name)?;
        Some(recorded)
    }

    fn forms(&self, resource_type: &str) -> &[IdForm] {
        self.types.get(resource_type).map_or(&[], |row| &row.id)
    }

    /// The segments of the id of a managed row, each after the same segment of its form.
    fn recorded_segments<'a>(
        &self,
        row: &'a StateRow,
    ) -> impl Iterator<Item = (&'static str, &'a str)> {
        let id = row.attributes.text(IdSource::for_row(row).name());
        let id = id.filter(|_| row.address.mode == Mode::Managed);
        let segments = id.and_then(|id| {
            let forms = self.forms(&row.address.resource_type);
            let form = forms.iter().find(|form| form.matches(id))?;
            Some(form.text.split('/').zip(id.split('/')))
        });
        segments.into_iter().flatten()
    }

    fn fill(
        &self,
        form: &IdForm,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Result<String, FormMiss> {
        let mut id = String::new();
        for part in &form.parts {
            let value = match *part {
                FormPart::Text(text) => {
                    id += text;
                    continue;
                }
                FormPart::Name(argument) => self
                    .read_name(argument, arguments, placement)?
                    .filter(|name| !name.contains('/')),
                FormPart::Id {
                    argument,
                    resource_type,
                } => read_text(argument, arguments)?.filter(|it| self.is_id(it, resource_type)),
            };
            id += &value.ok_or(FormMiss::Mismatch)?;
        }
        Ok(id)
    }

    fn read_name(
        &self,
        argument: &str,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Result<Option<Arc<str>>, FormMiss> {
        let default = self.placement.iter().find(|(name, _)| *name == argument);
        match (read_text(argument, arguments)?, default) {
            (None, Some((_, part))) => placement(*part).map(Some).ok_or(FormMiss::Unknown),
            (own, _) => Ok(own),
        }
    }

    /// Providers accept other spellings of an id too, but rewrite them.
    fn is_id(&self, text: &str, resource_type: &str) -> bool {
        let mut forms = self.forms(resource_type).iter();
        resource_type == ANY_TYPE || forms.any(|form| form.matches(text))
    }
}

/// The text of an argument. `None` if it is not set, or empty.
fn read_text(argument: &str, arguments: ArgumentLookup) -> Result<Option<Arc<str>>, FormMiss> {
    let value = arguments(argument);
    if value.is_null() {
        return Ok(None);
    }
    let text = value.to_visible_text().ok_or(FormMiss::Unknown)?;
    Ok(Some(text).filter(|text| !text.is_empty()))
}

impl IdForm {
    /// Whether an id has the segments of this form.
    fn matches(&self, id: &str) -> bool {
        let mut segments = id.split('/');
        self.text.split('/').all(|wanted| match segments.next() {
            Some(segment) if wanted.contains('{') => !segment.is_empty(),
            Some(segment) => segment.eq_ignore_ascii_case(wanted),
            None => false,
        }) && segments.next().is_none()
    }
}

impl From<&'static str> for IdForm {
    fn from(text: &'static str) -> Self {
        // Fixed texts and placeholders alternate.
        let parts = text.split(['{', '}']).enumerate();
        let parts = parts.map(|(at, part)| match part.split_once(':') {
            _ if at % 2 == 0 => FormPart::Text(part),
            None => FormPart::Name(part),
            Some((argument, resource_type)) => FormPart::Id {
                argument,
                resource_type,
            },
        });
        let parts = parts.collect();
        Self { text, parts }
    }
}

impl FormPart {
    fn argument(&self) -> Option<&'static str> {
        match *self {
            Self::Text(_) => None,
            Self::Name(argument) | Self::Id { argument, .. } => Some(argument),
        }
    }
}

#[cfg(test)]
mod tests;
