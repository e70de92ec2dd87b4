//! Where does a user read about a finding, and in which words?
//!
//! Each check reports its findings at their resources. Baselines and the formats for programs keep
//! these. People read [`Problem`]s: all harm of one edit, at that edit, with one help.
//!
//! ```text
//! findings ─► report ───────────────────► problem ─► story, joined
//!          └► editor ─► file ─► marks ──┘
//! ```

mod diagnostic_text;
mod editor;
mod editor_review;
mod effects;
mod file;
mod joined;
mod marks;
mod problem;
mod report;
mod summary;
mod wide_step;

pub use diagnostic_text::DiagnosticText;
pub use editor::{EditorProblems, list_state_sources};
pub use editor_review::EditorReview;
pub use file::FileProblems;
pub use problem::Problem;
pub use report::ReportProblems;
