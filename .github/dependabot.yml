# Proposes updates as pull requests. CONTRIBUTING.md, "Dependencies", says what to check, and why some versions are held.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    cooldown:
      default-days: 7
    groups:
      noble:
        patterns: ['@noble/*']
      libp2p:
        patterns: [libp2p, helia, '@libp2p/*', '@helia/*', '@chainsafe/*', '@multiformats/*', multiformats]
      others:
        patterns: ['*']
        update-types: [minor, patch]
    ignore:
      - dependency-name: cborg
      - dependency-name: node-*
        update-types: ['version-update:semver-major']
      - dependency-name: '@types/node'
        update-types: ['version-update:semver-major']
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: weekly
