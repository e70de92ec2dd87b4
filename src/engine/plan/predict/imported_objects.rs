//! Works out which object an `import` block refers to, and whether its `resource` block would
//! immediately replace that object.
//!
//! ```hcl
//! import {
//!   to = aws_s3_bucket.logs
//!   id = "acme-logs"
//! }
//! resource "aws_s3_bucket" "logs" { bucket = "acme-audit" }
//! ```
//!
//! The import refers to `arn:aws:s3:::acme-logs`, but the resource uses a different name, so the
//! same apply destroys the imported bucket.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_base::text::quote;
use gantrycd_identity::naming::{id_has_name, is_name_argument};
use gantrycd_identity::overlap::{OverlapRole, OverlapType};
use gantrycd_identity::search::SearchType;
use gantrycd_identity::template::at_path;
use gantrycd_identity::{
    Address, IdSource, PlacementPart, ProviderRules, RecordedName, ResourceType, RowAttributes,
    StateRow,
};
use gantrycd_language::eval::{Hole, Type, Value, ValueData};

use crate::evaluation::{Evaluation, Evaluations};

use super::Planner;
use super::ids::{IdChange, NameProof, compare_id};
use super::import_risks::find_import_risks;

/// The evaluated `id` or `identity` argument of an `import` block.
pub(super) struct ImportedObject {
    /// The `id` argument, or else the ID, ARN or name inside `identity`.
    pub id: Option<Arc<str>>,
    identity: BTreeMap<ArcStr, ArcStr>,
    /// The object's ID attributes, if the `import` block provides its full ID.
    pub attributes: RowAttributes,
}

impl ImportedObject {
    /// Parses the `id` of an `import` block. The ID may end in `@` followed by `region`, the region
    /// of the resource or its provider.
    pub(super) fn from_id(address: &Address, id: &Value, region: Option<&str>) -> Option<Self> {
        let written = read_text(id)?;
        let known = ResourceType::find(&address.resource_type);
        let id = match written.rsplit_once('@') {
            Some((id, suffix)) if Some(suffix) == region => id,
            // A short ID such as `vpc-…` is unique even without its region.
            Some((id, _)) if region.is_none() && known.hash_short_id(id).is_some() => id,
            _ => &written,
        };
        Some(Self {
            id: Some(id.into()),
            identity: BTreeMap::new(),
            attributes: known.attributes_with_id(id),
        })
    }

    pub(super) fn from_identity(address: &Address, identity: &Value) -> Option<Self> {
        if !identity.is_wholly_known() || identity.is_sensitive() {
            return None;
        }
        let entries = identity.entries().iter();
        let entries =
            entries.map(|entry| Some((ArcStr::from(&*entry.key), read_text(&entry.value)?)));
        let identity: BTreeMap<_, _> = entries.collect::<Option<_>>()?;
        let source = IdSource::for_type(&address.resource_type, address.mode);
        let attribute = |name: &str| identity.get(name).cloned();
        let mut names = identity
            .iter()
            .filter(|(key, _)| is_name_argument(&address.resource_type, key));
        Some(Self {
            id: names.next().map(|(_, id)| id.as_str().into()),
            attributes: RowAttributes::with_id(source, attribute, Some(identity.clone())),
            identity,
        })
    }

    /// For a type that is imported by name, returns the name argument and the value that the import
    /// supplies for it.
    fn name(&self, address: &Address) -> Option<(&'static str, &str)> {
        let argument = ResourceType::find(&address.resource_type).imported_name()?;
        // An ID with these separators is a full or composite ID, not a plain name.
        Some((
            argument,
            self.id
                .as_deref()
                .filter(|id| !id.contains([':', '|', ',']))?,
        ))
    }

