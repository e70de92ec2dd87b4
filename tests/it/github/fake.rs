//! A fake GitHub that hosts the repository `acme/infra`, whose ID is 1, and follows the rules of
//! the real API. It shares no code with the product.
//!
//! [`FakeGithub::respond`] is the entry point, which the HTTP server in `server.rs` calls for each
//! request. Tests set up and inspect the [`Repository`] directly, and use the other public fields
//! of [`FakeGithub`] to turn on unusual behavior.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::github::TOKEN;
use crate::github::server::{Request, Response};

/// The type and name of each possible reviewer, indexed by ID. The last one has no access to the
/// repository, so GitHub silently drops it.
pub const REVIEWERS: [(&str, &str); 4] = [
    ("User", "Ada"),
    ("User", "bob"),
    ("Team", "platform"),
    ("User", "stranger"),
];

/// Indices into [`REVIEWERS`].
pub const ADA: usize = 0;
pub const BOB: usize = 1;
pub const PLATFORM_TEAM: usize = 2;

/// GitHub's limits.
const MAX_REPOSITORY_VARIABLES: usize = 500;
const MAX_ENVIRONMENT_VARIABLES: usize = 100;
const MAX_WRITES_PER_MINUTE: usize = 80;
const MINUTES_IN_30_DAYS: u64 = 43_200;

/// Values by variable name.
pub type Variables = BTreeMap<String, String>;

#[derive(Clone, PartialEq, Default, Debug)]
pub struct Repository {
    pub variables: Variables,
    /// Keyed by the result of [`normalize_name`].
    pub environments: BTreeMap<String, Environment>,
}

#[derive(Clone, PartialEq, Default, Debug)]
pub struct Environment {
    pub name: String,
    pub wait_timer: u64,
    /// Indices into [`REVIEWERS`].
    pub reviewers: BTreeSet<usize>,
    pub prevent_self_review: bool,
    /// The opposite of the API's `can_admins_bypass`, so that `Default` matches GitHub's default.
    pub prevent_bypass: bool,
    pub policy: Policy,
    pub variables: Variables,
    /// The number of secrets.
    pub secrets: usize,
}

/// Which branches and tags may deploy to an environment.
#[derive(Clone, PartialEq, Default, Debug)]
pub enum Policy {
    #[default]
    Any,
    Protected,
    /// Patterns such as `branch main` and `tag v*`.
    Custom(BTreeSet<String>),
}

#[derive(Default)]
pub struct FakeGithub {
    pub repository: Repository,
    /// Whether the billing plan rules out reviewers and wait timers.
    pub has_small_plan: bool,
    /// Whether `acme/infra` has been renamed, and redirects to `acme/platform`.
    pub is_renamed: bool,
    /// Whether `PUT` resets an omitted wait timer, as some servers do.
    pub resets_omitted_fields: bool,
    /// A permission that the token lacks, such as `environments=read`, and the HTTP status (403 or
    /// 404) of requests that need it.
    pub missing_permission: Option<(&'static str, u16)>,
    /// How long it takes for a write to become visible to reads.
    pub read_delay: Duration,
    /// The time of each write, and the repository as it was before that write.
    writes: Vec<(Instant, Repository)>,
}

/// Both variants are sent to the client. `Err` only exists so that `?` can respond early.
type Outcome = Result<Response, Response>;

/// Normalizes an environment name as GitHub does, ignoring case, accents and trailing spaces. `é`
/// is the only accent that the tests use.
pub fn normalize_name(name: &str) -> String {
    name.to_lowercase().replace('é', "e").trim_end().to_owned()
}

impl Repository {
    /// Finds or creates an environment.
    pub fn environment(&mut self, name: &str) -> &mut Environment {
        let new = Environment {
            name: name.to_owned(),
            ..Environment::default()
        };
        self.environments.entry(normalize_name(name)).or_insert(new)
    }
}

fn not_found() -> Response {
    Response::error(404, "Not Found")
}

/// Responds with an error unless `condition` holds.
fn require(condition: bool, status: u16, message: &str) -> Result<(), Response> {
    condition
        .then_some(())
        .ok_or(Response::error(status, message))
}

impl FakeGithub {
    pub fn respond(&mut self, request: &Request) -> Response {
        self.route(request).unwrap_or_else(|error| error)
    }

