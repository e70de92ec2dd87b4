//! Builds test workspaces from a compact text format, and provides the assertions that most tests
//! run on them, such as [`check`], [`check_action`] and [`hover`].
//!
//! # Files and markers
//!
//! A fixture is one string containing several files, each introduced by a `#- path` line. A
//! `^^^ code: text` line below a line of code expects a finding at the marked columns, with `text`
//! in its message. The code may be preceded by a severity. A test fails if any finding is missing
//! or unexpected. `$0` marks the cursor.
//!
//! ```text
//! #- a/main.tf
//! provider "aws" {
//! ^^^^^^^^^^^^^^^^ error breaks-reader: destroys a topic that stack `b` reads
//!   region = "eu-west-1"
//! }
//! #- a/terraform.tfstate
//! aws_sns_topic.orders arn=arn:aws:sns:eu-west-1:111122223333:orders .name=orders
//! #- b/main.tf
//! …
//! ```
//!
//! # State files
//!
//! A state file can be written with one line per resource instance: its address, followed by any of
//! these words, in which `␣` stands for a space:
//!
//! - `arn=…` and `catalog=…` set the attributes `arn` and `catalog_id`.
//! - `.NAME=…` sets any other attribute, `.NAME[]=A,B` a list, and `.BLOCK.NAME=…` an attribute in
//!   a nested block.
//! - `id=…` and `realm=…` set the tags `gantrycd:resource-identity` and
//!   `gantrycd:resource-identity-realm`, or their equivalents in other clouds. To set the attribute
//!   `id` instead, write `.id=…`.
//! - `tag:KEY=…` sets any other tag.
//! - `all-id=…`, `all-realm=…` and `all-tag:KEY=…` set those tags only in `tags_all`.
//! - `untaggable` omits the tag attributes.
//! - `provider=…` sets the provider's source address, and `alias=…` names the provider
//!   configuration.
//! - `deposed=…`, `tainted` and `skip_destroy` mark the instance accordingly.
//! - `@KEY=…` sets a key in the instance's `identity` object, which is Terraform's own notion of
//!   resource identity.
//! - `filter:NAME=A,B` adds a filter to a data source lookup.
//!
//! The line `output.NAME` declares an output in the state, and `output.NAME=JSON` also sets its
//! value.
//!
//! # Special files
//!
//! Files under `github.com/acme/payments/` aren't part of the workspace. They form a second
//! repository that has published its stacks to the organization index, the database through which
//! repositories see each other's stacks.
//!
//! A file introduced by `#- path (UTF-16)` is saved in that encoding, and its `^^^` marks apply to
//! the whole file.
//!
//! If a `main.tf` has a `provider` block but no resources, a lock file is added so that its
//! directory is recognized as a stack.
//!
//! The files in `tests/data/cases/findings` use the same format and can be added without
//! recompiling. See `tests/data/cases/README.md`.

pub mod elsewhere;
mod formatter;
mod noise;
mod unrelated_resources;
mod wording;

use std::path::Path;
use std::sync::{Arc, OnceLock};

use gantrycd_analysis::{Analyzer, Snapshot};
use gantrycd_base::cache::Cache;
use gantrycd_base::files::canonical_path;
use gantrycd_base::text::{FileEncoding, Span};
use gantrycd_checks::{self as checks, Finding, read_editor_settings};
use gantrycd_identity::{Address, IdentityRegistry, Mode, ProviderRules, TagScheme};
use gantrycd_inputs::project::{GivenPlan, Workspace};
use gantrycd_inputs::settings::Settings;
use gantrycd_inputs::state::saved_plan::read_plan;
use gantrycd_language::eval::Location;
use gantrycd_organization_index::elsewhere::IndexFacts;
use gantrycd_plan::is_needed_argument;
use gantrycd_views::ide;
use indoc::indoc;
use serde_json::{Map, Value, json};

use formatter::terraform_fmt;
use noise::Noise;

