//! Tests that a plan or state that doesn't belong to a stack, or is out of date, isn't used as
//! evidence about that stack. To notice a changed backend, cached state records where it came from,
//! so one test checks that this record contains no secrets.
//!
//! `check` exits with 1 if it finds a problem. With `--require-states`, it exits with 2 if a stack
//! has neither a usable state nor a usable plan. Every test starts from [`TwoStacks`].

use gantrycd_support::example::Example;
use indoc::{formatdoc, indoc};
use serde_json::Value;

use crate::cli::{Run, binary, json, run};

const TOPIC: &str = "resource \"aws_sns_topic\" \"t\" { name = \"pages\" }\n";
const QUEUE: &str = "resource \"aws_sqs_queue\" \"q\" { name = \"jobs\" }\n";
const TOPIC_LOOKUP: &str = "data \"aws_sns_topic\" \"t\" { name = \"pages\" }\n";
const CHECK_REQUIRING_STATES: &str = "check --require-states";

/// Years for a plan's timestamp, which make it older or newer than any cached state.
const OLDER: u32 = 2000;
const NEWER: u32 = 2999;

fn backend(key: &str) -> String {
    formatdoc! {r#"
        terraform {{
          backend "s3" {{
            bucket = "b"
            key = "{key}"
          }}
        }}
    "#}
}

/// Builds the AWS resource at `address`, whose cloud object is called `name`, in the format of
/// `terraform show -json`.
fn resource(address: &str, name: &str) -> Value {
    let parts = Vec::from_iter(address.rsplit('.'));
    // The type names the service, as in `aws_sns_topic`.
    let service = parts[1].split('_').nth(1).unwrap();
    json!({
        "address": address, "type": parts[1], "name": parts[0],
        "mode": if parts.len() == 3 { "data" } else { "managed" },
        "provider_name": "registry.terraform.io/hashicorp/aws",
        "values": {
            "arn": format!("arn:aws:{service}:eu-west-1:111122223333:{name}"),
            "name": name, "tags": {}, "tags_all": {},
        },
    })
}

fn topic() -> Value {
    resource("aws_sns_topic.t", "pages")
}

fn queue() -> Value {
    resource("aws_sqs_queue.q", "jobs")
}

/// Builds a state with these resources, in the format of `terraform show -json`.
fn state_with(resources: &[Value]) -> Value {
    json!({ "format_version": "1.0", "values": { "root_module": { "resources": resources } } })
}

/// Builds a plan without changes. `blocks` are the addresses in its configuration, `prior` is its
/// prior state, and `year` is [`OLDER`] or [`NEWER`].
fn plan(blocks: &[&str], prior: &[Value], year: u32) -> Value {
    let blocks = blocks.iter();
    let blocks = blocks.map(|it| json!({ "address": it, "provider_config_key": "aws" }));
    json!({
        "format_version": "1.2", "timestamp": format!("{year}-01-01T00:00:00Z"),
        "planned_values": {}, "prior_state": state_with(prior),
        "configuration": { "root_module": { "resources": Vec::from_iter(blocks) } },
    })
}

/// A workspace with cached state, in which stack `a` manages a topic, and stack `b` looks up that
/// topic and manages a queue.
struct TwoStacks {
    files: Example,
}

impl TwoStacks {
    fn new() -> Self {
        let stacks = Self {
            files: Example::empty(),
        };
        stacks.files.write("gantrycd.hcl", "");
        stacks.configure("a", "a", &[TOPIC]);
        stacks.configure("b", "b", &[TOPIC_LOOKUP, QUEUE]);
        stacks.import("a", &state_with(&[topic()]));
        let reader = resource("data.aws_sns_topic.t", "pages");
        stacks.import("b", &state_with(&[reader, queue()]));
        stacks.expect(CHECK_REQUIRING_STATES, 0, "");
        stacks
    }

    /// Writes a stack's `main.tf`, with these blocks and with `key` as its S3 backend key.
    fn configure(&self, stack: &str, key: &str, blocks: &[&str]) {
        let text = backend(key) + &blocks.concat();
        self.files.write(&format!("{stack}/main.tf"), text);
    }

    fn run(&self, command: &str) -> Run {
        run(self.files.root(), &Vec::from_iter(command.split(' ')))
    }

    /// Runs `import-state`. `arguments` is the stack's name, optionally followed by flags.
    fn import(&self, arguments: &str, state: &Value) -> Run {
        self.files.write("input", state.to_string());
        self.run(&format!("import-state {arguments} input"))
    }

    /// Edits the JSON of a stack's cached state, and clears the checksum that would reject the
    /// edit.
    fn edit_cached_state(&self, stack: &str, edit: impl FnOnce(&mut Value)) {
        let path = format!(".gantrycd/state/{stack}.json");
        let mut cached: Value = self.files.read(&path).parse().unwrap();
        cached["checksum"].take();
        edit(&mut cached);
        self.files.write(&path, cached.to_string());
    }

    /// Asserts that `command` exits with `code`, and prints `text` on either stream. An empty
    /// `text` only checks the exit code.
    #[track_caller]
    fn expect(&self, command: &str, code: i32, text: &str) {
        let done = self.run(command);
        let has_text = done.out.contains(text) || done.err.contains(text);
        assert!(done.code == Some(code) && has_text, "{command}: {done:?}");
    }
}

#[test]
fn a_plan_that_does_not_match_the_stack_cannot_hide_a_predicted_error() {
    let stacks = TwoStacks::new();
    // Deleting the topic breaks stack `b`, although none of these plans shows a change.
    stacks.configure("a", "a", &[]);
    let other_topic = resource("aws_sns_topic.t", "other");
    for (plan, reason) in [
        (plan(&[], &[], NEWER), "it was created without state"),
        // The prior state has another stack's queue, or a topic with another name.
        (
            plan(&[], &[queue()], NEWER),
            "most objects in this stack's state are missing",
        ),
        (
            plan(&[], &[other_topic], NEWER),
            "most objects in this stack's state are missing",
        ),
        // The plan's configuration has a block that the stack doesn't.
        (
            plan(&["aws_sns_topic.t"], &[topic()], NEWER),
            "most of its blocks",
        ),
    ] {
        stacks.files.write("plan", plan.to_string());
        // The plan is ignored in favor of the prediction, or refused under `--require-states`.
        stacks.expect("check --plan a=plan", 1, "breaks-reader");
        stacks.expect("check --plan a=plan --require-states", 2, reason);
    }
}

#[test]
fn plan_is_refused_if_it_predates_the_code_or_the_cached_state() {
    let stacks = TwoStacks::new();
    // Besides its topic, stack `a` may have a queue named `own`.
    let objects = [resource("aws_sqs_queue.q", "own"), topic()];
    let plan_with_both = |year| plan(&["aws_sqs_queue.q", "aws_sns_topic.t"], &objects, year);
    let plan_with_queue = |year| plan(&["aws_sqs_queue.q"], &objects[..1], year);
    let plan_with_topic = |year| plan(&["aws_sns_topic.t"], &objects[1..], year);
    let own_queue = QUEUE.replace("jobs", "own");
    // Gives stack `a` these blocks, and asserts the exit code and output of a check with this plan.
    let check = |blocks: &[&str], plan: Value, code, text| {
        stacks.configure("a", "a", blocks);
        stacks.files.write("plan", plan.to_string());
        stacks.expect("check --plan a=plan --require-states", code, text);
    };
    // An old plan is accepted if it matches the code and has every object in the cached state. An
    // extra object, here the queue, doesn't count against it.
    check(&[TOPIC, &own_queue], plan_with_both(OLDER), 0, "");
    // The plan was made before the queue was added to the code.
    check(
        &[TOPIC, &own_queue],
        plan_with_topic(NEWER),
        2,
        "which didn't have `aws_sqs_queue.q`",
    );

    // From here on, the cached state has both objects.
    stacks.import("a", &state_with(&objects));
    // The plan was made before the topic was deleted from the code.
    check(
        &[&own_queue],
        plan_with_both(NEWER),
        2,
        "which still had `aws_sns_topic.t`",
    );
    // The plan is older than the cached state, and doesn't know about the topic in it.
    check(
        &[&own_queue],
        plan_with_queue(OLDER),
        2,
        "older than this stack's state",
    );
    // The plan is newer than the cached state, so an apply must have destroyed the queue since.
    check(&[TOPIC], plan_with_topic(NEWER), 0, "");
}

#[test]
fn a_plan_from_before_the_deletion_of_an_output_is_refused() {
    let stacks = TwoStacks::new();
    // The state and the plan have the output `arn`, but the code doesn't.
    stacks.edit_cached_state("a", |it| it["outputs"] = json!(["arn"]));
    let mut plan = plan(&["aws_sns_topic.t"], &[topic()], NEWER);
    plan["configuration"]["root_module"]["outputs"] = json!({ "arn": {} });
    stacks.files.write("plan", plan.to_string());
    // The plan is refused until the output is back in the code.
    let command = "check --plan a=plan --require-states";
    stacks.expect(command, 2, "which still had `output.arn`");
    stacks.configure("a", "a", &[TOPIC, "output \"arn\" { value = 1 }\n"]);
    stacks.expect(command, 0, "");
}

#[test]
fn the_first_plan_of_a_new_stack_satisfies_require_states() {
    let stacks = TwoStacks::new();
    stacks.configure("new", "new", &[&TOPIC.replace("pages", "new")]);
    let plan = plan(&["aws_sns_topic.t"], &[], OLDER);
    stacks.files.write("plan", plan.to_string());
    stacks.expect("check --plan new=plan --require-states", 0, "");
}

#[test]
fn cached_state_does_not_hide_a_changed_backend_key() {
    let stacks = TwoStacks::new();
    // Stack `b` now uses the backend key of stack `a`. Addresses are shown as `s3:BUCKET/KEY`.
    stacks.configure("b", "a", &[QUEUE]);
    stacks.expect("check", 1, "destroys 1 resource managed by stack `a`");
    stacks.expect(
        CHECK_REQUIRING_STATES,
        2,
        "the backend of stack `b` has changed, and its cached state is from the old address s3:b/b",
    );
    stacks.expect("status", 0, "is from s3:b/b: run `gantrycd-ls refresh b`");

    // Adding `encrypt`, omitting the key or omitting the whole backend doesn't prove that the state
    // moved.
    for text in [
        backend("b").replace("bucket", "encrypt = true\nbucket"),
        backend("b").replace(r#"key = "b""#, ""),
        String::new(),
    ] {
        stacks.files.write("b/main.tf", text + TOPIC_LOOKUP + QUEUE);
        stacks.expect(CHECK_REQUIRING_STATES, 0, "");
    }
    // Adding an `endpoint` or switching to another type of backend does prove it.
    for text in [
        backend("b").replace("bucket", "endpoint = \"https://other.test\"\nbucket"),
        indoc! {r#"
            terraform {
              backend "local" {}
            }
        "#}
        .to_owned(),
    ] {
        stacks.files.write("b/main.tf", text + TOPIC_LOOKUP + QUEUE);
        stacks.expect(
            CHECK_REQUIRING_STATES,
            2,
            "the backend of stack `b` has changed",
        );
    }
}

#[test]
fn cached_state_that_does_not_record_its_backend_is_still_accepted_after_the_backend_key_changes() {
    let stacks = TwoStacks::new();
    // `take` removes the `backend` field from the cached state. Its digest is also asserted,
    // because existing caches rely on it staying the same.
    stacks.edit_cached_state("b", |cached| {
        assert_eq!(
            cached["backend"].take(),
            json!({ "address": "s3:b/b", "digest": "5cc4026ce54b6d6a866847df5052b8d9" })
        );
    });
    // Without that record, nothing shows that the key has changed.
    stacks.configure("b", "moved", &[TOPIC_LOOKUP, QUEUE]);
    stacks.expect(CHECK_REQUIRING_STATES, 0, "");
}

#[test]
fn a_token_in_a_backend_url_is_never_written_to_disk() {
    let (stacks, cache) = (TwoStacks::new(), Example::empty());
    // Puts `query` in the backend URL of stack `a`, and in the data source that reads its state.
    let configure = |query: &str| {
        let address = format!(r#"address = "https://h.test/a?{query}""#);
        let text = formatdoc! {r#"
            terraform {{
              backend "http" {{ {address} }}
            }}
            {TOPIC}"#};
        stacks.files.write("a/main.tf", text);
        let reader = formatdoc! {r#"
            data "terraform_remote_state" "a" {{
              backend = "http"
              config = {{ {address} }}
            }}
            output "o" {{ value = data.terraform_remote_state.a.outputs.missing }}
        "#};
        stacks.files.write("b/reader.tf", reader);
    };
    configure("env=1&private_token=hidden-heron");
    stacks.import("a", &state_with(&[topic()]));
    // The token could also leak into the analysis cache in `XDG_CACHE_HOME`. That cache skips files
    // until they are a few seconds old, so repeat the check until the queue's ARN shows up in it.
    gantrycd_support::tools::wait_until("the stacks are cached", || {
        let mut check = binary(stacks.files.root(), &["check"]);
        check.env_remove("GANTRYCD_LS_NO_CACHE");
        check.env("XDG_CACHE_HOME", cache.root()).output().unwrap();
        read_all(cache.root()).contains("sqs:eu-west-1")
    });
    for directory in [cache.root(), &stacks.files.path(".gantrycd")] {
        assert!(!read_all(directory).contains("hidden-heron"));
    }

    // A new token doesn't change which state the URL refers to, but another parameter does.
    let required = format!("{CHECK_REQUIRING_STATES} --fail-on never");
    configure("env=1&private_token=new");
    stacks.expect(&required, 0, "");
    configure("env=2&private_token=new");
    stacks.expect(&required, 2, "the backend of stack `a` has changed");
}

/// Returns the concatenated contents of all files under `directory`.
fn read_all(directory: &std::path::Path) -> String {
    let mut walk = ignore::WalkBuilder::new(directory);
    let files = walk.standard_filters(false).build().flatten();
    let contents = files.filter_map(|entry| std::fs::read(entry.path()).ok());
    String::from_utf8_lossy(&Vec::from_iter(contents.flatten())).into_owned()
}

#[test]
fn import_state_requires_force_if_the_new_state_lacks_most_objects_of_the_cached_one() {
    let stacks = TwoStacks::new();
    let before = stacks.files.read(".gantrycd/state/b.json");
    // Both an empty state and one from another environment lack the queue `jobs`.
    let other_environment = state_with(&[resource("aws_sqs_queue.q", "jobs-dev")]);
    for state in [&json!({ "format_version": "1.0" }), &other_environment] {
        let refused = stacks.import("b", state);
        assert_eq!(refused.code, Some(2));
        assert!(
            refused.err.contains("is missing 1 of 1 known resource"),
            "{refused:?}"
        );
        assert_eq!(stacks.files.read(".gantrycd/state/b.json"), before);
    }
    // The import succeeds if the queue only has a new address, if the state is imported as another
    // Terraform workspace, or with `--force`.
    let moved = state_with(&[resource("aws_sqs_queue.moved", "jobs"), topic()]);
    assert_eq!(stacks.import("b", &moved).code, Some(0));
    assert_eq!(stacks.import("b@dev", &other_environment).code, Some(0));
    assert_eq!(stacks.import("b --force", &other_environment).code, Some(0));

    // An empty state with the same lineage shows that the stack really was destroyed.
    stacks.edit_cached_state("b", |it| {
        it["state"] = json!({ "lineage": "l", "serial": 1 })
    });
    let destroyed = json!({ "version": 4, "lineage": "l", "serial": 2, "resources": [] });
    assert_eq!(stacks.import("b", &destroyed).code, Some(0));
}

#[test]
fn importing_unrelated_state_over_one_with_only_data_sources_requires_force() {
    let stacks = TwoStacks::new();
    // Builds a state that contains nothing but a lookup of the topic with this name.
    let reads = |name| state_with(&[resource("data.aws_sns_topic.t", name)]);
    assert_eq!(stacks.import("b --force", &reads("pages")).code, Some(0));
    for state in [json!({ "format_version": "1.0" }), reads("pages-dev")] {
        assert_eq!(stacks.import("b", &state).code, Some(2), "{state}");
    }
    assert_eq!(stacks.import("b", &reads("pages")).code, Some(0));
}

#[test]
fn a_leftover_local_state_or_plan_does_not_satisfy_require_states() {
    let local = json!({ "version": 4, "lineage": "old", "serial": 1, "resources": [] });
    for (file, content) in [
        ("b/terraform.tfstate", local),
        ("b/plan.json", plan(&[], &[], OLDER)),
    ] {
        let stacks = TwoStacks::new();
        // The stack uses S3, so this file is ignored while there is cached state, and can't replace
        // it.
        stacks.files.write(file, content.to_string());
        stacks.expect(CHECK_REQUIRING_STATES, 0, "");
        stacks.files.remove(".gantrycd/state/b.json");
        stacks.expect(
            CHECK_REQUIRING_STATES,
            2,
            &format!("the only state for stack `b` is `{file}`"),
        );
        stacks.expect(
            "status",
            0,
            "the stack's backend: run `gantrycd-ls refresh b`",
        );
    }
}

#[test]
fn require_states_fails_if_an_external_state_path_matches_no_file() {
    let stacks = TwoStacks::new();
    let settings = indoc! {r#"
        states {
          external "x" { path = "other/*.txt" }
        }
    "#};
    stacks.files.write("gantrycd.hcl", settings);
    stacks.expect("check", 0, "doesn't match any files");
    stacks.expect(CHECK_REQUIRING_STATES, 2, "doesn't match any files");
    stacks
        .files
        .write("other/x.txt", state_with(&[]).to_string());
    stacks.expect(CHECK_REQUIRING_STATES, 0, "");
}

#[test]
fn cached_state_of_a_deleted_stack_is_reported_and_removed_by_refresh_force() {
    let stacks = TwoStacks::new();
    // The state of the deleted stack `b` still has the topic, which stack `a` is about to destroy.
    stacks.import("b", &state_with(&[topic(), queue()]));
    std::fs::remove_dir_all(stacks.files.path("b")).unwrap();
    stacks.files.write("a/main.tf", "provider \"aws\" {}\n");
    let advice = "`gantrycd-ls refresh --force b`";
    stacks.expect("check", 1, "the directory of stack `b` no longer exists");
    for (command, code) in [
        ("check --details", 1),
        ("status", 0),
        ("refresh --all", 0),
        ("refresh b", 2),
    ] {
        stacks.expect(command, code, advice);
    }
    stacks.expect("refresh --force b", 0, "deleted .gantrycd/state/b.json");
    stacks.expect("check", 0, "");
}

#[test]
fn refresh_is_suggested_if_the_stack_that_a_resource_moved_from_has_the_older_cached_state() {
    let stacks = TwoStacks::new();
    // The topic has moved from `a` to `b`, and is in both cached states. If the state of `a` is the
    // older one, that stack may have forgotten the topic since.
    stacks.configure("a", "a", &[]);
    stacks.configure("b", "b", &[TOPIC, QUEUE]);
    stacks.import("b", &state_with(&[topic(), queue()]));
    for (older, newer) in [("a", "b"), ("b", "a")] {
        stacks.edit_cached_state(older, |it| it["cached_at"] = json!(1000));
        stacks.edit_cached_state(newer, |it| it["cached_at"] = json!(2000));
        let checked = stacks.run("check");
        assert!(checked.out.contains("destroys"), "{checked:?}");
        assert_eq!(checked.out.contains("gantrycd-ls refresh a`"), older == "a");
    }
}

#[test]
fn max_age_days_setting_does_not_expire_a_local_state_file() {
    let stacks = TwoStacks::new();
    stacks.files.write(
        "gantrycd.hcl",
        indoc! {"
            states {
              max_age_days = 7
            }
        "},
    );
    stacks.files.write("boot/main.tf", "");
    let path = "boot/terraform.tfstate";
    stacks
        .files
        .write(path, r#"{"version": 4, "serial": 3, "resources": []}"#);
    let file = std::fs::File::open(stacks.files.path(path)).unwrap();
    file.set_modified(std::time::UNIX_EPOCH).unwrap();
    stacks.expect("status", 0, "boot: boot/terraform.tfstate, serial 3\n");
    stacks.expect(CHECK_REQUIRING_STATES, 0, "");
    let status = json(&stacks.run("status --format json"));
    // The third stack is `boot`, whose state is read in place rather than cached.
    assert!(status["stacks"][2]["state"]["cached_at"].is_null());
}
