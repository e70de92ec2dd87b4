//! Caches the per-stack results that cross-stack checks need in addition to `StackFacts` and
//! `StackOutline`.
//!
//! One example is the ID in `vpc_id = "vpc-0a1b2c3d"`, which matters when another stack destroys
//! that VPC. Others are data source filters and the outputs that will change.
//!
//! Computing these results requires every resource instance and argument, so it is done before the
//! stack is packed into its compact form. For a stack that the user is editing, each part is
//! instead computed on first use.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::{Address, Mode};
use gantrycd_inputs::project::RowId;
use serde::{Deserialize, Serialize};

use crate::evaluation::{Evaluation, Evaluations};
use crate::model::{Limited, ScopeKey, Stack, StackContext};
use crate::outputs::{
    GuessedRead, NextOutputs, OutputChanges, PassedValue, find_passed_values, guess_output_reads,
};
use crate::predict::{WrittenName, list_written_names, with_evaluations};
use crate::uses::{
    ArgumentIds, ExactSearch, FoundAttribute, Reference, SearchChanges, WrittenObject,
    WrittenSearch, find_argument_ids, find_result_references, find_search_changes,
    list_exact_searches, list_likely_renamed, list_written_objects, list_written_searches,
};

use super::LazyStack;
use super::redaction::SensitiveIds;

/// The expensive query results of one stack, cached so that later runs don't have to plan it.
#[derive(Serialize, Deserialize)]
pub struct StackSummary {
    argument_ids: ArgumentIds,
    exact_searches: Limited<Vec<ExactSearch>>,
    search_changes: SearchChanges,
    output_changes: OutputChanges,
    passed_values: Limited<BTreeMap<RowId, PassedValue>>,
    login_scopes: Vec<(ScopeKey, Arc<str>)>,
    sensitive_ids: SensitiveIds,
}

impl StackSummary {
    pub fn new(stack: &LazyStack) -> Self {
        stack.search(|stack| Self {
            argument_ids: find_argument_ids(stack),
            exact_searches: list_exact_searches(stack),
            search_changes: find_search_changes(stack),
            output_changes: OutputChanges::find(stack),
            passed_values: find_passed_values(stack),
            login_scopes: list_login_scopes(stack),
            sensitive_ids: SensitiveIds::find(stack),
        })
    }
}

impl LazyStack {
    pub fn set_summary(&self, summary: StackSummary) {
        self.query_cache.get_or_init(|| summary.argument_ids);
        self.query_cache.get_or_init(|| summary.exact_searches);
        self.query_cache.get_or_init(|| summary.search_changes);
        self.query_cache.get_or_init(|| summary.output_changes);
        self.query_cache.get_or_init(|| summary.passed_values);
        self.query_cache.get_or_init(|| summary.login_scopes);
        self.query_cache.get_or_init(|| summary.sensitive_ids);
    }

    pub fn argument_ids(&self) -> &ArgumentIds {
        self.query_cache
            .get_or_init(|| self.search(find_argument_ids))
    }

    pub fn exact_searches(&self) -> &Limited<Vec<ExactSearch>> {
        self.query_cache
            .get_or_init(|| self.search(list_exact_searches))
    }

    pub fn search_changes(&self) -> &SearchChanges {
        self.query_cache
            .get_or_init(|| self.search(find_search_changes))
    }

    pub fn output_changes(&self) -> &OutputChanges {
        self.query_cache
            .get_or_init(|| self.search(OutputChanges::find))
    }

    pub fn passed_values(&self) -> &Limited<BTreeMap<RowId, PassedValue>> {
        self.query_cache
            .get_or_init(|| self.search(find_passed_values))
    }

    /// Returns the stack's data source lookups as written in the configuration. They aren't part of
    /// the summary, but don't require planning either.
    pub fn written_searches(&self) -> &[WrittenSearch] {
        self.evaluate_once::<Vec<_>>(list_written_searches)
    }

