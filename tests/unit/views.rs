mod graph;
mod ide;
mod report;
mod setup;
