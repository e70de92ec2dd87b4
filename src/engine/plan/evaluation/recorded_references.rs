//! Tracks which arguments receive the IDs of the stack's own resources, so that the planner can
//! cascade a replacement to the resources that depend on it.
//!
//! ```hcl
//! resource "aws_vpc" "main" { cidr_block = "10.1.0.0/16" }
//! locals { vpc_id = aws_vpc.main.id }
//! resource "aws_subnet" "a" { vpc_id = local.vpc_id }
//! ```
//!
//! The VPC's ID flows into the subnet's `vpc_id`, so an apply that replaces the VPC also replaces
//! the subnet.
//!
//! `aws_vpc.main.id` evaluates to the ID in the state, followed by an [opaque](Value::is_opaque)
//! marker that identifies the resource. The same evaluation thus stays valid whether or not the
//! planner later finds that the VPC is replaced. The ID comes first because it determines the
//! element order in a set.

use std::cell::RefCell;
use std::rc::Rc;

use gantrycd_identity::mention::ID_ATTRIBUTES;
use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{Address, Mode, ResourceType, StateRow};
use gantrycd_inputs::project::RowId;
use gantrycd_language::eval::{Traced, Value};
use rustc_hash::{FxHashMap, FxHashSet};

use super::{BlockInstance, Evaluation};

/// The parts of a stack's state that its expressions can refer to, and a log of the IDs that they
/// have read.
pub(crate) struct RecordedReferences<'a> {
    /// The resource instances in the state, keyed by their address after applying `moved` blocks.
    rows: FxHashMap<&'a Address, (RowId, &'a StateRow)>,
    /// The data sources whose results are stable and whose arguments still match the state.
    unedited_reads: FxHashSet<RowId>,
    /// For each read of an ID, the resource and the length of its recorded ID. An opaque marker
    /// holds an index into this list.
    read_ids: RefCell<Vec<(Address, usize)>>,
}

/// A string that contains the ID of exactly one resource.
pub(crate) struct IdReference {
    pub resource: Address,
    /// Whether the string consists of just the ID.
    pub is_whole: bool,
    /// The string's value as long as the resource isn't replaced. `None` if the ID isn't in the
    /// cached state.
    pub recorded_text: Option<String>,
    /// Other resources whose replacement would also make the string unknown, as in
    /// `compact(ids)[0]`.
    pub peers: Vec<Address>,
}

impl<'a> RecordedReferences<'a> {
    pub(crate) fn new(
        rows: FxHashMap<&'a Address, (RowId, &'a StateRow)>,
        unedited_reads: FxHashSet<RowId>,
    ) -> Self {
        Self {
            rows,
            unedited_reads,
            read_ids: RefCell::default(),
        }
    }

    pub(crate) fn find_row(&self, address: &Address) -> Option<RowId> {
        Some(self.rows.get(address)?.0)
    }

    fn read_id(&self, address: Address, attribute: &str) -> Value {
        let row = self.rows.get(&address);
        let id = row.and_then(|(_, row)| row.find_id_text(attribute));
        let id = id.unwrap_or_default();
        let mut read_ids = self.read_ids.borrow_mut();
        read_ids.push((address, id.len()));
        Value::traced(id, &(read_ids.len() - 1).to_string())
    }

    fn read_result(&self, address: &Address, attribute: &str) -> Option<Value> {
        let (id, row) = self.rows.get(address)?;
        let texts = OverlapType::recorded_reference(&row.attributes, attribute)?;
        (self.unedited_reads.contains(id)).then(|| Value::texts(texts.lines()))
    }
}

impl<'a> Evaluation<'a> {
    /// Returns an evaluation with the same inputs that resolves resource IDs and stable data source
    /// results through `references`.
    pub(crate) fn with_references(&self, references: Rc<RecordedReferences<'a>>) -> Self {
        Self {
            recorded_references: Some(references),
            ..self.with_inputs(self.inputs)
        }
    }

    /// Lists the attributes of a resource type that [`Self::recorded_attribute`] may be able to
    /// resolve.
    pub(super) fn recorded_attributes(&self, mode: Mode, resource_type: &str) -> &[&'static str] {
        match (&self.recorded_references, mode) {
            (None, _) => &[],
            (Some(_), Mode::Managed) => &ID_ATTRIBUTES,
            (Some(_), Mode::Data) => {
                let results = ResourceType::find(resource_type).stable_results.as_ref();
                results.map_or(&[], |results| &results.lists)
            }
        }
    }

    pub(super) fn recorded_attribute(&self, resource: &BlockInstance, name: &str) -> Option<Value> {
        let references = self.recorded_references.as_ref()?;
        let (mode, resource_type, _) = resource.block.base().resource()?;
        if !self
            .recorded_attributes(mode, resource_type)
            .contains(&name)
        {
            return None;
        }
        let address = self.instance_address(resource)?;
        match mode {
            Mode::Managed => Some(references.read_id(address, name)),
            Mode::Data => references.read_result(&address, name),
        }
    }

    /// Finds the resource whose ID a value contains. Returns `None` unless the value is a string
    /// containing exactly one resource's ID.
    pub(crate) fn find_id_reference(&self, value: &Value) -> Option<IdReference> {
        let Traced {
            before,
            name,
            after,
            peers,
        } = value.as_traced()?;
        let read_ids = self.recorded_references.as_ref()?.read_ids.borrow();
        let find = |name: &str| read_ids.get(name.parse::<usize>().ok()?);
        let (resource, length) = find(&name)?;
        let peers = peers.iter().filter_map(|it| find(it));
        Some(IdReference {
            resource: resource.clone(),
            is_whole: before.len() == *length && after.is_empty(),
            recorded_text: (*length > 0).then(|| [before, after].concat()),
            peers: peers.map(|(peer, _)| peer.clone()).collect(),
        })
    }
}
