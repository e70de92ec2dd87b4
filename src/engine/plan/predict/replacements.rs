//! Finds the objects that the next apply replaces even though their names are unchanged.
//!
//! ```hcl
//! # A new CIDR block forces replacement of the VPC, and therefore of the unedited subnet.
//! resource "aws_vpc" "main" { cidr_block = "10.1.0.0/16" }
//! resource "aws_subnet" "a" { vpc_id = aws_vpc.main.id }
//! ```
//!
//! A changed argument can start a *cascade*: the replaced object gets a new ID, which forces
//! replacement of the objects that refer to that ID, and so on. We collect evidence for each
//! [row](gantrycd_identity::StateRow) and follow these references breadth-first. Uncertainty
//! spreads along the same references.

use std::collections::{BTreeMap, VecDeque};

use gantrycd_identity::Mode;
use gantrycd_inputs::project::RowId;
use index_vec::IndexSlice;
use rustc_hash::FxHashMap;

use crate::model::{
    Action, CascadeOrigin, IdentityAfter, OriginEvent, PlanReason, Replacement,
    ReplacementUncertainty, ResolvedRow, Uncertainty,
};

use super::Planner;
use super::removal::lifecycle_flag;
use super::replacement_indicators::{
    CascadeStep, Effect, IndicatorFinder, IndicatorKind, ReplacementIndicator,
};

type Rows = IndexSlice<RowId, [ResolvedRow]>;

/// The certain and possible replacements among the resource instances in a stack's state.
#[derive(Default)]
pub(super) struct Replacements {
    pub certain: BTreeMap<RowId, Replacement>,
    /// The rows that may be replaced, before [`Self::spread_uncertainties`] adds their dependents.
    uncertainties: BTreeMap<RowId, ReplacementUncertainty>,
    /// For each row, the rows that depend on it.
    dependents: FxHashMap<RowId, Vec<CascadeDependent>>,
}

#[derive(Clone, Copy)]
struct CascadeDependent {
    row: RowId,
    argument: &'static str,
    link: CascadeStep,
}

/// An update or replacement that the apply will definitely make.
struct CertainChange {
    row: RowId,
    effect: Effect,
    origin: CascadeOrigin,
}

impl Planner<'_> {
    /// Finds the rows whose arguments force replacement, and follows the cascade from each. `rows`
    /// must already reflect the changes found by comparing IDs, and `uncertainties` must be sorted
    /// by row.
    pub(super) fn find_replacements(
        &self,
        rows: &Rows,
        uncertainties: &[(RowId, Uncertainty)],
    ) -> Replacements {
        // Without argument digests, every `replace_triggered_by` would be uncertain.
        if (self.stack.state.as_ref()).is_none_or(|state| state.file.lacks_digests) {
            return Replacements::default();
        }
        let finder = IndicatorFinder::new(self, rows);
        let mut indicators = Vec::new();
        for (at, record) in self.stack.records_enumerated() {
            let position = uncertainties.binary_search_by_key(&at, |(row, _)| *row);
            let uncertainty = position.ok().map(|position| &uncertainties[position].1);
            if record.row.deposed.is_none() && may_keep_object(&rows[at], uncertainty) {
                finder.add_indicators((at, &record.row), uncertainty.is_none(), &mut indicators);
            }
        }
        let mut cascade = Cascade {
            planner: self,
            rows,
            result: Replacements::default(),
            effects: FxHashMap::default(),
            pending: rows
                .indices()
                .filter_map(|at| find_known_change(rows, at))
                .collect(),
        };
        indicators
            .into_iter()
            .for_each(|indicator| cascade.add_indicator(indicator));
        cascade.follow_links(&finder)
    }
}

/// Whether a row's arguments are worth comparing: its block was read, and nothing so far removes or
/// replaces its object.
fn may_keep_object(row: &ResolvedRow, uncertainty: Option<&Uncertainty>) -> bool {
    row.address.mode == Mode::Managed
        && row.resource_id.is_some()
        && row.keeps_object()
        && row.change.identity_after != IdentityAfter::Gone
        && row.change.reason() != Some(PlanReason::PreventDestroy)
        && match uncertainty {
            None | Some(Uncertainty::UnconfirmedArgument(_) | Uncertainty::UnknownInstances(_)) => {
                true
            }
            // Complete arguments next to a half-typed one are still compared. A syntax error can
            // mask another uncertainty, so check the reason too.
            Some(Uncertainty::SyntaxError(_)) => !matches!(
                row.change.reason(),
                Some(PlanReason::OutdatedModule | PlanReason::OtherRegionOrAccount)
            ),
            Some(_) => false,
        }
}

/// Returns a replacement that is already known without a replacement table, because the resource
/// has a new name or is tainted.
fn find_known_change(rows: &Rows, row: RowId) -> Option<CertainChange> {
    let change = &rows[row].change;
    // Even if the old object is only forgotten, the stack creates a new one.
    let event = match (change.action, change.reason()?) {
        (Action::Replace | Action::Forget, PlanReason::Replaced(argument)) => {
            OriginEvent::Edited(row, argument)
        }
        (Action::Replace | Action::Forget, PlanReason::Tainted) => OriginEvent::Tainted,
        _ => return None,
    };
    let address = rows[row].planned_address().clone();
    Some(CertainChange {
        row,
        effect: Effect::Replacement,
        origin: CascadeOrigin { address, event },
    })
}