/// The start of a fixture in which stacks `a` and `b` both call the module in `m`. Append the
/// module's files to it.
pub const TWO_STACKS: &str = indoc! {r#"

    #- a/main.tf
    module "m" {
      source = "../m"
    }
    #- b/main.tf
    module "m" {
      source = "../m"
    }
"#};

/// The suffix on a `#- path` line that saves the file as UTF-16.
pub const UTF16_SUFFIX: &str = " (UTF-16)";

/// Creates a temporary directory whose path contains no symlinks, like a real workspace root. On
/// macOS, `TMPDIR` is behind a symlink.
fn temporary_directory() -> tempfile::TempDir {
    tempfile::tempdir_in(canonical_path(std::env::temp_dir()).unwrap()).unwrap()
}

/// A workspace in a temporary directory.
pub struct Fixture {
    directory: tempfile::TempDir,
    /// The directory for the files under `github.com/acme/payments/`, if there are any.
    other_repository: OnceLock<tempfile::TempDir>,
    expected: Vec<ExpectedFinding>,
    plans: Vec<Arc<GivenPlan>>,
    /// The file that contained `$0`, and the marker's byte offset.
    cursor: Option<(String, u32)>,
}

/// A finding that a `^^^` line expects.
struct ExpectedFinding {
    /// `PATH:LINE:START..END CODE`, as [`describe_finding`] formats it.
    location: String,
    severity: Option<String>,
    /// A substring of the expected message.
    text: String,
}

/// How configuration files are written.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LineEndings {
    /// Exactly as they appear in the fixture.
    Plain,
    /// With a byte order mark and `\r\n`, as some editors on Windows do.
    Windows,
}

impl LineEndings {
    fn apply(self, text: &str) -> String {
        match self {
            LineEndings::Plain => text.to_owned(),
            LineEndings::Windows => {
                let text = text.trim_start_matches('\u{feff}');
                format!(
                    "\u{feff}{}",
                    text.replace("\r\n", "\n").replace('\n', "\r\n")
                )
            }
        }
    }
}

/// Returns the length in bytes of any byte order mark in `text`. Offsets in the analysis exclude
/// it.
fn bom_length(text: &str) -> usize {
    text.len() - text.strip_prefix('\u{feff}').unwrap_or(text).len()
}

/// Whether a file has a `provider` block, but no `resource`, `data` or `module` block.
fn has_only_providers(file: &str) -> bool {
    let has = |keyword: &str| {
        file.contains(&format!("{keyword} \"")) || file.contains(&format!("\"{keyword}\":"))
    };
    has("provider") && !["resource", "data", "module"].into_iter().any(has)
}

impl Fixture {
    /// Writes the files in `text`, which uses the format described in the module docs.
    pub fn new(text: &str) -> Self {
        Self::write(text, LineEndings::Plain, None)
    }

    /// Like [`Self::new`], but writes configuration files with a byte order mark and `\r\n`.
    pub fn windows(text: &str) -> Self {
        Self::write(text, LineEndings::Windows, None)
    }

    /// Like [`Self::windows`], but also adds comments, unused locals and unrelated applied
    /// resources, none of which should affect any finding.
    pub fn noisy(text: &str) -> Self {
        let fixture = Self::write(text, LineEndings::Windows, Some(Noise::new(text)));
        // Finding the stacks requires an analysis, so skip it for the many fixtures without state.
        if text.contains(".tfstate") {
            unrelated_resources::add_to(&fixture);
        }
        fixture
    }

