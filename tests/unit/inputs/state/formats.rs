//! Tests for reading the four formats that can hold a stack's state, and for handling unsupported
//! or corrupt files. The formats are Terraform's state file (version 4), `terraform show -json`
//! output for a state and for a plan, and our own cached state (version 1, `Inventory` in the
//! code).
//!
//! Each is read into *rows*, one for each resource instance. Of the tags, a row only keeps two: the
//! identity tag, which overrides an object's ID, and the realm tag, which tells apart objects with
//! equal IDs. The tests check well-formed input first, then redaction, and then damaged input.

use std::io::{self, Cursor, Read};
use std::sync::Arc;

use gantrycd_identity::{IDENTITY_TAG, IdOrigin, NoIdentity, REALM_TAG, RowTags, SENSITIVE};
use gantrycd_inputs::state::{
    FileFault, ReadError, RecordedRow, State, StateFormat, read, read_stream,
};
use gantrycd_support::paths;
use gantrycd_support::tools::full_or;
use indoc::{formatdoc, indoc};
use serde_json::{Value, json};

const AWS: &str = "registry.terraform.io/hashicorp/aws";

/// Reads a file from `tests/data/cases`.
fn case_file(path: &str) -> Vec<u8> {
    let path = paths::repository().join("tests/data/cases").join(path);
    std::fs::read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Describes a row as its address and provider (which may be empty), followed by `name=value` for
/// each field that is set. `tags` and `tags_all` show the identity tag and then the realm tag.
/// `complete=yes` means that the provider wrote out all attributes, even unset ones. `verdict` is
/// the identity that a cached state records.
fn describe_row(record: &RecordedRow) -> String {
    let row = &record.row;
    let mut line = format!("{} {}", row.address, row.provider);
    let attributes = &row.attributes;
    let tags = |tags: &Option<Arc<RowTags>>| {
        tags.as_ref()
            .map(|it| format!("{:?} {:?}", it.identity, it.realm))
    };
    for (name, value) in [
        ("deposed", row.deposed.as_deref().map(str::to_owned)),
        ("arn", attributes.arn.as_deref().map(str::to_owned)),
        (
            "catalog_id",
            attributes.text("catalog_id").map(|it| it.to_string()),
        ),
        ("tags", tags(&attributes.tags)),
        ("tags_all", tags(&attributes.tags_all)),
        ("complete", attributes.is_complete.then(|| "yes".to_owned())),
        (
            "verdict",
            record
                .inventory_verdict
                .as_ref()
                .map(|it| format!("{it:?}")),
        ),
    ] {
        if let Some(value) = value {
            line += &format!(" {name}={value}");
        }
    }
    line
}

fn describe_rows(state: &State) -> Vec<String> {
    state.rows.unpack_all().iter().map(describe_row).collect()
}

#[track_caller]
fn state(json: &Value) -> State {
    read(json.to_string().as_bytes()).unwrap()
}

/// Returns the error message for a file that can't be read.
#[track_caller]
fn read_error(bytes: impl AsRef<[u8]>) -> String {
    match read(bytes.as_ref()) {
        Err(ReadError::FileFault(problem)) => problem.to_string(),
        other => panic!("{other:?}"),
    }
}

/// Returns a state file in Terraform's format version 4 with these resources.
fn v4(resources: Value) -> Value {
    json!({"version": 4, "serial": 7, "lineage": "l", "resources": resources})
}

/// Returns the resource `aws_s3_bucket.b` with a single instance.
fn bucket(instance: Value) -> Value {
    json!({
        "mode": "managed", "type": "aws_s3_bucket", "name": "b",
        "provider": format!(r#"provider["{AWS}"]"#), "instances": [instance],
    })
}

/// Reads a state that contains just this instance of a bucket, and returns its row.
#[track_caller]
fn row(instance: Value) -> RecordedRow {
    let records = state(&v4(json!([bucket(instance)]))).rows;
    assert_eq!(records.len(), 1);
    records.unpack_all()[0].clone()
}

/// Returns the output of `show -json` for a state with one resource.
fn show(resource: Value) -> Value {
    json!({"format_version": "1.0", "values": {"root_module": {"resources": [resource]}}})
}

/// Returns a state with everything that we read: modules, keys, deposed instances, tags and
/// sensitive values.
fn full_v4() -> Value {
    let provider = format!(r#"module.net.provider["{AWS}"].west"#);
    let tags = json!({"Name": "x", IDENTITY_TAG: "declared", REALM_TAG: "alice"});
    json!({
        "version": 4, "terraform_version": "1.11.4", "serial": 7, "lineage": "abc",
        "outputs": {"o": {"value": ["x", {"resources": []}], "type": "string"}},
        "resources": [
            {
                "module": r#"module.net["a.b"].module.sub[0]"#, "mode": "managed",
                "type": "aws_s3_bucket", "name": "b", "provider": provider,
                "instances": [
                    {
                        "index_key": "b.c\"d", "schema_version": 0, "status": "tainted",
                        "attributes": {
                            "arn": "arn:aws:s3:::one", "catalog_id": "123456789012",
                            "policy": r#"{"a": [1, 2]}"#, "grant": [{"arn": "no"}], "acl": null,
                            "tags": tags, "tags_all": tags,
                        },
                        "sensitive_attributes": [[
                            {"type": "get_attr", "value": "tags_all"},
                            {"type": "index", "value": {"value": REALM_TAG, "type": "string"}},
                        ]],
                        "private": "bnVsbA==", "dependencies": ["aws_kms_key.k"],
                    },
                    {
                        "index_key": "été/ü", "deposed": "745ba0c6",
                        "provider": r#"provider["registry.opentofu.org/hashicorp/aws"]"#,
                        "attributes": {"arn": "arn:aws:s3:::two", "tags": null},
                    },
                ],
            },
            {
                "mode": "data", "type": "aws_vpc", "name": "v", "provider": "provider.aws",
                "instances": [{"index_key": 0.0, "attributes": {"arn": null, "tags": [{}]}}],
            },
        ],
        "check_results": null,
    })
}

/// Returns `show -json` output for a state with nested modules and a deposed instance. Every
/// identity tag is sensitive. `address` is deliberately wrong, since we build it from the other
/// fields.
fn full_show() -> Value {
    let row = |name: &str, index: Value| {
        json!({
            "address": "not.read", "mode": "managed", "type": "aws_sqs_queue", "name": name,
            "index": index, "provider_name": AWS, "schema_version": 0,
            "values": {"arn": format!("arn:{name}"), "tags": {IDENTITY_TAG: "x"}, "policy": null},
            "sensitive_values": {"tags": {IDENTITY_TAG: true}, "policy": []},
        })
    };
    let mut deposed = row("b", json!(1));
    deposed["deposed_key"] = json!("f2b5e499");
    json!({
        "format_version": "1.0", "terraform_version": "1.11.4",
        "values": {
            "outputs": {},
            "root_module": {
                "resources": [row("a", json!(null)), row("b", json!(1)), deposed],
                "child_modules": [{
                    "address": r#"module.m["é"]"#,
                    "resources": [row("c", json!("k"))],
                    "child_modules": [{
                        "address": r#"module.m["é"].module.n"#,
                        "resources": [row("d", json!(null))],
                    }],
                }],
            },
        },
    })
}

/// Returns a plan whose prior state is [`full_show`]. Its planned resources must not be read as
/// state.
fn full_plan() -> Value {
    let planned = show(json!({"mode": "managed", "type": "a_b", "name": "planned"}));
    json!({
        "format_version": "1.2", "planned_values": planned["values"],
        "resource_changes": [{"mode": "managed", "type": "a_b", "name": "c", "address": "a_b.c"}],
        "prior_state": full_show(),
    })
}

/// Returns a cached state that records identities instead of attributes. The bucket has an ID and a
/// realm, the queue gives its reason for having no identity (`no_identity`), and the data source
/// has the identity of the object that it reads (`looks_up`).
fn full_inventory() -> Value {
    let no_identity = json!({"reason": "unanchored-arn", "detail": "it names no resource"});
    json!({
        "version": 1, "name": "live/net@blue", "directory": "live/net", "workspace": "blue",
        "state": {"path": "a.tfstate", "format": "state-v4", "serial": 9, "lineage": "xyz"},
        "resources": [
            {
                "address": r#"module.m["k"].aws_s3_bucket.b[0]"#, "mode": "managed",
                "type": "aws_s3_bucket", "provider": AWS, "cloud_identity_id": "arn:aws:s3:::b",
                "cloud_identity_realm": "alice", "no_identity": null, "looks_up": null,
                "deposed": "745ba0c6", "source": null,
            },
            {
                "address": "aws_sqs_queue.q", "mode": "managed", "type": "aws_sqs_queue",
                "provider": AWS, "cloud_identity_id": null, "cloud_identity_realm": null,
                "no_identity": no_identity, "looks_up": null, "deposed": null,
            },
            {
                "address": "data.aws_vpc.v", "mode": "data", "type": "aws_vpc", "provider": AWS,
                "cloud_identity_id": null, "cloud_identity_realm": null,
                "no_identity": {"reason": "data-source", "detail": null},
                "looks_up": {"cloud_identity_id": "arn:v", "cloud_identity_realm": null},
            },
        ],
    })
}

fn all_formats() -> [Value; 4] {
    [full_v4(), full_show(), full_plan(), full_inventory()]
}

/// A xorshift generator, which produces the same numbers in every run.
struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 % end as u64) as usize
    }
}

