//! Reads data source lookups ("searches"), and the resources they could find, from the
//! configuration alone. "Written" means as declared in the `.tf` files, as opposed to recorded in
//! the state.
//!
//! ```hcl
//! # network
//! resource "aws_subnet" "a" { tags = { Tier = "private" } }
//!
//! # app
//! data "aws_subnets" "private" { tags = { Tier = "private" } }
//! ```
//!
//! In a fresh clone, there is no state to show what the data source returned. Comparing the tags in
//! the two blocks still reveals that `app` depends on the subnet in `network`.

use gantrycd_identity::search::{Property, SearchType};
use gantrycd_identity::{Address, IdHash, Mention, MentionKind, Mode, RowAttributes};
use gantrycd_language::eval::Location;

use super::object_properties::ObjectProperties;
use super::search_criteria::{Criterion, read_written_search};
use super::searchable_objects::configured_properties;
use super::second_matches::{list_switches, read_switches};
use crate::evaluation::{BlockInstance, Evaluations, Instance};
use crate::model::{Place, PlaceMatch};
use crate::predict::searches;
use crate::uses::search_criteria::MOST_RECENT;
use crate::uses::second_matches::has_only_compared_arguments;

/// A data source lookup as declared in the configuration. The instance is known to exist, and all
/// the tags it asks for are known.
pub struct WrittenSearch {
    pub address: Address,
    pub location: Option<Location>,
    pub search_type: &'static SearchType,
    pub place: Place,
    /// Whether the lookup is certain to fail if it [finds](Self::finds) more than one object.
    pub needs_one: bool,
    criteria: Vec<Criterion>,
    wanted: Vec<Property>,
    /// The value of each argument in [`SearchType::switches`], such as whether a private zone is
    /// wanted.
    switches: Vec<bool>,
}

/// A resource instance in the configuration that a data source lookup could find.
#[derive(PartialEq)]
pub struct WrittenObject {
    pub address: Address,
    pub object_type: &'static str,
    pub place: Place,
    /// Whether the instance is known to exist, which isn't the case if `count` or `for_each` is
    /// unknown.
    is_certain: bool,
    properties: ObjectProperties,
    switches: Vec<bool>,
}

impl WrittenSearch {
    pub fn may_find(&self, object: &WrittenObject) -> bool {
        object.object_type == self.search_type.finds
            && self.place.compare(object.place) != PlaceMatch::Apart
            && (object.switches.is_empty() || object.switches == self.switches)
            && self.may_match(&object.properties)
    }

    /// Whether the lookup is certain to find `object`, provided that both are in the same account.
    /// An unknown account doesn't prevent a match, so the caller has to handle that case.
    pub fn finds(&self, object: &WrittenObject) -> bool {
        self.may_find(object)
            && object.is_certain
            && object.switches == self.switches
            && self.matches(&object.properties)
    }

    pub fn may_match(&self, object: &ObjectProperties) -> bool {
        self.criteria
            .iter()
            .all(|it| it.matches(object) != Some(false))
    }

    /// Whether the lookup asks for a tag, name or ID, and `object` meets its criteria. Other
    /// criteria with unknown values, such as a network ID, are skipped: they are common, and only
    /// narrow the result.
    pub fn matches(&self, object: &ObjectProperties) -> bool {
        let mut decisive = self
            .criteria
            .iter()
            .filter(|it| it.values.is_some() || is_naming(it));
        self.criteria.iter().any(is_naming) && decisive.all(|it| it.matches(object) == Some(true))
    }

    /// Builds the attributes that the data source would have in the state if it had found the
    /// objects with these IDs.
    pub fn to_attributes(&self, mut ids: Vec<IdHash>) -> RowAttributes {
        ids.sort_unstable();
        let attribute = if self.search_type.is_list {
            "ids"
        } else {
            "id"
        };
        let mentions = ids.into_iter().map(|id| Mention {
            id,
            attribute: attribute.into(),
            kind: MentionKind::Use,
            target_types: None,
        });
        RowAttributes {
            mentions: mentions.collect(),
            properties: Some(self.wanted[..].into()),
            ..RowAttributes::default()
        }
    }
}

