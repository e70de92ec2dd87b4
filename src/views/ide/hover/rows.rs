//! Builds the main part of a resource's hover from its *rows*: the resource instances that are in
//! the state or that the next apply will create.
//!
//! A single instance is described in full: its identity and where that came from, what the next
//! apply changes, related resources in other stacks, and the state it was found in. Several
//! instances, from `count`, `for_each` or a shared module, are shown as a shorter list.
//!
//! An identity is an ID plus an optional *realm*, a tag value that tells apart objects with equal
//! IDs.

use std::collections::HashSet;

use gantrycd_base::text::{MAX_NAMES, capitalize, join_names};
use gantrycd_checks::unreached_tag;
use gantrycd_claims::RowRef;
use gantrycd_identity::overlap::OverlapRole;
use gantrycd_identity::{
    Address, Declaration, IdOrigin, IdSource, Identity, Mode, NoIdentity, ProviderRules, Realm,
    Section, TagScheme,
};
use gantrycd_inputs::project::StackId;
use gantrycd_language::eval::Location;
use gantrycd_plan::overlap_uses_of_row;

use crate::report::markdown::{code, prose, prose_with_names};
use crate::report::{
    EndpointReport, IdentityStatus, Markup, RelatedRow, ResourceReport, RowRelation,
    describe_state_age, related_and_used_rows, related_rows,
};

use super::{HoverPrinter, stack_phrase};

/// The reason shown when gantrycd has no identity rule for a resource's type or provider.
pub(super) const NO_ID_RULE: &str = "this type has no usable ID";

