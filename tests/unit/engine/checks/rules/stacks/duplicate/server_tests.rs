//! Tests for objects that have the same ARN but live on different servers, such as two
//! S3-compatible endpoints. A *realm* is a tag that explicitly tells such objects apart.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks::{CheckRunner, Severity, run};
use gantrycd_support::fixture::{Fixture, actions};
use indoc::{formatdoc, indoc};

const ONE: &str = "https://s3.one.example.com";
const TWO: &str = "https://s3.two.example.com";
const BUCKET: &str = "resource \"aws_s3_bucket\" \"b\" { bucket = \"files\" }\n";
/// The bucket as it appears in a state file.
const ROW: &str = "aws_s3_bucket.b arn=arn:aws:s3:::files .bucket=files\n";

/// Returns a stack with `blocks` in its configuration and `rows` in its state. Its provider uses
/// `url` as the S3 endpoint, or AWS itself if `url` is empty.
fn stack(name: &str, url: &str, blocks: &str, rows: &str) -> String {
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
        {rows}aws_vpc.unrelated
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
fn duplicate_is_lowered_to_a_note_only_on_different_public_servers() {
    for (first, second, severity) in [
        (ONE, TWO, "information"),
        (ONE, "", "information"),
        (ONE, "https://s3.eu-west-1.amazonaws.com", "information"),
        (ONE, "https://s3.one.example.com:9000", "information"),
        (ONE, "https://s3.one.example.com/tenant", "information"),
        (ONE, ONE, "error"),
        (ONE, "https://user@S3.One.example.com:443/", "error"),
        (ONE, "${timestamp()}", "error"),
        (ONE, "https://minio.lan", "error"),
        ("http://localhost:9000", "http://localhost:9001", "error"),
        ("http://203.0.113.1", "http://203.0.113.2", "error"),
        ("", "https://s3.us-east-1.amazonaws.com", "error"),
    ] {
        let found = findings(&[
            stack("a", first, BUCKET, ROW),
            stack("b", second, BUCKET, ROW),
        ]);
        assert_eq!(
            found,
            ["a", "b"].map(|it| format!("{it} {severity}")),
            "{first} {second}"
        );
    }
}

#[test]
fn endpoints_of_other_services_and_provider_aliases_are_ignored() {
    let other = stack("b", "", BUCKET, ROW);
    let alias = formatdoc! {r#"
        provider "aws" {{
          alias = "x"
          endpoints {{ s3 = "{ONE}" }}
        }}
    "#};
    let with_alias = BUCKET.replace(r#"bucket = "files""#, "provider = aws.x");
    for (own, severity) in [
        (
            stack("a", "", &format!("{alias}{with_alias}"), ROW),
            "information",
        ),
        (stack("a", "", &format!("{alias}{BUCKET}"), ROW), "error"),
        (
            stack("a", ONE, BUCKET, ROW).replace("s3 =", "sqs ="),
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
    let data_row = format!("data.{ROW}");
    // Each pair is a configuration and a state. Stack `a` creates or destroys the bucket, while `b`
    // manages or reads it.
    for (own, other) in [
        ((BUCKET, ""), (BUCKET, ROW)),
        (("", ROW), (BUCKET, ROW)),
        (("", ROW), (reader, &*data_row)),
    ] {
        for (url, is_harmed) in [(ONE, false), ("", true)] {
            let found = findings(&[
                stack("a", "", own.0, own.1),
                stack("b", url, other.0, other.1),
            ]);
            let has_error = found.iter().any(|it| !it.ends_with("information"));
            assert_eq!(has_error, is_harmed, "{own:?} {other:?} {url}: {found:?}");
        }
    }
}

#[test]
fn bucket_policies_on_different_servers_do_not_conflict_even_in_one_realm() {
    let policy = |name, url| {
        let block = "resource \"aws_s3_bucket_policy\" \"p\" { bucket = \"files\" }\n";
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
    assert_eq!(findings(&[policy("a", ONE), policy("b", ONE)]).len(), 2);
    assert_eq!(findings(&[policy("a", ONE), policy("b", TWO)]), [""; 0]);
}

#[test]
fn duplicate_on_one_server_is_reported_despite_a_copy_on_another() {
    let stacks =
        [("a", ONE), ("b", TWO), ("c", ONE)].map(|(name, url)| stack(name, url, BUCKET, ROW));
    assert_eq!(findings(&stacks), ["a error", "c error"]);
    let snapshot = Fixture::new(&stacks.concat()).snapshot();
    assert_eq!(snapshot.duplicates().next().unwrap().recorded.rows.len(), 3);
}

#[test]
fn data_source_fix_is_not_offered_for_an_object_on_another_server() {
    for (url, is_offered) in [(ONE, true), (TWO, false)] {
        let own = stack("a", ONE, &BUCKET.replace("resource", "reso$0urce"), ROW);
        let titles = actions(&(own + &stack("b", url, BUCKET, ROW)));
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
fn an_edit_of_an_endpoint_changes_the_finding() {
    let fixture =
        Fixture::new(&[stack("a", ONE, BUCKET, ROW), stack("b", ONE, BUCKET, ROW)].concat());
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let settings = Default::default();
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &settings);
    let path = fixture.path("b/main.tf");
    let text = std::fs::read_to_string(&path).unwrap().replace(ONE, TWO);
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

#[test]
fn an_ignore_comment_is_advised_only_for_different_realms() {
    let (emulator, cloud) = ("000000000000", "111122223333");
    for (account, realm, advice) in [
        (emulator, "two", "add an ignore comment"),
        (emulator, "one", "`removed` block"),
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
fn a_realm_is_advised_only_for_an_emulator_without_one() {
    let (first, second) = ("http://127.0.0.1:4566", "http://127.0.0.1:4567");
    let tagged = BUCKET.replace(
        r#"{ bucket = "files" }"#,
        indoc! {r#"
            {
              bucket = "files"
              tags = { "gantrycd:resource-identity-realm" = "one" }
            }"#},
    );
    let with_realm = (&*tagged, &*ROW.replace('\n', " realm=one\n"));
    // Each case is the endpoints of the two stacks, their block and state, and whether the buckets
    // may be different objects.
    for (urls, (block, row), may_differ) in [
        ([first, second], (BUCKET, ROW), true),
        ([first, first], (BUCKET, ROW), true),
        (["", second], (BUCKET, ROW), true),
        ([first, first], with_realm, false),
        (["", ""], (BUCKET, ROW), false),
    ] {
        let own = stack(
            "a",
            urls[0],
            &block.replace("resource ", "reso$0urce "),
            row,
        );
        let text = own + &stack("b", urls[1], block, row);
        let findings = run(&Fixture::new(&text).snapshot(), &Default::default());
        let duplicates = Vec::from_iter(findings.iter().filter(|it| it.conflict.is_some()));
        assert_eq!(duplicates.len(), 2, "{text}");
        let help = if may_differ {
            "Help: if they are separate objects, give them different realms"
        } else {
            "Help: merge settings into stack"
        };
        for finding in duplicates {
            assert!(finding.message().contains(help), "{}", finding.message());
        }
        let reads = actions(&text)
            .iter()
            .any(|it| it.starts_with("Replace with a data source"));
        assert_eq!(reads, !may_differ, "{text}");
    }
}
