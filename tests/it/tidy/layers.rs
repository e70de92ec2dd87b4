//! Enforces the layering of `src/`: a folder may only depend on the folders listed before it.
//!
//! Cargo already enforces the order of the crates, so these tests add the order of the folders
//! within them. They also check other structural rules, such as which module may start Git.
//!
//! The tests search the source text with regular expressions. Several also assert that a search
//! found something, so that they can't pass just because a pattern is out of date.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;

use gantrycd_support::tools;
use indoc::indoc;
use regex::Regex;
use serde_json::Value as Json;

/// The folders of `src/`, from the lowest layer to the highest.
const LAYERS: &[&str] = &[
    "base/limits",
    "base/work",
    "base/versions",
    "base/lazy_list",
    "base/pool",
    "base/text",
    "base/files",
    "base/cache",
    "base/programs",
    "base/https",
    "language/syntax",
    "language/eval",
    "identity",
    "inputs/state",
    "inputs/published",
    "inputs/config",
    "inputs/packages",
    "inputs/settings",
    "inputs/github",
    "inputs/terragrunt",
    "inputs/project",
    "inputs/git",
    "engine/plan",
    "engine/claims",
    "engine/analysis",
    "engine/checks",
    "views/report",
    "views/setup",
    "views/ide",
    "features/fetch",
    "features/github_sync",
    "features/graph",
    "features/organization_index/client",
    "features/organization_index/elsewhere",
    "features/rename",
    "lsp/runtime",
    "lsp/protocol",
    "lsp/session",
    "lsp/analysis",
    "lsp/sources",
    "lsp/publish",
    "lsp/requests",
    "lsp",
    "cli",
];

/// Pairs in which the first folder must not use the second, although their order would allow it.
const FORBIDDEN_PAIRS: &[(&str, &str)] = &[
    ("inputs/state", "language"),
    ("inputs/published", "language"),
    ("features/fetch", "views/ide"),
    ("features/graph", "views/ide"),
    ("features/organization_index/client", "language"),
    ("features/organization_index/client", "engine"),
    ("cli", "lsp"),
];

/// These folders start programs or send requests, which the analysis must never do.
const SIDE_EFFECT_LAYERS: &[&str] = &["base/programs", "base/https", "inputs/git"];

/// The folders that contain several crates.
const CRATE_GROUPS: &[&str] = &["engine", "features"];

/// The layers within `engine/plan`, from lowest to highest. Ordering them rules out import cycles.
const PLAN_FOLDERS: &[&str] = &[
    "model",
    "evaluation",
    "overlaps",
    "real_plan",
    "predict",
    "outputs",
    "uses",
    "moves",
    "causes",
    "stacks",
    "assumed",
];

/// The layers within `engine/claims`, from lowest to highest.
const CLAIM_FOLDERS: &[&str] = &[
    "model",
    "index",
    "managers",
    "reads",
    "uses",
    "order",
    "update",
    "published",
];

/// The layers within `engine/analysis`, from lowest to highest.
const ANALYSIS_FOLDERS: &[&str] = &[
    "model",
    "scopes",
    "hidden_copies",
    "snapshot",
    "harm",
    "revision",
    "merge",
    "coverage",
    "losses",
];

/// The layers within `engine/checks`, from lowest to highest.
const CHECK_FOLDERS: &[&str] = &[
    "model", "fixes", "remedies", "evidence", "rules", "run", "review", "problems",
];

/// A Rust file in `src/`.
struct SourceFile {
    /// The path within `src/` without its extension, such as `engine/plan/outputs`.
    module: String,
    text: String,
}

impl SourceFile {
    fn is_in(&self, folder: &str) -> bool {
        is_in(&self.module, folder)
    }

