//! Defines the steps from which the tests with real providers build an edit to a stack, such as
//! deleting a block or replacing a string.

use std::fs;

use gantrycd_support::example::Example;

/// One change to a stack. `Delete`, `Replace` and `Append` act on its `main.tf`.
pub enum Step {
    /// Deletes the block of a resource, a module call or an output.
    Delete { address: String },
    /// Replaces every occurrence of `old`, which must occur at least once.
    Replace { old: String, new: String },
    /// Adds `text` at the end.
    Append { text: String },
    /// Creates or overwrites `file`, which is relative to the stack's directory.
    Write { file: String, text: String },
    /// Deletes the whole stack.
    RemoveDirectory,
}

impl Step {
    /// Makes this change to the stack in `directory`.
    pub fn write(&self, workspace: &Example, directory: &str) {
        let path = format!("{directory}/main.tf");
        let main = workspace.read(&path);
        match self {
            Self::Delete { address } => {
                let (before, rest) = main.split_once(&header(address)).expect(address);
                // The block ends at the first closing brace that isn't indented.
                let (_body, after) = rest.split_once("\n}\n").unwrap();
                workspace.write(&path, [before, after].concat());
            }
            Self::Replace { old, new } => {
                assert!(main.contains(old), "{path} has no {old}");
                workspace.write(&path, main.replace(old, new));
            }
            Self::Append { text } => workspace.write(&path, format!("{main}\n{text}\n")),
            Self::Write { file, text } => workspace.write(&format!("{directory}/{file}"), text),
            Self::RemoveDirectory => fs::remove_dir_all(workspace.path(directory)).unwrap(),
        }
    }
}

/// Returns the opening line of the block with this address.
fn header(address: &str) -> String {
    match address.split_once('.').unwrap() {
        (kind @ ("module" | "output"), label) => format!("{kind} {label:?} {{\n"),
        (resource_type, label) => format!("resource {resource_type:?} {label:?} {{\n"),
    }
}
