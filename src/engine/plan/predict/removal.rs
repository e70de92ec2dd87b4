//! Decides whether the apply destroys an object that the configuration removes or replaces.

use crate::engine::plan::evaluation::Evaluations;
use crate::engine::plan::model::{Action, Change, IdentityAfter, PlanReason, ResolvedRow};
use crate::identity::{Address, Mode, ResourceType};
use crate::inputs::config::{BlockRef, MergedBlock};
use crate::inputs::project::ResourceId;
use crate::inputs::settings::Tool;
use crate::inputs::state::RecordedRow;
use crate::language::eval::constant;

use super::Planner;

enum Protection {
    Unprotected,
    /// Terraform or the provider only forgets the object.
    Survives,
    /// The block has `prevent_destroy`.
    PlanFails,
}

impl Planner<'_> {
    /// Corrects a destruction or a replacement for everything that protects the object.
    pub(super) fn limit_removal(
        &self,
        record: &RecordedRow,
        row: &ResolvedRow,
        change: &mut Change,
    ) {
        if record.row.address.mode == Mode::Data {
            change.action = Action::Keep;
            return;
        }
        match self.find_protection(record, row, change.action) {
            Some(Protection::Unprotected) => {}
            Some(Protection::Survives) => change.action = Action::Forget,
            Some(Protection::PlanFails) => {
                // A table is too weak to end a duplicate.
                let identity_after = match change.replacement() {
                    Some(_) => IdentityAfter::Unchanged,
                    None => change.identity_after.clone(),
                };
                *change =
                    Change::predicted(Action::Keep, identity_after, PlanReason::PreventDestroy);
            }
            None => {
                change.action = Action::Unknown;
                change.identity_after = IdentityAfter::Unchanged;
                change.on_conflict = None;
            }
        }
    }

    /// `None` if it is unknown.
    fn find_protection(
        &self,
        record: &RecordedRow,
        row: &ResolvedRow,
        removal: Action,
    ) -> Option<Protection> {
        // A `removed` block wins over everything that was declared before.
        let is_destroyed = match &row.extras.refactoring_block {
            Some(removed) => self.removed_block_destroys(removed)?,
            None => self.is_destruction_allowed(record, row.resource_id, removal)?,
        };
        if !is_destroyed {
            return Some(Protection::Survives);
        }
        if let Some(block) = row.resource_id.filter(|_| record.row.deposed.is_none())
            && lifecycle_flag(self.evaluations, block, ("prevent_destroy", false))?
        {
            return Some(Protection::PlanFails);
        }
        if record.row.attributes.missing.lifecycle {
            return None;
        }
        let known = ResourceType::find(&record.row.address.resource_type);
        let state = self.stack.records().map(|record| &record.row);
        Some(if known.survives_destroy(&record.row, state)? {
            Protection::Survives
        } else {
            Protection::Unprotected
        })
    }

    /// The `removed` block that counts for an address. Of several, OpenTofu follows the last one, and
    /// Terraform any that keeps the object.
    pub(super) fn removed_block(&self, address: &Address) -> Option<BlockRef> {
        let blocks = self.tree.refactorings_of("removed", address);
        let (last, earlier) = blocks.split_last()?;
        let keeping = earlier.iter().find(|block| {
            self.tool() != Some(Tool::Tofu) && self.removed_block_destroys(block) != Some(true)
        });
        Some(BlockRef::clone(keeping.unwrap_or(last)))
    }

    /// Whether a `removed` block destroys the objects that it names. Without `destroy`, Terraform
    /// destroys them and OpenTofu forgets them.
    fn removed_block_destroys(&self, removed: &BlockRef) -> Option<bool> {
        let body = removed.body();
        let mut lifecycle = body.blocks("lifecycle");
        match lifecycle.find_map(|it| it.body.attribute("destroy")) {
            Some(destroy) => constant(destroy, &removed.file.path).as_bool(),
            None if body.errors.is_empty() => Some(self.tool()? == Tool::Terraform),
            None => None,
        }
    }

    /// Whether the apply may destroy the object. OpenTofu's `destroy = false` forbids it. If the
    /// row is no longer declared, the value that the last apply recorded counts.
    fn is_destruction_allowed(
        &self,
        record: &RecordedRow,
        block: Option<ResourceId>,
        removal: Action,
    ) -> Option<bool> {
        if let Some(block) = block
            && !find_destroy_flag(self.evaluations, block)?
        {
            return Some(false);
        }
        if record.row.skip_destroy && removal != Action::Replace {
            // Terraform ignores it.
            return Some(self.tool()? == Tool::Terraform);
        }
        Some(true)
    }

    /// The tool that applies the stack. `None` if only `PATH` decides.
    fn tool(&self) -> Option<Tool> {
        Some(self.stack.tool()?.tool)
    }
}

