//! Shared helpers for the checks on gantrycd's identity and realm tags. They list the tag keys in a
//! stack, choose where to report them, and count the resources they apply to.
//!
//! This takes some care because, with `tags = local.tags`, one key in the source can apply to many
//! resources and work for only some of them. A *section* is either a resource's `tags` or a
//! provider's `default_tags`.

use std::collections::{BTreeSet, HashMap};

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::{describe_resource, quote};
use gantrycd_identity::TagScheme;
use gantrycd_identity::comment::IGNORE_TRUE;
use gantrycd_inputs::project::{TagSupport, is_editable};
use gantrycd_language::eval::Location;
use gantrycd_plan::{Evidence, ProviderConfig, ResourceConfig, SectionTags, Stack};

use crate::fixes::tag_reach::{check_tags_read, is_in_block, known_keys};
use crate::model::{Finding, RelatedLocation, StackFindings};

/// Lists the non-null gantrycd tags in a section, each as its key and the key's location.
fn declared_keys<'a>(
    tags: &'a SectionTags,
    scheme: &TagScheme,
) -> impl Iterator<Item = (&'static str, &'a Location)> {
    tags.with_keys(scheme)
        .into_iter()
        .filter_map(|(key, tag)| Some((key, tag.key.as_ref().filter(|_| !tag.is_absent())?)))
}

/// Lists the locations of a section's [`known_keys`] and misspelled gantrycd keys.
fn all_keys(tags: &SectionTags) -> impl Iterator<Item = &Location> {
    known_keys(tags).chain(tags.unrecognized_keys.iter().map(|it| &it.location))
}

/// Lists the non-null gantrycd tags that are written directly in an editable provider block. Tags
/// defined elsewhere are left out, because they may work for other providers.
pub(super) fn declared_default_keys(
    provider: &ProviderConfig,
) -> impl Iterator<Item = (&'static str, &Location)> {
    declared_keys(&provider.default_tags, provider.scheme)
        .filter(|(_, key)| is_in_block(&provider.block, key) && is_editable(&key.path))
}

/// Lists the tag sections of all resources and providers in a stack, each with its cloud's tag
/// scheme and the provider's source address.
pub(super) fn sections(
    stack: &Stack,
) -> impl Iterator<Item = (&SectionTags, &'static TagScheme, Option<&str>)> {
    let resources = stack.resource_configs.iter();
    let providers = stack.provider_configs.iter();
    let own = resources.map(|it| (&*it.own_tags, it.scheme, it.provider.source.as_deref()));
    let defaults = providers.map(|it| (&*it.default_tags, it.scheme, it.source.as_deref()));
    own.chain(defaults)
}

/// Builds a related location that points to the resource, unless the finding is already inside its
/// block.
pub(super) fn related_resource(
    snapshot: &Snapshot,
    stack: &Stack,
    configured: &ResourceConfig,
    finding: &Finding,
) -> Option<RelatedLocation> {
    let block = stack.resource(configured.resource_id).base();
    if is_in_block(block, &finding.location) {
        return None;
    }
    let name = match configured.row {
        Some(row) => stack.address(row).to_string(),
        None => {
            let (_, resource_type, name) = block.resource()?;
            format!("{resource_type}.{name}")
        }
    };
    let message = format!(
        "{} has this {}",
        describe_resource(name, stack.id.name()),
        configured.scheme.noun
    );
    let location = snapshot.resource_location(stack, configured.resource_id)?;
    Some(RelatedLocation::new(message, location))
}

/// Builds a related location that points to the provider block.
pub(super) fn related_provider(provider: &ProviderConfig) -> RelatedLocation {
    RelatedLocation::new("the provider block", provider.block.header_location())
}

/// Chooses where to report a tag key. That is the key itself if it is inside the resource's block.
/// A key defined elsewhere may be needed by other resources, so the resource's `tags` argument is
/// used instead.
fn finding_location(stack: &Stack, configured: &ResourceConfig, key: &Location) -> Location {
    let resource = stack.resource(configured.resource_id);
    match resource.attribute(configured.scheme.own) {
        Some(tags) if !is_in_block(resource.base(), key) => {
            Location::new(&tags.file.path, tags.value.span)
        }
        _ => key.clone(),
    }
}

