# Builds a release. docs/contributing.md#releases lists the results. This command publishes nothing:
#
#   goreleaser release --snapshot --clean
version: 2
project_name: cocache

env:
  - IMAGE={{ envOrDefault "COCACHE_IMAGE" "ghcr.io/cocache/cocache" }}

# A release takes its version from the tag. A snapshot has no tag.
snapshot:
  version_template: 0.8.0

# The hooks write to build/, because GoReleaser requires dist/ to be empty after them.
before:
  hooks:
    - >-
      sh -c 'grep -qF "const releaseVersion = \"{{ .Version }}\"" cmd/cocache-run/version.go ||
      { echo "the binary would not report {{ .Version }}; set releaseVersion in cmd/cocache-run/version.go first"; exit 1; }'
    - rm -rf build
    - mkdir -p build/completions
    - sh -c '.ci/licenses > build/THIRD_PARTY_LICENSES'
    - sh -ec 'for shell in bash zsh fish; do go run ./cmd/cocache-run completion $shell > build/completions/cocache-run.$shell; done'
    - cp -R examples/deploy/chart build/chart
    - cp LICENSE build/chart
    - sh -c 'sed "s|registry.example.com/cocache|{{ .Env.IMAGE }}|" examples/deploy/chart/values.yaml > build/chart/values.yaml'
    - helm package build/chart --version {{ .Version }} --app-version {{ .Version }} --destination build
    - .ci/sdks {{ .Version }} build

builds:
  - main: ./cmd/cocache-run
    binary: cocache-run
    targets: [linux_amd64, linux_arm64, darwin_amd64, darwin_arm64]
    env: [CGO_ENABLED=0]
    flags: [-trimpath, -buildvcs=auto]
    ldflags: [-s -w]
    mod_timestamp: "{{ .CommitTimestamp }}"

archives:
  - wrap_in_directory: true
    files:
      - LICENSE
      - README.md
      - CHANGELOG.md
      - { src: build/THIRD_PARTY_LICENSES, strip_parent: true }
      - { src: build/completions/*, dst: completions, strip_parent: true }
      - { src: examples/deploy/cocache.service, strip_parent: true }
      - { src: examples/deploy/config.yaml, strip_parent: true }

nfpms:
  - formats: [deb]
    file_name_template: "{{ .ConventionalFileName }}"
    description: Read-through cache that runs tenants' loaders and routes
    homepage: https://github.com/cocache/cocache
    maintainer: The cocache authors
    license: Apache-2.0
    section: net
    dependencies: [ca-certificates, procps] # the unit reloads with /bin/kill
    umask: 0o022
    scripts: { preremove: .ci/preremove }
    contents:
      - { src: examples/deploy/cocache.service, dst: /usr/lib/systemd/system/cocache.service }
      - { src: examples/deploy/config.yaml, dst: /etc/cocache/config.yaml, type: config }
      - { src: build/completions/cocache-run.bash, dst: /usr/share/bash-completion/completions/cocache-run }
      - { src: build/completions/cocache-run.zsh, dst: /usr/share/zsh/vendor-completions/_cocache-run }
      - { src: build/completions/cocache-run.fish, dst: /usr/share/fish/vendor_completions.d/cocache-run.fish }
      - { src: LICENSE, dst: /usr/share/doc/cocache/copyright }
      - { src: build/THIRD_PARTY_LICENSES, dst: /usr/share/doc/cocache/THIRD_PARTY_LICENSES }

# --build-context replaces the Dockerfile's build stage, so the image has the binary of the archive.
# An attestation would make each image a manifest list, which "docker manifest create" refuses to join.
dockers:
  - &image
    goarch: amd64
    image_templates: ["{{ .Env.IMAGE }}:{{ .Version }}-amd64"]
    build_flag_templates: [--platform=linux/amd64, --build-context=build=., --provenance=false, --sbom=false]
    use: buildx
    dockerfile: examples/deploy/Dockerfile
    extra_files: [LICENSE, build/THIRD_PARTY_LICENSES]
  - <<: *image
    goarch: arm64
    image_templates: ["{{ .Env.IMAGE }}:{{ .Version }}-arm64"]
    build_flag_templates: [--platform=linux/arm64, --build-context=build=., --provenance=false, --sbom=false]

docker_manifests:
  - name_template: "{{ .Env.IMAGE }}:{{ .Version }}"
    image_templates: ["{{ .Env.IMAGE }}:{{ .Version }}-amd64", "{{ .Env.IMAGE }}:{{ .Version }}-arm64"]

checksum:
  name_template: SHA256SUMS
  extra_files: [glob: build/*.tgz, glob: build/*.crate]

changelog:
  disable: true

release:
  prerelease: auto
  header: See the [changelog](https://github.com/cocache/cocache/blob/{{ .Tag }}/CHANGELOG.md).
  extra_files: [glob: build/*.tgz, glob: build/*.crate]
