//! Builds the `id` of an `import` block from a recorded row.
//!
//! The attribute `id` is often not that text: a route has the id `r-rtb-1234567`, and its import takes
//! `rtb-1_10.0.0.0/8`. So each type has a template, and a type without one is refused.

mod effects;

use std::borrow::Cow;
use std::cell::Cell;

use serde::Deserialize;
use smallvec::SmallVec;

use super::id_form::IdForm;
use super::overlap::{OverlapType, RuleEvidence, is_hashed, is_value, split_elements};
use super::placeholder::has_placeholder;
use super::template::{KeyInput, KeyValues, NormalForm, ValueTemplate, unknown};
use super::{Mode, PlacementPart, ProviderRules, ResourceType, RowAttributes, SENSITIVE, StateRow};

pub use effects::{ImportEffect, ImportEffects, UnreadArgument};

/// Finds the values of an argument, or of a path such as `condition.title`, in a block.
type BlockValues<'a> = &'a dyn Fn(&str) -> KeyValues<'static>;

/// The field `import` in the row of a type.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ImportRule {
    /// All values of a template stand one after the other. Without it, the type is refused.
    pub(super) id: Option<IdForm>,
    /// Whether the provider has no import for the type.
    unsupported: bool,
    /// The harm of an import, as a clause. Beside `id`, it counts for the values that `id` refuses.
    harm: Option<&'static str>,
    /// The arguments that say where the object is, and that an import does not use.
    pub refused_with: Vec<&'static str>,
    /// Only for a provider without `imports.json`.
    effects: ImportEffects,
    pub evidence: RuleEvidence,
}