/// The value of `destroy` in the `lifecycle` of a resource. Terraform ignores it in an override file.
pub(super) fn find_destroy_flag(evaluations: &Evaluations, id: ResourceId) -> Option<bool> {
    const FLAG: (&str, bool) = ("destroy", true);
    let (block, evaluation) = (evaluations.resource(id), evaluations.with_defaults);
    let merged = lifecycle_flag(evaluations, id, FLAG);
    if !block.has_overrides() {
        return merged;
    }
    let base = MergedBlock::new(block.base().clone());
    let own = evaluation.lifecycle_flag(evaluation.any_instance(id.module_node), &base, FLAG);
    if own == merged {
        return merged;
    }
    match evaluations.stack.tool()?.tool {
        Tool::Terraform => own,
        Tool::Tofu => merged,
    }
}

pub(super) fn lifecycle_flag(
    evaluations: &Evaluations,
    id: ResourceId,
    flag: (&str, bool),
) -> Option<bool> {
    let instance = evaluations.with_defaults.any_instance(id.module_node);
    evaluations
        .with_defaults
        .lifecycle_flag(instance, evaluations.resource(id), flag)
}

#[cfg(test)]
mod tests {
    use crate::engine::plan::Action::{self, Destroy, Forget, Keep, Replace, Unknown};
    use crate::fixture::Fixture;

    const TOFU: &str = "#- .opentofu-version\n1.12.6\n";
    const TERRAFORM: &str = "#- .terraform-version\n1.11.4\n";
    const QUEUE: &str = "aws_sqs_queue.q arn=arn:aws:sqs:eu-west-1:111122223333:q";

    /// The effect on the first row of a stack, if OpenTofu, Terraform or an unknown tool applies it.
    fn effects(configuration: &str, row: &str) -> [Action; 3] {
        [TOFU, TERRAFORM, ""].map(|tool| {
            let stack = format!("#- main.tf\n{configuration}\n#- terraform.tfstate\n{row}\n");
            let module = "#- m/main.tf\nresource \"aws_sqs_queue\" \"q\" {}\n";
            let snapshot = Fixture::new(&[tool, &stack, module].concat()).snapshot();
            snapshot.stacks[0].rows[0].change.action
        })
    }

    fn queue(content: &str) -> String {
        format!("resource \"aws_sqs_queue\" \"q\" {{\n  {content}\n}}")
    }

    fn removed(lifecycle: &str) -> String {
        format!("removed {{\n  from = aws_sqs_queue.q\n  {lifecycle}\n}}")
    }

    const PREVENT: &str = "lifecycle {\n    prevent_destroy = true\n  }";
    const KEEP: &str = "lifecycle {\n    destroy = false\n  }";
    const DESTROY: &str = "lifecycle {\n    destroy = true\n  }";

    #[test]
    fn declared_resources_are_kept_or_replaced() {
        let tainted = format!("{QUEUE} tainted");
        for (configuration, row, expected) in [
            (queue(""), QUEUE, Keep),
            (queue(""), &tainted, Replace),
            (queue(PREVENT), &tainted, Keep),
            (queue(KEEP), &tainted, Forget),
            // The block no longer has `destroy = false`.
            (queue(""), &format!("{tainted} skip_destroy"), Replace),
        ] {
            assert_eq!(
                effects(&configuration, row),
                [expected; 3],
                "{configuration}\n{row}"
            );
        }
    }

