//! Asks the provider to plan creations and updates for made-up resources of one type.

use std::collections::HashMap;

use anyhow::Result;
use serde_json::Value as Json;

use crate::configs::{Argument, Configs, TEXTS};
use crate::provider::{PLACEMENTS, Plan, Provider, Refusal};
use crate::value::{self, UNKNOWN};

/// A crash counts as a refusal. But each restart takes seconds, so a type with more has no answer.
const MAX_CRASHES: usize = 8;

/// Whether a change replaces the object. `None` if the provider refuses the change.
pub type Outcome = Option<bool>;

pub struct Planner<'a> {
    provider: &'a mut Provider,
    pub configs: Configs<'a>,
    /// By the text of the prior state and the configuration. Many trials share a creation.
    plans: HashMap<String, Result<Plan, Refusal>>,
    crashes: usize,
}

impl<'a> Planner<'a> {
    pub fn new(provider: &'a mut Provider, configs: Configs<'a>) -> Self {
        Self {
            provider,
            configs,
            plans: HashMap::new(),
            crashes: 0,
        }
    }

    /// Validates invented values for all arguments of a block, because the errors list the real ones.
    pub fn read_demands(&mut self, block: &str) -> Result<()> {
        let arguments = self.configs.arguments(block);
        let settings = Vec::from_iter(arguments.iter().map(|it| (&*it.path, it.first_value())));
        let config = self.configs.build(block, &settings);
        let mut has_news = false;
        for error in self.provider.validate(self.configs.type_name, &config)? {
            has_news |= self.configs.read_demand(block, &error);
        }
        // One error can hide another.
        if has_news {
            self.read_demands(block)?;
        }
        Ok(())
    }

    pub fn plan(&mut self, prior: &Json, config: &Json) -> Result<Result<Plan, Refusal>> {
        let key = format!("{prior}{config}");
        if let Some(plan) = self.plans.get(&key) {
            return Ok(plan.clone());
        }
        let (type_name, schema) = (self.configs.type_name, self.configs.schema);
        let plan = match self.provider.plan(type_name, schema, prior, config) {
            Ok(plan) => plan,
            Err(crash) if self.crashes < MAX_CRASHES => {
                self.crashes += 1;
                eprintln!("{type_name}: {crash:#}");
                Err(format!("{crash:#}"))
            }
            Err(crash) => return Err(crash),
        };
        self.plans.insert(key, plan.clone());
        Ok(plan)
    }

    pub fn has_crashed(&self) -> bool {
        self.crashes > 0
    }

    /// The state after a creation. Some retired types refuse a creation, but still plan updates.
    pub fn create(&mut self, config: &Json) -> Result<Json> {
        let plan = self.plan(&Json::Null, config)?;
        let mut state = plan.map_or_else(|_| config.clone(), |plan| plan.state);
        value::substitute(&mut state, UNKNOWN, &Json::Null);
        self.configs.schema.drop_null_blocks(&mut state);
        let id = self.configs.schema.attribute("id");
        if id.is_some_and(|id| id.value_type == r#""string""#) && state["id"].is_null() {
            state["id"] = TEXTS[0].into();
        }
        Ok(state)
    }

    /// Why the provider refuses to plan an unchanged resource with this configuration.
    pub fn refusal(&mut self, config: &Json) -> Result<Option<Refusal>> {
        let state = self.create(config)?;
        Ok(self.plan(&state, config)?.err())
    }

    /// Whether the plan replaces the object because of the argument at `path`.
    pub fn replaces(&mut self, path: &str, prior: &Json, config: &Json) -> Result<Outcome> {
        let plan = self.plan(prior, config)?.ok();
        let is_cause = |cause: &String| value::is_within(path, cause);
        Ok(plan.map(|plan| plan.replacing_paths.iter().any(is_cause)))
    }

    /// The same for an object that was created with the configuration `old`.
    pub fn edit_replaces(&mut self, path: &str, old: &Json, new: &Json) -> Result<Outcome> {
        let prior = self.create(old)?;
        self.replaces(path, &prior, new)
    }

    /// The smallest configuration in which an argument has this value.
    pub fn config(&self, path: &str, content: &Json) -> Json {
        self.configs.build(value::split(path).0, &[(path, content)])
    }

    /// The value that a creation plans if the argument is not written, or null for an empty one.
    /// `None` if it is not the same for each user, or if the provider refuses the creation.
    pub fn default(&mut self, path: &str) -> Result<Option<Json>> {
        let config = self.config(path, &Json::Null);
        if self.plan(&Json::Null, &config)?.is_err() {
            return Ok(None);
        }
        let default = value::first(&self.create(&config)?, path).clone();
        let text = default.to_string().to_lowercase();
        let is_derived = TEXTS.iter().chain(&PLACEMENTS).any(|it| text.contains(it));
        let default = Some(default).filter(|it| !value::is_empty(it));
        Ok((!is_derived).then(|| default.into()))
    }

    /// Extends the seed by the first value with which the provider accepts the type. Many types
    /// need one of several optional arguments.
    pub fn complete_seed(&mut self) -> Result<Option<Refusal>> {
        let Some(refusal) = self.refusal(&self.configs.build("", &[]))? else {
            return Ok(None);
        };
        for Argument { path, values, .. } in self.configs.arguments("") {
            for content in values {
                if self.refusal(&self.config(&path, &content))?.is_none() {
                    self.configs.type_hints.seed.insert(path, content);
                    return Ok(None);
                }
            }
        }
        Ok(Some(refusal))
    }
}
