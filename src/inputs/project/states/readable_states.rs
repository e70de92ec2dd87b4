//! Makes each stack's outputs available to the stacks that read them.
//!
//! To evaluate `data.terraform_remote_state.network.outputs.vpc_id` or a Terragrunt `dependency`,
//! the planner looks up the upstream stack by its state address. Parameters such as
//! `aws_ssm_parameter` also pass values between stacks, so they are looked up the same way.

use std::collections::hash_map::Entry;
use std::fmt;
use std::sync::Arc;

use gantrycd_base::cache::{Digest, DigestBuilder};
use gantrycd_identity::StateRow;
use gantrycd_language::eval::{Type, Value, ValueData};
use rustc_hash::FxHashMap;

use crate::project::{AddressOutputs, StackId, StackInput, StateAddress};
use crate::state::{OutputShapes, State};

/// The states with known outputs, keyed by address. Addresses that several stacks use are left out
/// as ambiguous. Cheap to clone.
///
/// A stack is planned with the full set, and afterward keeps only the entries that it read.
#[derive(Clone, PartialEq, Default, Debug)]
pub struct ReadableStates(Option<Arc<FxHashMap<StateAddress, ReadableState>>>);

#[derive(Clone)]
pub struct ReadableState {
    pub owner: StackId,
    /// The owner's state, or `None` if it has none with known outputs.
    state: Option<Arc<State>>,
    addresses: Option<Arc<AddressOutputs>>,
    outputs: ReadableOutputs,
}

/// Which outputs a consumer sees. Normally these are the ones recorded in the state, and they are
/// only replaced to simulate the effect of the owner's next apply.
#[derive(Clone, PartialEq)]
pub enum ReadableOutputs {
    Recorded,
    Shapes(OutputShapes),
    Planned(Value),
}

impl ReadableStates {
    pub fn new<'a>(stacks: impl Iterator<Item = &'a StackInput>) -> Self {
        let mut states = FxHashMap::default();
        for (address, state) in stacks.flat_map(StackInput::list_exported_states) {
            match states.entry(address) {
                Entry::Vacant(entry) => _ = entry.insert(Some(state)),
                Entry::Occupied(mut entry) => _ = entry.insert(None),
            }
        }
        let states = states.into_iter();
        Self::from_entries(states.filter_map(|(address, state)| Some((address, state?))))
    }

    fn from_entries(states: impl Iterator<Item = (StateAddress, ReadableState)>) -> Self {
        let states: FxHashMap<_, _> = states.into_iter().collect();
        Self((!states.is_empty()).then(|| states.into()))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    pub fn get(&self, address: &StateAddress) -> Option<&ReadableState> {
        self.0.as_ref()?.get(address)
    }

    /// Iterates over the states in arbitrary order.
    pub fn iter(&self) -> impl Iterator<Item = (&StateAddress, &ReadableState)> {
        self.0.iter().flat_map(|states| states.iter())
    }

    /// Returns a copy that contains only the states at `addresses`.
    pub fn select(&self, addresses: &[StateAddress]) -> Self {
        let states = addresses.iter();
        Self::from_entries(
            states.filter_map(|it| self.get(it).map(|state| (it.clone(), state.clone()))),
        )
    }

    /// Computes a digest of the states at `addresses`. Returns `None` if one of them has no digest
    /// and so can't be cached.
    pub fn digest(&self, addresses: &[StateAddress]) -> Option<Digest> {
        let mut builder = DigestBuilder::default();
        for address in addresses {
            let state = match self.get(address) {
                Some(readable) => Some(readable.digest()?),
                None => None,
            };
            builder.add((address, state));
        }
        Some(builder.build())
    }

    /// Overrides the outputs of the state at `address`, adding an entry if necessary.
    pub fn replace_outputs(
        &mut self,
        address: &StateAddress,
        owner: StackId,
        outputs: ReadableOutputs,
    ) {
        let states = Arc::make_mut(self.0.get_or_insert_default());
        // There may be no entry yet, for example if all of the state's outputs are sensitive.
        let without_shapes = ReadableState {
            owner,
            state: None,
            addresses: None,
            outputs: ReadableOutputs::Recorded,
        };
        states
            .entry(address.clone())
            .or_insert(without_shapes)
            .outputs = outputs;
    }
}

impl ReadableState {
    fn digest(&self) -> Option<Digest> {
        let state = match &self.state {
            Some(state) => Some(state.digest?),
            None => None,
        };
        Some(Digest::new((self.owner, state, &self.addresses)))
    }

