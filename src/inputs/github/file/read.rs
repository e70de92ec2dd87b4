//! Reads the tree of a settings file into [`RepositorySettings`], and reports what is wrong in it.

use std::collections::HashMap;
use std::sync::Arc;

use crate::base::text::Span;
use crate::base::text::nearest::nearest;
use crate::inputs::config::ConfigFile;
use crate::inputs::github::names::{environment_key, stored_variable_name};
use crate::inputs::settings::SettingsFix;
use crate::inputs::settings::keys::{SettingsKey, SettingsKeys};
use crate::language::syntax::{Expression, ExpressionKind};

use super::edit::{SettingsEditor, has_alias};
use super::limits::{
    MAX_REVIEWERS, MAX_VARIABLES_OF_ENVIRONMENT, MAX_VARIABLES_OF_REPOSITORY, TextError,
    environment_name_error, variable_name_error, variable_value_error,
};
use super::other_tools::SHARED_SECTIONS;
use super::path::{Provenance, SettingPath};
use super::tree::{find, read_tree};
use super::{
    BranchPolicy, DeclarationProblem, Environment, RepositorySettings, Reviewer, SettingsFile,
    SettingsSection, Variable, keys,
};

impl SettingsFile {
    /// Reads what a file declares.
    pub fn read(file: &Arc<ConfigFile>) -> Self {
        let tree = read_tree(file);
        let mut reader = SettingsReader {
            file,
            tree: &tree,
            provenance: Provenance::default(),
            problems: Vec::new(),
        };
        reader.report_syntax_errors();
        reader.report_ignored_yaml();
        let settings = reader.read_settings();
        let (provenance, mut problems) = (reader.provenance, reader.problems);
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

pub(super) struct SettingsReader<'a> {
    pub(super) file: &'a ConfigFile,
    tree: &'a Expression,
    provenance: Provenance,
    pub(super) problems: Vec<DeclarationProblem>,
}

/// The values of the known keys of an object.
pub(super) struct ObjectValues<'a> {
    object: &'a Expression,
    keys: SettingsKeys,
    values: Vec<(&'static SettingsKey, &'a Expression)>,
}

impl<'a> ObjectValues<'a> {
    pub(super) fn get(&self, name: &str) -> Option<(&'static SettingsKey, &'a Expression)> {
        let mut values = self.values.iter();
        values.find(|(key, _)| key.name == name).copied()
    }
}

