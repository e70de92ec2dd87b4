//! The remote modules that `refresh --modules` has stored below `.gantrycd/modules`.
//!
//! A package is everything that one download delivers: a repository, an archive, or one version in
//! a registry. The store finds it by source and version alone, so all stacks and all revisions of a
//! repository share it.
//!
//! Packages are no files of the workspace: they never change, and most of their directories are
//! never called.

mod directory;
mod package;
mod record;
pub(crate) mod source;
mod store;

pub(crate) use directory::StoredDirectory;
pub use package::{Package, PackageKey};
pub use record::{PACKAGE_DIRECTORY, PackageRecord, package_root};
pub use source::RemoteSource;
pub(crate) use source::{UnitSource, split_query};
pub use store::PackageStore;
pub(crate) use store::StoredCopy;
