//! Defines [`OutputTrace`], which records where another state's outputs are nested inside a value.
//! This lets us recognize a reference to an output even after it has passed through locals and
//! modules.
//!
//! For `{ net = data.terraform_remote_state.network.outputs
//! }`, the trace says that the key `net` holds all outputs of that state. A later `.net.vpc_id` is therefore a read of the output `vpc_id`.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_inputs::project::StateAddress;
use gantrycd_language::eval::{KeyLookup, Value};

use crate::model::Uncertainty;

/// The maximum number of alternatives in a trace. They can multiply quickly and are only used for
/// navigation, so the rest are dropped.
const MAX_ALTERNATIVES: usize = 256;

/// The `outputs` object of one remote state.
pub(super) struct RemoteOutputs {
    pub state: Arc<StateAddress>,
    /// Whether `state` contains `*` for unknown parts.
    pub is_glob: bool,
    /// The data source's `defaults`, which substitute for missing outputs. Null if there are none.
    pub defaults: Value,
    /// Why the data source may have no instances, or may read a different state.
    pub uncertainty: Option<Uncertainty>,
}

impl RemoteOutputs {
    pub(crate) fn may_have_default(&self, name: &str) -> bool {
        !self.defaults.is_null() && !matches!(self.defaults.get(name), KeyLookup::Absent)
    }
}

/// One named output of a state, or all of its outputs if the name is `None`.
pub(super) type OutputPart = (Arc<StateAddress>, Option<ArcStr>);
pub(super) type OutputParts = BTreeSet<OutputPart>;

/// Describes where [`RemoteOutputs`] occur within a value. Cheap to clone.
#[derive(Clone, Default)]
pub(super) enum OutputTrace {
    /// The value contains no `outputs` object, or we have stopped following it.
    #[default]
    Empty,
    Outputs(Rc<RemoteOutputs>),
    /// A value whose keys, at any depth, may come from these outputs. Only used during a
    /// simulation.
    Derived(Rc<OutputParts>),
    /// An object, or a list whose indices serve as the keys.
    Collection(Rc<BTreeMap<Arc<str>, OutputTrace>>),
    /// A collection with unknown keys, in which any element may have this trace.
    Repeated(Rc<OutputTrace>),
    /// The value matches one of these traces, or none of them. Never directly contains another
    /// `Uncertain`.
    Uncertain(Rc<[OutputTrace]>),
}

impl OutputTrace {
    pub(crate) fn object<K: Into<Arc<str>>>(
        entries: impl IntoIterator<Item = (K, OutputTrace)>,
    ) -> Self {
        let entries = entries.into_iter().map(|(key, trace)| (key.into(), trace));
        let mut entries: BTreeMap<_, _> = entries.collect();
        entries.retain(|_, trace| !trace.is_empty());
        if entries.is_empty() {
            Self::Empty
        } else {
            Self::Collection(entries.into())
        }
    }

    pub(crate) fn list(elements: impl IntoIterator<Item = OutputTrace>) -> Self {
        let elements = elements.into_iter().enumerate();
        Self::object(elements.map(|(index, trace)| (index.to_string(), trace)))
    }

    pub(crate) fn repeated(element: OutputTrace) -> Self {
        if element.is_empty() {
            Self::Empty
        } else {
            Self::Repeated(element.into())
        }
    }

    pub(crate) fn uncertain(traces: impl IntoIterator<Item = OutputTrace>) -> Self {
        let all = traces
            .into_iter()
            .flat_map(|trace| trace.alternatives().to_vec());
        let all: Vec<_> = all.take(MAX_ALTERNATIVES).collect();
        if all.is_empty() {
            Self::Empty
        } else {
            Self::Uncertain(all.into())
        }
    }

    /// Returns the trace of a value that may be either `self` or `other`.
    pub(crate) fn or(self, other: Self) -> Self {
        if other.is_empty() {
            self
        } else {
            Self::uncertain([self, other])
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        matches!(self, Self::Empty)
    }

    pub(crate) fn alternatives(&self) -> &[OutputTrace] {
        match self {
            Self::Empty => &[],
            Self::Uncertain(traces) => traces,
            _ => std::slice::from_ref(self),
        }
    }

    /// Returns the `outputs` objects that the value may be, or may directly contain as an attribute
    /// or element.
    pub(crate) fn contained_outputs(&self) -> Vec<Rc<RemoteOutputs>> {
        let elements = self.get(None);
        let traces = self.alternatives().iter().chain(elements.alternatives());
        let outputs = traces.filter_map(|trace| match trace {
            Self::Outputs(outputs) => Some(outputs.clone()),
            _ => None,
        });
        outputs.collect()
    }

    /// Returns the outputs that determine whether the value has `key`. `None` stands for any key.
    pub(crate) fn own_parts(&self, key: Option<&str>) -> OutputParts {
        let mut parts = OutputParts::new();
        for trace in self.alternatives() {
            match trace {
                Self::Outputs(outputs) if !outputs.is_glob => {
                    _ = parts.insert((outputs.state.clone(), key.map(ArcStr::from)))
                }
                Self::Derived(derived) => parts.extend(derived.iter().cloned()),
                _ => {}
            }
        }
        parts
    }

    /// Returns the outputs that the value contains at any depth.
    pub(crate) fn all_parts(&self) -> OutputParts {
        let mut parts = OutputParts::new();
        let mut seen = BTreeSet::new();
        let mut pending: Vec<_> = self.alternatives().iter().collect();
        while let Some(trace) = pending.pop() {
            // Visit shared traces only once. If each local contains the previous one twice, the
            // walk would otherwise be exponential.
            if !seen.insert(std::ptr::from_ref(trace)) {
                continue;
            }
            match trace {
                Self::Collection(entries) => pending.extend(entries.values()),
                Self::Repeated(element) => pending.push(element),
                Self::Uncertain(traces) => pending.extend(traces.iter()),
                _ => parts.extend(trace.own_parts(None)),
            }
        }
        parts
    }

    /// Returns the elements that a splat visits, each with its index if known.
    pub(crate) fn splat_elements(&self) -> Vec<(Option<Arc<str>>, OutputTrace)> {
        match self {
            Self::Collection(entries) if entries.contains_key("0") => entries
                .iter()
                .map(|(index, element)| (Some(index.clone()), element.clone()))
                .collect(),
            // A splat wraps an object in a list.
            Self::Collection(_) | Self::Outputs(_) => vec![(Some("0".into()), self.clone())],
            Self::Empty | Self::Repeated(_) | Self::Derived(_) => vec![(None, self.get(None))],
            Self::Uncertain(_) => vec![(None, Self::uncertain([self.get(None), self.clone()]))],
        }
    }

    /// Returns the trace of the attribute or element at `key`. `None` stands for an unknown key.
    pub(crate) fn get(&self, key: Option<&str>) -> OutputTrace {
        match (self, key) {
            (Self::Empty | Self::Outputs(_), _) => Self::Empty,
            (Self::Derived(_), _) => self.clone(),
            (Self::Collection(entries), Some(key)) => entries.get(key).cloned().unwrap_or_default(),
            (Self::Collection(entries), None) => Self::uncertain(entries.values().cloned()),
            (Self::Repeated(element), _) => Self::uncertain([OutputTrace::clone(element)]),
            (Self::Uncertain(traces), _) => {
                Self::uncertain(traces.iter().map(|trace| trace.get(key)))
            }
        }
    }
}
