//! Simulates the first plan after an import, where the configuration sets an argument that is
//! missing from the state, to see whether the real provider would replace the object.
//!
//! A *written* value is one in the configuration, and a *recorded* value is one in the state. "The
//! SDK" is Terraform's plugin SDK, which most resource types are built with.

use anyhow::Result;
use serde_json::{Value as Json, json};

use crate::planner::{Outcome, Planner};
use crate::schema::Scalar;
use crate::value;

/// The results of planning an argument against a state that an import produced.
#[derive(Default)]
pub struct Trial {
    /// Whether any configured value forces replacement, or `None` if the provider rejects every
    /// plan.
    pub replaces: Outcome,
    /// The configured values that don't force replacement.
    pub harmless: Vec<Json>,
    /// Whether the object is replaced even if the configuration omits the argument.
    pub replaces_if_omitted: bool,
}

/// Tries several values for the argument or block at `path`, against a state in which it has the
/// value `recorded`. If the argument only forces replacement while some boolean argument is
/// enabled, `with` names that boolean, which is then set in both the configuration and the state.
pub fn run(
    planner: &mut Planner,
    path: &str,
    recorded: &Json,
    with: Option<&str>,
) -> Result<Trial> {
    let schema = planner.configs.schema;
    let is_block = schema.nested(path).is_some();
    let block = if is_block { path } else { value::split(path).0 };
    // Learn which values the provider's validation allows in this block.
    planner.read_demands(block)?;
    let enabled = json!(true);
    let with_setting = Vec::from_iter(with.map(|name| (name, &enabled)));
    let mut trial = Trial::default();
    if is_block {
        // The SDK doesn't see an empty block as a change, so set one argument in it.
        let arguments = planner.configs.arguments(path);
        let first = arguments.first().map(|it| (&*it.path, it.last_value()));
        let settings = [with_setting, Vec::from_iter(first)].concat();
        let config = planner.configs.build(path, &settings);
        let config = fill_empty_block(planner, path, config);
        trial.replaces = plan(planner, path, &json!([]), &config)?;
        return Ok(trial);
    }

    let Some(attribute) = schema.attribute(path) else {
        return Ok(trial);
    };
    let kind = attribute.kind();
    let zero = kind.filter(|it| !it.is_list).map(|it| match it.scalar {
        Scalar::Text => json!(""),
        Scalar::Number => json!(0),
        Scalar::Switch => json!(false),
    });
    // The SDK stores a zero value for each missing argument in a block.
    let recorded = match &zero {
        Some(zero) if recorded.is_null() && !block.is_empty() => zero,
        _ => recorded,
    };
    let replaces = |planner: &mut Planner, written: &Json| {
        let settings = [&with_setting[..], &[(path, written)]].concat();
        let config = planner.configs.build(block, &settings);
        plan(planner, path, recorded, &config)
    };
    // Try up to 20 values of an enum or boolean, and two made-up ones of any other type. Add the
    // zero value and the recorded one, which are the most likely to be harmless.
    let is_enum_or_bool = planner.configs.is_enumeration(path) || zero == Some(json!(false));
    let samples = planner.configs.samples(path);
    let mut values = samples[..samples.len().min(if is_enum_or_bool { 20 } else { 2 })].to_vec();
    for special in [zero.as_ref(), Some(recorded)].into_iter().flatten() {
        if !special.is_null() && special != "" && !values.contains(special) {
            values.push(special.clone());
        }
    }
    for written in values {
        let outcome = replaces(planner, &written)?;
        // A replacement outranks an update, which outranks a rejected plan.
        trial.replaces = trial.replaces.max(outcome);
        // Made-up values aren't worth listing, because no user would configure them.
        let is_realistic = is_enum_or_bool || written == 0 || written == *recorded;
        if outcome == Some(false) && is_realistic && !written.is_array() {
            trial.harmless.push(written);
        }
    }
    if !attribute.is_required {
        trial.replaces_if_omitted = replaces(planner, &Json::Null)? == Some(true);
    }
    Ok(trial)
}

/// Sets something in the block at `path` if it is still empty, which happens when it only contains
/// maps, secrets or nested blocks.
fn fill_empty_block(planner: &Planner, path: &str, mut config: Json) -> Json {
    let written = value::first(&config, path)[0].as_object();
    let is_empty = written.is_some_and(|it| it.values().all(value::is_empty));
    let Some(block) = planner.configs.schema.block(path).filter(|_| is_empty) else {
        return config;
    };
    let mut attributes = block.attributes.iter().filter(|it| it.is_optional);
    if let Some(attribute) = attributes.find(|it| !it.is_write_only) {
        let path = value::join(path, &attribute.name);
        let content = planner.configs.samples(&path).pop().unwrap_or_default();
        planner.configs.set(&mut config, &path, &content);
    } else if let Some(inner) = block.sequences().next() {
        let path = value::join(path, &inner.name);
        return fill_empty_block(planner, &path, planner.configs.build(&path, &[]));
    }
    config
}

/// Whether `config` forces replacement because of `path`, when the state has `recorded` there.
fn plan(planner: &mut Planner, path: &str, recorded: &Json, config: &Json) -> Result<Outcome> {
    let mut prior = planner.create(config)?;
    planner.configs.set(&mut prior, path, recorded);
    let plan = planner.plan(&prior, config)?.ok();
    let is_cause = |cause: &String| value::is_within(path, cause) || value::is_within(cause, path);
    Ok(plan.map(|plan| plan.replacing_paths.iter().any(is_cause)))
}
