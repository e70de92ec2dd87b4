//! Recognizes a `.github/settings.yml` that belongs to another tool: the Probot Settings app,
//! safe-settings or gh-settings.
//!
//! These tools use the same file name as our GitHub settings file, with a similar but different
//! schema. Without this check, a repository that uses one of them would be flooded with errors
//! about a file that isn't ours.

use gantrycd_language::syntax::Expression;

use crate::config::ConfigFile;

use super::keys;

/// Other tools' top-level sections that can coexist with ours in one file. We ignore them.
pub(super) const SHARED_SECTIONS: &[&str] = &[
    "repository",
    "topics",
    "labels",
    "autolinks",
    "rulesets",
    "branches",
    "collaborators",
    "teams",
    "milestones",
    "pages",
    "actions",
    "version",
];

/// Top-level keys that mark the file as belonging to another tool.
const FOREIGN_SECTIONS: &[&str] = &[
    "_extends",
    "extends",
    "code_scanning",
    "custom_properties",
    "validator",
];

/// Keys that only other tools accept, grouped by the environment setting they appear in.
const FOREIGN_KEYS: &[(&str, &[&str])] = &[
    ("reviewers", &["id", "type"]),
    (
        "deployment_branch_policy",
        &[
            "custom_branch_policies",
            "custom_branches",
            "protected_branches",
        ],
    ),
    ("deployment_protection_rules", &["app_id"]),
];

/// Whether `file` is a YAML file meant for another tool, because it contains none of our sections
/// or uses a key that only another tool accepts.
pub fn is_for_other_tool(file: &ConfigFile) -> bool {
    let Some(root) = file.yaml() else {
        return false;
    };
    // Search the text too, because a section may come after a syntax error or be in a second
    // document.
    let has_section = |name: &str| {
        let mut rests = file
            .source()
            .text()
            .lines()
            .filter_map(|line| line.strip_prefix(name));
        root.get(name).is_some() || rests.any(|rest| rest.starts_with(':'))
    };
    let environments = root.get("environments").map(Expression::elements);
    !keys::keys().iter().any(|(name, _)| has_section(name))
        || has_any_key(root, FOREIGN_SECTIONS)
        || environments.unwrap_or_default().iter().any(has_foreign_key)
}

fn has_foreign_key(environment: &Expression) -> bool {
    FOREIGN_KEYS.iter().any(|(name, foreign)| {
        let mut objects = environment
            .get(name)
            .into_iter()
            .flat_map(|value| value.elements().iter().chain([value]));
        objects.any(|object| has_any_key(object, foreign))
    })
}

fn has_any_key(object: &Expression, names: &[&str]) -> bool {
    names.iter().any(|name| object.get(name).is_some())
}
