//! The behavior of hashicorp/aws in an apply.

use crate::identity::behavior::{PlacementLookup, PlacementSource};
use crate::identity::{
    ArgumentLookup, DataSourceType, IdSource, Mode, OnConflict, Placement, PlacementPart,
    ProviderBehavior, RecordedNames, RowAttributes, StateRow,
};

use super::arn::Arn;
use super::data_sources::DATA_SOURCES;
use super::names::{ArnTemplate, TypeNames};
use super::terraform_identity::REGION;
use super::{id_source, placement};

/// Arguments that can put an object into another account than that of its provider.
const ACCOUNT_ARGUMENTS: [&str; 3] = ["account_id", "catalog_id", "domain_owner"];

/// The provider only forgets the objects of these types.
const PERMANENT_TYPES: [&str; 4] = [
    "aws_default_network_acl",
    "aws_default_route_table",
    "aws_default_security_group",
    "aws_default_vpc_dhcp_options",
];

/// The provider deletes these objects only with `force_destroy`, which is not read from a state.
const USUALLY_PERMANENT_TYPES: [&str; 2] = ["aws_default_subnet", "aws_default_vpc"];

pub(super) struct AwsBehavior;

impl ProviderBehavior for AwsBehavior {
    fn predicts_id(&self, resource_type: &str) -> bool {
        predictable_arn(resource_type).is_some()
    }

    fn predict_id(
        &self,
        resource_type: &str,
        arguments: ArgumentLookup,
        placement: PlacementLookup,
    ) -> Option<RowAttributes> {
        let form = predictable_arn(resource_type)?;
        let name = form.name(arguments)?;
        let region = match arguments(REGION) {
            _ if !form.has_region => "".into(),
            region if region.is_null() => placement(PlacementPart::Region)?,
            region => region.to_visible_text()?,
        };
        let account = if form.has_account {
            placement(PlacementPart::Account)?
        } else {
            "".into()
        };
        let mut accounts = ACCOUNT_ARGUMENTS.into_iter().map(arguments);
        if accounts
            .any(|named| !named.is_null() && named.to_visible_text().as_ref() != Some(&account))
        {
            return None;
        }
        let partition = placement(PlacementPart::Partition);
        let (partition, service) = (partition.as_deref().unwrap_or("aws"), form.service);
        Some(RowAttributes::with_id(
            id_source(resource_type, Mode::Managed),
            |attribute| match attribute {
                "arn" => {
                    Some(format!("arn:{partition}:{service}:{region}:{account}:{name}").into())
                }
                // An ARN is predicted only for the catalog of its own account.
                "catalog_id" => Some((*account).into()),
                _ => None,
            },
            None,
        ))
    }

    fn on_conflict(&self, resource_type: &str, arguments: ArgumentLookup) -> Option<OnConflict> {
        let names = TypeNames::find(resource_type)?;
        match names.adopts_with.map(arguments) {
            Some(flag) if !flag.is_null() && flag.as_bool()? => Some(OnConflict::Adopts),
            _ => names.on_conflict,
        }
    }

    fn recorded_names<'a>(&self, row: &'a StateRow) -> RecordedNames<'a> {
        find_recorded_names(row).unwrap_or_default()
    }

    fn renames(&self, resource_type: &str, argument: &str) -> bool {
        TypeNames::find(resource_type).is_some_and(|it| it.renames.contains(&argument))
    }

    fn survives_destroy(&self, row: &StateRow) -> Option<bool> {
        let resource_type = &*row.address.resource_type;
        (!USUALLY_PERMANENT_TYPES.contains(&resource_type))
            .then(|| row.attributes.survives_destroy || PERMANENT_TYPES.contains(&resource_type))
    }

    fn used_arguments(&self, resource_type: &str) -> Vec<&'static str> {
        let Some(names) = TypeNames::find(resource_type) else {
            return Vec::new();
        };
        let own = names.arguments().chain(names.adopts_with);
        own.chain([REGION]).chain(ACCOUNT_ARGUMENTS).collect()
    }

    fn attribute_of_key<'a>(&self, resource_type: &str, key: &'a str) -> &'a str {
        match (resource_type, key) {
            ("aws_organizations_delegated_administrator", "delegated_account_id")
            | ("aws_securityhub_member", "member_account_id") => "account_id",
            ("aws_osis_pipeline", "name") => "pipeline_name",
            _ => key,
        }
    }

    fn noun(&self, resource_type: &str) -> Option<&'static str> {
        TypeNames::find(resource_type)?.noun
    }

    fn configured_placement(&self, block: ArgumentLookup) -> Placement {
        placement::read_block(block)
    }

    fn find_other_placement(&self, row: &StateRow, placement: &Placement) -> Option<PlacementPart> {
        placement::find_other_part(row, placement)
    }

    fn recorded_placement<'a>(&self, row: &'a StateRow, part: PlacementPart) -> Option<&'a str> {
        placement::read_row(row, part)
    }

    fn placement_argument(&self, part: PlacementPart) -> Option<&'static str> {
        (part == PlacementPart::Region).then_some(REGION)
    }

    fn placement_source(&self, data_type: &str) -> Option<&'static PlacementSource> {
        placement::find_source(data_type)
    }

    fn data_source(&self, resource_type: &str) -> Option<&'static DataSourceType> {
        DATA_SOURCES.get(resource_type)
    }

    fn lookup_argument(&self) -> Option<&'static str> {
        Some("arn")
    }

    /// Some data sources accept a short form and record the whole ARN: a secret without its suffix,
    /// or an image with `x.x.x` for the latest version.
    fn names_other_object(&self, argument: &str, recorded: &str) -> bool {
        let is_abbreviated = recorded.starts_with(argument) || argument.contains("x.x");
        !is_abbreviated && Arn::parse(argument).is_ok()
    }
}

/// The form of the ARN of a type, if the arguments decide it and it is always the id.
fn predictable_arn(resource_type: &str) -> Option<&'static ArnTemplate> {
    let form = TypeNames::find(resource_type)?.arn.as_ref()?;
    let is_id = matches!(
        id_source(resource_type, Mode::Managed),
        IdSource::Attributes(_)
    );
    (is_id && !form.has_generated_part()).then_some(form)
}

fn find_recorded_names(row: &StateRow) -> Option<RecordedNames<'_>> {
    let (resource_type, attributes) = (&row.address.resource_type, &row.attributes);
    let names = TypeNames::find(resource_type)?;
    if let Some(identity) = &attributes.terraform_identity {
        return Some(names.names_in_identity(identity));
    }
    let form = names.arn.as_ref()?;
    let arn = match &attributes.arn {
        Some(arn) => arn,
        None => attributes.text(IdSource::for_row(row).name())?,
    };
    let mut recorded = form.names_in(&Arn::split(arn)?)?;
    recorded.retain(|name| !names.uncompared.contains(&name.argument));
    Some(recorded)
}
