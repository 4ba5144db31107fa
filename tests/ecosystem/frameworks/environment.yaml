# Debian 12's Django is too old to have a Redis backend, so .ci/run installs this one with micromamba.
channels: [conda-forge]
dependencies:
  - django=5.2.9
  - redis-py=7.4.0
