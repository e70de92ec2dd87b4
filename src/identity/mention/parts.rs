//! The parts of an object that have an id of their own, and that an update can remove.

use gantrycd_language::eval::Value;
use serde::Deserialize;

use super::{IdHash, NameForm, OwnName, hash_whole_id};

/// One element of `parts` in `types.json`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, untagged)]
pub enum ObjectPart {
    /// It exists while an argument is true, and an attribute has its id.
    Switched { switch: Box<str>, id: Box<str> },
    /// Each nested block is one part. Its id is that of the object, a separator and its name.
    Named {
        names: Box<str>,
        separator: Box<str>,
    },
}

impl ObjectPart {
    /// The argument that decides which parts exist.
    pub fn argument(&self) -> &str {
        match self {
            Self::Switched { switch: path, .. } | Self::Named { names: path, .. } => path,
        }
    }

    /// The attribute that the state reader needs.
    pub fn attribute(&self) -> &str {
        match self {
            Self::Switched { id: path, .. } | Self::Named { names: path, .. } => path,
        }
    }

    /// The id of one recorded part. `text` is a value of [`Self::attribute`].
    pub fn read(&self, object_id: &str, text: &str) -> Option<OwnName> {
        Some(OwnName {
            id: self.hash(object_id, text)?,
            path: self.argument().into(),
            form: NameForm::Generated,
            parent: None,
        })
    }

    fn hash(&self, object_id: &str, text: &str) -> Option<IdHash> {
        match self {
            Self::Switched { .. } => hash_whole_id(text),
            Self::Named { separator, .. } => {
                hash_whole_id(&[object_id, &**separator, text].concat())
            }
        }
    }

    /// Whether the value of the top-level argument certainly leaves no part with this id.
    pub fn is_removed(&self, object_id: &str, part: IdHash, value: &Value) -> bool {
        let Self::Named { names, .. } = self else {
            return value.is_null() || value.as_bool() == Some(false);
        };
        let key = names.rsplit('.').next().unwrap_or(names);
        let is_other = |block: &Value| match block.entry_value(key).and_then(Value::as_text) {
            Some(name) => self.hash(object_id, name) != Some(part),
            None => false,
        };
        // Without any block, separate resources may manage the parts.
        value.is_known() && !value.elements().is_empty() && value.elements().iter().all(is_other)
    }
}