    /// Returns the outputs, plus the cluster and server addresses that the owner's configuration
    /// exports.
    pub fn outputs_with_addresses(&self, keeps_sets: bool) -> Value {
        let parts = [
            self.outputs(keeps_sets),
            self.addresses.as_ref().map(|it| it.to_value()),
        ];
        let entries = parts.iter().flatten().flat_map(Value::entries);
        Value::partial(entries.cloned().collect(), true)
    }

    /// Returns the outputs recorded in the state. Where one holds the address of a cluster or
    /// server, `to_address` supplies the value from that resource's row.
    pub fn outputs_with_recorded_addresses(
        &self,
        to_address: &dyn Fn(&StateRow) -> Option<Value>,
    ) -> Option<Value> {
        let state = self.state.as_ref()?;
        Some((state.output_shapes).to_value_with_addresses(&state.rows, to_address))
    }

    /// Calls `find` on each resource instance whose ID or name appears in an output, and returns
    /// the first result.
    pub fn find_in_named_rows<T>(&self, find: impl Fn(&StateRow) -> Option<T>) -> Option<T> {
        let state = self.state.as_ref()?;
        let mut references = state
            .output_shapes
            .iter()
            .flat_map(|(_, shape)| shape.list_references());
        references.find_map(|(_, reference)| find(&state.rows.get(reference.row)?.row))
    }

    /// Returns the recorded value of the parameter with this ID. Returns `None` if it is unknown or
    /// the outputs have been replaced.
    pub fn parameter_value(&self, id: &str) -> Option<Value> {
        let (Some(state), ReadableOutputs::Recorded) = (&self.state, &self.outputs) else {
            return None;
        };
        Some(state.passed_values.get(id)?.to_value(&state.rows, true))
    }

    /// Returns the outputs as one object. Unless `keeps_sets` is true, sets become lists, as they
    /// do when passed through JSON.
    pub fn outputs(&self, keeps_sets: bool) -> Option<Value> {
        let state = self.state.as_ref();
        let shapes = match &self.outputs {
            ReadableOutputs::Recorded => &state?.output_shapes,
            ReadableOutputs::Shapes(shapes) => shapes,
            ReadableOutputs::Planned(outputs) if keeps_sets => return Some(outputs.clone()),
            ReadableOutputs::Planned(outputs) => return Some(outputs.map_all(&mut set_to_list)),
        };
        Some(shapes.to_value(&state?.rows, keeps_sets))
    }
}

fn set_to_list(value: Value) -> Value {
    match value.data {
        ValueData::Set(_, elements) => ValueData::List(Type::Unknown, elements).into(),
        ValueData::Unknown(Type::Set(_)) => Value::unknown(),
        _ => value,
    }
}

impl PartialEq for ReadableState {
    fn eq(&self, other: &Self) -> bool {
        let has_same_state = match (&self.state, &other.state) {
            (Some(own), Some(other)) => own.is_same_version(other),
            (own, other) => own.is_none() && other.is_none(),
        };
        self.owner == other.owner
            && has_same_state
            && self.addresses == other.addresses
            && self.outputs == other.outputs
    }
}

impl fmt::Debug for ReadableState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the state of {}", self.owner)
    }
}

impl StackInput {
    /// Lists the addresses at which other stacks can read this stack's outputs and parameters, each
    /// with the state to read.
    pub fn list_exported_states(&self) -> impl Iterator<Item = (StateAddress, ReadableState)> {
        // Ignore assumed state. The base revision is analyzed without assumed outputs, so any
        // finding derived from one would look new.
        let state = self.real_state();
        let parameters = state.into_iter().flat_map(|state| {
            state.passed_values.iter().map(|(id, _)| {
                let readable = ReadableState {
                    owner: self.id,
                    state: Some(Arc::clone(state)),
                    addresses: None,
                    outputs: ReadableOutputs::Recorded,
                };
                (StateAddress::Parameter(id.clone()), readable)
            })
        });
        let state = state.filter(|state| !state.output_shapes.is_empty());
        let readable = (state.is_some() || self.address_outputs.is_some()).then(|| ReadableState {
            owner: self.id,
            state: state.cloned(),
            addresses: self.address_outputs.clone(),
            outputs: ReadableOutputs::Recorded,
        });
        let outputs = readable.into_iter().flat_map(|readable| {
            let addresses = self.find_state_address().into_iter();
            (addresses.chain(self.unit_address())).map(move |address| (address, readable.clone()))
        });
        outputs.chain(parameters)
    }
}
