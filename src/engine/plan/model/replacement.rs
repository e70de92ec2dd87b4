//! A replacement that the tables of the providers predict.
//!
//! For example, a new `cidr_block` replaces a VPC. Its subnets are replaced for their new `vpc_id`,
//! and have the VPC as the origin of this cascade.

use gantrycd_base::text::quote;
use gantrycd_identity::Address;
use gantrycd_inputs::project::RowId;

/// Stands in place of an argument if the `lifecycle` block asks for the replacement.
pub(crate) const TRIGGER: &str = "replace_triggered_by";

/// The reason why the next apply replaces an object whose name stays.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Replacement {
    /// The path of the argument that gets a new value, or [`TRIGGER`].
    pub argument: &'static str,
    /// Set if the argument only follows another resource.
    pub origin: Option<CascadeOrigin>,
}

/// The first resource in a chain of replacements.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CascadeOrigin {
    pub(crate) address: Address,
    pub(crate) event: OriginEvent,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum OriginEvent {
    /// This argument of this row changes.
    Edited(RowId, &'static str),
    Tainted,
    Created,
}

/// The sign that the next apply may replace an object.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum ReplacementUncertainty {
    /// The configured or the recorded value of this argument is unknown.
    Unknown(&'static str),
    /// This argument has another value than the state, but that proves no replacement.
    Differs(&'static str),
}

impl Replacement {
    /// The new resource whose id replaces the object.
    pub fn new_origin(&self) -> Option<&Address> {
        let origin = self.origin.as_ref()?;
        (origin.event == OriginEvent::Created).then_some(&origin.address)
    }

    /// Describes the cause in a clause after "because".
    pub(crate) fn describe(&self) -> String {
        let argument = self.argument;
        let Some(CascadeOrigin { address, event }) = &self.origin else {
            return format!("`{argument}` changes");
        };
        let address = quote(address);
        let first = match event {
            OriginEvent::Edited(_, edited) => format!("`{edited}` changes in {address}"),
            OriginEvent::Tainted => format!("{address} is tainted"),
            OriginEvent::Created => format!("{address} is new"),
        };
        match argument {
            TRIGGER => format!("{first}, which triggers `{TRIGGER}`"),
            _ => format!("{first}, which changes `{argument}`"),
        }
    }
}

impl ReplacementUncertainty {
    /// Describes the doubt in a clause after "because".
    pub fn describe(self) -> String {
        match self {
            Self::Unknown(TRIGGER) => format!("a resource in `{TRIGGER}` may change"),
            Self::Unknown(argument) => {
                format!("`{argument}` may differ from the value in the state")
            }
            Self::Differs(argument) => format!("`{argument}` differs from the value in the state"),
        }
    }
}
