//! The real provider imports each object by the id of its template, and does not replace it.
//!
//! Stack `a` creates the objects. Stack `b` has the same blocks, and imports them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use gantrycd_ls::identity::ImportRefusal;
use gantrycd_ls::inputs::state;
use regex::Regex;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};

use crate::real_provider::cloud::{self, Cloud};
use crate::real_provider::{aws_types, items, read_state, text};
use crate::support::example::Example;
use crate::support::programs::Tool;
use crate::support::terraform;

const RECORDING: &str = "import_ids";
const REGION: &str = "eu-west-1";
const PROVIDER: &str = concat!(
    include_str!("overlaps/provider.tf"),
    "locals {\n  n = 1\n}\n"
);
const COMMON_BASE: &str = include_str!("overlaps/common/base.tf");
const OWN_RESOURCES: &str = include_str!("imports/resources.tf");

/// The configurations of other recordings. A type is imported from the first one that has it.
const SHARED_BATCHES: [(&str, &[&str]); 3] = [
    (
        "common",
        &[
            PROVIDER,
            COMMON_BASE,
            include_str!("overlaps/common/slots.tf"),
        ],
    ),
    ("arns", &[include_str!("arn_forms.tf")]),
    (
        "rare",
        &[
            PROVIDER,
            include_str!("overlaps/rare/base.tf"),
            include_str!("overlaps/rare/slots.tf"),
        ],
    ),
];

/// Their shared blocks are refused, or moto returns other arguments than they have.
const ONLY_IN_OWN_RESOURCES: [&str; 4] = [
    "aws_acm_certificate",
    "aws_backup_vault_lock_configuration",
    "aws_ecs_service",
    "aws_eks_node_group",
];

/// A longer value is a document, and no part of an id.
const MAX_VALUE_BYTES: usize = 200;

#[derive(Serialize, Deserialize)]
struct ConfirmedImport {
    resource_type: String,
    id: String,
    /// The short attributes in the state of `a`.
    attributes: Map<String, Json>,
}

/// By batch and address.
type Imports = BTreeMap<String, ConfirmedImport>;

#[test]
#[ignore = "takes several minutes"]
fn record_the_imports() {
    assert!(cloud::can_test("confirmation of import ids"));
    let mut types = types_with_evidence(true);
    let own = [PROVIDER, COMMON_BASE, OWN_RESOURCES].concat();
    let mut batches = vec![("own", own, find_blocks(OWN_RESOURCES, &types))];
    types.retain(|name| !ONLY_IN_OWN_RESOURCES.contains(&&**name));
    for (name, files) in SHARED_BATCHES {
        let configuration = files.concat();
        let blocks = find_blocks(&configuration, &types);
        types.retain(|name| !configuration.contains(&format!("resource \"{name}\"")));
        batches.push((name, configuration, blocks));
    }
    // The provider mostly sleeps, so the batches run at the same time.
    let imports: Imports = std::thread::scope(|scope| {
        let runs = Vec::from_iter(batches.iter().map(|(name, configuration, blocks)| {
            scope.spawn(|| import_batch(name, configuration, blocks))
        }));
        runs.into_iter()
            .flat_map(|run| run.join().unwrap())
            .collect()
    });
    // Two runs are never equal, because AWS chooses random ids.
    if std::env::var_os("GANTRYCD_REGENERATE").is_some() {
        terraform::write_recorded(RECORDING, &imports);
    }
}

