//! Works out how this process's environment variables would change a stack's backend.
//!
//! `TF_CLI_ARGS_init="-backend-config=key=other"` or a `TF_VAR_NAME` can make `init` use a
//! different state than the configuration suggests. This is only used when fetching state, because
//! the analysis must produce the same result in every shell.

use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::sync::Arc;

use gantrycd_base::files::{self, file_name};
use gantrycd_base::text::Source;
use gantrycd_language::eval::{Value, ValueOrigin, constant};
use serde_json::Value as Json;

use crate::config::{BackendConfig, ConfigFile, StaticScope, is_backend_secret, is_variables_file};
use crate::github::workflows::{list_options, option_values, split_commands};
use crate::project::{StackInput, locating_arguments};

use super::workflow_inputs::parse_input;

/// The environment variables whose contents Terraform or OpenTofu inserts before the command-line
/// options of `init`, in the resulting order. Later options win, so `TF_CLI_ARGS` takes precedence.
const OPTION_VARIABLES: [&str; 2] = ["TF_CLI_ARGS_init", "TF_CLI_ARGS"];

impl StackInput {
    /// Whether a root variable is set by a variable file, which takes precedence over
    /// `TF_VAR_NAME`.
    pub fn is_set_by_file(&self, name: &str) -> bool {
        let value = self.input_variables.values.get(name);
        let location = value.and_then(Value::first_location);
        location
            .is_some_and(|it| is_variables_file(file_name(&it.path)) || self.is_passed(&it.path))
    }

    /// Returns the backend that `init` would use in this environment, and the names of the
    /// environment variables that may have affected it. Returns `None` if there are no such
    /// variables. `find_file` looks up a backend file by path.
    pub fn backend_in_environment<'a>(
        &self,
        find_file: impl Fn(&Path) -> Option<&'a ConfigFile>,
    ) -> Option<(Arc<BackendConfig>, BTreeSet<String>)> {
        let mut words = Vec::new();
        let mut used = BTreeSet::new();
        for name in OPTION_VARIABLES {
            if let Ok(text) = std::env::var(name) {
                words.extend(split_commands(&text).concat());
                used.insert(name.to_owned());
            }
        }
        let mut backend = match self.evaluate_in_environment(&words, &mut used) {
            Some(evaluated) => Arc::new(evaluated),
            None => self.backend.clone()?,
        };
        if used.is_empty() {
            return None;
        }
        if backend.accepts_backend_files() {
            for option in option_values(&words, "backend-config") {
                if let Some((name, value)) = option.split_once('=') {
                    Arc::make_mut(&mut backend).add_argument(name, Some(value));
                } else if let Some(file) = self.read_option_file(option) {
                    Arc::make_mut(&mut backend).add_file(Some(&file));
                }
            }
        }
        self.add_backend_options(&mut backend, find_file);
        Some((backend, used))
    }

    /// Returns the arguments of the backend block that get their value from a `TF_VAR_NAME`, such
    /// as a password. An argument that locates the state is left out unless it holds a credential,
    /// because the analysis has to know it too.
    pub fn backend_arguments_from_environment(&self) -> Vec<(Box<str>, Json)> {
        let evaluated = self.evaluate_in_environment(&[], &mut BTreeSet::new());
        let Some((evaluated, module)) = evaluated.zip(self.module()) else {
            return Vec::new();
        };
        let input = |name: &str| self.input_variables.input(name);
        let plain = (module.backend()).map(|it| it.evaluate(&StaticScope::new(module, &input)));
        let arguments = evaluated.arguments.into_iter();
        let changed = arguments.filter(|(name, value)| {
            (plain.as_ref()).is_some_and(|it| it.arguments.get(name) != Some(value))
        });
        let known = changed.filter_map(|(name, value)| Some((name, value?)));
        known
            .filter(|(name, value)| {
                !locating_arguments(&evaluated.kind).contains(&&**name)
                    || is_backend_secret(name, value.as_str().unwrap_or_default())
            })
            .collect()
    }

    /// Evaluates the backend block with the variables from the environment and from the options in
    /// `words`, adding each `TF_VAR_NAME` it reads to `used`. Returns `None` if the block is
    /// already fully known or the stack is a Terragrunt unit.
    fn evaluate_in_environment(
        &self,
        words: &[String],
        used: &mut BTreeSet<String>,
    ) -> Option<BackendConfig> {
        let module = self.module()?;
        let used = RefCell::new(used);
        let block = module.backend()?;
        if self.unit.is_some() || !block.config.has_unknown_arguments() {
            return None;
        }
        let from_options = self.read_variable_options(words);
        let from_environment = |name: &str| {
            let variable = format!("TF_VAR_{name}");
            let text = std::env::var(&variable).ok()?;
            if self.is_set_by_file(name) {
                return None;
            }
            used.borrow_mut().insert(variable);
            self.parse_variable(name, &text)
        };
        let input = |name: &str| {
            (from_options.get(name).cloned())
                .or_else(|| from_environment(name))
                .or_else(|| self.input_variables.input(name))
        };
        Some(block.evaluate(&StaticScope::new(module, &input)))
    }

    /// Collects the variable values from the `-var-file` and `-var` options in `words`. If several
    /// options set a variable, the last one wins.
    fn read_variable_options(&self, words: &[String]) -> HashMap<String, Value> {
        let mut values = HashMap::new();
        for (option, argument) in list_options(words) {
            if option == "var-file"
                && let Some(file) = self.read_option_file(argument)
            {
                for attribute in &file.top_level().attributes {
                    let value = constant(&attribute.value, &file.path);
                    values.insert(attribute.name.text.to_string(), value);
                }
            } else if option == "var"
                && let Some((name, text)) = argument.split_once('=')
                && let Some(value) = self.parse_variable(name, text)
            {
                values.insert(name.to_owned(), value);
            }
        }
        values
    }

    fn parse_variable(&self, name: &str, text: &str) -> Option<Value> {
        let variable = self.module()?.variables.get(name)?;
        let origin = ValueOrigin::computed(variable.base().header_location());
        Some(parse_input(variable, text, origin))
    }

    /// Reads the file passed to an option, relative to the stack's directory. Returns `None` if it
    /// can't be read. `init` would fail in that case, so we assume that the option is meant for
    /// another stack.
    fn read_option_file(&self, path: &str) -> Option<ConfigFile> {
        let path = self.directory.join(path);
        let source = Source::from_bytes(&files::read(&path).ok()?).ok()?;
        Some(ConfigFile::parse(path.into(), source))
    }
}