    #[test]
    fn objects_of_removed_instances_are_destroyed_unless_protected() {
        let keyed = r#"aws_sqs_queue.q["b"] arn=arn:aws:sqs:eu-west-1:111122223333:q"#;
        let in_module = format!("module.m.{QUEUE}");
        for (configuration, row, expected) in [
            ("locals {}".to_owned(), QUEUE, Destroy),
            ("locals {}".to_owned(), &in_module, Destroy),
            (
                "module \"m\" {\n  source = \"./m\"\n  count = 0\n}".to_owned(),
                &in_module,
                Destroy,
            ),
            (queue("count = 0"), QUEUE, Destroy),
            (queue("for_each = toset([\"a\"])"), keyed, Destroy),
            (queue("for_each = var.unknown"), keyed, Unknown),
            (queue(&format!("count = 0\n  {PREVENT}")), QUEUE, Keep),
            (queue(&format!("count = 0\n  {KEEP}")), QUEUE, Forget),
            ("resource \"aws_sqs_queue\" {".to_owned(), QUEUE, Unknown),
        ] {
            assert_eq!(
                effects(&configuration, row),
                [expected; 3],
                "{configuration}\n{row}"
            );
        }
    }

    #[test]
    fn of_two_removed_blocks_opentofu_follows_the_last() {
        let module = removed(DESTROY).replace("aws_sqs_queue.q", "module.m");
        let resource = removed(KEEP).replace("aws_", "module.m.aws_");
        let row = format!("module.m.{QUEUE}");
        assert_eq!(effects(&format!("{module}\n{resource}"), &row), [Forget; 3]);
        assert_eq!(
            effects(&format!("{resource}\n{module}"), &row),
            [Destroy, Forget, Forget]
        );
    }

    #[test]
    fn a_file_elsewhere_may_override_an_automatic_value() {
        let stack = queue("name = var.name")
            + "\nvariable \"name\" {}\n#- a/terraform.tfvars\nname = \"new\"";
        for (more, expected) in [
            ("other = 1", Replace),
            ("name = 1", Keep),
            (
                "name = 1\n#- gantrycd.hcl\nvariables = { name = \"new\" }",
                Replace,
            ),
            (
                "name = 1\n#- gantrycd.hcl\nstack \"a\" { var_files = [] }",
                Replace,
            ),
        ] {
            let files = format!(
                "#- a/main.tf\n{stack}\n#- a/terraform.tfstate\n{QUEUE}\n#- prod.tfvars\n{more}\n"
            );
            assert_eq!(
                Fixture::new(&files).snapshot().stacks[0].rows[0]
                    .change
                    .action,
                expected,
                "{more}"
            );
        }
    }

    #[test]
    fn the_provider_may_turn_a_tag_into_text() {
        for (tag, expected) in [("true", Unknown), ("\"no\"", Destroy)] {
            let vpc = format!("\nresource \"aws_vpc\" \"v\" {{ tags = {{ on = {tag} }} }}");
            let configuration = queue("count = aws_vpc.v.tags.on == \"true\" ? 1 : 0") + &vpc;
            assert_eq!(effects(&configuration, QUEUE), [expected; 3]);
        }
    }

    #[test]
    fn an_arn_of_another_form_proves_no_new_name() {
        let trail = "resource \"aws_cloudtrail\" \"t\" {\n  name = \"new\"\n}";
        for (name, expected) in [("trail/old", Replace), ("cloudtrail/new", Keep)] {
            let row =
                format!("aws_cloudtrail.t arn=arn:aws:cloudtrail:eu-west-1:111122223333:{name}");
            assert_eq!(effects(trail, &row), [expected; 3]);
        }
    }

    #[test]
    fn a_recorded_argument_can_make_the_provider_keep_the_object() {
        for (argument, expected) in [
            ("skip_destroy=true", Forget),
            ("skip_destroy=false", Destroy),
            ("deletion_policy=ABANDON", Forget),
            ("deletion_policy=DELETE", Destroy),
            ("disable_on_destroy=false", Forget),
            ("disable_on_destroy=true", Destroy),
        ] {
            assert_eq!(
                effects("", &format!("{QUEUE} .{argument}")),
                [expected; 3],
                "{argument}"
            );
        }
    }

