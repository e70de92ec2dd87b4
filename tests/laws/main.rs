//! Runs the files in `tests/data/cases`, and the laws on each of them.

mod advice_law;
mod case;
mod case_files;
mod deployed_laws;
mod editor_laws;
mod evidence_laws;
mod filter_law;
mod law;
mod limit_law;
mod link_laws;
mod namesake_laws;
mod older_texts;
mod predicted_plan;
mod recordings;
mod secret_laws;
mod spelling_laws;
mod verdict;
mod verdict_laws;
