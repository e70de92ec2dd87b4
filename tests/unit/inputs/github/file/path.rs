//! Tests for `Provenance`, which maps a setting's logical path in the parsed GitHub settings to the
//! path where it is written in the file. The two differ if a list is nested under `items`, or if
//! invalid entries were skipped.

use gantrycd_inputs::github::file::SettingPath;
use gantrycd_inputs::internals::Provenance;

#[test]
fn parsed_github_setting_is_mapped_back_to_its_original_position_in_the_file() {
    let path = |text: &str| SettingPath::new(text);
    let mut provenance = Provenance::default();
    // Each call gives a logical path, and then the path where it is written.
    provenance.record(&path("environments.1"), &path("environments.items.2"));
    provenance.record(
        &path("environments.1.variables.0"),
        &path("environments.items.2.variables.5"),
    );
    for (logical, written) in [
        ("environments.1", "environments.items.2"),
        ("environments.1.name", "environments.items.2.name"),
        (
            "environments.1.variables.0.name",
            "environments.items.2.variables.5.name",
        ),
        (
            "environments.1.variables.1",
            "environments.items.2.variables.1",
        ),
        // No recorded prefix matches these, because `1` isn't a prefix of the index `10`.
        ("environments.10.name", "environments.10.name"),
        ("variables.1", "variables.1"),
    ] {
        let resolved = provenance.resolve(&path(logical));
        assert_eq!(resolved.to_string(), written, "{logical}");
    }
    // Forgetting a path also forgets everything below it.
    provenance.forget(&path("environments.1"));
    assert!(provenance.written.is_empty());
}