    /// Builds the attributes that hold the full ID when the import only supplies a name. `fallback`
    /// replaces an unknown account or region.
    fn expand(
        &self,
        evaluation: &Evaluation,
        address: &Address,
        fallback: Option<&str>,
    ) -> Option<RowAttributes> {
        let (name, id) = self.name(address)?;
        let instance = evaluation.resource_at(address);
        let configured = |argument: &str| match &instance {
            Some(instance) => evaluation.argument_or_blocks(instance, argument),
            None => Value::null(Type::Unknown),
        };
        // The block has the same name, so the ID is predicted from its arguments instead.
        if configured(name)
            .as_text()
            .is_some_and(|name| has_name(id, name))
        {
            return None;
        }
        let provider = evaluation.provider_at(address)?;
        if provider.may_be_emulated && fallback.is_none() {
            return None;
        }
        let arguments = |argument: &str| match self.identity.get(argument) {
            _ if argument == name => Value::text(id),
            Some(text) if !text.is_empty() => Value::text(text),
            _ => configured(argument),
        };
        let placement = |part| match evaluation.placement(&provider, part) {
            None if part != PlacementPart::Partition => fallback.map(Arc::from),
            placement => placement,
        };
        let known = ResourceType::find(&address.resource_type);
        known.fill_generated_id(&arguments, &placement).or_else(|| {
            (provider.rules.behavior).predict_id(&address.resource_type, &arguments, &placement)
        })
    }
}

/// Whether an import ID equals `name` or contains it as a segment, as in `bus/rule` or
/// `orders@eu-west-1`.
fn has_name(id: &str, name: &str) -> bool {
    let ends = id.match_indices(['/', '@']).map(|(end, _)| end);
    ends.chain([id.len()])
        .any(|end| id_has_name(&id[..end], name))
}

fn read_text(value: &Value) -> Option<ArcStr> {
    match &value.data {
        // Terraform rejects sensitive values in `import` blocks.
        _ if value.is_sensitive() => None,
        ValueData::Text(text) => Some(ArcStr::from(&**text)),
        ValueData::Number(number) => Some(number.to_string().into()),
        ValueData::Bool(flag) => Some(flag.to_string().into()),
        ValueData::Null(_) => Some(ArcStr::new()),
        _ => None,
    }
}

impl Planner<'_> {
    /// Builds the attributes that hold the full ID of an object that is imported by name.
    pub(super) fn expand_import_id(
        &self,
        address: &Address,
        object: &ImportedObject,
    ) -> Option<RowAttributes> {
        (self.evaluations).prove(Option::is_some, |it| object.expand(it, address, None))
    }

    /// Explains why a `resource` block replaces an object that we only know from its `import`
    /// block. See [`explain_replacement`].
    pub(super) fn explain_replaced_import(
        &self,
        address: &Address,
        object: &ImportedObject,
    ) -> Option<String> {
        let source = self.evaluation.provider_at(address)?.source.as_str().into();
        let mut row = StateRow::new(address.clone(), source, object.attributes.clone());
        if ResourceType::find(&address.resource_type)
            .recorded_names(&row)
            .is_empty()
        {
            let (argument, name) = object.name(address)?;
            row.attributes = object.expand(self.evaluation, address, Some(Hole::SCOPE.as_str()))?;
            row.attributes.others.insert(argument, name);
            // Check against the type's import ID template that the ID really is the name.
            if row.compared_import_id()? != name {
                return None;
            }
        }
        explain_replacement(self.evaluations, &row, address)
    }
}

/// Explains why the block at `address` definitely replaces an imported object, phrased to follow
/// "because". Returns `None` if no replacement is proven.
pub(crate) fn explain_replacement(
    evaluations: &Evaluations,
    row: &StateRow,
    address: &Address,
) -> Option<String> {
    let argument = evaluations.prove(Option::is_some, |evaluation| {
        if ResourceType::find(&row.address.resource_type)
            .recorded_names(row)
            .is_empty()
        {
            return find_changed_slot_argument(evaluation, row, address);
        }
        match compare_id(evaluation, row, NameProof::KnownParts, || {
            evaluation.resource_at(address)
        })
        .change()
        {
            Some(IdChange::Replaces(argument)) => Some(argument),
            _ => None,
        }
    });
    let argument = argument.or_else(|| find_other_scope(evaluations, row, address))?;
    Some(format!("`{argument}` changes"))
}

