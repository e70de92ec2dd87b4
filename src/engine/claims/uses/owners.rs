//! Chooses which stack a consumer means when several could provide what it refers to.
//!
//! ```hcl
//! # dev/queues and prod/queues
//! resource "aws_sqs_queue" "jobs" { name = "jobs" }
//!
//! # prod/app
//! data "aws_sqs_queue" "jobs" { name = "jobs" }
//! ```
//!
//! The caller lists the *candidates*: the stacks whose type, name, region or state address fits.
//! [`find_owners`] then prefers those with the consumer's account or credentials, and breaks a tie
//! by [`Environment`] and finally by stack name. Here, it chooses `prod/queues`.

use std::sync::LazyLock;

use dashmap::DashMap;
use gantrycd_inputs::project::StackId;
use rustc_hash::FxBuildHasher;

/// The usual names of environments. The words in each group mean the same.
const ENVIRONMENTS: [&[&str]; 12] = [
    &["acc", "acceptance"],
    &["demo"],
    &["dev", "development"],
    &["int"],
    &["nonprod", "nonproduction"],
    &["preprod", "preproduction"],
    &["prd", "prod", "production"],
    &["qa"],
    &["sandbox"],
    &["stage", "staging", "stg"],
    &["test"],
    &["uat"],
];

/// The environments that a name mentions, as a set of positions in [`ENVIRONMENTS`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Environment(u16);

impl Environment {
    /// Derives a stack's environment from the workspace or backend file after the `@` in its name,
    /// or else from its path. `app@prod.app` and `Prod2/app` are both in production.
    pub fn of(name: &str) -> Self {
        let find_word = |word: &str| {
            let word = word.trim_end_matches(|it: char| it.is_ascii_digit());
            let has_word = |group: &&[&str]| group.iter().any(|it| it.eq_ignore_ascii_case(word));
            ENVIRONMENTS.iter().position(has_word)
        };
        let find = |part| {
            list_words(part)
                .filter_map(find_word)
                .fold(0, |set, at| set | 1 << at)
        };
        Self(
            name.rsplit('@')
                .map(find)
                .find(|set| *set != 0)
                .unwrap_or(0),
        )
    }

    pub fn is_known(self) -> bool {
        self.0 != 0
    }

    fn compare(self, other: Self) -> EnvironmentMatch {
        if self.0 & other.0 != 0 {
            EnvironmentMatch::Same
        } else if self.is_known() && other.is_known() {
            EnvironmentMatch::Different
        } else {
            EnvironmentMatch::Unknown
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum EnvironmentMatch {
    Different,
    Unknown,
    Same,
}

/// How likely a consumer is to reach a candidate's objects, from least to most.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Access {
    /// A different profile or role, which usually means a different account.
    OtherCredentials,
    SameCredentials,
    /// The account, project or subscription is known to be the same, or doesn't matter.
    SameScope,
}

/// The candidates that a consumer most likely means, all of which fit equally well.
pub struct Owners {
    /// Sorted, without duplicates.
    pub stacks: Vec<StackId>,
    pub access: Access,
    consumer: &'static NameWords,
    closeness: Closeness,
}

/// How close a stack is to a consumer. Fields are compared in order, and closer compares greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Closeness {
    environment: EnvironmentMatch,
    shared_words: usize,
    shared_leading_words: usize,
}

/// Why a stack would be preferred to the [`Owners`] if it turned out to be a candidate.
pub enum Preference {
    /// Its name is more like the consumer's.
    Nearer,
    /// It is nearer, and its name only combines the consumer's and an owner's. For `blue/app`, the
    /// counterpart of `green/net` is `blue/net`.
    Counterpart,
    /// It is in the consumer's environment, and the owners are in another.
    OwnEnvironment,
}

/// Returns the best of the `candidates` for `consumer`, or `None` if there are none.
pub fn find_owners(
    consumer: StackId,
    candidates: impl Iterator<Item = (StackId, Access)>,
) -> Option<Owners> {
    let consumer = NameWords::of(consumer);
    let measure = |stack| consumer.measure(NameWords::of(stack));
    let measured = Vec::from_iter(candidates.map(|(it, access)| (it, access, measure(it))));
    // Credentials never outweigh a copy in the consumer's own environment, since one account often
    // has several profiles.
    let has_own_copy = (measured.iter()).any(|(.., it)| it.environment == EnvironmentMatch::Same);
    let rank = |&(_, access, closeness): &(_, Access, Closeness)| {
        let is_foreign = has_own_copy && closeness.environment == EnvironmentMatch::Different;
        (access == Access::SameScope, !is_foreign, access, closeness)
    };
    let best @ (.., access, closeness) = measured.iter().map(rank).max()?;
    let winners = measured.iter().filter(|it| rank(it) == best);
    let mut stacks: Vec<_> = winners.map(|(it, ..)| *it).collect();
    stacks.sort_unstable();
    stacks.dedup();
    Some(Owners {
        stacks,
        access,
        consumer,
        closeness,
    })
}

impl Owners {
    pub fn contains(&self, stack: StackId) -> bool {
        self.stacks.binary_search(&stack).is_ok()
    }

    /// Whether the owners' names put them in another environment than the consumer.
    pub fn are_in_other_environment(&self) -> bool {
        self.closeness.environment == EnvironmentMatch::Different
    }

    /// Returns why the consumer would mean `stack` instead, if that had a copy of the object.
    pub fn compare(&self, stack: StackId) -> Option<Preference> {
        let name = NameWords::of(stack);
        let closeness = self.consumer.measure(name);
        let is_known = |word| {
            let owners = self.stacks.iter().map(|it| NameWords::of(*it));
            owners
                .chain([self.consumer])
                .any(|it| it.words.contains(word))
        };
        match (self.closeness.environment, closeness.environment) {
            (EnvironmentMatch::Different, EnvironmentMatch::Same) => {
                Some(Preference::OwnEnvironment)
            }
            _ if closeness <= self.closeness => None,
            _ if name.words.iter().all(is_known) => Some(Preference::Counterpart),
            _ => Some(Preference::Nearer),
        }
    }
}

/// The words in a stack's name, and the environment that they suggest.
struct NameWords {
    words: Vec<&'static str>,
    environment: Environment,
}

impl NameWords {
    /// Editing a shared module compares every consumer with every owner, so each name is only split
    /// once. Like the name itself, the result is kept until the process ends.
    fn of(stack: StackId) -> &'static Self {
        static KNOWN: LazyLock<DashMap<StackId, &NameWords, FxBuildHasher>> =
            LazyLock::new(DashMap::default);
        *KNOWN.entry(stack).or_insert_with(|| {
            Box::leak(Box::new(Self {
                words: list_words(stack.name()).collect(),
                environment: Environment::of(stack.name()),
            }))
        })
    }

    fn measure(&self, other: &Self) -> Closeness {
        let words = || other.words.iter();
        Closeness {
            environment: self.environment.compare(other.environment),
            shared_words: words().filter(|word| self.words.contains(word)).count(),
            shared_leading_words: words().zip(&self.words).take_while(|(a, b)| a == b).count(),
        }
    }
}

fn list_words(name: &str) -> impl Iterator<Item = &str> {
    name.split(|letter: char| !letter.is_alphanumeric())
}
