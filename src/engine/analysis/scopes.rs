//! Decides whether two stacks share a scope (an account, project or subscription) when their code
//! doesn't name it. The evidence is each provider configuration's *login*: the arguments that
//! select credentials, such as `profile` and `assume_role`.
//!
//! ```hcl
//! provider "aws" { profile = "prod" }  # in prod/events and prod/billing
//! provider "aws" { profile = "dev" }   # in dev/events and dev/billing
//! ```
//!
//! Suppose both `events` stacks declare the topic `orders`, and both `billing` stacks look it up. A
//! consumer is assumed to share the scope of the stack that [`find_owners`] chooses, provided that it
//! uses the same credentials. `prod/billing` is therefore paired with `prod/events`, and
//! `dev/billing` with `dev/events`. [`ScopeGroups`] collects these pairs.
//!
//! Matching credentials are weak evidence, so we use them to warn about breaking changes, but never
//! to report an error or a duplicate.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::cache::Digest;
use gantrycd_claims::{Access, Owners, find_owners};
use gantrycd_identity::{Address, Mode, ProviderRules};
use gantrycd_inputs::project::{AssumedScopes, StackId};
use gantrycd_plan::{LazyStack, Place, ProviderLogin, ScopeKey, Stacks};

/// Whether the provider configuration `key` in `stack` selects the same credentials as `other_key`
/// in `other`. If `other_key` is `None`, any configuration of the same provider may match.
///
/// Also returns `true` if `other` has no known provider configurations to compare with.
pub fn has_same_login(
    stack: &LazyStack,
    key: &ScopeKey,
    other: &LazyStack,
    other_key: Option<&ScopeKey>,
) -> bool {
    let Some(own) = stack.logins().iter().find(|login| login.key == *key) else {
        return false;
    };
    let mut candidates = list_logins(other, key.provider())
        .filter(|login| other_key.is_none_or(|key| login.key == *key));
    other.logins().is_empty() || candidates.any(|login| login.digest == own.digest)
}

/// Whether state or settings show that the credentials of the provider configuration `key` in
/// `stack` lead to different scopes in different stacks.
pub fn has_several_scopes(stacks: &Stacks, stack: &LazyStack, key: &ScopeKey) -> bool {
    let own = stack.logins().iter().find(|login| login.key == *key);
    let scopes = stacks.iter_lazy().flat_map(|other| {
        list_logins(other, key.provider())
            .filter(|login| own.is_some_and(|own| own.digest == login.digest))
            .filter_map(|login| Scope::find_known(other, &login.key))
    });
    !is_consistent(&scopes.collect())
}

/// Whether two stacks may manage resources of a type in the same scope. A different profile or role
/// usually means a different account.
pub(crate) fn may_share_scope(stack: &LazyStack, other: &LazyStack, resource_type: &str) -> bool {
    let provider = ProviderRules::for_type(resource_type).scope_name();
    [stack, other]
        .iter()
        .any(|it| list_logins(it, provider).next().is_none())
        || list_logins(stack, provider).any(|login| has_same_login(stack, &login.key, other, None))
}

/// Whether a stack's use of the provider configuration `key` is compared with other stacks. That
/// isn't so if the stack may just be an example, or if the user has set the scope to `null`.
pub(crate) fn is_compared(stack: &LazyStack, key: &str) -> bool {
    stack.completeness.is_deployed() && stack.scopes.get(key).is_none_or(|it| it.value.is_some())
}

fn list_logins<'a>(
    stack: &'a LazyStack,
    provider: &str,
) -> impl Iterator<Item = &'a ProviderLogin> {
    stack
        .logins()
        .iter()
        .filter(move |login| login.key.provider() == provider)
}

/// What is known about a provider configuration's scope. Variants are ordered from most to least
/// informative.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Scope {
    Id(Arc<str>),
    /// A user-chosen label, and the root of the repository in which it is valid.
    Label(Arc<str>, Arc<Path>),
    Unknown(StackId, ScopeKey),
}

impl Scope {
    fn find_known(stack: &LazyStack, key: &ScopeKey) -> Option<Self> {
        if let Some(id) = stack.login_scope(key) {
            return Some(Self::Id(id.clone()));
        }
        let value = stack.scopes.get(key.as_str())?.value.as_ref()?;
        let value = stack
            .scopes
            .label_id(key.provider(), value)
            .unwrap_or(value)
            .clone();
        Some(
            if ProviderRules::for_type(key.provider())
                .behavior
                .is_scope_id(&value)
            {
                Self::Id(value)
            } else {
                Self::Label(value, stack.root.clone())
            },
        )
    }

    fn is_known(&self) -> bool {
        !matches!(self, Self::Unknown(..))
    }

    fn contradicts(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Id(own), Self::Id(other)) => own != other,
            (Self::Label(own, root), Self::Label(other, other_root)) => {
                own != other && root == other_root
            }
            _ => false,
        }
    }

    fn to_setting(&self) -> String {
        match self {
            Self::Id(value) | Self::Label(value, _) => value.to_string(),
            Self::Unknown(stack, key) => format!("{} of {}", key.as_str(), stack.label()),
        }
    }
}

/// The provider configuration through which a stack declares or uses an object.
pub(crate) struct ProviderUse {
    pub stack: StackId,
    /// The account and region of the block.
    pub place: Place,
    login: Digest,
    /// The configuration's scope. There is usually one entry, but the two revisions and the state
    /// may each know something different.
    scopes: BTreeSet<Scope>,
    /// See [`is_compared`].
    is_compared: bool,
}