/// The working state for propagating certain changes to the rows that depend on them.
struct Cascade<'a> {
    planner: &'a Planner<'a>,
    rows: &'a Rows,
    result: Replacements,
    /// The strongest effect on each row so far.
    effects: FxHashMap<RowId, Effect>,
    /// The changes whose dependents haven't been visited yet.
    pending: VecDeque<CertainChange>,
}

impl Cascade<'_> {
    fn add_indicator(
        &mut self,
        ReplacementIndicator {
            row,
            argument,
            kind,
        }: ReplacementIndicator,
    ) {
        match kind {
            IndicatorKind::Changes(effect) => self.add_change(row, argument, effect, None),
            IndicatorKind::IsNewId(address, effect) => {
                let event = OriginEvent::Created;
                self.add_change(
                    row,
                    argument,
                    effect,
                    Some(CascadeOrigin { address, event }),
                );
            }
            IndicatorKind::Uncertainty(uncertainty) => {
                _ = self.result.add_uncertainty(row, uncertainty)
            }
            IndicatorKind::Follows(other, link) => {
                let dependents = self.result.dependents.entry(other).or_default();
                dependents.push(CascadeDependent {
                    row,
                    argument,
                    link,
                });
            }
        }
    }

    /// Records that an argument updates or replaces a row, and queues the change for the row's
    /// dependents. `origin` is `None` if the argument itself was edited.
    fn add_change(
        &mut self,
        row: RowId,
        argument: &'static str,
        effect: Effect,
        origin: Option<CascadeOrigin>,
    ) {
        if self.effects.get(&row) >= Some(&effect) {
            return;
        }
        self.effects.insert(row, effect);
        let own = || CascadeOrigin {
            address: self.rows[row].planned_address().clone(),
            event: OriginEvent::Edited(row, argument),
        };
        let first = origin.clone().unwrap_or_else(own);
        if effect == Effect::Replacement {
            self.result
                .certain
                .insert(row, Replacement { argument, origin });
            // If `prevent_destroy` may be set, the plan may fail, so the cascade stops here.
            let block = self.rows[row].resource_id;
            let flag = ("prevent_destroy", false);
            if block.and_then(|id| lifecycle_flag(self.planner.evaluations, id, flag))
                != Some(false)
            {
                return;
            }
        }
        self.pending.push_back(CertainChange {
            row,
            effect,
            origin: first,
        });
    }

    fn follow_links(mut self, finder: &IndicatorFinder) -> Replacements {
        while let Some(change) = self.pending.pop_front() {
            let dependents = self.result.dependents.get(&change.row).cloned();
            let address = self.rows[change.row].planned_address();
            for CascadeDependent {
                row,
                argument,
                link,
            } in dependents.unwrap_or_default()
            {
                let effect = match link {
                    CascadeStep::Trigger(needed) if change.effect >= needed => Effect::Replacement,
                    _ if change.effect == Effect::Update => continue,
                    CascadeStep::Id(effect)
                        if finder.is_certain_reference(row, argument, address) =>
                    {
                        effect
                    }
                    CascadeStep::Id(_) | CascadeStep::Part | CascadeStep::Trigger(_) => {
                        self.result
                            .add_uncertainty(row, ReplacementUncertainty::Unknown(argument));
                        continue;
                    }
                };
                self.add_change(row, argument, effect, Some(change.origin.clone()));
            }
        }
        self.result
    }
}

impl Replacements {
    /// Records an uncertainty for a row, preferring `Differs` over `Unknown`. Returns whether the
    /// row had none before.
    fn add_uncertainty(&mut self, row: RowId, uncertainty: ReplacementUncertainty) -> bool {
        let is_first = !self.uncertainties.contains_key(&row);
        let known = self.uncertainties.entry(row).or_insert(uncertainty);
        if matches!(known, ReplacementUncertainty::Unknown(_))
            && matches!(uncertainty, ReplacementUncertainty::Differs(_))
        {
            *known = uncertainty;
        }
        is_first
    }

    /// Propagates uncertainty to dependent rows, and stores it on those that aren't certain to be
    /// replaced. `rows` must already contain their final changes and all other uncertainties.
    pub(super) fn spread_uncertainties(mut self, rows: &mut Rows) {
        let is_uncertain = |row: &RowId| {
            self.uncertainties.contains_key(row)
                || rows[*row].extras.uncertainty.is_some()
                || rows[*row].change.action == Action::Rename
        };
        let mut pending: Vec<_> = self
            .dependents
            .keys()
            .copied()
            .filter(is_uncertain)
            .collect();
        pending.sort_unstable();
        while let Some(uncertain) = pending.pop() {
            for CascadeDependent { row, argument, .. } in
                self.dependents.remove(&uncertain).unwrap_or_default()
            {
                if self.add_uncertainty(row, ReplacementUncertainty::Unknown(argument)) {
                    pending.push(row);
                }
            }
        }
        for (row, uncertainty) in self.uncertainties {
            if !self.certain.contains_key(&row) {
                rows[row]
                    .extras
                    .update(|it| it.replacement_uncertainty = Some(uncertainty));
            }
        }
    }
}
