//! Defines a finding's anchors: the source locations where it can be shown, and where a comment can
//! suppress it.
//!
//! The line that a user edited is often not the resource that a finding is about. So besides its
//! own location, a finding can be anchored at a value that causes it, at a module call that leads
//! to the resource, or at a recent edit:
//!
//! ```hcl
//! locals {
//!   stream = "waves"                       # a cause
//! }
//! resource "aws_kinesis_stream" "events" { # the finding's own location
//!   name = local.stream
//! }
//! ```

use gantrycd_analysis::{Snapshot, list_edits, locate_deletion};
use gantrycd_claims::RowOrStack;
use gantrycd_language::eval::Location;

use crate::model::causes::{CallSite, CauseSite, DeletedBlock, Impact};
use crate::model::{Finding, RelatedLocation, Text};

/// One source location where a finding can be shown and suppressed.
#[derive(Clone, Debug)]
pub struct Anchor<'a> {
    pub finding: &'a Finding,
    pub location: Location,
    pub(crate) role: Role<'a>,
}

/// How an anchor's location relates to its finding.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Role<'a> {
    Own,
    Cause(&'a CauseSite),
    Call(&'a CallSite),
    /// The edit that introduced the finding. Only used if none of the finding's other locations was
    /// edited.
    Edit,
}

impl<'a> Anchor<'a> {
    pub(crate) fn new(finding: &'a Finding, location: &Location, role: Role<'a>) -> Self {
        Self {
            finding,
            location: location.clone(),
            role,
        }
    }

    pub(crate) fn own(finding: &'a Finding) -> Self {
        Self::new(finding, &finding.location, Role::Own)
    }

    pub(crate) fn causes(finding: &'a Finding) -> impl Iterator<Item = Self> {
        finding
            .causes
            .sites
            .iter()
            .map(|site| Self::new(finding, &site.location, Role::Cause(site)))
    }

    pub(crate) fn calls(finding: &'a Finding) -> impl Iterator<Item = Self> {
        finding
            .causes
            .calls
            .iter()
            .map(|call| Self::new(finding, &call.location, Role::Call(call)))
    }

    pub fn is_own(&self) -> bool {
        matches!(self.role, Role::Own)
    }

    /// Returns the party (a resource instance or stack in the conflict) that the message at this
    /// anchor is about.
    pub fn party(&self) -> Option<RowOrStack> {
        match self.role {
            Role::Cause(site) => Some(site.party),
            Role::Call(call) => Some(call.row.into()),
            Role::Own | Role::Edit => self.finding.parties.first().copied(),
        }
    }

    /// Returns all the resource instances and stacks that this anchor represents.
    pub(crate) fn parties(&self) -> Vec<RowOrStack> {
        match self.role {
            Role::Cause(_) | Role::Call(_) => self.party().into_iter().collect(),
            Role::Own | Role::Edit => self.finding.parties.clone(),
        }
    }

    pub fn address(&self) -> Option<&'a str> {
        match self.role {
            Role::Cause(site) => site.address.as_deref(),
            Role::Call(call) => Some(&call.address),
            Role::Own | Role::Edit => self.finding.address.as_deref(),
        }
    }

    /// Whether this anchor's resource instance or stack is to blame for the conflict.
    pub fn is_to_blame(&self) -> bool {
        self.party().is_some_and(|party| self.finding.blames(party))
    }

    pub(crate) fn impact(&self) -> Option<&'a Impact> {
        match self.role {
            Role::Cause(site) => site.impact.as_deref(),
            Role::Own | Role::Call(_) | Role::Edit => self.finding.causes.impact.as_deref(),
        }
    }

    /// Returns the finding's message, with the title and related locations adapted to this anchor.
    pub fn text(&self) -> Text {
        let own = &self.finding.text;
        let title = match self.role {
            Role::Cause(site) => &site.title,
            Role::Call(call) => call.title.as_ref().unwrap_or(&own.title),
            Role::Own | Role::Edit => &own.title,
        };
        Text {
            title: title.clone(),
            related: self.related(),
            ..own.clone()
        }
    }

    pub fn related(&self) -> Vec<RelatedLocation> {
        let block = &self.finding.location;
        let mut related = self.finding.text.related.clone();
        match self.role {
            Role::Own => {}
            Role::Call(call) => related.clone_from(&call.related),
            Role::Cause(site) => {
                related.retain(|other| other.location != *block);
                related.extend_from_slice(&site.other_calls);
                let has_block = self.impact().is_some_and(|it| it.own.deleted.is_none());
                if has_block
                    && site.location != *block
                    && let Some(address) = &site.address
                {
                    related.push(RelatedLocation::declaration(address, block.clone()));
                }
            }
            Role::Edit => {
                related.retain(|other| other.location != self.location);
                related.push(RelatedLocation::new(
                    "the problem shows up here",
                    block.clone(),
                ));
            }
        }
        related
    }

    /// Whether this anchor is the finding's own location or the block whose change is the root
    /// cause.
    fn is_changing_block(&self) -> bool {
        let impact = self.finding.causes.impact.as_ref();
        self.is_own()
            || impact.is_some_and(|it| it.first().location.as_ref() == Some(&self.location))
    }

    /// Returns the argument that forces replacement, if this anchor represents the block that
    /// changes.
    pub(crate) fn replacing_argument(&self) -> Option<&'a Location> {
        let argument = self
            .finding
            .causes
            .impact
            .as_ref()?
            .first()
            .argument
            .as_ref()?;
        self.is_changing_block().then_some(argument)
    }

    /// Returns the deleted block for which this anchor's location is a substitute, if any.
    pub(crate) fn deleted_block(&self) -> Option<&'a DeletedBlock> {
        let block = self.finding.causes.deleted.as_ref()?;
        self.is_changing_block().then_some(block)
    }

    /// Finds the line where the block that this anchor represents was deleted since the base
    /// revision.
    pub(crate) fn locate_deletion(&self, snapshot: &Snapshot) -> Option<Location> {
        let block = self.deleted_block()?;
        locate_deletion(snapshot, &block.directory, &block.header)
    }

    /// Moves an anchor that only stands in for a deleted block, like the stack's `backend`, to the
    /// line where the block was deleted, if the base revision shows it.
    pub(crate) fn avoid_stand_in(mut self, snapshot: &Snapshot) -> Self {
        if self.location == self.finding.location
            && self.finding.lacks_block(snapshot)
            && let Some(line) = Self::own(self.finding).locate_deletion(snapshot)
        {
            self.location = line;
        }
        self
    }

    /// Lists the edits inside the block whose header is at this anchor. Empty if the anchor isn't a
    /// block header.
    pub(crate) fn list_edits(&self, snapshot: &Snapshot) -> Vec<Location> {
        let Location { path, span } = &self.location;
        let block = snapshot
            .file(path)
            .and_then(|file| file.block_at(span.start));
        let Some(block) = block.filter(|block| block.header == *span) else {
            return Vec::new();
        };
        let mut edits = list_edits(snapshot, |edited| *edited == **path);
        edits.retain(|edit| block.span.contains(edit.span));
        edits
    }

    /// Lists the locations that a report or an editor can narrow this anchor to: edits in its
    /// block, the anchor itself, the line of a deletion, and the argument that forces replacement.
    pub(crate) fn list_lines(&self, snapshot: &Snapshot) -> Vec<Location> {
        let mut lines = self.list_edits(snapshot);
        lines.push(self.location.clone());
        lines.extend(self.locate_deletion(snapshot));
        // The argument only explains the first party's replacement. Others may be replaced for a
        // different reason.
        if self.finding.parties.len() == 1 {
            lines.extend(self.replacing_argument().cloned());
        }
        lines
    }
}
