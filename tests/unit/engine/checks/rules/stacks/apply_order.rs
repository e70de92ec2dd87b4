//! Tests the findings and the apply order for changes that span several stacks. In the fixtures,
//! `'` stands for `"`.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks::{CheckRunner, FileProblems, Severity};
use gantrycd_support::fixture::{Fixture, check, run_without_data_loss};
use gantrycd_views::report::ApplyOrder;
use indoc::{formatdoc, indoc};

const AWS: &str = indoc! {"
    provider 'aws' {
      region = 'eu-west-1'
      allowed_account_ids = ['111122223333']
    }
"};
const ZONE: &str = "aws_route53_zone.x arn=arn:aws:route53:::hostedzone/Z1";
const RECORD: &str = "aws_route53_record.x .zone_id=Z1";
const PARAMETER: &str =
    "aws_ssm_parameter.x .name=/old arn=arn:aws:ssm:eu-west-1:111122223333:parameter/old";
const REMOTE: &str = indoc! {"
    data 'terraform_remote_state' 'a' {
      backend = 'local'
      config = { path = '../a/terraform.tfstate' }
    }
"};

fn stack(name: &str, configuration: &str, rows: &str) -> String {
    let text = formatdoc! {"
        #- {name}/main.tf
        {configuration}
        output 'x' {{ value = 1 }}
        #- {name}/terraform.tfstate
        output.x
        {rows}
    "};
    text.replace('\'', "\"")
}

fn forget(address: &str) -> String {
    formatdoc! {"
        removed {{
          from = {address}
          lifecycle {{
            destroy = false
          }}
        }}"}
}

fn read_output(name: &str) -> String {
    format!("{REMOTE}output 'y' {{ value = data.terraform_remote_state.a.outputs.{name} }}\n")
}

/// Compares the findings as `STACK: TITLE`, and the waves as `a b | c`.
#[track_caller]
fn assert_order(stacks: &[String], titles: &[&str], waves: &str) -> String {
    let (text, mut messages) = (stacks.concat(), String::new());
    for fixture in [Fixture::new(&text), Fixture::noisy(&text)] {
        for snapshot in [fixture.snapshot(), fixture.cached_snapshot()] {
            let findings = run_without_data_loss(&snapshot, &Default::default());
            let found = findings
                .iter()
                .map(|it| format!("{}: {}", it.stack_name().unwrap_or_default(), it.text.title));
            assert_eq!(Vec::from_iter(found), titles, "{text}");
            messages = findings.iter().map(|it| it.message()).collect();
            let order = ApplyOrder::new(&snapshot, &snapshot.stacks.ids().collect());
            let lines = order
                .waves
                .iter()
                .map(|wave| Vec::from_iter(wave.iter().map(|stack| stack.name())).join(" "));
            assert_eq!(Vec::from_iter(lines).join(" | "), waves, "{text}");
        }
    }
    messages
}

#[test]
fn a_parent_waits_for_contents_that_leave() {
    let title = "a: Apply stack `b` first: it still uses this zone";
    for b in ["", "resource 'aws_route53_record' 'x' { zone_id = 'Z2' }"] {
        let stacks = [
            stack("a", "", ZONE),
            stack("b", &(read_output("x") + b), RECORD),
        ];
        let message = assert_order(&stacks, &[title], "b | a");
        assert!(
            message.contains("`aws_route53_record.x` in stack `b`"),
            "{message}"
        );
    }
    let stacks = ["b", "c"].map(|name| stack(name, "", RECORD)).concat();
    let title = "a: Apply stacks `b` and `c` first: they still use this zone";
    assert_order(&[stack("a", "", ZONE), stacks], &[title], "b c | a");
}

#[test]
fn a_parent_or_a_content_that_stays_in_the_cloud_needs_no_order() {
    for a in [
        "resource 'aws_route53_zone' 'x' {}",
        &forget("aws_route53_zone.x"),
    ] {
        assert_order(&[stack("a", a, ZONE), stack("b", "", RECORD)], &[], "a b");
    }
    let b = stack("b", &forget("aws_route53_record.x"), RECORD);
    assert_order(&[stack("a", "", ZONE), b], &[], "a b");
    assert_order(&[stack("a", "", &format!("{ZONE}\n{RECORD}"))], &[], "a");
}

#[test]
fn an_object_waits_for_users_that_drop_its_id() {
    let id = "subnet-0123456789abcdef0";
    let a = stack("a", "", &format!("aws_subnet.x .id={id}"));
    let row = format!("aws_instance.x .subnet_id={id}");
    let title = "a: Apply stack `b` first: it still uses this subnet";
    for b in [
        "",
        "resource 'aws_instance' 'x' { subnet_id = 'subnet-0fedcba9876543210' }",
    ] {
        assert_order(&[a.clone(), stack("b", b, &row)], &[title], "b | a");
    }
    // A use that lasts orders nothing.
    let a = stack(
        "a",
        "resource 'aws_subnet' 'x' {}",
        &format!("aws_subnet.x .id={id}"),
    );
    let b = format!("resource 'aws_instance' 'x' {{ subnet_id = '{id}' }}");
    assert_order(&[a, stack("b", &b, &row)], &[], "a b");
}

#[test]
fn a_content_that_also_mentions_its_parent_gives_one_finding() {
    let arn = "arn:aws:iam::111122223333:policy/p";
    let row = format!("aws_iam_role_policy_attachment.x .role=r .policy_arn={arn}");
    let stacks = [
        stack("a", "", &format!("aws_iam_policy.x arn={arn}")),
        stack("b", "", &row),
    ];
    assert_order(
        &stacks,
        &["a: Apply stack `b` first: it still uses this policy"],
        "b | a",
    );
}

#[test]
fn a_list_waits_for_an_entry_that_is_deleted() {
    let member =
        "google_project_iam_member.x .project=p .role=roles/viewer .member=group:b@x.example";
    let list = |members: &str| {
        let block = formatdoc! {"
            resource 'google_project_iam_binding' 'x' {{
              project = 'p'
              role = 'roles/viewer'
              members = [{members}]
            }}"};
        stack("a", &block, "")
    };
    let title = "a: Apply stack `b` first: it deletes a grant from this list";
    for members in ["'group:a@x.example'", "'group:b@x.example'"] {
        assert_order(&[list(members), stack("b", "", member)], &[title], "b | a");
    }
    let b = stack("b", &forget("google_project_iam_member.x"), member);
    assert_order(&[list("'group:b@x.example'"), b], &[], "a b");
}

#[test]
fn a_new_owner_waits_until_the_old_one_has_destroyed_the_object() {
    for (block, row, noun) in [
        (
            "resource 'aws_ssm_parameter' 'x' { name = '/old' }",
            PARAMETER,
            "parameter",
        ),
        (
            "resource 'aws_s3_bucket_notification' 'x' { bucket = 'logs' }",
            "aws_s3_bucket_notification.x .bucket=logs",
            "setting",
        ),
    ] {
        let (a, b) = (
            stack(
                "a",
                &format!("{AWS}# gantrycd-ls: allow unfinished-move\n{block}"),
                "",
            ),
            stack("b", "", row),
        );
        let title = format!("a: Apply stack `b` first: it destroys the old {noun}");
        assert_order(&[a.clone(), b.clone()], &[&title], "b | a");
        // Without its state, the resource of `a` may not be new.
        let a = a.replace(
            "#- a/terraform.tfstate\noutput.x",
            indoc! {r#"
                terraform {
                  backend "s3" {}
                }"#},
        );
        assert_order(&[a, b], &[], "a b");
    }
}

#[test]
fn a_reader_waits_for_a_new_output() {
    let a = stack("a", "output 'new' { value = 1 }", "");
    let title = "b: Apply stack `a` first: it adds the output `new`";
    assert_order(
        &[a.clone(), stack("b", &read_output("new"), "")],
        &[title],
        "a | b",
    );
    let optional = read_output("new")
        .replace("= data.", "= try(data.")
        .replace("new }", "new, 1) }");
    for b in [read_output("x"), optional] {
        assert_order(&[a.clone(), stack("b", &b, "")], &[], "a | b");
    }
}

#[test]
fn only_a_state_or_its_proven_absence_shows_that_an_output_is_new() {
    let a = formatdoc! {"
        #- a/main.tf
        {AWS}output 'one' {{ value = 1 }}
        output 'two' {{ value = 2 }}
    "};
    let b = read_output("one") + "locals { two = data.terraform_remote_state.a.outputs.two }";
    let mut stacks = vec![a.replace('\'', "\""), stack("b", &b, "")];
    assert_order(&stacks, &[], "a | b");
    let absent = r#"{"version": 2, "name": "a", "no_state": true, "resources": []}"#;
    stacks.push(format!("#- .gantrycd/state/a.json\n{absent}\n"));
    assert_order(
        &stacks,
        &["b: Apply stack `a` first: it adds the output `one`"],
        "a | b",
    );
}

#[test]
fn readers_that_share_a_module_get_one_finding() {
    let text = formatdoc! {"
        {}{}{}#- m/main.tf
        {REMOTE}output 'y' {{ value = data.terraform_remote_state.a.outputs.new }}
        {:59}^^^ information apply-order: stacks `b` and `c` cannot read it before that apply
    ", stack("a", "output 'new' { value = 1 }", ""),
    stack("b", "module 'm' { source = '../m' }", ""),
    stack("c", "module 'm' { source = '../m' }", ""),
    ""};
    check(&text.replace('\'', "\""));
}

#[test]
fn a_reader_waits_for_a_renamed_object() {
    let secret = "aws_secretsmanager_secret.x .name=/old \
                  arn=arn:aws:secretsmanager:eu-west-1:111122223333:secret:/old-AbCdEf";
    for (row, noun) in [(PARAMETER, "parameter"), (secret, "secret")] {
        let (resource_type, _) = row.split_once('.').unwrap();
        let block = format!("'{resource_type}' 'new' {{ name = '/new' }}");
        let reader = format!("data {}", block.replace("'new'", "'x'"));
        let stacks = [
            stack("z", &format!("resource {block}"), row),
            stack("b", &reader, &format!("data.{row}")),
        ];
        let title = format!("b: Apply stack `z` first: it adds the {noun} `/new`");
        assert_order(&stacks, &[&title], "z | b");
    }
}

#[test]
fn a_new_reader_waits_only_for_a_new_object_in_its_own_account() {
    let block = "'aws_ssm_parameter' 'x' { name = '/old' }";
    let owner = |rows| stack("z", &format!("{AWS}resource {block}"), rows);
    let reader = |provider: &str| stack("b", &format!("{provider}data {block}"), "");
    let title = "b: Apply stack `z` first: it adds the parameter `/old`";
    assert_order(&[owner(""), reader(AWS)], &[title], "z | b");
    assert_order(&[owner(PARAMETER), reader(AWS)], &[], "b z");
    for provider in [&AWS.replace("1111", "9999"), &AWS.replace("west", "north")] {
        assert_order(&[owner(""), reader(provider)], &[], "b z");
    }
    // An unknown account proves no wait, but this order costs nothing.
    assert_order(&[owner(""), reader("")], &[], "z | b");
    let unused = formatdoc! {"
        {AWS}data 'aws_ssm_parameter' 'x' {{
          count = 0
          name = '/old'
        }}"};
    assert_order(&[owner(""), stack("b", &unused, "")], &[], "b z");
}

#[test]
fn a_data_source_that_is_given_up_goes_first_without_a_finding() {
    let (a, row) = (stack("a", "", PARAMETER), format!("data.{PARAMETER}"));
    for b in ["", "data 'aws_ssm_parameter' 'x' { name = '/other' }"] {
        let b = stack("b", &(read_output("x") + b), &row);
        assert_order(&[a.clone(), b], &[], "b | a");
    }
    let b = stack("b", &read_output("new"), &row);
    let a = stack("a", "output 'new' { value = 1 }", PARAMETER);
    assert_order(
        &[a, b],
        &["b: Apply stack `a` first: it adds the output `new`"],
        "a | b",
    );
}

#[test]
fn a_wait_reverses_only_the_dependencies_that_contradict_it() {
    let reads_b = read_output("x").replace("../a/", "../b/");
    let stacks = [
        stack("a", "", ZONE),
        stack("b", &read_output("x"), ""),
        stack("c", &reads_b, RECORD),
    ];
    assert_order(
        &stacks,
        &["a: Apply stack `c` first: it still uses this zone"],
        "c | a | b",
    );
}

#[test]
fn stacks_that_wait_for_each_other_need_two_changes() {
    let stacks = [
        stack("a", "output 'new' { value = 1 }", ZONE),
        stack("b", &read_output("new"), RECORD),
    ];
    let titles = [
        "a: No apply order is safe: stack `b` still uses this zone",
        "b: No apply order is safe: stack `a` adds the output `new`",
    ];
    let messages = assert_order(&stacks, &titles, "a b");
    let advice = "stacks `a` and `b` must wait for each other, so no apply order is safe. \
                  Help: make two changes";
    assert_eq!(messages.matches(advice).count(), 2, "{messages}");
}

const OLD_GROUP: &str =
    "aws_cloudwatch_log_group.x .name=old arn=arn:aws:logs:eu-west-1:111122223333:log-group:old";

fn log_group(name: &str) -> String {
    format!(r#"{AWS}resource "aws_cloudwatch_log_group" "x" {{ name = "{name}" }}"#)
}

fn log_stream(group: &str) -> String {
    format!(r#"{AWS}resource "aws_cloudwatch_log_stream" "x" {{ log_group_name = "{group}" }}"#)
}

#[test]
fn a_new_content_waits_only_for_a_parent_that_is_certainly_new() {
    let (new, b) = (
        stack("z", &log_group("old"), ""),
        stack("b", &log_stream("old"), ""),
    );
    let title = "b: Apply stack `z` first: it creates the log group that this resource needs";
    assert_order(&[new.clone(), b.clone()], &[title], "z | b");

    let applied = stack("z", &log_group("old"), OLD_GROUP);
    let without_state = new.replace(
        "#- z/terraform.tfstate\noutput.x",
        indoc! {r#"
            terraform {
              backend "s3" {}
            }"#},
    );
    assert_order(&[without_state, b.clone()], &[], "z | b");
    for z in [applied, stack("z", &log_group("other"), "")] {
        assert_order(&[z, b.clone()], &[], "b z");
    }
}

#[test]
fn a_content_cannot_follow_its_renamed_parent_in_one_change() {
    let row = "aws_cloudwatch_log_stream.x .log_group_name=old";
    let stacks = [
        stack("a", &log_group("new"), OLD_GROUP),
        stack("b", &log_stream("new"), row),
    ];
    let titles = [
        "a: No apply order is safe: stack `b` still uses this log group",
        "b: No apply order is safe: stack `a` creates the log group that this resource needs",
    ];
    assert_order(&stacks, &titles, "a b");
    let snapshot = Fixture::new(&stacks.concat()).snapshot();
    for finding in run_without_data_loss(&snapshot, &Default::default()) {
        let shown = FileProblems::new(&snapshot, &finding.location.path, [&finding]);
        assert_eq!(
            [finding.severity, shown.problems[0].severity],
            [Severity::Warning; 2]
        );
    }
}

#[test]
fn a_user_cannot_switch_to_an_id_that_does_not_exist_yet() {
    let arn = "arn:aws:sns:eu-west-1:111122223333";
    let topic = format!(r#"{AWS}resource "aws_sns_topic" "x" {{ name = "new" }}"#);
    let a = stack(
        "a",
        &topic,
        &format!("aws_sns_topic.x .name=old arn={arn}:old"),
    );
    let cycle = [
        "a: No apply order is safe: stack `b` still uses this topic",
        "b: No apply order is safe: stack `a` creates the topic that this resource needs",
    ];
    let b_first = ["a: Apply stack `b` first: it still uses this topic"];
    for (resource_type, argument) in [
        ("aws_sns_topic_subscription", "topic_arn"),
        ("aws_x", "target"),
    ] {
        for (name, titles, waves) in [("new", &cycle[..], "a b"), ("other", &b_first, "b | a")] {
            let block =
                format!(r#"resource "{resource_type}" "x" {{ {argument} = "{arn}:{name}" }}"#);
            let b = stack(
                "b",
                &block,
                &format!("{resource_type}.x .{argument}={arn}:old"),
            );
            assert_order(&[a.clone(), b], titles, waves);
        }
    }
}

#[test]
fn a_new_content_in_an_empty_state_gets_a_note_about_its_removed_parent() {
    let empty = r#"{"version": 4, "serial": 3, "lineage": "b", "resources": []}"#;
    let b = formatdoc! {"
        #- b/main.tf
        {}
        #- b/terraform.tfstate
        {empty}
    ", log_stream("old")};
    let text = stack("a", "", OLD_GROUP) + &b.replace('\'', "\"");
    let findings = run_without_data_loss(&Fixture::new(&text).snapshot(), &Default::default());
    let found = Vec::from_iter(findings.iter().map(|it| (it.code, it.severity)));
    assert_eq!(found, [("destroys-parent", Severity::Information)]);
}

#[test]
fn an_edit_of_the_other_stack_updates_the_finding() {
    let block = "'aws_ssm_parameter' 'x' { name = '/new' }";
    let reader = stack("b", &format!("{AWS}data {block}"), "");
    let fixture = Fixture::new(&(stack("a", AWS, "") + &reader));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &Default::default());
    for (text, count) in [(format!("{AWS}resource {block}\n"), 1), (AWS.to_owned(), 0)] {
        let text = text.replace('\'', "\"");
        workspace.open_document(&fixture.path("a/main.tf"), Source::new(&text));
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &Default::default());
        findings.update_cross_stack(&snapshot);
        assert_eq!(findings.by_file().all().count(), count);
    }
}
