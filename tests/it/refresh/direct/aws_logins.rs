//! Tests that `refresh` authenticates to S3 as the same AWS identity as real Terraform and
//! OpenTofu, and sends nothing when it can't be sure of that. AWS is mocked behind `gateway`, and
//! the profiles that the cases name are in [`CONFIG`].
//!
//! In the strings below, `~` stands for the home directory, and `ROLE/` for the start of a role's
//! ARN.

use std::collections::BTreeSet;

use gantrycd_support::programs::with_each_tool;
use indoc::indoc;
use serde_json::json;
use sha1::{Digest as _, Sha1};

use super::FreshClone;
use super::aws::{self, ENDPOINTS, backend, identity};
use super::gateway::{Gateway, authority_file};

/// The contents of `~/.aws/config`.
const CONFIG: &str = indoc! {r#"
    [default]
    s3 =
      max_concurrent_requests = 2
    # `~/.aws/credentials` overrides these keys.
    [profile named]
    aws_access_key_id = config
    aws_secret_access_key = dummy
    [profile process]
    credential_process = /bin/cat "$HOME/my keys.json"
    [profile old-sso]
    sso_start_url = https://start.cloud.test
    sso_region = eu-west-1
    sso_account_id = 1
    sso_role_name = old
    [profile sso]
    sso_session = corp
    sso_account_id = 2
    sso_role_name = new
    [sso-session corp]
    sso_start_url = https://start.cloud.test
    sso_region = eu-west-1
    [profile web]
    web_identity_token_file = ~/token
    role_arn = ROLE/web
    role_session_name = s1
    [profile chain]
    source_profile = web
    role_arn = ROLE/chain
    role_session_name = s2
    external_id = id
    [profile own]
    source_profile = own
    role_arn = ROLE/self
    role_session_name = s1
    [profile over-own]
    source_profile = own
    role_arn = ROLE/over
    role_session_name = s2
    [profile machine]
    credential_source = Environment
    [profile cycle]
    source_profile = cycle2
    [profile cycle2]
    source_profile = cycle
    [profile comment]
    role_arn = ROLE/a # b
"#};

/// Environment variables for an access key, whose identity is `environment+t`.
const KEYS: &str = "AWS_ACCESS_KEY_ID=environment AWS_SECRET_ACCESS_KEY=dummy AWS_SESSION_TOKEN=+t";

/// Environment variables for a web identity.
const WEB: &str =
    "AWS_WEB_IDENTITY_TOKEN_FILE=~/token AWS_ROLE_ARN=ROLE/job AWS_ROLE_SESSION_NAME=s1";

/// A way to configure AWS credentials, and who should end up reading the state.
struct Login {
    /// Extra arguments for the `s3` backend.
    arguments: &'static str,
    /// Environment variables, as space-separated `NAME=VALUE` pairs.
    environment: &'static [&'static str],
    /// The steps of the authentication, which the mock joins with `+`. For example, `jwt1+job+s1`
    /// means that the token `jwt1` assumed the role `job` with the session name `s1`. An access key
    /// is named after the profile or other place that it comes from.
    identity: &'static str,
}