    #[test]
    fn an_encrypted_file_may_declare_or_move_the_resource() {
        for configuration in [queue("count = 0"), String::new()] {
            let configuration = configuration + "\n#- secret.tf\n\0GITCRYPT\0";
            assert_eq!(effects(&configuration, QUEUE), [Unknown; 3]);
        }
    }

    #[test]
    #[cfg(unix)]
    fn the_missing_target_of_a_link_may_declare_the_resource() {
        // Emacs locks a file with a link, which Terraform ignores.
        for (link, expected) in [("shared.tf", Unknown), (".#main.tf", Destroy)] {
            let fixture = Fixture::new(&format!("#- main.tf\n#- terraform.tfstate\n{QUEUE}\n"));
            std::os::unix::fs::symlink("submodule/shared.tf", fixture.path(link)).unwrap();
            assert_eq!(fixture.snapshot().stacks[0].rows[0].change.action, expected);
        }
    }

    #[test]
    fn opentofu_moves_a_counted_module_only_if_it_has_rows_of_its_own() {
        let calls = "module \"outer\" {\n  source = \"./outer\"\n  count = 1\n}\n\
                     #- outer/main.tf\nmodule \"m\" {\n  source = \"../m\"\n}";
        let inner = format!("module.outer.module.m.{QUEUE}");
        assert_eq!(effects(calls, &inner), [Destroy; 3]);
        let with_own_row = format!("{inner}\nmodule.outer.data.aws_region.r");
        assert_eq!(effects(calls, &with_own_row), [Keep, Destroy, Unknown]);
    }

    #[test]
    fn deposed_objects_are_destroyed_even_with_prevent_destroy() {
        let deposed = format!("{QUEUE} deposed=abcd1234");
        for (configuration, expected) in [
            (queue(""), Destroy),
            (queue(PREVENT), Destroy),
            (queue(KEEP), Forget),
            (removed(KEEP), Forget),
            ("locals {}".to_owned(), Destroy),
        ] {
            assert_eq!(
                effects(&configuration, &deposed),
                [expected; 3],
                "{configuration}"
            );
        }
    }

    #[test]
    fn removed_blocks_and_recorded_protection_depend_on_the_tool() {
        let protected = format!("{QUEUE} skip_destroy");
        for (configuration, row, expected) in [
            (removed(""), QUEUE, [Forget, Destroy, Unknown]),
            (removed(KEEP), QUEUE, [Forget; 3]),
            (removed(DESTROY), QUEUE, [Destroy; 3]),
            (removed(DESTROY), &protected, [Destroy; 3]),
            (
                "locals {}".to_owned(),
                &protected,
                [Forget, Destroy, Unknown],
            ),
            (queue("count = 0"), &protected, [Forget, Destroy, Unknown]),
        ] {
            assert_eq!(
                effects(&configuration, row),
                expected,
                "{configuration}\n{row}"
            );
        }
    }

    #[test]
    fn the_workspace_file_and_the_lock_file_also_tell_the_tool() {
        let stack = format!(
            "#- main.tf\n{}\n#- terraform.tfstate\n{QUEUE}\n",
            removed("")
        );
        for (file, expected) in [
            ("#- gantrycd.hcl\nstates {\n  tool = \"tofu\"\n}\n", Forget),
            (
                "#- gantrycd.hcl\nstack \".\" {\n  tool = \"terraform\"\n}\n",
                Destroy,
            ),
            (
                "#- .terraform.lock.hcl\nprovider \"registry.opentofu.org/hashicorp/aws\" {\n}\n",
                Forget,
            ),
        ] {
            let snapshot = Fixture::new(&[file, &stack].concat()).snapshot();
            assert_eq!(snapshot.stacks[0].rows[0].change.action, expected, "{file}");
        }
    }

    #[test]
    fn terraform_ignores_destroy_in_an_override_file() {
        let block = "resource \"aws_sqs_queue\" \"q\" {\n";
        let configuration = format!(
            "{block}count = 0\n}}\n#- override.tf\n{block}lifecycle {{ destroy = false }}\n}}"
        );
        let row = QUEUE.replacen(".q ", ".q[0] ", 1);
        assert_eq!(effects(&configuration, &row), [Forget, Destroy, Unknown]);
    }
}
