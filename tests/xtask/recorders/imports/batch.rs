//! Creates the AWS objects that the import recorders then import into another stack.
//!
//! The resources are split into *batches*, so that they can be applied in parallel. Each batch is
//! applied as stack `a` with the real provider, against its own instance of moto, an AWS emulator.

use std::collections::BTreeSet;
use std::process::Command;
use std::sync::OnceLock;

use gantrycd_support::example::Example;
use gantrycd_support::organization::Repository;
use gantrycd_support::programs::Tool;
use gantrycd_support::tools;
use indoc::indoc;
use rayon::ThreadPoolBuilder;
use rayon::prelude::*;
use regex::Regex;
use serde_json::Value as Json;

use super::schema::Schemas;
use crate::tools::provider::cloud::{self, Cloud};
use crate::tools::provider::imports::types_with_evidence;
use crate::tools::provider::{arn_forms, items};

/// The provider block and some shared locals. They come from a fixture that varies its settings by
/// `local.n`, so any number will do here.
const PROVIDER: &str = concat!(
    include_str!("../../../real/tools/provider/overlaps/provider.tf"),
    indoc! {"
        locals {
          n = 1
        }
    "}
);
/// Supporting resources, such as a VPC, that the imported resources can refer to.
const COMMON_BASE: &str = include_str!("../overlaps/common/base.tf");
/// A Python script that starts moto with the patches that some common arguments need.
const CORRECTED_MOTO: &str = include_str!("corrected_moto.py");

/// How many batches run at once. The provider spends most of its time sleeping, but each batch
/// needs up to 2 GB of memory, and under more load moto responds too late for the provider's
/// timeouts.
const PARALLEL_BATCHES: usize = 5;

/// How many times to try applying a batch, since requests to moto sometimes fail or time out on a
/// busy machine.
const APPLY_ATTEMPTS: usize = 3;

/// The batches written specifically for import tests, as `(name, resources)`. Every resource in
/// these files is imported.
const OWN_BATCHES: [(&str, &str); 7] = [
    ("own", include_str!("resources.tf")),
    ("compute", include_str!("arguments/compute.tf")),
    ("databases", include_str!("arguments/databases.tf")),
    ("networks", include_str!("arguments/networks.tf")),
    ("security", include_str!("arguments/security.tf")),
    ("storage", include_str!("arguments/storage.tf")),
    ("unusual", include_str!("arguments/unusual.tf")),
];

/// The batches that reuse the configuration of other recordings, as `(name, files)`. If several of
/// them declare a type, it is only imported from the first.
const SHARED_BATCHES: [(&str, &[&str]); 3] = [
    (
        "common",
        &[
            PROVIDER,
            COMMON_BASE,
            include_str!("../overlaps/common/slots.tf"),
        ],
    ),
    ("arns", &[arn_forms::RESOURCES]),
    (
        "rare",
        &[
            PROVIDER,
            include_str!("../overlaps/rare/base.tf"),
            include_str!("../overlaps/rare/slots.tf"),
        ],
    ),
];

/// Types that are skipped in [`SHARED_BATCHES`], because their blocks there test nothing new or
/// moto returns different arguments from the configured ones.
const ONLY_IN_OWN_BATCHES: [&str; 6] = [
    "aws_acm_certificate",
    "aws_backup_vault_lock_configuration",
    "aws_ecs_service",
    "aws_eks_node_group",
    "aws_iam_server_certificate",
    "aws_key_pair",
];

/// A configuration, and the addresses of the blocks to import from it.
struct Batch {
    name: &'static str,
    configuration: String,
    blocks: Vec<String>,
}

/// A workspace in which stack `a` has created a batch's objects.
pub struct AppliedBatch {
    pub name: &'static str,
    pub configuration: String,
    /// The addresses of the blocks to import. Only they and their dependencies are applied.
    pub blocks: Vec<String>,
    pub workspace: Repository,
    pub schemas: &'static Schemas,
    /// The plan for `a` immediately after its apply. It should be empty, so any change in it is
    /// caused by an inaccuracy in moto.
    second_plan: Json,
    cloud: Cloud,
}

/// Applies the batches in parallel, calls `test` on each, and collects the results.
pub fn apply_each<T: Send>(test: impl Fn(&AppliedBatch) -> T + Sync) -> Vec<T> {
    let pool = ThreadPoolBuilder::new().num_threads(PARALLEL_BATCHES);
    let batches = list_batches().into_par_iter().with_max_len(1);
    let runs = batches.map(|batch| test(&batch.apply()));
    pool.build().unwrap().install(|| runs.collect())
}

/// Lists the batches. The resource type tables of gantrycd-ls mark an import ID with
/// `"evidence": "run"` if these recordings confirm it, so only the marked types are imported.
fn list_batches() -> Vec<Batch> {
    let is_confirmed = true;
    let mut types = types_with_evidence(is_confirmed);
    let mut batches = Vec::from_iter(OWN_BATCHES.map(|(name, resources)| Batch {
        name,
        configuration: [PROVIDER, COMMON_BASE, resources].concat(),
        blocks: find_blocks(resources, &types),
    }));
    types.retain(|name| !ONLY_IN_OWN_BATCHES.contains(&&**name));
    for (name, files) in SHARED_BATCHES {
        let configuration = files.concat();
        let blocks = find_blocks(&configuration, &types);
        types.retain(|name| !configuration.contains(&format!(r#"resource "{name}""#)));
        batches.push(Batch {
            name,
            configuration,
            blocks,
        });
    }
    batches
}

/// Returns the addresses of the resources in `configuration` that have one of the given types.
fn find_blocks(configuration: &str, types: &BTreeSet<String>) -> Vec<String> {
    let header = Regex::new(r#"(?m)^resource "(\w+)" "(\w+)""#).unwrap();
    let headers = header.captures_iter(configuration);
    let headers = headers.filter(|header| types.contains(&header[1]));
    headers
        .map(|header| format!("{}.{}", &header[1], &header[2]))
        .collect()
}

impl Batch {
    /// Creates the batch's objects, retrying on errors. Panics if every attempt fails.
    fn apply(self) -> AppliedBatch {
        static SCHEMAS: OnceLock<Schemas> = OnceLock::new();
        let targets = list_targets(&self.blocks);
        let targets = Vec::from_iter(targets.iter().map(String::as_str));
        let created = (0..APPLY_ATTEMPTS).find_map(|_| self.create_objects(&targets));
        let (cloud, workspace) = created.expect(self.name);
        let stack = workspace.path("a");
        AppliedBatch {
            name: self.name,
            configuration: self.configuration,
            blocks: self.blocks,
            workspace,
            schemas: SCHEMAS.get_or_init(|| Schemas::read(&cloud, &stack)),
            second_plan: cloud.plan(&stack, &targets),
            cloud,
        }
    }

    /// Applies `a` in a new account. If that fails, prints the errors and returns `None`.
    fn create_objects(&self, targets: &[&str]) -> Option<(Cloud, Repository)> {
        let cloud = Cloud::start_with_moto(Tool::Terraform, "python", &["-c", CORRECTED_MOTO]);
        let workspace = Repository::new("shop", Example::empty());
        create_certificate(&workspace);
        workspace.write("a/main.tf", &self.configuration);
        let options = [&["-auto-approve"], targets].concat();
        let events = cloud.attempt(&workspace.path("a"), "apply", &options);
        let errors = Vec::from_iter(cloud::errors(&events));
        for error in &errors {
            println!("{} {}: {}", self.name, error["address"], error["summary"]);
        }
        errors.is_empty().then_some((cloud, workspace))
    }
}

/// Writes a self-signed `certificate.pem` and its `key.pem` to the workspace root, for the
/// resources that upload a certificate.
fn create_certificate(workspace: &Example) {
    let arguments = "req -x509 -newkey rsa:2048 -nodes -subj /CN=base.example \
                     -keyout key.pem -out certificate.pem";
    let mut command = Command::new("openssl");
    command.current_dir(workspace.root());
    tools::run(command.args(arguments.split(' ')));
}

fn list_targets(blocks: &[String]) -> Vec<String> {
    let targets = blocks.iter().map(|block| format!("-target={block}"));
    targets.collect()
}

impl AppliedBatch {
    /// Plans only this batch's blocks in `stack`. Panics if the plan fails.
    pub fn plan(&self, stack: &str) -> Json {
        let targets = list_targets(&self.blocks);
        let targets = Vec::from_iter(targets.iter().map(String::as_str));
        self.plan_with(stack, &targets)
    }

    /// Plans `stack` with the given options. Panics if the plan fails.
    pub fn plan_with(&self, stack: &str, options: &[&str]) -> Json {
        let plan = self.cloud.plan(&self.workspace.path(stack), options);
        assert_eq!(plan["errored"], false, "{} {stack}", self.name);
        plan
    }

    /// Returns the change that `a` planned for a resource immediately after its apply, which
    /// reveals any drift caused by moto.
    pub fn second_change(&self, address: &str) -> &Json {
        let mut resources = items(&self.second_plan["resource_changes"]).iter();
        let resource = resources.find(|resource| resource["address"] == address);
        &resource.expect(address)["change"]
    }
}
