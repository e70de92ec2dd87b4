//! Caches the analysis results that several invariants share, for the duration of one case's test.
//!
//! Most of them are reviews of the case's edit. The *whole* edit is reviewed with everything that
//! the case provides, whereas a *part* is reviewed in a [`View`] that withholds something, such as
//! one stack's state.

use crate::views::View;
use std::cell::OnceCell;
use std::ops::Deref;
use std::sync::Once;

use gantrycd_support::fixture::Fixture;
use gantrycd_support::tools::wait_until_cacheable;

use super::case::Case;
use super::edit::{Edit, ReviewedEdit};
use super::verdict::Verdict;

/// A [`Case`] together with its lazily computed results. Every law receives one.
pub struct CaseRun {
    case: &'static Case,
    /// The case's files, written before any test starts. See [`Self::cacheable_fixture`].
    early_fixture: Option<Fixture>,
    prediction: OnceCell<Verdict>,
    without_states: OnceCell<Option<ReviewedEdit>>,
    without_setup: OnceCell<Option<ReviewedEdit>>,
    whole: OnceCell<Option<ReviewedEdit>>,
    parts: OnceCell<Vec<(View, ReviewedEdit)>>,
}

impl CaseRun {
    pub fn new(case: &'static Case, early_fixture: Option<Fixture>) -> Self {
        Self {
            case,
            early_fixture,
            prediction: OnceCell::new(),
            without_states: OnceCell::new(),
            without_setup: OnceCell::new(),
            whole: OnceCell::new(),
            parts: OnceCell::new(),
        }
    }

    /// Returns the results that follow from the configuration and state alone, without any plan.
    pub fn predict(&self) -> &Verdict {
        self.prediction
            .get_or_init(|| Verdict::new(&self.write_without_plans().snapshot()))
    }

    /// Returns the edit reviewed with state and without it, or `None` if the case has no edit or no
    /// state.
    pub fn edits(&self) -> Option<[&ReviewedEdit; 2]> {
        let review = || Some(ReviewedEdit::new(Edit::new(self)?.without_states()));
        Some([
            self.whole()?,
            self.without_states.get_or_init(review).as_ref()?,
        ])
    }

    /// Returns the edit reviewed with all of its state, or `None` if the case has no edit or no
    /// state.
    pub fn whole(&self) -> Option<&ReviewedEdit> {
        self.whole
            .get_or_init(|| Edit::new(self).map(ReviewedEdit::new))
            .as_ref()
    }

    /// Returns the edit as reviewed in one of [`View::ALL`], or `None` if that view doesn't apply.
    pub fn part(&self, wanted: View) -> Option<&ReviewedEdit> {
        self.parts()
            .iter()
            .find(|(view, _)| *view == wanted)
            .map(|(_, part)| part)
    }

    /// Returns the edit as reviewed in each of [`View::ALL`] that applies to it.
    pub fn parts(&self) -> &[(View, ReviewedEdit)] {
        let review = |view: View| Some((view, ReviewedEdit::new(view.write(self, self.whole()?)?)));
        self.parts
            .get_or_init(|| View::ALL.into_iter().filter_map(review).collect())
    }

    /// Returns the edit reviewed with state, without state, and [without any
    /// setup](Edit::without_setup), in that order.
    pub fn views(&self) -> Option<[&ReviewedEdit; 3]> {
        let [with_states, without_states] = self.edits()?;
        let review = || Edit::without_setup(self).map(ReviewedEdit::new);
        Some([
            with_states,
            without_states,
            self.without_setup.get_or_init(review).as_ref()?,
        ])
    }

    /// Returns a copy of the workspace that is old enough to be cached.
    ///
    /// The cache skips recently modified files. All cases are written up front, so that they can
    /// share a single wait.
    pub fn cacheable_fixture(&self) -> &Fixture {
        static WAIT: Once = Once::new();
        WAIT.call_once(wait_until_cacheable);
        self.early_fixture.as_ref().expect("the case is written")
    }
}

impl Deref for CaseRun {
    type Target = Case;

    fn deref(&self) -> &Case {
        self.case
    }
}
