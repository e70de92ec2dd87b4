//! Finds arguments that make an import replace the object or overwrite one of its values, because
//! the provider doesn't read them when importing.
//!
//! ```hcl
//! import {
//!   to = random_password.db
//!   id = var.old_password
//! }
//! resource "random_password" "db" {
//!   length  = 24
//!   special = false
//! }
//! ```
//!
//! The import stores the default for `special` instead of its real value. Since the block sets
//! something else, the apply replaces the password that the user wanted to keep.

use std::cmp::Reverse;

use gantrycd_identity::template::{at_path, split_path};
use gantrycd_identity::{Address, ImportEffect, ImportEffects, StateRow, UnreadArgument};
use gantrycd_inputs::project::ResourceId;
use gantrycd_inputs::state::saved_plan::{ResourceAction, ResourceChange};
use gantrycd_language::eval::{KeyLookup, Type, Value, ValueData};

use crate::evaluation::{Evaluation, Evaluations};
use crate::model::{ImportRisks, PendingImport, UnimportedArgumentRisk};

/// The effect of one argument on an imported object, ordered from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ArgumentVerdict {
    Harmless,
    Unknown,
    Harmful,
}

/// Finds the arguments that may replace or overwrite an imported object because the import doesn't
/// read them. `recorded` is the object's state in another stack, which is only consulted for values
/// that the configuration leaves uncertain.
pub(crate) fn find_import_risks(
    evaluations: &Evaluations,
    address: &Address,
    recorded: Option<&StateRow>,
) -> ImportRisks {
    let mut risks = ImportRisks::default();
    let effects = ImportEffects::find(&address.resource_type);
    // A block in an unread module is reported as not checked elsewhere.
    let Some((effects, id)) = effects.zip(evaluations.find_resource(address)) else {
        return risks;
    };
    let block = evaluations.resource(id);
    for argument in effects.unread() {
        if argument.ignored_paths().all(|it| block.may_ignore_path(it)) {
            continue;
        }
        if is_password_of_resource(evaluations, id, argument) {
            risks.unconfirmed.push(argument.path);
            continue;
        }
        let judge = |evaluation: &Evaluation| judge_argument(evaluation, address, argument);
        let is_known = |verdict: &ArgumentVerdict| *verdict != ArgumentVerdict::Unknown;
        let was_harmful = recorded.and_then(|row| argument.is_harmful_in(row));
        let is_certain = match (evaluations.prove(is_known, judge), was_harmful) {
            (ArgumentVerdict::Harmful, _) => !argument.rule.may,
            // The old stack used a harmful value whatever the variable's default is, so the new one
            // may too.
            (_, Some(true)) if judge(evaluations.without_defaults) == ArgumentVerdict::Unknown => {
                false
            }
            (ArgumentVerdict::Harmless, _) | (ArgumentVerdict::Unknown, Some(_)) => continue,
            (ArgumentVerdict::Unknown, None) => {
                // The unknown value is just as likely to match what the import stores.
                if argument.has_harmless_values()
                    || judge(evaluations.with_defaults) == ArgumentVerdict::Harmless
                {
                    risks.unconfirmed.push(argument.path);
                    continue;
                }
                false
            }
        };
        risks.unread.push(UnimportedArgumentRisk {
            argument,
            is_certain,
        });
    }
    (risks.unread).sort_by_key(|it| Reverse((it.is_certain, it.argument.rule.effect)));
    if let Some(resource) = evaluations.with_defaults.resource_at(address) {
        for &path in &effects.unconfirmed {
            let (name, rest) = split_path(path);
            let outer = evaluations
                .with_defaults
                .argument_or_blocks(&resource, name);
            if !is_unset(&outer)
                && !at_path(&outer, rest).is_empty()
                && !block.may_ignore_path(path)
            {
                risks.unconfirmed.push(path);
            }
        }
    }
    risks
}

/// Whether an argument is a password that comes from another resource, such as
/// `random_password.db.result`. Terraform manages that password and writes the same value again, so
/// `ignore_changes` would only stop the next rotation from reaching the object.
fn is_password_of_resource(
    evaluations: &Evaluations,
    id: ResourceId,
    argument: UnreadArgument,
) -> bool {
    let rule = argument.rule;
    let module = evaluations.stack.node_module(id.module_node);
    let written = evaluations.resource(id).attribute(argument.path);
    rule.effect == ImportEffect::Overwrites
        && rule.may
        && written.is_some_and(|it| module.refers_to_resource(&it.value))
}

