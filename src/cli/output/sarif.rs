//! `check --format sarif`, which renders findings as SARIF 2.1.0 for GitHub code scanning, GitLab
//! and editors.
//!
//! Each check becomes a rule, and each finding becomes a result with its fixes and the fingerprints
//! that identify it across runs. Paths in the repository are relative to its root, so the output
//! doesn't depend on where it is checked out.
//!
//! See <https://docs.oasis-open.org/sarif/sarif/v2.1.0/sarif-v2.1.0.html>.

use std::path::{Component, Path};

use gantrycd_checks::{
    self as checks, Anchor, Check, Fix, Severity, Text, fingerprints, with_harm,
};
use gantrycd_language::eval::Location;
use gantrycd_views::report::json::format_json;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};
use serde_json::{Value, json};

use super::report::CheckReport;
use super::repository_paths::RepositoryPaths;

/// The placeholder for the repository root, which SARIF consumers replace with their own path.
const SOURCE_ROOT: &str = "%SRCROOT%";

/// GitHub's limit on the length of a rule description, in characters.
const MAX_DESCRIPTION: usize = 1024;

/// The characters to percent-encode in a URI path segment: all but the unreserved ones.
const URI_CHARACTERS: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// Renders the report as a SARIF document.
pub(super) fn render(checked: &CheckReport) -> String {
    let paths = RepositoryPaths::new(checked.snapshot);
    let fingerprints = fingerprints(checked.snapshot, checked.findings);
    let (fixes, omitted_fixes) = checked.list_fixes();
    let findings = checked.findings.iter().zip(fixes);
    let results = findings
        .zip(fingerprints)
        .map(|((finding, fixes), fingerprint)| {
            result(
                &paths,
                &checked.anchors.anchor(finding),
                &fixes,
                &fingerprint,
            )
        });
    let driver = json!({
        "name": "gantrycd-ls",
        "version": env!("CARGO_PKG_VERSION"),
        "semanticVersion": env!("CARGO_PKG_VERSION"),
        "rules": checks::ALL.iter().map(rule).collect::<Vec<_>>(),
    });
    let mut document = json!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{
            "tool": { "driver": driver },
            "columnKind": "utf16CodeUnits",
            "properties": { "coverage": checked.summary.coverage, "omitted_fixes": omitted_fixes },
        }],
    });
    // Assign the results separately, because `json!` would copy them.
    document["runs"][0]["results"] = results.collect();
    format_json(&document)
}

fn rule(check: &Check) -> Value {
    let page = check.standalone_page();
    json!({
        "id": check.code,
        "shortDescription": { "text": check.summary() },
        "fullDescription": { "text": full_description(check) },
        "help": { "text": page, "markdown": page },
        "defaultConfiguration": { "level": level(check.severity) },
    })
}

/// Returns as many leading paragraphs of the check's description as GitHub accepts, or its summary
/// if not even one fits.
fn full_description(check: &Check) -> &'static str {
    let description = check.description();
    let ends = description.match_indices("\n\n").map(|(end, _)| end);
    let texts = ends
        .chain([description.len()])
        .map(|end| &description[..end]);
    let fitting = texts.take_while(|text| text.chars().count() <= MAX_DESCRIPTION);
    fitting.last().unwrap_or_else(|| check.summary())
}

/// Builds a result's message, followed by a link to each related location. GitHub only shows the
/// related locations that the message links to.
fn message(paths: &RepositoryPaths, text: &Text) -> String {
    let links = text.related.iter().zip(1..).map(|(related, id)| {
        let path = escape_braces(&escape_brackets(&paths.path(&related.location)));
        let line = paths.region(&related.location).start_line;
        format!("[{path}:{line}]({id})")
    });
    let text = escape_message(&text.message());
    match &links.into_iter().collect::<Vec<_>>()[..] {
        [] => text,
        links => format!("{text} See {}.", links.join(", ")),
    }
}

/// Escapes `text` so that SARIF consumers see no placeholders or links in it.
///
/// Brackets are only escaped if they could form a link, because they are common in resource
/// addresses and some viewers display the backslashes.
fn escape_message(text: &str) -> String {
    if text.contains("](") {
        escape_braces(&escape_brackets(text))
    } else {
        escape_braces(text)
    }
}

/// Doubles each brace, because SARIF treats `{0}` as a placeholder (section 3.11.5 of the
/// standard).
fn escape_braces(text: &str) -> String {
    text.replace('{', "{{").replace('}', "}}")
}

/// Escapes brackets and backslashes, because SARIF treats `[text](target)` as a link (section
/// 3.11.6 of the standard).
fn escape_brackets(text: &str) -> String {
    text.replace('\\', r"\\")
        .replace('[', r"\[")
        .replace(']', r"\]")
}

