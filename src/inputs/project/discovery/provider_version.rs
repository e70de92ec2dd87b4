//! Determines which provider version a stack's next apply will use, since a provider's behavior can
//! differ between versions.
//!
//! The version comes from `.terraform.lock.hcl` if it's locked there. Otherwise, it's estimated
//! from the `required_providers` constraints of all modules in the stack.

use std::ops::RangeInclusive;

use gantrycd_identity::ProviderRules;
use gantrycd_identity::replacement::ProviderVersion;

use crate::project::{StackInput, Toolchain};

/// Returns a provider's locked version or, if it isn't locked, the newest version that the modules
/// allow, since that's what `init` installs.
pub fn find_provider_version(
    stack: &StackInput,
    toolchain: &Toolchain,
    rules: &ProviderRules,
) -> ProviderVersion {
    find_locked_version(toolchain, rules)
        .unwrap_or_else(|| choose_version(list_constraints(stack, rules)))
}

/// Whether the provider's locked version is one of `versions` or, if it isn't locked, whether the
/// modules allow one of them.
pub fn may_use_provider_version(
    stack: &StackInput,
    toolchain: &Toolchain,
    rules: &ProviderRules,
    versions: RangeInclusive<ProviderVersion>,
) -> bool {
    let [lowest, highest] = match find_locked_version(toolchain, rules) {
        Some(locked) => [locked; 2],
        None => intersect(list_constraints(stack, rules)),
    };
    lowest <= *versions.end() && *versions.start() <= highest
}

fn find_locked_version(toolchain: &Toolchain, rules: &ProviderRules) -> Option<ProviderVersion> {
    let locked = toolchain.providers.iter();
    let locked = locked.filter(|it| rules.has_source(&it.provider));
    locked
        .filter_map(|it| ProviderVersion::parse(&it.version))
        .max()
}

fn list_constraints<'a>(
    stack: &'a StackInput,
    rules: &'a ProviderRules,
) -> impl Iterator<Item = &'a str> {
    let nodes = stack.tree.iter().flat_map(|tree| tree.nodes());
    nodes.filter_map(|node| node.module.provider_version(rules.name))
}

/// Chooses the newest provider version that the constraints allow, whether or not it exists yet.
pub fn choose_version<'a>(constraints: impl Iterator<Item = &'a str>) -> ProviderVersion {
    let [lowest, highest] = intersect(constraints);
    lowest.max(highest)
}

/// Returns the oldest and newest versions that all of the constraints allow.
fn intersect<'a>(constraints: impl Iterator<Item = &'a str>) -> [ProviderVersion; 2] {
    let parts = constraints.flat_map(|constraint| constraint.split(','));
    let bounds = parts.filter_map(|part| read_bounds(part.trim()));
    bounds.fold([LOWEST, HIGHEST], |[lowest, highest], [lower, upper]| {
        [lowest.max(lower), highest.min(upper)]
    })
}

const LOWEST: ProviderVersion = ProviderVersion([0; 3]);
const HIGHEST: ProviderVersion = ProviderVersion([u64::MAX; 3]);

/// Returns the oldest and newest versions allowed by one condition of a constraint, such as
/// `~> 5.1`. Returns `None` for `!=` and for conditions that can't be parsed.
fn read_bounds(part: &str) -> Option<[ProviderVersion; 2]> {
    let (operator, text) = part.split_at(part.find(|it: char| it.is_ascii_digit())?);
    let written: Vec<u64> = text
        .split('.')
        .map(|it| it.parse().ok())
        .collect::<Option<_>>()?;
    // Keeps the first `count` components and fills the remaining ones with `rest`.
    let complete = |count: usize, rest: u64| {
        let kept = &written[..count];
        ProviderVersion([0, 1, 2].map(|at| kept.get(at).copied().unwrap_or(rest)))
    };
    let exact = complete(written.len(), 0);
    Some(match operator.trim_end_matches([' ', 'v']) {
        "" | "=" => [exact, exact],
        ">" | ">=" => [exact, HIGHEST],
        "<=" => [LOWEST, exact],
        "<" => [LOWEST, find_predecessor(exact)?],
        // For providers, both Terraform and OpenTofu treat `~> 5` as `~> 5.0`.
        "~>" => [exact, complete((written.len() - 1).max(1), u64::MAX)],
        _ => return None,
    })
}

fn find_predecessor(ProviderVersion(mut numbers): ProviderVersion) -> Option<ProviderVersion> {
    let last = numbers.iter().rposition(|number| *number > 0)?;
    numbers[last] -= 1;
    numbers[last + 1..].fill(u64::MAX);
    Some(ProviderVersion(numbers))
}
