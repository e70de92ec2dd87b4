//! Tests how the `github` commands handle API errors, rate limits, redirects and untrusted
//! responses. They exit with 1 if a change fails, and with 2 if they couldn't get as far as a plan.
//!
//! A `Sandbox` pairs a settings file with a fake GitHub. `Sandbox::documented` sets up the example
//! in `docs/guide/github.md`, and `numbered_variables(N)` is a file that sets `V00`, `V01` and so
//! on to 1. `assert_fails` takes an exit code and a fragment of the error.
//!
//! `Sandbox::inject` picks a fault for each request of the next run, usually by its zero-based
//! number, `at`. With one variable, request 0 lists the variables and request 1 creates it.
//!
//! `Fault::Reject` sends the given response without processing the request. The other faults
//! process it first: `Disconnect` then closes the connection, `Silence` never responds, and `Race`
//! processes it again, as if another client had been faster.

use std::thread;
use std::time::Duration;

use serde_json::Value;

use crate::github::server::Response;
use crate::github::*;

fn reject(status: u16, message: &str) -> Fault {
    Fault::Reject(Response::error(status, message))
}

/// Returns a sandbox in which `apply` sends every kind of request.
fn sandbox_with_every_request_kind() -> Sandbox {
    let sandbox = Sandbox::documented();
    let mut repository = sandbox.repository();
    let production = repository.environment("production");
    production.reviewers = [BOB].into();
    production.policy = custom_policy(&["branch master", "tag v*"]);
    production.variables.extend(variables("UNDECLARED=1"));
    drop(repository);
    sandbox
}

/// Lists the changes in a JSON report that haven't been applied, as `ENVIRONMENT NAME`.
fn unapplied_changes(run: &Run) -> Vec<String> {
    let document: Value = serde_json::from_str(&run.out).unwrap();
    let changes = document["changes"].as_array().unwrap().iter();
    let unapplied = changes.filter(|change| change["outcome"] != "applied");
    unapplied
        .map(|change| format!("{} {}", change["environment"], change["name"]))
        .collect()
}

#[test]
fn apply_with_a_failing_request_reports_the_unapplied_changes_and_a_rerun_completes_them() {
    // A run without faults provides the number of requests and the expected end result. `converge`
    // applies the settings, and asserts that nothing is left to do.
    let undisturbed = sandbox_with_every_request_kind();
    let count = undisturbed.converge("").requests.len();
    assert_eq!(count, 18);
    // Injects `fault` at request `number`. `fails` receives that request, and says whether `apply`
    // should fail as a result.
    let check = |number: usize, fault: Fault, fails: fn(&Request) -> bool| {
        let sandbox = sandbox_with_every_request_kind();
        // Writes stay invisible for just under the second that the client allows for.
        sandbox.github().read_delay = Duration::from_millis(900);
        let context = format!("{fault:?} at request {number}");
        sandbox.inject(move |at, _| (at == number).then(|| fault.clone()));
        let run = sandbox.run("apply --yes --format json");
        assert_eq!(
            run.code != 0,
            fails(&run.requests[number]),
            "{context}: {}",
            run.err
        );

        sandbox.github().read_delay = Duration::ZERO;
        if run.code == 2 {
            // Planning failed, so nothing was printed or written.
            assert_eq!((&*run.out, run.writes()), ("", vec![]), "{context}");
        } else {
            // The changes reported as unapplied are exactly those that a new plan finds.
            let rest = unapplied_changes(&sandbox.succeed("plan --format json"));
            assert_eq!(unapplied_changes(&run), rest, "{context}");
            // Exit code 1 goes with exactly one failed change, and 0 with none.
            let failed_changes = run.out.matches("\"failed\"").count();
            assert_eq!(failed_changes, run.code as usize);
        }
        sandbox.succeed("apply --yes");
        assert_eq!(
            *sandbox.repository(),
            *undisturbed.repository(),
            "{context}"
        );
    };
    // Run in parallel, because most of the time is spent waiting between retries.
    thread::scope(|scope| {
        for number in 0..count {
            scope.spawn(move || {
                check(number, reject(403, "Forbidden"), |_| true);
                // A read is retried, but a write isn't.
                check(number, reject(502, "Bad Gateway"), |request| {
                    request.method != "GET"
                });
                // The request took effect, although its response was lost or another client got
                // there first.
                check(number, Fault::Disconnect, |_| false);
                check(number, Fault::Race, |_| false);
            });
        }
    });
}

