//! Tests for `apply-order`, which reports that another stack must be applied first, and for the
//! resulting *waves*: groups of stacks that can be applied in parallel. `"a b | c"` means `a` and
//! `b` in parallel, followed by `c`.
//!
//! An object that is in a stack's state but not in its configuration is about to be destroyed, so
//! `stack("a", "", ZONE)` destroys the zone. In a fixture, `#- path` starts a file and `'` stands
//! for `"`. Each line of a state is a resource address followed by its attributes, as in `arn=…` or
//! `.name=…`.

use gantrycd_analysis::Analyzer;
use gantrycd_base::text::Source;
use gantrycd_checks::{CheckRunner, FileProblems, Severity};
use gantrycd_support::fixture::{Fixture, check, run_without_data_loss};
use gantrycd_views::report::ApplyOrder;
use indoc::{formatdoc, indoc};

/// A provider with a known account and region, which makes the ARNs of new objects predictable.
const AWS: &str = indoc! {"
    provider 'aws' {
      region = 'eu-west-1'
      allowed_account_ids = ['111122223333']
    }
"};
/// A line of a state, as are [`RECORD`] and [`PARAMETER`].
const ZONE: &str = "aws_route53_zone.x arn=arn:aws:route53:::hostedzone/Z1";
const RECORD: &str = "aws_route53_record.x .zone_id=Z1";
const PARAMETER: &str =
    "aws_ssm_parameter.x .name=/old arn=arn:aws:ssm:eu-west-1:111122223333:parameter/old";
const REMOTE_STATE_OF_A: &str = indoc! {"
    data 'terraform_remote_state' 'a' {
      backend = 'local'
      config = { path = '../a/terraform.tfstate' }
    }
"};

/// Returns the files of an applied stack with the given configuration and state. Every stack also
/// has an applied output `x` for others to read.
fn stack(name: &str, configuration: &str, state: &str) -> String {
    let text = formatdoc! {"
        #- {name}/main.tf
        {configuration}
        output 'x' {{ value = 1 }}
        #- {name}/terraform.tfstate
        output.x
        {state}
    "};
    text.replace('\'', "\"")
}

/// Takes the `files` that [`stack`] returned for `name`, and replaces the state file with an S3
/// backend block, so that the stack's state is unknown.
fn without_state(name: &str, files: &str) -> String {
    files.replace(
        &format!("#- {name}/terraform.tfstate\noutput.x"),
        indoc! {r#"
            terraform {
              backend "s3" {}
            }"#},
    )
}

/// Returns a `removed` block that drops `address` from the state without destroying its object.
fn forget(address: &str) -> String {
    formatdoc! {"
        removed {{
          from = {address}
          lifecycle {{
            destroy = false
          }}
        }}"}
}

/// Returns the blocks that read the output `name` from stack `a`.
fn read_output(name: &str) -> String {
    format!(
        "{REMOTE_STATE_OF_A}output 'y' {{ value = data.terraform_remote_state.a.outputs.{name} }}\n"
    )
}

/// Asserts the findings' `titles`, each written as `STACK: TITLE`, and the `waves` of the apply
/// order. Returns the findings' full messages.
#[track_caller]
fn assert_order(stacks: &[String], titles: &[&str], waves: &str) -> String {
    let (text, mut messages) = (stacks.concat(), String::new());
    // Neither unrelated code (`noisy`) nor the cache may change the result.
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
fn destroying_a_zone_waits_for_stacks_that_remove_their_records() {
    let title = "a: Apply stack `b` first: it still uses this zone";
    // `b` deletes its record or moves it to another zone. It goes first even though it reads an
    // output of `a`.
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
fn no_apply_order_is_needed_if_a_dns_zone_or_its_record_is_not_destroyed() {
    for a in [
        "resource 'aws_route53_zone' 'x' {}",
        &forget("aws_route53_zone.x"),
    ] {
        assert_order(&[stack("a", a, ZONE), stack("b", "", RECORD)], &[], "a b");
    }
    let b = stack("b", &forget("aws_route53_record.x"), RECORD);
    assert_order(&[stack("a", "", ZONE), b], &[], "a b");
    // Within one stack, Terraform orders the deletions itself.
    assert_order(&[stack("a", "", &format!("{ZONE}\n{RECORD}"))], &[], "a");
}

#[test]
fn destroying_a_subnet_waits_for_the_stack_that_stops_using_it() {
    let id = "subnet-0123456789abcdef0";
    let a = stack("a", "", &format!("aws_subnet.x .id={id}"));
    let state = format!("aws_instance.x .subnet_id={id}");
    let title = "a: Apply stack `b` first: it still uses this subnet";
    for b in [
        "",
        "resource 'aws_instance' 'x' { subnet_id = 'subnet-0fedcba9876543210' }",
    ] {
        assert_order(&[a.clone(), stack("b", b, &state)], &[title], "b | a");
    }
    // If the subnet is kept and stays in use, the order doesn't matter.
    let a = stack(
        "a",
        "resource 'aws_subnet' 'x' {}",
        &format!("aws_subnet.x .id={id}"),
    );
    let b = format!("resource 'aws_instance' 'x' {{ subnet_id = '{id}' }}");
    assert_order(&[a, stack("b", &b, &state)], &[], "a b");
}

#[test]
fn destroying_a_policy_that_another_stack_detaches_is_reported_once() {
    let arn = "arn:aws:iam::111122223333:policy/p";
    // The attachment both belongs to the policy and contains its ARN, which could cause two
    // findings.
    let state = format!("aws_iam_role_policy_attachment.x .role=r .policy_arn={arn}");
    let stacks = [
        stack("a", "", &format!("aws_iam_policy.x arn={arn}")),
        stack("b", "", &state),
    ];
    assert_order(
        &stacks,
        &["a: Apply stack `b` first: it still uses this policy"],
        "b | a",
    );
}

#[test]
fn authoritative_iam_binding_waits_for_the_stack_that_deletes_a_member() {
    let member =
        "google_project_iam_member.x .project=p .role=roles/viewer .member=group:b@x.example";
    let binding = |members: &str| {
        let block = formatdoc! {"
            resource 'google_project_iam_binding' 'x' {{
              project = 'p'
              role = 'roles/viewer'
              members = [{members}]
            }}"};
        stack("a", &block, "")
    };
    let title = "a: Apply stack `b` first: it deletes a grant from this list";
    // `b` goes first whether or not the binding lists its member.
    for members in ["'group:a@x.example'", "'group:b@x.example'"] {
        assert_order(
            &[binding(members), stack("b", "", member)],
            &[title],
            "b | a",
        );
    }
    // If `b` only drops the member from its state, it deletes nothing.
    let b = stack("b", &forget("google_project_iam_member.x"), member);
    assert_order(&[binding("'group:b@x.example'"), b], &[], "a b");
}

#[test]
fn stack_that_recreates_an_object_waits_until_the_old_stack_has_destroyed_it() {
    // The block has moved from `b` to `a`. The `allow` comment accepts that the object is destroyed
    // and created again. Each case is the block, its line in the state of `b`, and what the title
    // calls the object.
    for (block, state, noun) in [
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
        let (address, _) = state.split_once(' ').unwrap();
        let comment = format!("# gantrycd-ls: allow unfinished-move b/{address} delete");
        let (a, b) = (
            stack("a", &format!("{AWS}{comment}\n{block}"), ""),
            stack("b", "", state),
        );
        let title = format!("a: Apply stack `b` first: it destroys the old {noun}");
        assert_order(&[a.clone(), b.clone()], &[&title], "b | a");
        // Without the state of `a`, we can't tell whether its resource is new.
        assert_order(&[without_state("a", &a), b], &[], "a b");
    }
}

#[test]
fn consumer_waits_for_the_stack_that_adds_a_required_output() {
    let a = stack("a", "output 'new' { value = 1 }", "");
    let title = "b: Apply stack `a` first: it adds the output `new`";
    assert_order(
        &[a.clone(), stack("b", &read_output("new"), "")],
        &[title],
        "a | b",
    );
    // Reading an existing output, or `try(….outputs.new, 1)`, orders the stacks but is not
    // reported.
    let optional = read_output("new")
        .replace("= data.", "= try(data.")
        .replace("new }", "new, 1) }");
    for b in [read_output("x"), optional] {
        assert_order(&[a.clone(), stack("b", &b, "")], &[], "a | b");
    }
}

#[test]
fn output_is_not_assumed_to_be_new_while_the_upstream_state_is_unknown() {
    let a = formatdoc! {"
        #- a/main.tf
        {AWS}
        output 'one' {{ value = 1 }}
        output 'two' {{ value = 2 }}
    "};
    let b = read_output("one") + "locals { two = data.terraform_remote_state.a.outputs.two }";
    let mut stacks = vec![a.replace('\'', "\""), stack("b", &b, "")];
    assert_order(&stacks, &[], "a | b");
    // This cached result of `gantrycd-ls refresh` says that `a` has no state at all, so its
    // outputs must be new. Only the first one is reported.
    let absent = r#"{"version": 2, "name": "a", "no_state": true, "resources": []}"#;
    stacks.push(format!("#- .gantrycd/state/a.json\n{absent}\n"));
    assert_order(
        &stacks,
        &["b: Apply stack `a` first: it adds the output `one`"],
        "a | b",
    );
}

#[test]
fn new_output_that_two_stacks_read_through_a_shared_module_is_reported_once() {
    let a = stack("a", "output 'new' { value = 1 }", "");
    let [b, c] = ["b", "c"].map(|name| stack(name, "module 'm' { source = '../m' }", ""));
    let text = formatdoc! {"
        {a}{b}{c}
        #- m/main.tf
        {REMOTE_STATE_OF_A}
        output 'y' {{ value = data.terraform_remote_state.a.outputs.new }}
                                                                   ^^^ information apply-order: stacks `b` and `c` cannot read it before that apply
    "};
    check(&text.replace('\'', "\""));
}

#[test]
fn data_source_for_a_new_name_waits_for_the_stack_that_renames_the_object() {
    let secret = "aws_secretsmanager_secret.x .name=/old \
                  arn=arn:aws:secretsmanager:eu-west-1:111122223333:secret:/old-AbCdEf";
    // The owner is named `z` here and below, so that alphabetical order cannot put it first by
    // accident.
    for (state, noun) in [(PARAMETER, "parameter"), (secret, "secret")] {
        // `z` replaces `/old` with a resource named `/new`, and the data source `x` in `b` switches
        // from `/old` to `/new` too.
        let (resource_type, _) = state.split_once('.').unwrap();
        let block = format!("'{resource_type}' 'new' {{ name = '/new' }}");
        // Losing the old secret would make `z` unready to apply, unless that is accepted.
        let accepted = format!("# gantrycd-ls: allow data-loss z/{resource_type}.x delete");
        let reader = format!("data {}", block.replace("'new'", "'x'"));
        let stacks = [
            stack("z", &format!("resource {block}\n{accepted}"), state),
            stack("b", &reader, &format!("data.{state}")),
        ];
        let title = format!("b: Apply stack `z` first: it adds the {noun} `/new`");
        assert_order(&stacks, &[&title], "z | b");
    }
}

#[test]
fn new_data_source_waits_only_for_a_new_object_in_its_account_and_region() {
    let block = "'aws_ssm_parameter' 'x' { name = '/old' }";
    let owner = |state| stack("z", &format!("{AWS}resource {block}"), state);
    let reader = |provider: &str| stack("b", &format!("{provider}data {block}"), "");
    let title = "b: Apply stack `z` first: it adds the parameter `/old`";
    assert_order(&[owner(""), reader(AWS)], &[title], "z | b");
    // The parameter exists already.
    assert_order(&[owner(PARAMETER), reader(AWS)], &[], "b z");
    // The data source looks in another account (`999922223333`) or region (`eu-north-1`).
    for provider in [&AWS.replace("1111", "9999"), &AWS.replace("west", "north")] {
        assert_order(&[owner(""), reader(provider)], &[], "b z");
    }
    // With an unknown account there is no finding, but it does no harm to apply `z` first.
    assert_order(&[owner(""), reader("")], &[], "z | b");
    // A data source without instances reads nothing.
    let unused = formatdoc! {"
        {AWS}
        data 'aws_ssm_parameter' 'x' {{
          count = 0
          name = '/old'
        }}"};
    assert_order(&[owner(""), stack("b", &unused, "")], &[], "b z");
}

#[test]
fn stack_that_stops_reading_a_destroyed_object_goes_first_without_a_finding() {
    // `a` destroys the parameter. `b` deletes its data source or points it at another parameter,
    // and goes first even though it reads an output of `a`.
    let (a, state) = (stack("a", "", PARAMETER), format!("data.{PARAMETER}"));
    for b in ["", "data 'aws_ssm_parameter' 'x' { name = '/other' }"] {
        let b = stack("b", &(read_output("x") + b), &state);
        assert_order(&[a.clone(), b], &[], "b | a");
    }
    // If `b` also needs an output that `a` is about to add, `a` goes first after all.
    let b = stack("b", &read_output("new"), &state);
    let a = stack("a", "output 'new' { value = 1 }", PARAMETER);
    assert_order(
        &[a, b],
        &["b: Apply stack `a` first: it adds the output `new`"],
        "a | b",
    );
}

#[test]
fn stack_that_must_go_first_is_moved_ahead_while_the_others_keep_their_dependency_order() {
    // `b` reads an output of `a`, and `c` one of `b`. That alone would give the order `a | b | c`,
    // but `c` must delete its record before `a` destroys the zone.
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
fn stacks_that_wait_for_each_other_are_told_to_split_the_change() {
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

/// The state line of a log group named `old`.
const LOG_GROUP_STATE: &str =
    "aws_cloudwatch_log_group.x .name=old arn=arn:aws:logs:eu-west-1:111122223333:log-group:old";

fn log_group(name: &str) -> String {
    format!(r#"{AWS}resource "aws_cloudwatch_log_group" "x" {{ name = "{name}" }}"#)
}

fn log_stream(group: &str) -> String {
    format!(r#"{AWS}resource "aws_cloudwatch_log_stream" "x" {{ log_group_name = "{group}" }}"#)
}

#[test]
fn new_log_stream_waits_only_for_a_log_group_that_is_certainly_new() {
    let (new, b) = (
        stack("z", &log_group("old"), ""),
        stack("b", &log_stream("old"), ""),
    );
    let title = "b: Apply stack `z` first: it creates the log group that this resource needs";
    assert_order(&[new.clone(), b.clone()], &[title], "z | b");

    // Without state, the group may exist already. It goes first to be safe, but isn't reported.
    assert_order(&[without_state("z", &new), b.clone()], &[], "z | b");
    // The order is irrelevant if the group exists already, or has a different name.
    let applied = stack("z", &log_group("old"), LOG_GROUP_STATE);
    for z in [applied, stack("z", &log_group("other"), "")] {
        assert_order(&[z, b.clone()], &[], "b z");
    }
}

#[test]
fn no_order_is_safe_if_a_log_stream_switches_to_the_new_name_of_its_group() {
    let state = "aws_cloudwatch_log_stream.x .log_group_name=old";
    let stacks = [
        stack("a", &log_group("new"), LOG_GROUP_STATE),
        stack("b", &log_stream("new"), state),
    ];
    let titles = [
        "a: No apply order is safe: stack `b` still uses this log group",
        "b: No apply order is safe: stack `a` creates the log group that this resource needs",
    ];
    assert_order(&stacks, &titles, "a b");
    // Both findings are warnings, on the command line and as an editor shows them.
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
fn no_order_is_safe_if_a_consumer_switches_to_the_new_arn_of_a_renamed_topic() {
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
    // The ARN is recognized in a known argument, and in any argument of an unknown type.
    for (resource_type, argument) in [
        ("aws_sns_topic_subscription", "topic_arn"),
        ("aws_x", "target"),
    ] {
        // If `b` switches to an unrelated topic instead, it can simply go first.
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
fn destroyed_log_group_is_only_informational_if_its_consumer_has_an_empty_state() {
    // `a` destroys the log group that contains the stream of `b`. An empty state suggests that `b`
    // was torn down, and may never be applied again.
    let empty = r#"{"version": 4, "serial": 3, "lineage": "b", "resources": []}"#;
    let stream = log_stream("old");
    let b = formatdoc! {"
        #- b/main.tf
        {stream}
        #- b/terraform.tfstate
        {empty}
    "};
    let text = stack("a", "", LOG_GROUP_STATE) + &b.replace('\'', "\"");
    let findings = run_without_data_loss(&Fixture::new(&text).snapshot(), &Default::default());
    let found = Vec::from_iter(findings.iter().map(|it| (it.code, it.severity)));
    assert_eq!(found, [("destroys-parent", Severity::Information)]);
}

#[test]
fn adding_or_removing_an_object_upstream_updates_the_finding_in_the_waiting_stack() {
    let block = "'aws_ssm_parameter' 'x' { name = '/new' }";
    let reader = stack("b", &format!("{AWS}data {block}"), "");
    let fixture = Fixture::new(&(stack("a", AWS, "") + &reader));
    let (mut workspace, mut analyzer) = (fixture.workspace(), Analyzer::default());
    let mut findings = CheckRunner::new(&analyzer.update(&mut workspace).0, &Default::default());
    // Adding the parameter to `a` makes `b` wait for it, and removing it again clears the finding.
    for (text, count) in [(format!("{AWS}resource {block}\n"), 1), (AWS.to_owned(), 0)] {
        let text = text.replace('\'', "\"");
        workspace.open_document(&fixture.path("a/main.tf"), Source::new(&text));
        let (snapshot, diff) = analyzer.update(&mut workspace);
        findings.update_single_stack(&snapshot, &diff, &Default::default());
        findings.update_cross_stack(&snapshot);
        assert_eq!(findings.by_file().all().count(), count);
    }
}
