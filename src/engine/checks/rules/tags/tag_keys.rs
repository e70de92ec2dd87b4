//! Helpers for checks of the two gantrycd tags: where to report a tag, and whether gantrycd reads
//! it.
//!
//! With `tags = local.tags`, one written key can reach many resources, and work for only some of
//! them. A section is the `tags` of a resource or the `default_tags` of a provider.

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

/// The keys of the gantrycd tags in a section that are not null.
fn declared_keys<'a>(
    tags: &'a SectionTags,
    scheme: &TagScheme,
) -> impl Iterator<Item = (&'static str, &'a Location)> {
    tags.with_keys(scheme)
        .into_iter()
        .filter_map(|(key, tag)| Some((key, tag.key.as_ref().filter(|_| !tag.is_absent())?)))
}

/// The locations of the [`known_keys`] and of the misspelt keys in a section.
fn all_keys(tags: &SectionTags) -> impl Iterator<Item = &Location> {
    known_keys(tags).chain(tags.unrecognized_keys.iter().map(|it| &it.location))
}

/// The keys of the gantrycd tags that are written in a provider block itself and are not null. Tags
/// written elsewhere may have an effect on other providers.
pub(super) fn declared_default_keys(
    provider: &ProviderConfig,
) -> impl Iterator<Item = (&'static str, &Location)> {
    declared_keys(&provider.default_tags, provider.scheme)
        .filter(|(_, key)| is_in_block(&provider.block, key) && is_editable(&key.path))
}

/// All sections of tags in a stack, each with its spelling and the source of its provider.
pub(super) fn sections(
    stack: &Stack,
) -> impl Iterator<Item = (&SectionTags, &'static TagScheme, Option<&str>)> {
    let resources = stack.resource_configs.iter();
    let providers = stack.provider_configs.iter();
    let own = resources.map(|it| (&*it.own_tags, it.scheme, it.provider.source.as_deref()));
    let defaults = providers.map(|it| (&*it.default_tags, it.scheme, it.source.as_deref()));
    own.chain(defaults)
}

/// Names a resource as related to a finding, unless the finding is inside its block.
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

/// Names the provider block as related to a finding.
pub(super) fn related_provider(provider: &ProviderConfig) -> RelatedLocation {
    RelatedLocation::new("the provider block", provider.block.header_location())
}

/// Chooses where to report a key: at the key itself if it is in the block of the resource, and
/// otherwise at the `tags` argument, because other resources may need the key.
fn finding_location(stack: &Stack, configured: &ResourceConfig, key: &Location) -> Location {
    let resource = stack.resource(configured.resource_id);
    match resource.attribute(configured.scheme.own) {
        Some(tags) if !is_in_block(resource.base(), key) => {
            Location::new(&tags.file.path, tags.value.span)
        }
        _ => key.clone(),
    }
}

/// Calls `check_key` with the declared keys of every resource of a stack. Reports a key only if
/// `check_key` finds a problem for every resource that the key applies to.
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

/// The number of resources of a stack that each gantrycd key reaches, also a misspelt one.
#[derive(Default)]
pub(super) struct ResourceCounts<'a> {
    /// Computed for the first finding.
    by_key: Option<HashMap<&'a Location, usize>>,
}

impl<'a> ResourceCounts<'a> {
    /// The count of a key. Later calls return 0, so that merged findings count each resource once.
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

/// Whether a tag key ends up in the default tags of a provider.
pub(super) fn reaches_default_tags(snapshot: &Snapshot, key: &Location) -> bool {
    let mut providers = snapshot
        .stacks_affected_by(&key.path)
        .into_iter()
        .flat_map(|stack| &snapshot.stacks.plan(stack).provider_configs);
    providers.any(|provider| all_keys(&provider.default_tags).any(|it| it == key))
}

/// Words a label such as "`aws_kms_alias` doesn't support tags", with the evidence if it comes
/// from the user's workspace.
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

/// The provider blocks of a stack that gantrycd has identity rules for.
pub(super) fn supported_providers<'a>(
    snapshot: &'a Snapshot,
    stack: &'a Stack,
) -> impl Iterator<Item = &'a ProviderConfig> {
    stack
        .provider_configs
        .iter()
        .filter(|provider| snapshot.supports(provider.source.as_deref()))
}

/// A location in the settings of a provider, or the provider block if that location is not
/// editable. `None` if neither is.
pub(super) fn editable_location(
    location: &Location,
    provider: &ProviderConfig,
) -> Option<Location> {
    let block = provider.block.header_location();
    let candidates = [location.clone(), block];
    candidates.into_iter().find(|it| is_editable(&it.path))
}

/// The help for a resource that no tag can opt out.
pub(super) fn advise_ignore_comment() -> String {
    format!("if the resource is wrongly reported as a duplicate, add `# {IGNORE_TRUE}` above it")
}
