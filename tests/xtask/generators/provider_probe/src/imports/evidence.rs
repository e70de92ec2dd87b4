//! Decides whether importing a resource leaves one of its arguments *unread*, meaning that the
//! state lacks the real value afterward, and how certain that is.
//!
//! The evidence consists of the manual corrections in `import_hints.json` (*hints*), recorded
//! imports against an AWS emulator (*runs*), and the provider's source code and acceptance tests.
//! Arguments are identified by dotted paths such as `boot_disk.size`.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value as Json;

use super::acceptance::ImportTests;
use super::hints::{self, ImportHints};
use super::reading::{ImportCode, Reading};
use crate::protocol::Block;
use crate::value;

/// One type's recorded imports from `import_effects.json`, by argument path.
pub type Runs = BTreeMap<String, RunList>;

/// An argument's runs. The recording omits the list brackets if there is only one.
#[derive(Deserialize)]
#[serde(untagged)]
pub enum RunList {
    Several(Vec<Run>),
    One(Run),
}

/// What happened to one argument in a recorded import.
#[derive(Deserialize)]
pub struct Run {
    pub result: RunResult,
    /// The configured value, or null if the argument was omitted.
    #[serde(default)]
    pub written: Json,
    /// The value in the state after the import.
    #[serde(default)]
    pub imported: Json,
}

/// What the first apply after a recorded import would do because of an argument.
#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunResult {
    /// Nothing, because the import read the argument.
    Read,
    /// It replaces the object.
    Replaces,
    /// It writes a secret again.
    Overwrites,
    /// The same change is planned without an import, so it is the emulator's fault and proves
    /// nothing.
    Emulator,
}

/// Everything that we know about importing one resource type.
pub struct Evidence<'a> {
    pub type_name: &'a str,
    pub schema: &'a Block,
    pub hints: &'a ImportHints,
    /// The type's recorded imports, if there are any.
    pub runs: Option<&'a Runs>,
    /// What the provider's Go code sets during an import.
    pub code: Option<&'a ImportCode>,
    /// The arguments that the provider's acceptance tests verify or skip after an import.
    pub tests: Option<&'a ImportTests>,
    /// Whether the source checkout is at the pinned provider version.
    pub is_current: bool,
}

/// A conclusion that an import probably doesn't read an argument.
pub struct Suspicion {
    /// The value that the state contains after an import.
    pub recorded: Json,
    /// Whether the evidence is conclusive. If it isn't, users get a warning instead of an error.
    pub is_certain: bool,
    /// For a block, whether the import omits the entire block rather than part of it.
    pub covers_block: bool,
    /// A summary of the evidence, for the log.
    pub origin: String,
}

