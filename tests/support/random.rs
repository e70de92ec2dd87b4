//! Generates pseudorandom numbers that are the same on every machine, so that a randomized test can
//! be reproduced from its seed.

/// A SplitMix64 generator. Construct it with a seed, as in `Random(1)`.
pub struct Random(pub u64);

impl Random {
    pub fn number(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// Returns a number in `0..bound`.
    pub fn below(&mut self, bound: usize) -> usize {
        (self.number() % bound as u64) as usize
    }

    pub fn pick<'a>(&mut self, items: &[&'a str]) -> &'a str {
        items[self.below(items.len())]
    }

    /// Picks from `(item, weight)` pairs, with a probability proportional to the weight. Returns
    /// `None` if the weights add up to 0.
    pub fn pick_weighted<T: Copy>(&mut self, items: impl Iterator<Item = (T, usize)>) -> Option<T> {
        let repeated = items.flat_map(|(item, weight)| std::iter::repeat_n(item, weight));
        let repeated: Vec<T> = repeated.collect();
        if repeated.is_empty() {
            return None;
        }
        Some(repeated[self.below(repeated.len())])
    }
}
