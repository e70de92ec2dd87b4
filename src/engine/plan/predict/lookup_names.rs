//! Decides whether a data source will still look up the same object in the next plan, and so would
//! break if another stack removed that object.
//!
//! ```hcl
//! # According to the state, all three found the topic "sales-prod". `var.env` is unknown.
//! data "aws_sns_topic" "same" { name = "sales-prod" }
//! data "aws_sns_topic" "maybe" { name = "sales-${var.env}" }
//! data "aws_sns_topic" "other" { name = "orders-${var.env}" }
//! ```
//!
//! If another stack deletes the topic, the first data source fails, the second may fail, and the
//! third is unaffected.
//!
//! A data source in the state is assumed to keep reading its object until the configuration proves
//! that it was removed, searches by filters instead of by name, or names a different object.

use std::sync::Arc;

use gantrycd_identity::naming::{SCOPE_ARGUMENTS, SEARCH_ARGUMENTS, id_has_name, id_segments};
use gantrycd_identity::{Address, IdSource, Identity, Mode, SENSITIVE};
use gantrycd_inputs::state::RecordedRow;
use gantrycd_language::eval::PartialText;

use crate::evaluation::{BlockInstance, BlockInstances, Evaluation, Evaluations, Repetition};
use crate::model::{IdentityAfter, LookupName, ResolvedRow, Uncertainty, may_be_named};

use super::Planner;
use super::ids::has_predictable_id;
use super::object_names::{name_argument, unknown_name};

/// The object that a data source reads.
struct ReadObject<'a> {
    /// The data source's address.
    address: &'a Address,
    identity: &'a Identity,
    /// The data source's state, or `None` if it only starts reading this object with the next
    /// apply.
    record: Option<&'a RecordedRow>,
}

impl Planner<'_> {
    /// Returns the name or ID that a data source uses to look up its object, or `None` if it
    /// definitely doesn't look up that object by name.
    pub(super) fn lookup_name(
        &self,
        row: &ResolvedRow,
        record: Option<&RecordedRow>,
    ) -> Option<Arc<LookupName>> {
        let identity = row.planned_lookup()?;
        let object = ReadObject {
            address: row.planned_address(),
            identity,
            record: if row.lookup.as_deref() == Some(identity) {
                record
            } else {
                None
            },
        };
        let mut name = match self.evaluations.find_unread_block(row) {
            Some(_) if self.evaluations.is_module_excluded(object.address) => return None,
            Some(uncertainty) => object.uncertain_name(uncertainty),
            None => {
                let confirmed = self.confirmed_name(&object);
                confirmed.or_else(|| self.possible_name(&object))?
            }
        };
        if let Some(id) = row.resource_id {
            name.place = self
                .evaluations
                .find_place(object.address, self.evaluations.resource(id));
        }
        Some(name.into())
    }

    /// Returns the configured name if it is known and matches the object.
    fn confirmed_name(&self, object: &ReadObject) -> Option<LookupName> {
        // A variable default can only be trusted if the name in the state confirms it.
        let evaluation = match object.record {
            Some(_) => self.evaluation,
            None => self.without_defaults,
        };
        let instance = evaluation.resource_at(object.address)?;
        if searches(evaluation, &instance) || object.has_other_scope(evaluation, &instance) {
            return None;
        }
        let (argument, name) = name_argument(evaluation, &instance)?;
        let name = name.to_visible_text()?;
        // A saved plan has just read its data sources, so the instance exists.
        let exists = self.stack.plan.is_some() || is_instantiated(evaluation, &instance);
        object.has_name(&argument, &name).then(|| LookupName {
            uncertainty: (!exists)
                .then(|| Uncertainty::UnknownInstances(object.address.to_string().into())),
            ..LookupName::certain(name)
        })
    }

    /// Returns the name marked as uncertain, or `None` if the block can't refer to the object
    /// whatever the variables are.
    fn possible_name(&self, object: &ReadObject) -> Option<LookupName> {
        let evaluation = self.without_defaults;
        let instance = evaluation.resource_at(object.address)?;
        let with_defaults = self.evaluation.resource_at(object.address)?;
        if searches(self.evaluation, &with_defaults)
            || object.has_other_scope(evaluation, &instance)
        {
            return None;
        }
        let (argument, name) = name_argument(evaluation, &instance)?;
        let resource = object.address.to_string();
        let Some(name) = name.to_visible_text() else {
            let (name, uncertainty) =
                unknown_name(self.evaluations, &instance, (&resource, &argument));
            let names = [object.recorded(&argument), Some(object.id())];
            let may_ask = names
                .into_iter()
                .flatten()
                .any(|it| may_be_named(it, &name));
            return (may_ask || object.hides_name(&argument)).then(|| LookupName {
                template: Some(name).filter(PartialText::only_needs_inputs),
                ..object.uncertain_name(uncertainty)
            });
        };
        let uncertainty = if object.has_name(&argument, &name) {
            // The name matches, so the lookup can only be unconfirmed because a scope or search
            // argument is unknown without defaults.
            let other = SCOPE_ARGUMENTS
                .iter()
                .chain(&SEARCH_ARGUMENTS)
                .find(|other| !evaluation.argument(&instance, other).is_known())?;
            Uncertainty::UnknownArgument(format!("{resource}.{other}").into())
        } else {
            object
                .hides_name(&argument)
                .then_some(Uncertainty::UnrecordedName)?
        };
        Some(LookupName {
            uncertainty: Some(uncertainty),
            ..LookupName::certain(name)
        })
    }
}

