//! Finds the arguments of a resource type that can force replacement, by asking the real provider
//! to plan changes to them.
//!
//! A cheap [`Screening`] rules out most arguments. The rest go through the full set of changes in
//! [`trials`], which yields their [`Traits`]. The *hints* in `hints.json` can skip a type
//! (`unanswered`), limit it to some arguments (`only`), or declare that an argument only sometimes
//! forces replacement (`may`). The reason for marking an argument `may` is called its *doubt*.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, bail};

use crate::configs::{Argument, Configs};
use crate::hints::Hints;
use crate::planner::Planner;
use crate::provider::Provider;
use crate::schema::Scalar;
use crate::trials::{self, REFUSED, Traits};
use crate::value;

/// The arguments that always or sometimes force replacement, by path.
pub type Arguments = BTreeMap<String, Traits>;

/// Probes one resource type. Fails if its hints skip it, or if the provider can't plan it.
pub fn probe(provider: &mut Provider, type_name: &str, hints: &Hints) -> Result<Arguments> {
    let schema = provider.schema(type_name)?.context("no such type")?;
    let configs = Configs::new(type_name, &schema, hints);
    let type_hints = configs.type_hints.clone();
    if let Some(reason) = type_hints.unanswered {
        bail!(reason);
    }
    let is_aws = provider.package.name == "aws";
    let mut planner = Planner::new(provider, configs);
    let mut blocks = schema.block_paths();
    if !type_hints.only.is_empty() {
        let only = &type_hints.only;
        blocks.retain(|block| only.iter().any(|path| value::split(path).0 == block));
    }
    // Learn the allowed values, and find a minimal configuration that the provider accepts.
    for block in &blocks {
        planner.read_demands(block)?;
    }
    if let Some(refusal) = planner.complete_seed()? {
        bail!(refusal);
    }

    let mut found = Arguments::new();
    for block in &blocks {
        let mut arguments = planner.configs.arguments(block);
        // The AWS provider adds `region` to every regional type. Trials would only reflect the
        // provider block, so list it as forcing replacement without running any.
        let is_region = |it: &Argument| is_aws && it.path == "region" && it.is_computed;
        if let Some(index) = arguments.iter().position(is_region) {
            found.insert("region".to_owned(), Traits::new(&arguments.remove(index)));
        }
        arguments.retain(|it| type_hints.only.is_empty() || type_hints.only.contains(&it.path));
        probe_block(&mut planner, block, &arguments, &mut found)?;
    }
    Ok(found)
}

/// Lists the arguments that [`probe`] tries, except for possible secrets, which the generated
/// tables leave out. The result is empty if the provider doesn't have the type.
pub fn list_tried_paths(
    provider: &Provider,
    type_name: &str,
    hints: &Hints,
) -> Result<BTreeSet<String>> {
    let Some(schema) = provider.schema(type_name)? else {
        return Ok(BTreeSet::new());
    };
    let configs = Configs::new(type_name, &schema, hints);
    let only = &configs.type_hints.only;
    let blocks = schema.block_paths();
    let arguments = blocks.iter().flat_map(|block| configs.arguments(block));
    let tried = arguments.filter(|argument| {
        let is_text = argument.kind.scalar == Scalar::Text;
        (only.is_empty() || only.contains(&argument.path))
            && !(is_text && hints.secrets.contains(type_name, &argument.path))
    });
    Ok(tried.map(|argument| argument.path).collect())
}

/// Runs the full trials on those `arguments` that might force replacement, and adds the results to
/// `found`.
fn probe_block(
    planner: &mut Planner,
    block: &str,
    arguments: &[Argument],
    found: &mut Arguments,
) -> Result<()> {
    let mut screening = Screening::default();
    screening.change_together(planner, block, arguments)?;
    for argument in arguments {
        let path = &argument.path;
        let hinted_doubt = planner.configs.type_hints.may.get(path).cloned();
        let mut traits = if hinted_doubt.is_some()
            || screening.suspects.contains(path)
            || block.is_empty() && replaces_alone(planner, argument)?
        {
            trials::run(planner, argument)?
        } else if let Some(refusal) = screening.refusals.remove(path) {
            // The provider rejected every change, so we can't rule out a replacement.
            Traits {
                doubt: Some(format!("{REFUSED}{refusal}")),
                ..Traits::new(argument)
            }
        } else {
            continue;
        };
        traits.doubt = hinted_doubt.or(traits.doubt);
        found.insert(path.clone(), traits);
    }
    Ok(())
}

