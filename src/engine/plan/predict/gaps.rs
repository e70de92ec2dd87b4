//! Explains why a new resource's identity can't be predicted, so that it is reported as not checked
//! instead of passing silently.
//!
//! ```hcl
//! provider "aws" { region = "eu-west-1" }
//! resource "aws_sns_topic" "sales" { name = "sales" }
//! ```
//!
//! This topic's ARN includes the account. If neither the state nor a setting provides it, we record
//! a [gap](crate::GapReason) that names the missing setting.
//!
//! This module also clears uncertainty about existing resources' names where the state resolves it.

use std::cell::LazyCell;

use gantrycd_identity::naming::id_has_name;
use gantrycd_identity::overlap::{OverlapRole, OverlapType};
use gantrycd_identity::partial_id::last_name;
use gantrycd_identity::{Address, IdSource, Mode, PlacementPart, ResourceType, StateRow};
use gantrycd_inputs::project::RowId;
use gantrycd_language::eval::Value;
use index_vec::IndexSlice;
use rustc_hash::FxHashMap;

use crate::evaluation::{
    BlockInstance, Evaluation, Evaluations, PlannedObject, ResolvedProviderBlock,
};
use crate::model::{Action, GapReason, IdentityGap, ResolvedRow, Uncertainty};

use super::Planner;
use super::ids::{ComparedBlock, NameProof, predict_attributes};

