//! Tests for `github plan` and `github apply` when the API is working normally.
//!
//! `Sandbox::new` writes a settings file to the path `HCL` or `YAML`, and pairs it with an empty
//! repository on a fake GitHub. `sandbox.repository()` gives access to that repository, and its
//! `environment(NAME)` finds or creates an environment. `Sandbox::documented` sets up the example
//! in `docs/guide/github.md`. `numbered_variables(N)` is a file that sets `V00`, `V01` and so on to
//! 1.
//!
//! `converge(OPTIONS)` applies the settings, asserts that a second apply changes nothing, and
//! returns the first run. A run's `lines` are its requests as `METHOD PATH BODY`, and its `writes`
//! omit the `GET`s. `assert_fails` takes an exit code and a fragment of the error.

use gantrycd_support::{terminal::Terminal, tools};
use indoc::indoc;
use serde_json::{Value, json};

use crate::github::*;

#[test]
fn applying_the_example_settings_file_prints_the_plan_shown_in_the_guide() {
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
        // The guide's code block that starts with this command shows the plan.
        documented_block("console\n$ gantrycd-ls github plan") + applied
    );
    // Only the field that differs is sent.
    assert_eq!(
        apply.writes()[0],
        r#"PUT environments/production {"wait_timer":15}"#
    );
}

