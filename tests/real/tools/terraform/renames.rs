//! Tests that renaming symbols through the language server never changes what Terraform and
//! OpenTofu deploy.
//!
//! The first test renames random variables, locals, outputs, resources and module calls, after
//! which the plans must have no resource changes. Its generated workspace has a stack `owner` that
//! calls a module, and a stack `reader` that reads the outputs of `owner`. Set
//! `GANTRYCD_SEEDS=0..300` to run more seeds.
//!
//! The last test renames an output that one Terragrunt unit reads from another.

mod configuration;

use std::fs;
use std::path::{Path, PathBuf};

use gantrycd_support::example::Example;
use gantrycd_support::programs::{Tool, with_each_tool};
use gantrycd_support::random::Random;
use gantrycd_support::rename::rename;
use gantrycd_support::terraform::write_files;
use regex::Regex;
use serde_json::Value as Json;

/// The names that symbols have or can be renamed to. There are few, so that renames often collide
/// with a current or earlier name.
const NAMES: [&str; 5] = ["aa", "bb", "cc", "dd", "ee"];

#[test]
#[ignore = "needs OpenTofu and Terraform"]
fn renaming_random_symbols_in_the_editor_causes_no_resource_changes_in_the_plan() {
    let seeds = std::env::var("GANTRYCD_SEEDS").unwrap_or("0..6".to_owned());
    let (first, end) = seeds.split_once("..").expect("a range such as 0..300");
    let seeds = first.parse::<u64>().unwrap()..end.parse().unwrap();
    with_each_tool(|tool| {
        let renames: usize = seeds.clone().map(|seed| run_seed(tool, seed)).sum();
        println!("{tool:?}: {renames} renames");
        // Refusing a rename is always safe, so make sure that enough of them were accepted.
        assert!(
            renames >= 3 * seeds.clone().count(),
            "only {renames} renames"
        );
    });
}

/// Applies a generated workspace, and then runs two rounds of random renames, checking the plans
/// after each. Returns how many renames the language server accepted.
fn run_seed(tool: Tool, seed: u64) -> usize {
    let (workspace, random) = (Example::empty(), &mut Random(seed));
    let [owner, reader] = ["owner", "reader"].map(|it| workspace.path(it));
    let apply = |stack: &Path| tool.run(stack, &["apply", "-auto-approve", "-no-color"], &[]);
    let [applied, edited] = configuration::generate(random);
    write_files(workspace.root(), &applied);
    for stack in [&owner, &reader] {
        tool.run(stack, &["init", "-no-color"], &[]);
        apply(stack);
    }
    // Start from an edit that hasn't been applied yet, and only moves or forgets resources.
    let files = write_files(workspace.root(), &edited);
    let (mut log, mut states) = (Vec::new(), Vec::new());
    for _round in 0..2 {
        states.push(fs::read(owner.join("terraform.tfstate")).unwrap());
        for _ in 0..4 {
            log.extend(rename_somewhere(workspace.root(), &files, random));
        }
        let texts = files
            .iter()
            .map(|it| format!("#- {}\n{}", it.display(), fs::read_to_string(it).unwrap()));
        let context = format!("seed {seed}: {log:#?}\n{}", String::from_iter(texts));
        // A renamed module call must be installed again.
        tool.run(&owner, &["get", "-no-color"], &[]);
        // Plan against the state from the start of each round so far, because the renames must also
        // be safe for a deployment that skipped a round.
        for state in &states {
            fs::write(owner.join("terraform.tfstate"), state).unwrap();
            assert_no_change(tool, &owner, &context);
        }
        apply(&owner);
        assert_no_change(tool, &reader, &context);
    }
    // The workspace's `.tftest.hcl` file refers to the renamed symbols too, and must still pass.
    tool.run(&owner, &["test", "-no-color"], &[]);
    log.len()
}

/// Renames a random symbol up to three times, so that it often returns to an earlier name. Returns
/// a description of each accepted rename.
fn rename_somewhere(root: &Path, files: &[PathBuf], random: &mut Random) -> Vec<String> {
    // The first prefix matches a name anywhere. The second only matches the label of a resource or
    // module block, in HCL or JSON, because those are the hardest to rename.
    let prefix = random.pick(&[r"\b", r#"(?:terraform_data"|module)[ :{]+""#]);
    let pattern = Regex::new(&format!(r"{prefix}({})\b", NAMES.join("|"))).unwrap();
    // Returns the byte offset and text of each name in a file. Offsets shift with every rename, so
    // the chosen name is identified by its position in this list.
    let find = |path: &Path| {
        let text = fs::read_to_string(path).unwrap();
        Vec::from_iter(
            pattern
                .captures_iter(&text)
                .map(|it| (it.get(1).unwrap().start(), it[1].to_owned())),
        )
    };
    let places = Vec::from_iter(
        files
            .iter()
            .flat_map(|path| (0..find(path).len()).map(move |it| (path, it))),
    );
    let (path, position) = places[random.below(places.len())];
    let file = path.strip_prefix(root).unwrap().to_str().unwrap();
    let renames = (0..=random.below(3)).filter_map(|_| {
        let ((byte, old), new) = (find(path).remove(position), random.pick(&NAMES));
        (old != new && rename(root, file, byte, new) == Ok(true))
            .then(|| format!("{file} at {byte}: {old} to {new}"))
    });
    renames.collect()
}

/// Asserts that the plan for `stack` succeeds, and adds, changes and removes no resource. `context`
/// is printed on failure.
fn assert_no_change(tool: Tool, stack: &Path, context: &str) {
    let output = tool
        .command(stack)
        .args(["plan", "-json", "-input=false"])
        .output()
        .unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let mut messages = text
        .lines()
        .map(|line| serde_json::from_str::<Json>(line).unwrap());
    let summary = messages.find(|message| message["type"] == "change_summary");
    let is_zero = summary.map(|it| ["add", "change", "remove"].map(|key| it["changes"][key] == 0));
    assert!(
        output.status.success() && is_zero == Some([true; 3]),
        "{text}\n{context}"
    );
}

/// The unit `live/app` passes the output `vpc_id` of `live/network` to its own variable `vpc_id`.
/// The test renames both the output and the variable.
#[cfg(unix)]
#[test]
#[ignore = "needs Terragrunt and OpenTofu"]
fn renaming_an_output_causes_no_changes_in_the_terragrunt_unit_that_reads_it() {
    use gantrycd_support::terragrunt::AppliedUnits;
    use gantrycd_support::tools;

    let units = AppliedUnits::refreshed();
    for (file, new) in [
        ("modules/network/main.tf", "network_id"),
        ("modules/app/main.tf", "network"),
    ] {
        let byte = fs::read_to_string(units.workspace.path(file))
            .unwrap()
            .find("vpc_id")
            .unwrap();
        // `Ok(true)` means that the server accepted the rename and edited the files.
        assert_eq!(rename(units.workspace.root(), file, byte, new), Ok(true));
    }
    // `live/app` now needs the new output, so `live/network` must be applied first.
    let findings = tools::run(units.gantrycd_ls("").arg("check"));
    assert!(findings.contains("apply-order"), "{findings}");
    tools::run(
        units
            .terragrunt("live/network")
            .args(["apply", "-auto-approve"]),
    );
    // With `-detailed-exitcode`, the command fails if the plan has any change.
    tools::run(
        units
            .terragrunt("live/app")
            .args(["plan", "-detailed-exitcode"]),
    );
}
