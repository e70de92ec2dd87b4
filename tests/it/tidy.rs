//! The repository's own files: its manual, its layers and its dependencies.

mod advice;
mod dependencies;
mod docs;
mod examples;
mod layers;
mod layout;
mod settings_reference;
mod words;
