//! Tests for the records that repositories publish to the organization index.

mod links;