#[test]
fn failed_apply_prints_the_documented_error_and_the_remaining_changes() {
    let sandbox = Sandbox::documented();
    sandbox.github().missing_permission = Some(("actions_variables=write", 403));
    let run = sandbox.run("apply --yes");
    // Skip the plan, which ends with `… to delete.`, and keep the progress report after it.
    let (_, progress) = run.out.split_once("to delete.\n\n").unwrap();
    // Insert the error at the first blank line, where a terminal would show it.
    let terminal = progress.replacen("\n\n", &format!("\n{}\n", run.err), 1);
    assert_eq!(
        terminal,
        documented_block("console\n$ gantrycd-ls github apply --yes\n…")
    );
    assert_eq!(run.code, 1);
}

#[test]
fn missing_permission_is_not_mistaken_for_a_missing_environment() {
    for status in [403, 404] {
        let sandbox = Sandbox::documented();
        sandbox.github().missing_permission = Some(("environments=read", status));
        let run = sandbox.run("plan --no-prune");
        run.assert_fails(
            2,
            "cannot read the variables of environment production: GitHub: ",
        );
        run.assert_fails(2, "grant the token the permission `Environments: read`");
        assert_eq!(run.out, "");
    }
}

#[test]
#[ignore = "slow"]
fn write_request_that_times_out_is_verified_by_reading_the_setting_back() {
    let sandbox = Sandbox::new(YAML, &numbered_variables(1));
    let run = sandbox
        .inject(|at, _| (at == 1).then_some(Fault::Silence))
        .succeed("apply --yes");
    // The write isn't repeated. A third request reads the variable back instead.
    assert_eq!((run.requests.len(), run.writes().len()), (3, 1));
    // Measure from the first request, because the client may start its timer before the server sees
    // the write.
    assert!(run.requests[2].time - run.requests[0].time >= Duration::from_secs(30));
}

#[test]
fn write_is_reported_as_possibly_applied_if_its_response_is_lost_and_reading_back_fails() {
    let sandbox = Sandbox::new(YAML, &numbered_variables(1));
    let run = sandbox
        .inject(|at, _| (at > 0).then_some(Fault::Disconnect))
        .run("apply --yes");
    run.assert_fails(1, "GitHub may have applied this change");
    assert_eq!(run.lines()[2..], ["GET actions/variables?per_page=30"; 3]);
}

#[test]
fn variable_created_by_someone_else_after_the_plan_is_updated_instead() {
    let sandbox = Sandbox::new(YAML, &numbered_variables(1));
    sandbox.repository().variables = variables("V00=other");
    // The first listing is empty, so the plan tries to create a variable that already exists.
    let outdated = Response::new(200, serde_json::json!({ "variables": [] }));
    sandbox
        .inject(move |at, _| (at == 0).then(|| Fault::Reject(outdated.clone())))
        .succeed("apply --yes");
    assert_eq!(sandbox.repository().variables, variables("V00=1"));
}

#[test]
fn short_rate_limit_is_waited_out_but_a_long_or_persistent_one_fails() {
    let sandbox = Sandbox::new(YAML, &numbered_variables(1));
    let retry_after =
        |seconds| Fault::Reject(Response::error(429, "Slow down").with("retry-after", seconds));
    let run = sandbox
        .inject(move |at, _| (at == 1).then(|| retry_after("1")))
        .run("apply --yes");
    assert_eq!(
        (run.code, &*run.err),
        (0, "Reached GitHub's rate limit. Waiting 1 s.\n")
    );
    assert!(run.requests[2].time - run.requests[1].time >= Duration::from_secs(1));
    // Each case is the `Retry-After` of every response, the number of requests sent, and the error.
    for (seconds, requests, error) in [
        // The limit persists through the first attempt and five retries.
        ("0", 6, "Slow down"),
        // The client waits for at most five minutes.
        ("301", 1, "rate limit resets in 6 min"),
    ] {
        let run = sandbox
            .inject(move |_, _| Some(retry_after(seconds)))
            .run("plan");
        run.assert_fails(2, error);
        assert_eq!(run.requests.len(), requests);
    }
}