/// Each case is a file, and either the error or its format and number of resource instances.
#[test]
fn sample_state_files_are_read_or_rejected_as_expected() {
    let expected = [
        (
            "backend-record-v3.tfstate",
            "state format 3 is too old: run `terraform apply -refresh-only` once to upgrade it",
        ),
        (
            "encrypted.tfstate",
            "the state is encrypted: pipe `tofu show -json` into `gantrycd-ls import-state STACK -`",
        ),
        (
            "git-lfs-pointer.tfstate",
            "the file is only a Git LFS pointer: run `git lfs pull`",
        ),
        (
            "hcl-by-mistake.tfstate",
            "invalid JSON: a state file must start with `{`",
        ),
        ("plan-modules.json", "show-plan, 6 rows"),
        ("plan-moved.json", "show-plan, 1 rows"),
        ("plan-utf16.json", "show-plan, 0 rows"),
        ("show-checks.json", "show-state, 2 rows"),
        ("show-sensitive.json", "show-state, 7 rows"),
        ("terraform-1.11/plan.json", "show-plan, 16 rows"),
        ("terraform-1.11/show.json", "show-state, 16 rows"),
        ("terraform-1.11/terraform.tfstate", "state-v4, 16 rows"),
        (
            "v1.tfstate",
            "state format 1 is too old: run `terraform apply -refresh-only` once to upgrade it",
        ),
        (
            "v3.tfstate",
            "state format 3 is too old: run `terraform apply -refresh-only` once to upgrade it",
        ),
        ("v4-azurerm.tfstate", "state-v4, 5 rows"),
        ("v4-future-keys.tfstate", "state-v4, 3 rows"),
        ("v4-legacy-provider.tfstate", "state-v4, 4 rows"),
    ];
    for (file, verdict) in expected {
        let found = match read(&case_file(&format!("formats/{file}"))) {
            Ok(state) => format!("{}, {} rows", state.format.as_str(), state.rows.len()),
            Err(ReadError::FileFault(problem)) => problem.to_string(),
            Err(ReadError::Empty) => "empty".to_owned(),
        };
        assert_eq!(found, verdict, "{file}");
    }
}

