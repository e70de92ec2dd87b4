//! Finds the resources whose arguments contain the ID or name of another stack's object.
//!
//! ```hcl
//! # a
//! resource "aws_iam_role" "worker" { name = "worker" }
//!
//! # b
//! resource "aws_lambda_function" "resize" {
//!   role = "arn:aws:iam::111122223333:role/worker"
//! }
//! ```
//!
//! If stack `a` destroys the role, the function stops working, even though the plan for `b` shows
//! no changes.
//!
//! Such a match is a *link*. Identities require an explicit rule, but no table could list every way
//! to use an object, so links are more lenient. A string can form a link if its attribute refers to
//! the object's type, or if the user chose its key. A reference to an output or parameter forms one
//! without any matching string. A match that relies on a guess, such as two stacks having equal
//! inputs, is only rated as possible.

pub(crate) mod common_names;
pub(crate) mod configured;
pub(crate) mod links;
pub(crate) mod mentions;
pub(crate) mod names;
pub(crate) mod owners;
pub(crate) mod references;
pub(crate) mod users;
