//! Records what a generated change breaks by running real applies and plans, without involving
//! gantrycd-ls. A stack is broken (*harmed*) if its plan or apply fails, if it refers to an object
//! that another stack has destroyed, or if another stack ends up managing one of its objects.
//!
//! The edited stacks are applied in every possible order, so a recording stays valid when
//! gantrycd-ls recommends a different order. *Hidden* stacks simulate other repositories, which
//! gantrycd-ls can't see.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::case::{Case, is_hidden, stacks};
use super::runner::{Deployment, Documents, Operation, Programs, Runner, managed_attributes};

/// The services whose objects lose their data when they are recreated, even with the same ARN.
const SERVICES_WITH_DATA: [&str; 4] = ["s3", "logs", "dynamodb", "ecr"];

#[derive(Clone, Serialize, Deserialize)]
pub struct Recording {
    pub case: Case,
    /// The states before the change.
    pub states: Documents,
    /// The plans of the edited stacks before any of them is applied. Only AWS cases have them.
    pub plans: Documents,
    /// One outcome for each order in which the edited stacks can be applied.
    pub outcomes: Vec<Outcome>,
}

/// What broke when the edited stacks were applied in one order.
#[derive(Clone, Serialize, Deserialize)]
pub struct Outcome {
    pub order: Vec<String>,
    pub harms: Harms,
}

/// A description of what went wrong, keyed by the name of each broken stack.
pub type Harms = BTreeMap<String, String>;

/// Runs the cases with the real tools, and returns their recordings in the same order.
pub fn record(cases: &[Case]) -> Vec<Recording> {
    let mut recordings: Vec<Recording> = cases.iter().map(Recording::prepare).collect();
    let mut pending: Vec<&mut Recording> = recordings.iter_mut().collect();
    while let Some(first) = pending.first() {
        // Cases that need the same programs are recorded together.
        let programs = Programs::for_case(&first.case);
        let batch = pending.extract_if(.., |other| Programs::for_case(&other.case) == programs);
        // An apply rewrites the whole state after each resource, so a large batch only pays off
        // when there is a slow provider to start.
        let batch_size = match programs {
            Programs::Aws(_) => 220,
            Programs::Plain(_) | Programs::Terragrunt => 60,
        };
        record_batch(programs, batch.take(batch_size).collect());
    }
    recordings
}

impl Recording {
    /// Creates an empty recording, with an outcome for each apply order.
    fn prepare(case: &Case) -> Self {
        let orders = permutations(&case.edited_stacks()).into_iter();
        let outcomes = orders.map(|order| Outcome {
            order,
            harms: Harms::new(),
        });
        Self {
            case: case.clone(),
            states: Documents::new(),
            plans: Documents::new(),
            outcomes: outcomes.collect(),
        }
    }
}

fn permutations(stacks: &BTreeSet<&str>) -> Vec<Vec<String>> {
    if stacks.is_empty() {
        return vec![Vec::new()];
    }
    let mut orders = Vec::new();
    for first in stacks {
        for mut order in permutations(&(stacks - &BTreeSet::from([*first]))) {
            order.insert(0, (*first).to_owned());
            orders.push(order);
        }
    }
    orders
}

/// One case, applied in one particular order.
struct Trial<'a> {
    case: &'a Case,
    outcome: &'a mut Outcome,
    deployment: Deployment<'a>,
    /// Where to save the recording's states and plans. Only a case's first trial does this.
    documents: Option<(&'a mut Documents, &'a mut Documents)>,
}

/// Trials that advance in step, so that one command can plan or apply a stack for all of them.
struct Batch<'a> {
    runner: Runner,
    trials: Vec<Trial<'a>>,
}

fn record_batch(programs: Programs, recordings: Vec<&mut Recording>) {
    let mut trials = Vec::new();
    for recording in recordings {
        let mut documents = Some((&mut recording.states, &mut recording.plans));
        for outcome in &mut recording.outcomes {
            trials.push(Trial {
                case: &recording.case,
                outcome,
                deployment: Deployment::new(trials.len(), &recording.case.before),
                documents: documents.take(),
            });
        }
    }
    let runner = Runner::start(programs);
    let mut batch = Batch { runner, trials };
    let has_cloud = matches!(programs, Programs::Aws(_));
    batch.apply_old_files(has_cloud);
    if has_cloud {
        batch.save_plans();
    }
    batch.apply_change();
}

