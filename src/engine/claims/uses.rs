//! Which resources have the id or the name of another stack's object in an argument?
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
//! If `a` destroys the role, the function stops working, although the plan of `b` shows no change.

pub(crate) mod common_names;
pub(crate) mod configured;
pub(crate) mod links;
pub(crate) mod mentions;
pub(crate) mod names;
pub(crate) mod references;
pub(crate) mod users;
