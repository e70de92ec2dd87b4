//! Collects what `explain` shows for a whole stack: its findings, and its relations to other stacks
//! in both directions.
//!
//! There are two kinds of relation. A dependency is an explicit read through a data source or a
//! Terragrunt block. A use, or link, is an attribute that contains the ID or name of another
//! stack's object.

use std::collections::HashSet;

use gantrycd_analysis::{Snapshot, configured_uses};
use gantrycd_checks::Finding;
use gantrycd_claims::{Link, RowOrStack, StackDependency, links_from, links_to_stack};
use gantrycd_inputs::state::merge_objects;
use gantrycd_plan::Stack;
use serde_json::{Value, json};

use super::json::{location_json, row_name_json};
use super::uses::link_json;

pub struct StackReport<'a> {
    pub(super) stack: &'a Stack,
    /// The stack's dependencies on other stacks, sorted by owner.
    pub(super) reads: Vec<&'a StackDependency>,
    /// Other stacks' dependencies on this one, sorted by reader.
    pub(super) read_by: Vec<&'a StackDependency>,
    /// The stack's uses of other stacks' objects, sorted by owner.
    pub(super) uses: Vec<Link>,
    /// Other stacks' uses of this stack's objects, sorted by user.
    pub(super) used_by: Vec<Link>,
    /// The stack's own findings, followed by others that involve or affect it. Each duplicated
    /// object is listed only once.
    pub(super) findings: Vec<&'a Finding>,
}

impl<'a> StackReport<'a> {
    pub fn new(snapshot: &'a Snapshot, stack: &'a Stack, findings: &'a [Finding]) -> Self {
        let select = |ends: fn(&StackDependency) -> (RowOrStack, RowOrStack)| {
            let all = snapshot.dependencies();
            let mut own: Vec<_> = all.filter(|read| ends(read).0.stack == stack.id).collect();
            own.sort_by_key(|read| (ends(read).1, ends(read).0));
            own
        };
        let (own, others): (Vec<_>, Vec<_>) = findings
            .iter()
            .partition(|finding| finding.stack() == Some(stack.id));
        let is_related = |finding: &&Finding| {
            let harmful = finding.conflict.iter().filter(|_| finding.harm().is_some());
            let consumers =
                harmful.flat_map(|it| it.consumers.iter().map(|consumer| &consumer.party));
            finding
                .parties
                .iter()
                .chain(consumers)
                .any(|party| party.stack == stack.id)
        };
        let mut findings = own;
        findings.extend(others.into_iter().filter(is_related));
        let mut objects = HashSet::new();
        findings.retain(|finding| finding.object().is_none_or(|key| objects.insert(key)));
        let configured = configured_uses(snapshot);
        let mut uses = links_from(&snapshot.claims, &[stack.id], configured);
        uses.sort_by(|a, b| a.owner.cmp(&b.owner));
        let used_by = links_to_stack(&snapshot.claims, stack.id, configured);
        Self {
            stack,
            uses,
            used_by,
            reads: select(|read| (read.reader, read.owner)),
            read_by: select(|read| (read.owner, read.reader)),
            findings,
        }
    }

    /// Counts the managed resource instances in the state that have an identity.
    pub(super) fn claim_count(&self) -> usize {
        self.stack
            .rows
            .unpack_all()
            .iter()
            .filter(|row| row.recorded_claim().is_some())
            .count()
    }

    pub fn to_json(&self, snapshot: &Snapshot) -> Value {
        let dependency_json = |read: &&StackDependency| {
            json!({
                "kind": read.kind(),
                "reader": row_name_json(snapshot, read.reader),
                "owner": row_name_json(snapshot, read.owner),
            })
        };
        let findings = self.findings.iter().map(|finding| {
            let fields = json!({
                "code": finding.code,
                "severity": finding.severity.as_str(),
                "harm": finding.harm(),
                "message": finding.message(),
            });
            merge_objects([fields, location_json(snapshot, &finding.location)])
        });
        json!({
            "rows": self.stack.record_count(),
            "claims": self.claim_count(),
            "reads": Vec::from_iter(self.reads.iter().map(dependency_json)),
            "read_by": Vec::from_iter(self.read_by.iter().map(dependency_json)),
            "uses": Vec::from_iter(self.uses.iter().map(|it| link_json(it, snapshot))),
            "used_by": Vec::from_iter(self.used_by.iter().map(|it| link_json(it, snapshot))),
            "findings": Vec::from_iter(findings),
        })
    }
}
