//! Tests for the records that repositories publish to the organization index, a shared database
//! through which one repository learns about the stacks in the others.

mod links;
