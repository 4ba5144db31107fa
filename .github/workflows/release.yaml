# Tests and publishes a release when its tag is pushed. docs/contributing.md#releases lists what it needs.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    container:
      image: golang:1.26-bookworm # .ci/run needs Debian 12
      options: --init --security-opt seccomp=unconfined # Chromium's sandbox needs user namespaces
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: mamba-org/setup-micromamba@v2
        with: { init-shell: none }
      - name: Own the checkout, as git requires
        run: chown -R root:root .
      - name: Run every check of a change
        run: .ci/run
      - name: Compare every library with its reference
        run: .ci/run release

  publish:
    needs: test
    permissions:
      contents: write
      packages: write
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    defaults:
      run:
        shell: bash -el {0} # a login shell has the tools of the conda environment
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-go@v5
        with: { go-version: "1.26", check-latest: true }
      - uses: actions/setup-node@v4
        with: { node-version: 22, registry-url: "https://registry.npmjs.org" }
      - uses: mamba-org/setup-micromamba@v2
        with: { environment-file: tests/tools/environment.yaml, environment-name: tools }

      # This job's Go builds the binaries, so it is the one whose standard library matters.
      - name: Look for known vulnerabilities
        run: CGO_ENABLED=0 go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./cmd/... ./runtime/... ./sdk/...

      - name: Sign in to the registries
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          npm whoami || { echo "::error::npm refuses NPM_TOKEN, which lasts at most 90 days. Nothing was published. Renew it, and run this job again."; exit 1; }
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GITHUB_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GITHUB_TOKEN"

      - name: Build everything, and publish the files and the image
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
        run: COCACHE_IMAGE="ghcr.io/${GITHUB_REPOSITORY,,}" goreleaser release --clean --timeout 50m

      - name: Publish the chart
        run: helm push "build/cocache-${GITHUB_REF_NAME#v}.tgz" "oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"

      - name: Publish the npm packages
        env:
          NODE_AUTH_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: for package in client loader; do npm publish "./build/cocache-$package-${GITHUB_REF_NAME#v}.tgz" --access public; done
