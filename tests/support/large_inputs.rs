//! Generates stacks that approach or exceed each analysis limit, for `tests/it/cli/limits.rs` and
//! the `growth` benchmark.
//!
//! Most inputs feed an expensive expression into a bucket's realm tag, because the analysis has to
//! evaluate that tag. An input within the limits yields the invalid realm `a/b`, so a
//! `malformed-realm` finding proves that it was fully evaluated.

use indoc::{formatdoc, indoc};

/// A list of `(path, contents)` pairs.
pub type Files = Vec<(String, String)>;

/// A workspace with an expensive stack `c`. Stacks `a` and `b` manage the same bucket, so that
/// tests can confirm that the rest of the workspace is still checked.
pub struct LargeInput {
    pub name: &'static str,
    /// The limit that the input exceeds, as worded in the finding, or `None` if it is within all
    /// limits.
    pub limit: Option<&'static str>,
    files: fn() -> Files,
}

impl LargeInput {
    pub fn files(&self) -> Files {
        let mut files = vec![file("gantrycd.hcl", "")];
        for stack in ["a", "b"] {
            let block = "resource \"aws_s3_bucket\" \"b\" { bucket = \"shared\" }\n";
            files.push(file(format!("{stack}/main.tf"), block));
            files.push(file(format!("{stack}/terraform.tfstate"), state("shared")));
        }
        files.push(file("c/terraform.tfstate", state("own")));
        files.extend((self.files)());
        files
    }
}

pub fn file(path: impl Into<String>, text: impl Into<String>) -> (String, String) {
    (path.into(), text.into())
}

/// Concatenates `text(0)` through `text(count - 1)`.
pub fn repeat(count: usize, text: impl Fn(usize) -> String) -> String {
    (0..count).map(text).collect()
}

fn state(bucket: &str) -> String {
    let state = serde_json::json!({
        "version": 4, "serial": 1, "lineage": bucket,
        "resources": [{
            "mode": "managed", "type": "aws_s3_bucket", "name": "b",
            "provider": r#"provider["registry.terraform.io/hashicorp/aws"]"#,
            "instances": [{
                "attributes": { "arn": format!("arn:aws:s3:::{bucket}"), "tags": {}, "tags_all": {} },
            }],
        }],
    });
    state.to_string()
}

