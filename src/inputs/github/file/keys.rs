//! The schema of the GitHub settings file (`.github/settings.hcl` or `.yml`): every key, with its
//! type and documentation. Reading, validation, completion and hover are all driven by this table.

use crate::settings::keys::SettingsValue::{Bool, Number, Objects, Section, Text, Texts, Word};
use crate::settings::keys::{SettingsKey, SettingsKeys, key, word};

/// Returns the settings file's top-level keys.
pub fn keys() -> SettingsKeys {
    SettingsKeys::for_github(TABLE)
}

#[rustfmt::skip]
static TABLE: &[SettingsKey] = &[
    key("environments", "The repository's deployment environments. If you omit this section, \
        `github apply` leaves them unchanged.", Section(&[
        key("prune", "Whether `github apply` deletes undeclared environments, and undeclared \
            variables in the environments you declare. The default is false.",
            Bool(false)),
        key("items", "The list of environments.", Objects(ENVIRONMENT)).required(),
    ])),
    key("variables", "The repository's GitHub Actions variables. If you omit this section, `github \
        apply` leaves them unchanged.", Section(&[
        key("prune", "Whether `github apply` deletes undeclared repository variables. The default \
            is false.", Bool(false)),
        key("items", "The list of variables.", Objects(VARIABLE)).required(),
    ])),
];

#[rustfmt::skip]
const ENVIRONMENT: &[SettingsKey] = &[
    key("name", "The environment's name, which is case-insensitive.", Text).required(),
    key("wait_timer", "How many minutes a deployment waits before it starts. GitHub's default is \
        0.", Number(0..=43_199)),
    key("reviewers", "Up to 6 users or teams who can approve a deployment. One approval is enough.",
        Objects(&[
        key("user", "A GitHub username.", Text),
        key("team", "The slug of a team in the organization.", Text),
    ])),
    key("prevent_self_review", "Prevent the user who started a deployment from approving it. \
        GitHub's default is false.", Bool(false)),
    key("can_admins_bypass", "Whether administrators can deploy without approval. GitHub's default \
        is true.", Bool(true)),
    key("deployment_branch_policy", "The branches and tags that can be deployed. `null` allows all \
        of them, which is GitHub's default.", Word(
        &[word("protected", "Only allow branches that have protection rules.")],
        &[
            key("branches", "Branch name patterns, such as `\"release/*\"`.", Texts),
            key("tags", "Tag name patterns, such as `\"v*\"`.", Texts),
        ],
    )),
    key("variables", "The environment's GitHub Actions variables, which override the repository's. \
        An empty list declares that there are none. If you omit this key, `github apply` leaves \
        them unchanged.", Objects(VARIABLE)),
];

#[rustfmt::skip]
const VARIABLE: &[SettingsKey] = &[
    key("name", "The variable's name, which is case-insensitive. Workflows read it as `vars.NAME`.",
        Text).required(),
    key("value", "The variable's value. Anyone who can read the repository can see it, and it \
        isn't masked in logs.",
        Text).required(),
];
