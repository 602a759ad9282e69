version: 2

updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # Gives the registry time to remove a compromised version. Security updates do not wait.
    cooldown:
      default-days: 7
    commit-message:
      prefix: build
    # A dependency joins the first group that matches. See "Updating dependencies" in CONTRIBUTING.md.
    groups:
      storage:
        patterns: [lmdb, "msgpackr*"]
      sockets:
        patterns: ["socket.io*", "engine.io*", ws]
      runtime:
        dependency-type: production
        update-types: [minor, patch]
      development:
        dependency-type: development
        update-types: [minor, patch]
    ignore:
      # The types must be those of the Node.js in `engines`.
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    commit-message:
      prefix: ci
    groups:
      actions:
        patterns: ["*"]
