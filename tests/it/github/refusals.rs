//! Tests for changes that GitHub rejects. If read-only requests can reveal the problem, the command
//! exits with 2 before it writes anything. Otherwise `apply` reports the failed change and exits
//! with 1.
//!
//! A `Sandbox` is a checkout with a settings file, plus the fake GitHub that hosts its repository.
//! `sandbox.repository()` is the repository as GitHub stores it. `assert_fails` takes the exit code
//! and a fragment of stderr.

use crate::github::server::Response;
use crate::github::*;

/// Returns a fault rule that sends `response` to every request with this HTTP method.
fn answer_with(
    method: &'static str,
    response: Response,
) -> impl Fn(usize, &Request) -> Option<Fault> {
    move |_, request| (request.method == method).then(|| Fault::Reject(response.clone()))
}

#[test]
fn deletion_that_github_refuses_is_reported_as_a_failure() {
    for settings in [
        // These delete the branch pattern `*`, the environment and the variable, respectively.
        "environments: [{ name: a, deployment_branch_policy: { branches: [main] } }]",
        "environments: { prune: true, items: [] }",
        "variables: { prune: true, items: [] }",
    ] {
        let sandbox = Sandbox::new(YAML, settings);
        sandbox.repository().environment("a").policy = custom_policy(&["branch main", "branch *"]);
        sandbox.repository().variables = variables("A=1");
        // A 404 can mean that the token lacks a permission, so it doesn't prove a deletion.
        sandbox.inject(answer_with("DELETE", Response::error(404, "Not Found")));
        let run = sandbox.run("apply --yes");
        run.assert_fails(1, "GitHub: Not Found");
        assert!(run.out.contains("0 changes applied, 1 failed"), "{run:?}");
    }
}

#[test]
fn apply_fails_if_a_tag_pattern_clashes_with_a_branch_pattern_of_the_same_name() {
    let settings = "environments: [{ name: a, deployment_branch_policy: { tags: [main] } }]";
    let sandbox = Sandbox::new(YAML, settings);
    sandbox.repository().environment("a").policy = custom_policy(&["branch main"]);
    // GitHub refuses the tag pattern `main`, because a branch pattern has the same name.
    sandbox.inject(answer_with("POST", Response::error(303, "Already exists")));
    sandbox.run("apply --yes").assert_fails(1, "Already exists");
}

#[test]
fn misspelled_reviewer_fails_the_plan() {
    // Each case is the kind of reviewer, the permissions that GitHub's 404 response says the
    // request needs, and the advice in our error.
    for (reviewer, needed_permissions, help) in [
        (
            "team",
            "members=read",
            "check the name. If it is right, grant the token the permission `Members: read`\n",
        ),
        (
            "user",
            "allows_permissionless_access=true",
            "check the name and the token's permissions\n",
        ),
    ] {
        let items = format!("[{{ name: a }}, {{ name: b, reviewers: [{{ {reviewer}: typo }}] }}]");
        let sandbox = Sandbox::new(YAML, &format!("environments: {items}"));
        for command in ["plan", "apply --yes"] {
            let missing = Response::error(404, "Not Found");
            let missing =
                Fault::Reject(missing.with("x-accepted-github-permissions", needed_permissions));
            sandbox
                .inject(move |_, request| request.path.ends_with("typo").then(|| missing.clone()));
            let run = sandbox.run(command);
            run.assert_fails(2, "environment b: cannot find reviewer typo");
            run.assert_fails(2, help);
            assert_eq!(run.writes(), [""; 0]);
        }
    }
}

#[test]
fn prevent_self_review_needs_a_reviewer_in_the_file_or_on_github() {
    let sandbox = Sandbox::new(
        YAML,
        "environments: [{ name: a, prevent_self_review: true }]",
    );
    for command in ["plan", "apply --yes"] {
        let run = sandbox.run(command);
        run.assert_fails(2, "environment a: `prevent_self_review` needs a reviewer");
        assert_eq!(run.writes(), [""; 0]);
    }
    // A reviewer that is only set on GitHub is enough, so applying (`converge`) now succeeds.
    sandbox.repository().environment("a").reviewers = [ADA].into();
    sandbox.converge("");
}

#[test]
fn plan_fails_if_existing_and_new_variables_exceed_the_limit_of_100() {
    let settings = "environments: [{ name: a, variables: [{ name: NEW, value: 1 }] }]";
    let sandbox = Sandbox::new(YAML, settings);
    let existing = (0..100).map(|number| (format!("V{number}"), "1".to_owned()));
    sandbox.repository().environment("a").variables = existing.collect();
    let error = "variable NEW in environment a: GitHub allows at most 100 variables here";
    sandbox.run("plan").assert_fails(2, error);
    // Deleting one variable makes room for the new one.
    sandbox.repository().environment("a").variables.remove("V0");
    sandbox.succeed("apply --yes");
}
