//! Results that an edit leaves valid, so that only the changed modules of a stack are planned
//! again.
//!
//! A module depends on its callers through its inputs, and they depend on it through its outputs. So
//! an edit of a called module affects only this module and those below it, unless the stack uses its
//! outputs. Each stack that calls the edited module recomputes only the rows of these modules.

use std::sync::Arc;

use index_vec::{IndexSlice, IndexVec};

use crate::inputs::config::Module;
use crate::inputs::project::{ModuleTree, NodeId, RowId};

use super::model::{
    ProviderConfig, ResolvedRow, ResourceConfig, Stack, StackContext, TagMention,
    UnidentifiedInstances,
};

/// The results of the last plan that are still valid.
pub(super) struct ReusableResults<'a> {
    previous: &'a Stack,
    /// By module node, whether it must be planned again.
    recompute: IndexVec<NodeId, bool>,
}

impl<'a> ReusableResults<'a> {
    /// Compares a stack with its version `before` the edit. `None` if everything must be planned
    /// again. `tag_mention` is that after the edit.
    pub(crate) fn new(
        before: &'a Stack,
        stack: &StackContext,
        tag_mention: TagMention,
    ) -> Option<Self> {
        let (old, new) = (before.tree.as_deref()?, stack.tree.as_deref()?);
        let is_same = stack.has_same_state(before)
            && stack.workspace == before.workspace
            && stack.completeness == before.completeness
            && stack.input_variables == before.input_variables
            && stack.readable_states.select(&before.read_states()) == before.readable_states
            && stack.schemas == before.schemas
            && stack.scopes == before.scopes
            && before.suits_tool(|| stack.tool())
            && !before.footprint.depends_on_all_modules
            && before.footprint.limit_use.is_within_limits()
            && tag_mention == before.footprint.tag_mention
            // Every module may read the same file.
            && before.footprint.files.is_empty();
        if !is_same || !has_same_calls(new, old) {
            return None;
        }
        let nodes = || old.nodes().iter().zip(new.nodes());
        // A row may move from one module to another.
        if nodes().any(|(old, new)| has_moves(&old.module) || has_moves(&new.module)) {
            return None;
        }
        // The number of provider blocks decides which recorded rows prove a placement.
        if nodes().any(|(old, new)| old.module.providers().len() != new.module.providers().len()) {
            return None;
        }
        let mut recompute: IndexVec<NodeId, bool> = IndexVec::new();
        for (old, new) in nodes() {
            let is_below = new
                .caller
                .as_ref()
                .is_some_and(|(caller, _)| recompute[*caller]);
            recompute.push(is_below || !Arc::ptr_eq(&old.module, &new.module));
        }
        // Each provider block takes part in the keys of overlaps in all modules.
        let mut edited = new
            .nodes()
            .iter()
            .zip(&recompute)
            .filter(|(_, is_edited)| **is_edited);
        let affects_all =
            recompute[NodeId::ROOT] || edited.any(|(node, _)| !node.module.providers().is_empty());
        let mut used_modules = before.footprint.modules_with_used_outputs.iter().copied();
        let is_output_affected = used_modules
            .any(|node| recompute[node] && !is_caller_recomputed(new, &recompute, node));
        (!affects_all && !is_output_affected).then_some(Self {
            previous: before,
            recompute,
        })
    }

    /// The stack before the edit.
    pub(super) fn previous(&self) -> &Stack {
        self.previous
    }

    /// Whether the results of a module are still valid.
    pub(super) fn can_reuse(&self, node: NodeId) -> bool {
        !self.recompute[node]
    }

    /// The last result for a recorded row, with its configuration. `None` if it must be recomputed.
    pub(super) fn row(&self, at: RowId) -> Option<(&ResolvedRow, Option<&ResourceConfig>)> {
        let row = &self.previous.rows[at];

        let is_reusable = self.can_reuse(row.resource_id?.module_node);
        is_reusable.then(|| (row, self.previous.row_config(at)))
    }

    /// The rows that the next apply adds.
    pub(super) fn new_rows(&self) -> impl Iterator<Item = (RowId, &ResolvedRow)> {
        self.previous
            .rows
            .iter_enumerated()
            .skip(self.previous.records().len())
    }

