//! The limits of the analysis. They bound its time, its memory and the depth of its recursion.
//!
//! Everything beyond a limit is unknown, and the user gets a note.
//! `docs/contributing/rules/limits.md` has the same table; a test compares them.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::LazyLock;

const MIB: usize = 1 << 20;

/// For tests: an environment variable that lowers limits, as in `{"StackSteps": 10}`.
pub const LOWERING_VARIABLE: &str = "GANTRYCD_LS_TEST_LIMITS";

/// The content of [`LOWERING_VARIABLE`]. All results depend on it, so the cache does too.
pub(crate) static LOWERED: LazyLock<BTreeMap<Limit, usize>> = LazyLock::new(|| {
    let text = std::env::var(LOWERING_VARIABLE).unwrap_or_default();
    serde_json::from_str(&text).unwrap_or_default()
});

/// A quantity that the analysis limits.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, serde::Serialize, serde::Deserialize,
)]
pub enum Limit {
    /// The height of a syntax tree or of a value. Both are built, walked and dropped by recursion.
    /// In a debug build, parsing one level takes up to 10 kB of stack, and a thread has 2 MB.
    Nesting,
    /// The limit of `serde_json`.
    DecodedJsonNesting,
    /// Nested expressions, including those that references lead to.
    EvaluationDepth,
    /// The bytes of a file that a function reads.
    FileSize,
    /// The entries that one `fileset` visits. It visits them again after each edit.
    ListedFiles,
    /// The values in one value or YAML text. Each alias counts as a copy.
    ValueSize,
    /// The bytes of all texts in one value.
    TextLength,
    /// A step is a node of an expression, an element or some bytes of a text. It allocates at most
    /// one value, so this also bounds the memory of an expression.
    ExpressionSteps,
    /// The steps of all expressions of a stack.
    StackSteps,
    /// The bytes of all texts that the functions and templates of a stack produce.
    ProducedText,
    /// The values that stay in memory while a stack is planned.
    KeptValues,
    /// The instances of all blocks of a stack. Blocks of the root module count only if they repeat.
    Instances,
    /// The depth of a module tree.
    ModuleDepth,
    /// The nodes of a module tree.
    ModuleCalls,
    /// The loop elements in one block that are traced to find the outputs that it reads from other
    /// states.
    TracedElements,
    /// GitHub's own limit for the matrix of a job.
    MatrixRuns,
    /// The bytes that the `${{ }}` of a workflow insert into one text.
    WorkflowText,
    /// The bytes of a script or a local action that a workflow runs.
    ScriptSize,
    /// The length of a chain of scripts and local actions.
    ScriptDepth,
    /// The entries that the search for the states of one `external` block visits.
    ExternalFiles,
    /// The expressions and instances that one search for the sources of an unknown value visits.
    SourceSteps,
    /// The stacks between the owner of an output and the reader that its next value harms.
    PassingStacks,
    /// The stacks that lose one address or name at once, or the equal blocks that a change deletes.
    MoveOrigins,
    /// The pairs of stacks that are compared only because one loses a type that the other gains.
    StackPairs,
    /// The pairs of an old and a new resource that only their arguments can match.
    ResourcePairs,
    /// The instances with which a moved object is compared if no key shows the right one.
    InstanceGuesses,
    /// The new data sources with which one is compared whose address is gone.
    ReaderGuesses,
}

impl Limit {
    /// In the order of the table.
    #[rustfmt::skip]
    pub const ALL: [Self; Self::ReaderGuesses as usize + 1] = {
        use Limit::*;
        [
            Nesting, DecodedJsonNesting, EvaluationDepth, FileSize, ListedFiles, ValueSize,
            TextLength, ExpressionSteps, StackSteps, ProducedText, KeptValues, Instances,
            ModuleDepth, ModuleCalls, TracedElements, MatrixRuns, WorkflowText, ScriptSize,
            ScriptDepth, ExternalFiles, SourceSteps, PassingStacks, MoveOrigins, StackPairs,
            ResourcePairs, InstanceGuesses, ReaderGuesses,
        ]
    };

