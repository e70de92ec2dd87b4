//! The parts of a value that are the outputs of another state.
//!
//! For `{ net = data.terraform_remote_state.network.outputs }`, the *trace* says that the key `net`
//! has all outputs of that state. So a later `.net.vpc_id` is a read of the output `vpc_id`.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_inputs::project::StateAddress;
use gantrycd_language::eval::{KeyLookup, Value};

use crate::model::Uncertainty;

/// Further alternatives are dropped. They only serve navigation, and can multiply.
const MAX_ALTERNATIVES: usize = 256;

/// The object with all outputs of one state.
pub(super) struct RemoteOutputs {
    pub state: Arc<StateAddress>,
    /// Whether `state` has `*` for unknown parts.
    pub is_glob: bool,
    /// The values that the reader gets for missing outputs. Null if there are none.
    pub defaults: Value,
    /// The reason why the data source may have no instance, or may read another state.
    pub uncertainty: Option<Uncertainty>,
}

impl RemoteOutputs {
    pub(crate) fn may_have_default(&self, name: &str) -> bool {
        !self.defaults.is_null() && !matches!(self.defaults.get(name), KeyLookup::Absent)
    }
}

/// One output of a state, or all of them.
pub(super) type OutputPart = (Arc<StateAddress>, Option<ArcStr>);
pub(super) type OutputParts = BTreeSet<OutputPart>;

/// The position of [`RemoteOutputs`] in a value. Cheap to clone.
#[derive(Clone, Default)]
pub(super) enum OutputTrace {
    /// The value contains none, or they have escaped.
    #[default]
    Empty,
    Outputs(Rc<RemoteOutputs>),
    /// Only in a rehearsal: a value whose keys, at any depth, may come from these outputs.
    Derived(Rc<OutputParts>),
    /// An object or a list. The keys of a list are its indexes.
    Collection(Rc<BTreeMap<Arc<str>, OutputTrace>>),
    /// A collection with unknown keys. Each element may be this one.
    Repeated(Rc<OutputTrace>),
    /// One of these, or any other value. Never nested directly.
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

    /// The trace of a value that may also be `other`.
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

    /// The outputs that the value may be, or may have as an attribute or an element.
    pub(crate) fn contained_outputs(&self) -> Vec<Rc<RemoteOutputs>> {
        let elements = self.get(None);
        let traces = self.alternatives().iter().chain(elements.alternatives());
        let outputs = traces.filter_map(|trace| match trace {
            Self::Outputs(outputs) => Some(outputs.clone()),
            _ => None,
        });
        outputs.collect()
    }

    /// The outputs that decide whether the value has a key. `None` is any key.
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

    /// The outputs at any depth.
    pub(crate) fn all_parts(&self) -> OutputParts {
        let mut parts = OutputParts::new();
        let mut seen = BTreeSet::new();
        let mut pending: Vec<_> = self.alternatives().iter().collect();
        while let Some(trace) = pending.pop() {
            // Each local can contain the one before it twice.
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

    /// The elements that a splat visits, each with its index if that is certain.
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

    /// The attribute or element with a key. `None` is an unknown key.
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
