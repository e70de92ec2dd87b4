//! Decides the harm that a change of one stack does to another stack.

use serde::{Deserialize, Serialize};

/// The result of one stack's apply for another stack. Ordered from the mildest to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Harm {
    /// Each apply overwrites the changes of the other stack.
    Overwrites,
    /// The apply fails, because the object of the other stack exists.
    Fails,
    /// The stack starts to manage the object of the other stack.
    TakesOver,
    /// The other stack no longer finds an object or an output that it reads.
    Breaks,
    /// The object of the other stack gets another name.
    Renames,
    /// The object of the other stack is destroyed.
    Destroys,
}

impl Harm {
    /// The name in JSON output and in baselines.
    pub fn as_str(self) -> &'static str {
        match self {
            Harm::Overwrites => "overwrites",
            Harm::Fails => "fails",
            Harm::TakesOver => "takes-over",
            Harm::Breaks => "breaks",
            Harm::Renames => "renames",
            Harm::Destroys => "destroys",
        }
    }

    /// Whether the other stack loses an object that it manages.
    pub fn is_loss(self) -> bool {
        matches!(self, Harm::Renames | Harm::Destroys)
    }
}
