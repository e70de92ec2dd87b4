//! Groups findings into [`Problem`]s, and decides where and in what words to show them.
//!
//! Checks report findings at the resources concerned, which is how baselines and the JSON format
//! list them. But one edit, such as changing a VPC's CIDR block, can cause dozens of
//! findings. People are better served by a single problem at the edited line, with one help
//! message.
//!
//! A report shows each problem once, whereas an editor works file by file and shows every side.
//! Both take a problem's line and grouping key from a `Candidate`, and share the code that words it:
//!
//! ```text
//! findings ─► report ───────────────────► problem ─► summary, joined
//!          └► editor ─► file ─► marks ──┘
//! ```

mod editor;
mod editor_review;
mod effects;
mod file;
mod joined;
mod marks;
mod problem;
mod report;
mod short_text;
mod summary;
mod wide_step;

pub use editor::{EditorProblems, list_state_sources};
pub use editor_review::EditorReview;
pub use file::FileProblems;
pub use problem::Problem;
pub use report::ReportProblems;
pub use short_text::Place;
