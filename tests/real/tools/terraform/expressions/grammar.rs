//! Generates random HCL expressions, for comparing our evaluator with `terraform console`. They
//! refer to the variables and locals in `main.tf.txt`.

use gantrycd_support::random::Random;

/// How deeply operations are nested.
const MAX_DEPTH: usize = 3;

/// The type that an expression is meant to have. Some deliberately get a different one, to exercise
/// conversions and errors.
#[derive(Clone, Copy)]
enum Kind {
    Text,
    Number,
    Bool,
    List,
    Map,
}

struct Grammar {
    random: Random,
    /// A reference to an unknown value, which is sometimes used instead of a subexpression.
    unknown: Option<&'static str>,
}

/// Generates `count` distinct expressions.
pub fn expressions(seed: u64, count: usize) -> Vec<String> {
    generate_distinct(seed, count, None)
}

/// Generates `count` distinct expressions that all refer to the unknown variable `var.unset`.
pub fn with_unknown(seed: u64, count: usize) -> Vec<String> {
    generate_distinct(seed, count, Some("var.unset"))
}

fn generate_distinct(seed: u64, count: usize, unknown: Option<&'static str>) -> Vec<String> {
    let mut grammar = Grammar {
        random: Random(seed),
        unknown,
    };
    let mut all = Vec::new();
    while all.len() < count {
        let kind = grammar.kind();
        let expression = grammar.generate(kind, MAX_DEPTH);
        let has_required_reference = unknown.is_none_or(|it| expression.contains(it));
        // Skip trivial expressions, and those too long to read in a failure.
        let has_useful_length = (9..400).contains(&expression.len());
        if has_required_reference && has_useful_length && !all.contains(&expression) {
            all.push(expression);
        }
    }
    all
}

impl Grammar {
    /// Picks a random type.
    fn kind(&mut self) -> Kind {
        [Kind::Text, Kind::Number, Kind::Bool, Kind::List, Kind::Map][self.random.below(5)]
    }

    /// Generates an expression that is nested at most `depth` levels deep.
    fn generate(&mut self, kind: Kind, depth: usize) -> String {
        // One time in eight, use the unknown reference if there is one.
        if let Some(unknown) = self.unknown
            && self.random.below(8) == 0
        {
            return unknown.into();
        }
        // Occasionally use a random type instead of the requested one.
        let kind = if self.random.below(25) == 0 {
            self.kind()
        } else {
            kind
        };
        if depth == 0 {
            return self.leaf(kind);
        }
        match kind {
            Kind::Text => self.text(depth - 1),
            Kind::Number => self.number(depth - 1),
            Kind::Bool => self.bool(depth - 1),
            Kind::List => self.list(depth - 1),
            Kind::Map => self.map(depth - 1),
        }
    }

    /// Picks a literal or a reference. A few are of another type on purpose, such as `"4"` for a
    /// number, which Terraform converts.
    fn leaf(&mut self, kind: Kind) -> String {
        let leaf = match kind {
            Kind::Text => self.random.pick(&[
                "\"a\"",
                "\"\"",
                "\"7\"",
                "\"b-c\"",
                "\"é\"",
                "\"true\"",
                "var.realm",
                "local.tags.Name",
                "local.list[1]",
                "null",
                "\"Web App\"",
                "local.users[0].role",
            ]),
            Kind::Number => self.random.pick(&[
                "0",
                "1",
                "2",
                "3.5",
                "\"4\"",
                "-1",
                "10",
                "local.tags.count",
                "1e3",
                "0.5",
            ]),
            Kind::Bool => self
                .random
                .pick(&["true", "false", "\"true\"", "\"false\""]),
            Kind::List => self.random.pick(&[
                "[]",
                r#"["a", "b"]"#,
                "[1, 2]",
                "local.list",
                r#"["x", 1]"#,
                "[null]",
                r#"tolist(["c"])"#,
                r#"toset(["b", "a"])"#,
                r#"[["a"], ["b"]]"#,
            ]),
            Kind::Map => self.random.pick(&[
                "{}",
                "{a = 1}",
                r#"{a = "x", b = "y"}"#,
                "local.tags",
                r#"tomap({b = "z"})"#,
                "{c = null}",
                "{a = {b = 1}}",
                "local.nested",
            ]),
        };
        leaf.into()
    }

