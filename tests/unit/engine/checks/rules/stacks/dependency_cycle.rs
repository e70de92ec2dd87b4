//! Tests for `dependency-cycle`, which reports stacks that read each other's objects.
//!
//! In a fixture, `#- path` starts a file, and `^^^ CODE: TEXT` expects a finding on the line above,
//! with `TEXT` in its message. `check` fails on any other finding. A state has one line per
//! resource: its address and ARN. For a data source, that is the ARN of the object it has read.

mod unused_reads;

use gantrycd_support::fixture::{Fixture, check, check_without_data_loss};
use indoc::formatdoc;

/// Returns the `arn=…` attribute of the queue `name`, as written in a fixture's state.
fn arn(name: &str) -> String {
    format!("arn=arn:aws:sqs:eu-west-1:111122223333:{name}")
}

/// Returns an applied stack that owns a queue named after it. For each stack in `reads`, it has a
/// data source, named after that stack, that has read its queue. `mark` is the `CODE: TEXT` of the
/// finding expected at each data source, or empty for none.
fn stack(name: &str, reads: &[&str], mark: &str) -> String {
    let mut configuration = formatdoc! {r#"
        #- {name}/main.tf
        resource "aws_sqs_queue" "q" {{}}
    "#};
    let mut state = format!(
        "#- {name}/terraform.tfstate\naws_sqs_queue.q {}\n",
        arn(name)
    );
    for other in reads {
        let block = format!(r#"data "aws_sqs_queue" "{other}""#);
        let carets = "^".repeat(block.chars().count());
        let mark = if mark.is_empty() {
            String::new()
        } else {
            format!("{carets} {mark}\n")
        };
        configuration += &format!("{block} {{}}\n{mark}");
        state += &format!("data.aws_sqs_queue.{other} {}\n", arn(other));
    }
    configuration + &state
}

#[test]
fn two_stacks_that_read_from_each_other_are_both_reported() {
    let text = [
        stack(
            "a",
            &["b"],
            "dependency-cycle: `data.aws_sqs_queue.b` reads an object in stack `b`, which \
             depends on stack `a`: a → b → a. Note: you cannot create these stacks from scratch, \
             because each needs another one first. \
             Help: update stack `a` to stop depending on stack `b`.",
        ),
        stack("b", &["a"], "dependency-cycle: b → a → b"),
    ]
    .concat();
    check(&text);
    let findings = gantrycd_checks::run(&Fixture::new(&text).snapshot(), &Default::default());
    assert_eq!(findings[0].text.related.len(), 1);
    assert_eq!(
        findings[0].text.related[0].message,
        "`data.aws_sqs_queue.a` in stack `b` reads an object in stack `a`"
    );
}

#[test]
fn only_stacks_on_the_cycle_are_reported() {
    let text = [
        stack("a", &["b"], "dependency-cycle: a → b → c → a"),
        stack("b", &["c"], "dependency-cycle: b → c → a → b"),
        stack("c", &["a"], "dependency-cycle: c → a → b → c"),
        // These two depend on the cycle, but nothing in the cycle depends on them.
        stack("outside", &["a"], ""),
        stack("line", &["outside"], ""),
    ]
    .concat();
    check(&text);
}

#[test]
fn cycle_through_a_data_source_with_several_instances_is_reported_once() {
    let a = arn("a");
    let b = arn("b");
    check_without_data_loss(&formatdoc! {r#"
        #- a/main.tf
        module "m" {{
          source = "../m"
        }}
        resource "aws_sqs_queue" "q" {{}}
        #- a/terraform.tfstate
        aws_sqs_queue.q {a}
        module.m.data.aws_sqs_queue.é[0] {b}
        module.m.data.aws_sqs_queue.é[1] {b}
        #- m/main.tf
        data "aws_sqs_queue" "é" {{
        ^^^^^^^^^^^^^^^^^^^^^^^^ dependency-cycle: `module.m.data.aws_sqs_queue.é[0]` reads an object in stack `b`
          count = 2
        }}
        #- b/main.tf.json
        {{"data": {{"aws_sqs_queue": {{"q": {{}}}}}}}}
                                    ^^^ dependency-cycle
        #- b/terraform.tfstate
        aws_sqs_queue.q {b}
        data.aws_sqs_queue.q {a}
    "#});
}

#[test]
fn stacks_without_a_cycle_are_not_reported() {
    check(
        &[
            stack("a", &["b", "c"], ""),
            stack("b", &["c"], ""),
            stack("c", &[], ""),
        ]
        .concat(),
    );
    // An ignore comment above the data source in `b` removes the dependency.
    let ignored = stack("b", &["a"], "").replace(
        "data \"",
        "# gantrycd:resource-identity: ignore=true\ndata \"",
    );
    check(&[stack("a", &["b"], ""), ignored].concat());
    // The state of `b` says that the queue it read has a realm tag (as in an emulator), so it isn't
    // the queue of `a`, despite the same ARN.
    let in_other_realm = stack("b", &["a"], "").replace(
        &format!("a {}\n", arn("a")),
        &format!("a {} realm=x\n", arn("a")),
    );
    check(&[stack("a", &["b"], ""), in_other_realm].concat());
    // A stack may read its own object.
    check(&stack("a", &["a"], ""));
}

/// Returns stack `a`, which reads the queue of `b`, and stack `b`. The argument `b` is added to the
/// configuration of stack `b`, and the line `instance` to its state.
fn with_edited_b(b: &str, instance: &str) -> String {
    let queue = arn("b");
    let read = formatdoc! {r#"
        #- b/main.tf
        resource "aws_sqs_queue" "q" {{}}
        {b}
        #- b/terraform.tfstate
        aws_sqs_queue.q {queue}
        {instance}
    "#};
    [stack("a", &["b"], ""), read].concat()
}

/// Describes each finding as `SEVERITY: MESSAGE`.
fn finding_lines(text: &str) -> Vec<String> {
    let findings = gantrycd_checks::run(&Fixture::new(text).snapshot(), &Default::default());
    let findings = findings.iter();
    findings
        .map(|finding| format!("{}: {}", finding.severity.as_str(), finding.message()))
        .collect()
}

#[test]
fn message_says_whether_the_next_apply_creates_keeps_or_resolves_the_cycle() {
    // Returns the data source `x` in stack `b`, with the given argument.
    let data_source = |argument: &str| {
        formatdoc! {r#"
            data "aws_sqs_queue" "x" {{
              {argument}
            }}"#}
    };
    // Returns the data source `x` for the queue of the stack `name`.
    let data_source_for =
        |name: &str| data_source(&format!(r#"arn = "{}""#, &arn(name)["arn=".len()..]));
    // The state line that shows that `x` has already read the queue of `a`.
    let instance = format!("data.aws_sqs_queue.x {}", arn("a"));
    // Returns the messages expected in `a` and in `b`. `READER` stands for the stack with the
    // finding, and `OWNER` for the other one.
    let expected_messages = |title: &str, ending: &str| {
        [("a", "b", "b"), ("b", "x", "a")].map(|(reader, name, owner)| {
            format!(
                "{}: `data.aws_sqs_queue.{name}` reads an object in stack `{owner}`, \
                 which depends on stack `{reader}`: {reader} → {owner} → {reader}.{ending}",
                title.replace("OWNER", owner),
                ending = ending.replace("OWNER", owner).replace("READER", reader)
            )
        })
    };
    let note_and_help = " Note: you cannot create these stacks from scratch, because each needs \
                         another one first. Help: update stack `READER` to stop depending on \
                         stack `OWNER`.";
    let kept = expected_messages(
        "This stack and stack `OWNER` depend on each other",
        note_and_help,
    );
    let created = expected_messages(
        "The next apply creates a dependency cycle with stack `OWNER`",
        note_and_help,
    );
    let resolved = expected_messages(
        "The next apply resolves the dependency cycle with stack `OWNER`",
        "",
    );
    let warning = |message: [String; 2]| message.map(|it| format!("warning: {it}"));
    // The data source is new, so the cycle is too.
    assert_eq!(
        finding_lines(&with_edited_b(&data_source_for("a"), "")),
        warning(created)
    );
    // The data source is applied and still reads from `a`, or has no argument that says otherwise.
    assert_eq!(
        finding_lines(&with_edited_b(&data_source_for("a"), &instance)),
        warning(kept.clone())
    );
    assert_eq!(
        finding_lines(&with_edited_b(&data_source(""), &instance)),
        warning(kept.clone())
    );
    // Without the data source, there never was a cycle.
    assert_eq!(finding_lines(&with_edited_b("", "")), [""; 0]);
    // The applied data source now reads another queue, or has been deleted.
    let information = resolved.map(|it| format!("information: {it}"));
    assert_eq!(
        finding_lines(&with_edited_b(&data_source_for("c"), &instance)),
        information
    );
    assert_eq!(finding_lines(&with_edited_b("", &instance)), information);

    // The data sources `x` and `y` have both read from `a`. Now `x` switches to another queue, but
    // `y` keeps the cycle alive.
    let both = format!(
        "{}\n{}",
        data_source_for("c"),
        data_source("").replace("\"x\"", "\"y\"")
    );
    let state = format!("{instance}\n{}", instance.replace(".x", ".y"));
    let found = finding_lines(&with_edited_b(&both, &state));
    // Reduce each finding to its severity and the data source that it names.
    let severities: Vec<_> = found
        .iter()
        .map(|line| line.split_once(": ").unwrap())
        .collect();
    let severities: Vec<_> = severities
        .iter()
        .map(|(severity, message)| {
            (
                *severity,
                message
                    .split('`')
                    .find(|it| it.starts_with("data."))
                    .unwrap(),
            )
        })
        .collect();
    assert_eq!(
        severities,
        [
            ("warning", "data.aws_sqs_queue.b"),
            ("information", "data.aws_sqs_queue.x"),
            ("warning", "data.aws_sqs_queue.y"),
        ]
    );
}

#[test]
fn cycle_in_the_message_follows_applied_dependencies_rather_than_a_new_shortcut() {
    // The state has the path b → c → a, and a new data source adds the shortcut b → a. It's
    // inserted at the end of `b/main.tf`, just before the line that starts the state file.
    let shortcut = formatdoc! {r#"
        data "aws_sqs_queue" "x" {{
          arn = "{}"
        }}
        #- b/terraform"#, &arn("a")["arn=".len()..]};
    let text = [
        stack("a", &["b"], ""),
        stack("b", &["c"], "").replace("#- b/terraform", &shortcut),
        stack("c", &["a"], ""),
    ]
    .concat();
    let found = finding_lines(&text);
    // There is one finding per data source: in `a`, twice in `b` (old, then new), and in `c`.
    assert_eq!(found.len(), 4);
    assert!(found[0].contains("a → b → c → a. Note"), "{found:#?}");
    assert!(
        found[2].contains("creates a dependency cycle with stack `a`")
            && found[2].contains("b → a → b"),
        "{found:#?}"
    );
}

#[test]
fn long_cycle_is_shortened_in_the_message() {
    let names: Vec<String> = (0..30).map(|it| format!("s{it:02}")).collect();
    let text: String = names
        .iter()
        .enumerate()
        .map(|(at, name)| stack(name, &[&names[(at + 1) % 30]], ""))
        .collect();
    let findings = gantrycd_checks::run(&Fixture::new(&text).snapshot(), &Default::default());
    assert_eq!(findings.len(), 30);
    assert!(
        findings[0].message().contains("s05 → s06 → 23 more → s00."),
        "{}",
        findings[0].message()
    );
    // A finding lists at most 20 related locations.
    assert_eq!(findings[0].text.related.len(), 20);
}
