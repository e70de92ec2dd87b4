//! Finds the names of variables and environments in a workflow.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use gantrycd_base::text::{Source, Span};
use gantrycd_language::syntax::{Expression, Name};
use regex::Regex;

use super::JobEnvironment;
use super::job::{environment_name, job_environments, list_jobs};
use super::text::expression_ranges;

/// `vars.NAME` or `vars['NAME']`. Also matches strings and other contexts, to skip them.
static VARIABLE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"vars(?:\.([[:word:]]+)|\['([[:word:]]+)'\])|'[^']*'|[[:word:].-]+").unwrap()
});

/// The settings that one job uses. The keys outside of all jobs count as one more job.
#[derive(Debug)]
pub struct JobReferences {
    pub span: Span,
    /// The environments of all runs of the job.
    pub environments: BTreeSet<JobEnvironment>,
    /// The text that names the environment.
    pub environment_span: Option<Span>,
    /// The `NAME` of each `vars.NAME`.
    pub variables: Vec<Name>,
}

/// The references of each job, then those of the workflow itself.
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

/// The variables in the value of a key, except those in `jobs`.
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
    // a condition is an expression even without `${{`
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
