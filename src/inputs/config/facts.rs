//! Extracts the values that the analysis needs from every module: its backend, provider
//! requirements and aliases, and the sources of its module calls.
//!
//! Parsed block bodies are dropped to save memory, so these facts are read once, when the `Module`
//! is built, instead of being reparsed on each use.

use std::collections::BTreeMap;

use arcstr::ArcStr;
use gantrycd_language::syntax::{EntryExpression, Expression, ExpressionKind};
use rustc_hash::FxHashSet;

use super::{
    Alias, Backend, BlockRef, ComputedSource, MergedBlock, Module, NamedBlocks, StaticScope,
};

/// The frequently needed values from a module's `terraform`, `provider` and `module` blocks.
#[derive(Default, Debug)]
pub(super) struct ModuleFacts {
    /// The alias of each `provider` block, in the same order as `Module::providers`.
    pub(super) aliases: Vec<Alias>,
    pub(super) backend: Option<Backend>,
    /// The provider sources in `required_providers`, by local name, with `None` for a source that
    /// isn't a literal.
    pub(super) provider_sources: BTreeMap<Box<str>, Option<Box<str>>>,
    /// Whether `provider_sources` is complete, meaning that no `terraform` or `required_providers`
    /// block has a syntax error.
    pub(super) has_all_sources: bool,
    /// The literal version constraints in `required_providers`, by local name.
    pub(super) provider_versions: BTreeMap<Box<str>, Box<str>>,
    /// The literal `required_version` constraints.
    pub(super) required_versions: Vec<Box<str>>,
    /// The module calls whose `source` or `version` isn't a literal, by call name.
    pub(super) computed_sources: BTreeMap<Box<str>, ComputedSource>,
    /// The literal arguments of each module call, sorted by call name.
    pub(super) call_literals: Box<[CallLiterals]>,
    /// Whether any `provider` block is non-empty.
    pub(super) configures_provider: bool,
}

/// A module call's `source` and `version`. Each is `None` if it is unset or not a literal.
#[derive(Debug)]
pub(super) struct CallLiterals {
    pub(super) source: Option<ArcStr>,
    pub(super) version: Option<ArcStr>,
}

impl ModuleFacts {
    /// Reads the facts from the module's `terraform` blocks (`settings`) and `provider` blocks. If
    /// several `terraform` blocks configure the backend or the same provider, the last one wins.
    pub(super) fn read(&mut self, settings: &[BlockRef], providers: &[MergedBlock]) {
        self.backend = settings.iter().rev().find_map(Backend::from_settings);
        self.has_all_sources = true;
        for block in settings {
            let body = block.parse_body_uncached();
            self.has_all_sources &= body.errors.is_empty();
            let version = body.attribute("required_version");
            self.required_versions
                .extend(version.and_then(|it| literal_text(it)));
            for required in body.blocks("required_providers") {
                self.has_all_sources &= required.body.errors.is_empty();
                for provider in &required.body.attributes {
                    let source = required_source(&provider.name.text, &provider.value);
                    self.provider_sources
                        .insert(provider.name.text.as_str().into(), source);
                    let version = provider.value.get("version").unwrap_or(&provider.value);
                    if let Some(version) = literal_text(version) {
                        (self.provider_versions)
                            .insert(provider.name.text.as_str().into(), version);
                    }
                }
            }
        }
        self.configures_provider = providers.iter().any(MergedBlock::has_content);
    }

    /// Records the literal `source` and `version` of each module call, and returns the calls in
    /// which either is computed.
    fn read_calls<'a>(&mut self, calls: &'a NamedBlocks) -> Vec<(&'a str, &'a MergedBlock)> {
        // Many calls usually share a source, so `texts` interns the strings.
        let mut computed = Vec::new();
        let mut texts = FxHashSet::<ArcStr>::default();
        let literals = calls.iter().map(|(name, call)| {
            let mut is_computed = false;
            let [source, version] = ["source", "version"].map(|argument| {
                let value = call.contains_word(argument);
                let value = value.then(|| call.attribute_uncached(argument))??;
                is_computed |= value.literal().is_none();
                let (text, _) = value.literal()?;
                let shared = texts.get(text).cloned().unwrap_or_else(|| text.into());
                texts.insert(shared.clone());
                Some(shared)
            });
            computed.extend(is_computed.then_some((name, call)));
            CallLiterals { source, version }
        });
        self.call_literals = literals.collect();
        computed
    }
}

impl Module {
    /// Reads the facts that can depend on local values: module sources and backend arguments. The
    /// rest of the module must already be built.
    pub(super) fn read_computed_facts(&mut self) {
        let sources = self
            .facts
            .read_calls(&self.calls)
            .into_iter()
            .map(|(name, call)| (name.into(), ComputedSource::new(self, call)));
        self.facts.computed_sources = sources.collect();
        let backend = self
            .backend()
            .filter(|it| it.config.has_unknown_arguments());
        let config = backend.map(|it| it.evaluate(&StaticScope::without_variables(self)));
        if let Some((backend, config)) = self.facts.backend.as_mut().zip(config) {
            backend.config = config.into();
        }
    }
}

/// Returns the source of a `required_providers` entry, which defaults to its local name. Returns
/// `None` if the source isn't a literal.
fn required_source(name: &str, value: &Expression) -> Option<Box<str>> {
    let ExpressionKind::Object(entries) = &value.kind else {
        // The Terraform 0.12 syntax, `aws = "~> 5.0"`, only specifies a version.
        return value.literal().map(|_| name.into());
    };
    let is_source = |entry: &&EntryExpression| {
        let name = entry.key.literal();
        name.is_some_and(|(name, _)| name == "source")
    };
    let source = entries.iter().find(is_source);
    match source {
        Some(entry) => literal_text(&entry.value),
        None => Some(name.into()),
    }
}

fn literal_text(value: &Expression) -> Option<Box<str>> {
    value.literal().map(|(text, _)| text.into())
}
