//! Tests how `refresh` authenticates to Google Cloud and reads a `gcs` backend itself. `STACK@NAME`
//! is a stack's Terraform workspace `NAME`.
//!
//! A `FreshClone` is an uninitialized repository on a machine without `terraform` or `tofu`, whose
//! requests all go to the mock behind a `Gateway`. `clone.message` runs `refresh --all --force`
//! with the given environment variables, and returns the only stack's result.

use std::process::Stdio;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use gantrycd_support::example::Example;
use gantrycd_support::mock::state;
use gantrycd_support::programs::Tool;
use gantrycd_support::tools;
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

use super::gateway::{Gateway, Request, respond};
use super::{FreshClone, without_serials};
use crate::refresh::{SECRET, scan_for_secrets};

const ENDPOINT: (&str, &str) = (
    "GOOGLE_STORAGE_CUSTOM_ENDPOINT",
    "https://storage.cloud.test/storage/v1/",
);

const LOGGED_IN: &[(&str, &str)] = &[ENDPOINT, ("GOOGLE_OAUTH_ACCESS_TOKEN", "reader")];

const FETCHED: &str = "a: 1 resource, serial 1";

/// The objects in the bucket `bk`. State is stored at `PREFIX/WORKSPACE.tfstate`.
const OBJECTS: [&str; 8] = [
    "a/default.tfstate",
    "both/default.tfstate",
    "both/dev.tfstate",
    "both/inner/other.tfstate",
    "both/prod.tflock",
    "both/prod.tfstate",
    "default.tfstate",
    "net/prod.tfstate",
];

/// Mocks Google's token endpoints and the bucket, which lists one object per page. The token
/// `reader` can read the bucket, and `source` can only impersonate the account that does.
fn answer(request: &Request) -> Vec<u8> {
    let token = |token: &str| respond("200", json!({ "access_token": token }));
    let url = request.host_and_path();
    match &*url {
        // Tokens are issued for two users, a service account's JWT and a CI job's OIDC token.
        "login.cloud.test/token" if request.field("refresh_token") == "user" => token("reader"),
        "login.cloud.test/token" if request.field("refresh_token") == "admin" => token("source"),
        "login.cloud.test/token" if !request.field("assertion").is_empty() => token("reader"),
        "login.cloud.test/token" if request.field("subject_token") == "job" => token("source"),
        "login.cloud.test/token" => {
            let error = json!({ "error": "invalid_grant", "error_description": SECRET });
            respond("400", error)
        }
        "login.cloud.test/impersonate" if request.bearer() == "source" => {
            respond("200", json!({ "accessToken": "reader" }))
        }
        // The CI system exchanges its request token `runner` for the OIDC token `job`.
        "pipeline.cloud.test/" if request.bearer() == "runner" => {
            respond("200", json!({ "value": "job" }))
        }
        _ if request.bearer() != "reader" => respond("401", request.header("authorization")),
        "storage.cloud.test/storage/v1/b/bk/o" => {
            let prefix = request.field("prefix");
            let names = OBJECTS.iter().filter_map(|it| it.strip_prefix(&prefix));
            let names = Vec::from_iter(names.filter(|name| !name.contains('/')));
            let index: usize = request.field("pageToken").parse().unwrap_or(0);
            let page = names.get(index).map_or(json!({}), |name| {
                let items = json!([{ "name": format!("{prefix}{name}") }]);
                json!({ "items": items, "nextPageToken": (index + 1).to_string() })
            });
            respond("200", page)
        }
        _ => match url.strip_prefix("storage.cloud.test/storage/v1/b/bk/o/") {
            Some(name) if OBJECTS.contains(&name) => respond("200", state(name, 1)),
            _ => respond("404", ""),
        },
    }
}

/// Returns a `gcs` backend block for the bucket `bk`, with these extra `arguments`.
fn backend(arguments: &str) -> String {
    formatdoc! {r#"
        backend "gcs" {{
          bucket = "bk"
          {arguments}
        }}
    "#}
}

/// Creates a repository with the stack `a`, whose backend has these extra `arguments`.
fn clone_with_stack<'a>(gateway: &'a Gateway, arguments: &str) -> FreshClone<'a> {
    let clone = FreshClone::new(gateway);
    clone.add_stack("a", &backend(&format!("prefix = \"a\"\n{arguments}")));
    clone
}

