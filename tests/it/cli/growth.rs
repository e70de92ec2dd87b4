//! Tests that `check` scales to large inputs: its work and output grow linearly, and reports stay
//! short when there are many fixes, a very long line or a long dependency cycle.
//!
//! Some tests use a *shape*, which generates one kind of workspace at any size, such as "a merged
//! map" with N entries. A shape's `usages` are the commands to measure on it. Work is measured by
//! the counters that `--stats` prints, so it doesn't depend on the machine's speed.

use gantrycd_support::example::Example;
use gantrycd_support::growth::{GrowingShape, MAPS, Usage, WITH_SHARED_FILE, list_shapes};
use indoc::formatdoc;
use serde_json::Value;

use super::{json, run};

/// The `--stats` counters that measure work. A *trial* validates a quick fix by analyzing the
/// stacks as if it had been applied.
const WORK_COUNTERS: [&str; 5] = [
    "blocks parsed",
    "evaluation steps",
    "plans",
    "resources unpacked",
    "trials",
];

/// The shape in which resources are cut from one stack and pasted into many new ones, one for every
/// 10 units of size. Each new stack needs its own trial, up to a limit, so the work grows faster
/// than the input at small sizes.
const SPLIT_SHAPE: &str = "a split into many stacks";

/// Generates `shape` at `size`, runs the command for `usage`, and returns the [`WORK_COUNTERS`].
fn count_work(shape: &GrowingShape, usage: Usage, size: usize) -> [u64; 5] {
    let example = Example::empty();
    shape.write(example.root(), size);
    let arguments = [usage.arguments().unwrap(), &["--stats"]].concat();
    let stats = run(example.root(), &arguments).err;
    WORK_COUNTERS.map(|name| read_count(&stats, name))
}

/// Returns the counter called `name` from the output of `--stats`.
fn read_count(stats: &str, name: &str) -> u64 {
    let count = stats.lines().find_map(|line| line.strip_prefix(name));
    count.expect(stats).trim().parse().unwrap()
}

/// Quadratic growth would be nine times the work. The bound is well above three because two threads
/// can duplicate work. Both sizes exceed 64, because the analysis switches to a more compact
/// representation above that many stacks.
#[test]
#[ignore = "slow"]
fn tripling_the_workspace_size_does_not_cause_quadratic_analysis_work() {
    let mut quadratic = Vec::new();
    // Two kinds of shape are known not to be linear: the split, and those in which every stack
    // reads a file that has an entry for each stack.
    for shape in
        list_shapes().filter(|it| it.name != SPLIT_SHAPE && !WITH_SHARED_FILE.contains(&it.name))
    {
        // Measure `check --format json` or `check --since`, whichever the shape lists first.
        let mut usages = shape.usages.iter().copied();
        let Some(usage) = usages.find(|it| matches!(it, Usage::Json | Usage::Since)) else {
            continue;
        };
        let [small, large] = [70, 210].map(|size| count_work(shape, usage, size));
        for ((name, small), large) in WORK_COUNTERS.into_iter().zip(small).zip(large) {
            if large > 7 * small {
                quadratic.push(format!("{}: {small} and {large} {name}", shape.name));
            }
        }
    }
    assert!(quadratic.is_empty(), "{quadratic:#?}");
}

#[test]
#[ignore = "slow"]
fn evaluation_steps_grow_linearly_with_the_size_of_a_map() {
    // In each of these shapes, the size is the number of entries in a map.
    for shape in MAPS {
        let [small, large] = [50, 500].map(|size| {
            let example = Example::empty();
            shape.write(example.root(), size);
            let mut check = super::binary(example.root(), shape.usages[0].arguments().unwrap());
            // Use one thread, because two can duplicate work.
            let output = check
                .arg("--stats")
                .env("RAYON_NUM_THREADS", "1")
                .output()
                .unwrap();
            let report = String::from_utf8(output.stdout).unwrap();
            // The work must really have been done: the shape's expected findings are all there,
            // and the analysis didn't stop at a limit.
            assert!(
                report.matches(shape.code).count() >= (shape.findings)(size)
                    && !report.contains("analysis-limit"),
                "{}: {report}",
                shape.name
            );
            read_count(
                &String::from_utf8(output.stderr).unwrap(),
                "evaluation steps",
            )
        });
        // Ten times the input may take up to twelve times the steps.
        assert!(
            large <= 12 * small,
            "{}: {small} and {large} steps",
            shape.name
        );
    }
}