    /// Generates an expression of a random type.
    fn any(&mut self, depth: usize) -> String {
        let kind = self.kind();
        self.generate(kind, depth)
    }

    /// Generates a random operation that yields a string, with operands nested at most `depth`
    /// levels deep. The methods below do the same for the other types.
    fn text(&mut self, depth: usize) -> String {
        let text = |it: &mut Self| it.generate(Kind::Text, depth);
        match self.random.below(20) {
            0 => format!("upper({})", text(self)),
            1 => format!("\"${{{}}}-${{{}}}\"", text(self), text(self)),
            2 => format!(
                "\"%{{if {}}}${{{}}}%{{else}}no%{{endif}}\"",
                self.generate(Kind::Bool, depth),
                text(self)
            ),
            3 => format!(r#"join(",", {})"#, self.generate(Kind::List, depth)),
            4 => format!(
                "({} ? {} : {})",
                self.generate(Kind::Bool, depth),
                text(self),
                self.any(depth)
            ),
            5 => format!("coalesce({}, {})", text(self), text(self)),
            6 => format!(
                "lookup({}, {}, {})",
                self.generate(Kind::Map, depth),
                text(self),
                text(self)
            ),
            7 => format!("try({}, {})", self.any(depth), text(self)),
            8 => format!(r#"format("%s/%v", {}, {})"#, text(self), self.any(depth)),
            9 => format!(r#"replace({}, "a", {})"#, text(self), text(self)),
            10 => format!(
                "element({}, {})",
                self.generate(Kind::List, depth),
                self.generate(Kind::Number, depth)
            ),
            11 => format!("{}[{}]", self.generate(Kind::Map, depth), text(self)),
            12 => format!("({}).a", self.generate(Kind::Map, depth)),
            13 => format!("tostring({})", self.any(depth)),
            14 => format!("trimprefix({}, {})", text(self), text(self)),
            15 => format!(
                "substr({}, 0, {})",
                text(self),
                self.generate(Kind::Number, depth)
            ),
            16 => format!("jsonencode({})", self.any(depth)),
            17 => format!(
                "\"%{{for x in {}}}<${{x}}>%{{endfor}}\"",
                self.generate(Kind::List, depth)
            ),
            18 => format!("title(lower({}))", text(self)),
            _ => format!(
                "{}[{}]",
                self.generate(Kind::List, depth),
                self.generate(Kind::Number, depth)
            ),
        }
    }

    fn number(&mut self, depth: usize) -> String {
        let number = |it: &mut Self| it.generate(Kind::Number, depth);
        match self.random.below(9) {
            0 | 1 => {
                let operator = self.random.pick(&["+", "-", "*", "/", "%"]);
                format!("({} {operator} {})", number(self), number(self))
            }
            2 => format!("length({})", self.any(depth)),
            3 => format!("max({}, {})", number(self), number(self)),
            4 => format!("-{}", number(self)),
            5 => format!(
                "({} ? {} : {})",
                self.generate(Kind::Bool, depth),
                number(self),
                self.any(depth)
            ),
            6 => format!("sum({})", self.generate(Kind::List, depth)),
            7 => format!("floor({})", number(self)),
            _ => format!("tonumber({})", self.generate(Kind::Text, depth)),
        }
    }

    fn bool(&mut self, depth: usize) -> String {
        let boolean = |it: &mut Self| it.generate(Kind::Bool, depth);
        match self.random.below(10) {
            0 => format!("({} == {})", self.any(depth), self.any(depth)),
            1 => {
                let kind = self.kind();
                format!(
                    "({} != {})",
                    self.generate(kind, depth),
                    self.generate(kind, depth)
                )
            }
            2 => {
                let operator = self.random.pick(&["<", ">", "<=", ">="]);
                format!(
                    "({} {operator} {})",
                    self.generate(Kind::Number, depth),
                    self.generate(Kind::Number, depth)
                )
            }
            3 => format!("({} && {})", boolean(self), boolean(self)),
            4 => format!("({} || {})", boolean(self), boolean(self)),
            5 => format!("!{}", boolean(self)),
            6 => format!("can({})", self.any(depth)),
            7 => format!(
                "contains({}, {})",
                self.generate(Kind::List, depth),
                self.any(depth)
            ),
            8 => format!(
                "startswith({}, {})",
                self.generate(Kind::Text, depth),
                self.generate(Kind::Text, depth)
            ),
            _ => format!("alltrue([{}, {}])", boolean(self), boolean(self)),
        }
    }

    fn list(&mut self, depth: usize) -> String {
        let list = |it: &mut Self| it.generate(Kind::List, depth);
        match self.random.below(22) {
            0 | 1 => format!("[{}, {}]", self.any(depth), self.any(depth)),
            2 => format!(
                "[for x in {} : {}]",
                list(self),
                self.random
                    .pick(&["x", "\"${x}!\"", "[x]", "upper(x)", r#"x == "a""#])
            ),
            3 => format!(
                "[for x in {} : x if x != {}]",
                list(self),
                self.generate(Kind::Text, depth)
            ),
            4 => format!(
                "[for k, v in {} : {}]",
                self.generate(Kind::Map, depth),
                self.random.pick(&["k", "v", "{(k) = v}"])
            ),
            5 => format!("concat({}, {})", list(self), list(self)),
            6 => format!("flatten([{}, {}])", list(self), list(self)),
            7 => format!("distinct({})", list(self)),
            8 => format!("keys({})", self.generate(Kind::Map, depth)),
            9 => format!("values({})", self.generate(Kind::Map, depth)),
            10 => format!("{}[*]", self.any(depth)),
            11 => format!("tolist({})", list(self)),
            12 => format!("toset({})", list(self)),
            13 => format!("compact({})", list(self)),
            14 => format!(
                "({} ? {} : {})",
                self.generate(Kind::Bool, depth),
                list(self),
                list(self)
            ),
            15 => format!("sort({})", list(self)),
            16 => format!("reverse({})", list(self)),
            17 => format!(
                "slice({}, 0, {})",
                list(self),
                self.generate(Kind::Number, depth)
            ),
            18 => format!("setunion({}, {})", list(self), list(self)),
            19 => format!(
                "split({}, {})",
                self.generate(Kind::Text, depth),
                self.generate(Kind::Text, depth)
            ),
            20 => format!("setproduct({}, {})", list(self), list(self)),
            _ => format!(
                "[{{a = {}}}, {{a = {}}}][*].a",
                self.any(depth),
                self.any(depth)
            ),
        }
    }

    fn map(&mut self, depth: usize) -> String {
        let map = |it: &mut Self| it.generate(Kind::Map, depth);
        match self.random.below(13) {
            0 | 1 => format!("{{a = {}, b = {}}}", self.any(depth), self.any(depth)),
            2 => format!(
                "{{({}) = {}, z = 1}}",
                self.generate(Kind::Text, depth),
                self.any(depth)
            ),
            3 | 4 => format!("merge({}, {})", map(self), map(self)),
            5 => format!(
                "{{for x in {} : x => {}}}",
                self.generate(Kind::List, depth),
                self.random.pick(&["x", "1", "\"${x}\""])
            ),
            6 => format!(
                "{{for k, v in {} : upper(k) => v if {}}}",
                map(self),
                self.random.pick(&["v != null", r#"k != "a""#, "true"])
            ),
            7 => format!(
                "{{for x in {} : length(x) => x...}}",
                self.generate(Kind::List, depth)
            ),
            8 => format!("tomap({})", map(self)),
            9 => format!(
                "zipmap({}, {})",
                self.generate(Kind::List, depth),
                self.generate(Kind::List, depth)
            ),
            10 => format!(
                "({} ? {} : {})",
                self.generate(Kind::Bool, depth),
                map(self),
                map(self)
            ),
            11 => format!("jsondecode(jsonencode({}))", map(self)),
            _ => format!("try({}, {})", self.any(depth), map(self)),
        }
    }
}
