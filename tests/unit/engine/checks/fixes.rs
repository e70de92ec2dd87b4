//! Tests for tag fixes, and for validating a fix before it is offered.

mod tag_fix;
mod trial;
