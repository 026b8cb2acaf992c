version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule: {interval: monthly}
    groups:
      go: {patterns: ["*"]}
    ignore:
      # Upgrade these together and by hand: cluster/DESIGN.md lists workarounds that depend on Raft's internals.
      - dependency-name: github.com/hashicorp/raft
      - dependency-name: github.com/hashicorp/raft-boltdb/v2
  - package-ecosystem: gomod
    directories: [/scripts/tools, /scripts/tools/manifests]
    schedule: {interval: monthly}
    allow:
      - dependency-type: all # go.mod marks the modules of tools as indirect, which Dependabot skips by default
    groups:
      tools: {patterns: ["*"]}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
    groups:
      actions: {patterns: ["*"]}