#[test]
fn check_says_how_many_quick_fixes_it_omits_beyond_32_per_file() {
    let shape = list_shapes().find(|it| it.name == SPLIT_SHAPE).unwrap();
    // Each new stack needs a fix that finishes the move. Both the old and the new stack have a
    // finding that offers it, hence two findings per fix. Validating a fix is expensive, so a
    // report stops after 32 per file and omits the rest.
    for (new_stacks, note) in [(3, None), (34, Some("the report omits 2 possible fixes"))] {
        let example = Example::empty();
        shape.write(example.root(), 10 * new_stacks);
        let output = run(example.root(), &["check", "--format", "json"]);
        let report = json(&output);
        let findings = report["findings"].as_array().unwrap().iter();
        let with_fix = findings.filter(|it| it["fixes"][0].is_object());
        assert_eq!(with_fix.count(), 2 * new_stacks.min(32));
        assert_eq!(
            report["summary"]["omitted_fixes"],
            new_stacks.saturating_sub(32)
        );
        match note {
            Some(note) => {
                assert!(output.err.contains(note), "{}", output.err);
                let sarif = json(&run(example.root(), &["check", "--format", "sarif"]));
                assert_eq!(sarif["runs"][0]["properties"]["omitted_fixes"], 2);
            }
            None => assert!(!output.err.contains("omits"), "{}", output.err),
        }
    }
}

