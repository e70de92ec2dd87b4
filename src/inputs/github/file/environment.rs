//! Models the settings of a GitHub deployment environment, such as its required reviewers and
//! branch policy.
//!
//! The same type describes both an environment declared in the settings file and one that exists on
//! GitHub. To plan a change, `updated_by` applies the declaration to the existing environment, and
//! `diff` lists the settings that differ as a result.

use std::collections::BTreeSet;

use hcl::Value;

use crate::github::file::FieldDiff;
use crate::github::scope::SettingScope;

use super::Variable;

/// A deployment environment, either as declared or as found on GitHub. In a declaration, `None`
/// leaves a setting unchanged.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Environment {
    /// The environment's name, in its original case.
    pub name: String,
    /// How many minutes a deployment waits before it starts.
    pub wait_timer: Option<u32>,
    /// The users and teams who can approve a deployment.
    pub reviewers: Option<Vec<Reviewer>>,
    /// Whether the user who started a deployment is prevented from approving it.
    pub prevent_self_review: Option<bool>,
    /// Whether administrators can deploy without approval.
    pub can_admins_bypass: Option<bool>,
    /// The branches and tags that can be deployed.
    pub deployment_branch_policy: Option<BranchPolicy>,
    /// The environment's own Actions variables.
    pub variables: Option<Vec<Variable>>,
}

/// A user or team that can approve a deployment.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Reviewer {
    /// A GitHub username.
    User(String),
    /// The slug of a team in the organization.
    Team(String),
}

/// Which branches and tags can be deployed to an environment.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum BranchPolicy {
    /// Any branch or tag can be deployed.
    Any,
    /// Only branches with protection rules can be deployed.
    Protected,
    /// Only branches and tags that match a pattern can be deployed. A list is `None` if the file
    /// omits it, which leaves those patterns unchanged on GitHub.
    Custom {
        /// Branch name patterns.
        branches: Option<Vec<String>>,
        /// Tag name patterns.
        tags: Option<Vec<String>>,
    },
}

impl BranchPolicy {
    /// Fills in the pattern lists that this policy omits from the `old` policy.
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
    /// The settings that GitHub gives a newly created environment.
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

    /// Returns the settings that result from applying `declared` to this environment. The name and
    /// variables are taken from `declared` as they are.
    pub fn updated_by(&self, declared: &Self) -> Self {
        let old = self.clone();
        let new = declared.clone();
        // `prevent_self_review` is part of the required reviewers rule, which GitHub removes along
        // with the last reviewer.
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

    /// Returns each setting that is set, other than the name and variables, in a normalized form
    /// for comparison. Lists are sorted and deduplicated, and reviewers are lowercased.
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

    /// Returns the settings that are set in both `self` and `new` but have different values.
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

    /// Returns the patterns of a custom branch policy as `(type, pattern)` pairs, where the type is
    /// `branch` or `tag`.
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
