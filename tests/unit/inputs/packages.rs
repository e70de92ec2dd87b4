//! Tests for handling remote module packages.

mod source;