const LOGINS: &[Login] = &[
    // The default profile, with a check of its account.
    Login {
        arguments: r#"allowed_account_ids = ["111122223333"]"#,
        environment: &[],
        identity: "default",
    },
    // A named profile, with `AWS_CA_BUNDLE` as the only source of trusted certificates.
    Login {
        arguments: "",
        environment: &["AWS_PROFILE=named AWS_CA_BUNDLE=~/bundle SSL_CERT_FILE=/dev/null"],
        identity: "named",
    },
    // Keys in the environment take precedence over a web identity and a profile.
    Login {
        arguments: "",
        environment: &[KEYS, WEB, "AWS_PROFILE=named"],
        identity: "environment+t",
    },
    // The backend block takes precedence over the environment.
    Login {
        arguments: indoc! {r#"
            access_key = "block"
            secret_key = "dummy"
        "#},
        environment: &[KEYS],
        identity: "block",
    },
    // The backend's profile takes precedence over `AWS_PROFILE`, and runs a `credential_process`.
    Login {
        arguments: r#"profile = "process""#,
        environment: &["AWS_PROFILE=named"],
        identity: "process",
    },
    // Both styles of SSO profile. `portal` is the cached SSO token.
    Login {
        arguments: r#"profile = "old-sso""#,
        environment: &[],
        identity: "portal+1+old",
    },
    Login {
        arguments: r#"profile = "sso""#,
        environment: &[],
        identity: "portal+2+new",
    },
    // A web identity in the environment takes precedence over a profile.
    Login {
        arguments: "",
        environment: &[WEB, "AWS_PROFILE=named"],
        identity: "jwt1+job+s1",
    },
    // A role that is assumed through another profile's role.
    Login {
        arguments: r#"profile = "chain""#,
        environment: &[],
        identity: "jwt1+web+s1+chain+s2+id",
    },
    // A profile that is its own source. The encryption key is ignored without `encrypt = true`.
    Login {
        arguments: r#"profile = "own""#,
        environment: &["AWS_SSE_CUSTOMER_KEY=AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="],
        identity: "own+self+s1",
    },
    // A web identity in the backend block takes precedence over the environment.
    Login {
        arguments: indoc! {r#"
            assume_role_with_web_identity = {
              role_arn = "ROLE/block"
              web_identity_token_file = "~/token"
              session_name = "s2"
            }
        "#},
        environment: &[KEYS, WEB],
        identity: "jwt1+block+s2",
    },
    // The options of `assume_role` are passed on to STS.
    Login {
        arguments: indoc! {r#"
            assume_role = {
              role_arn = "ROLE/r"
              session_name = "s1"
              external_id = "id"
              duration = "1h"
              policy = "{}"
              policy_arns = ["arn:aws:iam::111122223333:policy/p"]
              tags = { team = "web" }
            }
        "#},
        environment: &[KEYS],
        identity: "environment+t+r+s1+id+{}+p+web",
    },
    // With a customer-provided encryption key (SSE-C), the identity `default` is followed by the
    // headers with the algorithm, the key and the key's MD5 digest.
    Login {
        arguments: indoc! {r#"
            encrypt = true
            sse_customer_key = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="
        "#},
        environment: &[],
        identity: "defaultAES256AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\
                   cLyPS3KoaSFGi/joRB3OUQ==",
    },
];

/// Creates the stack `a`, whose backend has these extra `arguments`, and a home directory with all
/// profiles. Also returns `environment` as `NAME=VALUE` lines, for [`variables`].
fn prepare<'a>(
    gateway: &'a Gateway,
    arguments: &str,
    environment: &[&str],
) -> (FreshClone<'a>, String) {
    let clone = FreshClone::new(gateway);
    let home = &clone.home;
    let expand = |text: &str| {
        let text = text.replace("ROLE/", "arn:aws:iam::111122223333:role/");
        text.replace('~', home.root().to_str().unwrap())
    };
    home.write(".aws/config", expand(CONFIG));
    let keys = ["default", "named", "own"].map(|name| {
        format!("[{name}]\r\naws_access_key_id={name}\r\naws_secret_access_key=dummy\r\n")
    });
    home.write(".aws/credentials", keys.concat());
    home.write("bundle", std::fs::read(authority_file()).unwrap());
    home.write("token", "jwt1");
    let keys = json!({ "Version": 1, "AccessKeyId": "process", "SecretAccessKey": "dummy" });
    home.write("my keys.json", keys.to_string());
    // AWS caches an SSO token under the SHA-1 hash of the session name or start URL.
    for session in ["corp", "https://start.cloud.test"] {
        let name = String::from_iter(Sha1::digest(session).iter().map(|it| format!("{it:02x}")));
        let token = json!({ "accessToken": "portal", "expiresAt": "2099-01-01T00:00:00Z" });
        home.write(&format!(".aws/sso/cache/{name}.json"), token.to_string());
    }
    // A `credential_process` needs a shell on the `PATH`.
    std::os::unix::fs::symlink("/bin/sh", home.path("sh")).unwrap();
    clone.add_stack("a", &backend("a", &expand(arguments)));
    let environment =
        expand(&format!("HOME=~ PATH=~ {}", environment.join(" ")).replace(' ', "\n"));
    (clone, environment)
}

/// Parses `NAME=VALUE` lines, and adds them to the variables that select the mock's endpoints.
fn variables(text: &str) -> Vec<(&str, &str)> {
    let own = text.lines().filter_map(|it| it.split_once('='));
    ENDPOINTS.into_iter().chain(own).collect()
}

/// Returns the identities that have requested the state since the last call, each followed by its
/// SSE-C headers, if any.
fn take_identities(gateway: &Gateway) -> Vec<String> {
    let requests = gateway.take_requests();
    let reads = requests
        .iter()
        .filter(|it| it.host_and_path() == "states.blob.cloud.test/a");
    let identities = reads.map(|request| {
        let header =
            |name| request.header(&format!("x-amz-server-side-encryption-customer-{name}"));
        identity(request) + &["algorithm", "key", "key-md5"].map(header).concat()
    });
    Vec::from_iter(BTreeSet::from_iter(identities))
}

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn refresh_uses_the_same_aws_identity_as_terraform_and_opentofu() {
    with_each_tool(|tool| {
        let (gateway, _) = aws::start(&["a"]);
        let mut differences = Vec::new();
        for login in LOGINS {
            let expected = login.identity;
            let (clone, environment) = prepare(&gateway, login.arguments, login.environment);
            let variables = variables(&environment);
            let run = clone.refresh("a", &variables);
            let ours = take_identities(&gateway);
            clone.run_tool(tool, "a", "init -input=false", &variables);
            let real = take_identities(&gateway);
            // Refresh again, because `terraform init` has now recorded all arguments with their
            // schema types.
            let again = clone.refresh("a", &variables);
            let ours_again = take_identities(&gateway);
            if [&ours, &real, &ours_again] != [&[expected]; 3] || again.code != Some(0) {
                differences.push(format!("{expected}: {ours:?} {real:?} {run:?} {again:?}"));
            }
        }
        assert!(differences.is_empty(), "{differences:#?}");
    });
}

#[test]
fn no_request_is_sent_with_untrusted_or_ambiguous_aws_credentials() {
    let (gateway, _) = aws::start(&["a"]);
    // Each case is the backend's extra arguments, the environment, and part of the reason that
    // `refresh` gives for not reading the bucket itself.
    for (arguments, environment, reason) in [
        // The repository names a host that would receive the user's credentials.
        (
            r#"endpoints = { s3 = "https://other.cloud.test" }"#,
            KEYS,
            "set AWS_ENDPOINT_URL_S3",
        ),
        (
            r#"sts_endpoint = "https://other.cloud.test""#,
            WEB,
            "set AWS_ENDPOINT_URL_STS",
        ),
        (
            r#"endpoints = { sso = "https://other.cloud.test" }"#,
            "AWS_PROFILE=sso",
            "set AWS_ENDPOINT_URL_SSO",
        ),
        // The access key is the repository's own, but the encryption key is the user's.
        (
            indoc! {r#"
                endpoint = "https://other.cloud.test"
                access_key = "a"
                secret_key = "b"
            "#},
            "AWS_SSE_CUSTOMER_KEY=AAAA",
            "set AWS_ENDPOINT_URL_S3",
        ),
        // The repository would choose the AWS configuration, which can run a program, or the file
        // that is sent as a token.
        (
            r#"shared_config_files = ["config"]"#,
            "",
            "set AWS_CONFIG_FILE",
        ),
        ("", "AWS_CONFIG_FILE=config", "isn't an absolute path"),
        (
            r#"assume_role_with_web_identity = { web_identity_token_file = "main.tf" }"#,
            "",
            "set AWS_WEB_IDENTITY_TOKEN_FILE",
        ),
        // Direct reads don't support this argument.
        (
            r#"https_proxy = "https://other.cloud.test""#,
            "",
            "`https_proxy`",
        ),
        // Terraform versions disagree on whether the profile or the environment wins.
        (
            r#"profile = "named""#,
            KEYS,
            "only Terraform or OpenTofu can choose",
        ),
        // Direct reads don't support this option.
        (
            r#"assume_role = { source_identity = "ci" }"#,
            "",
            "its `assume_role` uses an option",
        ),
        // Only the general `AWS_ENDPOINT_URL` is left, which Terraform may ignore when it logs in.
        (
            r#"profile = "sso""#,
            "AWS_ENDPOINT_URL_SSO=",
            "unclear which endpoint",
        ),
        (
            r#"profile = "web""#,
            "AWS_ENDPOINT_URL_STS=",
            "unclear which endpoint",
        ),
        // The source profile has both keys and a role.
        (
            r#"profile = "over-own""#,
            "",
            "only Terraform or OpenTofu can choose",
        ),
        // OpenTofu would use `AWS_ROLE_SESSION_NAME`, but Terraform wouldn't.
        (
            "assume_role_with_web_identity = {}",
            WEB,
            "a new session name",
        ),
        // The profile is unsupported, invalid or missing, or has no credentials.
        (r#"profile = "machine""#, "", "`credential_source`"),
        (r#"profile = "cycle""#, "", "too long"),
        (r#"profile = "comment""#, "", "a comment after a value"),
        (r#"profile = "misspelt""#, "", "was not found"),
        (
            "",
            "AWS_SHARED_CREDENTIALS_FILE=/dev/null",
            "no AWS access key, profile or web identity",
        ),
    ] {
        let (clone, environment) = prepare(&gateway, arguments, &[environment]);
        let run = clone.refresh("a", &variables(&environment));
        // `refresh` falls back to Terraform or OpenTofu, which aren't installed.
        assert!(
            run.err.contains(reason) && run.out.contains("missing a required program"),
            "{reason}: {run:?}"
        );
        assert!(gateway.take_requests().is_empty(), "{reason}");
    }
}

#[test]
fn failed_aws_authentication_is_reported_for_each_stack_but_attempted_only_once() {
    let (gateway, _) = aws::start(&["a"]);
    // Each case is the backend's extra arguments, the error, and the number of requests to AWS.
    for (arguments, cause, request_count) in [
        (
            r#"role_arn = "ROLE/forbidden""#,
            "could not be assumed: login.cloud.test returned 403 Forbidden (AccessDenied)",
            1,
        ),
        (
            r#"forbidden_account_ids = ["111122223333"]"#,
            "an AWS account that its backend doesn't allow",
            1,
        ),
        (r#"profile = "sso""#, "needs `aws sso login`", 0),
        (
            r#"profile = "process""#,
            "`credential_process` didn't return credentials",
            0,
        ),
    ] {
        let (clone, environment) = prepare(&gateway, arguments, &[]);
        // Log out of SSO, and make the `credential_process` print something other than credentials.
        std::fs::remove_dir_all(clone.home.path(".aws/sso")).unwrap();
        clone.home.write("my keys.json", crate::refresh::SECRET);
        // Add a second stack with the same backend, so that the cause is reported twice.
        clone
            .files
            .write("b/main.tf", clone.files.read("a/main.tf"));
        let run = clone.refresh("--all", &variables(&environment));
        assert_eq!(run.err.matches(cause).count(), 2, "{run:?}");
        assert_eq!(gateway.take_requests().len(), request_count);
    }
}
