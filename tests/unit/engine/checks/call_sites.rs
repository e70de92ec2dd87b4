//! Tests how a duplicate is reported when two stacks have both created the same SNS topic through a
//! module: each module call shows an error and offers fixes.
//!
//! In a fixture, `#- path` starts a file. Each line of a state is a resource address followed by
//! its attributes, as in `arn=…` or `.name=…`.

use gantrycd_checks::{CheckRunner, Severity};
use gantrycd_inputs::settings::Settings;
use gantrycd_support::fixture::{Fixture, show_file};
use gantrycd_views::ide;
use indoc::{formatdoc, indoc};

/// The module `m` declares a topic, and `outer` wraps `m`. Unless a test calls `outer`, that
/// directory is treated as one more stack that uses `m`.
const MODULES: &str = indoc! {r#"
    #- m/main.tf
    variable "name" {}
    resource "aws_sns_topic" "t" {
      name = var.name
    }
    #- outer/main.tf
    variable "name" {}
    module "inner" {
      source = "../m"
      name   = var.name
    }
"#};

const LOCAL_SOURCE: &str = "../m";
/// A registry module that isn't installed, so its topic is known only from the state.
const REMOTE_SOURCE: &str = "acme/topic/aws";
/// The errors expected at the calls in [`two_callers`].
const BOTH_ERRORS: [&str; 2] = [
    "a/main.tf: This topic is also managed by stack `b`",
    "b/main.tf: This topic is also managed by stack `a`",
];

/// Returns a stack that has applied a module call, which created the topic `name`.
fn caller(stack: &str, source: &str, name: &str) -> String {
    formatdoc! {r#"
        #- {stack}/main.tf
        module "m" {{
          source = "{source}"
          name   = "{name}"
        }}
        #- {stack}/terraform.tfstate
        module.m.aws_sns_topic.t arn=arn:aws:sns:eu-west-1:111122223333:{name} .name={name}
    "#}
}

/// Returns the stacks `a` and `b`, which both manage the topic `news`.
fn two_callers(source: &str) -> String {
    caller("a", source, "news") + &caller("b", source, "news")
}

/// Returns the errors that an editor shows, and the code actions for all findings. Each is
/// formatted as `FILE: TITLE`.
fn errors_and_actions(stacks: &str) -> (Vec<String>, Vec<String>) {
    let fixture = Fixture::new(&format!("{MODULES}{stacks}"));
    let snapshot = fixture.snapshot();
    let findings = CheckRunner::new(&snapshot, &Settings::default());
    let (mut errors, mut titles) = (Vec::new(), Vec::new());
    for (path, _) in findings.by_file().files() {
        let file = snapshot.relative(path);
        let shown = show_file(&findings, path);
        for finding in &shown.problems {
            if finding.severity == Severity::Error {
                errors.push(format!("{file}: {}", finding.text.title));
            }
            let actions = ide::actions(&snapshot, &shown, finding.location.span, &[]);
            titles.extend(
                actions
                    .iter()
                    .map(|action| format!("{file}: {}", action.fix.title)),
            );
        }
    }
    (errors, titles)
}

#[test]
fn duplicate_inside_a_module_is_reported_at_each_call_and_names_the_other_stack() {
    for stacks in [
        two_callers(LOCAL_SOURCE),
        two_callers(REMOTE_SOURCE),
        // The topic is two modules deep, so its address in the state starts with both calls.
        two_callers("../outer").replace("module.m.", "module.m.module.inner."),
        caller("a", REMOTE_SOURCE, "news") + &caller("b", LOCAL_SOURCE, "news"),
    ] {
        // `c` uses the module for a different topic, so it must not have an error.
        let (errors, _) = errors_and_actions(&(stacks + &caller("c", LOCAL_SOURCE, "sport")));
        assert_eq!(errors, BOTH_ERRORS);
    }
}

#[test]
fn duplicate_in_a_module_is_offered_only_the_ignore_comment_if_another_caller_has_no_duplicate() {
    // For comparison, start with just `a` and `b`. The fix that adds an ignore comment to the
    // module is offered at the call too.
    let (_, actions) = errors_and_actions(&two_callers(LOCAL_SOURCE));
    let ignore = "b/main.tf: Ignore aws_sns_topic.t with a comment in all";
    assert!(
        actions.iter().any(|title| title.starts_with(ignore)),
        "{actions:#?}"
    );

    // An opt-out tag in the module would also turn off duplicate detection for `c`, so only the
    // comment is offered: once at each of the two calls, and once in the module. The four stacks
    // are `a`, `b`, `c` and `outer`.
    let (_, actions) =
        errors_and_actions(&(two_callers(LOCAL_SOURCE) + &caller("c", LOCAL_SOURCE, "sport")));
    assert_eq!(actions.len(), 3, "{actions:#?}");
    let is_comment = |it: &String| it.ends_with("with a comment in all 4 stacks that use it");
    assert!(actions.iter().all(is_comment), "{actions:#?}");
}

#[test]
fn duplicate_in_a_remote_module_is_offered_an_ignore_fix_at_each_call() {
    let expected = ["a", "b"]
        .map(|stack| format!("{stack}/main.tf: Ignore duplicates for all resources in module.m"));
    let (_, actions) = errors_and_actions(&two_callers(REMOTE_SOURCE));
    assert_eq!(actions, expected);
}

#[test]
fn allow_comment_suppresses_the_error_only_at_its_own_module_call() {
    let allowed = "# gantrycd-ls: allow duplicate-identity\nmodule ";
    for source in [LOCAL_SOURCE, REMOTE_SOURCE] {
        // With the comment at the call in `a`, only the error in `b` remains. With it at both
        // calls, neither does.
        for allowed_calls in [1, 2] {
            let stacks = two_callers(source).replacen("module ", allowed, allowed_calls);
            let (errors, _) = errors_and_actions(&stacks);
            assert_eq!(errors, BOTH_ERRORS[allowed_calls..]);
        }
    }
}
