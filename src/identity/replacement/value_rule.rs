//! Decides the replacements that depend on an argument's old and new value.
//!
//! ```hcl
//! resource "google_compute_disk" "orders" {
//!   size = 100 # was 200. A disk grows in place, but shrinking it forces replacement.
//! }
//! ```
//!
//! The generated tables can only say that such an argument *may* force replacement. A type's
//! `value_rules` say when it does.

use serde::Deserialize;

use super::ArgumentChange;
use super::versions::{ProviderVersion, VersionEffect};

/// Says which changes to one argument force replacement, overriding the generated tables.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ValueRule {
    /// The argument's path. The state reader keeps its value, so it must not be a secret.
    pub argument: &'static str,
    /// The first provider version that follows the rule. A later rule for the argument ends it.
    pub since: Option<ProviderVersion>,
    /// For an argument that the generated tables lack, whether the provider chooses its value if it
    /// is omitted.
    #[serde(default)]
    pub(super) is_computed: bool,
    #[serde(rename = "if")]
    test: ValueTest,
    /// The pairs of values between which the test doesn't hold, in either direction.
    #[serde(default)]
    except: Vec<[&'static str; 2]>,
    /// The effect of a change that passes the test, if it isn't a certain replacement.
    then: Option<VersionEffect>,
    /// The effect of any other change, if it isn't an in-place update.
    #[serde(rename = "else")]
    otherwise: Option<VersionEffect>,
}

/// A way to compare two values. In a list of values, `""` stands for an unset argument, and a final
/// `*` for any ending.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "snake_case", bound(deserialize = "'de: 'static"))]
enum ValueTest {
    /// The new value is a smaller size or an older version.
    Smaller,
    /// Both values are listed, and the new one comes first.
    Lower(Vec<&'static str>),
    /// Only the old value is listed.
    Leaves(Vec<&'static str>),
    /// Only the new value is listed.
    Enters(Vec<&'static str>),
    /// Exactly one of the values is listed.
    Crosses(Vec<&'static str>),
}

impl ValueRule {
    /// Judges a change from `old` to `new`.
    pub fn judge(&self, old: &str, new: &str) -> ArgumentChange {
        if old.eq_ignore_ascii_case(new) {
            return ArgumentChange::Same;
        }
        let is_excepted = |pair: &[&str; 2]| [old, new].iter().all(|it| find(pair, it).is_some());
        let effect = match self.test.holds(old, new) {
            Some(true) if !self.except.iter().any(is_excepted) => {
                self.then.unwrap_or(VersionEffect::Replaces)
            }
            Some(_) => self.otherwise.unwrap_or(VersionEffect::Never),
            None => VersionEffect::May,
        };
        match effect {
            VersionEffect::Replaces => ArgumentChange::Replaces,
            VersionEffect::May => ArgumentChange::MayReplace,
            VersionEffect::Never => ArgumentChange::Same,
        }
    }
}

impl ValueTest {
    /// Returns `None` if the values can't be compared.
    fn holds(&self, old: &str, new: &str) -> Option<bool> {
        Some(match self {
            Self::Smaller => is_smaller(new, old)?,
            Self::Lower(order) => find(order, new).is_some_and(|it| Some(it) < find(order, old)),
            Self::Leaves(values) => find(values, old).is_some() && find(values, new).is_none(),
            Self::Enters(values) => find(values, old).is_none() && find(values, new).is_some(),
            Self::Crosses(values) => find(values, old).is_some() != find(values, new).is_some(),
        })
    }
}

/// Returns the position of a value in a list, ignoring letter case.
fn find(values: &[&str], value: &str) -> Option<usize> {
    values.iter().position(|it| {
        let compared = match it.strip_suffix('*') {
            Some(start) => value.get(..start.len()).map(|it| (start, it)),
            None => Some((*it, value)),
        };
        compared.is_some_and(|(listed, value)| listed.eq_ignore_ascii_case(value))
    })
}

/// Compares two sizes or versions by the numbers that both have, so `6.x` is neither older nor newer
/// than `6.2`. Returns `None` unless each starts with a number.
fn is_smaller(value: &str, other: &str) -> Option<bool> {
    let [numbers, others] =
        [value, other].map(|it| it.split('.').map_while(|part| part.parse::<u64>().ok()));
    let mut pairs = numbers.zip(others).peekable();
    pairs.peek()?;
    Some(pairs.find(|(a, b)| a != b).is_some_and(|(a, b)| a < b))
}