impl Evidence<'_> {
    pub fn runs(&self, path: &str) -> &[Run] {
        match self.runs.and_then(|runs| runs.get(path)) {
            Some(RunList::Several(runs)) => runs,
            Some(RunList::One(run)) => std::slice::from_ref(run),
            None => &[],
        }
    }

    /// Returns the recorded imports in which this argument forced replacement or overwrote a
    /// secret.
    pub fn harmful_runs(&self, path: &str) -> impl Iterator<Item = &Run> {
        let harms = [RunResult::Replaces, RunResult::Overwrites];
        let runs = self.runs(path).iter();
        // A string that was imported but never configured comes from another argument, as when
        // `user_data_base64` is imported into `user_data`.
        let is_side_effect = |run: &Run| run.written.is_null() && run.imported.is_string();
        runs.filter(move |run| harms.contains(&run.result) && !is_side_effect(run))
    }

    /// Whether an argument is known to be safe, because a recorded import or an acceptance test
    /// read it, it is part of the import ID, or a hint says so.
    pub fn is_confirmed(&self, path: &str) -> bool {
        self.is_read_in_run(path)
            || self.is_verified(path) && !self.is_skipped(path)
            || self.code.is_some_and(|it| it.id_parts.contains(path))
            || hints::has_match(&self.hints.id_parts, self.type_name, path)
            || hints::has_match(&self.hints.harmless, self.type_name, path)
    }

    /// Whether this is the version number of a write-only argument. Changing it makes the provider
    /// send the write-only value again.
    pub fn is_write_only_version(&self, path: &str) -> bool {
        let secret = path
            .strip_suffix("_version")
            .and_then(|it| self.schema.attribute(it));
        secret.is_some_and(|it| it.is_write_only)
    }

    /// Whether a recorded import read a non-empty value for the argument.
    fn is_read_in_run(&self, path: &str) -> bool {
        let mut runs = self.runs(path).iter();
        runs.any(|run| run.result == RunResult::Read && !value::is_empty(&run.written))
    }

    /// Whether an acceptance test sets the argument and compares it after an import.
    fn is_verified(&self, path: &str) -> bool {
        self.tests.is_some_and(|it| it.verified.contains(path))
    }

    /// Whether an acceptance test excludes the argument from its comparison after an import, which
    /// suggests that the import doesn't read it.
    fn is_skipped(&self, path: &str) -> bool {
        self.tests.is_some_and(|it| it.skipped.contains(path))
    }

    /// Returns how the provider's source code populates the argument during an import.
    fn reading(&self, path: &str) -> Reading {
        let (Some(code), Some(block)) = (self.code, self.schema.block(value::split(path).0)) else {
            return Reading::Unclear;
        };
        let siblings = Vec::from_iter(block.attributes.iter().map(|it| it.name.as_str()));
        code.reading(path, &siblings)
    }

    /// Whether the source or the tests suggest that an import does not read the argument.
    fn looks_unread(&self, path: &str, reading: &Reading) -> bool {
        let (is_skipped, is_verified) = (self.is_skipped(path), self.is_verified(path));
        let is_secret = self
            .schema
            .attribute(path)
            .is_some_and(|it| it.is_sensitive);
        match reading {
            // The code copies the value from the prior state, which is empty during an import.
            Reading::Copied => true,
            // The code seems not to read it. Trust that unless the tests always verify it.
            Reading::Never | Reading::Constant(_) => is_skipped || !is_verified,
            // The code is inconclusive, so suspect skipped arguments and unverified secrets.
            Reading::Mixed | Reading::Unclear => is_skipped || is_secret && !is_verified,
            // Google's generated tests skip every reference to another object, so a skip only means
            // something for a secret.
            Reading::Read if self.type_name.starts_with("google_") => is_skipped && is_secret,
            // The code sets the value, so only a test that skips it can raise a doubt.
            Reading::Read => is_skipped && (is_secret || !is_verified),
        }
    }

    /// Weighs all the evidence, and returns `None` if nothing suggests that an import fails to read
    /// the argument.
    pub fn suspicion(&self, path: &str) -> Option<Suspicion> {
        let reading = self.reading(path);
        let harmful_run = self.harmful_runs(path).next();
        let (is_skipped, is_verified) = (self.is_skipped(path), self.is_verified(path));
        let hint = self.hints.find_unread(self.type_name, path);
        let is_unread_in_source =
            !matches!(reading, Reading::Read | Reading::Mixed | Reading::Unclear);
        let is_version = self.is_write_only_version(path);
        let is_certain = if let Some(hint) = hint {
            // A hint is conclusive unless its `may` flag says that the damage is only possible.
            !hint.may
        } else if is_version {
            // The version number only exists in the configuration, so no import can read it.
            true
        } else if harmful_run.is_some() {
            // The emulator may omit a value that the real cloud returns, so the source or the tests
            // must agree.
            is_unread_in_source || is_skipped && reading != Reading::Read
        } else if self.looks_unread(path, &reading) && !self.is_read_in_run(path) {
            // Without a run, only the source of the pinned version can be conclusive.
            let is_conclusive = is_unread_in_source && is_skipped || reading == Reading::Copied;
            is_conclusive && self.is_current && !is_verified
        } else {
            return None;
        };
        if hint.is_none() && hints::has_match(&self.hints.harmless, self.type_name, path) {
            return None;
        }
        // Work out what the state contains after the import. Null means that the value is missing.
        let recorded = match (hint, harmful_run, &reading) {
            (Some(hint), ..) if !hint.recorded.is_null() => hint.recorded.clone(),
            (_, Some(run), _) if run.imported.is_boolean() => run.imported.clone(),
            (None, None, Reading::Constant(constant)) => constant.clone(),
            _ => Json::Null,
        };
        let origins = [
            (" hint", hint.is_some()),
            (" run", harmful_run.is_some()),
            (" skipped", is_skipped),
            (" verified", is_verified),
        ];
        let origins = String::from_iter(origins.iter().filter(|it| it.1).map(|it| it.0));
        Some(Suspicion {
            recorded,
            is_certain,
            covers_block: hint.is_some() || harmful_run.is_some() || is_unread_in_source,
            origin: format!("{reading:?}{origins}"),
        })
    }
}