    /// Returns the source without its tests and comments.
    fn product_code(&self) -> String {
        // Matches the start of `mod tests`, or of `mod internals`, which exports items for tests.
        // These come last in a file, so everything from there on can be dropped.
        static TESTS: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r"(?m)^(#\[cfg\((all\()?test\b.*\]\r?\nmod tests|pub mod internals) \{")
                .unwrap()
        });
        if self.module.split('/').any(|name| name == "tests") {
            return String::new();
        }
        let lines = TESTS.split(&self.text).next().unwrap().lines();
        let lines = lines.filter(|line| !line.trim_start().starts_with("//"));
        lines.collect::<Vec<_>>().join("\n")
    }

    /// Resolves the paths that the product code mentions to items such as `base/text/Span`,
    /// expanding nested `use` lists.
    fn used_items(&self) -> Vec<String> {
        static PATH: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r"\b(crate|super|gantrycd_\w+)(::\w+)*(::\{[^;]*)?").unwrap()
        });
        let code = self.product_code();
        // A crate is at `src/NAME`, or at `src/GROUP/NAME` in one of the groups.
        let crate_depth = 1 + usize::from(CRATE_GROUPS.iter().any(|it| self.is_in(it)));
        let mut items = Vec::new();
        for found in PATH.find_iter(&code) {
            // Resolve each name relative to this module. `open_braces` remembers the length of the
            // path at each `{`, so that the next entry in that list can start from there.
            let mut path: Vec<_> = self.module.split('/').collect();
            let mut open_braces = Vec::new();
            for part in found.as_str().split_inclusive(['{', ',', '}']) {
                for name in part.split([':', '{', ',', '}']).map(str::trim) {
                    match name {
                        // Adjacent separators leave empty pieces.
                        "" => {}
                        "crate" => path.truncate(crate_depth),
                        name if name.starts_with("gantrycd_") => path = crate_folder(name),
                        "super" => _ = path.pop(),
                        // Drop any `as ALIAS`.
                        name => path.push(name.split(' ').next().unwrap()),
                    }
                }
                // Neither `pub(crate)` nor the prefix of a `{…}` list names an item.
                if found.as_str().contains("::") && !part.ends_with('{') {
                    items.push(path.join("/"));
                }
                match part.chars().last() {
                    Some('{') => open_braces.push(path.len()),
                    Some(',') => path.truncate(*open_braces.last().unwrap()),
                    Some('}') => path.truncate(open_braces.pop().unwrap()),
                    _ => {}
                }
            }
        }
        items
    }

    /// Lists the layers that this file uses but isn't allowed to.
    fn forbidden_layers(&self) -> Vec<&'static str> {
        let is_forbidden = |other: &usize| {
            let separates =
                |(user, used): &(&str, &str)| self.is_in(user) && is_in(LAYERS[*other], used);
            // A file that only groups layers, such as a crate root, has the rank `None`. That is
            // lower than every other rank, so the file may not use any layer.
            Some(*other) > rank(&self.module) || FORBIDDEN_PAIRS.iter().any(separates)
        };
        let items = self.used_items();
        let ranks = items.iter().filter_map(|item| rank(item));
        let mut layers = Vec::from_iter(ranks.filter(is_forbidden).map(|rank| LAYERS[rank]));
        layers.dedup();
        layers
    }
}

/// Maps a crate name to its folder, such as `gantrycd_plan` to `["engine", "plan"]`.
fn crate_folder(name: &str) -> Vec<&str> {
    let name = name.trim_start_matches("gantrycd_");
    let has_crate = |group: &&str| {
        let folder = format!("{group}/{name}");
        LAYERS.iter().any(|layer| is_in(layer, &folder))
    };
    let group = CRATE_GROUPS.iter().copied().find(has_crate);
    group.into_iter().chain([name]).collect()
}

fn is_in(path: &str, folder: &str) -> bool {
    Path::new(path).starts_with(folder)
}

/// Returns the index in [`LAYERS`] of the layer that contains `path`.
fn rank(path: &str) -> Option<usize> {
    LAYERS.iter().position(|layer| is_in(path, layer))
}

fn repository() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Reads the Rust files in `src/`, except for the binary's entry point and the build script.
fn source_files() -> Vec<SourceFile> {
    let root = repository().join("src");
    let paths = ignore::Walk::new(&root).map(|entry| entry.unwrap().into_path());
    let paths = paths.filter(|path| path.extension().is_some_and(|it| it == "rs"));
    let files = paths.map(|path| {
        let module = path.strip_prefix(&root).unwrap().with_extension("");
        let module = module.to_str().unwrap().replace('\\', "/");
        SourceFile {
            module: module.trim_end_matches("/lib").to_owned(),
            text: fs::read_to_string(&path).unwrap(),
        }
    });
    let is_outside = |file: &SourceFile| ["main", "build"].iter().any(|it| file.is_in(it));
    files.filter(|file| !is_outside(file)).collect()
}

