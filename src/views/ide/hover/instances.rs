//! Describes each instance of a resource block for the hover: its identity or ID, anything unusual
//! about it, and what the next apply does to it.
//!
//! What is true of nearly every resource, such as where its ID was read from, is left to `explain`.

use std::time::{Duration, SystemTime};

use gantrycd_base::text::{MAX_NAMES, capitalize};
use gantrycd_checks::{describe_malformed_realm, unreached_tag};
use gantrycd_claims::RowRef;
use gantrycd_identity::{
    Declaration, IdOrigin, Identity, Mode, NoIdentity, ProviderRules, Section, TagScheme,
};
use gantrycd_inputs::config::{BlockHeader, ConfigFile};
use gantrycd_inputs::project::{ResourceId, StackDefinition, StackId};
use gantrycd_inputs::settings::StateSettings;
use gantrycd_plan::predict::find_recorded_key;

use super::HoverPrinter;
use super::identity::Instance;
use super::relations::has_several_in_one_stack;
use crate::report::markdown::{code, prose, prose_with_names};
use crate::report::{
    EndpointReport, IdentityStatus, Markup, MissingIdentity, Need, ResourceReport, UNKNOWN,
    describe_key, describe_state_age, has_compared_key,
};

/// The maximum number of uses of a module in which a block is evaluated for a hover.
pub(super) const MAX_CALLERS: usize = 5;

/// The maximum number of uses to search for one that doesn't turn the block off.
const MAX_SEARCHED_CALLERS: usize = 100;

