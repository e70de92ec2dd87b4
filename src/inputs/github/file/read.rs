//! Reads the GitHub settings file (`.github/settings.hcl` or `.yml`) into [`RepositorySettings`],
//! the environments and Actions variables that it declares.
//!
//! `SettingsValidator` first checks keys and types against the schema. This file then applies
//! GitHub's own rules, such as valid names, limits and uniqueness. An invalid declaration is
//! reported without stopping the rest of the file from being read.

use std::collections::HashMap;
use std::sync::Arc;

use gantrycd_base::text::Span;
use gantrycd_language::syntax::{EntryExpression, Expression, ExpressionKind};
use hcl::Value;

use crate::config::ConfigFile;
use crate::github::names::{environment_key, stored_variable_name};
use crate::settings::keys::SettingsSource;
use crate::settings::{SettingsFix, SettingsProblem, SettingsValidator, read_tree};

use super::edit::{SettingsEditor, has_alias};
use super::limits::{
    MAX_REVIEWERS, MAX_VARIABLES_OF_ENVIRONMENT, MAX_VARIABLES_OF_REPOSITORY, TextError,
    environment_name_error, variable_name_error, variable_value_error,
};
use super::other_tools::SHARED_SECTIONS;
use super::path::{Provenance, SettingPath};
use super::syntax_errors::{report_ignored_yaml, report_syntax_errors};
use super::{
    BranchPolicy, Environment, RepositorySettings, Reviewer, SettingsFile, SettingsSection,
    Variable, keys,
};

impl SettingsFile {
    /// Reads and validates a settings file. Errors are collected in `problems`.
    pub fn read(file: &Arc<ConfigFile>) -> Self {
        let tree = read_tree(file);
        let mut validator = SettingsValidator::new(file, SettingsSource::Github);
        report_syntax_errors(file, &mut validator);
        report_ignored_yaml(file, &mut validator);
        let mut reader = SettingsReader {
            file,
            tree: &tree,
            provenance: Provenance::default(),
            validator,
        };
        let settings = reader.read_settings();
        let provenance = reader.provenance;
        let mut problems = reader.validator.problems;
        problems.sort_by_key(|problem| problem.span);
        Self {
            file: file.clone(),
            settings,
            problems,
            tree,
            provenance,
        }
    }
}

struct SettingsReader<'a> {
    file: &'a ConfigFile,
    tree: &'a Expression,
    provenance: Provenance,
    validator: SettingsValidator<'a>,
}

/// A value that passed type checking, paired with the expression it was read from.
#[derive(Clone, Copy)]
struct ValidSetting<'a> {
    value: &'a Value,
    written: &'a Expression,
}

impl<'a> ValidSetting<'a> {
    fn get(self, name: &str) -> Option<Self> {
        Some(Self {
            value: self.value.as_object()?.get(name)?,
            written: self.written.get(name)?,
        })
    }

    fn elements(self) -> impl Iterator<Item = ValidSetting<'a>> {
        let values = self.value.as_array().into_iter().flatten();
        let pairs = values.zip(self.written.elements());
        pairs.map(|(value, written)| ValidSetting { value, written })
    }

    fn typed<T: serde::de::DeserializeOwned>(self, name: &str) -> Option<T> {
        hcl::from_value(self.get(name)?.value.clone()).ok()
    }
}

impl<'a> SettingsReader<'a> {
    fn read_settings(&mut self) -> RepositorySettings {
        let written = self.tree;
        let keys = keys::keys();
        let is_empty_yaml = matches!(written.kind, ExpressionKind::Null);
        if is_empty_yaml || !self.validator.expect_object("The file", keys, written) {
            return RepositorySettings::default();
        }
        let own: Vec<_> = written
            .entries()
            .iter()
            .filter(|it| self.is_own_entry(it))
            .collect();
        let value = &Value::Object(self.validator.read_entries(keys, own));
        let root = ValidSetting { value, written };
        let settings = RepositorySettings {
            environments: self.read_section(root, "environments", Self::read_environment),
            variables: self.read_section(root, "variables", Self::read_variable),
        };
        if let Some(section) = &settings.environments {
            let names = section.items.iter().map(|it| &*it.name);
            let path = SettingPath::new("environments");
            self.report_duplicates("Environment", &path, names, environment_key);
        }
        if let Some(section) = &settings.variables {
            let path = SettingPath::new("variables");
            self.check_variables(&path, &section.items, MAX_VARIABLES_OF_REPOSITORY);
        }
        settings
    }

