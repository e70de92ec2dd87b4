//! Reads and writes GitHub deployment environments through the REST API, for the `github` commands.
//!
//! GitHub returns an environment in a different format than it accepts, and keeps its *patterns*
//! (the branch and tag names that may deploy) at a separate endpoint. It may also silently ignore
//! part of a write, such as a reviewer without access, so the response is compared with what was
//! requested.

use gantrycd_inputs::github::file::{
    BranchPolicy, Environment, FieldDiff, Reviewer, SettingsFormat,
};
use gantrycd_inputs::github::names::is_same_environment;
use serde::Deserialize;
use serde_json::{Value, json};
use ureq::http::Method;

use crate::service::{ApiError, ApiResult, SettingsApi};

use super::http::Freshness::{self, Cached, Fresh};
use super::http::READ_DELAY;
use super::response::{ApiResponse, parse};
use super::{GithubClient, encode_segment, require_success};

#[derive(Deserialize)]
struct EnvironmentResponse {
    name: String,
    can_admins_bypass: Option<bool>,
    /// The active rules. GitHub omits the others.
    #[serde(default)]
    protection_rules: Vec<ProtectionRule>,
    deployment_branch_policy: Option<PolicyResponse>,
}

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum ProtectionRule {
    WaitTimer {
        wait_timer: u32,
    },
    RequiredReviewers {
        #[serde(default)]
        prevent_self_review: bool,
        #[serde(default)]
        reviewers: Vec<ReviewerResponse>,
    },
    #[serde(other)]
    Other,
}

#[derive(Deserialize)]
#[serde(tag = "type", content = "reviewer")]
enum ReviewerResponse {
    User { login: String },
    Team { slug: String },
}

#[derive(Deserialize)]
struct PolicyResponse {
    custom_branch_policies: bool,
}

#[derive(Deserialize)]
struct PatternResponse {
    id: u64,
    name: String,
    /// `branch` or `tag`. Older servers only support branches, and omit this field.
    r#type: Option<String>,
}

impl PatternResponse {
    /// Returns the `(type, name)` pair that [`Environment::patterns`] uses.
    fn pattern(&self) -> (&str, &str) {
        (self.r#type.as_deref().unwrap_or("branch"), &self.name)
    }
}

const CUSTOM_POLICY: BranchPolicy = BranchPolicy::Custom {
    branches: Some(Vec::new()),
    tags: Some(Vec::new()),
};

impl From<EnvironmentResponse> for Environment {
    fn from(response: EnvironmentResponse) -> Self {
        let mut environment = Self::GITHUB_DEFAULT;
        environment.name = response.name;
        environment.can_admins_bypass = response.can_admins_bypass.or(Some(true));
        environment.deployment_branch_policy = Some(match response.deployment_branch_policy {
            None => BranchPolicy::Any,
            Some(policy) if policy.custom_branch_policies => CUSTOM_POLICY,
            Some(_) => BranchPolicy::Protected,
        });
        for rule in response.protection_rules {
            match rule {
                ProtectionRule::WaitTimer { wait_timer } => {
                    environment.wait_timer = Some(wait_timer)
                }
                ProtectionRule::RequiredReviewers {
                    prevent_self_review,
                    reviewers,
                } => {
                    let reviewers = reviewers.into_iter().map(|reviewer| match reviewer {
                        ReviewerResponse::User { login } => Reviewer::User(login),
                        ReviewerResponse::Team { slug } => Reviewer::Team(slug),
                    });
                    environment.reviewers = Some(reviewers.collect());
                    environment.prevent_self_review = Some(prevent_self_review);
                }
                ProtectionRule::Other => {}
            }
        }
        environment
    }
}

impl GithubClient {
    /// Reads all environments, without their branch and tag patterns.
    pub(super) fn read_environments(&self, freshness: Freshness) -> ApiResult<Vec<Environment>> {
        let url = self.http.repository_url() + "/environments?per_page=100";
        let list = self
            .http
            .read_list::<EnvironmentResponse>(&url, "environments", freshness);
        let context = format!("cannot read the environments of {}", self.repository());
        let list = list.map_err(|error| error.in_context(&context))?;
        Ok(list.into_iter().map(Environment::from).collect())
    }

    /// Finds an environment by name, without its branch and tag patterns. The result uses the
    /// spelling in `name` instead of GitHub's.
    pub(super) fn find_environment(
        &self,
        name: &str,
        freshness: Freshness,
    ) -> ApiResult<Option<Environment>> {
        let found = self
            .read_environments(freshness)?
            .into_iter()
            .find(|environment| is_same_environment(&environment.name, name));
        let name = name.to_owned();
        Ok(found.map(|environment| Environment {
            name,
            ..environment
        }))
    }

