//! The hover text of resources with rows.

use crate::base::text::{MAX_NAMES, capitalize};
use crate::engine::checks::unreached_tag;
use crate::engine::claims::RowRef;
use crate::identity::{Declaration, IdOrigin, IdSource, Identity, Realm, Section, TagScheme};
use crate::language::eval::Location;
use crate::views::report::markdown::{code, prose, table_cell};
use crate::views::report::{
    IdentityStatus, Markup, ResourceReport, describe_state, group_by_phrase, related_and_used_rows,
};

use super::HoverPrinter;

impl HoverPrinter<'_> {
    pub(super) fn row(&self, at: RowRef) -> String {
        let stack = self.snapshot.stack(at);
        let report = ResourceReport::new(self.snapshot, at);
        let record = stack.record(at.row);
        let name = code(&stack.name);
        let mut lines = Vec::new();
        match report.recorded {
            IdentityStatus::NotInState if stack.state.is_none() => {
                lines.push(format!(
                    "Stack {name} {}",
                    self.describe_missing_state(at.stack)
                ));
            }
            IdentityStatus::NotInState => {
                lines.push(format!("Not in the state of stack {name} yet"));
            }
            IdentityStatus::Claims(identity) | IdentityStatus::Reads(identity) => {
                let is_reader = matches!(report.recorded, IdentityStatus::Reads(_));
                let title = if is_reader { "Reads" } else { "Identity" };
                lines.push(format!("{title} {}", code(&identity.id)));
                lines.push(self.describe_identity_source(at, identity));
                lines.extend(self.describe_unreached_tag(at));
            }
            status => lines.push(capitalize(&status.describe(Markup::Markdown))),
        }
        if record.is_some_and(|it| it.row.deposed.is_some()) {
            lines.push("Deposed: the next apply destroys it".to_owned());
        }
        let planned = report.describe_planned(Markup::Markdown);
        lines.extend(planned.map(|it| capitalize(&it)));
        lines.extend(self.related_lines(&report));
        if record.is_some() {
            let state = describe_state(stack, Some(&self.states));
            lines.push(format!("Recorded in the state of stack {name}{state}"));
        }
        lines.join("  \n")
    }

    /// Where the id and the realm come from.
    fn describe_identity_source(&self, at: RowRef, identity: &Identity) -> String {
        let address = self.snapshot.address(at);
        let scheme = TagScheme::for_type(&address.resource_type);
        let record = self.snapshot.stack(at).record(at.row);
        let source = match record {
            Some(record) => IdSource::for_row(&record.row),
            None => IdSource::for_type(&address.resource_type, address.mode),
        };
        let id = match identity.origin {
            IdOrigin::Declared => format!("declared by its {}", scheme.noun),
            IdOrigin::Discovered => format!("discovered from its `{}`", source.name()),
            IdOrigin::Inventory => "from the inventory".to_owned(),
        };
        let Some(realm) = &identity.realm else {
            return format!("{id}, no realm");
        };
        let attributes = record.map(|it| &it.row.attributes);
        let own = attributes.and_then(|it| it.tags.as_deref());
        let all = attributes.and_then(|it| it.tags_all.as_deref());
        let source = match Declaration::overlay(own, all).realm {
            Some((_, Section::Own)) => format!(" from its own {}s", scheme.noun),
            Some((_, Section::Default)) => {
                let (name, location) = (
                    scheme.defaults_name(),
                    self.default_realm_location(at, realm),
                );
                format!(" from {}", self.markdown_link(name.to_owned(), location))
            }
            None => String::new(),
        };
        format!("{id}, realm {}{source}", code(realm))
    }

    /// Where the configuration has the realm that a row got from its default tags.
    fn default_realm_location(&self, at: RowRef, realm: &Realm) -> Option<Location> {
        let config = self.snapshot.stack(at).row_config(at.row)?;
        let tag = &config.provider.default_tags.realm;
        let location = tag.location();
        location
            .filter(|_| tag.text() == Some(realm.as_str()))
            .cloned()
    }

    fn describe_unreached_tag(&self, at: RowRef) -> Option<String> {
        let unreached = unreached_tag(self.snapshot, at)?;
        let name = format!("{} of {}", unreached.declaration, unreached.section());
        let resource_type = &self.snapshot.address(at).resource_type;
        let tagging = unreached.tagging.describe(resource_type);
        Some(format!(
            "The {} does not reach it: {} {}",
            self.markdown_link(prose(&name), Some(unreached.location.clone())),
            code(resource_type),
            prose(&format!("{tagging} ({})", unreached.evidence))
        ))
    }

    /// The rows that are related to the resource, in one line for each relation.
    fn related_lines(&self, report: &ResourceReport) -> Vec<String> {
        let related = related_and_used_rows(self.snapshot, &[report.row]);
        let mut lines: Vec<_> = group_by_phrase(&related)
            .iter()
            .map(|(phrase, rows)| format!("{} {}", capitalize(phrase), self.row_links(rows)))
            .collect();
        let status = report.planned.unwrap_or(report.recorded);
        if related.is_empty() && matches!(status, IdentityStatus::Reads(_)) {
            lines.push("No stack of this workspace owns it".to_owned());
            for other in report.other_realms().iter().take(MAX_NAMES) {
                let (name, relation) = (self.row_link(other.row), prose(&other.describe()));
                lines.push(format!("Another realm: {name} {relation}"));
            }
        }
        lines
    }

    pub(super) fn table(&self, rows: &[RowRef]) -> String {
        let all_reports = rows
            .iter()
            .map(|it| ResourceReport::new(self.snapshot, *it));
        let has_changes = all_reports.clone().any(|report| report.planned.is_some());
        let mut out = String::from(if has_changes {
            "| stack | address | identity | after the next apply |\n|---|---|---|---|\n"
        } else {
            "| stack | address | identity |\n|---|---|---|\n"
        });
        let reports: Vec<_> = all_reports.take(MAX_NAMES).collect();
        for report in &reports {
            let mut cells = vec![
                code(&self.snapshot.stack(report.row).name),
                code(self.snapshot.address(report.row)),
                report.recorded.describe(Markup::Markdown),
            ];
            if has_changes {
                let planned = report.planned.map(|it| it.describe(Markup::Markdown));
                cells.push(planned.unwrap_or_else(|| "the same".to_owned()));
            }
            for cell in cells {
                out += &format!("| {} ", table_cell(&cell));
            }
            out += "|\n";
        }
        if rows.len() > MAX_NAMES {
            out += &format!("\nand {} more\n", rows.len() - MAX_NAMES);
        }
        for report in &reports {
            for line in self.related_lines(report) {
                let address = code(self.snapshot.address(report.row));
                out += &format!("\n{address}: {line}  ");
            }
        }
        out
    }
}