impl ProviderUse {
    /// Describes how a stack uses the provider configuration `login`. `versions` contains the stack
    /// before and after the change.
    pub(crate) fn new(
        stack: StackId,
        versions: &[&LazyStack],
        login: &ProviderLogin,
        place: Place,
    ) -> Self {
        let key = &login.key;
        let find_scope = |it: &&LazyStack| {
            Scope::find_known(it, key).unwrap_or_else(|| Scope::Unknown(it.id, key.clone()))
        };
        // A project that is only known from Google Cloud state isn't applied to new objects unless
        // there is a setting. Add an unknown scope so that one is generated.
        let unplaced = place
            .scope
            .is_none()
            .then(|| Scope::Unknown(stack, key.clone()));
        Self {
            stack,
            place,
            login: login.digest,
            scopes: versions.iter().map(find_scope).chain(unplaced).collect(),
            is_compared: versions.iter().all(|it| is_compared(it, key.as_str())),
        }
    }

    /// If no scope is known yet, falls back on the scope of the object that `address` has in the
    /// state.
    ///
    /// A data source is treated like a managed resource here. That is an assumption too, since it
    /// could be reading from another account.
    pub(crate) fn add_recorded_scope(&mut self, stack: &LazyStack, address: &Address) {
        if self.scopes.iter().any(Scope::is_known) {
            return;
        }
        let Some((_, mut row)) = stack.find_record(address) else {
            return;
        };
        row.address.mode = Mode::Managed;
        let id = ProviderRules::behavior_for(&row.provider).recorded_scope(&row);
        self.scopes.extend(id.map(|id| Scope::Id(id.into())));
    }

    fn may_share_scope(&self, other: &Self) -> bool {
        self.login == other.login
            && self
                .scopes
                .iter()
                .any(|own| other.scopes.iter().any(|it| !own.contradicts(it)))
    }
}

/// For each provider, the sets of scopes that are assumed to be one and the same.
#[derive(Default)]
pub(crate) struct ScopeGroups {
    groups: BTreeMap<&'static str, Vec<BTreeSet<Scope>>>,
    /// The scopes of the stacks that each have their own copy of some object.
    copies: BTreeSet<BTreeSet<Scope>>,
}

impl ScopeGroups {
    /// Assumes that `consumer` shares a scope with the stack that declares the object it refers to.
    /// Does nothing unless one of the `declarations` fits best, has the same credentials, and isn't
    /// put in doubt by `has_hidden_copy`.
    pub(crate) fn pair(
        &mut self,
        provider: &'static str,
        consumer: &ProviderUse,
        declarations: &[&ProviderUse],
        has_hidden_copy: impl Fn(&Owners) -> bool,
    ) {
        let candidates = declarations.iter().map(|it| {
            if it.may_share_scope(consumer) {
                (it.stack, Access::SameCredentials)
            } else {
                (it.stack, Access::OtherCredentials)
            }
        });
        let mut alike = declarations
            .iter()
            .filter(|it| it.may_share_scope(consumer));
        let copies = alike
            .clone()
            .map(|it| (it.stack, &it.scopes))
            .collect::<BTreeMap<_, _>>();
        if let Some(owners) = find_owners(consumer.stack, candidates)
            && let Some(owner) = alike.find(|it| owners.stacks == [it.stack])
            && owner.is_compared
            && consumer.is_compared
            && !has_hidden_copy(&owners)
        {
            self.copies.insert(
                copies
                    .values()
                    .filter_map(|it| it.first().cloned())
                    .collect(),
            );
            let groups = self.groups.entry(provider).or_default();
            let mut joined = &owner.scopes | &consumer.scopes;
            let overlapping: Vec<_> = groups
                .extract_if(.., |it| !it.is_disjoint(&joined))
                .collect();
            for mut group in overlapping {
                group.extend(joined);
                joined = group;
            }
            groups.push(joined);
        }
    }

    /// Converts the groups into `scopes` settings that assign each group's most informative scope
    /// to its members. A group that contains two contradictory scopes, or two copies of an object, is
    /// dropped, because equal credentials evidently don't imply the same account there.
    pub(crate) fn into_settings(self, stacks: &Stacks) -> AssumedScopes {
        let mut assumed = AssumedScopes::new();
        for (provider, groups) in self.groups {
            let has_copies = |group| {
                self.copies
                    .iter()
                    .any(|it| it.intersection(group).count() > 1)
            };
            for group in groups
                .iter()
                .filter(|it| is_consistent(it) && !has_copies(it))
            {
                let best = group.first();
                let value = best.map(Scope::to_setting);
                let reassigned = group
                    .iter()
                    .filter(|it| !it.is_known() || Some(*it) != best);
                for (stack, key) in reassigned.flat_map(|it| list_members(stacks, provider, it)) {
                    assumed
                        .entry(stack)
                        .or_default()
                        .insert(key.as_str().to_owned(), value.clone());
                }
            }
        }
        assumed
    }
}

fn is_consistent(group: &BTreeSet<Scope>) -> bool {
    let known = || group.iter().take_while(|it| it.is_known());
    !known().any(|own| known().any(|other| own.contradicts(other)))
}

/// Lists the provider configurations that need a new setting when `scope` is merged into another
/// scope.
fn list_members<'a>(
    stacks: &'a Stacks,
    provider: &str,
    scope: &'a Scope,
) -> Vec<(StackId, &'a ScopeKey)> {
    match scope {
        Scope::Id(_) => Vec::new(),
        Scope::Unknown(stack, key) => vec![(*stack, key)],
        Scope::Label(label, _) => stacks
            .iter_lazy()
            .filter(|stack| stack.scopes.has_label(label))
            .flat_map(|stack| list_logins(stack, provider).map(move |it| (stack, &it.key)))
            .filter(|(stack, key)| Scope::find_known(stack, key).as_ref() == Some(scope))
            .map(|(stack, key)| (stack.id, key))
            .collect(),
    }
}
