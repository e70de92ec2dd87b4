mod broken_files;
mod dependencies;
mod downloads;
mod editing;
mod findings;
mod overrides;
mod recorded;
mod stacks;
