//! Measures the size and nesting depth of a JSON document without parsing it.
//!
//! A parsed tree takes many times the memory of its source, so `.tf.json` files and `jsondecode`
//! arguments are checked against the limits with this cheap scan first.

/// The size of a JSON document. For invalid JSON, this is only an estimate.
#[derive(Default, PartialEq, Debug)]
pub(crate) struct JsonSize {
    /// The number of values, including nested ones. An empty array or object is counted twice.
    pub values: usize,
    /// The offset of the first bracket that exceeds the maximum depth.
    pub too_deep_at: Option<usize>,
}

impl JsonSize {
    pub(crate) fn measure(text: &str, max_depth: usize) -> Self {
        let mut size = Self {
            values: 1,
            too_deep_at: None,
        };
        let mut depth = 0_usize;
        let mut is_in_string = false;
        let mut bytes = text.bytes().enumerate();
        while let Some((at, byte)) = bytes.next() {
            match byte {
                b'"' => is_in_string = !is_in_string,
                b'\\' => _ = bytes.next(),
                _ if is_in_string => {}
                b',' => size.values += 1,
                b'[' | b'{' => {
                    size.values += 1;
                    depth += 1;
                    if depth > max_depth {
                        size.too_deep_at.get_or_insert(at);
                    }
                }
                b']' | b'}' => depth = depth.saturating_sub(1),
                _ => {}
            }
        }
        size
    }
}

#[cfg(test)]
mod tests {
    use super::JsonSize;

    #[test]
    fn brackets_and_commas_in_strings_do_not_count() {
        let measure = |max_depth| JsonSize::measure(r#"{"a": [1, "[,\"[", [2]]}"#, max_depth);
        assert_eq!((measure(3).values, measure(3).too_deep_at), (6, None));
        assert_eq!(measure(2).too_deep_at, Some(19));
    }
}
