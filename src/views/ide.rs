//! Editor features such as hover, completion and go to definition, independent of LSP types.
//!
//! Most entry points take a `Snapshot` (the analyzed configuration and state of every stack), a
//! file and a byte offset, and return plain data. The `lsp` crate converts requests and results to
//! and from the protocol.

pub(crate) mod action;
mod completion;
pub(crate) mod definition;
mod elsewhere;
mod file_syntax;
mod github;
mod hierarchy;
pub(crate) mod hints;
mod hover;
mod key_cursor;
mod lens;
pub(crate) mod links;
mod namespace;
mod output_readers;
mod pasted_ids;
mod references;
mod remote_output;
mod scope_settings;
mod settings;
pub(crate) mod symbols;
mod target;
pub mod tree;
mod unit_paths;

pub use action::{OfferedFix, actions, fix_all, ignore_unreached, select_anchors, select_problems};
pub use completion::{Completion, CompletionKind, completes_from_other_stacks, completion};
pub(crate) use definition::Definition;
pub use definition::definition;
pub use file_syntax::{ArgumentKind, read_body};
pub use hierarchy::{RelatedStack, owner_stacks, reader_stacks, stacks_at};
pub use hints::{Hint, hints};
pub use hover::{
    HOVER_HEIGHT, Hover, LinkBuilder, StateHints, hover, measure_height, resource_hover,
    stacks_in_hover, value_hover,
};
pub use lens::{join_lens_titles, lens, lens_spans};
pub use links::links;
pub use namespace::{Namespace, list_declarations};
pub use references::{consumers_at, references};
pub use remote_output::reads_at;
pub use symbols::{FoundSymbol, MAX_SYMBOLS, SymbolKind, SymbolMatch, symbols};
pub use target::NavigationTarget;
