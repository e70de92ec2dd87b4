//! Finds out which arguments a provider's acceptance tests verify or skip after an import. Those
//! tests import real objects and compare the result with the state from creating them.
//!
//! A skipped argument suggests that `terraform import` doesn't read it. We search the Go source as
//! text for steps like the two below. The first creates a database, and the second imports it and
//! verifies every argument except `password`:
//!
//! ```go
//! {
//!     Config: testAccConfig(name),
//! },
//! {
//!     ResourceName:            "aws_db_instance.test",
//!     ImportStateVerify:       true,
//!     ImportStateVerifyIgnore: []string{"password"},
//! },
//! ```
//!
//! Arguments are identified by dotted paths without indexes, such as `disk.size`.

use std::collections::{BTreeMap, BTreeSet};

use super::go::{self, Function, GoPackage};
use crate::value;

/// What the acceptance tests' import steps say about one type's arguments.
#[derive(Default)]
pub struct ImportTests {
    /// The paths that some step excludes from the comparison.
    pub skipped: BTreeSet<String>,
    /// The paths that some step both sets in its configuration and compares.
    pub verified: BTreeSet<String>,
}

/// Collects the import steps of all the tests in a Go package, by resource type.
pub fn read(package: &GoPackage) -> BTreeMap<String, ImportTests> {
    let mut types = BTreeMap::new();
    for test in package
        .functions()
        .filter(|it| it.file.ends_with("_test.go"))
    {
        read_test(package, test, &mut types);
    }
    types
}

/// Adds the paths that one test function verifies or skips to `types`.
fn read_test<'a>(
    package: &GoPackage<'a>,
    test: &Function<'a>,
    types: &mut BTreeMap<String, ImportTests>,
) {
    // An import step applies to the objects created by the preceding configuration.
    for step in test.text.split("\tConfig:").skip(1) {
        let imports = find_imports(package, test, step);
        if imports.is_empty() {
            continue;
        }
        // The HCL is in the function that `Config:` calls, or in the helpers that it calls in turn.
        let call = step.lines().next().unwrap_or_default();
        let configs = package.reach(call, test.file, |it| it.file.ends_with("_test.go"));
        for (address, skipped) in imports {
            let Some((type_name, name)) = address.split_once('.') else {
                continue;
            };
            let header = format!("resource \"{type_name}\" \"{name}\" {{\n");
            let bodies = configs.iter().flat_map(|it| it.split(&header).skip(1));
            let mut verified = Vec::from_iter(bodies.flat_map(written_paths));
            verified.retain(|path| !skipped.iter().any(|it| value::is_within(path, it)));
            let tests = types.entry(type_name.to_owned()).or_default();
            tests.verified.extend(verified);
            tests.skipped.extend(skipped);
        }
    }
}

/// Returns the resource address of each import in `step`, with the paths that it skips. `step` is
/// the test's source from one `Config:` to the next.
fn find_imports(package: &GoPackage, test: &Function, step: &str) -> Vec<(String, Vec<String>)> {
    // Extracts the paths from Go string literals, ignoring comments.
    let paths = |list: &str| {
        let code = list.lines().flat_map(|line| line.split("//").next());
        Vec::from_iter(code.flat_map(go::literals).map(go::without_indexes))
    };
    // `ResourceName` is either a literal address or a variable defined in the test.
    let address = |field: &str| {
        let definition = test.text.split_once(&format!("\t{field} := "));
        let mut literals = go::literals(definition.map_or(field, |(_, rest)| rest));
        literals.next().map(str::to_owned)
    };
    let mut imports = Vec::new();
    // Azure's tests call `data.ImportStep` with the paths to skip.
    if let Some((_, rest)) = test.text.split_once("BuildTestData(") {
        // The first two string arguments of `BuildTestData` are the resource's type and name.
        let address = Vec::from_iter(go::literals(rest).take(2)).join(".");
        for call in step.split("\tdata.ImportStep(").skip(1) {
            let list = call.split(')').next().unwrap_or_default();
            imports.push((address.clone(), paths(list)));
        }
    }
    // The standard form, as shown in the module docs.
    for fields in step.split("\tResourceName:").skip(1) {
        if !fields.contains("ImportStateVerify:") {
            continue;
        }
        let list = match fields.split_once("ImportStateVerifyIgnore:") {
            Some((_, rest)) if rest.trim_start().starts_with("[]string{") => rest.split('}').next(),
            // We can't see into a variable, so ignore this import: it might skip any path.
            Some(_) => None,
            // Nothing is skipped.
            None => Some(""),
        };
        imports.extend(address(first_expression(fields)).zip(list.map(paths)));
    }
    // If a helper function builds the step, treat every string literal in the helper and in the
    // call as a skipped path.
    for line in step.lines().filter(|it| it.contains("ImportStep(")) {
        if let Some((name, arguments)) = line.trim().split_once('(')
            && let Some(helper) = package.find(name, test.file)
            && let Some((_, fields)) = helper.text.split_once("\tResourceName:")
        {
            let address_in_helper = go::literals(first_expression(fields)).next();
            let address = address_in_helper
                .map(str::to_owned)
                .or(address(first_expression(arguments)));
            imports.extend(address.zip(Some([paths(helper.text), paths(line)].concat())));
        }
    }
    imports
}

/// Returns Go code up to the first comma or closing parenthesis.
fn first_expression(code: &str) -> &str {
    code.split([',', ')']).next().unwrap_or_default().trim()
}

/// Lists the paths of the arguments and blocks that a resource's body sets, up to its closing
/// brace.
fn written_paths(body: &str) -> Vec<String> {
    let (mut paths, mut open_blocks) = (Vec::new(), Vec::new());
    for line in body.lines().map(str::trim) {
        let name = line.split([' ', '=', '\t']).next().unwrap_or_default();
        if line.starts_with('}') && open_blocks.pop().is_none() {
            break;
        }
        // An empty value would match after an import even if the argument wasn't read.
        let is_unset = ["= null", "= \"\"", "= []", "= false"].map(|it| line.ends_with(it));
        if name.starts_with(|it: char| it.is_ascii_lowercase()) && !is_unset.contains(&true) {
            paths.push(value::join(&open_blocks.join("."), name));
        }
        if line.ends_with('{') {
            open_blocks.push(name);
        }
    }
    paths
}
