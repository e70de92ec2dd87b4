//! Predicts the ARN of a new object, and finds recorded objects whose ARN no longer fits their block.

use crate::identity::{Address, Arn, IdSource, Mode, RowAttributes, StateRow};
use crate::plan::arn_form::{ArnForm, OnConflict};
use crate::plan::evaluation::{BlockInstance, Evaluation};
use crate::plan::outcome::PlanReason;

use super::Planner;

/// Arguments that can put an object into another account than that of its provider.
const ACCOUNT_ARGUMENTS: [&str; 3] = ["account_id", "catalog_id", "domain_owner"];

impl Planner<'_> {
    /// The attributes with the ARN of a new object at an address, if that ARN is certain.
    pub(super) fn predict_attributes(&self, address: &Address) -> Option<RowAttributes> {
        let arn = self.new_arn(address)?;
        let attribute = |name: &str| match name {
            "arn" => Some(arn.as_str().into()),
            // An ARN is predicted only for the catalog of its own account.
            "catalog_id" => Some(Arn::parse(&arn).ok()?.account.into()),
            _ => None,
        };
        let source = IdSource::for_type(&address.resource_type, address.mode);
        Some(RowAttributes::with_id(source, attribute, None))
    }

    fn new_arn(&self, address: &Address) -> Option<String> {
        let form = ArnForm::find(&address.resource_type)
            .filter(|_| self.stack.completeness.is_deployed())?;
        let predict = |evaluation: &Evaluation| {
            predict_arn(evaluation, form, &evaluation.resource_at(address)?)
        };
        let arn = predict(self.evaluation)?;
        let needs_no_default =
            || self.is_declared(address) && predict(self.without_defaults).as_ref() == Some(&arn);
        (needs_no_default() || !self.overrides_defaults()).then_some(arn)
    }

    /// Whether the stack seems to override the defaults of its variables. It does if its inputs are
    /// partial, or if its recorded ARNs contradict the defaults.
    pub(super) fn overrides_defaults(&self) -> bool {
        let contradicts_defaults = |row: &StateRow| {
            let change = |evaluation: &Evaluation| {
                arn_change(evaluation, row, || evaluation.resource_at(&row.address))
            };
            change(self.evaluation).is_some() && change(self.without_defaults).is_none()
        };
        let is_contradicted = || self.stack.records().any(|it| contradicts_defaults(&it.row));
        self.stack.completeness.inputs.is_partial()
            || self.stack.state.is_some()
                && *self.are_defaults_contradicted.get_or_init(is_contradicted)
    }

    /// The result of the apply if the new object at an address already exists. `None` if the result
    /// is unknown, or if the stack imports the object.
    pub(super) fn on_conflict(&self, address: &Address) -> Option<OnConflict> {
        let on_conflict = ArnForm::find(&address.resource_type)?.on_conflict?;
        if self.is_imported(address) {
            return None;
        }
        if address.resource_type == "aws_ssm_parameter" {
            let parameter = self.evaluation.resource_at(address)?;
            let overwrite = self.evaluation.argument(&parameter, "overwrite");
            if !overwrite.is_null() && overwrite.as_bool()? {
                return Some(OnConflict::Adopts);
            }
        }
        Some(on_conflict)
    }
}

fn predict_arn(
    evaluation: &Evaluation,
    form: &ArnForm,
    resource: &BlockInstance,
) -> Option<String> {
    let argument = |name: &str| evaluation.argument(resource, name);
    let name = form.arn.name(argument)?;
    let provider = evaluation
        .aws_provider(resource)
        .filter(|it| !it.has_endpoints)?;
    let region = match argument("region") {
        _ if !form.arn.has_region => "".into(),
        region if region.is_null() => provider.region.clone()?,
        region => region.to_visible_text()?,
    };
    let account = if form.arn.has_account {
        evaluation.aws_account(&provider)?
    } else {
        "".into()
    };
    let mut accounts = ACCOUNT_ARGUMENTS.into_iter().map(argument);
    if accounts.any(|named| !named.is_null() && named.to_visible_text().as_ref() != Some(&account))
    {
        return None;
    }
    let partition = evaluation.aws_partition(&provider).unwrap_or("aws");
    let service = form.arn.service;
    Some(format!(
        "arn:{partition}:{service}:{region}:{account}:{name}"
    ))
}

/// Why a row will not keep its ARN. `None` if no change is certain.
pub(super) fn arn_change<'a>(
    evaluation: &Evaluation,
    row: &StateRow,
    resource: impl FnOnce() -> Option<BlockInstance<'a>>,
) -> Option<PlanReason> {
    let form =
        ArnForm::find(&row.address.resource_type).filter(|_| row.address.mode == Mode::Managed)?;
    let recorded = row.attributes.arn.as_ref()?;
    let arn = Arn::split(recorded)?;
    let resource = resource()?;
    let provider = evaluation.aws_provider(&resource)?;
    let differs = |recorded: &str, configured: Option<&str>| {
        !recorded.is_empty() && configured.is_some_and(|configured| configured != recorded)
    };
    let region = evaluation.argument(&resource, "region");
    let name = form.arn.name(|name| evaluation.argument(&resource, name));
    let is_applied = |is_argument: &dyn Fn(&str) -> bool| {
        !resource
            .block
            .may_ignore_changes(&|name, _| is_argument(name))
    };
    let reason = if differs(arn.account, provider.named_account.as_deref())
        || differs(arn.partition, provider.partition)
        || region.is_null() && differs(arn.region, provider.region.as_deref())
    {
        PlanReason::OtherRegionOrAccount
    } else if differs(arn.region, region.as_text()) && is_applied(&|name| name == "region") {
        PlanReason::Replaced
    } else if is_same_name(&arn, &name?) || !is_applied(&|name| form.arn.has_argument(name)) {
        return None;
    } else if form.renames {
        PlanReason::Renamed
    } else {
        PlanReason::Replaced
    };
    form.arn
        .matches(&Arn::parse(recorded).ok()?)
        .then_some(reason)
}

fn is_same_name(arn: &Arn, name: &str) -> bool {
    match arn.service {
        // These services store names in lower case.
        "elasticache" | "glue" | "memorydb" | "rds" | "redshift" => {
            arn.resource.eq_ignore_ascii_case(name)
        }
        _ => arn.resource == name,
    }
}