    /// The configuration of resources in a module that have no recorded row.
    pub(super) fn configs_without_record(
        &self,
        node: NodeId,
    ) -> impl Iterator<Item = &ResourceConfig> {
        let records = self.previous.records().len();
        let all = self.previous.resource_configs.iter();
        all.filter(move |config| {
            config.resource_id.module_node == node && config.row.is_none_or(|row| row >= records)
        })
    }

    pub(super) fn unidentified(
        &self,
        node: NodeId,
    ) -> impl Iterator<Item = &UnidentifiedInstances> {
        let all = self.previous.unidentified.iter();
        all.filter(move |instances| instances.block.module_node == node)
    }

    pub(super) fn provider_configs(&self, node: NodeId) -> impl Iterator<Item = &ProviderConfig> {
        let all = self.previous.provider_configs.iter();
        all.filter(move |provider| provider.module_node == node)
    }

    pub(super) fn modules_with_used_outputs(&self) -> impl Iterator<Item = NodeId> {
        let used_modules = self
            .previous
            .footprint
            .modules_with_used_outputs
            .iter()
            .copied();
        used_modules.filter(|it| self.can_reuse(*it))
    }
}

/// Whether two trees have the same module calls.
fn has_same_calls(new: &ModuleTree, old: &ModuleTree) -> bool {
    let mut nodes = new.nodes().iter().zip(old.nodes());
    new.nodes().len() == old.nodes().len()
        && nodes.all(|(new, old)| {
            new.module.directory == old.module.directory
                && new.source == old.source
                && new.is_outdated == old.is_outdated
                && new.name == old.name
                && new.children == old.children
        })
}

/// Whether a module has `moved` or `import` blocks.
fn has_moves(module: &Module) -> bool {
    let mut blocks = module.refactorings.iter();
    blocks.any(|block| block.block().keyword != "removed")
}

/// Whether the calling module must be planned again.
fn is_caller_recomputed(
    tree: &ModuleTree,
    recompute: &IndexSlice<NodeId, [bool]>,
    node: NodeId,
) -> bool {
    let caller = tree.nodes()[node].caller.as_ref();
    caller.is_some_and(|(caller, _)| recompute[*caller])
}

#[cfg(test)]
mod tests {
    use std::fmt::Write as _;

    use crate::base::text::Source;
    use crate::engine::analysis::{Analyzer, Snapshot, analyze};
    use crate::engine::plan::tag_support::takes_tags;
    use crate::engine::plan::{Stack, Stacks};
    use crate::fixture::Fixture;
    use crate::inputs::project::is_same_arc;