/// Sets an import's risks using a saved plan. The plan lists every replacement, so it confirms or
/// refutes those that our table predicts, but it doesn't show whether an update overwrites a
/// secret.
pub(super) fn add_planned_risks(
    evaluations: &Evaluations,
    entry: &ResourceChange,
    import: &mut PendingImport,
) {
    let mut unread = find_import_risks(evaluations, &entry.address, None).unread;
    let replaces = |path: &str| {
        entry
            .replacing_arguments
            .iter()
            .any(|name| name == split_path(path).0)
    };
    unread.retain_mut(|used| match used.argument.rule.effect {
        ImportEffect::Overwrites => entry.action != ResourceAction::Keep,
        ImportEffect::Replaces => {
            used.is_certain = true;
            replaces(used.argument.path)
        }
    });
    let is_unread = |name: &str| {
        let mut paths = unread.iter().map(|it| it.argument.path);
        paths.any(|path| split_path(path).0 == name)
    };
    let names = &entry.replacing_arguments;
    if !names.is_empty() && names.iter().all(|name| is_unread(name)) {
        // Only unread arguments force the replacement, so the block matches the object and changing
        // its values wouldn't help.
        import.replacement = None;
    }
    unread.sort_by_key(|it| Reverse((it.is_certain, it.argument.rule.effect)));
    import.risks.unread = unread;
}

fn judge_argument(
    evaluation: &Evaluation,
    address: &Address,
    argument: UnreadArgument,
) -> ArgumentVerdict {
    let Some(resource) = evaluation.resource_at(address) else {
        return ArgumentVerdict::Unknown;
    };
    let (name, rest) = split_path(argument.path);
    let outer = evaluation.argument_or_blocks(&resource, name);
    let verdict = judge_blocks(&outer, rest, argument);
    let Some(switch) = argument.rule.with else {
        return verdict;
    };
    let switch = evaluation.argument(&resource, switch);
    match switch.as_bool() {
        Some(true) => verdict,
        None if !switch.is_null() => verdict.min(ArgumentVerdict::Unknown),
        Some(false) | None => ArgumentVerdict::Harmless,
    }
}

/// Judges the value at `path` within a nested block or a list of them, returning the worst verdict.
fn judge_blocks(blocks: &Value, path: &str, argument: UnreadArgument) -> ArgumentVerdict {
    if path.is_empty() {
        return judge_value(blocks, argument);
    }
    let (name, rest) = split_path(path);
    match (&blocks.data, blocks.get(name)) {
        (ValueData::Null(_), _) => ArgumentVerdict::Harmless,
        (ValueData::Tuple(all) | ValueData::List(_, all) | ValueData::Set(_, all), _) => {
            let verdicts = all.iter().map(|block| judge_blocks(block, path, argument));
            verdicts.max().unwrap_or(ArgumentVerdict::Harmless)
        }
        (_, KeyLookup::Entry(entry)) => judge_blocks(&entry.value, rest, argument),
        (_, KeyLookup::Absent) => judge_blocks(&Value::null(Type::Unknown), rest, argument),
        (_, KeyLookup::Unknown) => ArgumentVerdict::Unknown,
    }
}

fn judge_value(value: &Value, argument: UnreadArgument) -> ArgumentVerdict {
    let is_harmful = if is_unset(value) {
        argument.rule.omitted
    } else if !value.is_known() {
        return ArgumentVerdict::Unknown;
    } else {
        let text = value.to_nonsensitive().to_visible_text();
        text.is_none_or(|text| !argument.is_imported(&text))
    };
    if is_harmful {
        ArgumentVerdict::Harmful
    } else {
        ArgumentVerdict::Harmless
    }
}

/// Whether a value is effectively unset. Providers treat an empty string, list or map as null.
fn is_unset(value: &Value) -> bool {
    match &value.data {
        ValueData::Text(text) => text.is_empty(),
        ValueData::Bool(_) | ValueData::Number(_) => false,
        ValueData::Unknown(_) | ValueData::Partial(_) => false,
        _ => value.children().next().is_none(),
    }
}
