//! Describes replacements that we predict from the providers' tables of arguments that force
//! replacement, including those that cascade from another resource.
//!
//! For example, changing `cidr_block` replaces a VPC. Its subnets are then replaced because their
//! `vpc_id` changes, and they record the VPC as their [`CascadeOrigin`] so that messages can name
//! the root cause.

use gantrycd_base::text::quote;
use gantrycd_identity::Address;
use gantrycd_inputs::project::RowId;

/// Used instead of an argument path when the `lifecycle` block triggers the replacement.
pub(crate) const TRIGGER: &str = "replace_triggered_by";

/// Why the next apply replaces an object even though its name doesn't change.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Replacement {
    /// The path of the argument whose value changes, or [`TRIGGER`].
    pub argument: &'static str,
    /// The root cause, if the argument changes just because another resource does.
    pub origin: Option<CascadeOrigin>,
}

/// The resource that starts a chain of replacements.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CascadeOrigin {
    pub(crate) address: Address,
    pub(crate) event: OriginEvent,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum OriginEvent {
    /// An edit changes the given argument of the given row.
    Edited(RowId, &'static str),
    Tainted,
    Created,
}

/// Why the next apply might replace an object, when we can't be sure.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum ReplacementUncertainty {
    /// The argument's value is unknown in either the configuration or the state.
    Unknown(&'static str),
    /// The argument differs from the state, but that isn't enough to prove a replacement.
    Differs(&'static str),
}

impl Replacement {
    /// Returns the root cause's address if it is a newly created resource.
    pub fn new_origin(&self) -> Option<&Address> {
        let origin = self.origin.as_ref()?;
        (origin.event == OriginEvent::Created).then_some(&origin.address)
    }

    /// Describes the cause in a clause that can follow "because".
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
    /// Describes the uncertainty in a clause that can follow "because".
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