    const STACK: &str = r#"
#- stack/main.tf
provider "aws" {
  default_tags {
    tags = { "gantrycd:resource-identity-realm" = "default" }
  }
}
module "silent" {
  source = "../team"
  name   = "silent"
}
module "used" {
  source = "../speaker"
}
resource "aws_sqs_queue" "root" {
  tags = { "gantrycd:resource-identity" = "root" }
}
resource "aws_sqs_queue" "new" {
  tags = { "gantrycd:resource-identity" = "new" }
}
resource "aws_sns_topic" "used" {
  tags = { "gantrycd:resource-identity" = module.used.name }
}
#- stack/terraform.tfstate
aws_sqs_queue.root arn=arn:aws:sqs:eu-west-1:111122223333:root
aws_sns_topic.used arn=arn:aws:sns:eu-west-1:111122223333:used
aws_sns_topic.gone arn=arn:aws:sns:eu-west-1:111122223333:gone
module.silent.aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
module.silent.aws_sqs_queue.went arn=arn:aws:sqs:eu-west-1:111122223333:went
module.silent.module.inner["a"].aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:a
module.silent.module.gone.aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:b
module.used.aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:t
#- other/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
aws_sqs_queue.a arn=arn:aws:sqs:eu-west-1:111122223333:a realm=of-silent-a
aws_sqs_queue.new id=silent
aws_sqs_queue.by arn=arn:aws:sqs:eu-west-1:111122223333:q realm=by-silent-a
aws_lb.read arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/silent/1 realm=default
aws_lb.other arn=arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/silent/2 realm=default
data.aws_sqs_queue.went arn=arn:aws:sqs:eu-west-1:111122223333:went
data.aws_sqs_queue.a arn=arn:aws:sqs:eu-west-1:111122223333:a realm=of-silent-a
#- team/main.tf
variable "name" {}
locals {
  realm = "of-${var.name}"
}
module "inner" {
  source   = "../inner"
  for_each = toset(["a", "b"])
  realm    = "${local.realm}-${each.key}"
}
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = module.inner["a"].realm }
}
resource "aws_sqs_queue" "new" {
  tags = { "gantrycd:resource-identity" = var.name }
}
data "aws_sqs_queue" "read" {
  arn = "arn:aws:sqs:eu-west-1:111122223333:${var.name}"
}
data "aws_lb" "read" {
  arn = "arn:aws:elasticloadbalancing:eu-west-1:111122223333:loadbalancer/app/${var.name}/1"
}
#- inner/main.tf
variable "realm" {}
resource "aws_sqs_queue" "q" {
  tags = { "gantrycd:resource-identity-realm" = var.realm }
}
output "realm" {
  value = var.realm
}
#- speaker/main.tf
resource "aws_sqs_queue" "q" {}
output "name" {
  value = "used"
}
"#;

    fn dump(stack: &Stack) -> String {
        let mut out = String::new();
        for (at, row) in stack.rows.iter_enumerated() {
            let refactoring = row
                .extras
                .refactoring_block
                .as_ref()
                .map(|block| block.block().header);
            let identities = (
                &row.claim,
                &row.change.identity_after,
                &row.lookup,
                row.config_index,
            );
            let declaration = (&row.extras.moved_to, row.resource_id, refactoring);
            _ = writeln!(out, "{} {identities:?} {declaration:?}", stack.address(at));
        }
        for resource in &stack.resource_configs {
            let provider = resource
                .provider
                .block
                .as_ref()
                .map(|block| block.block().header);
            let tags = (
                &resource.own_tags,
                &resource.provider.default_tags,
                &resource.provider.ignored_tags,
                &resource.block_tags,
            );
            _ = writeln!(
                out,
                "{:?} {:?} {tags:?} {provider:?}",
                resource.resource_id, resource.row
            );
        }
        for provider in &stack.provider_configs {
            let block = provider.block.block().header;
            _ = writeln!(
                out,
                "{:?} {block:?} {:?} {:?}",
                provider.module_node, provider.default_tags, provider.emulator
            );
        }
        for resource_type in ["aws_sqs_queue", "aws_sns_topic"] {
            let observed = takes_tags(stack, resource_type, "registry.terraform.io/hashicorp/aws");
            _ = writeln!(out, "{resource_type} {observed:?}");
        }
        _ = writeln!(
            out,
            "{:?} {:?}",
            stack.realms, stack.footprint.modules_with_used_outputs
        );
        out
    }

    /// Checks whether each edit plans the resources of the root module again.
    fn expect_root_recomputed(expected: bool, edits: &[(&str, &str, &str)]) {
        for edit in edits {
            assert_eq!(edit_recomputes_root(STACK, *edit), expected, "{edit:?}");
        }
    }

    /// Replaces a text in a file and compares the result with a fresh analysis. Returns whether the
    /// resources of the root module were planned again.
    fn edit_recomputes_root(fixture: &str, (file, from, to): (&str, &str, &str)) -> bool {
        let fixture = Fixture::new(fixture);
        let mut workspace = fixture.workspace();
        let mut analyzer = Analyzer::default();
        let before = analyzer.update(&mut workspace).0;
        let path = fixture.path(file);
        let text = before.source(&path).expect("the fixture has it").text();
        assert!(text.contains(from), "{file} has no {from}");
        let text = Source::new(&text.replacen(from, to, 1));
        workspace.open_document(&path, text.clone());
        let after = analyzer.update(&mut workspace).0;
        let mut fresh = fixture.workspace();
        fresh.open_document(&path, text);
        let fresh = analyze(&mut fresh);
        let claims = |snapshot: &Snapshot| {
            let groups: Vec<_> = snapshot.duplicates().cloned().collect();
            (groups, snapshot.dependencies().copied().collect::<Vec<_>>())
        };
        assert_eq!(claims(&after), claims(&fresh), "{file}: {to}");
        let (after, fresh) = (&after.stacks, &fresh.stacks);
        let names = |stacks: &Stacks| {
            stacks
                .plan_all()
                .map(|it| it.name.clone())
                .collect::<Vec<_>>()
        };
        assert_eq!(names(after), names(fresh));
        for (after, fresh) in after.plan_all().zip(fresh.plan_all()) {
            assert_eq!(dump(after), dump(fresh), "{file}: {to}");
        }
        let root_tags = |stacks: &Stacks| {
            let stack = stacks
                .plan_all()
                .find(|stack| *stack.name == *"stack")
                .expect("it is there");
            stack.resource_configs.first().map(|it| it.own_tags.clone())
        };
        !is_same_arc(
            root_tags(&before.stacks).as_ref(),
            root_tags(after).as_ref(),
        )
    }

    #[test]
    fn a_new_provider_block_recomputes_everything() {
        expect_root_recomputed(
            true,
            &[(
                "team/main.tf",
                "variable \"name\" {}",
                "provider \"aws\" {}\nvariable \"name\" {}",
            )],
        );
    }

    #[test]
    fn an_edit_recomputes_the_module_and_those_below() {
        let edits = [
            ("team/main.tf", "of-", "by-"),
            // Only the planned identity changes.
            ("team/main.tf", "app/${var.name}/1", "app/${var.name}/2"),
            ("team/main.tf", "variable", "\n\n# moved down\nvariable"),
            (
                "team/main.tf",
                "\"gantrycd:resource-identity\" = var.name",
                "",
            ),
            ("team/main.tf", "\"a\", \"b\"", "\"b\""),
            ("team/main.tf", "\"q\"", "\"other\""),
            ("team/main.tf", "arn = ", "no = "),
            ("team/main.tf", "data \"aws_sqs", "data \"aws_sns"),
            ("team/main.tf", "locals {", "locals {{"),
            (
                "team/main.tf",
                "data",
                "removed {\n  from = aws_sqs_queue.went\n}\ndata",
            ),
        ];
        expect_root_recomputed(false, &edits);
    }

    #[test]
    fn an_edit_with_wider_effects_recomputes_the_stack() {
        let edits = [
            ("inner/main.tf", "var.realm }", "\"fixed\" }"),
            ("inner/main.tf", "value = var.realm", "value = \"fixed\""),
            ("speaker/main.tf", "{}", "{\n  count = 0\n}"),
            ("speaker/main.tf", "used", "other"),
            (
                "team/main.tf",
                "data",
                "moved {\n  from = aws_sqs_queue.went\n  to = aws_sqs_queue.new\n}\ndata",
            ),
            ("team/main.tf", "../inner", "../speaker"),
            ("team/main.tf", "module \"inner\"", "module \"other\""),
            ("stack/main.tf", "\"silent\"\n}", "\"other\"\n}"),
            ("stack/main.tf", "\"default\"", "\"another\""),
        ];
        expect_root_recomputed(true, &edits);
        // From now on, a file is read.
        let reads = STACK.replacen("var.name }", "file(\"name.txt\") }", 1);
        let edit = ("team/main.tf", "of-", "by-");
        assert!(edit_recomputes_root(&reads, edit));
    }

    #[test]
    fn the_first_gantrycd_tag_recomputes_the_stack() {
        const UNTAGGED: &str = r#"
#- stack/main.tf
module "m" {
  source = "../m"
}
resource "aws_sqs_queue" "q" {}
#- stack/terraform.tfstate
aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q
#- m/main.tf
resource "aws_sqs_queue" "q" {
  tags = { a = "b" }
}
"#;
        assert!(edit_recomputes_root(
            UNTAGGED,
            ("m/main.tf", "a =", "\"gantrycd:resource-identity\" =")
        ));
    }
}
