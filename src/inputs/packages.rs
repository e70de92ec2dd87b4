//! Reads the remote modules that `refresh --modules` has downloaded to `.gantrycd/modules`, so that
//! stacks can be analyzed without running `terraform init`.
//!
//! A *package* is the content of one download: a repository, an archive, or one version of a
//! registry module. Packages are looked up by source and version alone, so they are shared by all
//! stacks and all revisions of a repository.
//!
//! They are kept separate from the workspace's files, because they never change and most of their
//! directories are never called as modules.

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
