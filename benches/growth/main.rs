//! Measures how the binary's CPU time and peak memory grow with the size of its input, and the cost
//! of inputs near or beyond a limit. The benchmark fails if a result is wrong or a measurement
//! misses its target.
//!
//! Run it with `cargo bench --bench growth -- --size 300 --runs 3 --program BINARY WORD`:
//!
//! - `--size` sets the smaller of the two input sizes. The other is ten times as large.
//! - `--runs` sets the number of runs, of which the lowest cost is reported.
//! - `--program` measures another build.
//! - `WORD` selects the inputs whose names contain it.

use gantrycd_support::growth;
use gantrycd_support::large_inputs;
mod meter;

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::Duration;
use std::{fs, io};

use gantrycd_base::files::canonical_path;
use gantrycd_support::test_editor::{FileEvents, TestEditor};
use growth::{ENVIRONMENTS, GrowingShape, Usage, WITH_SHARED_FILE, list_shapes};
use large_inputs::{Files, LARGE_INPUTS, LargeInput, SLOW_INPUTS};
use meter::{Cost, measure};
use serde_json::{Value, json};
use tempfile::TempDir;

/// The longest time to wait for diagnostics.
const MAX_WAIT: Duration = Duration::from_secs(180);

/// Ten times the input may take this many times the time and the memory.
const MAX_RATIO: f64 = 15.0;

/// The same if each stack reads one file with an entry for each stack. They then read 100 times the bytes.
const MAX_RATIO_WITH_SHARED_FILE: f64 = 30.0;

/// The most that an input near or beyond a limit may cost.
const MAX_COST: Cost = Cost {
    seconds: 1.0,
    megabytes: 512.0,
};

struct GrowthOptions {
    size: usize,
    runs: usize,
    program: PathBuf,
    word: String,
}

impl GrowthOptions {
    fn read() -> Self {
        let mut options = Self {
            size: 300,
            runs: 3,
            program: env!("CARGO_BIN_EXE_gantrycd-ls").into(),
            word: String::new(),
        };
        let mut arguments = std::env::args().skip(1);
        while let Some(argument) = arguments.next() {
            let mut value = || arguments.next().expect("a value follows the option");
            match argument.as_str() {
                "--bench" => {}
                "--size" => options.size = value().parse().expect("the size is a number"),
                "--runs" => options.runs = value().parse().expect("the runs are a number"),
                "--program" => options.program = value().into(),
                _ => options.word = argument,
            }
        }
        options
    }

    fn cheapest(&self, mut run: impl FnMut() -> io::Result<Cost>) -> io::Result<Cost> {
        (1..self.runs).try_fold(run()?, |best, _| Ok(best.min(run()?)))
    }
}

fn main() -> io::Result<ExitCode> {
    if let Some(result) = meter::run_as_meter() {
        return result;
    }
    let options = GrowthOptions::read();
    let mut misses = 0;
    let mut mark = |is_met: bool| {
        misses += usize::from(!is_met);
        if is_met { "" } else { "  MISSED" }
    };
    println!(
        "{} and {} times each; the ratios must be at most {MAX_RATIO}, or \
         {MAX_RATIO_WITH_SHARED_FILE} with one YAML file",
        options.size,
        10 * options.size
    );
    for shape in list_shapes().filter(|it| it.name.contains(&options.word)) {
        let max_ratio = if WITH_SHARED_FILE.contains(&shape.name) {
            MAX_RATIO_WITH_SHARED_FILE
        } else {
            MAX_RATIO
        };
        for usage in shape.usages {
            let cost = |size| options.cheapest(|| run_shape(&options.program, shape, *usage, size));
            let (small, large) = (cost(options.size)?, cost(10 * options.size)?);
            let (time, memory) = (
                large.seconds / small.seconds,
                large.megabytes / small.megabytes,
            );
            println!(
                "{:32}{:8}{:7.3} s{:7.3} s{time:6.1}×{:6.0} MB{:6.0} MB{memory:6.1}×{}",
                shape.name,
                format!("{usage:?}"),
                small.seconds,
                large.seconds,
                small.megabytes,
                large.megabytes,
                mark(time.max(memory) <= max_ratio)
            );
        }
    }
    println!(
        "\nnear and beyond the limits: at most {} s and {} MB",
        MAX_COST.seconds, MAX_COST.megabytes
    );
    for input in LARGE_INPUTS
        .iter()
        .chain(SLOW_INPUTS)
        .filter(|it| it.name.contains(&options.word))
    {
        let root = write(input.files())?;
        let cost = options.cheapest(|| run_large_input(&options.program, input, root.path()))?;
        println!(
            "{:32}{:7.3} s{:6.0} MB  {}{}",
            input.name,
            cost.seconds,
            cost.megabytes,
            input.limit.unwrap_or("within the limits"),
            mark(cost.seconds <= MAX_COST.seconds && cost.megabytes <= MAX_COST.megabytes)
        );
    }
    Ok(ExitCode::from(u8::from(misses > 0)))
}

fn write(files: Files) -> io::Result<TempDir> {
    let root = tempfile::tempdir()?;
    fs::write(root.path().join("gantrycd.hcl"), "")?;
    for (path, text) in files {
        let path = root.path().join(path);
        fs::create_dir_all(path.parent().expect("it is below the root"))?;
        fs::write(path, text)?;
    }
    Ok(root)
}

/// Runs `check`, and returns its output followed by its standard error.
fn check(program: &Path, root: &Path, options: &[&str]) -> io::Result<(String, Cost)> {
    let run = |mut command: Command| {
        command
            .arg("check")
            .args(options)
            .current_dir(root)
            .output()
    };
    let (output, cost) = measure(program, run)?;
    let output = output?;
    assert!(matches!(output.status.code(), Some(0 | 1)), "{output:?}");
    let text = [output.stdout, output.stderr].concat();
    Ok((String::from_utf8_lossy(&text).into_owned(), cost))
}

