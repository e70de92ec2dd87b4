//! Rates the evidence that one stack uses another stack's object.
//!
//! A full ARN in an argument is proof, `role = "worker"` very likely means the IAM role with that
//! name, and the same string in an unrelated attribute may be a coincidence. The rating affects how
//! a finding is worded and how severe it is.

use serde::{Deserialize, Serialize};

/// How strong the evidence is that a stack uses an object, ordered from strongest to weakest.
#[derive(
    Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize,
)]
pub enum Confidence {
    /// The consumer contains the object's ID, or an explicit rule establishes the use.
    #[default]
    Proven,
    /// The consumer contains the object's name, in an attribute that refers to objects of that
    /// type.
    Named,
    /// The match is ambiguous, but the consumer loses whichever object it is likely to mean. Only
    /// the comparison with a base revision makes this assumption.
    Assumed(Ambiguity),
    Possible(Ambiguity),
}

impl Confidence {
    /// Rates a match that is ambiguous for `reason`.
    pub fn uncertain(reason: Ambiguity, is_assumed: bool) -> Self {
        if is_assumed {
            Self::Assumed(reason)
        } else {
            Self::Possible(reason)
        }
    }

    /// Returns the stable name used in JSON output.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Proven => "proven",
            Self::Named => "named",
            Self::Assumed(_) | Self::Possible(_) => "possible",
        }
    }

    pub fn is_possible(self) -> bool {
        matches!(self, Self::Possible(_))
    }

    /// Whether the strings merely happen to match, while the attribute or the parent doesn't fit
    /// the object.
    pub(crate) fn is_coincidental_match(self) -> bool {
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

    /// Describes where the use occurs, as the end of a sentence such as "in vpc_id" or "by name in
    /// role".
    pub fn describe_attribute_use(self, attribute: &str) -> String {
        match self {
            Self::Named if attribute.trim_matches('`') == "name" => "by name".to_owned(),
            Self::Named => format!("by name in {attribute}"),
            Self::Proven | Self::Assumed(_) | Self::Possible(_) => format!("in {attribute}"),
        }
    }
}

/// Why a matching name or state key may refer to something else.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Ambiguity {
    UnknownScope,
    /// The name is only unique within a parent object, and the consumer doesn't name that parent.
    OtherParent,
    SeveralObjects,
    /// The match rests on an assumption about unknown values, as when both stacks build the name
    /// from the same unset variable.
    UnknownValues,
    /// The string matches, but the attribute isn't known to refer to objects of this type.
    OnlyText,
    /// The name matches, but the owner's module or instances are unknown, so it may not manage any
    /// such object.
    UnknownObject,
    /// The consumer reads an output, but part of its state address or the owner's is unknown.
    UnknownState,
}

/// How certain it is that a consumer is affected, ordered from least to most certain. This alone
/// decides whether a finding can be an error, a warning or just a note.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Certainty {
    Possible,
    /// The consumer is affected unless an assumption is wrong, or something unknown intervenes.
    Likely,
    Certain,
}
