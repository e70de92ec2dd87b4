//! Expands a GitHub Actions job's `strategy.matrix` into its individual runs, applying `exclude`
//! and `include`. Workflows often use a matrix to apply several stacks, so `${{ matrix.stack }}`
//! has to be resolved to tell which directory and variables each run uses.
//!
//! See
//! <https://docs.github.com/en/actions/how-tos/write-workflows/choose-what-workflows-do/run-job-variations>.

use gantrycd_base::limits::Limit;
use gantrycd_base::text::Source;
use gantrycd_language::syntax::Expression;

use super::text::{WorkflowText, evaluate};

const MAX_RUNS: usize = Limit::MatrixRuns.usual_maximum();

/// The `matrix` values for one run of a job. References to any other name evaluate to unknown.
#[derive(Clone, Default, Debug)]
pub(super) struct MatrixRun<'a> {
    values: Vec<(&'a str, &'a Expression)>,
    /// The number of leading `values` that come from the matrix's own lists. The rest were added by
    /// `include`.
    original_count: usize,
}

impl<'a> MatrixRun<'a> {
    /// Evaluates a reference such as `matrix.stack.path`, where `names` are the parts after
    /// `matrix`.
    pub(super) fn resolve(&self, names: &[&str], source: &Source) -> Option<WorkflowText> {
        let (first, rest) = names.split_first()?;
        let value = self.get(first)?;
        let value = rest.iter().try_fold(value, |value, name| value.get(name))?;
        Some(evaluate(value, source, &()))
    }

    fn get(&self, name: &str) -> Option<&'a Expression> {
        let (_, value) = self
            .values
            .iter()
            .find(|(known, _)| known.eq_ignore_ascii_case(name))?;
        Some(value)
    }

    /// Whether this run matches every value in an `exclude` entry, or `None` if that can't be
    /// determined.
    fn matches(&self, excluded: &Expression, source: &Source) -> Option<bool> {
        for entry in excluded.entries() {
            if !is_equal(self.get(entry.key.literal()?.0)?, &entry.value, source)? {
                return Some(false);
            }
        }
        Some(true)
    }

    /// Merges an `include` entry into this run. Returns `Some(false)` without changing the run if
    /// the entry conflicts with a value from the matrix's own lists, and `None` if that can't be
    /// determined.
    fn include(&mut self, included: &'a Expression, source: &Source) -> Option<bool> {
        for entry in included.entries() {
            let name = entry.key.literal()?.0;
            let mut original = self.values[..self.original_count].iter();
            if let Some((_, own)) = original.find(|(known, _)| *known == name)
                && !is_equal(own, &entry.value, source)?
            {
                return Some(false);
            }
        }
        for entry in included.entries() {
            let name = entry.key.literal()?.0;
            match self.values.iter_mut().find(|(known, _)| *known == name) {
                Some(value) => value.1 = &entry.value,
                None => self.values.push((name, &entry.value)),
            }
        }
        Some(true)
    }
}

/// Returns a job's runs. If the job has no matrix, or the matrix is computed or too large, the
/// result is a single run with no known values.
pub(super) fn matrix_runs<'a>(job: &'a Expression, source: &Source) -> Vec<MatrixRun<'a>> {
    let matrix = job.get("strategy").and_then(|it| it.get("matrix"));
    let runs = matrix.and_then(|matrix| expand(matrix, source));
    runs.unwrap_or_else(|| vec![MatrixRun::default()])
}

fn expand<'a>(matrix: &'a Expression, source: &Source) -> Option<Vec<MatrixRun<'a>>> {
    let mut runs = vec![MatrixRun::default()];
    for entry in matrix.entries() {
        let name = entry.key.literal()?.0;
        if matches!(name, "include" | "exclude") {
            continue;
        }
        let values = entry.value.elements();
        if values.is_empty() || runs.len() * values.len() > MAX_RUNS {
            return None;
        }
        let with_value = |run: &MatrixRun<'a>, value: &'a Expression| {
            let mut run = run.clone();
            run.values.push((name, value));
            run.original_count += 1;
            run
        };
        runs = runs
            .iter()
            .flat_map(|run| values.iter().map(move |value| with_value(run, value)))
            .collect();
    }
    if let Some(excluded) = matrix.get("exclude") {
        for excluded in list(excluded)? {
            let is_excluded: Option<Vec<bool>> = runs
                .iter()
                .map(|run| run.matches(excluded, source))
                .collect();
            let mut is_excluded = is_excluded?.into_iter();
            runs.retain(|_| !is_excluded.next().unwrap_or_default());
        }
    }
    let has_lists = runs.first().is_some_and(|run| run.original_count > 0);
    if !has_lists {
        runs.clear();
    }
    let original_runs = runs.len();
    if let Some(included) = matrix.get("include") {
        for included in list(included)? {
            let mut is_added = false;
            for run in &mut runs[..original_runs] {
                is_added |= run.include(included, source)?;
            }
            if !is_added {
                let mut run = MatrixRun::default();
                run.include(included, source)?;
                runs.push(run);
            }
        }
    }
    (!runs.is_empty() && runs.len() <= MAX_RUNS).then_some(runs)
}

/// Returns the elements of a non-empty literal list.
fn list(value: &Expression) -> Option<&[Expression]> {
    let elements = value.elements();
    (!elements.is_empty()).then_some(elements)
}

/// Compares two matrix values. Returns `None` unless both are literal scalars.
fn is_equal(a: &Expression, b: &Expression, source: &Source) -> Option<bool> {
    let a = evaluate(a, source, &()).as_literal();
    let b = evaluate(b, source, &()).as_literal();
    Some(a? == b?)
}