impl Batch<'_> {
    /// Runs an operation in the selected stacks of each trial.
    fn run(&mut self, operation: Operation, is_selected: impl Fn(&Trial, &str) -> bool) {
        let files = self.trials.iter().map(|trial| trial.deployment.files);
        for stack in files.flat_map(stacks).collect::<BTreeSet<&str>>() {
            let trials = self.trials.iter_mut().filter(|trial| {
                stacks(trial.deployment.files).contains(stack) && is_selected(trial, stack)
            });
            let deployments = trials.map(|trial| &mut trial.deployment).collect();
            self.runner.run(operation, stack, deployments);
        }
    }

    /// Applies the configuration from before the change, and then switches each trial to the edited
    /// files.
    fn apply_old_files(&mut self, has_cloud: bool) {
        // Without a cloud, an apply only produces state, so a case's trials can share one apply.
        self.run(Operation::Apply, |trial, _| {
            has_cloud || trial.documents.is_some()
        });
        // A case's trials are adjacent, so this holds the states from the current case's first
        // trial.
        let mut shared = Documents::new();
        for trial in &mut self.trials {
            let (case, deployment) = (trial.case, &mut trial.deployment);
            let errors = &deployment.errors;
            assert!(
                errors.is_empty(),
                "the unedited case fails: {errors:?}\n{case}"
            );
            if let Some((states, _)) = &mut trial.documents {
                shared.clone_from(&deployment.states);
                states.clone_from(&shared);
                states.retain(|stack, _| !is_hidden(stack));
            } else if !has_cloud {
                deployment.states.clone_from(&shared);
            }
            deployment.files = &case.after;
        }
    }

    fn save_plans(&mut self) {
        self.run(Operation::SavePlan, |trial, stack| {
            trial.documents.is_some() && trial.case.edited_stacks().contains(stack)
        });
        for trial in &mut self.trials {
            // A plan may fail because another stack has to be applied first, which isn't a
            // breakage.
            trial.deployment.errors.clear();
            if let Some((_, plans)) = &mut trial.documents {
                plans.clone_from(&trial.deployment.plans);
            }
        }
    }

    /// Applies the edited stacks in each trial's order, ending a trial as soon as something breaks.
    fn apply_change(&mut self) {
        let lengths = self.trials.iter().map(|trial| trial.outcome.order.len());
        for step in 0..lengths.max().unwrap() {
            self.run(Operation::Apply, |trial, stack| {
                (trial.outcome.order.get(step)).is_some_and(|next| next == stack)
            });
            self.end_harmed_trials(find_lost_objects);
        }
        // The stack that was applied last needs no plan, because nothing has changed since.
        self.run(Operation::Plan, |trial, stack| {
            !is_hidden(stack) && trial.outcome.order.last().unwrap() != stack
        });
        self.end_harmed_trials(find_shared_objects);
    }

    /// Stores each trial's broken stacks in its outcome, and drops the trials that have any.
    fn end_harmed_trials(&mut self, find_harms: fn(&Deployment) -> Harms) {
        self.trials.retain_mut(|trial| {
            // A failed apply may not have finished its deletions, so only its errors are reliable.
            trial.outcome.harms = if trial.deployment.errors.is_empty() {
                find_harms(&trial.deployment)
            } else {
                trial.deployment.errors.clone()
            };
            trial.outcome.harms.is_empty()
        });
    }
}

/// Returns the stack and attributes of each managed resource that gantrycd-ls can see.
fn objects<'a>(deployment: &'a Deployment) -> impl Iterator<Item = (&'a String, &'a Json)> {
    let states = deployment.states.iter();
    let states = states.filter(|(stack, _)| !is_hidden(stack));
    states.flat_map(|(stack, state)| managed_attributes(state).map(move |object| (stack, object)))
}

/// Finds the stacks whose state holds the ARN or ID of an object that another stack destroyed.
///
/// This includes objects that were recreated but lost their data.
fn find_lost_objects(deployment: &Deployment) -> Harms {
    let mut harms = Harms::new();
    for (owner, lost) in &deployment.destroyed {
        let Some(arn) = lost["arn"].as_str() else {
            continue;
        };
        let is_just_destroyed = deployment.last_applied == *owner;
        // An ARN starts with `arn:PARTITION:SERVICE`.
        let service = arn.split(':').nth(2);
        let holds_data = service.is_some_and(|service| SERVICES_WITH_DATA.contains(&service));
        // Whether an object with the same ARN in `stack` is a harmless replacement for the lost
        // one.
        let is_successor = |stack: &String| {
            if stack == owner {
                // The owner recreated the object. Losing its data only harms the stacks that use it
                // right after that apply, and any of those would have ended the trial by now.
                !(holds_data && is_just_destroyed)
            } else {
                // Right after the owner's apply, this can only be the lost object. Later, it is one
                // that the stack has created, which is only as good if there was no data.
                !holds_data && !is_just_destroyed
            }
        };
        if objects(deployment).any(|(stack, object)| object["arn"] == arn && is_successor(stack)) {
            continue;
        }
        // Every name that a case chooses contains the placeholder `@`, so any other ID came from
        // AWS.
        let generated_id = lost["id"].as_str().filter(|id| !id.contains('@'));
        for (stack, object) in objects(deployment).filter(|(stack, _)| *stack != owner) {
            let attributes = object.to_string();
            if attributes.contains(arn) || generated_id.is_some_and(|id| attributes.contains(id)) {
                harms.insert(stack.clone(), format!("{owner} has destroyed {arn}"));
            }
        }
    }
    harms
}

/// Finds the objects that two states manage. This is expected in the middle of a move, so it is
/// only checked after the last apply.
fn find_shared_objects(deployment: &Deployment) -> Harms {
    let mut owners: BTreeMap<&str, &String> = BTreeMap::new();
    let mut harms = Harms::new();
    for (stack, object) in objects(deployment) {
        if let Some(arn) = object["arn"].as_str()
            && let Some(owner) = owners.insert(arn, stack)
            && owner != stack
        {
            harms.insert(owner.clone(), format!("{stack} also manages {arn}"));
        }
    }
    harms
}
