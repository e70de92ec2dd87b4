//! Tests for editor features such as hover and completion, called directly rather than through LSP.

mod action;
mod call_tests;
#[cfg(unix)]
mod completion;
mod definition;
mod github;
mod hierarchy;
mod hints;
mod hover;
mod lens;
mod link_tests;
mod links;
mod references;
mod remote_output;
mod scope_settings;
mod settings;
mod symbols;
mod tree;
mod use_tests;
