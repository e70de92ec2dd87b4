//! How strong the evidence is that one stack uses an object of another.

use serde::{Deserialize, Serialize};

/// The evidence that a stack needs an object.
#[derive(
    Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize,
)]
pub enum Confidence {
    /// It has the id of the object, or a rule shows the use.
    #[default]
    Proven,
    /// It has the name of the object, in an attribute that points to its type.
    Named,
    Possible(Ambiguity),
}

impl Confidence {
    /// The stable name in JSON output.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Proven => "proven",
            Self::Named => "named",
            Self::Possible(_) => "possible",
        }
    }

    pub fn is_possible(self) -> bool {
        matches!(self, Self::Possible(_))
    }

    /// Whether the text is equal, but its attribute or its parent does not fit the object.
    pub(crate) fn is_only_equal(self) -> bool {
        matches!(
            self,
            Self::Possible(Ambiguity::OnlyText | Ambiguity::OtherParent)
        )
    }

    pub fn verb(self) -> &'static str {
        if self.is_possible() {
            "may use"
        } else {
            "uses"
        }
    }

    /// The end of a sentence about a use, such as `in vpc_id`.
    pub fn describe_place(self, attribute: &str) -> String {
        match self {
            Self::Named if attribute.trim_matches('`') == "name" => "by name".to_owned(),
            Self::Named => format!("by name in {attribute}"),
            Self::Proven | Self::Possible(_) => format!("in {attribute}"),
        }
    }
}

/// The reason why an equal name may mean another object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Ambiguity {
    UnknownScope,
    /// The name is unique only within a parent, which the user does not name.
    OtherParent,
    SeveralObjects,
    /// Both have the same expression of unknown values.
    UnknownValues,
    /// The attribute does not point to the type of the object.
    OnlyText,
}
