//! Tests for `github plan` and `github apply` when the API is working normally.
//!
//! `Sandbox::converge` applies the settings and asserts that a second apply changes nothing. The
//! expected requests are written as `METHOD PATH BODY`.

use gantrycd_support::{terminal::Terminal, tools};
use indoc::indoc;
use serde_json::{Value, json};

use crate::github::*;

#[test]
fn documented_example_prints_the_documented_plan() {
    let apply = Sandbox::documented().converge("");
    let applied = indoc! {"

          ~ environment production
          + environment staging
          - environment old
          ~ variable AWS_REGION
          + variable REALM in environment staging

        5 changes applied.
    "};
    assert_eq!(
        apply.out,
        documented_block("console\n$ gantrycd-ls github plan") + applied
    );
    assert_eq!(
        apply.writes()[0],
        r#"PUT environments/production {"wait_timer":15}"#
    );
}

#[test]
fn missing_environment_is_created_before_its_variables() {
    let apply = Sandbox::new(YAML, &documented_block("yaml")).converge("");
    let requests = [
        "GET environments?per_page=100",
        "GET environments/production/variables?per_page=30",
        "GET /repos/acme/infra",
        "GET actions/variables?per_page=30",
        "PUT environments/production {}",
        r#"POST actions/variables {"name":"AWS_REGION","value":"eu-west-1"}"#,
        r#"POST environments/production/variables {"name":"REALM","value":"live"}"#,
    ];
    // The four reads may arrive in any order, but the order of the writes matters.
    let lines = apply.lines();
    assert!(
        requests[..4]
            .iter()
            .all(|read| lines.iter().any(|line| line == read))
    );
    assert_eq!(lines[4..], requests[4..]);
}

#[test]
fn only_variables_option_covers_environment_variables_but_creates_no_environment() {
    let file = r#"environments = [{ name = "staging", wait_timer = 5, variables = [{ name = "a", value = 1.10 }] }]"#;
    let sandbox = Sandbox::new(HCL, file);
    let refused = sandbox.run("apply --yes --only variables");
    refused.assert_fails(
        2,
        "error: environment `staging` does not exist, so its variables cannot be created. Run the \
         command without `--only`.\n",
    );
    assert_eq!(refused.writes(), [""; 0]);

    sandbox.repository().environment("staging");
    assert_eq!(
        sandbox.converge("--only variables").lines(),
        [
            "GET environments/staging/variables?per_page=30",
            r#"POST environments/staging/variables {"name":"A","value":"1.10"}"#,
        ]
    );
    assert_eq!(
        Sandbox::new(HCL, file)
            .converge("--only environments")
            .writes()
            .len(),
        1
    );
    assert_eq!(
        Sandbox::new(HCL, file)
            .converge("--only variables,environments")
            .writes()
            .len(),
        2
    );
}

#[test]
fn pruning_deletes_only_from_the_lists_that_the_file_manages() {
    let items = "[{ name: managed, variables: [] }, { name: unmanaged }]";
    let prunes_environments =
        format!("environments: {{ prune: true, items: {items} }}\nvariables: []");
    let prunes_variables =
        format!("environments: {items}\nvariables: {{ prune: true, items: [] }}");
    let of_repository = &["DELETE actions/variables/X"][..];
    let of_environments = &[
        "DELETE environments/other",
        "DELETE environments/managed/variables/X",
    ][..];
    for (file, option, expected) in [
        (
            "variables: { prune: true, items: [] }",
            "--prune",
            of_repository,
        ),
        (
            &format!("environments: {items}"),
            "--prune",
            of_environments,
        ),
        (&format!("environments: {items}\nvariables: []"), "", &[]),
        (&prunes_variables, "", of_repository),
        (&prunes_variables, "--no-prune", &[]),
        (&prunes_environments, "", of_environments),
        (
            &prunes_environments,
            "--only variables",
            &of_environments[1..],
        ),
        (&prunes_environments, "--no-prune", &[]),
    ] {
        let sandbox = Sandbox::new(YAML, file);
        sandbox.repository().variables = variables("X=1");
        for name in ["managed", "unmanaged", "other"] {
            sandbox.repository().environment(name).variables = variables("X=1");
        }
        assert_eq!(
            sandbox.converge(option).writes(),
            expected,
            "{file} {option}"
        );
    }
}

#[test]
fn environments_are_written_before_variables_and_deletions_come_last() {
    // GitHub treats `CAFÉ ` and `cafe` as the same environment.
    let file = indoc! {"
        environments:
          - { name: z/1, variables: [{ name: N, value: 1 }] }
          - { name: 'CAFÉ ', deployment_branch_policy: { branches: [], tags: [v] }, variables: [] }
        variables: [{ name: Z, value: 1 }, { name: c, value: 2 }]
    "};
    let sandbox = Sandbox::new(YAML, file);
    sandbox.repository().variables = variables("B=1 C=1");
    sandbox.repository().environment("a");
    sandbox.repository().environment("cafe").variables = variables("A=1 B=1");
    sandbox.repository().environment("cafe").policy = custom_policy(&["branch v"]);
    let patterns = "environments/CAF%C3%89%20/deployment-branch-policies";
    assert_eq!(
        sandbox.converge("--prune").writes(),
        [
            "PUT environments/z%2F1 {}",
            &format!(r#"POST {patterns} {{"name":"v","type":"tag"}}"#),
            &format!("DELETE {patterns}/{}", fake::pattern_id("branch v")),
            "DELETE environments/a",
            r#"POST actions/variables {"name":"Z","value":"1"}"#,
            r#"PATCH actions/variables/C {"value":"2"}"#,
            r#"POST environments/z%2F1/variables {"name":"N","value":"1"}"#,
            "DELETE environments/CAF%C3%89%20/variables/A",
            "DELETE actions/variables/B",
            "DELETE environments/CAF%C3%89%20/variables/B",
        ]
    );
}

#[test]
fn requests_are_sent_only_for_the_settings_that_the_file_manages() {
    assert_eq!(
        Sandbox::new(YAML, "labels: []").converge("--prune").lines(),
        [""; 0]
    );

    let sandbox = Sandbox::new(YAML, &numbered_variables(35));
    sandbox.converge("");
    sandbox
        .repository()
        .variables
        .extend(variables("V33=other"));
    assert_eq!(
        sandbox.converge("").lines(),
        [
            "GET actions/variables?per_page=30",
            "GET /repositories/1/actions/variables?per_page=30&page=2",
            r#"PATCH actions/variables/V33 {"value":"1"}"#,
        ]
    );

    let sandbox = Sandbox::new(YAML, "environments: [{ name: preview-99 }]");
    for number in 0..300 {
        sandbox
            .repository()
            .environment(&format!("preview-{number}"))
            .policy = custom_policy(&[]);
    }
    // The first three requests list the 300 environments.
    let lines = sandbox.succeed("apply --yes").lines();
    assert_eq!(
        lines[3..],
        ["GET environments/preview-99/deployment-branch-policies?per_page=100"]
    );
}

#[test]
fn default_protection_rules_are_not_sent_so_limited_billing_plans_work() {
    let file = "environments: [{ name: a, wait_timer: 0, reviewers: [], deployment_branch_policy: \
                protected }]";
    let sandbox = Sandbox::new(YAML, file);
    sandbox.github().has_small_plan = true;
    sandbox.converge("");
    sandbox.checkout.write(YAML, file.replace('0', "5"));
    sandbox
        .run("apply --yes")
        .assert_fails(1, " ^ GitHub: The billing plan does not support this rule");
}

#[test]
fn apply_fails_if_github_silently_drops_or_resets_a_field() {
    for (setting, error) in [
        (
            "reviewers: [{ user: stranger }]",
            r#"GitHub set `reviewers` to [] instead of [{ user = "stranger" }]"#,
        ),
        (
            "can_admins_bypass: false",
            "GitHub set `wait_timer` to 0 instead of 5",
        ),
    ] {
        let sandbox = Sandbox::new(YAML, &format!("environments: [{{ name: a, {setting} }}]"));
        sandbox.repository().environment("a").wait_timer = 5;
        sandbox.github().resets_omitted_fields = error.contains("wait_timer");
        sandbox.run("apply --yes").assert_fails(1, error);
    }
}

#[test]
fn json_and_exit_codes_are_stable() {
    let sandbox = Sandbox::documented();
    let run = sandbox.run("plan --format json --detailed-exitcode");
    assert_eq!((run.code, &*run.err), (2, ""));
    let mut plan: Value = serde_json::from_str(&run.out).unwrap();
    let changes = plan["changes"].take();
    assert_eq!(
        plan,
        json!({
            "version": 1, "service": "github", "repository": "acme/infra", "changes": null,
            "summary": { "create": 2, "update": 2, "delete": 1 },
        })
    );
    assert_eq!(
        changes[2],
        json!({
            "kind": "environments", "action": "delete", "environment": null, "name": "old",
            "path": null, "source": null, "fields": [],
        })
    );
    // This is the range of the name `REALM` in the guide's example.
    let [start, end] = [47, 52].map(|character| json!({ "line": 16, "character": character }));
    assert_eq!(
        changes[4],
        json!({
            "kind": "variables", "action": "create", "environment": "staging", "name": "REALM",
            "path": "environments.1.variables.0",
            "source": { "path": HCL, "range": { "start": start, "end": end } },
            "fields": [{ "name": "value", "before": null, "after": "staging" }],
        })
    );
    let error = "cannot read the environments of acme/typo: GitHub: Not Found";
    for (command, code) in [
        ("plan", 2),
        ("plan --detailed-exitcode", 1),
        ("apply", 2),
        ("export", 2),
    ] {
        sandbox
            .run(&format!("{command} --repo acme/typo"))
            .assert_fails(code, error);
        assert_eq!(sandbox.run(&format!("{command} --typo")).code, code);
    }
}

#[test]
fn invalid_settings_file_is_rejected_before_any_request() {
    let sandbox = Sandbox::new(HCL, "variables { prune = true }");
    let assert_rejected = |error| {
        let run = sandbox.run("apply --yes");
        run.assert_fails(2, error);
        assert_eq!(run.lines(), [""; 0]);
    };
    assert_rejected("The required key `items` is missing, so `github apply` rejects the file.");
    sandbox.checkout.write(YAML, "variables: [");
    assert_rejected("The repository has two settings files");
    sandbox.checkout.remove(HCL);
    assert_rejected("This is not valid YAML");
    sandbox.checkout.remove(YAML);
    assert_rejected("the repository has no .github/settings.hcl");
}

#[test]
fn apply_without_a_terminal_requires_the_yes_flag() {
    let sandbox = Sandbox::new(YAML, &numbered_variables(1));
    let run = sandbox.run("apply");
    run.assert_fails(2, "there is no terminal to confirm the plan");
    assert!(run.out.contains("Plan: 1 to create") && run.writes().is_empty());
}

#[test]
#[ignore = "needs tmux"]
fn apply_in_a_terminal_proceeds_only_after_typing_yes() {
    tools::require(&["tmux"]);
    let sandbox = Sandbox::new(YAML, &numbered_variables(1));
    for (answer, result, created) in [("y", "exit code 1", 0), ("yes", "exit code 0", 1)] {
        let environment = sandbox
            .environment()
            .map(|(name, value)| (name, value.into()));
        let program = [
            "sh",
            "-c",
            "\"$0\" github apply; echo exit code $?; read end",
            BINARY,
        ];
        let terminal = Terminal::start(
            sandbox.checkout.path(answer),
            sandbox.checkout.root(),
            &environment,
            &program,
        );
        terminal.wait_for("Type `yes` to apply these changes:");
        terminal.press(&[answer, "Enter"]);
        terminal.wait_for(result);
        assert_eq!(sandbox.repository().variables.len(), created);
    }
}

#[test]
fn apply_writes_the_new_values_to_a_private_gitignored_cache() {
    let sandbox = Sandbox::documented();
    // Run from a subdirectory, where the command still has to find the settings and the cache.
    sandbox.run_command(
        sandbox
            .command("apply --yes")
            .current_dir(sandbox.checkout.path(".github")),
    );
    let cache: Value = serde_json::from_str(&sandbox.checkout.read(CACHE)).unwrap();
    let scopes = cache["scopes"].as_array().unwrap().iter();
    let scopes = scopes.map(|scope| json!([scope["environment"], scope["variables"]]));
    let production = sandbox
        .repository()
        .environment("production")
        .variables
        .clone();
    assert_eq!(
        Value::from_iter(scopes),
        json!([
            [null, { "AWS_REGION": "eu-west-1" }],
            ["production", production],
            ["staging", { "REALM": "staging" }],
        ])
    );
    assert!(
        sandbox
            .checkout
            .read(".gantrycd/.gitignore")
            .ends_with("\n*\n")
    );
    #[cfg(unix)]
    {
        use std::os::unix::fs::MetadataExt;
        assert_eq!(
            sandbox.checkout.path(CACHE).metadata().unwrap().mode() & 0o777,
            0o600
        );
    }
}

#[test]
fn planning_another_repository_does_not_write_the_cache() {
    let sandbox = Sandbox::documented();
    for (own, is_written) in [("acme/other", false), ("Acme/Infra", true)] {
        let mut command = sandbox.command("plan --repo acme/infra");
        let run = sandbox.run_command(command.env("GITHUB_REPOSITORY", own));
        assert_eq!(
            (run.code, sandbox.checkout.path(CACHE).exists()),
            (0, is_written)
        );
    }
}

#[test]
fn omitted_branches_or_tags_list_keeps_its_existing_patterns() {
    for (policy, expected) in [
        ("branches: [new]", &["branch new", "tag old"][..]),
        ("tags: [new]", &["branch old", "tag new"]),
        ("branches: [new], tags: []", &["branch new"]),
    ] {
        let file =
            format!("environments: [{{ name: a, deployment_branch_policy: {{ {policy} }} }}]");
        let sandbox = Sandbox::new(YAML, &file);
        sandbox.repository().environment("a").policy = custom_policy(&["branch old", "tag old"]);
        sandbox.converge("--prune");
        assert_eq!(
            sandbox.repository().environment("a").policy,
            custom_policy(expected)
        );
    }
}

#[test]
fn the_previous_reviewers_are_restored_if_github_drops_all_new_ones() {
    let file =
        "environments: [{ name: a, reviewers: [{ user: stranger }], prevent_self_review: true }]";
    let warning = "The environment has no reviewers, so deployments need no approval";
    Sandbox::new(YAML, file)
        .run("apply --yes")
        .assert_fails(1, warning);
    // `stranger` has no access, so GitHub drops them. It responds with 422 if the request also sets
    // `prevent_self_review`, and with 200 otherwise.
    for prevent_self_review in [false, true] {
        let sandbox = Sandbox::new(YAML, file);
        sandbox.repository().environment("a").reviewers = [ADA, PLATFORM_TEAM].into();
        sandbox.repository().environment("a").prevent_self_review = prevent_self_review;
        let before = sandbox.repository().clone();
        sandbox
            .run("apply --yes")
            .assert_fails(1, "The previous reviewers were restored");
        assert_eq!(*sandbox.repository(), before);

        // If the previous team can't be looked up, the reviewers can't be restored.
        let refusal = Fault::Reject(server::Response::error(403, "Forbidden"));
        sandbox.inject(move |_, request| request.path.contains("/teams/").then(|| refusal.clone()));
        sandbox.run("apply --yes").assert_fails(1, warning);
    }
}
