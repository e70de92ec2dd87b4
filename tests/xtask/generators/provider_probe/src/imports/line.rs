//! Builds a resource type's entry in `imports.json`, which has one line per type.
//!
//! The entry lists the arguments that an import leaves *unread* (missing from the state), if the
//! next apply would therefore replace the object or overwrite a secret. This takes two steps:
//!
//! 1. [`Evidence`] raises a [`Suspicion`] for each argument that is probably unread. It draws on
//!    the provider's source and tests, on recordings of real imports (*runs*), and on the manual
//!    corrections in `import_hints.json` (*hints*).
//! 2. A *trial* plan with the real provider shows what damage each suspected argument would do.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use serde::Serialize;
use serde_json::Value as Json;

use super::evidence::{Evidence, RunResult, Suspicion};
use super::{hints, trial};
use crate::planner::Planner;
use crate::protocol::{Attribute, Block};
use crate::value;

/// How deep to follow nested blocks. Some firewall and dashboard schemas nest far deeper, and have
/// millions of paths.
const MAX_DEPTH: usize = 5;

/// One type's entry, which `ImportEffects` in `src/identity/import/effects.rs` reads.
#[derive(Default, PartialEq, Serialize)]
pub struct Line {
    /// The unread arguments that do damage, by path.
    #[serde(skip_serializing_if = "is_default")]
    pub unread: BTreeMap<String, Unread>,
    /// Arguments that would do damage if they were unread, with no evidence either way.
    #[serde(skip_serializing_if = "is_default")]
    unconfirmed: BTreeSet<String>,
    /// Whether we have a recording of a real import of this type.
    #[serde(skip_serializing_if = "is_default")]
    run: bool,
    /// The first provider version that accepts the type's import ID.
    #[serde(skip_serializing_if = "is_default")]
    pub since: Option<String>,
    /// Whether the type has a sensitive attribute that can't be configured, such as a generated
    /// key.
    #[serde(skip_serializing_if = "is_default")]
    generates_secret: bool,
}

/// An argument that an import doesn't read, in the format of `UnreadRule` in
/// `src/identity/import/effects.rs`.
#[derive(PartialEq, Serialize)]
pub struct Unread {
    /// What the next apply does: `replaces` or `overwrites`.
    effect: &'static str,
    /// The configured values that do no damage.
    #[serde(skip_serializing_if = "is_default")]
    imported: Vec<Json>,
    /// Whether the damage also occurs if the configuration omits the argument.
    #[serde(skip_serializing_if = "is_default")]
    omitted: bool,
    /// A boolean argument that must be enabled for the damage to occur.
    #[serde(skip_serializing_if = "is_default")]
    with: Option<String>,
    /// The `ignore_changes` entries that prevent the damage, unless the top-level name will do.
    #[serde(skip_serializing_if = "is_default")]
    ignore: Option<String>,
    /// Whether the damage is only possible, as opposed to confirmed.
    #[serde(skip_serializing_if = "is_default")]
    may: bool,
}

pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Walks one type's schema, and collects its arguments in a [`Line`].
pub struct LineBuilder<'a, 'planner> {
    evidence: &'a Evidence<'a>,
    planner: Planner<'planner>,
    /// The type's entry in `replaces.json`, which lists the arguments that force replacement.
    replacing: &'a Json,
    /// Whether the planner has already searched for a minimal configuration that the provider
    /// accepts. Only types that need a trial pay for that search.
    has_minimal_config: bool,
    line: Line,
}

impl<'a, 'planner> LineBuilder<'a, 'planner> {
    pub fn build(
        evidence: &'a Evidence<'a>,
        planner: Planner<'planner>,
        replacing: &'a Json,
    ) -> Result<Line> {
        let mut builder = Self {
            evidence,
            planner,
            replacing,
            has_minimal_config: false,
            line: Line::default(),
        };
        builder.line.run = evidence.runs.is_some();
        builder.visit_block(evidence.schema, "", None)?;
        Ok(builder.line)
    }

    /// Examines a block's arguments and nested blocks. `outer` is set if an import seems to omit an
    /// enclosing block, but adding that block does no damage by itself.
    fn visit_block(&mut self, block: &Block, path: &str, outer: Option<&Suspicion>) -> Result<()> {
        for attribute in &block.attributes {
            self.visit_attribute(attribute, &value::join(path, &attribute.name), outer)?;
        }
        if path.split('.').count() == MAX_DEPTH {
            return Ok(());
        }
        for nested in block.sequences() {
            let path = value::join(path, &nested.name);
            let own = self.evidence.suspicion(&path);
            // Tests often skip a whole block because of one secret inside it, which doesn't mean
            // that the block is unread.
            let own = own.filter(|it| it.covers_block);
            let suspicion = outer.or(own.as_ref());
            if let Some(suspicion) = suspicion
                && self.add_unread(&path, suspicion, outer.is_some())?
            {
                continue;
            }
            self.visit_block(&nested.block, &path, suspicion)?;
        }
        Ok(())
    }