#[test]
fn more_than_60_writes_are_throttled_to_one_per_second() {
    // 58 variables, an environment and its two patterns make 61 writes. Requests 2 and 3 are the
    // first two writes, and rejecting the second only serves to end the run early.
    let patterns = "environments: [{ name: a, deployment_branch_policy: { tags: [a, b] } }]";
    let sandbox = Sandbox::new(YAML, &(numbered_variables(58) + patterns));
    let run = sandbox
        .inject(|at, _| (at == 3).then(|| reject(422, "Enough")))
        .run("apply --yes");
    assert!(run.requests[3].time - run.requests[2].time >= Duration::from_secs(1));

    // Exactly 60 writes aren't throttled.
    let run = Sandbox::new(YAML, &numbered_variables(60)).succeed("apply --yes");
    let mut pauses = run.requests[1..=60]
        .windows(2)
        .map(|it| it[1].time - it[0].time);
    assert!(pauses.any(|pause| pause < Duration::from_secs(1)));
}

#[test]
fn a_renamed_repository_is_read_but_not_written() {
    let sandbox = Sandbox::documented();
    sandbox.github().is_renamed = true;
    let run = sandbox.run("apply --yes");
    run.assert_fails(1, "the repository is now called acme/platform");
    // The first write is redirected, and is neither repeated at the new URL nor followed by others.
    assert_eq!(run.writes().len(), 1);
}

#[test]
fn token_is_never_sent_to_another_host() {
    let (sandbox, other) = (Sandbox::new(YAML, &numbered_variables(1)), Server::start());
    let redirect = |status| Response::error(status, "Moved").with("location", &other.url);
    let page = Response::new(200, serde_json::json!({ "variables": [] }));
    // Each case is the request to intercept, the response to it, and the expected exit code and
    // error.
    for (number, response, code, error) in [
        (0, redirect(301), 2, "a different host"),
        (0, redirect(307), 2, "a different host"),
        // The link to the next page points to the other host.
        (
            0,
            page.with("link", &format!(r#"<{}/2>; rel="next""#, other.url)),
            2,
            "a different host",
        ),
        // A redirected write is never followed.
        (1, redirect(307), 1, "the repository has moved"),
        (1, redirect(308), 1, "GitHub: Moved"),
    ] {
        sandbox.inject(move |at, _| (at == number).then(|| Fault::Reject(response.clone())));
        sandbox.run("apply --yes").assert_fails(code, error);
    }
    // The fake is on this machine, so its requests must bypass a proxy too.
    let proxy = [
        ("HTTPS_PROXY", &*other.url),
        ("NO_PROXY", ""),
        ("no_proxy", ""),
    ];
    assert_eq!(
        sandbox
            .run_command(sandbox.command("plan").envs(proxy))
            .code,
        0
    );
    assert_eq!(other.state().requests.len(), 0);
}

#[test]
fn errors_name_the_source_of_the_token_but_never_the_token() {
    let sandbox = Sandbox::documented();
    // Every run also asserts that the token isn't in the output.
    let with_token =
        |token: String| sandbox.run_command(sandbox.command("plan").env("GH_TOKEN", token));
    with_token(format!("{TOKEN}-expired"))
        .assert_fails(2, "the token from `GH_TOKEN` is not valid");
    // A line break makes the token an invalid header value.
    with_token(format!("{TOKEN}\nx")).assert_fails(2, "header");
    // The server echoes the token in its error message.
    let echo = sandbox.inject(|_, request| Some(reject(400, request.header("authorization"))));
    echo.run("plan").assert_fails(2, "GitHub: Bearer ***");
}

#[test]
fn a_response_cannot_send_control_characters_to_the_terminal() {
    let sandbox = Sandbox::new(YAML, "environments: []\nvariables: []");
    // This would clear the screen, and then start a line with a GitHub Actions workflow command.
    let text = "a\u{1b}[2J\n::error::b";
    sandbox
        .repository()
        .variables
        .insert(text.into(), text.into());
    sandbox.repository().environment(text);
    // The string reaches the output in a plan, in an API error, and as an environment's name in our
    // own error.
    let planned = sandbox.succeed("plan --prune");
    let refused = sandbox
        .inject(move |_, _| Some(reject(400, text)))
        .run("plan");
    sandbox.inject(move |_, request| request.path.contains("secrets").then(|| reject(403, "No")));
    let in_context = sandbox.run("plan --prune");
    for output in [planned.out, refused.err, in_context.err] {
        assert!(output.contains("::error::b"), "{output}");
        assert!(
            !output.contains('\u{1b}') && !output.contains("\n::"),
            "{output}"
        );
    }
}