impl HoverPrinter<'_> {
    /// Builds the full hover for a single resource instance.
    pub(super) fn row(&self, at: RowRef) -> String {
        let stack = self.snapshot.stack(at);
        let report = ResourceReport::new(self.snapshot, at);
        let record = stack.record(at.row);
        let name = stack_phrase(&stack.name);
        let mut lines = Vec::new();
        match report.recorded {
            IdentityStatus::NotInState => {}
            IdentityStatus::Claims(identity) | IdentityStatus::Reads(identity) => {
                let is_reader = matches!(report.recorded, IdentityStatus::Reads(_));
                let title = if is_reader { "Reads" } else { "Identity" };
                lines.push(format!("{title} {}", code(&identity.id)));
                lines.push(self.describe_identity_source(at, identity));
                lines.extend(self.describe_unreached_tag(at));
            }
            _ if record.is_some_and(|it| it.row.provider.is_empty()) => {
                lines
                    .push("No identity: its entry in the state has no `provider` field".to_owned());
            }
            _ => lines.push(capitalize(&self.describe_recorded(&report))),
        }
        if record.is_some_and(|it| it.row.deposed.is_some()) {
            lines.push("This object is deposed, so the next apply destroys it".to_owned());
        }
        lines.extend(
            report
                .describe_replacement(Markup::Markdown)
                .map(|it| capitalize(&it)),
        );
        let planned = self.describe_planned(&report);
        lines.extend(planned.map(|it| capitalize(&it)));
        lines.extend(self.endpoint_line(at.stack, self.snapshot.planned_address(at)));
        lines.extend(self.describe_related(&[at], related_and_used_rows(self.snapshot, &[at])));
        lines.extend(self.missing_owner_lines(&report));
        if record.is_some() {
            let state = describe_state_age(stack, Some(&self.states));
            lines.push(format!("In the state of {name}{state}"));
        } else {
            lines.extend(self.describe_absence(at.stack));
        }
        lines.join("  \n")
    }

    /// Describes a resource instance's identity in the state or, if it has none, whether it is
    /// still compared with other stacks.
    fn describe_recorded(&self, report: &ResourceReport) -> String {
        let is_managed = self.snapshot.address(report.row).mode == Mode::Managed;
        let is_compared = is_managed && self.is_compared_by_arguments(Some(report.row));
        let reason = match report.recorded {
            IdentityStatus::NoIdentity(NoIdentity::UnsupportedProvider) if is_managed => {
                NO_ID_RULE.to_owned()
            }
            // Omit the details, which only matter if they keep the resource from being compared.
            IdentityStatus::NoIdentity(
                NoIdentity::UnanchoredArn(_)
                | NoIdentity::UnanchoredId(_)
                | NoIdentity::UnanchoredIdentity(_),
            ) if is_compared => "its ID may not be globally unique".to_owned(),
            IdentityStatus::NoIdentity(NoIdentity::ForeignId(_)) if is_compared => {
                "several resources of this type can share the same ID".to_owned()
            }
            IdentityStatus::NoIdentity(
                reason @ (NoIdentity::NoArn
                | NoIdentity::NoId
                | NoIdentity::NoRecordedIdentity
                | NoIdentity::ForeignArn(_)
                | NoIdentity::ForeignId(_)
                | NoIdentity::UnanchoredArn(_)
                | NoIdentity::UnanchoredId(_)
                | NoIdentity::UnanchoredIdentity(_)),
            ) if is_managed => prose(&reason.to_string()),
            status => return status.describe(Markup::Markdown),
        };
        self.describe_comparison(Some(report.row), &reason) + "."
    }

    /// Says whether a resource without an identity is still compared by its arguments. `reason`
    /// explains why it has no identity.
    pub(super) fn describe_comparison(&self, row: Option<RowRef>, reason: &str) -> String {
        if self.is_compared_by_arguments(row) {
            format!("compared with other stacks by its arguments, because {reason}")
        } else {
            format!("not checked for duplicates, because {reason}")
        }
    }

    fn is_compared_by_arguments(&self, row: Option<RowRef>) -> bool {
        let claims = &self.snapshot.claims;
        let row = row.filter(|row| claims.has_stack(row.stack));
        row.is_some_and(|at| {
            let uses = overlap_uses_of_row(&claims.facts(at.stack).overlap_uses, at.row);
            uses.iter().any(|used| {
                matches!(
                    used.role(),
                    OverlapRole::Slot | OverlapRole::List | OverlapRole::Child
                )
            })
        })
    }

    fn describe_planned(&self, report: &ResourceReport) -> Option<String> {
        if matches!(
            (report.recorded, report.planned),
            (
                IdentityStatus::NotInState,
                None | Some(IdentityStatus::UnknownId)
            )
        ) && let Some(id) = self.snapshot.row(report.row).resource_id
        {
            return self.describe_known_parts(report.row.stack, id, Some(report.row));
        }
        if let Some(claim) = self.snapshot.row(report.row).tentative_claim() {
            let identity = IdentityStatus::Claims(claim).describe(Markup::Markdown);
            return Some(format!("predicted identity: {identity}"));
        }
        let planned = report.planned?;
        let status = planned.describe(Markup::Markdown);
        match (report.recorded, planned) {
            (IdentityStatus::NotInState, IdentityStatus::Claims(_)) => {
                Some(format!("predicted identity: {status}"))
            }
            (_, IdentityStatus::Claims(_)) => {
                Some(format!("identity after the next apply: {status}"))
            }
            (_, IdentityStatus::UnknownId) => {
                Some("its ID after the next apply isn't known yet".to_owned())
            }
            _ => report.describe_planned(Markup::Markdown),
        }
    }

    pub(super) fn endpoint_line(&self, stack: StackId, address: &Address) -> Option<String> {
        let report = EndpointReport::new(self.snapshot, stack, address)?;
        let noun = ProviderRules::for_type(&address.resource_type)
            .behavior
            .scope_noun();
        Some(format!(
            "Target {noun}: {}",
            report.describe(Markup::Markdown)
        ))
    }

    /// Explains where an identity's ID and realm come from.
    fn describe_identity_source(&self, at: RowRef, identity: &Identity) -> String {
        let address = self.snapshot.address(at);
        let scheme = TagScheme::for_type(&address.resource_type);
        let record = self.snapshot.stack(at).record(at.row);
        let source = match record {
            Some(record) => IdSource::for_row(&record.row),
            None => IdSource::for_type(&address.resource_type, address.mode),
        };
        let id = match identity.origin {
            IdOrigin::Declared => {
                format!("Declared in its `{}` {}", scheme.identity_key, scheme.noun)
            }
            IdOrigin::Discovered => format!("Read from `{}` in the state", source.name()),
            IdOrigin::Inventory => "Read from cached state".to_owned(),
        };
        let Some(realm) = &identity.realm else {
            return format!("{id}. No realm is set.");
        };
        let attributes = record.map(|it| &it.row.attributes);
        let own = attributes.and_then(|it| it.tags.as_deref());
        let all = attributes.and_then(|it| it.tags_all.as_deref());
        let source = match Declaration::overlay(own, all).realm {
            Some((_, Section::Own)) => format!(", set in its own {}s", scheme.noun),
            Some((_, Section::Default)) => {
                let name = scheme.defaults_name();
                let location = self.default_realm_location(at, realm);
                format!(", set in {}", self.markdown_link(code(name), location))
            }
            None => String::new(),
        };
        format!("{id}. Its realm is {}{source}.", code(realm))
    }

    /// Locates `realm` in the provider's default tags. Returns `None` if the configuration doesn't
    /// set that same realm there.
    fn default_realm_location(&self, at: RowRef, realm: &Realm) -> Option<Location> {
        let config = self.snapshot.stack(at).row_config(at.row)?;
        let tag = &config.provider.default_tags.realm;
        let location = tag.location();
        if tag.text() == Some(realm.as_str()) {
            location.cloned()
        } else {
            None
        }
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

    /// For a data source that reads an object no known stack manages, says so and lists objects
    /// with the same ID in other realms. Returns no lines for other resource instances.
    fn missing_owner_lines(&self, report: &ResourceReport) -> Vec<String> {
        let mut lines = Vec::new();
        let status = report.planned.unwrap_or(report.recorded);
        if matches!(status, IdentityStatus::Reads(_))
            && related_and_used_rows(self.snapshot, &[report.row]).is_empty()
        {
            lines.push("No stack in this workspace is known to manage it".to_owned());
            for other in report.other_realms().iter().take(MAX_NAMES) {
                let name = self.row_link(other.row);
                let relation = prose(&other.describe());
                lines.push(format!("Same ID in a different realm: {name} {relation}"));
            }
        }
        lines
    }

    /// Formats several resource instances as a bulleted list, because Neovim can't render a table.
    pub(super) fn list_rows(&self, rows: &[RowRef]) -> String {
        let has_one_stack = rows.iter().all(|row| row.stack == rows[0].stack);
        let names_claimants = has_several_in_one_stack(rows);
        let items = rows.iter().map(|row| {
            let report = ResourceReport::new(self.snapshot, *row);
            let mut name = code(self.snapshot.address(*row));
            if !has_one_stack {
                name += &format!(" in {}", stack_phrase(row.stack.name()));
            }
            let mut lines = vec![name];
            // Only say that the resource isn't in the state if that is certain. It may be in a
            // state that wasn't read.
            if self.snapshot.knows_all_rows(row.stack)
                || !matches!(report.recorded, IdentityStatus::NotInState)
            {
                lines.push(self.describe_recorded(&report));
            }
            lines.extend(report.describe_replacement(Markup::Markdown));
            lines.extend(self.describe_planned(&report));
            if names_claimants {
                let mut others = related_rows(self.snapshot, &[*row]);
                others.retain(is_claimant);
                lines.extend(self.describe_related(&[*row], others));
            }
            lines.extend(self.endpoint_line(row.stack, self.snapshot.planned_address(*row)));
            lines.extend(self.missing_owner_lines(&report));
            lines.join("  \n  ")
        });
        format!("- {}", join_names(items, "\n- "))
    }

    /// Lists several resource instances, followed by the resources related to them.
    pub(super) fn list(&self, rows: &[RowRef]) -> String {
        // The list is truncated, so put duplicates first to make sure that they are shown.
        let mut rows = rows.to_vec();
        rows.sort_by_cached_key(|row| self.snapshot.duplicate_of(*row).is_none());
        let list = self.list_rows(&rows);
        let mut related = related_and_used_rows(self.snapshot, &rows[..rows.len().min(MAX_NAMES)]);
        if has_several_in_one_stack(&rows) {
            related.retain(|row| !is_claimant(row));
        }
        match &self.describe_related(&rows, related)[..] {
            [] => list,
            related => format!("{list}\n\n{}", related.join("  \n")),
        }
    }
}

/// Whether any stack contains more than one of `rows`. In that case, duplicates are listed under
/// each instance instead of once at the end.
fn has_several_in_one_stack(rows: &[RowRef]) -> bool {
    let mut stacks = HashSet::new();
    rows.iter().any(|row| !stacks.insert(row.stack))
}

fn is_claimant(row: &RelatedRow) -> bool {
    row.relation == RowRelation::Claimant
}
