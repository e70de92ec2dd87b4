//! Decides whether an argument still refers to another stack's object when the state holds the
//! object's ID but the configuration doesn't contain it.
//!
//! ```hcl
//! # app: the state records the full path of this network, which another stack manages.
//! resource "google_compute_firewall" "web" { network = "shared" }
//! ```
//!
//! The argument doesn't contain the ID from the state, but its short name refers to the same
//! network. So `app` still uses the network, and deleting it would break `app`.

use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::mention::{FoundId, IdFinder};
use gantrycd_identity::naming::{id_segments, is_name_argument};
use gantrycd_identity::partial_id::last_name;
use gantrycd_identity::{Address, IdHash, Mention, Mode, ResourceType};
use gantrycd_language::eval::Value;

use crate::evaluation::{Evaluations, SourceAttribute};
use crate::model::{Stack, Uncertainty};
use crate::predict::{asks_for_other_object, has_predictable_id, name_argument};

use super::found_ids::{find_ids_in, has_source_hash};
use super::future_uses::FutureUse;

/// The names and objects that an argument may refer to. The consumer's cached state only holds a
/// hash of the ID, so the owning stack has to supply the type and ID to compare them with.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct ArgumentContent {
    /// The known strings in the argument, each paired with its innermost key or argument name.
    pub(crate) texts: Vec<(Arc<str>, Arc<str>)>,
    /// Whether the argument holds plain names rather than IDs. The provider may resolve such a name
    /// and record the ID in the state.
    pub(crate) has_only_names: bool,
    /// Set if part of the argument is unknown.
    pub(crate) uncertainty: Option<Uncertainty>,
    /// The objects whose IDs make up the argument's unknown parts. Empty if any unknown part has
    /// another source.
    pub(crate) objects: Vec<SuppliedObject>,
    /// Whether `ignore_changes` covers a part of the argument, which the other fields leave out.
    /// The state doesn't record which part holds an ID, so it may be that one.
    has_ignored_part: bool,
}

/// An object whose ID reaches an argument through a reference such as `data.aws_vpc.main.id`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct SuppliedObject {
    pub resource_type: ArcStr,
    /// The name by which a data source looks up the object. `None` if the object certainly doesn't
    /// have the ID in the state.
    pub name: Option<Arc<str>>,
}

impl ArgumentContent {
    /// Decides whether the argument still refers to the object with this type and ID. `id` is empty
    /// if the owning stack doesn't know the full ID.
    pub fn decide(&self, resource_type: &str, id: &str) -> FutureUse {
        let is_its_name = |text: &str| {
            id_segments(text).any(|it| !it.is_empty() && it.eq_ignore_ascii_case(last_name(id)))
        };
        let is_path = id.contains('/') && !id.contains(':');
        // In `{ network = "apps", subnetwork = "web" }`, only the first string can name a network.
        let mut texts: Vec<_> = self
            .texts
            .iter()
            .filter(|(key, _)| is_name_argument(resource_type, key))
            .collect();
        if texts.is_empty() && (self.has_only_names || is_path) {
            texts.extend(&self.texts);
        }
        if texts.iter().any(|(_, text)| {
            is_its_name(text) && !IdFinder::search_text(text).iter().any(FoundId::is_id)
        }) {
            return FutureUse::Stays;
        }
        if let Some(uncertainty) = &self.uncertainty {
            // An object of another type proves nothing. For example, the argument may name a key
            // alias while the state records the key.
            let has_successor = self
                .objects
                .iter()
                .any(|object| object.resource_type == resource_type);
            let mut names = self
                .objects
                .iter()
                .filter_map(|object| object.name.as_deref());
            if !has_successor || names.any(|name| id.is_empty() || is_its_name(name)) {
                return FutureUse::MayStay(uncertainty.clone());
            }
        }
        let shows_name =
            is_path || !id.is_empty() && ResourceType::find(resource_type).has_predictable_id();
        // A string with a dot is taken to be a host name or an address, which providers don't
        // resolve to an object's ID.
        let has_plain_name = self.texts.iter().any(|(_, text)| !text.contains('.'));
        if self.has_only_names && has_plain_name && !shows_name {
            FutureUse::Stays
        } else if self.has_ignored_part {
            FutureUse::Ignored
        } else {
            FutureUse::Ends
        }
    }
}

