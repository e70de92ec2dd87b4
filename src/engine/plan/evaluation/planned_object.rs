//! Predicts facts about an object from its arguments. The [`PlannedObject`] trait lets the same
//! logic work on a resource block and on a saved Terraform plan.
//!
//! For example, `bucket = "logs"` implies the ID `arn:aws:s3:::logs`. The arguments can also
//! determine what happens if that object already exists: the provider may fail, or it may take the
//! object over.

use std::sync::Arc;

use gantrycd_identity::mention::{ReferringType, read_parent};
use gantrycd_identity::{
    Address, IdHash, Mode, OnConflict, PlacementPart, ProviderBehavior, ProviderRules,
    ResourceType, RowAttributes,
};
use gantrycd_language::eval::{Marks, Value};

use crate::model::ObjectScope;

use super::{BlockInstance, Evaluation};

/// An object as it will be after the next apply.
pub(crate) trait PlannedObject {
    fn resource_type(&self) -> &str;

    /// Returns the argument or the nested blocks called `name`, or null if neither is set.
    fn argument(&self, name: &str) -> Value;

    fn placement(&self, part: PlacementPart) -> Option<Arc<str>>;

    /// Returns a hole such as `<prod>` if the user has assigned a label to the object's
    /// scope. Predicted IDs use it when the account is unknown.
    fn label(&self) -> Option<Arc<str>>;

    /// Returns the provider that determines the object's ID, or `None` if the provider is unknown
    /// or may be using an emulator.
    fn id_provider(&self) -> Option<&'static dyn ProviderBehavior>;

    /// Returns the object's account and region. The resource's own arguments override the provider
    /// configuration.
    fn scope(&self) -> ObjectScope {
        let behavior = ProviderRules::for_type(self.resource_type()).behavior;
        [PlacementPart::Account, PlacementPart::Region].map(|part| {
            match behavior
                .placement_argument(part)
                .map(|name| self.argument(name))
            {
                Some(own) if !own.is_null() => own.to_visible_text(),
                _ => self.placement(part),
            }
        })
    }

    /// Returns the hashed name of the parent within which this object's name is unique, such as a
    /// resource group.
    fn parent(&self) -> Option<IdHash> {
        let names = ReferringType::new(Mode::Managed, self.resource_type()).list_parent_arguments();
        let mut values = names.into_iter().map(|name| self.argument(name));
        read_parent(&values.find(|value| !value.is_null())?.to_visible_text()?)
    }

    /// Predicts the ID of a new or renamed object, in the form of the attributes that its state
    /// will contain. Returns `None` unless the ID is certain.
    fn predict_id(&self) -> Option<RowAttributes> {
        self.predict_id_from(&|name| self.argument(name))
    }

    /// Like [`Self::predict_id`], but also uses values from outside the repository. The result must
    /// be redacted wherever it is shown.
    fn predict_hidden_id(&self) -> Option<RowAttributes> {
        let argument = |name: &str| self.argument(name).without_marks(Marks::EXTERNAL);
        Some(RowAttributes {
            has_sensitive_name: true,
            ..self.predict_id_from(&argument)?
        })
    }

    fn predict_id_from(&self, argument: &dyn Fn(&str) -> Value) -> Option<RowAttributes> {
        let placement = |part| {
            let label = || (part == PlacementPart::Account).then(|| self.label())?;
            self.placement(part).or_else(label)
        };
        self.id_provider()?
            .predict_id(self.resource_type(), argument, &placement)
    }

    /// Returns the hashes of a new object's host names and addresses, omitting any that aren't
    /// certain.
    fn predict_unique_names(&self) -> Vec<IdHash> {
        let known = ResourceType::find(self.resource_type());
        known.fill_names(&|name| self.argument(name), &|part| self.placement(part))
    }

    /// Whether the ID is unknown just because the provider or its placement (account, region and so
    /// on) is unknown.
    fn lacks_only_placement(&self) -> bool {
        let known = ResourceType::find(self.resource_type());
        let argument = |name: &str| self.argument(name);
        let placement = |part| self.placement(part).or_else(|| Some("any".into()));
        self.predict_id().is_none() && known.fill_id(&argument, &placement).is_some()
    }

    /// Returns what the apply does if the object it tries to create already exists, or `None` if
    /// that is unknown.
    fn on_conflict(&self) -> Option<OnConflict> {
        ResourceType::find(self.resource_type()).on_conflict(&|name| self.argument(name))
    }
}

/// A [`PlannedObject`] whose arguments are evaluated from a resource block.
pub(crate) struct ConfiguredObject<'a> {
    pub evaluation: &'a Evaluation<'a>,
    pub resource: BlockInstance<'a>,
}

impl Evaluation<'_> {
    /// Returns the configured object at a resource address, or `None` if no block declares it.
    pub(crate) fn object_at(&self, address: &Address) -> Option<ConfiguredObject<'_>> {
        Some(self.object(self.resource_at(address)?))
    }

    pub(crate) fn object<'s>(&'s self, resource: BlockInstance<'s>) -> ConfiguredObject<'s> {
        ConfiguredObject {
            evaluation: self,
            resource,
        }
    }
}

impl PlannedObject for ConfiguredObject<'_> {
    fn resource_type(&self) -> &str {
        let resource = self.resource.block.base().resource_or_ephemeral();
        resource.map_or("", |(_, resource_type, _)| resource_type)
    }

    fn argument(&self, name: &str) -> Value {
        self.evaluation.argument_or_blocks(&self.resource, name)
    }

    fn placement(&self, part: PlacementPart) -> Option<Arc<str>> {
        let provider = self.evaluation.placed_provider(&self.resource)?;
        self.evaluation.placement(&provider, part)
    }

    fn label(&self) -> Option<Arc<str>> {
        let provider = self.evaluation.placed_provider(&self.resource)?;
        self.evaluation.label(&provider, self.resource_type())
    }

    fn id_provider(&self) -> Option<&'static dyn ProviderBehavior> {
        let provider = self.evaluation.placed_provider(&self.resource)?;
        (!provider.may_be_emulated).then_some(provider.rules.behavior)
    }
}