/// The addresses of the resources with these types.
fn find_blocks(configuration: &str, types: &BTreeSet<String>) -> Vec<String> {
    let header = Regex::new(r#"(?m)^resource "(\w+)" "(\w+)""#).unwrap();
    let headers = header.captures_iter(configuration);
    let headers = headers.filter(|header| types.contains(&header[1]));
    headers
        .map(|header| format!("{}.{}", &header[1], &header[2]))
        .collect()
}

fn import_batch(batch: &str, configuration: &str, blocks: &[String]) -> Imports {
    let (cloud, workspace) = (Cloud::start(Tool::Terraform), Example::empty());
    let targets = Vec::from_iter(blocks.iter().map(|block| format!("-target={block}")));
    let targets = Vec::from_iter(targets.iter().map(String::as_str));
    workspace.write("a/main.tf", configuration);
    cloud.run(
        &workspace.path("a"),
        &[&["apply", "-auto-approve"], &targets[..]].concat(),
    );

    workspace.write("b/main.tf", configuration);
    let imports = write_imports(&workspace, blocks);
    let plan = cloud.plan(&workspace.path("b"), &targets);
    let mut failed = BTreeSet::from_iter(imports.keys().cloned());
    for resource in items(&plan["resource_changes"]) {
        let change = &resource["change"];
        let keeps_object = matches!(text(&change["actions"][0]), "no-op" | "update");
        if keeps_object && change["importing"].is_object() {
            failed.remove(text(&resource["address"]));
        }
    }
    assert!(failed.is_empty(), "{batch}: {failed:#?}");
    let imports = imports.into_iter();
    imports
        .map(|(address, import)| (format!("{batch} {address}"), import))
        .collect()
}

/// Lets `b` import the `blocks`. The other resources that they need are copied into its state.
fn write_imports(workspace: &Example, blocks: &[String]) -> Imports {
    let mut state = read_state(workspace, "a");
    let (mut imports, mut code, mut copied) = (Imports::new(), String::new(), Vec::new());
    for resource in items(&state["resources"]) {
        let resource_type = text(&resource["type"]);
        let block = format!("{resource_type}.{}", text(&resource["name"]));
        if !blocks.contains(&block) {
            copied.push(resource.clone());
            continue;
        }
        for instance in items(&resource["instances"]) {
            let key = instance.get("index_key").map(|key| format!("[{key}]"));
            let address = format!("{block}{}", key.unwrap_or_default());
            let id = find_id(resource_type, instance).expect(&address);
            let full_id = match instance["attributes"]["region"].as_str() {
                None | Some(REGION) => id.clone(),
                Some(region) => format!("{id}@{region}"),
            };
            _ = writeln!(code, "import {{\n  to = {address}\n  id = {full_id:?}\n}}");
            let mut attributes = instance["attributes"].as_object().unwrap().clone();
            attributes.retain(|_, value| may_be_in_id(value));
            let import = ConfirmedImport {
                resource_type: resource_type.to_owned(),
                id,
                attributes,
            };
            imports.insert(address, import);
        }
    }
    state["resources"] = copied.into();
    workspace.write("b/terraform.tfstate", state.to_string());
    workspace.write("b/imports.tf", code);
    imports
}

fn may_be_in_id(value: &Json) -> bool {
    match value {
        Json::String(text) => (1..MAX_VALUE_BYTES).contains(&text.len()) && !text.starts_with('{'),
        Json::Array(elements) => elements.first().is_some_and(may_be_in_id),
        Json::Number(_) | Json::Bool(true) => true,
        _ => false,
    }
}

fn find_id(resource_type: &str, instance: &Json) -> Result<String, ImportRefusal> {
    let file = json!({ "version": 4, "resources": [
        { "mode": "managed", "type": resource_type, "name": "r", "instances": [instance] },
    ] });
    let state = state::read(file.to_string().as_bytes()).unwrap();
    // A row has only the hash of an IAM user. The block has the name that the state records.
    state.rows[0].row.import_id_for_block(&|argument| {
        let value = instance["attributes"][argument].as_str();
        [value.map(|text| text.to_owned().into())].into()
    })
}

/// The types with a template that claim a real import, or the AWS types that do not.
fn types_with_evidence(is_run: bool) -> BTreeSet<String> {
    let mut rows = aws_types();
    if is_run {
        let others = include_str!("../../src/identity/types_without_objects.json");
        rows.append(&mut serde_json::from_str(others).unwrap());
    }
    rows.retain(|_, row| {
        row["import"]["id"].is_string() && (row["import"]["evidence"] == "run") == is_run
    });
    rows.into_keys().collect()
}

/// The recording has no Terraform identities, like a state of OpenTofu 1.11.
#[test]
fn each_template_gives_the_confirmed_id() {
    for (address, import) in terraform::read_recorded::<Imports>(RECORDING) {
        let id = find_id(
            &import.resource_type,
            &json!({ "attributes": import.attributes }),
        );
        assert_eq!(id, Ok(import.id), "{address}");
    }
}

#[test]
fn each_template_is_confirmed_or_listed_as_unconfirmed() {
    let imports: Imports = terraform::read_recorded(RECORDING);
    let recorded = BTreeSet::from_iter(imports.into_values().map(|import| import.resource_type));
    let wrong = &recorded ^ &types_with_evidence(true);
    assert!(wrong.is_empty(), "the evidence is wrong for {wrong:#?}");

    let lines = include_str!("imports/unconfirmed.txt").lines();
    let listed = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    let wrong = &BTreeSet::from_iter(listed.map(String::from)) ^ &types_with_evidence(false);
    assert!(wrong.is_empty(), "unconfirmed.txt is wrong for {wrong:#?}");
}
