//! Recognises a `.github/settings.yml` of another tool: the Probot app "Settings", safe-settings or
//! gh-settings.

use gantrycd_language::syntax::Expression;

use crate::config::ConfigFile;

use super::keys;

/// Sections of other tools that can stand beside ours. They are ignored.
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

/// Keys at the top level that only another tool accepts.
const FOREIGN_SECTIONS: &[&str] = &[
    "_extends",
    "extends",
    "code_scanning",
    "custom_properties",
    "validator",
];

/// Keys of an environment, or of an object in it, that only another tool accepts.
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

/// Whether a file is YAML without our sections, or with a key of another tool.
pub fn is_for_other_tool(file: &ConfigFile) -> bool {
    let Some(root) = file.yaml() else {
        return false;
    };
    // A section can also be behind a syntax error, or in a second document.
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