    fn write(text: &str, line_endings: LineEndings, mut noise: Option<Noise>) -> Self {
        let mut fixture = Self {
            directory: temporary_directory(),
            other_repository: OnceLock::new(),
            expected: Vec::new(),
            plans: Vec::new(),
            cursor: None,
        };
        // Split the text into files, taking out the `^^^` lines.
        let mut files: Vec<(&str, String)> = Vec::new();
        for line in text.split_inclusive('\n') {
            if let Some(path) = line.strip_prefix("#- ") {
                files.push((path.trim(), String::new()));
                continue;
            }
            let Some((path, file)) = files.last_mut() else {
                assert!(line.trim().is_empty(), "no file for {line:?}");
                continue;
            };
            // In a `^^^` line, `start` and `length` locate the carets, and the expectation follows.
            let expectation = line.trim_start().trim_start_matches('^');
            let start = line.len() - line.trim_start().len();
            let length = line.trim_start().len() - expectation.len();
            // A line without carets is part of the file.
            if length == 0 {
                file.push_str(line);
                continue;
            }
            let (code, text) = expectation
                .trim()
                .split_once(": ")
                .unwrap_or((expectation.trim(), ""));
            let (severity, code) = match code.split_once(' ') {
                Some((severity, code)) => (Some(severity.to_owned()), code),
                None => (None, code),
            };
            let line = file.lines().count();
            fixture.expected.push(ExpectedFinding {
                location: match path.strip_suffix(UTF16_SUFFIX) {
                    Some(path) => format!("{path} {code}"),
                    None => format!("{path}:{line}:{start}..{} {code}", start + length),
                },
                severity,
                text: text.to_owned(),
            });
        }
        // Add a lock file next to each `main.tf` that only has providers, to make it a stack.
        let provider_only = files.iter().filter(|(_, file)| has_only_providers(file));
        let directories = provider_only
            .filter_map(|(path, _)| path.trim_end_matches(".json").strip_suffix("main.tf"));
        let lock_files: Vec<_> = directories
            .map(|directory| format!("{directory}.terraform.lock.hcl"))
            .collect();
        let lock_files = lock_files.iter().map(|path| (path.as_str(), String::new()));
        for (path, mut file) in lock_files.chain(files) {
            if let Some(noise) = &mut noise {
                noise.add_to(path, &mut file);
            }
            let configuration_suffixes = [
                ".tf",
                ".tofu",
                ".tf.json",
                ".tofu.json",
                ".tfvars",
                ".hcl",
                ".yml",
            ];
            if configuration_suffixes.iter().any(|it| path.ends_with(it)) {
                file = line_endings.apply(&file);
            }
            if let Some(at) = file.find("$0") {
                file.replace_range(at..at + 2, "");
                let bom = bom_length(&file);
                fixture.cursor = Some((path.to_owned(), (at - bom) as u32));
            }
            if path.ends_with(".tfstate") && !file.trim().is_empty() && !file.starts_with('{') {
                file = state_json(path, &file);
            }
            let (path, encoding) = match path.strip_suffix(UTF16_SUFFIX) {
                Some(path) => (fixture.path(path), FileEncoding::Utf16Le),
                None => (fixture.path(path), FileEncoding::Utf8),
            };
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, encoding.encode(file.as_bytes()).unwrap()).unwrap();
        }
        fixture
    }

    /// Resolves a path as written in the fixture to its location on disk.
    pub fn path(&self, path: &str) -> std::path::PathBuf {
        match path.strip_prefix(elsewhere::OTHER_REPOSITORY) {
            Some(rest) => {
                let other = self.other_repository.get_or_init(temporary_directory);
                other.path().join(rest.trim_start_matches('/'))
            }
            None => self.directory.path().join(path),
        }
    }

    /// Returns the file that contained `$0`, and the marker's byte offset.
    #[track_caller]
    pub fn cursor(&self) -> (std::path::PathBuf, u32) {
        let (name, at) = self.cursor.as_ref().expect("a cursor");
        (self.path(name), *at)
    }

    /// Opens the workspace, with the plans from [`Self::add_plan`].
    pub fn workspace(&self) -> Workspace {
        let registry = Arc::new(IdentityRegistry::built_in());
        let mut workspace = Workspace::open(self.directory.path(), registry);
        workspace.use_plans(&self.plans);
        workspace
    }

    /// Analyzes the files as they currently are on disk.
    pub fn snapshot(&self) -> Snapshot {
        self.analyze(&mut self.workspace())
    }

    /// Analyzes the workspace with a plan for `stack`, given as the output of
    /// `terraform show -json`.
    pub fn snapshot_with_plan(&self, stack: &str, plan: &Value) -> Snapshot {
        let mut workspace = self.workspace();
        workspace.use_plans(&[self.read_plan(stack, plan)]);
        self.analyze(&mut workspace)
    }

    /// Adds a plan for `stack` that all later snapshots use.
    pub fn add_plan(&mut self, stack: &str, plan: &Value) {
        self.plans.push(self.read_plan(stack, plan));
    }

    fn read_plan(&self, stack: &str, plan: &Value) -> Arc<GivenPlan> {
        let text = plan.to_string();
        let (state, saved) = read_plan(&mut text.as_bytes(), is_needed_argument).unwrap();
        // Give each plan its own path (`plan.json`, `plan+.json`, …), or else the stacks would
        // appear to share a state.
        let name = format!("plan{}.json", "+".repeat(self.plans.len()));
        Arc::new(GivenPlan {
            scopes: Default::default(),
            stack_names: vec![stack.into()],
            path: self.path(&name).into(),
            prior_state: state.into(),
            saved,
        })
    }

    /// Returns the snapshot from a second run that reuses the first one's cache.
    ///
    /// A stack isn't cached while its state is only seconds old. To cover such a stack, call
    /// [`wait_until_cacheable`](crate::tools::wait_until_cacheable) first.
    pub fn cached_snapshot(&self) -> Snapshot {
        self.run_twice(Snapshot::clone)
    }

    /// Analyzes the workspace twice with a shared cache, calling `inspect` each time, and returns
    /// the second result.
    pub fn run_twice<T>(&self, inspect: impl Fn(&Snapshot) -> T) -> T {
        let directory = temporary_directory();
        let run = || {
            let (root, registry) = (self.directory.path(), IdentityRegistry::built_in().into());
            let mut workspace = Workspace::open_without_states(root, registry, Arc::default());
            let cache = Arc::new(Cache::open(directory.path(), workspace.root()));
            workspace.cache = Some(cache);
            workspace.use_plans(&self.plans);
            workspace.load_all();
            let snapshot = self.analyze(&mut workspace);
            let result = inspect(&snapshot);
            snapshot.save_cache();
            result
        };
        run();
        run()
    }

    fn analyze(&self, workspace: &mut Workspace) -> Snapshot {
        let mut analyzer = Analyzer::default();
        let (snapshot, _) = analyzer.update(workspace);
        // With a second repository, analyze again with what the organization index knows about it.
        let Some(facts) = self.index_facts(&snapshot) else {
            return snapshot;
        };
        facts.apply(workspace, &mut analyzer);
        analyzer.update(workspace).0
    }

    /// Returns what the organization index would report about the second repository, or `None` if
    /// the fixture doesn't have one.
    pub fn index_facts(&self, snapshot: &Snapshot) -> Option<IndexFacts> {
        let root = self.other_repository.get()?.path();
        Some(elsewhere::index_facts(snapshot, root))
    }
}