#[test]
fn no_source_folder_imports_from_a_higher_layer() {
    let files = source_files();
    let mut errors = Vec::new();
    for file in &files {
        let module = &file.module;
        let is_group = LAYERS.iter().any(|layer| is_in(layer, module));
        assert!(
            rank(module).is_some() || is_group,
            "{module} is not in any layer"
        );
        let layers = file.forbidden_layers().into_iter();
        errors.extend(layers.map(|layer| format!("{module} must not use {layer}")));
    }
    assert!(errors.is_empty(), "{errors:#?}");
    for layer in LAYERS {
        assert!(files.iter().any(|it| it.is_in(layer)), "{layer} is empty");
    }
}

#[test]
fn no_module_in_the_plan_crate_depends_on_a_higher_layer() {
    assert_order_of_folders("engine/plan/", PLAN_FOLDERS);
}

#[test]
fn no_module_in_the_checks_crate_depends_on_a_higher_layer() {
    assert_order_of_folders("engine/checks/", CHECK_FOLDERS);
}

#[test]
fn no_module_in_the_claims_crate_depends_on_a_higher_layer() {
    assert_order_of_folders("engine/claims/", CLAIM_FOLDERS);
    assert_methods_stay_in("engine/claims/index", "ClaimIndex");
}

#[test]
fn no_module_in_the_analysis_crate_depends_on_a_higher_layer() {
    assert_order_of_folders("engine/analysis/", ANALYSIS_FOLDERS);
    assert_methods_stay_in("engine/analysis/snapshot", "Snapshot");
}

/// Asserts that all inherent methods of the type `name` are defined in `folder`. Calling a method
/// needs no import, so one defined elsewhere would hide a dependency from the layering tests.
fn assert_methods_stay_in(folder: &str, name: &str) {
    let mut files = source_files();
    files.retain(|file| file.text.contains(&format!("impl {name} {{")));
    assert!(!files.is_empty());
    for file in files {
        assert!(
            file.is_in(folder),
            "{} must use a function that takes `&{name}`",
            file.module
        );
    }
}

/// Asserts that every module under `parent` is in one of `folders` and only uses earlier ones, and
/// that each folder's root module has a header.
fn assert_order_of_folders(parent: &str, folders: &[&str]) {
    let rank = |path: &str| {
        let has_path = |folder: &&str| is_in(path, &format!("{parent}{folder}"));
        folders.iter().position(has_path)
    };
    for file in source_files() {
        let module = &file.module;
        let Some(rest) = module.strip_prefix(parent) else {
            continue;
        };
        let own = rank(module).unwrap_or_else(|| panic!("{module} is not in any listed folder"));
        if rest == folders[own] {
            assert!(file.text.starts_with("//!"), "{module} needs a header");
        }
        for item in file.used_items() {
            // An item that is re-exported from the crate root could come from any folder.
            let is_allowed = !item.starts_with(parent) || rank(&item).is_some_and(|it| it <= own);
            assert!(is_allowed, "{module} must not use {item}");
        }
    }
}