impl<'a> SettingsReader<'a> {
    fn read_settings(&mut self) -> RepositorySettings {
        // an empty YAML file
        if matches!(self.tree.kind, ExpressionKind::Null) {
            return RepositorySettings::default();
        }
        let Some(root) = self.read_object("The file", self.tree, keys::keys()) else {
            return RepositorySettings::default();
        };
        let settings = RepositorySettings {
            environments: self.read_section(&root, "environments", Self::read_environment),
            variables: self.read_section(&root, "variables", Self::read_variable),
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

    /// Reads a list at the top level, or a block with `prune` and `items`.
    fn read_section<T>(
        &mut self,
        root: &ObjectValues<'a>,
        name: &str,
        read_item: impl Fn(&mut Self, &SettingPath, &ObjectValues<'a>) -> Option<T>,
    ) -> Option<SettingsSection<T>> {
        let (key, value) = root.get(name)?;
        let path = SettingPath::new(name);
        let section_keys = keys::keys().within(key);
        let items_key = section_keys.find("items").expect("the table has it");
        let item_keys = section_keys.within(items_key);
        let read_items = |reader: &mut Self, list, written: &SettingPath| {
            reader.read_items(&path, written, list, item_keys, &read_item)
        };
        if let ExpressionKind::Tuple(list) = &value.kind {
            let items = read_items(self, list, &path);
            return Some(SettingsSection {
                prune: false,
                items,
            });
        }
        if !matches!(value.kind, ExpressionKind::Object(_)) {
            self.report_type(key, value);
            return None;
        }
        let section = self.read_object(name, value, section_keys)?;
        let (key, list) = section.get("items")?;
        let items = self.list(key, list)?;
        Some(SettingsSection {
            prune: self.read_flag(&section, "prune").unwrap_or_default(),
            items: read_items(self, items, &path.join("items")),
        })
    }

    /// Reads a list of objects. `written` is the path of the list in the file.
    fn read_items<T>(
        &mut self,
        path: &SettingPath,
        written: &SettingPath,
        list: &'a [Expression],
        keys: SettingsKeys,
        read_item: impl Fn(&mut Self, &SettingPath, &ObjectValues<'a>) -> Option<T>,
    ) -> Vec<T> {
        let mut items = Vec::new();
        for (index, value) in list.iter().enumerate() {
            let item_path = path.join(items.len());
            self.provenance.record(&item_path, &written.join(index));
            let values = self.read_object("An item of this list", value, keys);
            match values.and_then(|values| read_item(self, &item_path, &values)) {
                Some(item) => items.push(item),
                None => self.provenance.forget(&item_path),
            }
        }
        items
    }

    fn read_environment(
        &mut self,
        path: &SettingPath,
        values: &ObjectValues<'a>,
    ) -> Option<Environment> {
        let name = self.read_valid_text(values, "name", environment_name_error);
        let environment = Environment {
            wait_timer: self.read_number(values, "wait_timer"),
            reviewers: self.read_reviewers(path, values),
            prevent_self_review: self.read_flag(values, "prevent_self_review"),
            can_admins_bypass: self.read_flag(values, "can_admins_bypass"),
            deployment_branch_policy: self.read_branch_policy(values),
            variables: self.read_environment_variables(path, values),
            ..Environment::default()
        };
        if environment.prevent_self_review == Some(true)
            && let Some((_, reviewers)) = values.get("reviewers")
            && matches!(&reviewers.kind, ExpressionKind::Tuple(list) if list.is_empty())
            && let Some((_, flag)) = values.get("prevent_self_review")
        {
            let what = "`prevent_self_review` has no effect without reviewers";
            self.report(flag.span, what, "add a reviewer, or set it to false");
        }
        name.map(|name| Environment {
            name,
            ..environment
        })
    }

    fn read_environment_variables(
        &mut self,
        path: &SettingPath,
        values: &ObjectValues<'a>,
    ) -> Option<Vec<Variable>> {
        let (key, value) = values.get("variables")?;
        if let Some(prune) = value.entry("prune") {
            let help = "set `environments.prune` instead";
            self.report(prune.key.span(), "`prune` is not allowed here", help);
            return None;
        }
        let list = self.list(key, value)?;
        let path = path.join("variables");
        let written = self.provenance.resolve(&path);
        let keys = values.keys.within(key);
        let variables = self.read_items(&path, &written, list, keys, Self::read_variable);
        self.check_variables(&path, &variables, MAX_VARIABLES_OF_ENVIRONMENT);
        Some(variables)
    }

    fn read_reviewers(
        &mut self,
        path: &SettingPath,
        values: &ObjectValues<'a>,
    ) -> Option<Vec<Reviewer>> {
        let (key, value) = values.get("reviewers")?;
        let list = self.list(key, value)?;
        if let Some(extra) = list.get(MAX_REVIEWERS) {
            let what = format!("An environment can have at most {MAX_REVIEWERS} reviewers");
            self.report(extra.span, &what, "remove some, or use a team");
        }
        let path = path.join("reviewers");
        let written = self.provenance.resolve(&path);
        let keys = values.keys.within(key);
        let read = |reader: &mut Self, _: &SettingPath, values: &ObjectValues<'a>| {
            let user = reader.read_text(values, "user").map(Reviewer::User);
            let team = reader.read_text(values, "team").map(Reviewer::Team);
            if values.get("user").is_some() == values.get("team").is_some() {
                let what = "A reviewer is either a user or a team";
                let help = "write one object for each, with only one of the keys `user` and `team`";
                reader.report(values.object.span, what, help);
                return None;
            }
            user.or(team)
        };
        Some(self.read_items(&path, &written, list, keys, read))
    }

    fn read_branch_policy(&mut self, values: &ObjectValues<'a>) -> Option<BranchPolicy> {
        let (key, value) = values.get("deployment_branch_policy")?;
        match &value.kind {
            ExpressionKind::Null if value.span.is_empty() => {
                let span = values.object.entry(key.name)?.key.span();
                let help =
                    "write `null` to allow all branches, or remove the key to keep the policy";
                self.report(span, "`deployment_branch_policy` has no value", help);
                None
            }
            ExpressionKind::Null => Some(BranchPolicy::Any),
            ExpressionKind::Object(_) => {
                let keys = values.keys.within(key);
                let patterns = self.read_object(key.name, value, keys)?;
                Some(BranchPolicy::Custom {
                    branches: self.read_texts(&patterns, "branches"),
                    tags: self.read_texts(&patterns, "tags"),
                })
            }
            _ if value.literal().is_some_and(|(word, _)| word == "protected") => {
                Some(BranchPolicy::Protected)
            }
            _ => {
                self.report_type(key, value);
                None
            }
        }
    }

    fn read_variable(&mut self, _: &SettingPath, values: &ObjectValues<'a>) -> Option<Variable> {
        let name = self.read_valid_text(values, "name", variable_name_error);
        let value = self.read_valid_text(values, "value", variable_value_error);
        Some(Variable {
            name: name?,
            value: value?,
        })
    }

    fn read_valid_text(
        &mut self,
        values: &ObjectValues<'a>,
        name: &str,
        find_error: fn(&str) -> TextError,
    ) -> Option<String> {
        let text = self.read_text(values, name)?;
        let Some([what, help]) = find_error(&text) else {
            return Some(text);
        };
        self.report(values.get(name)?.1.text_span(), what, help);
        None
    }

    /// Reports variables that are declared twice, and those beyond the number that GitHub allows.
    fn check_variables(&mut self, path: &SettingPath, variables: &[Variable], max: usize) {
        let names = variables.iter().map(|it| &*it.name);
        self.report_duplicates("Variable", path, names, stored_variable_name);
        if variables.len() > max {
            let span = self.span(&path.join(max).join("name"));
            let what = format!("GitHub allows at most {max} variables here");
            self.report(span, &what, "remove some of them");
        }
    }

    /// Reports names that are declared twice. Names with the same `key` are the same.
    fn report_duplicates<'n>(
        &mut self,
        what: &str,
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
                let what = format!("{what} `{name}` is declared twice");
                let problem = self.report(span, &what, "remove one declaration");
                (problem.first_declaration, problem.fix) = (Some(first_span), fix);
            }
        }
    }

