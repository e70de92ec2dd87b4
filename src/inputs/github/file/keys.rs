//! The table of all keys in a settings file. Reading, checking, completion and hover use it.

use crate::settings::keys::SettingsValue::{Bool, Number, Objects, Section, Text, Texts, Word};
use crate::settings::keys::{SettingsKey, SettingsKeys, key, word};

/// The keys at the top level.
pub fn keys() -> SettingsKeys {
    SettingsKeys::for_github(TABLE)
}

#[rustfmt::skip]
static TABLE: &[SettingsKey] = &[
    key("environments", "The environments of the repository. Without this section, `github apply` \
        changes no environment.", Section(&[
        key("prune", "Whether `github apply` deletes environments that are not declared, and \
            variables that a declared environment does not declare. The default is false.",
            Bool(false)),
        key("items", "The environments.", Objects(ENVIRONMENT)).required(),
    ])),
    key("variables", "The Actions variables of the repository. Without this section, `github \
        apply` changes none of them.", Section(&[
        key("prune", "Whether `github apply` deletes variables of the repository that are not \
            declared. The default is false.", Bool(false)),
        key("items", "The variables.", Objects(VARIABLE)).required(),
    ])),
];

#[rustfmt::skip]
const ENVIRONMENT: &[SettingsKey] = &[
    key("name", "The name of the environment. Upper and lower case are equal.", Text).required(),
    key("wait_timer", "How many minutes a deployment waits before it starts. GitHub's default is \
        0.", Number(0..=43_199)),
    key("reviewers", "Who may approve a deployment: at most 6 users and teams. One approval is \
        enough.", Objects(&[
        key("user", "The login of a user.", Text),
        key("team", "The slug of a team in the organisation.", Text),
    ])),
    key("prevent_self_review", "Whether the user who started a deployment cannot approve it. \
        GitHub's default is false.", Bool(false)),
    key("can_admins_bypass", "Whether administrators can deploy without approval. GitHub's default \
        is true.", Bool(true)),
    key("deployment_branch_policy", "The branches and tags that can be deployed. `null` allows all \
        of them, which is GitHub's default.", Word(
        &[word("protected", "Only branches with protection rules.")],
        &[
            key("branches", "Patterns of branches, such as `\"release/*\"`.", Texts),
            key("tags", "Patterns of tags, such as `\"v*\"`.", Texts),
        ],
    )),
    key("variables", "The Actions variables of the environment. They override those of the \
        repository. An empty list declares that there are none; without this key, `github apply` \
        changes none of them.", Objects(VARIABLE)),
];

#[rustfmt::skip]
const VARIABLE: &[SettingsKey] = &[
    key("name", "The name of the variable. Workflows read it as `vars.NAME`. Upper and lower case \
        are equal.", Text).required(),
    key("value", "The value. Everybody who can read the repository can read it, also in logs.",
        Text).required(),
];
