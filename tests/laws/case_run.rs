//! Provides [`CaseRun`], which every invariant receives. It wraps a *case* (a test workspace,
//! usually with an unapplied edit), and caches the results that several invariants need.
//!
//! Most of those are *reviews*: what `check --since` and the editor report for the edit. The
//! *complete* review has all the information in the case, whereas the others are of *views*:
//! variants of the case that withhold something, such as one stack's state.

use std::cell::OnceCell;
use std::ops::Deref;
use std::sync::Once;

use gantrycd_support::fixture::Fixture;
use gantrycd_support::tools::wait_until_cacheable;

use super::case::Case;
use super::edit::{Edit, ReviewedEdit};
use super::verdict::Verdict;
use super::views::View;

/// How much a user has set up before an edit is reviewed.
#[derive(Clone, Copy, Debug)]
pub enum Setup {
    /// All state is available, and `gantrycd.hcl` declares every stack.
    WithState,
    /// The stacks are declared, but none has state.
    WithoutState,
    /// There is no state, and the stacks aren't declared.
    FirstRun,
}

impl Setup {
    /// Writes a fresh copy of the case's edit with this setup.
    pub fn write(self, case: &Case) -> Option<Edit> {
        match self {
            Self::WithState => Edit::new(case),
            Self::WithoutState => Some(Edit::new(case)?.without_states()),
            Self::FirstRun => Edit::without_setup(case),
        }
    }
}

/// A [`Case`] together with its lazily computed results. It dereferences to the case.
pub struct CaseRun {
    case: &'static Case,
    /// The case's files, written before any test starts. See [`Self::cacheable_fixture`].
    early_fixture: Option<Fixture>,
    /// See [`Self::verdict_without_plans`].
    verdict: OnceCell<Verdict>,
    /// The review with [`Setup::WithoutState`].
    without_states: OnceCell<Option<ReviewedEdit>>,
    /// The review with [`Setup::FirstRun`].
    without_setup: OnceCell<Option<ReviewedEdit>>,
    /// The review with [`Setup::WithState`].
    complete: OnceCell<Option<ReviewedEdit>>,
    /// See [`Self::view_reviews`].
    in_views: OnceCell<Vec<(View, ReviewedEdit)>>,
}

impl CaseRun {
    pub fn new(case: &'static Case, early_fixture: Option<Fixture>) -> Self {
        Self {
            case,
            early_fixture,
            verdict: OnceCell::new(),
            without_states: OnceCell::new(),
            without_setup: OnceCell::new(),
            complete: OnceCell::new(),
            in_views: OnceCell::new(),
        }
    }

    /// Returns the findings and coverage gaps that follow from the configuration and state alone,
    /// ignoring the case's recorded plans.
    pub fn verdict_without_plans(&self) -> &Verdict {
        self.verdict
            .get_or_init(|| Verdict::new(&self.write_without_plans().snapshot()))
    }

    /// Returns the edit reviewed with state and without it, or `None` if the case has no edit or no
    /// state.
    pub fn reviews_with_and_without_state(&self) -> Option<[&ReviewedEdit; 2]> {
        let review = || Some(ReviewedEdit::new(Edit::new(self)?.without_states()));
        Some([
            self.complete_review()?,
            self.without_states.get_or_init(review).as_ref()?,
        ])
    }

    /// Returns the edit reviewed with all of its state, or `None` if the case has no edit or no
    /// state.
    pub fn complete_review(&self) -> Option<&ReviewedEdit> {
        self.complete
            .get_or_init(|| Edit::new(self).map(ReviewedEdit::new))
            .as_ref()
    }

    /// Returns one of [`Self::view_reviews`], or `None` if that view doesn't apply.
    pub fn review_in(&self, wanted: View) -> Option<&ReviewedEdit> {
        self.view_reviews()
            .iter()
            .find(|(view, _)| *view == wanted)
            .map(|(_, partial)| partial)
    }

    /// Returns the edit as reviewed in each view that applies to it, and whose results can be
    /// compared with the complete review.
    pub fn view_reviews(&self) -> &[(View, ReviewedEdit)] {
        let review = |view: View| {
            Some((
                view,
                ReviewedEdit::new(view.write(self, self.complete_review()?)?),
            ))
        };
        self.in_views
            .get_or_init(|| View::COMPARABLE.into_iter().filter_map(review).collect())
    }

    /// Returns the edit as reviewed with each [`Setup`].
    pub fn reviews_by_setup(&self) -> Option<[(Setup, &ReviewedEdit); 3]> {
        let [with_states, without_states] = self.reviews_with_and_without_state()?;
        let review = || Edit::without_setup(self).map(ReviewedEdit::new);
        Some([
            (Setup::WithState, with_states),
            (Setup::WithoutState, without_states),
            (
                Setup::FirstRun,
                self.without_setup.get_or_init(review).as_ref()?,
            ),
        ])
    }

    /// Returns a copy of the workspace whose files are old enough for gantrycd-ls's on-disk cache.
    ///
    /// That cache skips recently modified files, so a test has to wait after writing them. All
    /// cases are written up front, so that they can share a single wait.
    pub fn cacheable_fixture(&self) -> &Fixture {
        static WAIT: Once = Once::new();
        WAIT.call_once(wait_until_cacheable);
        self.early_fixture
            .as_ref()
            .expect("the case was written up front")
    }
}

impl Deref for CaseRun {
    type Target = Case;

    fn deref(&self) -> &Case {
        self.case
    }
}
