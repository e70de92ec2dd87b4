mod key;
mod page;
mod rule_id;
