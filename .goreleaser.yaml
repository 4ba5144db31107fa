# The binaries, archives and Debian packages of a release. .ci/packages fills in the targets, and runs GoReleaser in a
# temporary directory with the files below. GoReleaser publishes nothing, so every build is a snapshot to it.
version: 2
project_name: cocache

snapshot:
  version_template: "{{ .Env.VERSION }}"

builds:
  - dir: checkout
    main: ./cmd/cocache-run
    binary: cocache-run
    targets: []
    env: [CGO_ENABLED=0]
    flags: [-trimpath, -buildvcs=auto]
    ldflags: [-s -w]
    mod_timestamp: "{{ .Env.SOURCE_DATE_EPOCH }}"

archives:
  - wrap_in_directory: true
    builds_info: &root { owner: root, group: root }
    files:
      - { src: LICENSE, info: *root }
      - { src: THIRD_PARTY_LICENSES, info: *root }
      - { src: README.md, info: *root }
      - { src: CHANGELOG.md, info: *root }
      - { src: SECURITY.md, info: *root }
      - { src: docs, info: *root }
      - { src: cocache.service, info: *root }
      - { src: config.yaml, info: *root }
      - { src: completions/*, info: *root }
      - { src: examples, info: *root } # the one that the README runs

nfpms:
  - formats: [deb]
    file_name_template: "{{ .ConventionalFileName }}"
    description: Read-through cache that runs tenants' loaders and routes
    homepage: https://github.com/cocache/cocache
    maintainer: The cocache authors
    license: Apache-2.0
    section: net
    dependencies: [ca-certificates, procps] # the unit reloads with /bin/kill
    scripts: { preremove: preremove }
    contents:
      - { src: cocache.service, dst: /usr/lib/systemd/system/cocache.service }
      - { src: config.yaml, dst: /etc/cocache/config.yaml, type: config }
      - { src: completions/cocache-run.bash, dst: /usr/share/bash-completion/completions/cocache-run }
      - { src: completions/cocache-run.zsh, dst: /usr/share/zsh/vendor-completions/_cocache-run }
      - { src: completions/cocache-run.fish, dst: /usr/share/fish/vendor_completions.d/cocache-run.fish }
      - { src: LICENSE, dst: /usr/share/doc/cocache/copyright }
      - { src: THIRD_PARTY_LICENSES, dst: /usr/share/doc/cocache/THIRD_PARTY_LICENSES }

checksum:
  disable: true # .ci/packages also covers the chart and the SDKs

changelog:
  disable: true
