//! Generates stacks that approach or exceed each analysis limit, for `tests/it/cli/limits.rs` and
//! the `growth` benchmark. The inputs are listed in [`LARGE_INPUTS`].
//!
//! Most inputs feed an expensive expression into a bucket's realm tag, because the analysis has to
//! evaluate that tag. An input within the limits yields the realm `a/b`, which is invalid because
//! of the slash, so a `malformed-realm` finding proves that it was fully evaluated.

use indoc::{formatdoc, indoc};

const KIB: usize = 1024;
const MIB: usize = 1024 * KIB;

/// An HCL expression for a realm that produces no finding, for inputs that are expensive elsewhere.
const VALID_REALM: &str = r#""fine""#;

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
    /// Generates the whole workspace, including the stacks `a` and `b`.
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

/// Returns a state in which `aws_s3_bucket.b` is the bucket with this name.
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
fn stack_c(realm: &str, blocks: &str, mut files: Files) -> Files {
    files.push(file("c/main.tf", bucket("b", "", realm) + blocks));
    files
}

/// Returns an expression that evaluates to `a/b`, but only once `value` is known. The condition is
/// always true. The result is Base64-encoded (`YS9i` is `a/b`, and `eHh4` is `xxx`), so that a
/// check of string literals can't spot it.
fn realm_depending_on(value: &str) -> String {
    format!(r#"base64decode(length({value}) >= 0 ? "YS9i" : "eHh4")"#)
}

/// Like [`stack_c`], with `local.text` set to the contents of a file of `bytes` bytes.
fn with_text_file(bytes: usize, realm: &str, blocks: &str) -> Files {
    let blocks = format!("locals {{ text = file(\"text\") }}\n{blocks}");
    stack_c(realm, &blocks, vec![file("c/text", "x".repeat(bytes))])
}

/// Generates a stack that decodes a data file with `function` to get its realm. `more` is the bulky
/// or deeply nested value that the file also contains.
fn data_file(function: &str, more: &str) -> Files {
    let text = format!(r#"{{"r": "a/b", "more": {more}}}"#);
    let realm = format!(r#"{function}(file("data")).r"#);
    stack_c(&realm, "", vec![file("c/data", text)])
}

/// Returns a JSON array with `count` objects of about 60 bytes each. A final `1` avoids a trailing
/// comma.
fn records(count: usize) -> String {
    let record = |it| format!("{{\"name\": \"service-{it:06}\", \"owner\": \"{it:020}\"}},\n");
    format!("[{}1]", repeat(count, record))
}

/// Returns empty lists nested `levels` deep, such as `[[[]]]`.
fn nested_lists(levels: usize) -> String {
    "[".repeat(levels) + &"]".repeat(levels)
}

/// Generates a stack whose realm depends on a `fileset` call that matches `count` files.
fn fileset(count: usize) -> Files {
    let files = (0..count).map(|it| file(format!("c/files/{it}.txt"), ""));
    let realm = realm_depending_on(r#"fileset(path.module, "files/*.txt")"#);
    stack_c(&realm, "", files.collect())
}

/// Generates a stack with the locals `l0` through `l{length}`, and the given `realm` expression.
/// The final local is defined as `last`, and the others as `link`, in which `NEXT` stands for the
/// following local. For example, the link `[NEXT]` produces `l0 = [local.l1]`.
fn chain_of_locals(length: usize, link: &str, last: &str, realm: &str) -> Files {
    let local = |it| {
        let value = link.replace("NEXT", &format!("local.l{}", it + 1));
        format!("  l{it} = {value}\n")
    };
    let locals = formatdoc! {"
        locals {{
        {}  l{length} = {last}
        }}
    ", repeat(length, local)};
    stack_c(realm, &locals, Vec::new())
}

/// Generates `levels` nested modules, the innermost of which has a bucket. Each level calls the
/// next one `calls` times, with `arguments` in every call.
fn nested_modules(levels: usize, calls: usize, arguments: &str) -> Files {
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
        bucket("b", "", VALID_REALM),
    ));
    stack_c(VALID_REALM, &call(1), files)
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

// The limits that several inputs exceed, as worded in the finding.
const INSTANCE_LIMIT: &str = "50,000 instances in one stack";
const ELEMENT_LIMIT: &str = "200,000 elements in one value";
const TEXT_LIMIT: &str = "8 MiB of text in one value";
const STEP_LIMIT: &str = "1,000,000 steps in one expression";

/// Each entry has a name, the limit that it exceeds (for [`beyond`] only), and a function that
/// generates stack `c`.
pub const LARGE_INPUTS: &[LargeInput] = &[
    within("JSON of 1.1 MB", || {
        data_file("jsondecode", &records(19_000))
    }),
    within("YAML of 1.1 MB", || {
        data_file("yamldecode", &records(19_000))
    }),
    within("fileset of 1,100 files", || fileset(1100)),
    within("chain of 70 locals", || {
        chain_of_locals(70, r#"lower(trimspace("${NEXT}"))"#, "\"a/b\"", "local.l0")
    }),
    within("sets of 2,000 names", || {
        let names =
            r#"locals { names = [for it in setproduct(range(50), range(40)) : join("-", it)] }"#;
        let realm = realm_depending_on("setsubtract(distinct(local.names), local.names)");
        stack_c(&realm, names, Vec::new())
    }),
    // Evaluating every reference separately would take 2^40 steps.
    within("40 resources that each read the next twice", || {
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
        stack_c("aws_vpc.v0.name", &(repeat(40, link) + last), Vec::new())
    }),
    // The file is too large to read, but `fileexists` doesn't need its contents.
    within("fileexists of a large file", || {
        with_text_file(
            9 * MIB,
            &realm_depending_on(r#"fileexists("text") ? "a" : "bb""#),
            "",
        )
    }),
    beyond("2 levels of count = 1000", INSTANCE_LIMIT, || {
        nested_modules(2, 1, "count = 1000")
    }),
    beyond("4 levels of count = 100", INSTANCE_LIMIT, || {
        nested_modules(4, 1, "count = 100")
    }),
    beyond("25 levels of count = 2", INSTANCE_LIMIT, || {
        nested_modules(25, 1, "count = 2")
    }),
    beyond("count = 1e12", INSTANCE_LIMIT, || {
        nested_modules(1, 1, "count = 1e12")
    }),
    beyond("33 levels of modules", "32 levels of module calls", || {
        nested_modules(33, 1, "")
    }),
    beyond(
        "20 levels of 2 calls",
        "10,000 module calls in one stack",
        || nested_modules(20, 2, ""),
    ),
    beyond(
        "20,000 copies of 512 KB",
        "64 MiB of text from the functions of one stack",
        || {
            let copies = "[for i in range(1000) : [for j in range(20) : base64encode(local.text)]]";
            with_text_file(
                512 * KIB,
                &realm_depending_on(&format!("{copies}[0][0]")),
                "",
            )
        },
    ),
    beyond(
        "file of 9 MiB",
        "8 MiB in a file that a function reads",
        || with_text_file(9 * MIB, "local.text", ""),
    ),
    beyond(
        "fileset of 20,001 files",
        "20,000 files and directories below a `fileset`",
        || fileset(20_001),
    ),
    beyond(
        "chain of 600 locals",
        "500 levels of expressions and references",
        || chain_of_locals(600, "NEXT", "\"a/b\"", "local.l0"),
    ),
    beyond("value of 200 levels", "150 levels of nesting", || {
        chain_of_locals(200, "[NEXT]", "1", "md5(jsonencode(local.l0))")
    }),
    beyond("YAML of 200 levels", "150 levels of nesting", || {
        data_file("yamldecode", &nested_lists(200))
    }),
    beyond(
        "JSON of 200 levels",
        "127 levels of nesting in `jsondecode`",
        || data_file("jsondecode", &nested_lists(200)),
    ),
    beyond("JSON of 300,000 objects", ELEMENT_LIMIT, || {
        data_file(
            "jsondecode",
            &format!("[{}1]", r#"{"":1},"#.repeat(300_000)),
        )
    }),
    // Each of 40 lists contains the previous one twice, as in the "billion laughs" attack.
    beyond("YAML aliases that double", ELEMENT_LIMIT, || {
        let lists = repeat(40, |it| format!(", &a{} [*a{it}, *a{it}]", it + 1));
        data_file("yamldecode", &format!("[&a0 [1]{lists}]"))
    }),
    // Each of 40 nested loops doubles the size of `x`.
    beyond("loop variables that double", ELEMENT_LIMIT, || {
        let nested = (0..40).fold("x".to_owned(), |inner, _| {
            format!("[for x in [[x, x]] : {inner}]")
        });
        stack_c(&format!("[for x in [1] : {nested}]"), "", Vec::new())
    }),
    // Each of the empty objects receives its own copy of the optional attribute's default.
    beyond("5,000 defaults of 5,000 strings", ELEMENT_LIMIT, || {
        let (elements, objects) = ("1,".repeat(5000), "{},".repeat(5000));
        let variable = formatdoc! {r#"
            variable "v" {{
              type = list(object({{ a = optional(list(string), [{elements}]) }}))
              default = [{objects}]
            }}
        "#};
        stack_c("var.v[0].a[0]", &variable, Vec::new())
    }),
    beyond("setproduct of 10^9", ELEMENT_LIMIT, || {
        stack_c(
            &realm_depending_on("setproduct(range(1000), range(1000), range(1000))"),
            "",
            Vec::new(),
        )
    }),
    beyond("split of 4 MiB", ELEMENT_LIMIT, || {
        with_text_file(4 * MIB, &realm_depending_on(r#"split("", local.text)"#), "")
    }),
    // Each of 40 locals repeats the next one twice.
    beyond("templates that double", TEXT_LIMIT, || {
        chain_of_locals(40, "\"${NEXT}${NEXT}\"", "\"x\"", "local.l0")
    }),
    beyond("jsonencode of 512 MB", TEXT_LIMIT, || {
        with_text_file(
            512 * KIB,
            "md5(jsonencode([for i in range(1000) : local.text]))",
            "",
        )
    }),
    // Every character of the file is replaced with the whole file.
    beyond("replace with a long string", TEXT_LIMIT, || {
        with_text_file(64 * KIB, r#"replace(local.text, "x", local.text)"#, "")
    }),
    beyond("formatlist of 512 MB", STEP_LIMIT, || {
        with_text_file(
            512 * KIB,
            &realm_depending_on(r#"formatlist("${local.text}%d", range(1000))"#),
            "",
        )
    }),
    beyond("10^6 ranges", STEP_LIMIT, || {
        let ranges = "[for i in range(1000) : [for j in range(1000) : range(1000)]]";
        stack_c(&realm_depending_on(ranges), "", Vec::new())
    }),
    beyond("10^6 regular expressions", STEP_LIMIT, || {
        let matches =
            r#"[for i in range(1000) : [for j in range(1000) : regexall("\\w{9}${i}-${j}", "x")]]"#;
        stack_c(&realm_depending_on(matches), "", Vec::new())
    }),
    // No single expression exceeds a limit here, but the 1,000 instances together do.
    beyond(
        "1,000 searches in 4 MiB",
        "2,000,000 steps in one stack",
        || {
            let realm = r#"startswith(local.text, "x") ? "fine" : "other""#;
            with_text_file(4 * MIB, VALID_REALM, &bucket("many", "count = 1000", realm))
        },
    ),
    // Each module instance has only about 1,300 list elements, but there are 1,000 instances.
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
            stack_c(VALID_REALM, call, vec![file("m/main.tf", module)])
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
            stack_c(VALID_REALM, blocks, Vec::new())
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
            stack_c(
                VALID_REALM,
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
            stack_c(VALID_REALM, &many, vec![file("c/data", records(19_000))])
        },
    ),
    beyond("count = 49,000 and 2,000", INSTANCE_LIMIT, || {
        let [first, second] = [("x", 49_000), ("y", 2000)].map(|(name, count)| {
            let arguments = format!("count = {count}\n  bucket = \"{name}-${{count.index}}\"");
            bucket(name, &arguments, VALID_REALM)
        });
        stack_c(VALID_REALM, &(first + &second), Vec::new())
    }),
];