#[test]
fn layering_check_detects_every_form_of_a_forbidden_import() {
    let forbidden = |text: &str| {
        let (module, text) = ("inputs/state/rows".to_owned(), text.to_owned());
        SourceFile { module, text }.forbidden_layers()
    };
    // `inputs/state` comes before `inputs/config`, so none of these spellings is allowed.
    for text in [
        "use crate::config::Module;",
        "fn read() { crate::config::read(a, b) }",
        "use crate::config as modules;",
        indoc! {"
            use crate::{
                state::{json, rows},
                config::{self as modules},
            };"},
        "use super::super::config::Module;",
        "#[cfg(test)]\nmod tests;\n\nuse crate::config::Module;",
    ] {
        assert_eq!(forbidden(text), ["inputs/config"], "{text}");
    }
    assert_eq!(forbidden("use gantrycd_language::eval;"), ["language/eval"]);
    assert_eq!(forbidden("use gantrycd_plan::Stack;"), ["engine/plan"]);
    assert_eq!(forbidden("use gantrycd_graph::Graph;"), ["features/graph"]);
    // These are allowed: a lower layer, a sibling within `inputs/state`, a comment, and test code.
    for text in [
        "use gantrycd_base::{files, text};",
        "use super::config::Module;",
        "/// See [`crate::config`].",
        indoc! {"
            #[cfg(test)]
            mod tests {
                use crate::config;
            }"},
    ] {
        assert!(forbidden(text).is_empty(), "{text}");
    }
}

#[test]
fn the_architecture_page_lists_the_layers_in_their_order() {
    let page = fs::read_to_string(repository().join("docs/architecture.md")).unwrap();
    let section = page.split("\n## ").find(|it| it.starts_with("Folders"));
    let row = Regex::new(r"(?m)^\| `([\w/]+)` \|").unwrap();
    let rows = row.captures_iter(section.unwrap());
    let folders: Vec<_> = rows.map(|row| row[1].to_owned()).collect();
    assert_eq!(folders, LAYERS);
}

#[test]
fn only_the_server_and_the_cli_use_lsp_types() {
    for file in source_files() {
        let is_allowed = file.is_in("lsp") || file.is_in("cli");
        assert!(
            is_allowed || !file.text.contains("tower_lsp"),
            "{}",
            file.module
        );
    }
}

/// Tests can only wait for tasks and control timers that go through `lsp/runtime`.
#[test]
fn language_server_starts_tasks_and_timers_only_through_its_runtime_module() {
    let direct_use = Regex::new(
        r"tokio::(spawn|task)|time::(\{[^}]*)?(sleep|timeout|interval)|thread::sleep|Instant::now",
    )
    .unwrap();
    // Logging, replaying and shutting down need the real clock.
    let exempt = ["lsp/runtime", "lsp/protocol", "lsp/replay", "lsp/transport"];
    for file in source_files() {
        if file.is_in("lsp") && !exempt.iter().any(|it| file.is_in(it)) {
            assert_eq!(
                direct_use.find(&file.product_code()),
                None,
                "{}",
                file.module
            );
        }
    }
}

#[test]
fn only_the_command_line_sends_requests_to_github() {
    // Matches uses of our GitHub `api` module, and of the HTTP client `ureq`.
    let client = Regex::new(r"\bapi::|::api\b|\bureq\b").unwrap();
    let mut files = source_files();
    files.retain(|file| client.is_match(&file.text));
    assert!(!files.is_empty());
    // The first two implement the `github` commands. The last two only match because they also use
    // an HTTP client, for example to download state.
    let allowed = [
        "features/github_sync/api",
        "cli/github",
        "features/fetch/direct",
        "base/https",
    ];
    for file in files {
        assert!(allowed.iter().any(|it| file.is_in(it)), "{}", file.module);
    }
}

#[test]
fn analysis_layers_never_run_programs_or_send_requests() {
    let has_side_effects = |path: &str| SIDE_EFFECT_LAYERS.iter().any(|folder| is_in(path, folder));
    let mut files = source_files();
    files.retain(|file| file.used_items().iter().any(|item| has_side_effects(item)));
    assert!(!files.is_empty());
    // The analysis consists of the layers up to `views/ide`. Only higher layers, and the
    // side-effect layers themselves, may be among these files.
    for file in files {
        let is_above_views = rank(&file.module) > rank("views/ide");
        assert!(
            is_above_views || has_side_effects(&file.module),
            "{}",
            file.module
        );
    }
}

/// Running Git anywhere else would bypass the safeguards in `Git::command`.
#[test]
fn only_the_git_module_spawns_git_processes() {
    let mut files = source_files();
    files.retain(|file| file.product_code().contains("\"git\""));
    let modules = Vec::from_iter(files.iter().map(|file| &file.module));
    assert_eq!(modules, ["inputs/git"]);
}

#[test]
fn plan_crate_contains_no_cloud_specific_code() {
    let mut files = source_files();
    files.retain(|file| file.is_in("engine/plan"));
    assert!(!files.is_empty());
    let cloud = Regex::new(r"(?i:(\b|_)(aws|arn|google|azure))|Aws|Arn|Google|Azure").unwrap();
    for file in files {
        for line in file.product_code().lines() {
            assert!(
                !cloud.is_match(line),
                "{}: move this to the provider's folder in identity/: {line}",
                file.module
            );
        }
    }
}

/// Cargo's test discovery is turned off, so an undeclared file would be skipped silently.
#[test]
fn every_test_file_and_folder_is_declared_in_a_test_binary() {
    // Each folder of tests, and the file that must declare its entries.
    for (folder, list) in [
        ("tests", "Cargo.toml"),
        ("tests/it", "tests/it/main.rs"),
        ("tests/real", "tests/real/main.rs"),
    ] {
        let declarations = fs::read_to_string(repository().join(list)).unwrap();
        for entry in fs::read_dir(repository().join(folder)).unwrap() {
            let path = entry.unwrap().path();
            // A package declares its own targets.
            if path.ends_with("main.rs") || path.join("Cargo.toml").exists() {
                continue;
            }
            let has_root = path.join("mod.rs").exists() || path.join("main.rs").exists();
            if has_root || path.extension().is_some_and(|it| it == "rs") {
                let name = path.file_stem().unwrap().display();
                let forms = [format!("mod {name};"), format!("\"tests/{name}/main.rs\"")];
                assert!(forms.iter().any(|it| declarations.contains(it)), "{path:?}");
            }
        }
    }
}

fn read_cargo_metadata() -> Json {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["metadata", "--no-deps", "--frozen", "--format-version=1"]);
    tools::run(cargo.current_dir(repository())).parse().unwrap()
}

#[test]
fn only_the_cli_and_the_server_depend_on_crates_in_the_features_folder() {
    let is_below = |path: &Json, folder: &str| {
        let path = Path::new(path.as_str().unwrap_or_default());
        path.starts_with(repository().join(folder))
    };
    let is_feature = |dependency: &Json| {
        // Tests may call a feature directly.
        dependency["kind"] != "dev" && is_below(&dependency["path"], "src/features")
    };
    let metadata = read_cargo_metadata();
    let packages = metadata["packages"].as_array().unwrap().iter();
    let mut users: Vec<_> = packages
        .filter(|it| !is_below(&it["manifest_path"], "tests"))
        .filter(|it| {
            it["dependencies"]
                .as_array()
                .unwrap()
                .iter()
                .any(is_feature)
        })
        .map(|it| it["name"].as_str().unwrap())
        .collect();
    users.sort_unstable();
    assert_eq!(users, ["gantrycd-cli", "gantrycd-lsp"]);
}

/// `cargo test` silently skips the tests of a crate that isn't a default member.
#[test]
fn every_crate_is_a_default_member_of_the_cargo_workspace() {
    let metadata = read_cargo_metadata();
    let count = |key: &str| metadata[key].as_array().unwrap().len();
    assert_eq!(
        count("workspace_default_members"),
        count("workspace_members")
    );
}

/// These crates have `test = false`, so that they compile only once. Their tests belong in
/// `tests/unit`.
#[test]
fn crates_whose_test_harness_is_disabled_contain_no_inline_tests() {
    for file in source_files() {
        if [
            "identity",
            "inputs",
            "engine",
            "views",
            "features/graph",
            "features/rename",
        ]
        .iter()
        .any(|it| file.is_in(it))
        {
            assert!(
                !file.text.contains("#[test]"),
                "{} has a test that never runs",
                file.module
            );
        }
    }
}

/// Advice such as `state rm` can orphan an object if it is given in the wrong situation, so it is
/// confined to the modules that first check whether it is safe. So is assigning a `Remedy`, the
/// value that lets a finding offer this kind of advice as a quick fix.
#[test]
fn advice_to_modify_terraform_state_appears_only_in_the_modules_that_build_fixes() {
    let commands = Regex::new(concat!(
        r"-reconfigure|-migrate-state|state (push|rm|mv)",
        r"|lifecycle \{ destroy = false",
        r"|= Remedy::[A-Z]\w+[(; ]",
    ))
    .unwrap();
    let mut count = 0;
    for file in source_files() {
        let is_remedy = ["remedies", "fixes", "model/steps", "model/fix"]
            .iter()
            .any(|folder| file.is_in(&format!("engine/checks/{folder}")));
        // `gantrycd-ls init` names these flags to warn against the migration that Terraform
        // proposes.
        let may_change = is_remedy || file.is_in("features/fetch/init");
        for line in file
            .text
            .lines()
            .filter(|line| !line.trim_start().starts_with("//") && commands.is_match(line))
        {
            assert!(may_change, "{}: {line}", file.module);
            count += 1;
        }
    }
    assert!(count > 10, "the regex found too little advice");
}
