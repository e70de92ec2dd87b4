use gantrycd_plan::Answers;

#[test]
fn each_type_is_computed_once_and_may_need_another() {
    let answers = Answers::default();
    assert_eq!(answers.get::<u32>(), None);
    let outer = answers.get_or_init(|| answers.get_or_init(|| 7_u32).to_string());
    assert_eq!(outer, "7");
    assert_eq!(answers.get_or_init(|| 8_u32), &7);
    assert_eq!(answers.get::<u32>(), Some(&7));
}