/// Creates stacks `a` and `b`, which manage the same `count` buckets with one `for_each` block.
/// `extra_blocks` returns extra configuration to append to `a` for each bucket's key.
fn stacks_sharing_buckets(count: usize, extra_blocks: impl Fn(&str) -> String) -> Example {
    let keys: Vec<_> = (0..count).map(|it| format!("files-{it}")).collect();
    let instance = |key| {
        let attributes =
            json!({ "arn": format!("arn:aws:s3:::{key}"), "tags": {}, "tags_all": {} });
        json!({ "index_key": key, "attributes": attributes })
    };
    let example = Example::empty();
    example.write("gantrycd.hcl", "");
    for stack in ["a", "b"] {
        let resource = json!({
            "mode": "managed", "type": "aws_s3_bucket", "name": "b",
            "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
            "instances": keys.iter().map(instance).collect::<Value>(),
        });
        let state = json!({ "version": 4, "serial": 1, "lineage": stack, "resources": [resource] });
        example.write(&format!("{stack}/terraform.tfstate"), state.to_string());
        let mut text = formatdoc! {r#"
            resource "aws_s3_bucket" "b" {{
              for_each = toset({keys:?})
              bucket = each.key
            }}
        "#};
        if stack == "a" {
            text.extend(keys.iter().map(|key| extra_blocks(key)));
        }
        example.write(&format!("{stack}/main.tf"), text);
    }
    example
}

#[test]
#[ignore = "slow"]
fn report_size_grows_linearly_with_the_findings_on_one_block() {
    let import = |key: &str| {
        formatdoc! {"
            import {{
              to = aws_s3_bucket.b[{key:?}]
              id = {key:?}
            }}
        "}
    };
    let nothing = |_: &str| String::new();
    // Try it both with an `import` block for each bucket and without any.
    for extra_blocks in [&import as &dyn Fn(&str) -> String, &nothing] {
        for format in ["json", "sarif"] {
            let [small, large] = [100, 400].map(|count| {
                let example = stacks_sharing_buckets(count, extra_blocks);
                run(example.root(), &["check", "--format", format])
                    .out
                    .len()
            });
            // Four times the findings must take less than five times the space.
            assert!(large < 5 * small, "{format}: {small} and {large} bytes");
        }
    }
}

#[test]
fn fix_that_converts_a_resource_to_a_data_source_does_not_copy_its_long_for_each() {
    let example = stacks_sharing_buckets(500, |_| String::new());
    let report = json(&run(example.root(), &["check", "a", "--format", "json"]));
    let findings = report["findings"].as_array().unwrap();
    assert_eq!(findings.len(), 500);
    // Every finding offers the same fixes. The first turns the resource into a data source with one
    // edit before the `for_each` expression and one after it, so the 500 keys aren't copied.
    assert!(
        findings
            .iter()
            .all(|it| it["fixes"] == findings[0]["fixes"])
    );
    let edits = findings[499]["fixes"][0]["edits"].as_array().unwrap();
    let texts: Vec<_> = edits
        .iter()
        .map(|it| it["new_text"].as_str().unwrap())
        .collect();
    assert_eq!(texts[0], "data \"aws_s3_bucket\" \"b\" {\n  for_each = ");
    assert!(
        texts[1].starts_with("\n\n  bucket = each.key\n}\n\nremoved {"),
        "{texts:?}"
    );
    // The first edit ends where the `for_each` expression starts, and the second starts after it.
    let line_length = example.read("a/main.tf").lines().nth(1).unwrap().len();
    assert_eq!(
        edits[0]["range"]["end"],
        json!({ "line": 1, "character": "  for_each = ".len() })
    );
    assert_eq!(
        edits[1]["range"]["start"],
        json!({ "line": 1, "character": line_length })
    );
}

#[test]
fn text_report_shortens_a_very_long_source_line_but_reports_the_correct_column() {
    let example = Example::empty();
    // One line of JSON, in which a long comment precedes a realm tag that is malformed by its `/`.
    let text = format!(
        r#"{{"//": "{}", "resource": {{"aws_vpc": {{"v": {{"tags": {{"gantrycd:resource-identity-realm": "a/b"}}}}}}}}}}"#,
        "é".repeat(5000)
    );
    example.write("main.tf.json", &text);
    let column = text.split("a/b").next().unwrap().chars().count() + 1;
    let out = run(example.root(), &["check"]).out;
    assert!(
        out.contains(&format!("--> main.tf.json:1:{column}\n")),
        "{out}"
    );
    assert!(out.contains("\"a/b\"") && out.len() < 2000, "{out}");
}

#[test]
fn a_dependency_cycle_is_reported_once_in_text_but_per_stack_in_json() {
    // A cycle of 30 stacks is spelled out, and one of 200 is only summarized.
    for (count, description) in [(30, "s0 → s1 → "), (200, "200 stacks depend on each other")] {
        let example = Example::empty();
        example.write("gantrycd.hcl", "");
        for number in 0..count {
            let block = formatdoc! {r#"
                data "terraform_remote_state" "next" {{
                  backend = "local"
                  config = {{ path = "../s{}/terraform.tfstate" }}
                }}
            "#, (number + 1) % count};
            example.write(&format!("s{number}/main.tf"), block);
            let state = json!({ "version": 4, "serial": 1, "lineage": number.to_string(), "resources": [] });
            example.write(&format!("s{number}/terraform.tfstate"), state.to_string());
        }
        let out = run(example.root(), &["check"]).out;
        assert_eq!(out.matches("warning[dependency-cycle]").count(), 1);
        assert!(out.contains(description), "{out}");
        let report = json(&run(example.root(), &["check", "--format", "json"]));
        assert_eq!(report["findings"].as_array().unwrap().len(), count);
    }
}