    /// Returns the objects in the configuration that a data source lookup can find. Doesn't require
    /// planning.
    pub fn written_objects(&self) -> &[WrittenObject] {
        self.evaluate_once::<Vec<_>>(list_written_objects)
    }

    pub fn written_names(&self) -> &[WrittenName] {
        self.evaluate_once::<Vec<_>>(list_written_names)
    }

    /// Lists the objects in the state that will be renamed, assuming that variables take their
    /// defaults. See [`list_likely_renamed`].
    pub fn list_likely_renamed(&self) -> Vec<Address> {
        with_evaluations(&self.evaluation_context(), list_likely_renamed).unwrap_or_default()
    }

    /// Returns the arguments that take an ID or a name from a data source. See
    /// [`find_result_references`].
    pub fn result_references(&self) -> &[Reference<FoundAttribute>] {
        self.query_cache
            .get_or_init::<Vec<_>>(|| self.search(find_result_references))
    }

    /// Returns the stack's reads of named outputs, even from states whose address is only partly
    /// known. See [`guess_output_reads`].
    pub fn guessed_reads(&self) -> &[GuessedRead] {
        self.evaluate_once::<Vec<_>>(guess_output_reads)
    }

    /// Whether the configuration declares a resource of this type. Doesn't evaluate anything.
    pub fn manages_type(&self, wanted: &str) -> bool {
        let modules = self.tree.iter().flat_map(|tree| tree.distinct_modules());
        let mut blocks = modules.flat_map(|module| module.resources());
        blocks.any(
            |it| matches!(it.base().resource(), Some((Mode::Managed, name, _)) if name == wanted),
        )
    }

    /// Runs a query that needs the configuration but no plan, and memoizes the result.
    pub(super) fn evaluate_once<T: Default + Send + Sync + 'static>(
        &self,
        find: impl for<'e> FnOnce(&'e Evaluations<'e>) -> T,
    ) -> &T {
        self.query_cache.get_or_init(|| {
            let found = with_evaluations(&self.evaluation_context(), find);
            self.drop_inactive_bodies();
            found.unwrap_or_default()
        })
    }

    /// Returns the scope (account, project or subscription) of each provider configuration in the
    /// root module whose block or state reveals it.
    pub fn login_scopes(&self) -> &[(ScopeKey, Arc<str>)] {
        self.query_cache
            .get_or_init::<Vec<_>>(|| list_login_scopes(&self.evaluation_context()))
    }

    /// Returns the scope that the provider block or the state reveals for one of the stack's
    /// [provider configurations](Self::logins).
    pub fn login_scope(&self, key: &ScopeKey) -> Option<&Arc<str>> {
        self.login_scopes()
            .iter()
            .find(|(own, _)| own == key)
            .map(|(_, scope)| scope)
    }

    /// Returns the stack's outputs after its next apply. See [`NextOutputs::new`]. The values
    /// aren't part of the summary, but evaluating them doesn't require planning either.
    pub fn next_outputs(&self, names: &BTreeSet<&ArcStr>) -> NextOutputs {
        let changes = self.output_changes();
        let planned = self
            .query_cache
            .get_or_init(|| changes.evaluate(&self.evaluation_context()));
        NextOutputs::new(self, changes, planned, names)
    }

    /// Runs a query on the planned stack, planning it first if necessary. The query sees a
    /// temporary copy, so any rows it unpacks are freed afterwards.
    pub(crate) fn search<T>(&self, find: impl FnOnce(&Stack) -> T) -> T {
        let found = find(&self.force().temporary());
        // Keeping every stack's parsed block bodies would use too much memory.
        self.drop_inactive_bodies();
        found
    }
}

fn list_login_scopes(stack: &StackContext) -> Vec<(ScopeKey, Arc<str>)> {
    match &stack.tree {
        Some(tree) => Evaluation::new(tree, &stack.input_variables, stack).list_login_scopes(),
        None => Vec::new(),
    }
}
