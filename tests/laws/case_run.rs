//! Caches the analysis results that several invariants share, for the duration of one case's test.

use crate::views::View;
use std::cell::OnceCell;
use std::ops::Deref;
use std::sync::Once;

use gantrycd_support::fixture::Fixture;
use gantrycd_support::tools::wait_until_cacheable;

use super::case::Case;
use super::edit::{Edit, ReviewedEdit};
use super::verdict::Verdict;

pub struct CaseRun {
    case: &'static Case,
    /// The files of the case, written before the first test has started.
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

    /// The verdict without plans.
    pub fn predict(&self) -> &Verdict {
        self.prediction
            .get_or_init(|| Verdict::new(&self.write_without_plans().snapshot()))
    }

    /// The edit with its states, and without them. `None` if the case has no edit or no state.
    pub fn edits(&self) -> Option<[&ReviewedEdit; 2]> {
        let review = || Some(ReviewedEdit::new(Edit::new(self)?.without_states()));
        Some([
            self.whole()?,
            self.without_states.get_or_init(review).as_ref()?,
        ])
    }

    /// The edit with all that the case knows.
    pub fn whole(&self) -> Option<&ReviewedEdit> {
        self.whole
            .get_or_init(|| Edit::new(self).map(ReviewedEdit::new))
            .as_ref()
    }

    pub fn part(&self, wanted: View) -> Option<&ReviewedEdit> {
        self.parts()
            .iter()
            .find(|(view, _)| *view == wanted)
            .map(|(_, part)| part)
    }

    /// The edit in each view that applies to it.
    pub fn parts(&self) -> &[(View, ReviewedEdit)] {
        let review = |view: View| Some((view, ReviewedEdit::new(view.write(self, self.whole()?)?)));
        self.parts
            .get_or_init(|| View::ALL.into_iter().filter_map(review).collect())
    }

    /// The same two, and the edit [without any set-up](Edit::without_setup).
    pub fn views(&self) -> Option<[&ReviewedEdit; 3]> {
        let [with_states, without_states] = self.edits()?;
        let review = || Edit::without_setup(self).map(ReviewedEdit::new);
        Some([
            with_states,
            without_states,
            self.without_setup.get_or_init(review).as_ref()?,
        ])
    }

    /// A workspace that is old enough for the cache. One wait serves all cases.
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
