name: ci
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  test:
    name: ${{ matrix.suites }} (${{ matrix.shard }}) on Node.js ${{ matrix.node }}
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        # A change gets the short tier. Every night, and on request, all tests run in three shards, with every variant
        # and longer campaigns, except those on Kubernetes: they need cgroup v1, which these runners lack.
        node: [24]
        suites:
          - ${{ contains(fromJSON('["push", "pull_request"]'), github.event_name) && 'ci' || 'lint quick long slow install sanitizers infiniband' }}
        shard: ${{ fromJSON(contains(fromJSON('["push", "pull_request"]'), github.event_name) && '["1/1"]' || '["1/3", "2/3", "3/3"]') }}
        include:
          - { node: 20, suites: quick long, shard: 1/1 }
          - { node: 22, suites: quick long, shard: 1/1 }
          - { node: 26, suites: quick long, shard: 1/1 }
    timeout-minutes: ${{ contains(matrix.suites, 'slow') && 120 || 55 }}
    # The tests need root, namespaces and the packages of Debian 12.
    container:
      image: node:${{ matrix.node }}-bookworm
      options: --privileged --init --shm-size 2g
    steps:
      - uses: actions/checkout@v4
        with:
          # Tests build the previous release from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: TEST_NODE=$(command -v node) .ci/run ${{ matrix.suites }} --shard ${{ matrix.shard }}
        env:
          COTERIE_VARIANTS: ${{ contains(matrix.suites, 'slow') && 'all' || '' }}
          COTERIE_CAMPAIGN_SECONDS: ${{ contains(matrix.suites, 'slow') && '30' || '' }}
  # The prebuilt package bundles its dependencies, so users cannot replace one that has a security advisory.
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    container: node:24-bookworm
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: npm audit --omit=dev
