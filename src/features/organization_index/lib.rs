//! The organization index: an optional PostgreSQL database through which repositories compare their
//! stacks with each other's.
//!
//! [`client`] talks to the database, and knows nothing about the local stacks. [`elsewhere`]
//! translates between a snapshot and the client's records, without using the network.

pub mod client;
pub mod elsewhere;
