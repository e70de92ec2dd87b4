//! Finds the GitHub variables (`vars.NAME`) and environments that each job in a workflow refers to,
//! with their source locations, so that they can be checked against the repository's declared
//! GitHub settings.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::{Expression, Name};
use regex::Regex;

use super::JobEnvironment;
use super::job::{environment_name, job_environments, list_jobs};
use super::text::expression_ranges;

/// Captures the name in `vars.NAME` or `vars['NAME']`. String literals and other references are
/// matched without a capture, so that a `vars` inside them is skipped.
static VARIABLE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"vars(?:\.([[:word:]]+)|\['([[:word:]]+)'\])|'[^']*'|[[:word:].-]+").unwrap()
});

/// The GitHub environments and variables that one job refers to. The workflow's top-level keys are
/// treated as one extra job.
#[derive(Debug)]
pub struct JobReferences {
    pub span: Span,
    /// The environments used across all of the job's matrix combinations.
    pub environments: BTreeSet<JobEnvironment>,
    /// The location of the environment's name.
    pub environment_span: Option<Span>,
    /// The `NAME` of each `vars.NAME`.
    pub variables: Vec<Name>,
}

/// Returns the references of each job, followed by those in the workflow's top-level keys.
pub(super) fn find_references(workflow: &Expression, source: &Source) -> Vec<JobReferences> {
    let jobs = list_jobs(workflow).map(|job| JobReferences {
        span: job.span,
        environments: job_environments(workflow, job, source),
        environment_span: environment_name(job).map(Expression::text_span),
        variables: find_variables("", job, source),
    });
    let mut references: Vec<_> = jobs.collect();
    references.push(JobReferences {
        span: workflow.span,
        environments: references
            .iter()
            .flat_map(|job| job.environments.clone())
            .collect(),
        environment_span: None,
        variables: find_variables("", workflow, source),
    });
    references
}

/// Recursively finds the variable references in `value`, which is stored under `key`. Anything
/// under a `jobs` key is skipped.
fn find_variables(key: &str, value: &Expression, source: &Source) -> Vec<Name> {
    let Some((_, span)) = value.literal() else {
        let entries = value
            .entries()
            .iter()
            .filter_map(|entry| Some((entry.key.literal()?.0, &entry.value)));
        let parts = entries.chain(value.elements().iter().map(|element| ("", element)));
        let parts = parts.filter(|(key, _)| *key != "jobs");
        return parts
            .flat_map(|(key, part)| find_variables(key, part, source))
            .collect();
    };
    let text = source.slice(span);
    let mut ranges = expression_ranges(text);
    // An `if` condition is an expression even without `${{ … }}`.
    if key == "if" && ranges.is_empty() {
        ranges.push(0..text.len());
    }
    let names = ranges.into_iter().flat_map(|range| {
        let start = span.start + range.start as u32;
        VARIABLE
            .captures_iter(&text[range])
            .filter_map(move |found| {
                let name = found.get(1).or(found.get(2))?;
                Some(Name {
                    text: name.as_str().into(),
                    span: Span::new(name.start(), name.end()).shifted(start),
                })
            })
    });
    names.collect()
}
