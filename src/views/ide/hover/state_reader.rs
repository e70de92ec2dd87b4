//! Builds the hover for a data source that reads another stack's state, such as
//! `terraform_remote_state` or `tfe_outputs`.
//!
//! The hover links to the upstream stacks (the *owners* of that state). If no owner can be found,
//! it explains why, since the dependency would otherwise go unchecked without the user noticing.

use std::collections::{BTreeMap, BTreeSet};

use gantrycd_base::text::{MAX_NAMES, capitalize};
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::ResourceId;

use crate::report::markdown::prose;
use crate::report::{MissingOwner, ReadStates, RowRelation, relations_elsewhere};

use super::next_step::PROVIDE_VARIABLES;
use super::{HoverPrinter, stack_list};

/// The maximum number of uses of the enclosing module in which the block is reevaluated to explain
/// a missing owner.
const MAX_NODES: usize = 16;

impl HoverPrinter<'_> {
    /// Names the upstream stacks that a data source reads from, and explains why any of its
    /// instances can't be linked to one.
    pub(super) fn state_reader(
        &self,
        file: &ConfigFile,
        block: &BlockHeader,
        rows: &[RowRef],
    ) -> Option<String> {
        let owners = ReadStates::new(self.snapshot, rows);
        let owners = owners.map(|it| capitalize(&it.describe(|owner| self.stack_link(owner))));
        let elsewhere = relations_elsewhere(self.snapshot, rows);
        let is_owned_elsewhere = elsewhere.iter().any(|it| it.relation == RowRelation::Owner);
        let reasons = self
            .missing_owners(file, block)
            .into_iter()
            .filter(|_| !is_owned_elsewhere)
            .take(MAX_NAMES);
        let reasons = reasons.map(|(reason, stacks)| {
            let is_shared = stacks.len() < self.snapshot.stacks_of(file).len();
            let start = if is_shared {
                format!("In {}, the", stack_list(stacks))
            } else {
                "The".to_owned()
            };
            format!(
                "{start} stack that this reads from is unknown, because {}.",
                prose(&reason.message)
            )
        });
        let mut reasons: Vec<_> = reasons.collect();
        let lacks_variables = reasons.iter().any(|it| it.contains("`-var-file`"));
        let step = lacks_variables.then(|| PROVIDE_VARIABLES.to_owned());
        self.add_state_warnings(&mut reasons, step);
        let paragraphs: Vec<_> = owners.into_iter().chain(reasons).collect();
        (!paragraphs.is_empty()).then(|| paragraphs.join("\n\n"))
    }

    /// Finds the reasons why a data source can't be linked to an upstream stack, each with the
    /// names of the stacks it applies to.
    fn missing_owners(
        &self,
        file: &ConfigFile,
        block: &BlockHeader,
    ) -> BTreeMap<MissingOwner, BTreeSet<&str>> {
        let snapshot = self.snapshot;
        let mut stacks: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for at in snapshot.nodes_of_file(file).iter().take(MAX_NODES) {
            let module = &snapshot.module_node(*at).module;
            let Some(resource) = module.declared_resource_index(file, block) else {
                continue;
            };
            let id = ResourceId::new(at.node, resource);
            let stack = snapshot.stacks.plan(at.stack);
            for reason in MissingOwner::explain(snapshot, stack, id, None) {
                stacks.entry(reason).or_default().insert(&*stack.name);
            }
        }
        stacks
    }
}
