//! Validates the `backend_config`, `backend_environments` and `workspaces` settings of a `stack`
//! block.
//!
//! These determine where a stack's state is read from, so a mistake could select the wrong state.
//! Backend arguments must have a known name, valid placeholders and no secrets.

use gantrycd_language::syntax::{Expression, ExpressionKind};
use hcl::Value;

use crate::config::{backend_argument_names, is_backend_secret};
use crate::settings::is_environment_name;
use crate::settings::keys::{SettingsKey, SettingsValue};
use crate::settings::placeholders::find_invalid_placeholder;
use crate::settings::problem::Quotes;

use super::{SettingsItem, SettingsValidator};

impl<'a> SettingsValidator<'a> {
    /// Reads the `backend_config` map. A single mistake discards all of its arguments, because the
    /// remaining ones could point to another stack's state.
    pub(super) fn read_backend_arguments(&mut self, object: &'a Expression) -> Option<Value> {
        let old_count = self.problems.len();
        let arguments = self.read_map(object, Self::read_argument);
        for problem in &mut self.problems[old_count..] {
            problem.consequence = "this block's entire `backend_config` is ignored";
        }
        (self.problems.len() == old_count).then_some(arguments)
    }

    fn read_argument(&mut self, item: SettingsItem, written: &Expression) -> Option<Value> {
        let name = item.name;
        let known = backend_argument_names();
        let source = self.file.source();
        if !known.contains(name) {
            self.report(item.span, &format!("Unknown backend argument `{name}`"))
                .suggest(source, name, known, Quotes::None);
            return None;
        }
        if matches!(written.kind, ExpressionKind::Null) {
            return Some(Value::Null);
        }
        let value = self.read_text(name, &SettingsValue::Text, written)?;
        let text = value.as_str()?;
        if is_backend_secret(name, text) {
            let help = "remove it, and pass it to Terraform in an environment variable";
            self.report_with_help(item.span, &format!("`{name}` contains a secret"), help);
            return None;
        }
        if let Some(invalid) = find_invalid_placeholder(text) {
            let title = format!("`{invalid}` is not a valid placeholder");
            let help = "use `{directory}`, `{environment}`, or path segments such as \
                `{directory:2}`, `{directory:-1}` and `{directory:2..3}`";
            self.report_with_help(written.text_span(), &title, help);
            return None;
        }
        Some(value)
    }

    /// Reads an element of `backend_environments` or `workspaces`.
    pub(super) fn read_environment_name(
        &mut self,
        key: &SettingsKey,
        written: &Expression,
    ) -> Option<Value> {
        let value = self.read_text(key.name, &key.value, written)?;
        let name = value.as_str()?;
        if !is_environment_name(name) {
            let title = format!("\"{name}\" is not a valid environment name");
            let help = "use letters and digits, with `-`, `_` or `.` between them";
            self.report_with_help(written.text_span(), &title, help);
            return None;
        }
        Some(value)
    }
}
