use super::*;
use crate::tables::load_all_rows;

#[test]
fn each_line_of_the_generated_tables_can_be_read() {
    for name in ImportEffects::generated_types() {
        assert!(ImportEffects::find(name).is_some(), "{name}");
    }
}

#[test]
fn each_key_and_each_type_that_holds_data_has_a_template_or_a_reason() {
    let rows = load_all_rows().filter(|(_, row)| row.holds_data || row.is_key);
    for (name, row) in rows {
        let mut rules = row.import.iter();
        assert!(
            rules.any(|it| it.id.is_some() || it.harm.is_some()),
            "{name}"
        );
    }
}
