mod dependencies;
mod editing;
mod findings;
mod recorded;
mod stacks;