fn count(list: &Value, key: &str, code: &str) -> usize {
    let items = list.as_array().expect("the output has a list");
    items.iter().filter(|it| it[key] == code).count()
}

fn run_shape(program: &Path, shape: &GrowingShape, usage: Usage, size: usize) -> io::Result<Cost> {
    let root = tempfile::tempdir()?;
    shape.write(root.path(), size);
    let (code, expected) = (shape.code, (shape.findings)(size));
    let options = match usage {
        Usage::Move => return finish_move(program, root.path(), size),
        Usage::Init => return run_init(program, root.path(), size),
        Usage::Actions => return request_actions(program, root.path()),
        Usage::Typing => return type_prefix(program, root.path(), code),
        _ => &usage.arguments().expect("the others are commands")[1..],
    };
    let (output, cost) = check(program, root.path(), options)?;
    // A note on standard error can follow the JSON.
    let parsed = || {
        let mut values = serde_json::Deserializer::from_str(&output).into_iter::<Value>();
        values.next().expect("the output is not empty")
    };
    let found = match usage {
        Usage::Json => count(&parsed()?["findings"], "code", code),
        Usage::Sarif => count(&parsed()?["runs"][0]["results"], "ruleId", code),
        _ => {
            let problems = output.matches(&format!("[{code}]")).count();
            let fixed = output.matches("fixed: ").count();
            // The text has one problem for all findings about one object or cycle.
            match (code, problems) {
                ("duplicate-identity", 1) => size,
                ("dependency-cycle", 1) => expected,
                ("duplicate-identity", _) => 2 * problems,
                _ => problems + fixed,
            }
        }
    };
    assert_eq!(found, expected, "{code} in {} as {usage:?}", shape.name);
    Ok(cost)
}

fn finish_move(program: &Path, root: &Path, size: usize) -> io::Result<Cost> {
    let (output, cost) = measure(program, |mut command| {
        command
            .args(["finish-move", "--write"])
            .current_dir(root)
            .output()
    })?;
    assert!(output?.status.success(), "the move is refused");
    let mut imports = 0;
    for stack in fs::read_dir(root)? {
        let text = fs::read_to_string(stack?.path().join("main.tf")).unwrap_or_default();
        imports += text.matches("import {").count();
    }
    assert!([size, size / 10].contains(&imports), "{imports} imports");
    Ok(cost)
}

fn run_init(program: &Path, root: &Path, size: usize) -> io::Result<Cost> {
    let (output, cost) = measure(program, |mut command| {
        command.arg("init").current_dir(root).output()
    })?;
    assert!(output?.status.success(), "init fails");
    let (output, _) = check(program, root, &["--format", "json"])?;
    let report: Value = serde_json::from_str(&output)?;
    assert_eq!(report["summary"]["stacks"], size * ENVIRONMENTS.len());
    Ok(cost)
}

/// Opens `a/main.tf`, and waits until the diagnostics of a file start with this code.
fn start_editor(command: Command, root: &Path, capabilities: Value, code: &str) -> TestEditor {
    let mut editor = TestEditor::builder(root)
        .command(command)
        .capabilities(capabilities)
        .file_events(FileEvents::RealWatcher)
        .real_clock()
        .start();
    editor.open("a/main.tf");
    let has_code = editor.read_until(MAX_WAIT, |editor| {
        let files = editor.all_diagnostics();
        files.values().any(|file| file.list[0]["code"] == code)
    });
    assert!(has_code, "no file has {code}");
    editor
}

/// The cost of a whole session, because the system measures a process more exactly than a request.
fn request_actions(program: &Path, root: &Path) -> io::Result<Cost> {
    let root = canonical_path(root)?;
    let session = |command| {
        let literals = json!({ "codeActionKind": { "valueSet": ["quickfix"] } });
        let capabilities =
            json!({ "textDocument": { "codeAction": { "codeActionLiteralSupport": literals } } });
        let mut editor = start_editor(command, &root, capabilities, "duplicate-identity");
        for _ in 0..10 {
            let actions = editor.code_actions("a/main.tf", [0, 1, 0, 1], None);
            assert_eq!(
                actions[0]["title"],
                "Replace with a data source, and keep it in stack `b`"
            );
        }
        while editor.read_message(Duration::from_millis(300)) {}
        editor.finish();
    };
    Ok(measure(program, session)?.1)
}

/// The cost of a session in which each key press changes all findings.
fn type_prefix(program: &Path, root: &Path, code: &str) -> io::Result<Cost> {
    let root = canonical_path(root)?;
    let column = fs::read_to_string(root.join("a/main.tf"))?.find("PREFIX");
    let column = column.expect("the shape has this value") as u32;
    let session = |command| {
        let mut editor = start_editor(command, &root, json!({}), code);
        for _ in 0..10 {
            let version = editor.edit("a/main.tf", &[([0, column, 0, column], "x")]);
            let is_current = editor.read_until(MAX_WAIT, |editor| {
                editor.diagnostics("a/main.tf").version == Some(version)
            });
            assert!(is_current, "no diagnostics of version {version}");
            // The checks between stacks run after a pause.
            while editor.read_message(Duration::from_millis(500)) {}
        }
        editor.finish();
    };
    Ok(measure(program, session)?.1)
}

fn run_large_input(program: &Path, input: &LargeInput, root: &Path) -> io::Result<Cost> {
    let (output, cost) = check(program, root, &[])?;
    for expected in [
        input.limit.unwrap_or("[malformed-realm]"),
        "[duplicate-identity]",
    ] {
        assert!(output.contains(expected), "{}: {output}", input.name);
    }
    Ok(cost)
}