/// Builds the credentials that `gcloud auth application-default login` would save.
fn user_credentials(refresh_token: &str) -> Value {
    json!({
        "type": "authorized_user", "client_id": "c", "client_secret": "s",
        "refresh_token": refresh_token, "token_uri": "https://login.cloud.test/token",
    })
}

/// Builds credentials for workload identity federation that get their token from `source`.
fn external_account(source: Value) -> Value {
    json!({
        "type": "external_account", "audience": "pool", "subject_token_type": "jwt",
        "token_url": "https://login.cloud.test/token", "credential_source": source,
        "service_account_impersonation_url": "https://login.cloud.test/impersonate",
    })
}

#[test]
fn gcs_workspaces_are_fetched_with_get_requests_only() {
    let gateway = Gateway::start(answer);
    let clone = FreshClone::new(&gateway);
    // `both` has state in `default` and in named workspaces, `net` only in `prod`, and `new` none.
    // The first prefix must be normalized to `both`.
    for (stack, prefix) in [("both", "/x/../both//"), ("net", "net"), ("new", "new")] {
        clone.add_stack(stack, &backend(&format!(r#"prefix = "{prefix}""#)));
    }
    let advice = "fetch them with `--workspace NAME` or `--all-workspaces`";
    let first = clone.refresh("--all", LOGGED_IN);
    assert_eq!(
        without_serials(&first),
        [
            "both: 1 resource",
            &format!(
                "net: the `default` workspace has no state, but the backend has `prod`: {advice}"
            ),
            "new: no state yet",
        ]
    );
    let note = |names| {
        format!("note: both: besides the fetched workspaces, the backend has {names}: {advice}")
    };
    assert!(first.err.contains(&note("`dev` and `prod`")), "{first:?}");

    let named = clone.refresh("both@prod net@prod net@prd", LOGGED_IN);
    assert_eq!(
        without_serials(&named),
        [
            "both@prod: 1 resource",
            "net@prd: there is no workspace `prd` in net: the backend has `prod`",
            "net@prod: 1 resource",
        ]
    );
    // `--all` now includes the two `prod` workspaces, so only `dev` is left to mention.
    let second = clone.refresh("--all", LOGGED_IN);
    assert!(second.err.contains(&note("`dev`")), "{second:?}");
    assert_eq!(second.code, Some(0));

    // With either of these options, Terraform or OpenTofu would create the missing state.
    let forced = clone.refresh("net new --init --workspace default", LOGGED_IN);
    assert_eq!(
        without_serials(&forced),
        ["net: no state yet", "new: no state yet"]
    );
    let all = clone.refresh("--all --all-workspaces", LOGGED_IN);
    assert_eq!(all.out, "4 of 6 stacks refreshed, 2 without state yet\n");
    assert!(!all.err.contains("note"), "{all:?}");
    assert_eq!(gateway.take_posts(), [""; 0]);
    // The scan fails if a secret from the state was cached.
    let scanned_files = scan_for_secrets(clone.files.root());
    assert!(scanned_files > 4);
}

#[test]
fn gcs_prefix_comes_from_a_backend_file_or_the_last_init_and_is_never_guessed() {
    let gateway = Gateway::start(answer);
    let clone = FreshClone::new(&gateway);
    // Writes the backend configuration that `terraform init` would have recorded.
    let record = |stack: &str, prefix: Value| {
        let config = json!({ "bucket": "bk", "prefix": prefix, "future": null });
        let record = json!({ "backend": { "type": "gcs", "config": config } });
        let path = format!("{stack}/.terraform/terraform.tfstate");
        clone.files.write(&path, record.to_string());
    };
    for (stack, arguments) in [
        // The prefix differs from the one that `terraform init` recorded.
        ("edited", r#"prefix = "a""#),
        // The prefix is in a backend file, which takes precedence over the recorded one.
        ("files", ""),
        // The backend has an argument that we don't know.
        ("future", "prefix = \"a\"\nfuture = 1"),
        // There is no prefix, and the directory isn't initialized.
        ("partial", ""),
        // The prefix was passed to `terraform init`.
        ("passed", ""),
        // The directory was initialized without a prefix.
        ("root", ""),
        // The prefix is a variable without a value.
        ("unknown", "prefix = var.x"),
    ] {
        clone.add_stack(stack, &backend(arguments));
    }
    clone.files.write("files/dev.tfbackend", "prefix = \"a\"\n");
    for stack in ["edited", "files", "passed"] {
        record(stack, json!("both"));
    }
    record("root", Value::Null);
    let run = clone.refresh("--all", LOGGED_IN);
    // Three stacks are fetched. `files@dev` is named after its backend file, `dev.tfbackend`.
    for (name, prefix) in [("files@dev", "a/"), ("passed", "both/"), ("root", "")] {
        // In the mock, a state's lineage is the name of its object.
        let cached = clone.files.read(&format!(".gantrycd/state/{name}.json"));
        assert!(cached.contains(&format!("\"{prefix}default.tfstate\"")));
    }
    // The others fall back to Terraform or OpenTofu, which aren't installed.
    for (stack, reason) in [
        ("edited", "the last `init` used a different `prefix`"),
        (
            "future",
            "`future` is only supported through Terraform or OpenTofu",
        ),
        ("partial", "its backend doesn't set `prefix`"),
        ("unknown", "the value of `prefix` in its backend is unknown"),
    ] {
        let note = format!("note: {stack}: the backend wasn't read directly, because {reason}\n");
        assert!(run.err.contains(&note), "{note}{run:?}");
    }
    assert_eq!(
        run.out,
        "3 of 7 stacks refreshed, 4 failed (4 missing a required program)\n"
    );
}

#[test]
fn terragrunt_unit_is_fetched_without_running_terragrunt() {
    let gateway = Gateway::start(answer);
    let clone = FreshClone::new(&gateway);
    let root = indoc! {r#"
        remote_state {
          backend = "gcs"
          config = {
            project  = get_env("PROJECT")
            location = "eu"
            bucket   = "bk"
            prefix   = path_relative_to_include()
          }
        }
    "#};
    let unit = indoc! {r#"
        include {
          path = find_in_parent_folders("root.hcl")
        }
    "#};
    clone.files.write("root.hcl", root);
    clone.files.write("a/terragrunt.hcl", unit);
    clone.add_stack("a", r#"backend "gcs" {}"#);
    assert_eq!(clone.message(LOGGED_IN), FETCHED);
}

#[test]
fn each_supported_type_of_google_credentials_can_fetch_state() {
    let gateway = Gateway::start(answer);
    let clone = clone_with_stack(&gateway, "");
    let missing =
        "a: no Google Cloud credentials were found: run `gcloud auth application-default login`";
    assert!(clone.message(&[ENDPOINT]).starts_with(missing));
    assert!(gateway.take_requests().is_empty());

    // Application default credentials, first with a valid refresh token and then with an expired
    // one.
    let default_file = ".config/gcloud/application_default_credentials.json";
    clone
        .home
        .write(default_file, user_credentials("user").to_string());
    assert_eq!(clone.message(&[ENDPOINT]), FETCHED);
    // Listing the workspaces and downloading the state share one token.
    assert_eq!(gateway.take_posts(), ["login.cloud.test/token"]);
    clone
        .home
        .write(default_file, user_credentials("expired").to_string());
    assert_eq!(
        clone.message(&[ENDPOINT]),
        "a: login.cloud.test returned 400 Bad Request (invalid_grant): log in again"
    );

    // Every type of credentials works through each of the three environment variables.
    clone.home.write("job", "job\n");
    let from_pipeline = json!({
        "url": "https://pipeline.cloud.test/", "headers": { "Authorization": "Bearer runner" },
        "format": { "type": "json", "subject_token_field_name": "value" },
    });
    let impersonated = json!({
        "type": "impersonated_service_account", "source_credentials": user_credentials("admin"),
        "service_account_impersonation_url": "https://login.cloud.test/impersonate",
    });
    let file = clone.home.path("credentials.json").display().to_string();
    for credentials in [
        user_credentials("user"),
        impersonated,
        external_account(from_pipeline),
        external_account(json!({ "file": clone.home.path("job") })),
    ] {
        let text = credentials.to_string();
        clone.home.write("credentials.json", &text);
        for variable in [
            ("GOOGLE_APPLICATION_CREDENTIALS", &*file),
            ("GOOGLE_BACKEND_CREDENTIALS", "~/credentials.json"),
            ("GOOGLE_CREDENTIALS", &text),
        ] {
            assert_eq!(clone.message(&[ENDPOINT, variable]), FETCHED, "{text}");
        }
    }
    // Credentials that would run a program aren't supported.
    let program = external_account(json!({ "executable": { "command": "x" } })).to_string();
    let refused = clone.message(&[ENDPOINT, ("GOOGLE_CREDENTIALS", &program)]);
    assert!(refused.contains("of an unsupported type"), "{refused}");
}

#[test]
#[ignore = "needs OpenSSL"]
fn service_account_jwt_has_a_signature_that_openssl_accepts() {
    tools::require(&["openssl"]);
    let gateway = Gateway::start(answer);
    let clone = clone_with_stack(&gateway, "");
    let keys = Example::empty();
    let openssl = |arguments: &str| {
        let mut command = std::process::Command::new("openssl");
        tools::run(command.current_dir(keys.root()).args(arguments.split(' ')));
    };
    openssl("genpkey -algorithm RSA -out key.pem");
    let account = json!({
        "type": "service_account", "client_email": "reader@cloud.test",
        "private_key": keys.read("key.pem"), "token_uri": "https://login.cloud.test/token",
    });
    let variables = [ENDPOINT, ("GOOGLE_CREDENTIALS", &account.to_string())];
    assert_eq!(clone.message(&variables), FETCHED);
    let assertion = gateway.take_requests()[0].field("assertion");
    let (message, signature) = assertion.rsplit_once('.').unwrap();
    let decode = |part: &str| BASE64_URL_SAFE_NO_PAD.decode(part).unwrap();
    keys.write("message", message);
    keys.write("signature", decode(signature));
    openssl("dgst -sha256 -prverify key.pem -signature signature message");
    let claims: Value =
        serde_json::from_slice(&decode(message.split_once('.').unwrap().1)).unwrap();
    assert_eq!(claims["iss"], account["client_email"]);
    assert_eq!(claims["aud"], account["token_uri"]);
    assert!(claims["scope"].as_str().unwrap().ends_with("read_only"));
}

#[test]
fn repository_cannot_redirect_google_credentials_to_another_host() {
    let gateway = Gateway::start(answer);
    let endpoint = format!(r#"storage_custom_endpoint = "{}""#, ENDPOINT.1);
    let own_token = format!("{endpoint}\naccess_token = \"reader\"");
    let token = ("GOOGLE_OAUTH_ACCESS_TOKEN", "reader");
    let untrusted =
        "the host storage.cloud.test comes from the repository, not from your environment";
    // Each case is the backend's extra arguments, the user's environment variable, and the error.
    for (arguments, variable, refusal) in [
        // The repository names the endpoint that would receive the user's token.
        (&*endpoint, token, untrusted),
        // The token is the repository's own, but the encryption key is the user's.
        (&own_token, ("GOOGLE_ENCRYPTION_KEY", "a2V5"), untrusted),
        // A credentials file in the repository can name any host.
        (
            r#"credentials = "user.json""#,
            ENDPOINT,
            "the host login.cloud.test in `credentials`",
        ),
        (
            r#"credentials = "external.json""#,
            ENDPOINT,
            "the external account in `credentials`",
        ),
    ] {
        let clone = clone_with_stack(&gateway, arguments);
        clone
            .files
            .write("a/user.json", user_credentials("user").to_string());
        let external = external_account(json!({ "file": "~/job" }));
        clone.files.write("a/external.json", external.to_string());
        let message = clone.message(&[variable]);
        assert!(message.contains(refusal), "{message}");
        assert!(gateway.take_requests().is_empty());
    }
    // The endpoint is accepted if the environment confirms it, or the token is the repository's.
    assert_eq!(
        clone_with_stack(&gateway, &endpoint).message(LOGGED_IN),
        FETCHED
    );
    assert_eq!(clone_with_stack(&gateway, &own_token).message(&[]), FETCHED);
}

#[test]
fn customer_supplied_encryption_key_is_sent_with_the_download() {
    let gateway = Gateway::start(answer);
    let clone = clone_with_stack(&gateway, r#"encryption_key = "key""#);
    clone.files.write("a/key", "YWJj\n");
    assert_eq!(clone.message(LOGGED_IN), FETCHED);
    let download = gateway.take_requests().pop().unwrap();
    assert_eq!(download.header("x-goog-encryption-key"), "YWJj");
    // The SHA-256 digest of the decoded key, `abc`.
    let hash = "ungWv48Bz+pBQUDeXa4iI7ADYaOWF3qctBD/YfIAFa0=";
    assert_eq!(download.header("x-goog-encryption-key-sha256"), hash);
}

/// Mocks buckets that each fail in the way that their name describes. `busy` only fails once, and
/// `unlisted` only denies listing.
fn misbehave(request: &Request) -> Vec<u8> {
    static BUSY: std::sync::Once = std::sync::Once::new();
    let url = request.host_and_path();
    let (is_list, mut is_busy) = (url.ends_with("/o"), false);
    let bucket = url.split('/').nth(4).unwrap();
    match bucket {
        "denied" => return respond("403", SECRET),
        "missing" => return respond("404", ""),
        "unlisted" if is_list => return respond("403", ""),
        _ if is_list => return respond("200", "{}"),
        "busy" => BUSY.call_once(|| is_busy = true),
        "cut" => {
            let response = respond("200", state("a", 1));
            return response[..response.len() - 9].to_vec();
        }
        "moved" => return respond("307\nLocation: https://other.cloud.test/", ""),
        "page" => return respond("200", format!("<html>{SECRET}")),
        "silent" => std::thread::sleep(Duration::from_secs(3600)),
        // Any other request succeeds.
        _ => {}
    }
    respond(if is_busy { "429" } else { "200" }, state("a", 1))
}

/// Writes a stack that uses the [`misbehave`] bucket of the same name.
fn add_failing_stack(clone: &FreshClone, name: &str) {
    let block = formatdoc! {r#"
        backend "gcs" {{
          bucket = "{name}"
          prefix = "a"
        }}
    "#};
    clone.add_stack(name, &block);
}

#[test]
fn gcs_failure_is_never_mistaken_for_empty_state() {
    let gateway = Gateway::start(misbehave);
    let clone = FreshClone::new(&gateway);
    // Each line is the start of a stack's result. The stack and its bucket are named by the first
    // word.
    let expected = [
        "busy: 1 resource",
        "cut: the state download from storage.cloud.test was interrupted",
        "denied: storage.cloud.test returned 403 Forbidden: your credentials lack a permission",
        "missing: storage.cloud.test returned 404 Not Found: check the names in the backend",
        "moved: storage.cloud.test returned 307 Temporary Redirect: redirects aren't followed",
        "page: storage.cloud.test returned a web page instead of state",
        "unlisted: 1 resource",
    ];
    for line in expected {
        add_failing_stack(&clone, line.split_once(':').unwrap().0);
    }
    for arguments in ["--all --workspace default", "--all"] {
        let run = clone.refresh(arguments, LOGGED_IN);
        assert_eq!(run.stack_messages().len(), expected.len());
        for (message, start) in run.stack_messages().iter().zip(expected) {
            assert!(message.starts_with(start), "{message}");
        }
        // Naming a workspace makes the listing unnecessary.
        let has_note = run
            .err
            .contains("note: unlisted: its workspaces could not be listed");
        assert_eq!(has_note, arguments == "--all");
    }
    // The redirect to another host wasn't followed.
    let requests = gateway.take_requests();
    assert!(
        requests
            .iter()
            .all(|it| it.host_and_path().starts_with("storage."))
    );
}

#[test]
fn request_to_an_unresponsive_backend_ends_on_timeout_or_interrupt() {
    let gateway = Gateway::start(misbehave);
    let clone = FreshClone::new(&gateway);
    add_failing_stack(&clone, "silent");
    // First, interrupt `refresh` while it waits for a response.
    let mut command = clone.command("--all --workspace default", LOGGED_IN);
    let mut process = command.stderr(Stdio::null()).spawn().unwrap();
    tools::wait_until("the request arrives", || {
        !gateway.take_requests().is_empty()
    });
    let deadline = Instant::now() + Duration::from_secs(100);
    tools::run(std::process::Command::new("kill").arg(process.id().to_string()));
    // 130 is the exit code of an interrupted command.
    assert_eq!(
        tools::wait_or_kill(&mut process, deadline).code(),
        Some(130)
    );

    // Then let it time out.
    let settings = indoc! {"
        states {
          timeout_seconds = 1
        }
    "};
    clone.files.write("gantrycd.hcl", settings);
    let message = "silent: its backend or credential provider didn't respond within 1 s";
    assert_eq!(clone.message(LOGGED_IN), message);
}

#[test]
#[ignore = "needs OpenTofu"]
fn encrypted_state_falls_back_to_tofu_with_a_note() {
    let encrypted = json!({ "serial": 1, "encrypted_data": "eA==", "encryption_version": "v0" });
    let gateway = Gateway::start(move |request| match request.host_and_path() {
        url if url.ends_with(".tfstate") => respond("200", &encrypted),
        _ => answer(request),
    });
    Tool::OpenTofu.require();
    let clone = clone_with_stack(&gateway, "");
    let path = Tool::OpenTofu.search_path();
    let run = clone.refresh(
        "a",
        &[LOGGED_IN, &[("PATH", path.to_str().unwrap())]].concat(),
    );
    // `tofu` is expected to fail here. What matters is that it was tried.
    assert!(
        run.stack_messages()[0].starts_with("a: `tofu` failed"),
        "{run:?}"
    );
    assert!(
        run.err
            .contains("note: a: the backend wasn't read directly, because the state is encrypted")
    );
    assert_eq!(gateway.take_posts(), [""; 0]);
}

#[test]
fn gcs_object_with_an_unchanged_generation_is_not_downloaded_again() {
    let gateway = Gateway::start(|request| {
        // The test chooses the object's generation by passing it as the access token.
        let generation = request.bearer();
        if request.field("alt").is_empty() {
            let object = json!({ "name": "a/default.tfstate", "generation": generation });
            respond("200", json!({ "items": [object] }))
        } else if request.field("ifGenerationNotMatch") == generation {
            respond("304", "")
        } else {
            respond(
                &format!("200\nx-goog-generation: {generation}"),
                state("a", 1),
            )
        }
    });
    let clone = clone_with_stack(&gateway, "");
    // Each case is the arguments of `refresh`, the object's generation, whether the state is
    // reported as unchanged, and the number of requests.
    for (arguments, generation, is_unchanged, request_count) in [
        // The first fetch lists the bucket and downloads the state.
        ("a", "1", false, 2),
        // The listing shows that the generation is the same.
        ("a", "1", true, 1),
        // Without a listing, a conditional download shows that.
        ("a --workspace default", "1", true, 1),
        // A new generation is downloaded.
        ("a", "2", false, 2),
    ] {
        let run = clone.refresh(
            arguments,
            &[ENDPOINT, ("GOOGLE_OAUTH_ACCESS_TOKEN", generation)],
        );
        assert_eq!(run.stack_messages(), [FETCHED]);
        assert_eq!(
            (run.out.contains("unchanged"), gateway.take_requests().len()),
            (is_unchanged, request_count)
        );
    }
}

#[test]
fn direct_gcs_read_uses_the_same_proxy_as_terraform_and_is_skipped_for_unsupported_variables() {
    let gateway = Gateway::start(answer);
    let other = Gateway::start(answer);
    let clone = clone_with_stack(&gateway, "");
    let refresh = |more: &[(&str, &str)]| clone.refresh("a", &[LOGGED_IN, more].concat()).err;
    // As in Terraform, only `HTTPS_PROXY` applies to an HTTPS endpoint.
    let [(_, proxy), ..] = other.variables();
    assert!(refresh(&[("ALL_PROXY", &proxy), ("HTTP_PROXY", &proxy)]).contains(FETCHED));
    assert!(other.take_requests().is_empty());
    gateway.take_requests();
    // `refresh` sends no request itself if the environment selects another Google Cloud universe,
    // or if Terragrunt would pass its own token to Terraform.
    let universe = "GOOGLE_BACKEND_UNIVERSE_DOMAIN";
    assert!(refresh(&[(universe, "cloud.test")]).contains(universe));
    let unit = indoc! {r#"
        terraform {
          extra_arguments "login" {
            commands = ["apply"]
            env_vars = { GOOGLE_OAUTH_ACCESS_TOKEN = "unit" }
          }
        }
    "#};
    clone.files.write("a/terragrunt.hcl", unit);
    assert!(refresh(&[]).contains("Terragrunt sets `GOOGLE_OAUTH_ACCESS_TOKEN`"));
    assert!(gateway.take_requests().is_empty());
}
