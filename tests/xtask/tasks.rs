//! Lists the tasks that `cargo xtask` can run, with a summary and the requirements of each.

use crate::recorders::{
    arns, edits, fixes, imports, indirect_reads, judge, organization, overlaps, replacements,
    servers, unit_readers,
};
use crate::trials;

/// A task, as `cargo xtask` lists and runs it.
pub struct Task {
    pub name: &'static str,
    pub summary: &'static str,
    /// Roughly how long the task takes, and what it requires besides the programs in
    /// `.ci/versions`.
    pub needs: &'static str,
    /// Runs the task, and panics if it fails.
    pub run: fn(),
}

pub const TASKS: &[Task] = &[
    Task {
        name: "record_the_arns",
        summary: "Records the ARN of each form.",
        needs: "2 minutes",
        run: arns::record_the_arns,
    },
    Task {
        name: "record_the_plans_and_effects",
        summary: "Records the plan and the effects of each edit of a shared object.",
        needs: "10 minutes",
        run: edits::record_the_plans_and_effects,
    },
    Task {
        name: "record_the_plans_after_fixes",
        summary: "Records the plans of two stacks after the quick fixes for harm.",
        needs: "4 minutes",
        run: fixes::record_the_plans_after_fixes,
    },
    Task {
        name: "record_the_imports",
        summary: "Records the import id of each AWS type, and the arguments that an import omits.",
        needs: "10 minutes, openssl",
        run: imports::record_the_imports,
    },
    Task {
        name: "record_the_moves_with_the_fix",
        summary: "Records the harm in the plans after finish-move has moved each AWS type.",
        needs: "10 minutes, openssl",
        run: imports::finished_moves::record_the_moves_with_the_fix,
    },
    Task {
        name: "record_the_indirect_reads",
        summary: "Records the plans of the readers in indirect_reads.txt.",
        needs: "1 minute",
        run: indirect_reads::record_the_indirect_reads,
    },
    Task {
        name: "record_the_readers_of_units",
        summary: "Records the applies of Terragrunt for the cases in unit_readers.txt.",
        needs: "3 minutes",
        run: unit_readers::record_the_readers_of_units,
    },
    Task {
        name: "record_the_effects_of_common_types",
        summary: "Records the effects of the AWS rules for overlaps of common types.",
        needs: "30 minutes",
        run: overlaps::rules::record_the_effects_of_common_types,
    },
    Task {
        name: "record_the_effects_of_rare_types",
        summary: "Records the effects of the AWS rules for overlaps of rare types.",
        needs: "15 minutes",
        run: overlaps::rules::record_the_effects_of_rare_types,
    },
    Task {
        name: "record_the_effects_of_unnamed_slots",
        summary: "Records the effects of the AWS rules for unnamed slots.",
        needs: "2 minutes",
        run: overlaps::rules::record_the_effects_of_unnamed_slots,
    },
    Task {
        name: "record_the_effects_on_readers",
        summary: "Records the effects of the AWS rules for readers.",
        needs: "a few minutes",
        run: overlaps::rules::record_the_effects_on_readers,
    },
    Task {
        name: "record_the_collisions_of_a_second_copy",
        summary: "Records the collisions of a copied stack.",
        needs: "10 minutes",
        run: overlaps::second_copy::record_the_collisions_of_a_second_copy,
    },
    Task {
        name: "record_the_plan_for_aws",
        summary: "Records a plan with overlaps through modules, for_each and data sources.",
        needs: "2 minutes",
        run: overlaps::matrix::record_the_plan_for_aws,
    },
    Task {
        name: "record_the_plans_for_azure_and_google",
        summary: "Records offline plans with overlaps for Azure and Google.",
        needs: "1 minute, .ci/provider-versions",
        run: overlaps::matrix::record_the_plans_for_azure_and_google,
    },
    Task {
        name: "record_the_replacements",
        summary: "Records offline plans for edits of Azure and Google resources.",
        needs: "1 minute, .ci/provider-versions",
        run: replacements::record_the_replacements,
    },
    Task {
        name: "record_kubernetes",
        summary: "Records the changed scenarios for Kubernetes and Helm.",
        needs: "openssl, tests/xtask/recorders/servers/versions",
        run: servers::record_kubernetes,
    },
    Task {
        name: "record_postgresql",
        summary: "Records the changed scenarios for PostgreSQL.",
        needs: "PostgreSQL, tests/xtask/recorders/servers/versions",
        run: servers::record_postgresql,
    },
    Task {
        name: "record_vault",
        summary: "Records the changed scenarios for Vault.",
        needs: "tests/xtask/recorders/servers/versions",
        run: servers::record_vault,
    },
    Task {
        name: "record_the_organization",
        summary: "Records six stacks from public modules, with all their edits.",
        needs: "20 minutes, GANTRYCD_MODULE_CLONES",
        run: organization::record_the_organization,
    },
    Task {
        name: "predict_the_organization",
        summary: "Checks the edits of the organization without plans, and prints the findings.",
        needs: "GANTRYCD_MODULE_CLONES",
        run: trials::organization::predict_the_organization,
    },
    Task {
        name: "a_large_stack_is_split_without_a_loss",
        summary: "Splits a stack of at least 40 types with both tools.",
        needs: "3 minutes, GANTRYCD_MODULE_CLONES",
        run: trials::large_move::a_large_stack_is_split_without_a_loss,
    },
    Task {
        name: "record_the_replayed_changes",
        summary: "Records the generated changes that the tests replay.",
        needs: "10 minutes",
        run: judge::record_the_replayed_changes,
    },
    Task {
        name: "record_the_seeds",
        summary: "Records the seeds that have no current recording, below the target directory.",
        needs: "GANTRYCD_SEEDS",
        run: judge::record_the_seeds,
    },
    Task {
        name: "judge_the_seeds",
        summary: "Records the seeds if needed, and prints each wrong answer.",
        needs: "GANTRYCD_SEEDS",
        run: judge::judge_the_seeds,
    },
    Task {
        name: "shrink_the_seeds",
        summary: "Shrinks each failing seed to a case file.",
        needs: "GANTRYCD_SEEDS",
        run: judge::shrink_the_seeds,
    },
    Task {
        name: "write_the_seeds",
        summary: "Writes a repository with the states and the change of each seed.",
        needs: "GANTRYCD_SEEDS, GANTRYCD_WORKSPACES",
        run: judge::write_the_seeds,
    },
];
