//! The results of a stack that the searches between stacks need, besides its facts and its outline.
//!
//! One example is the id in `vpc_id = "vpc-0a1b2c3d"`, which matters when another stack destroys
//! that VPC. Others are the filters of data sources, and the outputs that change.
//!
//! They need all rows and all arguments. So they are found before the stack is packed, and the
//! cache keeps them. While the user edits a stack, each part waits for its first use.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use arcstr::ArcStr;
use gantrycd_identity::Address;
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

    /// The searches of its data sources, as the code writes them. No summary has them, but they
    /// need no plan either.
    pub fn written_searches(&self) -> &[WrittenSearch] {
        self.evaluate_once::<Vec<_>>(list_written_searches)
    }

    /// The objects in its code that a search can find. They need no plan.
    pub fn written_objects(&self) -> &[WrittenObject] {
        self.evaluate_once::<Vec<_>>(list_written_objects)
    }

    pub fn written_names(&self) -> &[WrittenName] {
        self.evaluate_once::<Vec<_>>(list_written_names)
    }

    /// The recorded objects that get another name if the defaults count.
    /// See [`list_likely_renamed`].
    pub fn list_likely_renamed(&self) -> Vec<Address> {
        with_evaluations(&self.evaluation_context(), list_likely_renamed).unwrap_or_default()
    }

    /// The arguments that get an id or a name from a data source.
    /// See [`find_result_references`].
    pub fn result_references(&self) -> &[Reference<FoundAttribute>] {
        self.query_cache
            .get_or_init::<Vec<_>>(|| self.search(find_result_references))
    }

    /// The reads of named outputs, also from a state whose address is only partly known.
    /// See [`guess_output_reads`].
    pub fn guessed_reads(&self) -> &[GuessedRead] {
        self.evaluate_once::<Vec<_>>(guess_output_reads)
    }

    /// Whether the configuration has a resource or a data source of a type. This needs no evaluation.
    pub fn declares_type(&self, wanted: &str) -> bool {
        let modules = self.tree.iter().flat_map(|tree| tree.distinct_modules());
        let mut blocks = modules.flat_map(|module| module.resources());
        blocks.any(|it| it.base().block().label() == Some(wanted))
    }

    /// Runs a query that needs the configuration but no plan, and keeps its result.
    fn evaluate_once<T: Default + Send + Sync + 'static>(
        &self,
        find: impl for<'e> FnOnce(&'e Evaluations<'e>) -> T,
    ) -> &T {
        self.query_cache.get_or_init(|| {
            let found = with_evaluations(&self.evaluation_context(), find);
            self.drop_inactive_bodies();
            found.unwrap_or_default()
        })
    }

    /// The scopes that its provider blocks or its state show.
    pub fn login_scopes(&self) -> &[(ScopeKey, Arc<str>)] {
        self.query_cache
            .get_or_init::<Vec<_>>(|| list_login_scopes(&self.evaluation_context()))
    }

    /// The scope that the block or the state shows for one of its [logins](Self::logins).
    pub fn login_scope(&self, key: &ScopeKey) -> Option<&Arc<str>> {
        self.login_scopes()
            .iter()
            .find(|(own, _)| own == key)
            .map(|(_, scope)| scope)
    }

    /// The outputs of the stack after its next apply. See [`NextOutputs::new`]. No summary has
    /// their values, but they need no plan either.
    pub fn next_outputs(&self, names: &BTreeSet<&ArcStr>) -> NextOutputs {
        let changes = self.output_changes();
        let planned = self
            .query_cache
            .get_or_init(|| changes.evaluate(&self.evaluation_context()));
        NextOutputs::new(self, changes, planned, names)
    }

    /// Plans the stack if necessary, and runs a query on a copy that frees its rows afterwards.
    pub(crate) fn search<T>(&self, find: impl FnOnce(&Stack) -> T) -> T {
        let found = find(&self.force().temporary());
        // The parsed bodies of all stacks would need too much memory.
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