impl HoverPrinter<'_> {
    /// Describes the first of `rows`, and the block as a whole in the stacks that have no row for
    /// it. Also returns how many were left out.
    pub(super) fn describe_instances(
        &self,
        file: &ConfigFile,
        block: &BlockHeader,
        rows: &[RowRef],
    ) -> (Vec<Instance>, usize) {
        let mut instances = self.describe_rows(rows);
        let omitted = rows.len() - instances.len();
        if block.is_opted_out {
            return (instances, omitted);
        }
        let nodes = self.snapshot.nodes_of_file(file).iter();
        let mut without_row = nodes.filter(|node| rows.iter().all(|row| row.stack != node.stack));
        // A use of the module that turns the block off is only worth mentioning if all of them do.
        let mut turned_off = None;
        let limit = instances.len() + MAX_CALLERS;
        for node in without_row.by_ref().take(MAX_SEARCHED_CALLERS) {
            let id = self.snapshot.resource_id(*node, file, block);
            match id.map(|id| self.describe_unknown(node.stack, id, None)) {
                Some(it) if it.need == Need::Instances => {
                    turned_off = Some(it);
                }
                described => instances.extend(described),
            }
            if instances.len() == limit {
                break;
            }
        }
        let unvisited = without_row.count();
        if instances.is_empty() && unvisited == 0 {
            instances.extend(turned_off);
        }
        if let ([first, ..], []) = (&mut instances[..], rows)
            && let Some(problem) = describe_malformed_realm(self.snapshot, file, block.id)
        {
            first.lines = vec!["No identity".to_owned()];
            (first.reason, first.need) = (Some(problem), Need::Nothing);
            instances.truncate(1);
        }
        (instances, omitted + unvisited)
    }

    pub(super) fn describe_rows(&self, rows: &[RowRef]) -> Vec<Instance> {
        let rows = &rows[..rows.len().min(MAX_NAMES)];
        let names_claimants = has_several_in_one_stack(rows) && !self.hints.is_partial;
        let describe = |row: &RowRef| {
            let mut instance = self.describe_row(*row);
            if names_claimants {
                instance.lines.extend(self.describe_claimants(*row));
            }
            instance
        };
        rows.iter().map(describe).collect()
    }

    fn describe_row(&self, at: RowRef) -> Instance {
        let report = ResourceReport::new(self.snapshot, at);
        let record = self.snapshot.stack(at).record(at.row);
        let heading = match (report.predicted(), report.recorded, report.planned) {
            (Some(identity), ..) => {
                format!(
                    "Predicted identity: {}",
                    IdentityStatus::Claims(identity).describe(Markup::Markdown)
                )
            }
            (_, IdentityStatus::Claims(identity), _) => {
                format!("Identity {}", self.describe_identity(at, identity))
            }
            (_, IdentityStatus::Reads(identity), _) => {
                format!("Reads {}", self.describe_identity(at, identity))
            }
            (
                _,
                IdentityStatus::NotInState,
                Some(planned @ (IdentityStatus::Reads(_) | IdentityStatus::NoIdentity(_))),
            ) => capitalize(&planned.describe(Markup::Markdown)),
            (_, IdentityStatus::NotInState, _) => match self.snapshot.row(at).resource_id {
                Some(id) => return self.describe_unknown(at.stack, id, Some(at)),
                None => UNKNOWN.to_owned(),
            },
            _ if record.is_some_and(|it| it.row.provider.is_empty()) => {
                "No identity: its entry in the state has no `provider` field".to_owned()
            }
            (_, status, _) => (self.explain_comparison(at, status))
                .unwrap_or_else(|| capitalize(&status.describe(Markup::Markdown))),
        };
        let mut lines = vec![heading];
        if let Some(record) = record {
            let stack = self.snapshot.stack(at);
            if is_worth_dating(stack, &self.states) {
                let age = describe_state_age(stack, Some(&self.states));
                lines[0].extend(age.strip_prefix(", ").map(|age| format!(" (state {age})")));
            }
            lines.extend(self.describe_unreached_tag(at));
            if record.row.deposed.is_some() {
                lines.push("This object is deposed, so the next apply destroys it".to_owned());
            }
            lines.extend(
                report
                    .describe_replacement(Markup::Markdown)
                    .map(|it| capitalize(&it)),
            );
            lines.extend(report.planned.and_then(|it| describe_planned(&report, it)));
        }
        let address = self.snapshot.planned_address(at);
        let endpoint = EndpointReport::new(self.snapshot, at.stack, address);
        lines.extend(endpoint.map(|it| describe_endpoint(&it, &address.resource_type)));
        Instance {
            stack: at.stack,
            row: Some(at),
            calls: Vec::new(),
            lines,
            reason: None,
            need: Need::Nothing,
            has_identity: report.identity().or(report.predicted()).is_some(),
        }
    }

    fn describe_unknown(&self, stack: StackId, id: ResourceId, row: Option<RowRef>) -> Instance {
        let address = row.map(|row| self.snapshot.address(row));
        let planned = self.snapshot.stacks.plan(stack);
        let mut instance = Instance {
            stack,
            row,
            calls: planned
                .tree
                .iter()
                .flat_map(|it| it.call_path(id.module_node))
                .collect(),
            lines: Vec::new(),
            reason: None,
            need: Need::Nothing,
            has_identity: false,
        };
        let Some(missing) = MissingIdentity::find(self.snapshot, (stack, id), address) else {
            return instance;
        };
        let block = planned.resource(id).base().block();
        let resource_type = block.label().unwrap_or_default();
        instance
            .lines
            .push(missing.heading.describe(Markup::Markdown));
        let endpoint =
            EndpointReport::for_block(self.snapshot, stack, id).filter(|it| it.is_known());
        instance
            .lines
            .extend(endpoint.map(|it| describe_endpoint(&it, resource_type)));
        (instance.reason, instance.need) = (missing.reason, missing.need);
        instance
    }

    /// Says whether a managed resource is compared even though it has no identity in the state.
    /// Returns `None` if it was its own tags or comment that removed the identity.
    fn explain_comparison(&self, at: RowRef, status: IdentityStatus) -> Option<String> {
        let IdentityStatus::NoIdentity(
            reason @ (NoIdentity::UnsupportedProvider
            | NoIdentity::NoArn
            | NoIdentity::NoId
            | NoIdentity::NoRecordedIdentity
            | NoIdentity::ForeignArn(_)
            | NoIdentity::ForeignId(_)
            | NoIdentity::UnanchoredArn(_)
            | NoIdentity::UnanchoredId(_)
            | NoIdentity::UnanchoredIdentity(_)),
        ) = status
        else {
            return None;
        };
        let address = self.snapshot.address(at);
        if address.mode == Mode::Data {
            return None;
        }
        if !has_compared_key(self.snapshot, at) {
            return Some(prose(&format!(
                "No identity. Not checked for duplicates, because {reason}"
            )));
        }
        let stack = self.snapshot.stack(at);
        let recorded = (
            self.snapshot.planned_address(at),
            &stack.record(at.row)?.row.attributes,
        );
        let key = (self.snapshot.row(at).resource_id)
            .and_then(|id| find_recorded_key(stack, id, recorded));
        let key = key.map(|it| format!(". {}", describe_key(&it, Markup::Markdown)));
        Some(format!("No identity{}", key.unwrap_or_default()))
    }

    /// Formats an identity from the state. It says where a declared ID or a realm comes from.
    fn describe_identity(&self, at: RowRef, identity: &Identity) -> String {
        let stack = self.snapshot.stack(at);
        let scheme = TagScheme::for_type(&self.snapshot.address(at).resource_type);
        let mut text = code(&identity.id);
        if identity.origin == IdOrigin::Declared {
            text += &format!(" (from its `{}` {})", scheme.identity_key, scheme.noun);
        }
        let Some(realm) = &identity.realm else {
            return text;
        };
        text += &format!(" in realm {}", code(realm));
        let attributes = stack.record(at.row).map(|it| &it.row.attributes);
        let own = attributes.and_then(|it| it.tags.as_deref());
        let all = attributes.and_then(|it| it.tags_all.as_deref());
        if let Some((_, Section::Default)) = Declaration::overlay(own, all).realm {
            let tag = stack
                .row_config(at.row)
                .map(|it| &it.provider.default_tags.realm);
            let location = tag
                .filter(|it| it.text() == Some(realm.as_str()))
                .and_then(|it| it.location());
            let link = self.markdown_link(code(scheme.defaults_name()), location.cloned());
            text += &format!(", set in {link}");
        }
        text
    }

    fn describe_unreached_tag(&self, at: RowRef) -> Option<String> {
        let unreached = unreached_tag(self.snapshot, at)?;
        let declaration = match unreached.declaration.strip_prefix("realm ") {
            Some(realm) => format!("realm {}", code(realm)),
            None => prose(&unreached.declaration),
        };
        let name = format!(
            "{declaration} from {}",
            prose_with_names(unreached.section())
        );
        let link = self.markdown_link(name, Some(unreached.location));
        Some(format!("The {link} doesn't apply to this resource type"))
    }
}

