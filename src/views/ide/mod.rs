//! The features of the language server, without its protocol: each takes a snapshot, a file and an
//! offset in bytes.

mod action;
#[cfg(test)]
mod call_tests;
mod completion;
mod definition;
mod elsewhere;
mod file_syntax;
mod github;
mod hierarchy;
mod hints;
mod hover;
mod key_cursor;
mod lens;
#[cfg(test)]
mod link_tests;
mod links;
mod namespace;
mod output_readers;
mod pasted_ids;
mod references;
mod remote_output;
mod rename;
mod scope_settings;
mod settings;
mod symbols;
mod target;
pub mod tree;
mod unit_paths;
#[cfg(test)]
mod use_tests;

pub(crate) use action::{OfferedFix, actions, fix_all};
pub(crate) use completion::{Completion, CompletionKind, completion};
pub(crate) use definition::{Definition, definition};
pub(crate) use hierarchy::{RelatedStack, owner_stacks, reader_stacks, stacks_at};
pub(crate) use hints::Hint;
pub use hints::hints;
pub use hover::hover;
pub(crate) use hover::{Hover, LinkBuilder};
pub use lens::lens;
pub(crate) use lens::lens_spans;
pub use links::links;
pub use references::references;
pub(crate) use references::victims_at;
pub use rename::{RenameRefusal, prepare_rename, rename};
pub use symbols::symbols;
pub(crate) use symbols::{FoundSymbol, MAX_SYMBOLS, SymbolKind};
pub(crate) use target::NavigationTarget;
