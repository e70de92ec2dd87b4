%YAML 1.2
---
base: &base { a: 0x1f, b: ~, ? [c] : !!str 1.0 }
merged:
  <<: *base
  text: |+
    é

...
---
- second