    /// Fills in the branch and tag patterns of an environment that has a custom branch policy.
    pub(super) fn with_patterns(&self, mut environment: Environment) -> ApiResult<Environment> {
        if let Some(BranchPolicy::Custom {
            branches: Some(branches),
            tags: Some(tags),
        }) = &mut environment.deployment_branch_policy
        {
            for existing in self.read_patterns(&environment.name, Cached)? {
                match existing.pattern() {
                    ("tag", name) => tags.push(name.to_owned()),
                    (_, name) => branches.push(name.to_owned()),
                }
            }
        }
        Ok(environment)
    }

    fn patterns_url(&self, environment: &str) -> String {
        self.environment_url(environment) + "/deployment-branch-policies"
    }

    fn read_patterns(
        &self,
        environment: &str,
        freshness: Freshness,
    ) -> ApiResult<Vec<PatternResponse>> {
        let url = self.patterns_url(environment) + "?per_page=100";
        let patterns = self.http.read_list(&url, "branch_policies", freshness);
        let context = format!("cannot read the branch patterns of environment {environment}");
        patterns.map_err(|error| error.in_context(&context))
    }

    /// Returns an error if the declared reviewer settings would make [`Self::write_environment`]
    /// fail.
    pub(super) fn check_reviewers(&self, declared: &Environment) -> ApiResult<()> {
        let existing = self.read_environment(&declared.name)?;
        let before = existing.unwrap_or(Environment::GITHUB_DEFAULT);
        let after = before.updated_by(declared);
        if after.prevent_self_review == Some(true) && !has_reviewers(&after) {
            let error = ApiError::new("`prevent_self_review` needs a reviewer, but there is none");
            return Err(error.with_help("add `reviewers`, or set `prevent_self_review` to false"));
        }
        if before.diff(&after).iter().any(|it| it.name == "reviewers") {
            self.resolve_reviewer_ids(after.reviewers.as_deref().unwrap_or_default())?;
        }
        Ok(())
    }

    pub(super) fn write_environment(&self, declared: &Environment) -> ApiResult<()> {
        let existing = self.read_environment(&declared.name)?;
        let is_new = existing.is_none();
        let before = existing.unwrap_or(Environment::GITHUB_DEFAULT);
        let after = before.updated_by(declared);
        let expected = without_patterns(&after);
        let changed = without_patterns(&before).diff(&expected);
        if is_new || !changed.is_empty() {
            let sets_reviewers =
                has_reviewers(&expected) && changed.iter().any(|field| field.name == "reviewers");
            self.put_environment(&changed, &expected)
                .map_err(|mut error| {
                    if sets_reviewers
                        && let Some(outcome) = self.restore_reviewers(&expected.name, &before)
                    {
                        error.message =
                            format!("{}. {outcome}", error.message.trim_end_matches('.'));
                    }
                    error
                })?;
        }
        // With any other policy, GitHub deletes the patterns itself.
        if expected.deployment_branch_policy == Some(CUSTOM_POLICY) {
            self.write_patterns(&before, &after)?;
        }
        Ok(())
    }

    /// Tries to restore the previous reviewers if a failed write left the environment without any,
    /// which can happen because GitHub drops reviewers who lack read access.
    ///
    /// Returns a sentence to append to the error message, or `None` if the environment still has
    /// reviewers or doesn't exist.
    fn restore_reviewers(&self, name: &str, before: &Environment) -> Option<&'static str> {
        std::thread::sleep(READ_DELAY);
        let Ok(actual) = self.find_environment(name, Fresh) else {
            return Some(
                "The environment may have lost its reviewers, so deployments may run without \
                 approval. Check it on GitHub",
            );
        };
        let actual = actual.filter(|actual| !has_reviewers(actual))?;
        let restored = Environment {
            reviewers: before.reviewers.clone(),
            prevent_self_review: before.prevent_self_review,
            ..actual.clone()
        };
        if has_reviewers(before)
            && self
                .put_environment(&actual.diff(&restored), &restored)
                .is_ok()
        {
            Some("The previous reviewers were restored")
        } else {
            Some("The environment has no reviewers, so deployments need no approval")
        }
    }

