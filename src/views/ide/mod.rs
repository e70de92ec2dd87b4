//! The features of the language server, without its protocol: each takes a snapshot, a file and an
//! offset in bytes.

mod action;
mod completion;
mod definition;
mod elsewhere;
mod github;
mod hierarchy;
mod hints;
mod hover;
mod lens;
mod links;
mod output_readers;
mod references;
mod remote_output;
mod settings;
mod symbols;
mod target;
pub mod tree;

pub use action::{OfferedFix, actions, fix_all};
pub use completion::{Completion, CompletionKind, completion};
pub use definition::{Definition, definition};
pub use hierarchy::{RelatedStack, owner_stacks, reader_stacks, stacks_at};
pub use hints::{Hint, hints};
pub use hover::{Hover, LinkBuilder, hover};
pub use lens::{Lens, lens, lens_spans};
pub use links::{ArnLink, links};
pub use references::references;
pub use symbols::{FoundSymbol, MAX_SYMBOLS, Rank, SymbolKind, SymbolMatch, symbols};
pub use target::NavigationTarget;
