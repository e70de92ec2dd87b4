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
//!
//! Any name links two stacks, but only a rule gives an identity. No table can list all kinds of
//! uses. So a text can link if its attribute points to the type, or if the user has chosen its key.
//! A reference to an output or a parameter links without any text. A guess, such as equal inputs in
//! two stacks, gives a link that is only possible.

pub(crate) mod common_names;
pub(crate) mod configured;
pub(crate) mod links;
pub(crate) mod mentions;
pub(crate) mod names;
pub(crate) mod references;
pub(crate) mod unscoped;
pub(crate) mod users;