    /// Whether a top-level entry is for us to validate, rather than for another tool. Also reports
    /// attempts to inherit settings, which we don't support.
    fn is_own_entry(&mut self, entry: &EntryExpression) -> bool {
        let Some((name, span)) = self.file.yaml().and(entry.key.literal()) else {
            return true;
        };
        if !matches!(name, "extends" | "_extends") {
            return !SHARED_SECTIONS.contains(&name);
        }
        // `_extends` is how the Probot app inherits settings. It isn't an error in a file without
        // our sections, which is meant for that app alone.
        let has_section = keys::keys()
            .iter()
            .any(|(own, _)| self.tree.get(own).is_some());
        if name == "extends" || has_section {
            let title = "Inherited settings are not supported";
            self.report(span, title, "copy them into this file, and remove this key");
        }
        false
    }

    /// Reads a top-level section, which is either a plain list or an object with `prune` and
    /// `items`.
    fn read_section<T>(
        &mut self,
        root: ValidSetting,
        name: &str,
        read_item: impl Fn(&mut Self, &SettingPath, ValidSetting) -> Option<T>,
    ) -> Option<SettingsSection<T>> {
        let section = root.get(name)?;
        let path = SettingPath::new(name);
        let (list, written) = match section.value {
            Value::Array(_) => (section, path.clone()),
            _ => (section.get("items")?, path.join("items")),
        };
        Some(SettingsSection {
            prune: section.typed("prune").unwrap_or_default(),
            items: self.read_items(&path, &written, list, read_item),
        })
    }

    /// Reads a list of objects with `read_item`, skipping invalid ones and recording where the rest
    /// are written. `path` is the list's logical path, and `written` is its path in the file.
    fn read_items<T>(
        &mut self,
        path: &SettingPath,
        written: &SettingPath,
        list: ValidSetting,
        read_item: impl Fn(&mut Self, &SettingPath, ValidSetting) -> Option<T>,
    ) -> Vec<T> {
        let mut items = Vec::new();
        let objects = list.elements().enumerate();
        for (index, object) in objects.filter(|(_, object)| !object.value.is_null()) {
            let item_path = path.join(items.len());
            self.provenance.record(&item_path, &written.join(index));
            match read_item(self, &item_path, object) {
                Some(item) => items.push(item),
                None => self.provenance.forget(&item_path),
            }
        }
        items
    }

    fn read_environment(&mut self, path: &SettingPath, item: ValidSetting) -> Option<Environment> {
        let name = self.read_valid_text(item, "name", environment_name_error);
        let environment = Environment {
            wait_timer: item.typed("wait_timer"),
            reviewers: self.read_reviewers(path, item),
            prevent_self_review: item.typed("prevent_self_review"),
            can_admins_bypass: item.typed("can_admins_bypass"),
            deployment_branch_policy: self.read_branch_policy(item),
            variables: self.read_environment_variables(path, item),
            ..Environment::default()
        };
        if environment.prevent_self_review == Some(true)
            && let Some(reviewers) = item.get("reviewers")
            && reviewers.written.elements().is_empty()
            && let Some(flag) = item.written.get("prevent_self_review")
        {
            let title = "`prevent_self_review` has no effect without reviewers";
            self.report(flag.span, title, "add a reviewer, or set it to false");
        }
        name.map(|name| Environment {
            name,
            ..environment
        })
    }

    fn read_environment_variables(
        &mut self,
        path: &SettingPath,
        environment: ValidSetting,
    ) -> Option<Vec<Variable>> {
        let written = environment.written.get("variables")?;
        if let Some(prune) = written.entry("prune") {
            // Replace the generic type error with a more helpful one.
            let problems = &mut self.validator.problems;
            problems.retain(|problem| problem.span.start != written.span.start);
            let help = "set `environments.prune` instead";
            self.report(prune.key.span(), "`prune` is not allowed here", help);
        }
        let list = environment.get("variables")?;
        let path = path.join("variables");
        let written = self.provenance.resolve(&path);
        let variables = self.read_items(&path, &written, list, Self::read_variable);
        self.check_variables(&path, &variables, MAX_VARIABLES_OF_ENVIRONMENT);
        Some(variables)
    }

