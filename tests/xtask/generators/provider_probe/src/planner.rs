//! Asks a real provider to plan creations and updates for made-up resources of one type, so that
//! the probe can see which changes force replacement. Nothing is ever applied.
//!
//! Configurations and state are JSON objects, and arguments are identified by dotted paths such as
//! `boot_disk.size`. The path `""` stands for the resource's top-level block.

use std::collections::HashMap;

use anyhow::Result;
use serde_json::Value as Json;

use crate::configs::{Argument, Configs, TEXTS};
use crate::provider::{PLACEMENTS, Plan, Provider, Refusal};
use crate::value::{self, UNKNOWN};

/// How many provider crashes to tolerate for one type. A crash is treated as a rejected plan, but
/// each restart takes seconds, so beyond this limit the probe gives up on the type.
const MAX_CRASHES: usize = 8;

/// Whether a change forces replacement, or `None` if the provider rejects the change.
pub type Outcome = Option<bool>;

/// Plans changes to one resource type, caching the plans and tolerating a few provider crashes.
pub struct Planner<'a> {
    provider: &'a mut Provider,
    /// Builds this type's configurations from its schema and from `hints.json`.
    pub configs: Configs<'a>,
    /// Cached plans, keyed by the JSON of the prior state and the configuration. Many trials start
    /// by creating the same resource.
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

    /// Learns the allowed values for a block's arguments by validating made-up ones and reading the
    /// errors.
    pub fn read_demands(&mut self, block: &str) -> Result<()> {
        let arguments = self.configs.arguments(block);
        let settings = Vec::from_iter(arguments.iter().map(|it| (&*it.path, it.first_value())));
        let config = self.configs.build(block, &settings);
        let mut has_learned = false;
        for error in self.provider.validate(self.configs.type_name, &config)? {
            has_learned |= self.configs.read_demand(block, &error);
        }
        // One error can hide another, so repeat until there is nothing new to learn.
        if has_learned {
            self.read_demands(block)?;
        }
        Ok(())
    }

    /// Plans a change, or a creation if `prior` is null. The inner error means that the provider
    /// rejected it, and the outer one that the provider crashed too often.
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

    /// Simulates creating a resource, and returns its state. If the provider rejects the creation,
    /// the configuration is used as the state, because some retired types can still be updated.
    pub fn create(&mut self, config: &Json) -> Result<Json> {
        let plan = self.plan(&Json::Null, config)?;
        let mut state = plan.map_or_else(|_| config.clone(), |plan| plan.state);
        // Without an apply, unknown values stay unknown, so store them as null.
        value::substitute(&mut state, UNKNOWN, &Json::Null);
        self.configs.schema.drop_null_blocks(&mut state);
        // Real state always has an ID, so make one up.
        let id = self.configs.schema.attribute("id");
        if id.is_some_and(|id| id.value_type == r#""string""#) && state["id"].is_null() {
            state["id"] = TEXTS[0].into();
        }
        Ok(state)
    }

    /// Returns the provider's error, if any, when planning an unchanged resource with `config`.
    pub fn refusal(&mut self, config: &Json) -> Result<Option<Refusal>> {
        let state = self.create(config)?;
        Ok(self.plan(&state, config)?.err())
    }

    /// Whether the argument at `path` forces replacement when `config` is planned against `prior`.
    pub fn replaces(&mut self, path: &str, prior: &Json, config: &Json) -> Result<Outcome> {
        let plan = self.plan(prior, config)?.ok();
        let is_cause = |cause: &String| value::is_within(path, cause);
        Ok(plan.map(|plan| plan.replacing_paths.iter().any(is_cause)))
    }

    /// Like [`Self::replaces`], for a resource that was created with the configuration `old`.
    pub fn edit_replaces(&mut self, path: &str, old: &Json, new: &Json) -> Result<Outcome> {
        let prior = self.create(old)?;
        self.replaces(path, &prior, new)
    }

    /// Builds the smallest configuration that sets the argument at `path` to `content`.
    pub fn config(&self, path: &str, content: &Json) -> Json {
        self.configs.build(value::split(path).0, &[(path, content)])
    }

    /// Returns the value that the provider plans when an argument is omitted, with empty values
    /// normalized to null.
    ///
    /// Returns `None` if the provider rejects the creation, or if the default depends on other
    /// arguments or on the provider block.
    pub fn default(&mut self, path: &str) -> Result<Option<Json>> {
        let config = self.config(path, &Json::Null);
        if self.plan(&Json::Null, &config)?.is_err() {
            return Ok(None);
        }
        let default = value::first(&self.create(&config)?, path).clone();
        let text = default.to_string().to_lowercase();
        // A default that contains one of our made-up argument values (`TEXTS`) or provider settings
        // (`PLACEMENTS`) was derived from them.
        let is_derived = TEXTS.iter().chain(&PLACEMENTS).any(|it| text.contains(it));
        let default = Some(default).filter(|it| !value::is_empty(it));
        Ok((!is_derived).then(|| default.into()))
    }

    /// Makes the provider accept the minimal configuration, since many types require one of several
    /// optional arguments. The first argument value that helps is added to the type's *seed*, the
    /// arguments included in every configuration. Returns the provider's error if nothing helps.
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
