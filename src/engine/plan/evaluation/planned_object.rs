//! Derives the id and the conflict of an object from its arguments, whether these come
//! from its block or from a real plan.
//!
//! For example, `bucket = "logs"` gives the id `arn:aws:s3:::logs`. The conflict is the result of
//! the apply if that object exists already: the provider may fail, or take it over.

use std::sync::Arc;

use gantrycd_identity::mention::{ReferringType, read_parent};
use gantrycd_identity::{
    Address, IdHash, Mode, OnConflict, PlacementPart, ProviderBehavior, ProviderRules,
    ResourceType, RowAttributes,
};
use gantrycd_language::eval::Value;

use crate::model::ObjectScope;

use super::{BlockInstance, Evaluation};

/// An object as the next apply leaves it.
pub(crate) trait PlannedObject {
    fn resource_type(&self) -> &str;

    /// An argument, or the nested blocks with this keyword. It is null if it is not set.
    fn argument(&self, name: &str) -> Value;

    fn placement(&self, part: PlacementPart) -> Option<Arc<str>>;

    /// The stand-in for the label of its scope.
    fn label(&self) -> Option<Arc<str>>;

    /// The provider that gives the object its id. `None` if it is unknown, or may use an emulator.
    fn id_provider(&self) -> Option<&'static dyn ProviderBehavior>;

    /// Its account and its region. Its own arguments win over those of its provider.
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

    /// The name of the object within which its own name is unique.
    fn parent(&self) -> Option<IdHash> {
        let names = ReferringType::new(Mode::Managed, self.resource_type()).list_parent_arguments();
        let mut values = names.into_iter().map(|name| self.argument(name));
        read_parent(&values.find(|value| !value.is_null())?.to_visible_text()?)
    }

    /// The attributes with the id of a new or renamed object, if that id is certain.
    fn predict_id(&self) -> Option<RowAttributes> {
        let argument = |name: &str| self.argument(name);
        let placement = |part| {
            let label = || (part == PlacementPart::Account).then(|| self.label())?;
            self.placement(part).or_else(label)
        };
        self.id_provider()?
            .predict_id(self.resource_type(), &argument, &placement)
    }

    /// The host names and addresses of a new object, as far as they are certain.
    fn predict_unique_names(&self) -> Vec<IdHash> {
        let known = ResourceType::find(self.resource_type());
        known.fill_names(&|name| self.argument(name), &|part| self.placement(part))
    }

    /// Whether the arguments would decide the id if its provider and placement were known.
    fn lacks_only_placement(&self) -> bool {
        let known = ResourceType::find(self.resource_type());
        let argument = |name: &str| self.argument(name);
        let placement = |part| self.placement(part).or_else(|| Some("any".into()));
        self.predict_id().is_none() && known.fill_id(&argument, &placement).is_some()
    }

    /// The result of the apply if a new object already exists. `None` if it is unknown.
    fn on_conflict(&self) -> Option<OnConflict> {
        ResourceType::find(self.resource_type()).on_conflict(&|name| self.argument(name))
    }
}

/// The object of a resource block.
pub(crate) struct ConfiguredObject<'a> {
    pub evaluation: &'a Evaluation<'a>,
    pub resource: BlockInstance<'a>,
}

impl Evaluation<'_> {
    /// The object of the resource at an address. `None` if no block declares it.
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