/// Returns the argument, such as `project`, that places the block in a different scope than the
/// object.
fn find_other_scope(
    evaluations: &Evaluations,
    row: &StateRow,
    address: &Address,
) -> Option<&'static str> {
    let behavior = ProviderRules::for_type(&address.resource_type).behavior;
    let argument = behavior.placement_argument(PlacementPart::Account)?;
    let resource = evaluations.without_defaults.resource_at(address)?;
    let scope = evaluations
        .without_defaults
        .argument(&resource, argument)
        .to_visible_text()?;
    let differs = behavior.is_scope_id(&scope) && *scope != *row.object_scope()?;
    (differs && !resource.block.may_ignore_path(argument)).then_some(argument)
}

/// Whether a new resource, such as a random suffix, generates fresh values. An imported one only
/// does if the import is certain to replace or overwrite it.
pub(crate) fn generates_new_values(evaluations: &Evaluations, address: &Address) -> bool {
    if !ResourceType::find(&address.resource_type).is_generated {
        return false;
    }
    if evaluations.stack.imports_of(address).is_empty() {
        return true;
    }
    let risks = find_import_risks(evaluations, address, None);
    risks.unread.iter().any(|used| used.is_certain)
}

/// Explains why a name such as `"logs-${random_id.suffix.hex}"` forces an imported object to be
/// replaced. The name is unknown, but it can't match the old one if the same apply creates the
/// `random_id`. `regenerated` holds the addresses of such blocks.
pub(crate) fn explain_regenerated_name(
    evaluations: &Evaluations,
    row: &StateRow,
    address: &Address,
    regenerated: &BTreeSet<String>,
) -> Option<String> {
    if regenerated.is_empty() {
        return None;
    }
    // Start a fresh evaluation, because the planner's cached values don't track their unknown
    // references.
    let evaluation = evaluations
        .with_defaults
        .with_inputs(&evaluations.stack.input_variables);
    evaluation.collect_unknown_references();
    let resource = evaluation.resource_at(address)?;
    let known = ResourceType::find(&address.resource_type);
    for RecordedName { argument, .. } in known.recorded_names(row) {
        let value = evaluation.argument(&resource, argument);
        if value.is_known()
            || known.renames.contains(&argument)
            || resource.block.may_ignore_path(argument)
        {
            continue;
        }
        for cause in evaluation.unknown_references(value.all_marks()) {
            let block = cause
                .reference
                .split(['.', '['])
                .take(2)
                .collect::<Vec<_>>()
                .join(".");
            if regenerated.contains(&block) {
                return Some(format!(
                    "`{argument}` gets a new value from {}",
                    quote(block)
                ));
            }
        }
    }
    None
}

/// Finds a changed argument that forces replacement of an object with a generated ID, such as a
/// security group's name or a subnet's CIDR range.
fn find_changed_slot_argument(
    evaluation: &Evaluation,
    row: &StateRow,
    address: &Address,
) -> Option<&'static str> {
    let known = OverlapType::find(&address.resource_type)?;
    let resource = evaluation.resource_at(address)?;
    let rules = known.rules.iter().map(|id| id.rule());
    let slots = rules.filter(|rule| rule.role == OverlapRole::Slot && rule.replaces());
    // For cloud resources, only compare searchable attributes, since others can have several
    // spellings.
    let is_cloud = ProviderRules::for_type(&address.resource_type).has_identities();
    let exact: Vec<_> = SearchType::find(&address.resource_type)
        .into_iter()
        .flat_map(SearchType::attributes)
        .collect();
    slots
        .flat_map(|rule| rule.naming_arguments())
        .find(|argument| {
            let old = OverlapType::recorded_values(&row.attributes, argument);
            let new = at_path(&evaluation.argument_at(&resource, argument), "");
            let old = known.normalize(argument, old);
            let new = known.normalize(argument, new);
            (!is_cloud || exact.contains(argument))
                && matches!((&old[..], &new[..]), ([Some(old)], [Some(new)]) if old != new)
                && !resource.block.may_ignore_path(argument)
        })
}