fn level(severity: Severity) -> &'static str {
    match severity {
        Severity::Error => "error",
        Severity::Warning => "warning",
        Severity::Information | Severity::Hint => "note",
    }
}

/// Builds the SARIF result for a finding. `shown` is the location to report, which is the edit that
/// caused the finding if one is known, because a pull request only shows alerts on changed lines.
fn result(paths: &RepositoryPaths, shown: &Anchor, fixes: &[Fix], fingerprint: &str) -> Value {
    let finding = shown.finding;
    let text = shown.text();
    let mut location = json!({ "physicalLocation": physical_location(paths, &shown.location) });
    if let Some(stack) = finding.stack_name() {
        location["logicalLocations"] = json!([match &finding.address {
            Some(address) => json!({
                "name": address,
                "fullyQualifiedName": format!("{stack}/{address}"),
                "kind": "resource",
            }),
            None => json!({ "name": stack, "fullyQualifiedName": stack, "kind": "module" }),
        }]);
    }
    let related = text.related.iter().zip(1..).map(|(related, id)| {
        json!({
            "id": id,
            "message": { "text": escape_message(&related.message) },
            "physicalLocation": physical_location(paths, &related.location),
        })
    });
    let rule = checks::ALL
        .iter()
        .position(|check| check.code == finding.code);
    json!({
        "ruleId": finding.code,
        "ruleIndex": rule,
        "level": level(finding.severity),
        "message": { "text": message(paths, &text) },
        "locations": [location],
        "relatedLocations": related.collect::<Vec<_>>(),
        "fixes": fixes.iter().map(|it| fix(paths, it)).collect::<Vec<_>>(),
        "partialFingerprints": {
            FINGERPRINT: fingerprint,
            FINGERPRINT_WITH_HARM: with_harm(fingerprint, finding),
        },
        "properties": { "harm": finding.harm(), "title": finding.text.title },
    })
}

/// The versioned key for our [`fingerprints`]. We avoid GitHub's own key because its upload step
/// computes that fingerprint itself and warns if ours differs.
const FINGERPRINT: &str = "gantrycdFinding/v1";

/// The key for the fingerprint that also includes the finding's effect on other stacks. See
/// [`with_harm`].
const FINGERPRINT_WITH_HARM: &str = "gantrycdFinding/v2";

fn physical_location(paths: &RepositoryPaths, location: &Location) -> Value {
    json!({
        "artifactLocation": artifact_location(paths.root, &location.path),
        "region": paths.region(location),
    })
}

fn artifact_location(root: &Path, path: &Path) -> Value {
    let segments = |path: &Path| {
        let names = path
            .components()
            .filter(|component| *component != Component::RootDir);
        let segments = names.map(|component| {
            percent_encode(component.as_os_str().as_encoded_bytes(), URI_CHARACTERS).to_string()
        });
        segments.collect::<Vec<_>>().join("/")
    };
    match path.strip_prefix(root) {
        Ok(below) => json!({ "uri": segments(below), "uriBaseId": SOURCE_ROOT }),
        Err(_) => json!({ "uri": format!("file:///{}", segments(path)) }),
    }
}

fn fix(paths: &RepositoryPaths, fix: &Fix) -> Value {
    let mut edits: Vec<_> = fix.edits.iter().collect();
    edits.sort_by_key(|it| &it.location);
    let files = edits.chunk_by(|a, b| a.location.path == b.location.path);
    let changes = files.map(|edits| {
        let replacements = edits.iter().map(|edit| {
            json!({
                "deletedRegion": paths.region(&edit.location),
                "insertedContent": { "text": edit.new_text },
            })
        });
        json!({
            "artifactLocation": artifact_location(paths.root, &edits[0].location.path),
            "replacements": replacements.collect::<Vec<_>>(),
        })
    });
    json!({
        "description": { "text": escape_message(&fix.title) },
        "artifactChanges": changes.collect::<Vec<_>>(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_has_no_placeholders_and_no_links() {
        assert_eq!(escape_message(r#"a["{0}"] \n"#), r#"a["{{0}}"] \n"#);
        assert_eq!(escape_message(r"\[x](1) {}"), r"\\\[x\](1) {{}}");
    }

    #[test]
    fn a_path_is_a_relative_uri() {
        let location = |path: &str| artifact_location(Path::new("/repo"), Path::new(path));
        let uri = |path: &str| location(path)["uri"].as_str().unwrap().to_owned();
        assert_eq!(uri("/repo/a b/ü:%#?.tf"), "a%20b/%C3%BC%3A%25%23%3F.tf");
        assert_eq!(uri("/repo/live/main_v2-x~.tf"), "live/main_v2-x~.tf");
        // A state file can be outside the repository.
        assert_eq!(uri("/other one/x.tfstate"), "file:///other%20one/x.tfstate");
        assert_eq!(location("/other/x.tfstate").get("uriBaseId"), None);
    }
}
