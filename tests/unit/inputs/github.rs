mod cache;
mod file;
mod inputs;
mod names;
mod workflows;
