//! Identifies the cloud object, such as a Kubernetes cluster, whose network address a provider
//! block uses. This shows whether providers in different stacks manage objects on the same cluster
//! or server.
//!
//! ```hcl
//! # cluster
//! resource "aws_eks_cluster" "main" { name = "prod" }
//! provider "kubernetes" { host = aws_eks_cluster.main.endpoint }
//!
//! # app
//! data "aws_eks_cluster" "shared" { name = "prod" }
//! provider "kubernetes" { host = data.aws_eks_cluster.shared.endpoint }
//! ```
//!
//! Both the resource and the data source are identified by the cluster's ARN, which is read from
//! the state or predicted from their arguments. The ARNs are equal, so both providers talk to the
//! same cluster.

use std::sync::Arc;

use gantrycd_identity::{
    Address, EndpointObject, Identity, IdentityRegistry, Mode, PlacementPart, ProviderBehavior,
    ResourceType, StateRow,
};
use gantrycd_inputs::project::ResourceId;
use gantrycd_inputs::state::saved_plan::ResourceAction;
use gantrycd_language::eval::Value;

use crate::model::{PlannedTags, TagMention};

use super::config_reader::StackConfigReader;
use super::planned_object::ConfiguredObject;
use super::tag_mention::find_tag_mention;
use super::{BlockInstance, Evaluation, PlacedProvider, PlannedObject};

/// The object that a `resource` or `data` block refers to. Arguments are looked up by their names
/// in the resource type, even for a data source.
struct NamedObject<'a>(ConfiguredObject<'a>, Mode);

impl Evaluation<'_> {
    /// Returns the identity of the object that a block refers to during the next apply, or `None`
    /// if the object is unknown, is being replaced or has opted out of having an identity.
    pub(super) fn find_lasting_identity(
        &self,
        block: &BlockInstance,
        address: &Address,
    ) -> Option<Identity> {
        let object = NamedObject(self.object(block.clone()), address.mode);
        let provider = self.placed_provider(block)?;
        if !block.block.is_complete() {
            return None;
        }
        let identify = |row: &StateRow| {
            IdentityRegistry::built_in()
                .look_up(row, block.block.base().is_opted_out())
                .ok()
        };
        let tags = self.find_planned_tags(block, address)?;
        match self.find_recorded_row(address).and_then(to_managed_row) {
            Some(row)
                if !object.contradicts(&row, &provider) && !self.is_replaced(address, &row) =>
            {
                if let Ok((own, all)) = tags {
                    identify(&row.with_tags(own, all))?;
                }
                identify(&row).filter(|it| {
                    it.realm.is_some() || !provider.rules.behavior.is_in_emulator(&row)
                })
            }
            Some(_) if address.mode == Mode::Managed => None,
            _ => {
                let (own, all) = tags.ok()?;
                let row = StateRow::new(
                    address.clone(),
                    provider.source.as_str().into(),
                    object.predict_id()?,
                );
                identify(&row.with_tags(own, all))
            }
        }
    }

    pub(super) fn find_recorded_row(&self, address: &Address) -> Option<&StateRow> {
        // An assumed state is only predicted from the base revision, so its resource instances may
        // lack IDs.
        if self.stack.assumed.is_some() {
            return None;
        }
        let mut rows = self.stack.records().map(|record| &record.row);
        rows.find(|row| row.address == *address && row.deposed.is_none())
    }

    fn is_replaced(&self, address: &Address, row: &StateRow) -> bool {
        let mut changes = self
            .stack
            .saved_plan()
            .into_iter()
            .flat_map(|plan| &plan.changes);
        row.is_tainted
            || changes.any(|it| {
                it.address == *address
                    && matches!(
                        it.action,
                        ResourceAction::Replace | ResourceAction::ForgetAndCreate
                    )
            })
    }

    fn find_planned_tags(&self, block: &BlockInstance, address: &Address) -> Option<PlannedTags> {
        if find_tag_mention(self.tree, self.inputs) != TagMention::InCode {
            return Some(Ok(Default::default()));
        }
        let node = self.module_node(block.module_instance);
        let position = self.tree.nodes()[node].module.resource_index(
            address.mode,
            &address.resource_type,
            &address.name,
        )?;
        let configured = StackConfigReader::new(self.tree, self).instance_config(
            ResourceId::new(node, position),
            block,
            None,
        );
        Some(configured.planned_tags(None))
    }
}

/// Returns the identity of the object that the state records for a resource or data source.
pub(super) fn recorded_identity(row: &StateRow) -> Option<Identity> {
    let registry = IdentityRegistry::built_in();
    registry.look_up(&to_managed_row(row)?, false).ok()
}

/// Converts a data source's entry in the state into the entry that a managed resource would have
/// for the same object.
fn to_managed_row(row: &StateRow) -> Option<StateRow> {
    let resource_type = &row.address.resource_type;
    let mut managed = row.clone();
    if row.address.mode == Mode::Data
        && let Some(name) = EndpointObject::find(resource_type)?.data_id()
    {
        let id = row.attributes.text(name)?;
        managed.attributes = ResourceType::find(resource_type).attributes_with_id(id);
        managed.attributes.tags.clone_from(&row.attributes.tags);
    }
    managed.address.mode = Mode::Managed;
    Some(managed)
}

impl NamedObject<'_> {
    /// Whether a known argument of the block or its provider refers to a different object than
    /// `row` does.
    fn contradicts(&self, row: &StateRow, provider: &PlacedProvider) -> bool {
        let known = ResourceType::find(self.resource_type());
        let behavior = provider.rules.behavior;
        let argument = |name: &str| self.argument(name);
        let own = behavior.configured_placement(&argument);
        let part = |part| own.get(part).or(provider.configured.get(part)).cloned();
        let placement = PlacementPart::ALL
            .into_iter()
            .map(|it| (it, part(it)))
            .collect();
        let has_other_name = known.recorded_names(row).iter().any(|name| {
            let value = argument(name.argument);
            !value.is_null() && name.differs_from(&value)
        });
        has_other_name
            || known.contradicts_id(row, &argument, &part)
            || behavior.find_other_placement(row, &placement).is_some()
    }
}

impl PlannedObject for NamedObject<'_> {
    fn resource_type(&self) -> &str {
        self.0.resource_type()
    }

    fn argument(&self, name: &str) -> Value {
        let mut names = ResourceType::find(self.resource_type())
            .data_source
            .iter()
            .filter(|_| self.1 == Mode::Data)
            .flat_map(|it| &it.lookup);
        let own = names.find(|(_, of_resource)| *of_resource == name);
        self.0.argument(own.map_or(name, |(own, _)| own))
    }

    fn placement(&self, part: PlacementPart) -> Option<Arc<str>> {
        self.0.placement(part)
    }

    fn label(&self) -> Option<Arc<str>> {
        self.0.label()
    }

    fn id_provider(&self) -> Option<&'static dyn ProviderBehavior> {
        self.0.id_provider()
    }
}
