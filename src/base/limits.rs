//! The limits that bound the time, memory and recursion depth of the analysis, so that one huge or
//! malicious configuration can't exhaust them.
//!
//! Whatever lies beyond a limit is treated as unknown, and is usually reported in an
//! `analysis-limit` note. `docs/checks/analysis-limit.md` documents the same table, and a test
//! keeps the two in sync.
//!
//! Time and memory should scale linearly with the size of the repository. Three comparisons can
//! take quadratic time but are deliberately uncapped, because a limit would hide breaking changes:
//!
//! - removed objects with one name, against the references to that name
//! - the new stacks that a stack is split into, against the objects that leave it
//! - without state, new resources against the partly known names of the same type and account

use std::collections::BTreeMap;
use std::fmt;
use std::sync::LazyLock;

const MIB: usize = 1 << 20;

/// The environment variable that tests use to lower limits. Its value is JSON, such as
/// `{"StackSteps": 10}`.
pub const TEST_LIMITS_ENV_VAR: &str = "GANTRYCD_LS_TEST_LIMITS";

/// The overrides parsed from [`TEST_LIMITS_ENV_VAR`]. They can affect any result, so the cache has
/// to take them into account.
pub(crate) static LOWERED: LazyLock<BTreeMap<Limit, usize>> = LazyLock::new(|| {
    let text = std::env::var(TEST_LIMITS_ENV_VAR).unwrap_or_default();
    serde_json::from_str(&text).unwrap_or_default()
});

/// A quantity for which the analysis has a fixed maximum.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, serde::Serialize, serde::Deserialize,
)]
pub enum Limit {
    /// The depth of a syntax tree or value, both of which are built, traversed and dropped
    /// recursively. In a debug build, parsing one level uses up to 10 kB of a thread's 2 MB call
    /// stack.
    Nesting,
    /// The nesting depth of the input to `jsondecode`. This is the recursion limit of `serde_json`.
    DecodedJsonNesting,
    /// The depth of nested expressions, including those reached through references.
    EvaluationDepth,
    /// The size in bytes of a file read by a function such as `file`.
    FileSize,
    /// The number of directory entries that one `fileset` call visits. The listing is repeated
    /// after every edit.
    ListedFiles,
    /// The total number of elements in one value or YAML document, with YAML aliases expanded.
    ValueSize,
    /// The total size in bytes of the strings in one value.
    TextLength,
    /// The evaluation steps for one expression. A step processes one syntax node, one element or a
    /// fixed number of bytes. It allocates at most one value, so this also bounds an expression's
    /// memory use.
    ExpressionSteps,
    /// The evaluation steps for all expressions in a Terraform stack.
    StackSteps,
    /// The total size in bytes of the strings produced by a stack's functions and templates.
    ProducedText,
    /// The number of values, including nested elements, retained in memory while a stack is
    /// planned.
    KeptValues,
    /// The number of block instances in a stack. Blocks in the root module are only counted if they
    /// use `count` or `for_each`.
    Instances,
    /// The depth of nested module calls.
    ModuleDepth,
    /// The number of module calls in a stack's expanded module tree.
    ModuleCalls,
    /// The number of loop iterations traced in one block to find out which outputs it reads from
    /// other stacks' state.
    TracedElements,
    /// The number of runs in a workflow job's matrix. This is GitHub's own limit.
    MatrixRuns,
    /// The number of bytes that `${{ }}` expressions insert into one string in a workflow.
    WorkflowText,
    /// The size in bytes of a script or local action that a workflow runs.
    ScriptSize,
    /// The number of directory entries visited while searching for the state files of one
    /// `external` block.
    ExternalFiles,
    /// The number of expressions and instances visited while tracing one unknown value back to its
    /// sources.
    SourceSteps,
    /// The number of intermediate stacks through which a changed output is followed to a downstream
    /// stack that it may break.
    PassingStacks,
    /// The number of places a moved resource could have come from: stacks that remove the same
    /// address or name, or identical blocks deleted in one change.
    MoveOrigins,
    /// The number of stack pairs that are checked for moves merely because one removes a resource
    /// of a type that the other adds.
    StackPairs,
    /// The number of pairs of old and new resources that have to be matched by comparing their
    /// arguments.
    ResourcePairs,
    /// The number of new instances that a moved object is compared with when its instance key
    /// doesn't identify the right one.
    InstanceGuesses,
    /// The number of new data sources that are considered as the replacement for one whose address
    /// no longer exists.
    ReaderGuesses,
}

impl Limit {
    /// Every limit, in the same order as the table in the documentation.
    #[rustfmt::skip]
    pub const ALL: [Self; Self::ReaderGuesses as usize + 1] = {
        use Limit::*;
        [
            Nesting, DecodedJsonNesting, EvaluationDepth, FileSize, ListedFiles, ValueSize,
            TextLength, ExpressionSteps, StackSteps, ProducedText, KeptValues, Instances,
            ModuleDepth, ModuleCalls, TracedElements, MatrixRuns, WorkflowText, ScriptSize,
            ExternalFiles, SourceSteps, PassingStacks, MoveOrigins, StackPairs,
            ResourcePairs, InstanceGuesses, ReaderGuesses,
        ]
    };

    /// Returns this limit's default maximum and the description that follows the number in
    /// messages.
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
            Self::WorkflowText       => {
                (MIB, "that expressions insert into a workflow text")
            }
            Self::ScriptSize         => (MIB,        "in a script of a workflow"),
            Self::ExternalFiles      => {
                (200_000, "files and directories below an `external` path")
            }
            Self::SourceSteps        => (128,        "expressions behind an unknown argument"),
            Self::PassingStacks      => (2,          "stacks that pass on the value of an output"),
            Self::MoveOrigins        => (64,         "possible origins of a moved resource"),
            Self::StackPairs         => (256,        "pairs of stacks that lose and gain one type"),
            Self::ResourcePairs      => (20_000,     "pairs of an old and a new resource"),
            Self::InstanceGuesses    => (16,         "possible new keys of a moved resource"),
            Self::ReaderGuesses      => (64,         "possible new addresses of a data source"),
        }
    }

    /// Returns the maximum, ignoring any override set by a test.
    pub const fn usual_maximum(self) -> usize {
        self.row().0
    }

    /// Returns the largest allowed quantity, including any override set by a test.
    #[inline]
    pub fn maximum(self) -> usize {
        let usual = self.usual_maximum();
        LOWERED
            .get(&self)
            .map_or(usual, |lowered| usual.min(*lowered))
    }

    /// Whether exceeding this limit hides values that would otherwise be known. A limit that
    /// doesn't is reported as something that wasn't checked, but produces no finding.
    pub fn hides_values(self) -> bool {
        self != Self::SourceSteps
    }

    /// Whether `quantity` is within the limit.
    #[inline]
    pub fn allows(self, quantity: usize) -> bool {
        quantity <= self.maximum()
    }
}

impl fmt::Display for Limit {
    /// Formats the maximum with its description, as in `50,000 instances in one stack`.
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
            "/../../docs/checks/analysis-limit.md"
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
