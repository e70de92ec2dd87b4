//! Tests for objects, mostly buckets, that have the same ARN but may live on different servers,
//! such as S3-compatible services or emulators. The provider's `endpoints` block selects the
//! server. A *realm* is a tag that explicitly tells such objects apart.
//!
//! In the fixtures, `#- path` starts a file, `$0` is the cursor, and `^^^` marks an expected
//! finding with part of its message. A state has one line per resource: its address, then
//! attributes written as `arn=…` or `.NAME=…`, `realm=…` for the realm, or `untaggable` if it has
//! no tags.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks::{CheckRunner, Severity, run};
use gantrycd_support::fixture::{Fixture, actions};
use indoc::{formatdoc, indoc};

const SERVER_ONE: &str = "https://s3.one.example.com";
const SERVER_TWO: &str = "https://s3.two.example.com";
const BUCKET: &str = "resource \"aws_s3_bucket\" \"b\" { bucket = \"files\" }\n";
/// The bucket as it appears in a state file.
const BUCKET_STATE: &str = "aws_s3_bucket.b arn=arn:aws:s3:::files .bucket=files\n";

/// Returns a stack with `blocks` in its configuration, and `state` plus an unrelated VPC in its
/// state. Its provider uses `url` as the S3 endpoint, or AWS itself if `url` is empty.
fn stack(name: &str, url: &str, blocks: &str, state: &str) -> String {
    let endpoints = format!(r#"endpoints {{ s3 = "{url}" }}"#);
    let endpoints = if url.is_empty() { "" } else { &endpoints };
    formatdoc! {r#"
        #- {name}/main.tf
        provider "aws" {{
          region = "eu-west-1"
          {endpoints}
        }}
        {blocks}
        #- {name}/terraform.tfstate
        {state}aws_vpc.unrelated
    "#}
}

/// Describes each conflict between the stacks as `STACK SEVERITY`.
fn findings(stacks: &[String]) -> Vec<String> {
    let findings = run(
        &Fixture::new(&stacks.concat()).snapshot(),
        &Default::default(),
    );
    let conflicts = findings.iter().filter(|it| it.conflict.is_some());
    let describe = |it: &gantrycd_checks::Finding| {
        format!("{} {}", it.stack_name().unwrap(), it.severity.as_str())
    };
    conflicts.map(describe).collect()
}

#[test]
fn duplicate_bucket_becomes_a_note_only_if_the_s3_endpoints_are_different_public_urls() {
    // Each case is the endpoints of the two stacks (`""` for AWS itself), and the severity.
    for (first, second, severity) in [
        // The host, port or path differs.
        (SERVER_ONE, SERVER_TWO, "information"),
        (SERVER_ONE, "", "information"),
        (
            SERVER_ONE,
            "https://s3.eu-west-1.amazonaws.com",
            "information",
        ),
        (SERVER_ONE, "https://s3.one.example.com:9000", "information"),
        (
            SERVER_ONE,
            "https://s3.one.example.com/tenant",
            "information",
        ),
        // The URLs are equal once normalized.
        (SERVER_ONE, SERVER_ONE, "error"),
        (SERVER_ONE, "https://user@S3.One.example.com:443/", "error"),
        // An unknown URL, a private name or an IP address may lead to the same server.
        (SERVER_ONE, "${timestamp()}", "error"),
        (SERVER_ONE, "https://minio.lan", "error"),
        ("http://localhost:9000", "http://localhost:9001", "error"),
        ("http://203.0.113.1", "http://203.0.113.2", "error"),
        // Both are AWS.
        ("", "https://s3.us-east-1.amazonaws.com", "error"),
    ] {
        let found = findings(&[
            stack("a", first, BUCKET, BUCKET_STATE),
            stack("b", second, BUCKET, BUCKET_STATE),
        ]);
        assert_eq!(
            found,
            ["a", "b"].map(|it| format!("{it} {severity}")),
            "{first} {second}"
        );
    }
}

#[test]
fn only_the_s3_endpoint_of_the_provider_that_a_bucket_uses_is_compared() {
    let other = stack("b", "", BUCKET, BUCKET_STATE);
    let alias = formatdoc! {r#"
        provider "aws" {{
          alias = "x"
          endpoints {{ s3 = "{SERVER_ONE}" }}
        }}
    "#};
    // The block sets `provider` instead of `bucket`. The bucket's name is still in the state.
    let with_alias = BUCKET.replace(r#"bucket = "files""#, "provider = aws.x");
    for (own, severity) in [
        // The bucket uses the alias, so it's on another server than the one in `b`.
        (
            stack("a", "", &format!("{alias}{with_alias}"), BUCKET_STATE),
            "information",
        ),
        // The bucket doesn't use the alias, or the endpoint is for another service.
        (
            stack("a", "", &format!("{alias}{BUCKET}"), BUCKET_STATE),
            "error",
        ),
        (
            stack("a", SERVER_ONE, BUCKET, BUCKET_STATE).replace("s3 =", "sqs ="),
            "error",
        ),
    ] {
        assert_eq!(
            findings(&[own.clone(), other.clone()])[0],
            format!("a {severity}"),
            "{own}"
        );
    }
}

#[test]
fn creating_or_destroying_a_bucket_does_not_affect_one_on_another_server() {
    let reader = "data \"aws_s3_bucket\" \"b\" { bucket = \"files\" }\n";
    let data_state = format!("data.{BUCKET_STATE}");
    // Each case is `(blocks, state)` for stack `a`, and then for stack `b`.
    for (own, other) in [
        // `a` creates the bucket that `b` manages.
        ((BUCKET, ""), (BUCKET, BUCKET_STATE)),
        // `a` destroys the bucket that `b` manages.
        (("", BUCKET_STATE), (BUCKET, BUCKET_STATE)),
        // `a` destroys the bucket that `b` reads.
        (("", BUCKET_STATE), (reader, &*data_state)),
    ] {
        // `a` always uses AWS, so they only conflict if `b` does too.
        for (url, is_conflict) in [(SERVER_ONE, false), ("", true)] {
            let found = findings(&[
                stack("a", "", own.0, own.1),
                stack("b", url, other.0, other.1),
            ]);
            let has_error_or_warning = found.iter().any(|it| !it.ends_with("information"));
            assert_eq!(
                has_error_or_warning, is_conflict,
                "{own:?} {other:?} {url}: {found:?}"
            );
        }
    }
}

#[test]
fn bucket_policies_on_different_servers_do_not_conflict_even_in_one_realm() {
    let policy = |name, url| {
        let block = "resource \"aws_s3_bucket_policy\" \"p\" { bucket = \"files\" }\n";
        // Insert `default_tags` into the provider block, before its `region`.
        let realm = indoc! {r#"
            default_tags {
              tags = { "gantrycd:resource-identity-realm" = "live" }
            }
            region"#};
        stack(
            name,
            url,
            block,
            "aws_s3_bucket_policy.p untaggable .bucket=files\n",
        )
        .replacen("region", realm, 1)
    };
    assert_eq!(
        findings(&[policy("a", SERVER_ONE), policy("b", SERVER_ONE)]).len(),
        2
    );
    assert_eq!(
        findings(&[policy("a", SERVER_ONE), policy("b", SERVER_TWO)]),
        [""; 0]
    );
}

#[test]
fn duplicate_bucket_is_reported_only_in_the_stacks_that_use_the_same_s3_server() {
    let stacks = [("a", SERVER_ONE), ("b", SERVER_TWO), ("c", SERVER_ONE)]
        .map(|(name, url)| stack(name, url, BUCKET, BUCKET_STATE));
    assert_eq!(findings(&stacks), ["a error", "c error"]);
    let snapshot = Fixture::new(&stacks.concat()).snapshot();
    // `recorded.rows` lists the resources that have this ARN in their state. It includes the bucket
    // in `b`, although that one isn't reported.
    assert_eq!(snapshot.duplicates().next().unwrap().recorded.rows.len(), 3);
}

#[test]
fn data_source_fix_is_not_offered_for_an_object_on_another_server() {
    for (url, is_offered) in [(SERVER_ONE, true), (SERVER_TWO, false)] {
        // The cursor is on the bucket's `resource` keyword.
        let own = stack(
            "a",
            SERVER_ONE,
            &BUCKET.replace("resource", "reso$0urce"),
            BUCKET_STATE,
        );
        let titles = actions(&(own + &stack("b", url, BUCKET, BUCKET_STATE)));
        assert_eq!(
            titles
                .iter()
                .any(|it| it.starts_with("Replace with a data source")),
            is_offered,
            "{titles:?}"
        );
    }
}

#[test]
fn editing_an_endpoint_to_another_server_lowers_the_error_to_a_note() {
    let fixture = Fixture::new(
        &[
            stack("a", SERVER_ONE, BUCKET, BUCKET_STATE),
            stack("b", SERVER_ONE, BUCKET, BUCKET_STATE),
        ]
        .concat(),
    );
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let settings = Default::default();
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
    let path = fixture.path("b/main.tf");
    let text = std::fs::read_to_string(&path)
        .unwrap()
        .replace(SERVER_ONE, SERVER_TWO);
    workspace.open_document(&path, Source::new(&text));
    let (snapshot, diff) = analyzer.update(&mut workspace);
    findings.update_single_stack(&snapshot, &diff, &settings);
    findings.update_cross_stack(&snapshot);
    let found = Vec::from_iter(findings.by_file().all());
    assert_eq!(
        Vec::from_iter(found.iter().map(|it| it.severity)),
        [Severity::Information; 2]
    );
    assert_eq!(
        found[0].text.title,
        "This ID is also used by stack `b`, but on a different server"
    );
    assert!(
        found[0]
            .message()
            .contains("s3.one.example.com and s3.two.example.com")
    );
}

/// A KMS alias can't be tagged, so the realm in `default_tags` never reaches it, and two aliases in
/// different realms still look like one object.
#[test]
fn help_for_an_untaggable_duplicate_suggests_an_ignore_comment_only_if_the_realms_differ() {
    let (emulator, cloud) = ("000000000000", "111122223333");
    // Each case is the aliases' account, the realm of `b` (that of `a` is `one`), and the advice.
    for (account, realm, advice) in [
        // Different realms suggest two objects, whereas one realm means a real duplicate.
        (emulator, "two", "add an ignore comment"),
        (emulator, "one", "`removed` block"),
        // The realms decide the advice even in a real account.
        (cloud, "two", "add an ignore comment"),
    ] {
        let stack = |name: &str, realm: &str| {
            formatdoc! {r#"
                #- {name}/main.tf
                provider "aws" {{
                  default_tags {{
                    tags = {{ "gantrycd:resource-identity-realm" = "{realm}" }}
                  }}
                }}
                resource "aws_kms_alias" "app" {{}}
                ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^ duplicate-identity: {advice}
                #- {name}/terraform.tfstate
                aws_kms_alias.app arn=arn:aws:kms:eu-west-1:{account}:alias/app untaggable
            "#}
        };
        gantrycd_support::fixture::check(&(stack("a", "one") + &stack("b", realm)));
    }
}

#[test]
fn help_suggests_realm_tags_instead_of_merging_if_the_buckets_may_be_on_separate_emulators() {
    let (first, second) = ("http://127.0.0.1:4566", "http://127.0.0.1:4567");
    let tagged = BUCKET.replace(
        r#"{ bucket = "files" }"#,
        indoc! {r#"
            {
              bucket = "files"
              tags = { "gantrycd:resource-identity-realm" = "one" }
            }"#},
    );
    // The bucket's block and state line, both with the realm `one`.
    let with_realm = (&*tagged, &*BUCKET_STATE.replace('\n', " realm=one\n"));
    // Each case is the endpoints of the two stacks, their block and state, and whether the buckets
    // may be different objects.
    for (urls, (block, state), may_differ) in [
        // Any local endpoint may be a separate emulator, even if the URLs are equal.
        ([first, second], (BUCKET, BUCKET_STATE), true),
        ([first, first], (BUCKET, BUCKET_STATE), true),
        (["", second], (BUCKET, BUCKET_STATE), true),
        // A shared realm, or the real AWS, shows that there is only one bucket.
        ([first, first], with_realm, false),
        (["", ""], (BUCKET, BUCKET_STATE), false),
    ] {
        let own = stack(
            "a",
            urls[0],
            &block.replace("resource ", "reso$0urce "),
            state,
        );
        let text = own + &stack("b", urls[1], block, state);
        let findings = run(&Fixture::new(&text).snapshot(), &Default::default());
        let duplicates = Vec::from_iter(findings.iter().filter(|it| it.conflict.is_some()));
        assert_eq!(duplicates.len(), 2, "{text}");
        let help = if may_differ {
            "Help: if they are separate objects, give them different realms"
        } else {
            "Help: keep it in one stack"
        };
        for finding in duplicates {
            assert!(finding.message().contains(help), "{}", finding.message());
        }
        // Replacing the resource would leave a separate bucket unmanaged.
        let offers_data_source = actions(&text)
            .iter()
            .any(|it| it.starts_with("Replace with a data source"));
        assert_eq!(offers_data_source, !may_differ, "{text}");
    }
}
