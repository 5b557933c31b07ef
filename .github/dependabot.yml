version: 2

updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # A malicious version is usually withdrawn within days. Security updates do not wait.
    cooldown:
      default-days: 7
    groups:
      aws-sdk:
        patterns: ['@aws-sdk/*', '@smithy/*']
      others:
        patterns: ['*']
        exclude-patterns: ['@aws-sdk/*', '@smithy/*', node]
        update-types: [minor, patch]
    ignore:
      # Pinned to the version that Step Functions implements.
      - dependency-name: jsonata
      # The types of the oldest Node that Baton supports.
      - dependency-name: '@node20/node'
      # These ship in the package, and their next major versions need Node 22.
      - dependency-name: '*commander*'
        update-types: ['version-update:semver-major']
      - dependency-name: tar
        update-types: ['version-update:semver-major']
      # These follow the functions' runtime.
      - dependency-name: node
        update-types: ['version-update:semver-major']
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']

  - package-ecosystem: github-actions
    directories: [/, /.github/actions/prepare]
    schedule:
      interval: weekly
    groups:
      actions:
        patterns: ['*']
