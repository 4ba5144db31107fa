# Debian 12 has PostgreSQL 15. .ci/run installs this one with micromamba, for pgtest.Start18.
channels: [conda-forge]
dependencies:
  - postgresql=18.6