/// Returns a bucket block with extra `arguments`, whose realm tag is the HCL expression `realm`.
fn bucket(name: &str, arguments: &str, realm: &str) -> String {
    formatdoc! {r#"
        resource "aws_s3_bucket" "{name}" {{
          {arguments}
          tags = {{ "gantrycd:resource-identity-realm" = {realm} }}
        }}
    "#}
}

/// Adds stack `c` to `files`. It contains a bucket with the given `realm` expression, followed by
/// `blocks`.
fn stack(realm: &str, blocks: &str, mut files: Files) -> Files {
    files.push(file("c/main.tf", bucket("b", "", realm) + blocks));
    files
}

/// Returns an expression that evaluates to `a/b`, but only once `value` is known. The result is
/// Base64-encoded so that a check of string literals can't spot it.
fn realm_depending_on(value: &str) -> String {
    format!(r#"base64decode(length({value}) >= 0 ? "YS9i" : "eHh4")"#)
}

/// Like [`stack`], with `local.text` set to the contents of a file of `bytes` bytes.
fn with_text(bytes: usize, realm: &str, blocks: &str) -> Files {
    let blocks = format!("locals {{ text = file(\"text\") }}\n{blocks}");
    stack(realm, &blocks, vec![file("c/text", "x".repeat(bytes))])
}

/// Generates a stack that decodes a data file with `function` to get its realm. `more` is the bulky
/// or deeply nested value that the file also contains.
fn data_file(function: &str, more: &str) -> Files {
    let text = format!(r#"{{"r": "a/b", "more": {more}}}"#);
    let realm = format!(r#"{function}(file("data")).r"#);
    stack(&realm, "", vec![file("c/data", text)])
}

/// Returns a JSON array with `count` objects of about 60 bytes each.
fn records(count: usize) -> String {
    let record = |it| format!("{{\"name\": \"service-{it:06}\", \"owner\": \"{it:020}\"}},\n");
    format!("[{}1]", repeat(count, record))
}

fn brackets(levels: usize) -> String {
    "[".repeat(levels) + &"]".repeat(levels)
}

/// Generates a stack whose realm depends on a `fileset` call that matches `count` files.
fn fileset(count: usize) -> Files {
    let files = (0..count).map(|it| file(format!("c/files/{it}.txt"), ""));
    let realm = realm_depending_on(r#"fileset(path.module, "files/*.txt")"#);
    stack(&realm, "", files.collect())
}

/// Generates a stack with the locals `l0` through `l{length}`. Each is defined as `link`, with
/// `NEXT` standing for the following local, and the final one as `last`.
fn chain(length: usize, link: &str, last: &str, realm: &str) -> Files {
    let local = |it| {
        let value = link.replace("NEXT", &format!("local.l{}", it + 1));
        format!("  l{it} = {value}\n")
    };
    let locals = formatdoc! {"
        locals {{
        {}  l{length} = {last}
        }}
    ", repeat(length, local)};
    stack(realm, &locals, Vec::new())
}

/// Generates `levels` nested modules, the innermost of which has a bucket. Each level calls the
/// next one `calls` times, with `arguments` in every call.
fn modules(levels: usize, calls: usize, arguments: &str) -> Files {
    let call = |level: usize| {
        repeat(calls, |it| {
            formatdoc! {r#"
                module "m{it}" {{
                  source = "../m{level}"
                  {arguments}
                }}
            "#}
        })
    };
    let mut files: Files = (1..levels)
        .map(|level| file(format!("m{level}/main.tf"), call(level + 1)))
        .collect();
    files.push(file(
        format!("m{levels}/main.tf"),
        bucket("b", "", "\"fine\""),
    ));
    stack("\"fine\"", &call(1), files)
}

/// Defines an input that is large, but must still be fully evaluated.
const fn within(name: &'static str, files: fn() -> Files) -> LargeInput {
    LargeInput {
        name,
        limit: None,
        files,
    }
}

/// Defines an input that must be reported as exceeding `limit`.
const fn beyond(name: &'static str, limit: &'static str, files: fn() -> Files) -> LargeInput {
    LargeInput {
        name,
        limit: Some(limit),
        files,
    }
}

const INSTANCES: &str = "50,000 instances in one stack";
const ELEMENTS: &str = "200,000 elements in one value";
const TEXT: &str = "8 MiB of text in one value";
const STEPS: &str = "1,000,000 steps in one expression";

pub const LARGE_INPUTS: &[LargeInput] = &[
    within("JSON of 1.1 MB", || {
        data_file("jsondecode", &records(19_000))
    }),
    within("YAML of 1.1 MB", || {
        data_file("yamldecode", &records(19_000))
    }),
    within("fileset of 1,100 files", || fileset(1100)),
    within("chain of 70 locals", || {
        chain(70, r#"lower(trimspace("${NEXT}"))"#, "\"a/b\"", "local.l0")
    }),
    within("sets of 2,000 names", || {
        let names =
            r#"locals { names = [for it in setproduct(range(50), range(40)) : join("-", it)] }"#;
        let realm = realm_depending_on("setsubtract(distinct(local.names), local.names)");
        stack(&realm, names, Vec::new())
    }),
    within("40 resources that double", || {
        let link = |it| {
            let next = format!("aws_vpc.v{}.name", it + 1);
            formatdoc! {r#"
                resource "aws_vpc" "v{it}" {{
                  name = coalesce({next}, {next})
                }}
            "#}
        };
        let last = indoc! {r#"
            resource "aws_vpc" "v40" {
              name = "a/b"
            }
        "#};
        stack("aws_vpc.v0.name", &(repeat(40, link) + last), Vec::new())
    }),
    within("fileexists of a large file", || {
        with_text(
            9 << 20,
            &realm_depending_on(r#"fileexists("text") ? "a" : "bb""#),
            "",
        )
    }),
    beyond("2 levels of count = 1000", INSTANCES, || {
        modules(2, 1, "count = 1000")
    }),
    beyond("4 levels of count = 100", INSTANCES, || {
        modules(4, 1, "count = 100")
    }),
    beyond("25 levels of count = 2", INSTANCES, || {
        modules(25, 1, "count = 2")
    }),
    beyond("count = 1e12", INSTANCES, || modules(1, 1, "count = 1e12")),
    beyond("33 levels of modules", "32 levels of module calls", || {
        modules(33, 1, "")
    }),
    beyond(
        "20 levels of 2 calls",
        "10,000 module calls in one stack",
        || modules(20, 2, ""),
    ),
    beyond(
        "20,000 copies of 512 KB",
        "64 MiB of text from the functions of one stack",
        || {
            let copies = "[for i in range(1000) : [for j in range(20) : base64encode(local.text)]]";
            with_text(
                512 << 10,
                &realm_depending_on(&format!("{copies}[0][0]")),
                "",
            )
        },
    ),
    beyond(
        "file of 9 MiB",
        "8 MiB in a file that a function reads",
        || with_text(9 << 20, "local.text", ""),
    ),
    beyond(
        "fileset of 20,001 files",
        "20,000 files and directories below a `fileset`",
        || fileset(20_001),
    ),
    beyond(
        "chain of 600 locals",
        "500 levels of expressions and references",
        || chain(600, "NEXT", "\"a/b\"", "local.l0"),
    ),
    beyond("value of 200 levels", "150 levels of nesting", || {
        chain(200, "[NEXT]", "1", "md5(jsonencode(local.l0))")
    }),
    beyond("YAML of 200 levels", "150 levels of nesting", || {
        data_file("yamldecode", &brackets(200))
    }),
    beyond(
        "JSON of 200 levels",
        "127 levels of nesting in `jsondecode`",
        || data_file("jsondecode", &brackets(200)),
    ),
    beyond("JSON of 300,000 objects", ELEMENTS, || {
        data_file(
            "jsondecode",
            &format!("[{}1]", r#"{"":1},"#.repeat(300_000)),
        )
    }),
    beyond("YAML aliases that double", ELEMENTS, || {
        let lists = repeat(40, |it| format!(", &a{} [*a{it}, *a{it}]", it + 1));
        data_file("yamldecode", &format!("[&a0 [1]{lists}]"))
    }),
    beyond("loop variables that double", ELEMENTS, || {
        let nested = (0..40).fold("x".to_owned(), |inner, _| {
            format!("[for x in [[x, x]] : {inner}]")
        });
        stack(&format!("[for x in [1] : {nested}]"), "", Vec::new())
    }),
    beyond("5,000 defaults of 5,000 texts", ELEMENTS, || {
        let (texts, objects) = ("1,".repeat(5000), "{},".repeat(5000));
        let variable = formatdoc! {r#"
            variable "v" {{
              type = list(object({{ a = optional(list(string), [{texts}]) }}))
              default = [{objects}]
            }}
        "#};
        stack("var.v[0].a[0]", &variable, Vec::new())
    }),
    beyond("setproduct of 10^9", ELEMENTS, || {
        stack(
            &realm_depending_on("setproduct(range(1000), range(1000), range(1000))"),
            "",
            Vec::new(),
        )
    }),
    beyond("split of 4 MiB", ELEMENTS, || {
        with_text(4 << 20, &realm_depending_on(r#"split("", local.text)"#), "")
    }),
    beyond("templates that double", TEXT, || {
        chain(40, "\"${NEXT}${NEXT}\"", "\"x\"", "local.l0")
    }),
    beyond("jsonencode of 512 MB", TEXT, || {
        with_text(
            512 << 10,
            "md5(jsonencode([for i in range(1000) : local.text]))",
            "",
        )
    }),
    beyond("replace by a long text", TEXT, || {
        with_text(64 << 10, r#"replace(local.text, "x", local.text)"#, "")
    }),
    beyond("formatlist of 512 MB", STEPS, || {
        with_text(
            512 << 10,
            &realm_depending_on(r#"formatlist("${local.text}%d", range(1000))"#),
            "",
        )
    }),
    beyond("10^6 ranges", STEPS, || {
        let ranges = "[for i in range(1000) : [for j in range(1000) : range(1000)]]";
        stack(&realm_depending_on(ranges), "", Vec::new())
    }),
    beyond("10^6 regular expressions", STEPS, || {
        let matches =
            r#"[for i in range(1000) : [for j in range(1000) : regexall("\\w{9}${i}-${j}", "x")]]"#;
        stack(&realm_depending_on(matches), "", Vec::new())
    }),
    beyond(
        "1,000 searches in 4 MiB",
        "2,000,000 steps in one stack",
        || {
            let realm = r#"startswith(local.text, "x") ? "fine" : "other""#;
            with_text(4 << 20, "\"fine\"", &bucket("many", "count = 1000", realm))
        },
    ),
    beyond(
        "1,000 modules with a long list",
        "500,000 elements in all values of one stack",
        || {
            let call = indoc! {r#"
                module "m" {
                  source = "../m"
                  count = 1000
                }
            "#};
            let locals = indoc! {"
                locals {
                  a = range(100)
                  b = [local.a, local.a, local.a, local.a]
                  c = local.b
                  d = local.c
                }
            "};
            let module = bucket("b", "", "\"r${length(local.d[1])}\"") + locals;
            stack("\"fine\"", call, vec![file("m/main.tf", module)])
        },
    ),
    beyond(
        "loops around an output",
        "10,000 loop elements in a block that reads outputs",
        || {
            let blocks = indoc! {r#"
                data "terraform_remote_state" "a" {
                  backend = "local"
                  config = { path = "../elsewhere.tfstate" }
                }
                output "o" {
                  value = [for i in range(1000) : [for j in range(1000) : data.terraform_remote_state.a.outputs.x]]
                }
            "#};
            stack("\"fine\"", blocks, Vec::new())
        },
    ),
];

/// Inputs that take many seconds in a debug build, so that only the benchmark runs them.
#[allow(dead_code)]
pub const SLOW_INPUTS: &[LargeInput] = &[
    beyond(
        "1,000 loops of 100,000 calls",
        "2,000,000 steps in one stack",
        || {
            let list = r#"[for i in range(1000) : [for j in range(100) : lower("${i}-${j}")]]"#;
            let realm = format!("\"r${{length({list})}}\"");
            stack(
                "\"fine\"",
                &bucket("many", "count = 1000", &realm),
                Vec::new(),
            )
        },
    ),
    beyond(
        "1,000 decodings of 1.1 MB",
        "2,000,000 steps in one stack",
        || {
            let many = bucket(
                "many",
                "count = 1000",
                r#"yamldecode(file("data"))[0].name"#,
            );
            stack("\"fine\"", &many, vec![file("c/data", records(19_000))])
        },
    ),
    beyond("count = 49,000 and 2,000", INSTANCES, || {
        let [first, second] = [("x", 49_000), ("y", 2000)].map(|(name, count)| {
            let arguments = format!("count = {count}\n  bucket = \"{name}-${{count.index}}\"");
            bucket(name, &arguments, "\"fine\"")
        });
        stack("\"fine\"", &(first + &second), Vec::new())
    }),
];