/// A cheap first pass. Most arguments never force replacement, and a few plans are enough to rule
/// them out before the full trials.
#[derive(Default)]
struct Screening {
    /// The arguments that forced replacement in at least one plan.
    suspects: BTreeSet<String>,
    /// The arguments for which the provider rejected every change, each with its error.
    refusals: BTreeMap<String, String>,
}

impl Screening {
    /// Changes all the arguments at once, in both directions. If the provider rejects that, splits
    /// them in half and tries each half.
    fn change_together(
        &mut self,
        planner: &mut Planner,
        block: &str,
        arguments: &[Argument],
    ) -> Result<()> {
        if arguments.is_empty() {
            return Ok(());
        }
        let [first, last] = [Argument::first_value, Argument::last_value].map(|choose| {
            let settings = Vec::from_iter(arguments.iter().map(|it| (&*it.path, choose(it))));
            planner.configs.build(block, &settings)
        });
        let (mut causes, mut refusals) = (Vec::new(), Vec::new());
        for (old, new) in [(&first, &last), (&last, &first)] {
            let prior = planner.create(old)?;
            match planner.plan(&prior, new)? {
                Ok(plan) => causes.extend(plan.replacing_paths),
                Err(_) if arguments.len() > 1 => {
                    let (left, right) = arguments.split_at(arguments.len() / 2);
                    self.change_together(planner, block, left)?;
                    return self.change_together(planner, block, right);
                }
                Err(refusal) => refusals.push(refusal),
            }
        }
        for Argument { path, .. } in arguments {
            if causes.iter().any(|cause| value::is_within(path, cause)) {
                self.suspects.insert(path.clone());
            } else if let [refusal, _] = &refusals[..] {
                // Both directions were rejected.
                self.refusals.insert(path.clone(), refusal.clone());
            }
        }
        Ok(())
    }
}

/// Whether changing just this argument forces replacement. Screening can miss that, because one
/// argument can mask another's effect, and because it only tries two of an enum's values.
fn replaces_alone(planner: &mut Planner, argument: &Argument) -> Result<bool> {
    let mut prior = planner.create(&planner.configs.build("", &[]))?;
    let values = if argument.is_enumeration {
        [argument.few_values(), vec![argument.first_value()]].concat()
    } else {
        vec![argument.first_value(), argument.last_value()]
    };
    for pair in values.windows(2) {
        planner.configs.set(&mut prior, &argument.path, pair[0]);
        let config = planner.config(&argument.path, pair[1]);
        if planner.replaces(&argument.path, &prior, &config)? == Some(true) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Clears `replaces_if_removed` for each argument whose default is different in the `previous`
/// major version.
///
/// State written by that version contains the old default, so an argument that was never set would
/// look as if the user had removed it.
pub fn compare_defaults(
    previous: &mut Provider,
    type_name: &str,
    hints: &Hints,
    arguments: &mut Arguments,
) -> Result<()> {
    let Some(schema) = previous.schema(type_name)? else {
        return Ok(());
    };
    let mut planner = Planner::new(previous, Configs::new(type_name, &schema, hints));
    for (path, traits) in arguments {
        if let Some(attribute) = schema.attribute(path)
            && traits.replaces_if_removed
        {
            let mut default = planner.default(path);
            // The provider may have rejected our made-up values, so learn valid ones and retry.
            if !matches!(default, Ok(Some(_))) {
                planner.read_demands("")?;
                planner.read_demands(value::split(path).0)?;
                default = planner.default(path);
            }
            traits.replaces_if_removed = attribute.is_computed == traits.is_computed
                && default.is_ok_and(|it| it.as_ref() == Some(&traits.default));
        }
    }
    Ok(())
}