    /// Handles authentication, redirects, permissions, delayed reads and the rate limit, and leaves
    /// the rest to [`Self::process`].
    fn route(&mut self, request: &Request) -> Outcome {
        require(
            request.header("authorization") == format!("Bearer {TOKEN}"),
            401,
            "Bad credentials",
        )?;
        let has_headers = request.header("accept") == "application/vnd.github+json"
            && request.header("x-github-api-version") == "2022-11-28"
            && request.header("user-agent").starts_with("gantrycd-ls/");
        require(has_headers, 400, "A header is missing")?;
        let segments = request.path.split('?').next().unwrap().split('/').skip(1);
        let segments =
            segments.map(|it| percent_encoding::percent_decode_str(it).decode_utf8_lossy());
        let segments: Vec<_> = segments.collect();
        let segments: Vec<&str> = segments.iter().map(|it| &**it).collect();
        let is_read = request.method == "GET";
        let path = match &segments[..] {
            ["users", login] => return find_reviewer("User", login),
            ["orgs", "acme", "teams", slug] => return find_reviewer("Team", slug),
            ["repos", "acme", "infra", ..] if self.is_renamed => {
                let moved = Response::error(if is_read { 301 } else { 307 }, "Moved Permanently");
                return Err(moved.with("location", &canonical_url(request, &request.path)));
            }
            ["repos", "acme", "infra", path @ ..] | ["repositories", "1", path @ ..] => path,
            _ => return Err(not_found()),
        };
        self.check_permission(path, is_read)?;
        // `process` borrows `self`, so it has to work on a copy.
        let mut repository = self.repository.clone();
        if is_read {
            // Serve the repository as it was before the oldest write that isn't visible yet.
            let mut writes = self.writes.iter();
            if let Some((_, before)) = writes.find(|(time, _)| time.elapsed() < self.read_delay) {
                repository = before.clone();
            }
            return self.process(&mut repository, path, request);
        }
        let recent = self
            .writes
            .iter()
            .filter(|(time, _)| time.elapsed().as_secs() < 60);
        require(
            recent.count() < MAX_WRITES_PER_MINUTE,
            403,
            "You have exceeded a secondary rate limit",
        )?;
        self.writes.push((request.time, repository.clone()));
        let outcome = self.process(&mut repository, path, request);
        self.repository = repository;
        outcome
    }

    /// Refuses the request if its endpoint needs the permission that the token lacks.
    fn check_permission(&self, path: &[&str], is_read: bool) -> Result<(), Response> {
        let permission = match path {
            [] => "metadata",
            ["actions", ..] => "actions_variables",
            ["environments", _, "variables" | "secrets", ..] => "environments",
            _ if is_read => "actions",
            _ => "administration",
        };
        let needed = format!("{permission}={}", if is_read { "read" } else { "write" });
        let refusal = match self.missing_permission.filter(|(name, _)| *name == needed) {
            None => return Ok(()),
            Some((_, 404)) => not_found(),
            Some(_) => Response::error(403, "Resource not accessible by personal access token"),
        };
        Err(refusal.with("x-accepted-github-permissions", &needed))
    }

    /// Handles a request whose `path` is relative to the repository.
    fn process(&self, repository: &mut Repository, path: &[&str], request: &Request) -> Outcome {
        match (&*request.method, path) {
            ("GET", []) => {
                let name = if self.is_renamed {
                    "acme/platform"
                } else {
                    "acme/infra"
                };
                Ok(Response::new(200, json!({ "full_name": name })))
            }
            (_, ["actions", "variables", name @ ..]) => process_variables(
                &mut repository.variables,
                MAX_REPOSITORY_VARIABLES,
                name,
                request,
            ),
            ("GET", ["environments"]) => {
                let all = repository.environments.values().map(environment_json);
                page(request, "environments", all.collect())
            }
            ("PUT", ["environments", name]) => {
                require(
                    (1..=255).contains(&name.chars().count()),
                    422,
                    "Invalid name",
                )?;
                self.put_environment(repository.environment(name), &request.body)
            }
            ("DELETE", ["environments", name]) => {
                no_content(repository.environments.remove(&normalize_name(name)))
            }
            (_, ["environments", name, list, item @ ..]) => {
                let environment = repository
                    .environments
                    .get_mut(&normalize_name(name))
                    .ok_or(not_found())?;
                match (*list, &mut environment.policy) {
                    ("variables", _) => process_variables(
                        &mut environment.variables,
                        MAX_ENVIRONMENT_VARIABLES,
                        item,
                        request,
                    ),
                    ("secrets", _) => page(
                        request,
                        "secrets",
                        vec![json!({ "name": "KEY" }); environment.secrets],
                    ),
                    ("deployment-branch-policies", Policy::Custom(patterns)) => {
                        process_patterns(patterns, item, request)
                    }
                    _ => Err(not_found()),
                }
            }
            _ => Err(not_found()),
        }
    }