/// Expands `rows`, in the one-line-per-instance format described in the module docs, into a version
/// 4 state file. `path` becomes its lineage.
pub fn state_json(path: &str, rows: &str) -> String {
    let outputs = rows.lines().filter_map(|line| line.strip_prefix("output."));
    let outputs = outputs.map(|line| {
        let (name, value) = line.split_once('=').unwrap_or((line, r#""""#));
        (name, json!({"value": value.parse::<Value>().unwrap()}))
    });
    let outputs: Value = outputs.collect();
    let resources: Vec<Value> = rows
        .lines()
        .filter(|line| !line.trim().is_empty() && !line.starts_with("output."))
        .map(|line| {
            let mut words = line.split_whitespace();
            let address = words.next().unwrap();
            let address = Address::parse(address).unwrap_or_else(|| panic!("{address}"));
            // The names of the tag attributes and keys depend on the cloud.
            let scheme = TagScheme::for_type(&address.resource_type);
            let source = ProviderRules::for_type(&address.resource_type).public_source();
            let mut provider =
                source.unwrap_or_else(|| "registry.terraform.io/hashicorp/aws".into());
            let mut alias = String::new();
            let mut instance = Map::new();
            let mut attributes = Map::from_iter([("timeouts".to_owned(), Value::Null)]);
            // The resource's own tags, and those in `tags_all`, which include the provider's
            // defaults.
            let (mut own, mut all, mut taggable) = (Map::new(), Map::new(), true);
            for word in words {
                let word = &*word.replace('␣', " ");
                let (key, value) = word.split_once('=').unwrap_or((word, ""));
                match key {
                    "arn" => _ = attributes.insert("arn".into(), json!(value)),
                    "catalog" => _ = attributes.insert("catalog_id".into(), json!(value)),
                    "id" => _ = own.insert(scheme.identity_key.into(), json!(value)),
                    "realm" => _ = own.insert(scheme.realm_key.into(), json!(value)),
                    "all-id" => _ = all.insert(scheme.identity_key.into(), json!(value)),
                    "all-realm" => _ = all.insert(scheme.realm_key.into(), json!(value)),
                    "provider" => provider = value.to_owned(),
                    "alias" => alias = format!(".{value}"),
                    "deposed" => _ = instance.insert("deposed".into(), json!(value)),
                    "tainted" => _ = instance.insert("status".into(), json!("tainted")),
                    "skip_destroy" => _ = instance.insert("skip_destroy".into(), json!(true)),
                    "untaggable" => taggable = false,
                    _ if key.starts_with("tag:") => {
                        _ = own.insert(key["tag:".len()..].into(), json!(value))
                    }
                    _ if key.starts_with("all-tag:") => {
                        _ = all.insert(key["all-tag:".len()..].into(), json!(value))
                    }
                    _ if key.starts_with("filter:") => {
                        let values = Vec::from_iter(value.split(','));
                        let filters = attributes.entry("filter").or_insert(json!([]));
                        let filter = json!({ "name": key["filter:".len()..], "values": values });
                        filters.as_array_mut().unwrap().push(filter);
                    }
                    _ if key.starts_with('.') => {
                        let name = key[1..].trim_end_matches("[]");
                        let is_list = key.ends_with("[]");
                        let value = if is_list {
                            json!(Vec::from_iter(value.split_terminator(',')))
                        } else {
                            json!(value)
                        };
                        match name.split_once('.') {
                            Some((block, name)) => {
                                attributes.entry(block).or_insert(json!([{}]))[0][name] = value
                            }
                            None => _ = attributes.insert(name.into(), value),
                        }
                    }
                    _ if key.starts_with('@') => {
                        instance.entry("identity").or_insert(json!({}))[&key[1..]] = json!(value)
                    }
                    other => panic!("unknown word in a state line: {other}"),
                }
            }
            if taggable {
                all.extend(own.clone());
                attributes.insert(scheme.own.into(), own.into());
                if let Some(name) = scheme.all
                    && (address.mode == Mode::Managed || scheme.own_needs_all)
                {
                    attributes.insert(name.into(), all.into());
                }
            }
            if let Some(key) = &address.key {
                let key = match key {
                    gantrycd_identity::InstanceKey::Index(index) => json!(index),
                    gantrycd_identity::InstanceKey::Name(name) => json!(**name),
                };
                instance.insert("index_key".into(), key);
            }
            instance.insert("attributes".into(), attributes.into());
            json!({
                "module": address.module.to_string(),
                "mode": address.mode.as_str(),
                "type": &*address.resource_type,
                "name": &*address.name,
                "provider": format!(r#"provider["{provider}"]{alias}"#),
                "instances": [instance],
            })
        })
        .collect();
    json!({"version": 4, "serial": 1, "lineage": path, "outputs": outputs, "resources": resources})
        .to_string()
}

/// Checks which identity the built-in rules derive for each resource instance in `table`.
///
/// Each line is `INSTANCE => IDENTITY`, where the instance is written as in a fixture's state. If
/// it has no identity, the line is `INSTANCE => REASON by RULE`, naming the rule that decided so.
#[track_caller]
pub fn check_identities(table: &str) {
    for line in table.trim().lines() {
        let (row, expected) = line.split_once(" => ").unwrap();
        let state = gantrycd_inputs::state::read(state_json("", row).as_bytes()).unwrap();
        let trace = IdentityRegistry::built_in()
            .rule_input(&state.rows.unpack_all()[0].row, false)
            .trace();
        let found = match trace.result {
            Ok(identity) => identity.to_string(),
            Err(reason) => format!(
                "{} by {}",
                reason.name(),
                trace.steps.last().unwrap().rule.name
            ),
        };
        assert_eq!(found, expected, "{row}");
    }
}

/// Checks that a fixture produces exactly the marked findings, both as written and [with noise
/// added](Fixture::noisy).
#[track_caller]
pub fn check(text: &str) {
    check_with(&json!({}), text);
}

/// Like [`check`], but with the given editor settings.
#[track_caller]
pub fn check_with(editor: &Value, text: &str) {
    let (editor, problems) = read_editor_settings(editor);
    assert!(problems.is_empty(), "{problems:#?}");
    assert_findings(&Fixture::new(text), &editor, |_| true);
    assert_findings(&Fixture::noisy(text), &editor, |_| true);
}

/// Like [`check`], but turns off `data-loss`, for a test that destroys a bucket or table but is
/// about something else.
#[track_caller]
pub fn check_without_data_loss(text: &str) {
    check_with(&json!({"checks": {"data-loss": {"severity": "off"}}}), text);
}

/// Like [`check`], but ignores `syntax` and `workspace-file` findings, and skips the noisy run.
#[track_caller]
pub fn check_with_syntax_errors(text: &str) {
    assert_findings(&Fixture::new(text), &Settings::default(), |finding| {
        !["syntax", "workspace-file"].contains(&finding.code)
    });
}

/// Runs all checks, and returns the findings with this code.
pub fn run_check(snapshot: &Snapshot, code: &str) -> Vec<Finding> {
    let mut findings = checks::run(snapshot, &Settings::default());
    findings.retain(|finding| finding.code == code);
    findings
}

/// Runs all checks with the `editor` settings. Leaves out `data-loss` findings, which many fixtures
/// trigger incidentally by destroying a bucket or table.
pub fn run_without_data_loss(snapshot: &Snapshot, editor: &Settings) -> Vec<Finding> {
    let mut findings = checks::run(snapshot, editor);
    findings.retain(|finding| finding.code != "data-loss");
    findings
}

/// Asserts that the findings selected by `is_compared` are exactly the marked ones, and that all
/// findings follow the wording conventions. Returns the snapshot for further assertions.
#[track_caller]
pub fn assert_findings(
    fixture: &Fixture,
    editor: &Settings,
    is_compared: impl Fn(&Finding) -> bool,
) -> Snapshot {
    let mut workspace = fixture.workspace();
    workspace.set_variables(&editor.variables);
    let snapshot = fixture.analyze(&mut workspace);
    let mut findings = checks::run(&snapshot, editor);
    for finding in &findings {
        wording::assert_well_worded(&snapshot, finding);
    }
    findings.retain(is_compared);
    let found: Vec<_> = findings
        .iter()
        .map(|it| describe_finding(&snapshot, it))
        .collect();
    let mut unmatched: Vec<_> = found.iter().zip(&findings).collect();
    for expected in &fixture.expected {
        let at = unmatched.iter().position(|(location, finding)| {
            let severity = expected.severity.as_deref();
            **location == expected.location
                && severity.is_none_or(|wanted| wanted == finding.severity.as_str())
                && finding.message().contains(&expected.text)
        });
        match at {
            Some(at) => _ = unmatched.remove(at),
            None => panic!(
                "not found: {} {:?}\nfound: {:#?}",
                expected.location,
                expected.text,
                findings
                    .iter()
                    .map(|finding| (
                        finding.severity,
                        describe_finding(&snapshot, finding),
                        finding.message()
                    ))
                    .collect::<Vec<_>>()
            ),
        }
    }
    assert!(
        unmatched.is_empty(),
        "not expected: {:#?}",
        unmatched
            .iter()
            .map(|(location, finding)| (location, finding.message()))
            .collect::<Vec<_>>()
    );
    snapshot
}

/// Applies the code action at the cursor whose title contains `title`, and compares the file with
/// `after`.
///
/// Also checks that the result has no syntax errors, stays formatted, and no longer offers the
/// action. Runs with both Unix and Windows line endings.
#[track_caller]
pub fn check_action(before: &str, title: &str, after: &str) {
    check_action_in(Fixture::new(before), title, after);
    let windows = Fixture::windows(before);
    check_action_in(windows, title, &LineEndings::Windows.apply(after));
}

#[track_caller]
fn check_action_in(mut fixture: Fixture, title: &str, after: &str) {
    let (name, cursor) = fixture.cursor.take().expect("a cursor");
    let path = fixture.path(&name);
    let offered = |fixture: &Fixture, cursor: u32| {
        let snapshot = fixture.snapshot();
        let findings = checks::run(&snapshot, &Settings::default());
        let actions = ide::actions(
            &snapshot,
            &checks::FileProblems::new(&snapshot, &path, &findings),
            Span::empty_at(cursor as usize),
            &[],
        );
        let fixes = actions.iter().map(|it| it.fix.clone());
        // A fix may be offered without planning the edited stacks, so confirm that it also passes
        // that full validation.
        for fix in fixes.clone() {
            checks::try_edits(&snapshot, &fix.edits).expect(&fix.title);
        }
        fixes.collect::<Vec<_>>()
    };
    let fixes = offered(&fixture, cursor);
    let has_title = |it: &&checks::Fix| it.title.contains(title);
    let matching: Vec<_> = fixes.iter().filter(has_title).collect();
    let [fix] = matching[..] else {
        panic!("expected one action {title:?}, found {fixes:#?}");
    };
    let text = std::fs::read_to_string(&path).unwrap();
    let edited = apply_edits(&path, &fix.edits);
    assert_eq!(edited, after);
    // Work out where the cursor ends up, to ask for the actions there again.
    let before_cursor = fix
        .edits
        .iter()
        .filter(|edit| edit.location.span.end <= cursor);
    let shifts =
        before_cursor.map(|edit| edit.new_text.len() as i64 - edit.location.span.len() as i64);
    let moved = i64::from(cursor) + shifts.sum::<i64>();
    // A file that was formatted must stay formatted.
    if let (Some(formatted_before), Some(formatted_after)) =
        (terraform_fmt(&path, &text), terraform_fmt(&path, &edited))
        && formatted_before == text
    {
        assert_eq!(formatted_after, edited, "terraform fmt changes the result");
    }
    std::fs::write(&path, edited).unwrap();
    let snapshot = fixture.snapshot();
    let errors = snapshot.file(&path).map(|it| it.syntax_errors());
    assert_eq!(errors, Some(&[][..]), "the result has syntax errors");
    let again = offered(&fixture, moved.max(0) as u32);
    let again: Vec<_> = again.iter().filter(has_title).collect();
    assert!(again.is_empty(), "offered again: {again:#?}");
}

/// Returns the contents of `path` with `edits` applied, without saving them. Panics if an edit is
/// for another file.
#[track_caller]
pub fn apply_edits(path: &Path, edits: &[checks::Edit]) -> String {
    let mut text = std::fs::read_to_string(path).unwrap();
    let bom = bom_length(&text);
    let mut edits: Vec<_> = edits.iter().collect();
    edits.sort_by_key(|it| std::cmp::Reverse(it.location.span));
    for edit in edits {
        assert_eq!(*edit.location.path, *path);
        let range = edit.location.span.range();
        text.replace_range(range.start + bom..range.end + bom, &edit.new_text);
    }
    text
}

/// Returns the titles of the code actions at the cursor, in order.
#[track_caller]
pub fn actions(text: &str) -> Vec<String> {
    let fixture = Fixture::new(text);
    let (name, cursor) = fixture.cursor.clone().expect("a cursor");
    let snapshot = fixture.snapshot();
    let findings = checks::run(&snapshot, &Settings::default());
    let path = fixture.path(&name);
    let actions = ide::actions(
        &snapshot,
        &checks::FileProblems::new(&snapshot, &path, &findings),
        Span::empty_at(cursor as usize),
        &[],
    );
    actions.iter().map(|it| it.fix.title.clone()).collect()
}

/// Checks that there are no actions at the cursor.
#[track_caller]
pub fn check_no_action(text: &str) {
    let offered = actions(text);
    assert!(offered.is_empty(), "{offered:#?}");
}

/// Returns the Markdown of the hover at the cursor, with link targets written as `<path:line>`.
#[track_caller]
pub fn hover(text: &str) -> Option<String> {
    hover_with(&json!({}), text)
}

/// Like [`hover`], but with the given editor settings.
#[track_caller]
pub fn hover_with(editor: &Value, text: &str) -> Option<String> {
    let fixture = Fixture::new(text);
    let (name, cursor) = fixture.cursor.clone().expect("a cursor");
    let snapshot = fixture.snapshot();
    let link = |location: &Location| {
        let source = snapshot.source(&location.path).unwrap();
        let line = source
            .position(location.span.start, Default::default())
            .line
            + 1;
        format!("{}:{line}", snapshot.relative(&location.path))
    };
    let (editor, _) = read_editor_settings(editor);
    let hover = ide::hover(
        &snapshot,
        &editor,
        &fixture.path(&name),
        cursor,
        &link,
        Default::default(),
    )?;
    // Drop the state's age, which is always the same because the file was just written.
    Some(
        hover
            .markdown
            .replace(", cached less than a minute ago", ""),
    )
}

/// Returns each completion at the cursor as its name, and the line that results from accepting it.
#[track_caller]
pub fn completions(text: &str) -> Vec<(String, String)> {
    let fixture = Fixture::new(text);
    let (name, cursor) = fixture.cursor.clone().expect("a cursor");
    let snapshot = fixture.snapshot();
    let path = fixture.path(&name);
    let source = snapshot.source(&path).unwrap();
    let accept = |completion: ide::Completion| {
        assert!(completion.span.touches(cursor), "{completion:?}");
        let mut line = Span {
            start: source.line_start(cursor),
            end: source.text().len() as u32,
        };
        line = source.first_line(line);
        assert!(line.contains(completion.span), "{completion:?}");
        let replaced = completion.span.range();
        let range = line.range();
        let text = source.text();
        let (before, after) = (
            &text[range.start..replaced.start],
            &text[replaced.end..range.end],
        );
        (
            completion.name,
            [before, &completion.new_text, after].concat(),
        )
    };
    let completions = ide::completion(&snapshot, &path, cursor).into_iter();
    completions.map(accept).collect()
}

/// Formats each navigation target as `path:line text`, with 1-based lines. A target outside the
/// configuration is shown as just its path.
pub fn describe_targets(snapshot: &Snapshot, targets: &[ide::NavigationTarget]) -> Vec<String> {
    let describe = |target: &ide::NavigationTarget| {
        let location = &target.location;
        let path = snapshot.relative(&location.path);
        let Some(source) = snapshot.source(&location.path) else {
            assert_eq!(
                (location.span, target.block_span),
                (Span::empty_at(0), Span::empty_at(0))
            );
            return path.into();
        };
        assert!(target.block_span.contains(location.span), "{target:?}");
        let start = source.position(location.span.start, Default::default());
        format!("{path}:{} {}", start.line + 1, source.slice(location.span))
    };
    targets.iter().map(describe).collect()
}

/// Formats a finding as `PATH:LINE:START..END CODE`, with a 1-based line and 0-based columns in
/// characters. If the file's source isn't available, the format is just `PATH CODE`.
fn describe_finding(snapshot: &Snapshot, finding: &Finding) -> String {
    let path: &Path = &finding.location.path;
    let Some(source) = snapshot.source(path) else {
        return format!("{} {}", snapshot.relative(path), finding.code);
    };
    let at = |offset| source.position(offset, gantrycd_base::text::Encoding::Utf32);
    let (start, end) = (
        at(finding.location.span.start),
        at(finding.location.span.end),
    );
    assert_eq!(start.line, end.line, "the finding spans several lines");
    format!(
        "{}:{}:{}..{} {}",
        snapshot.relative(path),
        start.line + 1,
        start.character,
        end.character,
        finding.code
    )
}

/// Returns the problems that an editor shows in one file when it has no Git commit to compare with.
pub fn show_file<'a>(findings: &'a checks::CheckRunner, path: &Path) -> checks::FileProblems<'a> {
    checks::FileProblems::new(findings.snapshot(), path, findings.by_file().all())
}
