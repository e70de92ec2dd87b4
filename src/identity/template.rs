//! The template language of the tables. It builds both ids and keys from the arguments of a resource.
//!
//! A template is `TERM, TERM + TERM`. The first alternative with a value counts, and `+` joins the
//! values of several terms. A term is one of:
//!
//! - an [input](KeyInput), followed by [normal forms](NormalForm): `name|dns`
//! - `=text`: a constant
//! - `?text`: a default for a new object. An existing object keeps its value if the argument is not set.
//! - `*`: a text that the cloud generates. `*6` has six characters.

pub(crate) mod normal_form;

use std::borrow::Cow;
use std::sync::Arc;

use gantrycd_language::eval::{KeyLookup, Value, ValueData};
use serde::Deserialize;
use serde::de::value::Error as FormError;
use smallvec::{SmallVec, smallvec};

use super::PlacementPart;
use super::overlap::is_value;

pub(super) use normal_form::{NormalForm, is_clean_path, normalize};

/// The values of an input. It is empty if the input is not set. `None` is an unknown value.
pub type KeyValues<'a> = SmallVec<[Option<Cow<'a, str>>; 1]>;

/// Finds the values of an input for one resource.
pub type KeySource<'s, 'a> = &'s dyn Fn(KeyInput) -> KeyValues<'a>;

/// The origin of a value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum KeyInput {
    /// `name` or `block.name`, at any depth. In an entry, `.` is the element of the list itself.
    Attribute(&'static str),
    /// `written.name`: the argument in the block, without a value that the provider computes for it.
    Written(&'static str),
    /// `provider.name`: an argument of the provider block.
    Provider(&'static str),
    /// A part of the placement, such as `@account`. It is not set if it is unknown.
    Placement(PlacementPart),
    /// `@id`: the id of the identity.
    Id,
    /// `@host`: the id of the cluster or server that a recorded resource is in.
    Host,
    /// `@service`: the second word of the type. A path of Google Cloud lacks it, so a GKE cluster and a
    /// Redis cluster can have one id.
    Service,
}

/// One part of an id, of a key or of an entry: its alternatives, each with its terms. Thousands of
/// rules share the templates of their scope or family.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[serde(try_from = "&'static str", bound(deserialize = "'de: 'static"))]
pub struct ValueTemplate(Arc<[Vec<TemplateTerm>]>);

#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum TemplateTerm {
    Input(KeyInput, Vec<NormalForm>),
    Constant(&'static str),
    HashedConstant(&'static str),
    InitialDefault(&'static str),
    /// Has the length, if it is fixed.
    Generated(Option<usize>),
}

impl ValueTemplate {
    pub(super) fn terms(&self) -> impl Iterator<Item = &TemplateTerm> {
        self.0.iter().flatten()
    }

    pub(super) fn inputs(&self) -> impl Iterator<Item = (KeyInput, &[NormalForm])> {
        self.terms().filter_map(|term| match term {
            TemplateTerm::Input(input, forms) => Some((*input, &forms[..])),
            _ => None,
        })
    }

    pub fn attributes(&self) -> impl Iterator<Item = (&'static str, &[NormalForm])> {
        self.inputs().filter_map(|(input, forms)| match input {
            KeyInput::Attribute(path) | KeyInput::Written(path) => Some((path, forms)),
            _ => None,
        })
    }

    /// The template with a further form at the end of each input.
    pub(super) fn with_form(&self, form: NormalForm) -> Self {
        let mut template = self.clone();
        for term in Arc::make_mut(&mut template.0).iter_mut().flatten() {
            if let TemplateTerm::Input(_, forms) = term {
                forms.push(form);
            }
        }
        template
    }

    /// Whether it can have a value for a new object, whose id is unknown. `is_set` gets the names of
    /// top-level arguments.
    pub(super) fn may_have_value(&self, is_set: &impl Fn(&str) -> bool) -> bool {
        self.terms().any(|term| match term {
            TemplateTerm::Input(KeyInput::Attribute(path) | KeyInput::Written(path), _) => {
                is_set(split_path(path).0)
            }
            TemplateTerm::Input(KeyInput::Id, _) | TemplateTerm::Generated(_) => false,
            _ => true,
        })
    }

    /// Ends the forms of each input with `hash`. A constant is hashed too, so that it can equal an input.
    pub(super) fn hash_attributes(&mut self) {
        for term in Arc::make_mut(&mut self.0).iter_mut().flatten() {
            match term {
                TemplateTerm::Input(_, forms) => {
                    forms.retain(|form| *form != NormalForm::Hash);
                    forms.push(NormalForm::Hash);
                }
                TemplateTerm::Constant(text) | TemplateTerm::InitialDefault(text) => {
                    *term = TemplateTerm::HashedConstant(text)
                }
                TemplateTerm::HashedConstant(_) | TemplateTerm::Generated(_) => {}
            }
        }
    }

    /// The values for one resource. `apply_forms` gets each known value of an input.
    pub fn evaluate<'a>(
        &self,
        source: KeySource<'_, 'a>,
        apply_forms: impl Fn(Cow<'a, str>, &[NormalForm]) -> KeyValues<'a>,
    ) -> KeyValues<'a> {
        let mut values = KeyValues::new();
        for terms in self.0.iter() {
            for term in terms {
                match term {
                    TemplateTerm::Input(input, forms) => {
                        for value in source(*input) {
                            match value {
                                Some(text) if values.is_empty() => {
                                    values = apply_forms(text, forms)
                                }
                                Some(text) => values.extend(apply_forms(text, forms)),
                                None => values.push(None),
                            }
                        }
                    }
                    TemplateTerm::Constant(text) | TemplateTerm::InitialDefault(text) => {
                        values.push(Some(Cow::Borrowed(text)));
                    }
                    TemplateTerm::HashedConstant(text) => {
                        values.extend(apply_forms(Cow::Borrowed(text), &[NormalForm::Hash]))
                    }
                    TemplateTerm::Generated(_) => values.push(None),
                }
            }
            if !values.is_empty() {
                break;
            }
        }
        values
    }
}

impl TryFrom<&'static str> for ValueTemplate {
    type Error = FormError;

    fn try_from(text: &'static str) -> Result<Self, FormError> {
        // Most templates have one term, and the search for separators is slow to set up.
        if !text.contains(' ') {
            return Ok(Self(Arc::new([vec![parse_term(text)?]])));
        }
        let alternatives = text.split(", ");
        let terms = alternatives.map(|terms| terms.split(" + ").map(parse_term).collect());
        terms.collect::<Result<_, _>>().map(Self)
    }
}

fn parse_term(text: &'static str) -> Result<TemplateTerm, FormError> {
    match text.split_at_checked(1) {
        Some(("=", constant)) => return Ok(TemplateTerm::Constant(constant)),
        Some(("?", default)) => return Ok(TemplateTerm::InitialDefault(default)),
        Some(("*", length)) => return Ok(TemplateTerm::Generated(length.parse().ok())),
        _ => {}
    }
    let mut words = text.split('|');
    let name = words.next().unwrap_or_default();
    let input = match (name.strip_prefix('@'), name.strip_prefix("provider.")) {
        (Some("id"), _) => KeyInput::Id,
        (Some("host"), _) => KeyInput::Host,
        (Some("service"), _) => KeyInput::Service,
        (Some(part), _) => KeyInput::Placement(part.into()),
        (_, Some(path)) => KeyInput::Provider(path),
        (None, None) => name
            .strip_prefix("written.")
            .map_or(KeyInput::Attribute(name), KeyInput::Written),
    };
    let forms = words.map(NormalForm::parse).collect::<Result<_, _>>()?;
    Ok(TemplateTerm::Input(input, forms))
}

/// One known value, or none.
pub fn known<'a>(text: Option<impl Into<Cow<'a, str>>>) -> KeyValues<'a> {
    text.map_or_else(KeyValues::new, |text| KeyValues::from([Some(text.into())]))
}

