//! Decides whether a data source still asks for its object after the next apply.
//!
//! ```hcl
//! # The state has the topic "sales-prod" for all three, and `var.env` is unknown.
//! data "aws_sns_topic" "same" { name = "sales-prod" }
//! data "aws_sns_topic" "maybe" { name = "sales-${var.env}" }
//! data "aws_sns_topic" "other" { name = "orders-${var.env}" }
//! ```
//!
//! If another stack deletes the topic, the first one fails, the second one may fail, and the third
//! one is not harmed.
//!
//! A recorded data source counts until its configuration proves that it is gone, that it searches,
//! or that it asks for another object.

use std::sync::Arc;

use gantrycd_identity::naming::{SCOPE_ARGUMENTS, SEARCH_ARGUMENTS, id_has_name, id_segments};
use gantrycd_identity::{Address, IdSource, Identity, Mode, SENSITIVE};
use gantrycd_inputs::state::RecordedRow;

use crate::evaluation::{BlockInstance, BlockInstances, Evaluation, Evaluations, Repetition};
use crate::model::{IdentityAfter, LookupName, ResolvedRow, Uncertainty, may_be_named};

use super::Planner;
use super::ids::has_predictable_id;
use super::object_names::{name_argument, unknown_name};

/// The object that a data source reads.
struct ReadObject<'a> {
    /// The address of the data source.
    address: &'a Address,
    identity: &'a Identity,
    /// `None` if the data source starts to read the object with the next apply.
    record: Option<&'a RecordedRow>,
}

impl Planner<'_> {
    /// The name or id by which a data source asks for the object that it reads. `None` if it
    /// certainly does not ask for this object by name.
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

    /// The configured name, if it is known and is that of the object.
    fn confirmed_name(&self, object: &ReadObject) -> Option<LookupName> {
        // Only a recorded name can confirm the default of a variable.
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
        // A real plan has just read its data sources.
        let exists = self.stack.plan.is_some() || is_instantiated(evaluation, &instance);
        object.has_name(&argument, &name).then(|| LookupName {
            uncertainty: (!exists)
                .then(|| Uncertainty::UnknownInstances(object.address.to_string().into())),
            ..LookupName::certain(name)
        })
    }

    /// The name of the object with a doubt, unless the block excludes it for all values of
    /// variables.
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
            let unknown = unknown_name(self.evaluations, &instance, (&resource, &argument));
            let names = [object.recorded(&argument), Some(object.id())];
            let may_ask = names
                .into_iter()
                .flatten()
                .any(|name| may_be_named(name, &unknown.pattern));
            return (may_ask || object.hides_name(&argument)).then(|| LookupName {
                template: unknown.template,
                ..object.uncertain_name(unknown.uncertainty)
            });
        };
        let uncertainty = if object.has_name(&argument, &name) {
            // Only the default of a variable gives the block another scope, or turns off its
            // search.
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

    /// The id that the provider has given to the object.
    fn id(&self) -> &str {
        let source = IdSource::for_type(&self.address.resource_type, Mode::Data);
        self.recorded(source.name()).unwrap_or(&self.identity.id)
    }

    /// Whether a name means this object. A name can end with a version or an alias, as in
    /// `/shop/url:3`.
    fn has_name(&self, argument: &str, name: &str) -> bool {
        let unqualified = name.split_once(':').filter(|(_, end)| !end.contains(':'));
        self.is_named(argument, name)
            || unqualified.is_some_and(|(it, _)| self.is_named(argument, it))
    }

    fn is_named(&self, argument: &str, name: &str) -> bool {
        match self.recorded(argument) {
            Some(recorded) => recorded.trim_end_matches('.') == name.trim_end_matches('.'),
            // The id of a service account ends with its address, which starts with its name.
            None => {
                let before_domain = self.id().split_once('@').map(|(start, _)| start);
                id_has_name(self.id(), name)
                    || before_domain.is_some_and(|it| id_has_name(it, name))
            }
        }
    }

    /// Whether neither the row nor the id shows the name. A published row has no attributes.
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

    /// Whether the block asks in another region, project or group.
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

/// Whether a data source selects among several objects.
pub(crate) fn searches(evaluation: &Evaluation, instance: &BlockInstance) -> bool {
    SEARCH_ARGUMENTS
        .iter()
        .any(|name| !evaluation.argument_or_blocks(instance, name).is_null())
}

/// Whether a block and all module calls above it certainly have an instance.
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
