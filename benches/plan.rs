//! Measures the time and the memory that a plan of 100 MB adds to `check`. Compares them with
//! `cat plan.json > /dev/null` and with the size of the plan.
//!
//! The resources are copies of those in `tests/cases/plans`, which the real AWS provider wrote.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// With this variable, the benchmark acts as the command line and prints its own peak memory.
const AS_COMMAND_LINE: &str = "GANTRYCD_BENCH_AS_COMMAND_LINE";
const WITHOUT_PLAN: &[&str] = &["check", "--format", "json"];
const WITH_PLAN: &[&str] = &["check", "--format", "json", "--plan", "live/web=plan.json"];
/// The module has this many blocks of each type.
const BLOCKS_PER_TYPE: usize = 4;

fn main() -> ExitCode {
    if std::env::var_os(AS_COMMAND_LINE).is_some() {
        let code = gantrycd_cli::run(|_| ExitCode::FAILURE);
        eprint!(
            "{}",
            fs::read_to_string("/proc/self/status").unwrap_or_default()
        );
        return code;
    }
    // `cargo test` runs it without `--bench`, only to see that it works.
    let is_bench = std::env::args().any(|it| it == "--bench");
    let (size, rounds) = if is_bench {
        (100_000_000, 25)
    } else {
        (1_000_000, 1)
    };
    let root = Path::new(env!("CARGO_TARGET_TMPDIR")).join("plan-bench");
    let plan = GeneratedPlan::new(size);
    plan.write_workspace(&root);
    let size = fs::metadata(root.join("plan.json")).unwrap().len() as f64;

    let product = Path::new(env!("CARGO_BIN_EXE_gantrycd-ls"));
    plan.check_answer(command(product, WITH_PLAN, &root));
    let mut commands = [
        command(Path::new("cat"), &["plan.json"], &root),
        command(product, WITHOUT_PLAN, &root),
        command(product, WITH_PLAN, &root),
    ];
    let mut best = [Duration::MAX; 3];
    for _ in 0..rounds {
        for (command, best) in commands.iter_mut().zip(&mut best) {
            let start = Instant::now();
            command.stdout(Stdio::null()).status().unwrap();
            *best = start.elapsed().min(*best);
        }
    }
    let [cat, without, with] = best;
    println!(
        "{:.0} MB, {} resources, best of {rounds} rounds",
        size / 1e6,
        plan.changes.len()
    );
    println!("cat {cat:.1?}, check {without:.1?}, check --plan {with:.1?}");
    let ratio = with.saturating_sub(without).div_duration_f64(cat);
    println!("the plan adds {ratio:.1} times cat (goal: 5)");
    match [WITHOUT_PLAN, WITH_PLAN].map(|arguments| peak_memory(arguments, &root)) {
        [Some(without), Some(with)] => {
            println!(
                "the plan adds {:.2} times its size in memory (goal: 1.5)",
                (with - without) / size
            );
        }
        _ => println!("memory is measured only on Linux"),
    }
    ExitCode::SUCCESS
}

fn command(program: &Path, arguments: &[&str], root: &Path) -> Command {
    let mut command = Command::new(program);
    command
        .args(arguments)
        .current_dir(root)
        .env("GANTRYCD_LS_NO_CACHE", "1");
    command
}

/// The peak resident memory in bytes.
fn peak_memory(arguments: &[&str], root: &Path) -> Option<f64> {
    let mut command = command(&std::env::current_exe().ok()?, arguments, root);
    let status = String::from_utf8(command.env(AS_COMMAND_LINE, "1").output().ok()?.stderr).ok()?;
    let kilobytes = status.split_once("VmHWM:")?.1.split_whitespace().next()?;
    Some(kilobytes.parse::<f64>().ok()? * 1024.0)
}

/// A plan for many instances of one module. It updates 1 of 100 resources and replaces 1 of 1,000.
#[derive(Default)]
struct GeneratedPlan {
    /// The type, the name and a real resource for each block of the module.
    blocks: Vec<(String, String, Value)>,
    modules: Vec<String>,
    changes: Vec<String>,
    /// The last replaced resource. The other stack manages it too.
    shared: Value,
}

impl GeneratedPlan {
    fn new(size: usize) -> Self {
        let mut plan = Self::default();
        for (kind, resource) in real_resources() {
            let names = (0..BLOCKS_PER_TYPE).map(|index| format!("part_{index}"));
            plan.blocks
                .extend(names.map(|name| (kind.clone(), name, resource.clone())));
        }
        let mut written = 0;
        while written < size {
            written += plan.add_module();
        }
        plan
    }