/// Terraform 1.11 wrote all three files for the same state.
#[test]
fn state_file_show_json_and_plan_contain_the_same_resource_instances() {
    let [state, show, plan] = ["terraform.tfstate", "show.json", "plan.json"]
        .map(|file| read(&case_file(&format!("formats/terraform-1.11/{file}"))).unwrap());
    assert_eq!((state.serial, show.serial), (Some(20), None));
    assert_eq!(
        state.lineage.as_deref(),
        Some("1ae6e42e-af79-9483-7dd5-8e07e648a511")
    );
    let sorted = |state: &State| {
        let mut lines = describe_rows(state);
        lines.sort();
        lines
    };
    assert_eq!(sorted(&state), sorted(&show));
    assert_eq!(sorted(&state), sorted(&plan));
    // Spot-check instance keys, modules, and deposed and tainted instances.
    let terraform = "terraform.io/builtin/terraform";
    for expected in [
        format!("terraform_data.cnt[2] {terraform} complete=yes"),
        format!("terraform_data.dep {terraform}"),
        format!("terraform_data.dep {terraform} deposed=745ba0c6"),
        format!("terraform_data.dependent {terraform} complete=yes"),
        format!(r#"terraform_data.fe["b.c\"d"] {terraform} complete=yes"#),
        format!(r#"terraform_data.fe["été/ü"] {terraform} complete=yes"#),
        format!("terraform_data.taint {terraform}"),
        format!(r#"module.m["us-east-1"].terraform_data.in[1] {terraform} complete=yes"#),
    ] {
        assert!(describe_rows(&state).contains(&expected), "{expected}");
    }
}

#[test]
fn state_file_yields_its_serial_lineage_and_resource_instances() {
    let read = state(&full_v4());
    assert_eq!(read.format, StateFormat::StateV4);
    assert_eq!(
        (read.serial, read.lineage.as_deref()),
        (Some(7), Some("abc"))
    );
    assert_eq!(
        describe_rows(&read),
        [
            r#"module.net["a.b"].module.sub[0].aws_s3_bucket.b["b.c\"d"] registry.terraform.io/hashicorp/aws arn=arn:aws:s3:::one tags=Some("declared") Some("alice") tags_all=Some("declared") Some("(sensitive value)") complete=yes"#,
            r#"module.net["a.b"].module.sub[0].aws_s3_bucket.b["été/ü"] registry.opentofu.org/hashicorp/aws deposed=745ba0c6 arn=arn:aws:s3:::two"#,
            "data.aws_vpc.v[0] provider.aws",
        ]
    );
}

#[test]
fn show_json_yields_the_resource_instances_of_every_nested_module() {
    let hidden = r#"tags=Some("(sensitive value)") None complete=yes"#;
    let expected = [
        format!("aws_sqs_queue.a {AWS} arn=arn:a {hidden}"),
        format!("aws_sqs_queue.b[1] {AWS} arn=arn:b {hidden}"),
        format!("aws_sqs_queue.b[1] {AWS} deposed=f2b5e499 arn=arn:b {hidden}"),
        format!(r#"module.m["é"].aws_sqs_queue.c["k"] {AWS} arn=arn:c {hidden}"#),
        format!(r#"module.m["é"].module.n.aws_sqs_queue.d {AWS} arn=arn:d {hidden}"#),
    ];
    for (json, format) in [
        (full_show(), StateFormat::ShowState),
        (full_plan(), StateFormat::ShowPlan),
    ] {
        let read = state(&json);
        assert_eq!(read.format, format);
        assert_eq!(describe_rows(&read), expected);
    }
}

#[test]
fn cached_state_yields_its_stack_name_and_recorded_identities() {
    let read = state(&full_inventory());
    assert_eq!(read.format, StateFormat::Inventory);
    assert_eq!(
        (read.serial, read.lineage.as_deref()),
        (Some(9), Some("xyz"))
    );
    assert_eq!(read.name.as_deref(), Some("live/net@blue"));
    let [bucket, queue, vpc] = read.rows.unpack_all() else {
        panic!("{:?}", read.rows)
    };

    assert_eq!(
        bucket.row.address.to_string(),
        r#"module.m["k"].aws_s3_bucket.b[0]"#
    );
    assert_eq!(bucket.row.deposed.as_deref(), Some("745ba0c6"));
    assert_eq!(&*bucket.row.provider, AWS);
    let identity = bucket
        .inventory_verdict
        .as_ref()
        .unwrap()
        .identity
        .as_ref()
        .unwrap();
    assert_eq!(&*identity.id, "arn:aws:s3:::b");
    assert_eq!(identity.realm.as_ref().unwrap().as_str(), "alice");
    assert_eq!(identity.origin, IdOrigin::Inventory);

    let verdict = queue.inventory_verdict.as_ref().unwrap();
    assert_eq!(
        verdict.identity.as_ref().unwrap_err(),
        &NoIdentity::UnanchoredArn("it names no resource".into())
    );
    assert!(verdict.looks_up.is_none());

    let verdict = vpc.inventory_verdict.as_ref().unwrap();
    assert_eq!(
        verdict.identity.as_ref().unwrap_err(),
        &NoIdentity::DataSource
    );
    let looks_up = verdict.looks_up.as_ref().unwrap();
    assert_eq!((&*looks_up.id, looks_up.realm.is_none()), ("arn:v", true));
}

#[test]
fn invalid_entries_of_a_cached_state_are_skipped() {
    // Changes some fields of the bucket's entry, which has an ID and a realm, and returns the
    // number of rows that are read. The entries `7` and `null` are always skipped.
    let rows_read = |changes: &[(&str, Value)]| {
        let mut entry = full_inventory()["resources"][0].take();
        for (key, value) in changes {
            entry[*key] = value.clone();
        }
        let inventory = json!({"version": 1, "resources": [7, null, entry]});
        state(&inventory).rows.len()
    };
    let (id, realm) = ("cloud_identity_id", "cloud_identity_realm");
    let no_arn = json!({"reason": "no-arn"});
    let looks_up = json!({"cloud_identity_id": "arn:v"});
    assert_eq!(rows_read(&[]), 1);
    // An entry may give a reason for having no identity instead.
    let without_identity = [
        (id, json!(null)),
        (realm, json!(null)),
        ("no_identity", no_arn.clone()),
    ];
    assert_eq!(rows_read(&without_identity), 1);
    let without_optional_fields = ["mode", "type", "provider"].map(|key| (key, json!(null)));
    assert_eq!(rows_read(&without_optional_fields), 1);
    for changes in [
        // The address is missing or invalid.
        &[("address", json!(null))][..],
        &[("address", json!("no address"))],
        &[("address", json!(["a_b.c"]))],
        // The mode or type contradicts the address.
        &[("mode", json!("data"))],
        &[("type", json!("aws_sqs_queue"))],
        // A field has the wrong JSON type.
        &[("provider", json!(5))],
        &[("deposed", json!(true))],
        // The ID or realm is invalid.
        &[(id, json!(null))],
        &[(id, json!(""))],
        &[(id, json!(5))],
        &[(realm, json!("two words"))],
        &[(realm, json!(5))],
        // The entry has both an identity and a reason for having none.
        &[("no_identity", no_arn.clone())],
        &[("no_identity", json!("no-arn"))],
        // Only a data source can look up an object.
        &[("looks_up", looks_up.clone())],
        // The realm is left without an ID.
        &[(id, json!(null)), ("no_identity", no_arn.clone())],
        // This release doesn't know the reason.
        &[
            (id, json!(null)),
            (realm, json!(null)),
            ("no_identity", json!({"reason": "of-a-later-version"})),
        ],
        // A managed resource claims to be a data source.
        &[
            (id, json!(null)),
            (realm, json!(null)),
            ("no_identity", json!({"reason": "data-source"})),
            ("looks_up", looks_up),
        ],
    ] {
        assert_eq!(rows_read(changes), 0, "{changes:?}");
    }
}

/// Serializes `json` with the keys of each object in random order.
fn shuffled(json: &Value, random: &mut Random) -> String {
    match json {
        Value::Object(map) => {
            let mut entries: Vec<_> = map
                .iter()
                .map(|(key, value)| format!("{}:{}", json!(key), shuffled(value, random)))
                .collect();
            for at in (1..entries.len()).rev() {
                entries.swap(at, random.below(at + 1));
            }
            format!("{{{}}}", entries.join(","))
        }
        Value::Array(list) => {
            let entries: Vec<_> = list.iter().map(|it| shuffled(it, random)).collect();
            format!("[{}]", entries.join(","))
        }
        scalar => scalar.to_string(),
    }
}

#[test]
fn the_order_of_json_keys_does_not_matter() {
    let mut random = Random(4);
    for json in all_formats() {
        let expected = format!("{:?}", state(&json));
        for _ in 0..100 {
            let text = shuffled(&json, &mut random);
            assert_eq!(format!("{:?}", read(text.as_bytes()).unwrap()), expected);
        }
    }
}

#[test]
fn last_duplicate_json_key_wins() {
    // Keys are repeated at every level, from `version` down to the identity tag.
    let json = formatdoc! {r#"
        {{"version": 1, "resources": [{{}}], "resources": [{{
            "mode": "data", "mode": "managed", "type": "x", "type": "a_b", "name": "c",
            "instances": 5, "instances": [{{
                "index_key": true, "index_key": 1,
                "attributes": {{"arn": "x", "arn": "y", "tags": {{"{REALM_TAG}": "a"}},
                    "tags": {{"{IDENTITY_TAG}": "a", "{IDENTITY_TAG}": null, "{REALM_TAG}": "b"}}}}
            }}]
        }}], "serial": 1, "serial": 2, "version": 4}}"#};
    let read = read(json.as_bytes()).unwrap();
    assert_eq!(read.serial, Some(2));
    assert_eq!(
        describe_rows(&read),
        [r#"a_b.c[1]  arn=y tags=None Some("b")"#]
    );
}

#[test]
fn provider_source_is_extracted_from_the_provider_address() {
    for (provider, source) in [
        (r#"provider["registry.terraform.io/hashicorp/aws"]"#, AWS),
        (
            r#"provider["registry.terraform.io/hashicorp/aws"].west"#,
            AWS,
        ),
        (
            r#"module.a.module.b.provider["registry.terraform.io/hashicorp/aws"].west"#,
            AWS,
        ),
        (
            r#"provider["registry.terraform.io/hashicorp/aws"].by_region["eu"]"#,
            AWS,
        ),
        (
            r#"provider["registry.terraform.io/-/aws"]"#,
            "registry.terraform.io/-/aws",
        ),
        // Legacy and malformed addresses are kept as they are.
        ("provider.aws", "provider.aws"),
        ("module.a.provider.aws.west", "module.a.provider.aws.west"),
        ("provider. null", "provider. null"),
        (r#"provider["unclosed"#, r#"provider["unclosed"#),
        ("", ""),
    ] {
        let mut resource = bucket(json!({}));
        resource["provider"] = json!(provider);
        let read = state(&v4(json!([resource])));
        assert_eq!(
            &*read.rows.unpack_all()[0].row.provider,
            source,
            "{provider}"
        );
        // An instance's provider overrides the resource's.
        let mut resource = bucket(json!({"provider": provider}));
        resource["provider"] = json!("provider.other");
        let read = state(&v4(json!([resource])));
        assert_eq!(
            &*read.rows.unpack_all()[0].row.provider,
            source,
            "{provider}"
        );
    }
}

/// Each case is an `index_key` in JSON and the resulting address, or `None` if the instance is
/// skipped.
#[test]
fn index_key_must_be_null_an_integer_or_a_string() {
    for (key, address) in [
        ("null", Some("aws_s3_bucket.b")),
        ("0", Some("aws_s3_bucket.b[0]")),
        ("3.0", Some("aws_s3_bucket.b[3]")),
        ("1e1", Some("aws_s3_bucket.b[10]")),
        (r#""0""#, Some(r#"aws_s3_bucket.b["0"]"#)),
        (r#""""#, Some(r#"aws_s3_bucket.b[""]"#)),
        (r#""a\"b\u00e9""#, Some(r#"aws_s3_bucket.b["a\"bé"]"#)),
        // Fractions, integers that are too large, and other types.
        ("1.5", None),
        ("1e300", None),
        ("18446744073709551615", None),
        ("true", None),
        (r#"["a"]"#, None),
        (r#"{"a": 1}"#, None),
    ] {
        let json = v4(json!([bucket(json!({"index_key": "KEY"}))])).to_string();
        let read = read(json.replace("\"KEY\"", key).as_bytes()).unwrap();
        let found = read
            .rows
            .unpack_all()
            .first()
            .map(|it| it.row.address.to_string());
        assert_eq!(found.as_deref(), address, "{key}");
    }
}

/// Each case is the value of `tags`, and the identity tag and realm tag that are read from it, or
/// `None` if the value isn't a map.
#[test]
fn tags_are_read_only_from_a_map_with_primitive_values() {
    for (tags, expected) in [
        (json!({}), Some((None, None))),
        (
            json!({"Name": "x", "gantrycd:other": "y"}),
            Some((None, None)),
        ),
        (
            json!({IDENTITY_TAG: "i", REALM_TAG: ""}),
            Some((Some("i"), Some(""))),
        ),
        (
            json!({IDENTITY_TAG: "null", REALM_TAG: null}),
            Some((Some("null"), None)),
        ),
        // Numbers and booleans become strings, but collections are ignored.
        (
            json!({IDENTITY_TAG: 12, REALM_TAG: true}),
            Some((Some("12"), Some("true"))),
        ),
        (
            json!({IDENTITY_TAG: -1.5, REALM_TAG: false}),
            Some((Some("-1.5"), Some("false"))),
        ),
        (
            json!({IDENTITY_TAG: ["i"], REALM_TAG: {"a": "b"}}),
            Some((None, None)),
        ),
        (json!(null), None),
        (json!([{"key": IDENTITY_TAG, "value": "i"}]), None),
        (json!("i"), None),
        (json!(true), None),
    ] {
        let record = row(json!({"attributes": {"tags": tags, "tags_all": tags}}));
        let attributes = record.row.attributes;
        for found in [attributes.tags, attributes.tags_all] {
            let found = found.as_ref();
            let found = found.map(|it| (it.identity.as_deref(), it.realm.as_deref()));
            assert_eq!(found, expected, "{tags}");
        }
    }
}

/// A null shows that the provider writes out unset attributes, so any that are missing aren't in
/// its schema. Each case is the attributes of an instance, and whether they prove this.
#[test]
fn null_attribute_shows_that_the_provider_wrote_out_every_attribute() {
    for (attributes, complete) in [
        // Nulls prove nothing if the tags are null too.
        (
            json!({"arn": null, "catalog_id": null, "tags": null, "tags_all": null}),
            false,
        ),
        // Only a null at the top level matters.
        (
            json!({"arn": "a", "policy": "null", "grant": [null], "x": {"y": null}}),
            false,
        ),
        (json!({"a": 1, "b": null}), true),
        (json!({"a": null, "b": 1, "c": null}), true),
        (json!({}), false),
        (json!(null), false),
    ] {
        let record = row(json!({"attributes": attributes}));
        assert_eq!(record.row.attributes.is_complete, complete, "{attributes}");
    }
}

/// `attributes_flat` is Terraform's legacy format, with keys such as `tags.Name`.
#[test]
fn attributes_flat_is_read_only_if_attributes_is_missing() {
    let flat = json!({
        "id": "x", "arn": "arn:flat", "catalog_id": "1", "tags.%": "2", "tags.Name": "x",
        format!("tags.{IDENTITY_TAG}"): "i", "triggers.#": "0",
    });
    let expected = r#"arn=arn:flat tags=Some("i") None"#;
    for instance in [
        json!({"attributes_flat": flat}),
        json!({"attributes": null, "attributes_flat": flat}),
    ] {
        assert_eq!(
            describe_row(&row(instance)),
            format!("aws_s3_bucket.b {AWS} {expected}")
        );
    }
    let both = row(json!({"attributes_flat": flat, "attributes": {"arn": "arn:nested"}}));
    assert_eq!(
        describe_row(&both),
        format!("aws_s3_bucket.b {AWS} arn=arn:nested")
    );
    // `tags.#` is the length of a list of blocks, so these tags aren't a map.
    let blocks = row(json!({"attributes_flat": {"tags.#": "1", "tags.0.key": "k"}}));
    assert_eq!(describe_row(&blocks), format!("aws_s3_bucket.b {AWS}"));
    // Sensitive paths apply to this format too.
    let sensitive = json!([[{"type": "get_attr", "value": "arn"}]]);
    let marked = row(json!({"attributes_flat": flat, "sensitive_attributes": sensitive}));
    assert_eq!(marked.row.attributes.arn.as_deref(), Some(SENSITIVE));
}

/// Lists which of these were redacted as sensitive: `arn`, `catalog` (for `catalog_id`), `identity`
/// and `realm` (in `tags`), and `all-identity` and `all-realm` (in `tags_all`).
fn redacted_fields(record: &RecordedRow) -> String {
    let attributes = &record.row.attributes;
    let (tags, all) = (&attributes.tags, &attributes.tags_all);
    let (tags, all) = (tags.as_ref().unwrap(), all.as_ref().unwrap());
    [
        ("arn", attributes.arn.as_deref()),
        (
            "catalog",
            attributes.text("catalog_id").map(|it| it.as_str()),
        ),
        ("identity", tags.identity.as_deref()),
        ("realm", tags.realm.as_deref()),
        ("all-identity", all.identity.as_deref()),
        ("all-realm", all.realm.as_deref()),
    ]
    .into_iter()
    .filter(|(_, value)| *value == Some(SENSITIVE))
    .map(|(name, _)| name)
    .collect::<Vec<_>>()
    .join(" ")
}

/// A resource type whose `catalog_id` we keep.
const CATALOG_TYPE: &str = "aws_glue_connection";

const ALL_TAGS: &str = "identity realm all-identity all-realm";
const EVERYTHING: &str = "arn catalog identity realm all-identity all-realm";

/// Returns attributes that set every field checked by [`redacted_fields`].
fn redactable_attributes() -> Value {
    let tags = json!({IDENTITY_TAG: "i", REALM_TAG: "r"});
    json!({"arn": "a", "catalog_id": "c", "tags": tags, "tags_all": tags})
}

/// Each case is the value of `sensitive_attributes`, which is a list of paths made of steps, and
/// the expected [`redacted_fields`]. Marking a tag in `tags` also redacts its copy in `tags_all`.
#[test]
fn values_under_a_sensitive_path_in_a_state_file_are_redacted() {
    // A step selects an attribute or an index. An index is written either raw or with its type.
    let attr = |name: &str| json!({"type": "get_attr", "value": name});
    let raw = |name: &str| json!({"type": "index", "value": name});
    let typed = |name: &str| json!({"type": "index", "value": {"value": name, "type": "string"}});
    let number = json!({"type": "index", "value": {"value": 0, "type": "number"}});
    for (paths, expected) in [
        (json!(null), ""),
        (json!([]), ""),
        (json!([[attr("arn")]]), "arn"),
        (json!([[attr("catalog_id")], [attr("arn")]]), "arn catalog"),
        (json!([[attr("tags")]]), ALL_TAGS),
        (json!([[attr("tags_all")]]), "all-identity all-realm"),
        (
            json!([[attr("tags"), raw(IDENTITY_TAG)]]),
            "identity all-identity",
        ),
        (json!([[attr("tags"), typed(REALM_TAG)]]), "realm all-realm"),
        (json!([[attr("tags_all"), attr(REALM_TAG)]]), "all-realm"),
        (
            json!([[attr("tags_all"), typed(IDENTITY_TAG)]]),
            "all-identity",
        ),
        (
            json!([[raw("tags"), raw(IDENTITY_TAG), raw("x")]]),
            "identity all-identity",
        ),
        (json!([[attr("tags"), raw("Name")], [attr("policy")]]), ""),
        (json!([[attr("grant"), number, attr("arn")]]), ""),
        (json!([[attr("arn"), number]]), "arn"),
        // If part of a path is invalid, everything below its valid prefix is redacted.
        (json!([[attr("tags"), number]]), ALL_TAGS),
        (json!([[attr("tags"), {"type": "splat"}]]), ALL_TAGS),
        (json!([[attr("tags"), null]]), ALL_TAGS),
        (json!([[]]), EVERYTHING),
        (json!([null]), EVERYTHING),
        (json!(["tags"]), EVERYTHING),
        (json!([[{"type": "splat", "value": "tags"}]]), EVERYTHING),
        (json!([[{"value": "tags"}]]), EVERYTHING),
        (json!([[{"type": "get_attr"}]]), EVERYTHING),
        (json!([["tags"]]), EVERYTHING),
        (json!({"tags": true}), EVERYTHING),
        (json!("tags"), EVERYTHING),
        (json!(true), EVERYTHING),
    ] {
        let instance =
            json!({"attributes": redactable_attributes(), "sensitive_attributes": paths});
        let mut resource = bucket(instance);
        resource["type"] = json!(CATALOG_TYPE);
        let read = state(&v4(json!([resource])));
        assert_eq!(
            redacted_fields(&read.rows.unpack_all()[0]),
            expected,
            "{paths}"
        );
    }
}

/// Each case is the value of `sensitive_values`, in which `true` marks a value, and the expected
/// [`redacted_fields`].
#[test]
fn values_marked_sensitive_in_show_json_are_redacted() {
    for (marks, expected) in [
        (json!(null), ""),
        (json!({}), ""),
        (json!(false), ""),
        (json!({"arn": true}), "arn"),
        (
            json!({"arn": false, "catalog_id": true, "policy": true}),
            "catalog",
        ),
        (json!({"tags": true}), ALL_TAGS),
        (json!({"tags": {}, "tags_all": {}}), ""),
        (
            json!({"tags": {IDENTITY_TAG: true, "Name": true}}),
            "identity all-identity",
        ),
        (
            json!({"tags_all": {REALM_TAG: true, IDENTITY_TAG: false}}),
            "all-realm",
        ),
        (json!({"tags": false, "tags_all": null}), ""),
        // If part of a path is invalid, everything below its valid prefix is redacted.
        (
            json!({"tags": {IDENTITY_TAG: {}}, "arn": [true]}),
            "arn identity all-identity",
        ),
        (json!({"tags": [{}], "tags_all": "yes"}), ALL_TAGS),
        (json!(true), EVERYTHING),
        (json!([]), EVERYTHING),
        (json!("yes"), EVERYTHING),
    ] {
        let read = state(&show(json!({
            "mode": "managed", "type": CATALOG_TYPE, "name": "c",
            "values": redactable_attributes(), "sensitive_values": marks,
        })));
        assert_eq!(
            redacted_fields(&read.rows.unpack_all()[0]),
            expected,
            "{marks}"
        );
    }
    let unmarked = state(&show(json!({
        "mode": "data", "type": "a_b", "name": "c", "values": redactable_attributes(),
    })));
    assert_eq!(redacted_fields(&unmarked.rows.unpack_all()[0]), "");
}

#[test]
fn invalid_resources_and_modules_are_skipped_and_the_rest_is_read() {
    let good = bucket(json!({}));
    let with = |key: &str, value: Value| {
        let mut resource = good.clone();
        resource[key] = value;
        resource
    };
    // Only `{}` is a valid instance.
    let instances = json!([7, null, {}, [], {"index_key": {}}, {"deposed": 5}]);
    let read = state(&v4(json!([
        null,
        "resource",
        [{}],
        {},
        with("type", json!(5)),
        with("type", json!("")),
        with("name", json!(null)),
        with("mode", json!("ephemeral")),
        with("mode", json!(null)),
        with("module", json!("no module")),
        with("module", json!({"a": [1e300]})),
        with("instances", json!({"a": {}})),
        with("instances", json!([])),
        // Only these two yield a row. An invalid provider is read as an empty one.
        with("instances", instances),
        with("provider", json!(5)),
    ])));
    let expected = [
        format!("aws_s3_bucket.b {AWS}"),
        "aws_s3_bucket.b ".to_owned(),
    ];
    assert_eq!(describe_rows(&read), expected);

    // In `show -json`, a module with an invalid address is skipped, but its children are still
    // read.
    let broken = json!({"mode": "managed", "type": 5, "name": "c"});
    let good = json!({"mode": "managed", "type": "a_b", "name": "c", "values": []});
    let read = state(&json!({"format_version": "0.1", "values": {"root_module": {
        "resources": [broken, null, good],
        "child_modules": [
            5,
            {"address": "nonsense", "resources": [good], "child_modules": [
                {"address": "module.a", "resources": [broken, good]},
            ]},
            {"address": 5, "resources": [good]},
        ],
    }}}));
    assert_eq!(describe_rows(&read), ["a_b.c ", "module.a.a_b.c "]);
}

#[test]
fn file_without_resources_is_read_as_empty_state() {
    for (json, format) in [
        (json!({"version": 4}), StateFormat::StateV4),
        (
            json!({"version": 4, "resources": null}),
            StateFormat::StateV4,
        ),
        (
            json!({"version": 4, "resources": [{"mode": "managed", "type": "a_b", "name": "c"}]}),
            StateFormat::StateV4,
        ),
        (json!({"format_version": "1.0"}), StateFormat::ShowState),
        (
            json!({"format_version": "0.1", "values": {}}),
            StateFormat::ShowState,
        ),
        (
            json!({"format_version": "1.0", "values": {"root_module": {}}}),
            StateFormat::ShowState,
        ),
        (
            json!({"format_version": "1.2", "planned_values": full_show()["values"]}),
            StateFormat::ShowPlan,
        ),
        (
            json!({"format_version": "1.2", "resource_changes": [], "prior_state": null}),
            StateFormat::ShowPlan,
        ),
        (
            json!({"format_version": "1.2", "prior_state": {"format_version": "1.0"}}),
            StateFormat::ShowPlan,
        ),
        (
            json!({"version": 1, "resources": []}),
            StateFormat::Inventory,
        ),
    ] {
        let read = state(&json);
        assert_eq!((read.format, read.rows.len()), (format, 0), "{json}");
    }
}

/// An endless stream must not be read to its end.
#[test]
fn a_stream_is_refused_at_its_first_syntax_error() {
    // Returns the error for a stream that begins with `start` and then repeats one byte forever.
    let refused =
        |start: &str, forever: u8| match read_stream(start.as_bytes().chain(io::repeat(forever))) {
            Err(ReadError::FileFault(problem)) => problem.to_string(),
            other => panic!("{other:?}"),
        };
    for (start, forever, expected) in [
        ("", 0, "a state file must start with `{`"),
        ("", b'x', "a state file must start with `{`"),
        (r#"{"serial": "#, b'x', "expected value at line 1 column 12"),
        (
            r#"{"serial": tr"#,
            b'x',
            "expected ident at line 1 column 14",
        ),
        (
            r#"{"serial": 1"#,
            b'x',
            "expected `,` or `}` at line 1 column 13",
        ),
    ] {
        assert_eq!(
            refused(start, forever),
            format!("invalid JSON: {expected}"),
            "{start}"
        );
    }
}

#[test]
fn unsupported_or_invalid_state_files_have_a_clear_error() {
    let not_a_state = FileFault::NotAState.to_string();
    let (malformed, not_an_object) = (
        FileFault::Malformed.to_string(),
        "invalid JSON: a state file must start with `{`",
    );
    for (json, expected) in [
        // Old Terraform state has `modules`, so a low version with `resources` must be our cached
        // state.
        (
            json!({"version": 2, "modules": []}),
            "state format 2 is too old: run `terraform apply -refresh-only` once to upgrade it",
        ),
        (
            json!({"version": 2, "resources": []}),
            "cached state format 2 is too new for this version: update gantrycd-ls",
        ),
        (
            json!({"version": 5, "resources": []}),
            "state format 5 is too new for this version: update gantrycd-ls",
        ),
        (
            json!({"format_version": "2.0", "values": {}}),
            "`show -json` format 2 is too new for this version: update gantrycd-ls",
        ),
        (
            json!({"serial": 1, "lineage": "l", "meta": {}, "encrypted_data": "x", "encryption_version": "v0"}),
            "the state is encrypted: pipe `tofu show -json` into `gantrycd-ls import-state STACK -`",
        ),
        // JSON that isn't state, or whose fields have the wrong type.
        (json!({"version": 1}), &not_a_state),
        (json!({"version": 1, "stacks": []}), &not_a_state),
        (json!({"version": 0, "resources": []}), &not_a_state),
        (json!({"version": "4", "resources": []}), &not_a_state),
        (json!({"version": -4}), &not_a_state),
        (json!({"version": 4, "resources": {}}), &malformed),
        (json!({"format_version": "x", "values": {}}), &not_a_state),
        (json!({"format_version": 1, "values": {}}), &not_a_state),
        (json!({"format_version": "1.0", "values": []}), &malformed),
        (
            json!({"format_version": "1.0", "values": {"root_module": {"resources": {}}}}),
            &malformed,
        ),
        (
            json!({"format_version": "1.0", "prior_state": 5}),
            &malformed,
        ),
        // The JSON output of other Terraform commands.
        (
            json!({"format_version": "1.0", "provider_schemas": {}}),
            &not_a_state,
        ),
        (
            json!({"format_version": "1.0", "valid": true, "error_count": 0, "diagnostics": []}),
            &not_a_state,
        ),
        (
            json!({"format_version": "1.0", "function_signatures": {}}),
            &not_a_state,
        ),
        (
            json!({"format_version": "1.0", "modules": []}),
            &not_a_state,
        ),
        (json!({"name": "package", "version": "1.2.3"}), &not_a_state),
        (json!({}), &not_a_state),
        (json!([]), not_an_object),
        (json!("text"), not_an_object),
        (json!(4), not_an_object),
    ] {
        assert_eq!(read_error(json.to_string()), expected, "{json}");
    }
    // Files that aren't valid JSON.
    for (text, expected) in [
        (
            "{\"version\": 4,\n  \"resources\": [}",
            "invalid JSON: expected value at line 2 column 17",
        ),
        (
            "<<<<<<< HEAD\n",
            "invalid JSON: a state file must start with `{`",
        ),
        (
            "{\"version\": 4}\n{\"version\": 4}",
            "invalid JSON: there is more text after the end of the JSON object",
        ),
        (
            "\u{feff}{\"version\" 4}",
            "invalid JSON: expected `:` at line 1 column 12",
        ),
        (
            r#"{"version": 4"#,
            "the file is truncated, so its JSON is incomplete",
        ),
        (
            "# a comment",
            "invalid JSON: a state file must start with `{`",
        ),
        (
            "\u{feff}version https://git-lfs.github.com/spec/v1\noid sha256:0\n",
            "the file is only a Git LFS pointer: run `git lfs pull`",
        ),
    ] {
        assert_eq!(read_error(text), expected, "{text}");
    }
    for empty in ["", " ", "\r\n\t \n", "\u{feff}", "\u{feff}\n"] {
        assert_eq!(read(empty.as_bytes()).unwrap_err(), ReadError::Empty);
    }
}

#[test]
fn a_byte_order_mark_and_windows_line_ends_are_ignored() {
    let pretty = serde_json::to_string_pretty(&full_v4()).unwrap();
    let expected = describe_rows(&read(pretty.as_bytes()).unwrap());
    for text in [
        format!("\u{feff}{pretty}"),
        pretty.replace('\n', "\r\n"),
        format!("\u{feff}\r\n{}\r\n", pretty.replace('\n', "\r\n")),
    ] {
        assert_eq!(describe_rows(&read(text.as_bytes()).unwrap()), expected);
    }
    for file in ["bom", "crlf"] {
        let read = read(&case_file(&format!(
            "small/encodings/{file}/terraform.tfstate"
        )))
        .unwrap();
        assert_eq!(read.rows.len(), 1, "{file}");
    }
}

#[test]
fn file_cut_off_at_any_byte_is_reported_as_truncated() {
    for json in all_formats() {
        let text = serde_json::to_string_pretty(&json).unwrap();
        for end in 0..text.len() {
            match read(&text.as_bytes()[..end]) {
                Err(ReadError::Empty) => assert_eq!(end, 0),
                Err(ReadError::FileFault(problem)) => {
                    assert_eq!(problem, FileFault::Truncated, "{end}")
                }
                Ok(state) => panic!("{end}: {state:?}"),
            }
        }
    }
}

#[test]
fn deeply_nested_json_does_not_overflow_the_stack() {
    // Each template below has `DEEP` where the nested value goes.
    let nest = |text: &str, deep: &str| text.replace("DEEP", deep);
    let (lists, objects) = (
        format!("{}{}", "[".repeat(200_000), "]".repeat(200_000)),
        format!("{}1{}", r#"{"a":"#.repeat(200_000), "}".repeat(200_000)),
    );
    let modules = format!(
        "{}{{}}{}",
        r#"{"child_modules":["#.repeat(100_000),
        "]}".repeat(100_000)
    );
    let attributes = indoc! {r#"
        {"version":4,"resources":[{"mode":"managed","type":"a_b","name":"c",
            "instances":[{"attributes":{"policy":DEEP,"arn":"x"}}]}]}"#};
    for deep in [&lists, &objects] {
        // An attribute that we don't keep is skipped at any depth.
        let read = read(nest(attributes, deep).as_bytes()).unwrap();
        assert_eq!(describe_rows(&read), ["a_b.c  arn=x"]);
        // On its own, the value is rejected as not being a state. In the other positions, any
        // result will do as long as nothing crashes.
        assert!(read_error(deep).contains("a state"));
        for text in [
            r#"{"version":DEEP}"#,
            r#"{"version":4,"resources":DEEP}"#,
            r#"{"version":4,"resources":[{"instances":[{"attributes":{"tags":DEEP}}]}]}"#,
            r#"{"version":4,"resources":[{"instances":[{"sensitive_attributes":DEEP}]}]}"#,
        ] {
            let _ = read_debug(nest(text, deep).as_bytes());
        }
    }
    let deep = nest(
        r#"{"format_version":"1.0","values":{"root_module":DEEP}}"#,
        &modules,
    );
    assert!(read_error(deep).starts_with("invalid JSON: recursion limit exceeded"));
}

/// Reads a file, and returns the debug output of the resulting state or error.
fn read_debug(bytes: &[u8]) -> String {
    match read(bytes) {
        Ok(state) => format!("{state:?} {:?}", describe_rows(&state)),
        Err(ReadError::FileFault(problem)) => format!("{problem:?} {problem}"),
        Err(ReadError::Empty) => "empty".to_owned(),
    }
}

/// The secret is put wherever a file can hold text, even in keys. The fields that we would normally
/// keep are marked sensitive.
#[test]
fn secrets_appear_in_neither_the_parsed_state_nor_errors() {
    let secret = "hunter2";
    let tags = json!({"Name": secret, secret: "x", IDENTITY_TAG: secret, REALM_TAG: secret});
    let attributes = json!({
        "arn": secret, "catalog_id": secret, "password": secret, secret: "x",
        "blocks": [{"arn": secret, "tags": {IDENTITY_TAG: secret}}],
        "tags": tags, "tags_all": tags,
    });
    let path = |name: &str| json!([{"type": "get_attr", "value": name}]);
    let mut state = json!({
        "version": 4, "outputs": {"o": {"value": {secret: secret}}}, secret: secret,
        "resources": [bucket(json!({
            "attributes": attributes, "private": secret, "dependencies": [secret],
            "sensitive_attributes":
                [path("arn"), path("catalog_id"), path("tags"), path("tags_all")],
        }))],
        "check_results": [{"failure_messages": [secret]}],
    });
    state["resources"][0]["type"] = json!(CATALOG_TYPE);
    let shown = json!({
        "format_version": "1.0", secret: secret,
        "values": {"outputs": {"o": {"value": secret}}, "root_module": {"resources": [{
            "address": secret, "mode": "managed", "type": CATALOG_TYPE, "name": "c", "values": attributes,
            "sensitive_values": {"arn": true, "catalog_id": true, "tags": true, "tags_all": true},
        }]}},
    });
    for json in [&state, &shown] {
        let text = json.to_string();
        let read = read(text.as_bytes()).unwrap();
        assert_eq!(redacted_fields(&read.rows.unpack_all()[0]), EVERYTHING);
        assert!(!read_debug(text.as_bytes()).contains(secret));
        // The error for a corrupted file must not quote the secret either.
        for at in 0..text.len() {
            for broken in [
                text.as_bytes()[..at].to_vec(),
                [&text.as_bytes()[..at], b"\x01", &text.as_bytes()[at..]].concat(),
                [&text.as_bytes()[..at], b"\"", &text.as_bytes()[at..]].concat(),
                [&text.as_bytes()[..at], b"\\", &text.as_bytes()[at..]].concat(),
                [&text.as_bytes()[..at], b"]", &text.as_bytes()[at..]].concat(),
            ] {
                if let Err(error) = gantrycd_inputs::state::read(&broken) {
                    assert!(!format!("{error:?}").contains(secret), "{error:?}");
                }
            }
        }
    }
    // Nor may the error for a top-level key with a value of the wrong type.
    for key in [
        "version",
        "format_version",
        "resources",
        "values",
        "prior_state",
        "modules",
    ] {
        for value in [json!(secret), json!([secret]), json!({secret: secret})] {
            for json in [
                json!({key: value}),
                json!({"version": 4, "format_version": "1.0", key: value}),
            ] {
                assert!(
                    !read_debug(json.to_string().as_bytes()).contains(secret),
                    "{json}"
                );
            }
        }
    }
}

#[test]
fn damaged_files_do_not_panic() {
    let mut random = Random(20);
    let bytes = [
        b'"', b'\\', b'{', b'}', b'[', b']', b',', b':', b'0', b'-', b'e', b'n', 0, 0xff, 0xc3,
    ];
    for json in all_formats() {
        let text = serde_json::to_string_pretty(&json).unwrap();
        // `full_or` picks the larger count when the slow tests are enabled. Each round replaces,
        // deletes or inserts up to four bytes.
        for _ in 0..full_or(4_000, 200) {
            let mut damaged = text.clone().into_bytes();
            for _ in 0..=random.below(4) {
                let at = random.below(damaged.len());
                match random.below(3) {
                    0 => damaged[at] = bytes[random.below(bytes.len())],
                    1 => drop(damaged.remove(at)),
                    _ => damaged.insert(at, bytes[random.below(bytes.len())]),
                }
            }
            let _ = read_debug(&damaged);
        }
    }
}

/// A reader that returns a random number of bytes at a time, up to `most`.
struct Trickle<'a> {
    bytes: &'a [u8],
    random: Random,
    most: usize,
}

impl Read for Trickle<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let most = 1 + self.random.below(self.most);
        let end = most.min(buffer.len());
        self.bytes.read(&mut buffer[..end])
    }
}

#[test]
fn streamed_state_is_parsed_the_same_for_any_chunk_size() {
    for json in all_formats() {
        for text in [
            json.to_string(),
            serde_json::to_string_pretty(&json).unwrap(),
        ] {
            let expected = read(text.as_bytes()).unwrap();
            if expected.format == StateFormat::Inventory {
                continue; // Cached state can't be read from a stream.
            }
            for most in [1, 2, 7, 63, 64, 65, 200] {
                let stream = Trickle {
                    bytes: text.as_bytes(),
                    random: Random(most as u64),
                    most,
                };
                assert_eq!(
                    describe_rows(&read_stream(stream).unwrap()),
                    describe_rows(&expected)
                );
            }
        }
    }
}

#[test]
fn very_long_strings_are_read_intact() {
    let long = "a\"\\é".repeat(20_000);
    let arn = format!("arn:{long}");
    // The padding shifts the long strings to different offsets in the file.
    for padding in [0, 1, 31, 63] {
        let tags = json!({"Name": long, IDENTITY_TAG: arn});
        let attributes = json!({
            "a": "x".repeat(padding), "arn": arn, "policy": long, "tags": tags, long.clone(): null,
        });
        let text = v4(json!([bucket(json!({"attributes": attributes}))])).to_string();
        let read = read(text.as_bytes()).unwrap();
        let attributes = &read.rows.unpack_all()[0].row.attributes;
        assert_eq!(attributes.arn.as_deref(), Some(&*arn));
        let tags = attributes.tags.as_ref().unwrap();
        assert_eq!(tags.identity.as_deref(), Some(&*arn));
        // The null under the long key was seen too.
        assert!(attributes.is_complete);
        // Cut the file off in the middle of a long string.
        let end = text.len() - arn.len();
        assert_eq!(
            read_error(&text.as_bytes()[..end]),
            FileFault::Truncated.to_string()
        );
    }
}

/// A value of the wrong type must not stop the parser, because its error would quote the value.
#[test]
#[ignore = "slow"]
fn reader_agrees_with_serde_json_on_which_corrupted_files_are_invalid() {
    let mut random = Random(4);
    let bytes = b"\"{}[],:0-e.+n tx\n\t\x01\x0c";
    for json in all_formats() {
        let text = serde_json::to_string_pretty(&json).unwrap();
        for _ in 0..full_or(4_000, 200) {
            let mut damaged = text.clone().into_bytes();
            let at = random.below(damaged.len());
            match random.below(3) {
                0 => damaged[at] = bytes[random.below(bytes.len())],
                1 => drop(damaged.remove(at)),
                _ => damaged.insert(at, bytes[random.below(bytes.len())]),
            }
            if std::str::from_utf8(&damaged).is_err() {
                continue; // We don't validate UTF-8 in the values that we skip.
            }
            let expected = serde_json::from_slice::<Value>(&damaged).err();
            // Both sides are `None` for valid JSON, and otherwise say whether the file is
            // truncated.
            let is_truncated = match read(&damaged) {
                Err(ReadError::FileFault(FileFault::NotJson(_))) => Some(false),
                Err(ReadError::FileFault(FileFault::Truncated)) => Some(true),
                _ => None,
            };
            let damaged = String::from_utf8_lossy(&damaged);
            assert_eq!(
                is_truncated,
                expected.map(|it| it.is_eof()),
                "{at} {damaged}"
            );
        }
    }
}

#[test]
fn the_error_of_an_interrupted_stream_is_reported() {
    struct Broken(Cursor<Vec<u8>>);

    impl Read for Broken {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            match self.0.read(buffer)? {
                0 => Err(io::Error::other("the disk is gone")),
                read => Ok(read),
            }
        }
    }

    let file = v4(json!([bucket(json!({}))])).to_string().into_bytes();
    // The stream fails partway through the JSON.
    let error = read_stream(Broken(Cursor::new(file[..90].to_vec()))).unwrap_err();
    let ReadError::FileFault(problem) = error else {
        panic!("{error:?}");
    };
    assert_eq!(problem.to_string(), "the disk is gone");
}
