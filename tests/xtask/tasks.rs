//! Lists the tasks that `cargo xtask` can run, with a summary and the requirements of each.
//!
//! The `record_*` tasks run real tools and save the results for the tests to replay. An *overlap
//! rule* describes how different resources in two stacks conflict, and a *seed* determines one
//! randomly generated change to a few stacks. Each task's module explains its method.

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
        summary: "Records the real ARN of a sample resource for each ARN format.",
        needs: "2 minutes",
        run: arns::record_the_arns,
    },
    Task {
        name: "record_the_plans_and_effects",
        summary: "Records how edits to one stack affect another that manages the same objects.",
        needs: "10 minutes",
        run: edits::record_the_plans_and_effects,
    },
    Task {
        name: "record_the_plans_after_fixes",
        summary: "Records the plans before and after applying quick fixes to a breaking change.",
        needs: "4 minutes",
        run: fixes::record_the_plans_after_fixes,
    },
    Task {
        name: "record_the_imports",
        summary: "Records each AWS type's import ID, and the arguments that an import omits.",
        needs: "10 minutes, openssl",
        run: imports::record_the_imports,
    },
    Task {
        name: "record_the_moves_with_the_fix",
        summary: "Records whether finish-move moves each AWS type without damaging the object.",
        needs: "10 minutes, openssl",
        run: imports::finished_moves::record_the_moves_with_the_fix,
    },
    Task {
        name: "record_the_indirect_reads",
        summary: "Records which stacks in indirect_reads.txt fail after upstream outputs change.",
        needs: "1 minute",
        run: indirect_reads::record_the_indirect_reads,
    },
    Task {
        name: "record_the_readers_of_units",
        summary: "Records whether `terragrunt apply` succeeds for each case in unit_readers.txt.",
        needs: "3 minutes",
        run: unit_readers::record_the_readers_of_units,
    },
    Task {
        name: "record_the_effects_of_common_types",
        summary: "Confirms the overlap rules for common AWS types with real applies.",
        needs: "30 minutes",
        run: overlaps::rules::record_the_effects_of_common_types,
    },
    Task {
        name: "record_the_effects_of_rare_types",
        summary: "Confirms the overlap rules for rare AWS types with real applies.",
        needs: "15 minutes",
        run: overlaps::rules::record_the_effects_of_rare_types,
    },
    Task {
        name: "record_the_effects_of_unnamed_slots",
        summary: "Confirms the overlap rules for AWS conflicts that no shared ID reveals.",
        needs: "2 minutes",
        run: overlaps::rules::record_the_effects_of_unnamed_slots,
    },
    Task {
        name: "record_the_effects_on_readers",
        summary: "Confirms the overlap rules for AWS data sources with real applies.",
        needs: "a few minutes",
        run: overlaps::rules::record_the_effects_on_readers,
    },
    Task {
        name: "record_the_collisions_of_a_second_copy",
        summary: "Records which resources collide when an unchanged copy of a stack is applied.",
        needs: "10 minutes",
        run: overlaps::second_copy::record_the_collisions_of_a_second_copy,
    },
    Task {
        name: "record_the_plan_for_aws",
        summary: "Records an AWS plan with overlaps through modules, for_each and data sources.",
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
        summary: "Records which edits force replacement of Azure and Google resources.",
        needs: "1 minute, .ci/provider-versions",
        run: replacements::record_the_replacements,
    },
    Task {
        name: "record_kubernetes",
        summary: "Records new and edited Kubernetes and Helm scenarios against a real server.",
        needs: "openssl, tests/xtask/recorders/servers/versions",
        run: servers::record_kubernetes,
    },
    Task {
        name: "record_postgresql",
        summary: "Records new and edited PostgreSQL scenarios against a real server.",
        needs: "PostgreSQL, tests/xtask/recorders/servers/versions",
        run: servers::record_postgresql,
    },
    Task {
        name: "record_vault",
        summary: "Records new and edited Vault scenarios against a real server.",
        needs: "tests/xtask/recorders/servers/versions",
        run: servers::record_vault,
    },
    Task {
        name: "record_the_organization",
        summary: "Records edits to a sample organization: six stacks built from public modules.",
        needs: "20 minutes, GANTRYCD_MODULE_CLONES",
        run: organization::record_the_organization,
    },
    Task {
        name: "predict_the_organization",
        summary: "Checks the sample organization's edits without plans, and prints the findings.",
        needs: "GANTRYCD_MODULE_CLONES",
        run: trials::organization::predict_the_organization,
    },
    Task {
        name: "a_large_stack_is_split_without_a_loss",
        summary: "Splits a stack of at least 40 types in two, with both Terraform and OpenTofu.",
        needs: "3 minutes, GANTRYCD_MODULE_CLONES",
        run: trials::large_move::a_large_stack_is_split_without_a_loss,
    },
    Task {
        name: "record_the_replayed_changes",
        summary: "Records the randomly generated changes that CI replays.",
        needs: "10 minutes",
        run: judge::record_the_replayed_changes,
    },
    Task {
        name: "record_the_seeds",
        summary: "Records the seeds that lack an up-to-date recording, in the target directory.",
        needs: "GANTRYCD_SEEDS",
        run: judge::record_the_seeds,
    },
    Task {
        name: "judge_the_seeds",
        summary: "Checks our findings for each seed against its recording, and prints wrong ones.",
        needs: "GANTRYCD_SEEDS",
        run: judge::judge_the_seeds,
    },
    Task {
        name: "shrink_the_seeds",
        summary: "Shrinks each seed with wrong findings to a minimal case file.",
        needs: "GANTRYCD_SEEDS",
        run: judge::shrink_the_seeds,
    },
    Task {
        name: "write_the_seeds",
        summary: "Writes a repository with each seed's state and uncommitted change.",
        needs: "GANTRYCD_SEEDS, GANTRYCD_WORKSPACES",
        run: judge::write_the_seeds,
    },
];
