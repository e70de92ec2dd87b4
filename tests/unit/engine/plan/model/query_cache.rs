//! Tests for `QueryCache`, which memoizes one value per result type.

use gantrycd_plan::QueryCache;

#[test]
fn cache_computes_one_value_per_type_even_in_nested_calls() {
    let query_cache = QueryCache::default();
    assert_eq!(query_cache.get::<u32>(), None);
    // Computing the `String` also computes and caches the `u32`.
    let outer = query_cache.get_or_init(|| query_cache.get_or_init(|| 7_u32).to_string());
    assert_eq!(outer, "7");
    // The cached value wins over a new computation.
    assert_eq!(query_cache.get_or_init(|| 8_u32), &7);
    assert_eq!(query_cache.get::<u32>(), Some(&7));
}