/// Whether a criterion is specific enough to identify an object. An availability zone or address
/// range isn't, because many unrelated objects share one.
fn is_naming(criterion: &Criterion) -> bool {
    criterion.is_about_tag() || matches!(criterion.label.as_deref(), Some("name" | "id"))
}

/// One instance of a block whose type has a [`SearchType`].
struct SearchBlock<'a> {
    address: Address,
    instance: BlockInstance<'a>,
    search_type: &'static SearchType,
    is_certain: bool,
}

fn list_blocks<'a>(evaluations: &Evaluations<'a>, wanted: Mode) -> Vec<SearchBlock<'a>> {
    let mut blocks = Vec::new();
    if !evaluations.stack.completeness.is_deployed() {
        return blocks;
    }
    for (node, module_node) in evaluations.tree.current_nodes() {
        for block in module_node.module.resources() {
            if let Some((mode, resource_type, _)) = block.base().resource()
                && mode == wanted
                && let Some(search_type) = SearchType::find(resource_type)
            {
                for instance in evaluations.possible_instances(node, block) {
                    let is_certain = matches!(instance, Instance::Known(_));
                    let (Instance::Known(address) | Instance::Any(address, _)) = instance;
                    if let Some(instance) = evaluations.likely().instance_at(&address, block) {
                        blocks.push(SearchBlock {
                            address,
                            instance,
                            search_type,
                            is_certain,
                        });
                    }
                }
            }
        }
    }
    blocks
}

pub(crate) fn list_written_searches(evaluations: &Evaluations) -> Vec<WrittenSearch> {
    list_blocks(evaluations, Mode::Data)
        .into_iter()
        .filter_map(|data| read_search(evaluations, data))
        .collect()
}

fn read_search(evaluations: &Evaluations, data: SearchBlock) -> Option<WrittenSearch> {
    let SearchBlock {
        address,
        instance,
        search_type,
        is_certain,
    } = data;
    let evaluation = evaluations.likely();
    // A lookup by name alone is already matched to its object through that name, so it is skipped.
    let asks_for_more = searches(evaluation, &instance) || !search_type.switches.is_empty();
    if !is_certain || !asks_for_more || instance.block.base().is_opted_out() {
        return None;
    }
    let (criteria, wanted) = read_written_search(evaluation, &instance, search_type)?;
    let node = evaluation.module_node(instance.module_instance);
    let header = instance.block.base().header_location();
    Some(WrittenSearch {
        needs_one: !search_type.is_list
            && instance.block.attribute(MOST_RECENT).is_none()
            && criteria.iter().all(|it| it.values.is_some())
            && has_only_compared_arguments(instance.block, search_type),
        location: evaluations.tree.editable_location(node, header),
        place: evaluations.find_place(&address, instance.block),
        switches: read_switches(evaluation, &instance, search_type)?,
        address,
        search_type,
        criteria,
        wanted,
    })
}

/// Lists the configured objects that a data source lookup could find, sorted by address.
pub(crate) fn list_written_objects(evaluations: &Evaluations) -> Vec<WrittenObject> {
    let mut objects = Vec::new();
    for block in list_blocks(evaluations, Mode::Managed) {
        objects.push(WrittenObject {
            object_type: block.search_type.finds,
            place: evaluations.find_place(&block.address, block.instance.block),
            is_certain: block.is_certain,
            properties: configured_properties(
                evaluations.likely(),
                &block.instance,
                block.search_type,
            ),
            switches: list_switches(evaluations, &block.address),
            address: block.address,
        });
    }
    objects.sort_by(|a, b| a.address.cmp(&b.address));
    objects
}
