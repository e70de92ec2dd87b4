//! Resolves a `module` block to the module it calls. That can be a local directory, a copy that
//! `terraform init` installed in `.terraform/modules`, or a package that `refresh --modules`
//! downloaded.
//!
//! A remote module may be available from both of the last two, and either may be stale. We pick the
//! copy most likely to match the next apply, and mark it as outdated if it may not.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use crate::config::Module;
use crate::packages::{PackageStore, StoredCopy};
use crate::project::loading::manifest::Manifest;

use super::computed_calls::ModuleRequest;
use super::module_sources::source_directory;

/// The places in which one stack's module calls are looked up.
pub(crate) struct AvailableModules<'a> {
    /// The workspace's own modules and those installed by `init`, keyed by directory.
    pub modules: &'a HashMap<Arc<Path>, Arc<Module>>,
    pub manifest: Option<&'a Manifest>,
    pub packages: &'a PackageStore,
}

/// The module that a call resolves to.
#[derive(Clone, Copy)]
pub(super) struct CalledModule<'a> {
    pub(super) module: &'a Arc<Module>,
    /// Whether the next `init` may install a different module than this one.
    pub(super) is_outdated: bool,
    /// The download time, if this is a downloaded copy of a branch or version range.
    pub(super) current_at: Option<SystemTime>,
}

impl<'a> AvailableModules<'a> {
    /// Finds the local, installed or downloaded module for a call. `call_path` returns the names of
    /// the module calls leading here from the root module, joined with dots.
    pub(super) fn find(
        &self,
        caller: &Module,
        request: &ModuleRequest,
        call_path: impl FnOnce() -> String,
    ) -> Option<CalledModule<'a>> {
        let source = request.source.as_deref();
        let version = request.version.as_deref();
        let find_installed = || self.manifest?.find(&call_path());
        if let Some(directory) = source.and_then(|it| source_directory(caller, it)) {
            // If the source is a guess, only trust it if the last `init` resolved the call to the
            // same directory.
            let is_outdated =
                request.is_guess && find_installed().is_none_or(|it| it.directory != directory);
            return self.find_in_directory(&directory, is_outdated);
        }
        let entry = find_installed();
        let installed = entry.and_then(|entry| {
            let is_outdated = request.is_unknown || entry.is_outdated_for(source, version);
            self.find_in_directory(&entry.directory, is_outdated)
        });
        let stored = self.find_stored(request);
        // A branch, version range or moved tag resolves to different files over time, so prefer the
        // newer copy.
        let times = stored.zip(entry.and_then(|it| it.installed_at));
        let is_stored_newer =
            times.is_some_and(|(copy, installed_at)| copy.fetched_at > installed_at);
        if installed.is_some_and(|it| !it.is_outdated) && (request.is_guess || !is_stored_newer) {
            return installed;
        }
        let stored = stored.and_then(|copy| {
            Some(CalledModule {
                module: copy.directory.module()?,
                is_outdated: request.is_guess,
                current_at: copy.current_at,
            })
        });
        stored.or(installed)
    }

    fn find_in_directory(&self, directory: &Path, is_outdated: bool) -> Option<CalledModule<'a>> {
        let stored = self.packages.module(directory);
        Some(CalledModule {
            module: stored.or_else(|| self.modules.get(directory))?,
            is_outdated,
            current_at: None,
        })
    }

    fn find_stored(&self, request: &ModuleRequest) -> Option<StoredCopy<'a>> {
        if request.is_unknown {
            return None;
        }
        let source = request.source.as_deref()?;
        self.packages.find_call(source, request.version.as_deref())
    }
}