    /// Adds an attribute to `unread` or `unconfirmed` if it belongs in either. See
    /// [`Self::visit_block`] for `outer`.
    fn visit_attribute(
        &mut self,
        attribute: &Attribute,
        path: &str,
        outer: Option<&Suspicion>,
    ) -> Result<()> {
        let (evidence, type_name) = (self.evidence, self.evidence.type_name);
        if !attribute.is_required && !attribute.is_optional {
            self.line.generates_secret |= attribute.is_sensitive;
            return Ok(());
        }
        // A write-only argument is never in the state. If it has a `_version` argument, that one is
        // examined instead.
        if attribute.is_write_only {
            if evidence
                .schema
                .attribute(&format!("{path}_version"))
                .is_none()
            {
                self.line.unconfirmed.insert(path.to_owned());
            }
            return Ok(());
        }
        // Some arguments only force replacement when they are first set, so being absent from
        // `replaces.json` doesn't rule one out.
        let own = evidence.suspicion(path);
        if let Some(suspicion) = own.as_ref().or(outer)
            && self.add_unread(path, suspicion, outer.is_some())?
        {
            return Ok(());
        }
        // `replaces.json` excludes maps and secrets, and only goes two blocks deep.
        let is_in_table = self.replacing.get(path).is_some();
        let is_excluded_from_table = attribute.is_sensitive
            || attribute.kind().is_none()
            || self.planner.configs.hints.secrets.contains(type_name, path);
        let is_too_deep = path.split('.').count() > 3;
        // A required argument in an optional block is effectively optional.
        let top_block = path
            .split('.')
            .next()
            .and_then(|it| evidence.schema.nested(it));
        let is_optional = attribute.is_optional || top_block.is_some_and(|it| it.min_items == 0);
        // Nothing shows this argument to be unread. It is unconfirmed if it forces replacement and
        // nothing shows it to be read either.
        if is_optional
            && (is_in_table || is_excluded_from_table && !is_too_deep)
            && !evidence.is_confirmed(path)
            && (is_in_table || self.run_trial(path, &Json::Null, None)?.replaces == Some(true))
        {
            self.line.unconfirmed.insert(path.to_owned());
        }
        Ok(())
    }

    /// Plans the argument against a state in which it has the value `recorded`. The result is
    /// inconclusive if the provider has crashed on this type.
    fn run_trial(
        &mut self,
        path: &str,
        recorded: &Json,
        with: Option<&str>,
    ) -> Result<trial::Trial> {
        if !self.has_minimal_config {
            self.has_minimal_config = true;
            self.planner.read_demands("")?;
            self.planner.complete_seed()?;
        }
        if self.planner.has_crashed() {
            return Ok(trial::Trial::default());
        }
        trial::run(&mut self.planner, path, recorded, with)
    }

    /// Adds a suspected argument or block to the entry if leaving it unread does damage, and
    /// returns whether it did. `lacks_block` says that the import omits the enclosing block too.
    fn add_unread(&mut self, path: &str, suspicion: &Suspicion, lacks_block: bool) -> Result<bool> {
        let (evidence, type_name) = (self.evidence, self.evidence.type_name);
        let hint = evidence.hints.find_unread(type_name, path);
        let with = hint.and_then(|it| it.with.clone());
        let trial = self.run_trial(path, &suspicion.recorded, with.as_deref())?;
        let any_run_shows = |result| evidence.runs(path).iter().any(|it| it.result == result);
        let versions_write_only_secret = evidence.is_write_only_version(path);
        // `ignore_changes` can't address something inside a block that is missing from the state.
        let mut ignore = ignore_entry(evidence.schema, path).filter(|_| !lacks_block);
        // A mere suspicion about a password doesn't justify ignoring the rest of its block.
        let is_password = hints::has_match(&evidence.hints.passwords, type_name, path)
            && evidence
                .schema
                .attribute(path)
                .is_some_and(|it| it.value_type != r#""bool""#)
            && (ignore.is_some() || lacks_block || !path.contains('.'));
        if let Some(other) = hint.and_then(|it| it.imported_as.as_ref()) {
            ignore = Some(format!("{path}, {other}"));
        }
        // The provider rejected every trial plan, so only the other evidence is left.
        let is_refused = trial.replaces.is_none();
        // Changing a write-only argument's version sends the secret again. Without a conclusive
        // trial or run, a hint or an entry in `replaces.json` still suggests a replacement.
        let (effect, is_proven) =
            if trial.replaces == Some(true) || any_run_shows(RunResult::Replaces) {
                ("replaces", true)
            } else if versions_write_only_secret || hint.is_some_and(|it| it.overwrites) {
                ("overwrites", !is_password)
            } else if is_password || any_run_shows(RunResult::Overwrites) {
                ("overwrites", false)
            } else if is_refused && (hint.is_some() || self.replacing.get(path).is_some()) {
                ("replaces", false)
            } else {
                return Ok(false);
            };
        let is_replacing = effect == "replaces";
        let is_omitted_in_run = evidence.harmful_runs(path).any(|it| it.written.is_null());
        // Keep the values that are harmless according to the trial or the hint, unless a recorded
        // import contradicts that.
        let mut imported = trial.harmless;
        imported.extend(hint.into_iter().flat_map(|it| it.imported.clone()));
        imported.retain(|it| {
            is_replacing && !evidence.harmful_runs(path).any(|run| run.written == *it)
        });
        let unread = Unread {
            effect,
            imported,
            omitted: is_replacing && (trial.replaces_if_omitted || is_omitted_in_run),
            with,
            ignore,
            may: !(suspicion.is_certain && is_proven),
        };
        let refusal = if is_refused { " refused" } else { "" };
        let text = serde_json::to_string(&unread)?;
        println!("{type_name}.{path} {text} {}{refusal}", suspicion.origin);
        self.line.unread.insert(path.to_owned(), unread);
        Ok(true)
    }
}

/// Converts `disk.size` to the `ignore_changes` entry `disk[0].size`. Returns `None` for a
/// top-level argument, or unless every enclosing block is a list of at most one element.
fn ignore_entry(schema: &Block, path: &str) -> Option<String> {
    let mut blocks = path
        .match_indices('.')
        .map(|(end, _)| schema.nested(&path[..end]));
    let are_single = blocks.all(|it| it.is_some_and(|it| it.is_list() && it.max_items == 1));
    (are_single && path.contains('.')).then(|| path.replace('.', "[0]."))
}