    /// Returns the number of bytes that the module adds to the plan.
    fn add_module(&mut self) -> usize {
        let module = format!("module.service[\"team-{}\"]", self.modules.len());
        let (mut resources, mut size) = (Vec::new(), 0);
        for (kind, name, real) in &self.blocks {
            let number = self.changes.len();
            let values = &real["values"];
            let old_name = values["name"]
                .as_str()
                .or(values["bucket"].as_str())
                .unwrap();
            let text = real
                .to_string()
                .replace(&format!("{old_name}\""), &format!("{old_name}-{number}\""));
            let mut resource: Value = serde_json::from_str(&text).unwrap();
            resource["address"] = format!("{module}.{kind}.{name}").into();
            resource["name"] = name.as_str().into();
            for map in ["tags", "tags_all"] {
                resource["values"][map] = json!({ "Environment": "production", "ManagedBy": "terraform", "Team": "payments" });
            }
            let actions: &[&str] = match (number % 1000, number % 100) {
                (0, _) => {
                    self.shared = resource.clone();
                    &["delete", "create"]
                }
                (_, 1) => &["update"],
                _ => &["no-op"],
            };
            self.changes
                .push(change_entry(&resource, &module, actions).to_string());
            size += self.changes[number].len();
            resources.push(resource);
        }
        let text = json!({ "address": module, "resources": resources }).to_string();
        size += 2 * text.len();
        self.modules.push(text);
        size
    }

    /// The sections have the order of Terraform, which puts the prior state near the end.
    fn to_json(&self) -> String {
        let values = format!(
            r#"{{"root_module":{{"child_modules":[{}]}}}}"#,
            self.modules.join(",")
        );
        let changes = self.changes.join(",");
        let blocks = self.blocks.iter().map(|(kind, name, _)| json!({ "address": format!("{kind}.{name}"), "provider_config_key": "aws" }));
        let call = json!({ "module": { "resources": blocks.collect::<Value>() } });
        let configuration = json!({ "root_module": { "module_calls": { "service": call } } });
        format!(
            "{{\"format_version\":\"1.2\",\"planned_values\":{values},\
             \"resource_changes\":[{changes}],\"prior_state\":{{\"values\":{values}}},\
             \"configuration\":{configuration},\"errored\":false}}"
        )
    }

    /// `live/web` has no stored state, so all work for its resources counts as the cost of the plan.
    fn write_workspace(&self, root: &Path) {
        let call = "variable \"teams\" {}\n\nmodule \"service\" {\n  source   = \"../../service\"\n  for_each = var.teams\n}\n";
        let blocks = self
            .blocks
            .iter()
            .map(|(kind, name, _)| format!("resource {kind:?} {name:?} {{}}\n"));
        let shared = &self.shared;
        let state = json!({ "format_version": "1.0", "values": { "root_module": { "resources": [shared] } } });
        for (path, text) in [
            ("gantrycd.hcl", String::new()),
            ("plan.json", self.to_json()),
            ("service/main.tf", blocks.collect()),
            ("live/web/main.tf", call.to_owned()),
            (
                "live/other/main.tf",
                format!("resource {} {} {{}}\n", shared["type"], shared["name"]),
            ),
            ("live/other/terraform.tfstate", state.to_string()),
        ] {
            let path = root.join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
    }

    fn check_answer(&self, mut check: Command) {
        let output = check.output().unwrap();
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(report["summary"]["rows"], self.changes.len() + 1);
        assert_eq!(report["summary"]["errors"], 1);
        let mut findings = report["findings"].as_array().unwrap().iter();
        assert!(
            findings.any(|it| it["harm"] == "destroys" && it["address"] == self.shared["address"])
        );
    }
}

/// One managed resource of each type in the recorded plans.
fn real_resources() -> BTreeMap<String, Value> {
    let cases = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases/plans");
    let mut found = BTreeMap::new();
    for case in [
        "deposed",
        "destroy-option",
        "force-new-argument",
        "replace-option",
    ] {
        let plan: Value =
            serde_json::from_slice(&fs::read(cases.join(case).join("plan.json")).unwrap()).unwrap();
        for resource in plan["prior_state"]["values"]["root_module"]["resources"]
            .as_array()
            .unwrap()
        {
            let kind = resource["type"].as_str().unwrap().to_owned();
            found.entry(kind).or_insert_with(|| resource.clone());
        }
    }
    found
}

fn change_entry(resource: &Value, module: &str, actions: &[&str]) -> Value {
    let mut entry =
        json!({ "module_address": module, "change": { "actions": actions, "after_unknown": {} } });
    for key in ["address", "mode", "type", "name", "provider_name"] {
        entry[key] = resource[key].clone();
    }
    for time in ["before", "after"] {
        for (suffix, key) in [
            ("", "values"),
            ("_sensitive", "sensitive_values"),
            ("_identity", "identity"),
        ] {
            entry["change"][format!("{time}{suffix}")] = resource[key].clone();
        }
    }
    entry
}