    fn removal_fix(&self, item: &SettingPath) -> Option<SettingsFix> {
        let (list, index) = self.provenance.resolve(item).split_index()?;
        let list = Some(find(self.tree, &list)).filter(|list| !has_alias(list))?;
        let (span, new_text) = SettingsEditor::new(self.file).remove_item(list, index);
        Some(SettingsFix {
            title: "Remove this declaration".to_owned(),
            span,
            new_text,
            is_safe: false,
        })
    }

    /// Reads an object, and reports unknown, repeated and missing keys.
    fn read_object(
        &mut self,
        what: &str,
        value: &'a Expression,
        keys: SettingsKeys,
    ) -> Option<ObjectValues<'a>> {
        let ExpressionKind::Object(entries) = &value.kind else {
            if !self.has_syntax_error(value) {
                let names: Vec<_> = keys.iter().map(|(name, _)| format!("`{name}`")).collect();
                let what = format!("{what} must be an object");
                let help = format!("its keys are {}", names.join(", "));
                self.report(value.span, &what, &help);
            }
            return None;
        };
        let mut values: Vec<(&SettingsKey, &Expression)> = Vec::new();
        let problem_count = self.problems.len();
        for entry in entries {
            let Some((name, span)) = entry.key.literal() else {
                let help = "write the name";
                self.report(entry.key.span(), "A key must be a constant name", help);
                continue;
            };
            let Some(key) = keys.find(name) else {
                self.report_unknown_key(keys, name, span, value);
                continue;
            };
            if !values.iter().any(|(known, _)| known.name == key.name) {
                values.push((key, &entry.value));
            } else if !self.problems.iter().any(|problem| problem.span == span) {
                self.report(
                    span,
                    &format!("`{name}` is set twice"),
                    "remove one of them",
                );
            }
        }
        // a missing key may be misspelt, or in the text that could not be read
        if self.problems.len() == problem_count && self.file.syntax_errors().is_empty() {
            for (name, _) in keys.iter().filter(|(_, key)| key.is_required) {
                if !values.iter().any(|(key, _)| key.name == name) {
                    let help = if name == "items" {
                        "add it. An empty list declares that there are none"
                    } else {
                        "add it"
                    };
                    self.report(value.span, &format!("`{name}` is missing here"), help);
                }
            }
        }
        Some(ObjectValues {
            object: value,
            keys,
            values,
        })
    }

    fn report_unknown_key(
        &mut self,
        keys: SettingsKeys,
        name: &str,
        span: Span,
        object: &Expression,
    ) {
        let is_root_of_yaml = self.file.yaml().is_some() && keys.find("environments").is_some();
        if is_root_of_yaml && SHARED_SECTIONS.contains(&name) {
            return;
        }
        // The Probot app inherits with `_extends`. A file without our sections is only for that app.
        if is_root_of_yaml
            && name == "_extends"
            && keys.iter().all(|(own, _)| object.get(own).is_none())
        {
            return;
        }
        if is_root_of_yaml && matches!(name, "extends" | "_extends") {
            let what = "gantrycd-ls does not read inherited settings";
            self.report(span, what, "copy them into this file, and remove this key");
            return;
        }
        let free = keys.iter().map(|(known, _)| known);
        let free = free.filter(|known| object.get(known).is_none());
        let near = nearest(name, free);
        let help = match &near {
            Some(near) => format!("did you mean `{}`?", near.word),
            None => {
                let names: Vec<_> = keys.iter().map(|(name, _)| format!("`{name}`")).collect();
                format!("the known keys are {}", names.join(", "))
            }
        };
        let problem = self.report(span, &format!("There is no key `{name}` here"), &help);
        problem.fix = near.filter(|near| near.is_only).map(|near| SettingsFix {
            title: format!("Change `{name}` to `{}`", near.word),
            span,
            new_text: near.word.to_owned(),
            is_safe: true,
        });
    }

    fn span(&self, path: &SettingPath) -> Span {
        find(self.tree, &self.provenance.resolve(path)).text_span()
    }
}
