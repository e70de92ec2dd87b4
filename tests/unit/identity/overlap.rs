//! Tests for the overlap rules, which detect resources that conflict without sharing an identity,
//! such as two policies for one bucket.

mod key;
mod page;
mod rule_id;