/// Collects the strings and objects in the argument in which the state records `mention`. `value`
/// is that argument's value, evaluated without variable defaults.
pub(super) fn read_content(
    evaluations: &Evaluations,
    stack: &Stack,
    address: &Address,
    mention: &Mention,
    value: &Value,
) -> ArgumentContent {
    let name = mention.attribute.as_str();
    let block = evaluations.find_resource(address);
    let mut content = ArgumentContent {
        has_ignored_part: block.is_some_and(|id| evaluations.resource(id).may_ignore_part_of(name)),
        has_only_names: mention.is_id() && has_only_names(value),
        ..ArgumentContent::default()
    };
    add_texts(&name.into(), value, &mut content.texts);
    if !value.is_wholly_known() {
        content.uncertainty = Some(Uncertainty::UnknownArgument(
            format!("{address}.{name}").into(),
        ));
        content.objects =
            find_supplied_objects(evaluations, stack, address, mention).unwrap_or_default();
    }
    content
}

fn find_supplied_objects(
    evaluations: &Evaluations,
    stack: &Stack,
    address: &Address,
    mention: &Mention,
) -> Option<Vec<SuppliedObject>> {
    let evaluation = evaluations.without_defaults;
    let sources = evaluation.find_sources(&evaluation.resource_at(address)?, &mention.attribute);
    // Check the sources too, because a single unknown element makes the whole result of most
    // functions unknown.
    let has_id = sources
        .known
        .iter()
        .any(|source| has_source_hash(source, mention.id));
    if has_id || sources.has_other_source || sources.is_transformed {
        return None;
    }
    sources
        .attributes
        .iter()
        .map(|source| find_supplied_object(evaluations, stack, source, mention.id))
        .collect()
}

/// Finds the object whose ID is supplied by a reference such as `data.aws_vpc.main.id`. Returns
/// `None` if the attribute could hold any ID.
fn find_supplied_object(
    evaluations: &Evaluations,
    stack: &Stack,
    source: &SourceAttribute,
    id: IdHash,
) -> Option<SuppliedObject> {
    let evaluation = evaluations.without_defaults;
    let address = &source.address;
    if !source.names_object() {
        return None;
    }
    let mut object = SuppliedObject {
        resource_type: address.resource_type.clone(),
        name: None,
    };
    if address.mode == Mode::Managed {
        // The ID belongs to another stack, so a resource in this stack could only acquire it
        // through an import.
        return stack.imports_of(address).is_empty().then_some(object);
    }
    let mut rows = stack.rows_of_resource(evaluations.find_resource(address)?);
    if let Some(at) = rows.find(|at| stack.rows[*at].planned_address() == address)
        && let Some(record) = stack.record(at)
        // A data source's state entry records its object's IDs, but not its unique names.
        && !source.may_be_unique_name()
    {
        let row = &stack.rows[at];
        let found = &record.row.attributes;
        let lacks_id = if found.mentions.iter().any(|mention| mention.id == id) {
            asks_for_other_object(evaluations, row)
        } else {
            // A saved plan has just read its data sources, so their results are current.
            found.mentioned_ids().next().is_some()
                && (stack.plan.is_some()
                    || row.has_certain_lookup() && !asks_for_other_object(evaluations, row))
        };
        if lacks_id {
            return Some(object);
        }
    }
    let (_, name) = name_argument(evaluation, &evaluation.resource_at(address)?)?;
    object.name = Some(name.to_visible_text()?);
    has_predictable_id(&address.resource_type).then_some(object)
}

fn add_texts(key: &Arc<str>, value: &Value, texts: &mut Vec<(Arc<str>, Arc<str>)>) {
    texts.extend(value.as_text().map(|text| (key.clone(), text.into())));
    for element in value.elements() {
        add_texts(key, element, texts);
    }
    for entry in value.entries() {
        add_texts(&entry.key, &entry.value, texts);
    }
}

fn has_only_names(value: &Value) -> bool {
    let mut texts = value.elements().iter().chain([value]);
    let is_name = |text: &str| !text.is_empty() && !text.trim_start().starts_with(['{', '[']);
    texts.any(|it| it.as_text().is_some_and(is_name))
        && !find_ids_in(value).iter().any(FoundId::is_id)
}