/// Why a row gets no import id. Its text can follow a list of addresses and a colon.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, thiserror::Error)]
pub enum ImportRefusal {
    #[error("the import ID format for this type is unknown")]
    NoTemplate,
    #[error("the provider cannot import this type")]
    Unsupported,
    #[error("{0}")]
    Harmful(&'static str),
    #[error("an import ignores `{0}`, so it would look for a different object")]
    RefusedWith(&'static str),
    #[error("importing this type requires provider version {0} or later")]
    OldProvider(&'static str),
    #[error("the import ID would reveal a sensitive value")]
    Sensitive,
    #[error("the import ID needs `{0}`, which may identify a person and is only stored as a hash")]
    Personal(&'static str),
    #[error("the cached state is missing a value that the import needs")]
    NotStored,
    #[error("the state is missing a value that the import ID needs")]
    NotRecorded,
}

impl StateRow {
    /// The text for `id` in an `import` block of this row, without escapes and without a region.
    ///
    /// # Errors
    /// If the id is not certain or must not be shown, or if the import would do harm.
    pub fn import_id(&self) -> Result<String, ImportRefusal> {
        self.import_id_for_block(&|_| unknown())
    }

    /// The id by which an `import` block names this row, whatever its resource block sets. It serves
    /// only for comparisons.
    pub fn compared_import_id(&self) -> Option<String> {
        self.import_id_for_block(&|_| KeyValues::new()).ok()
    }

    /// Like [`Self::import_id`], with the values that the new block has for an argument or a path.
    /// They avoid refusals: a value that an older inventory lacks only matters if the block sets it,
    /// and the block has the name behind a hash.
    ///
    /// # Errors
    /// As for [`Self::import_id`].
    pub fn import_id_for_block(&self, block: BlockValues) -> Result<String, ImportRefusal> {
        let known_type = ResourceType::find(&self.address.resource_type);
        let rule = known_type.import.as_deref();
        let rule = rule.ok_or(ImportRefusal::NoTemplate)?;
        if self.address.mode == Mode::Data || self.has_foreign_provider() {
            return Err(ImportRefusal::NoTemplate);
        }
        let form = rule.form()?;
        if let Some(name) = rule.refused_with.iter().find(|it| !block(it).is_empty()) {
            return Err(ImportRefusal::RefusedWith(name));
        }
        // The provider copies a name into `arn` and `id` without its mark. `sg-1a2b` has no name.
        if self.attributes.has_sensitive_name && !known_type.has_short_id() {
            return Err(ImportRefusal::Sensitive);
        }
        let refusal = Cell::new(
            rule.harm
                .map_or(ImportRefusal::NotRecorded, ImportRefusal::Harmful),
        );
        let id = form.concatenate(&|input| {
            let KeyInput::Attribute(name) = input else {
                return unknown();
            };
            let values = known_type.read_import_value(&self.attributes, name, block);
            values.unwrap_or_else(|reason| {
                // The id must fit the new block, so an argument that it lacks is no part of the id.
                let is_unset = reason == ImportRefusal::NotStored && block(name).is_empty();
                refusal.set(reason);
                if is_unset {
                    KeyValues::new()
                } else {
                    unknown()
                }
            })
        });
        id.ok_or_else(|| refusal.into_inner())
    }

    /// The account or project of its object. Unlike the scope in an id, it says nothing about the
    /// provider configuration.
    pub fn object_scope(&self) -> Option<&str> {
        let behavior = ProviderRules::for_type(&self.address.resource_type).behavior;
        if let Some(scope) = behavior.recorded_scope(self) {
            return Some(scope);
        }
        let known_type = ResourceType::find(&self.address.resource_type);
        let name = behavior.placement_argument(PlacementPart::Account)?;
        let scope = known_type.find_kept_text(&self.attributes, name)?;
        behavior.is_scope_id(scope).then_some(scope)
    }

    /// Whether its provider only shares the names of its types with the one that the tables describe.
    fn has_foreign_provider(&self) -> bool {
        let described = ProviderRules::for_type(&self.address.resource_type);
        // Terraform 0.12 recorded no source.
        self.provider.contains('/')
            && !described.sources.is_empty()
            && !described.has_source(&self.provider)
    }
}

impl ImportRule {
    pub fn attributes(&self) -> impl Iterator<Item = &'static str> {
        self.id_attributes().map(|(name, _)| name)
    }

    fn id_attributes(&self) -> impl Iterator<Item = (&'static str, &[NormalForm])> {
        let templates = self.id.iter().flat_map(IdForm::templates);
        templates.flat_map(ValueTemplate::attributes)
    }

    /// The template, unless all resources of the type are refused.
    pub fn form(&self) -> Result<&IdForm, ImportRefusal> {
        match (&self.id, self.harm) {
            (Some(form), _) => Ok(form),
            (None, Some(harm)) => Err(ImportRefusal::Harmful(harm)),
            (None, None) if self.unsupported => Err(ImportRefusal::Unsupported),
            (None, None) => Err(ImportRefusal::NoTemplate),
        }
    }
}

impl ResourceType {
    /// Whether the argument with this path is a part of the import id.
    pub fn is_imported_by(&self, path: &str) -> bool {
        let mut attributes = self.import.iter().flat_map(|rule| rule.attributes());
        attributes.any(|attribute| attribute == path)
    }

    /// The [import values](RowAttributes::import_values) of a managed row whose other attributes are
    /// `kept`. `texts` looks at the whole resource in its state.
    pub fn select_import_values<'a, T: Iterator<Item = &'a str>>(
        &'static self,
        kept: &RowAttributes,
        texts: impl Fn(&'static str) -> T,
    ) -> SmallVec<[(&'static str, Cow<'a, str>); 2]> {
        let mut values = SmallVec::<[(&str, Cow<str>); 2]>::new();
        let Some(rule) = &self.import else {
            return values;
        };
        for (name, forms) in rule.id_attributes() {
            if values.iter().any(|(other, _)| *other == name) {
                continue;
            }
            let text = match (self.find_kept_text(kept, name), forms) {
                (None, _) => {
                    // The template applies its other forms when the id is built.
                    let is_personal = forms.contains(&NormalForm::Hash);
                    let forms: &[_] = if is_personal {
                        &[NormalForm::Hash]
                    } else {
                        &[]
                    };
                    Some(OverlapType::store_values(texts(name), forms).unwrap_or_default())
                }
                // Keys hash each member of a grant, but `serviceAccount:…` names no person.
                (Some(hash), [NormalForm::Only(start)]) if is_hashed(hash) => {
                    OverlapType::store_values(texts(name).filter(|it| it.starts_with(start)), &[])
                }
                (Some(_), _) => None,
            };
            values.extend(text.map(|text| (name, text)));
        }
        if let Some(name) = self.scope_attribute
            && values.iter().all(|(other, _)| *other != name)
            && self.find_kept_text(kept, name).is_none()
            && let Some(scope) = texts(name).next()
        {
            values.push((name, scope.into()));
        }
        values
    }

    /// The text of an attribute wherever the row has it. Empty if the attribute is not set, and
    /// `None` if the reader of the state did not look for it.
    fn find_kept_text<'a>(&'static self, kept: &'a RowAttributes, name: &str) -> Option<&'a str> {
        if let Some(text) = kept.import_values.get(name).or_else(|| kept.text(name)) {
            return Some(text);
        }
        let mut identity = kept.terraform_identity.iter().flat_map(|it| it.iter());
        let repeats =
            |key: &str, text: &str| self.attribute_of_key(key) == name && !text.is_empty();
        if let Some((_, text)) = identity.find(|(key, text)| repeats(key, text)) {
            return Some(text);
        }
        let is_in_id = name == "arn" || self.id_source(Mode::Managed).attributes().contains(&name);
        let is_in_key = (self.keys.stored_attributes(Mode::Managed)).any(|it| it == name);
        // The releases without mentions also had fewer keys.
        let has_all_keys = !kept.missing.overlaps && !kept.missing.mentions;
        (is_in_id && !kept.missing.id || is_in_key && has_all_keys).then_some("")
    }

    fn read_import_value<'a>(
        &'static self,
        kept: &'a RowAttributes,
        name: &'static str,
        block: BlockValues,
    ) -> Result<KeyValues<'a>, ImportRefusal> {
        let recorded = self.find_kept_text(kept, name);
        let mut values = KeyValues::new();
        for text in split_elements(recorded.ok_or(ImportRefusal::NotStored)?, true) {
            if text == SENSITIVE {
                return Err(ImportRefusal::Sensitive);
            }
            // `--since` assumes the rows of a stack without a state.
            if has_placeholder(text) {
                return Err(ImportRefusal::NotStored);
            }
            if !is_hashed(text) {
                values.push(Some(text.into()));
                continue;
            }
            let written = block(name).into_iter().flatten().find(|written| {
                is_value(text, written)
                    || self.keys.has_hashed_value(kept, name, written) == Some(true)
            });
            values.push(Some(written.ok_or(ImportRefusal::Personal(name))?));
        }
        Ok(values)
    }
}
