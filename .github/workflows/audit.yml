name: Audit
on:
  workflow_call:
  # Advisories also appear while nothing changes here.
  # GitHub disables this in a public repository after 60 days without activity: gh workflow enable audit.yml
  schedule: [{ cron: '17 5 * * 1' }]

permissions: { contents: read }

jobs:
  bundled-packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with: { persist-credentials: false }
      - uses: actions/setup-node@53b83947a5a98c8d113130e565377fae1a50d02f # v6.3.0
        with: { node-version: 26, cache: npm }
      - run: npm ci --ignore-scripts
      - run: npm run audit
