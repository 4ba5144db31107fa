# The reference for the built-in functions of scripts. See CurrentNode.
channels: [conda-forge]
dependencies:
  - nodejs=26.10.0