    /// Updates an environment. Omitted fields keep their values, and an error doesn't roll back the
    /// fields that were already changed.
    fn put_environment(&self, environment: &mut Environment, body: &Value) -> Outcome {
        let check_billing_plan = || {
            require(
                !self.has_small_plan,
                422,
                "The billing plan does not support this rule",
            )
        };
        if let Some(reviewers) = body["reviewers"].as_array() {
            check_billing_plan()?;
            require(reviewers.len() <= 6, 422, "Too many reviewers")?;
            let is_listed =
                |id: &usize| reviewers.contains(&json!({ "type": REVIEWERS[*id].0, "id": id }));
            // The range leaves out the last reviewer, who has no access.
            environment.reviewers = (0..REVIEWERS.len() - 1).filter(is_listed).collect();
            // The setting is part of the reviewers rule, and disappears with it.
            environment.prevent_self_review &= !environment.reviewers.is_empty();
        }
        if let Some(prevent) = body["prevent_self_review"].as_bool() {
            require(
                !environment.reviewers.is_empty(),
                422,
                "At least one reviewer is needed",
            )?;
            environment.prevent_self_review = prevent;
        }
        // A timer of 30 days or more is silently ignored.
        if let Some(minutes) = body["wait_timer"]
            .as_u64()
            .filter(|it| *it < MINUTES_IN_30_DAYS)
        {
            check_billing_plan()?;
            environment.wait_timer = minutes;
        } else if self.resets_omitted_fields {
            environment.wait_timer = 0;
        }
        if let Some(can_bypass) = body["can_admins_bypass"].as_bool() {
            environment.prevent_bypass = !can_bypass;
        }
        if let Some(policy) = body.get("deployment_branch_policy") {
            let flags =
                ["protected_branches", "custom_branch_policies"].map(|key| policy[key].as_bool());
            environment.policy = match (flags, &environment.policy) {
                _ if policy.is_null() => Policy::Any,
                ([Some(true), Some(false)], _) => Policy::Protected,
                // A policy that is already custom keeps its patterns.
                ([Some(false), Some(true)], Policy::Custom(_)) => environment.policy.clone(),
                ([Some(false), Some(true)], _) => Policy::Custom(BTreeSet::new()),
                _ => return Err(Response::error(422, "Exactly one flag must be true")),
            };
        }
        Ok(Response::new(200, environment_json(environment)))
    }
}

/// Responds with the ID of a user or team. `kind` is `User` or `Team`.
fn find_reviewer(kind: &str, name: &str) -> Outcome {
    let id = REVIEWERS.iter().position(|(known_kind, known_name)| {
        *known_kind == kind && known_name.eq_ignore_ascii_case(name)
    });
    Ok(Response::new(200, json!({ "id": id.ok_or(not_found())? })))
}

/// Renders an environment as the API does, listing only the protection rules that are in effect.
fn environment_json(environment: &Environment) -> Value {
    let reviewers = environment.reviewers.iter().map(|id| match REVIEWERS[*id] {
        ("User", login) => json!({ "type": "User", "reviewer": { "id": id, "login": login } }),
        (_, slug) => json!({ "type": "Team", "reviewer": { "id": id, "slug": slug } }),
    });
    let reviewers = json!({
        "type": "required_reviewers",
        "prevent_self_review": environment.prevent_self_review,
        "reviewers": Value::from_iter(reviewers),
    });
    let timer = json!({ "type": "wait_timer", "wait_timer": environment.wait_timer });
    let is_protected = environment.policy == Policy::Protected;
    let policy =
        json!({ "protected_branches": is_protected, "custom_branch_policies": !is_protected });
    let has_policy = environment.policy != Policy::Any;
    let rules = [
        (environment.wait_timer > 0).then_some(timer),
        (!environment.reviewers.is_empty()).then_some(reviewers),
        has_policy.then_some(json!({ "id": 3, "type": "branch_policy" })),
    ];
    json!({
        "name": environment.name,
        "can_admins_bypass": !environment.prevent_bypass,
        "protection_rules": Value::from_iter(rules.into_iter().flatten()),
        "deployment_branch_policy": has_policy.then_some(policy),
    })
}

/// Handles a request for a list of at most `limit` variables. `item` is the rest of the path, which
/// is either empty or a variable's name.
fn process_variables(
    variables: &mut Variables,
    limit: usize,
    item: &[&str],
    request: &Request,
) -> Outcome {
    let text = |key| request.body[key].as_str().unwrap_or_default().to_owned();
    let check_value = || {
        require(
            (1..=48_000).contains(&text("value").len()),
            422,
            "Invalid value",
        )
    };
    match (&*request.method, item) {
        ("GET", []) => {
            let all = variables
                .iter()
                .map(|(name, value)| json!({ "name": name, "value": value }));
            page(request, "variables", all.collect())
        }
        ("POST", []) => {
            let name = text("name").to_uppercase();
            let is_valid = name
                .chars()
                .all(|it| it.is_ascii_alphanumeric() || it == '_')
                && name.starts_with(|first: char| !first.is_ascii_digit())
                && !name.starts_with("GITHUB_")
                && name.len() <= 300;
            require(is_valid, 422, "Invalid name")?;
            check_value()?;
            require(!variables.contains_key(&name), 409, "Already exists")?;
            require(variables.len() < limit, 422, "Too many variables")?;
            variables.insert(name, text("value"));
            Ok(Response::new(201, json!({})))
        }
        ("PATCH", [name]) => {
            check_value()?;
            no_content(
                variables
                    .get_mut(&name.to_uppercase())
                    .map(|old| std::mem::replace(old, text("value"))),
            )
        }
        ("DELETE", [name]) => no_content(variables.remove(&name.to_uppercase())),
        _ => Err(not_found()),
    }
}

/// Derives a stable ID for a branch or tag pattern.
pub fn pattern_id(pattern: &str) -> u32 {
    crc32fast::hash(pattern.as_bytes())
}

/// Handles a request for an environment's branch and tag patterns. `item` is the rest of the path,
/// which is either empty or a pattern's ID.
fn process_patterns(patterns: &mut BTreeSet<String>, item: &[&str], request: &Request) -> Outcome {
    let pattern_json = |pattern: &String| {
        let (kind, name) = pattern.split_once(' ').unwrap();
        json!({ "id": pattern_id(pattern), "name": name, "type": kind })
    };
    match (&*request.method, item) {
        ("GET", []) => page(
            request,
            "branch_policies",
            patterns.iter().map(pattern_json).collect(),
        ),
        ("POST", []) => {
            let pattern = ["type", "name"]
                .map(|key| request.body[key].as_str().unwrap())
                .join(" ");
            // GitHub really does report a duplicate pattern with 303.
            require(patterns.insert(pattern.clone()), 303, "Already exists")?;
            Ok(Response::new(200, pattern_json(&pattern)))
        }
        ("DELETE", [id]) => {
            let found = patterns
                .iter()
                .find(|it| pattern_id(it).to_string() == *id)
                .cloned();
            no_content(found.map(|pattern| patterns.remove(&pattern)))
        }
        _ => Err(not_found()),
    }
}

/// Responds with 204 if the item was found, and with 404 otherwise.
fn no_content<T>(found: Option<T>) -> Outcome {
    found
        .map(|_| Response::new(204, Value::Null))
        .ok_or(not_found())
}

/// Responds with the requested page of `items`, in the JSON field `key`. A page size above the
/// maximum is silently reduced.
fn page(request: &Request, key: &str, items: Vec<Value>) -> Outcome {
    let (path, query) = request.path.split_once('?').unwrap_or((&request.path, ""));
    let parameter = |name| {
        query
            .split('&')
            .find_map(|it| it.strip_prefix(name)?.parse::<usize>().ok())
    };
    let (default, maximum) = if key == "variables" {
        (10, 30)
    } else {
        (30, 100)
    };
    let size = parameter("per_page=").unwrap_or(default).min(maximum);
    let number = parameter("page=").unwrap_or(1);
    let shown = items.chunks(size).nth(number - 1).unwrap_or_default();
    let url = canonical_url(request, path) + &format!("?per_page={size}");
    let mut links = format!(r#"<{url}&page=1>; rel="first""#);
    if number * size < items.len() {
        links += &format!(r#", <{url}&page={}>; rel="next""#, number + 1);
    }
    Ok(Response::new(200, json!({ "total_count": items.len(), key: shown })).with("link", &links))
}

/// Returns the URL used in links and redirects, which refers to the repository by its ID.
fn canonical_url(request: &Request, path: &str) -> String {
    let path = path.replace("/repos/acme/infra", "/repositories/1");
    format!("http://{}{path}", request.header("host"))
}
