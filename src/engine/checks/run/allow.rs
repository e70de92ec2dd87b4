//! Hides the findings that a `gantrycd-ls: allow` comment accepts, and writes such comments.

use gantrycd_analysis::Snapshot;
use gantrycd_base::text::Span;
use gantrycd_claims::Harm;
use gantrycd_inputs::config::ALLOW;
use gantrycd_language::eval::Location;

use super::fixes::indent_before;

use super::{Edit, Finding, Fix, FixKind};

impl Finding {
    /// Whether a comment hides the finding.
    pub(super) fn is_allowed(&self, snapshot: &Snapshot) -> bool {
        if let Some(original) = &self.original {
            return original.is_allowed(snapshot)
                || self.is_copy_at_call()
                    && !self.is_loss_of_shared_object()
                    && (self.is_allowed_at(snapshot, &self.location)
                        || self.is_ignored_at_call(snapshot));
        }
        // An allowed duplicate is still reported if an apply destroys or renames its object.
        if self.is_loss_of_shared_object() {
            return false;
        }
        // A comment at a call speaks only for that caller.
        let mut calls = self.call_sites.iter().map(|site| &site.location);
        let is_at_call = calls.clone().any(|call| *call == self.location);
        if self.is_shown_at_calls() && calls.all(|call| self.is_allowed_at(snapshot, call)) {
            return true;
        }
        !is_at_call && self.is_allowed_at(snapshot, &self.location)
            || self.is_allowed_at_cause(|site| self.is_allowed_at(snapshot, site))
            || self.is_ignored_at_call(snapshot)
            || self.victim_locations().is_some_and(|mut victims| {
                victims.all(|victim| self.is_allowed_at(snapshot, victim))
            })
    }

    pub(super) fn is_loss_of_shared_object(&self) -> bool {
        let conflict = self.conflict.as_ref();
        conflict
            .is_some_and(|it| it.is_about_managed_object() && it.harm.is_some_and(Harm::is_loss))
    }

    /// Whether comments in other files can hide the finding.
    pub(super) fn may_be_allowed_elsewhere(&self) -> bool {
        self.is_relocated()
            || !self.cause_sites.is_empty()
            || !self.call_sites.is_empty()
            || self.victim_locations().is_some()
            || self.ignorable_conflict().is_some()
    }

    fn is_allowed_at(&self, snapshot: &Snapshot, location: &Location) -> bool {
        let file = snapshot.file(&location.path);
        file.is_some_and(|file| file.allows(self.code, location.span.start))
    }

    /// The readers or resources that an apply harms, if all of them can have a comment.
    fn victim_locations(&self) -> Option<impl Iterator<Item = &Location>> {
        let victims = self.listed_victims().filter(|_| self.is_cause())?;
        let locations = victims.iter().map(|victim| victim.location.as_ref());
        let has_all = locations.clone().all(|location| location.is_some());
        has_all.then(|| locations.flatten())
    }

    /// Adds the comment that accepts all harm of a story. It is no repair, so `fix` never offers it.
    pub fn acceptance_fix(&self, snapshot: &Snapshot) -> Option<Fix> {
        let edit = insert_comment(snapshot, &self.location, self.acceptable_codes.as_ref()?)?;
        let fix = Fix::new("Accept this harm with a comment", vec![edit]);
        Some(fix.with_kind(FixKind::Comment).with_stack_count(snapshot))
    }

    /// Whether the location only stands in for a block that was deleted.
    pub fn lacks_block(&self, snapshot: &Snapshot) -> bool {
        let stack = self
            .stack()
            .and_then(|stack| snapshot.stacks.get_lazy(stack));
        self.location.span.range().is_empty()
            || stack.and_then(|stack| stack.backend_location()).as_ref() == Some(&self.location)
    }
}

/// Adds the comment that hides a finding. A check lists it after its real fixes. `None` if the harm
/// is worse than overwritten settings: `check` would pass, but the apply would still do the harm.
pub(super) fn allow_fix(snapshot: &Snapshot, finding: &Finding) -> Option<Fix> {
    // At the backend, the comment would also hide the findings of every deleted block.
    let is_misplaced = finding.listed_victims().is_some() && finding.lacks_block(snapshot);
    if is_misplaced || finding.harm() > Some(Harm::Overwrites) {
        return None;
    }
    let code = finding.code;
    let edit = insert_comment(snapshot, &finding.location, code)?;
    Some(
        Fix::new(format!("Allow {code} here with a comment"), vec![edit])
            .with_kind(FixKind::Comment),
    )
}

/// Inserts the comment above the smallest argument or block that starts a line, so never in a heredoc.
fn insert_comment(snapshot: &Snapshot, location: &Location, code: &str) -> Option<Edit> {
    let file = snapshot.file(&location.path)?;
    let source = file.syntax()?.source();
    let mut items = file.items_at(location.span.start).into_iter().rev();
    items.find_map(|item| {
        let indent = indent_before(source, item.start)?;
        let line_start = Span::empty_at(source.line_start(item.start) as usize);
        let comment = format!("{indent}# {ALLOW} {code}{}", source.line_ending());
        Some(Edit::new(Location::new(&file.path, line_start), comment))
    })
}