impl Planner<'_> {
    /// Explains why a new resource's identity is unknown.
    pub(super) fn explain_missing_identity(
        &self,
        address: &Address,
        instance: &BlockInstance,
    ) -> IdentityGap {
        let known = ResourceType::find(&address.resource_type);
        let lacks_state = self.stack.state.is_none() && !self.stack.is_never_applied();
        if known.has_predictable_id() && self.stack.completeness.predicts_identities() {
            let object = self.evaluation.object(instance.clone());
            if object.predict_id().is_some() {
                if self.stack.completeness.is_deployed()
                    && predict_attributes(self.evaluations, address).is_none()
                {
                    return self.explain_untrusted_defaults(address, &[]);
                }
            } else if let Some(gap) = self.explain_missing_placement(instance) {
                return gap;
            }
            let mut arguments = known.used_arguments().map(|name| object.argument(name));
            if arguments.any(|value| needs_unknown_input(&value)) {
                return GapReason::UnknownValue.into();
            }
        }
        if lacks_state {
            return GapReason::NoState.into();
        }
        if !known.has_predictable_id() && !self.needs_key(address, instance) {
            return GapReason::NoRule.into();
        }
        match &self.find_default_dependent_key_arguments(address)[..] {
            [] => GapReason::UnknownValue.into(),
            paths => self.explain_untrusted_defaults(address, paths),
        }
    }

    /// Lists the arguments in a new resource's overlap keys that are only unknown because the
    /// stack's variable defaults can't be trusted.
    fn find_default_dependent_key_arguments(&self, address: &Address) -> Vec<&'static str> {
        if !self.evaluations.have_defaults() {
            return Vec::new();
        }
        let is_known = |evaluation: &Evaluation, path| {
            let resource = evaluation.resource_at(address);
            resource.is_some_and(|it| evaluation.argument_at(&it, path).is_wholly_known())
        };
        let paths = OverlapType::find(&address.resource_type)
            .into_iter()
            .flat_map(OverlapType::naming_attributes);
        let refused = paths.filter(|path| {
            !is_known(self.without_defaults, *path)
                && is_known(self.evaluation, *path)
                && !self.evaluations.accepts(false)
        });
        refused.collect()
    }

    /// Whether a new resource would be compared by an overlap key if its arguments were known.
    fn needs_key(&self, address: &Address, instance: &BlockInstance) -> bool {
        let is_harmless = ResourceType::find(&address.resource_type)
            .second_resource
            .is_some();
        let object = self.evaluation.object(instance.clone());
        let ids = OverlapType::find(&address.resource_type)
            .into_iter()
            .flat_map(|it| &it.rules);
        ids.map(|id| id.rule()).any(|rule| {
            let is_enough = match rule.role {
                OverlapRole::Child | OverlapRole::Content => is_harmless,
                // A list's key is usually the new object's own ID.
                OverlapRole::List => rule.clears,
                _ => rule.detects_duplicates(),
            };
            is_enough && rule.may_have_key(|name| !object.argument(name).is_null())
        })
    }

    /// Finds the first of the account, region and zone that is missing from a resource's ID.
    /// Returns `None` if the arguments don't determine the rest of the ID or the provider may use
    /// an emulator, since no setting would help then.
    fn explain_missing_placement(&self, instance: &BlockInstance) -> Option<IdentityGap> {
        let evaluation = self.evaluation;
        let object = evaluation.object(instance.clone());
        let provider = evaluation.placed_provider(instance)?;
        if provider.may_be_emulated || !object.lacks_only_placement() {
            return None;
        }
        let lacks = |wanted: &[PlacementPart]| {
            let placement = |part| {
                let assumed = || (!wanted.contains(&part)).then(|| "any".into());
                object.placement(part).or_else(assumed)
            };
            let known = ResourceType::find(object.resource_type());
            let id = known.fill_id(&|name: &str| object.argument(name), &placement);
            id.is_none()
        };
        if object.label().is_none() && lacks(&[PlacementPart::Account]) {
            return Some(match provider.missing_scope() {
                Some(key) => IdentityGap {
                    reason: GapReason::UnknownScope,
                    causes: [key.as_str().into()].into(),
                },
                None => GapReason::UnknownScopeWithoutKey.into(),
            });
        }
        let (argument, reason) = if lacks(&[PlacementPart::Partition, PlacementPart::Region]) {
            ("region", GapReason::UnknownRegion)
        } else if lacks(&[PlacementPart::Zone]) {
            ("zone", GapReason::UnknownZone)
        } else {
            return None;
        };
        let wanted = evaluation.provider_of(instance);
        match evaluation.resolve_provider_block(instance.module_instance, wanted.as_ref()) {
            ResolvedProviderBlock::Known(block)
                if !evaluation.argument(&block, argument).is_null() =>
            {
                let value = evaluation.argument(&block, argument);
                needs_unknown_input(&value).then(|| GapReason::UnknownValue.into())
            }
            _ => Some(reason.into()),
        }
    }

    /// Builds a gap that names the variables whose defaults determine a new resource's ID, overlap
    /// keys or existence.
    ///
    /// This needs a fresh evaluation, because an evaluation tracks which variables it has read but
    /// not what for.
    fn explain_untrusted_defaults(&self, address: &Address, key_arguments: &[&str]) -> IdentityGap {
        let root = self.tree.root_module();
        let inputs = &self.stack.input_variables;
        let certain = inputs.without_defaults(root);
        let evaluation = Evaluation::new(self.tree, &certain, self.stack);
        if let Some(resource) = evaluation.resource_at(address) {
            evaluation.block_instances(resource.module_instance, resource.block);
            for path in key_arguments {
                evaluation.argument_at(&resource, path);
            }
            evaluation.object(resource).predict_id();
        }
        if let Some(block) = self.evaluations.find_resource(address) {
            evaluation.module_instances(block.module_node);
        }
        let footprint =
            Evaluations::new(&evaluation, &evaluation, |_, _, _| false).take_footprint();
        let defaults = footprint
            .unset_variables
            .into_iter()
            .filter(|name| inputs.unset_names(root).all(|unset| *unset != **name));
        IdentityGap {
            reason: GapReason::UnconfirmedDefault,
            causes: defaults.map(|name| format!("var.{name}").into()).collect(),
        }
    }

    /// Whether a new resource has no identity because the settings turn its scope off with `null`.
    pub(super) fn is_scope_turned_off(&self, instance: &BlockInstance) -> bool {
        let provider = || self.evaluation.placed_provider(instance);
        !self.stack.scopes.is_empty()
            && provider().is_some_and(|provider| {
                provider.is_turned_off()
                    && (provider.endpoint.is_some()
                        || self
                            .evaluation
                            .object(instance.clone())
                            .lacks_only_placement())
            })
    }

    /// Clears the uncertainty about names that turn out to match the state. A name is confirmed if
    /// variable defaults reproduce it, or if it comes from another object that keeps its own name,
    /// as in `bucket = aws_s3_bucket.logs.id`.
    pub(super) fn drop_settled_uncertainties(
        &self,
        rows: &IndexSlice<RowId, [ResolvedRow]>,
        uncertainties: &mut Vec<(RowId, Uncertainty)>,
    ) {
        let lasting = LazyCell::new(|| {
            let rows = rows.iter().zip(self.stack.records());
            let lasting = rows.filter(|(row, _)| match row.address.mode {
                Mode::Managed => row.keeps_object() && row.change.action != Action::Rename,
                Mode::Data => row.has_certain_lookup(),
            });
            lasting
                .map(|(row, record)| (row.planned_address(), &record.row))
                .collect::<FxHashMap<_, _>>()
        });
        uncertainties.retain(|(at, uncertainty)| {
            let resource = self.evaluation.resource_at(rows[*at].planned_address());
            let (Uncertainty::UnconfirmedArgument(_), Some(record), Some(resource)) =
                (uncertainty, self.stack.record(*at), resource)
            else {
                return true;
            };
            let evaluation = self.evaluation;
            let row = &record.row;
            let block = ComparedBlock {
                evaluation,
                row,
                resource,
                proof: NameProof::KnownValues,
            };
            let names = ResourceType::find(&row.address.resource_type).recorded_names(row);
            block.changed_arguments(&names).any(|changed| {
                let sources = evaluation.find_sources(&block.resource, changed.name);
                let objects = sources.attributes.iter().map(|source| {
                    source
                        .names_object()
                        .then(|| lasting.get(&source.address).copied())?
                });
                let objects: Vec<_> = objects.collect::<Option<_>>().unwrap_or_default();
                let is_confirmed = objects.iter().any(|object| {
                    is_name_derived_from(object, changed.recorded, sources.is_transformed)
                });
                changed.is_certain || sources.has_other_source || !is_confirmed
            })
        });
    }
}

/// Whether `name`, as found in the state, came from the name or ID of `object`. If `is_transformed`
/// is set, a template may have added text around it.
fn is_name_derived_from(object: &StateRow, name: &str, is_transformed: bool) -> bool {
    let source = IdSource::for_type(&object.address.resource_type, Mode::Data);
    let texts = [source.name(), "id", "name"]
        .into_iter()
        .filter_map(|attribute| object.attributes.text(attribute));
    texts.chain(object.attributes.full_id()).any(|id| {
        id_has_name(id, name)
            || id_has_name(id, last_name(name))
            || is_transformed && name.contains(last_name(id))
    })
}

fn needs_unknown_input(value: &Value) -> bool {
    !value.is_wholly_known() && value.all_marks().has_unknown_input()
}