    fn read_reviewers(
        &mut self,
        path: &SettingPath,
        environment: ValidSetting,
    ) -> Option<Vec<Reviewer>> {
        let list = environment.get("reviewers")?;
        let path = path.join("reviewers");
        if let Some(extra) = list.written.elements().get(MAX_REVIEWERS) {
            let title = format!("An environment can have at most {MAX_REVIEWERS} reviewers");
            self.report(extra.span, &title, "remove some, or use a team");
        }
        let written = self.provenance.resolve(&path);
        Some(self.read_items(&path, &written, list, Self::read_reviewer))
    }

    fn read_reviewer(&mut self, _: &SettingPath, item: ValidSetting) -> Option<Reviewer> {
        if item.written.get("user").is_some() == item.written.get("team").is_some() {
            let title = "A reviewer must be either a user or a team";
            let help = "list each reviewer as a separate object that sets either `user` or `team`";
            self.report(item.written.span, title, help);
            return None;
        }
        let user = item.typed("user").map(Reviewer::User);
        user.or_else(|| item.typed("team").map(Reviewer::Team))
    }

    fn read_branch_policy(&mut self, environment: ValidSetting) -> Option<BranchPolicy> {
        const KEY: &str = "deployment_branch_policy";
        let policy = environment.get(KEY)?;
        match policy.value {
            Value::Null if policy.written.span.is_empty() => {
                let span = environment.written.entry(KEY)?.key.span();
                let help = "use `null` to allow all branches, or remove the key to keep the \
                    current policy";
                self.report(span, &format!("`{KEY}` has no value"), help);
                None
            }
            Value::Null => Some(BranchPolicy::Any),
            Value::String(_) => Some(BranchPolicy::Protected),
            _ => Some(BranchPolicy::Custom {
                branches: policy.typed("branches"),
                tags: policy.typed("tags"),
            }),
        }
    }

    fn read_variable(&mut self, _: &SettingPath, item: ValidSetting) -> Option<Variable> {
        let name = self.read_valid_text(item, "name", variable_name_error);
        let value = self.read_valid_text(item, "value", variable_value_error);
        Some(Variable {
            name: name?,
            value: value?,
        })
    }

    fn read_valid_text(
        &mut self,
        object: ValidSetting,
        name: &str,
        find_error: fn(&str) -> TextError,
    ) -> Option<String> {
        let text: String = object.typed(name)?;
        let Some([title, help]) = find_error(&text) else {
            return Some(text);
        };
        self.report(object.written.get(name)?.text_span(), title, help);
        None
    }

    /// Reports duplicate variables, and the first variable that exceeds GitHub's limit of `max`.
    fn check_variables(&mut self, path: &SettingPath, variables: &[Variable], max: usize) {
        let names = variables.iter().map(|it| &*it.name);
        self.report_duplicates("Variable", path, names, stored_variable_name);
        if variables.len() > max {
            let span = self.span(&path.join(max).join("name"));
            let title = format!("GitHub allows at most {max} variables here");
            self.report(span, &title, "remove some of them");
        }
    }

    /// Reports each name that repeats an earlier one, with a fix that removes it where possible.
    /// Names are normalized with `key` before they are compared.
    fn report_duplicates<'n>(
        &mut self,
        kind: &str,
        path: &SettingPath,
        names: impl Iterator<Item = &'n str>,
        key: fn(&str) -> String,
    ) {
        let mut first = HashMap::new();
        for (index, name) in names.enumerate() {
            let span = self.span(&path.join(index).join("name"));
            let (first_index, first_span) = *first.entry(key(name)).or_insert((index, span));
            if first_index != index {
                let fix = self.removal_fix(&path.join(index));
                let title = format!("{kind} `{name}` is declared twice");
                let problem = self.report(span, &title, "remove one declaration");
                (problem.first_declaration, problem.fix) = (Some(first_span), fix);
            }
        }
    }

    fn removal_fix(&self, item: &SettingPath) -> Option<SettingsFix> {
        let (list, index) = self.provenance.resolve(item).split_index()?;
        let list = Some(list.find_in(self.tree)).filter(|list| !has_alias(list))?;
        let (span, new_text) = SettingsEditor::new(self.file).remove_item(list, index);
        Some(SettingsFix {
            title: "Remove this declaration".to_owned(),
            span,
            new_text,
            is_safe: false,
        })
    }

    fn report(&mut self, span: Span, title: &str, help: &str) -> &mut SettingsProblem {
        self.validator.report_with_help(span, title, help)
    }

    fn span(&self, path: &SettingPath) -> Span {
        self.provenance.resolve(path).find_in(self.tree).text_span()
    }
}
