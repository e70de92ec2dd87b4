//! The way from a source to the argument that gets its value.

use gantrycd_identity::InstanceKey;

#[derive(Clone, Default)]
pub(crate) struct Flow {
    /// The keys of the objects and lists that are written around the source, the outermost first.
    pub keys: Vec<InstanceKey>,
    /// The number of `keys` outside of the first expression that builds a new shape.
    reshaped_at: Option<usize>,
    /// Set if only a part of the source arrives, as in `split(",", a)[0]`. It has the known keys.
    pub selection: Option<Vec<InstanceKey>>,
    /// Whether the argument may get another value in its place.
    pub is_uncertain: bool,
}

impl Flow {
    /// The keys that lead to the source in the value of the argument, as far as they are known.
    pub(crate) fn position(&self) -> &[InstanceKey] {
        &self.keys[..self.reshaped_at.unwrap_or(self.keys.len())]
    }

    /// The way from an entry or an element. `None` stands for an unknown key.
    pub(super) fn below(&self, key: Option<InstanceKey>) -> Self {
        let mut flow = if key.is_some() {
            self.clone()
        } else {
            self.reshaped()
        };
        flow.keys.extend(key);
        // The selection may take another entry.
        flow.is_uncertain |= self.selection.is_some();
        flow
    }

    pub(super) fn reshaped(&self) -> Self {
        Self {
            reshaped_at: Some(self.position().len()),
            ..self.clone()
        }
    }

    pub(super) fn selected(&self, keys: &[InstanceKey]) -> Self {
        let mut flow = self.reshaped();
        flow.selection
            .get_or_insert_default()
            .extend_from_slice(keys);
        flow
    }

    pub(super) fn uncertain(&self) -> Self {
        Self {
            is_uncertain: true,
            ..self.clone()
        }
    }
}