    /// The table: the largest allowed quantity, and its name.
    #[rustfmt::skip]
    const fn row(self) -> (usize, &'static str) {
        match self {
            Self::Nesting            => (150,        "levels of nesting"),
            Self::DecodedJsonNesting => (127,        "levels of nesting in `jsondecode`"),
            Self::EvaluationDepth    => (500,        "levels of expressions and references"),
            Self::FileSize           => (8 * MIB,    "in a file that a function reads"),
            Self::ListedFiles        => (20_000,     "files and directories below a `fileset`"),
            Self::ValueSize          => (200_000,    "elements in one value"),
            Self::TextLength         => (8 * MIB,    "of text in one value"),
            Self::ExpressionSteps    => (1_000_000,  "steps in one expression"),
            Self::StackSteps         => (2_000_000,  "steps in one stack"),
            Self::ProducedText       => (64 * MIB,   "of text from the functions of one stack"),
            Self::KeptValues         => (500_000,    "elements in all values of one stack"),
            Self::Instances          => (50_000,     "instances in one stack"),
            Self::ModuleDepth        => (32,         "levels of module calls"),
            Self::ModuleCalls        => (10_000,     "module calls in one stack"),
            Self::TracedElements     => (10_000,     "loop elements in a block that reads outputs"),
            Self::MatrixRuns         => (256,        "runs in the matrix of a workflow job"),
            Self::WorkflowText       => (MIB,        "that expressions insert into a workflow text"),
            Self::ScriptSize         => (MIB,        "in a script of a workflow"),
            Self::ScriptDepth        => (16,         "levels of scripts and local actions"),
            Self::ExternalFiles      => (200_000,    "files and directories below an `external` path"),
            Self::SourceSteps        => (128,        "expressions behind an unknown argument"),
            Self::PassingStacks      => (2,          "stacks that pass on the value of an output"),
            Self::MoveOrigins        => (64,         "possible origins of a moved resource"),
            Self::StackPairs         => (256,        "pairs of stacks that lose and gain one type"),
            Self::ResourcePairs      => (20_000,     "pairs of an old and a new resource"),
            Self::InstanceGuesses    => (16,         "possible new keys of a moved resource"),
            Self::ReaderGuesses      => (64,         "possible new addresses of a data source"),
        }
    }

    /// The maximum if no test lowers it.
    pub const fn usual_maximum(self) -> usize {
        self.row().0
    }

    /// The largest allowed quantity.
    #[inline]
    pub fn maximum(self) -> usize {
        let usual = self.usual_maximum();
        LOWERED
            .get(&self)
            .map_or(usual, |lowered| usual.min(*lowered))
    }

    /// Whether values beyond it would be known without it. If not, it gives a gap but no finding.
    pub fn hides_values(self) -> bool {
        self != Self::SourceSteps
    }

    /// Whether a quantity is within the limit.
    #[inline]
    pub fn allows(self, quantity: usize) -> bool {
        quantity <= self.maximum()
    }
}

impl fmt::Display for Limit {
    /// The maximum and its name: `50,000 instances in one stack`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let maximum = self.maximum();
        let name = self.row().1;
        match self {
            Self::FileSize
            | Self::TextLength
            | Self::ProducedText
            | Self::WorkflowText
            | Self::ScriptSize => {
                write!(f, "{} MiB {name}", maximum / MIB)
            }
            _ => write!(f, "{} {name}", group_digits(maximum)),
        }
    }
}

fn group_digits(number: usize) -> String {
    match number {
        0..1000 => number.to_string(),
        _ => format!("{},{:03}", group_digits(number / 1000), number % 1000),
    }
}

#[cfg(test)]
mod tests {
    use super::Limit;

    #[test]
    fn the_page_has_the_same_table() {
        let page = std::fs::read_to_string(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../docs/contributing/rules/limits.md"
        ))
        .unwrap();
        let rows = page.lines().skip_while(|it| !it.starts_with("| limit |"));
        let rows = rows.skip(2).map_while(|it| it.split('|').nth(1));
        assert_eq!(
            Vec::from_iter(rows.map(str::trim)),
            Limit::ALL.map(|limit| limit.to_string())
        );
    }
}