impl ReadObject<'_> {
    fn recorded(&self, attribute: &str) -> Option<&str> {
        self.record?
            .row
            .attributes
            .text(attribute)
            .map(|text| &**text)
            .filter(|text| *text != SENSITIVE)
    }

    /// Returns the object's provider-assigned ID, falling back to the ID in its identity.
    fn id(&self) -> &str {
        let source = IdSource::for_type(&self.address.resource_type, Mode::Data);
        self.recorded(source.name()).unwrap_or(&self.identity.id)
    }

    /// Whether `name` refers to this object. The name may end in a version or alias, as in
    /// `/shop/url:3`.
    fn has_name(&self, argument: &str, name: &str) -> bool {
        let unqualified = name.split_once(':').filter(|(_, end)| !end.contains(':'));
        self.is_named(argument, name)
            || unqualified.is_some_and(|(it, _)| self.is_named(argument, it))
    }

    fn is_named(&self, argument: &str, name: &str) -> bool {
        match self.recorded(argument) {
            Some(recorded) => recorded.trim_end_matches('.') == name.trim_end_matches('.'),
            // A service account's ID ends in its email address, which starts with its name.
            None => {
                let before_domain = self.id().split_once('@').map(|(start, _)| start);
                id_has_name(self.id(), name)
                    || before_domain.is_some_and(|it| id_has_name(it, name))
            }
        }
    }

    /// Whether the object's name can't be recovered from the state or the ID, because it is
    /// sensitive or only a verdict was stored, as for resources in the organization index.
    fn hides_name(&self, argument: &str) -> bool {
        if self.id().starts_with(SENSITIVE) {
            return true;
        }
        let lacks_name = |record: &RecordedRow| {
            record.inventory_verdict.is_some() || record.row.attributes.has_sensitive_name
        };
        argument == "name"
            && self.record.is_some_and(lacks_name)
            && self.recorded(argument).is_none()
            && !has_predictable_id(&self.address.resource_type)
    }

    /// Whether the block sets a region, project or similar argument to a value that isn't in the
    /// object's ID.
    fn has_other_scope(&self, evaluation: &Evaluation, instance: &BlockInstance) -> bool {
        let scopes = SCOPE_ARGUMENTS.iter();
        let mut scopes =
            scopes.filter_map(|scope| evaluation.argument(instance, scope).to_visible_text());
        scopes.any(|scope| !id_segments(self.id()).any(|it| it.eq_ignore_ascii_case(&scope)))
    }

    fn uncertain_name(&self, uncertainty: Uncertainty) -> LookupName {
        LookupName::uncertain(self.identity, self.record, uncertainty)
    }
}

/// Whether a data source selects among several objects, using `filter` or `tags` for example.
pub(crate) fn searches(evaluation: &Evaluation, instance: &BlockInstance) -> bool {
    SEARCH_ARGUMENTS
        .iter()
        .any(|name| !evaluation.argument_or_blocks(instance, name).is_null())
}

/// Whether an instance definitely exists, given the `count` and `for_each` of its block and all
/// enclosing module calls.
pub(crate) fn is_instantiated(evaluation: &Evaluation, instance: &BlockInstance) -> bool {
    let exists = match &instance.repetition {
        Repetition::Single => true,
        Repetition::Keyed(key, _) => matches!(
            evaluation.block_instances(instance.module_instance, instance.block),
            BlockInstances::Known(known) if known.get(key).is_some()
        ),
        Repetition::Unknown => false,
    };
    let call = evaluation.calling_block(instance.module_instance);
    exists && call.is_none_or(|call| is_instantiated(evaluation, &call))
}

/// Whether a data source is gone or was edited to look up a different object than the one in the
/// state.
pub(crate) fn asks_for_other_object(evaluations: &Evaluations, row: &ResolvedRow) -> bool {
    let has_name = |instance: BlockInstance| {
        !searches(evaluations.with_defaults, &instance)
            && name_argument(evaluations.with_defaults, &instance).is_some()
    };
    let instance = || evaluations.with_defaults.resource_at(row.planned_address());
    row.change.identity_after != IdentityAfter::Unchanged
        || row.lookup.is_some()
            && row.extras.lookup_name.is_none()
            && instance().is_some_and(has_name)
}
