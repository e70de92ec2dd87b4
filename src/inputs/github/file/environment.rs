//! The settings of an environment, and how they are compared.

use std::collections::BTreeSet;

use hcl::Value;

use crate::github::file::FieldDiff;
use crate::github::scope::SettingScope;

use super::Variable;

/// An environment, declared or on GitHub. A declared setting that is `None` keeps its value.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Environment {
    /// As written.
    pub name: String,
    /// In minutes.
    pub wait_timer: Option<u32>,
    /// Who may approve a deployment.
    pub reviewers: Option<Vec<Reviewer>>,
    /// Whether the user who started a deployment cannot approve it.
    pub prevent_self_review: Option<bool>,
    /// Whether administrators can deploy without approval.
    pub can_admins_bypass: Option<bool>,
    /// The branches and tags that can be deployed.
    pub deployment_branch_policy: Option<BranchPolicy>,
    /// Its own variables.
    pub variables: Option<Vec<Variable>>,
}

/// Who may approve a deployment.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Reviewer {
    /// The login of a user.
    User(String),
    /// The slug of a team of the organisation.
    Team(String),
}

/// Which branches and tags can be deployed to an environment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum BranchPolicy {
    /// All.
    Any,
    /// Branches with protection rules.
    Protected,
    /// Names that match a pattern. A list is `None` if the file omits it. Its patterns on GitHub
    /// then stay unchanged.
    Custom {
        /// Patterns of branches.
        branches: Option<Vec<String>>,
        /// Patterns of tags.
        tags: Option<Vec<String>>,
    },
}

impl BranchPolicy {
    /// Takes the lists that this policy does not declare from the old policy.
    fn with_omitted_lists(mut self, old: Option<&Self>) -> Self {
        if let Self::Custom { branches, tags } = &mut self
            && let Some(Self::Custom {
                branches: old_branches,
                tags: old_tags,
            }) = old.cloned()
        {
            *branches = branches.take().or(old_branches);
            *tags = tags.take().or(old_tags);
        }
        self
    }
}

impl Environment {
    /// The settings of a new environment.
    pub const GITHUB_DEFAULT: Self = Self {
        name: String::new(),
        wait_timer: Some(0),
        reviewers: Some(Vec::new()),
        prevent_self_review: Some(false),
        can_admins_bypass: Some(true),
        deployment_branch_policy: Some(BranchPolicy::Any),
        variables: None,
    };

    pub(crate) fn scope(&self) -> SettingScope {
        SettingScope::Environment(self.name.clone())
    }

    /// The settings after a declaration is applied to this environment.
    pub fn updated_by(&self, declared: &Self) -> Self {
        let old = self.clone();
        let new = declared.clone();
        // `prevent_self_review` is a part of the rule that GitHub removes with the last reviewer
        let removes_rule = new.reviewers.as_ref().is_some_and(Vec::is_empty);
        let prevent_self_review = old.prevent_self_review.map(|is_on| is_on && !removes_rule);
        Self {
            wait_timer: new.wait_timer.or(old.wait_timer),
            reviewers: new.reviewers.or(old.reviewers),
            prevent_self_review: new.prevent_self_review.or(prevent_self_review),
            can_admins_bypass: new.can_admins_bypass.or(old.can_admins_bypass),
            deployment_branch_policy: new
                .deployment_branch_policy
                .map(|policy| policy.with_omitted_lists(old.deployment_branch_policy.as_ref()))
                .or(old.deployment_branch_policy),
            ..new
        }
    }

    /// The settings that are set, except name and variables. Equal settings have equal values: lists
    /// are sorted sets, and reviewers are in lower case.
    pub fn fields(&self) -> impl Iterator<Item = (&'static str, Value)> + use<> {
        let policy = self.deployment_branch_policy.as_ref();
        let fields = [
            ("wait_timer", self.wait_timer.map(Value::from)),
            ("reviewers", self.reviewers.as_deref().map(reviewers_value)),
            (
                "prevent_self_review",
                self.prevent_self_review.map(Value::Bool),
            ),
            ("can_admins_bypass", self.can_admins_bypass.map(Value::Bool)),
            ("deployment_branch_policy", policy.map(policy_value)),
        ];
        fields
            .into_iter()
            .filter_map(|(name, value)| Some((name, value?)))
    }

    /// The fields that both have, with different values.
    pub fn diff(&self, new: &Self) -> Vec<FieldDiff> {
        let changed = new.fields().filter_map(|(name, after)| {
            let (_, before) = self.fields().find(|(known, _)| *known == name)?;
            (before != after).then_some(FieldDiff {
                name,
                before,
                after,
            })
        });
        changed.collect()
    }

    /// The patterns of a custom policy, each with its type: `branch` or `tag`.
    pub fn patterns(&self) -> BTreeSet<(&str, &str)> {
        let Some(BranchPolicy::Custom { branches, tags }) = &self.deployment_branch_policy else {
            return BTreeSet::new();
        };
        let branches = branches
            .iter()
            .flatten()
            .map(|pattern| ("branch", &**pattern));
        let tags = tags.iter().flatten().map(|pattern| ("tag", &**pattern));
        branches.chain(tags).collect()
    }
}

fn reviewers_value(reviewers: &[Reviewer]) -> Value {
    let entries = reviewers.iter().map(|reviewer| match reviewer {
        Reviewer::User(login) => ("user", login.to_lowercase()),
        Reviewer::Team(slug) => ("team", slug.to_lowercase()),
    });
    entries
        .into_iter()
        .collect::<BTreeSet<_>>()
        .into_iter()
        .map(|entry| Value::from_iter([entry]))
        .collect()
}

fn policy_value(policy: &BranchPolicy) -> Value {
    let sorted = |patterns: &Option<Vec<String>>| {
        patterns
            .iter()
            .flatten()
            .cloned()
            .collect::<BTreeSet<_>>()
            .into_iter()
            .collect::<Value>()
    };
    match policy {
        BranchPolicy::Any => Value::Null,
        BranchPolicy::Protected => "protected".into(),
        BranchPolicy::Custom { branches, tags } => {
            Value::from_iter([("branches", sorted(branches)), ("tags", sorted(tags))])
        }
    }
}
