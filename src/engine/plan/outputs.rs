//! Finds the outputs that a stack reads from other states, and predicts how the next apply changes
//! its own outputs.
//!
//! ```hcl
//! # network: this output is renamed from `vpc_id`.
//! output "main_vpc_id" { value = aws_vpc.main.id }
//!
//! # app
//! resource "aws_subnet" "a" { vpc_id = data.terraform_remote_state.network.outputs.vpc_id }
//! ```
//!
//! Applying `network` succeeds, but every later plan of `app` fails. The code calls the upstream
//! stack the *owner* and the downstream stack the *reader*. `tracer` follows outputs through the
//! reader's configuration, `changes` compares the owner's next outputs with its state, and
//! `simulation` evaluates the reader against them.

mod addresses;
mod blame;
mod blocks;
mod changes;
mod expressions;
mod failures;
mod lasting_rows;
mod passed_values;
mod read_targets;
mod refusals;
mod remote_states;
mod repointed;
mod similarity;
mod simulation;
mod trace;
mod tracer;

pub use addresses::with_address_outputs;
pub(super) use blocks::guess_output_reads;
pub use blocks::{GuessedRead, find_output_reads_in_block};
pub use changes::{OutputChanges, PlannedOutputs, ShapeChange};
pub(super) use changes::{ShapeDifference, compare_with_recorded_shape, to_visible_part};
pub(super) use passed_values::find_passed_values;
pub use passed_values::{PassedValue, find_value_failure};
pub use read_targets::read_targets;
pub(super) use remote_states::plan_remote_states;
pub use simulation::{NextOutputs, OutputSimulation, ReadVerdict, ReadVerdicts};