#[test]
fn missing_environment_is_created_before_its_variables() {
    // The guide's YAML example declares the repository variable `AWS_REGION`, and the environment
    // `production` with the variable `REALM`.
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
fn only_option_limits_the_apply_to_the_given_kinds_of_settings() {
    let file = r#"environments = [{ name = "staging", wait_timer = 5, variables = [{ name = "a", value = 1.10 }] }]"#;
    let sandbox = Sandbox::new(HCL, file);
    // `--only variables` includes an environment's variables, but can't create the environment.
    let refused = sandbox.run("apply --yes --only variables");
    refused.assert_fails(
        2,
        "error: environment `staging` does not exist, so its variables cannot be created. Run the \
         command without `--only`.\n",
    );
    assert_eq!(refused.writes(), NO_REQUESTS);

    // Once it exists, only the variable is written, with its name in uppercase and its number as
    // typed.
    sandbox.repository().environment("staging");
    assert_eq!(
        sandbox.converge("--only variables").lines(),
        [
            "GET environments/staging/variables?per_page=30",
            r#"POST environments/staging/variables {"name":"A","value":"1.10"}"#,
        ]
    );
    // On an empty repository, creating the environment takes one write, and its variable another.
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
fn pruning_deletes_variables_or_environments_only_if_the_settings_file_has_that_section() {
    // On GitHub, the repository and the environments `managed`, `unmanaged` and `other` each have a
    // variable `X`. The file omits `other`, and only has a `variables` list for `managed`.
    let items = "[{ name: managed, variables: [] }, { name: unmanaged }]";
    let prunes_environments =
        format!("environments: {{ prune: true, items: {items} }}\nvariables: []");
    let prunes_variables =
        format!("environments: {items}\nvariables: {{ prune: true, items: [] }}");
    let repository_deletions = &["DELETE actions/variables/X"][..];
    let environment_deletions = &[
        "DELETE environments/other",
        "DELETE environments/managed/variables/X",
    ][..];
    for (file, option, expected) in [
        // `--prune` leaves alone any list that the file doesn't mention.
        (
            "variables: { prune: true, items: [] }",
            "--prune",
            repository_deletions,
        ),
        (
            &format!("environments: {items}"),
            "--prune",
            environment_deletions,
        ),
        // Without `--prune`, only a list with `prune: true` is pruned. `--no-prune` overrides that.
        (&format!("environments: {items}\nvariables: []"), "", &[]),
        (&prunes_variables, "", repository_deletions),
        (&prunes_variables, "--no-prune", &[]),
        (&prunes_environments, "", environment_deletions),
        // This keeps the environment `other`, and only deletes the variable.
        (
            &prunes_environments,
            "--only variables",
            &environment_deletions[1..],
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
fn environments_are_applied_before_variables_and_deletions_come_last_in_each_group() {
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
fn apply_reads_only_declared_settings_and_writes_only_those_that_differ() {
    // `labels` belongs to other tools that share the file, so there is nothing to read.
    assert_eq!(
        Sandbox::new(YAML, "labels: []").converge("--prune").lines(),
        NO_REQUESTS
    );

    // 35 variables take two pages, and only the one that differs is written.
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

    // Branch policies are only read for the one environment that the file names.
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
fn zero_wait_timer_and_empty_reviewers_apply_even_if_the_billing_plan_lacks_those_features() {
    let file = "environments: [{ name: a, wait_timer: 0, reviewers: [], deployment_branch_policy: \
                protected }]";
    let sandbox = Sandbox::new(YAML, file);
    // This billing plan rejects any request that sets a wait timer or reviewers, even to nothing.
    sandbox.github().has_small_plan = true;
    sandbox.converge("");
    // A real wait timer has to be sent, so GitHub's refusal is reported.
    sandbox
        .checkout
        .write(YAML, file.replace("wait_timer: 0", "wait_timer: 5"));
    sandbox
        .run("apply --yes")
        .assert_fails(1, " ^ GitHub: The billing plan does not support this rule");
}

#[test]
fn apply_fails_if_github_silently_drops_or_resets_a_field() {
    for (setting, resets_omitted_fields, error) in [
        // `stranger` has no access to the repository, so GitHub drops them.
        (
            "reviewers: [{ user: stranger }]",
            false,
            r#"GitHub set `reviewers` to [] instead of [{ user = "stranger" }]"#,
        ),
        // The request omits the wait timer, which this server then resets.
        (
            "can_admins_bypass: false",
            true,
            "GitHub set `wait_timer` to 0 instead of 5",
        ),
    ] {
        let sandbox = Sandbox::new(YAML, &format!("environments: [{{ name: a, {setting} }}]"));
        sandbox.repository().environment("a").wait_timer = 5;
        sandbox.github().resets_omitted_fields = resets_omitted_fields;
        sandbox.run("apply --yes").assert_fails(1, error);
    }
}

#[test]
fn json_plan_format_and_exit_codes_are_stable() {
    let sandbox = Sandbox::documented();
    let run = sandbox.run("plan --format json --detailed-exitcode");
    // As in Terraform, `--detailed-exitcode` uses 2 for pending changes and 1 for errors.
    assert_eq!((run.code, &*run.err), (2, ""));
    let mut plan: Value = serde_json::from_str(&run.out).unwrap();
    // Take out the changes, and compare one deletion and one creation separately.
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
    // An API error and an unknown option exit with the same code.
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
        assert_eq!(run.lines(), NO_REQUESTS);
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
    // Each case is what the user types, the result on screen, and the number of variables created.
    for (answer, result, created) in [("y", "exit code 1", 0), ("yes", "exit code 0", 1)] {
        let environment = sandbox
            .environment()
            .map(|(name, value)| (name, value.into()));
        // `read` keeps the terminal open after the command ends.
        let program = [
            "sh",
            "-c",
            "\"$0\" github apply; echo exit code $?; read end",
            BINARY,
        ];
        let tmux_socket = sandbox.checkout.path(answer);
        let terminal = Terminal::start(
            tmux_socket,
            160,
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
fn apply_caches_the_variable_values_in_a_private_gitignored_file() {
    let sandbox = Sandbox::documented();
    // Run from a subdirectory, where the command still has to find the settings and the cache.
    sandbox.run_command(
        sandbox
            .command("apply --yes")
            .current_dir(sandbox.checkout.path(".github")),
    );
    let cache: Value = serde_json::from_str(&sandbox.checkout.read(CACHE)).unwrap();
    // The cache has one entry per environment, and one with a `null` environment for the
    // repository.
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
fn plan_caches_variable_values_only_for_the_repository_that_is_checked_out() {
    let sandbox = Sandbox::documented();
    // `GITHUB_REPOSITORY` names the checkout's own repository, and is compared ignoring case.
    for (own_repository, is_written) in [("acme/other", false), ("Acme/Infra", true)] {
        let mut command = sandbox.command("plan --repo acme/infra");
        let run = sandbox.run_command(command.env("GITHUB_REPOSITORY", own_repository));
        assert_eq!(
            (run.code, sandbox.checkout.path(CACHE).exists()),
            (0, is_written)
        );
    }
}

#[test]
fn deployment_policy_that_omits_branches_or_tags_keeps_those_patterns_on_github() {
    // GitHub starts with a branch pattern and a tag pattern, both named `old`. Each case is the
    // policy in the file, and the patterns that GitHub ends up with.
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
fn previous_environment_reviewers_are_restored_if_github_drops_all_new_ones() {
    let file =
        "environments: [{ name: a, reviewers: [{ user: stranger }], prevent_self_review: true }]";
    let warning = "The environment has no reviewers, so deployments need no approval";
    // `stranger` has no access, so GitHub drops them. A new environment has no reviewers to
    // restore.
    Sandbox::new(YAML, file)
        .run("apply --yes")
        .assert_fails(1, warning);
    // If `prevent_self_review` is off, the request turns it on, and GitHub responds with 422 for
    // lack of reviewers. If it's already on, GitHub responds with 200.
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
