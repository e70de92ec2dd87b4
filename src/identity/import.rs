//! Builds the `id` for an `import` block from a [row](crate::StateRow), so that a fix can hand the
//! object over to another stack.
//!
//! The import ID often differs from the `id` attribute: a route with the `id` `r-rtb-1234567` is
//! imported as `rtb-1_10.0.0.0/8`. Each resource type therefore needs a template, and we refuse to
//! produce an ID for types without one. This module also selects the extra attributes that have to
//! be kept when state is read, so that the template can be filled in later.

mod effects;

use std::borrow::Cow;
use std::cell::Cell;

use gantrycd_language::eval::has_holes;
use serde::Deserialize;
use smallvec::SmallVec;

use super::id_form::IdForm;
use super::overlap::{OverlapType, RuleEvidence, is_hashed, is_value, split_elements};
use super::template::{KeyInput, KeyValues, NormalForm, ValueTemplate, unknown};
use super::{Mode, PlacementPart, ProviderRules, ResourceType, RowAttributes, SENSITIVE, StateRow};

pub use effects::{ImportEffect, ImportEffects, UnreadArgument};

/// Looks up the values of an argument, or of a path such as `condition.title`, in a `resource`
/// block.
type BlockValues<'a> = &'a dyn Fn(&str) -> KeyValues<'static>;

/// How to import a resource type. This is the `import` field of the type's table entry.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ImportRule {
    /// The template for the import ID. If an attribute has several values, they are concatenated.
    /// Without a template, no import ID is produced.
    pub(super) id: Option<IdForm>,
    /// Whether the provider doesn't support importing this type.
    unsupported: bool,
    /// The damage that an import would do, phrased as a clause. If `id` is also set, this only
    /// applies to resources for which the template produces no ID.
    harm: Option<&'static str>,
    /// Arguments that say where the object is, but that an import ignores. If the block sets one of
    /// them, no import ID is produced.
    pub refused_with: Vec<&'static str>,
    /// The side effects of an import. Only used for providers without an `imports.json`.
    effects: ImportEffects,
    pub evidence: RuleEvidence,
}

/// Why we can't provide an import ID for a resource instance. The message is phrased to follow a
/// list of addresses and a colon.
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
    /// Returns the `id` to use in an `import` block for this resource instance, unescaped and
    /// without a region suffix.
    ///
    /// # Errors
    ///
    /// Fails if the ID is uncertain or must not be revealed, or if the import would do damage.
    pub fn import_id(&self) -> Result<String, ImportRefusal> {
        self.import_id_for_block(&|_| unknown())
    }

    /// Returns the ID that an `import` block would use for this resource instance, regardless of
    /// what its `resource` block sets. Only suitable for comparisons.
    pub fn compared_import_id(&self) -> Option<String> {
        self.import_id_for_block(&|_| KeyValues::new()).ok()
    }

    /// Like [`Self::import_id`], but also consults the new `resource` block through `block`. This
    /// avoids some refusals: a value missing from older cached state only matters if the block sets
    /// it, and the block can supply a name that we only store as a hash.
    ///
    /// # Errors
    ///
    /// See [`Self::import_id`].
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
        // The provider copies a sensitive name into `arn` and `id` without marking them as
        // sensitive. Generated IDs such as `sg-1a2b` don't contain the name.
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
                // The ID has to match the new block, so an argument that the block doesn't set
                // isn't part of it.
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

    /// Returns the account or project that this resource instance's object is in. The resource may
    /// have chosen it, so it says nothing about the provider configuration.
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

    /// Whether this resource instance comes from a provider that merely uses the same type names as
    /// the one our tables describe.
    fn has_foreign_provider(&self) -> bool {
        let described = ProviderRules::for_type(&self.address.resource_type);
        // Terraform 0.12 didn't record the provider's source address.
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

    /// Returns the import ID template, or the reason why no resource of this type gets an import
    /// ID.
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
    /// Whether the argument at `path` is part of the import ID.
    pub fn is_part_of_import_id(&self, path: &str) -> bool {
        let mut attributes = self.import.iter().flat_map(|rule| rule.attributes());
        attributes.any(|attribute| attribute == path)
    }

    /// Selects the [import values](RowAttributes::import_values) to store for a managed resource
    /// instance. `kept` holds the attributes that are already being stored, and `texts` looks up an
    /// attribute in the complete state entry.
    pub fn select_import_values<'a, T: Iterator<Item = &'a str>>(
        &'static self,
        kept: &RowAttributes,
        texts: impl Fn(&'static str) -> T,
    ) -> SmallVec<(&'static str, Cow<'a, str>), 2> {
        let mut values = SmallVec::<(&str, Cow<str>), 2>::new();
        let Some(rule) = &self.import else {
            return values;
        };
        for (name, forms) in rule.id_attributes() {
            if values.iter().any(|(other, _)| *other == name) {
                continue;
            }
            let text = match (self.find_kept_text(kept, name), forms) {
                (None, _) => {
                    // Only hashing is needed now. The template applies its other normalizations
                    // when the ID is built.
                    let is_personal = forms.contains(&NormalForm::Hash);
                    let forms: &[_] = if is_personal {
                        &[NormalForm::Hash]
                    } else {
                        &[]
                    };
                    Some(OverlapType::store_values(texts(name), forms).unwrap_or_default())
                }
                // Overlap keys store every member of an IAM grant as a hash, but `serviceAccount:…`
                // doesn't identify a person and can be kept as is.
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

    /// Finds an attribute's value in whichever field of `kept` stores it. Returns an empty string
    /// if the attribute isn't set, and `None` if the state reader didn't look for it.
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
        // Releases that didn't store mentions also stored fewer key attributes.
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
            // For a stack without state, `--since` substitutes assumed resource instances, whose
            // values can contain holes.
            if has_holes(text) {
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
