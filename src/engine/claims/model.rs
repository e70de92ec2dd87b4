//! What does a search between stacks return?
//!
//! If `a` destroys a bucket that `b` reads, the result is one `Conflict`. Its cause is the resource
//! of `a`, its `Victim` is the data source of `b`, and its `Harm` is that the reader breaks.

pub(crate) mod conflict;
pub(crate) mod harm;
pub(crate) mod keys;
pub(crate) mod timing;
pub(crate) mod victims;