/// Calls `check_key` for each non-null gantrycd tag on each resource in a stack. A finding is only
/// kept if `check_key` finds a problem for every resource that is reported at the same location.
pub(super) fn check_each_key(
    stack: &Stack,
    findings: &mut StackFindings,
    check_key: impl Fn(&ResourceConfig, &str, Location) -> Option<Finding>,
) {
    for configured in &stack.resource_configs {
        for (key, location) in declared_keys(&configured.own_tags, configured.scheme) {
            let location = finding_location(stack, configured, location);
            if !is_editable(&location.path) {
                continue;
            }
            match check_key(configured, key, location.clone()) {
                None => findings.suppress(location),
                Some(mut finding) => {
                    finding.address = configured.row.map(|row| stack.address(row).to_string());
                    findings.report_for_resources(finding, 1);
                }
            }
        }
    }
}

/// Counts how many of a stack's resources each gantrycd tag key applies to, including misspelled
/// keys.
#[derive(Default)]
pub(super) struct ResourceCounts<'a> {
    /// The counts by key location, computed when the first finding needs them.
    by_key: Option<HashMap<&'a Location, usize>>,
}

impl<'a> ResourceCounts<'a> {
    /// Returns the number of resources that `key` applies to. Later calls for the same key return
    /// 0, so that merged findings count each resource once.
    pub(crate) fn take(&mut self, snapshot: &Snapshot, stack: &'a Stack, key: &Location) -> usize {
        let by_key = self.by_key.get_or_insert_with(|| {
            let mut by_key = HashMap::new();
            let resources = stack.resource_configs.iter();
            for configured in
                resources.filter(|config| check_tags_read(snapshot, stack, config).is_ok())
            {
                let own = &configured.own_tags;
                let defaults = &configured.provider.default_tags;
                for key in all_keys(own)
                    .chain(all_keys(defaults))
                    .collect::<BTreeSet<_>>()
                {
                    *by_key.entry(key).or_default() += 1;
                }
            }
            by_key
        });
        by_key.remove(key).unwrap_or(0)
    }
}

/// Whether the tag key at `key` ends up in any provider's default tags.
pub(super) fn reaches_default_tags(snapshot: &Snapshot, key: &Location) -> bool {
    let mut providers = snapshot
        .stacks_affected_by(&key.path)
        .into_iter()
        .flat_map(|stack| &snapshot.stacks.plan(stack).provider_configs);
    providers.any(|provider| all_keys(&provider.default_tags).any(|it| it == key))
}

/// Builds a label such as "`aws_kms_alias` doesn't support tags". If the evidence comes from the
/// user's state or provider schema, the label says so.
pub(super) fn describe_support(
    resource_type: &str,
    support: TagSupport,
    evidence: &Evidence,
) -> String {
    let support = support.describe(resource_type);
    let resource_type = quote(resource_type);
    match evidence {
        Evidence::Bundled(..) => format!("{resource_type} {support}"),
        Evidence::Row(_) => format!("{resource_type} {support} (according to the state)"),
        Evidence::Schema(_) => format!("{resource_type} {support} ({evidence})"),
    }
}

/// Lists a stack's provider configurations for which gantrycd has identity rules.
pub(super) fn supported_providers<'a>(
    snapshot: &'a Snapshot,
    stack: &'a Stack,
) -> impl Iterator<Item = &'a ProviderConfig> {
    stack
        .provider_configs
        .iter()
        .filter(|provider| snapshot.supports(provider.source.as_deref()))
}

/// Returns `location` if the user can edit its file, and otherwise the header of the provider
/// block. Returns `None` if neither is editable.
pub(super) fn editable_location(
    location: &Location,
    provider: &ProviderConfig,
) -> Option<Location> {
    let block = provider.block.header_location();
    let candidates = [location.clone(), block];
    candidates.into_iter().find(|it| is_editable(&it.path))
}

/// Returns the help text for a resource that can't be opted out with a tag.
pub(super) fn advise_ignore_comment() -> String {
    format!("if the resource is wrongly reported as a duplicate, add `# {IGNORE_TRUE}` above it")
}