/// Says how the next apply changes the identity in the state.
fn describe_planned(report: &ResourceReport, planned: IdentityStatus) -> Option<String> {
    Some(match planned {
        IdentityStatus::Claims(_) => {
            format!(
                "Identity after the next apply: {}",
                planned.describe(Markup::Markdown)
            )
        }
        IdentityStatus::NotInState => "The next apply removes it from the state".to_owned(),
        IdentityStatus::UnknownId if report.recorded.identity().is_none() => return None,
        IdentityStatus::UnknownId => "Its ID after the next apply isn't known yet".to_owned(),
        IdentityStatus::NoIdentity(reason) if report.recorded.identity().is_some() => prose(
            &format!("The next apply removes this identity, because {reason}"),
        ),
        _ => capitalize(&report.describe_planned(Markup::Markdown)?),
    })
}

fn describe_endpoint(report: &EndpointReport, resource_type: &str) -> String {
    let noun = ProviderRules::for_type(resource_type).behavior.scope_noun();
    format!("Target {noun}: {}", report.describe(Markup::Markdown))
}

/// Whether a stack's cached state is old enough for the hover to say so.
fn is_worth_dating(stack: &StackDefinition, settings: &StateSettings) -> bool {
    const ONE_DAY: Duration = Duration::from_hours(24);
    let cached_at = stack.state.as_ref().and_then(|it| it.file.cached_at);
    cached_at.is_some_and(|time| time.elapsed().is_ok_and(|age| age >= ONE_DAY))
        || stack.has_outdated_copy()
        || settings.is_old(stack, SystemTime::now()).is_some()
}
