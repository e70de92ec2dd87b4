//! Defines the files of the cache soak test and their versions. When applied in order, every
//! version must change the output of `check`.

use serde_json::{Value, json};

pub enum Version {
    Missing,
    Text(String),
    Link(&'static str),
}

pub const FIXED_FILES: &[(&str, &str)] = &[
    (".git/HEAD", ""),
    (
        "shared/one.tf",
        "resource \"aws_s3_bucket\" \"linked\" {\n  bucket = \"logs\"\n}\n",
    ),
    (
        "shared/two.tf",
        "resource \"aws_s3_bucket\" \"linked\" {\n  bucket = \"other\"\n}\n",
    ),
    (
        "linked/backend.tf",
        "terraform {\n  backend \"local\" {}\n}\n",
    ),
    (
        "reads-file/main.tf",
        "terraform {\n  backend \"local\" {}\n}\nresource \"aws_s3_bucket\" \"b\" {\n  \
         bucket = trimspace(file(\"name.txt\"))\n}\n",
    ),
    (
        "variables/main.tf",
        "terraform {\n  backend \"local\" {}\n}\nvariable \"name\" {}\nvariable \"realm\" {}\n\
         resource \"aws_s3_bucket\" \"b\" {\n  bucket = var.name\n}\nresource \"aws_vpc\" \"v\" \
         {\n  tags = { \"gantrycd:resource-identity-realm\" = var.realm }\n}\n",
    ),
    (
        "units/one/terragrunt.hcl",
        "include \"root\" {\n  path = find_in_parent_folders(\"root.hcl\")\n}\n",
    ),
    (
        "units/one/main.tf",
        "variable \"name\" {}\nresource \"aws_s3_bucket\" \"b\" {\n  bucket = var.name\n}\n",
    ),
    (
        "reader/main.tf",
        "data \"terraform_remote_state\" \"a\" {\n  backend = \"local\"\n  \
         config = { path = \"../a/terraform.tfstate\" }\n}\n\
         output \"x\" {\n  value = data.terraform_remote_state.a.outputs.url\n}\n\
         terraform {\n  backend \"local\" {}\n}\n",
    ),
    (
        "follower/main.tf",
        "data \"terraform_remote_state\" \"o\" {\n  backend = \"local\"\n  \
         config = { path = \"../owner/terraform.tfstate\" }\n}\n\
         resource \"aws_s3_bucket_notification\" \"n\" {\n  \
         bucket = data.terraform_remote_state.o.outputs.buckets.main\n}\n",
    ),
    (
        "remote/main.tf",
        "terraform {\n  backend \"s3\" {}\n}\nresource \"aws_s3_bucket\" \"b\" {}\n",
    ),
];

/// Only a stack with a state gets a prediction.
pub const EMPTY_STACKS: &[&str] = &[
    "follower",
    "linked",
    "reader",
    "reads-file",
    "realms",
    "units/one",
    "variables",
];

const BUCKET: &str = "resource \"aws_s3_bucket\" \"logs\" {\n  bucket = \"logs\"\n}\n";
const POLICY: &str = "resource \"aws_s3_bucket_policy\" \"logs\" {\n  bucket = \"logs\"\n}\n";
const CALL: &str = "module \"m\" {\n  source = \"../module\"\n}\n";
const OUTPUT: &str = "output \"url\" {\n  value = 1\n}\n";
const BACKEND: &str = "terraform {\n  backend \"local\" {}\n}\n";
const IN_MODULE: &str = "resource \"aws_sqs_queue\" \"q\" {\n  name = \"jobs\"\n}\n";
/// Declares the realm `twowords`, which the fix for the module's malformed realm suggests.
const SIMILAR_REALM: &str = "resource \"aws_s3_bucket\" \"b\" {\n  bucket = \"realm\"\n  \
    tags = { \"gantrycd:resource-identity-realm\" = \"twowords\" }\n}\n";
const NOTIFICATION: &str =
    "resource \"aws_s3_bucket_notification\" \"n\" {\n  bucket = \"logs\"\n}\n";

/// Each file with its versions.
pub fn changing_files() -> Vec<(&'static str, Vec<Version>)> {
    let bucket = |name: &str| {
        row(
            "aws_s3_bucket.logs",
            json!({ "arn": bucket_arn(name), "bucket": name }),
        )
    };
    let policy = row("aws_s3_bucket_policy.logs", json!({ "bucket": "logs" }));
    let notification = row("aws_s3_bucket_notification.n", json!({ "bucket": "logs" }));
    let mut queue = row(
        "aws_sqs_queue.q",
        json!({ "arn": "arn:aws:sqs:eu-west-1:111122223333:jobs" }),
    );
    queue["module"] = json!("module.m");
    let logs = bucket("logs");
    vec![
        (
            "a/terraform.tfstate",
            vec![state("a", &[&logs, &policy, &queue, &notification])],
        ),
        (
            "b/main.tf",
            vec![
                text(&[BUCKET, POLICY, CALL]),
                text(&["\n", BUCKET, POLICY, CALL]),
                text(&[
                    BUCKET,
                    POLICY,
                    CALL,
                    "output \"x\" {\n  value = aws_s3_bucket.logs.arn\n}\n",
                ]),
                text(&[BUCKET, POLICY, CALL, NOTIFICATION]),
                text(&[BUCKET, CALL, "locals {\n  a =\n}\n"]),
            ],
        ),
        // The versions have one size.
        (
            "b/terraform.tfstate",
            vec![
                state("b", &[&logs, &policy, &queue]),
                state("b", &[&bucket("gone"), &policy, &queue]),
                state("b", &[&logs, &policy, &queue]),
            ],
        ),
        (
            "c/main.tf",
            vec![Version::Missing, text(&[BACKEND, CALL]), text(&[BACKEND])],
        ),
        (
            "module/main.tf",
            vec![
                text(&[IN_MODULE]),
                text(&["# moved\n", IN_MODULE]),
                text(&[IN_MODULE, &realm("\"two words\"")]),
            ],
        ),
        (
            "realms/main.tf",
            vec![text(&[BACKEND]), text(&[BACKEND, SIMILAR_REALM])],
        ),
        (
            "linked/link.tf",
            vec![
                Version::Link("../shared/two.tf"),
                Version::Link("../shared/one.tf"),
            ],
        ),
        (
            "reads-file/name.txt",
            vec![Version::Missing, text(&["logs"]), text(&["more"])],
        ),
        (
            "variables/terraform.tfvars",
            vec![text(&["name = \"more\"\n"]), text(&["name = \"logs\"\n"])],
        ),
        (
            ".github/workflows/apply.yml",
            vec![workflow("fine"), workflow("a/b"), workflow("a/b/c")],
        ),
        ("units/root.hcl", vec![inputs("unit"), inputs("logs")]),
        (
            ".gantrycd/state/remote.json",
            vec![inventory("none"), inventory("logs")],
        ),
        (
            "owner/terraform.tfstate",
            vec![owner_state("other"), owner_state("owned")],
        ),
        (
            "owner/main.tf",
            ["main = \"owned\"", "main = \"other\"", "first = \"owned\""]
                .map(owner)
                .into(),
        ),
        (
            "b/.terraform-version",
            vec![Version::Missing, text(&["1.5.0"])],
        ),
        (
            "a/main.tf",
            vec![
                text(&[BUCKET, POLICY, CALL, NOTIFICATION, OUTPUT]),
                text(&[BUCKET, POLICY, CALL, NOTIFICATION]),
                text(&[POLICY, CALL, NOTIFICATION, OUTPUT]),
                text(&[
                    "# gantrycd-ls: allow duplicate-identity\n",
                    BUCKET,
                    POLICY,
                    CALL,
                    OUTPUT,
                ]),
            ],
        ),
        (
            "gantrycd.hcl",
            vec![
                text(&[]),
                text(&["checks {\n  malformed-realm = \"off\"\n}\n"]),
            ],
        ),
    ]
}

pub fn state(lineage: &str, rows: &[&Value]) -> Version {
    let outputs = json!({ "url": { "value": 1 } });
    let state = json!({ "version": 4, "serial": 1, "lineage": lineage, "outputs": outputs, "resources": rows });
    Version::Text(state.to_string())
}

/// The output of this state names a bucket for the notification of `follower`.
fn owner_state(output: &str) -> Version {
    let attributes = json!({ "arn": bucket_arn("owned"), "bucket": "owned" });
    let rows = [
        row("aws_s3_bucket.b", attributes),
        row("aws_s3_bucket_notification.n", json!({ "bucket": "owned" })),
    ];
    let outputs = json!({ "buckets": { "value": { "main": output } } });
    Version::Text(json!({ "version": 4, "outputs": outputs, "resources": rows }).to_string())
}

fn owner(entry: &str) -> Version {
    Version::Text(format!(
        "resource \"aws_s3_bucket\" \"b\" {{}}\nresource \"aws_s3_bucket_notification\" \"n\" \
         {{}}\noutput \"buckets\" {{\n  value = {{ {entry} }}\n}}\n"
    ))
}

fn text(parts: &[&str]) -> Version {
    Version::Text(parts.concat())
}

fn bucket_arn(name: &str) -> String {
    format!("arn:aws:s3:::{name}")
}

fn realm(value: &str) -> String {
    format!(
        "resource \"aws_vpc\" \"v\" {{\n  tags = {{ \"gantrycd:resource-identity-realm\" = {value} \
         }}\n}}\n"
    )
}

fn inputs(name: &str) -> Version {
    Version::Text(format!(
        "inputs = {{ name = \"{name}\" }}\n{}",
        "remote_state {\n  backend = \"local\"\n  config = { path = \
         \"${get_terragrunt_dir()}/terraform.tfstate\" }\n}\n"
    ))
}

fn workflow(realm: &str) -> Version {
    Version::Text(format!(
        "on: push\njobs:\n  apply:\n    env: {{ TF_VAR_realm: \"{realm}\" }}\n    steps:\n      \
         - run: tofu apply -auto-approve\n        working-directory: variables\n"
    ))
}

fn inventory(bucket: &str) -> Version {
    let resource = json!({
        "address": "aws_s3_bucket.b",
        "provider": "registry.terraform.io/hashicorp/aws",
        "attributes": { "arn": bucket_arn(bucket), "tags": {}, "tags_all": {} },
    });
    Version::Text(json!({ "version": 1, "name": "remote", "resources": [resource] }).to_string())
}

fn row(address: &str, mut attributes: Value) -> Value {
    let (resource_type, name) = address.split_once('.').unwrap();
    if attributes["arn"].is_string() {
        (attributes["tags"], attributes["tags_all"]) = (json!({}), json!({}));
    }
    json!({
        "mode": "managed", "type": resource_type, "name": name,
        "provider": "provider[\"registry.terraform.io/hashicorp/aws\"]",
        "instances": [{ "attributes": attributes }],
    })
}
