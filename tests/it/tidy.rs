//! Checks this repository's own files, including its manual, its layering and its dependencies.

mod advice;
mod dependencies;
mod docs;
mod examples;
mod file_sizes;
mod layers;
mod layout;
mod settings_reference;
mod words;
