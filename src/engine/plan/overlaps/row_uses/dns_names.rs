//! Predicts a new DNS record's fully qualified name by appending the zone's domain, as the provider
//! does.
//!
//! ```hcl
//! # In the state, the zone is named "shop.example".
//! resource "aws_route53_record" "www" {
//!   zone_id = aws_route53_zone.main.zone_id
//!   name    = "www"
//!   type    = "A"
//! }
//! ```
//!
//! This lets us detect a conflict with a record that another stack spells out as
//! `www.shop.example`.

use gantrycd_identity::overlap::OverlapType;
use gantrycd_identity::{ResourceType, StateRow};

use super::RowReader;

impl RowReader<'_, '_> {
    /// Predicts a DNS record's computed `fqdn` attribute. Returns `None` for any other path, if no
    /// state contains the zone, or if `name` doesn't need the domain appended.
    pub(super) fn predict_host(&self, path: &str) -> Option<String> {
        if path != "fqdn" || !ResourceType::find(&self.row.address.resource_type).is_dns_record {
            return None;
        }
        let zone = self.new_argument("zone_id").pop()??;
        let name = self.new_argument("name").pop()??.to_lowercase();
        let name = name.trim_end_matches('.');
        let mut states = self.stack.readable_states.iter();
        let domain =
            states.find_map(|(_, it)| it.find_in_named_rows(|row| read_domain(row, &zone)));
        let domain = domain.or_else(|| {
            self.stack
                .records()
                .find_map(|it| read_domain(&it.row, &zone))
        })?;
        if name.is_empty() || name.ends_with(&domain) {
            // The key can be built from `name` as it is.
            return None;
        }
        Some(format!("{name}.{domain}"))
    }
}

fn read_domain(row: &StateRow, zone: &str) -> Option<String> {
    let read = |name| OverlapType::recorded_reference(&row.attributes, name);
    if read("id")? != zone || read("zone_id")? != zone {
        return None;
    }
    Some(read("name")?.trim_end_matches('.').to_lowercase())
}
