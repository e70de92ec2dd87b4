environments:
  prune: true
  items:
    - name: production
      wait_timer: 15 # minutes
      reviewers: [{ team: platform }, { user: 'it''s' }]
      deployment_branch_policy: { branches: [main], tags: ["v*"] }
      variables: &shared
        - { name: REALM, value: "l\u00efve é" }
    - { name: staging, variables: *shared }
variables:
  - name: TEXT
    value: >-
      folded
      text
