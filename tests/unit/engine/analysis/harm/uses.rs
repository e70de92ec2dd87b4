//! Tests for detecting that one stack uses another stack's object.

mod configured_ids;
