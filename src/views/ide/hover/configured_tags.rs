//! Adds hover lines for gantrycd tags that the rest of the hover doesn't reflect, so that writing
//! such a tag has a visible effect.
//!
//! A realm tag (which distinguishes objects with the same ID) normally appears as part of the
//! resource's identity. If that identity isn't known yet, this module shows the configured realm
//! instead. It also points out a realm or opt-out that has no effect because the type doesn't
//! support tags.

use std::collections::BTreeSet;

use gantrycd_base::text::MAX_NAMES;
use gantrycd_checks::unreached_tag;
use gantrycd_claims::RowRef;
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_plan::{ResourceConfig, Stack, takes_tags};

use super::instances::MAX_CALLERS;
use super::{HoverPrinter, code};

impl HoverPrinter<'_> {
    /// Describes the gantrycd tags on a block's instances that the rest of the hover doesn't show,
    /// without repeating identical lines.
    pub(super) fn describe_unshown_tags(
        &self,
        file: &ConfigFile,
        block: &BlockHeader,
    ) -> Vec<String> {
        if block.is_opted_out {
            return Vec::new();
        }
        let mut lines = BTreeSet::new();
        for node in self.snapshot.nodes_of_file(file).iter().take(MAX_CALLERS) {
            let id = self.snapshot.resource_id(*node, file, block);
            let stack = self.snapshot.stacks.plan(node.stack);
            let configs = stack
                .resource_configs
                .iter()
                .filter(|it| Some(it.resource_id) == id);
            lines.extend(configs.filter_map(|config| self.describe_unshown_tag(stack, config)));
        }
        lines.into_iter().take(MAX_NAMES).collect()
    }

    fn describe_unshown_tag(&self, stack: &Stack, config: &ResourceConfig) -> Option<String> {
        let recorded = config.row.filter(|row| stack.record(*row).is_some());
        if recorded.is_some_and(|row| {
            unreached_tag(
                self.snapshot,
                RowRef {
                    stack: stack.id,
                    row,
                },
            )
            .is_some()
        }) {
            return None;
        }
        let noun = config.scheme.noun;
        let resource_type = stack.resource(config.resource_id).base().block().label()?;
        let is_untaggable =
            takes_tags(stack, resource_type, config.provider.source.as_deref()?) == Some(false);
        let no_effect = format!("has no effect here, because this type doesn't support {noun}s");
        if config.identity_tag().opts_out() == Some(true) {
            return is_untaggable.then(|| format!("The opt-out {no_effect}"));
        }
        let tag = config.realm_tag();
        if tag.key.is_some() && tag.unknown_references().is_some() && recorded.is_none() {
            return Some(format!("The value of its realm {noun} is unknown"));
        }
        let (realm, _) = tag.as_realm(config.scheme)?;
        if is_untaggable {
            return Some(format!("Realm {} {no_effect}", code(realm)));
        }
        let is_shown = stack.rows_of_resource(config.resource_id).any(|row| {
            let row = &stack.rows[row];
            let identity = row.predicted_claim().or(row.planned_lookup());
            identity
                .and_then(|it| it.realm.as_ref())
                .is_some_and(|it| it.as_str() == realm)
        });
        (!is_shown).then(|| format!("Configured realm: {}", code(realm)))
    }
}