pub fn unknown<'a>() -> KeyValues<'a> {
    smallvec![None]
}

/// A flag that is not set is false. `None` if it is unknown.
pub fn as_flag(values: &KeyValues) -> Option<bool> {
    values.first().map_or(Some(false), |value| {
        Some(is_value(value.as_deref()?, "true"))
    })
}

/// Splits a path into its argument and the rest.
pub fn split_path(path: &str) -> (&str, &str) {
    path.split_once('.').unwrap_or((path, ""))
}

/// The texts at a path such as `condition.title`, in all elements of the lists on the way.
pub fn at_path<'a>(value: &Value, path: &str) -> KeyValues<'a> {
    let (name, rest) = split_path(path);
    match &value.data {
        _ if value.is_sensitive() => unknown(),
        ValueData::Null(_) => KeyValues::new(),
        ValueData::Tuple(_) | ValueData::List(..) | ValueData::Set(..) => value
            .elements()
            .iter()
            .flat_map(|element| at_path(element, path))
            .collect(),
        ValueData::Text(text) if name.is_empty() => {
            known((!text.is_empty()).then(|| String::from(&**text)))
        }
        _ if name.is_empty() => match value.to_visible_text() {
            Some(text) => known(Some(String::from(&*text)).filter(|text| !text.is_empty())),
            None => unknown(),
        },
        ValueData::Object(_) | ValueData::Map(..) | ValueData::Partial(_) => {
            match value.get(name) {
                KeyLookup::Entry(entry) => at_path(&entry.value, rest),
                KeyLookup::Absent => KeyValues::new(),
                KeyLookup::Unknown => unknown(),
            }
        }
        _ => unknown(),
    }
}
