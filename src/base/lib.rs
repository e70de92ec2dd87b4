//! Utilities that the rest of gantrycd-ls builds on. This is the lowest layer, and it knows nothing
//! about Terraform.
//!
//! Most code meets this crate through `text::Source` (a file's text), `text::Span` (a byte range in
//! that text) and the I/O functions in `files`. Each module may only depend on those listed above
//! it:
//!
//! | Module | Purpose |
//! |---|---|
//! | `limits` | Bounds on the analysis's time, memory and recursion depth |
//! | `work` | Counters of expensive work, for `check --stats` |
//! | `versions` | A pair of old and new values |
//! | `lazy_list` | Lists that unpack each item on first access |
//! | `pool` | The shared thread pool |
//! | `text` | Source text, spans, positions, and helpers for wording messages |
//! | `files` | File I/O, to be used instead of `std::fs` |
//! | `cache` | Results kept between runs, each keyed by a digest of its inputs |
//! | `programs` | Finds and starts other programs, such as `git` |
//! | `https` | The settings that our HTTP clients share |

pub mod cache;
pub mod files;
pub mod https;
pub mod lazy_list;
pub mod limits;
pub mod pool;
pub mod programs;
pub mod text;
pub mod versions;
pub mod work;
