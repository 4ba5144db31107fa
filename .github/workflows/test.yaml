# Runs each stage of .ci/run in its own job. tests/README.md#continuous-integration describes the stages.
name: test

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: [short, unit, system, compat, install, libraries, slow, race, lint]
    runs-on: ubuntu-24.04
    container:
      image: golang:1.27-bookworm # .ci/run needs Debian 12
      options: --init --security-opt seccomp=unconfined # Chromium's sandbox needs user namespaces
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: mamba-org/setup-micromamba@v3
        with: { init-shell: none }
      - name: Own the checkout, as git requires
        run: chown -R root:root .
      - name: Install what the tests need
        id: setup
        run: |
          .ci/run setup
          echo "go=$(go env GOVERSION)" >>"$GITHUB_OUTPUT"
      - name: Keep the test user's modules, compiled packages and build of the last release
        uses: actions/cache@v6
        with:
          path: |
            /var/lib/cocache-ci/.cache
            /var/lib/cocache-ci/go/pkg/mod
          key: ${{ matrix.stage }}-${{ steps.setup.outputs.go }}-${{ hashFiles('go.mod', 'go.sum', '.ci/image/go.sum', 'tests/support/released/COMMITS') }}
          restore-keys: ${{ matrix.stage }}-${{ steps.setup.outputs.go }}-
      - name: Give the restored files to the test user
        run: chown -R cocache-ci:cocache-ci /var/lib/cocache-ci
      - name: Run the stage
        run: .ci/run ${{ matrix.stage }}