    /// Creates or updates an environment, and verifies that the result matches `expected`.
    ///
    /// Only the `changed` fields are sent, because on GitHub's cheaper plans the API rejects
    /// protection rules even if they have their default values.
    fn put_environment(&self, changed: &[FieldDiff], expected: &Environment) -> ApiResult<()> {
        let reviewers = expected.reviewers.as_deref().unwrap_or_default();
        let mut body = json!({});
        for FieldDiff { name, after, .. } in changed {
            body[name] = match *name {
                "reviewers" => self.resolve_reviewer_ids(reviewers)?,
                // Without reviewers, GitHub turns this off itself and rejects the key.
                "prevent_self_review" if reviewers.is_empty() && *after == false.into() => continue,
                "deployment_branch_policy" if !after.is_null() => json!({
                    "protected_branches": after.is_string(),
                    "custom_branch_policies": after.is_object(),
                }),
                _ => json!(after),
            };
        }
        let check = |response: &ApiResponse| {
            let actual: EnvironmentResponse = parse(response.success()?)?;
            require_expected(&actual.into(), expected)
        };
        let is_applied = || {
            let actual = self.find_environment(&expected.name, Fresh)?;
            Ok(actual.is_some_and(|actual| actual.diff(expected).is_empty()))
        };
        let request = (
            Method::PUT,
            &*self.environment_url(&expected.name),
            Some(body),
        );
        self.http.write(request, check, is_applied)
    }

    /// Looks up the numeric ID of each user and team, and returns the list in the format that the
    /// API expects.
    fn resolve_reviewer_ids(&self, reviewers: &[Reviewer]) -> ApiResult<Value> {
        let owner = self.repository().split('/').next().unwrap_or_default();
        let identify = |reviewer: &Reviewer| {
            let (kind, path, name) = match reviewer {
                Reviewer::User(login) => ("User", "/users/".to_owned(), login),
                Reviewer::Team(slug) => ("Team", format!("/orgs/{owner}/teams/"), slug),
            };
            let response = self
                .http
                .read(&self.http.url(&(path + &encode_segment(name))), Cached);
            let id = response.and_then(|response| parse::<u64>(&response.success()?["id"]));
            let id =
                id.map_err(|error| error.in_context(&format!("cannot find reviewer {name}")))?;
            Ok(json!({ "type": kind, "id": id }))
        };
        reviewers.iter().map(identify).collect()
    }

    /// Updates an environment's branch and tag patterns. New patterns are created before old ones
    /// are deleted, so that deployments remain possible in between.
    fn write_patterns(&self, before: &Environment, after: &Environment) -> ApiResult<()> {
        let old = before.patterns();
        let new = after.patterns();
        let url = self.patterns_url(&after.name);
        let exists = |pattern: (&str, &str)| {
            let existing = self.read_patterns(&after.name, Fresh)?;
            Ok(existing
                .iter()
                .any(|existing| existing.pattern() == pattern))
        };
        for &(kind, name) in new.difference(&old) {
            let request = (
                Method::POST,
                &*url,
                Some(json!({ "name": name, "type": kind })),
            );
            self.http
                .write(request, require_success, || exists((kind, name)))?;
        }
        if old.is_subset(&new) {
            return Ok(());
        }
        for existing in self.read_patterns(&after.name, Cached)? {
            if !new.contains(&existing.pattern()) {
                let request = (Method::DELETE, &*format!("{url}/{}", existing.id), None);
                self.http.write(request, require_success, || {
                    Ok(!exists(existing.pattern())?)
                })?;
            }
        }
        Ok(())
    }
}

fn has_reviewers(environment: &Environment) -> bool {
    environment
        .reviewers
        .as_ref()
        .is_some_and(|reviewers| !reviewers.is_empty())
}

fn without_patterns(environment: &Environment) -> Environment {
    let mut environment = environment.clone();
    if let Some(policy @ BranchPolicy::Custom { .. }) = &mut environment.deployment_branch_policy {
        *policy = CUSTOM_POLICY;
    }
    environment
}

/// Returns an error if GitHub accepted a request but ignored or changed one of its fields.
fn require_expected(actual: &Environment, expected: &Environment) -> ApiResult<()> {
    let Some(FieldDiff {
        name,
        before,
        after,
    }) = actual.diff(expected).into_iter().next()
    else {
        return Ok(());
    };
    let actual = SettingsFormat::Hcl.inline(&before);
    let expected = SettingsFormat::Hcl.inline(&after);
    let help = "give each reviewer read access to the repository";
    Err(ApiError {
        message: format!("GitHub set `{name}` to {actual} instead of {expected}"),
        help: (name == "reviewers").then(|| help.to_owned()),
    })
}
