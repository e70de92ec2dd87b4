//! Tests that the output and the amount of work grow in proportion to the input. A *shape*
//! generates one kind of workspace at any size, and work is measured by the counters that `--stats`
//! prints. Time and memory are measured by the `growth` benchmark instead.

use gantrycd_support::example::Example;
use gantrycd_support::growth::{GrowingShape, MAPS, Usage, WITH_SHARED_FILE, list_shapes};
use indoc::formatdoc;
use serde_json::Value;

use super::{json, run};

/// The `--stats` counters that measure work. A trial plans stacks with a fix applied, to validate
/// it.
const COUNTS: [&str; 5] = [
    "blocks parsed",
    "evaluation steps",
    "plans",
    "resources unpacked",
    "trials",
];

/// The shape that splits one stack into many, with a new stack for every 10 units of size. Each new
/// stack needs its own trial until the limit on trials is reached, so the work grows faster than
/// the input at small sizes.
const SPLIT: &str = "a split into many stacks";

/// Generates `shape` at `size`, runs the command for `usage`, and returns the [`COUNTS`].
fn count_work(shape: &GrowingShape, usage: Usage, size: usize) -> [u64; 5] {
    let example = Example::empty();
    shape.write(example.root(), size);
    let arguments = [usage.arguments().unwrap(), &["--stats"]].concat();
    let stats = run(example.root(), &arguments).err;
    COUNTS.map(|name| read_count(&stats, name))
}

fn read_count(stats: &str, name: &str) -> u64 {
    let count = stats.lines().find_map(|line| line.strip_prefix(name));
    count.expect(stats).trim().parse().unwrap()
}

/// Quadratic growth would be nine times the work. The bound is well above three because two threads
/// can duplicate work. Both sizes exceed 64 stacks, below which the analysis takes different paths.
#[test]
#[ignore = "slow"]
fn three_times_the_input_is_at_most_seven_times_the_work() {
    let mut quadratic = Vec::new();
    for shape in list_shapes().filter(|it| it.name != SPLIT && !WITH_SHARED_FILE.contains(&it.name))
    {
        let mut usages = shape.usages.iter().copied();
        let Some(usage) = usages.find(|it| matches!(it, Usage::Json | Usage::Since)) else {
            continue;
        };
        let [small, large] = [70, 210].map(|size| count_work(shape, usage, size));
        for ((name, small), large) in COUNTS.into_iter().zip(small).zip(large) {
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
        assert!(
            large <= 12 * small,
            "{}: {small} and {large} steps",
            shape.name
        );
    }
}

#[test]
fn a_report_says_how_many_fixes_it_omits() {
    let shape = list_shapes().find(|it| it.name == SPLIT).unwrap();
    // A report validates at most 32 fixes per file. Each move is reported in both of its stacks.
    for (parts, note) in [(3, None), (34, Some("the report omits 2 possible fixes"))] {
        let example = Example::empty();
        shape.write(example.root(), 10 * parts);
        let output = run(example.root(), &["check", "--format", "json"]);
        let report = json(&output);
        let findings = report["findings"].as_array().unwrap().iter();
        let with_fix = findings.filter(|it| it["fixes"][0].is_object());
        assert_eq!(with_fix.count(), 2 * parts.min(32));
        assert_eq!(report["summary"]["omitted_fixes"], parts.saturating_sub(32));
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
/// `more` returns extra configuration to append to `a` for each bucket's key.
fn copied_stack(count: usize, more: impl Fn(&str) -> String) -> Example {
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
            text.extend(keys.iter().map(|key| more(key)));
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
    for more in [&import as &dyn Fn(&str) -> String, &|_: &str| String::new()] {
        for format in ["json", "sarif"] {
            let [small, large] = [100, 400].map(|count| {
                let example = copied_stack(count, more);
                run(example.root(), &["check", "--format", format])
                    .out
                    .len()
            });
            assert!(large < 5 * small, "{format}: {small} and {large} bytes");
        }
    }
}

#[test]
fn every_finding_gets_a_fix_that_edits_around_a_long_for_each() {
    let example = copied_stack(500, |_| String::new());
    let report = json(&run(example.root(), &["check", "a", "--format", "json"]));
    let findings = report["findings"].as_array().unwrap();
    assert_eq!(findings.len(), 500);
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
    let line = example.read("a/main.tf").lines().nth(1).unwrap().len();
    assert_eq!(
        edits[0]["range"]["end"],
        json!({ "line": 1, "character": "  for_each = ".len() })
    );
    assert_eq!(
        edits[1]["range"]["start"],
        json!({ "line": 1, "character": line })
    );
}

#[test]
fn a_very_long_line_is_shortened_but_the_column_stays_correct() {
    let example = Example::empty();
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
fn a_long_cycle_is_one_text_report_but_a_json_finding_per_stack() {
    for (count, path) in [(30, "s0 → s1 → "), (200, "200 stacks depend on each other")] {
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
        assert!(out.contains(path), "{out}");
        let report = json(&run(example.root(), &["check", "--format", "json"]));
        assert_eq!(report["findings"].as_array().unwrap().len(), count);
    }
}
